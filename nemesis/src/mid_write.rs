//! Cuts in the middle of a write: a host is cut off from the others at the moment at which it writes to its disk, and is back
//! before long.
//!
//! What is asked of all at once then reaches some of them: a value that one node has, an entry in a minority's logs, a vote
//! that nobody hears of. A cut whose time was drawn mostly falls between two writes, and one that lasts leaves a minority that
//! answers nobody; here whoever has the half of a write is soon asked again.

use std::ops::RangeInclusive;

use rand::Rng;

use crate::episodes::into_schedule;
use crate::partition::random_cut_kind;
use crate::target::TargetSpec;
use crate::{Fault, Nemesis};

/// Hosts are cut off while they write.
pub const MID_WRITE: Nemesis = Nemesis {
    name: "mid-write",
    about: "partitions one node, the leader, a minority or Redis in the middle of a write, usually briefly",
    families: &["partition"],
    schedule: |rng, cluster, phase| {
        let specs = if cluster.redis.is_some() { REDIS_TARGETS } else { NODE_TARGETS };
        let length_ms = u64::try_from(phase.length.as_millis()).unwrap_or(u64::MAX);
        let (mut faults, mut end_ms) = (Vec::new(), 0);
        loop {
            let at_ms = end_ms + rng.random_range(GAP_MS);
            let is_long = rng.random_ratio(1, LONG_ONE_IN);
            let lasts_ms = rng.random_range(if is_long { LONG_MS } else { SHORT_MS });
            end_ms = at_ms + lasts_ms;
            if end_ms > length_ms {
                break;
            }
            faults.push((
                at_ms,
                lasts_ms,
                Fault::Isolate { kind: random_cut_kind(rng), hosts: TargetSpec::select_from_any(&specs, rng, cluster) },
            ));
        }
        let mut schedule = into_schedule(faults);
        for step in &mut schedule {
            step.mid_sync = true;
        }
        schedule
    },
};

/// Who is cut off: whoever writes.
const NODE_TARGETS: [TargetSpec; 4] = [TargetSpec::One, TargetSpec::One, TargetSpec::Leader, TargetSpec::Minority];

/// The same where the writes are Redis': what it was asked for is done, and nobody hears of it. Not each time, since nobody gets
/// anything done then.
const REDIS_TARGETS: [TargetSpec; 4] = [TargetSpec::Redis, TargetSpec::One, TargetSpec::One, TargetSpec::Minority];

/// Between two cuts.
const GAP_MS: RangeInclusive<u64> = 100..=900;

/// How long most of them last: some not as long as a time-out, some as long as it takes to elect a leader.
const SHORT_MS: RangeInclusive<u64> = 50..=800;

/// How long one of [`LONG_ONE_IN`] lasts: a node must also come back far behind.
const LONG_MS: RangeInclusive<u64> = 1000..=3000;
const LONG_ONE_IN: u32 = 4;

#[cfg(test)]
mod tests {
    use super::{LONG_MS, MID_WRITE};
    use crate::Target;
    use crate::tests::{cluster, rng, seconds};

    #[test]
    fn sometimes_isolates_redis_in_a_cluster_with_redis() {
        let schedule = (MID_WRITE.schedule)(&mut rng(1), &cluster(5), seconds(300));
        let redis_faults =
            schedule.iter().filter(|step| step.fault.targets() == [Target::Host("redis".into())]).count();
        assert!(
            (schedule.len() / 8..schedule.len() / 2).contains(&redis_faults),
            "{redis_faults} of {}",
            schedule.len()
        );
    }

    #[test]
    fn partitions_wait_for_a_write_and_are_mostly_short() {
        let schedules = (0..20).map(|seed| (MID_WRITE.schedule)(&mut rng(seed), &cluster(5), seconds(30)));
        let steps: Vec<_> = schedules.flatten().collect();
        assert!(steps.iter().all(|step| step.mid_sync));
        let long_count = steps.iter().filter(|step| LONG_MS.contains(&step.lasts_ms)).count();
        assert!((steps.len() / 8..steps.len() / 2).contains(&long_count), "{long_count} of {} are long", steps.len());
    }
}
