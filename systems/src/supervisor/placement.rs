//! Child placement, based on one node's view of the cluster. Consistent hashing over the reachable nodes assigns each
//! child to a node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use crate::hash_ring::Ring;

/// One node's view of the cluster.
#[derive(Clone, Debug)]
pub(super) struct ClusterView {
    node_id: Arc<str>,
    /// The children that each reachable node runs, including this node.
    running: BTreeMap<Arc<str>, BTreeSet<String>>,
    ring: Arc<Ring>,
}

/// The action that a node must take for a child.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Action {
    /// The child is assigned to this node and is not running anywhere.
    Start,
    /// The child runs on this node but is assigned to the given node.
    HandOff(Arc<str>),
    /// The child runs on this node and is assigned to it. The given node, if any, is next in line and needs a backup.
    Run(Option<Arc<str>>),
    /// Another node is responsible for the child.
    None,
}

impl ClusterView {
    /// Returns the node that the child is assigned to.
    pub(super) fn assigned_node(&self, child: &str) -> &Arc<str> {
        self.ring.owner(child)
    }

    /// Returns the node that would run the child if this node failed.
    pub(super) fn backup_node(&self, child: &str) -> Option<&Arc<str>> {
        self.ring.next_owner(child, &self.node_id)
    }

    /// Returns all nodes that report running the child.
    pub(super) fn nodes_running(&self, child: &str) -> Vec<&Arc<str>> {
        self.running.iter().filter(|(_, children)| children.contains(child)).map(|(node, _)| node).collect()
    }

    /// Returns a node that runs the child. Prefers this node, then the assigned node, then any other node.
    pub(super) fn locate(&self, child: &str) -> Option<&Arc<str>> {
        self.nodes_running(child)
            .into_iter()
            .min_by_key(|node| (**node != self.node_id, *node != self.assigned_node(child)))
    }

    /// Returns the action that this node must take for the child.
    pub(super) fn action_for(&self, child: &str) -> Action {
        let (home, runs_here) = (self.assigned_node(child), self.running[&self.node_id].contains(child));
        match (*home == self.node_id, runs_here) {
            (true, true) => Action::Run(self.backup_node(child).cloned()),
            (false, true) => Action::HandOff(home.clone()),
            (true, false) if self.nodes_running(child).is_empty() => Action::Start,
            (_, false) => Action::None,
        }
    }
}

/// Caches the hash ring for the most recent set of nodes, because building a ring is slow. Clones share the same cache.
#[derive(Clone, Debug, Default)]
pub(super) struct RingCache(Arc<Mutex<CachedRing>>);

#[derive(Debug)]
struct CachedRing {
    nodes: Vec<Arc<str>>,
    ring: Arc<Ring>,
}

/// Creates an empty ring.
impl Default for CachedRing {
    fn default() -> CachedRing {
        CachedRing { nodes: Vec::new(), ring: Arc::new(Ring::new(&[])) }
    }
}

impl RingCache {
    /// Builds the view of the node `node_id`. `running` maps each reachable node to the children that it runs.
    pub(super) fn view(&self, node_id: &Arc<str>, running: BTreeMap<Arc<str>, BTreeSet<String>>) -> ClusterView {
        let nodes: Vec<Arc<str>> = running.keys().cloned().collect();
        let mut cached = self.0.lock().expect("the mutex is not poisoned");
        if cached.nodes != nodes {
            *cached = CachedRing { ring: Arc::new(Ring::new(&nodes)), nodes };
        }
        ClusterView { node_id: node_id.clone(), running, ring: cached.ring.clone() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the view of `node_id` when the nodes in `reachable` are reachable and the nodes in `running_on` run the
    /// child `c`.
    fn view(node_id: &str, reachable: &[&str], running_on: &[&str]) -> ClusterView {
        let children =
            |node: &&str| if running_on.contains(node) { BTreeSet::from(["c".to_owned()]) } else { BTreeSet::new() };
        RingCache::default()
            .view(&node_id.into(), reachable.iter().map(|node| (Arc::from(*node), children(node))).collect())
    }

    const ALL_NODES: [&str; 3] = ["n1", "n2", "n3"];

    #[test]
    fn the_backup_node_starts_a_child_whose_node_failed() {
        let home = view("n1", &ALL_NODES, &[]).assigned_node("c").to_string();
        let Action::Run(Some(next)) = view(&home, &ALL_NODES, &[&home]).action_for("c") else {
            panic!("the child should run on its assigned node")
        };
        let survivors: Vec<&str> = ALL_NODES.into_iter().filter(|node| *node != home).collect();
        for node in &survivors {
            let expected = if **node == *next { Action::Start } else { Action::None };
            assert_eq!(view(node, &survivors, &[]).action_for("c"), expected);
        }
    }

    #[test]
    fn only_the_instance_on_the_assigned_node_keeps_running() {
        let home = view("n1", &ALL_NODES, &[]).assigned_node("c").to_string();
        for node in ALL_NODES {
            let action = view(node, &ALL_NODES, &ALL_NODES).action_for("c");
            assert_eq!(matches!(action, Action::Run(_)), node == home);
            assert_eq!(action == Action::HandOff(home.as_str().into()), node != home);
        }
    }

    #[test]
    fn locate_prefers_the_local_node_then_the_assigned_node() {
        let home = view("n1", &ALL_NODES, &[]).assigned_node("c").to_string();
        let other_nodes: Vec<&str> = ALL_NODES.into_iter().filter(|node| *node != home).collect();
        let locate = |node_id: &str, running_on: &[&str]| {
            view(node_id, &ALL_NODES, running_on).locate("c").map(ToString::to_string)
        };
        assert_eq!(locate(other_nodes[0], &ALL_NODES).as_deref(), Some(other_nodes[0]));
        assert_eq!(locate(other_nodes[0], &[other_nodes[1], &home]), Some(home));
        assert_eq!(locate(other_nodes[0], &[other_nodes[1]]).as_deref(), Some(other_nodes[1]));
        assert_eq!(locate(other_nodes[0], &[]), None);
    }
}
