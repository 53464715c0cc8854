//! Describes what runs on the nodes, and how clients call it: Rust nodes, the programs of a config, or Maelstrom nodes.

use std::sync::Arc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use netsplit_checker::{Checker, Evidence, Value};
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_workloads::load::KeyDistribution;
use netsplit_workloads::{Client, ConsistencyGuarantee, Op, Script, Workload, WorkloadShape};
use turmoil::Sim;

use super::Settings;
use crate::config::ProgramCluster;
use crate::recording::error_kinds::ErrorKinds;
use crate::recording::{EarlyTermination, NodeFailure, Recording};
use crate::untrusted::shell_quote;

/// The default length of a simulation step, in milliseconds.
pub const DEFAULT_TICK_MS: u64 = 5;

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
    let Some(ProgramCluster { file, date: start_date, real_time: uses_real_time, .. }) = cluster else {
        return system.to_owned();
    };
    let system_flag = file.as_ref().map_or_else(|| system.to_owned(), |file| format!("--config {}", shell_quote(file)));
    let date_flag = start_date.as_ref().map(|date_flag| format!(" --date {date_flag}"));
    let real_time_flag = uses_real_time.then(|| " --real-time".to_owned());
    [Some(system_flag), date_flag, real_time_flag].into_iter().flatten().collect()
}

/// The facts about one kind of node from which a plan is built.
pub trait NodeKind {
    /// Returns the properties in which the kinds of node differ.
    fn settings(&self) -> Settings;

    /// Validates the nodes' config. Returns an error message if the config is invalid.
    fn validation_error(&self) -> Option<String> {
        None
    }

    /// Returns the reason if the nodes do not support this fault family.
    fn unsupported_reason(&self, family: &str) -> Option<String>;

    /// Returns the durations of a run's phases for the given request rate and number of clients. `has_setup` is true if
    /// a setup phase precedes the main phase.
    fn timing(&self, rate: u32, client_count: usize, has_setup: bool) -> Timing;

    /// Adapts `timing` to a network with the given timeout scale. By default, the configured times stay as they are.
    fn scale_timing(&self, timing: Timing, _timeout_scale: u32) -> Timing {
        timing
    }

    /// Generates the script of operations for each client.
    fn generate_scripts(&self, workload: &Workload, seed: u64, shape: &WorkloadShape) -> Vec<Script> {
        (workload.generate)(&mut labeled_rng(seed, workload.name), shape)
    }

    /// Generates the operations before and after the main phase if they do not follow from the scripts.
    fn generate_outer_phases(&self, _workload: &Workload, _seed: u64, _shape: &WorkloadShape) -> Option<OuterPhases> {
        None
    }

    /// Creates a client for one script of a run.
    fn create_client(&self, workload: &Workload, run: &ClientRun<'_>, net: Net) -> Box<dyn Client>;

    /// Returns the checkers to run on the history.
    fn checkers(
        &self,
        workload: &Workload,
        guarantee: ConsistencyGuarantee,
        _errors: &ErrorKinds,
    ) -> Vec<Box<dyn Checker>> {
        (workload.checkers)(guarantee)
    }

    /// Returns the [`Server`] interface if the nodes serve requests on a port, as described by a config file.
    fn server(&self) -> Option<&dyn Server> {
        None
    }

    /// Returns the [`MessageProtocol`] interface if netsplit can parse the nodes' messages.
    fn message_protocol(&self) -> Option<&dyn MessageProtocol> {
        None
    }
}

/// Nodes that netsplit can probe, and whose load varies with the seed.
pub trait Server {
    /// Returns the timeouts after which the nodes react to a fault. Many faults last slightly longer than one of them.
    fn timeouts(&self) -> Vec<Duration>;

    /// Returns the number of clients and the request rate to use for this seed when the user specifies neither.
    fn clients_and_rate(&self, seed: u64, defaults: (usize, u32)) -> (usize, u32);

    /// Returns the key distribution for this seed, or `None` if the distribution is not randomly generated.
    fn key_distribution(&self, workload: &Workload, seed: u64) -> Option<KeyDistribution>;

    /// Checks once whether a node is ready for clients.
    fn probe_readiness<'a>(&'a self, net: &'a Net, node: &'a Arc<str>, timeout: Duration) -> CallAttempt<'a>;

    /// Queries `node` for the current leader. Returns `None` if the node does not report a leader.
    fn query_leader<'a>(
        &'a self,
        net: &'a Net,
        nodes: &'a [String],
        node: &'a Arc<str>,
        timeout: Duration,
    ) -> LocalBoxFuture<'a, Option<Arc<str>>>;
}

/// Nodes that exchange messages in a format that netsplit understands.
pub trait MessageProtocol {
    /// Returns the command line that generates `runs`, if these nodes have a dedicated command.
    fn command_line(&self, runs: &RunSelection<'_>) -> Option<String>;

    /// Starts the auxiliary services that the nodes can call.
    fn start_services(&self, sim: &mut Sim<'_>, seed: u64, net_for_host: &dyn Fn(&str) -> Net);

    /// Returns the node error that ended the run early, or `None` if the run ended because of a panic in the
    /// simulation's own code.
    fn node_error(&self, panic: &EarlyTermination, time: Duration) -> Option<NodeFailure>;

    /// Adds details to `evidence` that require parsing the nodes' messages.
    fn add_message_details(&self, evidence: &mut Evidence, recording: &Recording);

    /// Returns the strings that represent a written value in messages, for values that are not strings themselves.
    fn message_encodings(&self, value: &Value) -> Vec<String>;

    /// Returns whether a log line only repeats a message that was also sent over the network.
    fn is_message_echo(&self, log_line: &str) -> bool;
}

/// The operations before and after the main phase.
#[derive(Default)]
pub struct OuterPhases {
    /// The operations that run once before the main phase.
    pub setup: Vec<Op>,
    /// The operations that show the state of the system after the faults.
    pub final_ops: Vec<Op>,
    /// The nodes that can receive an operation of `final_ops`.
    pub final_nodes: Vec<String>,
}

/// The parts of a plan that its clients need.
pub struct ClientRun<'p> {
    /// The names of all nodes.
    pub nodes: &'p [String],
    /// The operations before the main phase.
    pub setup: &'p [Op],
    /// The time at which the main phase starts.
    pub start_time: Duration,
    /// The format of the plan.
    pub plan_format: u32,
    /// The number of scripts.
    pub client_count: usize,
    /// The timeout of a request that sets none.
    pub request_timeout: Duration,
}

/// A future for a single attempt to call a node.
pub type CallAttempt<'a> = LocalBoxFuture<'a, Result<(), CallError>>;

/// The durations of a run's phases, its timeouts and its simulation step.
pub struct Timing {
    /// The time that nodes have to start before the main phase.
    pub startup_time: Duration,
    /// The quiet period between the last fault and the final reads.
    pub settle_time: Duration,
    /// The time that nodes have to respond to the final reads after the quiet period.
    pub recovery_time: Duration,
    /// The client's timeout for a request.
    pub request_timeout: Duration,
    /// The length of a simulation step, in milliseconds.
    pub tick_ms: u64,
    /// The latency of each link to the clients, or `None` if it is generated from the seed.
    pub client_link_ms: Option<u64>,
    /// The latency of each link between nodes, or `None` if it is generated from the seed.
    pub node_link_ms: Option<u64>,
}

/// The clients' request timeout for Rust nodes at the default link latency.
pub(crate) const LOCAL_REQUEST_TIMEOUT: Duration = Duration::from_secs(1);

/// The minimum time that nodes have to respond to the final reads.
pub const MIN_RECOVERY_TIME: Duration = Duration::from_secs(10);

/// The set of runs that a command line generates.
pub struct RunSelection<'p> {
    /// The duration of a run, the total request rate and the number of clients. This is `None` for a shrunk plan.
    pub load_params: Option<(Duration, u32, usize)>,
    /// The names of the nemeses, separated by commas.
    pub nemesis: &'p str,
    /// The seed or the range of seeds.
    pub seeds: &'p str,
}
