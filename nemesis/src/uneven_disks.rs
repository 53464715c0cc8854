//! Disks of different speeds: on most nodes a sync takes many times as long as on the others, for as long as the run lasts.
//!
//! Where all disks are equally fast, a write is durable everywhere before anybody who was told of it can ask again, so that a
//! node that does not wait for a sync, its own or another's, looks right. Here the fast ones have it long before a majority does,
//! and whoever does not wait for one meets those that lack it.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use rand::Rng;
use rand_chacha::ChaCha8Rng;

#[doc(hidden)]
pub use crate::compat::in_uneven_disks::*;
use crate::target::sample_hosts;
use crate::{Cluster, Nemesis, Schedule};

/// The name on the command line. It breaks nothing, but says what the machines are like, so that it has no schedule. Who can't
/// live with slow messages can't live with this: an answer that waits for a disk comes late, too.
pub const UNEVEN_DISKS: Nemesis = Nemesis {
    name: "uneven-disks",
    about: "not a fault: most nodes have slower disks than the rest for the whole run",
    families: &["slow"],
    schedule: |_, _, _| Schedule::new(),
};

/// The same for nodes of which one leads: with a slower disk it is late with its heartbeats, and deposed again and again. These
/// are just slow enough for an answer to be there before its sync has ended.
pub const BUSY_DISKS: Nemesis = Nemesis {
    name: "busy-disks",
    about: "not a fault: most nodes have slightly slower disks than the rest for the whole run",
    ..UNEVEN_DISKS
};

/// Draws how long a sync takes on the hosts whose disks are slower than usual, in milliseconds, as `disks` is one of these two: on
/// the least majority of the nodes, and never longer than peers wait for one another. All wait for Redis' disk, which is only a little
/// slower: long enough for a reader to be told of a write that is not yet durable.
pub fn generate_sync_times(rng: &mut ChaCha8Rng, cluster: &Cluster, disks: &Nemesis) -> BTreeMap<String, u64> {
    let tens_ms = if disks.name == BUSY_DISKS.name { BUSY_TENS_MS } else { 5..=20 };
    let slow_nodes = sample_hosts(rng, &cluster.nodes, cluster.nodes.len() / 2 + 1);
    let mut sync_times_ms: BTreeMap<String, u64> =
        slow_nodes.into_iter().map(|node| (node, 10 * rng.random_range(tens_ms.clone()))).collect();
    sync_times_ms.extend(cluster.redis.iter().map(|redis| (redis.clone(), 10 * rng.random_range(BUSY_TENS_MS))));
    sync_times_ms
}

/// How many times ten milliseconds a sync takes that is a little slower.
const BUSY_TENS_MS: RangeInclusive<u64> = 3..=6;

#[cfg(test)]
mod tests {
    use super::{BUSY_DISKS, UNEVEN_DISKS, generate_sync_times};
    use crate::tests::{cluster, rng};

    #[test]
    fn every_majority_includes_a_slow_disk() {
        for (nodes, slow_count) in [(1, 1), (3, 2), (4, 3), (5, 3)] {
            for (disks, range_ms) in [(UNEVEN_DISKS, 50..=200), (BUSY_DISKS, 30..=60)] {
                let mut sync_times_ms = generate_sync_times(&mut rng(1), &cluster(nodes), &disks);
                let redis_ms = sync_times_ms.remove("redis").expect("Redis writes, too");
                assert!((30..=60).contains(&redis_ms), "{redis_ms} ms");
                assert_eq!(sync_times_ms.len(), slow_count, "{sync_times_ms:?}");
                assert!(sync_times_ms.values().all(|ms| range_ms.contains(ms)), "{sync_times_ms:?}");
            }
        }
    }
}
