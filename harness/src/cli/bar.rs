//! How far a command is that does many runs: a bar, shown on a terminal only.

use indicatif::{ProgressBar, ProgressStyle};

use super::interrupt;
use crate::report::count;
use crate::shrink::Size;
use netsplit_campaign::jobs::Jobs;

/// The bar of so many runs; a single one has none.
pub(super) fn progress(total: u64) -> ProgressBar {
    if total == 1 {
        return ProgressBar::hidden();
    }
    let style =
        ProgressStyle::with_template("{bar:30} {pos}/{len} runs, {eta} left").expect("the template is well formed");
    ProgressBar::new(total).with_style(style)
}

/// A search for a smaller run, of which nobody knows how long it takes.
pub(super) fn shrink_spinner() -> ProgressBar {
    ProgressBar::new_spinner()
}

/// The smallest run so far.
pub(super) fn show_shrink_progress(bar: &ProgressBar, size: &Size, runs: usize) {
    let (faults, operations) = (count(size.faults, "fault"), count(size.operations, "operation"));
    bar.set_message(format!("shrinking: {faults}, {operations} after {}", count(runs, "run")));
    bar.tick();
}

/// Does `work` with so many jobs, which an interrupt stops, and shows how far each of its parts is.
pub(super) fn with_bar<T>(parallelism: usize, work: impl FnOnce(&Jobs<'_>, &ProgressBar) -> T) -> T {
    let bar = progress(0);
    let update_bar = |done, total| {
        bar.set_length(total);
        bar.set_position(done);
    };
    let result = work(&Jobs { at_a_time: parallelism, stop: &interrupt::stop_requested, progress: &update_bar }, &bar);
    bar.finish_and_clear();
    result
}
