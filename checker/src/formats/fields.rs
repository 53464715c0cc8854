//! The fields of an imported event before they are validated.

use crate::Value;

/// The fields of one operation that mean something to us.
#[derive(Default)]
pub(super) struct Fields {
    pub(super) kind: Value,
    pub(super) process: Value,
    pub(super) f: Value,
    pub(super) key: Value,
    pub(super) node: Value,
    pub(super) value: Value,
    pub(super) error: Value,
    pub(super) time: Value,
    pub(super) index: Value,
    /// Whether Maelstrom marks it as an operation of the last phase.
    pub(super) is_final: Value,
    /// What Jepsen notes of a consumer of logs: maps whose `keys` were given to it or taken from it meanwhile.
    pub(super) rebalances: Value,
}

impl Fields {
    /// The field of that name; the others (`exception`, `latency`, …) are decoration.
    pub(super) fn field_mut(&mut self, name: &str) -> Option<&mut Value> {
        match name {
            "type" => Some(&mut self.kind),
            "process" => Some(&mut self.process),
            "f" => Some(&mut self.f),
            "key" => Some(&mut self.key),
            "node" => Some(&mut self.node),
            "value" => Some(&mut self.value),
            "error" => Some(&mut self.error),
            "time" => Some(&mut self.time),
            "index" => Some(&mut self.index),
            "final?" => Some(&mut self.is_final),
            "rebalance-log" => Some(&mut self.rebalances),
            _ => None,
        }
    }
}
