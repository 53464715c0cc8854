//! The `crowd` workload updates a link while a burst of reads reaches it through random nodes.
//!
//! If a system exposes or acknowledges a write too early, the error is visible only until the write completes, and only
//! to a client that reads from another node. Each link is used only briefly, so the final reads see many links whose
//! last write never completed.

use netsplit_runtime::clients::shortener::short_code;
use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use crate::lasting::with_lasting_writes;
use crate::op::PlannedOp;
use crate::retarget::{RETARGET, initial_url};
use crate::{Op, Script, Workload, WorkloadShape};

/// The `crowd` workload, which reads a link through many nodes during an update.
pub const CROWD: Workload = Workload {
    name: "crowd",
    about: "update a link while many clients read it through all nodes",
    generate: |rng, shape| with_lasting_writes(generate(rng, shape), "create", &["write"]),
    ..RETARGET
};

/// The number of consecutive bursts that use the same link.
const BURSTS_PER_LINK: u64 = 5;

/// The number of operations in a burst, including the writes.
const OPS_PER_BURST: u64 = 5;

/// The writes of a burst start within this many milliseconds.
const WRITE_WINDOW_MS: u64 = 10;

/// The reads of a burst start within this many milliseconds, which is how long a write takes on a slow disk.
const READ_WINDOW_MS: u64 = 150;

/// Generates as many bursts as the rate allows. On average, one burst in three has two writes instead of one, each with
/// a new target.
fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let mut scripts = vec![Script::new(); shape.clients];
    let duration_ms = u64::try_from(shape.length.as_millis()).unwrap_or(u64::MAX);
    let burst_count = (duration_ms.saturating_mul(u64::from(shape.rate)) / 1000).div_ceil(OPS_PER_BURST).max(1);
    for burst_index in 0..burst_count {
        let link_url = initial_url(usize::try_from(burst_index / BURSTS_PER_LINK).unwrap_or(usize::MAX));
        let write_count = if rng.random_ratio(1, 3) { 2 } else { 1 };
        for op_index in 0..OPS_PER_BURST {
            let (op, window_ms) = if op_index < write_count {
                (
                    Op::on(&short_code(&link_url), "write", &[&format!("{link_url}/{burst_index}/{op_index}")]),
                    WRITE_WINDOW_MS,
                )
            } else {
                (Op::on(&short_code(&link_url), "read", &[]), READ_WINDOW_MS)
            };
            let at_ms = burst_index * duration_ms / burst_count + rng.random_range(0..window_ms);
            let node = shape.nodes.choose(rng).expect("a cluster has a node").clone();
            scripts[rng.random_range(0..shape.clients)].push(PlannedOp { at_ms, node, op });
        }
    }
    for script in &mut scripts {
        script.sort_by_key(|planned_op| planned_op.at_ms);
    }
    scripts
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rand::SeedableRng;

    use super::*;

    #[test]
    fn follows_each_write_with_reads_at_the_configured_rate() {
        let nodes = vec!["n1".to_owned(), "n2".to_owned()];
        let shape = WorkloadShape { nodes, clients: 10, rate: 80, length: Duration::from_secs(30) };
        let scripts = generate(&mut ChaCha8Rng::seed_from_u64(1), &shape);
        assert!(scripts.iter().all(|script| script.is_sorted_by_key(|planned_op| planned_op.at_ms)));
        let operations = scripts.concat();
        assert_eq!(operations.len(), 2400);
        for write in operations.iter().filter(|planned_op| planned_op.op.f == "write") {
            let is_in_window = |read: &&PlannedOp| (write.at_ms..write.at_ms + READ_WINDOW_MS).contains(&read.at_ms);
            let reads = operations
                .iter()
                .filter(|planned_op| planned_op.op.f == "read" && planned_op.op.key == write.op.key)
                .filter(is_in_window);
            assert!(reads.count() >= 2, "{write:?}");
        }
    }
}
