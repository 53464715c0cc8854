//! Shrinks failures in which transactions overlapped only because other transactions delayed them.
//!
//! Once the other transactions are removed, the remaining transactions need different start times. Startup dominates
//! the cost of running a real server, so a single run tries many timings, each on separate keys.

use netsplit_core::plan::{CLIENTS, Plan};
use netsplit_core::shrink::Search;
use netsplit_core::shrink::passes::{all_op_positions, evidence_op_positions, matching_evidence};
use netsplit_core::simulate::SimulationError;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_workloads::{Op, PlannedOp, Script};
use rand::RngExt;
use rand::seq::IndexedRandom;
use serde_json::Value as Json;

use super::neighborhood;

/// The number of copies of the counterexample in one run.
const COPY_COUNT: u64 = 150;

/// Tries the counterexample's transactions at random times and without faults.
///
/// Each copy has an extra append to a key that one transaction appends to and another reads. The extra append starts
/// right after the appending transaction commits.
pub(super) fn try_retimed_transactions(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let plan = search.plan();
    let counterexample_positions =
        matching_evidence(search).next().map_or_default(|evidence| evidence_op_positions(search, evidence));
    let counterexample: Vec<&PlannedOp> =
        counterexample_positions.iter().map(|(client, index)| &plan.scripts[*client][*index]).collect();
    let op_count = all_op_positions(plan).len();
    let Some(candidate) = plan_with_copies(plan, &counterexample).filter(|_| op_count > counterexample.len() + 1)
    else {
        return Ok(());
    };
    let previous_trial = search.trial.clone();
    if search.try_candidates(std::iter::once(candidate))?.is_some() {
        neighborhood::try_nearest_operations(search)?;
        if all_op_positions(search.plan()).len() >= op_count {
            search.trial = previous_trial;
        }
    }
    Ok(())
}

/// Builds a plan with randomly timed copies of the counterexample. Returns `None` unless the workload uses multi-step
/// transactions on lists.
fn plan_with_copies(plan: &Plan, counterexample: &[&PlannedOp]) -> Option<Plan> {
    let micro_ops: Vec<&Json> = counterexample.iter().flat_map(|transaction| &transaction.op.args).collect();
    let max_txn_length = counterexample
        .iter()
        .map(|transaction| transaction.op.args.len() as u64)
        .max()
        .filter(|max_txn_length| *max_txn_length > 1)?;
    if !micro_ops.iter().all(|step| step[1].is_string() && (step[0] == "r" || step[0] == "append")) {
        return None;
    }
    let mut contended_appends: Vec<(usize, &Json)> = Vec::new();
    for (writer_index, transaction) in counterexample.iter().enumerate() {
        let other_micro_ops = counterexample
            .iter()
            .filter(|other_txn| *other_txn != transaction)
            .flat_map(|other_txn| &other_txn.op.args);
        let read_keys: Vec<&Json> = other_micro_ops.filter(|step| step[0] == "r").map(|step| &step[1]).collect();
        let appends = transaction.op.args.iter().filter(|step| step[0] == "append" && read_keys.contains(&&step[1]));
        contended_appends.extend(appends.map(|step| (writer_index, &step[1])));
    }
    let unused_value = micro_ops.iter().filter_map(|step| step[2].as_u64()).max()?.checked_add(1)?;
    let one_way_latency_ms = plan.latencies.iter().filter(|link| link.b == CLIENTS).map(|link| link.ms.max()).max()?;
    let round_trip_ms = 2 * one_way_latency_ms + plan.tick_ms;
    let txn_span_ms = (max_txn_length + 1) * round_trip_ms;
    let (rng, mut scripts) = (&mut labeled_rng(plan.seed, "retimed"), vec![Script::new(); counterexample.len() + 1]);
    for copy_index in 0..COPY_COUNT {
        let mut retime = |transaction: &PlannedOp| PlannedOp {
            at_ms: plan.start_ms + 3 * txn_span_ms * copy_index + rng.random_range(0..=txn_span_ms),
            ..transaction.clone()
        };
        let mut transactions: Vec<PlannedOp> = counterexample.iter().map(|transaction| retime(transaction)).collect();
        let &(writer_index, key) = contended_appends.choose(rng)?;
        let PlannedOp { at_ms, node, op } = transactions[writer_index].clone();
        let at_ms = at_ms + op.args.len() as u64 * round_trip_ms + rng.random_range(0..=2 * round_trip_ms);
        transactions.push(PlannedOp {
            at_ms,
            node,
            op: Op::new(&op.f, [serde_json::json!(["append", key, unused_value])]),
        });
        for (mut transaction, script) in transactions.into_iter().zip(&mut scripts) {
            for step in &mut transaction.op.args {
                step[1] = format!("{}c{copy_index}", step[1].as_str()?).into();
            }
            script.push(transaction);
        }
    }
    let length_ms = plan.start_ms + 3 * txn_span_ms * COPY_COUNT;
    Some(Plan {
        scripts,
        length_ms,
        schedule: Vec::new(),
        finale: Vec::new(),
        quiet_phase: Vec::new(),
        quiet_ms: 0,
        ..plan.clone()
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use netsplit_core::plan::Config;
    use netsplit_core::plan::case::Case;
    use netsplit_core::registry::Registry;

    use super::*;

    #[test]
    fn copies_have_unique_appends_and_require_a_transactional_workload() {
        let build_candidate = |workload: &str| {
            let config = Config { system: "raft".into(), workload: workload.into(), ..Config::default() };
            let case = Case::generate(0, &config, &Registry::builtin()).expect("the config is valid");
            let counterexample: Vec<&PlannedOp> = case.scripts[0].iter().take(8).collect();
            plan_with_copies(&case, &counterexample).map(|plan| case.with_plan(plan).expect("the plan is valid"))
        };
        assert!(build_candidate("register").is_none());
        let case = build_candidate("append").expect("the workload uses transactions");
        let micro_ops = case.scripts.iter().flatten().flat_map(|planned| &planned.op.args);
        let appends: Vec<String> = micro_ops.filter(|step| step[0] == "append").map(ToString::to_string).collect();
        assert!(appends.len() > 150 && appends.iter().collect::<BTreeSet<_>>().len() == appends.len());
    }
}
