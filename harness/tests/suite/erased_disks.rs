//! Tests of nodes that restart with an empty disk.

use netsplit::judge::Overall;
use netsplit::pipeline::Trial;
use netsplit::registry::Registry;
use netsplit_core::judge::stored::{Label, StoredRun};
use netsplit_runtime::node::monitor::Invariant;
use netsplit_runtime::system::{LossReason, System};
use netsplit_workloads::{Op, PlannedOp};

use super::cluster::{NODES, run_scenario};
use crate::saved_runs::{latest_trial, run_in, with_updates_undone};

fn system(name: &str) -> &'static System {
    Registry::builtin().system(name).expect("it is registered")
}

#[test]
fn an_erased_crdt_node_cannot_undo_an_update_that_every_node_had() {
    let targets = run_scenario(system("crdt"), async |cluster| {
        let code = cluster.create_link("n1", "https://old.example").await.body;
        cluster.request("n1", "PUT", &format!("/{code}"), &[], "url=https://new.example").await;
        cluster.sleep_ms(1000).await;

        cluster.erase_disk("n1");
        cluster.sleep_ms(100).await;
        cluster.partition(&["n1"], &["n2", "n3"]);
        cluster.restart("n1");
        cluster.sleep_ms(100).await;
        // The first request finds that the old connection is closed.
        cluster.lookup_link("n1", &code).await;
        assert_eq!(cluster.create_link("n1", "https://old.example").await.status, 201);
        cluster.heal(&["n1"], &["n2", "n3"]);
        cluster.sleep_ms(2000).await;

        let mut targets = Vec::new();
        for node in NODES {
            targets.push(cluster.lookup_link(node, &code).await.body);
        }
        targets
    });
    assert_eq!(targets, ["https://new.example"; 3]);
}

#[test]
fn the_requests_of_an_erased_node_are_not_taken_for_duplicates() {
    for name in ["raft", "redis-ring"] {
        run_scenario(system(name), async move |cluster| {
            for life in ["first", "second"] {
                for number in 0..4 {
                    let url = format!("https://{life}.example/{number}");
                    let created = cluster.create_link("n3", &url).await;
                    assert_eq!(created.status, 201, "{name} in its {life} life: {created:?}");
                    assert_eq!(cluster.lookup_link("n2", &created.body).await.body, url, "{name} in its {life} life");
                }

                cluster.erase_disk("n3");
                cluster.restart("n3");
                cluster.sleep_ms(2000).await;
                // This request finds that the old connection is closed.
                cluster.request("n3", "GET", "/a/b", &[], "").await;
            }
        });
    }
}

#[test]
fn an_erased_node_does_not_reuse_its_incarnation_number() {
    let dir = tempfile::tempdir().unwrap();
    let scenario = "--nodes 3 --fault amnesia=n3,at=3200ms,for=200ms --duration 4s --rate 5 --no-shrink --out .";
    for name in ["crdt", "quorum", "raft", "redis-cache", "tables", "two-phase-commit", "mailbox"] {
        let run = run_in(dir.path(), &format!("run {name} {scenario}"));
        assert!(run.code <= 3, "{}", run.combined_output());

        let trial = latest_trial(dir.path());
        assert!(trial.results.effects[0].is_effective(), "{name}");
        let violations = trial.recording.contradictions;
        let has_reuse = violations.iter().any(|violation| matches!(violation.invariant, Invariant::Incarnation(..)));
        assert!(!has_reuse, "{name}");
    }
}

#[test]
fn a_lost_disk_excuses_only_a_write_that_no_other_disk_had() {
    let dir = tempfile::tempdir().unwrap();
    let faults = "--fault isolate=n2,at=4s,for=2s --fault amnesia=n2,at=4500ms,for=100ms";
    run_in(
        dir.path(),
        &format!("run crdt --workload retarget --nodes 3 {faults} --duration 4s --rate 5 --no-shrink --out ."),
    );
    let mut case = latest_trial(dir.path()).case;
    let create = case.setup[0].clone();
    let update = Op::on(create.key(), "write", &["https://new.example"]);
    case.plan.finale = vec![Op::on(create.key(), "read", &[])];

    // Every node gets the update at 3200 ms, and only n2 gets it at 4200 ms.
    for (update_ms, expected_reasons, expected) in
        [(3200, vec![None], Overall::Invalid), (4200, vec![Some(LossReason::LostDisk)], Overall::Valid)]
    {
        // The first create finds that the old connection is closed.
        let ops = [(update_ms, &update), (5000, &create), (5200, &create)];
        case.plan.scripts = vec![ops.map(|(at_ms, op)| PlannedOp { at_ms, node: "n2".into(), op: op.clone() }).into()];

        let trial = with_updates_undone(Trial::run(case.clone()).unwrap());
        let assessment = trial.assessment();
        let reasons: Vec<_> = assessment.losses().map(|loss| loss.reason).collect();
        assert_eq!((reasons, trial.results.overall), (expected_reasons, expected), "at {update_ms} ms");

        let history = Label::attach(&trial.recording.history, &case, &trial.results, assessment);
        let stored_run = StoredRun::new(None, Label::read(&history), None, &case.registry).unwrap();
        assert_eq!(stored_run.judge(&history, |_| ()).overall, expected);
    }
}
