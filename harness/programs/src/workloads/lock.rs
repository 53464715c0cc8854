//! The `lock` workload: client programs acquire, hold and release locks.

use netsplit_workloads::{Workload, mutex};

use super::{WorkloadDefinition, placeholder_client};

/// The `lock` workload. Its operations have no result, so the history repeats their arguments.
pub(super) static LOCK: WorkloadDefinition = WorkloadDefinition {
    workload: Workload { name: "lock", ..mutex::mutex(placeholder_client) },
    key_generation: None,
    decode_result: |op, _| Ok(op.value()),
    table_accessors: None,
};
