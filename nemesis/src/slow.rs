//! Slow links, which add constant or variable latency without losing messages. A peer that times out may only be slow,
//! and its response may still arrive.

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::episodes::fault_per_episode;
use crate::target::TargetSpec;
use crate::{Delay, Fault, Nemesis};

/// Adds latency to links.
pub const SLOW: Nemesis = Nemesis {
    name: "slow",
    about: "adds constant, uniform or exponential latency to the messages of one host, a minority or all hosts",
    families: &["slow"],
    schedule: |rng, cluster, phase| {
        let target_specs = [TargetSpec::AnyHost, TargetSpec::AnyHost, TargetSpec::Minority, TargetSpec::AllHosts];
        fault_per_episode(rng, phase, |rng| {
            let hosts = TargetSpec::select_from_any(&target_specs, rng, cluster);
            Fault::Slow { hosts, delay: random_delay(rng) }
        })
    },
};

/// Generates a delay that ranges from the latency of a distant data center to more than any timeout.
fn random_delay(rng: &mut ChaCha8Rng) -> Delay {
    match rng.random_range(0..3) {
        0 => Delay::Constant(10 * rng.random_range(2..=60)),
        1 => Delay::Uniform(0, 10 * rng.random_range(5..=100)),
        _ => Delay::Exponential(10 * rng.random_range(2..=30)),
    }
}
