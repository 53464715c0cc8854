//! Runs the checkers of one model on a history.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use crate::verdict::{CrossCheck, catch_panic};
use crate::{Checker, Evidence, History, Verdict, specification};

/// The checkers of one model, and the history that they receive.
pub struct HistoryChecks<'h> {
    /// The recorded history, unless the test excuses some of its operations.
    pub history: Cow<'h, History>,
    /// The checkers, in the order of their results.
    pub checkers: Vec<Box<dyn Checker>>,
}

/// The result of a single checker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckerResult {
    /// The name of the checker.
    pub checker: String,
    /// The checker's verdict.
    #[serde(flatten)]
    pub verdict: Verdict,
}

impl CheckerResult {
    /// Returns the evidence of the violations, if there are any.
    #[doc(hidden)]
    pub fn evidence(&self) -> &[Evidence] {
        match &self.verdict {
            Verdict::Invalid(evidence) => evidence,
            _ => &[],
        }
    }
}

impl HistoryChecks<'_> {
    /// Runs every checker.
    pub fn run(&self) -> Vec<CheckerResult> {
        let mut results = Vec::new();
        for checker in &self.checkers {
            let verdict = catch_panic(|| checker.check(&self.history));
            results.push(CheckerResult { checker: checker.name().into(), verdict });
        }

        // The other checkers skip the quiet phase, so they cannot vouch for a history whose quiet phase is wrong.
        if results.iter().any(|result| result.checker == specification::CHECKER_NAME && result.verdict.is_invalid()) {
            for result in results.iter_mut().filter(|result| result.verdict == Verdict::VALID) {
                result.verdict = Verdict::vacuous("only the operations before the quiet phase are consistent");
            }
        }
        results
    }

    /// Returns the worst result of porcupine-rs for the `results` on linearizability, or `None` if there are none.
    pub fn cross_check(&self, results: &[CheckerResult]) -> Option<CrossCheck> {
        let cross_checks = self.checkers.iter().filter_map(|checker| {
            let result = results.iter().find(|result| result.checker == checker.name())?;
            checker.cross_check(&self.history, &result.verdict)
        });
        cross_checks.max()
    }
}
