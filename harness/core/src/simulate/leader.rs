//! Which node of real programs leads: they publish nothing on a monitor, so clients find out.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use netsplit_nemesis::{Step, Target};
use netsplit_runtime::net::Net;
use tokio::time::{Instant, sleep, sleep_until};

use crate::plan::case::Case;

/// What a node has for its answer beside the way there and back, and the pause before the next question.
const POLL_INTERVAL_MS: u64 = 100;

/// Those that are taken for leaders, the likeliest last; clones are the same.
#[derive(Clone, Default)]
pub(crate) struct LeaderTracker(Rc<RefCell<Vec<Arc<str>>>>);

impl LeaderTracker {
    pub(super) fn likely_leader(&self) -> Option<String> {
        self.0.borrow().last().map(ToString::to_string)
    }

    /// Takes the nodes that were named, each as often as it was. Of two that are named equally often the newer one leads: the other has
    /// not heard yet that it was replaced.
    pub(super) fn observe(&self, reported: &[Arc<str>]) {
        let mut leaders = self.0.borrow_mut();
        leaders.retain(|leader| reported.contains(leader));
        for node in reported {
            if !leaders.contains(node) {
                leaders.push(node.clone());
            }
        }
        leaders.sort_by_key(|leader| reported.iter().filter(|node| *node == leader).count());
    }

    /// Asks all nodes, from shortly before each fault that aims at the leader until it has begun.
    pub(super) async fn watch(self, case: Case, net: Net) {
        let (start_time, deployment) = (Instant::now(), case.deployment());
        let instant_at = |ms: u64| start_time + Duration::from_millis(ms);
        let deadline_ms = 8 * case.latencies.iter().map(|link| link.ms).max().unwrap_or(0) + POLL_INTERVAL_MS;
        let nodes: Vec<Arc<str>> = case.asked_nodes().into_iter().map(Arc::from).collect();
        let query_leader =
            |node| Some(deployment.server()?.ask_leader(&net, &case.nodes, node, Duration::from_millis(deadline_ms)));
        let mut steps: Vec<&Step> = case.schedule.iter().filter(|step| targets_leader(step)).collect();
        steps.sort_by_key(|step| step.at_ms);
        for step in steps {
            sleep_until(instant_at(step.at_ms.saturating_sub(deadline_ms + POLL_INTERVAL_MS))).await;
            while Instant::now() < instant_at(step.latest_start_ms(case.length_ms)) {
                let reported: Vec<Arc<str>> =
                    join_all(nodes.iter().filter_map(query_leader)).await.into_iter().flatten().collect();
                self.observe(&reported);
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
        let leaders = LeaderTracker::default();
        for (reported, expected) in
            [("n2", Some("n2")), ("n1 n2", Some("n1")), ("n1 n2", Some("n1")), ("n2 n2 n3", Some("n2")), ("", None)]
        {
            leaders.observe(&reported.split_whitespace().map(Arc::from).collect::<Vec<_>>());
            assert_eq!(leaders.likely_leader().as_deref(), expected, "{reported}");
        }
    }
}
