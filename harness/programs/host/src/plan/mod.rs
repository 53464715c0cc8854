//! Adapts the generated faults and the load to a config.
//!
//! | Module | Purpose |
//! |---|---|
//! | `application` | Chooses the scenario of each seed for an application. |
//! | `call_faults`, `program_faults` | Generate the faults that depend on observed calls or on the config. |
//! | `outages`, `targeting` | Adjust generated faults to small clusters and to the config's restrictions. |
//! | `drills` | Plans the short runs of `netsplit grade`. |

mod application;
mod call_faults;
mod drills;
mod outages;
mod program_faults;
mod targeting;

use netsplit_core::config::ProgramCluster;
use netsplit_core::deployment::Server;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::default_mix::ScenarioLoad;
use netsplit_core::plan::faults::{FaultRequest, GeneratedFaults, Planner, number_steps};
use netsplit_core::plan::{BadConfig, Config, to_millis};
use netsplit_core::registry::Registry;
use netsplit_nemesis::application::APPLICATION;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::System;

use crate::plan::application::SeedScenario;
use crate::plan::targeting::Targeting;

/// Plans the runs of a config.
pub(crate) struct ProgramPlanner;

impl Planner for ProgramPlanner {
    /// Generates the faults of the nemeses and of the config, and aims them at the hosts that the config allows.
    fn generate_faults(&self, mut request: FaultRequest<'_>) -> Result<GeneratedFaults, BadConfig> {
        let FaultRequest { seed, config, system, registry, .. } = request;
        let programs = registry.cluster().expect("a registry without a config plans simulated runs");
        if registry.node_kind().server().is_none() {
            request.reject_configured_nemeses()?;
        }

        // One-shot jobs have finished before the first fault begins.
        request.cluster.nodes.retain(|node| !programs.is_job_node(node));
        let nodes = &request.cluster.nodes;

        let mut faults = generate_ordinary_faults(&request, programs);
        if request.includes(&APPLICATION) {
            let scenario = SeedScenario::choose(seed, programs, system, nodes);
            faults.schedule.extend(scenario.schedule(config.time_limit, &request.cluster, registry));
        }
        program_faults::add_configured(
            &mut faults.schedule,
            seed,
            &request.nemeses,
            config.time_limit,
            registry,
            nodes,
        )
        .map_err(BadConfig::Inconsistent)?;

        let targeting = Targeting::new(programs, nodes);
        faults.schedule = number_steps(targeting.restrict(faults.schedule, &mut labeled_rng(seed, "targets")));
        faults.dead_nodes.retain(|node| targeting.may_stop(node));
        faults.fsync_latencies_ms.retain(|node, _| targeting.may_target(node));
        Ok(faults)
    }

    /// Returns the load for the scenario of `seed`, if `nemeses` selects the scenarios of an application.
    fn scenario_load(&self, registry: &Registry, system: &System, seed: u64, nemeses: &str) -> Option<ScenarioLoad> {
        if nemeses != APPLICATION.name {
            return None;
        }

        let programs = registry.cluster()?;
        let scenario = SeedScenario::choose(seed, programs, system, &programs.all_nodes());

        let load_of = |seed| {
            let config = Config::default().with_default_load(seed, registry);
            (config.clients, config.rate)
        };
        // Seed 0 has the load that the config describes.
        let (clients, rate) = scenario.preferred_load(load_of(seed), load_of(0));

        Some(ScenarioLoad { duration: scenario.preferred_length(programs.lead_in()), clients, rate })
    }

    /// Returns the number of seeds that cover every scenario, if the faults of `case` are a scenario of an application.
    fn count_scenarios(&self, case: &Case) -> Option<u64> {
        let cluster = case.plan.cluster.as_ref().filter(|_| case.nemesis == APPLICATION.name)?;
        Some(SeedScenario::choose(case.seed, cluster, case.system, &case.nodes).scenario_count)
    }

    fn finish_case(&self, case: Case) -> Result<Case, BadConfig> {
        drills::apply(case)
    }
}

/// Generates the faults of the nemeses that also apply to Rust nodes, with times that suit the programs.
fn generate_ordinary_faults(request: &FaultRequest<'_>, programs: &ProgramCluster) -> GeneratedFaults {
    let time_limit = request.config.time_limit;
    let min_fault_time = Config::default().time_limit.min(time_limit / 4);
    let lead_in = programs.lead_in().min(time_limit.saturating_sub(min_fault_time));
    let length = time_limit.saturating_sub(lead_in);

    let timeouts = request.registry.node_kind().server().map(Server::timeouts);
    let mut faults = request.generate(length, timeouts.as_deref());

    if timeouts.is_some() {
        let hosts = request.cluster.hosts();
        outages::fill_empty_sides(&mut faults.schedule, &hosts, &mut labeled_rng(request.seed, "empty sides"));

        // The built-in servers keep the faults with which their published results were measured.
        if programs.file.is_some() && programs.application.topology.is_none() {
            outages::limit_outages(&mut faults.schedule, &hosts, length);
            outages::leave_time_to_serve(&mut faults.schedule, &hosts, length, programs.start);
        }
    }

    for step in &mut faults.schedule {
        step.at_ms += to_millis(lead_in);
    }
    faults
}
