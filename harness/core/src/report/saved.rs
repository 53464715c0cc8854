//! The report of a run that is saved as a capsule. Its commands derive from the capsule's path.

use std::path::Path;

use crate::report::facts::context::ReportContext;
use crate::report::rendering::{markdown, page, terminal};
use crate::report::{Report, TerminalOptions};
use crate::rerun_command::Launcher;
use crate::trial::Trial;

/// A run and the capsule that replays it.
pub struct SavedRun<'a> {
    trial: &'a Trial,
    replay_command: String,
    playground_capsule: Option<&'a Path>,
}

impl<'a> SavedRun<'a> {
    /// Describes a run that `launcher` replays from `capsule`.
    pub fn new(trial: &'a Trial, launcher: &Launcher, capsule: &'a Path) -> SavedRun<'a> {
        let is_netsplit = matches!(launcher, Launcher::Program(program) if program == "netsplit");
        SavedRun {
            trial,
            replay_command: launcher.replay_command(capsule),
            playground_capsule: is_netsplit.then_some(capsule),
        }
    }

    /// Renders the report like [`Report::html`].
    pub fn html(&self) -> String {
        page::html(&self.context())
    }

    /// Renders the report like [`Report::markdown`].
    pub fn markdown(&self) -> String {
        markdown::render(&self.context())
    }

    /// Renders the report like [`Report::terminal`].
    pub fn terminal(&self, options: TerminalOptions) -> String {
        terminal::render(&self.context(), options)
    }

    pub(crate) fn context(&self) -> ReportContext<'_> {
        let report = Report { replay: &self.replay_command, ..Report::of_trial(self.trial) };

        let mut context = ReportContext::new(&report);
        context.playground_capsule = self.playground_capsule;
        context
    }
}
