//! Says what programs are busy with where simulated time hardly moves, or moves slowly for long: a loop that waits for something without
//! waiting, and a storm of messages, look as if netsplit hung.

use std::time::{Duration, Instant};

use super::engine::State;
use crate::notice;
use crate::recording::at;

/// How often the time is looked at.
const INTERVAL: Duration = Duration::from_secs(5);

/// Somebody wants to know when real time has taken so many times the simulated one, so many intervals in a row.
const TOO_SLOW: [(u32, usize); 2] = [(4, 6), (50, 1)];

/// A loop without waiting makes more calls in an interval, on a busy machine too; a program that starts there makes fewer. One that
/// starts, or prepares a node, is not spoken of after a single interval.
const MANY_CALLS: u64 = 20_000;

/// So many kinds of calls are named.
const MOST_NAMED: usize = 3;

/// How the simulated time has moved.
pub(super) struct Pace {
    looked: Instant,
    at: Duration,
    /// Real and simulated time of each interval.
    intervals: Vec<(Duration, Duration)>,
    has_said: bool,
}

impl Pace {
    pub(super) fn new() -> Pace {
        Pace { looked: now(), at: Duration::ZERO, intervals: Vec::new(), has_said: false }
    }

    /// The real time of the interval that ends now, if one does.
    fn look(&mut self, time: Duration) -> Option<Duration> {
        let took = Some(self.looked.elapsed()).filter(|took| !self.has_said && *took >= INTERVAL)?;
        self.intervals.push((took, time.saturating_sub(self.at)));
        (self.looked, self.at) = (now(), time);
        Some(took)
    }
}

/// The real and the simulated time of the last intervals, if these were too slow.
fn too_slow(intervals: &[(Duration, Duration)]) -> Option<(Duration, Duration)> {
    TOO_SLOW.into_iter().find_map(|(slowness, count)| {
        let last = &intervals[intervals.len().checked_sub(count)?..];
        let sums = || (last.iter().map(|(took, _)| took).sum(), last.iter().map(|(_, moved)| moved).sum());
        last.iter().all(|(took, moved)| *moved * slowness < *took).then(sums)
    })
}

#[expect(clippy::disallowed_methods, reason = "the progress notice is not part of the run")]
fn now() -> Instant {
    Instant::now()
}

impl State {
    /// Says once a run which node calls what, if that keeps the time from moving.
    pub(super) fn watch_pace(&mut self, time: Duration) {
        let Some(interval) = self.pace.look(time) else { return };
        let calls = self.nodes.iter().map(|node| self.engine.take_calls(node.id)).collect::<Vec<_>>();
        let Some((took, moved)) = too_slow(&self.pace.intervals) else { return };
        let total = |calls: &[(&str, u64)]| calls.iter().map(|(_, count)| count).sum::<u64>();
        let busiest = self.nodes.iter().zip(&calls).max_by_key(|(_, calls)| total(calls));
        let Some((node, calls)) = busiest.filter(|(_, calls)| !calls.is_empty()) else { return };
        let may_be_starting = node.is_preparing || total(calls) < MANY_CALLS;
        if may_be_starting && took == interval {
            return;
        }
        self.pace.has_said = true;
        let all = total(calls);
        let shares = calls.iter().take(MOST_NAMED).map(|&(name, count)| format!("{name} {}%", 100 * count / all));
        let shares = shares.collect::<Vec<_>>().join(", ");
        let (name, took, interval) = (&node.name, took.as_secs(), interval.as_secs());
        // It depends on the real machine, so it is not for the log: those of equal runs are equal.
        notice::give(&format!(
            "simulated time is advancing slowly: {} in {took} s of real time (now at {}). The busiest node is \
             {name}, with {all} system calls in the last {interval} s ({shares})",
            at(moved),
            at(time)
        ));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_standstill_is_said_at_once_and_a_crawl_when_it_has_lasted() {
        let said = |moved_ms: &[u64]| {
            let intervals: Vec<_> = moved_ms.iter().map(|ms| (INTERVAL, Duration::from_millis(*ms))).collect();
            too_slow(&intervals).map(|(took, moved)| (took.as_secs(), moved.as_millis()))
        };
        assert_eq!(said(&[9000, 20]), Some((5, 20)));
        assert_eq!(said(&[9000, 500, 500, 500, 500, 500]), None);
        assert_eq!(said(&[9000, 500, 500, 500, 500, 500, 500]), Some((30, 3000)));
        assert_eq!(said(&[2000; 20]), None);
    }
}
