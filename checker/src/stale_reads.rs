//! Finds the reads that missed a newer write, although that write had been acknowledged or read before they began.
//!
//! The result is a lower bound: a read counts only if no order of concurrent operations excuses it. A final read that
//! misses a write belongs to [`lost_writes`](crate::lost_writes).

use std::collections::BTreeMap;

use crate::Operation;
use crate::data::{Data, DataType, Object, Read};

/// The stale reads of a history.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct StaleReads<'h> {
    /// The reads that missed a write.
    pub stale: Vec<Operation<'h>>,
    /// The number of successful reads before the final reads.
    pub checked: u64,
}

/// Checks the reads of registers and counters. Other data types have no checked reads.
pub fn find<'h>(data: &Data<'h>) -> StaleReads<'h> {
    let mut result = StaleReads::default();
    for object in data.objects.values() {
        let is_stale: &mut dyn FnMut(&Read<'h>) -> bool = match data.kind {
            DataType::Register => &mut in_register(object),
            DataType::Counter => &mut in_counter(object),
            DataType::Set | DataType::List => break,
        };

        for read in object.reads.iter().filter(|read| !read.is_settled) {
            result.checked += 1;
            if is_stale(read) {
                result.stale.push(read.operation);
            }
        }
    }
    result
}

fn in_counter(object: &Object<'_>) -> impl FnMut(&Read<'_>) -> bool {
    let lowest_counts = object.lowest_counts();
    move |read| last_before(&lowest_counts, read.operation.invoked_at()) > Some(read.count())
}

/// A read is stale if a known write began after every write that can have supplied its value.
fn in_register<'h>(object: &Object<'h>) -> impl FnMut(&Read<'h>) -> bool {
    let newest_known = running_max(object.writes.iter().map(|write| (write.known_at, write.began_at)));
    let mut sources_by_value = BTreeMap::new();

    move |read| {
        let sources = sources_by_value
            .entry(read.value)
            .or_insert_with(|| running_max(object.writes_of(read.value).map(|write| (write.began_at, write.known_at))));
        let source_known_at = last_before(sources, read.completed_at());

        // Every write is newer than the initial nil. A value without a source is a different anomaly.
        let has_source = source_known_at.is_some() || read.value.is_nil();
        has_source && last_before(&newest_known, read.operation.invoked_at()) > source_known_at
    }
}

/// Maps each time to the largest number up to that time.
fn running_max(entries: impl Iterator<Item = (usize, usize)>) -> BTreeMap<usize, usize> {
    let mut entries: BTreeMap<usize, usize> = entries.collect();
    let mut max = 0;
    for number in entries.values_mut() {
        max = max.max(*number);
        *number = max;
    }
    entries
}

fn last_before<T: Copy>(entries: &BTreeMap<usize, T>, time: usize) -> Option<T> {
    entries.range(..time).next_back().map(|(_, entry)| *entry)
}
