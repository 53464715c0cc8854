//! A nemesis that varies the thread schedule of real programs, to expose race conditions that the default schedule
//! hides.

use rand::RngExt;

use crate::episodes::into_schedule;
use crate::{Fault, Nemesis, Target};

/// Randomizes the thread schedule throughout the main phase.
pub const INTERLEAVE: Nemesis = Nemesis {
    name: "interleave",
    about: "varies the thread schedule of real programs and briefly stalls individual threads",
    families: &["interleave"],
    schedule: |rng, cluster, phase| {
        let length_ms = phase.length_ms();
        let hosts: Vec<Target> = cluster.hosts().into_iter().map(Target::Host).collect();
        let mut faults = Vec::new();
        let mut at_ms = 0;
        while at_ms < length_ms {
            let lasts_ms = rng.random_range(ORDER_DURATION_MS).min(length_ms - at_ms);
            faults.push((at_ms, lasts_ms, Fault::Interleave { hosts: hosts.clone(), order: rng.random() }));
            at_ms += lasts_ms;
        }
        into_schedule(faults)
    },
};

/// How long each thread order stays in effect. Each order has a different mean time between switches, so using several
/// orders finds more bugs.
const ORDER_DURATION_MS: std::ops::RangeInclusive<u64> = 2000..=10_000;
