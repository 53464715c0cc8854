//! A segment tree that stores a height at each position. Adding to a range and searching a range for a minimum height
//! both take logarithmic time.

use std::ops::Range;

/// A height below any height that is searched for. It is half of `i32::MIN`, so it can be added twice without overflow.
pub(crate) const MIN_HEIGHT: i32 = i32::MIN / 2;

/// A tree node. `max_height` is the maximum height in the subtree. `lazy_add` is the amount added to the whole subtree,
/// which the children do not include.
#[derive(Clone, Copy)]
struct Node {
    max_height: i32,
    lazy_add: i32,
}

/// An array of heights, stored as a segment tree.
pub(crate) struct MaxSegmentTree {
    /// The root is at index 1. The children of node `n` are `2 * n` and `2 * n + 1`.
    nodes: Vec<Node>,
}

impl MaxSegmentTree {
    /// Creates a tree with at least `len` positions, all set to `height`.
    pub(crate) fn filled(len: usize, height: i32) -> MaxSegmentTree {
        let node = Node { max_height: height, lazy_add: 0 };
        MaxSegmentTree { nodes: vec![node; 2 * len.next_power_of_two()] }
    }

    fn full_range(&self) -> Range<usize> {
        0..self.nodes.len() / 2
    }

    /// Adds `delta` to the height of every position in `range`.
    pub(crate) fn add_to_range(&mut self, range: Range<usize>, delta: i32) {
        self.add_to_subtree(1, self.full_range(), &range, delta);
    }

    fn add_to_subtree(&mut self, node: usize, node_range: Range<usize>, range: &Range<usize>, delta: i32) {
        if node_range.end <= range.start || range.end <= node_range.start {
            return;
        }
        if range.start <= node_range.start && node_range.end <= range.end {
            self.nodes[node].max_height += delta;
            self.nodes[node].lazy_add += delta;
            return;
        }
        let middle = node_range.start.midpoint(node_range.end);
        self.add_to_subtree(2 * node, node_range.start..middle, range, delta);
        self.add_to_subtree(2 * node + 1, middle..node_range.end, range, delta);
        let children_max = self.nodes[2 * node].max_height.max(self.nodes[2 * node + 1].max_height);
        self.nodes[node].max_height = children_max + self.nodes[node].lazy_add;
    }

    /// Returns the first position in `range` whose height is at least `min_height`.
    pub(crate) fn find_first_at_least(&self, range: &Range<usize>, min_height: i32) -> Option<usize> {
        self.find_in_subtree(1, self.full_range(), range, min_height)
    }

    fn find_in_subtree(
        &self,
        node: usize,
        node_range: Range<usize>,
        range: &Range<usize>,
        min_height: i32,
    ) -> Option<usize> {
        let Node { max_height: subtree_max, lazy_add: pending_delta } = self.nodes[node];
        if node_range.end <= range.start || range.end <= node_range.start || subtree_max < min_height {
            return None;
        }
        if node_range.len() == 1 {
            return Some(node_range.start);
        }
        let (middle, min_height) = (node_range.start.midpoint(node_range.end), min_height - pending_delta);
        let left_match = self.find_in_subtree(2 * node, node_range.start..middle, range, min_height);
        left_match.or_else(|| self.find_in_subtree(2 * node + 1, middle..node_range.end, range, min_height))
    }
}
