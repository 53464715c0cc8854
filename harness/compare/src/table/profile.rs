//! Holds the runs of one design, and combines their verdicts and their anomalies.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_core::exhaustive::placements::Placements;
use netsplit_core::judge::assessment::{AnomalyClass, CrossChecks};
use netsplit_core::judge::claims::is_trade_off;
use netsplit_runtime::system::Level;

use super::sightings::{Cause, Sightings};
use crate::inputs::regions::Placement;
use crate::inputs::{ComparedSystem, ComparisonSettings};
use crate::judge::Overall;
use crate::metrics::anomaly::{Anomaly, LOST_WRITE, STALE_READ};
use crate::metrics::claim::{CheckedClaim, Observed};
use crate::metrics::observation::Observation;
use crate::metrics::staleness::Curve;
use crate::plans::{Run, Scenario};
use crate::statistics::{Estimate, Ratio, Share};

/// All measurements of one system.
#[derive(Clone)]
pub struct Profile {
    /// The system that was measured.
    pub compared_system: ComparedSystem,
    pub(crate) settings: ComparisonSettings,
    /// The workload of the situations.
    pub(crate) workload: &'static str,
    /// The number of nodes that serve clients.
    pub(crate) nodes: usize,
    /// The number of nodes and supporting hosts.
    pub(crate) hosts: usize,
    pub(crate) placement: Placement,
    /// The placements that the search has covered.
    pub(crate) searched: Placements,
    pub(crate) observations: Vec<Observation>,
    /// The planned runs that the decision of a study has not needed.
    pub(crate) skipped_runs: Vec<Run>,
    /// Whether that decision has needed only a part of the search, or none of it.
    pub(crate) has_skipped_search: bool,
}

/// An anomaly, and a run that had it.
#[derive(Clone, Copy)]
pub struct Occurrence<'a> {
    /// What happened.
    pub anomaly: &'a Anomaly,
    pub(crate) run: &'a Run,
}

impl Profile {
    /// Returns the heading of the system's column.
    pub fn label(&self) -> &str {
        &self.compared_system.label
    }

    pub(crate) fn has_skipped_runs(&self) -> bool {
        self.has_skipped_search || !self.skipped_runs.is_empty()
    }

    /// Returns the occurrence of each anomaly that makes the best example.
    pub fn anomalies(&self) -> Vec<Occurrence<'_>> {
        let mut occurrences = Vec::new();
        for Observation { run, anomalies, .. } in &self.observations {
            occurrences.extend(anomalies.iter().map(|anomaly| Occurrence { anomaly, run }));
        }

        // Without a fault, an allowed anomaly of the workload depends on exact timing, which makes its run hard to shrink. So
        // does the burst of requests before a fault of the search. A race for an alias has an example of its own.
        occurrences.sort_by_key(|Occurrence { anomaly, run }| {
            let difficulty = match &run.scenario {
                scenario if *scenario == Scenario::HEALTHY && anomaly.signature.is_none() => 2,
                Scenario::Situation(..) => 0,
                Scenario::Placement(_) => 1,
                Scenario::Probe(_) => 3,
            };
            (anomaly.is_race(), difficulty)
        });

        // An occurrence that the checkers accept can have the same cause as one that they reject.
        let violations = self.all_anomalies().filter(|anomaly| anomaly.is_safety_finding());
        let rejected_names: BTreeSet<&String> = violations.map(|anomaly| &anomaly.name).collect();
        let mut kinds = Vec::new();
        occurrences.retain(|Occurrence { anomaly, .. }| {
            let kind = (&anomaly.name, anomaly.status);
            let is_new =
                !kinds.contains(&kind) && (anomaly.signature.is_some() || !rejected_names.contains(&anomaly.name));
            kinds.extend(is_new.then_some(kind));
            is_new
        });
        occurrences
    }

    /// Returns the results of porcupine-rs for the runs that were checked for linearizability.
    pub fn cross_checks(&self) -> CrossChecks {
        let mut total = CrossChecks::default();
        self.observations.iter().for_each(|observation| total.add(observation.cross_checks));
        total
    }

    /// Returns the anomalies of the runs that test the guarantee.
    pub(crate) fn all_anomalies(&self) -> impl Iterator<Item = &Anomaly> {
        self.checked_runs().flat_map(|run| &run.anomalies)
    }

    /// Returns the weakest guarantee that was refuted, or else the weakest that the workload was checked for under the
    /// faults of the comparison. A system can claim less under some faults, such as the operations and the search.
    pub(crate) fn claim(&self) -> Option<&CheckedClaim> {
        let is_main = |scenario: &Scenario| !matches!(scenario, Scenario::Placement(_)) && !scenario.is_operation();
        let main_runs = self.observations.iter().filter(|run| is_main(&run.run.scenario));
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
    pub(crate) fn excluded_faults(&self) -> Vec<String> {
        let claims = self.observations.iter().filter_map(|observation| observation.claim.as_ref());
        let families: BTreeSet<_> = claims.flat_map(|claim| &claim.excluded_faults).collect();
        families.into_iter().cloned().collect()
    }

    /// Returns the faults after which no run of a user's design ever returned its data. Its guarantee may or may not hold.
    pub(crate) fn untested_faults(&self) -> Vec<Cause> {
        let mut is_tested: BTreeMap<Cause, bool> = BTreeMap::new();
        for run in self.checked_runs().filter(|_| !self.compared_system.is_example()) {
            let is_conclusive = run.verdict != Some(Overall::Liveness) && run.inconclusive_reason.is_none();
            *is_tested.entry(Cause::of_run(run)).or_default() |= is_conclusive;
        }
        is_tested
            .into_iter()
            .filter(|(cause, is_tested)| !is_tested && *cause != Cause::NoFault)
            .map(|(cause, _)| cause)
            .collect()
    }

    pub(crate) fn has_deliberate_bug(&self) -> bool {
        self.compared_system.system.claims.iter().any(|claim| claim.weakened)
    }

    /// Returns whether the system is a real configuration that netsplit tests for more than it guarantees, and no run
    /// showed a bug in it.
    pub(crate) fn is_trade_off(&self) -> bool {
        self.has_deliberate_bug()
            && is_trade_off(self.compared_system.system.base_name())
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
        let has_converged = matches!(self.unreplicated_writes(), Share { runs: 1.., total } if total.hits == 0);
        let is_only_stale = self.all_anomalies().all(|anomaly| anomaly.name == STALE_READ);
        let is_declared = |loss: &Anomaly| loss.reason.is_some() && claim.level == Level::Eventual;
        match self.observed() {
            Observed::Inconclusive => "unknown",
            _ if self.all_anomalies().any(|anomaly| anomaly.name == LOST_WRITE && !is_declared(anomaly)) => "none",
            Observed::NotRefuted if claim.is_disclaimed || self.has_deliberate_bug() => "unknown",
            Observed::NotRefuted if !self.untested_faults().is_empty() => "unknown",
            Observed::NotRefuted => &claim.name,
            _ if has_converged && is_only_stale && claim.level < Level::Eventual => Level::Eventual.word(),
            _ => "none",
        }
    }

    /// Removes the uncertainty from a count of no stale reads, if the system's unrefuted guarantee rules them out.
    pub(super) fn unless_ruled_out(&self, estimate: Estimate) -> Estimate {
        let is_linearizable =
            self.claim().is_some_and(|claim| claim.level == Level::Linearizable && !claim.is_disclaimed);
        let is_ruled_out = is_linearizable && self.observed() != Observed::Refuted && !self.has_deliberate_bug();
        if is_ruled_out && estimate.value <= 0.0 { Estimate::exact(0.0) } else { estimate }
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
    pub(crate) fn failed_runs(&self) -> Ratio {
        self.runs_with(&[Overall::Invalid, Overall::Liveness])
    }

    /// Sums the share of an anomaly over the runs of the workload that have a verdict.
    pub(crate) fn share(&self, anomaly: &str) -> Share {
        Share::from_runs(self.shares(anomaly))
    }

    /// Returns the share of an anomaly in each of those runs.
    pub(crate) fn shares(&self, anomaly: &str) -> impl Iterator<Item = Ratio> + use<> {
        let has_example = !Sightings::new(self, anomaly).causes.is_empty();
        with_example(self.checked_runs().map(|run| run.figures.shares.of(anomaly)), has_example)
    }

    pub(crate) fn unreplicated_writes(&self) -> Share {
        Share::from_runs(self.checked_runs().map(|run| run.figures.shares.unreplicated_writes))
    }

    fn checked_runs(&self) -> impl Iterator<Item = &Observation> {
        self.observations.iter().filter(|run| run.verdict.is_some())
    }

    pub(crate) fn healthy_runs(&self) -> impl Iterator<Item = &Observation> {
        self.observations.iter().filter(|observation| observation.run.scenario == Scenario::HEALTHY)
    }

    /// Returns the reads of the staleness runs by their age.
    pub(crate) fn staleness(&self) -> Curve {
        self.observations.iter().flat_map(|observation| &observation.figures.aged_reads).copied().collect()
    }

    /// Returns the region of the hosts that a run cuts off or powers off.
    pub(crate) fn faulty_region(&self, observation: &Observation) -> Option<usize> {
        self.placement.region_of(observation.run.scenario.hosts().first()?)
    }
}

/// Adds an example from other requests to counts that have none, so that a zero always means that there is no example.
pub(super) fn with_example(counts: impl Iterator<Item = Ratio>, has_example: bool) -> std::vec::IntoIter<Ratio> {
    let mut counts: Vec<Ratio> = counts.collect();
    if has_example && counts.iter().all(|count| count.hits == 0) {
        counts.push(Ratio { hits: 1, all: 1 });
    }
    counts.into_iter()
}

/// Returns the measured values of each seed that has any.
pub(super) fn by_seed<'a, T>(
    runs: impl Iterator<Item = &'a Observation>,
    measure: impl Fn(&'a Observation) -> Option<T>,
) -> impl Iterator<Item = Vec<T>> {
    let mut seeds: BTreeMap<u64, Vec<T>> = BTreeMap::new();
    for observation in runs {
        if let Some(value) = measure(observation) {
            seeds.entry(observation.run.seed).or_default().push(value);
        }
    }
    seeds.into_values()
}
