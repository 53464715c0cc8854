//! The columns and fields that mean nothing to us: nobody should believe that they were looked at.

use crate::excerpt::truncate_for_display;

/// At most so many names are listed; the rest are counted.
const MAX_LISTED_NAMES: usize = 6;
/// A file with more has names for data.
const MAX_TRACKED_NAMES: usize = 64;

/// What Jepsen notes besides an operation, of which no checker asks.
const JEPSEN_METADATA_FIELDS: [&str; 10] = [
    "exception",
    "clock-offsets",
    "op-index",
    "latency",
    "sub-index",
    "position",
    "wall",
    "debug",
    "generator",
    "completion-time",
];

/// Their names, each once, in the order of the file.
#[derive(Debug, Default)]
pub(super) struct IgnoredFields {
    names: Vec<Box<str>>,
}

impl IgnoredFields {
    /// Notes that a column or field is not looked at.
    pub(super) fn record(&mut self, name: &str) {
        if self.names.len() < MAX_TRACKED_NAMES && self.names.iter().all(|recorded_name| **recorded_name != *name) {
            self.names.push(name.into());
        }
    }

    /// The same of a field of Jepsen's maps.
    pub(super) fn record_jepsen_field(&mut self, name: &str) {
        if !JEPSEN_METADATA_FIELDS.contains(&name) {
            self.record(name);
        }
    }

    /// What a reader should know.
    pub(super) fn warning(&self) -> Option<String> {
        let listed_names = self
            .names
            .iter()
            .take(MAX_LISTED_NAMES)
            .map(|name| format!("`{}`", truncate_for_display(&name.escape_debug().to_string())));
        let listed_names = listed_names.collect::<Vec<_>>().join(", ");
        let omitted_count = self.names.len().saturating_sub(MAX_LISTED_NAMES);
        let suffix = if omitted_count > 0 { format!(" and {omitted_count} more") } else { String::new() };
        let pronoun = if self.names.len() == 1 { "it" } else { "them" };
        (!self.names.is_empty()).then(|| format!("ignored {listed_names}{suffix}: no checker uses {pronoun}"))
    }
}
