//! Programs that crashed, panicked or threw by themselves.
//!
//! To end is often right: a server that can't trust its disk, has lost its lease or finds no peer at its start leaves the rest to its
//! supervisor. So only an end counts that nobody meant, of a program that was up, with sound storage, under faults that it tolerates.

use std::time::Duration;

use netsplit_checker::Kind;

use super::disturbances::Disturbances;
use crate::plan::case::Case;
use crate::recording::mistakes::{CRASHED, describe_crash};
use crate::recording::{Exit, Mistake, Recording, log};

/// SIGILL, SIGBUS, SIGFPE and SIGSEGV. Not SIGABRT: some servers give up by `abort`.
const SIGNALS: [i32; 4] = [4, 7, 8, 11];

/// What runtimes print of a panic, a failed assertion, or an exception that nobody caught.
const TRACES: &[&str] = &[
    "Traceback (most recent call last)",
    "panicked at",
    "has overflowed its stack",
    "panic: ",
    "[running]:",
    "Exception in thread \"main\"",
    "Node.js v",
    "Unhandled exception",
    "Uncaught ",
    "<main>'",
    "terminate called",
    "Assertion ",
    "ASSERTION FAILED",
    "Crash dump is being written",
];

/// An older trace is of something that the program has survived.
const JUST_BEFORE: Duration = Duration::from_millis(100);

/// The first crash of each node.
pub fn of(case: &Case, recording: &Recording) -> Vec<Mistake> {
    let disturbances = Disturbances::of(case, recording);
    let mut crashes: Vec<Mistake> = Vec::new();
    for Exit { at_ms, host, .. } in recording.exits.iter().filter(|exit| exit.at_ms >= case.start_ms) {
        let at = Duration::from_millis(*at_ms);
        let has_answered = |since| {
            let mut answers = recording.history.events.iter().filter(|event| event.kind == Kind::Ok);
            answers.any(|event| event.node.as_deref() == Some(host) && (since..=at).contains(&event.time))
        };
        let was_up = || {
            if let Some(end) = disturbances.last_end(host, at) {
                // An answer of the former process may have been under way.
                return has_answered(end + JUST_BEFORE);
            }
            let started_well = !recording.exits.iter().any(|exit| exit.host == *host && exit.at_ms < *at_ms);
            case.start_ms > 0 && started_well || has_answered(Duration::ZERO)
        };
        let ends = recording.statuses.get(host).into_iter().flatten();
        let Some(&(_, status)) = ends.min_by_key(|(ended, _)| ended.abs_diff(at)) else { continue };
        let last = log::lines(&recording.log).filter(|line| line.host == host && line.at.abs_diff(at) <= JUST_BEFORE);
        if !crashes.iter().any(|known| known.node == *host)
            && !disturbances.may_distrust_storage(host, at)
            && was_up()
            && is_crash(status, last.map(|line| line.text))
        {
            crashes.push(Mistake { at, node: host.clone(), kind: CRASHED, text: describe_crash(status) });
        }
    }
    crashes
}

fn is_crash<'l>(status: i32, mut last_lines: impl Iterator<Item = &'l str>) -> bool {
    // A shell ends with 128 more than the signal that ended its program.
    let signal = if status < 0 { -status } else { status - 128 };
    SIGNALS.contains(&signal) || status != 0 && last_lines.any(|line| TRACES.iter().any(|trace| line.contains(trace)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_end_that_was_meant_is_no_crash() {
        for (how, line, expected) in [
            (-11, "", true),
            (139, "", true),
            (2, "panic: index out of range", true),
            (101, "thread 'main' panicked at src/main.rs", true),
            (1, "Node.js v18.19.0", true),
            (-6, "Assertion `term > 0' failed.", true),
            (-6, "Need to abort.", false),
            (1, "FATAL: the lease is lost", false),
            (0, "Traceback (most recent call last):", false),
        ] {
            assert_eq!(is_crash(how, [line].into_iter()), expected, "{how}: {line}");
        }
    }
}
