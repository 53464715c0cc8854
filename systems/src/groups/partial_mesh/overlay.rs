//! A node's set of neighbors, which `HyParView` calls the active view.
//!
//! Links are symmetric. When a node drops a neighbor, the neighbor finds out in the next anti-entropy round.

use std::collections::BTreeSet;
use std::sync::Arc;

use rand::RngExt;
use rand::seq::IteratorRandom;

/// A node probes a silent peer in one of this many rounds on average, even if its active view is full. Otherwise, the
/// two sides of a healed partition would never reconnect. Cassandra's gossip does the same.
const MEAN_ROUNDS_PER_PROBE: u32 = 3;

/// The active view: the IDs of the node's current neighbors.
#[derive(Debug, Default)]
pub(super) struct ActiveView(BTreeSet<Arc<str>>);

/// Returns the maximum number of neighbors for a cluster of the given size. A logarithmic view lets updates reach every
/// node in a few hops, and one extra neighbor tolerates a failure.
fn max_neighbors(cluster_size: usize) -> usize {
    (cluster_size.max(2) - 1).ilog2() as usize + 1
}

impl ActiveView {
    pub(super) fn neighbors(&self) -> Vec<Arc<str>> {
        self.0.iter().cloned().collect()
    }

    pub(super) fn contains(&self, node: &Arc<str>) -> bool {
        self.0.contains(node)
    }

    pub(super) fn has_room(&self, cluster_size: usize) -> bool {
        self.0.len() < max_neighbors(cluster_size)
    }

    /// Adds `node` as a neighbor. If the view is full, a random neighbor is evicted.
    pub(super) fn add(&mut self, node: &Arc<str>, cluster_size: usize, rng: &mut impl RngExt) {
        if !self.contains(node) && !self.has_room(cluster_size) {
            let evicted_neighbor = self.0.iter().choose(rng).cloned().expect("there is one where there is no room");
            self.0.remove(&evicted_neighbor);
        }
        self.0.insert(node.clone());
    }

    pub(super) fn remove(&mut self, node: &Arc<str>) {
        self.0.remove(node);
    }

    /// Chooses a peer to send a neighbor request to, if any. The flag is `true` if the request is urgent.
    pub(super) fn choose_candidate(
        &self,
        all_peers: &[Arc<str>],
        silent_peers: &[Arc<str>],
        rng: &mut impl RngExt,
    ) -> Option<(Arc<str>, bool)> {
        let non_neighbors =
            |peers: &[Arc<str>]| peers.iter().filter(|node| !self.contains(node)).cloned().collect::<Vec<_>>();
        if !silent_peers.is_empty() && rng.random_ratio(1, MEAN_ROUNDS_PER_PROBE) {
            return non_neighbors(silent_peers).into_iter().choose(rng).map(|node| (node, true));
        }
        let needs_neighbor = self.has_room(all_peers.len() + 1);
        non_neighbors(all_peers)
            .into_iter()
            .choose(rng)
            .filter(|_| needs_neighbor)
            .map(|node| (node, self.0.is_empty()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::rng::labeled_rng;

    fn node_names(count: usize) -> Vec<Arc<str>> {
        (1..=count).map(|number| format!("n{number}").into()).collect()
    }

    #[test]
    fn view_size_is_logarithmic_and_a_full_view_evicts_a_neighbor() {
        assert_eq!([2, 5, 25, 50].map(max_neighbors), [1, 3, 5, 6]);
        let (mut overlay, mut rng) = (ActiveView::default(), labeled_rng(1, "overlay"));
        for node in node_names(5) {
            overlay.add(&node, 5, &mut rng);
            assert!(overlay.contains(&node) && overlay.neighbors().len() <= 3);
        }
    }

    #[test]
    fn full_view_probes_only_silent_peers() {
        let (mut overlay, mut rng, all_peers) = (ActiveView::default(), labeled_rng(1, "overlay"), node_names(5));
        assert_eq!(overlay.choose_candidate(&all_peers, &[], &mut rng).map(|(_, urgent)| urgent), Some(true));
        all_peers[..3].iter().for_each(|node| overlay.add(node, 5, &mut rng));
        assert_eq!(overlay.choose_candidate(&all_peers, &[], &mut rng), None);
        let candidates = (0..50).filter_map(|_| overlay.choose_candidate(&all_peers, &all_peers[4..], &mut rng));
        let mut nodes: Vec<_> = candidates.map(|(node, _)| node).collect();
        nodes.dedup();
        assert_eq!(nodes, all_peers[4..]);
    }
}
