//! Splits a history into independent objects (locality: Herlihy & Wing 1990, section 3.1). Each operation takes 16
//! bytes.

use super::objects::ObjectIds;
use super::pair::{Pair, PairedHistory, PairingRules, collect_pairs};
use super::value_ids::ValueIds;
use crate::history::{NO_POSITION, Span, to_u32};
use crate::limits::Budget;
use crate::{History, Operation, Value, Verdict};

/// The operations of a history that did not fail, grouped by object.
pub(crate) struct SplitHistory<'h> {
    history: &'h History,
    pairs: Vec<Pair>,
    value_ids: ValueIds,
    keys: Vec<&'h Value>,
    /// The offset in `pairs` at which each key's operations start, followed by the total length.
    start_offsets: Vec<u32>,
}

/// The operations on one object, in invocation order.
pub(crate) struct ObjectHistory<'s> {
    history: &'s History,
    pub(crate) pairs: &'s [Pair],
    /// The global IDs of the values.
    pub(crate) value_ids: &'s ValueIds,
    pub(crate) key: &'s Value,
}

impl<'s> ObjectHistory<'s> {
    /// Returns the operations whose invocations have these event indices.
    pub(crate) fn find_operations(&self, indices: &[u64]) -> Vec<Operation<'s>> {
        let find = |index| self.pairs.binary_search_by_key(index, |pair| self.operation(*pair).index()).ok();
        indices.iter().filter_map(find).map(|position| self.operation(self.pairs[position])).collect()
    }

    /// Returns whether the order of some operations may depend on their process. See [`ties`](super::ties).
    pub(crate) fn may_have_ties(&self) -> bool {
        self.history.has_ties()
    }

    /// Returns the process that invokes an operation at `position`.
    pub(crate) fn process_at(&self, position: u32) -> u64 {
        Operation::new(self.history, Span { invoked_at: position, completed_at: NO_POSITION }).process()
    }

    /// Returns the full operation for `pair`.
    pub(crate) fn operation(&self, pair: Pair) -> Operation<'s> {
        Operation::new(self.history, pair.span())
    }
}

/// Returns the bytes needed to pair and split `event_count` events: two copies of the pairs during sorting, plus an
/// object ID per pair.
fn memory_bytes(event_count: usize) -> usize {
    event_count / 2 * (2 * size_of::<Pair>() + size_of::<u32>())
}

impl<'h> SplitHistory<'h> {
    /// Groups the operations by object. Returns the verdict as an error if the history is malformed or a
    /// limit is exceeded.
    pub(crate) fn new(
        history: &'h History,
        specification: &dyn PairingRules,
        budget: &Budget,
    ) -> Result<SplitHistory<'h>, Verdict> {
        budget.check_memory(memory_bytes(history.len()))?;
        let PairedHistory { pairs, objects, value_ids } = collect_pairs(history, specification, budget)?;
        let ObjectIds { mut keys, ids_by_pair, .. } = objects;
        if ids_by_pair.is_empty() {
            keys.truncate(pairs.len().min(1));
            let starts = if pairs.is_empty() { vec![0] } else { vec![0, to_u32(pairs.len())] };
            return Ok(SplitHistory { history, pairs, value_ids, keys, start_offsets: starts });
        }
        let mut starts = start_offsets(&ids_by_pair, keys.len());
        let pairs = sort_by_object(&pairs, &ids_by_pair, &starts);
        // Drop the objects whose operations all failed.
        let mut ranges = starts.windows(2);
        keys.retain(|_| ranges.next().is_some_and(|range| range[0] < range[1]));
        starts.dedup();
        Ok(SplitHistory { history, pairs, value_ids, keys, start_offsets: starts })
    }

    /// Returns the number of objects.
    pub(crate) fn len(&self) -> usize {
        self.keys.len()
    }

    /// Returns the operations on the object with index `index`. Objects are numbered in order of first appearance.
    pub(crate) fn object_history(&self, index: usize) -> ObjectHistory<'_> {
        let pairs = &self.pairs[self.start_offsets[index] as usize..self.start_offsets[index + 1] as usize];
        ObjectHistory { history: self.history, pairs, value_ids: &self.value_ids, key: self.keys[index] }
    }
}

/// Returns the offset at which each object's pairs start after sorting, followed by the total length.
fn start_offsets(ids_by_pair: &[u32], object_count: usize) -> Vec<u32> {
    let mut starts = vec![0_u32; object_count + 1];
    for &object_id in ids_by_pair {
        starts[object_id as usize + 1] += 1;
    }
    for index in 1..starts.len() {
        starts[index] += starts[index - 1];
    }
    starts
}

/// Groups the pairs by object with a counting sort.
fn sort_by_object(pairs: &[Pair], ids_by_pair: &[u32], starts: &[u32]) -> Vec<Pair> {
    let mut next_slot_by_object = starts.to_vec();
    let mut sorted_pairs = pairs.to_vec();
    for (&pair, &object_id) in pairs.iter().zip(ids_by_pair) {
        let next_slot = &mut next_slot_by_object[object_id as usize];
        sorted_pairs[*next_slot as usize] = pair;
        *next_slot += 1;
    }
    sorted_pairs
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::parse_history;
    use crate::limits::Limits;
    use crate::models::RegisterSpec;

    #[test]
    fn omits_an_object_whose_operations_all_failed() {
        let write_op = |key: i64, kind| format!("1 invoke write {key}=1\n1 {kind} write {key}=1\n");
        let history = parse_history(
            &[(1, "fail"), (2, "ok"), (1, "fail"), (3, "ok"), (2, "ok")].map(|(k, o)| write_op(k, o)).concat(),
        );
        let split = SplitHistory::new(&history, &RegisterSpec::new(Value::Nil), &Budget::start(Limits::default()))
            .expect("all are paired");
        let op_counts_by_key: Vec<_> = (0..split.len())
            .map(|index| (split.object_history(index).key.clone(), split.object_history(index).pairs.len()))
            .collect();
        assert_eq!(op_counts_by_key, [(2.into(), 2), (3.into(), 1)]);
    }
}
