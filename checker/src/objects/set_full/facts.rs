//! What the adds and the reads of a set say of each element: a few numbers, however many reads show it.
//!
//! Positions are those of events in the history; ranks are those of reads among the answered reads of the set, in the order
//! of their invocations.

use hashbrown::HashMap;

use crate::Value;
use crate::hash::BuildWordHasher;
use crate::history::{NO_POSITION, Span};

/// No position, no rank.
pub(super) const NONE: u32 = NO_POSITION;

/// What is known of one element.
#[derive(Clone, Copy, Debug)]
pub(super) struct ElementStats {
    /// The invocation of its first add.
    pub(super) added_at: u32,
    /// Whether some add of it was acknowledged, and whether some may have taken effect.
    pub(super) acknowledged: bool,
    pub(super) may_be_present: bool,
    /// Of the acknowledged adds and the reads that show it, the one that completed first.
    pub(super) known_by: Span,
    /// The last read that shows it, and the first of the unbroken row of such reads up to that one.
    pub(super) last_present: u32,
    present_since: u32,
    /// The first read that shows it more than once.
    pub(super) first_duplicate: u32,
    /// The first read that shows it and was over before anybody tried to add it.
    pub(super) first_phantom: u32,
}

impl ElementStats {
    const EMPTY: ElementStats = ElementStats {
        added_at: NONE,
        acknowledged: false,
        may_be_present: false,
        known_by: Span { invoked_at: NONE, completed_at: NONE },
        last_present: NONE,
        present_since: 0,
        first_duplicate: NONE,
        first_phantom: NONE,
    };

    fn mark_known(&mut self, span: Span) {
        if span.completed_at < self.known_by.completed_at {
            self.known_by = span;
        }
    }

    /// Notes an add; they come in the order of their invocations.
    pub(super) fn record_add(&mut self, span: Span, acknowledged: bool, failed: bool) {
        self.added_at = self.added_at.min(span.invoked_at);
        self.acknowledged |= acknowledged;
        self.may_be_present |= !failed;
        if acknowledged {
            self.mark_known(span);
        }
    }

    /// Notes that the read of this rank shows it; ranks ascend, and all adds are noted.
    pub(super) fn record_present(&mut self, rank: u32, read: Span) {
        if self.last_present == rank {
            self.first_duplicate = self.first_duplicate.min(rank);
            return;
        }
        if self.last_present.wrapping_add(1) != rank {
            self.present_since = rank;
        }
        self.last_present = rank;
        self.mark_known(read);
        if read.completed_at < self.added_at {
            self.first_phantom = self.first_phantom.min(rank);
        }
    }

    /// The last of so many reads that does not show it.
    pub(super) fn last_absent(&self, read_count: usize) -> Option<usize> {
        let last = read_count.checked_sub(1)?;
        if self.last_present as usize == last { (self.present_since as usize).checked_sub(1) } else { Some(last) }
    }
}

/// The elements of one set and its answered reads.
#[derive(Default)]
pub(super) struct SetState {
    values: Vec<Value>,
    facts: Vec<ElementStats>,
    pub(super) reads: Vec<Span>,
    /// The numbers of small whole ones; the others are below.
    dense_ids: Vec<u32>,
    sparse_ids: HashMap<Value, u32, BuildWordHasher>,
}

impl SetState {
    /// The facts about an element, a new one among them.
    pub(super) fn stats_mut(&mut self, element: &Value) -> &mut ElementStats {
        let id = self.intern(element);
        &mut self.facts[id as usize]
    }

    fn intern(&mut self, element: &Value) -> u32 {
        let dense_index = match element {
            Value::Int(n) => usize::try_from(*n).ok(),
            _ => None,
        };
        if let Some(id) = dense_index.and_then(|n| self.dense_ids.get(n)).filter(|id| **id != NONE) {
            return *id;
        }
        if let Some(id) = self.sparse_ids.get(element) {
            return *id;
        }
        let new_id = u32::try_from(self.facts.len()).expect("a history has fewer elements than bytes");
        self.values.push(element.clone());
        self.facts.push(ElementStats::EMPTY);
        // elements are mostly counted up, so the table stays about as long as there are elements
        match dense_index.filter(|n| *n < 2 * self.facts.len() + 1024) {
            Some(n) => {
                if n >= self.dense_ids.len() {
                    self.dense_ids.resize(n + 1, NONE);
                }
                self.dense_ids[n] = new_id;
            }
            None => drop(self.sparse_ids.insert(element.clone(), new_id)),
        }
        new_id
    }

    /// Notes a read that shows these elements.
    pub(super) fn read<'v>(&mut self, read: Span, elements: impl IntoIterator<Item = &'v Value>) {
        let rank = u32::try_from(self.reads.len()).expect("fewer reads than events");
        self.reads.push(read);
        for element in elements {
            self.stats_mut(element).record_present(rank, read);
        }
    }

    /// Each element with its facts, in order.
    pub(super) fn sorted(&self) -> Vec<(&Value, &ElementStats)> {
        let mut sorted: Vec<_> = self.values.iter().zip(&self.facts).collect();
        sorted.sort_unstable_by_key(|(element, _)| *element);
        sorted
    }
}
