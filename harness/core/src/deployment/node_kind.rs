//! Describes what runs on the nodes, and how clients call it.

use std::time::Duration;

use netsplit_checker::Checker;
use netsplit_runtime::net::Net;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::Level;
use netsplit_workloads::{Client, ConsistencyGuarantee, Op, Script, Workload, WorkloadShape};

use super::{MessageProtocol, NodeSettings, Server};
use crate::recording::error_kinds::ErrorKinds;

/// The default length of a simulation step, in milliseconds.
pub const DEFAULT_TICK_MS: u64 = 5;

/// The facts about one kind of node from which a plan is built.
pub trait NodeKind {
    /// Returns the properties in which the kinds of node differ.
    fn settings(&self) -> NodeSettings;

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

    /// Returns the least settle time for a run that is checked against a weaker `model` than the nodes guarantee.
    fn settle_time_for(&self, _model: Level) -> Option<Duration> {
        None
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

/// The operations before and after the main phase.
#[derive(Default)]
pub struct OuterPhases {
    /// The operations that run once before the main phase.
    pub setup: Vec<Op>,
    /// The operations that show the state of the system after the faults.
    pub final_ops: Vec<Op>,
    /// The requests of the quiet phase, which follows `final_ops`.
    pub quiet_phase: Vec<Op>,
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
    /// The number of scripts.
    pub client_count: usize,
    /// The timeout of a request that sets none.
    pub request_timeout: Duration,
}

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
