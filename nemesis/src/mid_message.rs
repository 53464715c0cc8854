//! Faults between two steps of a protocol: whoever has just sent a message, or is about to get it, is cut off, stopped or killed.
//!
//! Where a protocol is in the middle of something, a message is under way: a vote that is not yet counted, a decision that one has
//! heard and another has not. Such messages are rare among heartbeats, so that a time that was drawn seldom meets them; here each kind
//! of message is hit as often as any other.

use std::ops::RangeInclusive;

use rand::Rng;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use crate::episodes::into_schedule;
use crate::partition::random_cut_kind;
use crate::{Fault, Nemesis, Phase, Schedule, Target};

/// The ends of messages that are under way are hit.
pub const MID_MESSAGE: Nemesis = Nemesis {
    name: "mid-message",
    about: "isolates, pauses or kills the sender or receiver of a message in flight, cycling through message types",
    families: &["partition", "crash", "pause"],
    schedule: |rng, _, phase| mid_message_schedule(rng, phase, random_fault),
};

/// The same for systems that live with dead processes, and not with cuts.
pub const MID_MESSAGE_CRASH: Nemesis = Nemesis {
    name: "mid-message-crash",
    about: "kills the sender or receiver of a message in flight, cycling through message types",
    families: &["crash"],
    schedule: |rng, _, phase| {
        mid_message_schedule(rng, phase, |rng| Fault::Crash { hosts: vec![random_endpoint(rng)] })
    },
};

/// Between two faults.
const GAP_MS: RangeInclusive<u64> = 100..=1200;

/// How long they last: less than it takes to miss a heartbeat, as a process that is started again at once; about as long as it takes to
/// elect a leader; longer than any lease.
const DURATIONS_MS: [RangeInclusive<u64>; 3] = [60..=200, 200..=900, 1200..=2500];

/// One fault after another, each of which waits for a message.
fn mid_message_schedule(rng: &mut ChaCha8Rng, phase: Phase, generate_fault: fn(&mut ChaCha8Rng) -> Fault) -> Schedule {
    let length_ms = u64::try_from(phase.length.as_millis()).unwrap_or(u64::MAX);
    let (mut faults, mut end_ms) = (Vec::new(), 0);
    loop {
        let at_ms = end_ms + rng.random_range(GAP_MS);
        let range_ms = DURATIONS_MS.choose(rng).expect("the list is not empty").clone();
        let lasts_ms = rng.random_range(range_ms);
        end_ms = at_ms + lasts_ms;
        if end_ms > length_ms {
            break;
        }
        faults.push((at_ms, lasts_ms, generate_fault(rng)));
    }
    let mut schedule = into_schedule(faults);
    for step in &mut schedule {
        step.mid_sync = true;
    }
    schedule
}

/// Either end of the message.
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
            let crashes = (MID_MESSAGE_CRASH.schedule)(&mut rng(seed), &cluster(5), seconds(30));
            assert!(crashes.len() > 8 && crashes.iter().all(|step| matches!(step.fault, Fault::Crash { .. })));
        }
    }
}
