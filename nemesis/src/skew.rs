//! Clock skew: wall clocks that jump, drift or strobe. Timers go on running right: a machine's monotonic clock is not set by
//! anybody.
//!
//! The sizes span what is seen in the field: milliseconds of a synchronised fleet, and the minutes of a machine whose time
//! service died (Jepsen draws up to a few hundred seconds).

use rand::Rng;
use rand_chacha::ChaCha8Rng;

use crate::episodes::fault_per_episode;
use crate::target::TargetSpec;
use crate::{Fault, Nemesis, Skew};

/// Clocks jump, drift or strobe, and are set right again.
pub const SKEW: Nemesis = Nemesis {
    name: "skew",
    about: "makes the clocks of one node, a minority, a majority or all nodes jump, drift or oscillate",
    families: &["skew"],
    schedule: |rng, cluster, phase| {
        let specs = [TargetSpec::One, TargetSpec::Minority, TargetSpec::Majority, TargetSpec::All];
        fault_per_episode(rng, phase, |rng| {
            let hosts = TargetSpec::select_from_any(&specs, rng, cluster);
            Fault::Skew { hosts, clock: random_skew(rng) }
        })
    },
};

fn random_skew(rng: &mut ChaCha8Rng) -> Skew {
    match rng.random_range(0..3) {
        0 => Skew::Jump(random_signed(rng, 3, 100_000)),
        // Up to a fifth: far more than a crystal does, so that it shows within seconds.
        1 => Skew::Drift(random_signed(rng, 1000, 200_000)),
        _ => Skew::Strobe(random_signed(rng, 3, 10_000), 10 * rng.random_range(2..=100)),
    }
}

/// From `min` to `max`, every order of magnitude equally likely, ahead or back.
fn random_signed(rng: &mut ChaCha8Rng, min: i64, max: i64) -> i64 {
    let mut magnitude = min;
    while magnitude * 10 <= max && rng.random() {
        magnitude *= 10;
    }
    let magnitude = rng.random_range(magnitude..=(magnitude * 10).min(max));
    if rng.random() { magnitude } else { -magnitude }
}
