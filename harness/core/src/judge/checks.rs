//! Selects the checkers of a run, and runs them on its history.

use std::borrow::Cow;
use std::time::Duration;

use netsplit_checker::finding::Finding;
use netsplit_checker::history::lint;
use netsplit_checker::specification::{self, QuietPhase, is_quiet};
use netsplit_checker::verdict::catch_panic;
use netsplit_checker::{Cause, Checker, History, Verdict};
use netsplit_runtime::system::Offer;
use netsplit_workloads::ConsistencyGuarantee;
use netsplit_workloads::quiet::covers_whole_api;

use super::assessment::contract::Contract;
use super::durability::{self, Durable};
use super::{CheckerResult, Results};
use crate::model::Model;
use crate::plan::case::Case;
use crate::recording::Recording;
use crate::recording::error_kinds::ErrorKinds;

/// What the checkers have found in a history.
pub(crate) struct Checked {
    /// The verdict of each checker.
    pub(crate) verdicts: Vec<CheckerResult>,
    /// The typed form of the evidence in these verdicts.
    pub(crate) findings: Vec<Finding>,
}

/// Runs the checkers on the history of `recording`.
pub(crate) fn check_history(case: &Case, recording: &Recording) -> Checked {
    check(case, &recording.history, &recording.contents.annotations.errors)
}

/// Runs the checkers on `history`. If the history is malformed, no checker runs and the only result is the lint error.
pub fn run_checkers(case: &Case, history: &History, error_kinds: &ErrorKinds) -> Vec<CheckerResult> {
    check(case, history, error_kinds).verdicts
}

/// Runs the checkers that found a violation again, and returns their typed findings. [`Results`] does not store them.
pub fn collect_findings(case: &Case, recording: &Recording, results: &Results) -> Vec<Finding> {
    let errors = &recording.contents.annotations.errors;
    let mut checks = HistoryChecks::complete(case, &Contract::of(case), &recording.history, errors);
    checks.checkers.retain(|checker| results.evidence().any(|(name, _)| name == checker.name()));
    checks.run(case).findings
}

fn check(case: &Case, history: &History, errors: &ErrorKinds) -> Checked {
    if let Some(finding) = lint::lint_native(history).errors.first() {
        let verdict = Verdict::Unknown(Cause::Undecided(format!("the history is malformed: {finding}")));
        return Checked { verdicts: vec![CheckerResult { checker: "lint".into(), verdict }], findings: Vec::new() };
    }

    HistoryChecks::complete(case, &Contract::of(case), history, errors).run(case)
}

/// The checkers of a run, and the history that they receive.
pub struct HistoryChecks<'h> {
    /// The recorded history, unless the deployment excuses some of its operations.
    pub history: Cow<'h, History>,
    /// The checkers, in the order of their results.
    pub checkers: Vec<Box<dyn Checker>>,
}

impl<'h> HistoryChecks<'h> {
    /// Returns the checkers that the workload selects for the run's model.
    pub(crate) fn new(case: &Case, history: &'h History, errors: &ErrorKinds) -> HistoryChecks<'h> {
        let checkers = case.checkers(claimed_guarantee(case, history), errors);
        HistoryChecks { history: Cow::Borrowed(history), checkers }
    }

    /// Returns the checkers of the deployment, followed by those for the quiet phase and for lost writes if the run calls
    /// for them.
    pub(super) fn complete(case: &Case, contract: &Contract, history: &'h History, errors: &ErrorKinds) -> Self {
        let mut checks = case.deployment().history_checks(case, history, errors);
        if covers_whole_api(case.workload.name) && history.events.iter().any(|event| is_quiet(&event.f)) {
            let has_pings = case.workload.needs.contains(&Offer::Pings);
            checks.checkers.push(Box::new(if has_pings { QuietPhase::Pings } else { QuietPhase::Links }));
        }

        let allowed = match case.model() {
            None => contract.loss_reasons.clone().filter(|_| durability::shows_counts(case)),
            Some(Model::Consistency(_)) => None,
            Some(Model::Durable) => {
                checks.checkers.retain(|checker| checker.name() == "availability");
                Some(Vec::new())
            }
        };

        if let Some((data_type, allowed)) = case.workload.data_type().zip(allowed) {
            let settled_from = claimed_guarantee(case, history).settled_from;
            checks.checkers.push(Box::new(Durable { data_type, settled_from, allowed }));
        }
        checks
    }

    pub(super) fn run(&self, case: &Case) -> Checked {
        let mut results: Vec<CheckerResult> = Vec::new();
        let mut findings = Vec::new();
        for checker in &self.checkers {
            let mut own_findings = Vec::new();
            let verdict = catch_panic(|| checker.check_with_findings(&self.history, &mut own_findings));

            // A loss that already violates the design's consistency model must not count as a second bug.
            let is_optional = checker.name() == durability::CHECKER_NAME && case.model().is_none();
            let is_first_violation = verdict.is_invalid() && !results.iter().any(|result| result.verdict.is_invalid());
            if !is_optional || is_first_violation {
                results.push(CheckerResult { checker: checker.name().into(), verdict });
                findings.extend(own_findings);
            }
        }

        // The other checkers skip the quiet phase, so they cannot vouch for a history whose quiet phase is wrong.
        if results.iter().any(|result| result.checker == specification::CHECKER_NAME && result.verdict.is_invalid()) {
            for result in results.iter_mut().filter(|result| result.verdict == Verdict::VALID) {
                result.verdict = Verdict::vacuous("only the operations before the quiet phase are consistent");
            }
        }
        Checked { verdicts: results, findings }
    }
}

/// Returns the guarantee that the history of a run of `case` is checked against.
pub fn claimed_guarantee(case: &Case, history: &History) -> ConsistencyGuarantee {
    let settle_time = Duration::from_millis(case.settled_ms());
    let settled_from = history.events.partition_point(|event| event.time < settle_time) as u64;
    ConsistencyGuarantee { level: case.checked_level(), settled_from }
}
