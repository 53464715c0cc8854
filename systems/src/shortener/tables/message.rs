//! The messages that nodes exchange. They use Mnesia's message names where an equivalent exists.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::lock_manager::LockMode;
use super::records::{Key, Tables, Write};

/// The ID of a transaction or dirty operation. IDs are ordered by a Lamport clock, and a smaller ID is older. A
/// restarted transaction keeps its ID, so it eventually becomes the oldest transaction.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Tid {
    /// The coordinator's Lamport clock value when the transaction began.
    pub(super) clock: u64,
    /// The coordinating node.
    pub(super) node: Arc<str>,
    /// The incarnation number of the coordinating node.
    pub(super) incarnation: u64,
}

impl Tid {
    /// Returns the name of the coordinator's incarnation, such as `n1/2`.
    pub(super) fn session_name(&self) -> String {
        format!("{}/{}", self.node, self.incarnation)
    }
}

impl fmt::Display for Tid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.session_name(), self.clock)
    }
}

/// The nodes that have an active replica, mapped to their incarnation numbers.
pub(super) type ActiveReplicas = BTreeMap<Arc<str>, u64>;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Request {
    /// A liveness check. It also announces that all transactions of the sender's incarnation that are older than
    /// `oldest` have ended.
    Ping { incarnation: u64, oldest: u64 },
    /// Locks a record on the receiver's replica, or the entire replica for a table load.
    Lock(Tid, LockMode),
    /// Requests a vote on the commit. The receiver must hold the locks on these keys for the transaction.
    AskCommit(Tid, Vec<Key>),
    /// Commits the writes. The set lists the nodes whose replicas take part in the commit.
    DoCommit(Tid, Vec<Write>, BTreeSet<Arc<str>>),
    /// Releases the locks of a transaction that has ended or is restarting.
    Release(Tid),
    /// Queries whether the receiver committed a transaction whose coordinator is down.
    WhatHappened(Tid),
    /// Requests a copy of all tables. The sender holds the load lock.
    SendTable(Tid),
    /// Announces that the sender has loaded its tables and is now an active replica.
    AddActiveReplica(Tid),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Reply {
    Pong(Status),
    /// The lock was granted.
    Granted,
    /// An older transaction holds the lock or is waiting for it. The requester must release its locks and restart.
    Restart,
    VoteYes,
    VoteNo,
    /// The commit is on the replying node's disk.
    Committed,
    /// The committed writes, or `None` if the transaction was not committed and never will be.
    Outcome(Option<Vec<Write>>),
    /// All tables and the set of active replicas.
    Table(Box<Tables>, ActiveReplicas),
    Done,
    /// Mnesia is not running on the replying node, or that node has marked the sender as down.
    NodeNotRunning,
}

/// A node's startup phase.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum StartupPhase {
    /// The node has not loaded its tables.
    Starting,
    /// The node has loaded its tables, but not all other replicas know this yet.
    Joining,
    Running,
}

/// The status that a node reports about itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Status {
    pub(super) incarnation: u64,
    pub(super) phase: StartupPhase,
    /// The replicas that the node considers active. During startup, these are the replicas that were active when it
    /// went down.
    pub(super) copies: ActiveReplicas,
    /// The node from which the operator has directed this node to load its tables.
    pub(super) master: Option<Arc<str>>,
}

impl Status {
    /// Returns the names of the nodes whose replicas are active.
    pub(super) fn active_nodes(&self) -> BTreeSet<&Arc<str>> {
        self.copies.keys().collect()
    }
}
