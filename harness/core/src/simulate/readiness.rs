//! Delays the clients until the cluster is ready, so that its start does not look like an outage.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::RunState;
use crate::plan::Plan;

/// The longest wait, in milliseconds.
const MAX_WAIT_MS: u64 = 5000;

/// Waits until the nodes and Redis listen for clients and, in a system with a leader, until a node leads.
pub(super) async fn wait_until_ready(RunState { case, hosts, history, .. }: &RunState) {
    let start_time = Instant::now();
    let wait_until = async |is_ready: &dyn Fn() -> bool, limit_ms: u64| {
        let deadline = start_time + Duration::from_millis(limit_ms.min(max_wait_ms(case)));
        while !is_ready() && Instant::now() < deadline {
            sleep(case.tick()).await;
        }
    };

    // A node that uses only UDP or turmoil's own sockets never listens, and must still get requests before the first fault.
    let faults = case.schedule.iter().filter(|step| !step.adds_nodes());
    let first_fault_ms = faults.map(|step| step.at_ms).min().unwrap_or(u64::MAX);
    let is_listening = |host: &String| hosts.kernel(host).is_some_and(|kernel| kernel.serves_clients());
    wait_until(&|| hosts.machines.keys().all(is_listening), first_fault_ms / 2).await;

    // A fault can prevent the election. Its actual start counts, so that pinning a triggered fault does not change the run.
    if case.system.leads {
        wait_until(&|| hosts.monitor.leader().is_some() || !history.active_faults().is_empty(), u64::MAX).await;
    }
}

/// A cluster that is never ready must still be tested, so the wait leaves half of the clients' first phase.
fn max_wait_ms(plan: &Plan) -> u64 {
    let first_phase_end_ms = if plan.setup.is_empty() { plan.length_ms } else { plan.start_ms };
    (first_phase_end_ms / 2).min(MAX_WAIT_MS.max(plan.start_ms))
}
