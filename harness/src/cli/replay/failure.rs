//! Decides whether the failure of a recorded run still occurs in its replay.

use std::path::Path;

use netsplit_core::capsule::Capsule;
use netsplit_core::judge::{Overall, Signature};
use netsplit_core::pipeline::Trial;
use netsplit_core::regressions::recorded_signature;

/// The relation between the failure of a recorded run and the result of its replay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum FailureStatus {
    /// The recorded failure occurs again.
    Same(Signature),
    /// The recorded failure does not occur, but the replay has another failure.
    Different { recorded: Signature, current: Signature },
    /// Both runs failed, but the recorded failure is unknown.
    Unidentified(Signature),
    /// Only the replay failed.
    New(Signature),
    /// The recorded run failed, and the replay is valid.
    Gone,
    /// The recorded run failed, and the replay is inconclusive.
    Inconclusive,
    /// Neither run failed.
    NoFailure,
}

impl FailureStatus {
    /// Compares the replay `trial` with the capsule at `path`.
    pub(super) fn new(path: &Path, capsule: &Capsule, trial: &Trial) -> FailureStatus {
        let (recorded, signatures) = (recorded_signature(path, capsule), trial.signatures());
        let has_failed = recorded.is_some() || capsule.verdict.is_failure();
        match (recorded, signatures.first().cloned()) {
            (Some(recorded), _) if signatures.contains(&recorded) => FailureStatus::Same(recorded),
            (Some(recorded), Some(current)) => FailureStatus::Different { recorded, current },
            (None, Some(current)) if super::matches_capsule(trial, capsule) => FailureStatus::Same(current),
            (None, Some(current)) if has_failed => FailureStatus::Unidentified(current),
            (None, Some(current)) => FailureStatus::New(current),
            (_, None) if !has_failed => FailureStatus::NoFailure,
            (_, None) if trial.results.overall == Overall::Valid => FailureStatus::Gone,
            (_, None) => FailureStatus::Inconclusive,
        }
    }

    /// Returns the stable identifier for JSON output.
    pub(super) fn as_str(&self) -> &'static str {
        match self {
            FailureStatus::Same(_) => "same",
            FailureStatus::Different { .. } => "different",
            FailureStatus::Unidentified(_) => "unidentified",
            FailureStatus::New(_) => "new",
            FailureStatus::Gone => "gone",
            FailureStatus::Inconclusive => "inconclusive",
            FailureStatus::NoFailure => "none",
        }
    }

    /// Describes the status in complete sentences.
    pub(super) fn describe(&self) -> String {
        match self {
            FailureStatus::Same(signature) => format!("The same failure still occurs: {signature}"),
            FailureStatus::Different { recorded, current } => {
                format!("The recorded failure {recorded} no longer occurs, but the run now fails with {current}")
            }
            FailureStatus::Unidentified(signature) => format!(
                "The run still fails, with {signature}. The recorded failure is unknown, because its results.json is \
                 not next to the capsule."
            ),
            FailureStatus::New(signature) => {
                format!("The recorded run did not fail, but the replay fails with {signature}")
            }
            FailureStatus::Gone => "The failure no longer occurs in this run. Different timing can hide a bug, so \
                                    confirm a fix with a regression test or more seeds."
                .to_owned(),
            FailureStatus::Inconclusive => {
                "The failure did not occur, but the replay is inconclusive, so the bug may still exist.".to_owned()
            }
            FailureStatus::NoFailure => "Neither the recorded run nor the replay failed.".to_owned(),
        }
    }
}
