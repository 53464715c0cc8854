//! Disks of different speeds. For the whole run, a sync on most nodes takes many times longer than on the other nodes.
//!
//! When all disks are equally fast, a write is durable everywhere before a client that saw it can send another request.
//! A node that fails to wait for a local or remote sync then appears correct. With uneven disks, the fast nodes have a
//! write long before a majority does, so a missing wait exposes the nodes that lack the write.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::target::sample_hosts;
use crate::{Cluster, Nemesis, Schedule};

/// Gives most nodes slower disks. This nemesis injects no faults, so its schedule is empty.
///
/// It belongs to the `slow` family because a response that waits for a slow disk also arrives late.
pub const UNEVEN_DISKS: Nemesis = Nemesis {
    name: "uneven-disks",
    about: "not a fault: most nodes have slower disks than the rest for the whole run",
    families: &["slow"],
    schedule: |_, _, _| Schedule::new(),
};

/// A milder version of [`UNEVEN_DISKS`] for systems with a leader.
///
/// A leader with a very slow disk would send late heartbeats and be deposed repeatedly. These disks are just slow
/// enough for a response to arrive before its sync completes.
pub const BUSY_DISKS: Nemesis = Nemesis {
    name: "busy-disks",
    about: "not a fault: most nodes have slightly slower disks than the rest for the whole run",
    ..UNEVEN_DISKS
};

/// Generates the sync time in milliseconds for each host with a slow disk. `disk_nemesis` is [`UNEVEN_DISKS`] or
/// [`BUSY_DISKS`].
///
/// The smallest majority of the nodes gets slow disks, with sync times below the timeouts between peers. All nodes
/// depend on the Redis disk, so that disk is only slightly slower: enough for a reader to see a write that is not yet
/// durable.
pub fn generate_sync_times(rng: &mut ChaCha8Rng, cluster: &Cluster, disk_nemesis: &Nemesis) -> BTreeMap<String, u64> {
    let sync_range_10ms = if disk_nemesis.name == BUSY_DISKS.name { BUSY_SYNC_RANGE_10MS } else { 5..=20 };
    let slow_nodes = sample_hosts(rng, &cluster.nodes, cluster.nodes.len() / 2 + 1);
    let mut sync_times_ms: BTreeMap<String, u64> =
        slow_nodes.into_iter().map(|node| (node, 10 * rng.random_range(sync_range_10ms.clone()))).collect();
    sync_times_ms
        .extend(cluster.redis.iter().map(|redis| (redis.clone(), 10 * rng.random_range(BUSY_SYNC_RANGE_10MS))));
    sync_times_ms
}

/// The sync time of a slightly slow disk, in units of 10 ms.
const BUSY_SYNC_RANGE_10MS: RangeInclusive<u64> = 3..=6;

#[cfg(test)]
mod tests {
    use super::{BUSY_DISKS, UNEVEN_DISKS, generate_sync_times};
    use crate::tests::{cluster, rng};

    #[test]
    fn every_majority_includes_a_slow_disk() {
        for (node_count, slow_count) in [(1, 1), (3, 2), (4, 3), (5, 3)] {
            for (disk_nemesis, range_ms) in [(UNEVEN_DISKS, 50..=200), (BUSY_DISKS, 30..=60)] {
                let mut sync_times_ms = generate_sync_times(&mut rng(1), &cluster(node_count), &disk_nemesis);
                let redis_ms = sync_times_ms.remove("redis").expect("Redis writes, too");
                assert!((30..=60).contains(&redis_ms), "{redis_ms} ms");
                assert_eq!(sync_times_ms.len(), slow_count, "{sync_times_ms:?}");
                assert!(sync_times_ms.values().all(|ms| range_ms.contains(ms)), "{sync_times_ms:?}");
            }
        }
    }
}
