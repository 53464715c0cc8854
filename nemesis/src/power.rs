//! Machine failures. A power loss discards unsynced data, and amnesia erases the whole disk.

use std::ops::RangeInclusive;

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::episodes::{fault_per_episode_mid_sync, triggered_faults};
use crate::target::TargetSpec::{AllHosts, AnyHost, Minority, OneNode, Redis};
use crate::target::{TargetSpec, sample_hosts};
use crate::{Cluster, Fault, Nemesis, Target};

/// Cuts the power of hosts, sometimes in the middle of a write.
pub const POWER_LOSS: Nemesis = Nemesis {
    name: "power-loss",
    about: "cuts the power of one host, a minority or all hosts; unsynced data is lost or partly written",
    families: &["power-loss"],
    schedule: |rng, cluster, phase| {
        let target_specs = [Redis, AnyHost, AnyHost, Minority, AllHosts];
        fault_per_episode_mid_sync(rng, phase, |rng| {
            let hosts = TargetSpec::select_from_any(&target_specs, rng, cluster);
            random_power_loss(rng, hosts)
        })
    },
};

/// Generates a power loss. Half of the time all unsynced data is lost, and otherwise a random prefix survives.
pub(crate) fn random_power_loss(rng: &mut ChaCha8Rng, hosts: Vec<Target>) -> Fault {
    let torn_permille = if rng.random() { 0 } else { rng.random_range(1..1000) };
    Fault::PowerLoss { hosts, torn_permille }
}

/// Cuts the power of most hosts at once in the middle of a write, and does so again soon afterward.
///
/// Other nodes usually retain the data that one node loses. A write that was acknowledged before it was durable is lost
/// only if enough nodes fail that a majority lacks it. The next blackout then interrupts recovery work, such as an
/// election or the resolution of an in-doubt transaction.
pub const BLACKOUT: Nemesis = Nemesis {
    name: "blackout",
    about: "briefly cuts the power of most or all hosts in the middle of a write, and again soon afterward",
    families: &["power-loss"],
    schedule: |rng, cluster, phase| {
        triggered_faults(
            rng,
            phase,
            UPTIME_MS,
            |_| OUTAGE_MS,
            |rng| {
                // With Redis, the nodes store nothing that a power loss could discard.
                let hits_all = rng.random() || cluster.redis.is_some();
                let hosts = if hits_all { AllHosts.select(rng, cluster) } else { random_majority(rng, cluster) };
                random_power_loss(rng, hosts)
            },
        )
    },
};

/// The uptime between two blackouts. Some blackouts start before the cluster has fully recovered.
const UPTIME_MS: RangeInclusive<u64> = 500..=2500;

/// The duration of a blackout, including the time that it waits for a write.
const OUTAGE_MS: RangeInclusive<u64> = 200..=900;

/// Selects a random set of nodes, ranging in size from a bare majority to all but one.
fn random_majority(rng: &mut ChaCha8Rng, cluster: &Cluster) -> Vec<Target> {
    let node_count = cluster.nodes.len();
    let majority_size = node_count / 2 + 1;
    let target_count = rng.random_range(majority_size..=majority_size.max(node_count - 1));
    sample_hosts(rng, &cluster.nodes, target_count).into_iter().map(Target::Host).collect()
}

/// Erases a disk without telling any node.
pub const AMNESIA: Nemesis = Nemesis {
    name: "amnesia",
    about: "erases the disk of one node or Redis and restarts it, without telling any node",
    families: &["amnesia"],
    schedule: |rng, cluster, phase| {
        let target_specs = [OneNode, Redis];
        fault_per_episode_mid_sync(rng, phase, |rng| Fault::Amnesia {
            hosts: TargetSpec::select_from_any(&target_specs, rng, cluster),
        })
    },
};

#[cfg(test)]
mod tests {
    use super::BLACKOUT;
    use crate::tests::{cluster, rng, seconds};

    #[test]
    fn blackout_targets_at_least_a_majority_during_a_write() {
        for seed in 0..20 {
            let schedule = (BLACKOUT.schedule)(&mut rng(seed), &cluster(5), seconds(30));
            assert!(schedule.len() >= 8, "{} blackouts", schedule.len());
            assert!(schedule.iter().all(|step| step.mid_sync && step.fault.targets().len() >= 3), "{schedule:?}");
        }
    }
}
