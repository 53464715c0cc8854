//! Decides whether a history violates a model, keeps it, or is no evidence either way.
//!
//! A checker accepts every history without a violation, including an empty one. **A model is kept only if the history
//! could have violated it.** The first row that applies decides:
//!
//! | # | The history | The model is | Exit code |
//! |--:|---|---|--:|
//! | 1 | has a violation | violated | 1 |
//! | 2 | exceeds the limits of the checker | undecided | 2 |
//! | 3 | has nothing for its checker to compare, such as a write whose loss could be seen | without evidence | 2 |
//! | 4 | has no successful write, or is a run with [too few successes](super::availability) | without evidence | 2 |
//! | 5 | is from a workload that cannot confirm the chosen model | without evidence | 2 |
//! | 6 | has no read that ended after a write to its key began | without evidence | 2 |
//! | 7 | has no final read of a written key, or final reads that end in disagreement, and the model needs them | without evidence | 2 |
//! | 8 | has faults, but tests none of them | without evidence | 2 |
//! | 9 | has one of the gaps in [`Untested`] | kept, with a warning | 0 |
//! | 10 | is any other history | kept | 0 |
//!
//! A fault is *tested* if a write began before it ended, and a read succeeded after it ended. Row 8 also accepts a read during
//! the fault. A fault that kills nodes needs more: the read must follow the restart, and the write must begin before the
//! fault or be acknowledged during it. Without a [data type](netsplit_checker::data), any request counts as a write, and any
//! response as a read. A run's setup counts too, so a simulated system gets its first write at about 0 s, unless long
//! timeouts delay its start. The load on a real program begins after its `startup_timeout`, which defaults to 3 s.
//!
//! [`precedence`](super::precedence) adds the findings that are not about a model, such as a failure to recover. A run also
//! needs a fault that had an effect, and a response from a node that was restarted.
//!
//! The [contract](super::contract) records whether the design guarantees the model, does not, or excludes a fault of the run.
//! That changes the wording of the verdict, but not the exit code. The contract also chooses the model:
//!
//! | Command | The run is invalid if |
//! |---|---|
//! | No `--model` | it violates the design's own model, or loses a write for no [declared reason](super::durability). |
//! | `--model durable` | it loses any write. |
//! | Another `--model` | it violates that model. |
//!
//! For example, this history is checked for durability:
//!
//! ```text
//! write x=1, write y=2, crash, restart, final read x=1, final read of y times out
//! ```
//!
//! The final read could have missed `x=1`, so rows 1 to 7 do not apply. The crash has a write before it and a read
//! after it, so it is tested. Row 9 applies: durability is kept, and a warning names the untested key. If the read
//! of `x` had timed out too, row 3 would apply.

#[cfg(test)]
mod tests;

use netsplit_checker::facts::{Facts, FaultEvidence, FaultProgress, ReadEvidence, UNREAD_WRITES};
use netsplit_checker::{Verdict, divergence};
use netsplit_nemesis::family::Family;
use netsplit_runtime::system::Level;
use serde::{Deserialize, Serialize};

use super::contract::{Basis, Contract};
use crate::model::Model;

/// The result for one model.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Decision {
    /// Whether the model held.
    pub outcome: Outcome,
    /// Whether the design had to keep the model.
    pub basis: Basis,
}

/// Whether a model held.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The checker found a violation.
    Violated,
    /// The checker gave up.
    Undecided,
    /// The history could not have violated the model, for this reason.
    WithoutEvidence(String),
    /// The history could have violated the model, and did not.
    Kept(Untested),
}

/// The gaps in the evidence of a pass.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Untested {
    /// The written keys that have no final read.
    pub keys: u64,
    /// The faults that ended before the load had an effect.
    pub early_faults: u64,
    /// The faults that no later read tested.
    pub late_faults: u64,
    /// The nodes that responded to no request after a fault.
    pub silent_nodes: u64,
    /// The histories in which no read began after a write had completed.
    pub concurrent_histories: u64,
}

/// Decides `model`, given the `verdict` of its checker. `shortfall` is the reason for row 4, if that row applies.
pub fn decide(
    contract: &Contract,
    facts: &Facts<'_>,
    shortfall: Option<&str>,
    model: Model,
    verdict: &Verdict,
) -> Decision {
    let outcome = match verdict {
        Verdict::Invalid(_) => Outcome::Violated,
        Verdict::Unknown(_) => Outcome::Undecided,
        Verdict::Valid { vacuous } => {
            let unconfirmable = contract.unconfirmable.as_deref().filter(|_| model == contract.model);
            match vacuous.as_deref().or(shortfall).or(unconfirmable).or_else(|| find_missing_evidence(facts, model)) {
                Some(reason) => Outcome::WithoutEvidence(reason.to_owned()),
                None => Outcome::Kept(Untested::new(facts, model)),
            }
        }
    };
    Decision { outcome, basis: contract.basis_of(model) }
}

/// Applies rows 6 to 8.
fn find_missing_evidence(facts: &Facts<'_>, model: Model) -> Option<&'static str> {
    let evidence = facts.evidence();
    if evidence.reads == Some(ReadEvidence::BeforeWrites) {
        return Some(UNREAD_WRITES);
    }

    let expects_final_reads = needs_final_reads(model) && facts.schema.final_from.is_some() && evidence.reads.is_some();
    if expects_final_reads && facts.losses().checked + facts.losses().hidden == 0 {
        return Some("no written key has a final read");
    }
    if expects_final_reads && model != Model::Durable && divergence::ends_in_disagreement(facts) {
        return Some("the last reads of a key differ between nodes, which a write with an unknown outcome may explain");
    }

    match evidence.faults.iter().map(progress).max()? {
        FaultProgress::BeforeLoad => Some("every fault ended before the load had an effect"),
        FaultProgress::Unanswered => Some("no response after a fault could have shown a violation"),
        FaultProgress::AnsweredDuring | FaultProgress::AnsweredAfter => None,
    }
}

/// Applies the stricter rules for a fault that kills nodes.
fn progress(fault: &FaultEvidence<'_>) -> FaultProgress {
    match fault.progress {
        progress if !Family::kills_nodes(fault.name) && fault.name != "kill" => progress,
        _ if !fault.has_data_to_lose => FaultProgress::BeforeLoad,
        FaultProgress::AnsweredDuring => FaultProgress::Unanswered,
        progress => progress,
    }
}

fn needs_final_reads(model: Model) -> bool {
    matches!(model, Model::Durable | Model::Consistency(Level::Eventual | Level::Timeline))
}

impl Untested {
    /// Applies row 9.
    fn new(facts: &Facts<'_>, model: Model) -> Untested {
        let evidence = facts.evidence();
        let count = |wanted| evidence.faults.iter().filter(|fault| progress(fault) == wanted).count() as u64;

        Untested {
            keys: if needs_final_reads(model) { facts.losses().unread_keys } else { evidence.unread_sets as u64 },
            early_faults: count(FaultProgress::BeforeLoad),
            late_faults: count(FaultProgress::Unanswered) + count(FaultProgress::AnsweredDuring),
            silent_nodes: evidence.silent_nodes as u64,
            concurrent_histories: u64::from(evidence.reads == Some(ReadEvidence::DuringWrite)),
        }
    }

    /// Returns whether the pass tested everything.
    pub fn is_empty(&self) -> bool {
        *self == Untested::default()
    }

    /// Adds the gaps of another run.
    pub(super) fn add(&mut self, other: &Untested) {
        add_fields!(self, other: keys, early_faults, late_faults, silent_nodes, concurrent_histories);
    }
}
