//! Flapping links: a partition that starts and heals faster than the system can stabilize.
//!
//! Each time the partition starts, connections break and timeouts begin. Each time it heals, all nodes reconnect and
//! send at once. Leaders are deposed and elected throughout the fault.

use rand::RngExt;

use crate::episodes::fault_per_episode;
use crate::partition::random_cut_kind;
use crate::target::sample_hosts;
use crate::{Fault, Nemesis};

/// Repeatedly starts and heals a random partition.
pub const FLAPPING: Nemesis = Nemesis {
    name: "flapping",
    about: "partitions and reconnects some hosts repeatedly, from several times per second to once every two seconds",
    families: &["flapping"],
    schedule: |rng, cluster, phase| {
        fault_per_episode(rng, phase, |rng| {
            let hosts = cluster.hosts();
            let side_size = rng.random_range(1..=(hosts.len() / 2).max(1));
            let partitioned_hosts = sample_hosts(rng, &hosts, side_size);
            let remaining_hosts = cluster.hosts_except(&partitioned_hosts);
            Fault::Flap {
                kind: random_cut_kind(rng),
                sides: vec![partitioned_hosts, remaining_hosts],
                period_ms: 100 * rng.random_range(2..=20),
            }
        })
    },
};
