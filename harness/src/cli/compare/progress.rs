//! Shows the progress of one design's runs: as a bar on a terminal, and otherwise as a line that gains dots.

use std::cell::Cell;
use std::io::IsTerminal;

use netsplit_campaign::jobs::Jobs;

use crate::cli::output;
use crate::cli::progress_bar::{style, with_bar};

/// The dots of one batch of runs.
const DOT_COUNT: u64 = 10;

/// Calls `work` with a pool of jobs whose progress appears after `heading`.
pub(super) fn with_progress<T>(heading: &str, parallelism: usize, work: impl FnOnce(&Jobs<'_>) -> T) -> T {
    with_bar(parallelism, |jobs, bar| {
        if std::io::stderr().is_terminal() {
            bar.set_style(style("{prefix} {bar:20} {pos}/{len} runs"));
            bar.set_prefix(netsplit_core::untrusted::sanitize(heading, 100));
            return work(jobs);
        }
        output::print_progress_part(&format!("{heading} "));
        let printed_dots = Cell::new(0);
        let add_dots = |completed_runs: u64, total_runs: u64| {
            let dots = DOT_COUNT * completed_runs / total_runs;
            (printed_dots.replace(dots)..dots).for_each(|_| output::print_progress_part("."));
        };
        let result = work(&Jobs { progress: &add_dots, ..*jobs });
        output::print_progress("");
        result
    })
}
