//! Tests that all commands agree about lost writes, and that a design needs a reason to lose one.

use std::fs;
use std::path::Path;

use netsplit::capsule::Capsule;
use netsplit::judge::{Overall, check_run};
use netsplit::pipeline::Trial;
use netsplit::registry::Registry;
use netsplit_compare::metrics::anomaly::{self, AnomalyStatus, LOST_WRITE};
use netsplit_compare::metrics::freshness::Freshness;
use serde_json::Value;

use crate::program::{CommandOutput, netsplit, run_to_completion};

const SMALL: &str = "--nodes 3 --duration 4s --rate 30 --jobs 1 --out .";

pub(crate) fn run_in(dir: &Path, arguments: &str) -> CommandOutput {
    run_to_completion(netsplit().current_dir(dir).args(arguments.split(' ')))
}

pub(crate) fn latest_trial(dir: &Path) -> Trial {
    let (_, case) = Capsule::read(&dir.join("latest/capsule.json"), &Registry::builtin()).expect("a run was saved");
    Trial::run(case).expect("the run is simulated")
}

fn row(output: &CommandOutput, label: &str) -> Option<String> {
    output.stdout.lines().find_map(|line| Some(line.strip_prefix("  ")?.strip_prefix(label)?.trim().to_owned()))
}

#[test]
fn run_check_compare_the_report_and_the_csv_agree_about_one_recording() {
    let scenarios = [
        "crdt --workload lifecycle --nemesis partition",
        "crdt --workload claim --nemesis none --model durable",
        "crdt-lossy --workload counter --nemesis none",
        "quorum:r=1:w=1 --workload crowd --nemesis partition",
        "quorum --workload retarget --nemesis slow-disk",
        "redis:fsync=no --workload register --fault power-loss=redis,at=3s,for=200ms",
        "raft --workload set --nemesis none --model linearizable",
        "ping-pong --nemesis crash",
        "quorum-no-fsync --workload set --nemesis blackout --model durable",
        "crdt --workload link-api --nemesis partition",
    ];

    let mut runs_with_losses = 0;
    for (seed, scenario) in scenarios.iter().enumerate() {
        let dir = tempfile::tempdir().unwrap();
        let dir = dir.path();
        let run = run_in(dir, &format!("run {scenario} --seed {seed} --no-shrink {SMALL}"));
        let text = row(&run, "Lost writes").unwrap_or_else(|| panic!("{}", run.combined_output()));
        let count: usize = text.split(' ').next().unwrap().parse().unwrap_or(0);
        runs_with_losses += usize::from(count > 0);

        fs::copy(dir.join("latest/history.jsonl"), dir.join("copy.jsonl")).unwrap();
        fs::copy(dir.join("latest/history.csv"), dir.join("copy.csv")).unwrap();
        for source in ["latest", "copy.jsonl", "copy.csv"] {
            let check = run_in(dir, &format!("check {source}"));
            assert_eq!(check.code, run.code, "{scenario}: {}", check.combined_output());
            for label in
                ["Eventually consistent", "Correct responses", "Durable", "Linearizable", "Lost writes", "Cross-check"]
            {
                assert_eq!(row(&check, label), row(&run, label), "{scenario}, {source}");
            }
        }
        assert_eq!(run_in(dir, "check copy.jsonl --model durable").code == 1, count > 0, "{scenario}");

        let report = fs::read_to_string(dir.join("latest/report.html")).unwrap();
        assert!(report.to_lowercase().contains(&text), "{scenario}: {report}");
        let results: Value = serde_json::from_slice(&fs::read(dir.join("latest/results.json")).unwrap()).unwrap();
        assert_eq!(results["lost_writes"].as_array().map_or(0, Vec::len), count, "{scenario}");

        let trial = latest_trial(dir);
        let shares = Freshness::new(&trial, &trial.recording.history.operations().unwrap());
        assert_eq!(shares.lost_writes.hits, count as u64, "{scenario}");
        let anomalies = anomaly::find_all(&trial, &trial.assess());
        let has = |name: &str, status| anomalies.iter().any(|anomaly| anomaly.name == name && anomaly.status == status);
        assert_eq!(has(LOST_WRITE, AnomalyStatus::Allowed), text.contains("allows"), "{scenario}");
        assert_eq!(has(LOST_WRITE, AnomalyStatus::Violation), run.stdout.contains("broke its"), "{scenario}");
        assert_eq!(
            has(LOST_WRITE, AnomalyStatus::UntoleratedFault),
            run.stdout.contains("guarantee under"),
            "{scenario}"
        );

        run_in(dir, &format!("run {scenario} --seeds {seed}..{} --no-shrink {SMALL}", seed + 2));
        let table = fs::read_to_string(dir.join("runs.csv")).unwrap();
        let cells = |line| table.lines().nth(line).unwrap().split(',');
        let expected = if text.starts_with("unknown") { String::new() } else { count.to_string() };
        assert!(cells(0).zip(cells(1)).any(|cell| cell == ("lost_writes", &expected)), "{table}");
    }
    assert!(runs_with_losses >= 4, "{runs_with_losses}");
}

#[test]
fn a_create_at_a_stale_node_undoes_updates_only_in_stored_plans() {
    for (system, isolated_from) in [("crdt", "4s"), ("quorum:r=1:w=1:versions=timestamp-after-read", "0s")] {
        let dir = tempfile::tempdir().unwrap();
        let fault = format!("--fault isolate=n1,at={isolated_from},for=12s");
        run_in(dir.path(), &format!("run {system} --workload retarget {fault} --duration 15s --no-shrink --out ."));
        let fixed = latest_trial(dir.path());
        assert_eq!((fixed.results.overall, fixed.assess().losses().count()), (Overall::Valid, 0), "{system}");

        let mut case = fixed.case.clone();
        case.plan.format = 10;
        let stored = Trial::run(case).unwrap();
        assert_eq!((stored.results.overall, stored.assess().losses().count()), (Overall::Valid, 1), "{system}");

        // The clocks agree, so a new run has no excuse for that history.
        let results = check_run(&fixed.case, &stored.recording);
        assert_eq!(results.evidence().next().map(|(checker, _)| checker), Some("durable"), "{system}");
    }
}

#[test]
fn the_model_durable_shrinks_to_one_lost_write_that_every_node_misses() {
    let dir = tempfile::tempdir().unwrap();
    let scenario = format!("run crdt --workload claim --nemesis none {SMALL}");
    assert!(run_in(dir.path(), &scenario).stdout.contains("--model durable"));
    assert_eq!(run_in(dir.path(), &format!("{scenario} --model durable")).code, 1);

    let capsule = dir.path().join("crdt-claim-none-0-shrunk/capsule.json");
    let trial = Trial::run(Capsule::read(&capsule, &Registry::builtin()).unwrap().1).unwrap();
    assert_eq!(trial.assess().counts.unwrap().lost_writes, 1);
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
    let trial = Trial::run(Capsule::read(&capsule, &Registry::builtin()).unwrap().1).unwrap();
    assert!(trial.assess().losses().any(|loss| loss.basis.is_binding()));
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
fn check_warns_about_a_history_without_a_completed_read() {
    let dir = tempfile::tempdir().unwrap();
    for (read_outcome, warns) in [("ok", false), ("fail", true)] {
        let events = [("invoke", "write 1"), ("ok", "write 1"), ("invoke", "cas [1 2]"), ("ok", "cas [1 2]")];
        let lines = events.into_iter().chain([("invoke", "read nil"), (read_outcome, "read 2")]);
        let lines =
            lines.map(|(kind, op)| format!("{{:process 0 :type :{kind} :f :{}}}", op.replacen(' ', " :value ", 1)));
        fs::write(dir.path().join("h.edn"), lines.collect::<Vec<_>>().join("\n")).unwrap();

        for command in ["check h.edn", "check h.edn --model cas-register"] {
            assert_eq!(run_in(dir.path(), command).stderr.contains("no read completed"), warns, "{command}");
        }
    }
}

#[test]
fn a_fifth_of_the_writes_to_links_stay_until_the_final_reads() {
    let dir = tempfile::tempdir().unwrap();
    for workload in ["retarget", "register", "crowd", "lifecycle", "aba"] {
        run_in(dir.path(), &format!("run redis --workload {workload} --nemesis none {SMALL}"));
        let trial = latest_trial(dir.path());
        let acknowledged = Freshness::new(&trial, &trial.recording.history.operations().unwrap()).lost_writes.all;
        let counted = trial.assess().counts.unwrap().counted_writes;
        assert!(5 * counted >= acknowledged && counted < acknowledged, "{workload}: {counted} of {acknowledged}");
    }
}
