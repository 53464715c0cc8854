//! Tests which runs count as having lost a write, and how they shrink.

use std::fs;

use netsplit::capsule::Capsule;
use netsplit::pipeline::Trial;
use netsplit::registry::Registry;
use netsplit_compare::metrics::freshness::Freshness;
use netsplit_programs::ProgramRegistry;

use crate::saved_runs::{SMALL, latest_trial, row, run_in};

#[test]
fn the_model_durable_shrinks_to_one_lost_write_that_every_node_misses() {
    let dir = tempfile::tempdir().unwrap();
    let scenario = format!("run crdt --workload claim --nemesis none {SMALL}");
    assert!(run_in(dir.path(), &scenario).stdout.contains("--model durable"));
    assert_eq!(run_in(dir.path(), &format!("{scenario} --model durable")).code, 1);

    let capsule = dir.path().join("crdt-claim-none-0-shrunk/capsule.json");
    let trial = Trial::run(Capsule::read(&capsule, &Registry::builtin().with_programs()).unwrap().1).unwrap();
    assert_eq!(trial.assessment().counts.as_ref().unwrap().lost_writes, 1);
    assert_eq!(trial.case.finale_nodes.len(), trial.case.nodes.len());
}

#[test]
fn a_forbidden_loss_does_not_shrink_to_an_allowed_loss() {
    let dir = tempfile::tempdir().unwrap();
    run_in(
        dir.path(),
        &format!("run crdt-resurrects --workload lifecycle --nemesis partition --model durable {SMALL}"),
    );

    let capsule = dir.path().join("crdt-resurrects-lifecycle-partition-0-shrunk/capsule.json");
    let trial = Trial::run(Capsule::read(&capsule, &Registry::builtin().with_programs()).unwrap().1).unwrap();
    assert!(trial.assessment().losses().any(|loss| loss.basis.is_binding()));
}

#[test]
fn a_run_without_an_acknowledged_write_is_inconclusive() {
    let dir = tempfile::tempdir().unwrap();
    for (system, start) in [("crdt", "5ms"), ("quorum", "2s")] {
        let fault = format!(r#"--fault disk=["n1","n2","n3"],trouble=full,at={start},for=20s"#);
        let run = run_in(dir.path(), &format!("run {system} --workload retarget {fault} {SMALL}"));
        assert_eq!((run.code, row(&run, "Linearizable").as_deref()), (2, Some("inconclusive")), "{}", run.stdout);
    }
}

#[test]
fn check_needs_a_read_or_a_condition_that_follows_a_write() {
    let dir = tempfile::tempdir().unwrap();
    for (second, read_outcome, code) in [("write 2", "ok", 0), ("cas [1 2]", "fail", 0), ("write 2", "fail", 2)] {
        let events = [("invoke", "write 1"), ("ok", "write 1"), ("invoke", second), ("ok", second)];
        let lines = events.into_iter().chain([("invoke", "read nil"), (read_outcome, "read 2")]);
        let lines =
            lines.map(|(kind, op)| format!("{{:process 0 :type :{kind} :f :{}}}", op.replacen(' ', " :value ", 1)));
        fs::write(dir.path().join("h.edn"), lines.collect::<Vec<_>>().join("\n")).unwrap();

        for command in ["check h.edn", "check h.edn --model cas-register"] {
            assert_eq!(run_in(dir.path(), command).code, code, "{second}, {read_outcome}: {command}");
        }
    }
}

#[test]
fn a_fifth_of_the_writes_to_links_stay_until_the_final_reads() {
    let dir = tempfile::tempdir().unwrap();
    for workload in ["retarget", "register", "crowd", "lifecycle", "aba"] {
        run_in(dir.path(), &format!("run redis --workload {workload} --nemesis none {SMALL}"));
        let trial = latest_trial(dir.path());
        let acknowledged = Freshness::new(&trial).lost_writes.all;
        let counted = trial.assessment().counts.as_ref().unwrap().counted_writes;
        assert!(5 * counted >= acknowledged && counted < acknowledged, "{workload}: {counted} of {acknowledged}");
    }
}
