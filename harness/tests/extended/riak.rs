//! Reproduces the lost updates of a set that is stored as a single value in a last-write-wins store.
//!
//! In this setup, Riak lost 72% of its acknowledged writes without any fault, and 91% under a partition with locks and
//! quorums (Kingsbury 2013, "Call me maybe: Riak"). A lock on each side of a partition serializes only the clients on
//! that side.
//!
//! Riak's fallback replicas started empty, so the winning side also lost the data from before the partition. Here, a
//! node on each side holds the value. The partition therefore loses all writes that were acknowledged by the side whose
//! last write was earlier.

use netsplit_runtime::node::rng::labeled_rng;
use netsplit_systems::shortener::short_code;
use netsplit_workloads::{Op, PlannedOp, Script};
use rand::RngExt;

use crate::published::{
    AcknowledgedWrite, MAJORITY_SIDE, MINORITY_SIDE, PARTITION_END_MS, PARTITION_START_MS, RUN_DURATION_MS, SEEDS,
    WriteStats, run_scripts,
};

/// Returns a script for a client that adds an element to the set every `interval_ms` milliseconds, each time at a
/// random node from `nodes`.
fn add_script(seed: u64, nodes: &[&str], client_index: usize, (interval_ms, duration_ms): (u64, u64)) -> Script {
    let mut rng = labeled_rng(seed, &format!("adder {client_index}"));
    let key = short_code("https://example.com/set/0?");
    let planned_add_at = |index: u64| PlannedOp {
        at_ms: index * interval_ms + client_index as u64 * interval_ms / 2,
        node: nodes[rng.random_range(0..nodes.len())].into(),
        op: Op::on(&key, "add", &[&format!("{client_index}{index:03}")]),
    };
    (0..duration_ms / interval_ms).map(planned_add_at).collect()
}

#[test]
fn unlocked_read_modify_write_loses_most_updates_without_faults() {
    let all_nodes = [MINORITY_SIDE.0, MAJORITY_SIDE.0].concat();
    for seed in SEEDS {
        let count_losses = |clients: usize| {
            let scripts = (0..clients).map(|client| add_script(seed, &all_nodes, client, (10, 2000))).collect();
            let stats = WriteStats::from_history(&run_scripts("quorum-lww", "set-rmw", seed, scripts, false));
            (stats.lost_writes().count(), stats.acknowledged_writes.len())
        };
        let (lost_count, acknowledged_count) = count_losses(5);
        println!("seed {seed}: {lost_count} of {acknowledged_count} lost by five clients at once");
        assert!(
            acknowledged_count > 300 && lost_count * 2 > acknowledged_count,
            "seed {seed}: {lost_count} of {acknowledged_count} are lost"
        );
        let (lost_count, acknowledged_count) = count_losses(1);
        assert!(
            acknowledged_count > 50 && lost_count == 0,
            "seed {seed}: one client after another, as with a lock, lost {lost_count} of {acknowledged_count}"
        );
    }
}

#[test]
fn per_side_locks_do_not_stop_one_side_from_overwriting_the_other() {
    // On the minority side, each round of an add waits for the timeout of a replica before a hint replaces it.
    const ADD_INTERVAL_MS: u64 = 1000;
    let planned_adds = (PARTITION_END_MS - PARTITION_START_MS) / ADD_INTERVAL_MS;

    for seed in SEEDS {
        let sides = [MINORITY_SIDE.0, MAJORITY_SIDE.0];
        let scripts =
            (0..2).map(|side| add_script(seed, sides[side], side, (ADD_INTERVAL_MS, RUN_DURATION_MS))).collect();
        let stats = WriteStats::from_history(&run_scripts("quorum-sloppy-lww", "set-rmw", seed, scripts, true));
        let is_during_partition = |add: &&AcknowledgedWrite| {
            add.start_ms >= u128::from(PARTITION_START_MS) && add.end_ms + 500 < u128::from(PARTITION_END_MS)
        };
        let [minority_counts, majority_counts] = sides.map(|nodes| {
            let side_writes = stats.acknowledged_writes.values().filter(|add| nodes.contains(&add.node.as_str()));
            let (surviving_writes, lost_writes): (Vec<_>, Vec<_>) =
                side_writes.filter(is_during_partition).partition(|add| add.survived);
            (surviving_writes.len(), lost_writes.len())
        });
        let (lost_count, acknowledged_count) = (stats.lost_writes().count(), stats.acknowledged_writes.len());
        println!(
            "seed {seed}: {lost_count} of {acknowledged_count} lost; during the partition survived and gone on each side {minority_counts:?} {majority_counts:?}"
        );
        let is_side_overwritten = |losing_counts: (usize, usize), winning_counts: (usize, usize)| {
            losing_counts.0 == 0 && losing_counts.1 as u64 * 10 >= planned_adds * 9 && winning_counts.1 == 0
        };
        assert!(
            is_side_overwritten(minority_counts, majority_counts)
                || is_side_overwritten(majority_counts, minority_counts),
            "seed {seed}: {minority_counts:?} {majority_counts:?}"
        );
        assert!(lost_count * 5 > acknowledged_count, "seed {seed}: only {lost_count} of {acknowledged_count} are lost");
    }
}
