//! Tests `netsplit run --exhaustive` on the example systems. `netsplit compare` trusts the guarantees that these tests confirm.

use netsplit_systems::catalog::FLAWS;
use serde_json::Value;

use crate::program::{netsplit, run_expecting_exit, run_to_completion};

/// The variants of the shorteners that need a second fault or another kind: two restarts, a late message, a voter that has fallen
/// behind, and slow disks.
const BEYOND_ONE_FAULT: [&str; 4] =
    ["redis-torn-multi", "redis-ring-twice", "raft-any-leader", "quorum-no-crash-vectors"];

/// The operation under which each variant with such a bug is searched.
const OPERATIONS: [(&str, &str); 7] = [
    ("quorum-serves-empty", "replace"),
    ("quorum-one-source", "replace"),
    ("quorum-one-list", "resize"),
    ("raft-empty-votes", "replace"),
    ("raft-early-change", "resize"),
    ("crdt-reused-actor", "replace"),
    ("redis-ring-returns-stale", "resize"),
];

/// Runs a search, and returns its JSON document.
fn search(exit_code: i32, arguments: &str) -> Value {
    let dir = tempfile::tempdir().expect("there is a temporary directory");
    let mut command = netsplit();
    command.arg("run").args(arguments.split(' ')).args(["--exhaustive", "--no-shrink", "--format", "json"]);

    let output = run_expecting_exit(exit_code, command.current_dir(&dir)).stdout;
    serde_json::from_str(output.lines().next().expect("there is a document")).expect("the line is JSON")
}

fn count(document: &Value, verdict: &str) -> usize {
    let placements = document["placements"].as_array().expect("the placements are a list");
    placements.iter().filter(|placement| placement["verdict"] == verdict).count()
}

fn assert_correct_designs_pass(nodes: u32) {
    for system in ["ping-pong", "redis", "quorum", "raft", "crdt"] {
        let hosts = nodes + u32::from(system == "redis");
        let expected = 2_usize.pow(hosts - 1) - 1 + 5 * hosts as usize + 1;
        let document = search(0, &format!("{system} --nodes {nodes} --nemesis partition+crash+power-loss+pause+skew"));
        assert_eq!(count(&document, "valid"), expected, "{system}");
    }
}

#[test]
fn a_replacement_is_paired_with_each_fault_of_each_host() {
    let document = search(0, "quorum --nodes 3 --nemesis replace --workload retarget");
    assert_eq!((count(&document, "valid"), document["pairs"].as_array().map(Vec::len)), (3, Some(27)));
}

#[test]
fn the_correct_designs_pass_every_operation_that_they_claim() {
    for nodes in 3..=5 {
        for system in ["quorum", "raft"] {
            search(0, &format!("{system} --nodes {nodes} --nemesis replace+restore+resize+rolling-deploy"));
        }
        for system in ["ping-pong", "redis", "redis-ring", "crdt"] {
            search(0, &format!("{system} --nodes {nodes} --nemesis resize+rolling-deploy"));
        }
    }
}

#[test]
fn the_correct_designs_pass_on_three_nodes() {
    assert_correct_designs_pass(3);
}

#[test]
fn the_correct_designs_pass_on_four_and_five_nodes() {
    assert_correct_designs_pass(4);
    assert_correct_designs_pass(5);
}

#[test]
fn weak_quorums_converge_after_a_power_loss_of_the_coordinator() {
    assert_eq!(count(&search(0, "quorum:r=1 --nodes 3 --nemesis power-loss --workload retarget"), "valid"), 4);
}

#[test]
fn designs_with_other_parameters_keep_their_guarantees() {
    for system in [
        "quorum:r=1:w=1",
        "quorum:w=1",
        "quorum:r=1:w=3",
        "quorum:versions=timestamp",
        "quorum:sloppy=true",
        "quorum:read-repair=off",
        "raft:reads=lease",
        "raft:reads=local",
        "raft:reads=read-index",
        "crdt:gossip=1s",
        "redis:fsync=everysec",
        "redis-cache:ttl=5s",
    ] {
        search(0, &format!("{system} --nodes 3"));
    }
}

#[test]
fn every_variant_that_needs_at_most_one_fault_is_found() {
    let is_compared =
        |name: &&str| ["redis", "quorum", "raft", "crdt", "ping-pong"].iter().any(|base| name.starts_with(base));
    let mut variants: Vec<&str> = FLAWS.iter().map(|flaw| flaw.variant.name).filter(is_compared).collect();
    variants.retain(|name| !BEYOND_ONE_FAULT.contains(name));

    assert!(variants.len() >= 27, "{variants:?}");
    for variant in variants {
        let operation = OPERATIONS.iter().find(|(name, _)| *name == variant);
        let nemesis = operation.map_or_default(|(_, operation)| format!(" --nemesis {operation}"));
        assert_eq!(search(1, &format!("{variant} --nodes 3 --fail-fast{nemesis}"))["verdict"], "invalid", "{variant}");
    }
}

#[test]
fn fail_fast_ends_at_the_first_failing_placement() {
    let arguments = "redis:fsync=everysec --nodes 1 --workload claim --nemesis power-loss";
    let all = search(1, arguments)["placements"].as_array().unwrap().clone();
    let tried_count = all.iter().position(|placement| placement["verdict"] == "invalid").unwrap() + 1;
    assert!(tried_count < all.len());

    let document = search(1, &format!("{arguments} --fail-fast --jobs 4"));
    assert_eq!(document["placements"].as_array().unwrap()[..], all[..tried_count]);
    assert_eq!(document["not_tried"][0], format!("{} more placements", all.len() - tried_count));
}

#[test]
fn a_write_to_one_replica_is_lost_in_most_partitions() {
    let document = search(1, "quorum:w=1 --model durable --nemesis partition --workload retarget");
    assert!(count(&document, "invalid") >= 10, "{document}");
}

#[test]
fn a_host_that_resumes_gets_reads_before_it_has_caught_up() {
    for system in ["quorum:r=1:w=1", "redis-failover:wait=1"] {
        search(1, &format!("{system} --nodes 3 --model linearizable --nemesis pause --workload retarget --fail-fast"));
    }
}

#[test]
fn a_pass_names_the_faults_that_the_design_does_not_claim() {
    let document = search(0, "redis:fsync=everysec --nodes 1 --workload claim");
    assert!(document["not_tried"].to_string().contains("power-loss"), "{document}");
    assert_eq!(count(&search(1, "redis:fsync=everysec --nodes 1 --workload claim --nemesis power-loss"), "invalid"), 2);
}

#[test]
fn the_longest_pause_is_that_of_the_service_and_not_of_clients_at_a_failed_node() {
    let dir = tempfile::tempdir().unwrap();
    let [majority_ms, all_ms] = ["quorum:w=2", "quorum:w=3"].map(|system| {
        let flags = "--nodes 3 --workload retarget --fault power-loss=n1,at=4s,for=4s --duration 9s --format json";
        let output = run_expecting_exit(0, netsplit().args(["run", system]).args(flags.split(' ')).current_dir(&dir));
        let document: Value = serde_json::from_str(output.stdout.lines().next().unwrap()).unwrap();
        document["longest_pause_ms"].as_u64().unwrap()
    });
    assert!(majority_ms < 200 && (3900..4500).contains(&all_ms), "{majority_ms} and {all_ms}");
}

#[test]
fn a_failing_placement_is_an_ordinary_capsule() {
    let dir = tempfile::tempdir().unwrap();
    let arguments = "run raft-no-fsync --nodes 3 --exhaustive --nemesis power-loss --workload claim".split(' ');
    let output = run_expecting_exit(1, netsplit().args(arguments).current_dir(&dir)).stdout;

    let replay = output.lines().find_map(|line| line.strip_prefix("replay  netsplit ")).unwrap();
    assert!(replay.contains("-shrunk"), "{output}");
    run_expecting_exit(1, netsplit().args(replay.split(' ')).current_dir(&dir));
}

#[test]
fn a_flag_that_the_search_cannot_honor_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    for flags in [["--nemesis", "loss"], ["--seeds", "0..3"], ["--duration", "5s"], ["--fault", "crash=n1,at=1s"]] {
        let output = run_to_completion(netsplit().args(["run", "raft", "--exhaustive"]).args(flags).current_dir(&dir));
        assert_eq!(output.code, 64, "{}", output.combined_output());
    }
    assert_eq!(std::fs::read_dir(&dir).unwrap().count(), 0);
}
