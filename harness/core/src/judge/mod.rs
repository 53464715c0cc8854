//! Computes the verdict of a run.
//!
//! ```text
//! history ─▶ facts ────┐
//!                      ├─▶ decide ─▶ results and assessment
//! case ────▶ contract ─┘
//! ```
//!
//! | Module | Purpose |
//! |---|---|
//! | [`decide`] | Decides whether a model is violated, kept or without evidence. Start reading here. |
//! | [`contract`] | Selects the model, and states the design's guarantee. |
//! | `run` | Holds the [facts](netsplit_checker::facts) and the contract of one run, and runs its checkers. |
//! | [`sources`], [`precedence`] | Add the problems that no model covers, such as a panic, and combine them into [`Results`]. |
//! | [`assessment`] | Lists the guarantees and the anomalies that screens and files present. |
//! | [`stored`] | Checks a history file in the same way. |

/// Adds the listed fields of `$other` to those of `$total`. The sums saturate, because a campaign's journal is untrusted.
macro_rules! add_fields {
    ($total:ident, $other:ident: $($field:ident),+) => {
        $($total.$field = $total.$field.saturating_add($other.$field);)+
    };
}

pub mod assessment;
pub(crate) mod attribution;
pub mod availability;
pub mod claims;
pub mod contract;
pub mod convergence;
pub mod coverage;
pub mod decide;
pub mod durability;
pub mod effects;
pub mod experiment;
pub mod guarantee;
pub mod invariants;
pub mod misconfiguration_hint;
pub mod precedence;
mod run;
pub mod scenario_coverage;
pub mod signature;
pub mod sources;
pub mod stats;
pub mod stored;
mod surviving_copies;
pub mod unanswered;

use std::time::Duration;

pub use netsplit_checker::facts::{CheckerResult, HistoryChecks};
use netsplit_checker::{Evidence, Verdict};
use netsplit_runtime::net::message_log::MessageEvent;
use serde::{Deserialize, Serialize};

pub use self::effects::Effect;
use self::effects::measure_effects;
use self::experiment::Experiment;
pub use self::run::{Judge, Run, run_checkers};
pub use self::signature::Signature;
use self::sources::CommonSources;
use self::stats::{Stats, Summary};
use crate::plan::case::Case;
use crate::recording::{Recording, StuckNode, digest};

/// The pseudo-checker name that replaces all checker results when the test is misconfigured.
pub const SETUP_CHECKER: &str = "test-setup";

/// The overall verdict of a run, ordered from least to most severe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Overall {
    /// No guarantee was violated, and the run could have exposed a violation.
    Valid,
    /// No guarantee was violated, but the run did not exercise the system enough to expose a violation.
    Vacuous,
    /// A checker could not reach a verdict.
    Unknown,
    /// A node did not respond in time after all faults had healed.
    Liveness,
    /// A guarantee was violated, or a node panicked.
    Invalid,
}

impl Overall {
    /// Returns the process exit code for this verdict.
    pub fn exit_code(self) -> u8 {
        match self {
            Overall::Valid => 0,
            Overall::Invalid => 1,
            Overall::Unknown | Overall::Vacuous => 2,
            Overall::Liveness => 3,
        }
    }

    /// Returns whether the run violated a guarantee or failed to recover.
    pub fn is_failure(self) -> bool {
        matches!(self, Overall::Invalid | Overall::Liveness)
    }

    /// Returns whether the run neither passed nor failed.
    pub fn is_inconclusive(self) -> bool {
        matches!(self, Overall::Vacuous | Overall::Unknown)
    }

    /// Returns the human-readable name of the verdict. Two verdicts share the name `inconclusive`.
    pub fn label(self) -> &'static str {
        match self {
            Overall::Valid => "valid",
            Overall::Vacuous | Overall::Unknown => "inconclusive",
            Overall::Liveness => "failed to recover",
            Overall::Invalid => "invalid",
        }
    }

    /// Returns the stable identifier used in JSON, CSV and CSS classes. Use [`Overall::label`] for human-readable text.
    pub fn as_str(self) -> &'static str {
        match self {
            Overall::Valid => "valid",
            Overall::Vacuous => "vacuous",
            Overall::Unknown => "unknown",
            Overall::Liveness => "liveness",
            Overall::Invalid => "invalid",
        }
    }
}

/// Returns the total number of operations. The sum saturates because the counts may come from an untrusted file.
pub fn total_operations(summary: &Summary) -> u64 {
    summary.ok.saturating_add(summary.fail).saturating_add(summary.info)
}

/// The results of a run, as stored in `results.json`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Results {
    /// The most severe verdict implied by the other fields.
    pub overall: Overall,
    /// The result of each checker.
    pub verdicts: Vec<CheckerResult>,
    /// The reason that a pass would be inconclusive, if any.
    pub vacuous: Option<String>,
    /// The nodes that did not respond after all faults had healed.
    pub stuck: Vec<StuckNode>,
    /// The measured effect of each fault.
    pub effects: Vec<Effect>,
    /// Availability and latency statistics.
    pub stats: Stats,
    /// The number of messages sent over the network.
    pub messages: u64,
    /// The simulated duration of the run.
    pub simulated: Duration,
    /// The digest of the history and the message log.
    pub digest: String,
    /// Reruns with a single change each, performed while shrinking this run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub experiments: Vec<Experiment>,
}

impl Results {
    /// Combines the `verdicts` of the history checkers with the other sources of findings.
    pub(crate) fn new(run: &Run<'_>, recording: &Recording, verdicts: Vec<CheckerResult>) -> Results {
        let effects = measure_effects(run.case, recording);

        let common = CommonSources {
            case: run.case,
            recording,
            checker_results: verdicts,
            operations: &run.facts.operations,
            main_phase: &run.main_phase,
            fault_effects: &effects,
            missing_evidence: sources::missing_evidence(run),
        };
        let judgment = precedence::judge(&*run.case.deployment.sources(common));

        let fault_windows: Vec<_> = effects.iter().map(Effect::window).collect();
        let sends = recording.record.messages.iter().filter(|message| message.what == MessageEvent::Send);

        Results {
            overall: judgment.overall,
            verdicts: judgment.verdicts,
            vacuous: judgment.vacuous,
            stuck: judgment.stuck,
            stats: Stats::from_operations(run.facts.operations.clone(), &fault_windows),
            effects,
            messages: sends.count() as u64,
            simulated: recording.simulated,
            digest: digest::compute(recording),
            experiments: Vec::new(),
        }
    }

    /// Returns `false` if the checkers were skipped because the test is misconfigured or needs a feature that the
    /// simulation lacks.
    pub fn was_checked(&self) -> bool {
        !self.verdicts.iter().any(|result| result.checker == SETUP_CHECKER)
    }

    /// Returns all evidence in order, each paired with the name of its checker.
    pub fn evidence(&self) -> impl Iterator<Item = (&str, &Evidence)> {
        self.verdicts.iter().flat_map(|result| result.evidence().iter().map(|evidence| (&*result.checker, evidence)))
    }

    /// Moves the evidence of `signature` to the front. Reports and later commands follow the first finding.
    pub fn put_first(&mut self, signature: &Signature) {
        if self.evidence().next().map(|(_, first)| first) == self.evidence_of(signature) {
            return;
        }
        for (position, result) in self.verdicts.iter_mut().enumerate() {
            if let Verdict::Invalid(evidence) = &mut result.verdict
                && result.checker == signature.checker
                && let Some(index) = evidence.iter().position(|evidence| evidence.anomaly == signature.anomaly)
            {
                evidence[..=index].rotate_right(1);
                self.verdicts[..=position].rotate_right(1);
                return;
            }
        }
    }

    /// Returns the first evidence that matches `signature`. Returns `None` if there is no match, which is always the
    /// case for a recovery failure.
    pub fn evidence_of(&self, signature: &Signature) -> Option<&Evidence> {
        let mut own =
            self.evidence().filter(|(checker, _)| *checker == signature.checker).map(|(_, evidence)| evidence);
        own.find(|evidence| evidence.anomaly == signature.anomaly)
    }
}

/// Checks the `recording` of a run of `case`, and returns the results.
pub fn check_run(case: &Case, recording: &Recording) -> Results {
    let run = Run::new(case, recording);
    Results::new(&run, recording, run.check())
}

/// The exit code for an internal failure of the harness.
pub const EXIT_HARNESS_FAILURE: u8 = 70;

/// Returns the most severe exit code. From most to least severe: harness failure, invalid, liveness, unknown or
/// vacuous, valid.
pub fn worst_exit_code(codes: impl Iterator<Item = u8>) -> u8 {
    const SEVERITY_ORDER: [u8; 5] = [0, 2, 3, 1, EXIT_HARNESS_FAILURE];
    codes.max_by_key(|code| SEVERITY_ORDER.iter().position(|ranked_code| ranked_code == code)).unwrap_or(0)
}

/// Maps a single checker's verdict to an overall verdict.
pub fn overall_verdict(verdict: &Verdict) -> Overall {
    match verdict {
        Verdict::Valid { vacuous: None } => Overall::Valid,
        Verdict::Valid { vacuous: Some(_) } => Overall::Vacuous,
        Verdict::Unknown(_) => Overall::Unknown,
        Verdict::Invalid(_) => Overall::Invalid,
    }
}

#[cfg(test)]
mod tests {
    use super::sources::early_end_verdict;
    use super::{Overall, worst_exit_code};
    use crate::recording::{EarlyEnd, EarlyTermination};

    #[test]
    fn each_exit_code_has_one_label_and_stored_values_are_unchanged() {
        for (overall, label, serialized_name, exit_code) in [
            (Overall::Valid, "valid", "valid", 0),
            (Overall::Invalid, "invalid", "invalid", 1),
            (Overall::Vacuous, "inconclusive", "vacuous", 2),
            (Overall::Unknown, "inconclusive", "unknown", 2),
            (Overall::Liveness, "failed to recover", "liveness", 3),
        ] {
            assert_eq!((overall.label(), overall.as_str(), overall.exit_code()), (label, serialized_name, exit_code));
            assert_eq!(serde_json::to_value(overall).unwrap(), serialized_name);
        }
    }

    #[test]
    fn panic_is_invalid_and_aborted_run_is_undecided() {
        let verdict_for = |end: EarlyEnd| {
            early_end_verdict(&EarlyTermination {
                message: "why".into(),
                location: "where".into(),
                backtrace: String::new(),
                end,
            })
        };
        assert!(verdict_for(EarlyEnd::Panic).is_invalid());
        assert!(matches!(verdict_for(EarlyEnd::CutOff), netsplit_checker::Verdict::Unknown(_)));
    }

    #[test]
    fn most_severe_exit_code_wins() {
        assert_eq!(worst_exit_code([0, 2, 3, 1, 70].into_iter()), 70);
        assert_eq!(worst_exit_code([0, 2, 3, 1].into_iter()), 1);
        assert_eq!(worst_exit_code([0, 2, 3].into_iter()), 3);
        assert_eq!(worst_exit_code([0, 2].into_iter()), 2);
        assert_eq!(worst_exit_code([].into_iter()), 0);
    }
}
