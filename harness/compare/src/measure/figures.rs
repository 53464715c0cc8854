//! The figures that a study can require and that a baseline compares. Each has one definition here.

use netsplit_runtime::system::Level;

use super::claim::Observed;
use super::estimate::{Estimate, to_ms};
use super::experience::StreamId;
use super::follow_up::Source;
use super::metrics::availability::Availability;
use super::metrics::latency::{Latencies, RequestKind};
use super::metrics::pause::Pause;
use super::observation::Observation;
use super::profile::Profile;
use super::scenario::Scenario;
use super::statistics::{Distribution, Ratio, to_f64};
use crate::judge::Overall;

/// An availability below this percentage is a weakness. A short failover stays above it.
pub(crate) const AVAILABLE_PERCENT: u8 = 90;
pub(crate) const AVAILABLE_SHARE: f64 = AVAILABLE_PERCENT as f64 / 100.0;

/// The most disk syncs that one request waits for in a row: one at a leader, and one at its replicas.
pub(crate) const MAX_SYNCS: f64 = 2.0;

/// The kind of a figure's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unit {
    /// Milliseconds of simulated time.
    Time,
    /// A share of unwanted results.
    Share,
    /// A share of results of which even one is a finding.
    Anomalies,
    /// A share of successful requests. Only for this unit is more better.
    Availability,
    /// A count for each request.
    PerRequest,
}

/// The runs that a figure needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    /// The figure is for the whole system.
    System,
    /// The figure is for the whole system, and also for each region if there are regions.
    Clients,
    /// The figure is for each region. For the whole system, it is that of the worst region.
    Region,
    /// The figure is for the whole system, but only if there are regions.
    BetweenRegions,
}

/// One measured figure.
#[derive(Debug)]
pub struct Figure {
    /// The name in a study and in `metrics.csv`.
    pub(crate) key: &'static str,
    pub(crate) unit: Unit,
    pub(crate) scope: Scope,
    pub(crate) source: Source,
    estimate: fn(&Profile, Option<usize>) -> Option<Estimate>,
}

impl Figure {
    const fn new(
        key: &'static str,
        unit: Unit,
        scope: Scope,
        source: Source,
        estimate: fn(&Profile, Option<usize>) -> Option<Estimate>,
    ) -> Figure {
        Figure { key, unit, scope, source, estimate }
    }

    /// Returns the figure of a region or of the whole system, or `None` if it was not measured.
    pub(crate) fn estimate(&self, profile: &Profile, region: Option<usize>) -> Option<Estimate> {
        let region_count = profile.settings.regions.as_ref().map_or(0, |regions| regions.list.len());
        match (self.scope, region) {
            (Scope::System | Scope::BetweenRegions, Some(_)) => None,
            (Scope::BetweenRegions, None) if region_count == 0 => None,
            (Scope::Region, None) if self.unit == Unit::Availability => {
                (0..region_count).filter_map(|region| (self.estimate)(profile, Some(region))).reduce(Estimate::min)
            }
            // In another run, the lost region could have had the leader.
            (Scope::Region, Some(_)) if self.unit == Unit::Time && profile.compared_system.can_lead_anywhere() => {
                let high = self.estimate(profile, None)?.high;
                (self.estimate)(profile, region).map(|estimate| Estimate { high, ..estimate })
            }
            _ => (self.estimate)(profile, region),
        }
    }
}

pub(crate) const READ_P50: Figure =
    Figure::new("read_p50", Unit::Time, Scope::Clients, Source::Workload, |profile, region| {
        latency(profile, region, RequestKind::Read, 50)
    });
pub(crate) const READ_P99: Figure =
    Figure::new("read_p99", Unit::Time, Scope::Clients, Source::Workload, |profile, region| {
        latency(profile, region, RequestKind::Read, 99)
    });
pub(crate) const WRITE_P50: Figure =
    Figure::new("write_p50", Unit::Time, Scope::Clients, Source::Workload, |profile, region| {
        latency(profile, region, RequestKind::Write, 50)
    });
pub(crate) const WRITE_P99: Figure =
    Figure::new("write_p99", Unit::Time, Scope::Clients, Source::Workload, |profile, region| {
        latency(profile, region, RequestKind::Write, 99)
    });
/// The time that a visitor waits for a redirect, including any count of the click. Only the standard mix has redirects.
pub(crate) const REDIRECT_P50: Figure =
    Figure::new("redirect_p50", Unit::Time, Scope::Clients, Source::Workload, |profile, region| {
        latency(profile, region, RequestKind::Click, 50)
    });
pub(crate) const MEAN_LATENCY: Figure =
    Figure::new("mean_latency", Unit::Time, Scope::Clients, Source::Workload, mean_latency);

pub(crate) const STALE_READS: Figure =
    Figure::new("stale_reads", Unit::Share, Scope::System, Source::Workload, |profile, _| {
        let runs = profile.runs_without_faults().map(|run| run.freshness.stale_reads);
        Estimate::share(runs).map(|estimate| unless_ruled_out(profile, estimate))
    });
pub(crate) const FRESH_AFTER: Figure =
    Figure::new("fresh_after", Unit::Time, Scope::System, Source::Staleness, |profile, _| {
        profile.staleness().fresh_after().map(|estimate| unless_ruled_out(profile, estimate))
    });
pub(crate) const MISSED_OWN_WRITES: Figure =
    Figure::new("missed_own_writes", Unit::Share, Scope::System, Source::OwnWrites, |profile, _| {
        let runs = profile.observations.iter().map(|run| run.probes.missed_own_writes);
        Estimate::share(runs).map(|estimate| unless_ruled_out(profile, estimate))
    });
pub(crate) const CONVERGENCE: Figure =
    Figure::new("convergence", Unit::Time, Scope::System, Source::Convergence, |profile, _| {
        worst_case(profile, |run| run.probes.convergence)
    });

pub(crate) const LOST_WRITES: Figure =
    Figure::new("lost_writes", Unit::Anomalies, Scope::System, Source::Faults, |profile, _| {
        Estimate::share(profile.observations.iter().map(|run| run.freshness.lost_writes))
    });
pub(crate) const DUPLICATE_ALIASES: Figure =
    Figure::new("duplicate_aliases", Unit::Anomalies, Scope::System, Source::Faults, |profile, _| {
        Estimate::share(profile.observations.iter().map(|run| run.duplicate_aliases))
    });
pub(crate) const FAILED_RUNS: Figure =
    Figure::new("failed_runs", Unit::Anomalies, Scope::System, Source::Faults, |profile, _| {
        Estimate::share(std::iter::once(profile.runs_with(&[Overall::Invalid, Overall::Liveness])))
    });

const MAJORITY_AVAILABILITY: Figure =
    Figure::new("majority_availability", Unit::Availability, Scope::System, Source::Partitions, |profile, _| {
        side_availability(profile, |sides| sides.majority)
    });
const MINORITY_AVAILABILITY: Figure =
    Figure::new("minority_availability", Unit::Availability, Scope::System, Source::Partitions, |profile, _| {
        side_availability(profile, |sides| sides.minority)
    });
pub(crate) const DOWNTIME: Figure =
    Figure::new("downtime", Unit::Time, Scope::System, Source::HostFailovers, |profile, _| {
        worst_pause(profile, &profile.worst_pauses(profile.host_failures()))
    });

pub(crate) const ISOLATED_READS: Figure =
    Figure::new("isolated_reads", Unit::Availability, Scope::Region, Source::Partitions, |profile, region| {
        served(profile, region?, Clients::Isolated, RequestKind::Read)
    });
pub(crate) const ISOLATED_WRITES: Figure =
    Figure::new("isolated_writes", Unit::Availability, Scope::Region, Source::Partitions, |profile, region| {
        served(profile, region?, Clients::Isolated, RequestKind::Write)
    });
pub(crate) const READS_ELSEWHERE: Figure =
    Figure::new("reads_elsewhere", Unit::Availability, Scope::Region, Source::Partitions, |profile, region| {
        served(profile, region?, Clients::NotIsolated, RequestKind::Read)
    });
pub(crate) const WRITES_ELSEWHERE: Figure =
    Figure::new("writes_elsewhere", Unit::Availability, Scope::Region, Source::Partitions, |profile, region| {
        served(profile, region?, Clients::NotIsolated, RequestKind::Write)
    });
pub(crate) const READS_AFTER_LOSS: Figure =
    Figure::new("reads_after_loss", Unit::Availability, Scope::Region, Source::RegionLosses, |profile, region| {
        served(profile, region?, Clients::AfterLoss, RequestKind::Read)
    });
pub(crate) const WRITES_AFTER_LOSS: Figure =
    Figure::new("writes_after_loss", Unit::Availability, Scope::Region, Source::RegionLosses, |profile, region| {
        served(profile, region?, Clients::AfterLoss, RequestKind::Write)
    });
pub(crate) const RTO: Figure =
    Figure::new("rto", Unit::Time, Scope::Region, Source::RegionFailovers, |profile, region| {
        worst_pause(profile, &profile.worst_pauses(profile.region_failures(region)))
    });
pub(crate) const RPO: Figure =
    Figure::new("rpo", Unit::Time, Scope::Region, Source::RegionFailovers, |profile, region| {
        worst_case(profile, |run| Some(profile.loss_with_region(run, region)?.span))
    });

pub(crate) const MESSAGES: Figure =
    Figure::new("messages", Unit::PerRequest, Scope::System, Source::Workload, |profile, _| {
        per_request(profile, |run| run.probes.cost.messages)
    });
pub(crate) const CROSS_REGION_BYTES: Figure =
    Figure::new("cross_region_bytes", Unit::PerRequest, Scope::BetweenRegions, Source::Workload, |profile, _| {
        per_request(profile, |run| run.probes.cost.cross_region_bytes)
    });

// These figures exist only in the table of situations.
pub(crate) const READS_SERVED: Figure =
    Figure::new("reads_served", Unit::Availability, Scope::Clients, Source::Faults, |_, _| None);
pub(crate) const WRITES_SERVED: Figure =
    Figure::new("writes_served", Unit::Availability, Scope::Clients, Source::Faults, |_, _| None);
pub(crate) const STALE_AGE: Figure = Figure::new("stale_age", Unit::Time, Scope::System, Source::Faults, |_, _| None);

pub(crate) const FIGURES: &[Figure] = &[
    READ_P50,
    READ_P99,
    WRITE_P50,
    WRITE_P99,
    MEAN_LATENCY,
    STALE_READS,
    FRESH_AFTER,
    MISSED_OWN_WRITES,
    CONVERGENCE,
    LOST_WRITES,
    DUPLICATE_ALIASES,
    FAILED_RUNS,
    MAJORITY_AVAILABILITY,
    MINORITY_AVAILABILITY,
    DOWNTIME,
    ISOLATED_READS,
    ISOLATED_WRITES,
    READS_ELSEWHERE,
    WRITES_ELSEWHERE,
    READS_AFTER_LOSS,
    WRITES_AFTER_LOSS,
    RTO,
    RPO,
    MESSAGES,
    CROSS_REGION_BYTES,
];

fn latencies_by_run(profile: &Profile, region: Option<usize>) -> impl Iterator<Item = &Latencies> {
    let runs = profile.runs_without_faults();
    runs.filter_map(move |run| region.map_or(Some(&run.latencies), |region| run.probes.latencies.get(region)))
}

/// Estimates a percentile of all requests. A failed request takes forever, so that a short timeout cannot improve it.
fn latency(profile: &Profile, region: Option<usize>, kind: RequestKind, percent: usize) -> Option<Estimate> {
    let runs = latencies_by_run(profile, region).map(|latencies| latencies.with_failures(kind));
    Some(allow_for_rounding(profile, Estimate::percentile(&Distribution::from_runs(runs), percent)?))
}

/// Widens a latency by what the rounding of the round trips and of the disk syncs can have added.
fn allow_for_rounding(profile: &Profile, latency: Estimate) -> Estimate {
    latency.with_overestimate(rounding_ms(profile))
}

pub(super) fn rounding_ms(profile: &Profile) -> f64 {
    // One leads to the node, one to the leader, and two to a quorum.
    const MAX_ROUND_TRIPS: f64 = 4.0;
    let settings = &profile.settings;
    let sync_rounding_ms =
        settings.sync_ms().zip(settings.disk_sync).map_or(0.0, |(ms, time)| to_f64(ms) - to_ms(time));
    MAX_ROUND_TRIPS * to_ms(profile.placement.regions.rounding) + MAX_SYNCS * sync_rounding_ms
}

fn mean_latency(profile: &Profile, region: Option<usize>) -> Option<Estimate> {
    let mean_of = |latencies: &Latencies| {
        let times = [RequestKind::Read, RequestKind::Write, RequestKind::Other]
            .map(|kind| latencies.with_failures(kind))
            .concat();
        (!times.is_empty()).then(|| times.iter().copied().map(to_ms).sum::<f64>() / to_f64(times.len() as u64))
    };
    let means: Vec<f64> = latencies_by_run(profile, region).filter_map(mean_of).collect();
    if means.contains(&f64::INFINITY) {
        Some(Estimate::exact(f64::INFINITY))
    } else {
        Estimate::mean(means.into_iter()).map(|estimate| allow_for_rounding(profile, estimate))
    }
}

/// Removes the uncertainty from a count of no stale reads, if the system's unrefuted guarantee rules them out.
fn unless_ruled_out(profile: &Profile, estimate: Estimate) -> Estimate {
    let is_linearizable =
        profile.claim().is_some_and(|claim| claim.level == Level::Linearizable && !claim.is_disclaimed);
    let is_ruled_out = is_linearizable && profile.observed() != Observed::Refuted && !profile.has_deliberate_bug();
    if is_ruled_out && estimate.value <= 0.0 { Estimate::exact(0.0) } else { estimate }
}

fn worst_pause(profile: &Profile, seeds: &[Pause]) -> Option<Estimate> {
    let worst = Estimate::worst_case(&seeds.iter().map(|pause| pause.estimate()).collect::<Vec<_>>())?;

    // A system with unknown timeouts could still fail over after the measured three quarters of its failure.
    let extended_run = profile.observations.iter().find(|observation| observation.run.is_extended);
    Some(match extended_run.filter(|_| worst.value.is_infinite()) {
        Some(observation) => Estimate::more_than(to_ms(observation.run.fault_length(&profile.settings) * 3 / 4)),
        None => worst,
    })
}

pub(super) fn worst_case(profile: &Profile, of_run: impl Fn(&Observation) -> Option<Estimate>) -> Option<Estimate> {
    let seeds = profile.by_seed().filter_map(|runs| runs.into_iter().filter_map(&of_run).reduce(Estimate::max));
    Estimate::worst_case(&seeds.collect::<Vec<_>>())
}

/// Estimates the share of successful requests in each seed's worst run. If no request failed, the figure is exact,
/// because a design either can or cannot serve a side of a long fault.
fn availability(profile: &Profile, of_run: impl Fn(&Observation) -> Option<Ratio>) -> Option<Estimate> {
    let worst_of = |runs: Vec<&Observation>| {
        runs.into_iter()
            .filter_map(&of_run)
            .filter(|ratio| ratio.all > 0)
            .min_by(|a, b| (a.hits * b.all).cmp(&(b.hits * a.all)))
    };
    let estimate = Estimate::share(profile.by_seed().filter_map(worst_of))?;
    Some(if estimate.value >= 1.0 { Estimate::exact(1.0) } else { estimate })
}

/// Estimates the availability on one side of a partition. Reads and updates count by their shares of a study's workload.
fn side_availability(profile: &Profile, side: fn(Availability) -> Ratio) -> Option<Estimate> {
    let estimate = |requests: fn(&Observation) -> Availability| {
        availability(profile, |run| (run.run.workload == profile.workload).then(|| side(requests(run))))
    };
    let Some(traffic) = profile.settings.traffic else { return estimate(|run| run.availability) };

    let reads = estimate(|run| run.read_availability)?;
    let writes = estimate(|run| run.write_availability)?;
    Some(reads.combine(writes, |reads, writes| writes + traffic.reads * (reads - writes)))
}

/// The clients whose requests count while a region has a fault.
#[derive(Clone, Copy)]
enum Clients {
    Isolated,
    NotIsolated,
    AfterLoss,
}

fn served(profile: &Profile, region: usize, clients: Clients, kind: RequestKind) -> Option<Estimate> {
    availability(profile, |run| {
        let is_counted = |id: &StreamId| match (clients, &run.run.scenario) {
            _ if id.is_read != (kind == RequestKind::Read) => false,
            (Clients::Isolated, Scenario::Partition { .. }) => id.region == region,
            (Clients::NotIsolated, Scenario::Partition { .. }) => id.region != region,
            (Clients::AfterLoss, Scenario::RegionLoss { .. }) => true,
            _ => false,
        };
        let counted = run.experience.streams.iter().filter(|(id, _)| is_counted(id));
        (profile.faulty_region(run) == Some(region)).then(|| counted.map(|(_, stream)| stream.served).sum())
    })
}

fn per_request(profile: &Profile, count: fn(&Observation) -> u64) -> Option<Estimate> {
    let runs = profile.runs_without_faults().filter(|run| run.latencies.served.all > 0);
    Estimate::mean(runs.map(|run| to_f64(count(run)) / to_f64(run.latencies.served.all)))
}
