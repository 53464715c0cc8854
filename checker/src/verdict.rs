//! The result of a check. A [`Verdict`] is valid, invalid with evidence, or unknown with a cause.

use std::panic::AssertUnwindSafe;
use std::time::Duration;

use serde::{Deserialize, Serialize};

pub use crate::finding::Evidence;
use crate::history::PairingError;

/// The reason why a checker could not reach a verdict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "kebab-case")]
pub enum Cause {
    /// The checker reached this time limit.
    #[error("the time limit of {0:?} was reached")]
    Time(Duration),
    /// The checker reached this memory limit, in bytes.
    #[error("the memory limit of {0} bytes was reached")]
    Memory(u64),
    /// The checker reached this limit on the number of explored states.
    #[error("the limit of {0} states was reached")]
    States(u64),
    /// The history lacks the information that the check needs. The string gives the reason.
    #[error("{0}")]
    Undecided(String),
}

/// The result of checking a history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "verdict", content = "because")]
pub enum Verdict {
    /// The checked property holds.
    Valid {
        /// The reason why this pass is vacuous, if nothing in the history could have violated the property.
        vacuous: Option<String>,
    },
    /// The checker could not decide whether the property holds.
    Unknown(Cause),
    /// The property is violated. Contains every independent violation that the checker searched for, earliest first.
    Invalid(Vec<Evidence>),
}

impl Verdict {
    /// A valid verdict that is not vacuous: the history could have violated the property, but did not.
    pub const VALID: Verdict = Verdict::Valid { vacuous: None };

    /// Creates a vacuous valid verdict. `reason` explains why the history could not have violated the property.
    pub fn vacuous(reason: impl Into<String>) -> Verdict {
        Verdict::Valid { vacuous: Some(reason.into()) }
    }

    /// Creates a valid verdict, which is vacuous for `reason` if `is_vacuous` is set.
    pub(crate) fn vacuous_if(is_vacuous: bool, reason: &str) -> Verdict {
        Verdict::Valid { vacuous: is_vacuous.then(|| reason.to_owned()) }
    }

    /// Creates an unknown verdict for a history that lacks the information that the check needs.
    pub(crate) fn undecided(reason: impl Into<String>) -> Verdict {
        Verdict::Unknown(Cause::Undecided(reason.into()))
    }

    /// Returns an invalid verdict if there are violations, an unknown verdict if a response was malformed, and
    /// `otherwise()` if neither applies. A malformed response therefore prevents a pass, but never hides a violation.
    pub(crate) fn from_violations(
        violations: Vec<Evidence>,
        parse_error: Option<String>,
        otherwise: impl FnOnce() -> Verdict,
    ) -> Verdict {
        match parse_error {
            _ if !violations.is_empty() => Verdict::Invalid(violations),
            Some(reason) => Verdict::undecided(reason),
            None => otherwise(),
        }
    }

    /// Returns whether the property is violated.
    pub fn is_invalid(&self) -> bool {
        matches!(self, Verdict::Invalid(_))
    }

    /// Returns the more severe verdict, in the order invalid, unknown, vacuous, valid. If both are invalid, their
    /// evidence is combined.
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

/// How the result of porcupine-rs compares with a checker's verdict, from the best outcome to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
#[doc(hidden)]
pub enum CrossCheck {
    /// Both reach the same verdict.
    Agrees,
    /// porcupine-rs used up its steps, so only the checker decides.
    ReachedBound,
    /// One of the two has a bug.
    Disagrees,
}

/// Runs `check` and converts a panic into an unknown verdict. A panic is a bug in the checker, and implies nothing
/// about the history.
pub fn catch_panic(check: impl FnOnce() -> Verdict) -> Verdict {
    std::panic::catch_unwind(AssertUnwindSafe(check)).unwrap_or_else(|panic| {
        let message = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
        Verdict::undecided(format!("internal error in the checker: {}", message.unwrap_or("panic without a message")))
    })
}

/// Converts a pairing error into an unknown verdict.
impl From<PairingError> for Verdict {
    fn from(error: PairingError) -> Verdict {
        Verdict::undecided(error.to_string())
    }
}

/// Converts a reached limit into an unknown verdict.
impl From<Cause> for Verdict {
    fn from(cause: Cause) -> Verdict {
        Verdict::Unknown(cause)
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
