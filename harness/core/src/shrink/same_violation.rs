//! Prevents shrinking from replacing a broken rule by another way to break the same rule.
//!
//! A rule such as "some money is stored" is false until the workload has done its part. Removing that work breaks the
//! rule in a correct application too. For such a rule, a smaller run must pass a *control*: its acknowledged operations
//! must satisfy the rule when there is no fault.

use std::collections::BTreeSet;
use std::mem::{Discriminant, discriminant};
use std::sync::OnceLock;

use netsplit_checker::Kind;

use super::Size;
use crate::config::application::action_record::{ActionRecord, PlannedAction};
use crate::judge::checks::find_violation;
use crate::judge::signature::Signature;
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::recording::checks::{CheckKind, Mismatch};

/// The properties of the original violation that a smaller run must keep.
pub(super) struct SameViolation {
    case: Case,
    signature: Signature,
    mismatch: Discriminant<Mismatch>,
    control: Plan,
    /// The requirement costs up to two runs, so it is determined when the first candidate fails.
    requirement: OnceLock<Requirement>,
}

#[derive(Clone, Copy)]
enum Requirement {
    /// The rule holds without any work.
    None,
    PassesControl,
    /// The original run fails its own control, so nothing shows how much work the rule needs.
    KeepsOperations,
}

impl SameViolation {
    /// Returns `None` if the failure is not a broken rule.
    pub(super) fn new(original: &Trial, signature: &Signature) -> Option<SameViolation> {
        let (kind, mismatch) = find_mismatch(original, signature)?;
        let shows_work = matches!(mismatch, Mismatch::Ids { .. } | Mismatch::DeletedIds(_) | Mismatch::Duplicates(_));
        Some(SameViolation {
            case: original.case.clone(),
            signature: signature.clone(),
            mismatch: discriminant(mismatch),
            control: control_plan(original),
            requirement: if kind == CheckKind::Eventually && !shows_work {
                OnceLock::new()
            } else {
                Requirement::None.into()
            },
        })
    }

    /// Returns whether `candidate`, which breaks the rule, does so for the original reason.
    pub(super) fn accepts(&self, candidate: &Trial) -> bool {
        if find_mismatch(candidate, &self.signature).is_none_or(|(_, mismatch)| discriminant(mismatch) != self.mismatch)
        {
            return false;
        }
        match self.requirement.get_or_init(|| self.find_requirement()) {
            Requirement::None => true,
            Requirement::PassesControl => !candidate.case.schedule.is_empty() && self.holds_in(control_plan(candidate)),
            Requirement::KeepsOperations => {
                Size::from_plan(&candidate.case).operations == Size::from_plan(&self.case).operations
            }
        }
    }

    fn find_requirement(&self) -> Requirement {
        if self.holds_in(Plan { scripts: vec![Vec::new(); self.control.scripts.len()], ..self.control.clone() }) {
            Requirement::None
        } else if self.holds_in(self.control.clone()) {
            Requirement::PassesControl
        } else {
            Requirement::KeepsOperations
        }
    }

    fn holds_in(&self, plan: Plan) -> bool {
        let trial = self.case.with_plan(plan).ok().and_then(|case| Trial::run(case).ok());
        trial.is_some_and(|trial| !trial.signatures().contains(&self.signature))
    }
}

fn find_mismatch<'t>(trial: &'t Trial, signature: &Signature) -> Option<(CheckKind, &'t Mismatch)> {
    let (record, violation) =
        find_violation(&trial.recording, &signature.checker, trial.results.evidence_of(signature)?)?;
    Some((record.kind, &violation.observation.mismatch))
}

/// Returns the plan of `trial` without its faults, and without the actions that were not acknowledged.
fn control_plan(trial: &Trial) -> Plan {
    let acknowledgments = trial.recording.history.events.iter().filter(|event| event.kind == Kind::Ok);
    let numbers: BTreeSet<u32> =
        acknowledgments.filter_map(ActionRecord::from_event).map(|record| record.number).collect();
    let mut plan = Plan { schedule: Vec::new(), finale: Vec::new(), ..trial.case.plan.clone() };
    for script in &mut plan.scripts {
        script.retain(|planned| {
            PlannedAction::from_op(&planned.op).is_none_or(|action| numbers.contains(&action.number))
        });
    }
    plan
}
