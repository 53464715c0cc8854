//! Progress bars for commands that execute many runs. The bars are shown only on a terminal.

use indicatif::{ProgressBar, ProgressStyle};

use super::interrupt;
use crate::report::format_count;
use crate::shrink::Size;
use netsplit_campaign::jobs::Jobs;

/// Creates a progress bar for `total_runs` runs. The bar is hidden for a single run.
pub(super) fn progress_bar(total_runs: u64) -> ProgressBar {
    if total_runs == 1 {
        return ProgressBar::hidden();
    }
    let style =
        ProgressStyle::with_template("{bar:30} {pos}/{len} runs, {eta} left").expect("the template is well formed");
    ProgressBar::new(total_runs).with_style(style)
}

/// Creates a spinner for shrinking, whose duration is not known in advance.
pub(super) fn shrink_spinner() -> ProgressBar {
    ProgressBar::new_spinner()
}

/// Updates the spinner with the size of the smallest failing run so far.
pub(super) fn show_shrink_progress(bar: &ProgressBar, size: &Size, run_count: usize) {
    let (faults, operations) = (format_count(size.faults, "fault"), format_count(size.operations, "operation"));
    bar.set_message(format!("shrinking: {faults}, {operations} after {}", format_count(run_count, "run")));
    bar.tick();
}

/// Calls `work` with a progress bar and a pool of `parallelism` parallel jobs. An interrupt stops the jobs.
pub(super) fn with_bar<T>(parallelism: usize, work: impl FnOnce(&Jobs<'_>, &ProgressBar) -> T) -> T {
    let bar = progress_bar(0);
    let update_bar = |completed_runs, total_runs| {
        bar.set_length(total_runs);
        bar.set_position(completed_runs);
    };
    let result = work(&Jobs { at_a_time: parallelism, stop: &interrupt::stop_requested, progress: &update_bar }, &bar);
    bar.finish_and_clear();
    result
}
