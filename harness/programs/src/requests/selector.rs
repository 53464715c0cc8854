//! Extracts the value from a response, as specified by the request's `value` and `base64` config keys.

use base64::Engine as _;
use base64::alphabet::{STANDARD, URL_SAFE};
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use netsplit_core::config::request::{Request, VALUE_PLACEHOLDER};
use netsplit_runtime::net::call::CallError;
use serde_json::Value as Json;

use super::protocol::framing::MAX_ELEMENTS;
use super::values::{excerpt, is_absent_value, parse_embedded_json, to_plain_text, unreadable_response_error};

/// Returns the selected part of a response, or null if that part is missing. If `is_list` is set, a text pattern
/// returns all of its matches.
pub(crate) fn select_value(request: &Request, response: Json, key: &str, is_list: bool) -> Result<Json, CallError> {
    let selected_value = match &request.value {
        Some(selector) => apply_selector(selector, key, response, is_list)?,
        None => response,
    };
    parse_embedded_json(if request.base64 { decode_base64(selected_value)? } else { selected_value })
}

/// Applies `selector` to a response. The selector is either a JSON pointer (RFC 6901) or a text pattern that contains
/// `{value}`.
pub(crate) fn apply_selector(selector: &str, key: &str, response: Json, is_list: bool) -> Result<Json, CallError> {
    let expanded_selector = selector.replace("{key}", key);
    let Some((prefix, suffix)) = expanded_selector.split_once(VALUE_PLACEHOLDER) else {
        let json = parse_embedded_json(response)?;
        let json = json.as_str().filter(|_| is_list).and_then(parse_json_lines).unwrap_or(json);
        if let Some(text) = json.as_str().filter(|_| !is_absent_value(&json)) {
            return Err(unreadable_response_error(format!(
                "expected JSON with a value at {selector}: {}",
                excerpt(text)
            )));
        }
        let tokens: Vec<String> =
            expanded_selector.split('/').skip(1).map(|token| token.replace("~1", "/").replace("~0", "~")).collect();
        return resolve_pointer(json, &tokens);
    };
    let text = match &response {
        Json::Array(items) if is_list => items.iter().map(to_plain_text).collect::<Vec<_>>().join("\n"),
        Json::Null => return Ok(Json::Null),
        other => to_plain_text(other),
    };
    let mut matched_values = text.lines().flat_map(|line| find_matches(line, prefix, suffix));
    if is_list {
        return Ok(matched_values.take(MAX_ELEMENTS + 1).collect());
    }
    match matched_values.next() {
        Some(value) => Ok(value.into()),
        // A response that lists all keys omits any key that was never written, so no match means that the key is
        // absent.
        None if expanded_selector != selector || is_absent_value(&text.trim().into()) => Ok(Json::Null),
        None => Err(unreadable_response_error(format!("it does not match `{selector}`: {}", excerpt(&text)))),
    }
}

/// Parses newline-delimited JSON objects as a list.
fn parse_json_lines(text: &str) -> Option<Json> {
    let lines = text.lines().filter(|line| !line.trim().is_empty()).take(MAX_ELEMENTS + 1);
    lines.map(|line| serde_json::from_str(line).ok().filter(Json::is_object)).collect()
}

/// Returns each substring of `line` that is between `prefix` and `suffix`. An empty `suffix` matches the end of the
/// line.
fn find_matches<'t>(line: &'t str, prefix: &'t str, suffix: &'t str) -> impl Iterator<Item = &'t str> {
    let mut rest = Some(line);
    std::iter::from_fn(move || {
        let (_, tail) = rest.take()?.split_once(prefix)?;
        if suffix.is_empty() {
            return Some(tail.trim());
        }
        let (value, tail) = tail.split_once(suffix)?;
        rest = Some(tail);
        Some(value.trim())
    })
}

/// Resolves the tokens of a JSON pointer. `*` selects every element. A member name that is applied to a list is applied
/// to every element.
fn resolve_pointer(json: Json, tokens: &[String]) -> Result<Json, CallError> {
    let Some((token, rest)) = tokens.split_first() else { return Ok(json) };
    match parse_embedded_json(json)? {
        Json::Object(mut members) => match members.remove(token) {
            Some(member) => resolve_pointer(member, rest),
            // In newline-delimited JSON, a list with a single object looks like a plain object.
            None if token == "*" && rest.first().is_some_and(|name| members.contains_key(name)) => {
                resolve_pointer(members.into(), rest)
            }
            None if token == "*" => members.into_iter().map(|(_, member)| resolve_pointer(member, rest)).collect(),
            None => Ok(Json::Null),
        },
        Json::Array(items) => match token.parse::<usize>() {
            Ok(index) => resolve_pointer(items.into_iter().nth(index).unwrap_or_default(), rest),
            Err(_) if token == "*" => items.into_iter().map(|item| resolve_pointer(item, rest)).collect(),
            Err(_) => items.into_iter().map(|item| resolve_pointer_in_element(item, tokens)).collect(),
        },
        _ => Ok(Json::Null),
    }
}

/// Applies a member name to an element that is an object, or a list of objects such as a JSON column.
/// Deeper lists are not searched, which bounds the recursion by the length of the pointer.
fn resolve_pointer_in_element(element: Json, tokens: &[String]) -> Result<Json, CallError> {
    match parse_embedded_json(element)? {
        Json::Array(items) => {
            items.into_iter().filter(Json::is_object).map(|item| resolve_pointer(item, tokens)).collect()
        }
        object @ Json::Object(_) => resolve_pointer(object, tokens),
        _ => Ok(Json::Null),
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
