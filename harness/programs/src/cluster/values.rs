//! Converts response values to history values, in the same way for every protocol.
//!
//! Workloads only write positive integers. Zero, false, empty and missing can therefore all mean "nothing" without hiding a write.

use netsplit_checker::Value;
use netsplit_runtime::net::call::CallError;
use serde_json::Value as Json;

use super::protocol::wire::{MAX_DEPTH, MAX_ELEMENTS, WireError};
use crate::recording::error_kinds::{ErrorKind, classify};

/// The maximum number of characters of a response that are kept in an error message or a history.
const MAX_EXCERPT_CHARS: usize = 200;

/// The spellings of null and false in common languages, and other words for an absent value.
const NULL_WORDS: &[&str] =
    &["nil", "(nil)", "<nil>", "null", "none", "undefined", "false", "empty", "(empty)", "missing", "unset", "absent"];

/// Phrases that report an absent key.
const MISSING_PHRASES: &[&str] =
    &["not found", "not_found", "notfound", "no such key", "does not exist", "unknown key"];

/// An error such as "leader not found" is about the cluster and not about the key.
const CLUSTER_WORDS: &[&str] = &["leader", "master", "primary", "quorum", "node", "shard", "replica", "table"];

/// Builds the error for a response that could not be interpreted. The request may have taken effect.
pub(super) fn unreadable(reason: impl std::fmt::Display) -> CallError {
    lost_response(ErrorKind::Unreadable, &reason)
}

/// Builds the error for a response that could not be decoded or that exceeded a limit.
pub(super) fn undecodable(error: &WireError) -> CallError {
    let is_limit = matches!(error, WireError::TooLarge | WireError::TooDeep | WireError::TooManyElements);
    lost_response(if is_limit { ErrorKind::Oversized } else { ErrorKind::Unreadable }, error)
}

fn lost_response(kind: ErrorKind, reason: &dyn std::fmt::Display) -> CallError {
    classify(kind, CallError::Lost(format!("unreadable response: {reason}")))
}

/// Returns the start of a response, for an error message.
pub(super) fn brief(text: &str) -> String {
    text.trim_end().chars().take(MAX_EXCERPT_CHARS).collect()
}

/// Formats a value as text, without quotes around a string.
pub(super) fn plain(json: &Json) -> String {
    json.as_str().map_or_else(|| json.to_string(), str::to_owned)
}

/// Parses a string that contains JSON, even if it was encoded twice. Other strings are trimmed.
pub(super) fn parse(mut json: Json) -> Result<Json, CallError> {
    for _ in 0..2 {
        let Some(text) = json.as_str().map(|text| text.trim_start_matches('\u{feff}').trim()) else { break };
        match serde_json::from_str(text) {
            Ok(parsed) => json = parsed,
            // serde_json reports its depth limit only through the message.
            Err(error) if error.to_string().starts_with("recursion limit") => {
                return Err(undecodable(&WireError::TooDeep));
            }
            Err(_) => return Ok(text.into()),
        }
    }
    Ok(json)
}

/// Returns the integer in `17`, `"17"` or `17.0`.
pub(super) fn integer(json: &Json) -> Option<i64> {
    if let Some(number) = json.as_i64() {
        return Some(number);
    }
    let text = if json.is_number() { &json.to_string() } else { json.as_str()?.trim() };
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    whole.parse().ok().filter(|_| fraction.bytes().all(|digit| digit == b'0'))
}

/// Returns whether a short text reports an absent key.
pub(super) fn reports_missing(text: &str) -> bool {
    text.len() <= MAX_EXCERPT_CHARS && {
        let text = text.to_ascii_lowercase();
        let mentions = |phrases: &[&str]| phrases.iter().any(|phrase| text.contains(phrase));
        mentions(MISSING_PHRASES) && !mentions(CLUSTER_WORDS)
    }
}

/// Returns whether a value is zero, false, empty or missing.
pub(super) fn is_nothing(json: &Json) -> bool {
    match json {
        Json::Null | Json::Bool(false) => true,
        Json::Array(items) => items.iter().all(Json::is_null),
        Json::Object(members) => members.is_empty(),
        Json::String(text) if text.is_empty() || NULL_WORDS.iter().any(|word| text.eq_ignore_ascii_case(word)) => true,
        _ => integer(json) == Some(0),
    }
}

/// Unwraps a list with one element, such as a single row or the reply to `MGET`.
pub(super) fn scalar(json: Json) -> Result<Json, CallError> {
    let mut json = parse(json)?;
    for _ in 0..MAX_DEPTH {
        match json {
            Json::Array(mut items) if items.len() == 1 => json = parse(items.remove(0))?,
            other => return Ok(other),
        }
    }
    Err(undecodable(&WireError::TooDeep))
}

/// Converts the result of a register read.
pub(super) fn register(response: Option<Json>) -> Result<Value, CallError> {
    match scalar(response.unwrap_or_default())? {
        // -1 is a common sentinel for an absent key.
        json if is_nothing(&json) || integer(&json) == Some(-1) => Ok(Value::Nil),
        Json::Array(items) if items.iter().any(Json::is_object) => Err(needs_pointer(&items.into(), "/0/value")),
        json @ Json::Object(_) => Err(needs_pointer(&json, "/value")),
        json => Ok(history_value(&json)),
    }
}

/// Converts the result of a counter read.
pub(super) fn count(response: Option<Json>) -> Result<Value, CallError> {
    match register(response)? {
        Value::Nil => Ok(Value::Int(0)),
        count @ Value::Int(_) => Ok(count),
        other => Err(unreadable(format!("the count is not an integer: {other}"))),
    }
}

/// Builds the error for a JSON object where a single value was expected.
pub(super) fn needs_pointer(json: &Json, example: &str) -> CallError {
    unreadable(format!("select a member with a pointer such as `value = \"{example}\"`: {}", brief(&json.to_string())))
}

/// Returns the elements of a list. The list may be JSON, SQL rows, a PostgreSQL array or separated text, nested in any way.
pub(super) fn elements(response: Option<Json>) -> Result<Vec<Json>, CallError> {
    let mut all = Vec::new();
    let json = parse(response.unwrap_or_default())?;
    if !is_nothing(&json) {
        flatten(json, 0, &mut all)?;
    }
    Ok(all)
}

fn flatten(json: Json, depth: usize, all: &mut Vec<Json>) -> Result<(), CallError> {
    if depth > MAX_DEPTH {
        return Err(undecodable(&WireError::TooDeep));
    }
    match parse(json)? {
        Json::Array(items) => items.into_iter().try_for_each(|item| flatten(item, depth + 1, all)),
        // A set that is stored as a map: `{"1": true, "2": true}`.
        Json::Object(members)
            if members.iter().all(|(name, flag)| flag.is_boolean() && name.parse::<i64>().is_ok()) =>
        {
            members.into_iter().filter(|(_, flag)| *flag == true).try_for_each(|(name, _)| push(&name.into(), all))
        }
        // An object with one member is unambiguous, unless it is the whole response, which could be `{"error": ...}`.
        Json::Object(members) if members.len() == 1 && depth > 0 => {
            members.into_iter().try_for_each(|(_, member)| flatten(member, depth + 1, all))
        }
        json @ Json::Object(_) => Err(needs_pointer(&json, if depth == 0 { "/items" } else { "/*/id" })),
        // Newline-delimited JSON.
        Json::String(text) if text.starts_with("{\"") && text.contains('\n') => {
            text.lines().try_for_each(|line| flatten(line.into(), depth + 1, all))
        }
        Json::String(text) => {
            let words = text.split(|c: char| c.is_whitespace() || ",;|{}[]()\"'".contains(c));
            words.filter(|word| !word.is_empty()).try_for_each(|word| push(&word.into(), all))
        }
        json => push(&json, all),
    }
}

fn push(element: &Json, all: &mut Vec<Json>) -> Result<(), CallError> {
    if all.len() >= MAX_ELEMENTS {
        return Err(undecodable(&WireError::TooManyElements));
    }
    // An outer join or an aggregate without rows yields NULL elements. A zero is kept, because no client added it.
    match integer(element) {
        Some(number) => all.push(number.into()),
        None if is_nothing(element) => {}
        None => all.push(brief(&plain(element)).into()),
    }
    Ok(())
}

/// Converts one value for the history. Anything other than an integer was never written, and is kept as text for the report.
pub(super) fn history_value(json: &Json) -> Value {
    integer(json).map_or_else(|| Value::text(brief(&plain(json))), Value::Int)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn zero_false_empty_and_missing_are_nothing() {
        let texts = ["0", "0.00", "false", "False", "", " \n", "\"\"", "[]", "{}", "null", "None", "(nil)", "empty"];
        for json in texts.map(Json::from).into_iter().chain([json!(0), json!(false), json!([null]), Json::Null]) {
            assert_eq!(register(Some(json.clone())), Ok(Value::Nil), "{json}");
            assert_eq!(count(Some(json.clone())), Ok(Value::Int(0)), "{json}");
            assert_eq!(elements(Some(json.clone())), Ok(Vec::new()), "{json}");
        }
    }

    #[test]
    fn minus_one_is_an_absent_register() {
        assert_eq!([-1, -2].map(|it| register(Some(it.into()))), [Ok(Value::Nil), Ok(Value::Int(-2))]);
    }

    #[test]
    fn an_integer_is_recognized_in_any_spelling() {
        for text in ["17", "17\r\n", "\"17\"", r#""\"17\"""#, "17.0", "1.7e1", "\u{feff}17", "017", "[\"17\"]"] {
            assert_eq!(register(Some(text.into())), Ok(Value::Int(17)), "{text}");
        }
    }

    #[test]
    fn a_value_that_was_never_written_reaches_the_checker() {
        for text in ["17.5", "1\u{0}7", "[1,2]", "true"] {
            assert_eq!(register(Some(text.into())), Ok(Value::text(text)));
        }
        assert_eq!(elements(Some("1 0 x".into())), Ok(vec![json!(1), json!(0), json!("x")]));
        assert_eq!(register(Some("x".repeat(9999).into())), Ok(Value::text("x".repeat(MAX_EXCERPT_CHARS))));
    }

    #[test]
    fn a_list_is_recognized_in_any_spelling() {
        let texts = ["1 2", "1,2,", "1\n2\n", "[1, 2]", "{1,2}", "{\"1\",NULL,\"2\"}", "['1', '2']", "[1 2]", "1;2"];
        let objects = [r#"[{"id":1},{"id":"2"}]"#, r#"{"1":true,"2":true,"3":false}"#, "{\"id\":1}\n{\"id\":2}\n"];
        let rows = [json!(["1", "2"]), json!(["{1}", "{2}"]), json!(["[1,2]"]), json!([[1], [2.0], null])];
        for json in texts.into_iter().chain(objects).map(Json::from).chain(rows) {
            assert_eq!(elements(Some(json.clone())), Ok(vec![json!(1), json!(2)]), "{json}");
        }
    }

    #[test]
    fn an_ambiguous_object_asks_for_a_pointer() {
        let errors = [
            register(Some(json!({ "v": 1 }))).unwrap_err(),
            elements(Some(json!({ "items": [1], "n": 1 }))).unwrap_err(),
            elements(Some(json!([{ "id": 1, "v": 2 }]))).unwrap_err(),
        ];
        let kinds = crate::recording::error_kinds::take();
        for error in errors.map(|error| error.to_string()) {
            assert!(kinds[&error].kind == ErrorKind::Unreadable && error.contains("`value = "), "{error}");
        }
    }

    #[test]
    fn deep_json_and_long_lists_are_refused() {
        let error = register(Some("[".repeat(100_000).into())).unwrap_err();
        assert_eq!(error, undecodable(&WireError::TooDeep));
        let error = elements(Some(vec![1; MAX_ELEMENTS + 1].into())).unwrap_err();
        assert_eq!(crate::recording::error_kinds::take()[&error.to_string()].kind, ErrorKind::Oversized);
        assert_eq!(error, undecodable(&WireError::TooManyElements));
    }
}
