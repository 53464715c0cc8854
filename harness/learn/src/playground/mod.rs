//! The playground, in which a student sends requests and injects faults one step at a time.
//!
//! The server keeps no state. The address lists the steps, and each request simulates and checks all of them again. Runs
//! are deterministic, so a new step cannot change what happened before it.
//!
//! | Module | Purpose |
//! |---|---|
//! | `step`, `scenario`, `urls` | Define the steps and the designs, and their form in an address. |
//! | `command` | Applies a click to a scenario. |
//! | `plan` | Turns a scenario into a plan for one design. |
//! | `run` | Simulates that plan, and lists its anomalies. |
//! | `challenges` | Lists the challenges and their solutions. |
//! | `timeline`, `host_view`, `messages`, `labels`, `faults` | Turn a run into the data that the diagram shows. |
//! | `wording` | Describes a run in words. |
//! | `page`, `pane`, `diagram`, `menus`, `controls`, `icons` | Render the page, which the files in `assets` style and animate. |

mod challenges;
mod command;
mod controls;
mod diagram;
mod faults;
mod host_view;
mod icons;
mod labels;
mod menus;
mod messages;
mod page;
mod pane;
mod plan;
mod run;
mod scenario;
mod step;
#[cfg(test)]
mod tests;
mod timeline;
mod urls;
mod wording;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use netsplit_checker::formats::{self, Format};
use netsplit_core::judge::stored::Label;

use crate::capsule::Capsule;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::registry::Registry;
pub use page::SCRIPT;
use run::DesignRun;
use scenario::{PageState, Query};

/// A mistake in an address or in a form. The message says how to correct it.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct BadRequest(String);

type Result<T, E = BadRequest> = std::result::Result<T, E>;

impl BadRequest {
    fn new(message: impl std::fmt::Display) -> BadRequest {
        BadRequest(netsplit_core::untrusted::sanitize(&message.to_string(), 600))
    }

    /// Renders the page that explains the mistake.
    pub fn to_html(&self) -> String {
        page::render_error(&self.0)
    }
}

/// The response to a request for the main page.
pub enum Reply {
    /// The HTML of the page.
    Page(String),
    /// The address of the scenario that results from a click.
    Redirect(String),
}

/// The systems that students can choose, and the saved run that the playground was opened with.
pub struct Playground {
    registry: Registry,
    saved_run: Option<Plan>,
    cancel_flag: Arc<AtomicBool>,
}

impl Playground {
    /// Creates a playground. Returns an error if `saved_run` has real programs or is too large.
    pub fn new(registry: &Registry, saved_run: Option<Case>) -> Result<Playground> {
        if saved_run.as_ref().is_some_and(|case| !case.fits_playground()) {
            return Err(BadRequest::new(
                "the playground opens only runs of simulated systems with at most 7 nodes, 100 steps and 2 minutes; use \
                 `netsplit shrink` to make a run smaller",
            ));
        }
        Ok(Playground {
            registry: registry.clone(),
            saved_run: saved_run.map(|case| case.plan),
            cancel_flag: Arc::default(),
        })
    }

    /// Returns a playground whose simulations end with an error as soon as `cancel_flag` is set.
    #[must_use]
    pub fn with_cancel_flag(&self, cancel_flag: Arc<AtomicBool>) -> Playground {
        Playground { registry: self.registry.clone(), saved_run: self.saved_run.clone(), cancel_flag }
    }

    /// Returns the path and the query of the first page.
    pub fn start_address(&self) -> &'static str {
        if self.saved_run.is_some() { "/?saved=all" } else { "/" }
    }

    /// Shows the scenario of `query`, or applies the click that it describes.
    pub fn respond(&self, query: &[(String, String)]) -> Result<Reply> {
        let query = Query(query);
        if let Some(command) = query.get("do") {
            return command::apply(self, command, query).map(|scenario| Reply::Redirect(scenario.address("/")));
        }
        let scenario = PageState::parse(self, query)?;
        let runs = DesignRun::all(self, &scenario)?;

        let is_solved = match (scenario.challenge, scenario.solved_after) {
            (Some(challenge), _) if challenge.is_solved_by(&scenario, &runs[0]) => true,
            (Some(challenge), Some(step_count)) => challenge.is_solved_after(self, &scenario, step_count)?,
            _ => false,
        };
        Ok(Reply::Page(page::render(self, &scenario, &runs, is_solved)))
    }

    /// Renders the ordinary report of one design, starting with the anomaly that `query` selects.
    pub fn report(&self, query: &[(String, String)]) -> Result<String> {
        let anomaly = Query(query).number("anomaly")?;
        Ok(self.selected_run(query)?.report(anomaly))
    }

    /// Returns the capsule of one design, as JSON.
    pub fn capsule(&self, query: &[(String, String)]) -> Result<Vec<u8>> {
        let trial = self.selected_run(query)?.trial;
        Ok(serde_json::to_vec_pretty(&Capsule::new(&trial.case, &trial.results)).expect("a capsule serializes"))
    }

    /// Returns the history of one design, as JSON Lines.
    pub fn history(&self, query: &[(String, String)]) -> Result<Vec<u8>> {
        let mut bytes = Vec::new();
        let DesignRun { trial, assessment, .. } = self.selected_run(query)?;
        let history = Label::attach(&trial.recording.history, &trial.case, &trial.results, &assessment);
        formats::write(Format::Jsonl, &history, &mut bytes).expect("writing to memory cannot fail");
        Ok(bytes)
    }

    fn selected_run(&self, query: &[(String, String)]) -> Result<DesignRun> {
        let scenario = PageState::parse(self, Query(query))?;
        let index = Query(query).number("design")?.unwrap_or_default();
        let case = plan::cases(self, &scenario)?.into_iter().nth(index);
        DesignRun::new(
            self,
            case.ok_or_else(|| BadRequest::new("The address selects a design that it does not list."))?,
        )
    }
}
