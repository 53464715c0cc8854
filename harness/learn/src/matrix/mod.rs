//! Compares the guarantees and the costs of all systems under every fault family.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`measure`] | Applies the metrics of [`crate::measure`] to one run. |
//! | [`service`] | Measures availability, latency and messages, with the same requests for all link shorteners. |
//! | [`model_results`] | Finds the strongest consistency model that held in all runs. |
//! | [`aggregate`] | Combines the runs of one system under one nemesis. |
//! | [`counterexamples`], [`gallery`] | Produce a shrunk run for every anomaly. |
//! | [`literature`] | Checks the results against published claims. |
//! | [`describe`], [`stored`] | Format the results as CSV and Markdown, and read them back from CSV. |
//! | [`messages`] | Measures messages per operation in larger clusters. |
//! | [`design_table`], [`page`], [`chart`] | Render the HTML page, which starts with a comparison of six designs. |
//!
//! A link shortener runs its strictest register workload and a set workload, which give the verdicts and the lost
//! writes. The output is deterministic: it is the same for any number of jobs and on any machine.

pub mod aggregate;
mod chart;
pub mod counterexamples;
pub mod describe;
pub mod design_table;
pub mod gallery;
pub mod literature;
pub mod measure;
pub mod messages;
pub mod model_results;
pub mod page;
mod service;
pub mod stored;

#[cfg(test)]
mod tests;

/// The module path used in version 0.1.0, kept for compatibility.
#[doc(hidden)]
pub mod cell {
    pub use super::aggregate::Aggregate as Cell;
}

use netsplit_runtime::system::System;

#[doc(hidden)]
pub use crate::compat::in_comparison::*;
use crate::measure::ComparedSystem;
pub use crate::measure::requests::{REGISTER_WORKLOADS, SET_WORKLOAD, workloads};
use crate::pipeline::Trial;
use crate::registry::Registry;
use aggregate::Aggregate;
use measure::Measurement;
use netsplit_campaign::SweepError;
use netsplit_campaign::cell::{Cell, RunParams, RunSize};
use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_core::config::ProgramCluster;

/// The systems, nemeses and seeds that a comparison covers.
#[derive(Clone)]
pub struct Scope {
    /// The registry used to look up names.
    pub registry: Registry,
    /// The systems to compare.
    pub systems: Vec<&'static System>,
    /// The names of the nemeses.
    pub nemeses: Vec<String>,
    /// The number of seeds per workload, starting at seed 0.
    pub seeds: u64,
    /// The size of each run.
    pub size: RunSize,
    /// The cluster configuration, if one of the systems consists of real programs.
    pub cluster: Option<ProgramCluster>,
}

impl Scope {
    /// Returns all cells, grouped by system and nemesis.
    pub fn cells(&self) -> Vec<Cell> {
        let mut cells = Vec::new();
        for system in &self.systems {
            let workloads = workloads(system, &self.registry.with_optional_cluster(self.cluster_for(system.name)));
            for nemesis in &self.nemeses {
                cells.extend(workloads.iter().map(|workload| Cell::new(system.name, workload, nemesis)));
            }
        }
        cells
    }

    /// Returns the parameters for running `cell` with `seed`.
    pub fn run_params(&self, cell: &Cell, seed: u64) -> RunParams {
        let cluster = self.cluster_for(&cell.system);
        let mut size = self.size;
        // A Compose file sets its own replicas, and an application is too slow for the load of the example systems.
        if let Some(cluster) = cluster.filter(|cluster| !cluster.has_command_nodes()) {
            let load =
                netsplit_core::plan::Config::default().with_default_load(0, &self.registry.with_cluster(cluster));
            size = RunSize { nodes: 1, clients: load.clients, rate: load.rate, ..size };
        }
        RunParams { cell: cell.clone(), size, seed, cluster: cluster.cloned() }
    }

    /// Returns the cluster configuration of the named system, if that system consists of real programs.
    fn cluster_for(&self, system: &str) -> Option<&ProgramCluster> {
        self.cluster.as_ref().filter(|cluster| cluster.system().name == system)
    }

    /// Returns a system together with the registry that can run it.
    fn compared_system(&self, system: &'static System) -> ComparedSystem {
        let registry = self.registry.with_optional_cluster(self.cluster_for(system.name));
        ComparedSystem { label: system.name.to_owned(), system, registry }
    }

    /// Runs each cell with each seed and applies `extract` to every run. The results are ordered by cell, then by seed.
    pub fn run<T: Send>(
        &self,
        cells: &[Cell],
        jobs: &Jobs<'_>,
        extract: impl Fn(&Trial) -> T + Sync,
    ) -> Result<Vec<(RunParams, T)>, JobsError<SweepError>> {
        let runs = cells.iter().flat_map(|cell| (0..self.seeds).map(|seed| self.run_params(cell, seed)));
        let runs: Vec<RunParams> = runs.collect();
        let results = jobs.try_map(&runs, |params| Ok(extract(&params.run(&self.registry)?)))?;
        Ok(runs.into_iter().zip(results).collect())
    }

    /// Runs the cells and combines the measurements for each system and nemesis.
    pub fn measure(&self, cells: &[Cell], jobs: &Jobs<'_>) -> Result<Vec<Aggregate>, JobsError<SweepError>> {
        let mut aggregates: Vec<Aggregate> = Vec::new();
        for (RunParams { cell, seed, .. }, measurement) in self.run(cells, jobs, Measurement::from_trial)? {
            let is_same_group = |last: &Aggregate| last.system == cell.system && last.nemesis == cell.nemesis;
            if !aggregates.last().is_some_and(is_same_group) {
                aggregates.push(Aggregate::new(&cell.system, &cell.nemesis));
            }
            aggregates.last_mut().expect("the list is not empty after the push").add(&cell.workload, seed, measurement);
        }
        service::measure_shorteners(self, &mut aggregates, jobs)?;
        Ok(aggregates)
    }
}
