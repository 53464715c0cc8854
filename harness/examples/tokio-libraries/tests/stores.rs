//! Checks the stores for linearizability.

use std::time::Duration;

use netsplit_testing::test;
use tokio_libraries::{grpc, raft};

const DURATION: Duration = Duration::from_secs(10);

#[test]
fn the_openraft_store_is_linearizable() {
    test(&raft::STORE).workload(&raft::WORKLOAD).nemesis("partition+crash+pause").time_limit(DURATION).run();
}

#[test]
fn an_unconfirmed_leader_returns_a_stale_value() {
    let result = test(&raft::STALE_STORE).workload(&raft::WORKLOAD).seeds(0..20).explore();

    let failure = result.found.expect("some seed reads from a deposed leader");
    println!("{failure}");
    assert_eq!(failure.signature.anomaly, "stale-read");
    // Shrinking ends with two replays, and it keeps the original run if they differ.
    assert!(failure.folder.to_string_lossy().ends_with("-shrunk"));
}

#[test]
fn the_tonic_store_is_linearizable() {
    test(&grpc::STORE).workload(&grpc::WORKLOAD).nodes(1).nemesis("crash+pause").time_limit(DURATION).seeds(0..4).run();
}
