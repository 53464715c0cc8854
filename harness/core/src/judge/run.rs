//! Holds the facts and the contract of one run, and runs its checkers.

use std::borrow::Cow;

use netsplit_checker::facts::{Facts, HistoryChecks, Schema};
use netsplit_checker::specification::{QuietPhase, is_quiet};
use netsplit_checker::{Cause, History, Verdict, lint};
use netsplit_runtime::system::{LossReason, Offer};
use netsplit_workloads::ConsistencyGuarantee;
use netsplit_workloads::quiet::covers_whole_api;

use super::availability::{MainPhase, find_shortfall};
use super::contract::Contract;
use super::decide::{Decision, Outcome, decide};
use super::precedence::Sources;
use super::sources::CommonSources;
use super::{CheckerResult, durability, surviving_copies};
use crate::model::Model;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::recording::Recording;
use crate::recording::action_record::is_response;
use crate::recording::error_kinds::ErrorKinds;

/// A run that is being checked. Every later step takes its inputs from here.
pub struct Run<'r> {
    /// The case that was executed.
    pub case: &'r Case,
    /// The recorded history, which the checkers receive.
    pub history: &'r History,
    /// The meaning of the errors that the clients saw.
    pub errors: &'r ErrorKinds,
    /// The facts of the history.
    pub facts: Facts<'r>,
    /// The operations of the main phase.
    pub main_phase: MainPhase<'r>,
    pub(crate) contract: Contract,
    /// The reason why too few requests succeeded for a pass.
    pub(super) shortfall: Option<String>,
    /// Whether a lost disk may excuse a lost write, but the recording does not show which disks had the write.
    has_unknown_copies: bool,
}

impl<'r> Run<'r> {
    /// Prepares to check the `recording` of a run of `case`.
    pub fn new(case: &'r Case, recording: &'r Recording) -> Run<'r> {
        Run::as_seen(case, recording, &recording.history)
    }

    /// Like [`Run::new`], but the facts are those of the history as distant clients saw it.
    pub fn as_seen(case: &'r Case, recording: &'r Recording, seen: &'r History) -> Run<'r> {
        let mut run = Run::of_history(case, seen, &recording.annotations.errors);
        if run.contract.loss_reasons.as_ref().is_some_and(|reasons| reasons.contains(&LossReason::LostDisk)) {
            run.contract.surviving_writes = surviving_copies::find(case, recording, &run.facts);
            run.has_unknown_copies = case.may_lose_disks() && recording.annotations.storage.is_incomplete;
        }
        Run { history: &recording.history, ..run }
    }

    /// Like [`Run::new`], for a history without the rest of its recording.
    pub(super) fn of_history(case: &'r Case, history: &'r History, errors: &'r ErrorKinds) -> Run<'r> {
        // `check` reports a history whose events do not pair up.
        let operations = history.operations().unwrap_or_default();
        let facts = Facts::new(history, operations, schema(case, history));
        let main_phase = MainPhase::new(case, &facts.operations);

        let contract = Contract::of(case);
        let mut run =
            Run { case, history, errors, facts, main_phase, contract, shortfall: None, has_unknown_copies: false };
        run.shortfall = find_shortfall(&run);
        run
    }

    /// Returns the guarantee for the workload's checkers: a `chosen` model, or else the system's claim. Durability
    /// needs none of these checkers.
    pub fn guarantee(&self, chosen: Option<Model>) -> Option<ConsistencyGuarantee> {
        let level = chosen.unwrap_or(self.contract.model).level()?;
        let settled_from = self.facts.schema.final_from.unwrap_or(self.history.len() as u64);
        Some(ConsistencyGuarantee { level, settled_from })
    }

    /// Runs the checkers that decide the verdict. If the history is malformed, the only result is the lint error.
    pub(crate) fn check(&self) -> Vec<CheckerResult> {
        match lint::first_irregularity(self.history) {
            Some(finding) => {
                let verdict = Verdict::Unknown(Cause::Undecided(format!("the history is malformed: {finding}")));
                vec![CheckerResult { checker: "lint".into(), verdict }]
            }
            None => self.check_with(&self.checks_of(self.contract.model)),
        }
    }

    /// Runs `checks`, followed by the check for lost writes if the contract calls for it.
    pub(super) fn check_with(&self, checks: &HistoryChecks<'_>) -> Vec<CheckerResult> {
        let mut results = checks.run();
        let excuses = self.contract.excuses_for_losses(self.case.model);
        let Some(excuses) = self.facts.schema.data_type.and(excuses) else { return results };

        // A loss that already violates the design's consistency model must not count as a second bug.
        let is_required = self.contract.model == Model::Durable;
        if is_required || !results.iter().any(|result| result.verdict.is_invalid()) {
            let verdict = if self.has_unknown_copies {
                durability::check_without_copies(&self.facts, excuses)
            } else {
                durability::check(&self.facts, excuses, &self.contract.surviving_writes)
            };
            if is_required || !matches!(verdict, Verdict::Valid { .. }) {
                results.push(CheckerResult { checker: durability::CHECKER_NAME.into(), verdict });
            }
        }
        results
    }

    /// Returns the checkers of `model`: those of the workload, and the one for the quiet phase.
    pub(super) fn checks_of(&self, model: Model) -> HistoryChecks<'r> {
        let Run { case, contract, facts, .. } = self;
        let chosen = if model == contract.model { case.model } else { Some(model) };
        let mut checks = case.deployment.history_checks(self, chosen);

        let has_quiet_phase =
            covers_whole_api(case.workload.name) && facts.operations.iter().any(|operation| is_quiet(operation.f()));
        if has_quiet_phase && model != Model::Durable {
            let has_pings = case.workload.needs.contains(&Offer::Pings);
            checks.checkers.push(Box::new(if has_pings { QuietPhase::Pings } else { QuietPhase::Links }));
        }
        checks
    }

    /// Returns whether a checker passed with evidence. The workload need not be able to confirm the whole model.
    pub fn could_have_failed(&self, verdict: &Verdict) -> bool {
        let contract = Contract { unconfirmable: None, ..self.contract.clone() };
        let decision = decide(&contract, &self.facts, self.shortfall.as_deref(), contract.model, verdict);
        matches!(decision.outcome, Outcome::Kept(_))
    }

    /// Decides `model`, given the `verdict` of one of its checkers.
    pub(super) fn decide(&self, model: Model, verdict: &Verdict) -> Decision {
        decide(&self.contract, &self.facts, self.shortfall.as_deref(), model, verdict)
    }
}

/// The part of a deployment that chooses the checkers and the other sources of findings.
pub trait Judge {
    /// Returns the checkers of the `chosen` model, or else of the system's claim.
    fn history_checks<'h>(&self, run: &Run<'h>, chosen: Option<Model>) -> HistoryChecks<'h> {
        let checkers = run.guarantee(chosen).map(|guarantee| run.case.checkers(guarantee, run.errors));
        HistoryChecks { history: Cow::Borrowed(run.history), checkers: checkers.unwrap_or_default() }
    }

    /// Returns the sources of findings, given those that every run has.
    fn sources<'r>(&self, common: CommonSources<'r>) -> Box<dyn Sources + 'r> {
        Box::new(common)
    }

    /// Returns whether the request timeout applies to the operations of `plan`.
    fn has_request_timeout(&self, _plan: &Plan) -> bool {
        true
    }

    /// Returns whether the checkers need the history to list the hosts of each fault.
    fn needs_fault_hosts(&self, _plan: &Plan) -> bool {
        false
    }

    /// Returns whether the deployment, and not the checked model, sets the isolation level of transactions.
    fn chooses_isolation_level(&self) -> bool {
        false
    }

    /// Returns the guarantees that the documentation of the system denies.
    fn disclaimed_guarantees(&self) -> &'static [&'static str] {
        &[]
    }

    /// Returns a sentence, without its period, if the latencies of `plan` can explain a timeout.
    fn latency_advice(&self, _plan: &Plan) -> Option<String> {
        None
    }
}

/// Returns how to read the `history` of a run of `case`.
fn schema(case: &Case, history: &History) -> Schema {
    let settled_at = case.settled_at();
    let first_final_read = history.events().find(|event| event.time >= settled_at);
    // Shrinking can remove the final reads, and then a late read must not count as final.
    let final_from = (case.has_final_ops()).then(|| first_final_read.map_or(u64::MAX, |event| event.index));

    let is_unread = |node: &String| !case.finale_nodes.contains(node) && !case.dead.contains(node);
    let has_unread_node = case.client_facing_nodes().iter().any(is_unread);
    Schema { has_unread_node, is_response, ..Schema::new(case.workload.data_type(), final_from) }
}

/// Runs the checkers on `history`. If the history is malformed, no checker runs and the only result is the lint error.
pub fn run_checkers(case: &Case, history: &History, error_kinds: &ErrorKinds) -> Vec<CheckerResult> {
    Run::of_history(case, history, error_kinds).check()
}
