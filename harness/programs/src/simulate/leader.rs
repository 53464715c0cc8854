//! Tracks the leader among real programs. Real programs do not report to the invariant monitor, so clients have to
//! discover the leader.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use netsplit_core::plan::case::Case;
use netsplit_nemesis::{Step, Target};
use netsplit_runtime::net::Net;
use tokio::time::{Instant, sleep, sleep_until};

/// The time that a node gets to respond in addition to the network latency. It is also the interval between polls.
const POLL_INTERVAL_MS: u64 = 100;

/// The nodes that are believed to be leaders, ordered from least to most likely. Clones share the same list.
#[derive(Clone, Default)]
pub(crate) struct LeaderTracker(Rc<RefCell<Vec<Arc<str>>>>);

impl LeaderTracker {
    pub(super) fn likely_leader(&self) -> Option<String> {
        self.0.borrow().last().map(ToString::to_string)
    }

    /// Updates the candidates from the reported leaders, with one entry per report. In a tie, the newer candidate wins,
    /// because the older leader has not yet learned that it was replaced.
    pub(super) fn observe(&self, reported_leaders: &[Arc<str>]) {
        let mut leaders = self.0.borrow_mut();
        leaders.retain(|leader| reported_leaders.contains(leader));
        for node in reported_leaders {
            if !leaders.contains(node) {
                leaders.push(node.clone());
            }
        }
        leaders.sort_by_key(|leader| reported_leaders.iter().filter(|node| *node == leader).count());
    }

    /// Polls all nodes for the leader, from shortly before each fault that targets the leader until that fault has
    /// started.
    pub(super) async fn poll_for_leader(self, case: Case, net: Net) {
        let (start_time, node_kind) = (Instant::now(), case.node_kind());
        let instant_at = |ms: u64| start_time + Duration::from_millis(ms);
        let query_timeout_ms =
            8 * case.latencies.iter().map(|link| link.ms.max()).max().unwrap_or(0) + POLL_INTERVAL_MS;
        let nodes: Vec<Arc<str>> = case.client_facing_nodes().into_iter().map(Arc::from).collect();
        let query_leader = |node| {
            Some(node_kind.server()?.query_leader(&net, &case.nodes, node, Duration::from_millis(query_timeout_ms)))
        };
        let mut steps: Vec<&Step> = case.schedule.iter().filter(|step| targets_leader(step)).collect();
        steps.sort_by_key(|step| step.at_ms);
        for step in steps {
            sleep_until(instant_at(step.at_ms.saturating_sub(query_timeout_ms + POLL_INTERVAL_MS))).await;
            while Instant::now() < instant_at(step.latest_start_ms(case.length_ms)) {
                let reported_leaders: Vec<Arc<str>> =
                    join_all(nodes.iter().filter_map(query_leader)).await.into_iter().flatten().collect();
                self.observe(&reported_leaders);
                sleep(Duration::from_millis(POLL_INTERVAL_MS)).await;
            }
        }
    }
}

fn targets_leader(step: &Step) -> bool {
    step.fault.targets().iter().any(|target| matches!(target, Target::Leader | Target::NextLeader))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn most_reported_leader_wins_and_ties_go_to_the_newer() {
        let tracker = LeaderTracker::default();
        for (reported_leaders, expected) in
            [("n2", Some("n2")), ("n1 n2", Some("n1")), ("n1 n2", Some("n1")), ("n2 n2 n3", Some("n2")), ("", None)]
        {
            tracker.observe(&reported_leaders.split_whitespace().map(Arc::from).collect::<Vec<_>>());
            assert_eq!(tracker.likely_leader().as_deref(), expected, "{reported_leaders}");
        }
    }
}
