//! The nemeses that an operator performs on purpose: deploys, replacements, restores and resizes.
//!
//! As in Jepsen's membership nemesis, the set of hosts stays fixed. A step only says when an operation is due. The
//! operator postpones it until the previous operation is complete.

use std::ops::RangeInclusive;

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::application::spread_over_phase;
use crate::episodes::{Episode, fault_per_episode, generate_episodes, into_schedule};
use crate::target::TargetSpec::OneNode;
use crate::target::sample_hosts;
use crate::{Cluster, Fault, Nemesis, Schedule, Step, Target};

/// Stops one node at a time with its stop signal.
pub const STOP: Nemesis = Nemesis {
    name: "stop",
    about: "stops one node with its stop signal, kills it after a grace period, and restarts it",
    families: &["stop"],
    schedule: |rng, cluster, phase| {
        fault_per_episode(rng, phase, |rng| Fault::graceful_stop(OneNode.select(rng, cluster)))
    },
};

/// Stops and restarts every node in turn.
pub const ROLLING_DEPLOY: Nemesis = Nemesis {
    name: "rolling-deploy",
    about: "gracefully stops and restarts every node, one at a time",
    families: &["stop"],
    schedule: |rng, cluster, phase| {
        let faults = cluster.nodes.iter().map(|node| Fault::graceful_stop(vec![Target::Host(node.clone())]));
        spread_over_phase(rng, phase, faults.collect())
    },
};

/// Replaces the hosts in turn. Some episodes replace all of them as fast as the operator can.
pub const REPLACE: Nemesis = Nemesis {
    name: "replace",
    about: "replaces the hosts in turn with empty hosts, which know that they are replacements",
    families: &["replace"],
    schedule: |rng, cluster, phase| {
        let mut hosts = hosts_in_turn(rng, cluster);
        let mut faults = Vec::new();
        for Episode { at_ms, lasts_ms } in generate_episodes(rng, phase) {
            let count = if rng.random_ratio(1, 4) { cluster.hosts().len() } else { 1 };
            for host in hosts.by_ref().take(count) {
                let downtimes_ms = if rng.random() { SHORT_DOWNTIME_MS } else { LONG_DOWNTIME_MS };
                faults.push((
                    at_ms,
                    rng.random_range(downtimes_ms).min(lasts_ms),
                    Fault::Replace { hosts: vec![host] },
                ));
            }
        }
        into_schedule(faults)
    },
};

/// A replacement that starts this soon meets the requests that its predecessor was serving.
const SHORT_DOWNTIME_MS: RangeInclusive<u64> = 5..=30;

/// The peers notice an absence of this length.
const LONG_DOWNTIME_MS: RangeInclusive<u64> = 100..=1000;

/// Restores the hosts in turn, each from a backup that is a few seconds old.
pub const RESTORE: Nemesis = Nemesis {
    name: "restore",
    about: "copies the disk of one host, and later restarts the host from that copy",
    families: &["restore"],
    schedule: |rng, cluster, phase| {
        let mut hosts = hosts_in_turn(rng, cluster);
        fault_per_episode(rng, phase, |_| Fault::Restore { hosts: Vec::from_iter(hosts.next()) })
    },
};

/// Removes some nodes, and adds them again. The quorums of two lists can be disjoint only if the lists differ in several
/// nodes. A node that keeps its data can bring back stale values, and one that returns empty reveals a missed handover.
pub const RESIZE: Nemesis = Nemesis {
    name: "resize",
    about: "removes one or more nodes from the cluster, and later adds them again",
    families: &["resize"],
    schedule: |rng, cluster, phase| {
        let max_count = cluster.nodes.len() - 1;
        if max_count == 0 {
            return Schedule::new();
        }

        let mut schedule = fault_per_episode(rng, phase, |rng| {
            let count = if rng.random() { 1 } else { rng.random_range(1..=max_count) };
            let hosts = sample_hosts(rng, &cluster.nodes, count).into_iter().map(Target::Host).collect();
            Fault::Leave { hosts, returns_empty: rng.random() }
        });
        if let Some(first) = schedule.first_mut()
            && rng.random_ratio(1, 3)
        {
            first.lasts_ms = first.ends_ms();
            first.at_ms = 0;
        }
        schedule
    },
};

/// Returns the hosts in an endless cycle. It starts with Redis, whose data matters most, or else with a random node.
fn hosts_in_turn(rng: &mut ChaCha8Rng, cluster: &Cluster) -> impl Iterator<Item = Target> + use<> {
    let node_count = cluster.nodes.len();
    let first = if cluster.redis.is_some() { node_count } else { rng.random_range(0..node_count) };
    cluster.hosts().into_iter().map(Target::Host).cycle().skip(first)
}

/// The smallest cluster that still has a majority after it has lost a disk.
const MIN_MEMBERS_FOR_NEW_DISK: usize = 3;

/// Removes the replacements and restores that are due while a resize has left too few members for any design.
pub fn drop_reckless_operations(schedule: &mut Schedule, cluster: &Cluster) {
    let is_reckless_resize = |step: &&Step| {
        matches!(step.fault, Fault::Leave { .. })
            && cluster.nodes.len() < step.fault.targets().len() + MIN_MEMBERS_FOR_NEW_DISK
    };
    let periods: Vec<_> = schedule.iter().filter(is_reckless_resize).map(|step| step.at_ms..=step.ends_ms()).collect();
    schedule.retain(|step| {
        let loses_disk = matches!(step.fault, Fault::Replace { .. } | Fault::Restore { .. });
        !loses_disk || periods.iter().all(|period| !period.contains(&step.at_ms))
    });
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::tests::{cluster, rng, seconds};

    #[test]
    fn a_resize_keeps_a_member_and_some_seeds_add_nodes() {
        for node_count in 2..=7 {
            let cluster = cluster(node_count);
            let steps: Vec<Step> =
                (0..20).flat_map(|seed| (RESIZE.schedule)(&mut rng(seed), &cluster, seconds(30))).collect();

            let counts: BTreeSet<usize> = steps.iter().map(|step| step.fault.targets().len()).collect();
            assert_eq!(counts, (1..node_count).collect());
            assert!(steps.iter().all(|step| step.fault.validation_error(&cluster).is_none()));
            assert!(steps.iter().any(Step::adds_nodes));
        }
    }

    #[test]
    fn no_disk_is_lost_while_the_cluster_has_two_members() {
        let on = |host: &str| vec![Target::Host(host.to_owned())];
        for (node_count, replace_ms, step_count) in [(3, 150, 1), (3, 250, 2), (4, 150, 2)] {
            let mut schedule = into_schedule([
                (100, 100, Fault::Leave { hosts: on("n1"), returns_empty: false }),
                (replace_ms, 10, Fault::Replace { hosts: on("n2") }),
            ]);
            drop_reckless_operations(&mut schedule, &cluster(node_count));
            assert_eq!(schedule.len(), step_count, "{node_count} nodes, at {replace_ms} ms");
        }
    }
}
