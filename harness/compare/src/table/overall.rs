//! Derives the figures that name no situation from the runs of the situations and from the probes. Studies, baselines and
//! scripts rely on these keys, so each keeps its meaning.

use netsplit_runtime::system::Offer;

use super::figures::{
    CACHE_HITS, CONVERGENCE, CROSS_REGION_BYTES, DOWNTIME, DUPLICATE_ALIASES, FAILED_RUNS, FRESH_AFTER, Figure,
    ISOLATED_READS, ISOLATED_WRITES, LOST_WRITES, MAJORITY, MEAN_LATENCY, MESSAGES, MINORITY, MISSED_OWN_WRITES,
    READS_AFTER_LOSS, READS_ELSEWHERE, REDIRECT_P50, REDIRECT_P99, RPO, RTO, Scope, Unit, WRITES_AFTER_LOSS,
    WRITES_ELSEWHERE,
};
use super::profile::{Profile, by_seed};
use super::situations::{Kinds, Runs, latencies, worst_case};
use crate::inputs::Situation;
use crate::metrics::anomaly::{DUPLICATE_ALIAS, LOST_WRITE};
use crate::metrics::observation::{Figures, Observation};
use crate::metrics::streams::{Pause, RequestKind};
use crate::plans::{Probe, Scenario};
use crate::statistics::{Distribution, Estimate, Ratio, Share, to_f64, to_ms};

/// A success rate that depends on which hosts a fault hits. Each end has one run of every seed, because the leader differs
/// from seed to seed.
#[derive(Clone, Debug, Default)]
pub(crate) struct PlacementRange {
    worst: Vec<Ratio>,
    best: Vec<Ratio>,
}

impl PlacementRange {
    fn new(runs: &Runs<'_>, of_run: impl Fn(&Observation) -> Ratio) -> PlacementRange {
        let whole_seeds = runs.iter().filter(|run| !run.run.is_failover);
        let mut range = PlacementRange::default();
        for mut ratios in by_seed(whole_seeds, |run| Some(of_run(run)).filter(|ratio| ratio.all > 0)) {
            ratios.sort_by(|a, b| (a.hits * b.all).cmp(&(b.hits * a.all)));
            range.worst.extend(ratios.first());
            range.best.extend(ratios.last());
        }
        range
    }

    /// Returns the worst and the best share.
    pub(crate) fn ends(&self) -> [Share; 2] {
        [&self.worst, &self.best].map(|runs| Share::from_runs(runs.iter().copied()))
    }

    /// If no request failed, the figure is exact, because a design either can or cannot serve a side of a long fault.
    fn estimate(&self) -> Option<Estimate> {
        let estimate = Estimate::share(self.worst.iter().copied())?;
        Some(if estimate.value >= 1.0 { Estimate::exact(1.0) } else { estimate })
    }
}

impl Profile {
    /// Returns a figure of a region or of the whole system, or `None` if it was not measured.
    pub(crate) fn estimate(&self, figure: &Figure, region: Option<usize>) -> Option<Estimate> {
        match (figure.scope, region) {
            (Scope::System | Scope::BetweenRegions, Some(_)) => None,
            (Scope::Region | Scope::BetweenRegions, _) if self.placement.regions.list.len() < 2 => None,
            (Scope::Region, None) if figure.unit == Unit::Availability => {
                self.scopes().flatten().filter_map(|region| self.derive(figure, Some(region))).reduce(Estimate::min)
            }
            // In another run, the lost region could have had the leader.
            (Scope::Region, Some(_)) if figure.unit == Unit::Time && self.compared_system.can_lead_anywhere() => {
                let high = self.derive(figure, None)?.high;
                self.derive(figure, region).map(|estimate| Estimate { high, ..estimate })
            }
            _ => self.derive(figure, region),
        }
    }

    fn derive(&self, figure: &Figure, region: Option<usize>) -> Option<Estimate> {
        let in_region = |situation, is_own: Option<bool>, kinds: Kinds| {
            let is_counted = |other: usize| is_own.is_none_or(|is_own| is_own == (Some(other) == region));
            let served = |run: &Observation| run.figures.served(|id| kinds(id.kind) && is_counted(id.region));
            PlacementRange::new(&self.runs_in(situation).hitting(region), served).estimate()
        };
        let probes = || {
            self.observations
                .iter()
                .filter(|run| matches!(&run.run.scenario, Scenario::Probe(_)) && !run.run.scenario.adds_jitter())
        };

        match *figure {
            REDIRECT_P50 => self.redirect_latency(region, 50),
            REDIRECT_P99 => self.redirect_latency(region, 99),
            MEAN_LATENCY => self.mean_latency(region),
            CACHE_HITS => Estimate::share(self.healthy_runs().map(|run| run.figures.cache_hits)),
            MESSAGES => self.per_request(|figures| figures.cost.messages),
            CROSS_REGION_BYTES => self.per_request(|figures| figures.cost.cross_region_bytes),

            FRESH_AFTER => Some(self.unless_ruled_out(self.staleness().fresh_after()?)),
            MISSED_OWN_WRITES => {
                Some(self.unless_ruled_out(Estimate::share(probes().map(|run| run.figures.missed_own_writes))?))
            }
            CONVERGENCE => worst_case(probes(), |run| run.figures.convergence),

            LOST_WRITES => Estimate::share(self.shares(LOST_WRITE)),
            DUPLICATE_ALIASES => Estimate::share(self.shares(DUPLICATE_ALIAS)),
            FAILED_RUNS => Estimate::share(std::iter::once(self.failed_runs())),

            MAJORITY => self.side_estimate(true),
            MINORITY => self.side_estimate(false),
            ISOLATED_READS => in_region(Situation::Partition, Some(true), RequestKind::is_read),
            ISOLATED_WRITES => in_region(Situation::Partition, Some(true), RequestKind::is_write),
            READS_ELSEWHERE => in_region(Situation::Partition, Some(false), RequestKind::is_read),
            WRITES_ELSEWHERE => in_region(Situation::Partition, Some(false), RequestKind::is_write),
            READS_AFTER_LOSS => in_region(Situation::RegionLoss, None, RequestKind::is_read),
            WRITES_AFTER_LOSS => in_region(Situation::RegionLoss, None, RequestKind::is_write),

            DOWNTIME => self.runs_in(Situation::NodeLoss).pause(),
            RTO => self.runs_in(Situation::RegionLoss).hitting(region).pause(),
            RPO => self.runs_in(Situation::RegionLoss).estimate(figure, region),
            _ => self.runs_in(Situation::Healthy).estimate(figure, region),
        }
    }

    /// Without click counters, and with `[links]`, a redirect is the same request as a plain read.
    fn redirect_latency(&self, region: Option<usize>, percent: u8) -> Option<Estimate> {
        let mut runs = self.runs_in(Situation::Healthy);
        if !self.compared_system.system.offers.contains(&Offer::Count) {
            return runs.latency(RequestKind::is_read, region, percent);
        }
        runs.list.extend(self.observations.iter().filter(|run| run.run.scenario == Scenario::Probe(Probe::Redirects)));
        runs.latency(|kind| kind == RequestKind::Click, region, percent)
    }

    fn mean_latency(&self, region: Option<usize>) -> Option<Estimate> {
        let mean_of = |run: &Observation| {
            let times = latencies(run, |kind| kind.is_read() || kind.is_write(), region, true);
            (!times.is_empty()).then(|| times.iter().copied().map(to_ms).sum::<f64>() / to_f64(times.len() as u64))
        };
        let means: Vec<f64> = self.healthy_runs().filter_map(mean_of).collect();
        if means.contains(&f64::INFINITY) {
            return Some(Estimate::exact(f64::INFINITY));
        }
        Some(Estimate::mean(means.into_iter())?.with_overestimate(self.rounding_ms()))
    }

    fn per_request(&self, count: fn(&Figures) -> u64) -> Option<Estimate> {
        let runs = self.healthy_runs().map(|run| (count(&run.figures), run.figures.served(|_| true).all));
        Estimate::mean(
            runs.filter(|(_, requests)| *requests > 0).map(|(count, requests)| to_f64(count) / to_f64(requests)),
        )
    }

    /// Returns the successful requests at the nodes that could reach a majority in a partition, or at the other nodes.
    pub(crate) fn side(&self, is_majority: bool, kinds: Kinds) -> PlacementRange {
        PlacementRange::new(&self.runs_in(Situation::Partition), |Observation { run, figures, .. }| {
            let has_majority =
                |is_cut_off| 2 * self.placement.count_side(run.scenario.hosts(), is_cut_off) > self.nodes;
            figures.served(|id| kinds(id.kind) && has_majority(id.is_cut_off) == is_majority)
        })
    }

    /// Returns the successful requests on one side of each seed's worst partition.
    pub fn served_on_side(&self, is_majority: bool) -> Ratio {
        let [worst, _] = self.side(is_majority, |_| true).ends();
        worst.total
    }

    /// Reads and updates count by their shares of a study's workload.
    fn side_estimate(&self, is_majority: bool) -> Option<Estimate> {
        let estimate = |kinds| self.side(is_majority, kinds).estimate();
        let Some(traffic) = self.settings.traffic else { return estimate(|_| true) };

        let reads = estimate(RequestKind::is_read)?;
        Some(reads.combine(estimate(RequestKind::is_write)?, |reads, writes| writes + traffic.reads * (reads - writes)))
    }

    /// Returns the successful updates while one host is down, including the failover.
    pub(crate) fn writes_during_failure(&self) -> PlacementRange {
        PlacementRange::new(&self.runs_in(Situation::NodeLoss), |run| {
            let writes = run.figures.streams.iter().filter(|(id, _)| id.kind.is_write());
            writes.map(|(_, stream)| stream.served_from_start).sum()
        })
    }

    /// Returns the worst pause of each seed after a host failure, in ascending order.
    pub(crate) fn downtimes(&self) -> Vec<Pause> {
        let runs = self.runs_in(Situation::NodeLoss);
        let seeds = by_seed(runs.iter(), |run| run.figures.pause);
        let worst_pauses = seeds.filter_map(|pauses| pauses.into_iter().max_by_key(|pause| pause.downtime));

        let mut pauses: Vec<Pause> = worst_pauses.filter(|_| runs.pause().is_some()).collect();
        pauses.sort_by_key(|pause| pause.downtime);
        pauses
    }

    /// Returns the latencies of the successful requests without faults.
    pub(crate) fn latencies(&self, kinds: Kinds) -> Distribution {
        Distribution::from_runs(self.healthy_runs().map(|run| latencies(run, kinds, None, false)))
    }

    /// Returns the successful requests under the nemeses, and their latencies.
    pub(crate) fn under_random_faults(&self) -> (Share, Distribution) {
        let has_nemesis = |run: &&Observation| run.run.scenario.is_random(&self.settings);
        let runs = || self.observations.iter().filter(has_nemesis).map(|run| &run.figures.totals);
        (
            Share::from_runs(runs().map(|run| run.served)),
            Distribution::from_runs(runs().map(|run| run.latencies.clone())),
        )
    }
}
