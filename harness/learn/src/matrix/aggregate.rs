//! Combines the measurements from all runs of one system under one nemesis.

use std::time::Duration;

use netsplit_runtime::system::Level;

use super::measure::{Measurement, Ratio, ServiceStats};
use super::model_results::ModelResults;
use crate::judge::Signature;

/// The combined measurements of one system under one nemesis.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Aggregate {
    /// The name of the system.
    pub system: String,
    /// The name of the nemesis.
    pub nemesis: String,
    /// The consistency model that the system claims, and whether the claim is deliberately too strong. `None` if the
    /// system does not tolerate these faults.
    pub claim: Option<(Level, bool)>,
    /// The names of the workloads that were run.
    pub workloads: Vec<String>,
    /// The runs that violated the claimed model, out of all runs.
    pub broken: Ratio,
    /// The workload, seed and signature of the first finding.
    pub first: Option<(String, u64, Signature)>,
    /// The number of runs of the first finding's workload that had the same finding.
    pub alike: u64,
    /// The number of runs in which a checker reached no conclusion.
    pub unknown: u64,
    /// The runs that tested too little to detect a violation, out of all runs.
    pub vacuous: Ratio,
    /// The consistency models that held in the runs.
    pub rungs: ModelResults,
    /// The lost writes, out of all acknowledged writes.
    pub lost: Ratio,
    /// The availability and latency that clients observed. The latencies are sorted in ascending order.
    pub service: ServiceStats,
    /// The runs that converged, and the longest time to converge.
    pub converged: (Ratio, Duration),
}

impl Aggregate {
    /// Creates an empty aggregate.
    pub fn new(system: &str, nemesis: &str) -> Aggregate {
        Aggregate { system: system.into(), nemesis: nemesis.into(), ..Aggregate::default() }
    }

    /// Adds the measurements of one run. Only runs of the first workload count toward availability and latency.
    pub fn add(&mut self, workload: &str, seed: u64, measurement: Measurement) {
        if !self.workloads.iter().any(|existing| existing == workload) {
            self.workloads.push(workload.to_owned());
        }
        self.claim = measurement.claim;
        self.broken.record(!measurement.signatures.is_empty());
        if let (None, Some(signature)) = (&self.first, measurement.signatures.first()) {
            self.first = Some((workload.to_owned(), seed, signature.clone()));
        }
        let matches_first_finding = |(first_workload, _, signature): &(String, u64, Signature)| {
            first_workload == workload && measurement.signatures.contains(signature)
        };
        self.alike += u64::from(self.first.as_ref().is_some_and(matches_first_finding));
        self.unknown += u64::from(measurement.is_unknown);
        self.vacuous.record(measurement.is_vacuous);
        self.rungs.add(&measurement.rungs);
        self.lost.add(measurement.lost);
        let (converged_runs, max_convergence_time) = &mut self.converged;
        converged_runs.record(measurement.converged.is_some());
        *max_convergence_time = (*max_convergence_time).max(measurement.converged.unwrap_or_default());
        if self.workloads[0] == workload {
            self.service.merge(measurement.service);
        }
    }
}
