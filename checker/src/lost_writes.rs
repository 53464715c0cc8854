//! Finds the acknowledged writes that a system has lost.
//!
//! A read that misses a write proves no loss, because the write may still be on its way. A test therefore ends with
//! *final reads*: the faults stop, the nodes get time to agree, and every key is read at every node. **A write is lost if
//! every final read misses it, although no other write can have replaced it.**
//!
//! ```text
//! write 1, then write 2, final value 1     2 is lost.
//! write 1, then write 2, final value 2     2 is kept. 1 is hidden: nobody can tell whether it was lost before.
//! write 1 during write 2, final value 1    1 is kept. 2 is hidden, because 1 may have come last.
//! claim 1 and claim 2, final value 2       1 is lost, because a claim must not replace a value.
//! ```
//!
//! This extends the set test of Jepsen (Kingsbury, "Call me maybe", 2013) to data that can be overwritten.

mod finding;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

use crate::data::{Data, DataType, NEVER, Object, Read, Write};
use crate::{Operation, Value};

/// The fates of the acknowledged writes.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Losses<'h> {
    /// The writes that every final read misses, in the order of their invocations.
    pub lost: Vec<LostWrite<'h>>,
    /// The writes that only some final reads miss.
    pub unreplicated: Vec<Operation<'h>>,
    /// The number of writes whose loss could have been seen. It includes both lists.
    pub checked: u64,
    /// The number of writes whose loss another write would have hidden.
    pub hidden: u64,
    /// The number of keys that have an acknowledged write, but no final read.
    pub unread_keys: u64,
    /// Whether the final reads miss a write that a node without final reads may still have. Nothing is counted then.
    pub is_unconfirmed: bool,
}

/// A lost write and its proof.
#[derive(Debug)]
#[non_exhaustive]
pub struct LostWrite<'h> {
    /// The acknowledged operation.
    pub write: Operation<'h>,
    /// The write whose value the register has instead, unless the register is empty.
    pub winner: Option<Operation<'h>>,
    /// One of the final reads.
    pub read: Operation<'h>,
    pub(crate) key: &'h Value,
    pub(crate) value: &'h Value,
    pub(crate) final_value: &'h Value,
}

/// What one final read shows about one write.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fate {
    Kept,
    Missing,
    Hidden,
}

/// Compares every acknowledged write with the final reads of its key.
pub fn find<'h>(data: &Data<'h>) -> Losses<'h> {
    let mut losses = Losses::default();

    for (key, object) in &data.objects {
        let reads = object.final_reads();
        let Some(read) = reads.first() else {
            losses.unread_keys += u64::from(object.acknowledged_writes().next().is_some());
            continue;
        };

        let winner = object.writes_of(read.value).filter(|write| !write.value.is_nil()).last();
        let fates_by_read: Vec<Vec<Fate>> = reads.iter().map(|read| fates(data.kind, object, read)).collect();

        for (position, write) in object.acknowledged_writes().enumerate() {
            let count = |fate| fates_by_read.iter().filter(|fates| fates[position] == fate).count();
            if count(Fate::Hidden) == reads.len() {
                losses.hidden += 1;
                continue;
            }

            losses.checked += 1;
            if count(Fate::Missing) == reads.len() {
                losses.lost.push(LostWrite {
                    write: write.operation,
                    winner: winner.map(|winner| winner.operation),
                    read: read.operation,
                    key,
                    value: write.value,
                    final_value: read.value,
                });
            } else if count(Fate::Missing) > 0 {
                losses.unreplicated.push(write.operation);
            }
        }
    }

    losses.lost.sort_by_key(|loss| loss.write.invoked_at());
    losses
}

/// Returns the fate of each acknowledged write, according to `read`.
fn fates(kind: DataType, object: &Object<'_>, read: &Read<'_>) -> Vec<Fate> {
    let fate_of: &dyn Fn(&Write<'_>) -> Fate = match kind {
        DataType::Set | DataType::List => &in_set(read),
        DataType::Counter => &in_counter(object, read),
        DataType::Register => &in_register(object, read),
    };

    let precedes_read = |write: &Write<'_>| write.acknowledged_at < Some(read.operation.invoked_at());
    object.acknowledged_writes().map(|write| if precedes_read(write) { fate_of(write) } else { Fate::Hidden }).collect()
}

/// Nothing replaces an element, so every element must be there.
fn in_set(read: &Read<'_>) -> impl Fn(&Write<'_>) -> Fate {
    let elements: BTreeSet<&Value> = read.value.as_list().into_iter().flatten().collect();
    move |write| if elements.contains(write.value) { Fate::Kept } else { Fate::Missing }
}

/// Updates all look alike. If the count is too low, the last increments count as missing, and if it is too high,
/// the last decrements do. A count above the sum of all increments has another source, which hides any loss.
fn in_counter(object: &Object<'_>, read: &Read<'_>) -> impl Fn(&Write<'_>) -> Fate {
    let lowest_counts = object.lowest_counts();
    let highest_counts = object.highest_counts();
    let has_other_source = read.count() > object.extreme_count(1);

    move |write| {
        let is_too_low = lowest_counts.get(&write.known_at).is_some_and(|&lowest| read.count() < lowest);
        let is_too_high = highest_counts.get(&write.known_at).is_some_and(|&highest| read.count() > highest);
        if has_other_source {
            Fate::Hidden
        } else if is_too_low || is_too_high {
            Fate::Missing
        } else {
            Fate::Kept
        }
    }
}

/// A register keeps one write. Any other write is missing, unless later writes lead from its value to the final value.
fn in_register<'h>(object: &Object<'h>, read: &Read<'h>) -> impl Fn(&Write<'_>) -> Fate {
    let kept_at = object.writes_of(read.value).filter_map(|write| write.acknowledged_at).max();
    let deadlines = replacement_deadlines(object, read.value);

    move |write| {
        let deadline = deadlines.get(&Some(write.value)).max(deadlines.get(&None));
        if write.acknowledged_at == kept_at {
            Fate::Kept
        } else if deadline.is_some_and(|&deadline| write.began_at < deadline) {
            Fate::Hidden
        } else {
            Fate::Missing
        }
    }
}

/// Returns the latest time at which writes could still turn each value into `final_value`. `None` stands for any value.
///
/// The search goes backward. An update or a delete can replace any value, so the search ends there. A conditional write
/// can replace only the value that it expects, so the search continues with the writes of that value.
fn replacement_deadlines<'h>(object: &Object<'h>, final_value: &'h Value) -> BTreeMap<Option<&'h Value>, usize> {
    let mut deadlines = BTreeMap::new();
    let mut latest_first = BinaryHeap::from([(NEVER, Some(final_value))]);

    while let Some((deadline, value)) = latest_first.pop() {
        if deadlines.contains_key(&value) {
            continue;
        }
        deadlines.insert(value, deadline);

        for write in value.into_iter().flat_map(|value| object.writes_of(value)) {
            latest_first.push((deadline.min(write.known_at), write.expected));
        }
    }
    deadlines
}
