//! What a node is given: everything that it may know of the world.
//!
//! | part | what it is |
//! |---|---|
//! | [`disk`], [`journal`] | a host's disk, and records that survive on it |
//! | [`clock`], [`dice`] | a wall clock that may be wrong, and randomness that the seed decides |
//! | [`monitor`] | what nodes say of themselves, and whether that keeps their invariants |
//! | [`pause`] | a process that stands still, as under SIGSTOP |
//! | `watched`, `fail_stop` | a value whose changes tasks wait for, and a node that ends with its disk |
//!
//! The network that it is given is [`crate::net`].

pub mod clock;
pub mod dice;
pub mod disk;
#[doc(hidden)]
pub mod fail_stop;
pub mod journal;
pub mod monitor;
#[doc(hidden)]
pub mod pause;
#[doc(hidden)]
pub mod watched;

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;

use rand_chacha::ChaCha8Rng;

use crate::net::Net;
use crate::node::clock::Clock;
use crate::node::disk::Disk;
use crate::node::journal::{Journal, JournalError};
use crate::node::monitor::InvariantMonitor;
use crate::node::pause::PauseGate;

/// The port on which every node serves HTTP to its clients.
pub const HTTP_PORT: u16 = 80;

/// The port on which nodes take links from their peers.
pub const PEER_PORT: u16 = 7000;

/// The port of a Redis host.
pub const REDIS_PORT: u16 = 6379;

/// The name of the Redis host.
pub const REDIS: &str = "redis";

/// A node of the cluster: its name, its peers, its random numbers, its disk, its clock and its network.
///
/// A node takes everything that could differ between two runs from here, so that a run is a function of its seed. Neither the
/// machine's clock, its files and its random numbers belong into its code, nor what has an order by chance: a `HashMap`, threads, a
/// `tokio::select!` that is not `biased`, and a `tokio::sync::watch` on which several tasks wait. `netsplit check-determinism` finds
/// the message at which two runs of one plan differ.
///
/// # Examples
///
/// This node appends each request to a file and responds after the write is durable:
///
/// ```
/// use netsplit_runtime::net::rpc;
/// use netsplit_runtime::node::{Node, NodeFuture};
///
/// fn start(node: Node) -> NodeFuture {
///     Box::pin(async move {
///         let disk = node.disk.clone();
///         rpc::serve(&node.net, 9000, move |line: String| {
///             let disk = disk.clone();
///             async move { disk.append("log", line.as_bytes()).is_ok() && disk.sync("log").await.is_ok() }
///         })
///         .await
///     })
/// }
/// ```
#[derive(Clone, Debug)]
pub struct Node {
    /// Its name: `n1`, `n2`, ….
    pub id: Arc<str>,
    /// The names of all other nodes.
    pub peers: Vec<Arc<str>>,
    /// The secret that all nodes of one cluster share.
    pub cookie: Arc<str>,
    /// Its random numbers, drawn from the plan's seed: every node has others.
    pub rng: ChaCha8Rng,
    /// Its disk, which keeps what was synced when the node crashes.
    pub disk: Disk,
    /// Its wall clock, which may be wrong.
    pub clock: Clock,
    /// Its network.
    pub net: Net,
    /// Where it publishes that it leads, for whom it votes and what it has committed; invariants between nodes are checked there.
    pub board: InvariantMonitor,
}

impl Node {
    /// All nodes, itself included, in the order of their names.
    pub fn all_nodes(&self) -> Vec<Arc<str>> {
        let mut nodes = self.peers.clone();
        nodes.push(self.id.clone());
        nodes.sort();
        nodes
    }

    /// Begins another incarnation of the node and returns its number, counted from 1 in `journal`. The number is durable then: no two
    /// incarnations have the same.
    pub async fn begin_incarnation(&self, journal: &'static str) -> Result<u64, JournalError> {
        let (incarnation_journal, incarnations) = Journal::<u64>::open(&self.disk, journal)?;
        let incarnation = incarnations.last().copied().unwrap_or_default() + 1;
        incarnation_journal.write(&incarnation).await?;
        self.board.begin_incarnation(&self.id, journal, incarnation);
        Ok(incarnation)
    }

    /// The least number of nodes that is more than half of all.
    pub fn majority(&self) -> usize {
        majority(self.peers.len() + 1)
    }
}

/// The least number of nodes that is more than half of so many.
pub const fn majority(nodes: usize) -> usize {
    nodes / 2 + 1
}

/// Why a node ended.
pub type NodeError = Box<dyn std::error::Error>;

/// A running node. It never ends, or ends with an error.
pub type NodeFuture = Pin<Box<dyn Future<Output = Result<(), NodeError>>>>;

/// Starts a task of the same process: it ends with its host, and stands still while the process is paused.
///
/// Never `tokio::spawn`: a runtime that is dropped by a crash drops such tasks in the order of their numbers, which count
/// all tasks of the process, and then two runs of one plan close their connections in different orders. The other things that make
/// runs differ stand at [`Node`].
#[track_caller]
pub fn spawn(task: impl Future<Output = ()> + 'static) {
    // Boxed: the runtime's code for a task is compiled once, not for every future.
    tokio::task::spawn_local(PauseGate::current().guard(Box::pin(task)));
}
