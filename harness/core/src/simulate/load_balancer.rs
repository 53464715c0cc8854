//! Chooses the node for each attempt of a request, as a load balancer would.

use std::collections::BTreeMap;
use std::sync::Arc;

use netsplit_runtime::annotations::failures::FailureReason;

use super::RunState;
use super::operator::Operator;
use super::progress::ProgressTracker;

/// The most nodes that get one request. A request that no node can serve would otherwise load all of them.
const MAX_ATTEMPTS: usize = 3;

/// The view that one client has of the nodes.
pub(super) struct LoadBalancer {
    /// The nodes that serve clients. The events of a node share this copy of its name.
    nodes: Vec<Arc<str>>,
    can_use_any_node: bool,
    operator: Operator,
    tracker: ProgressTracker,
    /// How often the connections to each node had broken when this client last used the node.
    known_breaks: BTreeMap<Arc<str>, u64>,
}

impl LoadBalancer {
    pub(super) fn new(state: &RunState) -> LoadBalancer {
        LoadBalancer {
            nodes: state.case.client_facing_nodes().into_iter().map(Arc::from).collect(),
            can_use_any_node: state.case.workload.can_use_any_node(),
            operator: state.hosts.operator.clone(),
            tracker: state.progress.clone(),
            known_breaks: BTreeMap::new(),
        }
    }

    /// Returns the `planned` node, or the next node if the operator has taken it out of service.
    pub(super) fn route(&self, planned: &str) -> Arc<str> {
        let in_service = self.in_service_from(planned).next().filter(|_| self.can_use_any_node);
        let node = in_service.or_else(|| self.nodes.iter().find(|node| ***node == *planned));
        node.map_or_else(|| planned.into(), Arc::clone)
    }

    /// Returns the node for a request that the `tried` nodes did not serve.
    pub(super) fn next_after(&self, tried: &[Arc<str>]) -> Option<Arc<str>> {
        let last = tried.last().filter(|_| tried.len() < MAX_ATTEMPTS)?;
        self.in_service_from(last).find(|node| !tried.contains(node)).cloned()
    }

    /// Tells the other clients if `error` shows that the connection to `node` was dead. A restart has broken theirs too, and a
    /// write on such a connection would have an unknown outcome.
    pub(super) fn note_failure(&self, node: &Arc<str>, error: &str) {
        if matches!(FailureReason::of(error), Some(FailureReason::ConnectionBroke(peer)) if peer == **node) {
            self.tracker.record_broken_connection(node);
        }
    }

    /// Returns whether a connection to `node` has broken, or the operator has restarted it, since the last call for that node.
    pub(super) fn must_reconnect(&mut self, node: &Arc<str>) -> bool {
        let breaks = self.tracker.broken_connections(node) + self.operator.restarts(node);
        breaks > 0 && self.known_breaks.insert(node.clone(), breaks) != Some(breaks)
    }

    fn in_service_from(&self, first: &str) -> impl Iterator<Item = &Arc<str>> {
        let (earlier, later) = match self.nodes.iter().position(|node| **node == *first) {
            Some(position) => self.nodes.split_at(position),
            None => Default::default(),
        };
        later.iter().chain(earlier).filter(|node| self.operator.is_in_service(node))
    }
}
