//! One row of the matrix. It holds the figures that `matrix.csv` stores, so a page can be rendered without the runs.

use std::time::Duration;

use netsplit_runtime::system::Level;

use super::aggregate::Aggregate;
use super::counterexamples::{GALLERY_DIR, dir_name};
use super::model_results::ModelResults;
use crate::matrix::service_stats::ServiceFigures;
use netsplit_compare::statistics::{Ratio, Share};

/// The results of one system under one nemesis.
#[derive(Clone, Debug, PartialEq)]
pub struct MatrixRow {
    /// The name of the system.
    pub system: String,
    /// The name of the nemesis.
    pub nemesis: String,
    pub(crate) workloads: Vec<String>,
    /// The same as [`Aggregate::claim`].
    pub(crate) claim: Option<(Level, bool)>,
    pub(crate) models: ModelResults,
    pub(crate) failed_runs: Ratio,
    pub(crate) undecided_runs: u64,
    pub(crate) vacuous_runs: Ratio,
    pub(crate) converged_runs: Ratio,
    pub(crate) max_convergence_time: Duration,
    pub(crate) lost_writes: Ratio,
    pub(crate) service: ServiceFigures,
    pub(crate) first_finding: Option<Sighting>,
}

/// An anomaly, and the seed of a run that showed it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Sighting {
    pub(crate) system: String,
    pub(crate) anomaly: String,
    pub(crate) seed: u64,
}

impl MatrixRow {
    /// Returns whether the system guarantees anything under the row's faults.
    pub fn has_claim(&self) -> bool {
        self.claim.is_some()
    }

    /// Returns whether a run violated the system's claim.
    pub fn violates_claim(&self) -> bool {
        self.has_claim() && self.failed_runs.hits > 0
    }

    pub(super) fn anomaly(&self) -> Option<&str> {
        self.first_finding.as_ref().map(|finding| finding.anomaly.as_str())
    }

    /// Returns the directory of the first finding's shrunk run, relative to the page. A row without a claim has none.
    pub(super) fn counterexample_dir(&self) -> Option<String> {
        if !self.has_claim() {
            return None;
        }
        let Sighting { system, anomaly, .. } = self.first_finding.as_ref()?;
        Some(format!("{GALLERY_DIR}/{}", dir_name(system, anomaly)))
    }

    /// Returns the confidence interval of the share of lost writes.
    pub(super) fn lost_interval(&self) -> Option<(f64, f64)> {
        Share { total: self.lost_writes, runs: self.failed_runs.all }.interval()
    }
}

impl From<&Aggregate> for MatrixRow {
    fn from(aggregate: &Aggregate) -> MatrixRow {
        MatrixRow {
            system: aggregate.system.clone(),
            nemesis: aggregate.nemesis.clone(),
            workloads: aggregate.workloads.clone(),
            claim: aggregate.claim,
            models: aggregate.rungs.clone(),
            failed_runs: aggregate.broken,
            undecided_runs: aggregate.unknown,
            vacuous_runs: aggregate.vacuous,
            converged_runs: aggregate.converged.0,
            max_convergence_time: aggregate.converged.1,
            lost_writes: aggregate.lost,
            service: aggregate.service.figures(),
            first_finding: aggregate.first.as_ref().map(|(_, seed, signature)| Sighting {
                system: signature.system.clone(),
                anomaly: signature.anomaly.clone(),
                seed: *seed,
            }),
        }
    }
}
