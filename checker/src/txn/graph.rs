//! Transaction dependency graphs whose size is linear in the size of the history. Also computes strongly connected
//! components (Tarjan 1972, without recursion) and shortest paths.
//!
//! Nodes numbered `txn_count` and above are auxiliary. Real-time order passes through one auxiliary node for each point
//! at which an invocation follows a completion. Anti-dependencies from many readers to many writers pass through chains
//! of auxiliary nodes. An edge out of an auxiliary node continues the incoming edge: it has the same kind and adds
//! nothing to the path length.

use std::collections::VecDeque;

use super::model::Scope;
use crate::collect_map::CollectMap;
use crate::history::to_u32;
use crate::sort;

/// A write-write dependency: the target overwrote the source's write.
pub(crate) const WW: u8 = 1;
/// A write-read dependency: the target read the source's write.
pub(crate) const WR: u8 = 2;
/// A read-write anti-dependency: the source read a version older than the target's write.
pub(crate) const RW: u8 = 4;
/// A process-order edge: one process ran the source before the target.
pub(crate) const PROCESS: u8 = 8;
/// A real-time edge: the source completed before the target was invoked.
pub(crate) const REALTIME: u8 = 16;

/// Each scope, and the kind of edge that it adds to the data dependencies.
pub(crate) const SCOPES: [(Scope, u8); 3] = [(Scope::Data, 0), (Scope::Process, PROCESS), (Scope::Realtime, REALTIME)];

/// Collects edges and builds a [`Graph`].
#[derive(Default)]
pub(crate) struct GraphBuilder {
    txn_count: u32,
    node_count: u32,
    edges: Vec<(u32, u32, u8)>,
}

impl GraphBuilder {
    /// Creates a builder for a graph of `txn_count` transactions.
    pub(crate) fn new(txn_count: usize) -> GraphBuilder {
        let txn_count = to_u32(txn_count);
        GraphBuilder { txn_count, node_count: txn_count, edges: Vec::new() }
    }

    /// Adds an edge. Self-loops are ignored.
    pub(crate) fn add_edge(&mut self, from: u32, to: u32, kind: u8) {
        if from != to {
            self.edges.push((from, to, kind));
        }
    }

    /// Adds an auxiliary node and returns its number.
    fn add_auxiliary_node(&mut self) -> u32 {
        self.node_count += 1;
        self.node_count - 1
    }

    /// Connects every source to every target other than itself, using only a linear number of edges. Two chains of
    /// auxiliary nodes reach each prefix and each suffix of the targets.
    pub(crate) fn connect_all(&mut self, sources: &[u32], targets: &[u32], kind: u8) {
        if sources.len() <= 2 || targets.len() <= 2 {
            for source in sources {
                for target in targets {
                    self.add_edge(*source, *target, kind);
                }
            }
            return;
        }
        let targets = sort::unique(targets.iter().copied());
        let (prefix_chain_start, suffix_chain_start) = (self.node_count, self.node_count + to_u32(targets.len()));
        self.node_count += 2 * to_u32(targets.len());
        for (offset, target) in (0u32..).zip(&targets) {
            self.edges.push((prefix_chain_start + offset, *target, kind));
            self.edges.push((suffix_chain_start + offset, *target, kind));
            if offset > 0 {
                self.edges.push((prefix_chain_start + offset, prefix_chain_start + offset - 1, kind));
                self.edges.push((suffix_chain_start + offset - 1, suffix_chain_start + offset, kind));
            }
        }
        let last_index = to_u32(targets.len() - 1);
        for source in sources {
            let Ok(index) = targets.binary_search(source) else {
                self.edges.push((*source, suffix_chain_start, kind));
                continue;
            };
            let index = to_u32(index);
            if index > 0 {
                self.edges.push((*source, prefix_chain_start + index - 1, kind));
            }
            if index < last_index {
                self.edges.push((*source, suffix_chain_start + index + 1, kind));
            }
        }
    }

    /// Adds the real-time edges. Each entry of `events` is `(position in the history, transaction, is_completion)`.
    pub(crate) fn add_real_time_edges(&mut self, mut events: Vec<(usize, u32, bool)>) {
        events.sort_unstable();
        let (mut time_node, mut completed_txns) = (None, Vec::new());
        for (_, txn, is_completion) in events {
            if is_completion {
                completed_txns.push(txn);
                continue;
            }
            if !completed_txns.is_empty() {
                let next_time_node = self.add_auxiliary_node();
                completed_txns.drain(..).for_each(|predecessor| self.add_edge(predecessor, next_time_node, REALTIME));
                if let Some(predecessor) = time_node.replace(next_time_node) {
                    self.add_edge(predecessor, next_time_node, REALTIME);
                }
            }
            if let Some(time_node) = time_node {
                self.add_edge(time_node, txn, REALTIME);
            }
        }
    }

    /// Builds the graph.
    pub(crate) fn build(self) -> Graph {
        let mut offsets = vec![0u32; self.node_count as usize + 1];
        for (from, ..) in &self.edges {
            offsets[*from as usize + 1] += 1;
        }
        for i in 1..offsets.len() {
            offsets[i] += offsets[i - 1];
        }
        let mut insert_positions = offsets.clone();
        let mut edges = vec![(0, 0); self.edges.len()];
        for (from, to, kind) in self.edges {
            let index = &mut insert_positions[from as usize];
            edges[*index as usize] = (to, kind);
            *index += 1;
        }
        Graph { txn_count: self.txn_count, offsets, edges }
    }
}

/// A directed graph in compressed sparse row form.
pub(crate) struct Graph {
    pub(crate) txn_count: u32,
    /// For each node, the index of its first outgoing edge in `edges`.
    offsets: Vec<u32>,
    /// The edges as `(target, kind)`, grouped by source node.
    edges: Vec<(u32, u8)>,
}

/// Restricts the paths that a traversal may follow. Only edges whose kind is in `edge_mask` are allowed. If
/// `no_adjacent_rw`
/// is set, a path may not take two [`RW`] edges in a row.
///
/// A traversal moves between *states*. A state is a node, plus, if `no_adjacent_rw` is set, whether an [`RW`] edge led
/// to that node.
#[derive(Clone, Copy)]
pub(crate) struct Traversal {
    pub(crate) edge_mask: u8,
    pub(crate) no_adjacent_rw: bool,
}

impl Traversal {
    /// Returns the traversal state for `node`.
    pub(crate) fn state(self, node: u32, after_rw: bool) -> u32 {
        if self.no_adjacent_rw { 2 * node + u32::from(after_rw) } else { node }
    }

    /// Returns the node of a traversal state.
    pub(crate) fn node(self, state: u32) -> u32 {
        if self.no_adjacent_rw { state / 2 } else { state }
    }
}

impl Graph {
    fn node_count(&self) -> usize {
        self.offsets.len() - 1
    }

    /// Returns the number of edges.
    pub(crate) fn edge_count(&self) -> usize {
        self.edges.len()
    }

    /// Returns the number of edges that lead to each node.
    pub(crate) fn in_degrees(&self) -> Vec<u32> {
        let mut degrees = vec![0; self.node_count()];
        for (to, _) in &self.edges {
            degrees[*to as usize] += 1;
        }
        degrees
    }

    /// Returns the outgoing edges of `node`, as `(target, kind)`.
    pub(crate) fn outgoing(&self, node: u32) -> &[(u32, u8)] {
        &self.edges[self.offsets[node as usize] as usize..self.offsets[node as usize + 1] as usize]
    }

    /// Returns the number of states in the traversal `traversal`.
    fn state_count(&self, traversal: Traversal) -> usize {
        self.node_count() * if traversal.no_adjacent_rw { 2 } else { 1 }
    }

    /// Returns the state reached by following an edge from `state`, or `None` if `traversal` does not allow that edge.
    pub(crate) fn step(&self, traversal: Traversal, state: u32, (to, kind): (u32, u8)) -> Option<u32> {
        if kind & traversal.edge_mask == 0 {
            return None;
        }
        if !traversal.no_adjacent_rw {
            return Some(to);
        }
        let (node, after_rw) = (state / 2, state % 2 == 1);
        if node >= self.txn_count {
            return Some(traversal.state(to, after_rw));
        }
        (kind != RW || !after_rw).then(|| traversal.state(to, kind == RW))
    }

    /// Returns the strongly connected component of each state, and the size of each component.
    pub(crate) fn components(&self, traversal: Traversal) -> (Vec<u32>, Vec<u32>) {
        let state_count = self.state_count(traversal);
        let mut tarjan = Tarjan {
            discovery_index: vec![UNASSIGNED; state_count],
            low_link: vec![UNASSIGNED; state_count],
            component_ids: vec![UNASSIGNED; state_count],
            component_sizes: Vec::new(),
            stack: Vec::new(),
            next_index: 0,
        };
        let mut next_edge_index = vec![0u32; state_count];
        let mut call_stack = Vec::new();
        for root in 0..to_u32(state_count) {
            if tarjan.discovery_index[root as usize] != UNASSIGNED {
                continue;
            }
            tarjan.enter(root);
            call_stack.push(root);
            while let Some(&state) = call_stack.last() {
                let index = &mut next_edge_index[state as usize];
                let Some(edge) = self.outgoing(traversal.node(state)).get(*index as usize) else {
                    call_stack.pop();
                    tarjan.leave(state, call_stack.last().copied());
                    continue;
                };
                *index += 1;
                let Some(to) = self.step(traversal, state, *edge) else { continue };
                if tarjan.discovery_index[to as usize] == UNASSIGNED {
                    tarjan.enter(to);
                    call_stack.push(to);
                } else if tarjan.component_ids[to as usize] == UNASSIGNED {
                    let low_link = &mut tarjan.low_link[state as usize];
                    *low_link = (*low_link).min(tarjan.discovery_index[to as usize]);
                }
            }
        }
        (tarjan.component_ids, tarjan.component_sizes)
    }

    /// Returns the nodes of each strongly connected component that contains a cycle of the edges in `edge_mask`, in
    /// ascending order.
    pub(crate) fn cyclic_components(&self, edge_mask: u8) -> Vec<Vec<u32>> {
        let (component_ids, sizes) = self.components(Traversal { edge_mask, no_adjacent_rw: false });
        let cyclic_nodes = component_ids.into_iter().zip(0..).filter(|(id, _)| sizes[*id as usize] > 1);
        cyclic_nodes.collect_groups().into_values().collect()
    }

    /// Returns the subgraph induced by `nodes`, which must be sorted. Nodes are renumbered by their index in `nodes`.
    pub(crate) fn subgraph(&self, nodes: &[u32]) -> Graph {
        let txn_count = to_u32(nodes.partition_point(|node| *node < self.txn_count));
        let mut offsets = vec![0];
        let mut edges = Vec::new();
        for node in nodes {
            for (to, kind) in self.outgoing(*node) {
                if let Ok(to) = nodes.binary_search(to) {
                    edges.push((to_u32(to), *kind));
                }
            }
            offsets.push(to_u32(edges.len()));
        }
        Graph { txn_count, offsets, edges }
    }
}

const UNASSIGNED: u32 = u32::MAX;

/// The state of Tarjan's algorithm for strongly connected components.
struct Tarjan {
    discovery_index: Vec<u32>,
    low_link: Vec<u32>,
    component_ids: Vec<u32>,
    component_sizes: Vec<u32>,
    stack: Vec<u32>,
    next_index: u32,
}

impl Tarjan {
    fn enter(&mut self, state: u32) {
        self.discovery_index[state as usize] = self.next_index;
        self.low_link[state as usize] = self.next_index;
        self.next_index += 1;
        self.stack.push(state);
    }

    fn leave(&mut self, state: u32, parent: Option<u32>) {
        let low_link = self.low_link[state as usize];
        if low_link == self.discovery_index[state as usize] {
            let component_id = to_u32(self.component_sizes.len());
            let start = self.stack.iter().rposition(|member| *member == state).expect("the node was visited");
            self.component_sizes.push(to_u32(self.stack.len() - start));
            for member in self.stack.drain(start..) {
                self.component_ids[member as usize] = component_id;
            }
        }
        if let Some(parent) = parent {
            let parent_low = &mut self.low_link[parent as usize];
            *parent_low = (*parent_low).min(low_link);
        }
    }
}

/// Finds shortest paths between traversal states, reusing its buffers across searches.
pub(crate) struct PathFinder<'g> {
    graph: &'g Graph,
    traversal: Traversal,
    /// `(search, distance, predecessor, edge kind)` for each state. Entries from earlier searches are ignored.
    visited: Vec<(u32, u32, u32, u8)>,
    search_id: u32,
    queue: VecDeque<(u32, u32)>,
    /// The total number of edges examined so far.
    pub(crate) edges_examined: usize,
}

impl<'g> PathFinder<'g> {
    /// Creates a path finder for the paths that `traversal` allows.
    pub(crate) fn new(graph: &'g Graph, traversal: Traversal) -> PathFinder<'g> {
        let visited = vec![(0, 0, 0, 0); graph.state_count(traversal)];
        PathFinder { graph, traversal, visited, search_id: 0, queue: VecDeque::new(), edges_examined: 0 }
    }

    /// Returns a shortest path from `from` to `to`, as `(next state, edge kind)` pairs. Returns `None` if no path of at
    /// most `max_len` steps stays within the states that `is_allowed` accepts. Steps out of auxiliary nodes do not
    /// count toward the length.
    pub(crate) fn find(
        &mut self,
        from: u32,
        to: u32,
        max_len: u32,
        is_allowed: impl Fn(u32) -> bool,
    ) -> Option<Vec<(u32, u8)>> {
        self.search_id += 1;
        self.queue.clear();
        self.visited[from as usize] = (self.search_id, 0, from, 0);
        self.queue.push_back((from, 0));
        while let Some((state, distance)) = self.queue.pop_front() {
            if state == to {
                return Some(self.reconstruct_path(from, to));
            }
            if distance > self.visited[state as usize].1 {
                continue;
            }
            let node = self.traversal.node(state);
            let cost = u32::from(node < self.graph.txn_count);
            let next_distance = distance + cost;
            if next_distance > max_len {
                continue;
            }
            for edge in self.graph.outgoing(node) {
                self.edges_examined += 1;
                let Some(next_state) = self.graph.step(self.traversal, state, *edge) else { continue };
                let previous_visit = self.visited[next_state as usize];
                if !is_allowed(next_state) || (previous_visit.0 == self.search_id && previous_visit.1 <= next_distance)
                {
                    continue;
                }
                self.visited[next_state as usize] = (self.search_id, next_distance, state, edge.1);
                // This is a 0-1 breadth-first search, so free steps go to the front of the queue.
                if cost == 0 {
                    self.queue.push_front((next_state, next_distance));
                } else {
                    self.queue.push_back((next_state, next_distance));
                }
            }
        }
        None
    }

    fn reconstruct_path(&self, from: u32, to: u32) -> Vec<(u32, u8)> {
        let (mut path, mut state) = (Vec::new(), to);
        while state != from {
            let (_, _, predecessor, kind) = self.visited[state as usize];
            path.push((state, kind));
            state = predecessor;
        }
        path.reverse();
        path
    }
}
