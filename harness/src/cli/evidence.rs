//! Applies the rules of [`decide`] to the verdicts on a history from another tool.

use netsplit_checker::Verdict;
use netsplit_checker::facts::Facts;
use netsplit_checker::judge::Interpretation;
use netsplit_core::judge::contract::Contract;
use netsplit_core::judge::decide::{Outcome, Untested, decide};
use netsplit_core::model::Model;

/// Makes a pass of `model` vacuous if the history could not have failed. Otherwise, returns the gaps in its evidence.
pub(super) fn decide_imported(
    history: &Interpretation<'_>,
    facts: &Facts<'_>,
    model: Model,
    verdict: &mut Verdict,
) -> Untested {
    match decide(&Contract::default(), facts, history.find_shortfall(facts), model, verdict).outcome {
        Outcome::Kept(untested) => return untested,
        Outcome::WithoutEvidence(reason) => *verdict = Verdict::vacuous(reason),
        Outcome::Violated | Outcome::Undecided => {}
    }
    Untested::default()
}

/// Like [`decide_imported`], for models that do not depend on final reads. They need the same evidence as linearizability.
pub(super) fn require_evidence<'v>(
    history: &Interpretation<'_>,
    verdicts: impl Iterator<Item = &'v mut Verdict>,
) -> Untested {
    let mut passes = verdicts.filter(|verdict| **verdict == Verdict::VALID);
    let Some(first) = passes.next() else { return Untested::default() };

    let untested = decide_imported(history, &history.facts(None), Model::LINEARIZABLE, first);
    passes.for_each(|pass| pass.clone_from(first));
    untested
}
