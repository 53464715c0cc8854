//! Measures what the clients experience in one run of a situation. Every situation gets the same figures.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_checker::data::DataType;
use netsplit_runtime::node::REDIS_HOST;

use super::estimate::{Estimate, to_ms};
use super::metrics::freshness::Freshness;
use super::metrics::latency::{RequestKind, after_warm_up};
use super::metrics::region_fault::{data_loss, missed_existing_link};
use super::metrics::stream::{Attempt, Stream};
use super::metrics::{anomaly_age, served_at};
use super::observation::CompletedRun;
use super::requests::kind_of;
use super::scenario::Scenario;
use super::statistics::Ratio;
use crate::pipeline::Trial;
use crate::plan::CLIENTS;

/// The requests that form one stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct StreamId {
    pub(crate) region: usize,
    /// Whether the clients are in an isolated region, or use the minority side of a partition.
    pub(crate) is_cut_off: bool,
    pub(crate) is_read: bool,
}

/// The acknowledged writes that a run lost.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Loss {
    pub(crate) writes: Ratio,
    /// The length of the period from which writes are missing, in milliseconds.
    pub(crate) span: Estimate,
    /// Whether the remaining hosts serve no reads, so that the writes may still exist.
    pub(crate) is_unreadable: bool,
}

/// The figures of one run. They are empty if the run belongs to no situation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Experience {
    pub(crate) streams: BTreeMap<StreamId, Stream>,
    pub(crate) stale_reads: Ratio,
    /// The age of the oldest stale read, in milliseconds.
    pub(crate) stale_age: Option<Estimate>,
    pub(crate) loss: Option<Loss>,
}

impl Experience {
    pub(super) fn new(completed_run: &CompletedRun<'_>, operations: &[Operation<'_>]) -> Experience {
        let CompletedRun { run, trial: Trial { case, .. }, settings, .. } = *completed_run;
        if run.scenario.situation(settings).is_none() {
            return Experience::default();
        }

        let freshness = Freshness::new(completed_run.trial, operations);
        let has_registers = case.workload.data_type() == Some(DataType::Register);
        // The steady reads go to keys that nobody updates.
        let shows_staleness = !run.scenario.is_failure() || run.scenario.looks_for_vanished_writes(settings);
        Experience {
            streams: measure_streams(completed_run, operations),
            stale_reads: if shows_staleness { freshness.stale_reads } else { Ratio::default() },
            stale_age: (has_registers && shows_staleness)
                .then(|| measure_stale_age(completed_run, operations, &freshness)),
            loss: measure_loss(completed_run, operations, &freshness).filter(|loss| loss.writes.all > 0),
        }
    }

    /// Returns the longest pause of the clients that are not cut off.
    pub(crate) fn pause(&self) -> Option<Estimate> {
        let pauses = self.streams.iter().filter(|(id, _)| !id.is_cut_off).map(|(_, stream)| stream.pause);
        pauses.max().map(|pause| Estimate::exact(to_ms(pause)))
    }
}

fn measure_streams(completed_run: &CompletedRun<'_>, operations: &[Operation<'_>]) -> BTreeMap<StreamId, Stream> {
    let CompletedRun { run, trial, settings, clients, .. } = *completed_run;
    let is_measurable = match run.scenario {
        Scenario::Blackout => false,
        // The clients of a real program's second workload have no region.
        Scenario::Partition { .. } if settings.traffic.is_some() && clients.0.is_empty() => false,
        Scenario::Partition { .. } => completed_run.shows_partition_sides(),
        Scenario::RandomFaults { .. } => settings.traffic.is_none(),
        _ => run.short_fault.is_none(),
    };
    if !is_measurable {
        return BTreeMap::new();
    }

    let has_long_fault = !run.scenario.hosts().is_empty();
    let outages = if has_long_fault { Vec::new() } else { node_outages(completed_run) };
    let main_phase = Duration::from_millis(trial.case.start_ms)..Duration::from_millis(trial.case.length_ms);

    let mut connections = BTreeSet::new();
    let mut attempts: BTreeMap<StreamId, Vec<Attempt>> = BTreeMap::new();
    for request in operations {
        let sent_at = request.invocation.time;
        let node = request.invocation.node.as_deref().unwrap_or_default();
        let opens_connection = connections.insert((request.process(), node));
        let kind = kind_of(&trial.case, request);
        if !main_phase.contains(&sent_at) || matches!(kind, RequestKind::Click | RequestKind::Claim) {
            continue;
        }

        // A load balancer would have chosen another node.
        let is_down = |node: &str| outages.iter().any(|(host, period)| host == node && period.contains(&sent_at));
        if is_down(node) && !completed_run.placement.nodes.iter().all(|(node, _)| is_down(node)) {
            continue;
        }

        let region = clients.of(request.process()).unwrap_or_default();
        let is_read = kind == RequestKind::Read;
        let id = StreamId { region, is_cut_off: is_cut_off(completed_run, region, node), is_read };
        let served_at = served_at(request).filter(|_| !(is_read && missed_existing_link(request, &trial.case.setup)));
        attempts.entry(id).or_default().push(Attempt { sent_at, served_at, opens_connection });
    }

    let measure = |attempts: &[Attempt]| {
        if has_long_fault {
            Stream::in_long_fault(attempts, &completed_run.failure_period())
        } else {
            Stream::in_period(attempts, &period_with_faults(trial))
        }
    };
    attempts.iter().map(|(id, attempts)| (*id, measure(attempts))).collect()
}

fn is_cut_off(CompletedRun { run, placement, .. }: &CompletedRun<'_>, client_region: usize, node: &str) -> bool {
    let Scenario::Partition { minority } = &run.scenario else { return false };
    if placement.sites().len() > 1 {
        placement.region_of(&minority[0]) == Some(client_region)
    } else {
        minority.iter().any(|host| host == node)
    }
}

/// Returns the time from the first fault to the end of the last, or the measured part of a run without any.
fn period_with_faults(Trial { case, results, .. }: &Trial) -> Range<Duration> {
    let windows_ms = results.effects.iter().map(|effect| effect.window_ms);
    match windows_ms.reduce(|a, b| (a.0.min(b.0), a.1.max(b.1))) {
        Some((start_ms, end_ms)) => Duration::from_millis(start_ms)..Duration::from_millis(end_ms),
        None => after_warm_up(case),
    }
}

/// Returns the periods in which a health check knows that a node is stopped or unreachable.
fn node_outages(CompletedRun { trial, placement, .. }: &CompletedRun<'_>) -> Vec<(String, Range<Duration>)> {
    let Trial { case, recording, .. } = trial;
    let mut outages = Vec::new();
    for step in &case.schedule {
        let hosts = recording.impacts.get(&step.id).map_or(&[][..], |impact| &impact.hosts);
        let is_affected = |node: &&String| {
            let is_stopped = step.fault.stops_processes() && hosts.contains(node);
            is_stopped || step.fault.blocks(hosts, CLIENTS, node) || step.fault.blocks(hosts, node, CLIENTS)
        };

        for (start_ms, end_ms) in recording.resolve_step(step).active_intervals(case.length_ms) {
            let noticed_at = Duration::from_millis(start_ms) + placement.regions.failover_delay;
            let nodes = placement.nodes.iter().map(|(node, _)| node).filter(is_affected);
            outages.extend(nodes.map(|node| (node.clone(), noticed_at..Duration::from_millis(end_ms))));
        }
    }
    outages
}

fn measure_stale_age(
    completed_run: &CompletedRun<'_>,
    operations: &[Operation<'_>],
    freshness: &Freshness,
) -> Estimate {
    let CompletedRun { run, trial, settings, .. } = *completed_run;
    let age = anomaly_age::oldest_stale_read(operations, freshness);

    // Only later reads that are fresh show where the staleness ends. The standard mix reads each link only briefly.
    let observable_age = match (run.scenario.hosts(), settings.traffic) {
        ([], _) => anomaly_age::observable_age(operations, Duration::from_millis(trial.case.settled_ms())),
        (_, Some(_)) => run.fault_length(settings),
        (_, None) => Duration::ZERO,
    };
    if age > observable_age / 2 { Estimate::more_than(to_ms(age)) } else { Estimate::exact(to_ms(age)) }
}

fn measure_loss(completed_run: &CompletedRun<'_>, operations: &[Operation<'_>], freshness: &Freshness) -> Option<Loss> {
    let CompletedRun { run, settings, .. } = *completed_run;
    if run.scenario.is_failure() {
        return run.scenario.looks_for_vanished_writes(settings).then(|| vanished_writes(completed_run, operations));
    }

    let is_partition = matches!(run.scenario, Scenario::Partition { .. });
    let last_quarter = completed_run.failure_period().end.saturating_sub(run.fault_length(settings) / 4);
    let times = anomaly_age::loss_times(operations, freshness);
    let mut span = anomaly_age::loss_span(&times, settings.request_interval(), is_partition.then_some(last_quarter));

    // Such a loss is as long as the warm-up, and a longer warm-up could have lost more.
    let has_warm_up = !matches!(run.scenario, Scenario::RandomFaults { .. });
    let start = Duration::from_millis(completed_run.trial.case.start_ms);
    if has_warm_up && anomaly_age::loses_first_write(operations, freshness, start) {
        span = Estimate::more_than(span.at_least);
    }
    Some(Loss { writes: freshness.lost_writes, span, is_unreadable: false })
}

fn vanished_writes(completed_run: &CompletedRun<'_>, operations: &[Operation<'_>]) -> Loss {
    let case = &completed_run.trial.case;
    let mut loss = data_loss(operations, &completed_run.failure_period(), &case.setup);

    // A cache can still return a link, but the only durable copy is gone.
    if case.system.redis.is_some() && completed_run.run.scenario.hosts().iter().any(|host| host == REDIS_HOST) {
        loss.gone.hits = loss.gone.all;
        loss.is_unreadable = true;
    }
    Loss { writes: loss.gone, span: loss.recovery_point(), is_unreadable: loss.is_unreadable }
}
