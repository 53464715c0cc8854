//! The effects of calls on a queue or a stack, which the models and their engines share.

use std::collections::{BTreeMap, BTreeSet};

use super::Call;
use crate::Value;

/// The effect of a call on the contents of the queue or stack.
pub(crate) enum Effect<'a> {
    /// The call inserted this value, or may have inserted it.
    Insert(&'a Value),
    /// The call removed this value.
    Remove(&'a Value),
    /// The call found the container empty.
    Empty,
    /// The call is a pending removal, so it may have removed any value or none.
    PendingRemove,
}

/// Groups the positions of the calls that insert and remove each value. Returns no groups if a removal is pending,
/// because it may have removed any value.
pub(crate) fn group_by_value<O, R>(calls: &[Call<O, R>], effect_of: fn(&Call<O, R>) -> Effect<'_>) -> Vec<Vec<usize>> {
    let mut calls_by_value: BTreeMap<&Value, Vec<usize>> = BTreeMap::new();
    for (call_index, call) in calls.iter().enumerate() {
        match effect_of(call) {
            Effect::Insert(value) | Effect::Remove(value) => calls_by_value.entry(value).or_default().push(call_index),
            _ if call.ret_value.is_none() => return Vec::new(),
            _ => {}
        }
    }
    calls_by_value.into_values().collect()
}

/// Returns the values that completed calls removed.
pub(crate) fn removed_values<O, R>(calls: &[Call<O, R>], effect_of: fn(&Call<O, R>) -> Effect<'_>) -> BTreeSet<&Value> {
    calls
        .iter()
        .filter_map(|call| if let Effect::Remove(value) = effect_of(call) { Some(value) } else { None })
        .collect()
}
