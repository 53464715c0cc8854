//! A height for each of many places: raised over a range at once, and searched for a place that is high enough, each in
//! logarithmic time. A segment tree whose nodes remember by how much all below them was raised.

use std::ops::Range;

/// Lower than any height that is looked for; half of the least number, so that it can be lowered once more by as much.
pub(crate) const LOW: i32 = i32::MIN / 2;

/// Of a node: the greatest height below it, and by how much everything below it was raised since.
#[derive(Clone, Copy)]
struct Node {
    max_height: i32,
    lazy_add: i32,
}

/// The heights.
pub(crate) struct Heights {
    /// The root is 1; the children of `n` are `2 * n` and one more.
    nodes: Vec<Node>,
}

impl Heights {
    /// So many places of one height.
    pub(crate) fn filled(len: usize, height: i32) -> Heights {
        let node = Node { max_height: height, lazy_add: 0 };
        Heights { nodes: vec![node; 2 * len.next_power_of_two()] }
    }

    fn full_range(&self) -> Range<usize> {
        0..self.nodes.len() / 2
    }

    /// Raises the places of a range.
    pub(crate) fn raise(&mut self, range: Range<usize>, delta: i32) {
        self.raise_subtree(1, self.full_range(), &range, delta);
    }

    fn raise_subtree(&mut self, node: usize, node_range: Range<usize>, range: &Range<usize>, delta: i32) {
        if node_range.end <= range.start || range.end <= node_range.start {
            return;
        }
        if range.start <= node_range.start && node_range.end <= range.end {
            self.nodes[node].max_height += delta;
            self.nodes[node].lazy_add += delta;
            return;
        }
        let middle = node_range.start.midpoint(node_range.end);
        self.raise_subtree(2 * node, node_range.start..middle, range, delta);
        self.raise_subtree(2 * node + 1, middle..node_range.end, range, delta);
        let children_max = self.nodes[2 * node].max_height.max(self.nodes[2 * node + 1].max_height);
        self.nodes[node].max_height = children_max + self.nodes[node].lazy_add;
    }

    /// The first place of a range that is at least so high.
    pub(crate) fn find(&self, range: &Range<usize>, min_height: i32) -> Option<usize> {
        self.find_in_subtree(1, self.full_range(), range, min_height)
    }

    fn find_in_subtree(
        &self,
        node: usize,
        node_range: Range<usize>,
        range: &Range<usize>,
        min_height: i32,
    ) -> Option<usize> {
        let Node { max_height: top, lazy_add: raised } = self.nodes[node];
        if node_range.end <= range.start || range.end <= node_range.start || top < min_height {
            return None;
        }
        if node_range.len() == 1 {
            return Some(node_range.start);
        }
        let (middle, min_height) = (node_range.start.midpoint(node_range.end), min_height - raised);
        let left_match = self.find_in_subtree(2 * node, node_range.start..middle, range, min_height);
        left_match.or_else(|| self.find_in_subtree(2 * node + 1, middle..node_range.end, range, min_height))
    }
}
