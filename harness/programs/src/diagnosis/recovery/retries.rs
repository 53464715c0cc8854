//! Selects the failed actions that netsplit sends again at the end of a run.
//!
//! A fault can break one object for good, for example by leaving its lock behind, while requests for other objects
//! succeed. Only a request with the same values shows that.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use netsplit_checker::{Event, History, Kind};
use netsplit_core::recording::action_record::{ActionRecord, PlannedAction, is_response};
use netsplit_workloads::{Op, PlannedOp, Script};

use super::contention::{RefusalKind, find_busy_refusals};

/// The maximum number of failed actions that a run sends again.
const MAX_RETRIED_ACTIONS: usize = 500;

/// A `{unique}` value that is larger than those of any plan, and has as many digits.
const FIRST_UNUSED_UNIQUE: u32 = 990_000_000;

/// An action that got no response after a fault had begun.
pub struct FailedAction<'p> {
    /// The index of the invocation.
    pub index: u64,
    /// The operation that failed.
    pub planned_op: &'p PlannedOp,
    /// The last operation of the same action that succeeded.
    pub acknowledged_op: &'p PlannedOp,
    object_state: ObjectState,
    busy_refusals: Arc<BTreeSet<RefusalKind>>,
}

/// What the other responses to an action show about the object on which it failed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ObjectState {
    /// The action got a success or a listed refusal afterward.
    Working,
    /// The action has no other response for this object, or names no object.
    Unknown,
    /// The action succeeded repeatedly and without exception, and never again after the failure.
    StoppedWorking,
    /// The action has not succeeded since, but the object's data may explain that.
    Doubtful,
}

/// The meaning of a refused retry that the config does not list.
pub enum RefusalMeaning {
    /// The refusal is an ordinary response.
    Expected,
    /// The refusal counts as a recovery, but that is a guess.
    ProbablyExpected,
    /// The refusal shows that the object is still broken.
    NotRecovered,
}

impl FailedAction<'_> {
    /// Interprets an unlisted refusal of this action while no other request is in progress.
    pub fn interpret_refusal(&self, record: &ActionRecord) -> RefusalMeaning {
        let is_busy = self.busy_refusals.contains(&RefusalKind::new(&self.planned_op.op.f, record));
        match self.object_state {
            ObjectState::StoppedWorking => RefusalMeaning::NotRecovered,
            ObjectState::Unknown | ObjectState::Doubtful if is_busy => RefusalMeaning::NotRecovered,
            ObjectState::Doubtful => RefusalMeaning::ProbablyExpected,
            ObjectState::Working | ObjectState::Unknown => RefusalMeaning::Expected,
        }
    }
}

/// An operation of the main phase, and its result.
pub(super) struct Completed<'p, 'h> {
    pub(super) index: u64,
    pub(super) planned_op: &'p PlannedOp,
    pub(super) completion: Event<'h>,
    /// Whether the config lists the response.
    is_listed: bool,
}

/// Returns the distinct failed actions, newest first. An action is skipped if it never succeeded, or if it also failed
/// before `first_fault`, because its failures then need no fault.
pub fn find_failed_actions<'p>(
    scripts: &'p [Script],
    history: &History,
    first_fault: Duration,
) -> Vec<FailedAction<'p>> {
    let operations = find_completed(scripts, history);
    let mut acknowledged_ops: BTreeMap<&str, &PlannedOp> = BTreeMap::new();
    let mut working_keys = BTreeSet::new();
    for Completed { planned_op, .. } in operations.iter().filter(|operation| operation.completion.kind == Kind::Ok) {
        acknowledged_ops.insert(&planned_op.op.f, planned_op);
        working_keys.insert(&planned_op.op.key);
    }

    let failures = || operations.iter().filter(|operation| !is_response(operation.completion));
    for failure in failures().filter(|failure| failure.completion.time < first_fault) {
        acknowledged_ops.remove(failure.planned_op.op.f.as_str());
    }

    let busy_refusals = Arc::new(find_busy_refusals(&operations));
    let mut seen_requests = BTreeSet::new();
    let failed_actions = failures().rev().filter_map(|&Completed { index, planned_op, is_listed, .. }| {
        let acknowledged_op = acknowledged_ops.get(planned_op.op.f.as_str())?;
        // An error that the config lists may be the intended response for an object that has never worked.
        if is_listed && !working_keys.contains(&planned_op.op.key) {
            return None;
        }
        let request = PlannedAction { number: 0, ..PlannedAction::from_op(&planned_op.op)? }.to_op("", None);
        let is_new = seen_requests.insert((&planned_op.op.f, &planned_op.node, request.args[0].to_string()));
        is_new.then(|| FailedAction {
            index,
            planned_op,
            acknowledged_op,
            object_state: find_object_state(&operations, index, &planned_op.op),
            busy_refusals: busy_refusals.clone(),
        })
    });
    failed_actions.take(MAX_RETRIED_ACTIONS).collect()
}

/// Returns the state of the object of `op`, which is the failed operation at `index`.
fn find_object_state(operations: &[Completed<'_, '_>], index: u64, op: &Op) -> ObjectState {
    let is_alike = |other: &&Completed<'_, '_>| other.planned_op.op.f == op.f && other.planned_op.op.key == op.key;
    let responses = operations.iter().filter(is_alike).filter(|other| is_response(other.completion));
    let (earlier, later): (Vec<_>, Vec<_>) = responses.partition(|other| other.index < index);
    let is_ok = |other: &&Completed<'_, '_>| other.completion.kind == Kind::Ok;
    let is_expected = |other: &&Completed<'_, '_>| is_ok(other) || other.is_listed;

    if op.key.is_none() || earlier.is_empty() && later.is_empty() {
        ObjectState::Unknown
    } else if later.iter().any(is_expected) {
        ObjectState::Working
    } else if earlier.len() >= 2 && earlier.iter().all(is_ok) {
        // One success may have changed the object's state for good, as paying an order does.
        ObjectState::StoppedWorking
    } else {
        ObjectState::Doubtful
    }
}

fn find_completed<'p, 'h>(scripts: &'p [Script], history: &'h History) -> Vec<Completed<'p, 'h>> {
    let with_number = |planned_op: &'p PlannedOp| Some((PlannedAction::from_op(&planned_op.op)?.number, planned_op));
    let planned_ops: BTreeMap<u32, &PlannedOp> = scripts.iter().flatten().filter_map(with_number).collect();
    let operations = history.operations().unwrap_or_default();
    let completed = operations.iter().filter_map(|operation| {
        let completion = operation.completion()?;
        let planned_op = planned_ops.get(&ActionRecord::from_event(operation.invocation())?.number)?;
        let is_listed = ActionRecord::from_event(completion).is_some_and(|record| record.listed);
        Some(Completed { index: operation.index(), planned_op, completion, is_listed })
    });
    completed.collect()
}

/// Returns `op` with its `{unique}` and `{uuid}` replaced wherever they occur. Each `serial` gives other values.
pub fn with_new_unique_values(op: &Op, serial: u32) -> Op {
    let Some(mut action) = PlannedAction::from_op(op) else { return op.clone() };
    let new_values = [
        ("unique", (FIRST_UNUSED_UNIQUE + serial).to_string()),
        ("uuid", format!("00000000-0000-4000-8000-{serial:012}")),
    ];

    let mut json = serde_json::to_string(&action.values).expect("the keys are strings");
    for (name, new_value) in new_values {
        if let Some(old_value) = action.values.get(name).and_then(|value| value.as_str()) {
            json = json.replace(old_value, &new_value);
        }
    }

    // A plan from a file can have any text as its unique value.
    action.values = serde_json::from_str(&json).unwrap_or(action.values);
    action.to_op(&op.f, op.key.clone())
}
