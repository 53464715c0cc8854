//! Finds the value in a response, using a request's `value` and `base64` keys.

use base64::Engine as _;
use base64::alphabet::{STANDARD, URL_SAFE};
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use netsplit_runtime::net::call::CallError;
use serde_json::Value as Json;

use super::protocol::wire::MAX_ELEMENTS;
use super::request::{Request, VALUE};
use super::values::{brief, is_nothing, parse, plain, unreadable};

/// Returns the selected part of a response, or null if it is missing. A pattern matches repeatedly if `is_list` is set.
pub(super) fn select(request: &Request, response: Json, key: &str, is_list: bool) -> Result<Json, CallError> {
    let selected = match &request.value {
        Some(selector) => find(selector, key, response, is_list)?,
        None => response,
    };
    parse(if request.base64 { decode_base64(selected)? } else { selected })
}

/// Applies a JSON pointer (RFC 6901) or a text pattern.
pub(super) fn find(selector: &str, key: &str, response: Json, is_list: bool) -> Result<Json, CallError> {
    let filled = selector.replace("{key}", key);
    let Some((before, after)) = filled.split_once(VALUE) else {
        let json = parse(response)?;
        let json = json.as_str().filter(|_| is_list).and_then(parse_lines).unwrap_or(json);
        if let Some(text) = json.as_str().filter(|_| !is_nothing(&json)) {
            return Err(unreadable(format!("expected JSON with a value at {selector}: {}", brief(text))));
        }
        let tokens: Vec<String> =
            filled.split('/').skip(1).map(|it| it.replace("~1", "/").replace("~0", "~")).collect();
        return follow(json, &tokens);
    };
    let text = match &response {
        Json::Array(items) if is_list => items.iter().map(plain).collect::<Vec<_>>().join("\n"),
        Json::Null => return Ok(Json::Null),
        other => plain(other),
    };
    let mut found = text.lines().flat_map(|line| matches(line, before, after));
    if is_list {
        return Ok(found.take(MAX_ELEMENTS + 1).collect());
    }
    match found.next() {
        Some(value) => Ok(value.into()),
        // A page that lists all keys omits the keys that were never written.
        None if filled != selector || is_nothing(&text.trim().into()) => Ok(Json::Null),
        None => Err(unreadable(format!("it does not match `{selector}`: {}", brief(&text)))),
    }
}

/// Parses newline-delimited JSON objects as a list.
fn parse_lines(text: &str) -> Option<Json> {
    let lines = text.lines().filter(|line| !line.trim().is_empty()).take(MAX_ELEMENTS + 1);
    lines.map(|line| serde_json::from_str(line).ok().filter(Json::is_object)).collect()
}

/// Returns the texts between `before` and `after` in a line. An empty `after` matches the end of the line.
fn matches<'t>(line: &'t str, before: &'t str, after: &'t str) -> impl Iterator<Item = &'t str> {
    let mut rest = Some(line);
    std::iter::from_fn(move || {
        let (_, tail) = rest.take()?.split_once(before)?;
        if after.is_empty() {
            return Some(tail.trim());
        }
        let (value, tail) = tail.split_once(after)?;
        rest = Some(tail);
        Some(value.trim())
    })
}

/// Follows a pointer. `*` selects every element, and so does a member name that is applied to a list.
fn follow(json: Json, tokens: &[String]) -> Result<Json, CallError> {
    let Some((token, rest)) = tokens.split_first() else { return Ok(json) };
    match parse(json)? {
        Json::Object(mut members) => match members.remove(token) {
            Some(member) => follow(member, rest),
            // A list of one object has no brackets in newline-delimited JSON.
            None if token == "*" && rest.first().is_some_and(|name| members.contains_key(name)) => {
                follow(members.into(), rest)
            }
            None if token == "*" => members.into_iter().map(|(_, member)| follow(member, rest)).collect(),
            None => Ok(Json::Null),
        },
        Json::Array(items) => match token.parse::<usize>() {
            Ok(index) => follow(items.into_iter().nth(index).unwrap_or_default(), rest),
            Err(_) if token == "*" => items.into_iter().map(|item| follow(item, rest)).collect(),
            Err(_) => items.into_iter().map(|item| follow_in_element(item, tokens)).collect(),
        },
        _ => Ok(Json::Null),
    }
}

/// Applies a member name to an element that is an object, or a list of objects such as a JSON column.
/// Deeper lists are not searched, which bounds the recursion by the length of the pointer.
fn follow_in_element(element: Json, tokens: &[String]) -> Result<Json, CallError> {
    match parse(element)? {
        Json::Array(items) => items.into_iter().filter(Json::is_object).map(|item| follow(item, tokens)).collect(),
        object @ Json::Object(_) => follow(object, tokens),
        _ => Ok(Json::Null),
    }
}

fn decode_base64(json: Json) -> Result<Json, CallError> {
    const CONFIG: GeneralPurposeConfig =
        GeneralPurposeConfig::new().with_decode_padding_mode(DecodePaddingMode::Indifferent);
    match json {
        Json::Array(items) => items.into_iter().map(decode_base64).collect(),
        Json::String(text) if !is_nothing(&text.trim().into()) => {
            let text = text.trim().trim_matches('"');
            let alphabet = if text.contains(['-', '_']) { &URL_SAFE } else { &STANDARD };
            let bytes = GeneralPurpose::new(alphabet, CONFIG).decode(text);
            let bytes = bytes.map_err(|error| unreadable(format!("invalid base64: {error}: {}", brief(text))))?;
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
    use crate::cluster::values::{elements, register};

    fn select(keys: &str, response: Json, is_list: bool) -> Result<Json, CallError> {
        super::select(&toml::from_str::<Request>(&format!("get = '/'\n{keys}")).unwrap(), response, "k1", is_list)
    }

    #[test]
    fn pointers_and_patterns_find_one_value() {
        for (keys, response, expected) in [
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
            let value = register(Some(select(keys, response.into(), false).unwrap()));
            assert_eq!(value, Ok(expected.map_or(Value::Nil, Value::Int)), "{keys}: {response}");
        }
        assert!(select("value = 'Redirects: {value}'", "Clicks: 17".into(), false).is_err());
        assert!(select("value = '/v'", "oops".into(), false).is_err());
    }

    #[test]
    fn a_single_line_of_json_is_a_list_of_one_element() {
        for keys in ["value = '/*/id'", "value = '/id'"] {
            let selected = select(keys, json!("{\"id\":1,\"at\":9}\n"), true).unwrap();
            assert_eq!(elements(Some(selected)), Ok(vec![json!(1)]), "{keys}");
        }
    }

    #[test]
    fn pointers_and_patterns_find_every_element() {
        let objects = r#"[{"id":1,"at":9},{"id":2,"at":9}]"#;
        for (keys, response) in [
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
            let selected = select(keys, response.clone(), true).unwrap();
            assert_eq!(elements(Some(selected)), Ok(vec![json!(1), json!(2)]), "{keys}: {response}");
        }
    }
}
