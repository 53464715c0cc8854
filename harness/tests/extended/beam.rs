//! Runs the Elixir and Erlang examples on the real BEAM, and compares the simulated systems that are modeled on OTP
//! with their originals. Both receive the same faults and the same operations at the same times.
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use Request::{Read, Write};
use netsplit::judge::Overall;
use netsplit::pipeline::Trial;
use netsplit::plan::{Config, Plan, schedule};
use netsplit::registry::Registry;
use netsplit::report::Report;
use netsplit::{cluster, simulate};
use netsplit_checker::{Operation, Outcome};
use netsplit_core::plan::MANUAL_NEMESIS;
use netsplit_core::plan::case::Case;
use netsplit_workloads::{Op, PlannedOp};
use tempfile::TempDir;

use crate::program::{netsplit, run_expecting_exit};

const EXAMPLES_DIR: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/elixir");

/// Copies an example to a temporary directory and compiles it as its documentation describes.
fn build_example(example: &str) -> TempDir {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let compile_command = if example == "otp" {
        "erl -noshell -s mnesia module_info -s erlang halt && erlc *.erl"
    } else {
        "mix compile"
    };
    let script = format!("cp -r \"$0/{example}/.\" . && {compile_command} && erlc \"$0/netsplit_bridge.erl\"");
    let output = Command::new("sh").args(["-c", &script, EXAMPLES_DIR]).current_dir(&dir).output().expect("sh starts");
    assert!(output.status.success(), "this needs `apt-get install elixir erlang-mnesia redis-server`: {output:?}");
    dir
}

fn load_registry(dir: &TempDir, file: &str) -> Registry {
    let cluster = cluster::read(&dir.path().join(file)).expect("the example config is valid");
    cluster.allow();
    Registry::builtin().with_cluster(&cluster)
}

/// Runs the example config `<stage>.toml` with the fault schedule `schism.toml`, asserts that the run exits with
/// `expected_exit_code`, and returns the Markdown report.
#[track_caller]
fn run_and_read_report(dir: &TempDir, config_name: &str, expected_exit_code: i32) -> String {
    let flags =
        format!("run {config_name}.toml --time-limit 8s --rate 10 --clients 5 --no-shrink --out runs --schedule");
    run_expecting_exit(
        expected_exit_code,
        netsplit().args(flags.split(' ')).arg(format!("{EXAMPLES_DIR}/schedules/schism.toml")).current_dir(dir),
    );
    std::fs::read_to_string(dir.path().join("runs/latest/report.html")).expect("a run has a report")
}

#[test]
fn partition_loses_pings_without_retries_and_the_report_decodes_them() {
    // The first ping leaves n1 as the partition starts, and the second ping is sent during the partition. Both are
    // retransmitted after the partition heals, but the receiving sockets are closed by then.
    let (dir, ping_scenario) = (
        build_example("ping_pong"),
        Scenario("schism.toml", &[(5980, "n1", Write("k1", 1)), (6300, "n1", Write("k1", 1))]),
    );
    let [buggy_trial, fixed_trial] =
        [("netsplit.toml", "ping-pong"), ("fixed.toml", "ping-pong-fixed")].map(|(file, system)| {
            let case = ping_scenario.build_case(&load_registry(&dir, file), system, "counter");
            let plan = Plan { finale: vec![Read("k1").as_op("counter")], quiet_ms: 5000, ..case.plan.clone() };
            Trial::run(case.with_plan(plan).expect("the plan is valid")).expect("the engine is available")
        });
    assert_eq!([buggy_trial.results.overall, fixed_trial.results.overall], [Overall::Invalid, Overall::Valid]);
    let trial = &buggy_trial;
    let report = Report::new(trial).markdown();
    assert!(report.contains(r#"PingPong.Consumer ← cast {:ping, "k1", 1, :n1} (lost)"#), "{report}");
    assert!(report.contains(r#"{:ping, "k1", 2, :n1} (lost)"#), "{report}");
}

#[test]
fn partitioned_cache_misses_links_unless_it_falls_back_to_redis() {
    let dir = build_example("shortener");
    assert!(run_and_read_report(&dir, "cache", 1).contains("set-full"));
    run_and_read_report(&dir, "cache-fixed", 0);
}

#[test]
fn a_ring_that_follows_the_connected_nodes_has_two_owners_in_a_partition() {
    let dir = build_example("shortener");
    assert!(run_and_read_report(&dir, "ring-connected", 1).contains("Stale read"));
    run_and_read_report(&dir, "ring", 0);
}

/// A client request that is independent of the workload.
#[derive(Clone, Copy)]
enum Request {
    /// Associates the number with a key, a name or a group.
    Write(&'static str, u32),
    Read(&'static str),
}

impl Request {
    fn as_op(self, workload: &str) -> Op {
        match (self, workload) {
            (Read(_), "set") => Op::new::<u32>("read", []),
            (Read(key), _) => Op::on(key, "read", &[]),
            (Write(key, _), "counter") => Op::on(key, "increment", &[]),
            (Write(_, number), "set") => Op::new("add", [number]),
            (Write(key, number), "registers") => Op { key: Some(key.into()), ..Op::new("write", [number]) },
            (Write(key, number), "presence") => Op::on(key, "join", &[&format!("m{number}")]),
            (Write(key, number), "names") => Op::on(key, "claim", &[&format!("p{number}")]),
            (Write(key, number), _) => Op::on(key, "claim", &[&format!("https://example.com/{number}")]),
        }
    }
}

/// The file name of an example fault schedule, and the client requests as `(time in milliseconds, node, request)`.
struct Scenario(&'static str, &'static [(u64, &'static str, Request)]);

impl Scenario {
    /// Runs the scenario on the real BEAM with the config file `file`, and returns the outcomes.
    fn run_on_beam(&self, dir: &TempDir, file: &str, workload: &str) -> String {
        self.run_outcomes(&load_registry(dir, file), file.trim_end_matches(".toml"), workload)
    }

    /// Runs the scenario on a built-in simulated system, and returns the outcomes.
    fn run_builtin(&self, system: &str, workload: &str) -> String {
        self.run_outcomes(&Registry::builtin(), system, workload)
    }

    /// Runs the scenario and returns the outcomes, formatted by `format_outcome` and separated by spaces.
    fn run_outcomes(&self, registry: &Registry, system: &str, workload: &str) -> String {
        let recording = simulate::run(&self.build_case(registry, system, workload)).expect("the engine is available");
        recording
            .history
            .operations()
            .expect("the history is well formed")
            .iter()
            .map(format_outcome)
            .collect::<Vec<_>>()
            .join(" ")
    }

    fn build_case(&self, registry: &Registry, system: &str, workload: &str) -> Case {
        let Scenario(faults, requests) = self;
        let config = Config {
            system: system.into(),
            workload: workload.into(),
            nemesis: "none".into(),
            nodes: 3,
            ..Config::default()
        };
        let base_case = Case::generate(0, &config, registry).expect("the config is valid");
        let length_ms = requests.last().expect("the scenario has a step").0.max(10_000) + 2000;
        let faults = std::fs::read_to_string(Path::new(EXAMPLES_DIR).join("schedules").join(faults))
            .expect("the schedule exists");
        let faults = schedule::read(&faults, &base_case.cluster(), Duration::from_millis(length_ms))
            .expect("the schedule is valid");
        let to_script = |&(at_ms, node, request): &(u64, &str, Request)| {
            vec![PlannedOp { at_ms, node: node.into(), op: request.as_op(workload) }]
        };
        let plan = Plan {
            nemesis: MANUAL_NEMESIS.into(),
            schedule: faults.schedule,
            scripts: requests.iter().map(to_script).collect(),
            finale: Vec::new(),
            quiet_phase: Vec::new(),
            length_ms,
            quiet_ms: 100,
            retries_requests: false,
            past_traffic: None,
            ..base_case.plan.clone()
        };
        base_case.with_plan(plan).expect("the plan is valid")
    }
}

/// Formats the outcome of an operation. The result is `ok` for a write, the digits of the value for a read, `-` for an
/// empty read, and `error` if the operation did not succeed.
fn format_outcome(operation: &Operation<'_>) -> String {
    let Outcome::Ok(value) = operation.outcome() else { return "error".into() };
    let digits: String = value.to_string().chars().filter(char::is_ascii_digit).collect();
    match operation.f() {
        "read" if digits.is_empty() => "-".into(),
        "read" => digits,
        _ => "ok".into(),
    }
}

/// Each side of a partition writes a key. Each side then reads the other side's key, both during the partition and long
/// after it heals.
const WRITES_ON_BOTH_SIDES: Scenario = Scenario(
    "schism.toml",
    &[
        (9500, "n1", Write("left", 1)),
        (9600, "n2", Write("right", 2)),
        (10_400, "n1", Read("right")),
        (10_500, "n2", Read("left")),
        (20_000, "n1", Read("right")),
        (20_100, "n2", Read("left")),
    ],
);

#[test]
fn both_partition_sides_accept_writes_unless_a_majority_is_required_and_mnesia_stays_split() {
    let otp_dir = build_example("otp");
    let beam_outcomes = ["mnesia.toml", "mnesia-majority.toml"]
        .map(|file| WRITES_ON_BOTH_SIDES.run_on_beam(&otp_dir, file, "registers"));
    let builtin_outcomes =
        ["tables", "tables-majority"].map(|system| WRITES_ON_BOTH_SIDES.run_builtin(system, "claim"));
    // The built-in systems simulate an operator who restarts n1 with the tables of the other nodes.
    assert_eq!(
        [beam_outcomes, builtin_outcomes],
        [["ok ok - - - -", "error ok - - - -"], ["ok ok - - 2 -", "error ok - - 2 -"]]
    );
}

#[test]
fn tables_match_mnesia_durability_only_with_sync_log() {
    const REQUESTS: &[(u64, &str, Request)] = &[(7600, "n1", Write("key", 1)), (15_000, "n2", Read("key"))];
    let (otp_dir, crash_scenario, power_loss_scenario) =
        (build_example("otp"), Scenario("crash-all.toml", REQUESTS), Scenario("power-loss.toml", REQUESTS));
    assert_eq!(
        [
            power_loss_scenario.run_on_beam(&otp_dir, "mnesia-sync-log.toml", "registers"),
            power_loss_scenario.run_builtin("tables", "claim")
        ],
        ["ok 1"; 2]
    );
    assert_eq!(power_loss_scenario.run_builtin("tables-no-sync", "claim"), "ok -");
    // Mnesia loses the write even in a process crash, because its log has not reached the operating system yet.
    assert_eq!(
        [
            crash_scenario.run_on_beam(&otp_dir, "mnesia.toml", "registers"),
            crash_scenario.run_builtin("tables-no-sync", "claim")
        ],
        ["ok -", "ok 1"]
    );
}

#[test]
fn name_conflict_keeps_the_holder_on_the_first_node_regardless_of_age() {
    const CONFLICTS: Scenario = Scenario(
        "schism.toml",
        &[
            (9500, "n1", Write("older", 1)),
            (9600, "n2", Write("newer", 2)),
            (10_300, "n2", Write("older", 3)),
            (10_400, "n1", Write("newer", 4)),
            (20_000, "n2", Read("older")),
            (20_100, "n2", Read("newer")),
        ],
    );
    assert_eq!(
        [
            CONFLICTS.run_on_beam(&build_example("otp"), "global.toml", "registers"),
            CONFLICTS.run_builtin("registry", "names")
        ],
        ["ok ok ok ok 1 4"; 2]
    );
}

#[test]
fn groups_list_reachable_members_during_a_partition_and_all_members_after_it() {
    const JOINS: Scenario = Scenario(
        "schism.toml",
        &[
            (5000, "n1", Write("group", 1)),
            (9500, "n2", Write("group", 2)),
            (10_400, "n1", Read("group")),
            (10_500, "n3", Read("group")),
            (20_000, "n1", Read("group")),
        ],
    );
    assert_eq!(
        [JOINS.run_on_beam(&build_example("otp"), "pg.toml", "set"), JOINS.run_builtin("groups", "presence")],
        ["ok ok 1 2 12"; 2]
    );
}

#[test]
fn one_broken_link_hides_members_from_the_third_node_in_otp_but_not_in_groups() {
    let reads = (6000..11_000).step_by(50).map(|at_ms| (at_ms, "n3", Read("group")));
    let requests: Vec<_> =
        [(5000, "n1", Write("group", 1)), (5100, "n2", Write("group", 2))].into_iter().chain(reads).collect();
    let (scenario, both_members_in_every_read) =
        (Scenario("one-link.toml", requests.leak()), format!("ok ok{}", " 12".repeat(100)));
    assert_eq!(scenario.run_builtin("groups", "presence"), both_members_in_every_read);
    let otp_dir = build_example("otp");
    let beam_outcomes = scenario.run_on_beam(&otp_dir, "pg.toml", "set");
    assert!(
        beam_outcomes.starts_with("ok ok 12")
            && beam_outcomes.split(' ').any(|outcome| ["-", "1", "2"].contains(&outcome)),
        "{beam_outcomes}"
    );

    let file = otp_dir.path().join("pg.toml");
    let text = std::fs::read_to_string(&file).expect("the example was copied");
    std::fs::write(file, text.replace("-noshell", "-noshell -kernel prevent_overlapping_partitions false"))
        .expect("the directory is writable");
    assert_eq!(scenario.run_on_beam(&otp_dir, "pg.toml", "set"), both_members_in_every_read);
}
