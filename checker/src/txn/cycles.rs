//! Finds a shortest cycle for each anomaly in each strongly connected component of a dependency graph.
//!
//! The components alone decide whether a cycle of a given kind exists, in linear time. The search for the shortest
//! cycle starts from each edge of the kind that the anomaly requires, and visits a bounded number of edges.

use std::collections::BTreeMap;

use super::graph::{Graph, PROCESS, PathFinder, REALTIME, RW, Traversal, WR, WW};
use super::model::{Anomaly, Scope};

/// A dependency edge between two transactions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Dependency {
    pub(crate) from: u32,
    pub(crate) to: u32,
    pub(crate) kind: u8,
}

/// A sequence of dependencies in which each starts where the previous one ends, and the last leads back to the first.
pub(crate) type Cycle = Vec<Dependency>;

/// The result of a cycle search.
#[derive(Default)]
pub(crate) struct CycleSearchResult {
    /// Up to [`MAX_EXAMPLES`] cycles for each anomaly, shortest first.
    pub(crate) cycles: BTreeMap<Anomaly, Vec<Cycle>>,
    /// Whether a limit ended the search early. If so, other kinds of cycles may exist. This never happens in a graph
    /// without cycles.
    pub(crate) truncated: bool,
}

/// The maximum number of examples kept for each anomaly.
pub(crate) const MAX_EXAMPLES: usize = 8;

/// Finds examples of every kind of cycle in `graph`.
pub(crate) fn find(graph: &Graph) -> CycleSearchResult {
    let mut result = CycleSearchResult::default();
    let (component, sizes) = graph.components(Traversal { mask: u8::MAX, no_adjacent_rw: false });
    let mut members: BTreeMap<u32, Vec<u32>> = BTreeMap::new();
    for (node, component_id) in (0..).zip(&component) {
        if sizes[*component_id as usize] > 1 {
            members.entry(*component_id).or_default().push(node);
        }
    }
    for nodes in members.values() {
        let subgraph = graph.subgraph(nodes);
        let mut search = Search { graph: &subgraph, nodes, shortest_cycles: BTreeMap::new(), truncated: false };
        search.run();
        result.truncated |= search.truncated;
        for (anomaly, cycle) in search.shortest_cycles {
            result.cycles.entry(anomaly).or_default().push(cycle);
        }
    }
    for cycles in result.cycles.values_mut() {
        crate::sort::by_key(cycles, Vec::len);
        cycles.truncate(MAX_EXAMPLES);
    }
    result
}

/// Returns the shortest of the cycles that the search finds, or `None` if `graph` is acyclic.
pub(crate) fn shortest(graph: &Graph) -> Option<Cycle> {
    find(graph).cycles.into_values().flatten().min_by_key(Vec::len)
}

/// The maximum number of missed writes examined per read when searching for cycles with a single anti-dependency.
/// Cycles with several anti-dependencies are found without this limit, and they rule out all but one of the same
/// models.
const MAX_MISSED_WRITES: usize = 64;

/// A cycle search within one strongly connected component.
struct Search<'g> {
    graph: &'g Graph,
    nodes: &'g [u32],
    shortest_cycles: BTreeMap<Anomaly, Cycle>,
    truncated: bool,
}

impl Search<'_> {
    fn run(&mut self) {
        for (scope, order) in [(Scope::Data, 0), (Scope::Process, PROCESS), (Scope::Realtime, REALTIME)] {
            let walk = |mask, no_adjacent_rw| Traversal { mask: mask | order, no_adjacent_rw };
            self.find_cycles(walk(WW, false), if order == 0 { WW } else { order }, Anomaly::G0(scope));
            self.find_cycles(walk(WW | WR, false), WR, Anomaly::G1c(scope));
            if order != 0 {
                self.find_cycles(walk(WW | WR, false), order, Anomaly::G1c(scope));
            }
            self.find_single_rw_cycles(walk(WW | WR, false), scope);
            self.find_cycles(walk(WW | WR | RW, true), RW, Anomaly::GNonadjacent(scope));
            self.find_cycles(walk(WW | WR | RW, false), RW, Anomaly::G2Item(scope));
        }
    }

    /// Returns the edges of the given `kinds` that start at a transaction, each with the states of its endpoints in
    /// `walk`.
    fn edges(&self, walk: Traversal, kinds: u8) -> Vec<(Dependency, u32, u32)> {
        let mut edges = Vec::new();
        for from in 0..self.graph.txn_count {
            for (to, kind) in self.graph.outgoing(from) {
                if kind & kinds != 0 {
                    let step = Dependency { from, to: *to, kind: *kind };
                    edges.push((step, walk.state(from, false), walk.state(*to, *kind == RW)));
                }
            }
        }
        edges
    }

    /// Searches for a cycle through each edge of the given `kinds` that lies inside a strongly connected component.
    fn find_cycles(&mut self, walk: Traversal, kinds: u8, target_anomaly: Anomaly) {
        let (component, _) = self.graph.components(walk);
        let mut edges = self.edges(walk, kinds);
        edges.retain(|(_, from, to)| component[*from as usize] == component[*to as usize]);
        self.close_cycles(walk, &edges, target_anomaly, &component);
    }

    /// Searches for G-single cycles, which contain exactly one anti-dependency.
    fn find_single_rw_cycles(&mut self, walk: Traversal, scope: Scope) {
        // A cycle with one anti-dependency has no two adjacent ones, so only edges inside the components of that walk
        // matter.
        let nonadjacent_walk = Traversal { mask: walk.mask | RW, no_adjacent_rw: true };
        let (component, _) = self.graph.components(nonadjacent_walk);
        let mut edges = self.edges(nonadjacent_walk, RW);
        edges.retain(|(_, from, to)| component[*from as usize] == component[*to as usize]);
        for (step, from, to) in &mut edges {
            (*from, *to) = (step.from, step.to);
        }
        // An anti-dependency that enters an auxiliary node continues until it reaches a transaction.
        let mut expanded_edges = Vec::new();
        for edge in edges {
            let (targets, is_complete) = self.expand_edge(edge);
            expanded_edges.extend(targets);
            let is_over_budget = expanded_edges.len() > self.graph.len() + 200_000;
            self.truncated |= is_over_budget || !is_complete;
            if is_over_budget {
                break;
            }
        }
        self.close_cycles(walk, &expanded_edges, Anomaly::GSingle(scope), &[]);
    }

    /// Expands an edge into one edge for each transaction that it reaches through auxiliary nodes. The flag is `false`
    /// if the list was truncated.
    fn expand_edge(&self, (step, from, to): (Dependency, u32, u32)) -> (Vec<(Dependency, u32, u32)>, bool) {
        let (mut targets, mut stack) = (Vec::new(), vec![to]);
        while let Some(node) = stack.pop() {
            if targets.len() == MAX_MISSED_WRITES {
                return (targets, false);
            }
            if node < self.graph.txn_count {
                targets.push((Dependency { to: node, ..step }, from, node));
            } else {
                stack.extend(self.graph.outgoing(node).iter().map(|(to, _)| *to));
            }
        }
        (targets, true)
    }

    /// Completes each of `edges` to a cycle with a shortest path back, and keeps the shortest cycle of each anomaly.
    fn close_cycles(
        &mut self,
        walk: Traversal,
        edges: &[(Dependency, u32, u32)],
        target_anomaly: Anomaly,
        component: &[u32],
    ) {
        let budget = self.graph.len() + 200_000;
        let mut path_finder = PathFinder::new(self.graph, walk);
        let mut limit = u32::MAX - 1;
        for (step, from, to) in edges {
            if path_finder.edges_examined > budget {
                self.truncated = true;
                return;
            }
            let is_in_component =
                |state: u32| component.is_empty() || component[state as usize] == component[*from as usize];
            let Some(path) = path_finder.find(*to, *from, limit, is_in_component) else { continue };
            let cycle = self.build_cycle(walk, *step, &path);
            let Some(anomaly) = classify(&cycle) else { continue };
            if anomaly == target_anomaly {
                limit = limit.min(u32::try_from(cycle.len()).unwrap_or(u32::MAX).saturating_sub(2));
            }
            let best = self.shortest_cycles.entry(anomaly).or_insert_with(|| cycle.clone());
            if cycle.len() < best.len() {
                *best = cycle;
            }
        }
    }

    /// Converts an edge and a path back to its source into dependencies between transactions, omitting auxiliary nodes.
    fn build_cycle(&self, walk: Traversal, first: Dependency, path: &[(u32, u8)]) -> Cycle {
        let original_node = |node: u32| self.nodes[node as usize];
        let mut cycle = Vec::new();
        let mut current = first;
        for (state, kind) in path {
            let node = walk.node(*state);
            if current.to < self.graph.txn_count {
                cycle.push(current);
                current = Dependency { from: current.to, to: node, kind: *kind };
            } else {
                current.to = node;
            }
        }
        cycle.push(current);
        cycle
            .iter()
            .map(|step| Dependency { from: original_node(step.from), to: original_node(step.to), ..*step })
            .collect()
    }
}

/// Returns the anomaly that `cycle` represents, if any.
pub(crate) fn classify(cycle: &[Dependency]) -> Option<Anomaly> {
    let has_kind = |kind| cycle.iter().any(|step| step.kind == kind);
    let scope = match (has_kind(REALTIME), has_kind(PROCESS)) {
        (true, _) => Scope::Realtime,
        (false, true) => Scope::Process,
        (false, false) => Scope::Data,
    };
    let is_rw = |step: &Dependency| step.kind == RW;
    let has_adjacent_rw = cycle.iter().zip(cycle.iter().cycle().skip(1)).any(|(a, b)| is_rw(a) && is_rw(b));
    match cycle.iter().filter(|step| is_rw(step)).count() {
        1 => Some(Anomaly::GSingle(scope)),
        0 if has_kind(WR) => Some(Anomaly::G1c(scope)),
        0 => has_kind(WW).then_some(Anomaly::G0(scope)),
        _ if has_adjacent_rw => Some(Anomaly::G2Item(scope)),
        _ => Some(Anomaly::GNonadjacent(scope)),
    }
}
