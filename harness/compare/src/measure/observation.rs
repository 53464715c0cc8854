//! Applies the metrics to one run, so that its recording can be dropped.

use std::borrow::Cow;
use std::ops::Range;
use std::time::Duration;

use netsplit_checker::{History, Kind, Operation};
use netsplit_core::judge::assessment::{AnomalyKind, Assessment, CrossChecks};
use netsplit_nemesis::idle_periods::IDLE_PERIODS;
use netsplit_workloads::retarget::RETARGET;

use super::anomaly::{self, Anomaly};
use super::claim::CheckedClaim;
use super::client_view::{ClientRegions, RegionFault, as_seen_by_clients};
use super::experience::Experience;
use super::metrics::availability::{self, Availability};
use super::metrics::freshness::Freshness;
use super::metrics::latency::{self, Latencies, RequestKind};
use super::metrics::pause::Pause;
use super::metrics::region_fault::missed_existing_link;
use super::metrics::{is_write, served_at};
use super::probe_results::ProbeResults;
use super::regions::Placement;
use super::requests;
use super::scenario::{Run, Scenario};
use super::settings::Settings;
use super::statistics::Ratio;
use super::traffic::has_registers;
use crate::judge::Overall;
use crate::pipeline::Trial;

/// The measurements of one run. A metric that the scenario does not measure is empty.
#[derive(Clone)]
pub struct Observation {
    pub(crate) run: Run,
    pub(crate) timeline: Timeline,
    pub(crate) verdict: Option<Overall>,
    pub(crate) inconclusive_reason: Option<String>,
    pub(crate) claim: Option<CheckedClaim>,
    /// The stale reads and the lost writes.
    pub freshness: Freshness,
    pub(crate) duplicate_aliases: Ratio,
    /// The error of the first claim of an alias that failed before any fault.
    pub(crate) claim_error: Option<String>,
    pub(crate) availability: Availability,
    pub(crate) read_availability: Availability,
    pub(crate) write_availability: Availability,
    pub(crate) pause: Option<Pause>,
    pub(crate) latencies: Latencies,
    pub(crate) anomalies: Vec<Anomaly>,
    /// The anomalies of a probe. They add to no count, but the table names them.
    pub(crate) probed_anomalies: Vec<Anomaly>,
    pub(crate) probes: ProbeResults,
    pub(crate) experience: Experience,
    pub(crate) cross_checks: CrossChecks,
    /// The region of each client, if the comparison has regions.
    pub(crate) clients: ClientRegions,
}

/// A run that has been simulated, and its surroundings.
#[derive(Clone, Copy)]
pub(super) struct CompletedRun<'a> {
    pub(super) run: &'a Run,
    pub(super) trial: &'a Trial,
    pub(super) placement: &'a Placement,
    pub(super) settings: &'a Settings,
    pub(super) clients: &'a ClientRegions,
}

impl<'a> CompletedRun<'a> {
    /// Returns the history as the clients saw it.
    pub(super) fn history(&self) -> Cow<'a, History> {
        let Trial { case, recording, .. } = self.trial;
        if self.settings.regions.is_none() || self.clients.0.is_empty() {
            return Cow::Borrowed(&recording.history);
        }
        let scenario = &self.run.scenario;
        let faulty_region = match scenario {
            Scenario::Partition { minority: hosts } | Scenario::RegionLoss { hosts } => {
                self.placement.region_of(&hosts[0])
            }
            _ => None,
        };
        let is_loss = matches!(scenario, Scenario::RegionLoss { .. });
        let fault = faulty_region.map(|region| RegionFault { region, period: self.fault_period(), is_loss });
        Cow::Owned(as_seen_by_clients(&recording.history, case, self.placement, self.clients, fault.as_ref()))
    }

    /// Returns whether the run measures the availability on each side of a partition. Simulated clients reach every
    /// region, so a client that discovers its node would never notice that this node is in an isolated region.
    pub(super) fn shows_partition_sides(&self) -> bool {
        let discovers_nodes = self.trial.case.cluster.as_ref().is_some_and(|cluster| cluster.discover.is_some());
        let has_regions = self.placement.sites().len() > 1;
        matches!(self.run.scenario, Scenario::Partition { .. }) && !(discovers_nodes && has_regions)
    }

    /// Returns the measured part of a failure. The hosts of a lost region stay down for the reads that follow it.
    pub(super) fn failure_period(&self) -> Range<Duration> {
        let start = self.fault_period().start;
        start..start + self.run.fault_length(self.settings)
    }

    fn measure_pause(&self, operations: &[Operation<'_>]) -> Option<Pause> {
        let failure = self.failure_period();
        match self.run.scenario {
            Scenario::WriteOutage { .. } => return Pause::of_random_writes(operations, &failure),
            Scenario::HostFailure { .. } | Scenario::DoubleFailure { .. } | Scenario::RegionLoss { .. } => {}
            _ => return None,
        }
        let requests_of = |region| {
            let is_selected = |request: &&Operation<'_>| {
                (request.f() == "read" || is_write(request)) && self.clients.of(request.process()) == Some(region)
            };
            operations.iter().filter(is_selected).copied().collect()
        };
        let regions: Vec<_> = self.placement.regions.with_clients().into_iter().map(requests_of).collect();
        let is_useless =
            |request: &Operation<'_>| request.f() == "read" && missed_existing_link(request, &self.trial.case.setup);
        let pause = Pause::of_steady_requests(&regions, &failure, self.settings.request_interval(), &is_useless)?;
        Some(pause.for_read_share(self.settings.traffic.unwrap_or_default().reads))
    }

    /// Returns the planned period of the first fault.
    pub(super) fn fault_period(&self) -> Range<Duration> {
        let period_ms = self.trial.case.schedule.first().map_or(0..0, |step| step.at_ms..step.at_ms + step.lasts_ms);
        Duration::from_millis(period_ms.start)..Duration::from_millis(period_ms.end)
    }
}

/// The phases, faults and requests of a run.
#[derive(Clone)]
pub(crate) struct Timeline {
    pub(crate) main_phase: Range<Duration>,
    pub(crate) final_reads_from: Duration,
    /// The period and the description of each fault.
    pub(crate) faults: Vec<(Range<Duration>, String)>,
    /// Whether the run has a fault, a slow disk or idle periods. A nemesis can generate none in a short run.
    pub(crate) is_disturbed: bool,
    /// The requests of the main phase. They are kept only for the first seed and the failovers, which the charts show.
    pub(crate) requests: Vec<Request>,
}

/// A completed request.
#[derive(Clone, Copy)]
pub(crate) struct Request {
    pub(crate) sent_at: Duration,
    pub(crate) latency: Duration,
    pub(crate) outcome: Kind,
    pub(crate) is_read: bool,
    /// Whether the request is a stale read or a lost write.
    pub(crate) is_anomaly: bool,
    /// The position of the completion in the history.
    position: usize,
}

impl Observation {
    pub(super) fn new(completed_run: &CompletedRun<'_>, history: &History) -> Observation {
        let CompletedRun { run, trial, settings, clients, .. } = *completed_run;
        let results = &trial.results;
        let operations = history.operations().unwrap_or_default();
        let is_charted = run.has_first_seed || run.short_fault.is_some();
        let timeline = Timeline::new(trial, if is_charted { &operations } else { &[] });
        let clients = if settings.regions.is_some() { clients.clone() } else { ClientRegions::default() };
        let mut observation = Observation::empty(run.clone(), timeline, clients);
        observation.probed_anomalies = find_probed_anomalies(run, trial, history);

        // These scenarios have no verdict.
        if run.scenario.is_failure() || run.scenario == Scenario::SkewedOverwrites {
            observation.pause = completed_run.measure_pause(&operations);
            observation.probes = ProbeResults::new(completed_run, &operations);
            observation.experience = Experience::new(completed_run, &operations);
            return observation;
        }

        observation.verdict = Some(results.overall);
        observation.cross_checks = CrossChecks::of_verdicts(&trial.case, &trial.recording, results);
        observation.inconclusive_reason = results.vacuous.clone().filter(|_| results.overall == Overall::Vacuous);

        let mut assessment = assess(trial, history);

        // If the test setup is wrong, for example because no write was ever read back, the history proves nothing.
        if results.was_checked() {
            observation.claim = Some(CheckedClaim::new(trial, &assessment));
            observation.apply_metrics(completed_run, &operations);
        }

        assessment.anomalies.retain(|anomaly| observation.measured(anomaly.kind).hits > 0);
        observation.anomalies = anomaly::find_all(run, trial, &assessment);
        observation.timeline.mark_anomalies(&observation.freshness);
        if run.scenario.is_uncounted() {
            observation.freshness = Freshness::default();
        }
        observation
    }

    fn measured(&self, kind: AnomalyKind) -> Ratio {
        match kind {
            AnomalyKind::LostWrite => self.freshness.lost_writes,
            AnomalyKind::StaleRead => self.freshness.stale_reads,
            AnomalyKind::DoubleClaim => self.duplicate_aliases,
        }
    }

    /// Discards the metrics and the findings of a run with a verdict, because the test setup is wrong.
    pub(super) fn into_inconclusive(self) -> Observation {
        if self.verdict.is_none() {
            return self;
        }
        Observation {
            verdict: Some(Overall::Vacuous),
            inconclusive_reason: self.inconclusive_reason,
            ..Observation::empty(self.run, self.timeline, self.clients)
        }
    }

    /// Returns an observation with a timeline and no metrics.
    fn empty(run: Run, timeline: Timeline, clients: ClientRegions) -> Observation {
        Observation {
            run,
            timeline,
            verdict: None,
            inconclusive_reason: None,
            claim: None,
            freshness: Freshness::default(),
            duplicate_aliases: Ratio::default(),
            claim_error: None,
            availability: Availability::default(),
            read_availability: Availability::default(),
            write_availability: Availability::default(),
            pause: None,
            latencies: Latencies::default(),
            anomalies: Vec::new(),
            probed_anomalies: Vec::new(),
            probes: ProbeResults::default(),
            experience: Experience::default(),
            cross_checks: CrossChecks::default(),
            clients,
        }
    }

    /// Applies the metrics that the run's scenario and workload support.
    fn apply_metrics(&mut self, completed_run: &CompletedRun<'_>, operations: &[Operation<'_>]) {
        let CompletedRun { run, trial, .. } = *completed_run;
        let Trial { case, recording, results } = trial;

        self.probes = ProbeResults::new(completed_run, operations);
        self.experience = Experience::new(completed_run, operations);

        let freshness = Freshness::new(trial, operations);
        let duplicate_aliases = freshness.duplicate_aliases;

        // In a stress run or a probe, the counts only show whether a checker's finding is a lost write.
        let is_attack = matches!(run.scenario, Scenario::Attack { .. });
        let attacks_plain_writes =
            is_attack && (has_registers(&run.workload) || run.workload == requests::SET_WORKLOAD);
        if !run.scenario.is_uncounted() || attacks_plain_writes || results.overall == Overall::Invalid {
            self.freshness = freshness;
        }

        if case.workload.name == RETARGET.name || is_attack && case.workload.name == super::attack::ALIAS_WORKLOAD {
            self.duplicate_aliases = duplicate_aliases;
            self.claim_error = first_claim_error(operations, &self.timeline);
        }

        if completed_run.shows_partition_sides() {
            self.availability = availability::by_side(case, recording, operations);
            self.read_availability = availability_of(trial, operations, RequestKind::Read);
            self.write_availability = availability_of(trial, operations, RequestKind::Write);
        }

        if matches!(run.scenario, Scenario::NoFaults | Scenario::RandomFaults { .. }) {
            self.latencies = latency::measure(case, operations);
        }
    }
}

fn assess(Trial { case, recording, results }: &Trial, history: &History) -> Assessment {
    Assessment::of_anomalies(case, recording, results, history)
}

/// Returns the anomaly that a probe looks for, if it occurred.
fn find_probed_anomalies(run: &Run, trial: &Trial, history: &History) -> Vec<Anomaly> {
    let name = match run.scenario {
        Scenario::SkewedOverwrites => anomaly::LOST_WRITE,
        Scenario::Staleness | Scenario::OwnWrites { .. } | Scenario::Convergence { .. } => anomaly::STALE_READ,
        _ => return Vec::new(),
    };

    let mut anomalies = anomaly::find_all(run, trial, &assess(trial, history));
    anomalies.retain(|anomaly| anomaly.name == name && anomaly.key.is_some());
    anomalies
}

fn first_claim_error(operations: &[Operation<'_>], timeline: &Timeline) -> Option<String> {
    let first_fault_at = timeline.faults.iter().map(|(period, _)| period.start).min().unwrap_or(Duration::MAX);
    let claims = operations.iter().filter(|operation| operation.f() == "claim").filter_map(|claim| claim.completion);
    claims.filter(|claim| claim.time < first_fault_at).find_map(|claim| claim.error.as_deref().map(str::to_owned))
}

/// Measures the availability of one kind of request on each side of a partition.
fn availability_of(trial: &Trial, operations: &[Operation<'_>], kind: RequestKind) -> Availability {
    let mut requests = operations.to_vec();
    requests.retain(|request| requests::kind_of(&trial.case, request) == kind);
    // A refusal, such as "there is no such link", needs only a read.
    requests.retain(|request| request.completion.is_none_or(|end| end.value.as_refused().is_none()));

    availability::by_side(&trial.case, &trial.recording, &requests)
}

impl Timeline {
    fn new(Trial { case, results, .. }: &Trial, operations: &[Operation<'_>]) -> Timeline {
        let to_period = |(start_ms, end_ms)| Duration::from_millis(start_ms)..Duration::from_millis(end_ms);
        let main_phase = to_period((case.start_ms, case.length_ms));
        let to_request = |operation: &Operation<'_>| {
            let sent_at = operation.invocation.time;
            let completion = operation.completion?;
            let outcome = if served_at(operation).is_some() { Kind::Ok } else { completion.kind };
            Some(Request {
                sent_at,
                latency: completion.time.saturating_sub(sent_at),
                outcome,
                is_read: operation.f() == "read",
                is_anomaly: false,
                position: operation.completed_at?,
            })
        };
        Timeline {
            final_reads_from: Duration::from_millis(case.settled_ms()),
            faults: results.effects.iter().map(|effect| (to_period(effect.window_ms), effect.fault.clone())).collect(),
            is_disturbed: !case.families_in_plan().is_empty() || case.nemesis.contains(IDLE_PERIODS.name),
            requests: operations
                .iter()
                .filter_map(to_request)
                .filter(|request| main_phase.contains(&request.sent_at))
                .collect(),
            main_phase,
        }
    }

    fn mark_anomalies(&mut self, freshness: &Freshness) {
        for request in &mut self.requests {
            request.is_anomaly = freshness.positions.contains(&request.position);
        }
    }
}
