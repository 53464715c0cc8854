//! Faults aimed at whoever leads, which nobody knows before the run: the plan says `leader`, and the monitor of the run says who
//! that is when the fault begins. A system that has no leader is hit at a node drawn in its place.

use rand::Rng;

use crate::episodes::fault_per_episode;
use crate::partition::random_cut_kind;
use crate::target::TargetSpec;
use crate::{Fault, Nemesis};

/// The leader is killed, stopped or cut off.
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
