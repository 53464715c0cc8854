//! Short excerpts of the input for error messages and warnings.

use std::fmt::Display;

use crate::Value;

/// Truncates `token` to 40 characters for use in an error message.
pub(crate) fn truncate_for_display(token: impl Display) -> String {
    let token = token.to_string();
    if token.chars().count() <= 40 { token } else { token.chars().take(40).chain(['…']).collect() }
}

/// Formats a value for an error message.
pub(crate) fn describe_value(value: &Value) -> String {
    match value {
        Value::Nil => "nothing".to_owned(),
        value => truncate_for_display(value),
    }
}
