//! Maelstrom-style partitions. They separate only nodes, so clients and services can still reach every node. Messages
//! across a partition are dropped.

use std::time::Duration;

use netsplit_core::plan::to_millis;
use netsplit_nemesis::partition::{BRIDGE, HALVES, ISOLATE_ONE, MAJORITIES_RING, UNIFORM_SIZE};
use netsplit_nemesis::{Cluster, CutKind, Fault, Nemesis, Phase, Schedule, Step};
use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

/// Replaces the built-in `partition` nemesis for Maelstrom nodes.
pub(crate) const PARTITION: Nemesis = Nemesis {
    name: "partition",
    about: "partitions of any shape that drop messages between nodes; clients and services can still reach every node",
    families: &["partition"],
    schedule: generate_schedule,
};

/// The mean duration of a partition, which is also the mean time between partitions.
const MEAN_INTERVAL_MS: u64 = 10_000;

/// The minimum duration of a partition.
const MIN_DURATION_MS: u64 = 500;

/// The minimum duration of the first partition, in which even nodes that gossip rarely send a message.
const MIN_FIRST_DURATION_MS: u64 = 5000;

const SHAPES: [Nemesis; 5] = [HALVES, ISOLATE_ONE, UNIFORM_SIZE, BRIDGE, MAJORITIES_RING];

/// The shapes that leave a path between any two nodes. They miss a sparse topology if it uses only the remaining links.
const CONNECTED_SHAPES: [&str; 2] = [BRIDGE.name, MAJORITIES_RING.name];

/// Generates the partition schedule. A short run may have only one partition, so the first partition starts in the first
/// half of the run, lasts long enough to block a message, and disconnects the cluster.
fn generate_schedule(rng: &mut ChaCha8Rng, cluster: &Cluster, phase: Phase) -> Schedule {
    let length_ms = to_millis(phase.length);
    let max_duration_ms = (2 * MEAN_INTERVAL_MS * u64::from(phase.calm_permille) / 1000).max(2 * MIN_DURATION_MS);
    let mut schedule = Schedule::new();
    let mut start_ms = rng.random_range(0..=max_duration_ms.min(length_ms / 2));
    while start_ms + MIN_DURATION_MS < length_ms && cluster.nodes.len() > 1 {
        let is_first = schedule.is_empty();
        let min_duration_ms = if is_first { MIN_FIRST_DURATION_MS.min(max_duration_ms / 2) } else { MIN_DURATION_MS };
        let duration_ms =
            rng.random_range(MIN_DURATION_MS..=max_duration_ms).max(min_duration_ms).min(length_ms - start_ms);
        let id = u32::try_from(schedule.len()).expect("a schedule has fewer than 2^32 steps");
        schedule.push(Step {
            id,
            at_ms: start_ms,
            lasts_ms: duration_ms,
            mid_sync: false,
            fault: random_partition(rng, cluster, if is_first { &CONNECTED_SHAPES } else { &[] }),
        });
        start_ms += duration_ms + rng.random_range(MIN_DURATION_MS..=max_duration_ms);
    }
    schedule
}

fn random_partition(rng: &mut ChaCha8Rng, cluster: &Cluster, excluded_shapes: &[&str]) -> Fault {
    let default_phase = Phase { length: Duration::from_secs(10), calm_permille: 1000 };
    loop {
        let shape = SHAPES.choose(rng).expect("the list of shapes is not empty");
        if excluded_shapes.contains(&shape.name) {
            continue;
        }
        let Some(step) = (shape.schedule)(rng, cluster, default_phase).into_iter().next() else { continue };
        let mut fault = step.fault;
        if let Fault::Cut { kind, .. } | Fault::CutLinks { kind, .. } | Fault::Isolate { kind, .. } = &mut fault {
            *kind = CutKind::Drop;
        }
        if !fault.is_noop() {
            return fault;
        }
    }
}

#[cfg(test)]
mod tests {
    use netsplit_nemesis::CLIENTS;
    use netsplit_runtime::node::rng::labeled_rng;

    use super::*;

    #[test]
    fn every_run_has_a_partition_and_clients_are_never_blocked() {
        let nodes: Vec<String> = (0..5).map(|number| format!("n{number}")).collect();
        let cluster = Cluster { nodes: nodes.clone(), redis: None, leads: false };
        for seed in 0..200 {
            let phase = Phase { length: Duration::from_secs(10), calm_permille: 1000 };
            let schedule = generate_schedule(&mut labeled_rng(seed, "partition"), &cluster, phase);
            assert!(schedule[0].lasts_ms >= MIN_FIRST_DURATION_MS, "{schedule:?}");
            assert!(matches!(schedule[0].fault, Fault::Cut { .. } | Fault::Isolate { .. }), "{schedule:?}");
            for step in &schedule {
                let hosts = step.fault.resolve_targets(None);
                assert!(nodes.iter().all(|node| !step.fault.blocks(&hosts, CLIENTS, node)), "{step:?}");
                let is_blocked_from_a_peer = |a: &String| nodes.iter().any(|b| step.fault.blocks(&hosts, a, b));
                assert!(nodes.iter().any(is_blocked_from_a_peer) && step.ends_ms() <= 10_000, "{step:?}");
            }
        }
        let single_node_cluster = Cluster { nodes: nodes[..1].to_vec(), redis: None, leads: false };
        let phase = Phase { length: Duration::from_secs(10), calm_permille: 1000 };
        assert_eq!(generate_schedule(&mut labeled_rng(1, "partition"), &single_node_cluster, phase), []);
    }
}
