//! Generates the plan of one run.
//!
//! Every situation runs the *workload*: a study's reads and updates, the standard mix of a link shortener, or else the
//! system's own workload. *Probe* requests to other keys time the pauses and reveal the losses. They enter no share of
//! anomalies.
//!
//! | Module | Purpose |
//! |---|---|
//! | `run` | Defines the kinds of runs. |
//! | `conditions` | Gives every system the same links and random faults. |
//! | `requests` | Defines the standard mix. |
//! | `planner` | Routes requests to nodes, and distributes them over clients. |
//! | `load` | Sends the workload and the steady probes. |
//! | `situations` | Places the faults of each situation. |
//! | `operations` | Plans the replacements, deploys, resizes and restores. |
//! | `probes`, `link_probes` | Plan the runs that each measure one figure. |

mod conditions;
mod link_probes;
mod load;
mod operations;
mod planner;
pub(crate) mod probes;
pub mod requests;
mod run;
pub mod situations;

pub(crate) use planner::Clients;
pub use run::{Probe, Run, Scenario};

use netsplit_programs::config_types::ProgramConfig;

use crate::inputs::regions::Placement;
use crate::inputs::{ComparedSystem, ComparisonSettings, Situation};
use crate::plan::case::Case;
use crate::plan::{BadConfig, Config};
use planner::Planner;

impl Run {
    /// Generates the run's plan.
    pub fn plan(&self, compared_system: &ComparedSystem, settings: &ComparisonSettings) -> Result<Case, BadConfig> {
        self.plan_with_clients(compared_system, settings).map(|(case, _)| case)
    }

    /// Generates the run's plan, and describes its clients too.
    pub(crate) fn plan_with_clients(
        &self,
        compared_system: &ComparedSystem,
        settings: &ComparisonSettings,
    ) -> Result<(Case, Clients), BadConfig> {
        if let Scenario::Placement(plan) = &self.scenario {
            return Ok((Case::from_plan(*plan.clone(), &compared_system.registry)?, Clients::default()));
        }

        let (mut case, placement) =
            self.generate(&self.config(compared_system, settings), compared_system, settings)?;
        let clients = self.plan_requests(&mut case, &placement, settings)?;
        if requests::lacks_updates(&case) {
            requests::replace_updates(&mut case.plan);
        }
        if settings.regions.is_some() && !compared_system.is_real() {
            conditions::shorten_setup(&mut case);
        }
        Ok((Case::from_plan(case.plan, &case.registry)?, clients))
    }

    /// Generates the run of `config` on the links and the disks of the comparison.
    pub(crate) fn generate(
        &self,
        config: &Config,
        compared_system: &ComparedSystem,
        settings: &ComparisonSettings,
    ) -> Result<(Case, Placement), BadConfig> {
        let mut case = Case::generate(self.plan_seed, config, &compared_system.registry)?;
        // A real program keeps the faults that suit its timeouts.
        if !compared_system.is_real() {
            conditions::apply(&mut case, config)?;
        }
        let placement = Placement::new(&case, settings.regions.as_ref())?;
        conditions::set_links_and_disks(&mut case, &self.scenario, &placement, settings);
        Ok((case, placement))
    }

    pub(crate) fn config(
        &self,
        ComparedSystem { system, registry, .. }: &ComparedSystem,
        settings: &ComparisonSettings,
    ) -> Config {
        let time_limit = match &self.scenario {
            Scenario::Situation(Situation::Nemesis(_) | Situation::Schedule(_), _) => settings.duration,
            _ => settings.warm_up() + self.fault_length(settings),
        };
        Config {
            system: system.name.to_owned(),
            workload: self.workload.clone(),
            nemesis: self.scenario.nemesis().to_owned(),
            nodes: settings.nodes.unwrap_or_else(|| Config::default_nodes(registry)),
            time_limit,
            rate: registry.program_config().map_or_default(|cluster| cluster.rate).unwrap_or(requests::DEFAULT_RATE),
            latency: settings.latency,
            ..Config::default()
        }
    }

    /// Sets the faults and the requests of the scenario.
    fn plan_requests(
        &self,
        case: &mut Case,
        placement: &Placement,
        settings: &ComparisonSettings,
    ) -> Result<Clients, BadConfig> {
        let is_search = matches!(self.scenario, Scenario::Situation(..)) && !self.scenario.is_in_table(settings);
        if is_search && settings.traffic.is_none() {
            requests::apply_default_workload(case, case.length_ms - case.start_ms);
            return Ok(Clients::default());
        }

        // The other runs measure the service at certain nodes, and already route their requests around a failure.
        case.plan.retries_requests &= self.scenario.situation().is_some_and(Situation::has_passing_faults);

        let planner = Planner::new(case, placement, settings);
        match &self.scenario {
            Scenario::Probe(probe) => Ok(probes::plan(planner, probe)),
            Scenario::Situation(situation, hosts) if !is_search => situations::plan(planner, situation, hosts, self),
            _ => Ok(situations::plan_workload_only(planner)),
        }
    }
}
