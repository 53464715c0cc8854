//! Nemeses that kill and restart processes.
//!
//! The machine keeps running during a crash, so data that a process wrote but did not sync survives in the page cache.

use std::ops::RangeInclusive;

use rand::RngExt;

use crate::episodes::{Episode, fault_per_episode_mid_sync, generate_episodes, into_schedule};
use crate::target::{TargetSpec, sample_hosts};
use crate::{CutKind, Fault, Nemesis, Target};

/// Kills the processes on one, several or all hosts at the same time.
pub const CRASH: Nemesis = Nemesis {
    name: "crash",
    about: "kills and restarts the processes on one host, the leader, a minority, a majority, all nodes, or Redis",
    families: &["crash"],
    schedule: |rng, cluster, phase| {
        let target_specs = [
            TargetSpec::AnyHost,
            TargetSpec::AnyHost,
            TargetSpec::Leader,
            TargetSpec::MinorityThird,
            TargetSpec::Minority,
            TargetSpec::Majority,
            TargetSpec::AllNodes,
        ];
        fault_per_episode_mid_sync(rng, phase, |rng| Fault::Crash {
            hosts: TargetSpec::select_from_any(&target_specs, rng, cluster),
        })
    },
};

/// Restarts the nodes one at a time, as an operator does during an upgrade. Each node is restarted before the next is
/// stopped.
pub const ROLLING_RESTART: Nemesis = Nemesis {
    name: "rolling-restart",
    about: "restarts every node, one at a time",
    families: &["crash"],
    schedule: |rng, cluster, phase| {
        let mut faults = Vec::new();
        for Episode { at_ms, lasts_ms } in generate_episodes(rng, phase) {
            let slot_ms = lasts_ms / cluster.nodes.len() as u64;
            for (node, slot_index) in cluster.nodes.iter().zip(0..) {
                let fault = Fault::Crash { hosts: vec![Target::Host(node.clone())] };
                // A node is down for the first half of its slot and has the second half to recover.
                faults.push((at_ms + slot_index * slot_ms, (slot_ms / 2).max(1), fault));
            }
        }
        into_schedule(faults)
    },
};

/// Restarts a process before its peers notice that it is down. The new process has lost the in-memory state that its
/// peers assume it still has.
pub const FAST_RESTART: Nemesis = Nemesis {
    name: "fast-restart",
    about: "restarts one node at a time, so quickly that its peers may not notice",
    families: &["crash"],
    schedule: |rng, cluster, phase| {
        let length_ms = phase.length_ms();
        let mut faults = Vec::new();
        let mut at_ms = 0;
        loop {
            at_ms += rng.random_range(FAST_RESTART_INTERVAL_MS);
            let lasts_ms = rng.random_range(FAST_RESTART_DOWNTIME_MS);
            if at_ms + lasts_ms > length_ms {
                return into_schedule(faults);
            }
            faults.push((at_ms, lasts_ms, Fault::Crash { hosts: TargetSpec::OneNode.select(rng, cluster) }));
        }
    },
};

/// The downtime of a fast restart.
const FAST_RESTART_DOWNTIME_MS: RangeInclusive<u64> = 5..=60;

/// The interval between fast restarts. It is long enough for the process to serve requests again.
const FAST_RESTART_INTERVAL_MS: RangeInclusive<u64> = 300..=1500;

/// Kills all nodes so that no in-memory state survives, then restarts them with one link partitioned.
///
/// The two nodes on that link can communicate only through a third node. Both may become leader if the third node has
/// forgotten its earlier state.
pub const STAGGERED_RESTART: Nemesis = Nemesis {
    name: "staggered-restart",
    about: "kills all nodes in turn, then restarts them at different times while one link is partitioned",
    families: &["crash", "partition"],
    schedule: |rng, cluster, phase| {
        let length_ms = phase.length_ms();
        // The time unit is one second, or less if the phase is too short for a full round.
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
            if let [node_a, node_b] = sample_hosts(rng, &cluster.nodes, 2).as_slice() {
                let partition = Fault::CutLinks { kind: CutKind::Drop, links: vec![(node_a.clone(), node_b.clone())] };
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
