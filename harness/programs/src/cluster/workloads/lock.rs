//! The `lock` workload: client programs acquire, hold and release locks.

use netsplit_workloads::{Workload, mutex};

use super::{Definition, placeholder_client};

/// The `lock` workload. Its operations have no result, so the history repeats their arguments.
pub(super) static LOCK: Definition = Definition {
    workload: Workload { name: "lock", ..mutex::mutex(placeholder_client) },
    keys: None,
    decode: |op, _| Ok(op.value()),
    table: None,
};
