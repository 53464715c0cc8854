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
const PAUSE_MS: u64 = 100;

/// Those that are taken for leaders, the likeliest last; clones are the same.
#[derive(Clone, Default)]
pub(crate) struct SeenLeaders(Rc<RefCell<Vec<Arc<str>>>>);

impl SeenLeaders {
    pub(super) fn likeliest(&self) -> Option<String> {
        self.0.borrow().last().map(ToString::to_string)
    }

    /// Takes the nodes that were named, each as often as it was. Of two that are named equally often the newer one leads: the other has
    /// not heard yet that it was replaced.
    pub(super) fn name(&self, named: &[Arc<str>]) {
        let mut leaders = self.0.borrow_mut();
        leaders.retain(|leader| named.contains(leader));
        for node in named {
            if !leaders.contains(node) {
                leaders.push(node.clone());
            }
        }
        leaders.sort_by_key(|leader| named.iter().filter(|node| *node == leader).count());
    }

    /// Asks all nodes, from shortly before each fault that aims at the leader until it has begun.
    pub(super) async fn watch(self, case: Case, net: Net) {
        let (started, deployment) = (Instant::now(), case.deployment());
        let at = |ms: u64| started + Duration::from_millis(ms);
        let deadline_ms = 8 * case.latencies.iter().map(|link| link.ms).max().unwrap_or(0) + PAUSE_MS;
        let nodes: Vec<Arc<str>> = case.asked_nodes().into_iter().map(Arc::from).collect();
        let ask =
            |node| Some(deployment.server()?.ask_leader(&net, &case.nodes, node, Duration::from_millis(deadline_ms)));
        let mut steps: Vec<&Step> = case.schedule.iter().filter(|step| aims_at_leader(step)).collect();
        steps.sort_by_key(|step| step.at_ms);
        for step in steps {
            sleep_until(at(step.at_ms.saturating_sub(deadline_ms + PAUSE_MS))).await;
            while Instant::now() < at(step.begins_by_ms(case.length_ms)) {
                let named: Vec<Arc<str>> = join_all(nodes.iter().filter_map(ask)).await.into_iter().flatten().collect();
                self.name(&named);
                sleep(Duration::from_millis(PAUSE_MS)).await;
            }
        }
    }
}

fn aims_at_leader(step: &Step) -> bool {
    step.fault.targets().iter().any(|target| matches!(target, Target::Leader | Target::NextLeader))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_node_leads_that_most_name_and_of_two_the_newer() {
        let leaders = SeenLeaders::default();
        for (named, expected) in
            [("n2", Some("n2")), ("n1 n2", Some("n1")), ("n1 n2", Some("n1")), ("n2 n2 n3", Some("n2")), ("", None)]
        {
            leaders.name(&named.split_whitespace().map(Arc::from).collect::<Vec<_>>());
            assert_eq!(leaders.likeliest().as_deref(), expected, "{named}");
        }
    }
}
