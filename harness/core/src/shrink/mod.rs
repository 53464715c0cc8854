//! Shrinking: from a plan that shows an anomaly to a small one that still shows the same.
//!
//! | part | what it is |
//! |---|---|
//! | `oracle` | asks which of many candidates is the first to show the signature, several at a time |
//! | `proof` | rejects candidates that fail only because their final reads were removed |
//! | `guesses` | the operations of the evidence with the faults around them, and nothing else |
//! | `around` | the same for real programs, whose runs take seconds |
//! | `retimed` | the transactions of the evidence at other times |
//! | `delayed` | a write that a fault delayed, at other times before that fault |
//! | `together` | one fault in the place of several that overlap |
//! | `ddmin` | removes what can be removed, in chunks that halve (Zeller & Hildebrandt, IEEE TSE 2002) |
//! | `passes` | when operations begin, and what can be left out: the end, families of faults, faults, operations, final reads, clients |
//! | `nodes` | leaving out nodes, sparing them a fault, putting them in one another's places |
//! | `experiments` | what the smallest run shows without each of its faults, and with less of them |
//! | `times` | closing gaps, and round numbers |
//! | `work` | the deterministic cost of a run, which limits the search |
//!
//! The passes are repeated until a whole round of them leaves nothing out. The last passes of that round tried every single
//! fault and every single operation, so its end is *1-minimal*: without any one of them the anomaly is gone.

mod around;
mod ddmin;
mod delayed;
mod experiments;
mod guesses;
mod nodes;
mod oracle;
mod passes;
mod proof;
mod retimed;
mod times;
mod together;
pub mod work;

use std::time::Duration;

use netsplit_workloads::Workload;

use crate::capsule::transcript::{Difference, transcript};
use crate::judge::signature::Signature;
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::simulate::redis_kind::NoRedis;
use crate::text::count;
pub(crate) use oracle::Oracle;

/// How to shrink.
pub struct Options<'a> {
    /// How many runs at a time; the result does not depend on it.
    pub jobs: usize,
    /// How much real time the search may take.
    pub budget: Duration,
    /// Asked now and then whether to stop with what there is.
    pub stop: &'a (dyn Fn() -> bool + Sync),
    /// Called after every step: the size so far, and how many runs it took.
    pub progress: &'a (dyn Fn(&Size, usize) + Sync),
}

/// Returns the time budget and the work limit for shrinking a run of `case`.
///
/// A time budget that the user `requested_budget` is the only limit. By default, a simulated system is limited to
/// `max_work`, and real programs
/// are limited to `program_budget`, because a recording does not show how much CPU time they need.
pub fn limits(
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

/// How large a plan is, as far as a reader has to understand it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Size {
    /// Faults.
    pub faults: usize,
    /// Operations of the clients' scripts.
    pub operations: usize,
    /// Operations before the main phase.
    pub setup: usize,
    /// Final reads, over all nodes.
    pub final_reads: usize,
    /// Clients.
    pub clients: usize,
    /// Distinct keys.
    pub keys: usize,
    /// Nodes.
    pub nodes: usize,
    /// Length of the main phase.
    pub length: Duration,
}

impl Size {
    /// The size of `plan`.
    pub fn from_plan(plan: &Plan) -> Size {
        Size {
            faults: plan.schedule.len(),
            operations: plan.scripts.iter().map(Vec::len).sum(),
            setup: plan.setup.len(),
            final_reads: plan.finale.len() * plan.finale_nodes.len(),
            clients: plan.scripts.len(),
            keys: netsplit_workloads::op::keys(&plan.scripts).len(),
            nodes: plan.nodes.len(),
            length: Duration::from_millis(plan.length_ms),
        }
    }

    /// Describes the change in faults and operations since `before`, such as `from 32 faults and 900 operations to 1 fault and 2
    /// operations`. Counts that did not change are omitted. Returns `None` if neither count changed.
    #[doc(hidden)]
    pub fn describe_change_from(&self, before: &Size) -> Option<String> {
        let counts = [(before.faults, self.faults, "fault"), (before.operations, self.operations, "operation")];
        let changed_counts = counts.into_iter().filter(|(before, after, _)| before != after);
        let (from, to): (Vec<String>, Vec<String>) =
            changed_counts.map(|(before, after, noun)| (count(before, noun), count(after, noun))).unzip();
        (!from.is_empty()).then(|| format!("from {} to {}", from.join(" and "), to.join(" and ")))
    }

    /// As programs read it.
    #[doc(hidden)]
    pub fn to_json(&self) -> serde_json::Value {
        serde_json::json!({
            "faults": self.faults, "operations": self.operations, "setup": self.setup, "final_reads": self.final_reads,
            "clients": self.clients, "keys": self.keys, "nodes": self.nodes,
            "length_ms": u64::try_from(self.length.as_millis()).unwrap_or(u64::MAX),
        })
    }
}

/// Where a search ended.
#[derive(Clone, Debug)]
pub struct Shrunk {
    /// The smallest run that was found.
    pub trial: Trial,
    /// What it shows, as the first run did.
    pub signature: Signature,
    /// Whether it is known that no single fault or operation can be left out.
    pub is_minimal: bool,
    /// How many runs the search took.
    pub runs: usize,
}

/// Why there is nothing to show for a search.
#[derive(Debug, thiserror::Error)]
pub enum ShrinkError {
    /// A run could not be made.
    #[error(transparent)]
    NoRedis(#[from] NoRedis),
    /// Two runs of the result differ.
    #[error(
        "the system is not deterministic: two runs of the shrunk plan first differ at line {}{}\n{NONDETERMINISM_HINT}",
        .0.line, .0.describe("first run", "second run")
    )]
    Differs(Box<Difference>),
}

/// What makes runs of one plan differ.
const NONDETERMINISM_HINT: &str = "Common causes are the real clock, host files, unseeded random numbers, `HashMap` iteration order, threads, \
     `tokio::spawn`, and `tokio::select!` without `biased`.";

/// Shrinks the plan of `trial`, which shows `signature`. The result was run twice more, with the same digest.
pub fn shrink(trial: Trial, signature: &Signature, options: &Options<'_>) -> Result<Shrunk, ShrinkError> {
    shrink_within(trial, signature, options, u64::MAX)
}

/// Shrinks like [`shrink`], and also ends the search once its runs have cost `max_work` (see [`work`]).
///
/// If `options` has no time budget, the result depends only on `trial` and `max_work`.
pub fn shrink_within(
    trial: Trial,
    signature: &Signature,
    options: &Options<'_>,
    max_work: u64,
) -> Result<Shrunk, ShrinkError> {
    let oracle = Oracle::new(&trial, signature.clone(), options, max_work);
    let passes = if trial.case.settings().has_expensive_runs { passes::PROGRAM_PASSES } else { passes::PASSES };
    let mut search = Search { trial, oracle };
    loop {
        let size_before = Size::from_plan(search.plan());
        for pass in passes {
            pass(&mut search)?;
        }
        if Size::from_plan(search.plan()) == size_before || search.oracle.is_exhausted() {
            break;
        }
    }
    search.trial.results.experiments = experiments::run_experiments(&search)?;
    for _ in 0..2 {
        let rerun = Trial::run(search.trial.case.clone())?;
        if rerun.results.digest != search.trial.results.digest {
            let [first_transcript, second_transcript] =
                [&search.trial, &rerun].map(|trial| transcript(&trial.recording));
            // a digest holds more than a transcript, which is for people
            let digest = |trial: &Trial| Some(format!("digest {}", trial.results.digest));
            let difference = Difference::first(&first_transcript, &second_transcript).unwrap_or_else(|| Difference {
                line: first_transcript.lines().count(),
                before: Vec::new(),
                one: digest(&search.trial),
                other: digest(&rerun),
            });
            return Err(ShrinkError::Differs(Box::new(difference)));
        }
    }
    let (is_minimal, runs) = (!search.oracle.is_exhausted(), search.oracle.runs());
    Ok(Shrunk { trial: search.trial, signature: signature.clone(), is_minimal, runs })
}

/// A run with what it takes: the experiments that a search ends with. They depend on the run alone.
pub fn with_experiments(trial: Trial, signature: &Signature) -> Result<Trial, NoRedis> {
    let options = Options { jobs: 1, budget: Duration::MAX, stop: &|| false, progress: &|_, _| () };
    let oracle = Oracle::new(&trial, signature.clone(), &options, u64::MAX);
    let mut search = Search { trial, oracle };
    search.trial.results.experiments = experiments::run_experiments(&search)?;
    Ok(search.trial)
}

/// A search under way: the smallest run so far, and whom to ask.
struct Search<'a> {
    trial: Trial,
    oracle: Oracle<'a>,
}

impl Search<'_> {
    fn workload(&self) -> &'static Workload {
        self.trial.case.workload
    }

    fn plan(&self) -> &Plan {
        &self.trial.case.plan
    }

    /// Goes on with the first of `candidates` that still shows the signature, and returns its place.
    fn try_candidates(&mut self, candidates: impl Iterator<Item = Plan> + Send) -> Result<Option<usize>, NoRedis> {
        let Some((index, trial)) = self.oracle.find_first_failing(candidates)? else { return Ok(None) };
        self.trial = trial;
        self.oracle.report_progress(self.plan());
        Ok(Some(index))
    }
}
