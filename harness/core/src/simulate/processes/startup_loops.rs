//! Ends a run early if a program is in a crash loop during startup, instead of restarting it until `start` has passed.
//!
//! Many services exit until their database is up. A loop is therefore reported only if no other node is still making
//! progress.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::ProgramError;
use super::engine::{Node, Programs, State};
use super::ready::startup_advice;
use crate::plan::CLIENTS;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The number of failures after which the run is aborted, if all nodes keep failing.
const MAX_FAILURES_IF_ALL_FAIL: usize = 5;

/// The number of failures after which the run is aborted, if all healthy nodes are listening and idle.
const MAX_FAILURES_IF_PEERS_IDLE: usize = 10;

/// A node without a failure for this long is considered healthy again.
const HEALTHY_AFTER: Duration = Duration::from_secs(10);

impl Programs {
    /// Watches all nodes for the duration `start`, and fails the run if a node is in a crash loop that is unlikely to
    /// end.
    pub(super) async fn watch_startup_loops(self, start: Duration) {
        let start_time = Instant::now();
        let (mut activity, mut idle_since) = (Vec::new(), Duration::ZERO);
        while start_time.elapsed() + POLL_INTERVAL < start {
            sleep(POLL_INTERVAL).await;
            let state = &mut *self.0.borrow_mut();
            let now = state.engine.now();
            let nodes = state.nodes.iter().filter(|node| node.name != CLIENTS);
            let (failing, healthy): (Vec<&Node>, Vec<&Node>) =
                nodes.partition(|node| count_failures(state, node, now.saturating_sub(HEALTHY_AFTER)) > 0);
            let current: Vec<_> = healthy.iter().map(|node| (node.ports.len(), node.log.activity())).collect();
            if current != activity || healthy.iter().any(|node| node.ports.is_empty()) {
                (activity, idle_since) = (current, now);
            }
            let max_failures = if healthy.is_empty() { MAX_FAILURES_IF_ALL_FAIL } else { MAX_FAILURES_IF_PEERS_IDLE };
            let has_reached_limit = |node: &&Node| count_failures(state, node, idle_since) >= max_failures;
            if let Some(node) = failing.first().filter(|_| failing.iter().all(has_reached_limit)) {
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
                        startup_advice(node.log.exit_status(), &node.ports, state.port)
                    ),
                };
                return state.fail(error);
            }
        }
    }
}

/// Counts how often the node's program has exited with an error since `since`.
fn count_failures(state: &State, node: &Node, since: Duration) -> usize {
    let exits = state.statuses.get(&node.name).into_iter().flatten();
    exits.filter(|(at, status)| *at >= since && *status != 0).count()
}
