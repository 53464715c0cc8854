//! Chains of faults on one host, in which each fault meets the recovery from the previous fault.
//!
//! Recovery code runs in the first moments after a restart, or after a partition heals. Independent faults rarely fall
//! into those moments, and rarely hit the same host.

use std::ops::RangeInclusive;

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::partition::random_cut_kind;
use crate::power::random_power_loss;
use crate::target::TargetSpec;
use crate::{DiskFaultKind, Fault, Nemesis, Schedule, Step, Target};

/// Injects two or three faults on one host in quick succession, and then moves on to another host.
pub const CHAIN: Nemesis = Nemesis {
    name: "chain",
    about: "hits one host with two or three faults, each during its recovery from the last",
    families: &["power-loss", "crash", "partition", "pause", "slow-disk"],
    schedule: |rng, cluster, phase| {
        let mut schedule = Schedule::new();
        let mut end_ms = 0;
        loop {
            let hosts = TargetSpec::select_from_any(&[TargetSpec::Redis, TargetSpec::AnyHost], rng, cluster);
            let start_ms = end_ms + rng.random_range(GAP_MS);
            let chain = generate_chain(rng, &hosts, start_ms);

            end_ms = chain.iter().map(Step::ends_ms).max().expect("a chain has faults");
            if end_ms > phase.length_ms() {
                return schedule.into_iter().zip(0..).map(|(step, id)| Step { id, ..step }).collect();
            }
            schedule.extend(chain);
        }
    },
};

/// The time between two chains.
const GAP_MS: RangeInclusive<u64> = 100..=800;

/// The time for which a stopped host is down.
const DOWNTIME_MS: RangeInclusive<u64> = 50..=400;

/// The time for which a host is slow, cut off or paused. Clients send it a few requests in that time.
const DISTURBANCE_MS: RangeInclusive<u64> = 300..=1200;

/// The time for which a host recovers before it is stopped or paused again.
const RECOVERY_MS: RangeInclusive<u64> = 5..=200;

fn generate_chain(rng: &mut ChaCha8Rng, hosts: &[Target], start_ms: u64) -> Schedule {
    let mut chain = Schedule::new();
    let mut add = |at_ms: u64, lasts_ms: u64, fault: Fault| {
        chain.push(Step { id: 0, at_ms, lasts_ms, mid_sync: false, fault });
        at_ms + lasts_ms
    };

    // With a slow disk, the host has sent data that it has not synced. With a partition, it has much to catch up on.
    let lasts_ms = rng.random_range(DISTURBANCE_MS);
    let stop_ms = match rng.random_range(0..4) {
        0 | 1 => add(start_ms, lasts_ms, Fault::Disk { hosts: hosts.to_vec(), trouble: DiskFaultKind::Slow(lasts_ms) }),
        2 => add(start_ms, lasts_ms, random_isolation(rng, hosts)) + rng.random_range(RECOVERY_MS),
        _ => start_ms,
    };

    let restart_ms = add(stop_ms, rng.random_range(DOWNTIME_MS), random_stop(rng, hosts));

    // The host restarts into a partition, or its recovery is interrupted.
    let interruption_ms = restart_ms + rng.random_range(RECOVERY_MS);
    match rng.random_range(0..5) {
        0..3 => add(restart_ms - 1, rng.random_range(DISTURBANCE_MS), random_isolation(rng, hosts)),
        3 => add(interruption_ms, rng.random_range(DOWNTIME_MS), random_stop(rng, hosts)),
        _ => add(interruption_ms, rng.random_range(DISTURBANCE_MS), Fault::Pause { hosts: hosts.to_vec() }),
    };
    chain
}

fn random_isolation(rng: &mut ChaCha8Rng, hosts: &[Target]) -> Fault {
    Fault::Isolate { kind: random_cut_kind(rng), hosts: hosts.to_vec() }
}

fn random_stop(rng: &mut ChaCha8Rng, hosts: &[Target]) -> Fault {
    if rng.random_ratio(1, 4) { Fault::Crash { hosts: hosts.to_vec() } } else { random_power_loss(rng, hosts.to_vec()) }
}
