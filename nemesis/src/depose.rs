//! Leaders that fall one after another: whoever leads is cut off or stands still just long enough for the others to elect the
//! next, which is soon hit, too. No process ends, so that each keeps what it holds in memory.
//!
//! What a deposed leader has that nobody else has, and what it has missed, shows only when it follows another or leads again.
//! Under cuts that come one by one a run has a handful of leaders; here it has two dozen. Between the bursts one leads for longer:
//! long enough for a log of which a single message does not tell all.

use std::ops::RangeInclusive;

use rand::Rng;
use rand::seq::IteratorRandom;
use rand_chacha::ChaCha8Rng;

use crate::episodes::into_schedule;
use crate::partition::{isolate_leader, partition_from_rest};
use crate::target::TargetSpec;
use crate::{Cluster, Fault, Nemesis, Target};

/// Leaders are deposed again and again.
pub const DEPOSE: Nemesis = Nemesis {
    name: "depose",
    about: "partitions or pauses each successive leader, alone or with a minority, without killing any process",
    families: &["partition", "pause"],
    schedule: |rng, cluster, phase| {
        let length_ms = u64::try_from(phase.length.as_millis()).unwrap_or(u64::MAX);
        let mut schedule = into_schedule(generate_bursts(rng, cluster, length_ms));
        for step in &mut schedule {
            // A cut between sides aims at nobody whose write it could wait for.
            step.mid_sync = !step.fault.targets().is_empty();
        }
        schedule
    },
};

/// How long one may lead between two bursts; less in a phase of less than ten seconds.
const STABLE_LEADER_MS: RangeInclusive<u64> = 2000..=5000;

/// Whom a burst cuts off.
#[derive(Clone, Copy, PartialEq, Eq)]
enum BurstTarget {
    /// The leader alone.
    Leader,
    /// Every leader alone, as soon as it writes for the first time.
    NextLeader,
    /// The leader, alone or with a minority.
    Any,
}

/// A burst of faults.
struct Burst {
    /// How many.
    fault_count: RangeInclusive<u32>,
    /// From the beginning of one to that of the next.
    interval_ms: RangeInclusive<u64>,
    /// How long each lasts: no more than two are there at once.
    duration_ms: RangeInclusive<u64>,
    target: BurstTarget,
}

/// About as fast as leaders can be elected: some are back before there is another.
const SHORT_BURST: Burst =
    Burst { fault_count: 5..=10, interval_ms: 500..=900, duration_ms: 350..=900, target: BurstTarget::Any };

/// Each is gone for longer than any lease, and what it was about to write may arrive when another has written.
const LONG_BURST: Burst =
    Burst { fault_count: 3..=5, interval_ms: 1500..=2500, duration_ms: 1000..=2200, target: BurstTarget::Leader };

/// No leader gets further than its first entries, so that one that fell before may have more than those who elect the next.
const RAPID_BURST: Burst =
    Burst { fault_count: 5..=10, interval_ms: 250..=450, duration_ms: 700..=1100, target: BurstTarget::NextLeader };

/// The faults, each with when it begins and how long it lasts.
fn generate_bursts(rng: &mut ChaCha8Rng, cluster: &Cluster, length_ms: u64) -> Vec<(u64, u64, Fault)> {
    let (mut faults, mut at_ms) = (Vec::new(), 0);
    loop {
        at_ms += rng.random_range(STABLE_LEADER_MS) * length_ms.min(10_000) / 10_000;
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

/// A leader that is cut off with a minority still has somebody who follows it.
fn random_fault(rng: &mut ChaCha8Rng, cluster: &Cluster) -> Fault {
    match rng.random_range(0..100) {
        0..35 => {
            let side = TargetSpec::Minority.select(rng, cluster).iter().map(Target::to_string).collect();
            partition_from_rest(rng, cluster, side)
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
