//! The fields of an imported event before they are validated.

use crate::Value;

/// The recognized fields of a third-party operation.
#[derive(Clone, Default)]
pub(super) struct Fields {
    /// The event type: `invoke`, `ok`, `fail` or `info`.
    pub(super) kind: Value,
    pub(super) process: Value,
    /// The name of the operation, such as `read` or `write`.
    pub(super) f: Value,
    pub(super) key: Value,
    pub(super) node: Value,
    pub(super) value: Value,
    pub(super) error: Value,
    pub(super) time: Value,
    pub(super) index: Value,
    /// Whether the operation is marked as part of the final phase.
    pub(super) is_final: Value,
    /// Jepsen's `rebalance-log` for a log consumer: a list of maps whose `keys` were assigned to or revoked from the
    /// consumer during the operation.
    pub(super) rebalances: Value,
}

impl Fields {
    /// Returns the field with the given name, or `None` for metadata such as `exception` and `latency`.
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
