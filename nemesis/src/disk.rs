//! Disk faults: a full disk, syncs that fail, syncs that falsely report success, slow syncs and bit flips.
//!
//! A correct system handles them as follows:
//!
//! - It rejects writes when the disk is full.
//! - It exits after a failed sync, because it cannot know which data is durable (Rebello et al., "Can Applications
//!   Recover from fsync Failures?", USENIX ATC 2020).
//! - It detects a flipped bit with a checksum.
//!
//! A system cannot defend against a sync that falsely reports success. That fault becomes visible only after a power
//! loss.

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::episodes::{Episode, fault_per_episode, generate_episodes, into_schedule};
use crate::target::TargetSpec;
use crate::{Cluster, DiskFaultKind, Fault, Nemesis, Phase, Schedule};

/// Fills disks, so that writes fail.
pub const DISK_FULL: Nemesis = Nemesis {
    name: "disk-full",
    about: "fills the disk of one host or a minority, so that writes fail",
    families: &["disk-full"],
    schedule: |rng, cluster, phase| disk_fault_schedule(rng, cluster, phase, |_| DiskFaultKind::Full),
};

/// Makes syncs fail.
pub const FAILED_SYNC: Nemesis = Nemesis {
    name: "failed-sync",
    about: "makes disk syncs fail on one host or a minority",
    families: &["failed-sync"],
    schedule: |rng, cluster, phase| disk_fault_schedule(rng, cluster, phase, |_| DiskFaultKind::SyncFails),
};

/// Makes syncs slow.
pub const SLOW_DISK: Nemesis = Nemesis {
    name: "slow-disk",
    about: "makes disk syncs slow on one host or a minority",
    families: &["slow-disk"],
    schedule: |rng, cluster, phase| {
        disk_fault_schedule(rng, cluster, phase, |rng| DiskFaultKind::Slow(10 * rng.random_range(2..=50)))
    },
};

/// Makes syncs report success without persisting data, and then cuts the power.
pub const LYING_SYNC: Nemesis = Nemesis {
    name: "lying-sync",
    about: "makes disks on one host or a minority acknowledge syncs without persisting data, then cuts the power",
    families: &["lying-sync", "power-loss"],
    schedule: |rng, cluster, phase| {
        let mut faults = Vec::new();
        for Episode { at_ms, lasts_ms } in generate_episodes(rng, phase) {
            let hosts = TargetSpec::select_from_any(TARGET_SPECS, rng, cluster);
            // The power fails halfway through the disk fault, and both faults end together.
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

/// Flips a bit on disk while the process is down.
pub const BIT_FLIP: Nemesis = Nemesis {
    name: "bit-flip",
    about: "flips a bit on the disk of one host and restarts its process",
    families: &["bit-flip", "crash"],
    schedule: |rng, cluster, phase| {
        fault_per_episode(rng, phase, |rng| {
            let hosts = TargetSpec::select_from_any(&[TargetSpec::OneNode, TargetSpec::Redis], rng, cluster);
            Fault::FlipBit { hosts, at_permille: rng.random_range(0..1000), bit: rng.random_range(0..8) }
        })
    },
};

const TARGET_SPECS: &[TargetSpec] = &[TargetSpec::Redis, TargetSpec::Redis, TargetSpec::Minority];

fn disk_fault_schedule(
    rng: &mut ChaCha8Rng,
    cluster: &Cluster,
    phase: Phase,
    generate_fault_kind: fn(&mut ChaCha8Rng) -> DiskFaultKind,
) -> Schedule {
    fault_per_episode(rng, phase, |rng| {
        let hosts = TargetSpec::select_from_any(TARGET_SPECS, rng, cluster);
        Fault::Disk { hosts, trouble: generate_fault_kind(rng) }
    })
}
