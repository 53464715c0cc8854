//! An aggregate of the comparison: one system under one nemesis, all its runs together.

use std::time::Duration;

use netsplit_runtime::system::Level;

use super::counterexamples::{self, GALLERY_DIR};
use super::measure::{Measurement, Ratio, ServiceStats};
use super::rungs::ModelResults;
use crate::judge::signature::Signature;

/// One system under one nemesis.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Aggregate {
    /// The system.
    pub system: String,
    /// The nemesis.
    pub nemesis: String,
    /// What is claimed, and whether that is deliberately too much; `None` if the faults are beyond what it tolerates.
    pub claim: Option<(Level, bool)>,
    /// The workloads that were run.
    pub workloads: Vec<String>,
    /// Runs that contradict the claim.
    pub broken: Ratio,
    /// The first finding: its workload, seed and signature.
    pub first: Option<(String, u64, Signature)>,
    /// Runs of that workload that show the same.
    pub alike: u64,
    /// Runs in which a checker could not decide.
    pub unknown: u64,
    /// Runs whose pass means nothing.
    pub vacuous: Ratio,
    /// The models that held.
    pub rungs: ModelResults,
    /// Lost, of the acknowledged writes.
    pub lost: Ratio,
    /// What clients met; the latencies in ascending order.
    pub service: ServiceStats,
    /// Runs that converged, and the longest that it took.
    pub converged: (Ratio, Duration),
}

impl Aggregate {
    /// An aggregate without runs.
    pub fn new(system: &str, nemesis: &str) -> Aggregate {
        Aggregate { system: system.into(), nemesis: nemesis.into(), ..Aggregate::default() }
    }

    /// Takes a run in. The workload that comes first stands for what clients meet.
    pub fn add(&mut self, workload: &str, seed: u64, measure: Measurement) {
        if !self.workloads.iter().any(|existing| existing == workload) {
            self.workloads.push(workload.to_owned());
        }
        self.claim = measure.claim;
        self.broken.record(!measure.signatures.is_empty());
        if let (None, Some(signature)) = (&self.first, measure.signatures.first()) {
            self.first = Some((workload.to_owned(), seed, signature.clone()));
        }
        let matches_first_finding = |(first_workload, _, signature): &(String, u64, Signature)| {
            first_workload == workload && measure.signatures.contains(signature)
        };
        self.alike += u64::from(self.first.as_ref().is_some_and(matches_first_finding));
        self.unknown += u64::from(measure.is_unknown);
        self.vacuous.record(measure.is_vacuous);
        self.rungs.add(&measure.rungs);
        self.lost.add(measure.lost);
        let (share, longest) = &mut self.converged;
        share.record(measure.converged.is_some());
        *longest = (*longest).max(measure.converged.unwrap_or_default());
        if self.workloads[0] == workload {
            self.merge_service(measure.service);
        }
    }

    /// Whether it contradicts what is claimed under these faults; what is not claimed is not broken.
    pub fn violates_claim(&self) -> bool {
        self.claim.is_some() && self.broken.hits > 0
    }

    /// Where the smallest run is that shows what was found first, beside the page; `None` if nothing is claimed here.
    pub fn counterexample_dir(&self) -> Option<String> {
        self.claim?;
        let (_, _, signature) = self.first.as_ref()?;
        Some(format!("{GALLERY_DIR}/{}", counterexamples::dir_name(&signature.system, &signature.anomaly)))
    }

    fn merge_service(&mut self, other: ServiceStats) {
        let service = &mut self.service;
        service.answered.add(other.answered);
        service.majority.add(other.majority);
        service.minority.add(other.minority);
        service.messages += other.messages;
        service.latencies.extend(other.latencies);
        service.latencies.sort_unstable();
    }

    /// The latency that `percent` of the answers did not exceed (nearest rank).
    pub fn latency_percentile(&self, percent: usize) -> Option<Duration> {
        let rank = (self.service.latencies.len() * percent).div_ceil(100);
        self.service.latencies.get(rank.checked_sub(1)?).copied()
    }
}
