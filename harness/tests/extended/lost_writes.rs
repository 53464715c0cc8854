//! Tests that all commands agree about lost writes, and that a design needs a reason to lose one.

use std::fs;

use netsplit::judge::Overall;
use netsplit::pipeline::Trial;
use netsplit_compare::metrics::anomaly::{self, AnomalyStatus, LOST_WRITE, STALE_READ};
use netsplit_compare::metrics::freshness::Freshness;
use serde_json::Value;

use crate::saved_runs::{SMALL, latest_trial, row, run_in, with_updates_undone};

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
        let shares = Freshness::new(&trial);
        assert_eq!(shares.lost_writes.hits, count as u64, "{scenario}");
        let anomalies = anomaly::find_all(&trial, trial.assessment());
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
fn a_lost_write_that_only_the_final_reads_miss_is_not_also_a_stale_read() {
    let dir = tempfile::tempdir().unwrap();
    let options = "--fault power-loss=redis,at=3s,for=200ms --duration 4s --rate 20 --no-shrink --out .";
    run_in(dir.path(), &format!("run redis:fsync=no --workload retarget {options}"));
    let mut case = latest_trial(dir.path()).case;
    case.plan.scripts.iter_mut().for_each(|script| script.retain(|request| request.at_ms < 2500));
    let trial = Trial::run(case).unwrap();
    assert!(trial.signatures().iter().any(|signature| signature.anomaly == STALE_READ));

    let anomalies = anomaly::find_all(&trial, trial.assessment());
    let names: Vec<_> = anomalies.iter().map(|anomaly| (anomaly.name.as_str(), anomaly.signature.is_some())).collect();
    assert_eq!(names, [(LOST_WRITE, true)]);
}

#[test]
fn a_create_at_a_stale_node_must_not_undo_updates() {
    for (system, isolated_from) in [("crdt", "4s"), ("quorum:r=1:w=1:versions=timestamp-after-read", "0s")] {
        let dir = tempfile::tempdir().unwrap();
        let fault = format!("--fault isolate=n1,at={isolated_from},for=12s");
        run_in(dir.path(), &format!("run {system} --workload retarget {fault} --duration 15s --no-shrink --out ."));
        let fixed = latest_trial(dir.path());
        assert_eq!((fixed.results.overall, fixed.assessment().losses().count()), (Overall::Valid, 0), "{system}");

        // The clocks agree, so the design has no excuse for such a loss.
        let results = with_updates_undone(fixed).results;
        assert_eq!(results.evidence().next().map(|(checker, _)| checker), Some("durable"), "{system}");
    }
}
