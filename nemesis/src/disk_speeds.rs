//! Disks whose speeds change independently of each other, sometimes to beyond the timeouts between nodes.
//!
//! When all disks are equally fast, a write is durable everywhere before a client that saw it can send another request.
//! A node that fails to wait for a sync then appears correct. Only a sync that outlasts a timeout makes the second half
//! of a request fail after its first half succeeded.

use std::ops::RangeInclusive;

use rand::RngExt;
use rand::seq::IndexedRandom;

use crate::episodes::into_schedule;
use crate::{DiskFaultKind, Fault, Nemesis, Target};

/// Draws a new speed for every disk every few seconds.
pub const DISK_SPEEDS: Nemesis = Nemesis {
    name: "disk-speeds",
    about: "gives each disk its own speed, up to 900 ms per sync, and changes it every few seconds",
    families: &["slow-disk"],
    schedule: |rng, cluster, phase| {
        let delays_ms = if cluster.leads || cluster.redis.is_some() { CENTRAL_DELAYS_MS } else { DELAYS_MS };
        let mut faults = Vec::new();
        let mut at_ms = 0;
        while at_ms < phase.length_ms() {
            let lasts_ms = rng.random_range(PERIOD_MS).min(phase.length_ms() - at_ms);
            // With Redis, the nodes store nothing.
            for host in cluster.redis.as_ref().map_or(cluster.nodes.as_slice(), std::slice::from_ref) {
                let delay_ms = *delays_ms.choose(rng).expect("the list is not empty");
                let fault =
                    Fault::Disk { hosts: vec![Target::Host(host.clone())], trouble: DiskFaultKind::Slow(delay_ms) };
                faults.extend((delay_ms > 0).then_some((at_ms, lasts_ms, fault)));
            }
            at_ms += lasts_ms;
        }
        into_schedule(faults)
    },
};

/// The time for which the disks keep their speeds.
const PERIOD_MS: RangeInclusive<u64> = 2000..=5000;

/// The equally likely delays of a sync.
const DELAYS_MS: [u64; 10] = [0, 0, 0, 10, 40, 80, 150, 300, 500, 900];

/// The delays if every request waits for the disk of a leader or of Redis. Few requests succeed while that is very slow.
const CENTRAL_DELAYS_MS: [u64; 10] = [0, 0, 20, 30, 40, 50, 60, 60, 150, 600];
