//! Combines the runs of one system into the figures of its column.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_core::judge::assessment::AnomalyClass;
use netsplit_core::judge::assessment::CrossChecks;
use netsplit_core::judge::claims::is_trade_off;
use netsplit_nemesis::NONE;
use netsplit_nemesis::partition::PARTITION;
use netsplit_nemesis::power::POWER_LOSS;
use netsplit_runtime::system::Level;

use super::anomaly::{Anomaly, LOST_WRITE, STALE_READ};
use super::claim::{CheckedClaim, Observed, level_name};
use super::experience::Loss;
use super::metrics::latency::{Latencies, RequestKind};
use super::metrics::outage::Downtime;
use super::metrics::pause::Pause;
use super::metrics::staleness::Curve;
use super::observation::Observation;
use super::regions::Placement;
use super::scenario::{Run, Scenario};
use super::settings::{ComparedSystem, Settings};
use super::statistics::{Distribution, Ratio, Share};
use crate::judge::Overall;

/// All measurements of one system.
#[derive(Clone)]
pub struct Profile {
    /// The system that was measured.
    pub compared_system: ComparedSystem,
    pub(crate) settings: Settings,
    /// The workload that measures latency and availability.
    pub(crate) workload: &'static str,
    /// The number of nodes that serve clients.
    pub(crate) nodes: usize,
    /// The number of nodes and supporting hosts.
    pub(crate) hosts: usize,
    pub(crate) placement: Placement,
    pub(crate) observations: Vec<Observation>,
}

/// A success rate that depends on which hosts a fault hits. Each end sums one run of every seed, because the leader
/// differs from seed to seed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct PlacementRange {
    pub(crate) worst: Share,
    pub(crate) best: Share,
}

impl Profile {
    /// Returns the heading of the system's column.
    pub fn label(&self) -> &str {
        &self.compared_system.label
    }

    /// Returns one occurrence of each anomaly, usually the first.
    pub fn anomalies(&self) -> Vec<&Anomaly> {
        let mut anomalies: Vec<&Anomaly> = Vec::new();
        let mut occurrences: Vec<&Anomaly> = self.all_anomalies().collect();
        // The run with overwrites is already small. Without a fault, an allowed anomaly depends on exact timing, which makes
        // its run hard to shrink. So does the size of a stress run.
        occurrences.sort_by_key(|anomaly| match anomaly.run.scenario {
            Scenario::Overwrites => 0,
            Scenario::NoFaults if anomaly.signature.is_none() => 2,
            ref scenario => 1 + u8::from(scenario.is_uncounted()),
        });
        // An occurrence that the checkers accept can have the same cause as one that they reject.
        let violations = self.all_anomalies().filter(|anomaly| anomaly.is_safety_finding());
        let rejected_names: BTreeSet<&String> = violations.map(|anomaly| &anomaly.name).collect();
        occurrences.retain(|anomaly| anomaly.signature.is_some() || !rejected_names.contains(&anomaly.name));
        for anomaly in occurrences {
            if !anomalies.iter().any(|earlier| earlier.name == anomaly.name && earlier.status == anomaly.status) {
                anomalies.push(anomaly);
            }
        }
        anomalies
    }

    /// Returns the anomalies that need an example: [`Profile::anomalies`], and those that only a probe has shown.
    pub fn anomalies_to_show(&self) -> Vec<&Anomaly> {
        let mut anomalies = self.anomalies();
        for anomaly in self.observations.iter().flat_map(|observation| &observation.probed_anomalies) {
            if anomalies.iter().all(|earlier| earlier.name != anomaly.name) {
                anomalies.push(anomaly);
            }
        }
        anomalies
    }

    /// Returns the results of porcupine-rs for the runs that were checked for linearizability.
    pub fn cross_checks(&self) -> CrossChecks {
        let mut total = CrossChecks::default();
        self.observations.iter().for_each(|observation| total.add(observation.cross_checks));
        total
    }

    pub(crate) fn all_anomalies(&self) -> impl Iterator<Item = &Anomaly> {
        self.observations.iter().flat_map(|observation| &observation.anomalies)
    }

    /// Returns the weakest guarantee that was refuted, or else the weakest that the main workload was checked for. A
    /// system can claim less under some faults.
    pub(crate) fn claim(&self) -> Option<&CheckedClaim> {
        let main_runs = self.observations.iter().filter(|Observation { run, .. }| {
            run.workload == self.workload && !matches!(run.scenario, Scenario::Attack { .. })
        });
        let mut main_claims = main_runs.filter_map(|observation| observation.claim.as_ref());
        let refuting_runs = self.observations.iter().filter(|run| run.anomalies.iter().any(Anomaly::refutes_claim));
        match refuting_runs.filter_map(|observation| observation.claim.as_ref()).max_by_key(|claim| claim.level) {
            Some(refuted) => {
                main_claims.find(|claim| claim.level == refuted.level && !claim.is_disclaimed).or(Some(refuted))
            }
            None => main_claims.rev().max_by_key(|claim| claim.level),
        }
    }

    /// Returns the injected fault families under which the system claims nothing.
    pub(crate) fn excluded_faults(&self) -> Vec<&str> {
        let claims = self.observations.iter().filter_map(|observation| observation.claim.as_ref());
        let families: BTreeSet<&str> = claims.flat_map(|claim| &claim.excluded_faults).map(String::as_str).collect();
        families.into_iter().collect()
    }

    pub(crate) fn has_deliberate_bug(&self) -> bool {
        self.compared_system.system.claims.iter().any(|claim| claim.weakened)
    }

    /// Returns whether the system is a real configuration that netsplit tests for more than it guarantees, and no run
    /// showed a bug in it.
    pub(crate) fn is_trade_off(&self) -> bool {
        self.has_deliberate_bug()
            && is_trade_off(self.compared_system.system.name)
            && self.all_anomalies().all(|anomaly| anomaly.class != AnomalyClass::Bug)
    }

    pub(crate) fn observed(&self) -> Observed {
        if self.all_anomalies().any(Anomaly::refutes_claim) {
            Observed::Refuted
        } else if self.all_anomalies().any(Anomaly::is_safety_finding) {
            Observed::FailsBeyondClaim
        } else if self.runs_with(&[Overall::Valid]).hits > 0 {
            Observed::NotRefuted
        } else {
            Observed::Inconclusive
        }
    }

    /// Summarizes the claim and the observations in one word, for the `consistency` column of the CSV file.
    pub(crate) fn consistency(&self) -> &str {
        let Some(claim) = self.claim() else { return "unknown" };
        let has_converged = self.lost_writes().runs > 0 && self.unreplicated_writes().total.hits == 0;
        let is_only_stale = self.all_anomalies().all(|anomaly| anomaly.name == STALE_READ);
        match self.observed() {
            Observed::Inconclusive => "unknown",
            _ if self.all_anomalies().any(|anomaly| anomaly.name == LOST_WRITE) => "none",
            Observed::NotRefuted if claim.is_disclaimed || self.has_deliberate_bug() => "unknown",
            Observed::NotRefuted => &claim.name,
            _ if has_converged && is_only_stale && claim.level < Level::Eventual => level_name(Level::Eventual),
            _ => "none",
        }
    }

    /// Counts the runs that have one of `verdicts`, out of all runs that have a verdict.
    pub(crate) fn runs_with(&self, verdicts: &[Overall]) -> Ratio {
        self.observations
            .iter()
            .filter_map(|observation| observation.verdict)
            .map(|verdict| verdicts.contains(&verdict))
            .collect()
    }

    /// Counts the runs that were invalid or failed to recover.
    pub(crate) fn failed_runs(&self) -> u64 {
        self.runs_with(&[Overall::Invalid, Overall::Liveness]).hits
    }

    fn share(&self, metric: fn(&Observation) -> Ratio) -> Share {
        Share::from_runs(self.observations.iter().map(metric))
    }

    /// Returns the lost writes, out of the acknowledged writes.
    pub fn lost_writes(&self) -> Share {
        self.share(|observation| observation.freshness.lost_writes)
    }

    pub(crate) fn unreplicated_writes(&self) -> Share {
        self.share(|observation| observation.freshness.unreplicated_writes)
    }

    /// Returns the stale reads, out of the measured reads.
    pub fn stale_reads(&self) -> Share {
        self.share(|observation| observation.freshness.stale_reads)
    }

    pub(crate) fn duplicate_aliases(&self) -> Share {
        self.share(|observation| observation.duplicate_aliases)
    }

    pub(crate) fn majority_availability(&self) -> PlacementRange {
        self.partition_range(|observation| observation.availability.majority)
    }

    pub(crate) fn minority_availability(&self) -> PlacementRange {
        self.partition_range(|observation| observation.availability.minority)
    }

    pub(crate) fn majority_writes(&self) -> PlacementRange {
        self.partition_range(|observation| observation.write_availability.majority)
    }

    pub(crate) fn minority_writes(&self) -> PlacementRange {
        self.partition_range(|observation| observation.write_availability.minority)
    }

    /// Returns whether a side of a partition served reads but no writes, which its overall availability hides.
    pub(crate) fn becomes_read_only(&self) -> bool {
        let sides = [
            (self.majority_availability(), self.majority_writes()),
            (self.minority_availability(), self.minority_writes()),
        ];
        let mut ends =
            sides.iter().flat_map(|(requests, writes)| [(requests.worst, writes.worst), (requests.best, writes.best)]);
        ends.any(|(requests, writes)| requests.total.hits > 0 && writes.runs > 0 && writes.total.hits == 0)
    }

    pub(super) fn partition_range(&self, metric: impl Fn(&Observation) -> Ratio) -> PlacementRange {
        self.placement_range(|observation| (observation.run.workload == self.workload).then(|| metric(observation)))
    }

    pub(crate) fn writes_during_failure(&self) -> PlacementRange {
        let is_measured = self.downtime().is_some();
        self.placement_range(|Observation { run, pause, .. }| {
            let is_counted = is_measured
                && matches!(run.scenario, Scenario::HostFailure { .. } | Scenario::WriteOutage { .. })
                && run.short_fault.is_none();
            pause.filter(|_| is_counted).map(|pause| pause.served_writes)
        })
    }

    fn placement_range(&self, metric: impl Fn(&Observation) -> Option<Ratio>) -> PlacementRange {
        let placements =
            || self.by_seed().map(|runs| runs.into_iter().filter_map(&metric).filter(|ratio| ratio.all > 0));
        let by_value = |a: &Ratio, b: &Ratio| (a.hits * b.all).cmp(&(b.hits * a.all));
        PlacementRange {
            worst: Share::from_runs(placements().filter_map(|ratios| ratios.min_by(by_value))),
            best: Share::from_runs(placements().filter_map(|ratios| ratios.max_by(by_value))),
        }
    }

    /// Returns the runs in which a single host fails. That includes the loss of a region with one host.
    pub(crate) fn host_failures(&self) -> impl Iterator<Item = &Observation> {
        self.observations
            .iter()
            .filter(|Observation { run, .. }| run.scenario.is_failure() && run.scenario.hosts().len() == 1)
    }

    /// Returns the runs in which a region, or any region, loses all its hosts. That includes the failure of an only host.
    pub(crate) fn region_failures(&self, region: Option<usize>) -> impl Iterator<Item = &Observation> {
        let sites = self.placement.sites();
        let has_losses = self.observations.iter().any(|run| matches!(run.run.scenario, Scenario::RegionLoss { .. }));
        let is_whole_site =
            move |scenario: &Scenario| scenario.is_failure() && sites.iter().any(|hosts| hosts == scenario.hosts());
        let failures = self.observations.iter().filter(move |run| has_losses && is_whole_site(&run.run.scenario));
        failures.filter(move |run| region.is_none() || self.faulty_region(run) == region)
    }

    /// Returns the worst pause of each seed of `failures`, in ascending order. The worst case is unknown, and the list is
    /// empty, unless the test setup works and every failure of a whole seed was measured.
    pub(crate) fn worst_pauses<'a>(&self, failures: impl Iterator<Item = &'a Observation>) -> Vec<Pause> {
        let failures: Vec<&Observation> = failures.collect();
        if self.claim().is_none() || failures.iter().any(|run| run.pause.is_none() && run.run.short_fault.is_none()) {
            return Vec::new();
        }
        let worst_of =
            |runs: Vec<&Observation>| runs.iter().filter_map(|run| run.pause).max_by_key(|pause| pause.downtime());
        let mut pauses: Vec<Pause> = group_by_seed(failures.into_iter()).filter_map(worst_of).collect();
        pauses.sort_by_key(|pause| pause.downtime());
        pauses
    }

    /// Returns the worst downtime of each seed in ascending order.
    pub(crate) fn downtimes(&self) -> Vec<Downtime> {
        self.worst_pauses(self.host_failures()).into_iter().map(Pause::downtime).collect()
    }

    /// Counts the host failures that were measured.
    pub(crate) fn failure_count(&self) -> usize {
        self.host_failures().filter(|observation| observation.pause.is_some()).count()
    }

    pub(crate) fn downtime(&self) -> Option<Downtime> {
        self.downtimes().pop()
    }

    /// Returns the latencies without faults. See [`Latencies::of_kind`] for `kind`.
    pub(crate) fn latency(&self, kind: Option<RequestKind>) -> Distribution {
        Distribution::from_runs(self.runs_without_faults().map(|observation| observation.latencies.of_kind(kind)))
    }

    /// Returns whether a run with a verdict had the faults of `nemesis`.
    pub(crate) fn has_faced(&self, nemesis: &str) -> bool {
        // The partitions of a single host only cut off its clients.
        if nemesis == PARTITION.name && self.hosts == 1 {
            return false;
        }
        self.observations.iter().any(|Observation { run, timeline, .. }| match run.scenario {
            Scenario::Partition { .. } => nemesis == PARTITION.name,
            Scenario::Blackout => nemesis == POWER_LOSS.name,
            _ => run.scenario.nemesis() == nemesis && timeline.is_disturbed,
        })
    }

    /// Returns the runs of [`Scenario::NoFaults`].
    pub fn runs_without_faults(&self) -> impl Iterator<Item = &Observation> {
        self.observations.iter().filter(|observation| observation.run.scenario == Scenario::NoFaults)
    }

    /// Returns the share of successful requests under the nemeses.
    pub fn served_under_random_faults(&self) -> Share {
        Share::from_runs(self.requests_under_random_faults().map(|requests| requests.served))
    }

    /// Returns the latencies of the successful requests under the nemeses.
    pub fn latency_under_random_faults(&self) -> Distribution {
        Distribution::from_runs(self.requests_under_random_faults().map(|requests| requests.of_kind(None)))
    }

    fn requests_under_random_faults(&self) -> impl Iterator<Item = &Latencies> {
        let has_faults =
            |run: &Run| matches!(&run.scenario, Scenario::RandomFaults { nemesis } if nemesis != NONE.name);
        let runs = self
            .observations
            .iter()
            .filter(move |Observation { run, .. }| has_faults(run) && run.workload == self.workload);
        runs.map(|observation| &observation.latencies)
    }

    /// Returns the reads of the staleness runs by their age.
    pub(crate) fn staleness(&self) -> Curve {
        self.observations.iter().flat_map(|observation| &observation.probes.aged_reads).copied().collect()
    }

    /// Returns the region of the hosts that a run cuts off or powers off.
    pub(crate) fn faulty_region(&self, observation: &Observation) -> Option<usize> {
        self.placement.region_of(observation.run.scenario.hosts().first()?)
    }

    /// Returns what a run lost, if it is the loss of this region or of any region.
    pub(crate) fn loss_with_region(&self, observation: &Observation, region: Option<usize>) -> Option<Loss> {
        let is_region_loss = matches!(observation.run.scenario, Scenario::RegionLoss { .. });
        observation
            .experience
            .loss
            .filter(|_| is_region_loss && (region.is_none() || self.faulty_region(observation) == region))
    }

    pub(crate) fn by_seed(&self) -> impl Iterator<Item = Vec<&Observation>> {
        group_by_seed(self.observations.iter())
    }
}

fn group_by_seed<'a>(runs: impl Iterator<Item = &'a Observation>) -> impl Iterator<Item = Vec<&'a Observation>> {
    let mut seeds: BTreeMap<u64, Vec<&Observation>> = BTreeMap::new();
    for observation in runs {
        seeds.entry(observation.run.seed).or_default().push(observation);
    }
    seeds.into_values()
}
