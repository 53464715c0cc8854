//! Describes what a system claims in a run. Only a guarantee that a checker tested counts as a claim.

use netsplit_core::judge::assessment::{Assessment, Basis};
use netsplit_core::judge::guarantee::Guarantee;
use netsplit_runtime::system::Level;

use crate::pipeline::Trial;

/// The checkers that test whether a system keeps running and responding. Their findings refute no consistency claim.
const LIVENESS_CHECKERS: [&str; 4] = ["recovery", "no-panic", "availability", "every-request-answered"];

/// Returns whether the checker with this name tests the values that a system returns or stores.
pub fn tests_safety(checker: &str) -> bool {
    !LIVENESS_CHECKERS.contains(&checker)
}

/// The guarantee that a run was checked for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CheckedClaim {
    /// The name of the guarantee, such as `linearizable` or `durability`.
    pub(crate) name: String,
    /// The strength of the system's claim under the faults of the run.
    pub(crate) level: Level,
    /// Whether the system is checked for more than it guarantees.
    pub(crate) is_disclaimed: bool,
    /// The run's fault families that no claim covers.
    pub(crate) excluded_faults: Vec<String>,
}

impl CheckedClaim {
    pub(super) fn new(Trial { case, results, .. }: &Trial, assessment: &Assessment) -> CheckedClaim {
        let level = case.claimed_level();
        let mut checkers = results.verdicts.iter().map(|result| &*result.checker).filter(|name| tests_safety(name));
        let (checker, guarantee) = checkers.find_map(|name| Some((name, Guarantee::for_checker(case, name)?))).unzip();
        let name = match &guarantee {
            None if case.runs_actions() => "none",
            _ if case.runs_actions() => "its own rules",
            // Every checker of an eventually consistent system tests a form of convergence.
            Some(Guarantee { level: None, name, .. }) if level != Level::Eventual => name,
            Some(_) => level.word(),
            None if level == Level::Causal => level.word(),
            None => "its own checks",
        };
        CheckedClaim {
            name: name.to_owned(),
            level,
            is_disclaimed: checker.is_some_and(|checker| assessment.basis(checker) == Basis::NotGuaranteed),
            excluded_faults: assessment.uncovered_faults.iter().cloned().collect(),
        }
    }
}

/// The result of testing a system's claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Observed {
    /// No checker found a violation. This is evidence, not proof.
    NotRefuted,
    /// A checker found a violation, but only under faults or of a guarantee that the claim excludes.
    FailsBeyondClaim,
    Refuted,
    /// No run was conclusive.
    Inconclusive,
}

impl Observed {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Observed::NotRefuted => "not refuted",
            Observed::FailsBeyondClaim => "fails beyond its claim",
            Observed::Refuted => "refuted",
            Observed::Inconclusive => "inconclusive",
        }
    }
}
