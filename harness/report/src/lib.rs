//! Reports: what was promised, what was seen, and why that is so, as one offline page, as Markdown, and on a terminal.
//!
//! | part | what it is |
//! |---|---|
//! | [`story`], [`headline`], [`summary`] | the run as a report tells it, its title, and the summary below the title |
//! | [`guarantee`], [`fault_text`] | the guarantee that was checked, and the faults in standard terms |
//! | [`document`], [`table`] | what is said, apart from how it is shown |
//! | [`outline`] | which parts there are, in which order |
//! | [`drawn`] | the command that draws the run's plan |
//! | [`anomaly`], [`witness`], [`argument`], [`orders`], [`events`], [`mechanism`], [`model`], [`remedy`], [`frequency`], [`numbers`], [`tried`], [`glossary`] | the parts |
//! | [`why`], [`fate`] | what it takes, by the runs that were made to find out; what became of the value that is missing |
//! | [`step_conditions`], [`beyond`] | which story is that of this run |
//! | [`axis`], [`timeline`], [`flights`], [`space_time`], [`logged`], [`rates`], [`latency`], [`availability`], [`clocks`], [`agreement`] | the figures |
//! | [`readers`] | what the messages of real programs say |
//! | [`program_log`], [`log_relevance`] | how the lines that they log are shown, and which of them |
//! | [`page`], [`markdown`], [`terminal`] | the three forms |
//!
//! All are pure functions of the run: the same run gives the same bytes. Everything that comes from a history is hostile
//! until it is escaped, which `maud` does for HTML and SVG, and [`markdown`] and [`terminal`] for themselves.

pub mod layout;

mod agreement;
mod anomaly;
mod argument;
mod availability;
mod axis;
mod beyond;
mod clocks;
mod document;
mod drawn;
mod events;
mod fate;
mod fault_text;
pub mod flights;
mod frequency;
mod glossary;
mod guarantee;
mod headline;
mod latency;
mod log_relevance;
mod logged;
mod markdown;
mod mechanism;
mod model;
mod node_states;
mod numbers;
mod orders;
mod outline;
mod page;
mod program_cause;
mod program_log;
mod rates;
mod readers;
mod remedy;
mod space_time;
mod step_conditions;
pub mod story;
mod summary;
pub mod table;
mod terminal;
mod timeline;
mod tried;
mod why;
mod witness;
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
use netsplit_core::{again, cluster, deployment, judge, plan, recording, registry, simulate, untrusted};
#[cfg(test)]
use netsplit_core::{capsule, pipeline, shrink};

use crate::judge::Results;
use crate::plan::case::Case;
use crate::recording::Recording;
use story::Story;

pub use markdown::escaped as escaped_for_markdown;
pub use page::SCRIPTS;
pub use terminal::Paper;
pub use terminal::colour;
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
        page::html(&Story::of(self))
    }

    /// Returns the page and the Markdown for `directory`. `counted_by` is the command that measured the frequency.
    #[doc(hidden)]
    pub fn files(&self, directory: &Path, counted_by: Option<&str>) -> (String, String) {
        let mut story = Story::of(self);
        (story.directory, story.counted_by) = (Some(directory), counted_by);
        (page::html(&story), markdown::markdown(&story))
    }

    /// For issues: without the figures, whose numbers it has as tables.
    pub fn markdown(&self) -> String {
        markdown::markdown(&Story::of(self))
    }

    /// What was promised, what happened, why, and what cures it: a word, and a sentence or a few.
    #[doc(hidden)]
    pub fn summary(&self) -> Vec<(&'static str, String)> {
        summary::lines(&Story::of(self))
    }

    /// Returns the title, such as `Lost write: redis-failover dropped an acknowledged write`.
    #[doc(hidden)]
    pub fn heading(&self) -> String {
        headline::heading(&Story::of(self))
    }

    /// For a terminal: without the figures, and without what only some readers want.
    pub fn terminal(&self, paper: Paper) -> String {
        terminal::terminal(&Story::of(self), paper)
    }
}

inventory::submit! { ReportRenderer(render) }

/// Renders the reports that [`Trial::files`] stores with a run.
fn render(request: &ReportRequest<'_>) -> Reports {
    let ReportRequest { trial: Trial { case, recording, results }, directory, replay, frequency, counted_by } =
        *request;
    let (html, markdown) = Report { case, recording, results, replay, frequency }.files(directory, counted_by);
    Reports { html, markdown }
}
