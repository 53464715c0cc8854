//! Partitions in the middle of a write. A host is isolated at the moment it writes to disk, and is reconnected soon
//! afterward.
//!
//! A request that is sent to all nodes then reaches only some of them. The result can be a value on a single node, an
//! entry in a minority's logs, or a vote that is never delivered. A partition at a random time usually falls between
//! writes, and a long partition leaves a minority that serves no requests. With this nemesis, a node that holds a
//! partial write soon receives requests again.

use std::ops::RangeInclusive;

use rand::RngExt;

use crate::episodes::triggered_faults;
use crate::partition::random_cut_kind;
use crate::target::TargetSpec;
use crate::target::TargetSpec::{Leader, Minority, OneNode, Redis};
use crate::{Fault, Nemesis};

/// Isolates hosts while they write to disk.
pub const MID_WRITE: Nemesis = Nemesis {
    name: "mid-write",
    about: "partitions one node, the leader, a minority or Redis in the middle of a write, usually briefly",
    families: &["partition"],
    schedule: |rng, cluster, phase| {
        let target_specs = if cluster.redis.is_some() { REDIS_TARGETS } else { NODE_TARGETS };
        triggered_faults(
            rng,
            phase,
            GAP_MS,
            |rng| if rng.random_ratio(1, LONG_PARTITION_ONE_IN) { LONG_PARTITION_MS } else { SHORT_PARTITION_MS },
            |rng| Fault::Isolate {
                kind: random_cut_kind(rng),
                hosts: TargetSpec::select_from_any(&target_specs, rng, cluster),
            },
        )
    },
};

/// The targets when the nodes write to their own disks.
const NODE_TARGETS: [TargetSpec; 4] = [OneNode, OneNode, Leader, Minority];

/// The targets when Redis does the writing. Isolating Redis applies a write but loses its response. Redis is chosen
/// only sometimes, because no request can complete while it is isolated.
const REDIS_TARGETS: [TargetSpec; 4] = [Redis, OneNode, OneNode, Minority];

/// The gap between two partitions.
const GAP_MS: RangeInclusive<u64> = 100..=900;

/// The duration of most partitions, ranging from less than a timeout to about the length of an election.
const SHORT_PARTITION_MS: RangeInclusive<u64> = 50..=800;

/// The duration of one in [`LONG_PARTITION_ONE_IN`] partitions, so that some nodes return far behind the others.
const LONG_PARTITION_MS: RangeInclusive<u64> = 1000..=3000;
const LONG_PARTITION_ONE_IN: u32 = 4;

#[cfg(test)]
mod tests {
    use super::{LONG_PARTITION_MS, MID_WRITE};
    use crate::Target;
    use crate::tests::{cluster, rng, seconds};

    #[test]
    fn sometimes_isolates_redis_in_a_cluster_with_redis() {
        let schedule = (MID_WRITE.schedule)(&mut rng(1), &cluster(5), seconds(300));
        let redis_fault_count =
            schedule.iter().filter(|step| step.fault.targets() == [Target::Host("redis".into())]).count();
        assert!(
            (schedule.len() / 8..schedule.len() / 2).contains(&redis_fault_count),
            "{redis_fault_count} of {}",
            schedule.len()
        );
    }

    #[test]
    fn partitions_wait_for_a_write_and_are_mostly_short() {
        let schedules = (0..20).map(|seed| (MID_WRITE.schedule)(&mut rng(seed), &cluster(5), seconds(30)));
        let steps: Vec<_> = schedules.flatten().collect();
        assert!(steps.iter().all(|step| step.mid_sync));
        let long_count = steps.iter().filter(|step| LONG_PARTITION_MS.contains(&step.lasts_ms)).count();
        assert!((steps.len() / 8..steps.len() / 2).contains(&long_count), "{long_count} of {} are long", steps.len());
    }
}
