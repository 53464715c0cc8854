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

/// Formats the name of a field or an operation for a message.
pub(crate) fn quote_name(name: &str) -> String {
    format!("`{}`", truncate_for_display(name.escape_debug()))
}

/// Formats the first few of `names` for a message.
pub(crate) fn list_names(names: &[impl AsRef<str>]) -> String {
    const MAX_LISTED_NAMES: usize = 8;
    let listed: Vec<String> = names.iter().take(MAX_LISTED_NAMES).map(|name| quote_name(name.as_ref())).collect();
    match names.len() - listed.len() {
        0 => listed.join(", "),
        omitted_count => format!("{} and {omitted_count} more", listed.join(", ")),
    }
}
