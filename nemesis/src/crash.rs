//! Crashes: processes are killed and started again. Their machines live on: what a process wrote without syncing it is in the
//! page cache and comes back.

use std::ops::RangeInclusive;

use rand::Rng;

use crate::episodes::{Episode, fault_per_episode_mid_sync, generate_episodes, into_schedule};
use crate::target::{TargetSpec, sample_hosts};
use crate::{CutKind, Fault, Nemesis, Target};

/// One process, some or all of them are killed at once.
pub const CRASH: Nemesis = Nemesis {
    name: "crash",
    about: "kills and restarts the processes on one host, the leader, a minority, a majority, all nodes, or Redis",
    families: &["crash"],
    schedule: |rng, cluster, phase| {
        let specs = [
            TargetSpec::AnyHost,
            TargetSpec::AnyHost,
            TargetSpec::Leader,
            TargetSpec::MinorityThird,
            TargetSpec::Minority,
            TargetSpec::Majority,
            TargetSpec::All,
        ];
        fault_per_episode_mid_sync(rng, phase, |rng| Fault::Crash {
            hosts: TargetSpec::select_from_any(&specs, rng, cluster),
        })
    },
};

/// As an operator updates a cluster: one node after the other, each restarted before the next is stopped.
pub const ROLLING_RESTART: Nemesis = Nemesis {
    name: "rolling-restart",
    about: "restarts every node, one at a time",
    families: &["crash"],
    schedule: |rng, cluster, phase| {
        let mut faults = Vec::new();
        for Episode { at_ms, lasts_ms } in generate_episodes(rng, phase) {
            let slot_ms = lasts_ms / cluster.nodes.len() as u64;
            for (node, slot) in cluster.nodes.iter().zip(0..) {
                let fault = Fault::Crash { hosts: vec![Target::Host(node.clone())] };
                // Half of its turn a node is down, the other half it has to come back.
                faults.push((at_ms + slot * slot_ms, (slot_ms / 2).max(1), fault));
            }
        }
        into_schedule(faults)
    },
};

/// Processes that are back before anybody misses them. What the others told the one before them, the new one does not know, and nobody
/// has seen that it was gone.
pub const FAST_RESTART: Nemesis = Nemesis {
    name: "fast-restart",
    about: "restarts one node at a time, so quickly that its peers may not notice",
    families: &["crash"],
    schedule: |rng, cluster, phase| {
        let length_ms = u64::try_from(phase.length.as_millis()).unwrap_or(u64::MAX);
        let mut faults = Vec::new();
        let mut at_ms = 0;
        loop {
            at_ms += rng.random_range(INTERVAL_MS);
            let lasts_ms = rng.random_range(DOWNTIME_MS);
            if at_ms + lasts_ms > length_ms {
                return into_schedule(faults);
            }
            faults.push((at_ms, lasts_ms, Fault::Crash { hosts: TargetSpec::One.select(rng, cluster) }));
        }
    },
};

/// How long a process is gone that is restarted fast.
const DOWNTIME_MS: RangeInclusive<u64> = 5..=60;

/// From one fast restart to the next: long enough for the process to serve again.
const INTERVAL_MS: RangeInclusive<u64> = 300..=1500;

/// No node is left that has anything in memory alone, and two of them learn of each other only through a third: each may lead on what
/// the third has forgotten.
pub const STAGGERED_RESTART: Nemesis = Nemesis {
    name: "staggered-restart",
    about: "kills all nodes in turn, then restarts them at different times while one link is partitioned",
    families: &["crash", "partition"],
    schedule: |rng, cluster, phase| {
        let length_ms = u64::try_from(phase.length.as_millis()).unwrap_or(u64::MAX);
        // A second, or less where not even one round would fit.
        let unit_ms = (length_ms / 13).clamp(1, 1000);
        let (mut faults, mut round_end_ms) = (Vec::<(u64, u64, Fault)>::new(), 0);
        loop {
            let first_crash_ms = round_end_ms + rng.random_range(unit_ms..=2 * unit_ms);
            let all_down_ms = first_crash_ms + rng.random_range(unit_ms..=5 * unit_ms);
            round_end_ms = all_down_ms + rng.random_range(3 * unit_ms..=6 * unit_ms);
            if round_end_ms > length_ms {
                faults.sort_by_key(|(at_ms, ..)| *at_ms);
                return into_schedule(faults);
            }
            for node in &cluster.nodes {
                let (at_ms, restart_delay_ms) =
                    (rng.random_range(first_crash_ms..all_down_ms), rng.random_range(1..=unit_ms));
                let hosts = vec![Target::Host(node.clone())];
                faults.push((at_ms, all_down_ms + restart_delay_ms - at_ms, Fault::Crash { hosts }));
            }
            if let [a, b] = sample_hosts(rng, &cluster.nodes, 2).as_slice() {
                let partition = Fault::CutLinks { kind: CutKind::Drop, links: vec![(a.clone(), b.clone())] };
                faults.push((all_down_ms, round_end_ms - all_down_ms, partition));
            }
        }
    },
};

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::{cluster, rng, seconds};

    #[test]
    fn staggered_restart_restarts_all_nodes_during_the_partition() {
        for seed in 0..20 {
            let schedule = (STAGGERED_RESTART.schedule)(&mut rng(seed), &cluster(3), seconds(30));
            assert!(schedule.len() >= 8, "{schedule:?}");
            for round in schedule.chunks(4) {
                let (partition, crashes) = round.split_last().expect("the schedule is not empty");
                assert!(matches!(partition.fault, Fault::CutLinks { .. }), "{round:?}");
                assert!(
                    crashes.iter().all(|crash| (partition.at_ms..partition.ends_ms()).contains(&crash.ends_ms())),
                    "{round:?}"
                );
            }
        }
    }
}
