//! The columns and fields that mean nothing to us: nobody should believe that they were looked at.

use crate::excerpt::shortened;

/// At most so many names are listed; the rest are counted.
const NAMED: usize = 6;
/// A file with more has names for data.
const MOST: usize = 64;

/// What Jepsen notes besides an operation, of which no checker asks.
const DECORATION: [&str; 10] = [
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
pub(super) struct LeftOut {
    names: Vec<Box<str>>,
}

impl LeftOut {
    /// Notes that a column or field is not looked at.
    pub(super) fn note(&mut self, name: &str) {
        if self.names.len() < MOST && self.names.iter().all(|known| **known != *name) {
            self.names.push(name.into());
        }
    }

    /// The same of a field of Jepsen's maps.
    pub(super) fn note_of_jepsen(&mut self, name: &str) {
        if !DECORATION.contains(&name) {
            self.note(name);
        }
    }

    /// What a reader should know.
    pub(super) fn remark(&self) -> Option<String> {
        let named =
            self.names.iter().take(NAMED).map(|name| format!("`{}`", shortened(&name.escape_debug().to_string())));
        let named = named.collect::<Vec<_>>().join(", ");
        let more = self.names.len().saturating_sub(NAMED);
        let rest = if more > 0 { format!(" and {more} more") } else { String::new() };
        let them = if self.names.len() == 1 { "it" } else { "them" };
        (!self.names.is_empty()).then(|| format!("ignored {named}{rest}: no checker uses {them}"))
    }
}
