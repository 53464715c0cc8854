//! Shrinking passes for applications.
//!
//! Every attempt starts the whole application, so a small run costs almost as much as a large run. These passes
//! therefore go straight to the requests that the finding names, and they make all cosmetic changes in one attempt.

use std::collections::BTreeSet;

use netsplit_core::plan::{Plan, to_millis};
use netsplit_core::recording::action_record::ActionRecord;
use netsplit_core::shrink::heuristics::{faults_by_distance, retain_operations, with_schedule};
use netsplit_core::shrink::passes::{
    OpPosition, all_op_positions, earliest_evidence, evidence_op_positions, pin_to_recorded_times, truncate_plan,
};
use netsplit_core::shrink::times::shift_to_start;
use netsplit_core::shrink::{Search, actions};
use netsplit_core::simulate::SimulationError;
use netsplit_nemesis::Step;

use super::fault_alignment::{Milestone, align, distance_ms, find_milestones};
use crate::diagnosis::checks::find_violation;
use crate::diagnosis::records::checks::CheckKind;

/// The largest plan whose faults and operations are few enough to be removed one by one.
const MAX_SMALL_PLAN_FAULTS: usize = 4;
const MAX_SMALL_PLAN_OPS: usize = 16;

/// The number of operations before a violation that are suspected if the finding names no operation.
const SUSPECT_OP_COUNT: usize = 4;

/// The time for which the main phase continues after the time of the original violation.
const VIOLATION_MARGIN_MS: u64 = 1000;

/// The minimum length of an ID that is unlikely to appear in a message by coincidence.
const MIN_ID_BYTES: usize = 5;

/// Returns whether `plan` tests an application and has few faults and operations.
pub(super) fn is_small(plan: &Plan) -> bool {
    plan.settings().has_services
        && plan.schedule.len() <= MAX_SMALL_PLAN_FAULTS
        && plan.scripts.iter().map(Vec::len).sum::<usize>() <= MAX_SMALL_PLAN_OPS
}

/// Tries only the operations that the finding names: without faults, with the nearest fault, and with all faults. The
/// run without faults shows when these operations reach each service, which is used to align the faults.
pub(super) fn try_named_operations(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let (violation_ms, ids) = (violation_time_ms(search), counterexample_ids(search));
    let mut pinned_plan = pin_to_recorded_times(search);
    pinned_plan.schedule.retain(|step| violation_ms.is_none_or(|violation_ms| step.at_ms <= violation_ms));
    let suspects = suspect_operations(search, &pinned_plan, violation_ms);
    if suspects.len() == all_op_positions(&pinned_plan).len() {
        return Ok(());
    }
    let plan = without_idle_clients(retain_operations(search, &pinned_plan, &suspects));
    let with_faults = |steps: &[Step]| fit_length(with_schedule(&plan, &Vec::from_iter(steps)), violation_ms);
    let mut new_milestones = Vec::new();
    if !suspects.is_empty() {
        match search.oracle.probe(with_faults(&[]))? {
            Some((trial, true)) => {
                search.accept(trial);
                return Ok(());
            }
            Some((trial, false)) => new_milestones = find_milestones(&trial.recording, &ids),
            None => {}
        }
    }
    let old_milestones = find_milestones(&search.trial.recording, &ids);
    let aligned = |step: &Step| align(step, &old_milestones, &new_milestones, plan.start_ms);
    let schedules = [
        nearest_fault(search, &plan, &old_milestones).map(aligned).into_iter().collect(),
        plan.schedule.iter().map(aligned).collect(),
        plan.schedule.clone(),
    ];
    let mut candidates: Vec<Plan> =
        schedules.iter().filter(|steps| !steps.is_empty()).map(|steps| with_faults(steps)).collect();
    // If the failure needs other operations, it still needs none after the violation.
    let prefix_ms = violation_ms.map(|ms| ms + VIOLATION_MARGIN_MS).filter(|ms| *ms < pinned_plan.length_ms);
    candidates.extend(prefix_ms.map(|length_ms| truncate_plan(&pinned_plan, length_ms, search.workload())));
    search.try_candidates(candidates.into_iter()).map(drop)
}

/// Tries to remove the time before the first event, the clients without operations, and the final actions.
pub(super) fn tidy_up(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let mut plan = without_idle_clients(search.plan().clone());
    // The final actions start after the last check, so they cannot contribute to a broken rule.
    let is_broken_rule = earliest_evidence(search)
        .and_then(|evidence| find_violation(&search.trial.recording, &search.oracle.signature().checker, evidence))
        .is_some_and(|(record, _)| !record.is_assertion);
    if plan.runs_actions() && is_broken_rule {
        plan.clear_final_ops();
        actions::remove_unused_client_setups(&mut plan);
    }
    let current_plan = search.plan().clone();
    let candidates = vec![shift_to_start(search, &plan), plan].into_iter().filter(|plan| *plan != current_plan);
    search.try_candidates(candidates).map(drop)
}

/// Returns the time at which a rule or an assertion that must hold throughout the run was broken.
fn violation_time_ms(search: &Search<'_>) -> Option<u64> {
    let (record, violation) =
        find_violation(&search.trial.recording, &search.oracle.signature().checker, earliest_evidence(search)?)?;
    (record.kind != CheckKind::Eventually).then(|| to_millis(violation.at))
}

/// Returns the operations in the evidence, or else the last operations before the violation, together with the
/// operations whose responses they use.
fn suspect_operations(search: &Search<'_>, pinned_plan: &Plan, violation_ms: Option<u64>) -> BTreeSet<OpPosition> {
    let mut suspects = earliest_evidence(search).map_or_default(|evidence| evidence_op_positions(search, evidence));
    if let Some(violation_ms) = violation_ms.filter(|_| suspects.is_empty()) {
        let has_started = |(client, index): &OpPosition| pinned_plan.scripts[*client][*index].at_ms <= violation_ms;
        suspects = all_op_positions(pinned_plan).into_iter().rev().filter(has_started).take(SUSPECT_OP_COUNT).collect();
    }
    actions::add_providers(pinned_plan, &mut suspects);
    suspects
}

/// Returns the values by which the messages of the counterexample can be recognized.
fn counterexample_ids(search: &Search<'_>) -> Vec<String> {
    let Some(evidence) = earliest_evidence(search) else { return Vec::new() };
    let events = search.trial.recording.history.events();
    let invocations = events.filter(|event| evidence.operations.contains(&event.index));
    let action_ids = invocations.filter_map(|event| ActionRecord::from_event(event)?.id);
    action_ids.chain([evidence.key.clone()]).filter(|id| id.len() >= MIN_ID_BYTES).collect()
}

/// Returns the fault that had an effect and began closest to a step of the counterexample.
fn nearest_fault<'p>(search: &Search<'_>, plan: &'p Plan, milestones: &[Milestone]) -> Option<&'p Step> {
    faults_by_distance(search, plan).into_iter().min_by_key(|step| distance_ms(step, milestones))
}

/// Ends the main phase once the faults have healed, the operations have timed out, and the violation has occurred.
fn fit_length(mut plan: Plan, violation_ms: Option<u64>) -> Plan {
    let op_deadlines = plan.scripts.iter().flatten().map(|planned| planned.at_ms + plan.deadline_ms);
    let needed_ms = op_deadlines.chain(violation_ms.map(|ms| ms + VIOLATION_MARGIN_MS)).max().unwrap_or_default();
    // An aligned fault can end after the original main phase.
    let fault_ends = plan.schedule.iter().map(Step::ends_ms);
    plan.length_ms = fault_ends.fold(needed_ms.min(plan.length_ms), u64::max).max(plan.start_ms + 1);
    plan
}

/// Removes the scripts that have no operations. The clients that share the setup are kept, because fewer clients would
/// take longer for it.
fn without_idle_clients(mut plan: Plan) -> Plan {
    let mut spare_count = plan.scripts.len().saturating_sub(plan.setup.len().max(1));
    plan.scripts.retain(|script| {
        let is_removed = script.is_empty() && spare_count > 0;
        spare_count -= usize::from(is_removed);
        !is_removed
    });
    plan
}
