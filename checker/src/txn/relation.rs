//! Binary relations over a few hundred transactions, stored as bit matrices.

/// A binary relation over the integers `0..size`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Relation {
    size: usize,
    /// The number of 64-bit blocks in each row of the matrix.
    blocks_per_row: usize,
    rows: Vec<u64>,
}

impl Relation {
    /// Creates an empty relation.
    pub(crate) fn new(size: usize) -> Relation {
        let blocks_per_row = size.div_ceil(64);
        Relation { size, blocks_per_row, rows: vec![0; blocks_per_row * size] }
    }

    fn row(&self, from: usize) -> &[u64] {
        &self.rows[from * self.blocks_per_row..][..self.blocks_per_row]
    }

    pub(crate) fn add(&mut self, from: usize, to: usize) {
        self.rows[from * self.blocks_per_row + to / 64] |= 1 << (to % 64);
    }

    pub(crate) fn contains(&self, from: usize, to: usize) -> bool {
        self.rows[from * self.blocks_per_row + to / 64] >> (to % 64) & 1 == 1
    }

    /// Returns the union of the two relations.
    pub(crate) fn union(&self, other: &Relation) -> Relation {
        let rows = self.rows.iter().zip(&other.rows).map(|(a, b)| a | b).collect();
        Relation { rows, ..*self }
    }

    /// Returns the composition of the two relations: one step in `self`, followed by one step in `other`.
    pub(crate) fn compose(&self, other: &Relation) -> Relation {
        let mut composed = Relation::new(self.size);
        for from in 0..self.size {
            for middle in (0..self.size).filter(|&middle| self.contains(from, middle)) {
                let row = &mut composed.rows[from * self.blocks_per_row..][..self.blocks_per_row];
                row.iter_mut().zip(other.row(middle)).for_each(|(bits, other_bits)| *bits |= other_bits);
            }
        }
        composed
    }

    /// Returns the transitive closure (Warshall 1962).
    pub(crate) fn transitive_closure(&self) -> Relation {
        let mut closure = self.clone();
        for middle in 0..self.size {
            let reachable = closure.row(middle).to_vec();
            for from in 0..self.size {
                if closure.contains(from, middle) {
                    let row = &mut closure.rows[from * self.blocks_per_row..][..self.blocks_per_row];
                    row.iter_mut().zip(&reachable).for_each(|(bits, other_bits)| *bits |= other_bits);
                }
            }
        }
        closure
    }

    /// Returns a shortest cycle, listing each member once, or `None` if the relation is acyclic.
    pub(crate) fn shortest_cycle(&self) -> Option<Vec<usize>> {
        let closure = self.transitive_closure();
        let cycle_nodes: Vec<usize> = (0..self.size).filter(|&node| closure.contains(node, node)).collect();
        cycle_nodes.iter().map(|&node| self.shortest_cycle_through(node, &cycle_nodes)).min_by_key(Vec::len)
    }

    /// Returns a shortest cycle through `start`. `cycle_nodes` lists all nodes that lie on a cycle, including `start`.
    fn shortest_cycle_through(&self, start: usize, cycle_nodes: &[usize]) -> Vec<usize> {
        let mut predecessor = vec![usize::MAX; self.size];
        let mut queue = std::collections::VecDeque::from([start]);
        while let Some(node) = queue.pop_front() {
            if self.contains(node, start) {
                let mut path = vec![node];
                while path[path.len() - 1] != start {
                    path.push(predecessor[path[path.len() - 1]]);
                }
                path.reverse();
                return path;
            }
            for &next in cycle_nodes.iter().filter(|&&next| self.contains(node, next)) {
                if predecessor[next] == usize::MAX && next != start {
                    predecessor[next] = node;
                    queue.push_back(next);
                }
            }
        }
        unreachable!("the node is on a cycle")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn relation_from(pairs: &[(usize, usize)]) -> Relation {
        let mut relation = Relation::new(70);
        for (from, to) in pairs {
            relation.add(*from, *to);
        }
        relation
    }

    #[test]
    fn computes_shortest_cycle_composition_and_closure() {
        let cyclic_relation = relation_from(&[(0, 1), (1, 69), (69, 0), (1, 0), (3, 4)]);
        assert_eq!(cyclic_relation.shortest_cycle(), Some(vec![0, 1]));
        assert_eq!(relation_from(&[(3, 4), (4, 5)]).shortest_cycle(), None);
        assert!(
            cyclic_relation.compose(&cyclic_relation).contains(0, 69)
                && !cyclic_relation.compose(&cyclic_relation).contains(3, 4)
        );
        assert!(
            cyclic_relation.transitive_closure().contains(69, 69)
                && !cyclic_relation.transitive_closure().contains(3, 3)
        );
    }
}
