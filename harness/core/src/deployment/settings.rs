//! The properties that differ between the kinds of nodes.

use netsplit_nemesis::Nemesis;

/// The properties of a [`NodeKind`](super::NodeKind).
///
/// Code that treats the kinds of nodes differently should read the property that it depends on instead of testing for a
/// specific kind.
#[derive(Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "the properties are independent of each other")]
pub struct NodeSettings {
    /// The default number of nodes that receive client requests.
    pub default_nodes: usize,
    /// Nemeses that replace the registered nemeses of the same name.
    pub nemesis_overrides: &'static [Nemesis],
    /// The length of the fault-free intervals between faults, in thousandths of the default length.
    pub fault_gap_permille: u32,
    /// The most clients that share the setup and the final reads.
    pub max_setup_clients: usize,
    /// Whether each seed gets its own mix of faults and workloads. Otherwise, the faults of processes and connections come
    /// from scenarios, and the nodes get no fault that they do not claim to tolerate.
    pub varies_default_mix: bool,
    /// The nodes read their parameters, thresholds and timeout scale from the plan.
    pub has_parameters: bool,
    /// A node that serves no clients still reads its clock, for example to expire keys or to run jobs.
    pub reads_clock_when_idle: bool,
    /// Connections survive a partition and retransmit with exponential backoff, as they do on Linux.
    pub has_tcp_backoff: bool,
    /// The reason why a run cannot be replayed, or `None` if runs are deterministic.
    pub no_replay_reason: Option<&'static str>,
    /// A run needs much more CPU time than its recording suggests, so shrinking and campaigns use larger limits that
    /// are measured in wall-clock time.
    pub has_expensive_runs: bool,
    /// The nodes need the time before the main phase to start, so shrinking does not remove that time.
    pub needs_startup_time: bool,
    /// A correct node may miss a deadline even in a run without faults.
    pub may_miss_deadlines: bool,
    /// Clients may send a request to a different node than the one in the plan.
    pub may_redirect_requests: bool,
    /// Clients ask the service which node to use.
    pub discovers_nodes: bool,
    /// The nodes do not publish their role, so netsplit infers the leader from their responses.
    pub infers_leader: bool,
    /// The nodes may be misconfigured, so a run in which no request succeeds is not evidence about the system.
    pub may_be_misconfigured: bool,
    /// A config file defines how the nodes start and how clients call them. netsplit looks for mistakes in that file.
    pub diagnoses_config: bool,
    /// The exit of a program is checked as a possible crash or restart loop.
    pub checks_exits: bool,
    /// The logs come from third-party code, so reports clean up, rank and quote their lines.
    pub has_unstructured_logs: bool,
    /// netsplit knows the system's design and guarantees. Otherwise, a report describes only the recorded events.
    pub has_known_design: bool,
    /// The nodes run services with different roles, which find each other by name. One node cannot replace another.
    pub has_services: bool,
    /// A correct system may consist of nodes that never communicate, which no partition can affect.
    pub may_have_independent_nodes: bool,
}

impl NodeSettings {
    /// The settings of Rust nodes inside the simulation.
    pub const RUST_NODES: NodeSettings = NodeSettings {
        default_nodes: 5,
        nemesis_overrides: &[],
        fault_gap_permille: 1000,
        max_setup_clients: usize::MAX,
        varies_default_mix: true,
        has_parameters: true,
        reads_clock_when_idle: false,
        has_tcp_backoff: false,
        no_replay_reason: None,
        has_expensive_runs: false,
        needs_startup_time: false,
        may_miss_deadlines: false,
        may_redirect_requests: false,
        discovers_nodes: false,
        infers_leader: false,
        may_be_misconfigured: false,
        diagnoses_config: false,
        checks_exits: false,
        has_unstructured_logs: false,
        has_known_design: true,
        has_services: false,
        may_have_independent_nodes: false,
    };
}
