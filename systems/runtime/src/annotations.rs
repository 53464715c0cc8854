//! Typed facts about the texts in a recording, so that checks and reports do not have to parse these texts.
//!
//! Histories store errors as text, and nodes describe their state as text. The code that writes such a text also
//! records its meaning here. Annotations are not part of a run's digest.

pub mod checks;
pub mod crashes;
pub mod failures;
pub mod guesses;
pub mod storage;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use crate::causes::CauseLog;

/// The reason why a client's request failed, for the reasons that checks distinguish.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorKind {
    /// A response arrived but could not be interpreted.
    Unreadable,
    /// A response exceeded a limit on its size or nesting.
    Oversized,
    /// The node responded that a key is missing or does not have the expected value.
    Mismatch,
    /// The node responded with any other error code.
    ErrorResponse,
    /// The node responded with this 5xx status, which the config does not list.
    ServerError(u16),
}

/// A classified error.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ErrorDetails {
    /// The kind of the error.
    pub kind: ErrorKind,
    /// The error message without the prefix that states the outcome of the request.
    pub reason: String,
}

/// The role of a node in a replication or election protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Role {
    /// The protocol's name for the role, such as `leader` or `replica of n1`.
    pub name: String,
    /// Whether the node considers itself the leader.
    pub is_leader: bool,
    /// The protocol's name for a period of leadership, and the current number, such as `("term", 3)`.
    pub term: Option<(&'static str, u64)>,
}

impl Role {
    /// Returns the role of a node that has started but has not finished loading its data.
    pub fn starting() -> Role {
        Role { name: "starting".into(), is_leader: false, term: None }
    }

    /// Returns the role of a node that has loaded its data, in a system without a leader.
    pub fn running() -> Role {
        Role { name: "running".into(), is_leader: false, term: None }
    }
}

/// A change in where a supervised child process runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PlacementChange {
    /// The node started the child.
    Started,
    /// The node started the child because it considered the given node down.
    Restarted(Arc<str>),
    /// The node started the child with the state that the given node handed off.
    Moved(Arc<str>),
    /// The node was already running the child when the given node handed off its state.
    Conflicted(Arc<str>),
    /// The node stopped the child after a handoff.
    Stopped,
}

/// A [`PlacementChange`] that a node reported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlacementEvent {
    /// The simulated time of the change.
    pub at: Duration,
    /// The node that reported the change.
    pub node: Arc<str>,
    /// The name of the child process.
    pub child: String,
    /// The change.
    pub change: PlacementChange,
}

/// A step of a commit, recovery or replication protocol that helps to explain a failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProtocolStep {
    /// A step of a transaction that writes to several shards.
    Transaction {
        /// The identifier of the transaction.
        id: String,
        /// The node that coordinates the transaction.
        coordinator: Arc<str>,
        /// The step.
        step: TransactionStep,
    },
    /// The node replied in place of the given replica, which had failed or had not responded.
    StoodIn(Arc<str>),
}

/// A step of a transaction in an atomic commit protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TransactionStep {
    /// A participant with writes prepared to vote yes.
    Prepared,
    /// The coordinator decided to commit.
    DecidedToCommit,
    /// A prepared participant applied its writes.
    Applied,
    /// A prepared participant discarded its writes.
    Aborted,
}

/// A [`ProtocolStep`] that a node reported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProtocolEvent {
    /// The simulated time of the step.
    pub at: Duration,
    /// The node that reported the step.
    pub node: Arc<str>,
    /// The step.
    pub step: ProtocolStep,
}

/// A line of a real program's standard output or standard error.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OutputLine {
    /// The simulated time at which the line was logged.
    pub time: Duration,
    /// The host of the program.
    pub host: String,
    /// The line, without color codes and trailing whitespace.
    pub text: String,
}

/// The number of replicas that must respond to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct QuorumSizes {
    /// The size of a read quorum (R).
    pub read: usize,
    /// The size of a write quorum (W).
    pub write: usize,
}

/// The annotations of one run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Annotations {
    /// The quorum sizes, if the system is a quorum register.
    pub quorum_sizes: Option<QuorumSizes>,
    /// The time of each lookup in a node's cache, and whether it found a fresh entry.
    pub cache_lookups: Vec<(Duration, bool)>,
    /// The classified errors, keyed by the `error` field of history events.
    pub errors: BTreeMap<String, ErrorDetails>,
    /// The reasons behind the texts of errors.
    pub failures: failures::Failures,
    /// The roles that built-in systems reported, keyed by the text in the node state.
    pub roles: BTreeMap<String, Role>,
    /// The version numbers of stored values, keyed by the index of the node state that reports the value.
    pub versions: BTreeMap<usize, u64>,
    /// The values, log entries and disk writes of the nodes.
    pub storage: storage::StorageLog,
    /// The parents of the messages, the states and the protocol steps.
    pub causes: CauseLog,
    /// The starts, handoffs and stops of supervised child processes, in order.
    pub placements: Vec<PlacementEvent>,
    /// The results of an application's checks and assertions.
    pub checks: checks::CheckLog,
    /// Whether a node reached each mark that the system's code has.
    pub marks: BTreeMap<&'static str, bool>,
    /// The crashes of real programs, in order.
    pub crashes: Vec<crashes::ProgramCrash>,
    /// The differences from a real deployment that real programs met.
    pub gaps: Vec<crate::platform::Gap>,
    /// The nodes that had exited at the end of the run, and that their restart policy left down.
    pub stopped_services: Vec<String>,
    /// The protocol steps that nodes reported, in order.
    pub protocol_events: Vec<ProtocolEvent>,
    /// The lines that real programs printed, in chronological order.
    pub program_output: Vec<OutputLine>,
    /// The `PATH` of each service's node. The empty name stands for the commands that run on a separate machine.
    pub search_paths: BTreeMap<String, String>,
    /// The guesses about the application on which the verdict depends.
    pub guesses: BTreeSet<guesses::Guess>,
    /// The commands of a real Redis that the simulated Redis received and does not support.
    pub unsupported_redis_commands: BTreeSet<String>,
    /// Whether a host sent a broadcast or a multicast, which the simulated network cannot deliver.
    pub has_group_datagrams: bool,
    /// The hashes from before secrets were masked, or `None` if the run has no secrets.
    pub unmasked_hashes: Option<UnmaskedHashes>,
}

/// The hashes of a recording before its secrets were masked.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct UnmaskedHashes {
    /// The digest of the run.
    pub digest: String,
    /// The hash of each line in [`Annotations::program_output`].
    pub lines: Vec<u64>,
}

impl UnmaskedHashes {
    /// Creates the hashes.
    pub fn new(digest: String, lines: Vec<u64>) -> UnmaskedHashes {
        UnmaskedHashes { digest, lines }
    }
}
