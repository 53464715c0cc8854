//! Renders the report for a run as a self-contained HTML page, as Markdown or as terminal output. A report explains the
//! expected behavior, the observed behavior and the cause.
//!
//! The module has three layers, and each uses only the layers before it:
//!
//! 1. [`facts`] finds the events and their causes, as data.
//! 2. [`sentences`] puts them into English.
//! 3. [`rendering`] arranges the text and the figures.
//!
//! Rendering is deterministic: the same run always produces the same bytes. All data from a history is untrusted and
//! must be escaped. `maud` escapes HTML and SVG, while [`markdown`] and [`terminal`] do their own escaping.

pub mod facts;
mod narrator;
pub mod rendering;
pub mod sentences;

#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};

use crate::capsule::OutputFiles;
use crate::judge::attribution::Attribution;
use crate::rerun_command::Launcher;
use crate::trial::Trial;
use facts::context::ReportContext;
pub use facts::{account, context, message_trace, replicas};
pub use narrator::{BrokenRule, Hop, LogEntry, MessageDecoder, Narrator, Relevance, SAVE_FLAGS};
pub use rendering::markdown::escaped as escaped_for_markdown;
pub use rendering::page::SCRIPTS;
pub use rendering::terminal::{TerminalOptions, verdict_style};
pub use rendering::{layout, table};
use rendering::{markdown, page, terminal};
pub use sentences::assessment_text;
pub use sentences::formatting::{self, format_count};
use sentences::{cause, headline, summary};

/// How often the same result occurred in runs that differ only in their seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Frequency<'a> {
    /// The number of runs with the same result, which is at least 1.
    pub alike: u64,
    /// The total number of runs.
    pub runs: u64,
    /// The command that repeats these runs.
    pub command: Option<&'a str>,
}

/// The report of a run. Only [`Report::new`] runs simulations, and the other methods present what is known.
#[derive(Clone)]
pub struct Report<'a> {
    trial: &'a Trial,
    attribution: Option<&'a Attribution>,
    replay_command: String,
    /// The capsule of the run, if the `netsplit` program can open it.
    playground_capsule: Option<PathBuf>,
    frequency: Option<Frequency<'a>>,
}

impl<'a> Report<'a> {
    /// Prepares the report of `trial`. For a small failure, the first call repeats the run with other settings to find
    /// the cause.
    pub fn new(trial: &'a Trial) -> Report<'a> {
        let find_cause = || Attribution::for_run(&ReportContext::of_trial(trial)).map(Box::new);
        let attribution = trial.conclusions.attribution.get_or_init(find_cause).as_deref();
        Report { trial, attribution, replay_command: String::new(), playground_capsule: None, frequency: None }
    }

    /// Adds the commands with which `launcher` opens the run's `capsule`.
    #[must_use]
    pub fn with_capsule(self, launcher: &Launcher, capsule: &Path) -> Report<'a> {
        let is_netsplit = matches!(launcher, Launcher::Program(program) if program == "netsplit");
        let playground_capsule = is_netsplit.then(|| capsule.to_owned());
        Report { replay_command: launcher.replay_command(capsule), playground_capsule, ..self }
    }

    /// Adds how often other seeds had the same result, if that was measured.
    #[must_use]
    pub fn with_frequency(self, frequency: Option<Frequency<'a>>) -> Report<'a> {
        Report { frequency, ..self }
    }

    /// Renders the report as a single HTML file of at most 0.5 MB. The file needs neither network access nor
    /// JavaScript.
    pub fn html(&self) -> String {
        page::html(&self.context())
    }

    /// Renders the report as Markdown, for use in an issue tracker. Figures are omitted, but their data appears in
    /// tables.
    pub fn markdown(&self) -> String {
        markdown::render(&self.context())
    }

    /// Renders the report for a terminal, without figures or optional details.
    pub fn terminal(&self, options: TerminalOptions) -> String {
        terminal::render(&self.context(), options)
    }

    /// Renders the reports that are stored in `directory`.
    pub(crate) fn files(&self, directory: &Path) -> OutputFiles {
        let mut context = self.context();
        context.directory = Some(directory);
        [vec![("report.html", page::html(&context).into_bytes())], markdown::files(&context)].concat()
    }

    /// Returns the title, such as `Lost write: redis-failover dropped an acknowledged write`.
    pub fn heading(&self) -> String {
        headline::heading(&self.context())
    }

    /// Returns the summary as pairs of a label and a short text. The summary covers the expected behavior, the observed
    /// behavior, the cause and the fix. Each step of the cause is on its own line.
    pub fn summary(&self) -> Vec<(&'static str, String)> {
        plain_summary(&self.context())
    }

    /// Returns the name that the title gives the anomaly, such as `Lost write`.
    pub fn anomaly_name(&self) -> Option<String> {
        let context = self.context();
        Some(sentences::anomaly::title_parts(&context, context.counterexample()?.1, "").0)
    }

    /// Returns the cause as one paragraph.
    pub fn cause(&self) -> Option<String> {
        let context = self.context();
        cause::Cause::new(&context, context.account()).paragraph()
    }

    /// Renders the figure of the account next to the numbered cause. It needs the style sheet of [`layout::Page`].
    pub fn cause_figure(&self) -> Option<maud::Html> {
        page::cause_html(&self.context())
    }

    fn context(&self) -> ReportContext<'_> {
        let mut context = ReportContext::of_trial(self.trial);
        context.attribution = self.attribution;
        context.replay_command = &self.replay_command;
        context.playground_capsule = self.playground_capsule.as_deref();
        context.frequency = self.frequency;
        context
    }
}

fn plain_summary(context: &ReportContext<'_>) -> Vec<(&'static str, String)> {
    let lines = summary::lines(context, context.account());
    lines.iter().map(|line| (line.label, line.plain_lines().join("\n"))).collect()
}
