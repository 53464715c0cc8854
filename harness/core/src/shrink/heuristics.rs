//! Guesses that make all later runs cheap if they reproduce the failure.
//!
//! A guess keeps only the keys of one counterexample, and ends after the violation. Most guesses also skip the time
//! before the counterexample, so they cost a small fraction of the original run.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use netsplit_checker::Evidence;
use netsplit_nemesis::{Schedule, Step};
use netsplit_workloads::Op;

use super::passes::{
    OpPosition, all_op_positions, evidence_op_positions, matching_evidence, merge_clients, pin_to_recorded_times,
    truncate_plan, without_final_reads, without_operations,
};
use super::times::shift_to_start;
use super::{READABLE_OPERATIONS, Search, Size};
use crate::exhaustive::placements::{FAMILIES, Placements};
use crate::plan::{Plan, to_millis};
use crate::simulate::SimulationError;

/// The maximum number of counterexamples to try. A later counterexample may be easier to reproduce than the first.
pub(super) const MAX_COUNTEREXAMPLES: usize = 3;

/// The maximum number of faults to try with each counterexample, nearest first.
const MAX_NEAREST_FAULTS: usize = 3;

/// The time that a guess allows for a request which is faster or slower than in the recorded run.
const MARGIN_MS: u64 = 100;

/// The most placements that one counterexample gets.
const MAX_PLACEMENTS: usize = 12;

/// The length of a placed fault, in request timeouts. It must outlast a failover.
const TIMEOUTS_PER_PLACEMENT: u64 = 3;

/// The plans that remain of a run if only one counterexample matters. Each has the operations that create its keys.
struct Focus {
    /// The operations of the counterexample.
    named: Plan,
    /// The operations on the counterexample's keys, up to its end.
    on_keys: Plan,
}

impl Focus {
    /// Returns the shortest counterexamples, and the earliest of those with equal lengths.
    fn list(search: &Search<'_>) -> Vec<Focus> {
        let mut counterexamples: Vec<&Evidence> = matching_evidence(search).collect();
        counterexamples.sort_by_key(|evidence| (evidence.operations.len(), evidence.operations.iter().max()));

        // Nodes may fail to recover even if they receive no requests.
        let no_operations = Evidence::default();
        counterexamples.extend(counterexamples.is_empty().then_some(&no_operations));
        counterexamples.into_iter().take(MAX_COUNTEREXAMPLES).map(|evidence| Focus::new(search, evidence)).collect()
    }

    fn new(search: &Search<'_>, evidence: &Evidence) -> Focus {
        let mut operations = search.trial.recording.history.operations().unwrap_or_default();
        operations.retain(|operation| evidence.operations.contains(&operation.index()));
        let has_key = |op: &Op| operations.iter().any(|operation| *operation.key() == op.key_value());

        let mut plan = pin_to_recorded_times(search);
        let end_times =
            operations.iter().map(|operation| operation.completion().unwrap_or(operation.invocation()).time);
        if let Some(end_ms) = end_times.max().map(to_millis).filter(|ms| *ms < plan.settled_ms()) {
            plan = truncate_plan(&plan, plan.length_ms.min(end_ms + MARGIN_MS), search.workload());
            plan = without_final_reads(search, plan);
        } else if !operations.is_empty() {
            plan.retain_final_ops(has_key);
        }

        let planned = |(client, index): &OpPosition| &plan.scripts[*client][*index];
        let evidence_ops = evidence_op_positions(search, evidence);
        let mut ops = all_op_positions(&plan);
        let last_op = ops.iter().rfind(|position| evidence_ops.contains(position));
        let last_ms = last_op.map_or(0, |position| planned(position).at_ms);
        ops.retain(|position| planned(position).at_ms <= last_ms);

        let mut created_keys = BTreeSet::new();
        let mut creations = ops.clone();
        creations.retain(|position| {
            let op = &planned(position).op;
            has_key(op) && ["claim", "create"].contains(&op.f.as_str()) && created_keys.insert(&op.key)
        });
        let retain = |max_count: usize, is_kept: &dyn Fn(&OpPosition) -> bool| {
            let kept_ops = ops.iter().rev().filter(|position| is_kept(position)).take(max_count);
            retain_operations(search, &plan, &kept_ops.chain(&creations).copied().collect())
        };
        // A long counterexample lists many similar writes, such as increments, of which the last is usually enough.
        let named_count = if evidence_ops.len() > READABLE_OPERATIONS { 2 } else { usize::MAX };
        let named = retain(named_count, &|position| evidence_ops.contains(position));

        // Without earlier requests, an operation must first connect, and could then overlap the next operation.
        let is_sequential = operations.is_sorted_by(|a, b| a.completion().is_some_and(|end| end.index < b.index()));
        Focus {
            named: if is_sequential {
                merge_clients(&named, &(1..named.scripts.len()).collect::<Vec<_>>())
            } else {
                named
            },
            on_keys: retain(usize::MAX, &|position| has_key(&planned(position).op)),
        }
    }
}

/// Tries only the operations of each of the first `count` counterexamples: without faults, with each nearby fault, and
/// with all nearby faults.
pub(super) fn try_counterexamples(search: &mut Search<'_>, count: usize) -> Result<(), SimulationError> {
    let focuses = Focus::list(search);

    // A fault may only have widened a race, which requests in quick succession reach without it.
    let mut race = with_schedule(&focuses[0].named, &[]);
    let first_ms = race.op_starts_ms().min().unwrap_or(0);
    race.scripts.iter_mut().flatten().for_each(|planned| planned.at_ms = first_ms);

    let mut candidates = vec![race];
    for Focus { named, .. } in focuses.iter().take(count) {
        let faults = nearby_faults(search, named);
        let schedules = [&[][..]].into_iter().chain(faults.chunks(1)).chain([&faults[..]]);
        candidates.extend(schedules.map(|schedule| with_schedule(named, schedule)));
    }
    accept_first_smaller(search, candidates.iter().map(|plan| shift_to_start(search, plan)).collect()).map(drop)
}

/// Keeps only the keys of a counterexample, and cuts everything after the violation.
///
/// The original times keep the leader, and the phase of periodic timers.
pub(super) fn keep_keys(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let mut candidates = Vec::new();
    for Focus { named, on_keys } in Focus::list(search) {
        let faults = nearby_faults(search, &named);
        candidates.push(with_schedule(&on_keys, &faults));
        candidates.push(on_keys);
    }
    accept_first_smaller(search, candidates).map(drop)
}

fn nearby_faults<'p>(search: &Search<'_>, plan: &'p Plan) -> Vec<&'p Step> {
    faults_by_distance(search, plan).into_iter().take(MAX_NEAREST_FAULTS).collect()
}

/// Tries a counterexample with each placement of the [exhaustive search](crate::exhaustive), if the plan has more than
/// `max_operations`. One fault in the right place often replaces several random faults and the requests between them.
pub(super) fn try_placements(search: &mut Search<'_>, max_operations: usize) -> Result<(), SimulationError> {
    if Size::from_plan(search.plan()).operations <= max_operations {
        return Ok(());
    }

    // Another family could cause the same anomaly through another bug.
    let mut families = search.trial.case.families_in_plan();
    families.retain(|family| FAMILIES.contains(family));
    let plan = shift_to_start(search, &with_schedule(&Focus::list(search)[0].named, &[]));

    // The fault starts with the last write or right after it.
    let writes = plan.scripts.iter().flatten().filter(|planned| planned.op.f != "read");
    let Some(write_ms) = writes.map(|planned| planned.at_ms).max() else { return Ok(()) };
    let lasts_ms = TIMEOUTS_PER_PLACEMENT * plan.deadline_ms;

    let mut candidates = Vec::new();
    for fault in Placements::new(&search.trial.case, &families).faults.into_iter().take(MAX_PLACEMENTS) {
        for at_ms in [write_ms, write_ms + MARGIN_MS] {
            let step = Step { id: 0, at_ms, lasts_ms, mid_sync: false, fault: fault.clone() };
            candidates.push(Plan { length_ms: plan.length_ms.max(step.ends_ms()), ..with_schedule(&plan, &[&step]) });
        }
    }
    accept_first_smaller(search, candidates).map(drop)
}

/// Accepts the first candidate that is smaller than the current plan and reproduces the failure. Returns its index
/// among the smaller candidates.
pub fn accept_first_smaller(search: &mut Search<'_>, candidates: Vec<Plan>) -> Result<Option<usize>, SimulationError> {
    let event_count = |plan: &Plan| plan.schedule.len() + plan.scripted_op_count();
    let (workload, current_size) = (search.workload(), event_count(search.plan()));
    let truncated_plans = candidates.into_iter().map(|plan| truncate_plan(&plan, last_event_end_ms(&plan), workload));
    search.try_candidates(truncated_plans.filter(|plan| event_count(plan) < current_size))
}

/// Returns `plan` with only the operations in `retained_ops`.
pub fn retain_operations(search: &Search<'_>, plan: &Plan, retained_ops: &BTreeSet<OpPosition>) -> Plan {
    let mut removed_ops = all_op_positions(plan);
    removed_ops.retain(|position| !retained_ops.contains(position));
    without_operations(plan, &removed_ops, search.workload())
}

/// Returns `plan` with only the faults in `schedule`.
pub fn with_schedule(plan: &Plan, schedule: &[&Step]) -> Plan {
    let mut schedule: Schedule = schedule.iter().map(|&step| step.clone()).collect();
    schedule.sort_by_key(|step| (step.at_ms, step.id));
    Plan { schedule, ..plan.clone() }
}

/// Returns the time by which every fault has healed and every operation has completed or timed out.
pub fn last_event_end_ms(plan: &Plan) -> u64 {
    let op_deadlines = plan.op_starts_ms().map(|at_ms| at_ms + plan.deadline_ms);
    let end_times = plan.schedule.iter().map(Step::ends_ms).chain(op_deadlines);
    end_times.max().unwrap_or(0).clamp(plan.start_ms + 1, plan.length_ms)
}

/// Returns the faults that had an effect, sorted by their distance in time from the nearest invocation in the plan.
pub fn faults_by_distance<'p>(search: &Search<'_>, plan: &'p Plan) -> Vec<&'p Step> {
    let effects = &search.trial.results.effects;
    let is_effective = |step: &&Step| effects.iter().any(|effect| effect.step == step.id && effect.is_effective());
    let mut faults: Vec<&Step> = plan.schedule.iter().filter(is_effective).collect();
    faults.sort_by_key(|step| {
        let distance_ms = |at_ms: u64| step.at_ms.saturating_sub(at_ms).max(at_ms.saturating_sub(step.ends_ms()));
        (plan.op_starts_ms().map(distance_ms).min(), Reverse(step.at_ms))
    });
    faults
}
