//! Names the figures that a study can require and that a baseline compares.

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

/// The part of the deployment that a figure describes.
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

/// The runs to add or repeat when a figure needs more evidence. A figure selects the runs that it counts by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Source {
    /// The runs without faults.
    Workload,
    /// The same runs, and those in which every read is a redirect.
    Redirects,
    /// The probe of new and deleted links without faults.
    NewLinks,
    /// The same probe, for a figure that is a worst case.
    Takedowns,
    /// The staleness probe.
    Staleness,
    /// The probe in which clients read their own writes.
    OwnWrites,
    /// The probe after a partition.
    Convergence,
    /// The long partitions.
    Partitions,
    /// The runs with faults in which anomalies are counted.
    Faults,
    /// The loss of each region, at full length.
    RegionLosses,
    /// The failures of single hosts that paused the service.
    HostFailovers,
    /// The failures of whole regions that paused the service or lost writes.
    RegionFailovers,
    /// The runs of the situation at this position of `ComparisonSettings::all_situations`.
    Situation(usize),
    /// The same runs, for a figure that is a worst case.
    WorstOfSituation(usize),
}

impl Source {
    pub(crate) fn is_worst_case(self) -> bool {
        matches!(
            self,
            Source::HostFailovers
                | Source::RegionFailovers
                | Source::Convergence
                | Source::Takedowns
                | Source::WorstOfSituation(_)
        )
    }
}

/// One measured figure.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Figure {
    /// The name in a study and in `metrics.csv`.
    pub(crate) key: &'static str,
    pub(crate) unit: Unit,
    pub(crate) scope: Scope,
    pub(crate) source: Source,
}

const fn figure(key: &'static str, unit: Unit, scope: Scope, source: Source) -> Figure {
    Figure { key, unit, scope, source }
}

const fn latency(key: &'static str) -> Figure {
    figure(key, Unit::Time, Scope::Clients, Source::Workload)
}

const fn anomalies(key: &'static str) -> Figure {
    figure(key, Unit::Anomalies, Scope::System, Source::Faults)
}

const fn availability(key: &'static str, scope: Scope, source: Source) -> Figure {
    figure(key, Unit::Availability, scope, source)
}

pub(crate) const READ_P50: Figure = latency("read_p50");
pub(crate) const READ_P99: Figure = latency("read_p99");
pub(crate) const REDIRECT_P50: Figure = Figure { source: Source::Redirects, ..latency("redirect_p50") };
pub(crate) const REDIRECT_P99: Figure = Figure { source: Source::Redirects, ..latency("redirect_p99") };
pub(crate) const WRITE_P50: Figure = latency("write_p50");
pub(crate) const WRITE_P99: Figure = latency("write_p99");
pub(crate) const MEAN_LATENCY: Figure = latency("mean_latency");

pub(crate) const STALE_READS: Figure = figure("stale_reads", Unit::Share, Scope::System, Source::Workload);
pub(crate) const FRESH_AFTER: Figure = figure("fresh_after", Unit::Time, Scope::System, Source::Staleness);
pub(crate) const MISSED_OWN_WRITES: Figure = figure("missed_own_writes", Unit::Share, Scope::System, Source::OwnWrites);
pub(crate) const CONVERGENCE: Figure = figure("convergence", Unit::Time, Scope::System, Source::Convergence);
pub(crate) const MISSED_NEW_LINKS: Figure = figure("missed_new_links", Unit::Share, Scope::System, Source::NewLinks);
pub(crate) const TAKEDOWN: Figure = figure("takedown", Unit::Time, Scope::System, Source::Takedowns);
pub(crate) const CACHE_HITS: Figure = availability("cache_hits", Scope::System, Source::Workload);

pub(crate) const LOST_WRITES: Figure = anomalies("lost_writes");
pub(crate) const DUPLICATE_ALIASES: Figure = anomalies("duplicate_aliases");
pub(crate) const FAILED_RUNS: Figure = anomalies("failed_runs");

pub(crate) const MAJORITY: Figure = availability("majority_availability", Scope::System, Source::Partitions);
pub(crate) const MINORITY: Figure = availability("minority_availability", Scope::System, Source::Partitions);
pub(crate) const DOWNTIME: Figure = figure("downtime", Unit::Time, Scope::System, Source::HostFailovers);

pub(crate) const ISOLATED_READS: Figure = availability("isolated_reads", Scope::Region, Source::Partitions);
pub(crate) const ISOLATED_WRITES: Figure = availability("isolated_writes", Scope::Region, Source::Partitions);
pub(crate) const READS_ELSEWHERE: Figure = availability("reads_elsewhere", Scope::Region, Source::Partitions);
pub(crate) const WRITES_ELSEWHERE: Figure = availability("writes_elsewhere", Scope::Region, Source::Partitions);
pub(crate) const READS_AFTER_LOSS: Figure = availability("reads_after_loss", Scope::Region, Source::RegionLosses);
pub(crate) const WRITES_AFTER_LOSS: Figure = availability("writes_after_loss", Scope::Region, Source::RegionLosses);
pub(crate) const RTO: Figure = figure("rto", Unit::Time, Scope::Region, Source::RegionFailovers);
pub(crate) const RPO: Figure = figure("rpo", Unit::Time, Scope::Region, Source::RegionFailovers);

pub(crate) const MESSAGES: Figure = figure("messages", Unit::PerRequest, Scope::System, Source::Workload);
pub(crate) const CROSS_REGION_BYTES: Figure =
    figure("cross_region_bytes", Unit::PerRequest, Scope::BetweenRegions, Source::Workload);

pub(crate) const READS_SERVED: Figure = availability("reads_served", Scope::Clients, Source::Faults);
pub(crate) const WRITES_SERVED: Figure = availability("writes_served", Scope::Clients, Source::Faults);
pub(crate) const STALE_AGE: Figure = figure("stale_age", Unit::Time, Scope::System, Source::Faults);
pub(crate) const CATCH_UP: Figure = figure("catch_up", Unit::Time, Scope::System, Source::Faults);

/// The figures of a situation. Only an operation has [`CATCH_UP`], and the figures about links need a probe
/// in the situation.
pub(crate) const SITUATION_FIGURES: &[Figure] = &[
    READS_SERVED,
    WRITES_SERVED,
    READ_P50,
    READ_P99,
    WRITE_P50,
    WRITE_P99,
    DOWNTIME,
    STALE_READS,
    STALE_AGE,
    LOST_WRITES,
    RPO,
    CATCH_UP,
    MISSED_NEW_LINKS,
    TAKEDOWN,
];

/// The figures that a requirement can name without a situation.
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
    MAJORITY,
    MINORITY,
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
    REDIRECT_P50,
    REDIRECT_P99,
    MISSED_NEW_LINKS,
    TAKEDOWN,
    CACHE_HITS,
];
