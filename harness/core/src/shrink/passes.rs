//! The shrinking passes. The passes remove the most expensive parts of a plan first.

use crate::recording::Recording;
use std::collections::{BTreeMap, BTreeSet};

use netsplit_checker::{Actor, Evidence, Kind};
use netsplit_workloads::{Op, Workload};

use super::ddmin::ddmin;
use super::{READABLE_OPERATIONS, Search, actions, heuristics, nodes, times};
use crate::judge::claims::is_trade_off;
use crate::pipeline::Trial;
use crate::plan::{Plan, to_millis};
use crate::simulate::SimulationError;

/// A shrinking pass, which tries candidates and accepts those that reproduce the failure.
pub type Pass = fn(&mut Search<'_>) -> Result<(), SimulationError>;

/// The passes, in execution order.
const PASSES: &[Pass] = &[
    |search| heuristics::try_counterexamples(search, 1),
    heuristics::keep_keys,
    // A smaller run has other counterexamples, which depend less on the removed operations.
    |search| heuristics::try_counterexamples(search, heuristics::MAX_COUNTEREXAMPLES),
    |search| heuristics::try_placements(search, LONG_SEARCH_OPERATIONS),
    pin_start_times,
    // Closing gaps makes every later run shorter. A plan with continuous requests has no gaps.
    times::close_gaps,
    trim_end,
    restore_thresholds,
    nodes::drop_nodes,
    remove_final_reads,
    |search| heuristics::try_counterexamples(search, heuristics::MAX_COUNTEREXAMPLES),
    remove_faults,
    remove_operations,
    |search| heuristics::try_placements(search, READABLE_OPERATIONS),
    |search| remove_entries(search, |plan| &mut plan.setup),
    remove_clients,
    times::close_gaps,
];

/// The number of operations above which delta debugging costs more than the placements.
const LONG_SEARCH_OPERATIONS: usize = 50;

/// The main phase is truncated to a multiple of this duration.
const LENGTH_UNIT_MS: u64 = 100;

/// Repeats the passes until a round removes nothing or a limit is reached.
pub(crate) fn run_until_minimal(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let mut tidy_size = None;
    while !search.oracle.is_exhausted() {
        for pass in PASSES {
            pass(search)?;
        }
        if tidy_size == Some(search.size_without_length()) {
            break;
        }

        // The new times can make more items removable, so another round follows.
        times::tidy_up(search)?;
        tidy_size = Some(search.size_without_length());
    }
    Ok(())
}

fn pin_start_times(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let pinned_plan = Some(pin_to_recorded_times(search)).filter(|plan| plan != search.plan());
    let direct_plan = search.plan().retries_requests.then(|| pin_to_last_attempts(search));
    search.try_candidates(direct_plan.into_iter().chain(pinned_plan)).map(drop)
}

/// Returns a plan without retries, in which each request is sent only as its last attempt was. The earlier attempts had no
/// effect.
fn pin_to_last_attempts(search: &Search<'_>) -> Plan {
    let mut plan = Plan { retries_requests: false, ..pin_to_recorded_times(search) };
    let positions_by_event = invoked_op_positions(&search.trial);
    for event in search.trial.recording.history.events() {
        if let Some(((client, index), node)) = positions_by_event.get(&event.index).zip(event.node) {
            let planned = &mut plan.scripts[*client][*index];
            (planned.at_ms, planned.node) = (to_millis(event.time), node.to_owned());
        }
    }
    plan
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
    let Recording { history, retries, .. } = &search.trial.recording;
    for event in history.events().filter(|event| !retries.contains_key(&event.index)) {
        if let Some((client, index)) = positions_by_event.get(&event.index) {
            pinned_plan.scripts[*client][*index].at_ms = to_millis(event.time);
        }
    }
    pinned_plan
}

/// Removes the part of the run after the anomaly: first the final reads and the quiet period, then the end of the main
/// phase.
pub fn trim_end(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let workload = search.workload();
    if search.plan().has_final_ops() {
        search.try_candidates(std::iter::once(without_final_reads(search, search.plan().clone())))?;
    }
    loop {
        let plan = search.plan().clone();
        let last_start_ms = plan.op_starts_ms().fold(plan.start_ms, u64::max);
        // The other passes remove the few operations of a small plan in fewer runs.
        let min_length_ms = if plan.scripted_op_count() > READABLE_OPERATIONS { plan.start_ms } else { last_start_ms };

        let ends_ms = [1, 2, 4, 6, 7].map(|eighths| plan.length_ms * eighths / 8).into_iter().chain([last_start_ms]);
        let lengths_ms: BTreeSet<u64> = ends_ms.map(|ms| (ms + 1).next_multiple_of(LENGTH_UNIT_MS)).collect();
        let lengths_ms = lengths_ms.into_iter().filter(|ms| (min_length_ms + 1..plan.length_ms).contains(ms));
        if search.try_candidates(lengths_ms.map(|ms| truncate_plan(&plan, ms, workload)))?.is_none() {
            return Ok(());
        }
    }
}

/// Returns `plan` without its final reads and its quiet period.
pub(super) fn without_final_reads(search: &Search<'_>, plan: Plan) -> Plan {
    // The report of an anomaly that the system allows also shows when the replicas agreed again.
    let case = &search.trial.case;
    let is_allowed = is_trade_off(case.system.base_name()) || case.has_stricter_model();
    let quiet_ms = if is_allowed { plan.quiet_ms } else { 0 };
    Plan { finale: Vec::new(), quiet_phase: Vec::new(), quiet_ms, ..plan }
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
    ddmin(
        search,
        |plan| plan.thresholds.keys().cloned().collect(),
        |plan, restored: &[String]| {
            let mut plan = plan.clone();
            plan.thresholds.retain(|name, _| !restored.contains(name));
            plan
        },
    )
}

/// Removes as many faults as possible.
pub fn remove_faults(search: &mut Search<'_>) -> Result<(), SimulationError> {
    remove_entries(search, |plan| &mut plan.schedule)
}

/// Removes as many operations of the main phase as possible.
pub fn remove_operations(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let workload = search.workload();
    ddmin(search, all_op_positions, |plan, removed_ops| without_operations(plan, removed_ops, workload))
}

/// Removes final reads, and reduces the set of nodes that receive them.
pub fn remove_final_reads(search: &mut Search<'_>) -> Result<(), SimulationError> {
    remove_entries(search, |plan| &mut plan.finale)?;
    remove_entries(search, |plan| &mut plan.quiet_phase)?;
    remove_entries(search, |plan| &mut plan.finale_nodes)
}

/// Removes as many entries as possible from one list of the plan.
fn remove_entries<T>(search: &mut Search<'_>, list: fn(&mut Plan) -> &mut Vec<T>) -> Result<(), SimulationError> {
    let without_entries = |plan: &Plan, indices: &[usize]| {
        let mut plan = plan.clone();
        for index in indices.iter().rev() {
            list(&mut plan).remove(*index);
        }
        plan
    };
    ddmin(search, |plan| (0..list(&mut plan.clone()).len()).collect(), without_entries)
}

/// Removes as many clients as possible. The first client takes over their operations.
pub fn remove_clients(search: &mut Search<'_>) -> Result<(), SimulationError> {
    ddmin(search, |plan| (1..plan.scripts.len()).collect(), merge_clients)
}

/// Returns a plan in which the first client also performs the scripts of `clients`, which must be sorted.
pub(super) fn merge_clients(plan: &Plan, clients: &[usize]) -> Plan {
    let mut plan = plan.clone();
    for client in clients.iter().rev() {
        let script = plan.scripts.remove(*client);
        plan.scripts[0].extend(script);
    }
    plan.scripts[0].sort_by_key(|planned| planned.at_ms);
    plan
}

/// The position of an operation in a plan: the index of its client, and its index in that client's script.
pub type OpPosition = (usize, usize);

/// Returns the positions of all operations, ordered by start time and then by position.
pub fn all_op_positions(plan: &Plan) -> Vec<OpPosition> {
    let mut positions: Vec<OpPosition> = plan
        .scripts
        .iter()
        .enumerate()
        .flat_map(|(client, script)| (0..script.len()).map(move |index| (client, index)))
        .collect();
    positions.sort_by_key(|(client, index)| plan.scripts[*client][*index].at_ms);
    positions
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
    plan.finale = match_operations(&plan.finale, (workload.finale)(&plan.scripts));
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
    let history = &search.trial.recording.history;
    let first_final_read = history.events().find(|event| event.time >= search.plan().main_phase().end);
    let is_final = |index: &u64| first_final_read.is_some_and(|read| *index >= read.index);
    // Ignore final reads, because the anomaly that they reveal already existed when the other operations completed.
    matching_evidence(search).min_by_key(|Evidence { operations, .. }| {
        (operations.iter().any(is_final), operations.iter().filter(|index| !is_final(index)).max())
    })
}

/// Returns the positions of the script operations that `evidence` refers to.
pub fn evidence_op_positions(search: &Search<'_>, evidence: &Evidence) -> BTreeSet<OpPosition> {
    let positions_by_event = invoked_op_positions(&search.trial);
    evidence.operations.iter().filter_map(|index| positions_by_event.get(index).copied()).collect()
}

/// Returns the positions of the script operations that were invoked, keyed by the history index of the invocation.
pub fn invoked_op_positions(trial: &Trial) -> BTreeMap<u64, OpPosition> {
    if trial.case.runs_actions() {
        return actions::invoked_op_positions(trial);
    }
    let scripts = &trial.case.scripts;
    let mut next_op_index = vec![0; scripts.len()];
    let mut positions_by_event: BTreeMap<u64, OpPosition> = BTreeMap::new();
    // A final read can look like the next operation of a script that its client never finished.
    for event in trial.recording.history.events().take_while(|event| event.time < trial.case.main_phase().end) {
        let (Actor::Process(process), Kind::Invoke) = (&event.process, event.kind) else { continue };
        if let Some(first) = trial.recording.retries.get(&event.index) {
            positions_by_event.extend(positions_by_event.get(first).map(|position| (event.index, *position)));
            continue;
        }

        let client = usize::try_from(*process).unwrap_or(usize::MAX) % scripts.len();
        let Some(planned_op) = scripts[client].get(next_op_index[client]) else { continue };
        // An invocation that does not match the script's next operation is an extra read that is not part of the
        // script.
        let is_next_scripted_op = event.time.as_millis() >= u128::from(planned_op.at_ms)
            && event.f == planned_op.op.f
            && *event.key == planned_op.op.key_value()
            && *event.value == planned_op.op.value();
        if is_next_scripted_op {
            positions_by_event.insert(event.index, (client, next_op_index[client]));
            next_op_index[client] += 1;
        }
    }
    positions_by_event
}

#[cfg(test)]
mod tests {
    use netsplit_nemesis::NONE;
    use netsplit_workloads::PlannedOp;

    use super::*;
    use crate::plan::Config;
    use crate::plan::case::Case;
    use crate::registry::Registry;

    #[test]
    fn a_final_read_is_not_mistaken_for_an_operation_that_never_ran() {
        let time_limit = std::time::Duration::from_secs(1);
        let (workload, nemesis) = ("set".to_owned(), NONE.name.to_owned());
        let config = Config { workload, nemesis, time_limit, clients: 1, rate: 5, ..Config::default() };
        let mut trial = Trial::run(Case::generate(0, &config, &Registry::builtin()).unwrap()).unwrap();
        let positions = invoked_op_positions(&trial);
        assert_eq!(positions.len(), trial.case.scripts[0].len());

        let plan = &mut trial.case.plan;
        let (node, op) = (plan.finale_nodes[0].clone(), plan.finale[0].clone());
        plan.scripts[0].push(PlannedOp { at_ms: plan.length_ms - 1, node, op });
        assert_eq!(invoked_op_positions(&trial), positions);
    }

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
