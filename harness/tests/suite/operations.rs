//! Tests of deploys, replacements, restores and resizes.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit::checker::{Kind, Operation};
use netsplit::judge::Overall;
use netsplit::nemesis::{CutKind, DiskFaultKind, Fault, Step, Target};
use netsplit::pipeline::Trial;
use netsplit::plan::{BadConfig, Case, Config, Plan};
use netsplit::recording::StuckCause;
use netsplit::registry::Registry;
use netsplit::report::Report;

use crate::program::{netsplit, run_expecting_exit};

pub(crate) fn on(host: &str) -> Vec<Target> {
    vec![Target::Host(host.to_owned())]
}

/// Plans six seconds of load on three nodes. The times of the `steps` count from the start of the main phase.
pub(crate) fn plan(system: &str, workload: &str, steps: Vec<(u64, u64, Fault)>) -> Result<Case, BadConfig> {
    let config = Config {
        system: system.into(),
        workload: workload.into(),
        nemesis: "none".into(),
        nodes: 3,
        rate: 20,
        time_limit: Duration::from_secs(6),
        ..Config::default()
    };
    let case = Case::generate(1, &config, &Registry::builtin())?;

    let to_step =
        |((at_ms, lasts_ms, fault), id)| Step { id, at_ms: case.start_ms + at_ms, lasts_ms, mid_sync: false, fault };
    let schedule = steps.into_iter().zip(0..).map(to_step).collect();
    case.with_plan(Plan { schedule, nemesis: "schedule".into(), ..case.plan.clone() })
}

pub(crate) fn run(system: &str, workload: &str, steps: Vec<(u64, u64, Fault)>) -> Trial {
    Trial::run(plan(system, workload, steps).expect("the plan is valid")).expect("the run is simulated")
}

fn on_each_node(fault: fn(Vec<Target>) -> Fault) -> Vec<(u64, u64, Fault)> {
    ["n1", "n2", "n3"].map(|node| (2000, 100, fault(on(node)))).into()
}

#[test]
fn replacing_every_host_loses_no_write_but_unannounced_losses_do() {
    for system in ["quorum", "raft"] {
        let replaced = run(system, "set", on_each_node(|hosts| Fault::Replace { hosts }));
        assert_eq!(replaced.results.overall, Overall::Valid, "{system}");

        let erased = run(system, "set", on_each_node(|hosts| Fault::Amnesia { hosts }));
        assert_eq!(erased.results.overall, Overall::Invalid, "{system}");
    }
}

#[test]
fn a_replacement_of_tables_is_ready_when_it_has_loaded_them() {
    let trial = run("tables", "set", on_each_node(|hosts| Fault::Replace { hosts }));
    assert!(trial.recording.impacts.values().all(|impact| impact.completed_ms.is_some()));
    assert_eq!(trial.results.overall, Overall::Valid);
}

#[test]
fn an_operation_starts_when_the_last_is_complete() {
    let trial = run("raft", "set", on_each_node(|hosts| Fault::Replace { hosts }));

    let impacts: Vec<_> = trial.recording.impacts.values().collect();
    assert_eq!(impacts.iter().map(|impact| impact.is_postponed).collect::<Vec<_>>(), [false, true, true]);
    for pair in impacts.windows(2) {
        assert_eq!(pair[1].begun_ms, pair[0].completed_ms);
        assert!(pair[1].completed_ms > pair[1].begun_ms.map(|begun_ms| begun_ms + 100));
    }
}

#[test]
fn a_replacement_is_not_ready_while_it_starts_although_the_host_has_never_listened() {
    let case = plan("raft", "set", Vec::new()).unwrap();
    let slow_disk = Fault::Disk { hosts: on("n2"), trouble: DiskFaultKind::Slow(600) };
    let replace = |node| Fault::Replace { hosts: on(node) };
    let steps = [(0, 4000, slow_disk), (185, 75, replace("n2")), (185, 75, replace("n3"))];
    let to_step = |((at_ms, lasts_ms, fault), id)| Step { id, at_ms, lasts_ms, mid_sync: false, fault };
    let schedule = steps.into_iter().zip(0..).map(to_step).collect();
    let trial = Trial::run(case.with_plan(Plan { schedule, ..case.plan.clone() }).unwrap()).unwrap();

    assert!(trial.recording.impacts[&1].completed_ms > Some(260 + 600));
    assert_eq!(trial.results.overall, Overall::Valid);
}

#[test]
fn the_output_says_that_a_step_of_a_schedule_waited_for_another() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let mut command = netsplit();
    command.args(["run", "quorum", "--nodes", "3", "--workload", "set", "--duration", "4s", "--rate", "20"]);
    command.arg("--out").arg(dir.path());
    command.args(["--fault", "replace=n1,at=1s,for=1s", "--fault", "replace=n2,at=1s,for=1s"]);

    let stdout = run_expecting_exit(0, &mut command).stdout;
    assert!(stdout.contains("n2\" waited until 2."), "{stdout}");
}

#[test]
fn an_operation_that_waits_beyond_the_main_phase_is_skipped() {
    let isolation = Fault::Isolate { kind: CutKind::Drop, hosts: on("n1") };
    let mut steps = vec![(1900, 10_000, isolation)];
    steps.extend(on_each_node(|hosts| Fault::Replace { hosts }));
    let trial = run("quorum", "set", steps);

    let skipped: Vec<bool> = trial.recording.impacts.values().map(|impact| impact.is_skipped).collect();
    assert_eq!(skipped, [false, false, true, true]);
    assert_eq!(trial.results.overall, Overall::Valid);
}

#[test]
fn an_operation_that_never_completes_is_a_failure_to_recover() {
    let hosts = [on("n1"), on("n2")].concat();
    let trial = run("quorum", "set", vec![(2000, 100, Fault::Replace { hosts })]);

    let stuck = trial.results.stuck.iter().filter(|stuck| stuck.cause == StuckCause::Operation);
    assert_eq!(stuck.map(|stuck| &*stuck.node).collect::<Vec<_>>(), ["n1", "n2"]);
    assert_eq!(trial.results.overall, Overall::Liveness);

    let report = Report::new(&trial).markdown();
    assert!(report.contains("an operation never completed"));
    assert!(trial.case.has_unclaimed_faults() && !report.contains("quorum guarantees this"), "{report}");
}

#[test]
fn a_rolling_deploy_fails_no_request() {
    for system in ["quorum", "raft", "crdt", "redis"] {
        let trial = run(system, "retarget", on_each_node(Fault::graceful_stop));

        let exits = trial.recording.history.events().filter(|event| event.f == "exit");
        assert_eq!(exits.count(), 3, "{system}");
        let failure =
            trial.recording.history.client_events().find(|event| matches!(event.kind, Kind::Fail | Kind::Info));
        assert_eq!(failure.and_then(|event| event.error), None, "{system}");
    }
}

#[test]
fn a_node_that_is_added_gets_requests_only_after_it_has_joined() {
    for system in ["quorum", "raft", "crdt", "redis-ring"] {
        let case = plan(system, "set", Vec::new()).unwrap();
        let step = Step {
            id: 0,
            at_ms: 0,
            lasts_ms: 3000,
            mid_sync: false,
            fault: Fault::Leave { hosts: on("n3"), returns_empty: false },
        };
        let trial = Trial::run(case.with_plan(Plan { schedule: vec![step], ..case.plan.clone() }).unwrap()).unwrap();
        assert_eq!(trial.results.overall, Overall::Valid, "{system}");

        let joined_at = Duration::from_millis(trial.recording.impacts[&0].completed_ms.expect("the node has joined"));
        let first_request = trial.recording.history.client_events().find(|event| event.node == Some("n3")).unwrap();
        assert!(joined_at.as_secs() >= 3 && first_request.time >= joined_at, "{system}");
    }
}

#[test]
fn a_cluster_shrinks_to_one_node_and_grows_again() {
    for (system, workload) in [
        ("quorum", "set"),
        ("raft", "set"),
        ("crdt", "set"),
        ("ping-pong", "ping"),
        ("redis-ring", "counter"),
        ("redis-cache", "counter"),
    ] {
        for (leaving, returns_empty) in [(["n1", "n2"], false), (["n1", "n2"], true), (["n2", "n3"], true)] {
            let trial = run(
                system,
                workload,
                vec![(1500, 2500, Fault::Leave { hosts: leaving.map(on).concat(), returns_empty })],
            );
            assert_eq!(trial.results.overall, Overall::Valid, "{system} without {leaving:?}");
            assert_eq!(trial.recording.impacts[&0].counts["changes of the members"], 2);
        }
    }
}

#[test]
fn only_a_design_that_claims_resizes_is_resized() {
    for system in ["quorum:r=1", "quorum:r=2:w=2", "quorum:regions=2-1", "redis-failover"] {
        let error = plan(system, "set", vec![(1000, 1000, Fault::Leave { hosts: on("n3"), returns_empty: false })])
            .unwrap_err();
        assert!(error.to_string().contains("cannot be resized"), "{system}: {error}");
        assert_eq!(error.to_string().contains("the defaults of `quorum`"), system != "redis-failover", "{error}");
    }
}

#[test]
fn a_report_names_the_empty_return_that_destroyed_the_last_copy() {
    let leave = Fault::Leave { hosts: on("n3"), returns_empty: true };
    let amnesia = Fault::Amnesia { hosts: [on("n1"), on("n2")].concat() };
    let trial = run("crdt", "set", vec![(1500, 2500, leave), (3800, 1000, amnesia)]);

    let report = Report::new(&trial).markdown();
    assert!(report.contains("n3 made way for an empty host"), "{report}");
}

#[test]
fn the_caches_agree_with_a_restored_redis() {
    for system in ["redis-cache", "redis-ring"] {
        // The load ends with the restore, so no later write can repair a cache.
        let trial = run(system, "retarget", vec![(1000, 5000, Fault::Restore { hosts: on("redis") })]);
        assert_eq!(trial.results.overall, Overall::Invalid, "{system} lost the writes since the backup");

        let backup_at = Duration::from_millis(trial.case.start_ms + 1000);
        let operations = trial.recording.history.operations().unwrap();
        let lost_writes = operations.iter().filter(|write| write.f() == "write" && write.invocation().time > backup_at);
        let lost_urls: BTreeSet<_> = lost_writes.map(Operation::argument).collect();
        let mut final_reads =
            operations.iter().filter(|read| read.invocation().time >= trial.case.settled_at()).peekable();

        assert!(!lost_urls.is_empty() && final_reads.peek().is_some());
        assert!(final_reads.all(|read| read.response().is_some_and(|url| !lost_urls.contains(url))), "{system}");
    }
}

#[test]
fn an_empty_primary_that_returns_before_a_failover_erases_its_replicas() {
    let replace_primary = |downtime_ms| {
        let trial = run("redis-failover", "set", vec![(1000, downtime_ms, Fault::Replace { hosts: on("n1") })]);
        let has_erased = |line: &str| line.contains("discards its log") && line.contains("copies the log of n1");
        let erasures = trial.recording.log.host_lines().filter(|line| has_erased(line.text)).count();
        (trial.results.overall, erasures)
    };
    assert_eq!(replace_primary(50), (Overall::Invalid, 2));
    assert_eq!(replace_primary(4000).1, 0);
}

#[test]
fn the_clicks_of_a_cache_that_has_left_survive_a_power_loss_of_the_members() {
    for system in ["redis-ring", "redis-cache"] {
        let leave = Fault::Leave { hosts: on("n3"), returns_empty: true };
        let power_loss = Fault::PowerLoss { hosts: [on("n1"), on("n2")].concat(), torn_permille: 0 };
        let trial = run(system, "counter", vec![(2000, 1500, leave), (4500, 100, power_loss)]);
        assert_eq!(trial.results.overall, Overall::Valid, "{system}");
        assert!(trial.recording.impacts[&0].counts["bytes lost"] > 0);
    }
}
