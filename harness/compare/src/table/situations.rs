//! Combines the runs of one design into its table of situations. The screen, the requirements and the page read it.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_runtime::node::REDIS_HOST;

use super::figures::{
    CATCH_UP, DOWNTIME, Figure, LOST_WRITES, MAX_SYNCS, MISSED_NEW_LINKS, READ_P50, READ_P99, READS_SERVED, RPO,
    SITUATION_FIGURES, STALE_AGE, STALE_READS, Scope, Source, TAKEDOWN, WRITE_P50, WRITE_P99, WRITES_SERVED,
};
use super::profile::{Profile, by_seed, with_example};
use super::sightings::{Cause, Sightings};
use crate::inputs::Situation;
use crate::metrics::anomaly::{LOST_WRITE, STALE_READ};
use crate::metrics::observation::Observation;
use crate::metrics::stream::Stream;
use crate::metrics::streams::{RequestKind, StreamId};
use crate::statistics::{Distribution, Estimate, REQUESTS_FOR_MAXIMUM, Ratio, fraction, to_f64, to_ms, to_u64};

/// Sums of weights are exact to one part in this many.
const PRECISION: f64 = 1e9;

/// Selects kinds of requests.
pub(crate) type Kinds = fn(RequestKind) -> bool;

/// The figures of one design in one situation. Each is for the worst placement of the fault.
#[derive(Clone, Debug)]
pub(crate) struct SituationRow {
    pub(crate) situation: Situation,
    /// The position in `ComparisonSettings::all_situations`.
    pub(crate) index: usize,
    /// See `ComparisonSettings::adds_row_for`.
    pub(crate) has_own_row: bool,
    /// Each measured figure, by its key and its region.
    pub(crate) estimates: BTreeMap<(&'static str, Option<usize>), Estimate>,
    /// The most writes that one run lost, apart from claims of an alias. An example of the search counts as one.
    pub(crate) lost_writes: u64,
    /// The most claims that one run lost.
    pub(crate) lost_claims: u64,
    /// The host that a nemesis hit in its worst run, if that is no node but a server such as Redis.
    pub(crate) worst_supporting_host: Option<String>,
    /// The lifetime of a cache that missed an invalidation, if that explains every age that outlasted its run.
    pub(crate) cache_lifetime: Option<Duration>,
    /// The number of seeds that had every placement.
    pub(crate) seeds: usize,
    /// The number of seeds that measured a pause, including those that only repeated a failover.
    pub(crate) pause_samples: usize,
}

impl SituationRow {
    pub(crate) fn estimate(&self, figure: &Figure, region: Option<usize>) -> Option<Estimate> {
        self.estimates.get(&(figure.key, region)).copied()
    }

    pub(crate) fn value(&self, figure: &Figure) -> Option<f64> {
        self.estimate(figure, None).map(|estimate| estimate.value)
    }

    /// Returns the lower of the shares of successful reads and updates.
    pub(crate) fn served(&self) -> Option<f64> {
        [READS_SERVED, WRITES_SERVED].iter().filter_map(|figure| self.value(figure)).reduce(f64::min)
    }

    /// Returns the runs that add evidence about `figure`.
    pub(crate) fn source(&self, figure: &Figure) -> Source {
        let is_failover = [DOWNTIME, RPO].contains(figure);
        match self.situation {
            Situation::NodeLoss if is_failover => Source::HostFailovers,
            Situation::RegionLoss if is_failover => Source::RegionFailovers,
            Situation::Healthy if [MISSED_NEW_LINKS, TAKEDOWN].contains(figure) => figure.source,
            _ if (is_failover || [STALE_AGE, CATCH_UP].contains(figure)) && self.value(figure) > Some(0.0) => {
                Source::WorstOfSituation(self.index)
            }
            _ => Source::Situation(self.index),
        }
    }
}

impl Profile {
    /// Returns a row for each situation that was measured.
    pub(super) fn situation_rows(&self) -> Vec<SituationRow> {
        let situations = self.settings.all_situations().into_iter().enumerate();
        let rows = situations.map(|(index, situation)| self.runs_in(situation).into_row(index));
        rows.filter(|row| !row.estimates.is_empty()).collect()
    }

    pub(crate) fn runs_in(&self, situation: Situation) -> Runs<'_> {
        // The worst placement is unknown unless all were measured.
        let is_whole = !self.skipped_runs.iter().any(|run| run.scenario.belongs_to(&situation));
        let is_included = |run: &&Observation| {
            is_whole && run.run.scenario.belongs_to(&situation) && run.run.scenario.is_in_table(&self.settings)
        };
        Runs { profile: self, list: self.observations.iter().filter(is_included).collect(), situation }
    }

    /// Returns each region's number if the figures are split by region, followed by `None` for all clients.
    pub(super) fn scopes(&self) -> impl Iterator<Item = Option<usize>> + use<> {
        (0..self.settings.regions.as_ref().map_or(0, |regions| regions.list.len())).map(Some).chain([None])
    }

    /// Returns the most that the rounding of the round trips and of the disk syncs can have added to a latency.
    pub(super) fn rounding_ms(&self) -> f64 {
        // One leads to the node, one to the leader, and two to a quorum.
        const MAX_ROUND_TRIPS: f64 = 4.0;
        let syncs = self.settings.sync_ms().zip(self.settings.disk_sync);
        let sync_rounding_ms = syncs.map_or(0.0, |(ms, time)| to_f64(ms) - to_ms(time));
        MAX_ROUND_TRIPS * to_ms(self.placement.regions.rounding) + MAX_SYNCS * sync_rounding_ms
    }

    /// Returns the selected streams of a run, each with its share of the selected clients.
    fn weighted_streams<'r>(
        &self,
        run: &'r Observation,
        is_selected: impl Fn(&StreamId) -> bool,
    ) -> Vec<(f64, &'r Stream)> {
        let read_share = self.settings.traffic.unwrap_or_default().reads;
        let mut streams = Vec::new();
        for (id, stream) in run.figures.streams.iter().filter(|(id, stream)| is_selected(id) && stream.served.all > 0) {
            // Within one site, the clients are spread evenly over the nodes.
            let is_split = run.run.scenario.belongs_to(&Situation::Partition) && self.placement.sites().len() == 1;
            let nodes = if is_split { self.placement.count_side(run.run.scenario.hosts(), id.is_cut_off) } else { 1 };
            let is_in_workload = if id.kind.is_read() { read_share > 0.0 } else { read_share < 1.0 };
            if is_in_workload {
                streams
                    .push((f64::from(self.placement.regions.list[id.region].clients) * to_f64(nodes as u64), stream));
            }
        }

        let total: f64 = streams.iter().map(|(weight, _)| weight).sum();
        streams.into_iter().filter(|_| total > 0.0).map(|(weight, stream)| (weight / total, stream)).collect()
    }

    /// Returns the share of successful requests in one run, including those of the clients that are cut off.
    fn served_share(&self, run: &Observation, kinds: Kinds, region: Option<usize>) -> Option<f64> {
        let streams = self.weighted_streams(run, |id| kinds(id.kind) && is_in(id, region)).into_iter();
        streams.filter_map(|(weight, stream)| Some(weight * fraction(stream.served)?)).reduce(|a, b| a + b)
    }

    /// Returns the lower of the shares of successful reads and updates in one run.
    pub(crate) fn served_in(&self, run: &Observation) -> Option<f64> {
        let shares = [RequestKind::is_read, RequestKind::is_write].map(|kinds| self.served_share(run, kinds, None));
        shares.into_iter().flatten().reduce(f64::min).map(round_share)
    }
}

fn is_in(id: &StreamId, region: Option<usize>) -> bool {
    region.is_none_or(|region| region == id.region)
}

fn round_share(share: f64) -> f64 {
    (share * PRECISION).round() / PRECISION
}

/// Returns the latencies of one run. With `has_failures`, a failed request takes forever, so that a short timeout cannot
/// improve a percentile.
pub(crate) fn latencies(run: &Observation, kinds: Kinds, region: Option<usize>, has_failures: bool) -> Vec<Duration> {
    let mut latencies = Vec::new();
    for (_, stream) in run.figures.streams.iter().filter(|(id, _)| kinds(id.kind) && is_in(id, region)) {
        latencies.extend(&stream.latencies);
        latencies.extend((stream.served.hits..stream.served.all).filter(|_| has_failures).map(|_| Duration::MAX));
    }
    latencies
}

/// Some runs of one design in one situation.
pub(crate) struct Runs<'a> {
    pub(super) profile: &'a Profile,
    pub(super) situation: Situation,
    pub(crate) list: Vec<&'a Observation>,
}

impl<'a> Runs<'a> {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &'a Observation> {
        self.list.iter().copied()
    }

    /// Keeps the runs in which the fault hits `region`, or all runs.
    pub(crate) fn hitting(&self, region: Option<usize>) -> Runs<'a> {
        let list = self.iter().filter(|run| region.is_none() || self.profile.faulty_region(run) == region).collect();
        Runs { profile: self.profile, situation: self.situation.clone(), list }
    }

    fn into_row(self, index: usize) -> SituationRow {
        let mut estimates = BTreeMap::new();
        for figure in SITUATION_FIGURES {
            for region in self.profile.scopes().filter(|region| region.is_none() || figure.scope != Scope::System) {
                estimates.extend(self.estimate(figure, region).map(|estimate| ((figure.key, region), estimate)));
            }
        }

        let lost_claims = self.iter().filter_map(|run| Some(run.figures.loss?.claims)).max().unwrap_or_default();
        let has_own_row = self.profile.settings.adds_row_for(&self.situation);
        SituationRow {
            index,
            has_own_row,
            estimates,
            lost_writes: self.most_lost_writes(),
            lost_claims,
            worst_supporting_host: self.worst_supporting_host(),
            cache_lifetime: self.limiting_cache_lifetime(),
            seeds: by_seed(self.iter().filter(|run| !run.run.is_failover), |_| Some(())).count(),
            pause_samples: by_seed(self.iter(), |run| run.figures.pause).count(),
            situation: self.situation,
        }
    }

    /// Computes one of the [`SITUATION_FIGURES`] for the clients of one region, or for all clients.
    pub(super) fn estimate(&self, figure: &Figure, region: Option<usize>) -> Option<Estimate> {
        match *figure {
            READS_SERVED => self.served(RequestKind::is_read, region),
            WRITES_SERVED => self.served(RequestKind::is_write, region),
            READ_P50 => self.latency(RequestKind::is_read, region, 50),
            READ_P99 => self.latency(RequestKind::is_read, region, 99),
            WRITE_P50 => self.latency(|kind| kind == RequestKind::Write, region, 50),
            WRITE_P99 => self.latency(|kind| kind == RequestKind::Write, region, 99),
            DOWNTIME => self.pause(),
            STALE_READS => self.stale_share(),
            STALE_AGE => self.unless_only_searched(self.worst_age(self.iter(), |run| run.figures.stale_age)),
            LOST_WRITES => self.lost_share(),
            RPO => self.recovery_point(region),
            CATCH_UP => worst_case(self.iter(), |run| run.figures.catch_up),
            MISSED_NEW_LINKS => {
                let share = Estimate::share(self.link_probes().map(|run| run.figures.missed_new_links))?;
                Some(self.profile.unless_ruled_out(share))
            }
            TAKEDOWN => self.worst_age(self.link_probes(), |run| run.figures.takedown),
            _ => None,
        }
    }

    /// If no read was stale, only the design's guarantee limits the age of the next.
    fn worst_age(
        &self,
        runs: impl Iterator<Item = &'a Observation>,
        of_run: impl Fn(&Observation) -> Option<Estimate>,
    ) -> Option<Estimate> {
        let age = worst_case(runs, of_run)?;
        let unseen = Estimate { high: f64::INFINITY, is_flawless: true, ..age };
        Some(if age.value > 0.0 { age } else { self.profile.unless_ruled_out(unseen) })
    }

    fn link_probes(&self) -> impl Iterator<Item = &'a Observation> {
        self.profile.observations.iter().filter(|run| run.run.scenario.probes_links_in(&self.situation))
    }

    /// An entry expires only if its node can reach Redis, and a lost write never becomes fresh.
    fn limiting_cache_lifetime(&self) -> Option<Duration> {
        let lifetime = self.profile.compared_system.cache_lifetime();
        let is_explained = |Observation { run, figures, .. }: &Observation| {
            let has_redis = run.scenario.hosts().iter().all(|host| host != REDIS_HOST);
            let mut ages = [figures.stale_age, figures.takedown].into_iter().flatten();
            ages.all(|age| age.value.is_finite() || has_redis && age.at_least <= to_ms(lifetime))
        };
        let is_intact = self.situation.is_loss_of_hosts() && self.most_lost_writes() == 0;
        (is_intact && !lifetime.is_zero() && self.iter().chain(self.link_probes()).all(is_explained))
            .then_some(lifetime)
    }

    fn most_lost_writes(&self) -> u64 {
        let counts = self.iter().filter_map(|run| run.figures.loss).map(|loss| loss.count);
        counts.fold(u64::from(self.has_example(LOST_WRITE)), u64::max)
    }

    /// If only the search had stale reads, their share and their age are unknown.
    fn unless_only_searched(&self, staleness: Option<Estimate>) -> Option<Estimate> {
        staleness.filter(|staleness| staleness.value > 0.0 || !self.has_example(STALE_READ))
    }

    fn has_example(&self, anomaly: &str) -> bool {
        self.is_searched() && Sightings::new(self.profile, anomaly).occurs_with(&Cause::of_situation(&self.situation))
    }

    fn is_searched(&self) -> bool {
        let mut faults = self.profile.searched.faults.iter();
        faults.any(|fault| self.situation == Situation::Healthy || fault.family() == self.situation.name())
    }

    /// If only the search lost a write, the period from which writes are missing is unknown.
    fn recovery_point(&self, region: Option<usize>) -> Option<Estimate> {
        let measured = worst_case(self.hitting(region).iter(), |run| Some(run.figures.loss?.span));
        match measured {
            _ if region.is_some() || !self.is_searched() => measured,
            Some(span) if span.value > 0.0 => measured,
            _ if self.most_lost_writes() > 0 => Some(Estimate::new(1.0, 1.0, f64::INFINITY)),
            _ => measured.or(Some(Estimate::exact(0.0))),
        }
    }

    /// Estimates the highest figure of any run, which is known to reach the value of that run.
    fn highest(&self, of_run: impl Fn(&Observation) -> Option<Estimate>) -> Option<Estimate> {
        let highest = self.iter().filter_map(of_run).reduce(Estimate::max)?;
        Some(Estimate { at_least: highest.value, ..highest })
    }

    /// The requests of a run give the interval of a single seed. With more seeds, it predicts the worst run of the next.
    fn worst_latency(&self, of_run: impl Fn(&Observation) -> Option<Estimate>) -> Option<Estimate> {
        let worst_values =
            by_seed(self.iter(), &of_run).filter_map(|runs| runs.iter().map(|run| run.value).reduce(f64::max));
        let seeds: Vec<Estimate> = worst_values.map(Estimate::exact).collect();
        if seeds.len() == 1 {
            return self.highest(of_run);
        }
        Some(Estimate { is_provisional: false, ..Estimate::worst_case(&seeds)? })
    }

    /// Returns the host that a nemesis hit in its worst run, if that host serves no clients.
    fn worst_supporting_host(&self) -> Option<String> {
        let shares = self.iter().filter_map(|run| Some((self.profile.served_in(run)?, run.run.scenario.hosts())));
        let (share, [host]) = shares.min_by(|a, b| a.0.total_cmp(&b.0))? else { return None };
        let is_node = self.profile.placement.nodes.iter().any(|(node, _)| node == host);
        (matches!(self.situation, Situation::Nemesis(_)) && share < 1.0 && !is_node)
            .then(|| self.profile.host_name(host))
    }

    /// The worst case is unknown unless the test setup works and every placement of the fault was measured.
    pub(super) fn pause(&self) -> Option<Estimate> {
        self.profile.claim()?;
        if self.iter().any(|run| run.figures.pause.is_none() && !run.run.is_failover) {
            return None;
        }
        worst_case(self.iter(), |run| Some(run.figures.pause?.estimate))
    }

    /// The runs without faults are alike, so their requests are pooled.
    fn stale_share(&self) -> Option<Estimate> {
        if self.situation == Situation::Healthy {
            let share = Estimate::share(self.iter().map(|run| run.figures.shares.stale_reads))?;
            return Some(self.profile.unless_ruled_out(share));
        }
        let share = self.highest(|run| Estimate::share(std::iter::once(run.figures.shares.stale_reads)))?;
        self.unless_only_searched(Some(Estimate { is_flawless: share.value <= 0.0, ..share }))
    }

    /// One run has too few writes for a share, so the runs are pooled.
    fn lost_share(&self) -> Option<Estimate> {
        let runs = || self.iter().filter(|run| run.figures.loss.is_some_and(|loss| !loss.is_unreadable()));
        if runs().next().is_none() && !self.is_searched() {
            return None;
        }
        let shares = runs().map(|run| run.figures.shares.lost_writes);
        if self.most_lost_writes() > 0 {
            return Estimate::share(with_example(shares, true));
        }
        let high = Estimate::share(shares).map_or(1.0, |share| share.high);
        Some(Estimate { is_flawless: true, ..Estimate::new(0.0, 0.0, high) })
    }

    /// Returns the mean over the seeds of each seed's worst share.
    fn served(&self, kinds: Kinds, region: Option<usize>) -> Option<Estimate> {
        let whole_seeds = self.iter().filter(|run| !run.run.is_failover);
        let seeds = by_seed(whole_seeds, |run| Some((self.profile.served_share(run, kinds, region)?, run)));
        let worst_runs: Vec<_> = seeds.filter_map(|runs| runs.into_iter().min_by(|a, b| a.0.total_cmp(&b.0))).collect();
        let mean = round_share(Estimate::mean(worst_runs.iter().map(|(share, _)| *share))?.value);

        // If a long fault leaves each group of clients with either all or none of its requests served, chance has no part.
        let is_selected = |id: &StreamId| kinds(id.kind) && is_in(id, region);
        let is_all_or_nothing = |(share, run): &(f64, &Observation)| {
            let mut streams = run.figures.streams.iter().filter(|(id, _)| is_selected(id));
            (share - mean).abs() < 1.0 / PRECISION
                && streams.all(|(_, Stream { served, .. })| served.hits == 0 || served.hits == served.all)
        };
        if worst_runs.iter().all(|worst| worst.1.run.scenario.has_long_fault() && is_all_or_nothing(worst)) {
            return Some(Estimate::exact(mean));
        }

        let to_ratio = |(share, run): &(f64, &Observation)| {
            let all = run.figures.served(is_selected).all;
            Ratio { hits: to_u64(share * to_f64(all)), all }
        };
        let Estimate { low, high, .. } = Estimate::share(worst_runs.iter().map(to_ratio))?;
        Some(Estimate { is_flawless: mean >= 1.0, ..Estimate::new(mean, low.min(mean), high.max(mean)) })
    }

    /// Estimates a percentile for the clients that are not cut off.
    pub(crate) fn latency(&self, kinds: Kinds, region: Option<usize>, percent: u8) -> Option<Estimate> {
        let estimate = if self.situation == Situation::Healthy {
            let runs = self.iter().map(|run| latencies(run, kinds, region, true));
            Estimate::percentile(&Distribution::from_runs(runs), percent.into())
        } else {
            self.worst_latency(|run| {
                let streams =
                    self.profile.weighted_streams(run, |id| kinds(id.kind) && is_in(id, region) && !id.is_cut_off);
                estimate_quantile(&streams, f64::from(percent) / 100.0).filter(|_| !run.run.is_failover)
            })
        };
        Some(estimate?.with_overestimate(self.profile.rounding_ms()))
    }
}

/// Estimates the worst case from the worst run of each seed.
pub(super) fn worst_case<'a>(
    runs: impl Iterator<Item = &'a Observation>,
    of_run: impl Fn(&Observation) -> Option<Estimate>,
) -> Option<Estimate> {
    let seeds = by_seed(runs, of_run).filter_map(|runs| runs.into_iter().reduce(Estimate::max));
    Estimate::worst_case(&seeds.collect::<Vec<_>>())
}

/// Estimates a quantile of the latencies of one run, as if its requests were independent.
fn estimate_quantile(streams: &[(f64, &Stream)], quantile: f64) -> Option<Estimate> {
    let count: u64 = streams.iter().map(|(_, stream)| stream.served.all).sum();
    let margin = 1.96 * (quantile * (1.0 - quantile) / to_f64(count)).sqrt();
    let at = |quantile: f64| weighted_quantile(streams, quantile.clamp(0.0, 1.0)).map(to_ms);

    let has_upper_bound = quantile + margin < 1.0 || count >= REQUESTS_FOR_MAXIMUM as u64;
    let high = if has_upper_bound { at(quantile + margin)? } else { f64::INFINITY };
    Some(Estimate::new(at(quantile)?, at(quantile - margin)?, high))
}

/// Returns a quantile of the latencies of streams whose weights add up to 1. A failed request takes forever.
fn weighted_quantile(streams: &[(f64, &Stream)], quantile: f64) -> Option<Duration> {
    let mut samples = Vec::new();
    for (weight, Stream { served, latencies, .. }) in streams {
        let served_weight = weight * fraction(*served)?;
        samples.extend(latencies.iter().map(|latency| (*latency, served_weight / to_f64(latencies.len() as u64))));
        samples.push((Duration::MAX, weight - served_weight));
    }
    samples.sort_by_key(|(latency, _)| *latency);

    let mut share = 1.0 / PRECISION;
    for (latency, weight) in samples {
        share += weight;
        if share >= quantile {
            return Some(latency);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_region_counts_by_its_clients_and_a_failure_takes_forever() {
        let [fast, slow] = [2, 100].map(Duration::from_millis);
        let near = Stream { served: Ratio { hits: 2, all: 2 }, latencies: vec![fast; 2], ..Stream::default() };
        let far = Stream { served: Ratio { hits: 50, all: 100 }, latencies: vec![slow; 50], ..Stream::default() };

        let quantiles =
            [0.9, 0.91, 0.95, 0.96].map(|quantile| weighted_quantile(&[(0.9, &near), (0.1, &far)], quantile));
        assert_eq!(quantiles, [fast, slow, slow, Duration::MAX].map(Some));
        assert_eq!(weighted_quantile(&[], 0.5), None);
    }
}
