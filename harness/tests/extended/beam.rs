//! The examples in Elixir and Erlang on the real BEAM, and the systems that were made after OTP beside their originals: both get the same
//! faults and the same operations at the same times.
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use netsplit::judge::Overall;
use netsplit::pipeline::Trial;
use netsplit::plan::case::Case;
use netsplit::plan::{BY_HAND, Config, Plan, schedule};
use netsplit::registry::Registry;
use netsplit::report::Report;
use netsplit::{cluster, simulate};
use netsplit_checker::{Operation, Outcome};
use netsplit_workloads::{Op, Planned};
use tempfile::TempDir;

use crate::program::{ended_with, netsplit};
use Ask::{Read, Write};

const EXAMPLES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/elixir");

/// A copy of an example, compiled as its page says.
fn built(example: &str) -> TempDir {
    let folder = tempfile::tempdir().expect("a temporary directory can be created");
    let compile = if example == "otp" {
        "erl -noshell -s mnesia module_info -s erlang halt && erlc *.erl"
    } else {
        "mix compile"
    };
    let script = format!("cp -r \"$0/{example}/.\" . && {compile} && erlc \"$0/netsplit_bridge.erl\"");
    let output = Command::new("sh").args(["-c", &script, EXAMPLES]).current_dir(&folder).output().expect("sh starts");
    assert!(output.status.success(), "this needs `apt-get install elixir erlang-mnesia redis-server`: {output:?}");
    folder
}

fn registry(folder: &TempDir, file: &str) -> Registry {
    let cluster = cluster::read(&folder.path().join(file)).expect("the example config is valid");
    cluster.allow();
    Registry::builtin().with_cluster(&cluster)
}

/// The report of a stage under `schism.toml`, which has to end with this code.
#[track_caller]
fn report(folder: &TempDir, stage: &str, code: i32) -> String {
    let flags =
        format!("run --cluster {stage}.toml --time-limit 8s --rate 10 --clients 5 --no-shrink --out runs --schedule");
    ended_with(
        code,
        netsplit().args(flags.split(' ')).arg(format!("{EXAMPLES}/schedules/schism.toml")).current_dir(folder),
    );
    std::fs::read_to_string(folder.path().join("runs/latest/report.md")).expect("a run has a report")
}

#[test]
fn a_cut_loses_pings_unless_they_are_repeated_and_the_report_shows_them_as_terms() {
    // One ping leaves n1 as the cut begins, and another behind it. Both are sent again after the heal, to sockets that are closed.
    let (folder, ping) =
        (built("ping_pong"), Scenario("schism.toml", &[(5980, "n1", Write("k1", 1)), (6300, "n1", Write("k1", 1))]));
    let [lost, fixed] = [("netsplit.toml", "ping-pong"), ("fixed.toml", "ping-pong-fixed")].map(|(file, system)| {
        let case = ping.case(&registry(&folder, file), system, "counter");
        let plan = Plan { finale: vec![Read("k1").as_op("counter")], quiet_ms: 5000, ..case.plan.clone() };
        Trial::of(case.with(plan).expect("the plan is valid")).expect("the engine is available")
    });
    assert_eq!([lost.results.overall, fixed.results.overall], [Overall::Invalid, Overall::Valid]);
    let Trial { case, recording, results } = &lost;
    let report = Report { case, recording, results, replay: "", frequency: None }.markdown();
    assert!(report.contains(r#"PingPong.Consumer ← cast {:ping, "k1", 1, :n1} (lost)"#), "{report}");
    assert!(report.contains(r#"{:ping, "k1", 2, :n1} (lost)"#), "{report}");
}

#[test]
fn a_cache_that_was_cut_off_lacks_links_unless_it_asks_redis() {
    let folder = built("shortener");
    assert!(report(&folder, "cache", 1).contains("set-full"));
    report(&folder, "cache-fixed", 0);
}

#[derive(Clone, Copy)]
enum Ask {
    /// Gives a key, a name or a group this number.
    Write(&'static str, u32),
    Read(&'static str),
}

impl Ask {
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

/// A schedule of the examples, and when which node is asked what, in milliseconds.
struct Scenario(&'static str, &'static [(u64, &'static str, Ask)]);

impl Scenario {
    fn real(&self, folder: &TempDir, file: &str, workload: &str) -> String {
        self.answers(&registry(folder, file), file.trim_end_matches(".toml"), workload)
    }

    fn ours(&self, system: &str, workload: &str) -> String {
        self.answers(&Registry::builtin(), system, workload)
    }

    /// A word for each operation.
    fn answers(&self, registry: &Registry, system: &str, workload: &str) -> String {
        let recording = simulate::run(&self.case(registry, system, workload)).expect("the engine is available");
        recording
            .history
            .operations()
            .expect("the history is well formed")
            .iter()
            .map(word)
            .collect::<Vec<_>>()
            .join(" ")
    }

    fn case(&self, registry: &Registry, system: &str, workload: &str) -> Case {
        let Scenario(faults, steps) = self;
        let config = Config {
            system: system.into(),
            workload: workload.into(),
            nemesis: "none".into(),
            nodes: 3,
            ..Config::default()
        };
        let drawn = Case::draw(0, &config, registry).expect("the config is valid");
        let length_ms = steps.last().expect("the scenario has a step").0.max(10_000) + 2000;
        let faults =
            std::fs::read_to_string(Path::new(EXAMPLES).join("schedules").join(faults)).expect("the schedule exists");
        let faults =
            schedule::read(&faults, &drawn.cluster(), Duration::from_millis(length_ms)).expect("the schedule is valid");
        let script = |&(at_ms, node, ask): &(u64, &str, Ask)| {
            vec![Planned { at_ms, node: node.into(), op: ask.as_op(workload) }]
        };
        let plan = Plan {
            nemesis: BY_HAND.into(),
            schedule: faults.schedule,
            scripts: steps.iter().map(script).collect(),
            finale: Vec::new(),
            length_ms,
            quiet_ms: 100,
            ..drawn.plan.clone()
        };
        drawn.with(plan).expect("the plan is valid")
    }
}

/// `ok` for a write, the digits of what was read or `-` for nothing, and `error`.
fn word(operation: &Operation<'_>) -> String {
    let Outcome::Ok(value) = operation.outcome() else { return "error".into() };
    let digits: String = value.to_string().chars().filter(char::is_ascii_digit).collect();
    match &*operation.invocation.f {
        "read" if digits.is_empty() => "-".into(),
        "read" => digits,
        _ => "ok".into(),
    }
}

/// Each side of a cut writes, and is asked for what the other has written: during the cut, and long after it.
const BOTH_SIDES: Scenario = Scenario(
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
fn both_sides_of_a_cut_write_to_tables_unless_they_need_a_majority_and_mnesia_stays_split() {
    let otp = built("otp");
    let real = ["mnesia.toml", "mnesia-majority.toml"].map(|file| BOTH_SIDES.real(&otp, file, "registers"));
    let ours = ["tables", "tables-majority"].map(|system| BOTH_SIDES.ours(system, "claim"));
    // Ours have an operator, who restarts n1 with the tables of the others.
    assert_eq!([real, ours], [["ok ok - - - -", "error ok - - - -"], ["ok ok - - 2 -", "error ok - - 2 -"]]);
}

#[test]
fn tables_keep_what_mnesia_keeps_only_with_sync_log() {
    const STEPS: &[(u64, &str, Ask)] = &[(7600, "n1", Write("key", 1)), (15_000, "n2", Read("key"))];
    let (otp, crash, power_loss) =
        (built("otp"), Scenario("crash-all.toml", STEPS), Scenario("power-loss.toml", STEPS));
    assert_eq!(
        [power_loss.real(&otp, "mnesia-sync-log.toml", "registers"), power_loss.ours("tables", "claim")],
        ["ok 1"; 2]
    );
    assert_eq!(power_loss.ours("tables-no-sync", "claim"), "ok -");
    // Mnesia's log has not even reached the operating system.
    assert_eq!([crash.real(&otp, "mnesia.toml", "registers"), crash.ours("tables-no-sync", "claim")], ["ok -", "ok 1"]);
}

#[test]
fn of_two_holders_of_a_name_that_on_the_first_node_stays_whether_it_is_older_or_newer() {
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
        [CONFLICTS.real(&built("otp"), "global.toml", "registers"), CONFLICTS.ours("registry", "names")],
        ["ok ok ok ok 1 4"; 2]
    );
}

#[test]
fn groups_show_their_own_side_during_a_cut_and_all_after_it() {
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
    assert_eq!([JOINS.real(&built("otp"), "pg.toml", "set"), JOINS.ours("groups", "presence")], ["ok ok 1 2 12"; 2]);
}

#[test]
fn one_cut_link_takes_members_from_the_third_node_in_otp_and_not_in_groups() {
    let reads = (6000..11_000).step_by(50).map(|at_ms| (at_ms, "n3", Read("group")));
    let steps: Vec<_> =
        [(5000, "n1", Write("group", 1)), (5100, "n2", Write("group", 2))].into_iter().chain(reads).collect();
    let (scenario, always_both) = (Scenario("one-link.toml", steps.leak()), format!("ok ok{}", " 12".repeat(100)));
    assert_eq!(scenario.ours("groups", "presence"), always_both);
    let otp = built("otp");
    let real = scenario.real(&otp, "pg.toml", "set");
    assert!(real.starts_with("ok ok 12") && real.split(' ').any(|word| ["-", "1", "2"].contains(&word)), "{real}");

    let file = otp.path().join("pg.toml");
    let text = std::fs::read_to_string(&file).expect("the example was copied");
    std::fs::write(file, text.replace("-noshell", "-noshell -kernel prevent_overlapping_partitions false"))
        .expect("the directory is writable");
    assert_eq!(scenario.real(&otp, "pg.toml", "set"), always_both);
}
