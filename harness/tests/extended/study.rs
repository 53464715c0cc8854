//! Tests `netsplit compare --study` against figures that are computed on paper.

mod caches;
mod decisions;
mod limits;
mod links;
mod quorums;
mod situations;
mod skipped_runs;
mod staleness;

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use serde_json::Value;
use tempfile::TempDir;

use crate::program::{netsplit, run_expecting_exit};

/// The output directory and the JSON documents of one study.
struct Results {
    dir: TempDir,
    documents: Vec<Value>,
}

impl Results {
    /// Runs a study with the shortest faults, which is enough unless a test needs the random faults.
    fn of_study(text: &str, exit_code: i32) -> Results {
        Results::with_arguments(text, "--study study.toml --duration 2s", exit_code)
    }

    fn with_arguments(text: &str, arguments: &str, exit_code: i32) -> Results {
        let dir = tempfile::tempdir().expect("there is a temporary directory");
        fs::write(dir.path().join("study.toml"), text).expect("the directory is writable");
        let documents = compare(dir.path(), arguments, exit_code);
        Results { dir, documents }
    }

    fn of_kind(&self, kind: &str) -> impl Iterator<Item = &Value> {
        self.documents.iter().filter(move |document| document["kind"] == kind)
    }

    fn figure(&self, system: &str, region: &str, metric: &str) -> f64 {
        let mut rows = self.of_kind("metric");
        let row = rows.find(|row| row["system"] == system && row["region"] == region && row["metric"] == metric);
        let value = row.and_then(|row| row["value"].as_str()?.parse().ok());
        value.unwrap_or_else(|| panic!("{system} has no {metric} for `{region}`"))
    }

    /// Returns the requirements that each design is not known to meet.
    fn findings(&self) -> BTreeMap<&str, Vec<&str>> {
        let text = |value| Value::as_str(value).expect("the field is a string");
        let requirements =
            |findings| Value::as_array(findings).into_iter().flatten().map(|finding| text(&finding["requirement"]));
        self.of_kind("decision")
            .map(|decision| (text(&decision["system"]), requirements(&decision["findings"]).collect()))
            .collect()
    }
}

fn compare(dir: &Path, arguments: &str, exit_code: i32) -> Vec<Value> {
    let mut command = netsplit();
    command.args(["compare", "--out", "out", "--format", "json"]).args(arguments.split(' ')).current_dir(dir);
    let output = run_expecting_exit(exit_code, &mut command).stdout;
    output.lines().map(|line| serde_json::from_str(line).expect("each line is JSON")).collect()
}

const REGIONS: [&str; 4] = ["a", "b", "c", "far"];

/// The round trips of [`DEPLOYMENT`], in milliseconds.
const ROUND_TRIPS: [[f64; 4]; 4] =
    [[2.0, 30.0, 70.0, 60.0], [30.0, 2.0, 50.0, 80.0], [70.0, 50.0, 2.0, 20.0], [60.0, 80.0, 20.0, 2.0]];

/// The region of each node of [`DEPLOYMENT`].
const NODES: [usize; 4] = [0, 0, 1, 2];

const DEPLOYMENT: &str = r#"
seeds = 1
nemeses = ["none"]

[regions]
a = { nodes = 2 }
b = {}
c = {}
far = { nodes = 0 }

[round_trip]
a = { b = "30ms", c = "70ms", far = "60ms" }
b = { c = "50ms", far = "80ms" }
c.far = "20ms"

[workload]
rate = 30
keys = 1000

[require]
lost_writes = 0
survives = "region-loss"
c.read_p50 = "10ms"
"#;

const SYNC_MS: f64 = 6.0;

/// Returns the round trip from a node in `region` to its `count`-th nearest replica, of which it is the first.
fn round(region: usize, count: usize) -> f64 {
    let mut round_trips = NODES.map(|site| ROUND_TRIPS[region][site]);
    round_trips.sort_by(f64::total_cmp);
    if count == 1 { 0.0 } else { round_trips[count - 1] }
}

/// Returns the time that a node in `region` needs for a read and for a write.
fn on_paper(system: &str, region: usize) -> [f64; 2] {
    let to_b = if region == 1 { 0.0 } else { ROUND_TRIPS[region][1] };
    match system {
        "crdt" => [0.0, SYNC_MS],
        "redis:region=far" => [ROUND_TRIPS[region][3], ROUND_TRIPS[region][3] + SYNC_MS],
        "redis-failover:wait=1:region=b" => [to_b, to_b + SYNC_MS + round(1, 2) + SYNC_MS],
        "raft:reads=read-index:region=b" => [to_b + round(1, 3), to_b + SYNC_MS + round(1, 3) + SYNC_MS],
        "quorum" => [round(region, 3), 2.0 * round(region, 3) + SYNC_MS],
        "quorum:r=1:w=2:versions=timestamp" => [0.0, round(region, 2) + SYNC_MS],
        "quorum:r=1:w=3" => [0.0, round(region, 3) + SYNC_MS],
        _ => unreachable!(),
    }
}

#[test]
fn latencies_losses_and_decisions_equal_the_figures_on_paper() {
    let systems = [
        "crdt",
        "redis:region=far",
        "redis-failover:wait=1:region=b",
        "raft:reads=read-index:region=b",
        "quorum",
        "quorum:r=1:w=2:versions=timestamp",
        "quorum:r=1:w=3",
    ];
    let results = Results::with_arguments(
        &format!("systems = {systems:?}{DEPLOYMENT}"),
        "--study study.toml --duration 2s --detailed",
        1,
    );
    for system in systems {
        for (region, name) in REGIONS.into_iter().enumerate() {
            let nearest_region = region.min(2);
            for (metric, node_ms) in ["read_p50", "write_p50"].into_iter().zip(on_paper(system, nearest_region)) {
                let (expected, actual) =
                    (ROUND_TRIPS[region][nearest_region] + node_ms, results.figure(system, name, metric));
                // Each sync can end one tick late.
                assert!(
                    (0.0..=2.0).contains(&(actual - expected)),
                    "{system}: {name}.{metric} is {actual}, not {expected}"
                );
            }
        }
    }

    // Two replicas in `a` acknowledge a write while it is on its way to `b`, which takes 15 ms.
    let rpo = |region| results.figure("quorum:r=1:w=2:versions=timestamp", region, "rpo");
    assert!((1.0..15.0).contains(&rpo("a")) && rpo("b") <= 0.0 && rpo("c") <= 0.0, "{}", rpo("a"));
    assert!(results.figure("redis:region=far", "far", "rpo").is_infinite());
    for (metric, expected) in [("isolated_reads", [1.0; 3]), ("isolated_writes", [1.0, 0.0, 0.0])] {
        let shares = ["a", "b", "c"].map(|region| results.figure("quorum:r=1:w=2:versions=timestamp", region, metric));
        assert_eq!(shares.map(f64::to_bits), expected.map(f64::to_bits), "{metric}: {shares:?}");
    }

    // Without `a`, the second replica of `b` is in `c`. An isolated `b` or `c` has none, and a quarter of the clients.
    let during =
        |region, metric: &str| results.figure("quorum:r=1:w=2:versions=timestamp", region, &format!("during.{metric}"));
    for metric in ["region-loss.write_p50", "partition.write_p50"] {
        let excess_ms = during("b", metric) - (ROUND_TRIPS[1][1] + ROUND_TRIPS[1][2] + SYNC_MS);
        assert!((0.0..=2.0).contains(&excess_ms), "{metric}: {excess_ms}");
    }
    assert!((during("", "partition.writes_served") - 0.75).abs() < 1e-6);

    // A quorum sends a request and a reply to each of three peers in each round, and half of the requests take two rounds.
    assert!((results.figure("quorum", "", "messages") - 9.0).abs() < 0.5);
    for metric in ["fresh_after", "missed_own_writes", "convergence"] {
        assert!(
            results.figure("redis:region=far", "", metric) <= 0.0 && results.figure("crdt", "", metric) > 0.0,
            "{metric}"
        );
    }
    // A pull starts 200 ms after the previous one has ended.
    assert!((150.0..=305.0).contains(&results.figure("crdt", "", "fresh_after")));

    for system in ["crdt", "quorum:r=1:w=2:versions=timestamp"] {
        staleness::assert_curve_matches_history(&results, system);
    }

    let findings = results.findings();
    assert_eq!(findings["crdt"], ["lost_writes = 0"]);
    assert_eq!(findings["quorum:r=1:w=3"], ["lost_writes = 0", "survives = region-loss"], "R + W is only N");
    assert_eq!(findings["redis:region=far"], ["lost_writes = 0", "survives = region-loss", "c.read_p50 = 10ms"]);
}

#[test]
fn the_example_about_durability_picks_raft() {
    let results =
        Results::with_arguments(include_str!("../../examples/studies/durability.toml"), "--study study.toml", 0);
    let findings = results.findings();
    assert_eq!(findings["raft"], [""; 0]);
    assert_eq!(findings["redis:fsync=always"], ["survives = node-loss"]);
    assert!(findings["redis:fsync=everysec"].contains(&"survives = power-loss"));
    assert!(findings["redis-failover:wait=0"].contains(&"lost_writes = 0"));
    for anomaly in results.of_kind("anomaly") {
        let command = shlex::split(anomaly["command"].as_str().unwrap()).unwrap();
        run_expecting_exit(1, netsplit().args(&command[1..]).current_dir(&results.dir));
    }
}

#[test]
fn the_examples_match_the_schema() {
    let schema: Value = serde_json::from_str(include_str!("../../schema/study.schema.json")).unwrap();
    let errors = |text: &str| crate::schema::validation_errors(&toml::from_str(text).unwrap(), &schema);
    let entries = fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/examples/studies")).unwrap();
    let examples: Vec<_> = entries.map(|entry| entry.unwrap().path()).filter(|path| path.is_file()).collect();
    assert_eq!(examples.len(), 4);
    for text in examples.into_iter().map(|path| fs::read_to_string(path).unwrap()).chain([DEPLOYMENT.into()]) {
        assert_eq!(errors(&text), Vec::<String>::new());
    }
    assert_ne!(errors("[workload]\nread = '1%'"), Vec::<String>::new());
}

#[test]
fn a_wrong_system_of_a_study_is_reported_with_its_line_before_anything_runs() {
    for (system, expected) in [
        ("{ name = 'quorum', r = [1, 6] }", "at most 5"),
        ("{ name = 'quorum', read_repare = 'off' }", "did you mean `read-repair`"),
        ("'redis:region=mars'", "no region `mars`"),
        ("'ping-pong'", "use a link shortener"),
        ("'missing.toml'", "missing.toml"),
        ("{ name = 'etcd', timeout = '1s' }", "only the parameter `nodes`"),
    ] {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("study.toml"), format!("systems = [\n'raft',\n{system}]\n[workload]")).unwrap();
        let error =
            run_expecting_exit(64, netsplit().args(["compare", "--study", "study.toml"]).current_dir(&dir)).stderr;
        assert!(error.contains("study.toml: line 3: ") && error.contains(expected), "{system}: {error}");
        assert_eq!(fs::read_dir(&dir).unwrap().count(), 1);
    }
}

#[test]
fn a_baseline_fails_only_if_a_figure_is_worse() {
    let dir = tempfile::tempdir().unwrap();
    let changes = |flags: &str, exit_code| {
        let documents = compare(dir.path(), &format!("redis --nodes 3 --nemeses none {flags}"), exit_code);
        let changes = documents.into_iter().filter(|document| document["kind"] == "change");
        changes.map(|change| (change["metric"].to_string(), change["direction"].to_string())).collect::<Vec<_>>()
    };
    assert_eq!(changes("--seeds 0..1", 0), []);
    assert_eq!(changes("--seeds 0..2 --baseline out", 0), []);
    let change = |direction: &str| ("\"read_p50\"".to_owned(), format!("{direction:?}"));
    assert!(changes("--seeds 0..1 --baseline out --latency 30ms", 1).contains(&change("worse")));
    assert!(changes("--seeds 0..1 --baseline out", 0).contains(&change("better")));
}

#[test]
fn the_guarantee_that_follows_from_parameters_holds_under_the_faults_that_it_covers() {
    let systems = [
        "quorum:r=1:w=1",
        "quorum:r=2:w=2:versions=timestamp",
        "quorum:r=1:w=5:read-repair=always",
        "quorum:r=1:w=2:sloppy=true",
        "quorum:r=4:w=2:versions=timestamp",
        "raft:reads=local",
        "raft:reads=read-index:election-timeout=2s:timeout=300ms",
        "redis-cache:ttl=5s:fsync=everysec",
        "redis:fsync=everysec:timeout=3s",
        "crdt:gossip=3s",
    ];
    let dir = tempfile::tempdir().unwrap();
    let flags = "--workloads retarget --nemeses swarm --seeds 0..4 --duration 8s --canary-runs 1 --out out".split(' ');
    run_expecting_exit(0, netsplit().args(["campaign", &systems.join(",")]).args(flags).current_dir(&dir));
}
