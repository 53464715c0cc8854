//! Short excerpts of the input for error messages and warnings.

use crate::Value;

/// Truncates `token` to 40 characters for use in an error message.
pub(crate) fn truncate_for_display(token: &str) -> String {
    if token.chars().count() <= 40 { token.to_owned() } else { token.chars().take(40).chain(['…']).collect() }
}

/// Formats a value for an error message.
pub(crate) fn describe_value(value: &Value) -> String {
    match value {
        Value::Nil => "nothing".to_owned(),
        value => truncate_for_display(&value.to_string()),
    }
}
