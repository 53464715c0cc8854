//! Shows the progress of a comparison: as a bar on a terminal, and otherwise as a list that gains a name for each step.

use std::io::IsTerminal;

use netsplit_campaign::jobs::Jobs;
use netsplit_core::untrusted::sanitize;

use crate::cli::output;
use crate::cli::progress_bar::{style, with_bar};

/// The width at which the list continues on a new line.
const COLUMNS: usize = 80;

/// The progress of consecutive steps. Dropping it ends the list.
pub(super) struct Progress {
    parallelism: usize,
    /// The width of the list's last line, or zero before the first step.
    width: usize,
}

impl Progress {
    pub(super) fn new(parallelism: usize) -> Progress {
        Progress { parallelism, width: 0 }
    }

    /// Calls `work` with a pool of jobs, whose runs are those of `subject`.
    pub(super) fn step<T>(&mut self, subject: &str, work: impl FnOnce(&Jobs<'_>) -> T) -> T {
        let subject = sanitize(subject, 100);
        if !std::io::stderr().is_terminal() {
            self.append(&subject);
        }
        with_progress_bar(&format!("Running {subject}"), self.parallelism, work)
    }

    fn append(&mut self, subject: &str) {
        let subject_width = subject.chars().count();
        if self.width > 0 && self.width + ", ".len() + subject_width > COLUMNS {
            output::print_progress("");
            self.width = 0;
        }

        let separator = if self.width == 0 { "Running " } else { ", " };
        output::print_progress_part(&format!("{separator}{subject}"));
        self.width += separator.len() + subject_width;
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if self.width > 0 {
            output::print_progress("");
        }
    }
}

/// Calls `work` with a pool of jobs. A terminal shows their progress after `heading`.
pub(super) fn with_progress_bar<T>(heading: &str, parallelism: usize, work: impl FnOnce(&Jobs<'_>) -> T) -> T {
    with_bar(parallelism, |jobs, bar| {
        bar.set_style(style("{prefix} {bar:20} {pos}/{len} runs"));
        bar.set_prefix(heading.to_owned());
        work(jobs)
    })
}
