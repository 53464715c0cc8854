//! Assigns keys to nodes by consistent hashing (Karger et al., STOC 1997). Each node has many points (virtual nodes) on
//! the ring.

use std::sync::Arc;

use md5::{Digest, Md5};

/// The number of points that each node has on the ring.
const POINTS_PER_NODE: usize = 512;

/// A consistent hash ring.
#[derive(Clone, Debug)]
pub struct HashRing {
    /// Each point on the ring and the node that owns it, sorted by point.
    points: Vec<(u64, Arc<str>)>,
}

impl HashRing {
    /// Builds the ring for `nodes`. Point `i` of a node is the hash of the node's name followed by `i`.
    pub fn new(nodes: &[Arc<str>]) -> HashRing {
        let mut points: Vec<(u64, Arc<str>)> = nodes
            .iter()
            .flat_map(|node| (0..POINTS_PER_NODE).map(move |i| (hash(&format!("{node}{i}")), node.clone())))
            .collect();
        points.sort();
        HashRing { points }
    }

    /// Returns the node that owns the first point strictly greater than the key's hash, wrapping around the ring.
    pub fn owner(&self, key: &str) -> &Arc<str> {
        let hash = hash(key);
        let index = self.points.partition_point(|(point, _)| *point <= hash);
        &self.points[index % self.points.len()].1
    }

    /// Returns the node that would own `key` if `removed_node` left the ring, or `None` if the ring has no other node.
    pub fn next_owner(&self, key: &str, removed_node: &str) -> Option<&Arc<str>> {
        let hash = hash(key);
        let (points_before, points_after) =
            self.points.split_at(self.points.partition_point(|(point, _)| *point <= hash));
        points_after.iter().chain(points_before).map(|(_, node)| node).find(|node| ***node != *removed_node)
    }
}

/// Returns the last 8 bytes of the key's MD5 digest as a little-endian integer.
fn hash(key: &str) -> u64 {
    let digest = Md5::digest(key.as_bytes());
    digest[8..].iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::{HashRing, hash};

    fn reference_ring() -> (Vec<Arc<str>>, HashRing) {
        let nodes: Vec<Arc<str>> = (1..=3).map(|n| format!("shortener{n}@127.0.0.1").into()).collect();
        let ring = HashRing::new(&nodes);
        (nodes, ring)
    }

    #[test]
    fn hashes_and_owners_match_the_published_values() {
        assert_eq!(hash("a"), 7_000_413_967_451_013_937);
        let (nodes, ring) = reference_ring();
        for (key, owner_number) in [("a", 3), ("b", 1), ("c", 2), ("d", 3), ("e", 2), ("f", 1)] {
            assert_eq!(*ring.owner(key), nodes[owner_number - 1], "{key}");
        }
    }

    #[test]
    fn key_distribution_matches_the_published_counts() {
        let (nodes, ring) = reference_ring();
        let mut key_counts = [0; 3];
        for key in 0..100_000 {
            let owner = ring.owner(&key.to_string());
            key_counts[nodes.iter().position(|node| node == owner).unwrap()] += 1;
        }
        assert_eq!(key_counts, [31_485, 33_650, 34_865]);
    }

    #[test]
    fn removing_a_node_moves_only_its_keys() {
        let (nodes, ring) = reference_ring();
        let smaller_ring = HashRing::new(&nodes[..2]);
        for key in (0..1000).map(|key| key.to_string()).filter(|key| *ring.owner(key) != nodes[2]) {
            assert_eq!(ring.owner(&key), smaller_ring.owner(&key));
        }
    }

    #[test]
    fn next_owner_predicts_the_owner_after_removal() {
        let (nodes, ring) = reference_ring();
        let smaller_ring = HashRing::new(&nodes[..2]);
        for key in (0..1000).map(|key| key.to_string()) {
            assert_eq!(ring.next_owner(&key, &nodes[2]), Some(smaller_ring.owner(&key)));
        }
        assert_eq!(HashRing::new(&nodes[..1]).next_owner("a", &nodes[0]), None);
    }
}
