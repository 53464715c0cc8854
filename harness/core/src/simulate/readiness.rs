//! Delays the clients until the cluster is ready, so that its start does not look like an outage.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::RunState;
use crate::plan::Plan;

/// The longest wait, in milliseconds. It applies in full to nodes that use only UDP or turmoil's own sockets.
const MAX_WAIT_MS: u64 = 5000;

/// Waits until every node listens for clients and, in a system with a leader, until a node leads.
pub(super) async fn wait_until_ready(state: &RunState) {
    let deadline = Instant::now() + Duration::from_millis(max_wait_ms(&state.case));
    while !is_ready(state) && Instant::now() < deadline {
        sleep(Duration::from_millis(state.case.tick_ms)).await;
    }
}

fn is_ready(RunState { case, hosts, .. }: &RunState) -> bool {
    let is_listening = |node: &String| hosts.kernel(node).is_some_and(|kernel| kernel.serves_clients());
    case.nodes.iter().all(is_listening) && (!case.system.leads || hosts.monitor.leader().is_some())
}

/// A cluster that is never ready must still be tested, so the wait ends at the first fault, and leaves half of the clients'
/// first phase.
fn max_wait_ms(plan: &Plan) -> u64 {
    let first_phase_end_ms = if plan.setup.is_empty() { plan.length_ms } else { plan.start_ms };
    let first_fault_ms = plan.schedule.iter().map(|step| step.at_ms).min().unwrap_or(u64::MAX);
    (first_phase_end_ms / 2).min(first_fault_ms).min(MAX_WAIT_MS.max(plan.start_ms))
}
