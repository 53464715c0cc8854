//! Ordering constraints between the writes to one key, and cycle detection for those constraints.

use std::collections::{BTreeMap, VecDeque};

use super::view::RequiredWrite;
use crate::collect_map::CollectMap;

/// The reason that one write is older than another. Accesses are identified by their positions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EdgeReason {
    /// The same process performed both writes, in this order.
    ProcessOrder,
    /// The later write replaced the older write.
    Overwrote,
    /// The later write's process had already observed the older write in this read.
    ReadBefore { read: usize },
    /// This read had to include the older write, and it returned the later write.
    ObservedByRead { read: usize, requirement: RequiredWrite },
}

/// A constraint that the write `from` is older than the write `to`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Edge {
    pub(super) from: usize,
    pub(super) to: usize,
    pub(super) reason: EdgeReason,
}

/// Returns a shortest cycle, or `None` if all constraints can be satisfied.
pub(super) fn shortest_cycle(edges: &[Edge]) -> Option<Vec<Edge>> {
    let outgoing = edges.iter().map(|edge| (edge.from, edge)).collect_groups();
    let remaining_writes = remove_acyclic_writes(edges, &outgoing);
    let cycles =
        remaining_writes.keys().filter_map(|&start| shortest_cycle_through(start, &outgoing, &remaining_writes));
    cycles.min_by_key(Vec::len)
}

/// Repeatedly removes the writes that have no predecessor (Kahn 1962). Returns the remaining writes with their
/// in-degrees.
fn remove_acyclic_writes(edges: &[Edge], outgoing: &BTreeMap<usize, Vec<&Edge>>) -> BTreeMap<usize, usize> {
    let mut in_degree: BTreeMap<usize, usize> = edges.iter().map(|edge| (edge.from, 0)).collect_map();
    for edge in edges {
        *in_degree.entry(edge.to).or_default() += 1;
    }
    let mut ready: Vec<usize> = in_degree.iter().filter(|(_, count)| **count == 0).map(|(write, _)| *write).collect();
    while let Some(write) = ready.pop() {
        in_degree.remove(&write);
        for edge in outgoing.get(&write).into_iter().flatten() {
            let count = in_degree.get_mut(&edge.to).expect("only writes without a remaining predecessor were removed");
            *count -= 1;
            if *count == 0 {
                ready.push(edge.to);
            }
        }
    }
    in_degree
}

/// Returns a shortest path from `start` back to itself, using only the writes in `remaining_writes`.
fn shortest_cycle_through(
    start: usize,
    outgoing: &BTreeMap<usize, Vec<&Edge>>,
    remaining_writes: &BTreeMap<usize, usize>,
) -> Option<Vec<Edge>> {
    let mut parent_edges: BTreeMap<usize, Edge> = BTreeMap::new();
    let mut queue = VecDeque::from([start]);
    while let Some(write) = queue.pop_front() {
        for &&edge in outgoing.get(&write).into_iter().flatten().filter(|edge| remaining_writes.contains_key(&edge.to))
        {
            if edge.to == start {
                let mut path = vec![edge];
                while path[path.len() - 1].from != start {
                    path.push(parent_edges[&path[path.len() - 1].from]);
                }
                path.reverse();
                return Some(path);
            }
            parent_edges.entry(edge.to).or_insert_with(|| {
                queue.push_back(edge.to);
                edge
            });
        }
    }
    None
}
