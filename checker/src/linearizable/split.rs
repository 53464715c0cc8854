//! A history split into its independent objects (locality: Herlihy & Wing 1990, section 3.1), sixteen bytes an operation.

use super::index::small;
use super::number::Numbers;
use super::objects::Objects;
use super::pair::{Pair, Paired, pair};
use crate::history::{Events, Places};
use crate::limits::Budget;
use crate::models::Specification;
use crate::{Operation, Value, Verdict};

/// The operations of a history that did not fail, object by object.
pub(crate) struct Split<'h, E> {
    events: &'h E,
    pairs: Vec<Pair>,
    numbers: Numbers,
    keys: Vec<Value>,
    /// Where each key's pairs begin; one more than there are keys.
    starts: Vec<u32>,
}

/// The operations on one object, in the order of their invocations.
pub(crate) struct Part<'s, E> {
    events: &'s E,
    pub(crate) pairs: &'s [Pair],
    /// The values' numbers.
    pub(crate) numbers: &'s Numbers,
    pub(crate) key: &'s Value,
}

impl<E: Events> Part<'_, E> {
    /// Returns the operation whose invocation has this index.
    pub(crate) fn pair_of(&self, index: u64) -> Option<Pair> {
        let at = self.pairs.binary_search_by_key(&index, |pair| self.events.index(pair.invoked_at as usize));
        at.ok().map(|at| self.pairs[at])
    }

    /// One of its operations in full.
    pub(crate) fn see<'p>(&'p self, pair: Pair, places: &'p mut Places) -> Operation<'p> {
        pair.span().see(self.events, places)
    }
}

/// Bytes that it takes to pair and split so many events: their pairs twice while they are sorted, and their objects.
fn bytes(events: usize) -> usize {
    events / 2 * (2 * size_of::<Pair>() + size_of::<u32>())
}

impl<'h, E: Events> Split<'h, E> {
    /// Pairs and splits; the `Err` is the verdict if that fails.
    pub(crate) fn new<S: Specification>(
        events: &'h E,
        specification: &S,
        budget: &Budget,
    ) -> Result<Split<'h, E>, Verdict> {
        if let Some(cause) = budget.out_of_memory(bytes(events.count())) {
            return Err(Verdict::Unknown(cause));
        }
        let Paired { pairs, objects, numbers, .. } = pair(events, specification, budget)?;
        let Objects { mut keys, of_pair, .. } = objects;
        if of_pair.is_empty() {
            keys.truncate(pairs.len());
            let starts = if pairs.is_empty() { vec![0] } else { vec![0, small(pairs.len())] };
            return Ok(Split { events, pairs, numbers, keys, starts });
        }
        let mut starts = starts(&of_pair, keys.len());
        let pairs = sorted(&pairs, &of_pair, &starts);
        // an object of which everything failed has no operations
        let mut ends = starts.windows(2);
        keys.retain(|_| ends.next().is_some_and(|end| end[0] < end[1]));
        starts.dedup();
        Ok(Split { events, pairs, numbers, keys, starts })
    }

    /// How many objects there are.
    pub(crate) fn len(&self) -> usize {
        self.keys.len()
    }

    /// One object's operations; objects are in the order in which they first appear.
    pub(crate) fn part(&self, at: usize) -> Part<'_, E> {
        let pairs = &self.pairs[self.starts[at] as usize..self.starts[at + 1] as usize];
        Part { events: self.events, pairs, numbers: &self.numbers, key: &self.keys[at] }
    }
}

/// Where each object's pairs will begin, and the end.
fn starts(of_pair: &[u32], objects: usize) -> Vec<u32> {
    let mut starts = vec![0_u32; objects + 1];
    for &number in of_pair {
        starts[number as usize + 1] += 1;
    }
    for at in 1..starts.len() {
        starts[at] += starts[at - 1];
    }
    starts
}

/// The pairs object by object, by counting.
fn sorted(pairs: &[Pair], of_pair: &[u32], starts: &[u32]) -> Vec<Pair> {
    let mut free = starts.to_vec();
    let mut sorted = pairs.to_vec();
    for (&pair, &number) in pairs.iter().zip(of_pair) {
        let free = &mut free[number as usize];
        sorted[*free as usize] = pair;
        *free += 1;
    }
    sorted
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::drawing::draw;
    use crate::limits::Limits;
    use crate::models::RegisterSpec;

    #[test]
    fn an_object_of_which_everything_failed_is_no_part() {
        let alone = |key: i64, kind| format!("1 invoke write {key}=1\n1 {kind} write {key}=1\n");
        let history =
            draw(&[(1, "fail"), (2, "ok"), (1, "fail"), (3, "ok"), (2, "ok")].map(|(k, o)| alone(k, o)).concat());
        let split = Split::new(&history, &RegisterSpec::new(Value::Nil), &Budget::start(Limits::default()))
            .expect("all are paired");
        let parts: Vec<_> =
            (0..split.len()).map(|at| (split.part(at).key.clone(), split.part(at).pairs.len())).collect();
        assert_eq!(parts, [(2.into(), 2), (3.into(), 1)]);
    }
}
