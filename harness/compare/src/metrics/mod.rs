//! Measures one run. Each metric is a pure function of the recorded run.
//!
//! | Module | Purpose |
//! |---|---|
//! | `observation` | Applies the metrics to a run, so that its recording can be dropped. |
//! | `client_view` | Adds the distance between a client and its node to a history. |
//! | `streams`, `stream` | Group the requests, and measure the served share, the latency and the pause of each group. |
//! | `anomaly`, `claim` | Take the anomalies and the guarantee from the run's assessment. |
//! | `freshness`, `stale_age`, `loss` | Measure stale reads and lost writes as shares and as times. |
//! | `staleness`, `convergence`, `links`, `cost` | Evaluate the probes, and count the messages. |
//! | `catch_up` | Measures how long the hosts of an operation need to become ready. |
//! | `timeline` | Keeps the requests for the charts. |

pub mod anomaly;
mod catch_up;
pub mod claim;
mod client_view;
mod completed_run;
mod convergence;
mod cost;
pub mod freshness;
mod links;
mod loss;
pub(crate) mod observation;
mod stale_age;
pub(crate) mod staleness;
pub mod stream;
pub mod streams;
pub(crate) mod timeline;
pub mod totals;

use netsplit_checker::Operation;
pub use netsplit_checker::data::is_acknowledged;
pub use netsplit_core::pause::served_at;
use netsplit_workloads::retarget::is_initial_url;

pub(crate) use completed_run::CompletedRun;

/// Returns whether a request of a probe is an update, or the new link that replaces it. The setup does not count.
pub(crate) fn is_write(request: &Operation<'_>) -> bool {
    match request.f() {
        "create" => !request.argument().as_text().is_some_and(is_initial_url),
        name => name == "write",
    }
}

/// Groups operations by key. Each group keeps the order of the invocations.
pub fn group_by_key<'h>(operations: &[Operation<'h>]) -> Vec<Vec<Operation<'h>>> {
    let mut operations = operations.to_vec();
    operations.sort_by_key(Operation::key);
    operations.chunk_by(|a, b| a.key() == b.key()).map(<[_]>::to_vec).collect()
}
