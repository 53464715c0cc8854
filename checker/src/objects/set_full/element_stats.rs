//! Summarizes the adds and reads of each set element in constant space, regardless of the number of reads.
//!
//! A *position* is the index of an event in the history. A *rank* is the index of a read among the set's successful
//! reads, in invocation order.

use crate::Value;
use crate::hash::HashMap;
use crate::history::{NO_POSITION, Span};

/// Marks an absent position or rank.
pub(super) const ABSENT_INDEX: u32 = NO_POSITION;

/// A summary of the adds and reads of one element.
#[derive(Clone, Copy, Debug)]
pub(super) struct ElementStats {
    /// The position of the first add's invocation.
    pub(super) added_at: u32,
    /// Whether any add was acknowledged.
    pub(super) is_acknowledged: bool,
    /// Whether any add may have taken effect.
    pub(super) may_be_present: bool,
    /// The acknowledged add, or the read that returned the element, that completed first.
    pub(super) first_confirmation: Span,
    /// The rank of the last read that returned the element. Every read from rank `present_since_rank` through this rank
    /// returned it.
    pub(super) last_present_rank: u32,
    present_since_rank: u32,
    /// The rank of the first read that returned the element more than once.
    pub(super) first_duplicate_rank: u32,
    /// The rank of the first read that returned the element and completed before any add was invoked.
    pub(super) first_phantom_rank: u32,
}

impl ElementStats {
    const EMPTY: ElementStats = ElementStats {
        added_at: ABSENT_INDEX,
        is_acknowledged: false,
        may_be_present: false,
        first_confirmation: Span { invoked_at: ABSENT_INDEX, completed_at: ABSENT_INDEX },
        last_present_rank: ABSENT_INDEX,
        present_since_rank: 0,
        first_duplicate_rank: ABSENT_INDEX,
        first_phantom_rank: ABSENT_INDEX,
    };

    fn mark_known(&mut self, span: Span) {
        if span.completed_at < self.first_confirmation.completed_at {
            self.first_confirmation = span;
        }
    }

    /// Records an add. Adds must be recorded in invocation order.
    pub(super) fn record_add(&mut self, span: Span, is_acknowledged: bool, has_failed: bool) {
        self.added_at = self.added_at.min(span.invoked_at);
        self.is_acknowledged |= is_acknowledged;
        self.may_be_present |= !has_failed;
        if is_acknowledged {
            self.mark_known(span);
        }
    }

    /// Records that the read with this rank returned the element. Ranks must ascend, and all adds must already be
    /// recorded.
    fn record_present(&mut self, rank: u32, read: Span) {
        if self.last_present_rank == rank {
            self.first_duplicate_rank = self.first_duplicate_rank.min(rank);
            return;
        }
        if self.last_present_rank.wrapping_add(1) != rank {
            self.present_since_rank = rank;
        }
        self.last_present_rank = rank;
        self.mark_known(read);
        if read.completed_at < self.added_at {
            self.first_phantom_rank = self.first_phantom_rank.min(rank);
        }
    }

    /// Returns the rank of the last read that did not return the element, given the total number of reads.
    pub(super) fn last_absent_rank(&self, read_count: usize) -> Option<usize> {
        let last_rank = read_count.checked_sub(1)?;
        if self.last_present_rank as usize == last_rank {
            (self.present_since_rank as usize).checked_sub(1)
        } else {
            Some(last_rank)
        }
    }
}

/// The elements of one set and its successful reads.
#[derive(Default)]
pub(super) struct SetState {
    /// The elements, indexed by ID.
    values: Vec<Value>,
    stats: Vec<ElementStats>,
    pub(super) reads: Vec<Span>,
    /// The IDs of small non-negative integer elements, indexed by value. All other elements are in `sparse_ids`.
    dense_ids: Vec<u32>,
    sparse_ids: HashMap<Value, u32>,
}

impl SetState {
    /// Returns the summary for an element, creating it if the element is new.
    pub(super) fn stats_mut(&mut self, element: &Value) -> &mut ElementStats {
        let id = self.intern(element);
        &mut self.stats[id as usize]
    }

    fn intern(&mut self, element: &Value) -> u32 {
        let dense_index = match element {
            Value::Int(n) => usize::try_from(*n).ok(),
            _ => None,
        };
        if let Some(id) = dense_index.and_then(|n| self.dense_ids.get(n)).filter(|id| **id != ABSENT_INDEX) {
            return *id;
        }
        if let Some(id) = self.sparse_ids.get(element) {
            return *id;
        }
        let new_id = u32::try_from(self.stats.len()).expect("a history has fewer elements than bytes");
        self.values.push(element.clone());
        self.stats.push(ElementStats::EMPTY);
        // Elements are usually consecutive integers. This limit keeps the table's size proportional to the number of
        // elements.
        match dense_index.filter(|n| *n < 2 * self.stats.len() + 1024) {
            Some(n) => {
                if n >= self.dense_ids.len() {
                    self.dense_ids.resize(n + 1, ABSENT_INDEX);
                }
                self.dense_ids[n] = new_id;
            }
            None => drop(self.sparse_ids.insert(element.clone(), new_id)),
        }
        new_id
    }

    /// Records a read that returned the elements in `elements`.
    pub(super) fn record_read<'v>(&mut self, read: Span, elements: impl IntoIterator<Item = &'v Value>) {
        let rank = u32::try_from(self.reads.len()).expect("fewer reads than events");
        self.reads.push(read);
        for element in elements {
            self.stats_mut(element).record_present(rank, read);
        }
    }

    /// Returns each element with its summary, sorted by element.
    pub(super) fn sorted_elements(&self) -> Vec<(&Value, &ElementStats)> {
        let mut sorted: Vec<_> = self.values.iter().zip(&self.stats).collect();
        sorted.sort_unstable_by_key(|(element, _)| *element);
        sorted
    }
}
