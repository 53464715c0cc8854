//! Classifies the response to a write or a delete in an imported history.
//!
//! Clients often log whatever the server returned: `OK`, a version, the previous value or an error message. A write
//! counts as `ok` only if its response is recognizably a success. An ambiguous response becomes `info`, which cannot
//! cause a false positive.

use super::columns::{self, Column, OutcomeColumn};
use super::outcomes::ReportedOutcome;
use crate::Value;

/// The meaning of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ResponseKind {
    /// An acknowledgment, or data such as a version or an ID.
    Success,
    /// An error. The write may still have taken effect.
    Error,
    /// Text that is neither a known acknowledgment nor a known error.
    Unrecognized,
}

/// Words that mark a text as an error.
const ERROR_WORDS: &str = "abort aborted busy cancelled canceled cannot closed clusterdown conflict crash deadline deadlock denied down \
    eof err exceeded fail failed failure fatal forbidden invalid loading lost misconf moved no noauth noreplicas not oom panic readonly \
    refused rejected reset retry rollback timed timeout tryagain unable unauthorized unavailable unknown unreachable wrongtype";

/// Words that mark a text without [`ERROR_WORDS`] as an acknowledgment.
const SUCCESS_WORDS: &str = "ack acked acknowledged added appended applied commit committed complete completed created delete deleted \
    done insert inserted integer ok okay put removed saved set stored succeeded success successful successfully true update updated \
    written wrote yes";

/// Prefixes that mark a text as an error even where a stored value could appear.
const ERROR_PREFIXES: [&str; 6] = ["(error)", "-err", "err ", "error:", "error ", "exception:"];

/// Classifies the response to a write.
pub(super) fn classify(response: &Value) -> ResponseKind {
    match response {
        Value::Bool(false) => ResponseKind::Error,
        Value::Text(text) => classify_text(text),
        Value::Map(fields) if fields.iter().any(|(name, value)| is_error_field(name, value)) => ResponseKind::Error,
        // Erlang and Clojure clients return tuples such as `[:error :timeout]`.
        Value::List(items) if items.first().and_then(Value::as_text) == Some("error") => ResponseKind::Error,
        _ => ResponseKind::Success,
    }
}

/// Returns whether the result of a read is an error message and not a stored value.
pub(super) fn is_error_message(result: &Value) -> bool {
    let has_prefix =
        |text: &str, prefix: &str| text.get(..prefix.len()).is_some_and(|start| start.eq_ignore_ascii_case(prefix));
    result.as_text().is_some_and(|text| ERROR_PREFIXES.iter().any(|prefix| has_prefix(text, prefix)))
}

/// Returns whether the key existed according to the response to a delete, or `None` if the response does not say.
pub(super) fn key_existed(response: &Value) -> Option<bool> {
    match response {
        Value::Bool(existed) => Some(*existed),
        Value::Int(count @ (0 | 1)) => Some(*count == 1),
        Value::Text(text) => match tokenize(text).join(" ").as_str() {
            "integer 1" | "delete 1" | "1" => Some(true),
            "integer 0" | "delete 0" | "0" | "not found" | "notfound" | "no such key" => Some(false),
            _ => None,
        },
        Value::Map(fields) => fields.iter().find_map(|(name, value)| {
            let is_count =
                matches!(tokenize(name.as_text()?).concat().as_str(), "deleted" | "deletedcount" | "existed" | "found");
            key_existed(value).filter(|_| is_count)
        }),
        _ => None,
    }
}

/// Returns whether the condition of a conditional write held according to its response, or `None` if the response does
/// not say.
pub(super) fn condition_held(response: &Value) -> Option<bool> {
    match response {
        Value::Bool(held) => Some(*held),
        Value::Int(count @ (0 | 1)) => Some(*count == 1),
        Value::Text(text) => match tokenize(text).join(" ").as_str() {
            "true" | "1" | "integer 1" | "update 1" | "insert 0 1" => Some(true),
            "false" | "0" | "integer 0" | "update 0" | "insert 0 0" => Some(false),
            _ => None,
        },
        _ => None,
    }
}

fn tokenize(text: &str) -> Vec<String> {
    text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).map(str::to_lowercase).collect()
}

fn classify_text(text: &str) -> ResponseKind {
    if let Some(status) = super::outcomes::parse_http_status(&Value::from(text)).filter(|_| text.contains(' ')) {
        return if status < 400 { ResponseKind::Success } else { ResponseKind::Error };
    }
    let tokens = tokenize(text);
    let has_any_keyword =
        |keywords: &str| keywords.split_ascii_whitespace().any(|keyword| tokens.iter().any(|word| word == keyword));
    let is_id = !text.contains(char::is_whitespace) && text.contains(|c: char| c.is_ascii_digit());
    if has_any_keyword(ERROR_WORDS) || tokens.iter().any(|word| word.ends_with("error") || word.ends_with("exception"))
    {
        ResponseKind::Error
    } else if tokens.is_empty() || is_id || has_any_keyword(SUCCESS_WORDS) {
        ResponseKind::Success
    } else {
        ResponseKind::Unrecognized
    }
}

/// Returns whether a field of a structured response reports an error, as in `{"error": "no leader"}` or `{"ok":
/// false}`.
fn is_error_field(name: &Value, value: &Value) -> bool {
    let Some(name) = name.as_text().filter(|_| !value.is_nil()) else { return false };
    let is_failure = |outcome_column| {
        ReportedOutcome::from_column(outcome_column, value, false)
            .is_some_and(|outcome| outcome != ReportedOutcome::Succeeded)
    };
    match columns::parse_column(name).map(|(column, _)| column) {
        // A `message` field also appears in successful responses, so its text must be classified.
        Some(Column::Error) if name.eq_ignore_ascii_case("message") => classify(value) == ResponseKind::Error,
        Some(Column::Error) => !is_no_error(value),
        Some(Column::Outcome(outcome_column)) => is_failure(outcome_column),
        Some(Column::Kind) => *value != Value::Int(0) && is_failure(OutcomeColumn::Status),
        _ => false,
    }
}

/// Returns whether a cell in the error column means that there was no error.
pub(super) fn is_no_error(error: &Value) -> bool {
    match error {
        Value::Bool(false) | Value::Int(0) => true,
        Value::Text(text) => {
            let no_error_values = ["", "-", "0", "false", "no", "none", "nil", "null", "<nil>", "ok", "success"];
            no_error_values.contains(&text.to_ascii_lowercase().as_str())
        }
        _ => false,
    }
}
