//! Shrinks a plan that triggers an anomaly to a small plan that triggers the same anomaly.
//!
//! | Module | Purpose |
//! |---|---|
//! | `oracle` | Runs candidates in parallel and finds the first candidate that reproduces the failure. |
//! | `final_read_guard` | Rejects candidates that fail only because their final reads were removed. |
//! | `heuristics` | Tries only the keys or operations of a counterexample, with nearby or placed faults. |
//! | `ddmin` | Removes items by delta debugging (Zeller & Hildebrandt, IEEE TSE 2002). |
//! | `passes` | Pins start times, truncates the run, and removes faults, operations, reads and clients. |
//! | `nodes` | Removes nodes, removes targets from faults, and permutes nodes. |
//! | `experiments` | Reruns the smallest plan with each fault removed or weakened. |
//! | `times` | Closes idle gaps and moves events apart. |
//! | `work` | Measures the deterministic cost of a run, which limits the search. |
//!
//! After each round of passes, the events are moved apart. The search ends when the next round removes nothing. That
//! round tries to remove each individual fault and operation. The result is therefore *1-minimal*: removing any single
//! fault or operation makes the anomaly disappear.

pub mod actions;
pub mod ddmin;
mod experiments;
mod final_read_guard;
pub mod heuristics;
pub mod nodes;
pub mod oracle;
pub mod passes;
#[cfg(test)]
mod tests;
pub mod times;
pub mod work;

use std::time::Duration;

use netsplit_workloads::Workload;

use crate::capsule::transcript::{Difference, render_transcript};
use crate::judge::signature::Signature;
use crate::optional_step;
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::plan::{Plan, to_millis};
use crate::simulate::SimulationError;
use crate::simulate::dependencies::NONDETERMINISM_HINT;
use crate::text::format_count;
pub(crate) use oracle::Oracle;

/// The part of a deployment that chooses the passes of a search.
pub trait Shrinker {
    /// Applies passes until the plan stops getting smaller.
    fn run_passes(&self, search: &mut Search<'_>) -> Result<(), SimulationError> {
        passes::run_until_minimal(search)
    }
}

/// The number of operations that a reader can follow at a glance.
pub const READABLE_OPERATIONS: usize = 5;

/// The options for shrinking.
pub struct Options<'a> {
    /// The number of runs to execute in parallel. The result does not depend on this value.
    pub jobs: usize,
    /// The maximum wall-clock time for the search.
    pub budget: Duration,
    /// The most [work] that the runs of the search may cost. The final experiments may exceed it by half. Without
    /// a time budget, the result does not depend on the machine.
    pub max_work: u64,
    /// A condition that a smaller run must satisfy besides having the same signature.
    pub condition: &'a (dyn Fn(&Trial) -> bool + Sync),
    /// A callback that is polled during the search. If it returns `true`, the search stops with the best result so far.
    pub stop: &'a (dyn Fn() -> bool + Sync),
    /// A callback that receives the current plan size and the number of runs so far after each successful step. For
    /// real programs, it is also called after each run.
    pub progress: &'a (dyn Fn(&Size, usize) + Sync),
}

/// The default is a serial search without limits.
impl Default for Options<'_> {
    fn default() -> Self {
        Options {
            jobs: 1,
            budget: Duration::MAX,
            max_work: u64::MAX,
            condition: &|_| true,
            stop: &|| false,
            progress: &|_, _| (),
        }
    }
}

/// Returns the time budget and the work limit for shrinking a run of `case`.
///
/// If the user set `requested_budget`, it is the only limit. Otherwise, a simulated system is limited to `max_work`.
/// Real programs are limited to `program_budget` instead, because a recording does not show how much CPU time they
/// need.
pub fn search_limits(
    case: &Case,
    requested_budget: Option<Duration>,
    program_budget: Duration,
    max_work: u64,
) -> (Duration, u64) {
    match requested_budget.or(case.settings().has_expensive_runs.then_some(program_budget)) {
        Some(budget) => (budget, u64::MAX),
        None => (Duration::MAX, max_work),
    }
}

/// The size of a plan, measured by the elements that a reader has to understand.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Size {
    /// The number of faults.
    pub faults: usize,
    /// The number of operations in the clients' scripts and in the quiet phase.
    pub operations: usize,
    /// The number of setup operations before the main phase.
    pub setup: usize,
    /// The number of final reads across all nodes.
    pub final_reads: usize,
    /// The number of clients.
    pub clients: usize,
    /// The number of distinct keys.
    pub keys: usize,
    /// The number of nodes.
    pub nodes: usize,
    /// The duration of the main phase.
    pub length: Duration,
}

impl Size {
    /// Returns the size of `plan`.
    pub fn from_plan(plan: &Plan) -> Size {
        Size {
            faults: plan.schedule.len(),
            operations: plan.scripted_op_count() + plan.quiet_phase.len(),
            setup: plan.setup.len(),
            final_reads: plan.finale.len() * plan.finale_nodes.len(),
            clients: plan.scripts.len(),
            keys: netsplit_workloads::op::keys(&plan.scripts).len(),
            nodes: plan.nodes.len(),
            length: plan.main_phase().end,
        }
    }

    /// Describes the change in size since `before`, such as `from 32 faults and 900 operations to 1
    /// fault and 2 operations`. Counts that did not change are omitted. Returns `None` if no count changed.
    pub fn describe_change_from(&self, before: &Size) -> Option<String> {
        let counts = [(before.faults, self.faults, "fault"), (before.operations, self.operations, "operation")];
        let changed_counts = counts.into_iter().filter(|(before, after, _)| before != after);
        let (old_counts, new_counts): (Vec<String>, Vec<String>) =
            changed_counts.map(|(before, after, noun)| (format_count(before, noun), format_count(after, noun))).unzip();
        // The report of such a run still shows operations.
        let note = if self.operations == 0 && before.operations > 0 { " besides setup and final reads" } else { "" };
        let mut changes = Vec::new();
        if !old_counts.is_empty() {
            changes.push(format!("from {} to {}{note}", old_counts.join(" and "), new_counts.join(" and ")));
        }
        if self.nodes != before.nodes {
            changes.push(format!(
                "from {} to {}",
                format_count(before.nodes, "node"),
                format_count(self.nodes, "node")
            ));
        }
        (!changes.is_empty()).then(|| changes.join(", and "))
    }

    /// Returns the size as a JSON object for machine-readable output.
    pub fn to_json(&self) -> serde_json::Value {
        serde_json::json!({
            "faults": self.faults, "operations": self.operations, "setup": self.setup, "final_reads": self.final_reads,
            "clients": self.clients, "keys": self.keys, "nodes": self.nodes,
            "length_ms": to_millis(self.length),
        })
    }
}

/// The result of shrinking.
#[derive(Clone, Debug)]
pub struct ShrinkResult {
    /// The smallest failing run that the search found.
    pub trial: Trial,
    /// The signature of the failure, which is the same as in the original run.
    pub signature: Signature,
    /// Whether the search confirmed that no single fault or operation can be removed.
    pub is_minimal: bool,
    /// The number of runs that the search performed.
    pub runs: usize,
}

/// An error that prevented shrinking from producing a result.
#[derive(Debug, thiserror::Error)]
pub enum ShrinkError {
    /// A run could not be executed.
    #[error(transparent)]
    NoRedis(#[from] SimulationError),
    /// Two runs of one plan produced different digests.
    #[error(
        "the system is not deterministic: two runs of one plan first differ at line {}{}\n{NONDETERMINISM_HINT}",
        .0.line, .0.describe("first run", "second run")
    )]
    Differs(Box<Difference>),
    /// The search panicked.
    #[error("shrinking failed because of a bug in netsplit")]
    Panicked,
}

/// Shrinks the plan of `trial`, which must fail with `signature`. The result is run two more times to confirm that its
/// digest is stable.
pub fn shrink(trial: Trial, signature: &Signature, options: &Options<'_>) -> Result<ShrinkResult, ShrinkError> {
    let search = Search::new(trial, signature, options);
    optional_step::attempt("shrinking", || run_search(search, signature)).unwrap_or(Err(ShrinkError::Panicked))
}

fn run_search(mut search: Search<'_>, signature: &Signature) -> Result<ShrinkResult, ShrinkError> {
    let deployment = search.plan().deployment.clone();
    deployment.run_passes(&mut search)?;

    search.trial.results.experiments = experiments::confirm_faults(&mut search)?;
    for _ in 0..2 {
        check_rerun(&search.trial)?;
    }

    search.trial.put_first(signature);
    Ok(ShrinkResult {
        is_minimal: !search.oracle.is_exhausted(),
        runs: search.oracle.run_count(),
        trial: search.trial,
        signature: signature.clone(),
    })
}

/// Runs the plan of `trial` again, and fails if the digest differs.
pub fn check_rerun(trial: &Trial) -> Result<(), ShrinkError> {
    let rerun = Trial::run(trial.case.clone())?;
    if rerun.results.digest == trial.results.digest {
        return Ok(());
    }

    // The digest covers more than the transcript, so the transcripts can still be equal.
    let first = render_transcript(&trial.recording);
    let second = render_transcript(&rerun.recording);
    let difference = Difference::find_first(&first, &second).unwrap_or_else(|| Difference {
        line: first.lines().count(),
        before: Vec::new(),
        one: Some(format!("digest {}", trial.results.digest)),
        other: Some(format!("digest {}", rerun.results.digest)),
    });
    Err(ShrinkError::Differs(Box::new(difference)))
}

/// Returns `trial` with the results of the experiments that normally end a search. The experiments depend only on the
/// run.
pub fn with_experiments(trial: Trial, signature: &Signature) -> Result<Trial, SimulationError> {
    let options = Options::default();
    let mut search = Search::new(trial, signature, &options);
    search.trial.results.experiments = experiments::add_weaker_faults(&search, experiments::run_removals(&search)?)?;
    search.trial.put_first(signature);
    Ok(search.trial)
}

/// The state of a search: the smallest failing run so far, and the oracle that tests candidates.
pub struct Search<'a> {
    /// The smallest failing run so far.
    pub trial: Trial,
    /// Runs the candidates.
    pub oracle: Oracle<'a>,
    /// The smallest run that has failed with the real time limits, if `trial` has failed only with the short limits.
    pub last_confirmed: Option<Trial>,
    /// Whether a result of the short limits has held with the real limits.
    pub has_confirmed_short_waits: bool,
}

impl<'a> Search<'a> {
    fn new(trial: Trial, signature: &Signature, options: &'a Options<'a>) -> Search<'a> {
        let oracle = Oracle::new(&trial, signature.clone(), options);
        Search { trial, oracle, last_confirmed: None, has_confirmed_short_waits: false }
    }

    /// Returns the workload of the run.
    pub fn workload(&self) -> &'static Workload {
        self.trial.case.workload
    }

    /// Returns the smallest failing plan so far.
    pub fn plan(&self) -> &Plan {
        &self.trial.case.plan
    }

    /// Returns the size of the plan without its length, which the passes that move events change in both directions.
    pub fn size_without_length(&self) -> Size {
        Size { length: Duration::ZERO, ..Size::from_plan(self.plan()) }
    }

    /// Accepts the first of `candidates` that reproduces the failure, and returns its index.
    pub fn try_candidates(
        &mut self,
        candidates: impl Iterator<Item = Plan> + Send,
    ) -> Result<Option<usize>, SimulationError> {
        let Some((index, trial)) = self.oracle.find_first_failing(candidates)? else { return Ok(None) };
        self.accept(trial);
        Ok(Some(index))
    }

    /// Continues the search from an attempt that has reproduced the failure.
    pub fn accept(&mut self, trial: Trial) {
        let previous_trial = std::mem::replace(&mut self.trial, trial);
        if self.oracle.shortcut.is_some() {
            self.last_confirmed.get_or_insert(previous_trial);
        }
        self.oracle.report_progress(self.plan());
    }
}
