//! How far a campaign is: a bar on a terminal, now and then a line elsewhere, and what is found when it is first seen.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};

use super::super::say;
use crate::report::count;
use netsplit_campaign::record::{Ended, RunRecord};
use netsplit_campaign::spec::Spec;

/// Where there is no terminal, a line says how far it is so often.
const TELL_EVERY: Duration = Duration::from_mins(1);

/// What is known while runs come in.
pub(super) struct Progress {
    bar: ProgressBar,
    total: Option<u64>,
    budget: Option<Duration>,
    began: Instant,
    last_line_at: Instant,
    before: u64,
    done: u64,
    seen: BTreeSet<String>,
}

impl Progress {
    /// Of a campaign of which some runs are done already.
    pub(super) fn new(spec: &Spec, done: u64) -> Progress {
        let budget = spec.budget_seconds.map(Duration::from_secs);
        // Of a campaign without an end the time goes by, and not the runs.
        let length = spec.own_total().or(spec.budget_seconds).unwrap_or(0);
        let style = ProgressStyle::with_template("{bar:30} {msg}").expect("the template is well formed");
        let bar = ProgressBar::new(length).with_style(style);
        let (began, last_line_at) = (now(), now());
        Progress {
            bar,
            total: spec.own_total(),
            budget,
            began,
            last_line_at,
            before: done,
            done,
            seen: BTreeSet::new(),
        }
    }

    /// Takes a run in.
    pub(super) fn count(&mut self, record: &RunRecord) {
        self.done += 1;
        self.first_sight(record);
        let line = self.line(self.began.elapsed());
        self.bar.set_position(if self.total.is_some() { self.done } else { self.began.elapsed().as_secs() });
        self.bar.set_message(line.clone());
        if self.bar.is_hidden() && self.last_line_at.elapsed() >= TELL_EVERY {
            self.last_line_at = now();
            say(&line);
        }
    }

    /// `1200 of 5000 runs, 85 runs/s, 2 findings, 44s left`
    fn line(&self, elapsed: Duration) -> String {
        let of = self.total.map(|total| format!(" of {total}")).unwrap_or_default();
        let milliseconds = elapsed.as_millis().max(1);
        let fresh = u128::from(self.done - self.before);
        let rate = fresh * 1000 / milliseconds;
        let by_runs = self.total.and_then(|total| {
            let left = u128::from(total.saturating_sub(self.done)) * milliseconds / fresh.max(1);
            u64::try_from(left / 1000).ok()
        });
        let by_time = self.budget.map(|budget| budget.saturating_sub(elapsed).as_secs());
        let left = [by_runs, by_time].into_iter().flatten().min().unwrap_or(0);
        let left = humantime::format_duration(Duration::from_secs(left));
        format!("{}{of} runs, {rate} runs/s, {}, {left} left", self.done, count(self.seen.len(), "finding"))
    }

    /// Says what was not seen before.
    fn first_sight(&mut self, record: &RunRecord) {
        if record.canary && record.ended.kind().is_none() {
            return;
        }
        let kinds = record.ended.kind().map(|kind| format!("{}/{kind}", record.cell.system));
        let found = match &record.ended {
            Ended::Judged(numbers) => numbers.found.as_slice(),
            _ => &[],
        };
        let found = found.iter().map(|found| found.signature(&record.cell.system).to_string());
        for what in kinds.into_iter().chain(found) {
            if self.seen.insert(what.clone()) {
                self.bar.suspend(|| say(&format!("found    {what} in {}, seed {}", record.cell, record.seed)));
            }
        }
    }
}

/// The bar goes with it.
impl Drop for Progress {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}

#[expect(clippy::disallowed_methods, reason = "the rate of a campaign is that of real time")]
fn now() -> Instant {
    Instant::now()
}

#[cfg(test)]
mod tests {
    use netsplit_campaign::shard::Shard;
    use netsplit_campaign::spec::{Cell, Limits, MARK, RunSize};

    use super::*;

    /// So many cells and seeds, and a canary of seven runs.
    fn spec(cells: usize, seeds: u64) -> Spec {
        let cell =
            |number| Cell { system: "redis".into(), workload: "register".into(), nemesis: format!("nemesis-{number}") };
        Spec {
            what: MARK.into(),
            netsplit: "0.0.0".into(),
            name: "test".into(),
            cells: (0..cells).map(cell).collect(),
            cluster: None,
            size: RunSize { nodes: 3, clients: 2, length_ms: 1000, rate: 10, ..RunSize::default() },
            first_seed: 100,
            seeds: Some(seeds),
            budget_seconds: None,
            shard: Shard::default(),
            canary_runs: 7,
            limits: Limits { seconds: 60, memory_mib: 1024 },
            candidates: 10,
        }
    }

    #[test]
    fn the_rate_is_that_of_the_runs_since_it_began_and_the_time_left_is_what_ends_first() {
        let mut spec = spec(10, 100);
        let mut progress = Progress::new(&spec, 7);
        progress.done = 107;
        let line = progress.line(Duration::from_secs(2));
        assert_eq!(line, "107 of 1007 runs, 50 runs/s, 0 findings, 18s left");
        spec.budget_seconds = Some(12);
        let mut progress = Progress::new(&spec, 7);
        progress.done = 107;
        assert!(progress.line(Duration::from_secs(2)).ends_with("10s left"));
    }
}
