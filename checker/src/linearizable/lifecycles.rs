//! The way of every value through a queue or a stack, where each goes in once: what the engines of both begin with.

use hashbrown::HashMap;

use super::{Call, Decision};
use crate::Value;
use crate::hash::BuildWordHasher;

/// What a call did to the values in the object.
pub(super) enum Effect<'a> {
    /// This value was to go in.
    Insert(&'a Value),
    /// This one came out.
    Remove(&'a Value),
    /// Nothing was there.
    Empty,
    /// Whatever came out, if anything did, nobody knows.
    PendingRemove,
}

/// A value's way, by the positions of its calls.
#[derive(Clone, Copy, Default)]
pub(super) struct Lifecycle {
    /// The call that puts it in.
    pub(super) insert: Option<usize>,
    /// The call that takes it out.
    pub(super) remove: Option<usize>,
    /// The second one that does.
    duplicate_remove: Option<usize>,
}

/// What all calls did.
#[derive(Default)]
pub(super) struct Lifecycles {
    /// The way of each value, in the order of their first calls.
    pub(super) values: Vec<Lifecycle>,
    /// The calls that found nothing.
    pub(super) empty_removes: Vec<usize>,
    /// The calls that may have taken anything.
    pub(super) pending_removes: Vec<usize>,
}

impl Lifecycles {
    /// `None` if some value was put in twice.
    pub(super) fn from_calls<O, R>(
        calls: &[Call<O, R>],
        effect_of: impl Fn(&Call<O, R>) -> Effect<'_>,
    ) -> Option<Lifecycles> {
        let mut lifecycles = Lifecycles::default();
        let mut value_indices: HashMap<&Value, usize, BuildWordHasher> = HashMap::default();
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
                    lifecycle.duplicate_remove = lifecycle.duplicate_remove.or(Some(position))
                }
                _ => lifecycle.remove = Some(position),
            }
        }
        Some(lifecycles)
    }

    /// A value that came out without or before going in, or twice; the anomalies are called `never_inserted_name` and
    /// `removed_early_name`.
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
