//! Shows the progress of shrinking on standard error: as a spinner on a terminal, and as lines in a log.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use indicatif::ProgressBar;
use netsplit_core::shrink::Size;
use netsplit_core::text::format_count;

use super::auto_shrink::now;
use super::output::print_progress;
use super::progress_bar::style;

/// The interval between two lines when standard error is not a terminal.
const LINE_INTERVAL: Duration = Duration::from_secs(15);

/// The interval at which the spinner moves.
const SPINNER_INTERVAL: Duration = Duration::from_millis(250);

/// The progress display of a running task.
pub(super) struct ShrinkProgress {
    status: Mutex<Status>,
    bar: ProgressBar,
    started_at: Instant,
}

struct Status {
    text: String,
    /// The numbers of faults and operations in the last line that was printed for a step of the search.
    printed_counts: Option<(usize, usize)>,
}

/// Calls `work` while its progress is shown. `initial_text` describes the task until the first update.
pub(super) fn with_progress<T>(initial_text: &str, work: impl FnOnce(&ShrinkProgress) -> T) -> T {
    let bar = ProgressBar::new_spinner()
        .with_style(style("{spinner} {msg} ({elapsed})"))
        .with_message(initial_text.to_owned());
    let status = Mutex::new(Status { text: initial_text.to_owned(), printed_counts: None });
    let progress = &ShrinkProgress { status, bar, started_at: now() };
    let result = thread::scope(|scope| {
        // Dropping the sender ends the thread, even if `work` panics.
        let (_running, finished) = mpsc::channel::<()>();
        scope.spawn(move || {
            let interval = if progress.bar.is_hidden() { LINE_INTERVAL } else { SPINNER_INTERVAL };
            while finished.recv_timeout(interval) == Err(RecvTimeoutError::Timeout) {
                progress.show(&progress.status.lock().unwrap_or_else(PoisonError::into_inner).text);
            }
        });
        work(progress)
    });
    progress.bar.finish_and_clear();
    result
}

impl ShrinkProgress {
    /// Sets the size of the smallest failing run so far. If `is_slow` is set, a log gets a line for every new size.
    pub(super) fn update(&self, size: &Size, run_count: usize, is_slow: bool) {
        let (faults, operations) = (format_count(size.faults, "fault"), format_count(size.operations, "operation"));
        let mut status = self.status.lock().unwrap_or_else(PoisonError::into_inner);
        status.text = format!("shrinking: {faults}, {operations} after {}", format_count(run_count, "run"));
        let counts = Some((size.faults, size.operations));
        if is_slow && std::mem::replace(&mut status.printed_counts, counts) != counts {
            self.show(&status.text);
        }
    }

    /// Replaces the description of the task.
    pub(super) fn set_text(&self, text: String) {
        self.status.lock().unwrap_or_else(PoisonError::into_inner).text = text;
    }

    fn show(&self, text: &str) {
        if self.bar.is_hidden() {
            print_progress(&format!("{text} ({} s)", self.started_at.elapsed().as_secs()));
        } else {
            self.bar.set_message(text.to_owned());
            self.bar.tick();
        }
    }
}
