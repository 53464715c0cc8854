//! Progress bars for commands that execute many runs. The bars are shown only on a terminal.

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use super::interrupt;
use netsplit_campaign::jobs::Jobs;

/// Creates a progress bar for `total_runs` runs. The bar is hidden for a single run.
pub(super) fn progress_bar(total_runs: u64) -> ProgressBar {
    if total_runs == 1 {
        return ProgressBar::hidden();
    }
    ProgressBar::new(total_runs).with_style(style("{bar:30} {pos}/{len} runs, {eta} left"))
}

pub(super) fn style(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).expect("the template is well formed")
}

/// Calls `work` with a progress bar and a pool of `parallelism` parallel jobs. An interrupt stops the jobs.
pub(super) fn with_bar<T>(parallelism: usize, work: impl FnOnce(&Jobs<'_>, &ProgressBar) -> T) -> T {
    // The number of runs is unknown until the first update.
    let bar = progress_bar(0);
    bar.set_draw_target(ProgressDrawTarget::hidden());
    let update_bar = |completed_runs, total_runs| {
        bar.set_length(total_runs);
        bar.set_position(completed_runs);
        if total_runs > 0 && bar.is_hidden() {
            bar.set_draw_target(ProgressDrawTarget::stderr());
            bar.tick();
        }
    };
    let result = work(&Jobs { at_a_time: parallelism, stop: &interrupt::stop_requested, progress: &update_bar }, &bar);
    bar.finish_and_clear();
    result
}
