//! Nemeses that give every node the same fault in turn, so that even one run shows whether the cluster depends on a node.

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::episodes::into_schedule;
use crate::{Cluster, CutKind, Fault, Nemesis, Phase, Schedule, Target};

/// Isolates every node in turn.
pub const ISOLATE_EACH: Nemesis = Nemesis {
    name: "isolate-each",
    about: "isolates every node in turn",
    families: &["partition"],
    schedule: |rng, cluster, phase| in_turn(rng, cluster, phase, |hosts| Fault::Isolate { kind: CutKind::Drop, hosts }),
};

/// Cuts the power of every node in turn.
pub const POWER_OFF_EACH: Nemesis = Nemesis {
    name: "power-off-each",
    about: "cuts the power of every node in turn",
    families: &["power-loss"],
    schedule: |rng, cluster, phase| in_turn(rng, cluster, phase, |hosts| Fault::PowerLoss { hosts, torn_permille: 0 }),
};

/// Divides the phase among the nodes. A node's fault takes the last 55 to 60% of its part. A single node gets two parts, so
/// that it serves requests after a fault.
fn in_turn(rng: &mut ChaCha8Rng, cluster: &Cluster, phase: Phase, to_fault: fn(Vec<Target>) -> Fault) -> Schedule {
    let node_count = cluster.nodes.len();
    let slot_count = node_count.max(2);
    let slot_ms = phase.length_ms() / slot_count as u64;
    let nodes = cluster.nodes.iter().cycle().skip(rng.random_range(0..node_count)).take(slot_count);
    into_schedule(nodes.zip(0..).map(|(node, slot)| {
        let healthy_ms = slot_ms * rng.random_range(40..=45) / 100;
        (slot * slot_ms + healthy_ms, (slot_ms - healthy_ms).max(1), to_fault(vec![Target::Host(node.clone())]))
    }))
}
