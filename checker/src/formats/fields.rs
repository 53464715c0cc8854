//! The fields of an imported event before they are validated.

use super::columns;
use crate::{Kind, Value};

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
    /// Returns the name of the operation, or an empty string if it has none.
    pub(super) fn op_name(&self) -> &str {
        self.f.as_text().unwrap_or_default()
    }

    /// Returns the type of the event, under any of its names.
    pub(super) fn parsed_kind(&self) -> Option<Kind> {
        self.kind.as_text().and_then(columns::parse_kind)
    }

    /// Returns the field with the given name, or `None` for metadata such as `exception` and `latency`.
    pub(super) fn field_mut(&mut self, name: &str) -> Option<&mut Value> {
        Some(match name {
            "type" => &mut self.kind,
            "process" => &mut self.process,
            "f" => &mut self.f,
            "key" => &mut self.key,
            "node" => &mut self.node,
            "value" => &mut self.value,
            "error" => &mut self.error,
            "time" => &mut self.time,
            "index" => &mut self.index,
            "final?" => &mut self.is_final,
            "rebalance-log" => &mut self.rebalances,
            _ => return None,
        })
    }
}
