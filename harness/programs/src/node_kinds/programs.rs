//! Nodes that are Linux programs that are described by a cluster config file.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::LocalBoxFuture;
use netsplit_core::config::application::links::Links;
use netsplit_core::config::application::recovery::RecoverySettings;
use netsplit_core::config::application::test_commands::TEST_COMMANDS_WORKLOAD;
use netsplit_core::config::{ProgramCluster, ProgramsNotAllowedError};
use netsplit_core::deployment::{
    CallAttempt, ClientRun, DEFAULT_TICK_MS, MIN_RECOVERY_TIME, NodeKind, OuterPhases, Server, Settings, Timing,
};
use netsplit_core::plan::case::Case;
use netsplit_runtime::net::Net;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_workloads::link_api::LINK_API;
use netsplit_workloads::load::KeyDistribution;
use netsplit_workloads::{Client, Script, Workload, WorkloadShape};

use crate::application::actions::{self, ACTIONS, links};
use crate::config::NO_REPLAY_REASON;
use crate::node_kinds::InstalledPrograms;
use crate::view::{ClusterView, RunContext};

/// The programs in a cluster config.
pub(super) struct ProgramNodes<'c>(pub(super) ClusterView<'c>);

impl ProgramNodes<'_> {
    /// Returns the `[links]` table if `workload` sends all of its requests.
    fn whole_api(&self, workload: &Workload) -> Option<&Links> {
        self.0.application.links.as_deref().filter(|_| workload.name == LINK_API.name)
    }

    pub(super) fn programs(&self, case: &Case) -> Result<InstalledPrograms, ProgramsNotAllowedError> {
        let cluster = &self.0;
        cluster.check_allowed()?;
        let mounts = cluster.mounts(case.format);
        let run_context = RunContext {
            nodes: &case.nodes,
            seed: case.seed,
            plan_format: case.format,
            config_dir: &mounts.path_in_node(cluster.config_dir()),
        };
        let node_programs = cluster.programs_for_run(run_context);
        Ok(InstalledPrograms {
            client_commands: cluster.client_programs(case.workload, run_context, case.scripts.len()),
            port: cluster.port,
            real_time_ports: cluster.real_time.then(|| cluster.candidate_ports(&node_programs)),
            initial_clock_time: cluster.initial_clock_time(),
            protocol: None,
            command_search_path: (!cluster.application.is_empty()).then(|| cluster.project_search_path(&mounts)),
            mounts,
            node_programs,
        })
    }
}

impl NodeKind for ProgramNodes<'_> {
    fn settings(&self) -> Settings {
        Settings {
            default_nodes: self.0.default_node_count(),
            nemesis_overrides: &[],
            fault_gap_permille: 1000,
            uses_server_fault_mix: true,
            has_tcp_backoff: true,
            no_replay_reason: self.0.real_time.then_some(NO_REPLAY_REASON),
            has_expensive_runs: true,
            needs_startup_time: true,
            may_miss_deadlines: true,
            may_redirect_requests: true,
            infers_leader: true,
            may_be_misconfigured: true,
            diagnoses_config: true,
            checks_exits: true,
            has_unstructured_logs: true,
            has_known_design: false,
            has_services: !self.0.application.without_fault_settings().is_empty(),
            requires_effective_fault: true,
        }
    }

    fn validation_error(&self) -> Option<String> {
        self.0.validation_error().map(|error| error.reason)
    }

    fn unsupported_reason(&self, family: &str) -> Option<String> {
        (!self.0.supports_fault_family(family))
            .then(|| format!("`{family}` faults are not supported with --real-time; choose another nemesis"))
    }

    fn timing(&self, _rate: u32, _clients: usize, has_setup: bool) -> Timing {
        let ProgramCluster { start, quiet, deadline, .. } = *self.0;
        // A server that is slow to converge may need several attempts before a member can rejoin.
        let recovery = quiet.saturating_mul(3).clamp(MIN_RECOVERY_TIME, Duration::from_mins(1));
        let stall_timeout = self.0.application.recovery.as_ref().map(RecoverySettings::stall_timeout);
        let creates_links = has_setup && self.0.application.links.is_some();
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

    fn generate_scripts(&self, workload: &Workload, seed: u64, shape: &WorkloadShape) -> Vec<Script> {
        if workload.name == ACTIONS.name {
            return actions::generate_scripts(&self.0, seed, shape);
        }
        if workload.name == TEST_COMMANDS_WORKLOAD {
            return self.0.generate_test_commands(seed, shape);
        }
        let rng = &mut labeled_rng(seed, workload.name);
        let scripts = match self.0.key_distribution(workload, seed) {
            Some((keys, generate_scripts)) => generate_scripts(rng, shape, keys),
            None => (workload.generate)(rng, shape),
        };
        match self.whole_api(workload) {
            Some(links) => links::whole_api::adapt_scripts(links, scripts),
            None => self.0.adapt_scripts(workload.name, scripts),
        }
    }

    fn generate_outer_phases(&self, workload: &Workload, seed: u64, shape: &WorkloadShape) -> Option<OuterPhases> {
        if let Some(links) = self.whole_api(workload) {
            let mut final_ops = (workload.finale)(&self.generate_scripts(workload, seed, shape));
            final_ops.extend(links::whole_api::quiet_requests(links));
            return Some(OuterPhases { setup: Vec::new(), final_ops, final_nodes: shape.nodes.clone() });
        }
        (workload.name == ACTIONS.name).then(|| actions::generate_phases(&self.0, seed, shape))
    }

    fn create_client(&self, workload: &Workload, run: &ClientRun<'_>, net: Net) -> Box<dyn Client> {
        if workload.name == ACTIONS.name {
            actions::create_client(&self.0, run, net)
        } else if self.0.example_workloads().iter().all(|enabled| enabled.name != workload.name) {
            self.0.create_client(workload.name, run, &net)
        } else if self.0.application.links.is_some() {
            links::create_client(&self.0, workload, run, net)
        } else {
            (workload.client)(net.with_http_port(self.0.port), run.request_timeout)
        }
    }

    fn server(&self) -> Option<&dyn Server> {
        Some(self)
    }
}

impl Server for ProgramNodes<'_> {
    fn timeouts(&self) -> Vec<Duration> {
        self.0.timeouts.iter().flatten().map(|timeout| timeout.0).collect()
    }

    fn clients_and_rate(&self, seed: u64, defaults: (usize, u32)) -> (usize, u32) {
        self.0.clients_and_rate(seed, defaults)
    }

    fn key_distribution(&self, workload: &Workload, seed: u64) -> Option<KeyDistribution> {
        self.0.key_distribution(workload, seed).map(|(keys, _)| keys)
    }

    fn probe_readiness<'a>(&'a self, net: &'a Net, node: &'a Arc<str>, request_timeout: Duration) -> CallAttempt<'a> {
        self.0.probe_readiness(net, node, request_timeout).boxed_local()
    }

    fn query_leader<'a>(
        &'a self,
        net: &'a Net,
        nodes: &'a [String],
        node: &'a Arc<str>,
        request_timeout: Duration,
    ) -> LocalBoxFuture<'a, Option<Arc<str>>> {
        self.0.query_leader(net, nodes, node, request_timeout).boxed_local()
    }
}
