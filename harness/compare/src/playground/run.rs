//! Simulates one design, and lists the anomalies that a comparison would count or a checker reports.

use std::collections::BTreeSet;

use netsplit_checker::Operation;

use super::scenario::Scenario;
use super::step::{Action, WAIT_MS};
use super::{BadRequest, Playground, plan};
use crate::judge::check_run;
use crate::lessons::playback::to_millis;
use crate::measure::anomaly::{self, Anomaly, DUPLICATE_ALIAS, LOST_WRITE};
use crate::measure::example::{put_evidence_first, with_strict_checker};
use crate::measure::metrics::aliases::count_duplicates;
use crate::measure::metrics::freshness::ObjectKind;
use crate::measure::metrics::is_acknowledged;
use crate::measure::observation::measure_freshness;
use crate::measure::scenario::{self, Run};
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::report::Report;

/// The least time between two steps. It lets the messages of a request arrive at the other nodes.
const PAUSE_MS: u64 = 50;

pub(super) struct DesignRun {
    pub(super) trial: Trial,
    pub(super) anomalies: Vec<Anomaly>,
}

impl DesignRun {
    pub(super) fn all(playground: &Playground, scenario: &Scenario) -> Result<Vec<DesignRun>, BadRequest> {
        plan::cases(playground, scenario)?.into_iter().map(DesignRun::new).collect()
    }

    pub(super) fn new(case: Case) -> Result<DesignRun, BadRequest> {
        let trial = Trial::run(case).map_err(BadRequest::new)?;
        let operations = trial.recording.history.operations().unwrap_or_default();
        let scenario = scenario::Scenario::RandomFaults { nemesis: trial.case.nemesis.clone() };
        let run = Run { scenario, workload: trial.case.workload.name.into(), seed: 0, plan_seed: trial.case.seed };
        let freshness = measure_freshness(&trial, &operations);
        let mut anomalies: Vec<Anomaly> = Vec::new();
        for anomaly in anomaly::find_all(&run, &trial, &freshness, &count_duplicates(&operations)) {
            // A checker's finding is already listed under the name of the anomaly that caused it.
            if anomaly.key.is_some() || anomalies.iter().all(|listed| listed.signature != anomaly.signature) {
                anomalies.push(anomaly);
            }
        }
        Ok(DesignRun { trial, anomalies })
    }

    /// Returns the time at which every design has completed every step, so that the next step can follow.
    pub(super) fn now_ms(scenario: &Scenario, runs: &[DesignRun]) -> u64 {
        let Some(last_step) = scenario.steps.last() else { return scenario.start_ms() };
        let operations = runs.iter().flat_map(|run| {
            let mut operations = run.operations();
            operations.retain(|operation| !run.is_final(operation));
            operations
        });
        let responses = operations.filter_map(|operation| Some(to_millis(operation.completion?.time)));
        let step_end_ms = last_step.at_ms + if last_step.action == Action::Wait { WAIT_MS - PAUSE_MS } else { 0 };
        (responses.fold(step_end_ms, u64::max) + PAUSE_MS).next_multiple_of(10)
    }

    pub(super) fn operations(&self) -> Vec<Operation<'_>> {
        self.trial.recording.history.operations().unwrap_or_default()
    }

    /// Returns whether an operation is one of the reads that netsplit adds after the steps.
    pub(super) fn is_final(&self, operation: &Operation<'_>) -> bool {
        to_millis(operation.invocation.time) >= self.trial.case.length_ms
    }

    /// Returns the run with the evidence for `anomaly` first. The design's own checkers accept an allowed anomaly, so a
    /// stricter checker provides its evidence.
    fn with_evidence(&self, anomaly: &Anomaly) -> Trial {
        let mut trial = self.trial.clone();
        if let Some(case) =
            self.strict_object(anomaly).and_then(|kind| with_strict_checker(trial.case.clone(), kind).ok())
        {
            trial.results = check_run(&case, &trial.recording);
            trial.case = case;
        }
        put_evidence_first(&mut trial, anomaly);
        trial
    }

    fn strict_object(&self, anomaly: &Anomaly) -> Option<ObjectKind> {
        ObjectKind::from_workload(self.trial.case.workload.name).filter(|_| anomaly.signature.is_none())
    }

    /// Returns the checker's summary of a finding that has no name of its own in a comparison.
    pub(super) fn summary(&self, anomaly: &Anomaly) -> String {
        let Trial { case, recording, results } = &self.with_evidence(anomaly);
        Report { case, recording, results, replay: "", frequency: None }.heading()
    }

    /// Returns the history indexes of the operations that show `anomaly`.
    pub(super) fn evidence(&self, anomaly: &Anomaly) -> BTreeSet<u64> {
        let operations = self.operations();
        let on_key = operations.iter().filter(|operation| Some(&operation.invocation.key) == anomaly.key.as_ref());
        if anomaly.name == DUPLICATE_ALIAS {
            return on_key
                .filter(|claim| claim.f() == "claim" && is_acknowledged(claim))
                .map(Operation::index)
                .collect();
        }
        let trial = self.with_evidence(anomaly);
        let first_evidence = trial.results.evidence().next();
        let mut indexes: BTreeSet<u64> =
            first_evidence.iter().flat_map(|(_, evidence)| evidence.operations.iter().copied()).collect();
        // One read is enough for a checker, but every read with the same result after the same writes is as wrong.
        let in_evidence = || operations.iter().filter(|operation| indexes.contains(&operation.index()));
        let last_write = in_evidence().filter(|write| write.f() != "read").filter_map(|write| write.completed_at).max();
        let wrong_result = in_evidence().rfind(|read| read.f() == "read").map(Operation::outcome);
        let is_wrong = |read: &&Operation<'_>| {
            let repeats_result =
                last_write.is_some_and(|end| end < read.invoked_at) && Some(read.outcome()) == wrong_result;
            read.f() == "read" && (repeats_result || anomaly.name == LOST_WRITE && self.is_final(read))
        };
        indexes.extend(on_key.filter(is_wrong).map(Operation::index));
        indexes
    }

    /// Renders the ordinary report, which starts with the anomaly at this position in [`DesignRun::anomalies`].
    pub(super) fn report(&self, position: Option<usize>) -> String {
        let anomaly = position.and_then(|position| self.anomalies.get(position));
        let Trial { case, recording, results } =
            &anomaly.map_or_else(|| self.trial.clone(), |anomaly| self.with_evidence(anomaly));
        let report = Report { case, recording, results, replay: "netsplit replay capsule.json", frequency: None };
        match anomaly.and_then(|anomaly| self.strict_object(anomaly)) {
            Some(kind) => {
                let command = format!("netsplit check history.jsonl --model {}", kind.strict_model());
                Report { replay: &command, ..report }.files_for_allowed_anomaly().0
            }
            None => report.html(),
        }
    }
}
