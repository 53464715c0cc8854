//! Disks that do wrong: full, failing or lying when asked to sync, slow, or with a bit that flips.
//!
//! What a system has to make of each: of a full disk a refusal; of a failed sync the end of the process, since nobody knows what
//! is durable (Rebello et al., "Can Applications Recover from fsync Failures?", USENIX ATC 2020); of a flipped bit a checksum
//! that finds it. Of a disk that lies, nothing can be made: it shows only after a power loss.

use rand::Rng;
use rand_chacha::ChaCha8Rng;

use crate::episodes::{Episode, fault_per_episode, generate_episodes, into_schedule};
use crate::target::TargetSpec;
use crate::{Cluster, DiskFaultKind, Fault, Nemesis, Phase, Schedule};

/// Disks are full.
pub const DISK_FULL: Nemesis = Nemesis {
    name: "disk-full",
    about: "fills the disk of one host or a minority, so that writes fail",
    families: &["disk-full"],
    schedule: |rng, cluster, phase| disk_fault_schedule(rng, cluster, phase, |_| DiskFaultKind::Full),
};

/// Syncs fail.
pub const FAILED_SYNC: Nemesis = Nemesis {
    name: "failed-sync",
    about: "makes disk syncs fail on one host or a minority",
    families: &["failed-sync"],
    schedule: |rng, cluster, phase| disk_fault_schedule(rng, cluster, phase, |_| DiskFaultKind::SyncFails),
};

/// Syncs are slow.
pub const SLOW_DISK: Nemesis = Nemesis {
    name: "slow-disk",
    about: "makes disk syncs slow on one host or a minority",
    families: &["slow-disk"],
    schedule: |rng, cluster, phase| {
        disk_fault_schedule(rng, cluster, phase, |rng| DiskFaultKind::Slow(10 * rng.random_range(2..=50)))
    },
};

/// Syncs lie, and then the power fails.
pub const LYING_SYNC: Nemesis = Nemesis {
    name: "lying-sync",
    about: "makes disks on one host or a minority acknowledge syncs without persisting data, then cuts the power",
    families: &["lying-sync", "power-loss"],
    schedule: |rng, cluster, phase| {
        let mut faults = Vec::new();
        for Episode { at_ms, lasts_ms } in generate_episodes(rng, phase) {
            let hosts = TargetSpec::select_from_any(TARGET_SPECS, rng, cluster);
            // The disk still lies when the power fails, and is right again when it is back.
            let power_loss_offset_ms = (lasts_ms / 2).max(1);
            faults.push((at_ms, lasts_ms, Fault::Disk { hosts: hosts.clone(), trouble: DiskFaultKind::SyncLies }));
            faults.push((
                at_ms + power_loss_offset_ms,
                lasts_ms - power_loss_offset_ms,
                Fault::PowerLoss { hosts, torn_permille: 0 },
            ));
        }
        into_schedule(faults)
    },
};

/// A bit flips while the process is down.
pub const BIT_FLIP: Nemesis = Nemesis {
    name: "bit-flip",
    about: "flips a bit on the disk of one host and restarts its process",
    families: &["bit-flip", "crash"],
    schedule: |rng, cluster, phase| {
        fault_per_episode(rng, phase, |rng| {
            let hosts = TargetSpec::select_from_any(&[TargetSpec::One, TargetSpec::Redis], rng, cluster);
            Fault::FlipBit { hosts, at_permille: rng.random_range(0..1000), bit: rng.random_range(0..8) }
        })
    },
};

const TARGET_SPECS: &[TargetSpec] = &[TargetSpec::Redis, TargetSpec::Redis, TargetSpec::Minority];

fn disk_fault_schedule(
    rng: &mut ChaCha8Rng,
    cluster: &Cluster,
    phase: Phase,
    generate_fault: fn(&mut ChaCha8Rng) -> DiskFaultKind,
) -> Schedule {
    fault_per_episode(rng, phase, |rng| {
        let hosts = TargetSpec::select_from_any(TARGET_SPECS, rng, cluster);
        Fault::Disk { hosts, trouble: generate_fault(rng) }
    })
}
