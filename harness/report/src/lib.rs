//! Renders the report for a run as a self-contained HTML page, as Markdown or as terminal output. A report explains the
//! expected behavior, the observed behavior and the cause.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`context`], [`headline`], [`summary`] | Provide the report's view of the run, the title and the summary. |
//! | [`guarantee`], `assessment_text`, [`fault_text`] | Describe the checked guarantee, the scope of the verdict, and the faults. |
//! | [`document`], [`table`] | Represent report content independently of the output format. |
//! | [`outline`] | Defines the order of chapters and sections. |
//! | [`plan_command`] | Reconstructs the command that generates the run's plan. |
//! | [`anomaly`], [`counterexample`], [`explanation`], [`order_picker`], [`events`] | Describe the violation. |
//! | [`mechanism`], [`model`], [`fixes`] | Build the sections about the cause, the model and possible fixes. |
//! | [`frequency`], [`statistics`], [`run_setup`], [`glossary`] | Build the remaining sections. |
//! | `node_states`, `program_cause` | Collect the nodes' states, and describe the cause for real programs. |
//! | `checks` | Describes an application's rules and their violations. |
//! | [`fault_analysis`] | Shows which faults the failure needs, based on additional runs. |
//! | `replicas`, `account`, [`cause`] | Explain the anomaly from the states and messages of the nodes. |
//! | [`attribution`], [`classification`] | Decide whether the anomaly is a bug or a trade-off. |
//! | [`step_conditions`], [`unclaimed_faults`] | Select the failure mode that matches the run. |
//! | [`axis`], [`timeline`], [`message_trace`], [`space_time`], [`log_marks`] | Draw operations and messages. |
//! | [`rates`], [`latency`], [`availability`], [`clocks`], [`convergence_chart`] | Draw the remaining figures. |
//! | [`protocol_decoders`] | Decodes the network messages of real programs. |
//! | [`program_log`], [`log_relevance`] | Format and rank the log lines of real programs. |
//! | `formatting`, `layout` | Format times and operations, and provide the HTML template. |
//! | [`page`], [`markdown`], [`terminal`] | Render the three output formats. |
//!
//! Rendering is deterministic: the same run always produces the same bytes. All data from a history is untrusted and
//! must be escaped. `maud` escapes HTML and SVG, while [`markdown`] and [`terminal`] do their own escaping.

#![expect(clippy::unnested_or_patterns, reason = "macros for groups of faults expand to or-patterns")]

pub mod layout;

#[doc(hidden)]
pub mod account;
mod anomaly;
#[doc(hidden)]
pub mod assessment_text;
mod attribution;
mod availability;
mod axis;
mod cause;
mod checks;
mod child_trace;
mod classification;
mod clocks;
mod compat;
pub mod context;
mod convergence_chart;
mod counterexample;
mod document;
mod events;
mod explanation;
mod fault_analysis;
mod fault_text;
mod fixes;
pub mod formatting;
mod frequency;
mod glossary;
mod guarantee;
mod headline;
mod latency;
mod log_marks;
mod log_relevance;
mod lost_append;
mod markdown;
mod mechanism;
pub mod message_trace;
mod model;
mod node_states;
mod order_picker;
mod outline;
mod page;
mod plan_command;
mod program_cause;
mod program_log;
mod protocol_decoders;
mod protocol_trace;
mod rates;
#[doc(hidden)]
pub mod replicas;
mod run_setup;
mod saved;
mod space_time;
mod statistics;
mod step_conditions;
mod summary;
mod survivors;
pub mod table;
mod terminal;
mod timeline;
mod transaction_trace;
mod unclaimed_faults;
mod unrecovered;

#[cfg(test)]
#[path = "../../core/src/fuzz.rs"]
#[expect(dead_code, reason = "the file is shared with the tests of other crates")]
mod fuzz;
#[cfg(test)]
mod tests;

use std::path::Path;

use netsplit_core::capsule::Reports;
pub use netsplit_core::pipeline::Frequency;
use netsplit_core::pipeline::{ReportRenderer, ReportRequest};
#[cfg(test)]
use netsplit_core::{capsule, pipeline};
use netsplit_core::{config, deployment, judge, plan, recording, registry, rerun_command, simulate, untrusted};
#[cfg(test)]
use netsplit_host as _;

use crate::judge::Results;
use crate::plan::case::Case;
use crate::recording::Recording;
use crate::rerun_command::Launcher;
#[doc(hidden)]
pub use classification::AnomalyClass;
use context::ReportContext;
pub use formatting::format_count;
pub use markdown::escaped as escaped_for_markdown;
pub use page::SCRIPTS;
#[doc(hidden)]
pub use saved::SavedRun;
pub use terminal::{TerminalOptions, verdict_style};

/// The name of [`Frequency`] in version 0.1.0.
#[deprecated(since = "0.2.0", note = "renamed to `Frequency`")]
pub type Often = Frequency;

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

impl Report<'_> {
    /// Renders the report as a single HTML file of at most 0.5 MB. The file needs neither network access nor
    /// JavaScript.
    pub fn html(&self) -> String {
        page::html(&self.context_with_capsule())
    }

    /// Returns the HTML and Markdown reports to be stored in `directory`. `frequency_command` is the command that
    /// measured the frequency.
    #[doc(hidden)]
    pub fn files(&self, directory: &Path, frequency_command: Option<&str>) -> (String, String) {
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
    /// behavior, the cause and the fix.
    #[doc(hidden)]
    pub fn summary(&self) -> Vec<(&'static str, String)> {
        summary::lines(&ReportContext::new(self))
    }

    /// Returns the `Cause` line.
    #[doc(hidden)]
    pub fn cause(&self) -> Option<String> {
        cause::cause_line(&ReportContext::new(self))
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
}

inventory::submit! { ReportRenderer(render) }

/// Renders the reports that `Trial::files` stores with a run.
fn render(request: &ReportRequest<'_>) -> Reports {
    let capsule = request.directory.join("capsule.json");
    let run = SavedRun::new(request.trial, &Launcher::for_system(request.trial.case.system.name), &capsule);

    let mut context = run.context();
    context.assessment = request.assessment.clone().into();
    context.directory = Some(request.directory);
    context.frequency = request.frequency;
    context.frequency_command = request.frequency_command;
    Reports { html: page::html(&context), markdown: markdown::render(&context) }
}
