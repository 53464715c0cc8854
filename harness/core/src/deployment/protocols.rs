//! The optional parts of a [`NodeKind`](super::NodeKind), which Rust nodes do not have.

use std::sync::Arc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use netsplit_checker::{Evidence, Value};
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::Workload;
use netsplit_workloads::load::KeyDistribution;
use turmoil::Sim;

use crate::recording::{EarlyTermination, NodeFailure, Recording};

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

/// A future for a single attempt to call a node.
pub type CallAttempt<'a> = LocalBoxFuture<'a, Result<(), CallError>>;

/// The set of runs that a command line generates.
pub struct RunSelection<'p> {
    /// The duration of a run, the total request rate and the number of clients. This is `None` if they are not known.
    pub load_params: Option<(Duration, u32, usize)>,
    /// The names of the nemeses, separated by commas.
    pub nemesis: &'p str,
    /// The seed or the range of seeds.
    pub seeds: &'p str,
}
