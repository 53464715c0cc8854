//! The record of one run, stored as a line of `runs.jsonl`.
//!
//! Only a summary is stored for a passing run, because the full run can be reproduced from its seed.

use std::collections::BTreeSet;

use netsplit_core::judge::assessment::Assessment;
use netsplit_core::judge::scenario_coverage::RunCoverage;
use netsplit_core::system_name::split_model;
use netsplit_programs::diagnosis::checks::goals::Goals;
use netsplit_programs::diagnosis::records::node_errors::CRASH_ERROR_KIND;
use netsplit_programs::diagnosis::{crashes, server_errors};
use serde::{Deserialize, Serialize};

use crate::judge::{Overall, Signature, total_operations};
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::plan::{Plan, to_millis};
use crate::specification::spec::Cell;

/// The record of one run, stored as a line of `runs.jsonl`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunRecord {
    /// The index of the run in the campaign.
    pub number: u64,
    /// Whether this is a canary run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub canary: bool,
    /// The cell that the run belongs to.
    #[serde(flatten)]
    pub cell: Cell,
    /// The run's seed.
    pub seed: u64,
    /// How the run ended.
    #[serde(flatten)]
    pub ended: RunOutcome,
}

/// A line of the journal. A canary run and a run of an older version have no assessment.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct AssessedRecord {
    #[serde(flatten)]
    pub(crate) record: RunRecord,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) assessment: Option<Assessment>,
    #[serde(flatten)]
    pub(crate) coverage: RunCoverage,
}

impl AssessedRecord {
    /// Returns whether the faults wasted the run, and the run showed no problem of netsplit either.
    pub(crate) fn is_wasted(&self) -> bool {
        let RunOutcome::Judged(summary) = &self.record.ended else { return false };
        self.assessment.as_ref().is_some_and(|assessment| assessment.is_wasted) && !summary.has_digest_mismatch()
    }
}

/// The outcome of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "ended", rename_all = "kebab-case")]
pub enum RunOutcome {
    /// The run completed and was checked.
    Judged(RunSummary),
    /// The run exceeded its time limit and has no verdict.
    Hung {
        /// The time limit, in seconds of real time.
        seconds: u64,
    },
    /// The run exceeded its memory limit and has no verdict.
    OutOfMemory {
        /// The memory limit, in MiB.
        memory_mib: u64,
    },
    /// The worker process exited unexpectedly, so the run has no verdict.
    Aborted {
        /// The exit status of the process and the end of its output.
        how: String,
    },
    /// The run could not be started.
    NotRun {
        /// The error message.
        why: String,
    },
}

impl RunOutcome {
    /// Returns the user-facing name of the failure, such as `hang`, or `None` if the run has a verdict.
    pub fn failure_kind(&self) -> Option<&'static str> {
        match self {
            RunOutcome::Judged(_) => None,
            RunOutcome::Hung { .. } => Some("hang"),
            RunOutcome::OutOfMemory { .. } => Some("out-of-memory"),
            RunOutcome::Aborted { .. } => Some("abort"),
            RunOutcome::NotRun { .. } => Some("not-run"),
        }
    }
}

/// Formats the verdict, or the reason why there is no verdict.
impl std::fmt::Display for RunOutcome {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            RunOutcome::Judged(summary) => write!(f, "{}", summary.overall.label()),
            RunOutcome::Hung { seconds } => {
                write!(f, "the run was killed after {seconds} s of real time (see --run-timeout)")
            }
            RunOutcome::OutOfMemory { memory_mib } => {
                write!(f, "the run was killed for using more than {memory_mib} MiB of memory (see --memory)")
            }
            RunOutcome::Aborted { how } => write!(f, "the worker process failed: {how}"),
            RunOutcome::NotRun { why } => write!(f, "the run could not start: {why}"),
        }
    }
}

/// The summary of a run that completed and was checked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunSummary {
    /// The most severe of the run's verdicts.
    pub overall: Overall,
    /// The hash of the run's history and network traffic.
    pub digest: String,
    /// The number of operations that clients invoked.
    pub operations: u64,
    /// The number of operations that completed with `ok`.
    pub answered: u64,
    /// The number of messages sent over the network.
    pub messages: u64,
    /// The simulated duration of the run, in milliseconds.
    pub simulated_ms: u64,
    /// The number of planned faults.
    pub faults: u64,
    /// The number of faults that had an effect.
    pub effective: u64,
    /// The run's findings, with one entry per checker and anomaly.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub found: Vec<RunFinding>,
    /// The families of the run's faults. Empty if the run has no findings.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub families: BTreeSet<String>,
    /// The digest from repeating the run in a second process, if the run was repeated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub again: Option<String>,
    /// Whether the run reached each condition that must be true at least once in the campaign.
    #[serde(default, skip_serializing_if = "Goals::is_empty")]
    pub sometimes: Goals,
    /// The guesses on which the verdict depends.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub guesses: Vec<String>,
}

/// A finding of a single run. The enclosing record names the system.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RunFinding {
    /// The checker that reported the finding.
    pub checker: String,
    /// The name of the anomaly.
    pub anomaly: String,
    /// Whether the finding also occurs when the run's faults are removed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub without_faults: bool,
    /// The run's fault families that no known issue lists, if the finding also occurs with only those faults.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub unlisted_families: BTreeSet<String>,
    /// The function of the first operation that the checker cannot explain, such as `read`, if there is such an
    /// operation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub culprit: Option<String>,
}

impl RunFinding {
    /// Returns the signature of this finding in `system`.
    pub fn signature(&self, system: &str) -> Signature {
        let system = split_model(system).0;
        Signature { system: system.into(), checker: self.checker.clone(), anomaly: self.anomaly.clone() }
    }

    /// Returns the fewest fault families that are known to trigger this finding in `run`.
    pub(crate) fn families(&self, run: &RunSummary) -> BTreeSet<String> {
        if self.without_faults {
            BTreeSet::new()
        } else if self.unlisted_families.is_empty() {
            run.families.clone()
        } else {
            self.unlisted_families.clone()
        }
    }
}

impl RunRecord {
    /// Returns whether the run tested the user's system and could have detected a failure.
    pub(crate) fn is_conclusive(&self) -> bool {
        !self.canary && matches!(&self.ended, RunOutcome::Judged(summary) if !summary.overall.is_inconclusive())
    }

    /// Returns `true` if the run found a bug in a system under test. Canary runs do not count.
    pub fn has_finding(&self) -> bool {
        !self.canary && matches!(&self.ended, RunOutcome::Judged(summary) if !summary.found.is_empty())
    }

    /// Returns the first name in the record that contains unexpected characters. Records come from untrusted files, and
    /// their names are printed to terminals and in Markdown.
    pub fn find_invalid_name(&self) -> Option<&str> {
        let RunOutcome::Judged(summary) = &self.ended else { return None };
        let finding_names = summary.found.iter().flat_map(|finding| [&finding.checker, &finding.anomaly]);
        finding_names
            .chain(summary.found.iter().filter_map(|finding| finding.culprit.as_ref()))
            .chain(summary.found.iter().flat_map(|finding| &finding.unlisted_families))
            .chain(&summary.families)
            .map(String::as_str)
            .find(|name| !name.chars().all(is_name_char))
    }
}

fn is_name_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || "-_/.() ".contains(c)
}

impl RunSummary {
    /// Summarizes a completed run.
    pub fn from_trial(trial: &Trial) -> RunSummary {
        let Trial { case, results, .. } = trial;
        let operation_counts = &results.stats.overall;
        let findings: Vec<RunFinding> = trial
            .signatures()
            .into_iter()
            .flat_map(|signature| {
                culprits(trial, &signature).into_iter().map(move |culprit| {
                    let Signature { checker, anomaly, .. } = signature.clone();
                    let culprit = culprit.map(|name| name.replace(|c| !is_name_char(c), "_"));
                    RunFinding { checker, anomaly, without_faults: false, unlisted_families: BTreeSet::new(), culprit }
                })
            })
            .collect();
        RunSummary {
            overall: results.overall,
            digest: results.digest.clone(),
            operations: total_operations(operation_counts),
            answered: operation_counts.ok,
            messages: results.messages,
            simulated_ms: to_millis(results.simulated),
            faults: results.effects.len() as u64,
            effective: results.effects.iter().filter(|effect| effect.is_effective()).count() as u64,
            families: if findings.is_empty() { BTreeSet::new() } else { fault_families(case) },
            found: findings,
            again: None,
            sometimes: Goals::from_run(&trial.recording),
            guesses: netsplit_programs::diagnosis::guesses::describe_all(&trial.recording),
        }
    }

    /// Returns `true` if repeating the run in a second process produced a different digest.
    pub fn has_digest_mismatch(&self) -> bool {
        self.again.as_ref().is_some_and(|rerun_digest| *rerun_digest != self.digest)
    }
}

/// Returns at least one culprit of a finding. Unrelated bugs share the signature of a server error or a crash, so a known
/// issue must cover every action or service that shows it.
fn culprits(trial: &Trial, signature: &Signature) -> Vec<Option<String>> {
    let names = match signature.anomaly.as_str() {
        server_errors::SERVER_ERROR => server_errors::failing_operations(&trial.case, &trial.recording),
        CRASH_ERROR_KIND => crashes::crashed_services(&trial.case, &trial.recording),
        _ => BTreeSet::new(),
    };
    if names.is_empty() { vec![culprit_function(trial, signature)] } else { names.into_iter().map(Some).collect() }
}

/// Returns the function (such as `read`) of the first operation that the finding's evidence cannot explain.
pub(crate) fn culprit_function(trial: &Trial, signature: &Signature) -> Option<String> {
    let culprit_index = trial.results.evidence_of(signature)?.culprit?;
    let operations = trial.recording.history.operations().unwrap_or_default();
    operations.iter().find(|operation| operation.index() == culprit_index).map(|operation| operation.f().to_string())
}

/// Returns a copy of `case` that has only the faults of `families`, or `None` if no valid plan with fewer faults results.
pub(crate) fn with_only_faults(case: &Case, families: &BTreeSet<String>) -> Option<Case> {
    if fault_families(case).is_subset(families) {
        return None;
    }

    let mut plan = case.plan.clone();
    plan.schedule.retain(|step| families.contains(step.fault.family()));
    if !families.contains("crash") {
        plan.dead.clear();
    }
    case.with_plan(plan).ok()
}

/// Returns the families of the faults that the plan actually contains, regardless of which nemesis generated it.
pub fn fault_families(plan: &Plan) -> BTreeSet<String> {
    let scheduled_families = plan.schedule.iter().map(|step| step.fault.family());
    scheduled_families.chain((!plan.dead.is_empty()).then_some("crash")).map(str::to_owned).collect()
}
