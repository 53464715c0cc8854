//! Applies the metrics to one run, so that its recording can be dropped.

use std::collections::BTreeSet;

use netsplit_checker::facts::Facts;
use netsplit_checker::{History, Operation, Value};
use netsplit_core::judge::assessment::CrossChecks;
use netsplit_core::{exhaustive, judge};
use netsplit_nemesis::skew::SKEW;

use super::anomaly::{self, Anomaly, DUPLICATE_ALIAS, LOST_WRITE, STALE_READ};
use super::claim::CheckedClaim;
use super::cost::{self, Cost};
use super::freshness::Freshness;
use super::loss::{self, Loss};
use super::staleness::{self, AgedRead};
use super::streams::{self, Pause, StreamId, Streams};
use super::timeline::Timeline;
use super::totals::Totals;
use super::{CompletedRun, catch_up, convergence, links, served_at, stale_age};
use crate::inputs::has_registers;
use crate::judge::Overall;
use crate::pipeline::Trial;
use crate::plans::{Clients, Probe, Run, Scenario};
use crate::statistics::{Estimate, Ratio};

/// The measurements of one run.
#[derive(Clone)]
pub(crate) struct Observation {
    pub(crate) run: Run,
    pub(crate) clients: Clients,
    pub(crate) timeline: Timeline,
    pub(crate) verdict: Option<Overall>,
    /// Why the run proves nothing, unless its faults explain that.
    pub(crate) inconclusive_reason: Option<String>,
    pub(crate) claim: Option<CheckedClaim>,
    pub(crate) anomalies: Vec<Anomaly>,
    pub(crate) cross_checks: CrossChecks,
    pub(crate) figures: Figures,
}

/// The figures of one run. A figure that the scenario does not measure is empty.
#[derive(Clone, Default)]
pub(crate) struct Figures {
    pub(crate) streams: Streams,
    pub(crate) totals: Totals,
    pub(crate) pause: Option<Pause>,
    /// The shares of anomalies on the keys of the workload.
    pub(crate) shares: Freshness,
    /// The age of the oldest stale read, in milliseconds.
    pub(crate) stale_age: Option<Estimate>,
    pub(crate) loss: Option<Loss>,
    /// The time that the slowest host of an operation needed to become ready, in milliseconds.
    pub(crate) catch_up: Option<Estimate>,
    pub(crate) cost: Cost,
    pub(crate) aged_reads: Vec<AgedRead>,
    pub(crate) missed_own_writes: Ratio,
    pub(crate) convergence: Option<Estimate>,
    pub(crate) missed_new_links: Ratio,
    /// The longest time for which a deleted link still redirected, in milliseconds.
    pub(crate) takedown: Option<Estimate>,
    /// The lookups in the caches after the warm-up that found a fresh entry.
    pub(crate) cache_hits: Ratio,
}

impl Figures {
    /// Returns whether a figure shows the anomaly with this name. A run needs no verdict for that.
    pub(crate) fn shows(&self, anomaly: &str) -> bool {
        let is_positive = |time: Option<Estimate>| time.is_some_and(|time| time.value > 0.0);
        match anomaly {
            LOST_WRITE => self.loss.is_some_and(|loss| loss.count > 0),
            STALE_READ => {
                [self.stale_age, self.convergence, self.takedown].into_iter().any(is_positive)
                    || self.missed_own_writes.hits + self.missed_new_links.hits > 0
            }
            DUPLICATE_ALIAS => self.shares.duplicate_aliases.hits > 0,
            _ => false,
        }
    }

    /// Counts the successful requests of the selected streams.
    pub(crate) fn served(&self, is_selected: impl Fn(&StreamId) -> bool) -> Ratio {
        self.streams.iter().filter(|(id, _)| is_selected(id)).map(|(_, stream)| stream.served).sum()
    }
}

impl Observation {
    pub(crate) fn new(completed_run: &CompletedRun<'_>, history: &History) -> Observation {
        let CompletedRun { run, trial, clients, .. } = *completed_run;
        let Trial { case, recording, results, .. } = trial;
        let judged_run = judge::Run::as_seen(case, recording, history);
        let facts = &judged_run.facts;
        let freshness = completed_run.freshness(facts);

        let mut observation = Observation {
            run: run.clone(),
            clients: clients.clone(),
            timeline: Timeline::new(completed_run, &facts.operations, &freshness),
            verdict: None,
            inconclusive_reason: None,
            claim: None,
            anomalies: Vec::new(),
            cross_checks: CrossChecks::default(),
            figures: Figures::default(),
        };
        // If the test setup is wrong, for example because no write was ever read back, the history proves nothing.
        if results.was_checked() || !run.scenario.has_verdict() {
            observation.figures = measure(completed_run, facts, &freshness);
        }
        // If a design claims nothing about an operation, only the row of that operation shows the losses.
        if !run.scenario.has_verdict()
            || run.scenario.is_operation() && case.system.claim_under(&case.families()).is_none()
        {
            return observation;
        }

        let assessment = judged_run.assess_anomalies(results);
        observation.anomalies = anomaly::find_all(trial, &assessment);
        if completed_run.reads_click_counts() {
            observation.anomalies.retain(|anomaly| anomaly.name != STALE_READ || anomaly.refutes_claim());
        }

        // The guarantee of such a design already says that it needs its clocks.
        let is_placement = matches!(run.scenario, Scenario::Placement(_));
        if is_placement && run.scenario.nemesis() == SKEW.name && case.has_unclaimed_faults() {
            observation.anomalies.retain(|anomaly| anomaly.key.is_some());
            return observation;
        }

        // An outage is a result, although it leaves the checkers little to check.
        let is_outage = observation.timeline.is_disturbed && results.was_checked();
        observation.inconclusive_reason = match results.overall {
            Overall::Vacuous if !is_outage => results.vacuous.clone(),
            Overall::Unknown => Some("a checker could not decide".to_owned()),
            _ => None,
        };
        observation.verdict = Some(if is_placement { exhaustive::verdict(trial) } else { results.overall });
        observation.claim = results.was_checked().then(|| CheckedClaim::new(trial, &assessment));
        observation.cross_checks = judged_run.cross_check(results);
        observation
    }

    /// Discards the figures and the findings of a run, because the test setup is wrong.
    pub(crate) fn discard(&mut self) {
        self.verdict = self.verdict.and(Some(Overall::Vacuous));
        self.claim = None;
        self.anomalies.clear();
        self.cross_checks = CrossChecks::default();
        self.figures = Figures::default();
    }
}

fn measure(completed_run: &CompletedRun<'_>, facts: &Facts<'_>, freshness: &Freshness) -> Figures {
    let operations = &facts.operations;
    let CompletedRun { run, trial: Trial { case, recording, .. }, placement, .. } = *completed_run;
    let mut figures = Figures::default();
    if let Some(window) = streams::window(completed_run) {
        figures.streams = streams::measure(completed_run, operations, &window);
        figures.pause = Pause::new(completed_run, &figures.streams, &window);
    }

    match &run.scenario {
        Scenario::Situation(..) => {
            figures.totals = Totals::new(case, recording, operations);
            figures.shares = workload_shares(completed_run, facts);
            // A share of aliases does not depend on the rate, so the probes count too.
            figures.shares.duplicate_aliases = freshness.duplicate_aliases;

            figures.stale_age =
                has_registers(case.workload).then(|| stale_age::measure(completed_run, operations, freshness));
            figures.loss = loss::measure(completed_run, operations, freshness);
            figures.catch_up = catch_up::measure(completed_run.trial).filter(|_| run.scenario.is_operation());
            figures.cost = cost::measure(case, &recording.record, placement);

            let period = streams::after_warm_up(case);
            let lookups = recording.annotations.cache_lookups.iter().filter(|(time, _)| period.contains(time));
            figures.cache_hits = lookups.map(|(_, is_hit)| *is_hit).collect();
        }
        Scenario::Probe(Probe::Staleness) => {
            figures.aged_reads = staleness::aged_reads(operations, completed_run.main_phase().end);
        }
        Scenario::Probe(Probe::OwnWrites { .. }) => {
            figures.missed_own_writes = staleness::missed_own_writes(operations, |_, read| freshness.is_anomaly(read));
        }
        Scenario::Placement(_) if completed_run.reads_click_counts() => {}
        // A client of a study would not have gone to another region.
        Scenario::Placement(_) => {
            figures.missed_own_writes = staleness::missed_own_writes(operations, |write, read| {
                freshness.is_anomaly(read) && placement.region_of(write.node()) == placement.region_of(read.node())
            });
        }
        Scenario::Probe(Probe::Convergence { .. }) => {
            figures.convergence =
                convergence::measure(operations, completed_run.fault_period().end, placement.nodes.len());
        }
        Scenario::Probe(Probe::Links { .. }) => {
            // The links of the setup are not new, and a partition ends with the main phase.
            let main_phase = completed_run.main_phase();
            let mut operations = operations.clone();
            operations.retain(|request| served_at(request).is_none_or(|time| main_phase.contains(&time)));
            figures.missed_new_links = links::missed_new_links(&operations);
            figures.takedown = links::takedown(&operations);
        }
        Scenario::Probe(Probe::Redirects) => {}
    }
    figures
}

/// Measures only the keys of the workload, because the share of the probes says nothing about a user's requests. The
/// aliases have a share of their own.
fn workload_shares(completed_run: &CompletedRun<'_>, facts: &Facts<'_>) -> Freshness {
    let main_phase = completed_run.main_phase();
    let requests = facts.operations.iter().filter(|request| main_phase.contains(&request.invocation().time));
    let workload = requests.filter(|request| !completed_run.is_probe(request));
    let keys: BTreeSet<&Value> = workload.map(Operation::key).collect();

    let mut operations = facts.operations.clone();
    operations.retain(|request| keys.contains(request.key()) || completed_run.clients.0.is_empty());
    operations.retain(|request| request.f() != "claim");
    completed_run.freshness(&Facts::new(facts.history, operations, facts.schema.clone()))
}
