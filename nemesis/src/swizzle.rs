//! Swizzle-clogging, as in the `FoundationDB` tests.
//!
//! A random subset of the nodes is isolated one at a time, and then reconnected one at a time in a different order. The
//! cluster passes through many small, unusual partitions in quick succession.

use rand::RngExt;
use rand::seq::SliceRandom;

use crate::episodes::{Episode, generate_episodes, into_schedule};
use crate::partition::random_cut_kind;
use crate::target::sample_hosts;
use crate::{Fault, Nemesis, Target};

/// Isolates nodes one at a time and reconnects them in a different order.
pub const SWIZZLE: Nemesis = Nemesis {
    name: "swizzle",
    about: "isolates several nodes one at a time, then reconnects them in a different order",
    families: &["partition"],
    schedule: |rng, cluster, phase| {
        let mut faults = Vec::new();
        for Episode { at_ms, lasts_ms } in generate_episodes(rng, phase) {
            let isolated_count = rng.random_range(1..=cluster.nodes.len());
            let isolated_nodes = sample_hosts(rng, &cluster.nodes, isolated_count);
            let (kind, count) = (random_cut_kind(rng), isolated_nodes.len() as u64);
            let mut reconnect_order: Vec<u64> = (0..count).collect();
            reconnect_order.shuffle(rng);
            // Nodes are isolated in the first half of the episode and reconnected in the second half.
            let interval_ms = lasts_ms / (2 * count);
            for ((node, isolate_index), reconnect_index) in isolated_nodes.into_iter().zip(0..).zip(reconnect_order) {
                let fault = Fault::Isolate { kind, hosts: vec![Target::Host(node)] };
                let (start_ms, end_ms) = (isolate_index * interval_ms, lasts_ms / 2 + reconnect_index * interval_ms);
                faults.push((at_ms + start_ms, (end_ms - start_ms).max(1), fault));
            }
        }
        into_schedule(faults)
    },
};
