//! Where a child belongs and who runs it, as one node sees the cluster: consistent hashing decides, over the nodes that answer.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use crate::hash_ring::Ring;

/// The cluster as one node sees it.
#[derive(Clone, Debug)]
pub(super) struct ClusterView {
    node_id: Arc<str>,
    /// Every node that answers, this one among them, with the children that it runs.
    running: BTreeMap<Arc<str>, BTreeSet<String>>,
    ring: Arc<Ring>,
}

/// What a node has to do for a child.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Action {
    /// It belongs here, and nobody runs it.
    Start,
    /// It runs here, and belongs there.
    HandOff(Arc<str>),
    /// It runs here, where it belongs: this node, if there is another, runs it next and is to have a copy.
    Run(Option<Arc<str>>),
    /// It is another's.
    None,
}

impl ClusterView {
    /// Who is to run the child.
    pub(super) fn assigned_node(&self, child: &str) -> &Arc<str> {
        self.ring.owner(child)
    }

    /// Who is to run it if this node dies.
    pub(super) fn backup_node(&self, child: &str) -> Option<&Arc<str>> {
        self.ring.next_owner(child, &self.node_id)
    }

    /// All nodes that say that they run it.
    pub(super) fn nodes_running(&self, child: &str) -> Vec<&Arc<str>> {
        self.running.iter().filter(|(_, children)| children.contains(child)).map(|(node, _)| node).collect()
    }

    /// Whom to ask for it: this node if it runs here, else where it belongs, else wherever it runs.
    pub(super) fn locate(&self, child: &str) -> Option<&Arc<str>> {
        self.nodes_running(child)
            .into_iter()
            .min_by_key(|node| (**node != self.node_id, *node != self.assigned_node(child)))
    }

    /// What this node has to do for the child.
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

/// The ring of the nodes that were seen last, since it takes a while to make one; clones are the same.
#[derive(Clone, Debug, Default)]
pub(super) struct RingCache(Arc<Mutex<CachedRing>>);

#[derive(Debug)]
struct CachedRing {
    nodes: Vec<Arc<str>>,
    ring: Arc<Ring>,
}

/// Of nobody.
impl Default for CachedRing {
    fn default() -> CachedRing {
        CachedRing { nodes: Vec::new(), ring: Arc::new(Ring::new(&[])) }
    }
}

impl RingCache {
    /// How the cluster looks to `node_id`, where these nodes answer and run these children.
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

    /// What `node_id` sees where `reachable` answer and `running_on` run the child `c`.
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
