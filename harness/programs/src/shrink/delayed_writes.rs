//! Shrinks failures in which a fault delays a write, and the delayed write overwrites later acknowledged writes.
//!
//! The counterexample does not include the delayed write. That write coincides with the fault only because other
//! operations made it wait. This pass therefore issues copies of the write at many times before the fault, all in one
//! run, each on a separate key.

use std::time::Duration;

use netsplit_checker::{Operation, Outcome};
use netsplit_core::plan::{Plan, to_millis};
use netsplit_core::shrink::Search;
use netsplit_core::shrink::heuristics::last_event_end_ms;
use netsplit_core::shrink::passes::{
    all_op_positions, earliest_evidence, invoked_op_positions, pin_to_recorded_times, truncate_plan,
};
use netsplit_core::simulate::SimulationError;
use netsplit_nemesis::{Fault, Step};
use netsplit_workloads::{PlannedOp, Script};

use super::neighborhood;

/// The number of copies of the delayed write. Each copy has a different start time.
const COPY_COUNT: u64 = 12;

/// The number of later writes to keep. Overwriting a single write may not change a count.
const MAX_LATER_WRITES: usize = 2;

/// This pass skips counterexamples with at most this many operations.
const MAX_SMALL_COUNTEREXAMPLE_OPS: usize = 4;

/// Tries the slowest write on the counterexample's key that was in flight when a fault began. The candidate also
/// contains that fault and the last writes that were acknowledged during the fault.
///
/// The fault is first tried at half its duration, because a server may drop a request whose client has timed out.
pub(super) fn try_delayed_writes(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let op_count = all_op_positions(search.plan()).len();
    let candidates: Vec<Plan> =
        [2, 1].into_iter().filter_map(|duration_divisor| plan_with_copies(search, duration_divisor)).collect();
    if search.try_candidates(candidates.into_iter().filter(|plan| all_op_positions(plan).len() < op_count))?.is_some() {
        neighborhood::try_nearest_operations(search)?;
    }
    Ok(())
}

/// A planned write and its recorded outcome.
struct RecordedWrite<'p> {
    planned_op: &'p PlannedOp,
    completed_at_ms: u64,
    is_acknowledged: bool,
}

/// Builds a plan with copies of the delayed write, in which the fault's duration is divided by `duration_divisor`.
fn plan_with_copies(search: &Search<'_>, duration_divisor: u64) -> Option<Plan> {
    let evidence =
        earliest_evidence(search).filter(|evidence| evidence.operations.len() > MAX_SMALL_COUNTEREXAMPLE_OPS)?;
    let (plan, op_positions, workload) =
        (pin_to_recorded_times(search), invoked_op_positions(&search.trial), search.workload());
    let planned = |index: &u64| op_positions.get(index).map(|(client, op_index)| &plan.scripts[*client][*op_index]);
    let key = evidence.operations.iter().find_map(planned)?.op.key.as_ref()?;
    let to_recorded_write = |operation: &Operation<'_>| {
        let planned_op = planned(&operation.index())
            .filter(|write| write.op.key.as_ref() == Some(key) && !(workload.pure)(&write.op))?;
        let end_time = operation.completion().map_or(Duration::MAX, |event| event.time);
        let outcome = operation.outcome();
        let is_acknowledged = matches!(outcome, Outcome::Ok(_));
        (!matches!(outcome, Outcome::Fail)).then_some(RecordedWrite {
            planned_op,
            completed_at_ms: to_millis(end_time),
            is_acknowledged,
        })
    };
    let writes: Vec<RecordedWrite<'_>> =
        search.trial.recording.history.operations().ok()?.iter().filter_map(to_recorded_write).collect();
    let (delayed_write, fault) = find_slowest_write(&writes, &plan.schedule)?;
    let fault = Step { lasts_ms: fault.lasts_ms / duration_divisor, ..fault.clone() };
    let is_acked_during_fault = |write: &&RecordedWrite<'_>| {
        write.is_acknowledged && write.planned_op.at_ms > fault.at_ms && write.completed_at_ms < fault.ends_ms()
    };
    let later_writes: Vec<&RecordedWrite<'_>> =
        writes.iter().rev().filter(is_acked_during_fault).take(MAX_LATER_WRITES).collect();
    later_writes.first()?;
    let mut scripts: Vec<Script> = Vec::new();
    for copy_number in 1..=COPY_COUNT {
        let early_write = PlannedOp {
            at_ms: fault.at_ms - (fault.at_ms - delayed_write.at_ms) * copy_number / COPY_COUNT,
            ..delayed_write.clone()
        };
        for mut planned in
            later_writes.iter().map(|recorded_write| recorded_write.planned_op.clone()).chain([early_write])
        {
            planned.op.key = Some(format!("{key}c{copy_number}"));
            scripts.push(vec![planned]);
        }
    }
    let (setup, finale) = ((workload.setup)(&scripts), (workload.finale)(&scripts));
    let candidate = Plan { scripts, setup, finale, schedule: vec![fault], ..plan.clone() };
    Some(truncate_plan(&candidate, last_event_end_ms(&candidate), workload))
}

/// Returns the slowest write that was in flight when a fault began, and the last fault that began during that write.
fn find_slowest_write<'p>(writes: &[RecordedWrite<'p>], schedule: &'p [Step]) -> Option<(&'p PlannedOp, &'p Step)> {
    let interrupted_writes = writes.iter().filter_map(|write| {
        let begins_during_write = |step: &&Step| {
            !matches!(step.fault, Fault::Interleave { .. })
                && (write.planned_op.at_ms..write.completed_at_ms).contains(&step.at_ms)
        };
        Some((write, schedule.iter().rfind(begins_during_write)?))
    });
    interrupted_writes
        .max_by_key(|(write, _)| write.completed_at_ms - write.planned_op.at_ms)
        .map(|(write, step)| (write.planned_op, step))
}
