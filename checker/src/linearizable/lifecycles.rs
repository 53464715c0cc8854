//! Finds the calls that insert and remove each value of a queue or stack. The queue and stack engines both start from
//! this data, and both require that each value is inserted once.

use std::cmp::Reverse;
use std::ops::Range;

use super::{Call, Decision};
use crate::Value;
use crate::hash::HashMap;
use crate::models::effect::Effect;

/// The positions of the calls that inserted and removed one value.
#[derive(Clone, Copy, Default)]
pub(super) struct Lifecycle {
    /// The call that inserted the value.
    pub(super) insert: Option<usize>,
    /// The call that removed the value.
    pub(super) remove: Option<usize>,
    /// A second call that removed the same value, if any.
    duplicate_remove: Option<usize>,
}

/// The calls of a history, grouped by their effect.
#[derive(Default)]
pub(super) struct Lifecycles {
    /// The lifecycle of each value, in order of first appearance.
    pub(super) values: Vec<Lifecycle>,
    /// The calls that found the container empty.
    pub(super) empty_removes: Vec<usize>,
    /// The pending removals, which may have removed any value.
    pub(super) pending_removes: Vec<usize>,
}

/// Returns the calls of a small set of values whose intervals together cover `span`. Each entry of `presences` has an
/// interval and the value's calls. The entries must be sorted by the start of the interval.
pub(super) fn covering_calls<T: Copy + Ord>(
    span: Range<T>,
    presences: impl Iterator<Item = (Range<T>, [Option<usize>; 2])>,
) -> Vec<usize> {
    let mut presences = presences.peekable();
    let mut positions = Vec::new();
    let mut covered_until = span.start;
    while covered_until < span.end {
        let adjoining = std::iter::from_fn(|| presences.next_if(|(interval, _)| interval.start <= covered_until));
        let Some((interval, calls)) = adjoining.min_by_key(|(interval, _)| Reverse(interval.end)) else { break };
        covered_until = interval.end;
        positions.extend(calls.into_iter().flatten());
    }
    positions
}

impl Lifecycles {
    /// Groups `calls` by value. Returns `None` if a value was inserted twice.
    pub(super) fn from_calls<O, R>(
        calls: &[Call<O, R>],
        effect_of: impl Fn(&Call<O, R>) -> Effect<'_>,
    ) -> Option<Lifecycles> {
        let mut lifecycles = Lifecycles::default();
        let mut value_indices: HashMap<&Value, usize> = HashMap::default();
        for (position, call) in calls.iter().enumerate() {
            let effect = effect_of(call);
            let (Effect::Insert(value) | Effect::Remove(value)) = effect else {
                let valueless_calls = if matches!(effect, Effect::Empty) {
                    &mut lifecycles.empty_removes
                } else {
                    &mut lifecycles.pending_removes
                };
                valueless_calls.push(position);
                continue;
            };
            let value_index = *value_indices.entry(value).or_insert(lifecycles.values.len());
            if value_index == lifecycles.values.len() {
                lifecycles.values.push(Lifecycle::default());
            }
            let lifecycle = &mut lifecycles.values[value_index];
            match effect {
                Effect::Insert(_) if lifecycle.insert.is_some() => return None,
                Effect::Insert(_) => lifecycle.insert = Some(position),
                _ if lifecycle.remove.is_some() => {
                    lifecycle.duplicate_remove = lifecycle.duplicate_remove.or(Some(position));
                }
                _ => lifecycle.remove = Some(position),
            }
        }
        Some(lifecycles)
    }

    /// Finds a value that was removed twice, removed without being inserted, or removed before it was inserted.
    /// `never_inserted_name` and `removed_early_name` are the anomaly names for the last two cases.
    pub(super) fn find_invalid_removal<O, R>(
        &self,
        calls: &[Call<O, R>],
        never_inserted_name: &'static str,
        removed_early_name: &'static str,
    ) -> Option<Decision> {
        self.values.iter().find_map(|lifecycle| {
            let remove = lifecycle.remove?;
            let Some(insert) = lifecycle.insert else {
                return Some(Decision::violation(never_inserted_name, [remove]));
            };
            if let Some(duplicate_remove) = lifecycle.duplicate_remove {
                return Some(Decision::violation("duplicated", [insert, remove, duplicate_remove]));
            }
            (calls[remove].ret < calls[insert].call).then(|| Decision::violation(removed_early_name, [insert, remove]))
        })
    }
}
