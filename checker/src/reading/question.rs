//! The parts of a reading that a file leaves open.

use super::Reading;
use crate::excerpt::{list_names, quote_name};

/// A part of the reading that the file does not settle.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Question {
    pub(crate) doubt: Doubt,
    /// The answer that the reading uses.
    pub(crate) current: Reading,
    pub(crate) others: Vec<Reading>,
    pub(crate) scope: Scope,
}

/// The verdicts that the other answers to a question can overturn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    AnyVerdict,
    /// The other answers are weaker, or only a violation makes them plausible. For example, a correct register has a
    /// violation if its zones are taken for keys, which shows that they are not keys.
    Violations,
}

/// The reason for a question.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Doubt {
    #[error("{} may or may not be the key", list_names(.0))]
    Key(Vec<String>),
    #[error("{} may have the role `{}`", quote_name(.0), .1)]
    Role(String, &'static str),
    #[error("{} may hold values", quote_name(.0))]
    Values(String),
    #[error("{} may be an outcome", quote_name(.0))]
    Outcome(String),
    #[error("the meaning of {} in {} is unknown", list_names(.words), quote_name(.field))]
    Words { field: String, words: Vec<String> },
    #[error("the lines and the times give the events different orders")]
    Order,
    #[error("{} has no unit", quote_name(.0))]
    Unit(String),
    #[error("the times and the durations may have been rounded separately")]
    Rounding,
    #[error("line {0} has no line ending, so it may be cut off")]
    LastLine(u64),
    #[error("the reads suggest that a key had the value {0} before the history began")]
    Initial(String),
    #[error("a read returned {}, which may not be a stored value", list_names(.0))]
    ReadResults(Vec<String>),
    #[error("the pairs may be [key value] tuples")]
    Tuples,
    #[error("the values of the increments may be their results")]
    Amounts,
}

/// A reading that is being inferred, and its open questions.
pub(super) struct Inference {
    /// The part of `reading` that the user stated.
    pub(super) stated: Reading,
    pub(super) reading: Reading,
    pub(super) questions: Vec<Question>,
}

impl Inference {
    pub(super) fn new(stated: Reading) -> Inference {
        Inference { reading: stated.clone(), stated, questions: Vec::new() }
    }

    /// Records a question whose answers are `current` and `others`.
    pub(super) fn ask(&mut self, doubt: Doubt, scope: Scope, current: impl Into<Reading>, others: Vec<Reading>) {
        if !others.is_empty() {
            self.questions.push(Question { doubt, current: current.into(), others, scope });
        }
    }
}
