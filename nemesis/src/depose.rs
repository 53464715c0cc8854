//! A nemesis that forces frequent leader changes.
//!
//! The leader is partitioned or paused just long enough for the other nodes to elect a new leader, which is soon
//! targeted as well. No process is killed, so every node keeps its in-memory state.
//!
//! A deposed leader may hold entries that no other node has, and may have missed others. Bugs in handling these entries
//! appear only when that node follows another leader or leads again. A run with ordinary partitions has a handful of
//! leaders, while a run with this nemesis has about two dozen. Between bursts, one leader stays long enough to build a
//! log that does not fit in a single message.

use std::ops::RangeInclusive;

use rand::RngExt;
use rand::seq::IteratorRandom;
use rand_chacha::ChaCha8Rng;

use crate::episodes::into_schedule;
use crate::partition::{isolate_leader, partition_from_rest};
use crate::target::TargetSpec;
use crate::{Cluster, Fault, Nemesis, Target};

/// Repeatedly deposes the current leader.
pub const DEPOSE: Nemesis = Nemesis {
    name: "depose",
    about: "partitions or pauses each successive leader, alone or with a minority, without killing any process",
    families: &["partition", "pause"],
    schedule: |rng, cluster, phase| {
        let length_ms = phase.length_ms();
        let mut schedule = into_schedule(generate_bursts(rng, cluster, length_ms));
        for step in &mut schedule {
            // A partition between sides has no target host, so it cannot wait for a sync.
            step.mid_sync = !step.fault.targets().is_empty();
        }
        schedule
    },
};

/// The fault-free time between two bursts. It is scaled down for phases shorter than ten seconds.
const BURST_GAP_MS: RangeInclusive<u64> = 2000..=5000;

/// The nodes that a burst targets.
#[derive(Clone, Copy, PartialEq, Eq)]
enum BurstTarget {
    /// Isolates the current leader.
    Leader,
    /// Isolates each new leader at its first write.
    NextLeader,
    /// Isolates or pauses the leader, or partitions off a minority.
    Any,
}

/// The parameters of a burst of faults.
struct BurstConfig {
    /// The number of faults in the burst.
    fault_count: RangeInclusive<u32>,
    /// The time from the start of one fault to the start of the next.
    interval_ms: RangeInclusive<u64>,
    /// The duration of each fault, which is chosen so that few faults overlap.
    duration_ms: RangeInclusive<u64>,
    target: BurstTarget,
}

/// Faults about as frequent as elections. Some leaders return before a successor is elected.
const SHORT_BURST: BurstConfig =
    BurstConfig { fault_count: 5..=10, interval_ms: 500..=900, duration_ms: 350..=900, target: BurstTarget::Any };

/// Faults that outlast any lease. A deposed leader's pending write may arrive after its successor has written.
const LONG_BURST: BurstConfig =
    BurstConfig { fault_count: 3..=5, interval_ms: 1500..=2500, duration_ms: 1000..=2200, target: BurstTarget::Leader };

/// Faults that stop each leader after its first entries. An earlier leader may then have more entries than the nodes
/// that elect the next leader.
const RAPID_BURST: BurstConfig = BurstConfig {
    fault_count: 5..=10,
    interval_ms: 250..=450,
    duration_ms: 700..=1100,
    target: BurstTarget::NextLeader,
};

/// Generates bursts of faults as `(start_ms, duration_ms, fault)` tuples.
fn generate_bursts(rng: &mut ChaCha8Rng, cluster: &Cluster, length_ms: u64) -> Vec<(u64, u64, Fault)> {
    let (mut faults, mut at_ms) = (Vec::new(), 0);
    loop {
        at_ms += rng.random_range(BURST_GAP_MS) * length_ms.min(10_000) / 10_000;
        let burst = [SHORT_BURST, LONG_BURST, RAPID_BURST].into_iter().choose(rng).expect("the list is not empty");
        for _ in 0..rng.random_range(burst.fault_count) {
            at_ms += rng.random_range(burst.interval_ms.clone());
            let lasts_ms = rng.random_range(burst.duration_ms.clone());
            if at_ms + lasts_ms > length_ms {
                return faults;
            }
            let fault = match burst.target {
                BurstTarget::Any => random_fault(rng, cluster),
                BurstTarget::NextLeader if cluster.leads => {
                    isolate_leader(rng, cluster).with_targets(vec![Target::NextLeader])
                }
                BurstTarget::Leader | BurstTarget::NextLeader => isolate_leader(rng, cluster),
            };
            faults.push((at_ms, lasts_ms, fault));
        }
    }
}

/// Partitions off a minority, pauses the leader or isolates the leader. A leader that is partitioned with a minority
/// still has followers.
fn random_fault(rng: &mut ChaCha8Rng, cluster: &Cluster) -> Fault {
    match rng.random_range(0..100) {
        0..35 => {
            let minority_hosts = TargetSpec::Minority.select(rng, cluster).iter().map(Target::to_string).collect();
            partition_from_rest(rng, cluster, minority_hosts)
        }
        35..50 => Fault::Pause { hosts: TargetSpec::Leader.select(rng, cluster) },
        _ => isolate_leader(rng, cluster),
    }
}

#[cfg(test)]
mod tests {
    use super::DEPOSE;
    use crate::tests::{cluster, rng, seconds};

    #[test]
    fn generates_short_and_long_bursts_with_bounded_overlap() {
        let mut schedules_with_long_faults = 0;
        for seed in 0..20 {
            let schedule = (DEPOSE.schedule)(&mut rng(seed), &cluster(5), seconds(30));
            assert!(schedule.windows(5).all(|window| window[0].ends_ms() <= window[4].at_ms), "{schedule:?}");
            assert!(schedule.len() >= 6, "{schedule:?}");
            schedules_with_long_faults += usize::from(schedule.iter().any(|step| step.lasts_ms >= 1000));
        }
        assert!(schedules_with_long_faults >= 10, "{schedules_with_long_faults} of 20 schedules have long faults");
    }
}
