//! Lists the operations that may have taken effect, in a single pass over the history.
//!
//! Fetching events dominates the run time, so this pass also extracts the data that later checks need from each event.

use super::near_linear::NONE;
use super::objects::ObjectIds;
use super::value_ids::{UNDECODED, ValueIds};
use crate::history::{NO_POSITION, Span};
use crate::limits::Budget;
use crate::models::{RegisterStep, Specification};
use crate::{History, Operation, Outcome, Value, Verdict};

/// The methods of a [`Specification`] that do not involve its model. Through this trait, all models share one compiled
/// copy of the pairing code.
pub(crate) trait PairingRules: Sync {
    fn key<'h>(&self, operation: &Operation<'h>) -> &'h Value;
    fn register_step_of<'h>(&self, operation: &Operation<'h>) -> Option<RegisterStep<'h>>;
    fn register_initial(&self) -> Value;
}

impl<S: Specification> PairingRules for S {
    fn key<'h>(&self, operation: &Operation<'h>) -> &'h Value {
        Specification::key(self, operation)
    }

    fn register_step_of<'h>(&self, operation: &Operation<'h>) -> Option<RegisterStep<'h>> {
        Specification::register_step_of(self, operation)
    }

    fn register_initial(&self) -> Value {
        Specification::register_initial(self)
    }
}

/// The positions of an operation's invocation and completion, and the register values that the operation accessed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Pair {
    pub(crate) invoked_at: u32,
    /// The position of the completion if the outcome is `ok`, and otherwise [`NO_POSITION`].
    pub(crate) completed_at: u32,
    /// The ID of the value that the operation observed, or [`NONE`]. [`UNDECODED`] means that the operation must still
    /// be decoded.
    pub(crate) observed_id: u32,
    /// The ID of the value that the operation wrote, or [`NONE`].
    pub(crate) written_id: u32,
}

/// The number of operations between two checks of the clock.
const TIME_CHECK_INTERVAL: usize = 1 << 13;

impl Pair {
    pub(crate) fn span(self) -> Span {
        Span { invoked_at: self.invoked_at, completed_at: self.completed_at }
    }
}

/// The client operations that did not fail, in invocation order, with the IDs of their objects and values.
pub(crate) struct PairedHistory<'h> {
    pub(crate) pairs: Vec<Pair>,
    pub(crate) objects: ObjectIds<'h>,
    pub(crate) value_ids: ValueIds,
}

/// Lists the operations of a history. Returns the verdict as an error if the events cannot be paired or the time limit
/// expires.
pub(crate) fn collect_pairs<'h>(
    history: &'h History,
    specification: &dyn PairingRules,
    budget: &Budget,
) -> Result<PairedHistory<'h>, Verdict> {
    let mut pairs = Vec::with_capacity(history.len() / 2 + 1);
    let mut objects = ObjectIds::default();
    let mut value_ids = ValueIds::new(&specification.register_initial(), history.len());

    for (number, operation) in history.iter_operations()?.enumerate() {
        if number % TIME_CHECK_INTERVAL == 0 {
            budget.check_deadline()?;
        }

        // A failed operation counts too, because objects are numbered in the order of their first invocation.
        let object_id = objects.intern(specification.key(&operation));
        let Span { invoked_at, completed_at } = operation.span();
        let completed_at = match operation.outcome() {
            Outcome::Ok(_) => completed_at,
            Outcome::Info => NO_POSITION,
            Outcome::Fail => continue,
        };

        let mut pair = Pair { invoked_at, completed_at, observed_id: UNDECODED, written_id: NONE };
        if let Some(access) = specification.register_step_of(&operation) {
            pair.observed_id = value_ids.intern_optional(access.from);
            pair.written_id = value_ids.intern_optional(access.to);
        }
        objects.assign(pairs.len(), object_id);
        pairs.push(pair);
    }
    Ok(PairedHistory { pairs, objects, value_ids })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::parse_history;
    use crate::limits::Limits;
    use crate::models::RegisterSpec;

    #[test]
    fn objects_are_numbered_by_their_first_invocation() {
        let write = |(key, kind)| format!("1 invoke write {key}=1\n1 {kind} write {key}=1\n~ info cut\n");
        let history = parse_history(&[("a", "fail"), ("b", "ok"), ("a", "ok"), ("b", "info")].map(write).concat());
        let budget = Budget::start(Limits::default());

        let objects = collect_pairs(&history, &RegisterSpec::new(Value::Nil), &budget).unwrap().objects;
        assert_eq!(objects.keys, [&Value::text("a"), &Value::text("b")]);
        assert_eq!(objects.ids_by_pair, [1, 0, 1]);
    }
}
