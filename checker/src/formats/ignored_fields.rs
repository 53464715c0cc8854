//! Tracks the unrecognized columns and fields of a file, so that a warning can say that they were not checked.

use crate::excerpt::truncate_for_display;

/// The maximum number of names that the warning lists. The rest are only counted.
const MAX_LISTED_NAMES: usize = 6;
/// The maximum number of names that are tracked. A file with more names probably uses field names as data.
const MAX_TRACKED_NAMES: usize = 64;

/// Metadata fields that Jepsen adds to operations. No checker uses them, so they are ignored without a warning.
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

/// The distinct names of the ignored columns and fields, in order of appearance.
#[derive(Debug, Default)]
pub(super) struct IgnoredFields {
    names: Vec<Box<str>>,
}

impl IgnoredFields {
    /// Records that a column or field was ignored.
    pub(super) fn record(&mut self, name: &str) {
        if self.names.len() < MAX_TRACKED_NAMES && self.names.iter().all(|recorded_name| **recorded_name != *name) {
            self.names.push(name.into());
        }
    }

    /// Records that a field of a Jepsen operation was ignored, unless it is standard metadata.
    pub(super) fn record_jepsen_field(&mut self, name: &str) {
        if !JEPSEN_METADATA_FIELDS.contains(&name) {
            self.record(name);
        }
    }

    /// Returns a warning that lists the ignored names, or `None` if there are none.
    pub(super) fn warning(&self) -> Option<String> {
        let listed_names = self
            .names
            .iter()
            .take(MAX_LISTED_NAMES)
            .map(|name| format!("`{}`", truncate_for_display(name.escape_debug())));
        let listed_names = listed_names.collect::<Vec<_>>().join(", ");
        let omitted_count = self.names.len().saturating_sub(MAX_LISTED_NAMES);
        let suffix = if omitted_count > 0 { format!(" and {omitted_count} more") } else { String::new() };
        let pronoun = if self.names.len() == 1 { "it" } else { "them" };
        (!self.names.is_empty()).then(|| format!("ignored {listed_names}{suffix}: no checker uses {pronoun}"))
    }
}
