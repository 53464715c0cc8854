//! Extends the zone check to the order of a client's own calls, where the intervals of those calls overlap.
//!
//! A *block* is a chain of values that are linked by compare-and-set operations, with all calls on those values. Each
//! block is contiguous in a legal order, so the calls are linearizable if the blocks have a topological order. Real time
//! would need a quadratic number of edges, so the sort compares the times of the blocks instead.

use std::cmp::Reverse;
use std::collections::{BTreeSet, BinaryHeap};

use super::ties::Tie;

/// The place of a call in its block. Calls with a lower rank come first.
#[derive(Clone, Copy)]
pub(super) struct Place {
    pub(super) block: usize,
    pub(super) rank: u32,
}

/// The times of a block, each with the call that has it.
#[derive(Clone, Copy)]
pub(super) struct Block {
    pub(super) first_return: (u32, u32),
    pub(super) last_invocation: (u32, u32),
}

/// Returns calls that contradict each other, if there are any. A call without a place had no effect.
pub(super) fn find_conflict(
    blocks: &[Option<Block>],
    ties: &[Tie],
    place_of: impl Fn(u32) -> Option<Place>,
) -> Option<Vec<u32>> {
    let mut edges = Vec::new();
    for &tie in ties {
        match tie.map(&place_of) {
            [Some(first), Some(second)] if first.block != second.block => {
                edges.push(Edge { from: first.block, to: second.block, tie });
            }
            [Some(first), Some(second)] if first.rank > second.rank => return Some(tie.to_vec()),
            _ => {}
        }
    }

    let mut sort = Sort::new(blocks, edges);
    while let Some(block) = sort.next_block() {
        sort.remove(block);
    }
    let (_, stuck_block) = sort.by_return.first()?;
    Some(sort.find_cycle(*stuck_block))
}

struct Edge {
    from: usize,
    to: usize,
    tie: Tie,
}

struct Sort<'b> {
    blocks: &'b [Option<Block>],
    /// The edges, sorted by their source.
    edges: Vec<Edge>,
    /// The number of edges that lead to each block from the remaining blocks.
    in_degrees: Vec<u32>,
    /// The remaining blocks, by their first return.
    by_return: BTreeSet<(u32, usize)>,
    /// The blocks without such edges, by their last invocation. Some of them are already removed.
    ready: BinaryHeap<Reverse<(u32, usize)>>,
}

impl<'b> Sort<'b> {
    fn new(blocks: &'b [Option<Block>], mut edges: Vec<Edge>) -> Sort<'b> {
        edges.sort_by_key(|edge| edge.from);
        let mut in_degrees = vec![0; blocks.len()];
        for edge in &edges {
            in_degrees[edge.to] += 1;
        }

        let all = blocks.iter().enumerate().filter_map(|(id, block)| Some((id, (*block)?)));
        let sources = all.clone().filter(|(id, _)| in_degrees[*id] == 0);
        let ready = sources.map(|(id, block)| Reverse((block.last_invocation.0, id))).collect();
        let by_return = all.map(|(id, block)| (block.first_return.0, id)).collect();
        Sort { blocks, edges, in_degrees, by_return, ready }
    }

    fn block(&self, id: usize) -> Block {
        self.blocks[id].expect("each place is in a block")
    }

    fn remains(&self, id: usize) -> bool {
        self.by_return.contains(&(self.block(id).first_return.0, id))
    }

    /// Returns a remaining block in which a call returned before a call of the block `id` was invoked.
    fn earlier_block(&self, id: usize) -> Option<usize> {
        let (first_return, other) = self.by_return.iter().find(|(_, other)| *other != id)?;
        (*first_return < self.block(id).last_invocation.0).then_some(*other)
    }

    /// Returns a block that no remaining block precedes.
    fn next_block(&mut self) -> Option<usize> {
        while self.ready.peek().is_some_and(|Reverse((_, id))| !self.remains(*id)) {
            self.ready.pop();
        }

        // Only the block with the first return has another deadline than the rest.
        let (&Reverse((_, first_invoked)), &(_, first_returned)) = self.ready.peek().zip(self.by_return.first())?;
        let is_free = |id: &usize| self.in_degrees[*id] == 0 && self.earlier_block(*id).is_none();
        [first_invoked, first_returned].into_iter().find(is_free)
    }

    fn remove(&mut self, id: usize) {
        self.by_return.remove(&(self.block(id).first_return.0, id));
        let start = self.edges.partition_point(|edge| edge.from < id);
        for edge in self.edges[start..].iter().take_while(|edge| edge.from == id) {
            self.in_degrees[edge.to] -= 1;
            if self.in_degrees[edge.to] == 0 {
                self.ready.push(Reverse((self.block(edge.to).last_invocation.0, edge.to)));
            }
        }
    }

    /// Follows predecessors from `start` until a block repeats, and returns the calls that order that cycle.
    fn find_cycle(&self, start: usize) -> Vec<u32> {
        let mut incoming: Vec<Option<&Edge>> = vec![None; self.blocks.len()];
        for edge in self.edges.iter().filter(|edge| self.remains(edge.from)) {
            incoming[edge.to] = Some(edge);
        }

        let mut path: Vec<Tie> = Vec::new();
        let mut positions = vec![None; self.blocks.len()];
        let mut id = start;
        loop {
            if let Some(position) = positions[id].replace(path.len()) {
                return path[position..].concat();
            }
            let (predecessor, calls) = if let Some(earlier) = self.earlier_block(id) {
                (earlier, [self.block(earlier).first_return.1, self.block(id).last_invocation.1])
            } else {
                incoming[id]
                    .map(|edge| (edge.from, edge.tie))
                    .expect("a block that cannot be removed has a predecessor")
            };
            path.push(calls);
            id = predecessor;
        }
    }
}
