//! Programs of Linux, which a cluster's file describes.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::LocalBoxFuture;
use netsplit_runtime::net::Net;
use netsplit_runtime::node::dice::dice;
use netsplit_workloads::load::Keys;
use netsplit_workloads::{Client, Script, Shape, Workload};

use crate::cluster::{ClusterView, NO_REPLAY, NotAllowed, ProgramCluster, Run};
use netsplit_core::deployment::{Attempt, Deployment, Installed, RECOVERY, Server, Settings, Size, TICK_MS, Timing};

/// The programs of this description.
pub(super) struct Described<'c>(pub(super) ClusterView<'c>);

impl Deployment for Described<'_> {
    fn settings(&self) -> Settings {
        Settings {
            default_nodes: self.0.nodes,
            nemesis_overrides: &[],
            calm_permille: 1000,
            uses_server_fault_mix: true,
            has_tcp_backoff: true,
            no_replay_reason: self.0.real_time.then_some(NO_REPLAY),
            uses_engine: true,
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
            requires_effective_fault: true,
        }
    }

    fn flaw(&self) -> Option<String> {
        self.0.flaw().map(|flaw| flaw.reason)
    }

    fn spared(&self, family: &str) -> Option<String> {
        (!self.0.can_have(family))
            .then(|| format!("`{family}` faults are not supported with --real-time; choose another nemesis"))
    }

    fn timing(&self, _rate: u32, _clients: usize, _has_setup: bool) -> Timing {
        let ProgramCluster { start, quiet, deadline, .. } = *self.0;
        // A server that needs long to agree may need several tries to take a member back.
        let recovery = quiet.saturating_mul(3).clamp(RECOVERY, Duration::from_mins(1));
        Timing { start, quiet, recovery, deadline, tick_ms: TICK_MS, client_link_ms: None, node_link_ms: None }
    }

    fn scripts(&self, workload: &Workload, seed: u64, shape: &Shape) -> Vec<Script> {
        let rng = &mut dice(seed, workload.name);
        let scripts = match self.0.keys(workload, seed) {
            Some((keys, generate)) => generate(rng, shape, keys),
            None => (workload.generate)(rng, shape),
        };
        self.0.fitted(workload.name, scripts)
    }

    fn client(
        &self,
        workload: &Workload,
        nodes: &[String],
        plan_format: u32,
        net: Net,
        deadline: Duration,
    ) -> Box<dyn Client> {
        self.0.client(workload.name, nodes, &net, deadline, self.0.client_version(plan_format))
    }

    fn programs(&self, run: &Size<'_>) -> Result<Option<Installed>, NotAllowed> {
        let cluster = &self.0;
        cluster.check_allowed()?;
        let mounts = cluster.mounts(run.plan_format);
        let values = Run { nodes: run.nodes, seed: run.seed, here: &mounts.path_in_node(cluster.here()) };
        let nodes = cluster.programs_in(values);
        Ok(Some(Installed {
            clients: cluster.client_programs(run.workload, values, run.clients),
            port: cluster.port,
            in_real_time: cluster.real_time.then(|| cluster.ports(&nodes)),
            clocks_begin: cluster.clocks_begin(),
            protocol: None,
            mounts,
            nodes,
        }))
    }

    fn server(&self) -> Option<&dyn Server> {
        Some(self)
    }
}

impl Server for Described<'_> {
    fn timeouts(&self) -> Vec<Duration> {
        self.0.timeouts.iter().flatten().map(|timeout| timeout.0).collect()
    }

    fn clients_and_rate(&self, seed: u64, usual: (usize, u32)) -> (usize, u32) {
        self.0.clients_and_rate(seed, usual)
    }

    fn keys(&self, workload: &Workload, seed: u64) -> Option<Keys> {
        self.0.keys(workload, seed).map(|(keys, _)| keys)
    }

    fn try_ready<'a>(&'a self, net: &'a Net, node: &'a Arc<str>, deadline: Duration) -> Attempt<'a> {
        self.0.try_ready(net, node, deadline).boxed_local()
    }

    fn ask_leader<'a>(
        &'a self,
        net: &'a Net,
        nodes: &'a [String],
        node: &'a Arc<str>,
        deadline: Duration,
    ) -> LocalBoxFuture<'a, Option<Arc<str>>> {
        self.0.ask_leader(net, nodes, node, deadline).boxed_local()
    }
}
