//! Computes the neighbors of each node for the `topology` message of the `broadcast` workload. The shapes follow
//! Maelstrom's `workload/broadcast.clj`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The shape of the neighbor graph.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Topology {
    /// A two-dimensional grid, in which a node has up to four neighbors.
    #[default]
    Grid,
    /// A chain, in which a node has up to two neighbors.
    Line,
    /// A tree with two children per node.
    Tree,
    /// The same as `tree`.
    Tree2,
    /// A tree with three children per node.
    Tree3,
    /// A tree with four children per node.
    Tree4,
    /// Every node is a neighbor of every other node.
    Total,
}

impl Topology {
    /// Returns the neighbors of each node.
    pub fn neighbors<'n>(self, nodes: &[&'n str]) -> BTreeMap<&'n str, Vec<&'n str>> {
        let node_count = nodes.len();
        let grid_width = (1..=node_count).find(|grid_width| grid_width * grid_width >= node_count).unwrap_or(1);
        let is_parent = |fanout: usize, parent: usize, child: usize| child > 0 && (child - 1) / fanout == parent;
        let has_edge = |lower: usize, higher: usize| match self {
            Topology::Grid => higher == lower + grid_width || higher == lower + 1 && !higher.is_multiple_of(grid_width),
            Topology::Line => higher == lower + 1,
            Topology::Tree | Topology::Tree2 => is_parent(2, lower, higher),
            Topology::Tree3 => is_parent(3, lower, higher),
            Topology::Tree4 => is_parent(4, lower, higher),
            Topology::Total => lower < higher,
        };
        let neighbors_of = |node_index: usize| {
            (0..node_count)
                .filter(move |&peer_index| has_edge(node_index, peer_index) || has_edge(peer_index, node_index))
                .map(|peer_index| nodes[peer_index])
        };
        nodes.iter().enumerate().map(|(index, node)| (*node, neighbors_of(index).collect())).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_topology_has_the_expected_neighbors() {
        let nodes = ["n0", "n1", "n2", "n3", "n4"];
        let first_and_fourth_neighbors = |topology: Topology| {
            let neighbors = topology.neighbors(&nodes);
            (neighbors["n0"].join(" "), neighbors["n3"].join(" "))
        };
        for (topology, expected_first, expected_fourth) in [
            (Topology::Grid, "n1 n3", "n0 n4"),
            (Topology::Line, "n1", "n2 n4"),
            (Topology::Tree, "n1 n2", "n1"),
            (Topology::Tree4, "n1 n2 n3 n4", "n0"),
            (Topology::Total, "n1 n2 n3 n4", "n0 n1 n2 n4"),
        ] {
            assert_eq!(
                first_and_fourth_neighbors(topology),
                (expected_first.to_owned(), expected_fourth.to_owned()),
                "{topology:?}"
            );
        }
    }
}
