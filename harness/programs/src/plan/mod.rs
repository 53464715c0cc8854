//! Adapts the generated faults and the load to a config.
//!
//! | Module | Purpose |
//! |---|---|
//! | `application` | Chooses the scenario of each seed for an application. |
//! | `call_faults`, `program_faults` | Generate the faults that depend on observed calls or on the config. |
//! | `default_faults` | Lists the faults of consecutive seeds for a server. |
//! | `outages`, `targeting` | Adjust generated faults to small clusters and to the config's restrictions. |
//! | `drills` | Plans the short runs of `netsplit grade`. |

mod application;
mod call_faults;
mod default_faults;
mod drills;
mod outages;
mod program_faults;
mod targeting;

use netsplit_core::deployment::{Server, Timing};
use netsplit_core::plan::case::Case;
use netsplit_core::plan::default_mix::ScenarioLoad;
use netsplit_core::plan::faults::{FaultRequest, GeneratedFaults, Planner, number_steps};
use netsplit_core::plan::{BadConfig, CLIENTS, Config, Delay, Latency, Setting, to_millis};
use netsplit_core::registry::Registry;
use netsplit_nemesis::application::APPLICATION;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::System;

use crate::config_types::ProgramCluster;
use crate::plan::application::SeedScenario;
use crate::plan::default_faults::{server_nemeses, with_interleaving};
use crate::plan::targeting::Targeting;

impl Planner for ProgramCluster {
    /// Generates the faults of the nemeses and of the config, and aims them at the hosts that the config allows.
    fn generate_faults(&self, mut request: FaultRequest<'_>) -> Result<GeneratedFaults, BadConfig> {
        let FaultRequest { seed, config, system, registry, .. } = request;
        if registry.node_kind().server().is_none() {
            request.reject_configured_nemeses()?;
        }

        // One-shot jobs have finished before the first fault begins.
        request.cluster.nodes.retain(|node| !self.is_job_node(node));
        let nodes = &request.cluster.nodes;

        let mut faults = generate_ordinary_faults(&request, self);
        if request.includes(&APPLICATION) {
            let scenario = SeedScenario::choose(seed, self, system, nodes);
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

        let targeting = Targeting::new(self, nodes);
        faults.schedule = number_steps(targeting.restrict(faults.schedule, &mut labeled_rng(seed, "targets")));
        faults.dead_nodes.retain(|node| targeting.may_stop(node));
        faults.fsync_latencies_ms.retain(|node, _| targeting.may_target(node));
        Ok(faults)
    }

    fn uses_application_faults(&self) -> bool {
        self.application.topology.is_some()
    }

    fn enumerates_scenarios(&self, nemesis: &str) -> bool {
        nemesis == APPLICATION.name || crate::config_types::drills::find(nemesis).is_some()
    }

    fn varies_default(&self, setting: Setting) -> bool {
        match setting {
            Setting::Clients | Setting::Rate => self.maelstrom.is_none(),
            Setting::Duration => self.application.recovery.is_some(),
            Setting::Workload | Setting::Nemesis | Setting::Nodes => false,
        }
    }

    fn default_nemeses(&self, system: &System, seed: u64, visit_index: u64, mix: String) -> String {
        if self.uses_application_faults() {
            return APPLICATION.name.to_owned();
        }

        let is_server = self.maelstrom.is_none();
        with_interleaving(system, seed, if is_server { server_nemeses(system, visit_index) } else { mix })
    }

    fn default_load(&self, registry: &Registry, system: &System, seed: u64, nemeses: &str) -> ScenarioLoad {
        let load_of = |seed| {
            let config = Config::default().with_default_load(seed, registry);
            (config.clients, config.rate)
        };
        if nemeses != APPLICATION.name {
            let (clients, rate) = load_of(seed);
            return ScenarioLoad { duration: Config::default().time_limit + self.lead_in(), clients, rate };
        }

        let scenario = SeedScenario::choose(seed, self, system, &self.all_nodes());
        // Seed 0 has the load that the config describes.
        let (clients, rate) = scenario.preferred_load(load_of(seed), load_of(0));
        ScenarioLoad { duration: scenario.preferred_length(self.lead_in()), clients, rate }
    }

    fn fix_latencies(&self, request: &FaultRequest<'_>, timing: &Timing, latencies: &mut [Latency]) {
        let mut node_link_ms = timing.node_link_ms;
        if self.application.local_network && request.config.latency.is_default() {
            node_link_ms.get_or_insert(0);
        }

        for link in latencies {
            // The clients are always the second host of their links.
            let fixed_ms = if link.b == CLIENTS { timing.client_link_ms } else { node_link_ms };
            if let Some(ms) = fixed_ms {
                link.ms = Delay::Fixed(ms);
            }
        }
    }

    /// Returns the number of seeds that cover every scenario, if the faults of `case` are a scenario of an application.
    fn count_scenarios(&self, case: &Case) -> Option<u64> {
        let is_scenario = case.nemesis == APPLICATION.name;
        is_scenario.then(|| SeedScenario::choose(case.seed, self, case.system, &case.nodes).scenario_count)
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
