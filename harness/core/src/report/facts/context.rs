//! The data that a report is generated from, including the run's operations by index.

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use netsplit_checker::{Evidence, Operation, Outcome};
use netsplit_nemesis::Step;
use netsplit_runtime::annotations::failures::Failure;
use netsplit_runtime::annotations::storage::StorageLog;
use netsplit_runtime::annotations::{Annotations, ProtocolEvent};
use netsplit_runtime::catalog::DeliberateBug;
use netsplit_runtime::causes::Parents;

use super::account::lineage::Lineage;
use super::account::operations::written_value;
use super::account::{Account, Miss};
use super::plan_command::{CommandMatch, command_line};
use crate::judge::Results;
use crate::judge::assessment::{AnomalyClass, Assessment, Basis};
use crate::judge::attribution::Attribution;
use crate::judge::claims::is_trade_off;
use crate::judge::signature::RECOVERY_CHECKER;
use crate::plan::case::Case;
use crate::plan::logins::Logins;
use crate::recording::Recording;
use crate::report::{BrokenRule, Frequency};
use crate::trial::Trial;

/// The most planned operations in a run that a report repeats. A shrunk run has fewer.
const MAX_SMALL_RUN_OPERATIONS: usize = 60;

/// The data about a run that all sections of a report share.
pub struct ReportContext<'a> {
    /// The plan of the run, with its system and workload.
    pub case: &'a Case,
    /// The history, network traffic and logs of the run.
    pub recording: &'a Recording,
    /// The verdicts and statistics of the run.
    pub results: &'a Results,
    /// The command that replays the run.
    pub(crate) replay_command: &'a str,
    /// The capsule of the run, if the `netsplit` program can open it.
    pub(crate) playground_capsule: Option<&'a Path>,
    /// How often the anomaly occurs across seeds, if known.
    pub frequency: Option<Frequency<'a>>,
    /// The directory to which the report is written, if it is written to a file.
    pub(crate) directory: Option<&'a Path>,
    trial: &'a Trial,
    /// The operations in invocation order. Empty if the history's invocations and completions cannot be paired.
    pub operations: Vec<Operation<'a>>,
    /// The time at which the run ended.
    pub end: Duration,
    pub(crate) logins: Logins,
    /// The change that removes the violation, if the experiments of a [`Report`](crate::report::Report) found one.
    pub(crate) attribution: Option<&'a Attribution>,
    account: OnceCell<Option<Account<'a>>>,
    lineage: OnceCell<Lineage<'a>>,
    command_match: OnceCell<CommandMatch>,
}

impl<'a> ReportContext<'a> {
    /// Collects the recorded facts of `trial`.
    pub fn of_trial(trial: &'a Trial) -> ReportContext<'a> {
        let history = &trial.recording.history;
        // If the history cannot be paired, the verdict reports that error and the report shows no operations.
        let operations = history.operations().unwrap_or_default();
        let last_event_time = history.events().map(|event| event.time).max().unwrap_or_default();
        ReportContext {
            case: &trial.case,
            recording: &trial.recording,
            results: &trial.results,
            replay_command: "",
            playground_capsule: None,
            frequency: None,
            directory: None,
            trial,
            operations,
            end: last_event_time.max(trial.results.simulated),
            logins: Logins::from_plan(&trial.case),
            attribution: None,
            account: OnceCell::new(),
            lineage: OnceCell::new(),
            command_match: OnceCell::new(),
        }
    }

    /// Returns the scope of the verdict.
    pub(crate) fn assessment(&self) -> &Assessment {
        self.trial.assessment()
    }

    /// Returns whether the design had to pass the check that the report is about.
    pub(crate) fn basis(&self) -> Basis {
        let first_checker =
            self.results.verdicts.first().filter(|_| !self.has_violation()).map(|result| &*result.checker);
        let checker = self.counterexample().map(|(checker, _)| checker).or(first_checker);
        self.assessment().basis(checker.unwrap_or(RECOVERY_CHECKER))
    }

    /// Returns the class of the violation, if the run has one.
    pub(crate) fn class(&self) -> Option<AnomalyClass> {
        self.has_violation().then(|| self.assessment().class(self.basis()))
    }

    /// Returns whether the run kept the system's own guarantee, and violates only the stronger model that was chosen.
    pub(crate) fn exceeds_guarantee(&self) -> bool {
        self.case.has_stricter_model()
            && self.counterexample().is_some()
            && !self.is_outside_guarantees()
            && self.assessment().allows_all_violations()
    }

    /// Returns the recorded facts that led to the counterexample, if the nodes reported their state.
    pub fn account(&self) -> Option<&Account<'a>> {
        self.account.get_or_init(|| Account::new(self)).as_ref()
    }

    /// Returns the messages of the run with their parents.
    pub(crate) fn lineage(&self) -> &Lineage<'a> {
        match self.account() {
            Some(account) => &account.lineage,
            None => self.lineage.get_or_init(|| Lineage::new(self, BTreeSet::new())),
        }
    }

    /// Returns how a write was missed, if `evidence` is the counterexample and has an account of that.
    pub(crate) fn miss(&self, evidence: &Evidence) -> Option<&Miss> {
        self.counterexample().filter(|(_, first)| *first == evidence)?;
        self.account()?.miss.as_ref()
    }

    /// Returns the command that runs this plan, or similar plans, on `system` with `seeds`.
    pub(crate) fn command(&self, system: &str, seeds: &str) -> Option<(CommandMatch, String)> {
        let command = command_line(self.case, system, seeds)?;
        Some((*self.command_match.get_or_init(|| CommandMatch::of(self.case)), command))
    }

    /// Returns the first operation that wrote a value.
    pub(crate) fn writer_of(&self, value: &str) -> Option<&Operation<'a>> {
        self.operations.iter().find(|write| written_value(write).is_some_and(|own| own == value))
    }

    /// Returns the marked code that an experiment has confirmed as the cause.
    pub(crate) fn deliberate_bug(&self) -> Option<&'static DeliberateBug> {
        self.attribution?.code()
    }

    /// Returns whether the marked code is a bug, and not a trade-off.
    pub(crate) fn is_caused_by_bug(&self) -> bool {
        self.deliberate_bug().is_some_and(|bug| !is_trade_off(bug.system))
    }

    /// Returns whether the run is small enough for experiments. A larger run has many violations with different causes.
    pub(crate) fn is_small(&self) -> bool {
        self.case.scripts.iter().map(Vec::len).sum::<usize>() <= MAX_SMALL_RUN_OPERATIONS
    }

    /// Returns the index of the anomalous operation.
    pub(crate) fn culprit(&self) -> Option<u64> {
        self.counterexample()?.1.culprit
    }

    /// Returns the operation whose invocation has this history index, if an index is given.
    pub fn operation(&self, index: impl Into<Option<u64>>) -> Option<&Operation<'a>> {
        let position = self.operations.binary_search_by_key(&index.into()?, Operation::index).ok()?;
        Some(&self.operations[position])
    }

    /// Returns the operations with these indexes.
    pub fn operations_at(&self, indexes: &[u64]) -> impl Iterator<Item = &Operation<'a>> {
        indexes.iter().filter_map(|&index| self.operation(index))
    }

    /// Returns the step of the fault schedule that has this ID.
    pub fn fault_step(&self, id: u32) -> Option<&'a Step> {
        self.case.schedule.iter().find(|step| step.id == id)
    }

    /// Returns the annotations that the nodes and the simulation recorded.
    pub(crate) fn annotations(&self) -> &'a Annotations {
        &self.recording.annotations
    }

    /// Returns what the nodes reported about their stored data.
    pub(crate) fn storage(&self) -> &'a StorageLog {
        &self.annotations().storage
    }

    /// Returns the end of the anomalous operation, or else the end of the run.
    pub(crate) fn culprit_end_time(&self) -> Duration {
        self.operation(self.culprit()).map_or(self.end, |culprit| self.end_time(culprit))
    }

    /// Returns the latest time at which `operation` can take effect. This is the end of the run if the operation never
    /// completed or has an unknown outcome.
    pub fn end_time(&self, operation: &Operation<'_>) -> Duration {
        match operation.completion() {
            Some(event) if operation.outcome() != Outcome::Info => event.time,
            _ => self.end,
        }
    }

    /// Returns the acknowledged write that the anomalous operation of `evidence` failed to observe.
    pub(crate) fn missed_write(&self, evidence: &Evidence) -> Option<&Operation<'a>> {
        let other_indices = evidence.operations.iter().filter(|index| Some(**index) != evidence.culprit);
        other_indices.filter_map(|&index| self.operation(index)).find(|write| !write.argument().is_nil())
    }

    /// Returns the recorded reason for an error in the history, and the part of the error that it explains.
    pub fn failure(&self, error: &str) -> Option<&'a Failure> {
        self.annotations().failures.get(error)
    }

    /// Returns the parents of the state with this index in the recording.
    pub(crate) fn parents_of_state(&self, index: usize) -> Parents {
        self.annotations().causes.states.get(index).copied().unwrap_or_default()
    }

    /// Returns the protocol steps that the nodes reported, each with its parents.
    pub(crate) fn protocol_steps(&self) -> impl Iterator<Item = (&'a ProtocolEvent, Parents)> + use<'a> {
        let annotations = self.annotations();
        let parents = |index: usize| annotations.causes.steps.get(index).copied().unwrap_or_default();
        annotations.protocol_events.iter().enumerate().map(move |(index, event)| (event, parents(index)))
    }

    /// Returns the fault families for which the report states the system's guarantee.
    ///
    /// If a run fails with fewer families than were planned and the same claim applies, only the families that are
    /// present are returned. The absent families cannot excuse the failure.
    pub fn fault_families(&self) -> Vec<&'a str> {
        let present_families = self.case.families_in_plan();
        let claim = self.case.system.claim_under(&present_families);
        let is_same_claim = claim.is_none_or(|claim| std::ptr::eq(claim, self.case.applicable_claim()));
        if self.has_violation() && is_same_claim { present_families } else { self.case.families() }
    }

    /// Returns whether the operator was still waiting for a node at the end of the run.
    pub(crate) fn has_stuck_operation(&self) -> bool {
        self.results.stuck.iter().any(|stuck| !stuck.cause.is_final_read())
    }

    /// Returns whether the system makes no guarantee under the run's fault families.
    pub fn is_outside_guarantees(&self) -> bool {
        !self.assessment().uncovered_faults.is_empty()
    }

    /// Returns whether the run has a safety or liveness violation.
    pub fn has_violation(&self) -> bool {
        self.results.overall.is_failure()
    }

    /// Returns the rule or the assertion that the report is about, if it is about one.
    pub(crate) fn broken_rule(&self) -> Option<Box<dyn BrokenRule + '_>> {
        self.case.deployment.broken_rule(self, self.counterexample()?.1)
    }

    /// Returns the time by which all faults are healed.
    pub fn heal_time(&self) -> Duration {
        self.case.main_phase().end
    }

    /// Returns the counterexample that the report describes in full, with the name of the checker that found it.
    pub fn counterexample(&self) -> Option<(&'a str, &'a Evidence)> {
        self.results.evidence().next()
    }
}
