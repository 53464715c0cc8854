//! Shrinking passes for runs that take seconds each, where the budget allows only a few dozen runs.
//!
//! The cost of a candidate is proportional to its size, so the smallest candidates are tried first. The passes start
//! with only the counterexample, then add more and more of the nearest operations and faults.

use std::collections::BTreeSet;

use netsplit_core::plan::Plan;
use netsplit_core::shrink::ddmin::ddmin;
use netsplit_core::shrink::heuristics::{accept_first_smaller, faults_by_distance, retain_operations, with_schedule};
use netsplit_core::shrink::passes::{
    OpPosition, all_op_positions, earliest_evidence, evidence_op_positions, pin_to_recorded_times, truncate_plan,
    without_operations,
};
use netsplit_core::shrink::times::shift_to_start;
use netsplit_core::shrink::{READABLE_OPERATIONS, Search, nodes};
use netsplit_core::simulate::SimulationError;
use netsplit_nemesis::{Fault, Step};
use netsplit_workloads::{Op, PlannedOp};

use super::merge_faults;

/// The numbers of additional operations to try together with the counterexample.
const EXTRA_OP_COUNTS: [usize; 5] = [0, 2, 12, 50, 200];

/// The number of consecutive faults in each window that `try_fault_windows` tries.
const FAULT_WINDOW_SIZE: usize = 3;
/// The maximum number of fault windows to try.
const MAX_FAULT_WINDOWS: usize = 3;
/// The number of candidates to try between checks of the remaining budget.
const CANDIDATES_PER_BUDGET_CHECK: usize = 2;

/// Thinning the load keeps one out of this many writes.
const THINNING_FACTOR: usize = 3;

/// The maximum number of clients in a candidate. Servers accept this many connections by default.
const MAX_CLIENTS: usize = 60;

/// Tries short runs with at most one fault and a few operations, shifted to the start of the run.
pub(super) fn try_short_runs(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let [minimal_plan, small_plan] = build_plans(search, EXTRA_OP_COUNTS[2]);
    let mut schedules: Vec<Vec<&Step>> =
        suspect_faults(search, &minimal_plan).into_iter().map(|step| vec![step]).collect();
    // An anomaly that persists until the final reads usually needs a fault, so in that case try the empty schedule
    // last.
    schedules.insert(if minimal_plan.has_final_ops() { schedules.len() } else { 0 }, Vec::new());
    let candidates =
        schedules.iter().map(|schedule| shift_to_start(search, &with_schedule(&small_plan, schedule))).collect();
    accept_first_smaller(search, candidates).map(drop)
}

/// Tries the counterexample with a few earlier operations, and then with all earlier operations.
///
/// An application opens its connections during the first requests. Without earlier requests, the counterexample takes
/// longer and misses the moment at which a fault hit it. The earlier requests of the same client warm up the same
/// connections, and they do not overlap the counterexample.
pub(super) fn try_warmed_up_counterexample(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let Neighborhood { pinned_plan: plan, counterexample, .. } = Neighborhood::new(search);
    let start_ms = |(client, index): &OpPosition| plan.scripts[*client][*index].at_ms;
    let first_fault_ms = plan.schedule.iter().map(|step| step.at_ms).min();
    let Some(last_ms) = counterexample.iter().map(start_ms).max().or(first_fault_ms) else { return Ok(()) };
    let mut earlier_ops = all_op_positions(&plan);
    earlier_ops.retain(|position| start_ms(position) <= last_ms && !counterexample.contains(position));
    // A request during a fault opens no connection that lasts.
    earlier_ops.sort_by_key(|position| {
        let is_before_faults = first_fault_ms.is_none_or(|fault_ms| start_ms(position) <= fault_ms);
        let has_same_client = counterexample.iter().any(|(client, _)| *client == position.0);
        std::cmp::Reverse((is_before_faults, has_same_client, start_ms(position)))
    });
    let warm_up_count = READABLE_OPERATIONS.saturating_sub(counterexample.len()).max(1);
    let candidates = [warm_up_count, usize::MAX].map(|count| {
        let retained_ops = counterexample.iter().chain(earlier_ops.iter().take(count)).copied().collect();
        retain_operations(search, &plan, &retained_ops)
    });
    accept_first_smaller(search, candidates.into()).map(drop)
}

/// Returns the faults that are most likely to cause the failure alone. These are the fault nearest to the
/// counterexample, and the widest and longest fault that had not ended when the counterexample began.
fn suspect_faults<'p>(search: &Search<'_>, minimal_plan: &'p Plan) -> Vec<&'p Step> {
    let mut nearby_faults = faults_by_distance(search, minimal_plan);
    nearby_faults.retain(|step| !matches!(step.fault, Fault::Interleave { .. }));
    let first_op_ms = minimal_plan.scripts.iter().flatten().map(|planned| planned.at_ms).min().unwrap_or(0);
    let later_faults = nearby_faults.iter().filter(|step| step.ends_ms() >= first_op_ms);
    let largest_fault = later_faults.max_by_key(|step| (step.fault.targets().len().max(1), step.lasts_ms));
    nearby_faults.first().into_iter().chain(largest_fault).copied().collect()
}

/// Tries dropping everything after the last operation of the counterexample, except for the final reads. An anomaly in
/// the final reads most likely existed by then.
pub(super) fn try_prefix(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let Neighborhood { pinned_plan: pinned, counterexample: witness, .. } = Neighborhood::new(search);
    let Some(last_op_ms) = witness.iter().map(|(client, index)| pinned.scripts[*client][*index].at_ms).max() else {
        return Ok(());
    };
    let mut plan = pinned.clone();
    plan.schedule.retain(|step| step.at_ms <= last_op_ms + pinned.deadline_ms);
    let prefix_end_ms = plan.schedule.iter().map(Step::ends_ms).fold(last_op_ms + pinned.deadline_ms, u64::max);
    if plan.schedule.len() < search.plan().schedule.len() {
        accept_first_smaller(search, vec![truncate_plan(&plan, prefix_end_ms.min(plan.length_ms), search.workload())])?;
    }
    Ok(())
}

/// Tries windows of a few consecutive faults, latest first, together with the operations that ran during each window.
///
/// Removing earlier faults changes which nodes win later elections, so each window is also tried with the nodes
/// permuted.
pub(super) fn try_fault_windows(search: &mut Search<'_>) -> Result<(), SimulationError> {
    if search.plan().schedule.len() <= FAULT_WINDOW_SIZE {
        return Ok(());
    }
    let Neighborhood { pinned_plan: pinned, counterexample: witness, other_ops: others } = Neighborhood::new(search);
    let schedule = merge_faults::merge_all_groups(&pinned.schedule);
    let windows = schedule.windows(FAULT_WINDOW_SIZE.min(schedule.len()).max(1)).rev().take(MAX_FAULT_WINDOWS);
    let plans = windows.map(|window| {
        let window_end_ms = window.iter().map(Step::ends_ms).max().unwrap_or(0);
        let is_during_window = |(client, index): &&OpPosition| {
            (window[0].at_ms..window_end_ms).contains(&pinned.scripts[*client][*index].at_ms)
        };
        let retained_ops =
            witness.iter().chain(others.iter().filter(is_during_window).take(EXTRA_OP_COUNTS[4])).copied().collect();
        shift_to_start(
            search,
            &with_schedule(&retain_operations(search, &pinned, &retained_ops), &window.iter().collect::<Vec<_>>()),
        )
    });
    let plans: Vec<Plan> = plans.collect();
    let permutations = if pinned.settings().has_services {
        // The services of an application are not interchangeable.
        vec![pinned.nodes.clone()]
    } else {
        nodes::node_permutations(&pinned.nodes)
    };
    for plan in &plans {
        for permutations in permutations.chunks(CANDIDATES_PER_BUDGET_CHECK) {
            // This pass is speculative, so save half of the budget for the more reliable passes.
            if search.oracle.is_half_of_budget_spent()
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

/// Removes operations that are not in the counterexample, using delta debugging.
pub(super) fn remove_other_operations(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let counterexample = earliest_evidence(search).map_or_default(|evidence| evidence_op_positions(search, evidence));
    let required_ops: Vec<PlannedOp> =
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

/// Tries the counterexample with increasing numbers of other operations. All operations keep their original times, so
/// the same node is likely to be the leader.
pub(super) fn try_nearest_operations(search: &mut Search<'_>) -> Result<(), SimulationError> {
    loop {
        let neighborhood = Neighborhood::new(search);
        let extra_op_counts = EXTRA_OP_COUNTS.into_iter().filter(|count| count * 3 / 2 < neighborhood.other_ops.len());
        let candidates =
            extra_op_counts.chain([usize::MAX]).map(|count| neighborhood.build_plan(search, count)).collect();
        // The smaller run may have a different counterexample that needs even fewer operations.
        if accept_first_smaller(search, candidates)?.is_none_or(|index| index == 0) {
            return Ok(());
        }
    }
}

/// Tries a fraction of the writes, spread over the whole run.
///
/// If the operations near the counterexample are not enough, the failure needs background load, but rarely the full
/// load. The thinned run has a different counterexample, which may need fewer operations. Only the final reads can
/// detect the anomaly in such a run.
pub(super) fn thin_out_writes(search: &mut Search<'_>) -> Result<(), SimulationError> {
    while all_op_positions(search.plan()).len() > EXTRA_OP_COUNTS[2]
        && Neighborhood::new(search).pinned_plan.has_final_ops()
    {
        let plan = pin_to_recorded_times(search);
        let mut writes = all_op_positions(&plan);
        writes.retain(|(client, index)| !(search.workload().pure)(&plan.scripts[*client][*index].op));
        let build_thinned_plan = |offset| {
            retain_operations(search, &plan, &writes.iter().skip(offset).step_by(THINNING_FACTOR).copied().collect())
        };
        let candidates = (0..THINNING_FACTOR).map(build_thinned_plan).collect();
        if accept_first_smaller(search, candidates)?.is_none() {
            break;
        }
        let small_plan = Neighborhood::new(search).build_plan(search, EXTRA_OP_COUNTS[1]);
        accept_first_smaller(search, vec![small_plan])?;
    }
    Ok(())
}

/// Tries each suspect fault alone, with all operations.
pub(super) fn try_single_faults(search: &mut Search<'_>) -> Result<(), SimulationError> {
    if search.plan().schedule.len() < 2 {
        return Ok(());
    }
    let [minimal_plan, full_plan] = build_plans(search, usize::MAX);
    let candidates =
        suspect_faults(search, &minimal_plan).into_iter().map(|step| with_schedule(&full_plan, &[step])).collect();
    accept_first_smaller(search, candidates).map(drop)
}

/// Tries the 2 faults nearest to the counterexample, then the nearest 4, and so on.
pub(super) fn try_nearest_faults(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let [minimal_plan, full_plan] = build_plans(search, usize::MAX);
    let nearby_faults = faults_by_distance(search, &minimal_plan);
    let fault_counts = (1..8).map(|doublings| 1 << doublings).filter(|count| *count < nearby_faults.len());
    let candidates = fault_counts.map(|count| with_schedule(&full_plan, &nearby_faults[..count])).collect();
    accept_first_smaller(search, candidates).map(drop)
}

/// The operations of the smallest run so far, ranked by their distance from the counterexample.
struct Neighborhood {
    /// The plan with all events pinned to their recorded times. The plan ends after the counterexample unless the final
    /// reads are needed.
    pinned_plan: Plan,
    counterexample: BTreeSet<OpPosition>,
    /// The remaining operations, nearest first. Operations on the counterexample's keys come first, and ties are
    /// ordered by distance in time.
    other_ops: Vec<OpPosition>,
}

impl Neighborhood {
    fn new(search: &Search<'_>) -> Neighborhood {
        let mut pinned_plan = pin_to_recorded_times(search);
        let first_evidence = earliest_evidence(search);
        let mut counterexample = first_evidence.map_or_default(|evidence| evidence_op_positions(search, evidence));
        // An application's rule can break long after the operation, when a fault hits its background work.
        let has_services = search.plan().settings().has_services;
        let has_no_final_read =
            !has_services && first_evidence.is_some_and(|evidence| evidence.operations.len() == counterexample.len());
        if counterexample.is_empty() {
            counterexample = last_op_before_stall(search, &pinned_plan);
        }
        let counterexample_ops: Vec<PlannedOp> =
            counterexample.iter().map(|(client, index)| pinned_plan.scripts[*client][*index].clone()).collect();
        if let Some(last_op_ms) =
            counterexample_ops.iter().map(|planned_op| planned_op.at_ms).max().filter(|_| has_no_final_read)
        {
            let length_ms = (last_op_ms + pinned_plan.deadline_ms).min(pinned_plan.length_ms);
            pinned_plan = Plan {
                finale: Vec::new(),
                quiet_phase: Vec::new(),
                quiet_ms: 0,
                ..truncate_plan(&pinned_plan, length_ms, search.workload())
            };
        }
        let counterexample_keys: BTreeSet<&str> =
            counterexample_ops.iter().flat_map(|planned_op| accessed_keys(&planned_op.op)).collect();
        let mut other_ops: Vec<OpPosition> =
            all_op_positions(&pinned_plan).into_iter().filter(|position| !counterexample.contains(position)).collect();
        // An application's failure often needs a request that opens a connection or is in flight when a fault begins.
        let fault_times = pinned_plan.schedule.iter().filter(|_| has_services).map(|step| step.at_ms);
        let anchor_times: Vec<u64> =
            counterexample_ops.iter().map(|planned_op| planned_op.at_ms).chain(fault_times).collect();
        other_ops.sort_by_cached_key(|(client, index)| {
            let PlannedOp { at_ms, op, .. } = &pinned_plan.scripts[*client][*index];
            let is_on_other_keys = !accessed_keys(op).any(|key| counterexample_keys.contains(key));
            (is_on_other_keys, anchor_times.iter().map(|anchor_ms| anchor_ms.abs_diff(*at_ms)).min())
        });
        Neighborhood { pinned_plan, counterexample, other_ops }
    }

    /// Returns a plan with the counterexample and the nearest `extra_count` additional operations.
    fn build_plan(&self, search: &Search<'_>, extra_count: usize) -> Plan {
        let retained_ops: BTreeSet<OpPosition> =
            self.counterexample.iter().chain(self.other_ops.iter().take(extra_count)).copied().collect();
        let mut plan = retain_operations(search, &self.pinned_plan, &retained_ops);
        // The connection handshake delays a client's first transaction. Giving each transaction its own client delays
        // all transactions equally, so their steps interleave as before.
        if retained_ops.len() <= MAX_CLIENTS
            && plan.scripts.iter().flatten().any(|planned| accessed_keys(&planned.op).count() > 1)
        {
            plan.scripts = plan.scripts.concat().into_iter().map(|planned| vec![planned]).collect();
        }
        plan
    }
}

/// Returns the last operation that was invoked before a stuck node stopped responding. No single operation proves that
/// a node is stuck, but this operation marks when the problem began.
fn last_op_before_stall(search: &Search<'_>, pinned_plan: &Plan) -> BTreeSet<OpPosition> {
    let last_response_ms = search.trial.results.stuck.iter().filter_map(|stuck| stuck.last_answer_ms).min();
    let is_before_stall = |(client, index): &OpPosition| {
        last_response_ms.is_some_and(|ms| pinned_plan.scripts[*client][*index].at_ms <= ms)
    };
    all_op_positions(pinned_plan).into_iter().rfind(is_before_stall).into_iter().collect()
}

/// Returns the key of an operation, or the keys of a transaction's steps.
fn accessed_keys(op: &Op) -> impl Iterator<Item = &str> {
    op.key.as_deref().into_iter().chain(op.args.iter().filter_map(|micro_op| micro_op[1].as_str()))
}

/// Returns a plan with only the counterexample, and one that also has the nearest `extra_count` operations.
fn build_plans(search: &Search<'_>, extra_count: usize) -> [Plan; 2] {
    let neighborhood = Neighborhood::new(search);
    [0, extra_count].map(|count| neighborhood.build_plan(search, count))
}
