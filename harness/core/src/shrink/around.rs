//! Shrinking where each run takes seconds, so that there are a few dozen. A candidate costs as much as is left in it: the smallest come
//! first, the witness alone, and then more and more of what is nearest to it.

use std::collections::BTreeSet;

use netsplit_nemesis::{Fault, Step};
use netsplit_workloads::{Op, Planned};

use super::ddmin::ddmin;
use super::guesses::{end_ms, faults_by_distance, retain_operations, with_schedule};
use super::passes::{
    OpPosition, all_op_positions, earliest_evidence, evidence_op_positions, pin_to_recorded_times, truncate_plan,
    without_operations,
};
use super::times::shift_earlier;
use super::{Search, nodes, together};
use crate::plan::Plan;
use crate::simulate::redis_kind::NoRedis;

/// So many other operations are tried with those of the witness.
const EXTRA_OP_COUNTS: [usize; 5] = [0, 2, 12, 50, 200];

/// So many faults in a row are tried alone, and so many such rows. The budget is looked at after so many tries.
const FAULT_WINDOW_SIZE: usize = 3;
const MAX_FAULT_WINDOWS: usize = 3;
const CANDIDATES_PER_BUDGET_CHECK: usize = 2;

/// A load is thinned to one in so many writes.
const THINNING_FACTOR: usize = 3;

/// Servers take so many connections by default.
const MAX_CLIENTS: usize = 60;

/// What is left begins up to so long after the start.
const MAX_LEAD_MS: u64 = 1000;

/// Few faults or none, with few operations, at the start of a short run.
pub(super) fn try_short_runs(search: &mut Search<'_>) -> Result<(), NoRedis> {
    let neighborhood = Neighborhood::new(search);
    let (minimal_plan, small_plan) =
        (neighborhood.build_plan(search, 0), neighborhood.build_plan(search, EXTRA_OP_COUNTS[2]));
    let mut schedules: Vec<Vec<&Step>> =
        suspect_faults(search, &minimal_plan).into_iter().map(|step| vec![step]).collect();
    // What is still wrong at the end of a run is seldom so without a fault.
    schedules.insert(if minimal_plan.finale.is_empty() { 0 } else { schedules.len() }, Vec::new());
    let candidates =
        schedules.iter().map(|schedule| shift_to_start(search, &with_schedule(&small_plan, schedule))).collect();
    accept_first_smaller(search, candidates).map(drop)
}

/// The faults that most likely do it alone: the nearest to the witness, and the widest and longest since it began.
fn suspect_faults<'p>(search: &Search<'_>, minimal_plan: &'p Plan) -> Vec<&'p Step> {
    let mut nearby_faults = faults_by_distance(search, minimal_plan);
    nearby_faults.retain(|step| !matches!(step.fault, Fault::Interleave { .. }));
    let first_ms = minimal_plan.scripts.iter().flatten().map(|planned| planned.at_ms).min().unwrap_or(0);
    let later_faults = nearby_faults.iter().filter(|step| step.ends_ms() >= first_ms);
    let largest_fault = later_faults.max_by_key(|step| (step.fault.targets().len().max(1), step.lasts_ms));
    nearby_faults.first().into_iter().chain(largest_fault).copied().collect()
}

/// Nothing after the last operation of the witness but the final reads: what these show was most likely wrong by then.
pub(super) fn try_prefix(search: &mut Search<'_>) -> Result<(), NoRedis> {
    let Neighborhood { pinned_plan: pinned, counterexample: witness, .. } = Neighborhood::new(search);
    let Some(last_ms) = witness.iter().map(|(client, index)| pinned.scripts[*client][*index].at_ms).max() else {
        return Ok(());
    };
    let mut plan = pinned.clone();
    plan.schedule.retain(|step| step.at_ms <= last_ms + pinned.deadline_ms);
    let ends_ms = plan.schedule.iter().map(Step::ends_ms).fold(last_ms + pinned.deadline_ms, u64::max);
    if plan.schedule.len() < search.plan().schedule.len() {
        accept_first_smaller(search, vec![truncate_plan(&plan, ends_ms.min(plan.length_ms), search.workload())])?;
    }
    Ok(())
}

/// A few faults in a row, the last ones first, with the load of their time. To leave out earlier faults changes who wins later elections, so that
/// each is tried with the nodes in one another's places, too.
pub(super) fn try_fault_windows(search: &mut Search<'_>) -> Result<(), NoRedis> {
    if search.plan().schedule.len() <= FAULT_WINDOW_SIZE {
        return Ok(());
    }
    let Neighborhood { pinned_plan: pinned, counterexample: witness, other_ops: others } = Neighborhood::new(search);
    let schedule = together::merge_all_groups(&pinned.schedule);
    let windows = schedule.windows(FAULT_WINDOW_SIZE.min(schedule.len()).max(1)).rev().take(MAX_FAULT_WINDOWS);
    let plans = windows.map(|window| {
        let ends_ms = window.iter().map(Step::ends_ms).max().unwrap_or(0);
        let is_during_window =
            |(client, index): &&OpPosition| (window[0].at_ms..ends_ms).contains(&pinned.scripts[*client][*index].at_ms);
        let load =
            witness.iter().chain(others.iter().filter(is_during_window).take(EXTRA_OP_COUNTS[4])).copied().collect();
        shift_to_start(
            search,
            &with_schedule(&retain_operations(search, &pinned, &load), &window.iter().collect::<Vec<_>>()),
        )
    });
    let plans: Vec<Plan> = plans.collect();
    let permutations = nodes::node_permutations(&pinned.nodes);
    for plan in &plans {
        for permutations in permutations.chunks(CANDIDATES_PER_BUDGET_CHECK) {
            // It is a gamble: the rest of the budget is for what surely helps.
            if search.oracle.is_half_spent()
                || accept_first_smaller(
                    search,
                    permutations.iter().map(|permutation| nodes::permute_nodes(plan, permutation)).collect(),
                )?
                .is_some()
            {
                return Ok(());
            }
        }
    }
    Ok(())
}

/// Leaves out other operations than those of the witness, in chunks that halve.
pub(super) fn remove_other_operations(search: &mut Search<'_>) -> Result<(), NoRedis> {
    let counterexample =
        earliest_evidence(search).map(|evidence| evidence_op_positions(search, evidence)).unwrap_or_default();
    let required_ops: Vec<Planned> =
        counterexample.iter().map(|(client, index)| search.plan().scripts[*client][*index].clone()).collect();
    let removable_ops = |plan: &Plan| -> Vec<OpPosition> {
        all_op_positions(plan)
            .into_iter()
            .filter(|(client, index)| !required_ops.contains(&plan.scripts[*client][*index]))
            .collect()
    };
    let workload = search.workload();
    ddmin(search, removable_ops, |plan, removed_ops| without_operations(plan, removed_ops, workload))
}

/// The witness with ever more operations, all at their times: who leads then is most likely who did.
pub(super) fn try_nearest_operations(search: &mut Search<'_>) -> Result<(), NoRedis> {
    loop {
        let neighborhood = Neighborhood::new(search);
        let counts = EXTRA_OP_COUNTS.into_iter().filter(|count| count * 3 / 2 < neighborhood.other_ops.len());
        let candidates = counts.chain([usize::MAX]).map(|count| neighborhood.build_plan(search, count)).collect();
        // The smaller run may have another witness, which needs still less.
        if accept_first_smaller(search, candidates)?.is_none_or(|index| index == 0) {
            return Ok(());
        }
    }
}

/// Where what is near the witness is not enough, it takes a load, but seldom all of it: a part of the writes, spread over the whole run. That
/// gives another witness, which may need less. Only final reads can show it then.
pub(super) fn thin_out_writes(search: &mut Search<'_>) -> Result<(), NoRedis> {
    while all_op_positions(search.plan()).len() > EXTRA_OP_COUNTS[2]
        && !Neighborhood::new(search).pinned_plan.finale.is_empty()
    {
        let plan = pin_to_recorded_times(search);
        let mut writes = all_op_positions(&plan);
        writes.retain(|(client, index)| !(search.workload().pure)(&plan.scripts[*client][*index].op));
        let thinned_plan = |offset| {
            retain_operations(search, &plan, &writes.iter().skip(offset).step_by(THINNING_FACTOR).copied().collect())
        };
        let candidates = (0..THINNING_FACTOR).map(thinned_plan).collect();
        if accept_first_smaller(search, candidates)?.is_none() {
            break;
        }
        let small_plan = Neighborhood::new(search).build_plan(search, EXTRA_OP_COUNTS[1]);
        accept_first_smaller(search, vec![small_plan])?;
    }
    Ok(())
}

/// Each suspect alone, with all operations.
pub(super) fn try_single_faults(search: &mut Search<'_>) -> Result<(), NoRedis> {
    if search.plan().schedule.len() < 2 {
        return Ok(());
    }
    let neighborhood = Neighborhood::new(search);
    let (minimal_plan, full_plan) = (neighborhood.build_plan(search, 0), neighborhood.build_plan(search, usize::MAX));
    let candidates =
        suspect_faults(search, &minimal_plan).into_iter().map(|step| with_schedule(&full_plan, &[step])).collect();
    accept_first_smaller(search, candidates).map(drop)
}

/// The two nearest faults, the four nearest, and so on.
pub(super) fn try_nearest_faults(search: &mut Search<'_>) -> Result<(), NoRedis> {
    let neighborhood = Neighborhood::new(search);
    let (minimal_plan, full_plan) = (neighborhood.build_plan(search, 0), neighborhood.build_plan(search, usize::MAX));
    let nearby_faults: Vec<&Step> = faults_by_distance(search, &minimal_plan);
    let counts = (1..8).map(|doublings| 1 << doublings).filter(|count| *count < nearby_faults.len());
    let candidates = counts.map(|count| with_schedule(&full_plan, &nearby_faults[..count])).collect();
    accept_first_smaller(search, candidates).map(drop)
}

/// Goes on with the first that is smaller and shows the same.
fn accept_first_smaller(search: &mut Search<'_>, candidates: Vec<Plan>) -> Result<Option<usize>, NoRedis> {
    let size = |plan: &Plan| plan.schedule.len() + all_op_positions(plan).len();
    let (workload, current_size) = (search.workload(), size(search.plan()));
    let truncated_plans = candidates.into_iter().map(|plan| truncate_plan(&plan, end_ms(&plan), workload));
    search.try_candidates(truncated_plans.filter(|plan| size(plan) < current_size))
}

fn shift_to_start(search: &Search<'_>, plan: &Plan) -> Plan {
    let invocation_times = plan.scripts.iter().flatten().map(|planned| planned.at_ms);
    let first_ms = plan.schedule.iter().map(|step| step.at_ms).chain(invocation_times).min().unwrap_or(0);
    // In whole seconds: what a server does every second comes at the same place then.
    let shift_ms = first_ms.saturating_sub(plan.start_ms) / MAX_LEAD_MS * MAX_LEAD_MS;
    shift_earlier(plan, first_ms, shift_ms, search.workload())
}

/// The operations of the smallest run so far, as its witness sees them.
struct Neighborhood {
    /// With everything at the time that it had, and nothing after the witness.
    pinned_plan: Plan,
    counterexample: BTreeSet<OpPosition>,
    /// The nearest first: those on its keys, then by time.
    other_ops: Vec<OpPosition>,
}

impl Neighborhood {
    fn new(search: &Search<'_>) -> Neighborhood {
        let mut pinned_plan = pin_to_recorded_times(search);
        let first_evidence = earliest_evidence(search);
        let mut counterexample =
            first_evidence.map(|evidence| evidence_op_positions(search, evidence)).unwrap_or_default();
        let has_no_final_read =
            first_evidence.is_some_and(|evidence| evidence.operations.len() == counterexample.len());
        if counterexample.is_empty() {
            counterexample = last_op_before_stall(search, &pinned_plan);
        }
        let counterexample_ops: Vec<Planned> =
            counterexample.iter().map(|(client, index)| pinned_plan.scripts[*client][*index].clone()).collect();
        if let Some(last_ms) =
            counterexample_ops.iter().map(|planned| planned.at_ms).max().filter(|_| has_no_final_read)
        {
            let length_ms = (last_ms + pinned_plan.deadline_ms).min(pinned_plan.length_ms);
            pinned_plan =
                Plan { finale: Vec::new(), quiet_ms: 0, ..truncate_plan(&pinned_plan, length_ms, search.workload()) };
        }
        let counterexample_keys: BTreeSet<&str> =
            counterexample_ops.iter().flat_map(|planned| accessed_keys(&planned.op)).collect();
        let mut other_ops: Vec<OpPosition> =
            all_op_positions(&pinned_plan).into_iter().filter(|position| !counterexample.contains(position)).collect();
        other_ops.sort_by_cached_key(|(client, index)| {
            let Planned { at_ms, op, .. } = &pinned_plan.scripts[*client][*index];
            let is_on_other_keys = !accessed_keys(op).any(|key| counterexample_keys.contains(key));
            (is_on_other_keys, counterexample_ops.iter().map(|planned| planned.at_ms.abs_diff(*at_ms)).min())
        });
        Neighborhood { pinned_plan, counterexample, other_ops }
    }

    /// With the witness, and so many others.
    fn build_plan(&self, search: &Search<'_>, extra_count: usize) -> Plan {
        let retained_ops: BTreeSet<OpPosition> =
            self.counterexample.iter().chain(self.other_ops.iter().take(extra_count)).copied().collect();
        let mut plan = retain_operations(search, &self.pinned_plan, &retained_ops);
        // A client's first transaction is late by its handshake. With a client for each, all are, and their steps meet as they did.
        if retained_ops.len() <= MAX_CLIENTS
            && plan.scripts.iter().flatten().any(|planned| accessed_keys(&planned.op).count() > 1)
        {
            plan.scripts = plan.scripts.concat().into_iter().map(|planned| vec![planned]).collect();
        }
        plan
    }
}

/// No operation proves that a node is stuck. What was asked last before it fell silent shows when that began.
fn last_op_before_stall(search: &Search<'_>, pinned_plan: &Plan) -> BTreeSet<OpPosition> {
    let last_response_ms = search.trial.results.stuck.iter().filter_map(|stuck| stuck.last_answer_ms).min();
    let is_before = |(client, index): &OpPosition| {
        last_response_ms.is_some_and(|ms| pinned_plan.scripts[*client][*index].at_ms <= ms)
    };
    all_op_positions(pinned_plan).into_iter().rfind(is_before).into_iter().collect()
}

/// Its own, or those of the steps of a transaction.
fn accessed_keys(op: &Op) -> impl Iterator<Item = &str> {
    op.key.as_deref().into_iter().chain(op.args.iter().filter_map(|step| step[1].as_str()))
}
