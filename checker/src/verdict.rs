//! Verdicts: valid, invalid with evidence, or unknown with its cause; and the trait of what gives them.

use std::panic::AssertUnwindSafe;
use std::time::Duration;

use serde::{Deserialize, Serialize};

#[doc(hidden)]
pub use crate::compat::in_verdict::*;
use crate::finding::Finding;
use crate::{CompactHistory, History};

/// Why a checker could not decide.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "kebab-case")]
pub enum Cause {
    /// Its time ran out.
    #[error("the time limit of {0:?} was reached")]
    Time(Duration),
    /// Its memory ran out.
    #[error("the memory limit of {0} bytes was reached")]
    Memory(u64),
    /// It explored as many states as it may.
    #[error("the limit of {0} states was reached")]
    States(u64),
    /// The history does not hold what the question needs.
    #[error("{0}")]
    Undecided(String),
}

/// A set of operations that already contradicts a claim, and why, in words.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Evidence {
    /// The field's name of what was seen, such as `stale-read`, `lost`, `G1c`: the signature of a finding.
    pub anomaly: String,
    /// A short description without a final period. Operations appear as `#index`.
    pub summary: String,
    /// Indices of the invocations of the operations that contradict the claim, in order.
    pub operations: Vec<u64>,
    /// The argument, step by step, each step naming operations as `#index`.
    pub steps: Vec<String>,
    /// The first operation that can't be explained, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub culprit: Option<u64>,
    /// The values that would have been legal there.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub legal: Vec<String>,
    /// The object that it is about, as a person reads it; empty if it is about the whole history.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub key: String,
}

/// A checker's answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "verdict", content = "because")]
pub enum Verdict {
    /// The claim holds. `vacuous` holds the reason when nothing in the history could have refuted it.
    Valid {
        /// Why this pass means nothing, if it does.
        vacuous: Option<String>,
    },
    /// Not decided.
    Unknown(Cause),
    /// The claim is contradicted: every independent contradiction that was looked for, the first one first.
    Invalid(Vec<Evidence>),
}

impl Verdict {
    /// The claim holds, and something could have refuted it.
    pub const VALID: Verdict = Verdict::Valid { vacuous: None };

    /// The claim holds, but nothing could have refuted it, for this reason.
    pub fn vacuous(reason: impl Into<String>) -> Verdict {
        Verdict::Valid { vacuous: Some(reason.into()) }
    }

    /// What was found: an answer that can't be read, for this reason, hides no contradiction, but it hides a pass.
    pub(crate) fn from_violations(
        violations: Vec<Evidence>,
        parse_error: Option<String>,
        otherwise: impl FnOnce() -> Verdict,
    ) -> Verdict {
        match parse_error {
            _ if !violations.is_empty() => Verdict::Invalid(violations),
            Some(reason) => Verdict::Unknown(Cause::Undecided(reason)),
            None => otherwise(),
        }
    }

    /// Whether the claim is contradicted.
    pub fn is_invalid(&self) -> bool {
        matches!(self, Verdict::Invalid(_))
    }

    /// The worse of two: invalid, then unknown, then vacuous, then valid.
    #[must_use]
    pub fn worst(self, other: Verdict) -> Verdict {
        match (self, other) {
            (Verdict::Invalid(mut evidence), Verdict::Invalid(other_evidence)) => {
                evidence.extend(other_evidence);
                Verdict::Invalid(evidence)
            }
            (worse, other) if worse.severity() >= other.severity() => worse,
            (_, worse) => worse,
        }
    }

    fn severity(&self) -> u8 {
        match self {
            Verdict::Valid { vacuous: None } => 0,
            Verdict::Valid { vacuous: Some(_) } => 1,
            Verdict::Unknown(_) => 2,
            Verdict::Invalid(_) => 3,
        }
    }
}

/// A pure, bounded judge of histories.
///
/// # Examples
///
/// A custom checker implements two methods. This checker reports an empty history as a vacuous pass:
///
/// ```
/// use netsplit_checker::{Checker, History, Verdict};
///
/// struct NotEmpty;
///
/// impl Checker for NotEmpty {
///     fn name(&self) -> &'static str {
///         "not-empty"
///     }
///
///     fn check(&self, history: &History) -> Verdict {
///         Verdict::Valid { vacuous: history.events.is_empty().then(|| "the history is empty".to_owned()) }
///     }
/// }
///
/// assert_ne!(NotEmpty.check(&History::default()), Verdict::VALID);
/// ```
pub trait Checker: Send + Sync {
    /// Its name, as reports and findings show it.
    fn name(&self) -> &'static str;

    /// The verdict on `history`, which can be paired ([`History::operations`]).
    fn check(&self, history: &History) -> Verdict;

    /// Returns the same verdict as [`Checker::check`], and appends the typed form of its evidence to `findings`.
    ///
    /// Evidence that has no typed form is only in the verdict. The default implementation appends nothing.
    fn check_with_findings(&self, history: &History, _findings: &mut Vec<Finding>) -> Verdict {
        self.check(history)
    }

    /// The same verdict on a history in columns; without the memory of a [`History`] where the checker needs none.
    fn check_compact(&self, compact: &CompactHistory) -> Verdict {
        self.check(&compact.history())
    }
}

/// The verdict of a check that may panic: that is a bug of the checker, and decides nothing about the history.
pub fn catch_panic(check: impl FnOnce() -> Verdict) -> Verdict {
    std::panic::catch_unwind(AssertUnwindSafe(check)).unwrap_or_else(|panic| {
        let message = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
        let reason = format!("internal error in the checker: {}", message.unwrap_or("panic without a message"));
        Verdict::Unknown(Cause::Undecided(reason))
    })
}

/// A history that can't be paired is not judged.
impl From<crate::history::PairingError> for Verdict {
    fn from(error: crate::history::PairingError) -> Verdict {
        Verdict::Unknown(Cause::Undecided(error.to_string()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_checker_panic_becomes_an_unknown_verdict_with_the_message() {
        let parse_number = |text: &str| text.parse::<u8>().map(|_| Verdict::VALID);
        assert_eq!(catch_panic(|| parse_number("7").expect("a number")), Verdict::VALID);
        let Verdict::Unknown(cause) = catch_panic(|| parse_number("x").expect("a number")) else {
            panic!("expected an inconclusive verdict")
        };
        assert!(cause.to_string().contains("checker: a number: ParseIntError"), "{cause}");
    }
}
