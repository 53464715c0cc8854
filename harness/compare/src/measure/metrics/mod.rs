//! The metrics. Each is a pure function of a recorded run.

pub(crate) mod anomaly_age;
pub mod availability;
pub(crate) mod convergence;
pub(crate) mod cost;
pub mod freshness;
pub mod latency;
pub mod outage;
pub(crate) mod pause;
pub(crate) mod region_fault;
pub(crate) mod staleness;
pub(crate) mod stream;

use std::time::Duration;

use netsplit_checker::Operation;
pub use netsplit_checker::data::is_acknowledged;
use netsplit_core::config::application::action_record::is_success;
use netsplit_workloads::retarget::is_initial_url;

/// Returns the time at which the system served a request. A refusal, such as "this alias is taken", counts.
pub fn served_at(operation: &Operation<'_>) -> Option<Duration> {
    operation.completion.filter(|completion| is_success(completion)).map(|completion| completion.time)
}

/// Returns whether a request of a probe is an update, or the new link that replaces it. The setup does not count.
pub(crate) fn is_write(request: &Operation<'_>) -> bool {
    match request.f() {
        "create" => !request.invocation.value.as_text().is_some_and(is_initial_url),
        name => name == "write",
    }
}

/// Groups operations by key. Each group keeps the order of the invocations.
pub fn group_by_key<'h>(operations: &[Operation<'h>]) -> Vec<Vec<Operation<'h>>> {
    let mut operations = operations.to_vec();
    operations.sort_by_key(|operation| &operation.invocation.key);
    operations.chunk_by(|a, b| a.invocation.key == b.invocation.key).map(<[_]>::to_vec).collect()
}
