//! Faults between two steps of a protocol. The sender or receiver of an in-flight message is isolated, paused or
//! killed.
//!
//! A protocol is vulnerable while a message is in flight, such as a vote that has not been counted or a decision that
//! only some nodes have received. These messages are rare compared with heartbeats, so a fault at a random time seldom
//! coincides with them. These nemeses target every message type equally often.

use std::ops::RangeInclusive;

use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use crate::episodes::triggered_faults;
use crate::partition::random_cut_kind;
use crate::{Fault, Nemesis, Phase, Schedule, Target};

/// Isolates, pauses or kills the sender or receiver of an in-flight message.
pub const MID_MESSAGE: Nemesis = Nemesis {
    name: "mid-message",
    about: "isolates, pauses or kills the sender or receiver of a message in flight, cycling through message types",
    families: &["partition", "crash", "pause"],
    schedule: |rng, _, phase| mid_message_schedule(rng, phase, random_fault),
};

/// Like [`MID_MESSAGE`], but only kills processes. Intended for systems that tolerate crashes but not partitions.
pub const MID_MESSAGE_CRASH: Nemesis = Nemesis {
    name: "mid-message-crash",
    about: "kills the sender or receiver of a message in flight, cycling through message types",
    families: &["crash"],
    schedule: |rng, _, phase| {
        mid_message_schedule(rng, phase, |rng| Fault::Crash { hosts: vec![random_endpoint(rng)] })
    },
};

/// The gap between two faults.
const GAP_MS: RangeInclusive<u64> = 100..=1200;

/// The three ranges of fault durations: shorter than a missed heartbeat, about as long as an election, and longer than
/// any lease.
const DURATION_RANGES_MS: [RangeInclusive<u64>; 3] = [60..=200, 200..=900, 1200..=2500];

/// Generates a sequence of faults, each of which waits for a message to be in flight.
fn mid_message_schedule(rng: &mut ChaCha8Rng, phase: Phase, generate_fault: fn(&mut ChaCha8Rng) -> Fault) -> Schedule {
    let duration_range_ms =
        |rng: &mut ChaCha8Rng| DURATION_RANGES_MS.choose(rng).expect("the list is not empty").clone();
    triggered_faults(rng, phase, GAP_MS, duration_range_ms, generate_fault)
}

/// Chooses the sender or the receiver at random.
fn random_endpoint(rng: &mut ChaCha8Rng) -> Target {
    if rng.random() { Target::Sender } else { Target::Receiver }
}

fn random_fault(rng: &mut ChaCha8Rng) -> Fault {
    let hosts = vec![random_endpoint(rng)];
    match rng.random_range(0..100) {
        0..45 => Fault::Isolate { kind: random_cut_kind(rng), hosts },
        45..75 => Fault::Crash { hosts },
        _ => Fault::Pause { hosts },
    }
}

#[cfg(test)]
mod tests {
    use super::{MID_MESSAGE, MID_MESSAGE_CRASH};
    use crate::Fault;
    use crate::tests::{cluster, rng, seconds};

    #[test]
    fn faults_wait_for_a_message_and_do_not_overlap() {
        for seed in 0..20 {
            let schedule = (MID_MESSAGE.schedule)(&mut rng(seed), &cluster(5), seconds(30));
            assert!(schedule.len() > 8, "{schedule:?}");
            assert!(schedule.windows(2).all(|pair| pair[0].ends_ms() <= pair[1].at_ms), "{schedule:?}");
            let all_wait_for_message =
                schedule.iter().all(|step| step.mid_sync && step.fault.targets()[0].is_message_endpoint());
            assert!(all_wait_for_message, "{schedule:?}");
            let crash_schedule = (MID_MESSAGE_CRASH.schedule)(&mut rng(seed), &cluster(5), seconds(30));
            assert!(
                crash_schedule.len() > 8 && crash_schedule.iter().all(|step| matches!(step.fault, Fault::Crash { .. }))
            );
        }
    }
}
