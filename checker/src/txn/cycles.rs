//! Finds a shortest cycle for each anomaly in each strongly connected component of a dependency graph.
//!
//! The components alone decide whether a cycle of a given kind exists, in linear time. The search for the shortest
//! cycle starts from each edge of the kind that the anomaly requires, and visits a bounded number of edges.

use std::collections::BTreeMap;

use super::graph::{Graph, PROCESS, PathFinder, REALTIME, RW, SCOPES, Traversal, WR, WW};
use super::model::{Anomaly, Scope};

/// A dependency edge between two transactions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Dependency {
    pub(crate) from: u32,
    pub(crate) to: u32,
    /// The edge kind, such as `WW` or `RW`.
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
pub(crate) fn find_cycles_by_anomaly(graph: &Graph) -> CycleSearchResult {
    let mut result = CycleSearchResult::default();
    for nodes in &graph.cyclic_components(u8::MAX) {
        let subgraph = graph.subgraph(nodes);
        let mut search =
            CycleSearch { graph: &subgraph, original_nodes: nodes, shortest_cycles: BTreeMap::new(), truncated: false };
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
pub(crate) fn find_shortest_cycle(graph: &Graph) -> Option<Cycle> {
    find_cycles_by_anomaly(graph).cycles.into_values().flatten().min_by_key(Vec::len)
}

/// The maximum number of missed writes examined per read when searching for cycles with a single anti-dependency.
/// Cycles with several anti-dependencies are found without this limit, and they rule out all but one of the same
/// models.
const MAX_MISSED_WRITES: usize = 64;

/// A cycle search within one strongly connected component.
struct CycleSearch<'g> {
    graph: &'g Graph,
    /// The original ID of each node of the subgraph.
    original_nodes: &'g [u32],
    shortest_cycles: BTreeMap<Anomaly, Cycle>,
    truncated: bool,
}

impl CycleSearch<'_> {
    fn run(&mut self) {
        for (scope, order_edge_kind) in SCOPES {
            let traversal = |mask, no_adjacent_rw| Traversal { edge_mask: mask | order_edge_kind, no_adjacent_rw };
            self.find_cycles(
                traversal(WW, false),
                if order_edge_kind == 0 { WW } else { order_edge_kind },
                Anomaly::G0(scope),
            );
            self.find_cycles(traversal(WW | WR, false), WR, Anomaly::G1c(scope));
            if order_edge_kind != 0 {
                self.find_cycles(traversal(WW | WR, false), order_edge_kind, Anomaly::G1c(scope));
            }
            self.find_single_rw_cycles(traversal(WW | WR, false), scope);
            self.find_cycles(traversal(WW | WR | RW, true), RW, Anomaly::GNonadjacent(scope));
            self.find_cycles(traversal(WW | WR | RW, false), RW, Anomaly::G2Item(scope));
        }
    }

    /// Returns the edges of the given `kinds` that start at a transaction and stay within one component, each with the
    /// states of its endpoints in `traversal`.
    fn edges(&self, traversal: Traversal, kinds: u8, component_ids: &[u32]) -> Vec<(Dependency, u32, u32)> {
        let mut edges = Vec::new();
        for from in 0..self.graph.txn_count {
            for (to, kind) in self.graph.outgoing(from) {
                if kind & kinds != 0 {
                    let step = Dependency { from, to: *to, kind: *kind };
                    edges.push((step, traversal.state(from, false), traversal.state(*to, *kind == RW)));
                }
            }
        }
        edges.retain(|(_, from, to)| component_ids[*from as usize] == component_ids[*to as usize]);
        edges
    }

    /// Searches for a cycle through each edge of the given `kinds` that lies inside a strongly connected component.
    fn find_cycles(&mut self, traversal: Traversal, kinds: u8, target_anomaly: Anomaly) {
        let (component_ids, _) = self.graph.components(traversal);
        let edges = self.edges(traversal, kinds, &component_ids);
        self.close_cycles(traversal, &edges, target_anomaly, &component_ids);
    }

    /// Searches for G-single cycles, which contain exactly one anti-dependency.
    fn find_single_rw_cycles(&mut self, traversal: Traversal, scope: Scope) {
        // A cycle with one anti-dependency has no two adjacent anti-dependencies, so only edges inside the components
        // of that traversal matter.
        let nonadjacent_traversal = Traversal { edge_mask: traversal.edge_mask | RW, no_adjacent_rw: true };
        let (component_ids, _) = self.graph.components(nonadjacent_traversal);
        let mut edges = self.edges(nonadjacent_traversal, RW, &component_ids);
        for (step, from, to) in &mut edges {
            (*from, *to) = (step.from, step.to);
        }
        // An anti-dependency that enters an auxiliary node continues until it reaches a transaction.
        let mut expanded_edges = Vec::new();
        for edge in edges {
            let (targets, is_complete) = self.expand_edge(edge);
            expanded_edges.extend(targets);
            let is_over_budget = expanded_edges.len() > self.graph.edge_count() + 200_000;
            self.truncated |= is_over_budget || !is_complete;
            if is_over_budget {
                break;
            }
        }
        self.close_cycles(traversal, &expanded_edges, Anomaly::GSingle(scope), &[]);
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
        traversal: Traversal,
        edges: &[(Dependency, u32, u32)],
        target_anomaly: Anomaly,
        component_ids: &[u32],
    ) {
        let max_edges_examined = self.graph.edge_count() + 200_000;
        let mut path_finder = PathFinder::new(self.graph, traversal);
        let mut max_path_len = u32::MAX - 1;
        for (step, from, to) in edges {
            if path_finder.edges_examined > max_edges_examined {
                self.truncated = true;
                return;
            }
            let is_in_component =
                |state: u32| component_ids.is_empty() || component_ids[state as usize] == component_ids[*from as usize];
            let Some(path) = path_finder.find(*to, *from, max_path_len, is_in_component) else { continue };
            let cycle = self.build_cycle(traversal, *step, &path);
            let Some(anomaly) = classify_cycle(&cycle) else { continue };
            if anomaly == target_anomaly {
                max_path_len = max_path_len.min(u32::try_from(cycle.len()).unwrap_or(u32::MAX).saturating_sub(2));
            }
            let shortest_cycle = self.shortest_cycles.entry(anomaly).or_insert_with(|| cycle.clone());
            if cycle.len() < shortest_cycle.len() {
                *shortest_cycle = cycle;
            }
        }
    }

    /// Converts an edge and a path back to its source into dependencies between transactions, omitting auxiliary nodes.
    fn build_cycle(&self, traversal: Traversal, first_edge: Dependency, path: &[(u32, u8)]) -> Cycle {
        let original_node = |node: u32| self.original_nodes[node as usize];
        let mut cycle = Vec::new();
        let mut current_edge = first_edge;
        for (state, kind) in path {
            let node = traversal.node(*state);
            if current_edge.to < self.graph.txn_count {
                cycle.push(current_edge);
                current_edge = Dependency { from: current_edge.to, to: node, kind: *kind };
            } else {
                current_edge.to = node;
            }
        }
        cycle.push(current_edge);
        cycle
            .iter()
            .map(|step| Dependency { from: original_node(step.from), to: original_node(step.to), ..*step })
            .collect()
    }
}

/// Returns the anomaly that `cycle` represents, if any.
fn classify_cycle(cycle: &[Dependency]) -> Option<Anomaly> {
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

/// Formats the operations of a cycle, such as `#1 → #4 → #1`.
pub(crate) fn format_cycle(indices: &[u64]) -> String {
    let labels: Vec<String> = indices.iter().chain(indices.first()).map(|index| format!("#{index}")).collect();
    labels.join(" → ")
}
