//! What is tested, as plans, simulations, verdicts and reports know it: what runs on the nodes, how clients ask it, and what else shows
//! that it is wrong.
//!
//! | Implementation | Location | Nodes |
//! |---|---|---|
//! | `rust_nodes` | This module | Rust futures inside the simulation |
//! | `programs` | `netsplit-programs` | Linux programs that a config file describes |
//! | `maelstrom` | `netsplit-programs` | Programs that implement the Maelstrom protocol |

mod rust_nodes;
mod settings;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use netsplit_checker::{Checker, Evidence, Value};
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::node::dice::labeled_rng;
use netsplit_runtime::system::Fsync;
use netsplit_workloads::load::KeyDistribution;
use netsplit_workloads::{Client, ConsistencyGuarantee, Script, Shape, Workload};
use turmoil::Sim;

use crate::cluster::node_program::NodeProgram;
use crate::cluster::{Mounts, ProgramCluster, ProgramsNotAllowedError};
use crate::recording::error_kinds::ErrorKinds;
use crate::recording::{Mistake, Panicked, Recording};
use crate::stdio_protocol::Protocol;
use crate::untrusted::shell_quote;
use rust_nodes::RustNodes;
pub use settings::Settings;

/// The usual step of a simulation.
pub const DEFAULT_TICK_MS: u64 = 5;

/// The function that returns the deployment for a config. `netsplit-programs` registers it at link time.
pub struct ProgramDeployments(pub fn(&ProgramCluster) -> Box<dyn Deployment + '_>);

inventory::collect!(ProgramDeployments);

/// What runs on the nodes of a plan that has this description of its programs, or none.
pub fn for_cluster(cluster: Option<&ProgramCluster>) -> Box<dyn Deployment + '_> {
    match cluster {
        None => Box::new(RustNodes),
        Some(cluster) => {
            let registration = inventory::iter::<ProgramDeployments>.into_iter().next();
            let ProgramDeployments(deploy) = registration.expect("a crate that runs configs links `netsplit-programs`");
            deploy(cluster)
        }
    }
}

/// Returns the names of all nodes. The first `client_facing_count` nodes receive client requests.
pub fn node_names(cluster: Option<&ProgramCluster>, client_facing_count: usize) -> Vec<String> {
    cluster.map_or_else(
        || (1..=client_facing_count).map(|n| format!("n{n}")).collect(),
        |cluster| cluster.node_names(client_facing_count),
    )
}

/// Returns the nodes among `nodes` that receive client requests.
pub fn client_facing_nodes(cluster: Option<&ProgramCluster>, nodes: &[String]) -> Vec<String> {
    cluster.map_or_else(|| nodes.to_vec(), |cluster| cluster.client_facing_nodes(nodes))
}

/// Returns the command-line arguments that select the system named `system`.
pub fn format_system_flags(cluster: Option<&ProgramCluster>, system: &str) -> String {
    let Some(ProgramCluster { file, date, real_time, .. }) = cluster else { return system.to_owned() };
    let system_arg = file.as_ref().map_or_else(|| system.to_owned(), |file| format!("--config {}", shell_quote(file)));
    let date = date.as_ref().map(|date| format!(" --date {date}"));
    let real_time = real_time.then(|| " --real-time".to_owned());
    [Some(system_arg), date, real_time].into_iter().flatten().collect()
}

/// What is tested. What most kinds have in common needs no words of a new one.
pub trait Deployment {
    /// Returns the properties in which the kinds of deployment differ.
    fn settings(&self) -> Settings;

    /// What can't be in its description.
    fn flaw(&self) -> Option<String> {
        None
    }

    /// Why faults of this family can't be done to it.
    fn spared(&self, family: &str) -> Option<String>;

    /// How long its phases are, for clients that ask so often; `has_setup` is whether something is done before the main phase.
    fn timing(&self, rate: u32, clients: usize, has_setup: bool) -> Timing;

    /// What each client does.
    fn scripts(&self, workload: &Workload, seed: u64, shape: &Shape) -> Vec<Script> {
        (workload.generate)(&mut labeled_rng(seed, workload.name), shape)
    }

    /// A client, each of whose calls has this deadline.
    fn client(
        &self,
        workload: &Workload,
        nodes: &[String],
        plan_format: u32,
        net: Net,
        deadline: Duration,
    ) -> Box<dyn Client>;

    /// The checkers that judge a history.
    fn checkers(
        &self,
        workload: &Workload,
        guarantee: ConsistencyGuarantee,
        _errors: &ErrorKinds,
    ) -> Vec<Box<dyn Checker>> {
        (workload.checkers)(guarantee)
    }

    /// The programs of its hosts, and of its clients if they are programs; `None` if there are none.
    fn programs(&self, _run: &RunParams<'_>) -> Result<Option<InstalledPrograms>, ProgramsNotAllowedError> {
        Ok(None)
    }

    /// Returns the additional abilities of nodes that serve requests on a port, as described by a config file.
    fn server(&self) -> Option<&dyn Server> {
        None
    }

    /// Returns the additional abilities of nodes whose messages netsplit understands.
    fn message_protocol(&self) -> Option<&dyn MessageProtocol> {
        None
    }
}

/// Nodes that netsplit can probe, and whose load varies with the seed.
pub trait Server {
    /// Returns the timeouts after which the nodes react to a fault. Many faults last slightly longer than one of them.
    fn timeouts(&self) -> Vec<Duration>;

    /// How many clients this seed has and how fast they ask, where nobody says it.
    fn clients_and_rate(&self, seed: u64, defaults: (usize, u32)) -> (usize, u32);

    /// The keys of this seed, if they are drawn.
    fn keys(&self, workload: &Workload, seed: u64) -> Option<KeyDistribution>;

    /// Checks once whether a node is ready for clients.
    fn try_ready<'a>(&'a self, net: &'a Net, node: &'a Arc<str>, deadline: Duration) -> Attempt<'a>;

    /// Asks `node` for the current leader. The result is `None` if the node does not name a leader.
    fn ask_leader<'a>(
        &'a self,
        net: &'a Net,
        nodes: &'a [String],
        node: &'a Arc<str>,
        deadline: Duration,
    ) -> LocalBoxFuture<'a, Option<Arc<str>>>;
}

/// Nodes that exchange messages in a format that netsplit understands.
pub trait MessageProtocol {
    /// The command that draws these runs of it, if it has one of its own.
    fn command(&self, runs: &RunSelection<'_>) -> Option<String>;

    /// Starts what its nodes may ask beside one another.
    fn start_services(&self, sim: &mut Sim<'_>, seed: u64, net: &dyn Fn(&str) -> Net);

    /// What a node did wrong when it ended a run early, if that is not a panic of the run's own code.
    fn mistake(&self, end: &Panicked, at: Duration) -> Option<Mistake>;

    /// Adds to evidence what only somebody who reads its messages can know.
    fn explain(&self, evidence: &mut Evidence, recording: &Recording);

    /// How its messages have what clients wrote, where that is not a text.
    fn in_messages(&self, value: &Value) -> Vec<String>;

    /// Whether a node logged only a message that the network has carried, too.
    fn is_message(&self, log_line: &str) -> bool;
}

/// One try to use a node.
pub type Attempt<'a> = LocalBoxFuture<'a, Result<(), CallError>>;

/// The length of a run's phases, and its step.
pub struct Timing {
    /// How long nodes have before the main phase.
    pub start: Duration,
    /// How long they have after the last fault before they are asked what they hold.
    pub quiet: Duration,
    /// How long after that they have to answer.
    pub recovery: Duration,
    /// How long a client waits for an answer.
    pub deadline: Duration,
    /// The step of the simulation.
    pub tick_ms: u64,
    /// The latency of each link to the clients, or `None` if it is generated from the seed.
    pub client_link_ms: Option<u64>,
    /// The latency of each link between nodes, or `None` if it is generated from the seed.
    pub node_link_ms: Option<u64>,
}

/// The least time that nodes have to answer the final reads.
pub const MIN_RECOVERY_TIME: Duration = Duration::from_secs(10);

/// What the programs of a run depend on beside their description.
pub struct RunParams<'p> {
    /// The workload of the run.
    pub workload: &'p Workload,
    /// The names of all nodes.
    pub nodes: &'p [String],
    /// The number of clients.
    pub clients: usize,
    /// The seed of the run.
    pub seed: u64,
    /// The length of a simulation step.
    pub tick_ms: u64,
    /// The format of the plan.
    pub plan_format: u32,
    /// How the real Redis syncs that its nodes stand on, if they do.
    pub redis: Option<Fsync>,
}

/// The runs that a command draws.
pub struct RunSelection<'p> {
    /// Their length, the rate of all requests, and how many clients there are; not known of a plan that was cut down.
    pub size: Option<(Duration, u32, usize)>,
    /// The names of the nemeses, separated by commas.
    pub nemesis: &'p str,
    /// The seed or the range of seeds.
    pub seeds: &'p str,
}

/// Programs, ready to be started.
pub struct InstalledPrograms {
    /// That of each host that has one.
    pub nodes: BTreeMap<String, NodeProgram>,
    /// That of each client with its arguments; none if clients are netsplit's own.
    pub clients: Vec<Vec<String>>,
    /// The port that clients ask.
    pub port: u16,
    /// The ports on which they may reach one another, if they run in real time.
    pub real_time_ports: Option<BTreeSet<u16>>,
    /// What the clocks of their machines show when the run begins, since the epoch.
    pub initial_clock_time: Option<Duration>,
    /// How they speak by their standard input and output, if they do.
    pub protocol: Option<Rc<dyn Protocol>>,
    /// The host directories that they see in a special way.
    pub mounts: Mounts,
}
