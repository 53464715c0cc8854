//! When each host had a write. A write can be a value, a delete, an increment or a log entry, and this module hides
//! the difference from [`deciding`](super::deciding).

use std::ops::Range;
use std::time::Duration;

use netsplit_runtime::annotations::storage::{LogEntry, Place, StoredValue};
use netsplit_runtime::causes::Parents;

use super::operations::is_read;
use super::{Fact, FactKind, Scene};
use crate::report::facts::replicas::{Durability, FOREVER, Outage, Replica, ValueCopy, items};

/// A write whose copies can be followed. Each number is the index of its operation, unless it says otherwise.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Write {
    /// A value, or an element of a list.
    Value(u64, String),
    /// The removal of a value.
    Delete(u64),
    /// An increment of a count.
    Increment(u64),
    /// The log entry with this index and this term.
    Entry(u64, u64),
}

/// A period in which a host had a write.
pub(super) struct Holding<'s, 'r> {
    pub(super) replica: &'s Replica<'r>,
    pub(super) period: Range<Duration>,
    /// The indexes of the states that started and ended the period, or `None` if the write was only in the log.
    pub(super) states: Option<Range<usize>>,
    place: Place,
    pub(super) stored_by: Parents,
    pub(super) is_cached: bool,
}

impl Holding<'_, '_> {
    /// Returns whether the host had the write at an event. The order of a lookup places it among the changes of its instant.
    pub(super) fn includes(&self, event: &Fact) -> bool {
        let state_count = event.order / 2;
        match self.states.as_ref().filter(|_| event.kind == FactKind::Read) {
            Some(states) => states.start < state_count && state_count <= states.end && event.at <= self.period.end,
            None => self.period.contains(&event.at),
        }
    }

    /// Returns the value that had the write, and the value that replaced it.
    pub(super) fn values(&self) -> Option<(&StoredValue, &StoredValue)> {
        let value_at =
            |index| self.replica.copies.iter().find(|copy| copy.states.start == index).map(|copy| &copy.value);
        self.states.as_ref().and_then(|states| value_at(states.start).zip(value_at(states.end)))
    }

    /// Returns the outage that ended the period.
    pub(super) fn outage(&self) -> Option<&Outage> {
        self.replica.outages.iter().find(|outage| [outage.period.start, outage.loaded_at].contains(&self.period.end))
    }

    pub(super) fn last_durability(&self) -> Durability {
        self.replica.durability(self.place, self.period.end)
    }

    pub(super) fn is_found_by(&self, lookups: &[&Fact]) -> bool {
        lookups.iter().any(|lookup| lookup.hosts[0] == self.replica.name && self.includes(lookup))
    }
}

impl Write {
    /// Returns the index of the write's operation.
    pub fn operation(&self) -> Option<u64> {
        match self {
            Write::Value(index, _) | Write::Delete(index) | Write::Increment(index) => Some(*index),
            Write::Entry(..) => None,
        }
    }

    /// Returns the holdings of all hosts, in the order of their starts.
    pub(super) fn holdings<'s, 'r>(&self, scene: &'s Scene<'_, 'r>) -> Vec<Holding<'s, 'r>> {
        // A recovered entry has no parents, so its index and its term identify it.
        let entries = scene.replicas.iter().flat_map(|replica| &replica.log).map(|(_, entry)| *entry);
        let own_entries: Vec<_> =
            entries.filter(|entry| self.is_entry(entry)).map(|own| (own.index, own.term)).collect();
        let own_copies = scene.copies().filter(|copy| copy.stored_by.operation == self.operation());
        let first_copy = own_copies.min_by_key(|copy| copy.states.start);
        let delete = scene.operation(self.operation()).filter(|_| matches!(self, Write::Delete(_)));

        let mut holdings = Vec::new();
        for replica in &scene.replicas {
            let holding = |period, states, stored_by| Holding {
                replica,
                period,
                states,
                stored_by,
                place: Place::Unknown,
                is_cached: false,
            };
            for (period, entry) in replica.log.iter().filter(|(_, own)| own_entries.contains(&(own.index, own.term))) {
                holdings.push(Holding { place: entry.place, ..holding(period.clone(), None, entry.parents) });
            }
            for copy in &replica.copies {
                if self.is_in(scene, copy, first_copy) {
                    let own = holding(copy.period.clone(), Some(copy.states.clone()), copy.stored_by);
                    holdings.push(Holding { place: copy.place, is_cached: copy.value.is_cached, ..own });
                } else if delete.is_some_and(|delete| delete.invocation().time <= copy.period.end)
                    && replica.is_removed(copy)
                {
                    let next = replica.copy_after(copy);
                    let period = copy.period.end..next.map_or(FOREVER, |next| next.period.start);
                    let states = copy.states.end..next.map_or(usize::MAX, |next| next.states.start);
                    holdings.push(holding(period, Some(states), copy.ended_by));
                }
            }
        }
        holdings.sort_by_key(|holding| holding.period.start);
        holdings
    }

    /// Returns whether a host received the write in `fact`, but kept another value.
    pub(super) fn is_refused_in(&self, fact: &Fact) -> bool {
        matches!(&fact.kind, FactKind::Rejected { offered, .. } if self.is(offered))
    }

    pub(super) fn is(&self, value: &StoredValue) -> bool {
        matches!(self, Write::Value(_, own) if *own == value.text || items(value).any(|item| item == own))
    }

    fn is_entry(&self, entry: &LogEntry) -> bool {
        match self {
            Write::Entry(index, term) => (*index, *term) == (entry.index, entry.term),
            _ => entry.parents.operation == self.operation(),
        }
    }

    /// `first_copy` is the first copy that the write's own operation stored.
    fn is_in(&self, scene: &Scene<'_, '_>, copy: &ValueCopy<'_>, first_copy: Option<&ValueCopy<'_>>) -> bool {
        match (self, first_copy) {
            (Write::Increment(index), Some(first)) => {
                // Another increment reaches the same count if it has missed this one.
                let writer = scene
                    .operation(scene.running_operation(copy.stored_by, copy.period.start))
                    .filter(|writer| !is_read(writer));
                let is_rival =
                    copy.value.visits == first.value.visits && writer.is_some_and(|other| other.index() != *index);
                first.states.start <= copy.states.start && covers(&copy.value, &first.value) && !is_rival
            }
            _ => self.is(&copy.value),
        }
    }
}

/// Returns whether a count is at least as high as `other`, in total and for each node.
fn covers(count: &StoredValue, other: &StoredValue) -> bool {
    let has_share =
        |(node, share): &(String, u64)| count.visits_by_node.iter().any(|(own, count)| own == node && count >= share);
    count.visits >= other.visits && other.visits_by_node.iter().all(has_share)
}

/// Returns the hosts of some holdings, sorted and without repetitions.
pub(super) fn hosts<'h>(holdings: impl IntoIterator<Item = &'h Holding<'h, 'h>>) -> Vec<String> {
    let mut hosts: Vec<String> = holdings.into_iter().map(|holding| holding.replica.name.clone()).collect();
    hosts.sort();
    hosts.dedup();
    hosts
}
