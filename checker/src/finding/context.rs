//! Run-specific details for the descriptions of findings, and formatting functions that all description templates
//! share.

use crate::{Operation, Value};

/// The maximum number of characters of a value or key that a description shows.
const MAX_CHARS: usize = 100;
/// Maximum number of operations that a sentence lists.
pub(crate) const MAX_LISTED: usize = 8;

/// Optional details for the description of an [`Anomaly`](super::Anomaly).
///
/// The default context mentions no nodes or times, and uses general nouns such as "key" and "element".
#[derive(Clone, Copy, Debug, Default)]
pub struct Context<'a> {
    operations: &'a [Operation<'a>],
    object_noun: Option<&'a str>,
    element_noun: Option<&'a str>,
}

impl<'a> Context<'a> {
    /// Adds node names and times from the operations of the history, which must be in invocation order.
    #[must_use]
    pub fn with_operations(self, operations: &'a [Operation<'a>]) -> Context<'a> {
        Context { operations, ..self }
    }

    /// Sets the noun for the object that a key identifies, such as `alias`.
    #[must_use]
    pub fn with_object(self, noun: &'a str) -> Context<'a> {
        Context { object_noun: Some(noun), ..self }
    }

    /// Sets the noun for an element of a set, such as `job`.
    #[must_use]
    pub fn with_element(self, noun: &'a str) -> Context<'a> {
        Context { element_noun: Some(noun), ..self }
    }

    pub(crate) fn object_noun(&self, default_noun: &'a str) -> &'a str {
        self.object_noun.unwrap_or(default_noun)
    }

    pub(crate) fn element_noun(&self) -> &'a str {
        self.element_noun.unwrap_or("element")
    }

    /// Formats the object that `key` identifies, such as `alias "a1"`. An empty key gives just the noun, such as
    /// `the alias`.
    pub(crate) fn format_object(&self, default_noun: &'a str, key: &str) -> String {
        let noun = self.object_noun(default_noun);
        if key.is_empty() { format!("the {noun}") } else { format!("{noun} {}", truncate_text(key.to_owned())) }
    }

    /// Formats a phrase such as ` on key 1`, which is empty if there is no key.
    pub(crate) fn format_key_phrase(&self, preposition: &str, default_noun: &'a str, key: &str) -> String {
        if key.is_empty() { String::new() } else { format!(" {preposition} {}", self.format_object(default_noun, key)) }
    }

    pub(crate) fn operation(&self, index: u64) -> Option<&Operation<'a>> {
        self.operations.binary_search_by_key(&index, Operation::index).ok().map(|position| &self.operations[position])
    }

    /// Formats an operation and the node that received it, such as `#4 at n1`. Omits the node if it is unknown.
    pub(crate) fn format_op(&self, index: u64) -> String {
        match self.operation(index).and_then(|operation| operation.invocation().node) {
            Some(node) => format!("#{index} at {node}"),
            None => format!("#{index}"),
        }
    }

    /// Formats operations as an English list, such as `#1 at n1 and #4 at n2`.
    pub(crate) fn format_ops(&self, indices: &[u64]) -> String {
        format_list(indices.iter().map(|index| self.format_op(*index)))
    }

    /// Returns whether both operations completed, and each started before the other completed.
    pub(crate) fn are_concurrent(&self, first: u64, second: u64) -> bool {
        let (Some(first), Some(second)) = (self.operation(first), self.operation(second)) else { return false };
        Some(first.invoked_at()) < second.completed_at() && Some(second.invoked_at()) < first.completed_at()
    }

    /// Formats the time from the completion of operation `first` to the start of operation `second`, such as
    /// `80 ms later`.
    pub(crate) fn format_delay(&self, first: u64, second: u64) -> String {
        let gap = || self.operation(second)?.invocation().time.checked_sub(self.operation(first)?.completion()?.time);
        match gap().map(|gap| gap.as_millis()) {
            None => "later".to_owned(),
            Some(0) => "immediately afterward".to_owned(),
            Some(ms @ ..1000) => format!("{ms} ms later"),
            Some(ms) => format!("{}.{} s later", (ms + 50) / 1000, (ms + 50) % 1000 / 100),
        }
    }
}

/// Truncates `text` to `MAX_CHARS` characters. Appends an ellipsis if any characters were removed.
pub(crate) fn truncate_text(mut text: String) -> String {
    if let Some((end, _)) = text.char_indices().nth(MAX_CHARS) {
        text.truncate(end);
        text.push('…');
    }
    text
}

/// Formats a value and truncates the result if it is long.
pub(crate) fn format_value(value: &Value) -> String {
    truncate_text(value.to_string())
}

/// Formats the name of a node without quotes.
pub(crate) fn format_node(name: &Value) -> String {
    name.as_text().map_or_else(|| format_value(name), |name| truncate_text(name.to_owned()))
}

/// Joins items into an English list, such as `a, b and c`. A long list ends with the number of omitted items.
pub(crate) fn format_list(items: impl IntoIterator<Item = String>) -> String {
    let items = Vec::from_iter(items);
    match &items[..] {
        [] => "nothing".to_owned(),
        [only] => only.clone(),
        _ if items.len() > MAX_LISTED => {
            format!("{} and {} more", items[..MAX_LISTED].join(", "), items.len() - MAX_LISTED)
        }
        [first @ .., last] => format!("{} and {last}", first.join(", ")),
    }
}

/// Formats operation indices as an English list, such as `#1, #4 and #6`.
pub(crate) fn format_indices(indices: &[u64]) -> String {
    Context::default().format_ops(indices)
}

/// Formats a count as `once`, `twice` or `3 times`.
pub(crate) fn format_times(count: i64) -> String {
    match count {
        1 => "once".to_owned(),
        2 => "twice".to_owned(),
        _ => format!("{count} times"),
    }
}
