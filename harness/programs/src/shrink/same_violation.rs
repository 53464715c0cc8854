//! Prevents shrinking from replacing a broken rule by another way to break the same rule, and a server
//! error by that of another action.
//!
//! A rule such as "some money is stored" is false until the workload has done its part. Removing that work breaks the
//! rule in a correct application too. For such a rule, a smaller run must pass a *control*: its acknowledged operations
//! must satisfy the rule when there is no fault.

use std::collections::BTreeSet;
use std::mem::{Discriminant, discriminant};
use std::sync::OnceLock;

use netsplit_checker::Kind;
use netsplit_core::judge::signature::Signature;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::Plan;
use netsplit_core::plan::case::Case;
use netsplit_core::recording::action_record::{ActionRecord, PlannedAction};
use netsplit_core::shrink::Size;

use crate::diagnosis::checks::find_violation;
use crate::diagnosis::records::checks::{CheckKind, Mismatch};
use crate::diagnosis::server_errors::SERVER_ERROR;

/// The properties of the original violation that a smaller run must keep.
pub(super) struct SameViolation {
    case: Case,
    signature: Signature,
    symptom: Symptom,
    control: Plan,
    /// The requirement costs up to two runs, so it is determined when the first candidate fails.
    requirement: OnceLock<Requirement>,
}

/// The part of a finding that its signature does not show.
#[derive(PartialEq, Eq)]
enum Symptom {
    BrokenRule(Discriminant<Mismatch>),
    /// This action got a server error.
    ServerError(String),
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
    /// Returns `None` if the failure is neither a broken rule nor a server error.
    pub(super) fn new(original: &Trial, signature: &Signature) -> Option<SameViolation> {
        let may_need_work = find_mismatch(original, signature).is_some_and(|(kind, mismatch)| {
            kind == CheckKind::Eventually
                && !matches!(mismatch, Mismatch::Ids { .. } | Mismatch::DeletedIds(_) | Mismatch::Duplicates(_))
        });
        Some(SameViolation {
            symptom: find_symptom(original, signature)?,
            case: original.case.clone(),
            signature: signature.clone(),
            control: control_plan(original),
            requirement: if may_need_work { OnceLock::new() } else { Requirement::None.into() },
        })
    }

    /// Returns whether `candidate`, which has the same signature, fails for the original reason.
    pub(super) fn accepts(&self, candidate: &Trial) -> bool {
        if find_symptom(candidate, &self.signature).as_ref() != Some(&self.symptom) {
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

fn find_symptom(trial: &Trial, signature: &Signature) -> Option<Symptom> {
    if let Some((_, mismatch)) = find_mismatch(trial, signature) {
        return Some(Symptom::BrokenRule(discriminant(mismatch)));
    }
    let culprit = trial.results.evidence_of(signature).filter(|_| signature.anomaly == SERVER_ERROR)?.culprit?;
    let invocation = trial.recording.history.events().find(|event| event.index == culprit)?;
    Some(Symptom::ServerError(invocation.f.to_string()))
}

fn find_mismatch<'t>(trial: &'t Trial, signature: &Signature) -> Option<(CheckKind, &'t Mismatch)> {
    let (record, violation) =
        find_violation(&trial.recording, &signature.checker, trial.results.evidence_of(signature)?)?;
    Some((record.kind, &violation.observation.mismatch))
}

/// Returns the plan of `trial` without its faults, and without the actions that were not acknowledged.
fn control_plan(trial: &Trial) -> Plan {
    let acknowledgments = trial.recording.history.events().filter(|event| event.kind == Kind::Ok);
    let numbers: BTreeSet<u32> =
        acknowledgments.filter_map(ActionRecord::from_event).map(|record| record.number).collect();
    let mut plan =
        Plan { schedule: Vec::new(), finale: Vec::new(), quiet_phase: Vec::new(), ..trial.case.plan.clone() };
    for script in &mut plan.scripts {
        script.retain(|planned| {
            PlannedAction::from_op(&planned.op).is_none_or(|action| numbers.contains(&action.number))
        });
    }
    plan
}
