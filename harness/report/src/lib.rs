//! Reports: what was promised, what was seen, and why that is so, as one offline page, as Markdown, and on a terminal.
//!
//! | part | what it is |
//! |---|---|
//! | [`story`], [`headline`], [`summary`] | the run as a report tells it, its title, and the summary below the title |
//! | [`guarantee`], [`fault_text`] | the guarantee that was checked, and the faults in standard terms |
//! | [`document`], [`table`] | what is said, apart from how it is shown |
//! | [`outline`] | which parts there are, in which order |
//! | [`plan_command`] | the command that draws the run's plan |
//! | [`anomaly`], [`counterexample`], [`argument`], [`orders`], [`events`], [`mechanism`], [`model`], [`fixes`], [`frequency`], [`statistics`], [`run_setup`], [`glossary`] | the parts |
//! | [`fault_analysis`], [`value_trace`] | what it takes, by the runs that were made to find out; what became of the value that is missing |
//! | [`step_conditions`], [`unclaimed_faults`] | which story is that of this run |
//! | [`axis`], [`timeline`], [`flights`], [`space_time`], [`log_marks`], [`rates`], [`latency`], [`availability`], [`clocks`], [`agreement`] | the figures |
//! | [`readers`] | what the messages of real programs say |
//! | [`program_log`], [`log_relevance`] | how the lines that they log are shown, and which of them |
//! | [`page`], [`markdown`], [`terminal`] | the three forms |
//!
//! All are pure functions of the run: the same run gives the same bytes. Everything that comes from a history is
//! hostile
//! until it is escaped, which `maud` does for HTML and SVG, and [`markdown`] and [`terminal`] for themselves.

pub mod layout;

mod agreement;
mod anomaly;
mod argument;
mod availability;
mod axis;
mod clocks;
mod compat;
mod counterexample;
mod document;
mod events;
mod fault_analysis;
mod fault_text;
mod fixes;
pub mod flights;
mod frequency;
mod glossary;
mod guarantee;
mod headline;
mod latency;
mod log_marks;
mod log_relevance;
mod markdown;
mod mechanism;
mod model;
mod node_states;
mod orders;
mod outline;
mod page;
mod plan_command;
mod program_cause;
mod program_log;
mod rates;
mod readers;
mod run_setup;
mod space_time;
mod statistics;
mod step_conditions;
pub mod story;
mod summary;
pub mod table;
mod terminal;
mod timeline;
mod unclaimed_faults;
mod value_trace;
pub mod words;

#[cfg(test)]
#[path = "../../core/src/fuzz.rs"]
#[expect(dead_code, reason = "the file is shared with the tests of other crates")]
mod fuzz;
#[cfg(test)]
mod tests;

use std::path::Path;

use netsplit_core::capsule::Reports;
pub use netsplit_core::pipeline::Frequency;
use netsplit_core::pipeline::{ReportRenderer, ReportRequest, Trial};
#[cfg(test)]
use netsplit_core::{capsule, pipeline, shrink};
use netsplit_core::{cluster, deployment, judge, plan, recording, registry, rerun_command, simulate, untrusted};

use crate::judge::Results;
use crate::plan::case::Case;
use crate::recording::Recording;
use story::ReportContext;

pub use markdown::escaped as escaped_for_markdown;
pub use page::SCRIPTS;
pub use terminal::TerminalOptions;
pub use terminal::verdict_style;
pub use words::count;

/// Its name in version 0.1.0.
#[deprecated(since = "0.2.0", note = "renamed to `Frequency`")]
pub type Often = Frequency;

/// A run that is to be described.
#[derive(Clone, Copy)]
pub struct Report<'a> {
    /// What was to be done.
    pub case: &'a Case,
    /// What happened. Without a record of messages, there is no diagram of them.
    pub recording: &'a Recording,
    /// How it was judged.
    pub results: &'a Results,
    /// The command that does the run again.
    pub replay: &'a str,
    /// How often it happens, where that was counted.
    pub frequency: Option<Frequency>,
}

impl Report<'_> {
    /// As one HTML file that needs neither a network nor JavaScript, of at most half a megabyte.
    pub fn html(&self) -> String {
        page::html(&ReportContext::new(self))
    }

    /// Returns the page and the Markdown for `directory`. `frequency_command` is the command that measured the
    /// frequency.
    #[doc(hidden)]
    pub fn files(&self, directory: &Path, frequency_command: Option<&str>) -> (String, String) {
        let mut story = ReportContext::new(self);
        (story.directory, story.frequency_command) = (Some(directory), frequency_command);
        (page::html(&story), markdown::markdown(&story))
    }

    /// For issues: without the figures, whose numbers it has as tables.
    pub fn markdown(&self) -> String {
        markdown::markdown(&ReportContext::new(self))
    }

    /// What was promised, what happened, why, and what cures it: a word, and a sentence or a few.
    #[doc(hidden)]
    pub fn summary(&self) -> Vec<(&'static str, String)> {
        summary::lines(&ReportContext::new(self))
    }

    /// Returns the title, such as `Lost write: redis-failover dropped an acknowledged write`.
    #[doc(hidden)]
    pub fn heading(&self) -> String {
        headline::heading(&ReportContext::new(self))
    }

    /// For a terminal: without the figures, and without what only some readers want.
    pub fn terminal(&self, paper: TerminalOptions) -> String {
        terminal::render(&ReportContext::new(self), paper)
    }
}

inventory::submit! { ReportRenderer(render) }

/// Renders the reports that [`Trial::files`] stores with a run.
fn render(request: &ReportRequest<'_>) -> Reports {
    let ReportRequest {
        trial: Trial { case, recording, results },
        directory,
        replay,
        frequency,
        frequency_command: counted_by,
    } = *request;
    let (html, markdown) = Report { case, recording, results, replay, frequency }.files(directory, counted_by);
    Reports { html, markdown }
}
