//! Compares the guarantees and the costs of all systems under every fault family.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`measure`] | Applies the metrics of [`netsplit_compare::metrics`] to one run. |
//! | [`model_results`] | Finds the strongest consistency model that held in all runs. |
//! | [`aggregate`] | Combines the runs of one system under one nemesis. |
//! | `service_stats` | Adds up the availability and the latency under one nemesis. |
//! | [`row`] | Defines the figures from which the tables and the pages are rendered. |
//! | [`counterexamples`], [`gallery`] | Produce a shrunk run for every anomaly. |
//! | [`literature`] | Checks the results against published claims. |
//! | [`describe`], [`stored`] | Format the rows for a reader, and store them as CSV. |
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
pub mod row;
pub(crate) mod service_stats;
pub mod stored;
mod tour;

#[cfg(test)]
mod tests;

use crate::planted_bugs::bugs::BUGS;
use std::time::Duration;

use netsplit_campaign::SweepError;
use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_campaign::specification::cell::{Cell, RunParams, RunSize};
use netsplit_compare::experiment::{Experiment, MeasureError};
use netsplit_compare::inputs::{ComparedSystem, ComparisonSettings, Situation};
use netsplit_compare::plans::{Run, Scenario};
use netsplit_compare::table::Profile;
use netsplit_nemesis::partition::PARTITION;
use netsplit_programs::ProgramRegistry;
use netsplit_programs::config_types::ProgramCluster;
use netsplit_runtime::system::{Level, System};
use netsplit_workloads::retarget::RETARGET;

use crate::registry::Registry;
use crate::simulate;
use aggregate::Aggregate;
use measure::{Measurement, ServiceStats};

/// The names of the register workloads.
pub const REGISTER_WORKLOADS: [&str; 3] = ["register", "retarget", "registers"];

/// The name of the workload that only adds elements.
pub const SET_WORKLOAD: &str = "set";

/// The reason why a row could not be measured.
#[derive(Debug, thiserror::Error)]
pub enum MatrixError {
    /// One of the runs that give the verdicts failed.
    #[error(transparent)]
    Sweep(#[from] SweepError),
    /// One of the runs of `netsplit compare` failed.
    #[error(transparent)]
    Comparison(MeasureError),
}

/// The systems, nemeses and seeds that a comparison covers.
#[derive(Clone)]
pub struct Scope {
    /// The registry used to look up names.
    pub registry: Registry,
    /// The systems to compare.
    pub systems: Vec<&'static System>,
    /// The names of the nemeses.
    pub nemeses: Vec<String>,
    /// The number of seeds per workload.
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

    /// Returns whether the named system is in scope. An unlisted variant is if its correct implementation is.
    fn includes(&self, name: &str) -> bool {
        let is_listed = self.registry.systems().iter().any(|system| system.name == name);
        let bug = BUGS.iter().find(|bug| bug.system == name && !is_listed);
        let listed_name = bug.map_or(name, |bug| bug.twin);
        self.systems.iter().any(|system| system.name == listed_name)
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

    fn runs(&self, first_seed: u64, cells: &[Cell]) -> Vec<RunParams> {
        cells
            .iter()
            .flat_map(|cell| (first_seed..first_seed + self.seeds).map(|seed| self.run_params(cell, seed)))
            .collect()
    }

    /// Runs the cells and combines the measurements for each system and nemesis.
    pub fn measure_from(
        &self,
        first_seed: u64,
        cells: &[Cell],
        jobs: &Jobs<'_>,
    ) -> Result<Vec<Aggregate>, JobsError<MatrixError>> {
        let systems = self.systems.iter().map(|system| self.compared_system(system));
        let shorteners: Vec<ComparedSystem> = systems.filter(ComparedSystem::is_shortener).collect();

        let runs = self.runs(first_seed, cells);
        let measurements = jobs.try_map(&runs, |params| -> Result<_, MatrixError> {
            let RunParams { cell, seed, .. } = params;
            let trial = params.run(&self.registry)?;
            let Some(shortener) = shorteners.iter().find(|system| system.label == cell.system) else {
                return Ok(Measurement::from_trial(&trial));
            };

            // A row takes its availability and latency only from its first cell.
            let verdicts = Measurement::without_service(&trial);
            if cells.iter().find(|other| is_same_row(other, cell)) != Some(cell) {
                return Ok(verdicts);
            }
            Ok(Measurement { service: self.measure_common_requests(shortener, &cell.nemesis, *seed)?, ..verdicts })
        })?;

        let mut measurements = measurements.into_iter();
        let mut aggregates = Vec::new();
        for row in runs.chunk_by(|a, b| is_same_row(&a.cell, &b.cell)) {
            let mut aggregate = Aggregate::new(&row[0].cell.system, &row[0].cell.nemesis);
            for (run, measurement) in row.iter().zip(&mut measurements) {
                aggregate.add(&run.cell.workload, run.seed, measurement);
            }
            aggregates.push(aggregate);
        }

        for aggregate in aggregates.iter_mut().filter(|aggregate| aggregate.nemesis == PARTITION.name) {
            let profile = self.run_long_partitions(&aggregate.system, first_seed, jobs);
            let profile = profile.map_err(|error| error.map(MatrixError::Comparison))?;
            aggregate.service.majority = profile.served_on_side(true);
            aggregate.service.minority = profile.served_on_side(false);
        }
        Ok(aggregates)
    }

    /// Returns the settings with which `netsplit compare` has the cluster and the seeds of the matrix.
    fn comparison_settings(&self, system: &str) -> ComparisonSettings {
        let RunSize { nodes, length_ms, latency, .. } = self.size;
        let has_own_replicas = self.cluster_for(system).is_some_and(|cluster| !cluster.has_command_nodes());
        ComparisonSettings {
            seeds: self.seeds,
            duration: Duration::from_millis(length_ms),
            nodes: (!has_own_replicas).then_some(nodes),
            latency,
            ..ComparisonSettings::default()
        }
    }

    fn run_long_partitions(
        &self,
        name: &str,
        first_seed: u64,
        jobs: &Jobs<'_>,
    ) -> Result<Profile, JobsError<MeasureError>> {
        let system = self.systems.iter().find(|system| system.name == name).expect("every cell has a system in scope");
        let experiment = Experiment::plan(first_seed, self.compared_system(system), &self.comparison_settings(name));
        let is_partition = |run: &Run| matches!(run.scenario, Scenario::Situation(Situation::Partition, _));
        experiment.map_err(MeasureError::from)?.filter(is_partition).run(jobs, &|_, _| Ok(()))
    }

    /// Measures a link shortener in the run that `netsplit compare` performs under `nemesis`. The runs that give the
    /// verdicts cannot be compared, because each design supports other operations.
    fn measure_common_requests(
        &self,
        shortener: &ComparedSystem,
        nemesis: &str,
        seed: u64,
    ) -> Result<ServiceStats, SweepError> {
        let settings = self.comparison_settings(&shortener.label);
        let case = Run::under_first_nemesis(nemesis, RETARGET.name, seed).plan(shortener, &settings)?;
        Ok(ServiceStats::from_run(&case, &simulate::run(&case)?))
    }
}

/// Returns the workloads used to compare a system: a register workload and the set workload, as far as the system
/// supports them.
///
/// The first workload measures availability and latency. Compare-and-set is tested only if the system claims
/// linearizability.
pub fn workloads(system: &System, registry: &Registry) -> Vec<&'static str> {
    let is_linearizable = system.claims.iter().any(|claim| claim.level == Level::Linearizable);
    let is_supported =
        |name: &&str| registry.workload(name).is_ok_and(|workload| registry.check_supported(workload, system).is_ok());
    let register_workload =
        REGISTER_WORKLOADS.into_iter().filter(|name| is_linearizable || *name != "register").find(is_supported);
    let supported_workloads: Vec<&str> =
        register_workload.into_iter().chain(Some(SET_WORKLOAD).filter(is_supported)).collect();
    if !supported_workloads.is_empty() {
        return supported_workloads;
    }
    registry.first_supported_workload(system).map(|workload| workload.name).into_iter().collect()
}

fn is_same_row(a: &Cell, b: &Cell) -> bool {
    a.system == b.system && a.nemesis == b.nemesis
}
