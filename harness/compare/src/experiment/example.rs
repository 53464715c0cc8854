//! Shrinks a run in which an anomaly occurred to a small example.
//!
//! Shrinking needs a failing run. An anomaly that the system allows is therefore checked against a stricter model.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_checker::{Evidence, Value, Verdict};
use netsplit_core::plan::Delay;
use netsplit_workloads::Op;

use super::MeasureError;
use crate::judge::signature::Signature;
use crate::metrics::anomaly::{Anomaly, DUPLICATE_ALIAS, LOST_WRITE};
use crate::metrics::claim::tests_safety;
use crate::metrics::freshness::Freshness;
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::shrink::{Options, search_limits, shrink, work};
use crate::table::{Occurrence, Profile};

/// The wall-clock time for shrinking one anomaly of a real program.
const REAL_PROGRAM_BUDGET: Duration = Duration::from_secs(5);

/// The tick of an example. A study needs finer ticks for its latencies, but they make shrinking several times slower.
const TICK_MS: u64 = 5;

/// A small run that shows an anomaly.
#[non_exhaustive]
pub struct Example {
    /// The run and its results.
    pub trial: Trial,
}

impl Example {
    /// Repeats and shrinks the run of an anomaly. Shrinking ends early if `stop` returns `true`.
    pub fn new(
        profile: &Profile,
        Occurrence { anomaly, run }: Occurrence<'_>,
        stop: &(dyn Fn() -> bool + Sync),
    ) -> Result<Example, MeasureError> {
        let mut case = run.plan(&profile.compared_system, &profile.settings)?;
        if let Some(model) = anomaly.revealing_model() {
            case = case.with_model(model);
        }

        let mut trial = run_simplest(&case, anomaly)?;
        put_evidence_first(&mut trial, anomaly);
        let Some(signature) = find_signature(&trial, anomaly).filter(|_| !trial.case.is_nondeterministic()) else {
            return Ok(Example { trial });
        };
        let (budget, max_work) = search_limits(&trial.case, None, REAL_PROGRAM_BUDGET, work::DEFAULT_WORK_LIMIT);
        // The same signature can stand for another anomaly, such as a lost write for a stale read.
        let condition = &|trial: &Trial| shows(trial, anomaly);
        let options = Options { budget, max_work, condition, stop, ..Options::default() };
        // The original run still shows the anomaly if it cannot be shrunk.
        let mut trial = shrink(trial.clone(), &signature, &options).map_or(trial, |shrunk| shrunk.trial);
        put_evidence_first(&mut trial, anomaly);
        Ok(Example { trial })
    }
}

/// Returns the simplest run that shows `anomaly`, or else the run of `case` itself.
fn run_simplest(case: &Case, anomaly: &Anomaly) -> Result<Trial, MeasureError> {
    let mut plans = Vec::new();
    if let Some(focused) = focus_on_key(case, anomaly) {
        // An example with one latency for each link is easier to shrink and to follow.
        let mut latencies = focused.latencies.clone();
        for link in &mut latencies {
            let choices_ms = link.ms.choices();
            link.ms = Delay::Fixed(choices_ms[choices_ms.len() / 2]);
        }
        let tick_ms = if focused.settings().has_expensive_runs { focused.tick_ms } else { TICK_MS };
        plans.push(Plan { tick_ms, latencies, ..focused.plan.clone() });
        plans.push(focused.plan);
    }
    plans.push(case.plan.clone());

    // A report would start with the double claim, so the first attempt has only one claim of each alias.
    plans.insert(0, plans[0].clone());
    let mut aliases = BTreeSet::new();
    for script in &mut plans[0].scripts {
        script.retain(|request| request.op.f != "claim" || aliases.insert(request.op.key.clone()));
    }
    plans.dedup();

    loop {
        let trial = Trial::run(case.with_plan(plans.remove(0))?)?;
        if plans.is_empty() || shows(&trial, anomaly) {
            return Ok(trial);
        }
    }
}

/// Returns whether a checker rejects `trial`, and a counted `anomaly` is still counted.
fn shows(trial: &Trial, anomaly: &Anomaly) -> bool {
    let freshness = Freshness::new(trial);
    let count = match anomaly.name.as_str() {
        LOST_WRITE => freshness.lost_writes.hits,
        DUPLICATE_ALIAS => freshness.duplicate_aliases.hits,
        _ => freshness.stale_reads.hits + freshness.unreplicated_writes.hits + freshness.lost_writes.hits,
    };
    find_signature(trial, anomaly).is_some() && (anomaly.key.is_none() || count > 0)
}

/// Moves the evidence about the anomaly to the front, where the report and the shrinker look first.
pub fn put_evidence_first(trial: &mut Trial, anomaly: &Anomaly) {
    let key = anomaly.key.as_ref().map(Value::to_string);
    let rank = |evidence: &Evidence| (Some(&evidence.key) != key.as_ref(), evidence.anomaly != anomaly.name);
    for result in &mut trial.results.verdicts {
        if let Verdict::Invalid(evidence) = &mut result.verdict {
            evidence.sort_by_key(rank);
        }
    }
    trial.results.verdicts.sort_by_key(|result| match &result.verdict {
        Verdict::Invalid(evidence) => evidence.first().map(rank),
        _ => None,
    });
}

/// Returns the finding of `trial` that corresponds to `anomaly`. The checkers have their own names for the anomalies
/// that the metrics count.
fn find_signature(trial: &Trial, anomaly: &Anomaly) -> Option<Signature> {
    trial.signatures().into_iter().find(|signature| match anomaly.key {
        Some(_) => tests_safety(&signature.checker),
        None => Some(signature) == anomaly.signature.as_ref(),
    })
}

/// Returns the case with only the operations that can show a counted anomaly, so that shrinking cannot switch to
/// another anomaly of the same run.
fn focus_on_key(case: &Case, anomaly: &Anomaly) -> Option<Case> {
    let key = anomaly.key.as_ref().and_then(Value::as_text)?;
    let has_key = |op: &Op| op.key() == key;
    let needs_final_reads = anomaly.name == LOST_WRITE;
    let mut plan = case.plan.clone();
    plan.setup.retain(has_key);
    plan.retain_final_ops(|op| needs_final_reads && has_key(op));
    for script in &mut plan.scripts {
        script.retain(|request| has_key(&request.op) && !(needs_final_reads && request.op.f == "read"));
    }
    plan.scripts.retain(|script| !script.is_empty());
    case.with_plan(plan).ok()
}

/// Returns the directory name for an example of a system's anomaly. The name does not depend on the run.
pub fn dir_name(system: &str, anomaly: &str) -> String {
    let sanitize_char = |c: char| if c.is_ascii_alphanumeric() { c } else { '-' };
    format!("{system}-{anomaly}").chars().map(sanitize_char).collect()
}
