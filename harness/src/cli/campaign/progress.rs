//! Displays a campaign's progress: a bar on a terminal, or a periodic status line otherwise. Each finding is printed
//! when it first occurs.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use indicatif::ProgressBar;
use netsplit_campaign::execution::record::{RunOutcome, RunRecord};
use netsplit_campaign::specification::spec::Spec;
use netsplit_core::text::format_count;

use crate::cli::auto_shrink::now;
use crate::cli::print_info;
use crate::cli::progress_bar::style;

/// The interval between status lines when the output is not a terminal.
const STATUS_INTERVAL: Duration = Duration::from_mins(1);

/// Tracks and displays the progress of a running campaign.
pub(super) struct Progress {
    bar: ProgressBar,
    /// The number of runs in this shard without the canary, or `None` if the number is unbounded.
    total_runs: Option<u64>,
    time_budget: Option<Duration>,
    started_at: Instant,
    last_status_at: Instant,
    /// The number of runs that were already complete when the campaign was resumed.
    resumed_runs: u64,
    completed_runs: u64,
    seen_findings: BTreeSet<String>,
}

impl Progress {
    /// Creates the progress display for a campaign that has already completed `completed_runs` runs.
    pub(super) fn new(spec: &Spec, completed_runs: u64) -> Progress {
        // If the number of runs is unbounded, the bar measures elapsed time instead.
        let total_runs = spec.shard_scenario_runs();
        let bar_length = total_runs.or(spec.budget_seconds).unwrap_or(0);
        let bar = ProgressBar::new(bar_length).with_style(style("{bar:30} {msg}"));
        Progress {
            bar,
            total_runs,
            time_budget: spec.budget_seconds.map(Duration::from_secs),
            started_at: now(),
            last_status_at: now(),
            resumed_runs: completed_runs,
            completed_runs,
            seen_findings: BTreeSet::new(),
        }
    }

    /// Records a finished run and updates the display.
    pub(super) fn record_run(&mut self, record: &RunRecord) {
        self.completed_runs += u64::from(!record.canary);
        self.print_new_findings(record);
        let line = self.status_line(self.started_at.elapsed());
        self.bar.set_position(if self.total_runs.is_some() {
            self.completed_runs
        } else {
            self.started_at.elapsed().as_secs()
        });
        self.bar.set_message(line.clone());
        if self.bar.is_hidden() && self.last_status_at.elapsed() >= STATUS_INTERVAL {
            self.last_status_at = now();
            print_info(&line);
        }
    }

    /// Formats the status line, such as `1200 of 5000 runs, 85 runs/s, 2 findings, 44s left`.
    fn status_line(&self, elapsed: Duration) -> String {
        let total_suffix = self.total_runs.map_or_default(|total| format!(" of {total}"));
        let elapsed_ms = elapsed.as_millis().max(1);
        let new_runs = u128::from(self.completed_runs - self.resumed_runs);
        let rate = match new_runs * 1000 / elapsed_ms {
            0 => format!("{} runs/min", new_runs * 60_000 / elapsed_ms),
            runs_per_sec => format!("{runs_per_sec} runs/s"),
        };
        let secs_until_done = self.total_runs.and_then(|total| {
            let remaining = u128::from(total.saturating_sub(self.completed_runs)) * elapsed_ms / new_runs.max(1);
            u64::try_from(remaining / 1000).ok()
        });
        let budget_secs_left = self.time_budget.map(|budget| budget.saturating_sub(elapsed).as_secs());
        let remaining = [secs_until_done, budget_secs_left].into_iter().flatten().min().unwrap_or(0);
        let remaining = humantime::format_duration(Duration::from_secs(remaining));
        format!(
            "{}{total_suffix} runs, {rate}, {}, {remaining} left",
            self.completed_runs,
            format_count(self.seen_findings.len(), "finding")
        )
    }

    /// Prints each of the run's findings that has not been seen before.
    fn print_new_findings(&mut self, record: &RunRecord) {
        if record.canary && record.ended.failure_kind().is_none() {
            return;
        }
        let failure_signature = record.ended.failure_kind().map(|kind| format!("{}/{kind}", record.cell.system));
        let findings = match &record.ended {
            RunOutcome::Judged(run_stats) => run_stats.found.as_slice(),
            _ => &[],
        };
        let signatures = findings.iter().map(|finding| finding.signature(&record.cell.system).to_string());
        for signature in failure_signature.into_iter().chain(signatures) {
            if self.seen_findings.insert(signature.clone()) {
                self.bar
                    .suspend(|| print_info(&format!("found    {signature} in {}, seed {}", record.cell, record.seed)));
            }
        }
    }
}

/// Clears the progress bar from the terminal.
impl Drop for Progress {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}

#[cfg(test)]
mod tests {
    use netsplit_campaign::specification::shard::Shard;
    use netsplit_campaign::specification::spec::{Cell, FILE_TYPE, Limits, RunSize};

    use super::*;

    /// Uses the given numbers of cells and seeds, and a canary of seven runs.
    fn sample_spec(scenario_count: usize, seed_count: u64) -> Spec {
        let make_scenario =
            |number| Cell { system: "redis".into(), workload: "register".into(), nemesis: format!("nemesis-{number}") };
        Spec {
            what: FILE_TYPE.into(),
            netsplit: "0.0.0".into(),
            name: "test".into(),
            cells: (0..scenario_count).map(make_scenario).collect(),
            cluster: None,
            size: RunSize { nodes: 3, clients: 2, length_ms: 1000, rate: 10, ..RunSize::default() },
            first_seed: 100,
            seeds: Some(seed_count),
            budget_seconds: None,
            rotation: None,
            shard: Shard::default(),
            canary_runs: 7,
            limits: Limits { seconds: 60, memory_mib: 1024 },
            candidates: 10,
        }
    }

    #[test]
    fn rate_excludes_resumed_runs_and_eta_uses_the_earliest_limit() {
        let mut spec = sample_spec(10, 100);
        let mut progress = Progress::new(&spec, 7);
        progress.completed_runs = 107;
        let line = progress.status_line(Duration::from_secs(2));
        assert_eq!(line, "107 of 1000 runs, 50 runs/s, 0 findings, 17s left");
        assert!(progress.status_line(Duration::from_secs(200)).contains(" 30 runs/min, "));
        spec.budget_seconds = Some(12);
        let mut progress = Progress::new(&spec, 7);
        progress.completed_runs = 107;
        assert!(progress.status_line(Duration::from_secs(2)).ends_with("10s left"));
    }
}
