//! Combines the results for all keys and replicas into the result of one evaluation.
//!
//! One key on one replica can break a rule, or satisfy a `sometimes` condition. A rule holds only if every key was
//! evaluated on every replica.

use super::{ErrorKind, Evaluation, EvaluationError, Outcome, bare_observation};
use crate::diagnosis::records::checks::{CheckKind, Mismatch};

/// The results so far.
pub(super) struct Tally {
    kind: CheckKind,
    outcome: Option<Outcome>,
    error: Option<EvaluationError>,
}

/// The way in which an evaluation continues.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Next {
    Key,
    Replica,
    Return(Outcome),
}

impl Tally {
    pub(super) fn new(kind: CheckKind) -> Tally {
        Tally { kind, outcome: None, error: None }
    }

    pub(super) fn add(&mut self, evaluation: Evaluation) -> Next {
        match evaluation {
            Ok(outcome @ Outcome::FailsUnlessDisturbed(_)) if self.kind == CheckKind::Always => {
                self.outcome = Some(outcome);
            }
            Ok(outcome) if (outcome == Outcome::Holds) == (self.kind == CheckKind::Sometimes) => {
                return Next::Return(outcome);
            }
            Ok(outcome) => drop(self.outcome.get_or_insert(outcome)),
            Err(error) => {
                let affects_all_keys =
                    matches!(error.kind, ErrorKind::Unanswered | ErrorKind::Unreachable | ErrorKind::Misconfigured);
                self.error = Some(error);
                if affects_all_keys {
                    return Next::Replica;
                }
            }
        }
        Next::Key
    }

    pub(super) fn finish(self) -> Evaluation {
        match (self.outcome, self.error) {
            (Some(Outcome::Holds) | None, Some(error)) => Err(error),
            (Some(outcome), _) => Ok(outcome),
            (None, None) if self.kind == CheckKind::Sometimes => {
                Ok(Outcome::Fails(Box::new(bare_observation(String::new(), Mismatch::NoRows))))
            }
            (None, None) => Ok(Outcome::Holds),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diagnosis::records::checks::Observation;

    fn no_rows() -> Box<Observation> {
        Box::new(bare_observation(String::new(), Mismatch::NoRows))
    }

    #[test]
    fn an_error_for_one_key_neither_hides_a_later_key_nor_passes() {
        let error = Err(EvaluationError { kind: ErrorKind::Unavailable, ..EvaluationError::undecided("status 500") });
        for obstacle in [error, Ok(Outcome::FailsUnlessDisturbed(no_rows()))] {
            let mut tally = Tally::new(CheckKind::Always);
            for evaluation in [Ok(Outcome::Holds), obstacle.clone(), Ok(Outcome::Holds)] {
                assert_eq!(tally.add(evaluation), Next::Key);
            }
            assert_eq!(tally.add(Ok(Outcome::Fails(no_rows()))), Next::Return(Outcome::Fails(no_rows())));
            assert_eq!(tally.finish(), obstacle);
        }
    }
}
