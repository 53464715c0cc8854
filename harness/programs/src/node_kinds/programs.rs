//! Nodes that are Linux programs that are described by a cluster config file.

use std::time::Duration;

use netsplit_core::deployment::{
    ClientRun, DEFAULT_TICK_MS, MIN_RECOVERY_TIME, NodeKind, NodeSettings, OuterPhases, Server, Timing,
};
use netsplit_core::plan::case::Case;
use netsplit_runtime::net::Net;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::Level;
use netsplit_workloads::link_api::LINK_API;
use netsplit_workloads::{Client, Script, Workload, WorkloadShape};

use crate::application::actions::{self, ACTIONS, links};
use crate::application::checks::convergence_time;
use crate::config::NO_REPLAY_REASON;
use crate::config_types::{
    Links, ProgramCluster, ProgramsNotAllowedError, RecoverySettings, RunContext, TEST_COMMANDS_WORKLOAD,
};
use crate::node_kinds::InstalledPrograms;

/// The most clients that perform the setup and the final reads of `[links]`. A burst from all clients of a comparison can
/// exhaust the connection pool of a service that handles the workload.
const MAX_SETUP_CLIENTS: usize = 8;

impl ProgramCluster {
    /// Returns the `[links]` table if `workload` sends all of its requests.
    fn whole_api(&self, workload: &Workload) -> Option<&Links> {
        self.application.links.as_deref().filter(|_| workload.name == LINK_API.name)
    }

    pub(super) fn installed_programs(&self, case: &Case) -> Result<InstalledPrograms, ProgramsNotAllowedError> {
        self.check_allowed()?;
        let mounts = self.mounts();
        let run_context =
            RunContext { nodes: &case.nodes, seed: case.seed, config_dir: &mounts.path_in_node(self.config_dir()) };
        let node_programs = self.programs_for_run(run_context);
        Ok(InstalledPrograms {
            client_commands: self.client_programs(case.workload, run_context, case.scripts.len()),
            port: self.port,
            real_time_ports: self.real_time.then(|| self.candidate_ports(&node_programs)),
            initial_clock_time: self.initial_clock_time(),
            protocol: None,
            command_search_path: (!self.application.is_empty()).then(|| self.project_search_path(&mounts)),
            mounts,
            node_programs,
        })
    }
}

impl NodeKind for &ProgramCluster {
    fn settings(&self) -> NodeSettings {
        NodeSettings {
            default_nodes: self.default_node_count(),
            nemesis_overrides: &[],
            fault_gap_permille: 1000,
            max_setup_clients: if self.application.links.is_some() { MAX_SETUP_CLIENTS } else { usize::MAX },
            varies_default_mix: false,
            has_parameters: false,
            reads_clock_when_idle: true,
            has_tcp_backoff: true,
            no_replay_reason: self.real_time.then_some(NO_REPLAY_REASON),
            has_expensive_runs: true,
            needs_startup_time: true,
            may_miss_deadlines: true,
            may_redirect_requests: true,
            discovers_nodes: self.discover.is_some(),
            infers_leader: true,
            may_be_misconfigured: true,
            diagnoses_config: true,
            checks_exits: true,
            has_unstructured_logs: true,
            has_known_design: false,
            has_services: !self.application.without_fault_settings().is_empty(),
            may_have_independent_nodes: false,
        }
    }

    fn validation_error(&self) -> Option<String> {
        self.find_error().map(|error| error.reason)
    }

    fn unsupported_reason(&self, family: &str) -> Option<String> {
        (!self.supports_fault_family(family))
            .then(|| format!("`{family}` faults are not supported with --real-time; choose another nemesis"))
    }

    fn timing(&self, _rate: u32, _clients: usize, has_setup: bool) -> Timing {
        let ProgramCluster { start, quiet, deadline, .. } = **self;
        // A server that is slow to converge may need several attempts before a member can rejoin.
        let recovery = quiet.saturating_mul(3).clamp(MIN_RECOVERY_TIME, Duration::from_mins(1));
        let stall_timeout = self.application.recovery.as_ref().map(RecoverySettings::stall_timeout);
        let creates_links = has_setup && self.application.links.is_some();
        Timing {
            startup_time: if creates_links { start.saturating_add(links::SETUP_TIME) } else { start },
            settle_time: quiet,
            recovery_time: stall_timeout.unwrap_or(recovery),
            request_timeout: deadline,
            tick_ms: DEFAULT_TICK_MS,
            client_link_ms: None,
            node_link_ms: None,
        }
    }

    fn settle_time_for(&self, model: Level) -> Option<Duration> {
        // The settle time of the config already suits its own guarantee.
        convergence_time(self, model).filter(|_| convergence_time(self, self.promises).is_none())
    }

    fn generate_scripts(&self, workload: &Workload, seed: u64, shape: &WorkloadShape) -> Vec<Script> {
        if workload.name == ACTIONS.name {
            return actions::generate_scripts(self, seed, shape);
        }
        if workload.name == TEST_COMMANDS_WORKLOAD {
            return self.generate_test_commands(seed, shape);
        }
        let rng = &mut labeled_rng(seed, workload.name);
        let scripts = match self.key_generation(workload, seed) {
            Some((keys, generate_scripts)) => generate_scripts(rng, shape, keys),
            None => (workload.generate)(rng, shape),
        };
        match self.whole_api(workload) {
            Some(links) => links::whole_api::adapt_scripts(links, scripts),
            None => self.adapt_scripts(workload.name, scripts),
        }
    }

    fn generate_outer_phases(&self, workload: &Workload, seed: u64, shape: &WorkloadShape) -> Option<OuterPhases> {
        if let Some(links) = self.whole_api(workload) {
            let final_ops = (workload.finale)(&self.generate_scripts(workload, seed, shape));
            let quiet_phase = links::whole_api::quiet_requests(links);
            return Some(OuterPhases { setup: Vec::new(), final_ops, quiet_phase, final_nodes: shape.nodes.clone() });
        }
        (workload.name == ACTIONS.name).then(|| actions::generate_phases(self, seed, shape))
    }

    fn create_client(&self, workload: &Workload, run: &ClientRun<'_>, net: Net) -> Box<dyn Client> {
        if workload.name == ACTIONS.name {
            actions::create_client(self, run, net)
        } else if self.example_workloads().iter().all(|enabled| enabled.name != workload.name) {
            self.create_table_client(workload.name, run, &net)
        } else if self.application.links.is_some() {
            links::create_client(self, workload, run, net)
        } else {
            (workload.client)(net.with_http_port(self.port), run.request_timeout)
        }
    }

    fn server(&self) -> Option<&dyn Server> {
        Some(*self)
    }
}
