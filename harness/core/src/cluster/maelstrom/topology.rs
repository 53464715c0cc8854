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
        let count = nodes.len();
        let side = (1..=count).find(|side| side * side >= count).unwrap_or(1);
        let is_parent = |branches: usize, a: usize, b: usize| b > 0 && (b - 1) / branches == a;
        let has_edge = |a: usize, b: usize| match self {
            Topology::Grid => b == a + side || b == a + 1 && !b.is_multiple_of(side),
            Topology::Line => b == a + 1,
            Topology::Tree | Topology::Tree2 => is_parent(2, a, b),
            Topology::Tree3 => is_parent(3, a, b),
            Topology::Tree4 => is_parent(4, a, b),
            Topology::Total => a < b,
        };
        let neighbors_of = |a: usize| (0..count).filter(move |&b| has_edge(a, b) || has_edge(b, a)).map(|b| nodes[b]);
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
        for (topology, first, fourth) in [
            (Topology::Grid, "n1 n3", "n0 n4"),
            (Topology::Line, "n1", "n2 n4"),
            (Topology::Tree, "n1 n2", "n1"),
            (Topology::Tree4, "n1 n2 n3 n4", "n0"),
            (Topology::Total, "n1 n2 n3 n4", "n0 n1 n2 n4"),
        ] {
            assert_eq!(first_and_fourth_neighbors(topology), (first.to_owned(), fourth.to_owned()), "{topology:?}");
        }
    }
}
