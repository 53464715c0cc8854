//! Ends a run early if a program is in a crash loop during startup, instead of restarting it until `startup_timeout`
//! has passed.
//!
//! Many services exit until their database is up. A loop is therefore reported only if no other node is still making
//! progress.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::ProgramError;
use super::engine::{ProgramNode, Programs, ProgramsState};
use super::faults::is_node;
use super::health_checks::startup_advice;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The number of failures after which the run is aborted, if all nodes keep failing.
const MAX_FAILURES_IF_ALL_FAIL: usize = 5;

/// The number of failures after which the run is aborted, if all healthy nodes are listening and idle.
const MAX_FAILURES_IF_PEERS_IDLE: usize = 10;

/// A node without a failure for this long is considered healthy again.
const HEALTHY_AFTER: Duration = Duration::from_secs(10);

impl Programs {
    /// Watches all nodes for the duration `startup_timeout`, and fails the run if a node is in a crash loop that is
    /// unlikely to end.
    pub(super) async fn watch_startup_loops(self, startup_timeout: Duration) {
        let start_time = Instant::now();
        let (mut previous_activity, mut idle_since) = (Vec::new(), Duration::ZERO);
        while start_time.elapsed() + POLL_INTERVAL < startup_timeout {
            sleep(POLL_INTERVAL).await;
            let state = &mut *self.0.borrow_mut();
            let now = state.engine.now();
            let nodes = state.nodes.iter().filter(|node| is_node(&node.name));
            let (failing_nodes, healthy_nodes): (Vec<&ProgramNode>, Vec<&ProgramNode>) =
                nodes.partition(|node| count_failures(state, node, now.saturating_sub(HEALTHY_AFTER)) > 0);
            let current_activity: Vec<_> =
                healthy_nodes.iter().map(|node| (node.listening_ports.len(), node.log.activity_counter())).collect();
            if current_activity != previous_activity || healthy_nodes.iter().any(|node| node.listening_ports.is_empty())
            {
                (previous_activity, idle_since) = (current_activity, now);
            }
            let max_failures =
                if healthy_nodes.is_empty() { MAX_FAILURES_IF_ALL_FAIL } else { MAX_FAILURES_IF_PEERS_IDLE };
            let has_reached_limit = |node: &&ProgramNode| count_failures(state, node, idle_since) >= max_failures;
            if let Some(node) = failing_nodes.first().filter(|_| failing_nodes.iter().all(has_reached_limit)) {
                let error = ProgramError::NotReady {
                    node: node.name.clone(),
                    within: Duration::from_secs(start_time.elapsed().as_secs() + 1),
                    answer: format!(
                        "it is in a crash loop and failed {} times",
                        count_failures(state, node, Duration::ZERO)
                    ),
                    log: format!(
                        "{} {}",
                        node.log.describe_state(),
                        startup_advice(node.log.exit_status(), &node.listening_ports, state.port)
                    ),
                };
                return state.fail(error);
            }
        }
    }
}

/// Counts how often the node's program has exited with an error since `start_time`.
fn count_failures(state: &ProgramsState, node: &ProgramNode, start_time: Duration) -> usize {
    let exits = state.exit_statuses.get(&node.name).into_iter().flatten();
    exits.filter(|(at, status)| *at >= start_time && *status != 0).count()
}
