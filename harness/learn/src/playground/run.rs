//! Simulates one design, and lists the anomalies that a comparison would count or a checker reports.

use std::collections::BTreeSet;

use netsplit_checker::data::DataType;
use netsplit_checker::{Operation, Value};
use netsplit_compare::experiment::example::put_evidence_first;
use netsplit_compare::metrics::anomaly::{self, Anomaly, DUPLICATE_ALIAS, LOST_WRITE, STALE_READ};
use netsplit_compare::metrics::claim::tests_safety;
use netsplit_core::judge::assessment::{Assessment, Basis};
use netsplit_core::simulate::run_unless_canceled;
use netsplit_runtime::system::Level;

use super::scenario::PageState;
use super::step::{Action, WAIT_MS};
use super::{BadRequest, Playground, Result, plan};
use crate::judge::{Run, check_run};
use crate::lessons::playback::to_millis;
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::report::Report;
use crate::report::context::ReportContext;
use crate::rerun_command::Launcher;

/// The least time between two steps. It lets the messages of a request arrive at the other nodes.
const PAUSE_MS: u64 = 50;

/// The name of an allowed anomaly that no metric counts, such as an update that is rejected although its link exists.
pub(super) const NOT_LINEARIZABLE: &str = "not-linearizable";

pub(super) struct DesignRun {
    pub(super) trial: Trial,
    pub(super) assessment: Assessment,
    /// One entry for each key of an anomaly.
    pub(super) anomalies: Vec<Anomaly>,
}

impl DesignRun {
    pub(super) fn all(playground: &Playground, scenario: &PageState) -> Result<Vec<DesignRun>> {
        plan::cases(playground, scenario)?.into_iter().map(|case| DesignRun::new(playground, case)).collect()
    }

    pub(super) fn new(playground: &Playground, case: Case) -> Result<DesignRun> {
        let recording = run_unless_canceled(&case, &playground.cancel_flag).map_err(BadRequest::new)?;
        let recording = recording.ok_or_else(|| BadRequest::new("The request was canceled."))?;
        let results = check_run(&case, &recording);
        let trial = Trial::new(case, recording, results);

        let run = Run::new(&trial.case, &trial.recording);
        let assessment = run.assess_anomalies(&trial.results);

        // A comparison needs only one example of each anomaly, but a student must see every link that has it.
        let mut anomalies: Vec<Anomaly> = Vec::new();
        for group in &assessment.anomalies {
            let anomaly = Anomaly::counted(&trial, &assessment, group);
            anomalies.extend(group.operations.keys().map(|key| anomaly.clone().with_key(key.clone())));
        }
        for anomaly in anomaly::find_all(&trial, &assessment) {
            // A checker's finding is already listed under the name of the anomaly that caused it.
            if anomaly.key.is_none() && anomalies.iter().all(|listed| listed.signature != anomaly.signature) {
                anomalies.push(anomaly);
            }
        }
        for key in non_linearizable_keys(&trial, &run.facts.operations) {
            if anomalies.iter().all(|listed| listed.key.as_ref().is_some_and(|listed_key| *listed_key != key)) {
                anomalies.push(Anomaly::new(NOT_LINEARIZABLE, &assessment, Basis::NotGuaranteed).with_key(key));
            }
        }
        Ok(DesignRun { trial, assessment, anomalies })
    }

    /// Returns the first anomaly of each name, with its position in [`DesignRun::anomalies`].
    pub(super) fn distinct_anomalies(&self) -> impl Iterator<Item = (usize, &Anomaly)> {
        let mut names = BTreeSet::new();
        self.anomalies.iter().enumerate().filter(move |(_, anomaly)| names.insert(&anomaly.name))
    }

    /// Returns the time at which every design has completed every step, so that the next step can follow.
    pub(super) fn now_ms(scenario: &PageState, runs: &[DesignRun]) -> u64 {
        let Some(last_step) = scenario.steps.last() else { return scenario.start_ms() };
        let operations = runs.iter().flat_map(|run| {
            let mut operations = run.operations();
            operations.retain(|operation| !run.is_final(operation));
            operations
        });
        let responses = operations.filter_map(|operation| Some(to_millis(operation.completion()?.time)));
        let step_end_ms = last_step.at_ms + if last_step.action == Action::Wait { WAIT_MS - PAUSE_MS } else { 0 };
        (responses.fold(step_end_ms, u64::max) + PAUSE_MS).next_multiple_of(10)
    }

    pub(super) fn operations(&self) -> Vec<Operation<'_>> {
        self.trial.recording.history.operations().unwrap_or_default()
    }

    /// Returns whether an operation is one of the reads that netsplit adds after the steps.
    pub(super) fn is_final(&self, operation: &Operation<'_>) -> bool {
        to_millis(operation.invocation().time) >= self.trial.case.length_ms
    }

    /// Returns the run with the evidence for `anomaly` first. The design's own checkers accept an allowed anomaly, so a
    /// stricter checker provides its evidence.
    fn with_evidence(&self, anomaly: &Anomaly) -> Trial {
        let mut trial = self.trial.clone();
        if let Some(model) = anomaly.revealing_model() {
            trial.case = trial.case.with_model(model);
            trial.results = check_run(&trial.case, &trial.recording);
        }
        put_evidence_first(&mut trial, anomaly);
        trial
    }

    /// Returns the checker's summary of a finding that has no name of its own in a comparison.
    pub(super) fn summary(&self, anomaly: &Anomaly) -> String {
        Report::new(&self.with_evidence(anomaly)).heading()
    }

    /// Returns the Cause entry of the anomaly's report.
    pub(super) fn cause(&self, anomaly: &Anomaly) -> Option<String> {
        let trial = self.with_evidence(anomaly);
        Report::new(&own_stale_read(&trial, anomaly).unwrap_or(trial)).cause()
    }

    /// Returns whether an anomaly has happened by a time. A write is lost once no host can bring it back.
    pub(super) fn has_happened(&self, anomaly: &Anomaly, now_ms: u64) -> bool {
        let trial = self.with_evidence(anomaly);
        match anomaly.name.as_str() {
            STALE_READ => own_stale_read(&trial, anomaly).is_some(),
            LOST_WRITE => {
                let context = ReportContext::of_trial(&trial);
                context
                    .account()
                    .and_then(|account| account.miss.as_ref()?.loss.as_ref())
                    .is_none_or(|loss| to_millis(loss.at) <= now_ms)
            }
            _ => true,
        }
    }

    /// Returns the history indexes of the operations that show `anomaly`.
    pub(super) fn evidence(&self, anomaly: &Anomaly) -> BTreeSet<u64> {
        let operations = self.operations();
        let on_key = operations.iter().filter(|operation| Some(operation.key()) == anomaly.key.as_ref());
        let groups = self.assessment.anomalies.iter().filter(|group| anomaly::name_of(group.kind) == anomaly.name);
        let offenders = groups.filter_map(|group| group.operations.get(anomaly.key.as_ref()?)).flatten().copied();
        if anomaly.name == DUPLICATE_ALIAS {
            return offenders.collect();
        }
        let trial = self.with_evidence(anomaly);
        let key = anomaly.key.as_ref().map(Value::to_string);
        let first_evidence =
            trial.results.evidence().next().filter(|(_, evidence)| key.is_none_or(|key| key == evidence.key));
        let mut indexes: BTreeSet<u64> =
            first_evidence.iter().flat_map(|(_, evidence)| evidence.operations.iter().copied()).collect();
        // One read is enough for a checker, but every read with the same result after the same writes is as wrong.
        let in_evidence = || operations.iter().filter(|operation| indexes.contains(&operation.index()));
        let last_write = in_evidence().filter(|write| write.f() != "read").filter_map(Operation::completed_at).max();
        let wrong_result = in_evidence().rfind(|read| read.f() == "read").map(Operation::outcome);
        let is_wrong = |read: &&Operation<'_>| {
            let repeats_result =
                last_write.is_some_and(|end| end < read.invoked_at()) && Some(read.outcome()) == wrong_result;
            let is_served_read = read.f() == "read" && read.is_ok();
            is_served_read && (repeats_result || anomaly.name == LOST_WRITE && self.is_final(read))
        };
        indexes.extend(on_key.filter(is_wrong).map(Operation::index));
        indexes.extend(offenders);
        indexes
    }

    /// Renders the ordinary report, which starts with the anomaly at this position in [`DesignRun::anomalies`].
    pub(super) fn report(&self, position: Option<usize>) -> String {
        let anomaly = position.and_then(|position| self.anomalies.get(position));
        let trial = anomaly.map_or_else(|| self.trial.clone(), |anomaly| self.with_evidence(anomaly));
        let launcher = Launcher::for_system(trial.case.system.name);
        Report::new(&trial).with_capsule(&launcher, "capsule.json".as_ref()).html()
    }
}

/// Returns the run without its final reads, if one of the student's own reads was stale. A checker may prefer a final
/// read as its evidence.
fn own_stale_read(trial: &Trial, anomaly: &Anomaly) -> Option<Trial> {
    if anomaly.name != STALE_READ {
        return None;
    }
    let key = anomaly.key.as_ref()?.to_string();

    let mut trial = trial.clone();
    trial.recording.history =
        trial.recording.history.events().filter(|event| to_millis(event.time) < trial.case.length_ms).collect();
    trial.results = check_run(&trial.case, &trial.recording);
    put_evidence_first(&mut trial, anomaly);
    let shows_anomaly = trial.results.evidence().next().is_some_and(|(_, evidence)| evidence.key == key);
    shows_anomaly.then_some(trial)
}

/// Returns the links that a linearizability checker rejects, if the design's own checkers are less strict.
fn non_linearizable_keys(trial: &Trial, operations: &[Operation<'_>]) -> BTreeSet<Value> {
    let is_weak = trial.case.checked_level() != Level::Linearizable;
    if !is_weak || trial.case.workload.data_type() != Some(DataType::Register) {
        return BTreeSet::new();
    }

    let case = trial.case.with_model(Level::Linearizable);
    let results = check_run(&case, &trial.recording);
    let findings = results.evidence().filter(|(checker, _)| tests_safety(checker));
    let rejected: BTreeSet<&String> = findings.map(|(_, evidence)| &evidence.key).collect();
    let keys = operations.iter().map(Operation::key);
    keys.filter(|key| rejected.contains(&key.to_string())).cloned().collect()
}
