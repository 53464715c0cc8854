//! Pairs invocations with their completions in a single pass over the history.
//!
//! Fetching events dominates the run time, so this pass also extracts the data that later checks need from each event.

use super::near_linear::NONE;
use super::objects::ObjectIds;
use super::value_ids::{UNDECODED, ValueIds};
use crate::history::compact::to_u32;
use crate::history::{Events, NO_POSITION, OpenOperations, OperationScratch, PairingError, Span};
use crate::limits::Budget;
use crate::models::{RegisterStep, Specification};
use crate::{Kind, Operation, Value, Verdict};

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
    pub(crate) completed_at: u32,
    /// The ID of the value that the operation observed, or [`NONE`]. [`UNDECODED`] means that the operation must still
    /// be decoded.
    pub(crate) observed_id: u32,
    /// The ID of the value that the operation wrote, or [`NONE`].
    pub(crate) written_id: u32,
}

/// The number of events between two checks of the clock.
const TIME_CHECK_INTERVAL: usize = 1 << 14;

impl Pair {
    fn from_invocation(event_pos: u32) -> Pair {
        Pair { invoked_at: event_pos, completed_at: NO_POSITION, observed_id: UNDECODED, written_id: NONE }
    }

    pub(crate) fn span(self) -> Span {
        Span { invoked_at: self.invoked_at, completed_at: self.completed_at }
    }
}

/// The client operations that did not fail, in invocation order, with the IDs of their objects and values.
pub(crate) struct PairedHistory {
    pub(crate) pairs: Vec<Pair>,
    pub(crate) objects: ObjectIds,
    pub(crate) value_ids: ValueIds,
    /// Whether any operation failed.
    has_failures: bool,
}

/// Pairs the events of a history. Returns the verdict as an error if the events cannot be paired or the time limit
/// expires.
///
/// Objects are normally numbered in the same pass. A large history with several objects uses a second thread for
/// numbering, because lookups in the object table cause cache misses.
pub(crate) fn pair_events(
    events: &dyn Events,
    specification: &dyn PairingRules,
    budget: &Budget,
) -> Result<PairedHistory, Verdict> {
    /// The minimum number of events that justifies a second thread.
    const MIN_EVENTS_FOR_THREAD: usize = 1 << 16;
    let mut objects = ObjectIds::default();
    let mut paired_history = if events.event_count() < MIN_EVENTS_FOR_THREAD || has_one_object(events, specification) {
        collect_pairs(events, specification, budget, Some(&mut objects))?
    } else {
        std::thread::scope(|scope| {
            let numbering_thread = scope.spawn(|| number_objects(events, specification));
            let paired_history = collect_pairs(events, specification, budget, None);
            objects = numbering_thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
            paired_history
        })?
    };
    if paired_history.has_failures {
        objects.retain(|pair_index| paired_history.pairs[pair_index].invoked_at != NO_POSITION);
        paired_history.pairs.retain(|pair| pair.invoked_at != NO_POSITION);
    }
    Ok(PairedHistory { objects, ..paired_history })
}

/// Estimates from the first few invocations whether the history uses only one object.
fn has_one_object(events: &dyn Events, specification: &dyn PairingRules) -> bool {
    const SAMPLE_SIZE: usize = 64;
    let mut keys = invocations(events)
        .take(SAMPLE_SIZE)
        .map(|pair| specification.key(&pair.span().operation(events, &mut OperationScratch::default())).clone());
    let first_key = keys.next();
    keys.all(|key| Some(key) == first_key)
}

fn invocations(events: &dyn Events) -> impl Iterator<Item = Pair> {
    let is_invocation =
        |event_pos: &usize| events.process_and_kind(*event_pos).is_some_and(|(_, kind)| kind == Kind::Invoke);
    (0..events.event_count()).filter(is_invocation).map(|event_pos| Pair::from_invocation(to_u32(event_pos)))
}

/// Numbers the objects without pairing the events.
fn number_objects(events: &dyn Events, specification: &dyn PairingRules) -> ObjectIds {
    let (mut objects, mut scratch) = (ObjectIds::default(), OperationScratch::default());
    for (op_index, pair) in invocations(events).enumerate() {
        objects.add(specification.key(&pair.span().operation(events, &mut scratch)), op_index);
    }
    objects
}

/// Pairs the events, and numbers the objects if `objects` is given. Failed operations stay in the list, with
/// `invoked_at` set to [`NO_POSITION`].
fn collect_pairs(
    events: &dyn Events,
    specification: &dyn PairingRules,
    budget: &Budget,
    mut objects: Option<&mut ObjectIds>,
) -> Result<PairedHistory, Verdict> {
    let mut value_ids = ValueIds::new(&specification.register_initial(), events.event_count());
    let mut pairs: Vec<Pair> = Vec::with_capacity(events.event_count() / 2 + 1);
    let (mut open_operations, mut scratch) = (OpenOperations::default(), OperationScratch::default());
    let mut has_failures = false;
    for event_pos in 0..events.event_count() {
        if event_pos % TIME_CHECK_INTERVAL == 0 {
            budget.check_deadline()?;
        }
        let Some((process, kind)) = events.process_and_kind(event_pos) else { continue };
        let event_index = || events.index(event_pos);
        let slot = open_operations.slot(process);
        let position = to_u32(event_pos);
        if kind == Kind::Invoke {
            if *slot != NO_POSITION {
                let open_index = events.index(pairs[*slot as usize].invoked_at as usize);
                return Err(PairingError::TwoAtOnce { index: event_index(), process, open: open_index }.into());
            }
            *slot = to_u32(pairs.len());
            let pair = Pair::from_invocation(position);
            if let Some(objects) = &mut objects {
                objects.add(specification.key(&pair.span().operation(events, &mut scratch)), pairs.len());
            }
            pairs.push(pair);
            continue;
        }
        if *slot == NO_POSITION {
            return Err(PairingError::NotInvoked { index: event_index(), process }.into());
        }
        let pair = &mut pairs[std::mem::replace(slot, NO_POSITION) as usize];
        match kind {
            Kind::Ok => pair.completed_at = position,
            Kind::Fail => {
                pair.invoked_at = NO_POSITION;
                has_failures = true;
                continue;
            }
            Kind::Info | Kind::Invoke => {}
        }
        if let Some(access) = specification.register_step_of(&pair.span().operation(events, &mut scratch)) {
            (pair.observed_id, pair.written_id) =
                (value_ids.intern_optional(access.from), value_ids.intern_optional(access.to));
        }
    }
    Ok(PairedHistory { pairs, objects: ObjectIds::default(), value_ids, has_failures })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Value;
    use crate::history::notation::parse_history;
    use crate::limits::Limits;
    use crate::models::RegisterSpec;

    #[test]
    fn objects_have_the_same_numbers_in_either_pass() {
        let operation_lines = |n: u64| {
            let (process, key, kind) = (n % 3, n * n % 5, ["ok", "fail", "ok", "ok"][usize::try_from(n % 4).unwrap()]);
            format!("{process} invoke write k{key}={n}\n{process} {kind} write k{key}={n}\n~ info cut\n")
        };
        let history = parse_history(&(0..40).map(operation_lines).collect::<String>());
        let specification = RegisterSpec::new(Value::Nil);
        let mut single_pass_objects = ObjectIds::default();
        let budget = Budget::start(Limits::default());
        let paired =
            collect_pairs(&history, &specification, &budget, Some(&mut single_pass_objects)).expect("all are paired");
        assert!(paired.has_failures && !has_one_object(&history, &specification));
        assert_eq!(number_objects(&history, &specification), single_pass_objects);
    }
}
