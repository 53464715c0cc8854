//! The shrinking passes. The passes remove the most expensive parts of a plan first.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_checker::{Actor, Event, Evidence, Kind};
use netsplit_nemesis::NONE;
use netsplit_workloads::{Op, Script, Workload};

use super::ddmin::ddmin;
use super::{Search, Size, actions, heuristics, nodes, times};
use crate::judge::claims::is_trade_off;
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::simulate::SimulationError;

/// A shrinking pass, which tries candidates and accepts those that reproduce the failure.
pub type Pass = fn(&mut Search<'_>) -> Result<(), SimulationError>;

/// The passes, in execution order.
const PASSES: &[Pass] = &[
    heuristics::try_minimal_candidates,
    pin_start_times,
    trim_end,
    // Closing gaps makes every later run shorter. A plan with continuous requests has no gaps.
    times::close_gaps,
    restore_thresholds,
    remove_fault_families,
    remove_faults,
    remove_keys,
    remove_operations,
    remove_setup_ops,
    remove_final_reads,
    remove_clients,
    nodes::drop_nodes,
    times::close_gaps,
    times::round_times,
    // The changed times may make more faults and operations removable, and minimality must hold for the final plan.
    remove_faults,
    remove_operations,
];

/// The main phase is truncated to a multiple of this duration.
const LENGTH_UNIT_MS: u64 = 100;

/// Repeats the passes until a round removes nothing or a limit is reached.
pub(crate) fn run_until_minimal(search: &mut Search<'_>) -> Result<(), SimulationError> {
    loop {
        let size_before = Size::from_plan(search.plan());
        for pass in PASSES {
            pass(search)?;
        }

        if Size::from_plan(search.plan()) == size_before || search.oracle.is_exhausted() {
            return Ok(());
        }
    }
}

/// Pins every fault and operation to its recorded start time, and removes the operations that never started.
fn pin_start_times(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let started_ops: BTreeSet<OpPosition> = invoked_op_positions(&search.trial).into_values().collect();
    let unstarted_ops: Vec<OpPosition> =
        all_op_positions(search.plan()).into_iter().filter(|position| !started_ops.contains(position)).collect();
    let pinned_plan = without_operations(&pin_to_recorded_times(search), &unstarted_ops, search.workload());
    if pinned_plan != *search.plan() {
        search.try_candidates(std::iter::once(pinned_plan))?;
    }
    Ok(())
}

/// Returns a plan in which every fault and operation starts at its recorded time.
///
/// Without pinning, an operation that waited for its client would start earlier once preceding operations are removed,
/// and would overlap with different operations. Likewise, a fault that waited for a sync would be triggered by a
/// different sync.
pub fn pin_to_recorded_times(search: &Search<'_>) -> Plan {
    let (mut pinned_plan, positions_by_event) = (search.plan().clone(), invoked_op_positions(&search.trial));
    for step in &mut pinned_plan.schedule {
        *step = search.trial.recording.resolve_step(step);
    }
    for event in &search.trial.recording.history.events {
        if let (Some((client, index)), Ok(ms)) =
            (positions_by_event.get(&event.index), u64::try_from(event.time.as_millis()))
        {
            pinned_plan.scripts[*client][*index].at_ms = ms;
        }
    }
    pinned_plan
}

/// Removes the part of the run after the anomaly: first the final reads and the quiet period, then the end of the main
/// phase.
pub fn trim_end(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let workload = search.workload();
    let plan = search.plan().clone();
    if !plan.finale.is_empty() {
        // The report of an anomaly that the system allows also shows when the replicas agreed again.
        let case = &search.trial.case;
        let is_allowed = is_trade_off(case.system.name) || case.has_stricter_model();
        let quiet_ms = if is_allowed { plan.quiet_ms } else { 0 };
        search.try_candidates(std::iter::once(Plan { finale: Vec::new(), quiet_ms, ..plan }))?;
    }
    loop {
        let plan = search.plan().clone();
        let anomaly_end_ms =
            matching_evidence(search).next().and_then(|evidence| evidence_end_ms(&search.trial, evidence));
        let mut candidate_lengths_ms: Vec<u64> =
            [1, 2, 4, 6, 7].iter().map(|eighths| plan.length_ms * eighths / 8).collect();
        candidate_lengths_ms.extend(anomaly_end_ms);
        for length in &mut candidate_lengths_ms {
            *length = (*length / LENGTH_UNIT_MS + 1) * LENGTH_UNIT_MS;
        }
        candidate_lengths_ms.retain(|length| (plan.start_ms + 1..plan.length_ms).contains(length));
        candidate_lengths_ms.sort_unstable();
        candidate_lengths_ms.dedup();
        if search
            .try_candidates(
                candidate_lengths_ms.into_iter().map(|length_ms| truncate_plan(&plan, length_ms, workload)),
            )?
            .is_none()
        {
            return Ok(());
        }
    }
}

/// Truncates the main phase to `length_ms` and removes the faults and operations that would start after it.
pub fn truncate_plan(plan: &Plan, length_ms: u64, workload: &Workload) -> Plan {
    let mut plan = Plan { length_ms, ..plan.clone() };
    plan.schedule.retain(|step| step.at_ms < length_ms);
    for step in &mut plan.schedule {
        step.lasts_ms = step.lasts_ms.min(length_ms - step.at_ms);
    }
    plan.scripts.iter_mut().for_each(|script| script.retain(|planned| planned.at_ms < length_ms));
    update_setup_and_final_reads(&mut plan, workload);
    plan
}

/// Gives as many thresholds as possible their usual values.
fn restore_thresholds(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let thresholds = search.trial.case.small_thresholds();
    let is_threshold = |name: &&str| thresholds.iter().any(|threshold| threshold.nemesis.name == *name);
    ddmin(
        search,
        |plan| plan.nemesis.split(',').filter(is_threshold).map(str::to_owned).collect(),
        |plan, restored: &[String]| {
            let mut names: Vec<&str> = plan.nemesis.split(',').collect();
            names.retain(|name| restored.iter().all(|restored_name| restored_name != name));
            let nemesis = if names.is_empty() { NONE.name.to_owned() } else { names.join(",") };
            Plan { nemesis, ..plan.clone() }
        },
    )
}

/// Removes entire fault families.
fn remove_fault_families(search: &mut Search<'_>) -> Result<(), SimulationError> {
    ddmin(
        search,
        |plan| {
            let families: BTreeSet<&str> = plan.schedule.iter().map(|step| step.fault.family()).collect();
            families.into_iter().map(str::to_owned).collect()
        },
        |plan, families| {
            let mut plan = plan.clone();
            plan.schedule.retain(|step| families.iter().all(|family| family != step.fault.family()));
            plan
        },
    )
}

/// Removes as many faults as possible.
pub fn remove_faults(search: &mut Search<'_>) -> Result<(), SimulationError> {
    ddmin(
        search,
        |plan| plan.schedule.iter().map(|step| step.id).collect(),
        |plan, step_ids| {
            let mut plan = plan.clone();
            plan.schedule.retain(|step| !step_ids.contains(&step.id));
            plan
        },
    )
}

fn remove_keys(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let workload = search.workload();
    ddmin(
        search,
        |plan| netsplit_workloads::op::keys(&plan.scripts),
        |plan, keys| {
            let uses_removed_key =
                |position: &OpPosition| op_at(plan, *position).key.as_ref().is_some_and(|key| keys.contains(key));
            without_operations(
                plan,
                &all_op_positions(plan).into_iter().filter(uses_removed_key).collect::<Vec<_>>(),
                workload,
            )
        },
    )
}

/// Removes as many operations of the main phase as possible.
pub fn remove_operations(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let workload = search.workload();
    ddmin(search, all_op_positions, |plan, removed_ops| without_operations(plan, removed_ops, workload))
}

fn remove_setup_ops(search: &mut Search<'_>) -> Result<(), SimulationError> {
    ddmin(
        search,
        |plan| (0..plan.setup.len()).collect(),
        |plan, indices| {
            let mut plan = plan.clone();
            plan.setup = remove_indices(plan.setup, indices);
            plan
        },
    )
}

/// Removes final reads, and reduces the set of nodes that receive them.
pub fn remove_final_reads(search: &mut Search<'_>) -> Result<(), SimulationError> {
    ddmin(
        search,
        |plan| (0..plan.finale.len()).collect(),
        |plan, indices| {
            let mut plan = plan.clone();
            plan.finale = remove_indices(plan.finale, indices);
            plan
        },
    )?;
    ddmin(
        search,
        |plan| (0..plan.finale_nodes.len()).collect(),
        |plan, indices| {
            let mut plan = plan.clone();
            plan.finale_nodes = remove_indices(plan.finale_nodes, indices);
            plan
        },
    )?;
    Ok(())
}

/// Removes clients that have no operations, then tries to merge pairs of clients.
pub fn remove_clients(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let mut active_clients_plan = search.plan().clone();
    active_clients_plan.scripts.retain(|script| !script.is_empty());
    active_clients_plan.scripts.extend(active_clients_plan.scripts.is_empty().then(Script::new));
    if active_clients_plan != *search.plan() {
        search.try_candidates(std::iter::once(active_clients_plan))?;
    }
    loop {
        let plan = search.plan().clone();
        let client_count = plan.scripts.len();
        let client_pairs = (1..client_count)
            .rev()
            .flat_map(|source_client| (0..source_client).map(move |target_client| (source_client, target_client)));
        if search
            .try_candidates(
                client_pairs.map(|(source_client, target_client)| merge_clients(&plan, source_client, target_client)),
            )?
            .is_none()
        {
            return Ok(());
        }
    }
}

fn merge_clients(plan: &Plan, source_client: usize, target_client: usize) -> Plan {
    let mut plan = plan.clone();
    let script = plan.scripts.remove(source_client);
    plan.scripts[target_client].extend(script);
    plan.scripts[target_client].sort_by_key(|planned| planned.at_ms);
    plan
}

/// The position of an operation in a plan: the index of its client, and its index in that client's script.
pub type OpPosition = (usize, usize);

/// Returns the positions of all operations, ordered by start time.
pub fn all_op_positions(plan: &Plan) -> Vec<OpPosition> {
    let mut positions: Vec<OpPosition> = plan
        .scripts
        .iter()
        .enumerate()
        .flat_map(|(client, script)| (0..script.len()).map(move |index| (client, index)))
        .collect();
    positions.sort_by_key(|(client, index)| (plan.scripts[*client][*index].at_ms, *client, *index));
    positions
}

fn op_at(plan: &Plan, (client, index): OpPosition) -> &Op {
    &plan.scripts[client][index].op
}

/// Returns the plan without the given operations, and without the setup operations and final reads that are no longer
/// relevant.
pub fn without_operations(plan: &Plan, removed_ops: &[OpPosition], workload: &Workload) -> Plan {
    let removed_ops: BTreeSet<OpPosition> = removed_ops.iter().copied().collect();
    let mut plan = plan.clone();
    for (client, script) in plan.scripts.iter_mut().enumerate() {
        let mut index = 0;
        script.retain(|_| {
            index += 1;
            !removed_ops.contains(&(client, index - 1))
        });
    }
    update_setup_and_final_reads(&mut plan, workload);
    plan
}

/// Updates the setup operations and final reads to those that the workload generates for the current scripts, and drops
/// the rest. A read that checks for fewer values than were written would report a false data loss.
fn update_setup_and_final_reads(plan: &mut Plan, workload: &Workload) {
    if plan.runs_actions() {
        return actions::remove_unused_client_setups(plan);
    }
    plan.setup = match_operations(&plan.setup, (workload.setup)(&plan.scripts));
    let final_reads = match_operations(plan.final_reads(), (workload.finale)(&plan.scripts));
    plan.finale = [&final_reads, plan.quiet_requests()].concat();
}

/// Returns the operations in `new` that correspond to operations in `old`. An identical operation matches first.
/// Otherwise, an operation with the same function and key matches if it is not itself in `old`.
fn match_operations(old: &[Op], mut new: Vec<Op>) -> Vec<Op> {
    let is_similar = |old: &Op, new: &Op| new.f == old.f && new.key == old.key;
    let take_match = |old_op: &Op| {
        let exact_match = new.iter().position(|new| new == old_op);
        let similar_match = || new.iter().position(|new| is_similar(old_op, new) && !old.contains(new));
        exact_match.or_else(similar_match).map(|index| new.remove(index))
    };
    old.iter().filter_map(take_match).collect()
}

fn remove_indices<T>(items: Vec<T>, indices: &[usize]) -> Vec<T> {
    items.into_iter().enumerate().filter(|(index, _)| !indices.contains(index)).map(|(_, item)| item).collect()
}

/// Returns all evidence that matches the signature. The iterator is empty if the signature does not come from a
/// checker.
pub fn matching_evidence<'s>(search: &'s Search<'_>) -> impl Iterator<Item = &'s Evidence> {
    let signature = search.oracle.signature();
    let all_evidence = search.trial.results.evidence();
    all_evidence
        .filter(|(checker, evidence)| *checker == signature.checker && evidence.anomaly == signature.anomaly)
        .map(|(_, evidence)| evidence)
}

/// Returns the evidence that was complete earliest, because the fewest faults can have contributed to it.
pub fn earliest_evidence<'s>(search: &'s Search<'_>) -> Option<&'s Evidence> {
    let (events, length_ms) = (&search.trial.recording.history.events, u128::from(search.plan().length_ms));
    let first_final_read = events.iter().find(|event| event.time.as_millis() >= length_ms).map(|event| event.index);
    // Ignore final reads, because the anomaly that they reveal already existed when the other operations completed.
    let last_main_phase_op = |evidence: &Evidence| {
        evidence
            .operations
            .iter()
            .copied()
            .filter(|index| first_final_read.is_none_or(|first_final_index| *index < first_final_index))
            .max()
    };
    let has_final_read =
        |evidence: &Evidence| evidence.operations.iter().copied().max() != last_main_phase_op(evidence);
    matching_evidence(search).min_by_key(|evidence| (has_final_read(evidence), last_main_phase_op(evidence)))
}

/// Returns the positions of the script operations that `evidence` refers to.
pub fn evidence_op_positions(search: &Search<'_>, evidence: &Evidence) -> BTreeSet<OpPosition> {
    let positions_by_event = invoked_op_positions(&search.trial);
    evidence.operations.iter().filter_map(|index| positions_by_event.get(index).copied()).collect()
}

/// Returns the end time, in milliseconds, of the last operation in `evidence` that is not a final read.
fn evidence_end_ms(trial: &Trial, evidence: &Evidence) -> Option<u64> {
    let length_ms = u128::from(trial.case.length_ms);
    let operations = trial.recording.history.operations().ok()?;
    let evidence_ops = operations.iter().filter(|operation| evidence.operations.contains(&operation.index()));
    let end_times = evidence_ops.filter_map(|operation| {
        let is_in_main_phase = operation.invocation.time.as_millis() < length_ms;
        is_in_main_phase.then(|| operation.completion.unwrap_or(operation.invocation).time.as_millis())
    });
    end_times.max().and_then(|ms| u64::try_from(ms).ok())
}

/// Returns the positions of the script operations that were invoked, keyed by the history index of the invocation.
pub fn invoked_op_positions(trial: &Trial) -> BTreeMap<u64, OpPosition> {
    if trial.case.runs_actions() {
        return actions::invoked_op_positions(trial);
    }
    let scripts = &trial.case.scripts;
    let (may_redirect, length_ms) = (trial.case.settings().may_redirect_requests, u128::from(trial.case.length_ms));
    let may_be_redirected = |event: &Event| may_redirect && event.time.as_millis() < length_ms;
    let mut next_op_index = vec![0; scripts.len()];
    let mut positions_by_event = BTreeMap::new();
    for event in &trial.recording.history.events {
        let (Actor::Process(process), Kind::Invoke) = (&event.process, event.kind) else { continue };
        let client = usize::try_from(*process).unwrap_or(usize::MAX) % scripts.len();
        let Some(planned_op) = scripts[client].get(next_op_index[client]) else { continue };
        // An invocation that does not match the script's next operation is an extra read that is not part of the
        // script.
        let is_next_scripted_op = event.time.as_millis() >= u128::from(planned_op.at_ms)
            && (event.node.as_deref() == Some(planned_op.node.as_str()) || may_be_redirected(event))
            && *event.f == *planned_op.op.f
            && event.key == planned_op.op.key_value()
            && event.value == planned_op.op.value();
        if is_next_scripted_op {
            positions_by_event.insert(event.index, (client, next_op_index[client]));
            next_op_index[client] += 1;
        }
    }
    positions_by_event
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matches_repeated_operations_on_a_key_individually() {
        let create_op = |url: &str| Op::on("g", "create", &[url]);
        let all_ops = || ["a", "b", "c"].map(create_op).to_vec();
        assert_eq!(match_operations(&all_ops(), all_ops()), all_ops());
        assert_eq!(match_operations(&[create_op("c"), create_op("a")], all_ops()), [create_op("c"), create_op("a")]);
        assert_eq!(match_operations(&all_ops(), vec![create_op("b")]), [create_op("b")]);
        assert_eq!(match_operations(&all_ops(), vec![]), []);
    }

    #[test]
    fn replaces_a_final_read_with_its_narrower_version() {
        let read_op = |values: &[&str]| Op::new("read", values.iter().copied());
        assert_eq!(match_operations(&[read_op(&["a", "b"])], vec![read_op(&["b"])]), [read_op(&["b"])]);
    }
}
