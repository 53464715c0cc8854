//! Lists the runs that a requirement depends on, so that a study can skip the remaining runs.

use super::decision::Decision;
use super::finding::Status;
use super::requirement::{Condition, Limit, Requirement};
use crate::inputs::{ComparisonSettings, Situation};
use crate::plans::{Probe, Scenario};
use crate::table::Scorecard;
use crate::table::figures::{
    DUPLICATE_ALIASES, FAILED_RUNS, FRESH_AFTER, Figure, LOST_WRITES, MISSED_NEW_LINKS, MISSED_OWN_WRITES, READ_P50,
    READ_P99, RPO, STALE_AGE, STALE_READS, Source, TAKEDOWN, Unit,
};

/// The figures that are kinds of stale reads. Every probe can reveal one.
pub(super) const FRESHNESS_FIGURES: [Figure; 6] =
    [STALE_READS, STALE_AGE, MISSED_OWN_WRITES, FRESH_AFTER, MISSED_NEW_LINKS, TAKEDOWN];

/// Returns the requirements whose result further runs can change. One example is enough to miss a requirement.
pub(super) fn open_requirements<'r>(card: &Scorecard, requirements: &'r [Requirement]) -> Vec<&'r Requirement> {
    let results = Decision::new(card, requirements).results;
    let is_settled = |index: usize| {
        let result = &results[index];
        result.status == Status::Missed && result.open_sources.is_empty() && !requirements[index].pools_all_runs()
    };
    (0..requirements.len()).filter(|index| !is_settled(*index)).map(|index| &requirements[index]).collect()
}

/// Returns whether every design gets the runs of `scenario`, because it has no fault or belongs to a named situation.
pub(super) fn is_always_needed(scenario: &Scenario, settings: &ComparisonSettings) -> bool {
    *scenario == Scenario::HEALTHY || settings.situations.iter().any(|named| scenario.belongs_to(&named.situation))
}

impl Requirement {
    fn limit(&self) -> Option<Limit> {
        match self.condition {
            Condition::Limit(limit) | Condition::During(_, limit) => Some(limit),
            _ => None,
        }
    }

    /// Returns whether the requirement limits a share of all runs, which further runs can also lower.
    fn pools_all_runs(&self) -> bool {
        self.limit().is_some_and(|limit| limit.figure.unit == Unit::Anomalies && limit.value > 0.0)
    }

    pub(super) fn is_about_freshness(&self) -> bool {
        matches!(self.condition, Condition::Consistency(_))
            || self.limit().is_some_and(|limit| FRESHNESS_FIGURES.contains(limit.figure))
    }

    /// Returns whether an anomaly under any fault or in the search can decide the requirement.
    pub(super) fn is_about_anomalies(&self) -> bool {
        match &self.condition {
            _ if self.is_about_freshness() => true,
            Condition::Limit(limit) | Condition::During(_, limit) => {
                [LOST_WRITES, RPO, DUPLICATE_ALIASES, FAILED_RUNS].contains(limit.figure)
            }
            Condition::Survives(situation) => *situation == Situation::PowerLoss || situation.is_operation(),
            Condition::Consistency(_) | Condition::UniqueAliases => true,
            Condition::SurvivesIsolation => false,
        }
    }

    /// Returns whether the result depends on the runs of `scenario`, unless those are [always needed](is_always_needed).
    pub(super) fn depends_on(&self, scenario: &Scenario) -> bool {
        let Some(Limit { figure, .. }) = self.limit().filter(|_| !self.is_about_anomalies()) else {
            return match scenario {
                Scenario::Probe(probe) => self.is_about_freshness() && *probe != Probe::Redirects,
                _ => self.is_about_anomalies(),
            };
        };
        if self.situation().is_some() {
            return false;
        }

        match figure.source {
            // The result for a plain read includes a click that exceeds the limit.
            _ if [READ_P50, READ_P99].contains(figure) => *scenario == Scenario::Probe(Probe::Redirects),
            Source::Redirects => *scenario == Scenario::Probe(Probe::Redirects),
            Source::Convergence => matches!(scenario, Scenario::Probe(Probe::Convergence { .. })),
            Source::Partitions => scenario.belongs_to(&Situation::Partition),
            Source::HostFailovers => scenario.belongs_to(&Situation::NodeLoss),
            Source::RegionLosses | Source::RegionFailovers => scenario.belongs_to(&Situation::RegionLoss),
            _ => false,
        }
    }
}
