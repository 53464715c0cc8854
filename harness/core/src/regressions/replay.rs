//! Replays a regression test's plan and its variations, and combines the runs into one result.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use super::RegressionStatus;
use super::variations::{node_permutation, plan_variation, variation_count};
use crate::capsule::{Bug, Capsule};
use crate::judge::Overall;
use crate::judge::signature::Signature;
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::rerun_command::{Launcher, path_argument};
use crate::simulate::SimulationError;

/// The result of running a regression test's plan and its variations.
#[derive(Clone, Debug)]
pub struct ReplayResult {
    /// The status of the regression test.
    pub kept: RegressionStatus,
    /// The run of the unmodified plan.
    pub own: Trial,
    /// The number and the run of the first variation that reproduced the bug. Number 0 is the unmodified plan.
    pub shown: Option<(u64, Trial)>,
    /// The bug in that run: the bug recorded in the capsule if present, or else the run's first violation.
    pub signature: Option<Signature>,
    /// The number of runs, including the run of the unmodified plan.
    pub runs: u64,
    /// The unmet trigger conditions of the run that came closest to meeting them all.
    unmet_conditions: Vec<String>,
    /// The reason why the system or the rule does not work even without faults.
    defect: Option<String>,
    /// The verdict recorded in the capsule, and the verdict of the unmodified plan now.
    old_and_new_verdict: (Overall, Overall),
    /// The commit at which the regression test was recorded, if known.
    commit: Option<String>,
}

/// Runs a capsule's plan and its variations, up to `jobs` in parallel, until a run reproduces the bug. Calls
/// `heartbeat` after every run. The result does not depend on `jobs`.
pub fn replay_with_variations(
    capsule: &Capsule,
    case: &Case,
    jobs: usize,
    heartbeat: &(dyn Fn() + Sync),
) -> Result<ReplayResult, SimulationError> {
    let baseline = Trial::run(case.clone())?;
    heartbeat();
    // If the capsule records no bug, any violation counts.
    let bug = capsule.bug.clone().unwrap_or_default();
    let (old_verdict, new_verdict) = (capsule.verdict, baseline.results.overall);
    let is_unchanged = old_verdict == new_verdict && baseline.results.digest == capsule.digest;
    // A consistency bug can return as another anomaly of the same checker, but another rule is another bug.
    let is_saved_checker = |checker: &str| bug.signature.as_ref().is_some_and(|saved| saved.checker == checker);
    let is_worse =
        old_verdict < Overall::Liveness && baseline.signatures().iter().any(|found| is_saved_checker(&found.checker));
    // After a change of the claim, another checker reports the same bug.
    let has_new_checker = new_verdict == Overall::Invalid
        && !case.runs_actions()
        && bug.signature.is_some()
        && !baseline.results.verdicts.iter().any(|result| is_saved_checker(&result.checker));
    let (mut reproduction, mut unmet_conditions) =
        (None, if is_unchanged && bug.signature.is_none() { Vec::new() } else { bug.unmet_conditions(&baseline) });
    let mut run_count = 1;
    let mut defect = None;
    if bug.is_reproduced_by(&baseline) || (is_worse || has_new_checker) && !bug.rule_status(&baseline).exists {
        reproduction = Some((0, baseline.clone()));
    } else {
        defect = super::control::find_defect(&baseline, &bug)?;
        heartbeat();
    }
    if reproduction.is_none() && defect.is_none() {
        let search = search_variations(&baseline, &bug, jobs, heartbeat)?;
        run_count = search.runs;
        reproduction = search.reproduction;
        if let Some(unmet) = search.fewest_unmet_conditions.filter(|unmet| unmet.len() < unmet_conditions.len()) {
            unmet_conditions = unmet;
        }
    }
    let status = match reproduction {
        Some(_) => RegressionStatus::Broken,
        None if defect.is_some() || !unmet_conditions.is_empty() => RegressionStatus::Unreached,
        None if is_unchanged => RegressionStatus::Same,
        None => RegressionStatus::Differs,
    };
    let signature = reproduction.as_ref().and_then(|(_, trial)| {
        let signatures = trial.signatures();
        signatures.iter().find(|candidate| Some(*candidate) == bug.signature.as_ref()).or(signatures.first()).cloned()
    });
    Ok(ReplayResult {
        kept: status,
        own: baseline,
        shown: reproduction,
        signature,
        runs: run_count,
        unmet_conditions,
        defect,
        old_and_new_verdict: (old_verdict, new_verdict),
        commit: bug.commit,
    })
}

/// The result of looking for a bug in the variations of a plan.
#[derive(Clone, Debug)]
pub struct VariationSearch {
    /// The number and the run of the first variation that reproduced the bug.
    pub reproduction: Option<(u64, Trial)>,
    /// The number of runs in a complete search, including the run of the unmodified plan.
    pub runs: u64,
    /// The unmet trigger conditions of the variation that came closest to meeting them all.
    fewest_unmet_conditions: Option<Vec<String>>,
}

/// Runs the variations of `baseline`'s plan, up to `jobs` in parallel, until one reproduces `bug`. Calls `heartbeat`
/// after every run. The result does not depend on `jobs`.
pub fn search_variations(
    baseline: &Trial,
    bug: &Bug,
    jobs: usize,
    heartbeat: &(dyn Fn() + Sync),
) -> Result<VariationSearch, SimulationError> {
    let runs = variation_count(baseline);
    let mut reproduction = None;
    let mut unmet_conditions = Vec::new();
    for (number, outcome) in run_variations(&baseline.case, bug, runs, jobs, heartbeat)? {
        match outcome {
            VariationOutcome::Reproduced(trial) => {
                reproduction = Some((number, *trial));
                break;
            }
            VariationOutcome::NotReproduced(unmet) => unmet_conditions.push(unmet),
        }
    }

    let fewest_unmet_conditions = unmet_conditions.into_iter().min_by_key(Vec::len);
    Ok(VariationSearch { reproduction, runs, fewest_unmet_conditions })
}

/// The outcome of running one variation.
enum VariationOutcome {
    Reproduced(Box<Trial>),
    /// The bug did not reproduce. Holds the trigger conditions that the run did not meet.
    NotReproduced(Vec<String>),
}

/// Runs the variations starting at number 1. Returns their outcomes in order.
///
/// Variations are handed out in order, and the workers stop once the bug is reproduced. All earlier variations have
/// started by then, so the outcomes up to the first reproduction are deterministic.
fn run_variations(
    case: &Case,
    bug: &Bug,
    count: u64,
    jobs: usize,
    heartbeat: &(dyn Fn() + Sync),
) -> Result<Vec<(u64, VariationOutcome)>, SimulationError> {
    let next_number = AtomicU64::new(1);
    let should_stop = AtomicBool::new(false);
    let outcomes = Mutex::new(BTreeMap::new());
    let run_worker = || {
        while !should_stop.load(Ordering::Relaxed) {
            let number = next_number.fetch_add(1, Ordering::Relaxed);
            if number >= count {
                return;
            }

            // Skip a variation that is not a valid plan.
            let Ok(case) = case.with_plan(plan_variation(case, number)) else { continue };
            let node_mapping = node_permutation(&case, number);
            let outcome = Trial::run(case).map(|trial| {
                if bug.is_reproduced_by(&trial) {
                    VariationOutcome::Reproduced(Box::new(trial))
                } else {
                    VariationOutcome::NotReproduced(bug.with_renamed_nodes(&node_mapping).unmet_conditions(&trial))
                }
            });
            heartbeat();

            should_stop.fetch_or(!matches!(outcome, Ok(VariationOutcome::NotReproduced(_))), Ordering::Relaxed);
            outcomes.lock().expect("no worker thread panicked").insert(number, outcome);
        }
    };

    std::thread::scope(|scope| {
        for _ in 0..jobs.max(1) {
            scope.spawn(run_worker);
        }
    });
    let outcomes = outcomes.into_inner().expect("no worker thread panicked");
    outcomes.into_iter().map(|(number, outcome)| Ok((number, outcome?))).collect()
}

impl ReplayResult {
    /// Explains the result for the capsule in `file` and suggests an action. Returns an empty string if the test passed
    /// with an unchanged trace.
    pub fn explain(&self, file: &Path) -> String {
        let file = path_argument(file);
        let (old_verdict, new_verdict) = self.old_and_new_verdict;
        let commit_note = self.commit.as_ref().map_or_default(|commit| format!(" (recorded at commit {commit})"));
        if let Some(defect) = &self.defect {
            return format!("the test proves nothing{commit_note}, because even without faults, {defect}");
        }
        match (&self.shown, self.kept) {
            (Some((variation_number, _)), _) => {
                let bug_name =
                    self.signature.as_ref().map_or_else(|| new_verdict.label().to_owned(), ToString::to_string);
                let variation_note =
                    if *variation_number == 0 { String::new() } else { format!(" in variation {variation_number}") };
                let replay_command = Launcher::current().command(&format!("replay {file} --shift {variation_number}"));
                format!("{bug_name} reproduces{variation_note}{commit_note}; to see it, run `{replay_command}`")
            }
            (None, RegressionStatus::Unreached) => format!(
                "none of {} runs reached the conditions that triggered the bug{commit_note}: {}. If this change is intended, \
                 save the test again with `{}`",
                self.runs,
                self.unmet_conditions.join("; "),
                Launcher::current().command(&format!("replay {file} --keep {file}"))
            ),
            (None, RegressionStatus::Differs) => {
                let verdict_note = if old_verdict == new_verdict {
                    String::new()
                } else {
                    format!(" and the verdict went from {} to {}", old_verdict.label(), new_verdict.label())
                };
                let other_failure =
                    self.own.signatures().first().map_or_default(|other| format!("; the scenario also shows {other}"));
                format!(
                    "the trace has changed{commit_note}{verdict_note}, but the bug did not reproduce in {} runs{other_failure}",
                    self.runs
                )
            }
            (None, _) => String::new(),
        }
    }
}
