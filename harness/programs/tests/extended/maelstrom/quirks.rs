//! Tests that unusual nodes get the same verdict as in Maelstrom, and that a pass has tested its faults.

use std::time::Duration;

use netsplit_core::judge::Overall;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Config, Plan};
use netsplit_core::registry::Registry;
use netsplit_nemesis::{Fault, Step};
use netsplit_programs::config_types::{ProgramConfig, ProgramPlan};
use netsplit_programs::maelstrom::Maelstrom;
use netsplit_programs::maelstrom::options::WorkloadKind::{
    self, Broadcast, Echo, Kafka, LinKv, TxnRwRegister, UniqueIds,
};

use super::{PYTHON, require_program};

/// Generates a run of `quirks.py` that lasts two seconds.
fn generate(workload: WorkloadKind, quirk: &str, nodes: usize, nemesis: &str) -> Case {
    require_program(PYTHON);
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/extended/maelstrom/quirks.py");
    let cluster = Maelstrom::new(workload).into_cluster(&[PYTHON, "-IS", script, quirk].map(str::to_owned), nodes);
    cluster.allow();

    let registry = Registry::builtin().with_cluster(&cluster);
    let defaults = Config::for_first_system(&registry).unwrap();
    let time_limit = Duration::from_secs(2);
    let config = Config { nemesis: nemesis.into(), nodes, clients: 2 * nodes, rate: 40, time_limit, ..defaults };
    Case::generate(SEED, &config, &registry).unwrap()
}

/// In this seed, a read precedes the first broadcast.
const SEED: u64 = 3;

/// Returns the first anomaly of a run, or else its verdict.
fn outcome(case: Case) -> String {
    let results = Trial::run(case).unwrap().results;
    match (results.evidence().next(), results.overall) {
        (Some((_, evidence)), _) => evidence.anomaly.clone(),
        (None, Overall::Vacuous) => format!("inconclusive: {}", results.vacuous.as_deref().unwrap_or_default()),
        (None, overall) => format!("{overall:?}").to_lowercase(),
    }
}

/// Returns the plan of `case`, with a crash of n0 during this part of the main phase.
fn with_crash(case: &Case, after_ms: u64, lasts_ms: u64) -> Plan {
    let fault = Fault::Crash { hosts: vec![case.nodes[0].clone().into()] };
    let schedule = vec![Step { id: 0, at_ms: case.start_ms + after_ms, lasts_ms, mid_sync: false, fault }];
    Plan { schedule, nemesis: "crash".into(), ..case.plan.clone() }
}

#[test]
fn a_client_may_poll_the_same_logs_twice_at_the_end() {
    let case = generate(Kafka, "none", 1, "none");
    let finale = [&case.finale[..], &case.finale[..]].concat();
    let plan = Plan { finale, scripts: case.scripts[..1].to_vec(), ..case.plan.clone() };
    assert_eq!(outcome(case.with_plan(plan).unwrap()), "valid");
}

#[test]
fn a_store_that_forgets_every_write_does_not_pass_a_weak_level() {
    let mut case = generate(TxnRwRegister, "forgetful", 1, "none");
    let mut cluster = case.program_config().unwrap().clone();
    let options = cluster.maelstrom.as_mut().unwrap();
    options.consistency_models = vec!["read-committed".into()];
    case.plan.set_program_config(cluster);
    let case = case.with_plan(case.plan.clone()).unwrap();
    assert_eq!(outcome(case), "inconclusive: rw-register: no transaction read the write of another");
}

#[test]
fn a_node_gets_the_same_verdict_as_in_maelstrom() {
    for (workload, quirk, expected) in [
        (Broadcast, "none", "valid"),
        (Broadcast, "omit-empty", "valid"),
        (Broadcast, "repetitions", "valid"),
        (Broadcast, "no-code", "valid"),
        (Broadcast, "chatty", "valid"),
        (Broadcast, "extra-field", "never-answered"),
        (Echo, "slow-start", "valid"),
        (Echo, "errors", "not-echoed"),
        (Echo, "drops", "not-echoed"),
        (Echo, "no-in-reply-to", "no-in-reply-to"),
        (UniqueIds, "wide-ids", "valid"),
        (TxnRwRegister, "none", "valid"),
        (Kafka, "none", "valid"),
        (Kafka, "stale-polls", "valid"),
        (LinKv, "no-swaps", "inconclusive: answers: no `cas` request succeeded"),
    ] {
        assert_eq!(outcome(generate(workload, quirk, 1, "none")), expected, "{workload:?}, {quirk}");
    }
}

#[test]
fn a_follower_may_decline_the_final_read() {
    assert_eq!(outcome(generate(LinKv, "follower", 2, "partition")), "valid");
}

#[test]
fn a_partition_must_block_a_message_unless_the_nodes_never_communicate() {
    assert_eq!(outcome(generate(UniqueIds, "none", 2, "partition")), "valid");
    assert!(outcome(generate(UniqueIds, "greeting", 2, "partition")).starts_with("inconclusive: none of the planned"));
}

#[test]
fn a_request_follows_every_restart() {
    for (workload, expected) in [(UniqueIds, "duplicated"), (Echo, "valid")] {
        let case = generate(workload, "none", 2, "none");

        let during_load = Plan { finale: Vec::new(), quiet_phase: Vec::new(), ..with_crash(&case, 500, 500) };
        assert_eq!(outcome(case.with_plan(during_load).unwrap()), expected);

        let mut after_load = with_crash(&case, 1500, 500);
        after_load.scripts.iter_mut().for_each(|script| script.retain(|op| op.at_ms < case.start_ms + 1000));
        assert_eq!(outcome(case.with_plan(after_load).unwrap()), expected);
    }
}

#[test]
fn the_responses_of_other_nodes_do_not_test_a_restart() {
    let case = generate(UniqueIds, "none", 2, "none");
    let mut plan = Plan { finale: Vec::new(), quiet_phase: Vec::new(), ..with_crash(&case, 1000, 200) };
    for script in &mut plan.scripts {
        script.retain(|op| op.node != case.nodes[0] || op.at_ms < case.start_ms + 900);
    }
    assert!(outcome(case.with_plan(plan).unwrap()).starts_with("inconclusive: no restarted node responded"));
}
