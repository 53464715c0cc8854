//! The comparison: what every system keeps of its promises, and what that costs, under every family of faults.
//!
//! | part | what it is |
//! |---|---|
//! | [`measure`] | what one run adds |
//! | [`rungs`] | the strongest model that held in all runs |
//! | [`aggregate`] | a system under a nemesis, all its runs together |
//! | [`counterexamples`], [`gallery`] | a small run for every anomaly |
//! | [`literature`] | what is known of these systems, beside what the runs show |
//! | [`describe`], [`stored`] | the columns: as CSV, as Markdown; and the aggregates that a CSV tells of |
//! | [`messages`] | what larger clusters send for each operation |
//! | `long_partition` | availability on each side of one long partition |
//! | `summary` | the side-by-side table, which `netsplit compare` also uses |
//! | [`choice`], [`page`], [`chart`] | the page, which begins with a choice between six designs |
//!
//! Two workloads of each system are run: registers, for the models and for what clients meet, and a set, for lost writes.
//! All is a function of the seeds: the same bytes with any number of jobs, on any machine.

pub mod aggregate;
mod chart;
pub mod choice;
pub mod counterexamples;
pub mod describe;
pub mod gallery;
pub mod literature;
pub(crate) mod long_partition;
pub mod measure;
pub mod messages;
pub mod page;
pub mod rungs;
pub mod stored;
pub(crate) mod summary;

#[cfg(test)]
mod tests;

/// The path of version 0.1.0.
#[doc(hidden)]
pub mod cell {
    pub use super::aggregate::Aggregate as Cell;
}

use netsplit_runtime::system::{Level, System};

use crate::cluster::ProgramCluster;
#[doc(hidden)]
pub use crate::compat::in_comparison::*;
use crate::pipeline::Trial;
use crate::registry::Registry;
use aggregate::Aggregate;
use measure::Measurement;
use netsplit_campaign::SweepError;
use netsplit_campaign::cell::{Cell, RunParams, RunSize};
use netsplit_campaign::jobs::{Jobs, JobsError};

/// The workloads of registers.
pub const REGISTER_WORKLOADS: [&str; 3] = ["register", "retarget", "registers"];

/// The workload of lost writes.
pub const SET_WORKLOAD: &str = "set";

/// What is to be compared, over how many seeds.
#[derive(Clone)]
pub struct Scope {
    /// Where the names are looked up.
    pub registry: Registry,
    /// The systems.
    pub systems: Vec<&'static System>,
    /// The names of the nemeses.
    pub nemeses: Vec<String>,
    /// How many seeds of every workload, from 0.
    pub seeds: u64,
    /// How large every run is.
    pub size: RunSize,
    /// The programs of one of the systems, if that is a cluster of them.
    pub cluster: Option<ProgramCluster>,
}

/// The workloads by which a system is compared, the first for what clients meet: the registers that fit what it claims,
/// and the set, as far as it serves them. Only a system that claims to be linearizable is asked to compare and set.
pub fn workloads(system: &System, registry: &Registry) -> Vec<&'static str> {
    let is_linearizable = system.claims.iter().any(|claim| claim.level == Level::Linearizable);
    let is_supported =
        |name: &&&str| registry.workload(name).is_ok_and(|workload| registry.check_supported(workload, system).is_ok());
    let registers = REGISTER_WORKLOADS
        .iter()
        .filter(|name| is_linearizable || **name != "register")
        .find(|name| is_supported(name));
    let supported: Vec<&str> =
        registers.into_iter().chain([&SET_WORKLOAD].into_iter().filter(is_supported)).copied().collect();
    if !supported.is_empty() {
        return supported;
    }
    // What is no shortener is measured by the workload that was made for it.
    registry.workload_for(system).map(|workload| workload.name).into_iter().collect()
}

impl Scope {
    /// Every cell: those of one system and one nemesis stand together, and the first of them is for what clients meet.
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

    /// The run of a cell with a seed.
    pub fn run_params(&self, cell: &Cell, seed: u64) -> RunParams {
        RunParams { cell: cell.clone(), size: self.size, seed, cluster: self.cluster_for(&cell.system).cloned() }
    }

    /// The programs of the system of this name, if it is the one that has some.
    fn cluster_for(&self, system: &str) -> Option<&ProgramCluster> {
        self.cluster.as_ref().filter(|cluster| cluster.system().name == system)
    }

    /// What is taken of the runs of some cells, cell by cell and seed by seed.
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

    /// Runs some cells, and adds up what those of one system and one nemesis show.
    pub fn measure(&self, cells: &[Cell], jobs: &Jobs<'_>) -> Result<Vec<Aggregate>, JobsError<SweepError>> {
        let mut aggregates: Vec<Aggregate> = Vec::new();
        for (RunParams { cell, seed, .. }, measure) in self.run(cells, jobs, Measurement::from_trial)? {
            let is_same = |last: &Aggregate| last.system == cell.system && last.nemesis == cell.nemesis;
            if !aggregates.last().is_some_and(is_same) {
                aggregates.push(Aggregate::new(&cell.system, &cell.nemesis));
            }
            aggregates.last_mut().expect("the list is not empty after the push").add(&cell.workload, seed, measure);
        }
        Ok(aggregates)
    }
}
