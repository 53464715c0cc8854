//! Finds the part of the history that can matter to a process.
//!
//! The *rank* of a write is its place in one order that satisfies the shared constraints and stays close to invocation
//! order. The initial value has rank 0. The *horizon* of an access is the highest rank that the access or its causal
//! past contributes, so no write that a read must include ranks above the read's horizon.
//!
//! A read is *suspect* if a write to its key ranks above the value that it returned, but not above its horizon. Shared
//! constraints only lead to higher ranks, so a cycle can enter its lowest write only through a suspect read of that
//! write. A process without suspect reads therefore needs no check. For any other process, the lowest rank that such a
//! read returned is a *floor*: the writes below it are on no cycle.

use super::links::Links;

/// The ranks of the writes, and the horizons of the accesses.
pub(super) struct Ranks {
    by_write: Vec<usize>,
    /// For each write, the rank of the next write to its key, or `usize::MAX` if there is none.
    next_on_key: Vec<usize>,
    /// For each key, the rank of its first write, or `usize::MAX` if there is none.
    first_on_key: Vec<usize>,
    horizons: Vec<usize>,
}

impl Ranks {
    /// Ranks the writes by their places in `order`, which must satisfy the shared constraints.
    pub(super) fn new(links: &Links<'_, '_>, order: &[usize]) -> Ranks {
        let mut ranks = vec![0; links.len()];
        let mut next_on_key = vec![usize::MAX; links.len()];
        let mut first_on_key = vec![usize::MAX; links.key_count];
        for (index, &write) in order.iter().enumerate().rev() {
            ranks[write] = index + 1;
            next_on_key[write] = std::mem::replace(&mut first_on_key[links.keys[write]], ranks[write]);
        }

        let horizons = find_horizons(links, order, &ranks);
        Ranks { by_write: ranks, next_on_key, first_on_key, horizons }
    }

    pub(super) fn rank(&self, write: usize) -> usize {
        self.by_write[write]
    }

    pub(super) fn horizon(&self, access: usize) -> usize {
        self.horizons[access]
    }

    /// Returns the floor that `read` needs if it is suspect.
    pub(super) fn floor_for_violation(&self, links: &Links<'_, '_>, read: usize) -> Option<usize> {
        match links.sources[read] {
            Some(source) => (self.next_on_key[source] <= self.horizons[read]).then_some(self.by_write[source]),
            None => self.floor_for_any_requirement(links, read),
        }
    }

    /// Returns a floor that hides none of the writes that `read` must include, or `None` if there can be none.
    pub(super) fn floor_for_any_requirement(&self, links: &Links<'_, '_>, read: usize) -> Option<usize> {
        let first_rank = self.first_on_key[links.keys[read]];
        (first_rank <= self.horizons[read]).then_some(first_rank)
    }
}

/// Returns the horizon of each access.
///
/// Each rank spreads from the accesses that contribute it into their causal future. The highest rank goes first, so
/// each access is assigned once, even if causality has cycles.
fn find_horizons(links: &Links<'_, '_>, order: &[usize], ranks: &[usize]) -> Vec<usize> {
    let mut next = vec![None; links.len()];
    for (access, previous) in links.previous.iter().enumerate() {
        if let Some(previous) = *previous {
            next[previous] = Some(access);
        }
    }

    let mut horizons = vec![0; links.len()];
    let mut stack = Vec::new();
    for &write in order.iter().rev() {
        let candidates = links.readers[write].iter().copied().chain([write]);
        stack.extend(candidates.filter(|&access| links.contribution(access) == Some(write)));
        while let Some(access) = stack.pop() {
            if horizons[access] == 0 {
                horizons[access] = ranks[write];
                stack.extend(next[access]);
                stack.extend(&links.readers[access]);
            }
        }
    }
    horizons
}
