//! Grades the reference solution of each stage, and a typical wrong solution.

use std::fs;
use std::path::Path;

use serde_json::Value;
use tempfile::TempDir;

use crate::program::{netsplit, run_expecting_exit, run_to_completion};

const SHORTENER: (&str, &str) = ("shortener", include_str!("../../examples/exercises/shortener.py"));
const PING_PONG: (&str, &str) = ("ping-pong", include_str!("../../examples/exercises/ping_pong.py"));

/// Writes a starter to the directory `project`, and replaces its `stages.py`.
fn create_project(exercise: &str, solution: &str) -> TempDir {
    let dir = tempfile::tempdir().expect("there is a temporary directory");
    run_expecting_exit(0, netsplit().args(["new", "project", "--exercise", exercise]).current_dir(&dir));
    fs::write(dir.path().join("project/stages.py"), solution).expect("the directory is writable");
    dir
}

/// Returns the result of each stage.
fn grade(project: &Path, stages: &[&str], exit_code: i32) -> Vec<Value> {
    let mut command = netsplit();
    command.args(["grade", "--seeds", "1", "--jobs", "1", "--no-shrink", "--format", "json"]).current_dir(project);
    command.args(stages.iter().flat_map(|stage| ["--stage", stage]));
    let output = run_expecting_exit(exit_code, &mut command).stdout;
    let documents = output.lines().map(|line| serde_json::from_str::<Value>(line).expect("each line is JSON"));
    documents.filter(|document| document["kind"] == "stage").collect()
}

/// Changes the reference solution, and checks that the stage then fails with a finding of `checker`.
fn assert_fails((exercise, solution): (&str, &str), stage: &str, (right, wrong): (&str, &str), checker: &str) {
    assert!(solution.contains(right), "{right}");
    let dir = create_project(exercise, &solution.replacen(right, wrong, 1));
    let results = grade(&dir.path().join("project"), &[stage], 1);
    let signatures = results[0]["signatures"].to_string();
    assert!(signatures.contains(&format!("/{checker}")), "{stage} with `{wrong}`: {}", results[0]);
    let junit = fs::read_to_string(dir.path().join("project/results/grade/junit.xml")).expect("it was written");
    assert!(junit.contains("failures=\"1\"") && junit.contains(&format!("name=\"{stage}\"")), "{junit}");
    let report = junit.split_once("Report: ").and_then(|(_, rest)| rest.split_once('<')).expect("it names a report").0;
    assert!(dir.path().join("project/results/grade").join(report).is_file(), "{report}");
}

#[test]
fn the_reference_solutions_pass_every_stage() {
    for ((exercise, solution), stage_count) in [(SHORTENER, 5), (PING_PONG, 3)] {
        let dir = create_project(exercise, solution);
        assert_eq!(grade(&dir.path().join("project"), &[], 0).len(), stage_count);
    }
}

#[test]
fn a_claim_that_replaces_an_alias_fails_the_first_stage() {
    assert_fails(SHORTENER, "memory", ("if code not in self.links:", "if True:"), "linearizable");
}

#[test]
fn an_update_that_creates_a_link_fails_the_first_stage() {
    let (signature, upsert) = ("url: str) -> bool:", "url: str) -> bool:\n        self.create(code, url)");
    assert_fails(SHORTENER, "memory", (signature, upsert), "eventually");
}

#[test]
fn refusing_every_update_fails_the_first_stage() {
    let (signature, refusal) = ("url: str) -> bool:", "url: str) -> bool:\n        raise cluster.UnavailableError");
    assert_fails(SHORTENER, "memory", (signature, refusal), "availability/unavailable");
}

#[test]
fn a_log_without_fsync_loses_writes() {
    assert_fails(SHORTENER, "disk", ("os.fsync(self.log.fileno())", "pass"), "set-full/lost");
}

#[test]
fn a_check_before_a_write_to_redis_gives_an_alias_twice() {
    let check_then_write = r#"not self.read(code) and cluster.redis("SET", code, url)"#;
    assert_fails(SHORTENER, "redis", (r#"cluster.redis("SET", code, url, "NX")"#, check_then_write), "linearizable");
}

#[test]
fn a_quorum_that_needs_every_node_is_unavailable() {
    let needs_all = ("(len(cluster.PEERS) + 1) // 2", "len(cluster.PEERS)");
    assert_fails(SHORTENER, "quorum", needs_all, "availability/unavailable");
}

#[test]
fn a_crdt_that_sends_each_write_only_once_does_not_converge() {
    let (_, background_gossip) = SHORTENER.1.split_once("        threading.Thread(").unwrap();
    let (background_gossip, _) = background_gossip.split_once("STAGES").unwrap();
    let send_once = ")
    def save(self, entries):
        super().save(entries)
        cluster.broadcast({'store': entries})\n";
    assert_fails(SHORTENER, "crdt", (background_gossip, send_once), "eventual");
}

#[test]
fn wrong_ping_counters_fail_their_stages() {
    assert_fails(PING_PONG, "memory", ("+= 1", "+= 2"), "counter/above-upper-bound");
    assert_fails(PING_PONG, "disk", ("os.fsync(self.file.fileno())", "pass"), "counter/below-lower-bound");
    let forward_reads = "    def count(self, node):
        return super().count(node) if node == cluster.NODE else cluster.call(peer_of(node), {})[node]

    def receive(self, message):
        return self.counts

    def gossip(self): pass

def peer_of(node):
    return cluster.PEERS[[name for name in ['n1', 'n2', 'n3'] if name != cluster.NODE].index(node)]

class Unused:
    def gossip(";
    assert_fails(PING_PONG, "crdt", ("    def gossip(", forward_reads), "availability/unavailable");
}

#[test]
fn a_server_with_the_api_is_compared_like_an_example_system() {
    let dir = create_project(SHORTENER.0, &SHORTENER.1.replace(r#""memory": Memory"#, r#""memory": Disk"#));
    let project = dir.path().join("project");
    run_expecting_exit(
        0,
        netsplit().args("compare ./netsplit.toml --nemeses none --duration 2s".split(' ')).current_dir(&project),
    );
    let table = fs::read_to_string(project.join("results/compare/metrics.csv")).unwrap();
    assert!(table.contains("my-shortener,,duplicate_aliases,share,0.000000,"), "{table}");
}

#[test]
fn a_ping_counter_with_the_api_is_the_same_service_as_the_example() {
    let dir = create_project(PING_PONG.0, PING_PONG.1);
    let arguments = "compare ./netsplit.toml ping-pong --nemeses none --duration 2s --seeds 1 --detailed".split(' ');
    let output = run_to_completion(netsplit().args(arguments).current_dir(dir.path().join("project"))).stdout;
    assert!(output.contains("is a real program") && !output.contains("different service"), "{output}");
}
