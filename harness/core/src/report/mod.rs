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
mod saved;
pub mod sentences;

#[cfg(test)]
mod tests;

use std::path::Path;

use crate::capsule::OutputFiles;
use crate::judge::Results;
use crate::judge::assessment::Assessment;
use crate::plan::case::Case;
use crate::recording::Recording;
pub use crate::trial::Frequency;
use crate::trial::Trial;
use facts::context::ReportContext;
#[doc(hidden)]
pub use facts::{account, replicas};
pub use facts::{context, message_trace};
pub use narrator::{BrokenRule, Hop, LogEntry, MessageDecoder, Narrator, Relevance, SAVE_FLAGS};
pub use rendering::markdown::escaped as escaped_for_markdown;
pub use rendering::page::SCRIPTS;
pub use rendering::terminal::{TerminalOptions, verdict_style};
pub use rendering::{layout, table};
use rendering::{markdown, page, terminal};
#[doc(hidden)]
pub use saved::SavedRun;
#[doc(hidden)]
pub use sentences::assessment_text;
pub use sentences::formatting::{self, format_count};
use sentences::{cause, headline, summary};

/// The inputs needed to render the report for a run.
#[derive(Clone, Copy)]
pub struct Report<'a> {
    /// The test case, which contains the plan for the run.
    pub case: &'a Case,
    /// The recording of the run. If it has no message log, the report omits the message diagram.
    pub recording: &'a Recording,
    /// The results of the checkers.
    pub results: &'a Results,
    /// The command that replays the run.
    pub replay: &'a str,
    /// How often other seeds produce the same result, if this was measured.
    pub frequency: Option<Frequency>,
}

impl<'a> Report<'a> {
    /// Returns the report of a trial, without a replay command or a frequency.
    #[doc(hidden)]
    pub fn of_trial(Trial { case, recording, results }: &'a Trial) -> Report<'a> {
        Report { case, recording, results, replay: "", frequency: None }
    }

    /// Renders the report as a single HTML file of at most 0.5 MB. The file needs neither network access nor
    /// JavaScript.
    pub fn html(&self) -> String {
        page::html(&self.context_with_capsule())
    }

    /// Returns the HTML and Markdown reports to be stored in `directory`. `frequency_command` is the command that
    /// measured the frequency.
    #[cfg(test)]
    pub(crate) fn files(&self, directory: &Path, frequency_command: Option<&str>) -> (String, String) {
        let mut context = self.context_with_capsule();
        (context.directory, context.frequency_command) = (Some(directory), frequency_command);
        (page::html(&context), markdown::render(&context))
    }

    /// Renders the report as Markdown, for use in an issue tracker. Figures are omitted, but their data appears in
    /// tables.
    pub fn markdown(&self) -> String {
        markdown::render(&self.context_with_capsule())
    }

    /// Returns the summary as pairs of a label and a short text. The summary covers the expected behavior, the observed
    /// behavior, the cause and the fix. Each step of the cause is on its own line.
    #[doc(hidden)]
    pub fn summary(&self) -> Vec<(&'static str, String)> {
        plain_summary(&ReportContext::new(self))
    }

    /// Returns [`Report::heading`] and [`Report::summary`] for a run whose assessment the caller has.
    #[doc(hidden)]
    pub fn heading_and_summary(&self, assessment: &Assessment) -> (String, Vec<(&'static str, String)>) {
        let mut context = ReportContext::new(self);
        context.given_assessment = Some(assessment);
        (headline::heading(&context), plain_summary(&context))
    }

    /// Returns the name that the title gives the anomaly, such as `Lost write`.
    #[doc(hidden)]
    pub fn anomaly_name(&self, assessment: &Assessment) -> Option<String> {
        let mut context = ReportContext::new(self);
        context.given_assessment = Some(assessment);
        Some(sentences::anomaly::title_parts(&context, context.counterexample()?.1, "").0)
    }

    /// Returns the cause as one paragraph.
    #[doc(hidden)]
    pub fn cause(&self) -> Option<String> {
        let context = ReportContext::new(self);
        cause::Cause::new(&context, context.account()).paragraph()
    }

    /// Renders the figure of the account next to the numbered cause. It needs the style sheet of [`layout::Page`].
    #[doc(hidden)]
    pub fn cause_figure(&self) -> Option<maud::Html> {
        page::cause_html(&ReportContext::new(self))
    }

    /// Returns the title, such as `Lost write: redis-failover dropped an acknowledged write`.
    #[doc(hidden)]
    pub fn heading(&self) -> String {
        headline::heading(&ReportContext::new(self))
    }

    /// Renders the report for a terminal, without figures or optional details.
    pub fn terminal(&self, options: TerminalOptions) -> String {
        terminal::render(&self.context_with_capsule(), options)
    }

    /// Returns the context for a whole report. Only the replay command has the path of the capsule.
    fn context_with_capsule(&self) -> ReportContext<'a> {
        let mut context = ReportContext::new(self);
        context.playground_capsule = self.replay.strip_prefix("netsplit replay ").map(Path::new);
        context
    }
}

fn plain_summary(context: &ReportContext<'_>) -> Vec<(&'static str, String)> {
    let lines = summary::lines(context, context.account());
    lines.iter().map(|line| (line.label, line.plain_lines().join("\n"))).collect()
}

/// Renders the reports that are stored with a run.
pub(crate) fn files(context: &ReportContext<'_>) -> OutputFiles {
    [vec![("report.html", page::html(context).into_bytes())], markdown::files(context)].concat()
}
