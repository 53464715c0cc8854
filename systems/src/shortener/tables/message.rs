//! What nodes say to one another. The names are those of Mnesia's own messages, where it has them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::locker::Mode;
use super::records::{Key, Tables, Write};

/// A transaction, or a dirty operation. The order is that of age: a Lamport clock that all nodes keep, the smaller the older. One that
/// is restarted keeps it, so that it becomes the oldest at last.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Tid {
    pub(super) clock: u64,
    /// Who coordinates it.
    pub(super) node: Arc<str>,
    /// Which incarnation of that node.
    pub(super) incarnation: u64,
}

impl Tid {
    /// The incarnation of the node, as a name.
    pub(super) fn session(&self) -> String {
        format!("{}/{}", self.node, self.incarnation)
    }
}

impl fmt::Display for Tid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.session(), self.clock)
    }
}

/// The nodes that have an active copy, and which incarnation of each.
pub(super) type ActiveReplicas = BTreeMap<Arc<str>, u64>;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Request {
    /// Are you there? All transactions of this incarnation of the sender that are older than `oldest` have ended.
    Ping { incarnation: u64, oldest: u64 },
    /// Lock a record of your copy, or the whole of it for a copy that is to be loaded.
    Lock(Tid, Mode),
    /// Can this be committed? You are to hold these locks for it.
    AskCommit(Tid, Vec<Key>),
    /// It is committed, on the copies of these nodes.
    DoCommit(Tid, Vec<Write>, BTreeSet<Arc<str>>),
    /// It has ended, or is restarted: give its locks back.
    Release(Tid),
    /// Its coordinator is gone. Did you commit it?
    WhatHappened(Tid),
    /// Send me all that you have; I hold the lock for it.
    SendTable(Tid),
    /// My copy is loaded: from now on it takes part.
    AddActiveReplica(Tid),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Reply {
    Pong(Status),
    /// The lock is yours.
    Granted,
    /// An older transaction has the lock, or waits for it: give back what you have, and begin again.
    Restart,
    VoteYes,
    VoteNo,
    /// It is on the disk here.
    Committed,
    /// What was committed; `None` if it was not, and never will be.
    Outcome(Option<Vec<Write>>),
    /// All tables, and the copies that are active.
    Table(Box<Tables>, ActiveReplicas),
    Done,
    /// Mnesia does not run here, or this node has taken the sender for dead: they have nothing to do with each other.
    NodeNotRunning,
}

/// How far a node is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Phase {
    /// Its tables are not loaded.
    Starting,
    /// They are, and not every other copy knows it.
    Joining,
    Running,
}

/// What a node says of itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Status {
    pub(super) incarnation: u64,
    pub(super) phase: Phase,
    /// The copies that are active as it knows; while it starts, those that were when it went down.
    pub(super) copies: ActiveReplicas,
    /// The node whose copy an operator told it to load.
    pub(super) master: Option<Arc<str>>,
}

impl Status {
    /// The names of the nodes whose copies are active.
    pub(super) fn active_nodes(&self) -> BTreeSet<&Arc<str>> {
        self.copies.keys().collect()
    }
}
