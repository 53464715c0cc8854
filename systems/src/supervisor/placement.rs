//! Child placement, based on one node's view of the cluster. Consistent hashing over the reachable nodes assigns each
//! child to a node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::hash_ring::HashRing;
use crate::sync::Mutex;

/// One node's view of the cluster.
#[derive(Clone, Debug)]
pub(super) struct ClusterView {
    node_id: Arc<str>,
    /// The children that each reachable node runs, including this node.
    children_by_node: BTreeMap<Arc<str>, BTreeSet<String>>,
    ring: Arc<HashRing>,
}

/// The action that a node must take for a child.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum PlacementAction {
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
        self.children_by_node.iter().filter(|(_, children)| children.contains(child)).map(|(node, _)| node).collect()
    }

    /// Returns a node that runs the child. Prefers this node, then the assigned node, then any other node.
    pub(super) fn locate_child(&self, child: &str) -> Option<&Arc<str>> {
        self.nodes_running(child)
            .into_iter()
            .min_by_key(|node| (**node != self.node_id, *node != self.assigned_node(child)))
    }

    /// Returns the action that this node must take for the child.
    pub(super) fn action_for(&self, child: &str) -> PlacementAction {
        let (assigned_node, runs_here) =
            (self.assigned_node(child), self.children_by_node[&self.node_id].contains(child));
        match (*assigned_node == self.node_id, runs_here) {
            (true, true) => PlacementAction::Run(self.backup_node(child).cloned()),
            (false, true) => PlacementAction::HandOff(assigned_node.clone()),
            (true, false) if self.nodes_running(child).is_empty() => PlacementAction::Start,
            (_, false) => PlacementAction::None,
        }
    }
}

/// Caches the hash ring for the most recent set of nodes, because building a ring is slow. Clones share the same cache.
#[derive(Clone, Debug, Default)]
pub(super) struct RingCache(Arc<Mutex<Option<CachedRing>>>);

#[derive(Debug)]
struct CachedRing {
    nodes: Vec<Arc<str>>,
    ring: Arc<HashRing>,
}

impl RingCache {
    /// Builds the view of the node `node_id`. `children_by_node` maps each reachable node to the children that it runs.
    pub(super) fn build_view(
        &self,
        node_id: &Arc<str>,
        children_by_node: BTreeMap<Arc<str>, BTreeSet<String>>,
    ) -> ClusterView {
        let nodes: Vec<Arc<str>> = children_by_node.keys().cloned().collect();
        let mut cache = self.0.lock();
        cache.take_if(|cached| cached.nodes != nodes);
        let cached = cache.get_or_insert_with(|| CachedRing { ring: Arc::new(HashRing::new(&nodes)), nodes });
        ClusterView { node_id: node_id.clone(), children_by_node, ring: cached.ring.clone() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the view of `node_id` when the nodes in `reachable_nodes` are reachable and the nodes in `child_hosts`
    /// run the child `c`.
    fn build_view(node_id: &str, reachable_nodes: &[&str], child_hosts: &[&str]) -> ClusterView {
        let children_on =
            |node: &&str| if child_hosts.contains(node) { BTreeSet::from(["c".to_owned()]) } else { BTreeSet::new() };
        RingCache::default().build_view(
            &node_id.into(),
            reachable_nodes.iter().map(|node| (Arc::from(*node), children_on(node))).collect(),
        )
    }

    const ALL_NODES: [&str; 3] = ["n1", "n2", "n3"];

    #[test]
    fn the_backup_node_starts_a_child_whose_node_failed() {
        let assigned_node = build_view("n1", &ALL_NODES, &[]).assigned_node("c").to_string();
        let PlacementAction::Run(Some(backup_node)) =
            build_view(&assigned_node, &ALL_NODES, &[&assigned_node]).action_for("c")
        else {
            panic!("the child should run on its assigned node")
        };
        let survivors: Vec<&str> = ALL_NODES.into_iter().filter(|node| *node != assigned_node).collect();
        for node in &survivors {
            let expected_action = if **node == *backup_node { PlacementAction::Start } else { PlacementAction::None };
            assert_eq!(build_view(node, &survivors, &[]).action_for("c"), expected_action);
        }
    }

    #[test]
    fn only_the_instance_on_the_assigned_node_keeps_running() {
        let assigned_node = build_view("n1", &ALL_NODES, &[]).assigned_node("c").to_string();
        for node in ALL_NODES {
            let action = build_view(node, &ALL_NODES, &ALL_NODES).action_for("c");
            assert_eq!(matches!(action, PlacementAction::Run(_)), node == assigned_node);
            assert_eq!(action == PlacementAction::HandOff(assigned_node.as_str().into()), node != assigned_node);
        }
    }

    #[test]
    fn locate_prefers_the_local_node_then_the_assigned_node() {
        let assigned_node = build_view("n1", &ALL_NODES, &[]).assigned_node("c").to_string();
        let other_nodes: Vec<&str> = ALL_NODES.into_iter().filter(|node| *node != assigned_node).collect();
        let locate = |node_id: &str, child_hosts: &[&str]| {
            build_view(node_id, &ALL_NODES, child_hosts).locate_child("c").map(ToString::to_string)
        };
        assert_eq!(locate(other_nodes[0], &ALL_NODES).as_deref(), Some(other_nodes[0]));
        assert_eq!(locate(other_nodes[0], &[other_nodes[1], &assigned_node]), Some(assigned_node));
        assert_eq!(locate(other_nodes[0], &[other_nodes[1]]).as_deref(), Some(other_nodes[1]));
        assert_eq!(locate(other_nodes[0], &[]), None);
    }
}
