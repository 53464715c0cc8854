//! Selects a part of a response, as the config keys `value`, `capture`, `redirect` and `next_page` specify.

use base64::Engine as _;
use base64::alphabet::{STANDARD, URL_SAFE};
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use netsplit_runtime::net::call::CallError;
use serde_json::Value as Json;

use super::protocol::framing::MAX_ELEMENTS;
use super::{excerpt, is_absent_value, parse_embedded_json, parse_json, to_plain_text, unreadable_response_error};
use crate::config_types::{Request, VALUE_PLACEHOLDER};

/// Returns the selected part of a response, or null if that part is missing. If `is_list` is set, a text pattern
/// returns all of its matches.
pub(crate) fn select_value(request: &Request, response: Json, key: &str, is_list: bool) -> Result<Json, CallError> {
    let selected_value = match &request.value {
        Some(selector) => apply_selector(selector, key, response, is_list)?,
        None => response,
    };
    parse_embedded_json(if request.base64 { decode_base64(selected_value)? } else { selected_value })
}

/// A JSON pointer (RFC 6901) or a text pattern.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Selector {
    Pointer(Vec<String>),
    /// The text before and after a value. An empty suffix means the end of the line.
    Pattern {
        prefix: String,
        suffix: String,
    },
}

/// The elements of a list, or the matches of a pattern, that a selector returns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pick {
    All,
    /// The element that this random number selects, or the first match.
    One(u64),
}

/// The result of a selector. If nothing was found or missed, the pointer led into an empty list.
#[derive(Debug, Default)]
pub(crate) struct Selection {
    /// The selected part, with null in place of each missing member.
    pub(crate) value: Json,
    /// Whether the selected place exists at least once, even if it holds null or an empty list.
    pub(crate) is_found: bool,
    /// Whether the selected place is missing at least once.
    pub(crate) is_missed: bool,
}

impl Selector {
    /// Returns `None` if `text` is neither a pointer nor a pattern with `{value}`.
    pub(crate) fn parse(text: &str) -> Option<Selector> {
        if let Some((prefix, suffix)) = text.split_once(VALUE_PLACEHOLDER) {
            return Some(Selector::Pattern { prefix: prefix.to_owned(), suffix: suffix.to_owned() });
        }
        Some(Selector::Pointer(
            text.strip_prefix('/')?.split('/').map(|token| token.replace("~1", "/").replace("~0", "~")).collect(),
        ))
    }

    /// Returns a copy in which `{key}` is replaced. The key is never interpreted as syntax.
    pub(crate) fn with_key(&self, key: &str) -> Selector {
        let fill = |text: &String| text.replace("{key}", key);
        match self {
            Selector::Pointer(tokens) => Selector::Pointer(tokens.iter().map(fill).collect()),
            Selector::Pattern { prefix, suffix } => Selector::Pattern { prefix: fill(prefix), suffix: fill(suffix) },
        }
    }

    /// Selects from `response`. Fails if a pointer meets text that is not JSON.
    pub(crate) fn select(&self, response: Json, pick: Pick) -> Result<Selection, CallError> {
        match self {
            Selector::Pointer(tokens) => {
                let json = parse_embedded_json(response)?;
                let json = json.as_str().filter(|text| !text.is_empty()).and_then(parse_json_lines).unwrap_or(json);
                if let Some(text) = json.as_str().filter(|_| !is_absent_value(&json)) {
                    return Err(unreadable_response_error(format!(
                        "expected JSON with a value at /{}: {}",
                        tokens.join("/"),
                        excerpt(text)
                    )));
                }
                let mut selection = Selection::default();
                selection.value = selection.resolve(json, tokens, pick)?;
                Ok(selection)
            }
            Selector::Pattern { prefix, suffix } => {
                let text = match &response {
                    Json::Array(items) => items.iter().map(to_plain_text).collect::<Vec<_>>().join("\n"),
                    other => to_plain_text(other),
                };
                let value: Json = match pick {
                    _ if response.is_null() => Json::Null,
                    Pick::All => find_all_matches(&text, prefix, suffix).into(),
                    Pick::One(_) => find_matches(&text, prefix, suffix).next().into(),
                };
                let is_found = value.is_string() || value.get(0).is_some();
                Ok(Selection { value, is_found, is_missed: !is_found })
            }
        }
    }
}

/// Applies the selector of a table's request. Unless `is_list` is set, a pattern returns its first match.
pub(super) fn apply_selector(selector_text: &str, key: &str, response: Json, is_list: bool) -> Result<Json, CallError> {
    let selector = Selector::parse(selector_text).unwrap_or(Selector::Pointer(Vec::new())).with_key(key);
    if is_list || response.is_null() || matches!(selector, Selector::Pointer(_)) {
        return Ok(selector.select(response, Pick::All)?.value);
    }
    let text = to_plain_text(&response);
    match selector.select(text.as_str().into(), Pick::All)?.value.get(0) {
        Some(value) => Ok(value.clone()),
        // A response that lists all keys omits any key that was never written, so no match means that the key is
        // absent.
        None if selector_text.contains("{key}") || is_absent_value(&text.trim().into()) => Ok(Json::Null),
        None => Err(unreadable_response_error(format!("it does not match `{selector_text}`: {}", excerpt(&text)))),
    }
}

/// Returns the matches on each line. If more matches result, the pattern and the space around a value may span lines.
fn find_all_matches(text: &str, prefix: &str, suffix: &str) -> Vec<Json> {
    let lines: Vec<&str> = text.lines().filter(|line| !is_metric_description(line)).collect();
    let within_lines: Vec<&str> =
        lines.iter().flat_map(|line| find_matches(line, prefix, suffix)).take(MAX_ELEMENTS + 1).collect();
    let whole_text = format!("\n{}\n", lines.join("\n"));
    let across_lines: Vec<&str> = find_matches(&whole_text, prefix, suffix)
        .filter(|value| !value.contains('\n'))
        .take(MAX_ELEMENTS + 1)
        .collect();
    let matches =
        if !prefix.is_empty() && across_lines.len() > within_lines.len() { across_lines } else { within_lines };
    matches.into_iter().map(Json::from).collect()
}

/// Returns whether a line is a comment of the Prometheus text format, which repeats the name of a metric.
fn is_metric_description(line: &str) -> bool {
    ["# HELP ", "# TYPE ", "# UNIT "].iter().any(|start| line.starts_with(start))
}

/// Parses newline-delimited JSON objects as a list.
fn parse_json_lines(text: &str) -> Option<Json> {
    let lines = text.lines().filter(|line| !line.trim().is_empty()).take(MAX_ELEMENTS + 1);
    lines.map(|line| parse_json(line).ok().filter(Json::is_object)).collect()
}

/// Returns each substring of `line` that is between `prefix` and `suffix`. An empty `suffix` matches the end of the
/// line.
fn find_matches<'t>(line: &'t str, prefix: &'t str, suffix: &'t str) -> impl Iterator<Item = &'t str> {
    let mut rest = Some(line);
    std::iter::from_fn(move || {
        let (_, tail) = rest.take()?.split_once(prefix)?;
        if suffix.is_empty() {
            rest = tail.find('\n').filter(|_| !prefix.is_empty()).map(|end| &tail[end..]);
            return Some(tail.lines().next().unwrap_or_default().trim());
        }
        let (value, tail) = tail.split_once(suffix)?;
        rest = Some(tail);
        Some(value.trim())
    })
}

impl Selection {
    /// Resolves the tokens of a JSON pointer. `*` selects the elements of a list or the members of an object. A member name
    /// that is applied to a list is applied to its elements.
    fn resolve(&mut self, json: Json, tokens: &[String], pick: Pick) -> Result<Json, CallError> {
        let Some((token, rest)) = tokens.split_first() else {
            self.is_found = true;
            return Ok(json);
        };
        match parse_embedded_json(json)? {
            Json::Object(mut members) => match members.remove(token) {
                Some(member) => self.resolve(member, rest, pick),
                // In newline-delimited JSON, a list with a single object looks like a plain object.
                None if token == "*" && rest.first().is_some_and(|name| members.contains_key(name)) => {
                    self.resolve(members.into(), rest, pick)
                }
                None if token == "*" => {
                    pick.apply(members.into_values().collect(), |member| self.resolve(member, rest, pick))
                }
                None => Ok(self.miss()),
            },
            Json::Array(mut items) => match token.parse::<usize>() {
                Ok(index) if index < items.len() => self.resolve(items.swap_remove(index), rest, pick),
                Ok(_) => Ok(Json::Null),
                Err(_) if token == "*" => pick.apply(items, |item| self.resolve(item, rest, pick)),
                Err(_) => pick.apply(items, |item| self.resolve_in_element(item, tokens, pick)),
            },
            // Go encodes an empty list as null.
            Json::Null if token == "*" => Ok(Json::Null),
            _ => Ok(self.miss()),
        }
    }

    /// Applies a member name to an element that is an object, or a list of objects such as a JSON column.
    /// Deeper lists are not searched, which bounds the recursion by the length of the pointer.
    fn resolve_in_element(&mut self, element: Json, tokens: &[String], pick: Pick) -> Result<Json, CallError> {
        match parse_embedded_json(element)? {
            Json::Array(items) => {
                self.is_missed |= !items.iter().all(Json::is_object);
                pick.apply(items.into_iter().filter(Json::is_object).collect(), |item| self.resolve(item, tokens, pick))
            }
            object @ Json::Object(_) => self.resolve(object, tokens, pick),
            _ => Ok(self.miss()),
        }
    }

    fn miss(&mut self) -> Json {
        self.is_missed = true;
        Json::Null
    }
}

impl Pick {
    fn apply(
        self,
        mut items: Vec<Json>,
        mut resolve: impl FnMut(Json) -> Result<Json, CallError>,
    ) -> Result<Json, CallError> {
        let Pick::One(number) = self else { return items.into_iter().map(resolve).collect() };
        let index = number.checked_rem(items.len() as u64).and_then(|index| usize::try_from(index).ok());
        index.map_or(Ok(Json::Null), |index| resolve(items.swap_remove(index)))
    }
}

fn decode_base64(json: Json) -> Result<Json, CallError> {
    const CONFIG: GeneralPurposeConfig =
        GeneralPurposeConfig::new().with_decode_padding_mode(DecodePaddingMode::Indifferent);
    match json {
        Json::Array(items) => items.into_iter().map(decode_base64).collect(),
        Json::String(text) if !is_absent_value(&text.trim().into()) => {
            let text = text.trim().trim_matches('"');
            let alphabet = if text.contains(['-', '_']) { &URL_SAFE } else { &STANDARD };
            let bytes = GeneralPurpose::new(alphabet, CONFIG).decode(text);
            let bytes = bytes
                .map_err(|error| unreadable_response_error(format!("invalid base64: {error}: {}", excerpt(text))))?;
            Ok(String::from_utf8_lossy(&bytes).into())
        }
        other => Ok(other),
    }
}

#[cfg(test)]
mod tests {
    use netsplit_checker::Value;
    use serde_json::json;

    use super::*;
    use crate::requests::values::{decode_list, decode_register};

    fn select_with_config(selector_config: &str, response: Json, is_list: bool) -> Result<Json, CallError> {
        super::select_value(
            &toml::from_str::<Request>(&format!("get = '/'\n{selector_config}")).unwrap(),
            response,
            "k1",
            is_list,
        )
    }

    #[test]
    fn pointers_and_patterns_find_one_value() {
        for (selector_config, response, expected) in [
            ("value = 'Redirects: {value}'", "Link 3\nRedirects: 17\nBye", Some(17)),
            ("value = '<b>{value}</b>'", "<p><b>17</b><b>3</b>", Some(17)),
            ("value = '{key}={value}'", "k10=3\nk1=17", Some(17)),
            ("value = '{key}={value}'", "k10=3", None),
            ("value = '/{key}'", r#"{"k0":3,"k1":17}"#, Some(17)),
            ("value = '/a~1b/v'", r#"{"a/b":"{\"v\":17}"}"#, Some(17)),
            ("value = '/v'", r#"[{"v":17}]"#, Some(17)),
            ("value = '/v'", "", None),
            ("value = '/kvs/0/value'\nbase64 = true", r#"{"kvs":[{"value":"MTc="}]}"#, Some(17)),
            ("value = '/kvs/0/value'\nbase64 = true", r#"{"header":{}}"#, None),
            ("base64 = true", "\"MTc\"\n", Some(17)),
        ] {
            let value = decode_register(Some(select_with_config(selector_config, response.into(), false).unwrap()));
            assert_eq!(value, Ok(expected.map_or(Value::Nil, Value::Int)), "{selector_config}: {response}");
        }
        assert!(select_with_config("value = 'Redirects: {value}'", "Clicks: 17".into(), false).is_err());
        assert!(select_with_config("value = '/v'", "oops".into(), false).is_err());
    }

    #[test]
    fn a_single_line_of_json_is_a_list_of_one_element() {
        for selector_config in ["value = '/*/id'", "value = '/id'"] {
            let selected_value = select_with_config(selector_config, json!("{\"id\":1,\"at\":9}\n"), true).unwrap();
            assert_eq!(decode_list(Some(selected_value)), Ok(vec![json!(1)]), "{selector_config}");
        }
    }

    #[test]
    fn pointers_and_patterns_find_every_element() {
        let objects = r#"[{"id":1,"at":9},{"id":2,"at":9}]"#;
        for (selector_config, response) in [
            ("value = '/*/id'", json!(objects)),
            ("value = '/id'", json!(objects)),
            ("value = '/*/id'", json!([objects])),
            ("value = '/id'", json!([objects])),
            ("value = '/*/id'", json!("{\"id\":1,\"at\":9}\r\n{\"id\":2,\"at\":9}\n")),
            ("value = '/id'", json!("{\"id\":1,\"at\":9}\n\n{\"id\":2,\"at\":9}")),
            ("value = '/*/id'", json!([r#"{"id":1,"at":9}"#, r#"{"id":2,"at":9}"#])),
            ("value = '/items/*/id'", json!(r#"{"items":{"a":{"id":1},"b":{"id":2}}}"#)),
            ("value = '/kvs/*/value'\nbase64 = true", json!(r#"{"kvs":[{"value":"MQ=="},{"value":"Mg=="}]}"#)),
            ("value = '<li>{value}</li>'", json!("<ul><li>1</li><li>2</li></ul>")),
            ("value = 'item-{value}'", json!(["item-1", "item-2"])),
        ] {
            let selected_value = select_with_config(selector_config, response.clone(), true).unwrap();
            assert_eq!(
                decode_list(Some(selected_value)),
                Ok(vec![json!(1), json!(2)]),
                "{selector_config}: {response}"
            );
        }
    }
}
