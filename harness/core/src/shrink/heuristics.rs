//! Heuristic candidates that make all later runs cheap if they reproduce the failure.
//!
//! A candidate contains the operations in the evidence and a few nearby faults, and ends as soon as they have
//! completed.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use netsplit_nemesis::{Schedule, Step};

use super::Search;
use super::passes::{
    OpPosition, all_op_positions, evidence_op_positions, matching_evidence, pin_to_recorded_times, truncate_plan,
    without_operations,
};
use crate::plan::Plan;
use crate::simulate::SimulationError;

/// The maximum number of counterexamples to try. A later counterexample may be easier to reproduce than the first.
const MAX_COUNTEREXAMPLES: usize = 4;

/// The maximum number of faults to try with each counterexample, nearest first.
const MAX_NEAREST_FAULTS: usize = 4;

/// The time windows before the counterexample whose operations are tried together with it.
const LOOKBACK_WINDOWS_MS: [u64; 2] = [1000, 5000];

/// Tries only the operations in the evidence: with no faults, with each nearby fault, with pairs of nearby faults, and
/// with all faults. Then also tries adding the preceding operations.
pub(super) fn try_minimal_candidates(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let mut counterexamples: Vec<BTreeSet<OpPosition>> = matching_evidence(search)
        .take(MAX_COUNTEREXAMPLES)
        .map(|evidence| evidence_op_positions(search, evidence))
        .collect();
    // Nodes may fail to recover even if they receive no requests.
    counterexamples.extend(counterexamples.is_empty().then(BTreeSet::new));
    counterexamples.dedup();
    let pinned_plan = pin_to_recorded_times(search);
    let mut candidates = Vec::new();
    // Also try the unpinned form of a fault that waited for a sync or a message. A different event may trigger the
    // fault now and cause the same failure.
    let original_schedule = &search.plan().schedule;
    let mut add_candidate = |plan: &Plan, schedule: &[&Step]| {
        candidates.push(with_schedule(plan, schedule));
        let unpinned_steps: Vec<&Step> = original_schedule
            .iter()
            .filter(|step| schedule.iter().any(|pinned_step| pinned_step.id == step.id && pinned_step != step))
            .collect();
        if schedule.len() == 1 && !unpinned_steps.is_empty() {
            candidates.push(with_schedule(plan, &unpinned_steps));
        }
    };
    let plans: Vec<Plan> =
        counterexamples.iter().map(|counterexample| retain_operations(search, &pinned_plan, counterexample)).collect();
    let first_plan = &plans[0];
    add_candidate(first_plan, &[]);
    // Other operations on the same keys may have contributed to the failure.
    let same_key_plan = retain_operations(search, &pinned_plan, &ops_on_same_keys(&pinned_plan, &counterexamples[0]));
    add_candidate(&same_key_plan, &[]);
    add_candidate(&same_key_plan, &faults_by_distance(search, &same_key_plan));
    for plan in &plans {
        add_candidate(plan, &[]);
        faults_by_distance(search, plan)
            .into_iter()
            .take(MAX_NEAREST_FAULTS)
            .for_each(|step| add_candidate(plan, &[step]));
    }
    let nearby_faults = faults_by_distance(search, first_plan);
    for (index, fault) in nearby_faults.iter().take(MAX_NEAREST_FAULTS).enumerate() {
        nearby_faults[..index].iter().for_each(|other_fault| add_candidate(first_plan, &[other_fault, fault]));
    }
    add_candidate(first_plan, &nearby_faults);
    for lookback_ms in LOOKBACK_WINDOWS_MS {
        let plan = retain_operations(
            search,
            &pinned_plan,
            &ops_shortly_before(&pinned_plan, &counterexamples[0], lookback_ms),
        );
        add_candidate(&plan, &[]);
        faults_by_distance(search, &plan)
            .into_iter()
            .take(MAX_NEAREST_FAULTS)
            .for_each(|step| add_candidate(&plan, &[step]));
    }
    let workload = search.workload();
    let total_ops = all_op_positions(&pinned_plan).len();
    let smaller_plans = candidates.into_iter().filter(|plan| all_op_positions(plan).len() < total_ops);
    search.try_candidates(smaller_plans.map(|plan| truncate_plan(&plan, last_event_end_ms(&plan), workload)))?;
    Ok(())
}

/// Returns `plan` with only the operations in `retained_ops`.
pub fn retain_operations(search: &Search<'_>, plan: &Plan, retained_ops: &BTreeSet<OpPosition>) -> Plan {
    let removed_ops: Vec<OpPosition> =
        all_op_positions(plan).into_iter().filter(|position| !retained_ops.contains(position)).collect();
    without_operations(plan, &removed_ops, search.workload())
}

fn ops_on_same_keys(plan: &Plan, counterexample: &BTreeSet<OpPosition>) -> BTreeSet<OpPosition> {
    let key_of = |(client, index): &OpPosition| plan.scripts[*client][*index].op.key.as_deref();
    let keys: BTreeSet<Option<&str>> = counterexample.iter().map(key_of).collect();
    all_op_positions(plan).into_iter().filter(|position| keys.contains(&key_of(position))).collect()
}

fn ops_shortly_before(plan: &Plan, counterexample: &BTreeSet<OpPosition>, lookback_ms: u64) -> BTreeSet<OpPosition> {
    let start_ms_of = |(client, index): &OpPosition| plan.scripts[*client][*index].at_ms;
    let is_in_lookback_window = |position: &OpPosition| {
        counterexample.iter().any(|counterexample| {
            (start_ms_of(counterexample).saturating_sub(lookback_ms)..=start_ms_of(counterexample))
                .contains(&start_ms_of(position))
        })
    };
    all_op_positions(plan).into_iter().filter(is_in_lookback_window).collect()
}

/// Returns `plan` with only the faults in `schedule`.
pub fn with_schedule(plan: &Plan, schedule: &[&Step]) -> Plan {
    let mut schedule: Schedule = schedule.iter().map(|&step| step.clone()).collect();
    schedule.sort_by_key(|step| (step.at_ms, step.id));
    Plan { schedule, ..plan.clone() }
}

/// Returns the time by which every fault has healed and every operation has completed or timed out.
pub fn last_event_end_ms(plan: &Plan) -> u64 {
    let op_deadlines = plan.scripts.iter().flatten().map(|planned| planned.at_ms + plan.deadline_ms);
    let end_times = plan.schedule.iter().map(Step::ends_ms).chain(op_deadlines);
    end_times.max().unwrap_or(0).clamp(plan.start_ms + 1, plan.length_ms)
}

/// Returns the faults that had an effect, sorted by their distance in time from the nearest invocation in the plan.
pub fn faults_by_distance<'p>(search: &Search<'_>, plan: &'p Plan) -> Vec<&'p Step> {
    let invocation_times: Vec<u64> = plan.scripts.iter().flatten().map(|planned| planned.at_ms).collect();
    let effects = &search.trial.results.effects;
    let is_effective = |step: &&Step| effects.iter().any(|effect| effect.step == step.id && effect.is_effective());
    let mut faults: Vec<&Step> = plan.schedule.iter().filter(is_effective).collect();
    faults.sort_by_key(|step| {
        let distance_ms = |at_ms: &u64| step.at_ms.saturating_sub(*at_ms).max(at_ms.saturating_sub(step.ends_ms()));
        (invocation_times.iter().map(distance_ms).min(), Reverse(step.at_ms))
    });
    faults
}
