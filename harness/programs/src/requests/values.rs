//! Converts response values to history values, in the same way for every protocol.
//!
//! Workloads only write positive integers. Zero, false, empty and missing values can therefore all be treated as absent
//! without hiding a write.

use netsplit_checker::Value;
use netsplit_runtime::net::call::CallError;
use serde_json::Value as Json;

use super::parse_json;
use super::protocol::framing::{MAX_DEPTH, MAX_ELEMENTS, WireError};
use crate::config_types::MAX_EXCERPT_CHARS;
use crate::recording::error_kinds::{ErrorKind, record_error_kind};

/// The spellings of null and false in common languages, and other words for an absent value.
const NULL_WORDS: &[&str] =
    &["nil", "(nil)", "<nil>", "null", "none", "undefined", "false", "empty", "(empty)", "missing", "unset", "absent"];

/// Phrases that indicate a missing key.
const MISSING_KEY_PHRASES: &[&str] =
    &["not found", "not_found", "notfound", "no such key", "does not exist", "unknown key"];

/// Words that show that an error such as "leader not found" refers to the cluster and not to a key.
const CLUSTER_ERROR_WORDS: &[&str] = &["leader", "master", "primary", "quorum", "node", "shard", "replica", "table"];

/// Builds the error for a response that could not be interpreted. The request may have taken effect.
pub(crate) fn unreadable_response_error(reason: impl std::fmt::Display) -> CallError {
    indeterminate_response_error(ErrorKind::Unreadable, &reason)
}

/// Builds the error for a response that could not be decoded or that exceeded a limit.
pub(crate) fn undecodable_response_error(error: &WireError) -> CallError {
    let exceeds_limit = matches!(error, WireError::TooLarge | WireError::TooDeep | WireError::TooManyElements);
    indeterminate_response_error(if exceeds_limit { ErrorKind::Oversized } else { ErrorKind::Unreadable }, error)
}

fn indeterminate_response_error(kind: ErrorKind, reason: &dyn std::fmt::Display) -> CallError {
    record_error_kind(kind, CallError::Lost(format!("unreadable response: {reason}")))
}

/// Truncates a response to at most `MAX_EXCERPT_CHARS` characters, for use in an error message.
pub(crate) fn excerpt(text: &str) -> String {
    text.trim_end().chars().take(MAX_EXCERPT_CHARS).collect()
}

/// Truncates a text like [`excerpt`], and appends an ellipsis if characters were removed.
pub(crate) fn excerpt_with_ellipsis(text: &str) -> String {
    let start = excerpt(text);
    if start.len() < text.trim_end().len() { format!("{start}…") } else { start }
}

/// Formats a value as text, without quotes around a string.
pub(crate) fn to_plain_text(json: &Json) -> String {
    json.as_str().map_or_else(|| json.to_string(), str::to_owned)
}

/// Returns the items of an array. Any other value is the only item.
pub(crate) fn one_or_many(json: &Json) -> &[Json] {
    json.as_array().map_or(std::slice::from_ref(json), Vec::as_slice)
}

/// Parses a string value as JSON, even if it was encoded twice. A string that is not JSON is trimmed, and other values
/// are returned unchanged.
pub(crate) fn parse_embedded_json(mut json: Json) -> Result<Json, CallError> {
    for _ in 0..2 {
        let Some(text) = json.as_str().map(|text| text.trim_start_matches('\u{feff}').trim()) else { break };
        match parse_json(text) {
            Ok(parsed_json) => json = parsed_json,
            // serde_json reports its depth limit only through the message.
            Err(error) if error.to_string().starts_with("recursion limit") => {
                return Err(undecodable_response_error(&WireError::TooDeep));
            }
            Err(_) => return Ok(text.into()),
        }
    }
    Ok(json)
}

/// Converts a value such as `17`, `"17"` or `17.0` to an integer. Returns `None` if the value is not an integer.
pub(crate) fn parse_integer(json: &Json) -> Option<i64> {
    if let Some(number) = json.as_i64() {
        return Some(number);
    }
    let text = if json.is_number() { &json.to_string() } else { json.as_str()?.trim() };
    let (integer_part, fraction) = text.split_once('.').unwrap_or((text, ""));
    integer_part.parse().ok().filter(|_| fraction.bytes().all(|digit| digit == b'0'))
}

/// Returns whether `text` is a short message that says that a key does not exist.
pub(crate) fn reports_missing_key(text: &str) -> bool {
    text.len() <= MAX_EXCERPT_CHARS && {
        let text = text.to_ascii_lowercase();
        let mentions = |phrases: &[&str]| phrases.iter().any(|phrase| text.contains(phrase));
        mentions(MISSING_KEY_PHRASES) && !mentions(CLUSTER_ERROR_WORDS)
    }
}

/// Returns whether a value is zero, false, empty or missing.
pub(crate) fn is_absent_value(json: &Json) -> bool {
    match json {
        Json::Null | Json::Bool(false) => true,
        Json::Array(items) => items.iter().all(Json::is_null),
        Json::Object(members) => members.is_empty(),
        Json::String(text) if text.is_empty() || NULL_WORDS.iter().any(|word| text.eq_ignore_ascii_case(word)) => true,
        _ => parse_integer(json) == Some(0),
    }
}

/// Unwraps a list with one element, such as a single row or the reply to `MGET`.
pub(crate) fn unwrap_scalar(json: Json) -> Result<Json, CallError> {
    let mut json = parse_embedded_json(json)?;
    for _ in 0..MAX_DEPTH {
        match json {
            Json::Array(mut items) if items.len() == 1 => json = parse_embedded_json(items.remove(0))?,
            other => return Ok(other),
        }
    }
    Err(undecodable_response_error(&WireError::TooDeep))
}

/// Converts the response to a register read into a history value. An absent value becomes `Value::Nil`.
pub(crate) fn decode_register(response: Option<Json>) -> Result<Value, CallError> {
    match unwrap_scalar(response.unwrap_or_default())? {
        // -1 is a common sentinel for an absent key.
        json if is_absent_value(&json) || parse_integer(&json) == Some(-1) => Ok(Value::Nil),
        Json::Array(items) if items.iter().any(Json::is_object) => {
            Err(missing_pointer_error(&items.into(), "/0/value"))
        }
        json @ Json::Object(_) => Err(missing_pointer_error(&json, "/value")),
        json => Ok(to_history_value(&json)),
    }
}

/// Converts the response to a counter read into a history value. An absent value becomes 0.
pub(crate) fn decode_counter(response: Option<Json>) -> Result<Value, CallError> {
    match decode_register(response)? {
        Value::Nil => Ok(Value::Int(0)),
        count @ Value::Int(_) => Ok(count),
        other => Err(unreadable_response_error(format!("the count is not an integer: {other}"))),
    }
}

/// Builds the error for a JSON object where a single value was expected.
pub(crate) fn missing_pointer_error(json: &Json, example_pointer: &str) -> CallError {
    unreadable_response_error(format!(
        "select a member with a pointer such as `value = \"{example_pointer}\"`: {}",
        excerpt(&json.to_string())
    ))
}

/// Returns the elements of a list. The list may be JSON, SQL rows, a PostgreSQL array or separated text, nested in any
/// way.
pub(crate) fn decode_list(response: Option<Json>) -> Result<Vec<Json>, CallError> {
    let mut items = Vec::new();
    let json = parse_embedded_json(response.unwrap_or_default())?;
    if !is_absent_value(&json) {
        flatten(json, 0, &mut items)?;
    }
    Ok(items)
}

/// Appends the scalar elements of `json` to `output`, descending into nested lists, objects and delimited text.
fn flatten(json: Json, depth: usize, output: &mut Vec<Json>) -> Result<(), CallError> {
    if depth > MAX_DEPTH {
        return Err(undecodable_response_error(&WireError::TooDeep));
    }
    match parse_embedded_json(json)? {
        Json::Array(items) => items.into_iter().try_for_each(|item| flatten(item, depth + 1, output)),
        // A set that is stored as a map: `{"1": true, "2": true}`.
        Json::Object(members)
            if members.iter().all(|(name, is_member)| is_member.is_boolean() && name.parse::<i64>().is_ok()) =>
        {
            members
                .into_iter()
                .filter(|(_, is_member)| *is_member == true)
                .try_for_each(|(name, _)| push_element(&name.into(), output))
        }
        // An object with one member is unambiguous, unless it is the whole response, which could be `{"error": ...}`.
        Json::Object(members) if members.len() == 1 && depth > 0 => {
            members.into_iter().try_for_each(|(_, member)| flatten(member, depth + 1, output))
        }
        json @ Json::Object(_) => Err(missing_pointer_error(&json, if depth == 0 { "/items" } else { "/*/id" })),
        // Newline-delimited JSON.
        Json::String(text) if text.starts_with("{\"") && text.contains('\n') => {
            text.lines().try_for_each(|line| flatten(line.into(), depth + 1, output))
        }
        Json::String(text) => {
            let words = text.split(|c: char| c.is_whitespace() || ",;|{}[]()\"'".contains(c));
            words.filter(|word| !word.is_empty()).try_for_each(|word| push_element(&word.into(), output))
        }
        json => push_element(&json, output),
    }
}

fn push_element(element: &Json, output: &mut Vec<Json>) -> Result<(), CallError> {
    if output.len() >= MAX_ELEMENTS {
        return Err(undecodable_response_error(&WireError::TooManyElements));
    }
    // Skip NULL elements, which an outer join or an aggregate over no rows can produce. Keep a zero so that the checker
    // sees it, because no client adds zero.
    match parse_integer(element) {
        Some(number) => output.push(number.into()),
        None if is_absent_value(element) => {}
        None => output.push(excerpt(&to_plain_text(element)).into()),
    }
    Ok(())
}

/// Converts one JSON value to a history value. Clients only write integers, so any other value is kept as text for the
/// report.
pub(crate) fn to_history_value(json: &Json) -> Value {
    parse_integer(json).map_or_else(|| Value::text(excerpt(&to_plain_text(json))), Value::Int)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn treats_zero_false_empty_and_missing_as_absent() {
        let absent_texts =
            ["0", "0.00", "false", "False", "", " \n", "\"\"", "[]", "{}", "null", "None", "(nil)", "empty"];
        for json in absent_texts.map(Json::from).into_iter().chain([json!(0), json!(false), json!([null]), Json::Null])
        {
            assert_eq!(decode_register(Some(json.clone())), Ok(Value::Nil), "{json}");
            assert_eq!(decode_counter(Some(json.clone())), Ok(Value::Int(0)), "{json}");
            assert_eq!(decode_list(Some(json.clone())), Ok(Vec::new()), "{json}");
        }
    }

    #[test]
    fn minus_one_is_an_absent_register() {
        assert_eq!([-1, -2].map(|number| decode_register(Some(number.into()))), [Ok(Value::Nil), Ok(Value::Int(-2))]);
    }

    #[test]
    fn parses_integers_in_any_format() {
        for text in ["17", "17\r\n", "\"17\"", r#""\"17\"""#, "17.0", "1.7e1", "\u{feff}17", "017", "[\"17\"]"] {
            assert_eq!(decode_register(Some(text.into())), Ok(Value::Int(17)), "{text}");
        }
    }

    #[test]
    fn a_value_that_was_never_written_reaches_the_checker() {
        for text in ["17.5", "1\u{0}7", "[1,2]", "true"] {
            assert_eq!(decode_register(Some(text.into())), Ok(Value::text(text)));
        }
        assert_eq!(decode_list(Some("1 0 x".into())), Ok(vec![json!(1), json!(0), json!("x")]));
        assert_eq!(decode_register(Some("x".repeat(9999).into())), Ok(Value::text("x".repeat(MAX_EXCERPT_CHARS))));
    }

    #[test]
    fn parses_lists_in_any_format() {
        let text_lists =
            ["1 2", "1,2,", "1\n2\n", "[1, 2]", "{1,2}", "{\"1\",NULL,\"2\"}", "['1', '2']", "[1 2]", "1;2"];
        let object_lists = [r#"[{"id":1},{"id":"2"}]"#, r#"{"1":true,"2":true,"3":false}"#, "{\"id\":1}\n{\"id\":2}\n"];
        let row_lists = [json!(["1", "2"]), json!(["{1}", "{2}"]), json!(["[1,2]"]), json!([[1], [2.0], null])];
        for json in text_lists.into_iter().chain(object_lists).map(Json::from).chain(row_lists) {
            assert_eq!(decode_list(Some(json.clone())), Ok(vec![json!(1), json!(2)]), "{json}");
        }
    }

    #[test]
    fn error_for_an_ambiguous_object_suggests_a_json_pointer() {
        let errors = [
            decode_register(Some(json!({ "v": 1 }))).unwrap_err(),
            decode_list(Some(json!({ "items": [1], "n": 1 }))).unwrap_err(),
            decode_list(Some(json!([{ "id": 1, "v": 2 }]))).unwrap_err(),
        ];
        let error_kinds = netsplit_runtime::annotations::failures::RecordedErrors::take().kinds;
        for error in errors.map(|error| error.to_string()) {
            assert!(error_kinds[&error].kind == ErrorKind::Unreadable && error.contains("`value = "), "{error}");
        }
    }

    #[test]
    fn rejects_deeply_nested_json_and_oversized_lists() {
        let error = decode_register(Some("[".repeat(100_000).into())).unwrap_err();
        assert_eq!(error, undecodable_response_error(&WireError::TooDeep));
        let error = decode_list(Some(vec![1; MAX_ELEMENTS + 1].into())).unwrap_err();
        assert_eq!(
            netsplit_runtime::annotations::failures::RecordedErrors::take().kinds[&error.to_string()].kind,
            ErrorKind::Oversized
        );
        assert_eq!(error, undecodable_response_error(&WireError::TooManyElements));
    }
}
