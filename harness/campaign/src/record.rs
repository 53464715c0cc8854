//! What is kept of a run: one line of `runs.jsonl`. A run that breaks nothing is its numbers, and all of it can be made again
//! from its seed.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::spec::Cell;
#[doc(hidden)]
pub use crate::compat::in_record::*;
use crate::judge::signature::Signature;
use crate::judge::{Overall, total_operations};
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::plan::case::Case;

/// A line of `runs.jsonl`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunRecord {
    /// The number of the run.
    pub number: u64,
    /// Whether it is one of the canary's.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub canary: bool,
    /// What was run.
    #[serde(flatten)]
    pub cell: Cell,
    /// The seed.
    pub seed: u64,
    /// How it ended.
    #[serde(flatten)]
    pub ended: RunOutcome,
}

/// How a run ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "ended", rename_all = "kebab-case")]
pub enum RunOutcome {
    /// With verdicts.
    Judged(RunSummary),
    /// Without: it had not ended after the time that a run may take.
    Hung {
        /// That time, in real seconds.
        seconds: u64,
    },
    /// Without: its process took more memory than a run may.
    OutOfMemory {
        /// What a run may take, in MiB.
        memory_mib: u64,
    },
    /// Without: its process ended by itself.
    Aborted {
        /// How: its status, and the last of what it said.
        how: String,
    },
    /// It could not be begun.
    NotRun {
        /// Why.
        why: String,
    },
}

impl RunOutcome {
    /// Without a verdict, as a person calls it: `hang`.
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

/// Why there is no verdict, in a sentence.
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

/// What a run with verdicts left behind.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunSummary {
    /// The worst of its verdicts.
    pub overall: Overall,
    /// Of its history and its record of messages.
    pub digest: String,
    /// How many operations its clients invoked.
    pub operations: u64,
    /// How many of them were answered.
    pub answered: u64,
    /// How many messages crossed the network.
    pub messages: u64,
    /// Simulated time from start to end.
    pub simulated_ms: u64,
    /// How many faults were planned.
    pub faults: u64,
    /// How many of them hit something.
    pub effective: u64,
    /// What was found, each once: checker and anomaly.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub found: Vec<RunFinding>,
    /// The families of its faults, if anything was found.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub families: BTreeSet<String>,
    /// The digest that another process came to, if one was asked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub again: Option<String>,
}

/// A finding of one run; its system is the run's.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RunFinding {
    /// The checker.
    pub checker: String,
    /// The anomaly.
    pub anomaly: String,
    /// Whether the same run shows it without any fault, too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub without_faults: bool,
    /// What the first operation asked that can't be explained, if there is one: `read`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub culprit: Option<String>,
}

impl RunFinding {
    /// With the system that it was seen in.
    pub fn signature(&self, system: &str) -> Signature {
        Signature { system: system.into(), checker: self.checker.clone(), anomaly: self.anomaly.clone() }
    }
}

impl RunRecord {
    /// Whether it shows something of a system under test.
    pub fn has_finding(&self) -> bool {
        !self.canary && matches!(&self.ended, RunOutcome::Judged(summary) if !summary.found.is_empty())
    }

    /// A name in it that nothing here has: what an untrusted file holds is printed in terminals and in Markdown.
    pub fn find_invalid_name(&self) -> Option<&str> {
        let RunOutcome::Judged(summary) = &self.ended else { return None };
        let found = summary.found.iter().flat_map(|found| [&found.checker, &found.anomaly]);
        let is_valid_name = |name: &str| name.chars().all(|c| c.is_ascii_alphanumeric() || "-_/.() ".contains(c));
        found
            .chain(summary.found.iter().filter_map(|found| found.culprit.as_ref()))
            .chain(&summary.families)
            .map(String::as_str)
            .find(|name| !is_valid_name(name))
    }
}

impl RunSummary {
    /// Those of a run.
    pub fn from_trial(trial: &Trial) -> RunSummary {
        let Trial { case, results, .. } = trial;
        let overall = &results.stats.overall;
        let findings: Vec<RunFinding> = trial
            .signatures()
            .into_iter()
            .map(|signature| {
                let culprit = culprit_function(trial, &signature);
                let Signature { checker, anomaly, .. } = signature;
                RunFinding { checker, anomaly, without_faults: false, culprit }
            })
            .collect();
        RunSummary {
            overall: results.overall,
            digest: results.digest.clone(),
            operations: total_operations(overall),
            answered: overall.ok,
            messages: results.messages,
            simulated_ms: u64::try_from(results.simulated.as_millis()).unwrap_or(u64::MAX),
            faults: results.effects.len() as u64,
            effective: results.effects.iter().filter(|effect| effect.is_effective()).count() as u64,
            families: if findings.is_empty() { BTreeSet::new() } else { fault_families(case) },
            found: findings,
            again: None,
        }
    }

    /// Whether two processes came to different runs of the plan.
    pub fn has_digest_mismatch(&self) -> bool {
        self.again.as_ref().is_some_and(|rerun_digest| *rerun_digest != self.digest)
    }
}

/// What the first operation asked that the evidence of a finding can't explain.
pub(super) fn culprit_function(trial: &Trial, signature: &Signature) -> Option<String> {
    let culprit_index = trial.results.evidence_of(signature)?.culprit?;
    let operations = trial.recording.history.operations().unwrap_or_default();
    operations
        .iter()
        .find(|operation| operation.index() == culprit_index)
        .map(|operation| operation.invocation.f.to_string())
}

/// The same run without its faults; `None` if it has none.
pub(super) fn without_faults(case: &Case) -> Option<Case> {
    let mut plan = case.plan.clone();
    if fault_families(&plan).is_empty() {
        return None;
    }
    plan.schedule.clear();
    plan.dead.clear();
    case.with_plan(plan).ok()
}

/// The families of the faults that a plan has, whatever it was drawn for.
pub fn fault_families(plan: &Plan) -> BTreeSet<String> {
    let scheduled_families = plan.schedule.iter().map(|step| step.fault.family());
    scheduled_families.chain((!plan.dead.is_empty()).then_some("crash")).map(str::to_owned).collect()
}
