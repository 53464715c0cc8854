//! The plain data recorded during a run. The simulation produces it, and verdicts, capsules and reports are computed
//! from it.

pub mod action_record;
pub mod content_digest;
pub mod digest;
pub mod error_kinds;
pub mod log;
pub mod log_capture;
pub mod transcript;

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use netsplit_checker::{Event, History};
use netsplit_nemesis::inject::{FaultImpact, OVERRUN_LABEL};
use netsplit_nemesis::{Step, Target};
use netsplit_runtime::annotations::checks::CheckLog;
use netsplit_runtime::annotations::crashes::ProgramCrash;
use netsplit_runtime::annotations::{Annotations, ErrorDetails, Role};
use netsplit_runtime::net::contents::MessageContents;
use netsplit_runtime::net::message_log::MessageLog;
use netsplit_runtime::node::monitor::Violation;
use netsplit_runtime::node::monitor::states::NodeState;
use serde::{Deserialize, Serialize};

use self::log::Log;

/// Formats a point in time as seconds with three decimals, such as `1.250 s`.
pub fn format_timestamp(time: Duration) -> String {
    format!("{}.{:03} s", time.as_secs(), time.subsec_millis())
}

/// A node that did not recover in time after the faults.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StuckNode {
    /// The name of the node.
    pub node: String,
    /// The time of the node's last successful response, in milliseconds. `None` if it had none.
    pub last_answer_ms: Option<u64>,
    /// The error of the final read that was abandoned, or the state of the operation.
    pub reason: String,
    /// The work that the node did not complete.
    #[serde(default, skip_serializing_if = "StuckCause::is_final_read")]
    pub cause: StuckCause,
}

/// The work that a [`StuckNode`] did not complete.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StuckCause {
    /// The node did not respond to a final read.
    #[default]
    FinalRead,
    /// A deploy, a replacement, a restore or a resize is waiting for the node.
    Operation,
}

impl StuckCause {
    /// Returns whether the cause is [`StuckCause::FinalRead`].
    pub fn is_final_read(&self) -> bool {
        *self == StuckCause::FinalRead
    }
}

/// Formats a sentence that names the node, its last response and the error.
impl fmt::Display for StuckNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} failed to recover: ", self.node)?;
        if self.cause == StuckCause::Operation {
            return f.write_str(&self.reason);
        }
        match self.last_answer_ms {
            Some(ms) => write!(f, "its last successful response was at {}.{:03} s", ms / 1000, ms % 1000)?,
            None => write!(f, "no request to it ever succeeded")?,
        }
        write!(f, ". The last request failed: {}", self.reason)
    }
}

/// The data recorded during a run.
#[derive(Clone, Debug, Default)]
pub struct Recording {
    /// The client operations and the nemesis events.
    pub history: History,
    /// For each invocation that repeats a request at another node, the index of the request's first invocation.
    pub retries: BTreeMap<u64, u64>,
    /// The log of network messages.
    pub record: MessageLog,
    /// The contents of the logged messages.
    pub contents: MessageContents,
    /// The annotations that the nodes, the clients and the simulation have added to the events.
    pub annotations: Annotations,
    /// The log output of the nodes.
    pub log: Log,
    /// The nodes that failed to recover.
    pub stuck: Vec<StuckNode>,
    /// The impact of each schedule step as measured by the simulation, keyed by step ID.
    pub impacts: BTreeMap<u32, FaultImpact>,
    /// The processes that exited on their own.
    pub exits: Vec<Exit>,
    /// The violations of invariants between nodes.
    pub contradictions: Vec<Violation>,
    /// The states that nodes reported about themselves, such as their roles and their data.
    pub states: Vec<NodeState>,
    /// The protocol errors that nodes made.
    pub mistakes: Vec<NodeFailure>,
    /// The host files that the nodes' programs read.
    pub files_read: Vec<PathBuf>,
    /// The time and status of each exit that was not caused by a fault, keyed by host. A negative status is a negated
    /// signal number.
    pub statuses: BTreeMap<String, Vec<(Duration, i32)>>,
    /// The number of times that the programs set a timer, keyed by its duration. Only round durations are counted.
    pub timers: BTreeMap<Duration, u64>,
    /// The results of the `[monotonic]` requests, in chronological order.
    pub readings: Vec<MonotonicReading>,
    /// The panic or other event that ended the run early, if any.
    pub panicked: Option<EarlyTermination>,
    /// The simulated duration of the run.
    pub simulated: Duration,
}

impl Recording {
    /// Returns the crashes of real programs in chronological order, including the crashes of child processes.
    pub fn crashes(&self) -> &[ProgramCrash] {
        &self.annotations.crashes
    }

    /// Returns the results of the config's rules and of assertions.
    pub fn checks(&self) -> &CheckLog {
        &self.annotations.checks
    }

    /// Returns the kind and the reason of the error in a history event, if the client classified the error.
    pub fn error_details(&self, event: Event<'_>) -> Option<&ErrorDetails> {
        self.annotations.errors.get(event.error?)
    }

    /// Returns the typed form of a role in [`Recording::states`]. Only built-in systems provide it.
    pub fn typed_role(&self, role_name: &str) -> Option<&Role> {
        self.annotations.roles.get(role_name)
    }

    /// Returns `step` with its actual times. A target that refers to a message's sender or receiver is replaced
    /// with the actual host, because removing another fault could change which host that is.
    pub fn resolve_step(&self, step: &Step) -> Step {
        let Some(impact) = self.impacts.get(&step.id) else { return step.clone() };
        if impact.is_skipped {
            return Step { fault: step.fault.with_targets(Vec::new()), ..step.clone() };
        }
        let Some(at_ms) = impact.begun_ms else { return step.clone() };
        let mut started_step = step.with_actual_start(at_ms);
        started_step.lasts_ms += impact.counts.get(OVERRUN_LABEL).unwrap_or(&0);
        if let Some(ended_ms) = impact.ended_ms {
            started_step.lasts_ms = ended_ms.saturating_sub(at_ms);
        }
        if !step.fault.targets().iter().any(Target::is_message_endpoint) {
            return started_step;
        }
        let hosts = impact.hosts.iter().cloned().map(Target::Host).collect();
        Step { fault: started_step.fault.with_targets(hosts), ..started_step }
    }
}

/// A process that exited on its own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exit {
    /// The time of the exit, in milliseconds.
    pub at_ms: u64,
    /// The host of the process.
    pub host: String,
    /// A description of why the process exited.
    pub reason: String,
}

/// The result of a `[monotonic]` request. The next request for the same counter and node is sent only after this
/// request has completed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MonotonicReading {
    /// The name of the counter.
    pub name: String,
    /// The node that received the request.
    pub node: String,
    /// The incarnation of the node's process, starting at 1.
    pub incarnation: u64,
    /// The time at which the request completed.
    pub at: Duration,
    /// The counter value, or the error.
    pub answer: Result<i128, String>,
}

/// A panic or another event that ended a run early.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EarlyTermination {
    /// The panic message or error message.
    pub message: String,
    /// The source location of the panic.
    pub location: String,
    /// The backtrace. It goes only to the log, because it contains memory addresses.
    pub backtrace: String,
    /// The reason that the run ended.
    pub end: EarlyEnd,
}

/// The reason that a run ended early.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EarlyEnd {
    /// Code panicked.
    Panic,
    /// The simulation was aborted before it finished.
    CutOff,
    /// A program exceeded a resource limit, which the string describes.
    Excess(String),
}

impl fmt::Display for EarlyTermination {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "panic: {}\nat {}\n{}", self.message, self.location, self.backtrace)
    }
}

/// A node error that does not appear in the history, such as a protocol violation or a crash.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeFailure {
    /// The simulated time of the error.
    pub at: Duration,
    /// The name of the node.
    pub node: String,
    /// The anomaly name under which the error is reported.
    pub kind: &'static str,
    /// A description of the error, phrased as a sentence without its subject.
    pub text: String,
}
