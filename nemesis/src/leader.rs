//! Faults that target the current leader.
//!
//! The leader is not known in advance. The plan contains the placeholder `leader`, which the run's monitor resolves
//! when the fault begins. In a system without a leader, a random node is targeted instead.

use rand::RngExt;

use crate::episodes::fault_per_episode;
use crate::partition::random_cut_kind;
use crate::target::TargetSpec;
use crate::{Fault, Nemesis};

/// Kills, pauses or isolates the leader.
pub const LEADER: Nemesis = Nemesis {
    name: "leader",
    about: "kills, pauses or isolates the current leader, or a random node if the system has no leader",
    families: &["crash", "pause", "partition"],
    schedule: |rng, cluster, phase| {
        fault_per_episode(rng, phase, |rng| {
            let hosts = TargetSpec::Leader.select(rng, cluster);
            match rng.random_range(0..3) {
                0 => Fault::Crash { hosts },
                1 => Fault::Pause { hosts },
                _ => Fault::Isolate { kind: random_cut_kind(rng), hosts },
            }
        })
    },
};
