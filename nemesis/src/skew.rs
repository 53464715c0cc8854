//! Clock skew: wall clocks that jump, drift or strobe. Timers are unaffected, because they use the monotonic clock.
//!
//! The offsets cover the range seen in production, from milliseconds in a synchronized fleet to minutes on a machine
//! whose time service has failed. Jepsen uses offsets of up to a few hundred seconds.

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::episodes::fault_per_episode;
use crate::target::TargetSpec;
use crate::{Fault, Nemesis, Skew};

/// Makes clocks jump, drift or strobe, and later corrects them.
pub const SKEW: Nemesis = Nemesis {
    name: "skew",
    about: "makes the clocks of one node, a minority, a majority or all nodes jump, drift or oscillate",
    families: &["skew"],
    schedule: |rng, cluster, phase| {
        let target_specs = [TargetSpec::OneNode, TargetSpec::Minority, TargetSpec::Majority, TargetSpec::AllNodes];
        fault_per_episode(rng, phase, |rng| {
            let hosts = TargetSpec::select_from_any(&target_specs, rng, cluster);
            Fault::Skew { hosts, clock: random_skew(rng) }
        })
    },
};

fn random_skew(rng: &mut ChaCha8Rng) -> Skew {
    match rng.random_range(0..3) {
        0 => Skew::Jump(random_signed_value(rng, 3, 100_000)),
        // Drift by up to 20%. That is far more than a real oscillator drifts, so the effect appears within seconds.
        1 => Skew::Drift(random_signed_value(rng, 1000, 200_000)),
        _ => Skew::Strobe(random_signed_value(rng, 3, 10_000), 10 * rng.random_range(2..=100)),
    }
}

/// Returns a value with a random sign and a magnitude between `min` and `max`. The order of magnitude is chosen first,
/// so both small and large values occur.
fn random_signed_value(rng: &mut ChaCha8Rng, min: i64, max: i64) -> i64 {
    let mut magnitude = min;
    while magnitude * 10 <= max && rng.random() {
        magnitude *= 10;
    }
    let magnitude = rng.random_range(magnitude..=(magnitude * 10).min(max));
    if rng.random() { magnitude } else { -magnitude }
}
