//! A node's environment, which is its only access to the outside world.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`disk`], [`journal`] | A host's disk, and durable records stored on it |
//! | [`clock`], [`rng`] | A wall clock that can be skewed, and seeded random number generators |
//! | [`lifecycle`] | Deploys, replacements, restores and resizes |
//! | [`skipped_time`] | Ages the entries of a cache whose lifetime is longer than a run |
//! | [`monitor`] | Checks the state that nodes report against their invariants |
//! | [`process`], [`pause`] | The owner of all tasks on a host, and the gate that pauses it |
//! | `watched`, `fail_stop` | A deterministic watch channel, and stopping a node when its disk fails |
//!
//! The network API is in [`crate::net`].

pub mod clock;
pub mod disk;
pub mod fail_stop;
pub mod journal;
pub mod lifecycle;
pub mod monitor;
pub mod pause;
pub mod process;
pub mod rng;
pub mod skipped_time;
pub mod watched;

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;

use rand_chacha::ChaCha8Rng;

use crate::net::Net;
use crate::node::clock::{Clock, START_TIME};
use crate::node::disk::Disk;
use crate::node::journal::{Journal, JournalError};
use crate::node::lifecycle::Lifecycle;
use crate::node::monitor::InvariantMonitor;
use crate::node::monitor::states::StateLog;
use crate::node::pause::PauseGate;
use crate::node::skipped_time::SkippedTime;
use crate::system::parameters::Parameters;

/// The port on which every node serves HTTP to its clients.
pub const HTTP_PORT: u16 = 80;

/// The port on which nodes accept connections from their peers.
pub const PEER_PORT: u16 = 7000;

/// The port on which the Redis host listens.
pub const REDIS_PORT: u16 = 6379;

/// The name of the Redis host.
pub const REDIS_HOST: &str = "redis";

/// More than the microseconds of the longest run with the largest clock skew.
const INCARNATIONS_PER_DISK: u64 = 1_000_000_000_000;

/// A node's name, peers, random number generator, disk, clock and network.
///
/// To keep runs deterministic, node code must use this struct instead of the machine's sockets and files. Without the
/// Cargo feature `deterministic-deps`, it must also avoid `std::time`, unseeded random numbers, `HashMap`, and
/// `tokio::select!` without `biased`. `netsplit check-determinism` finds the first message that differs between two
/// runs of the same plan.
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
    /// The node's name, such as `n1` or `n2`.
    pub id: Arc<str>,
    /// The names of all other nodes, including those that are not [members](Lifecycle::members) now.
    pub peers: Vec<Arc<str>>,
    /// The secret that all nodes of one cluster share.
    pub cookie: Arc<str>,
    /// The values that follow the system's name, as in `quorum:r=1`.
    pub parameters: Parameters,
    /// The node's RNG, derived from the plan's seed. Each node gets a different sequence.
    pub rng: ChaCha8Rng,
    /// The node's disk. Synced data survives a crash.
    pub disk: Disk,
    /// The node's wall clock, which may be skewed.
    pub clock: Clock,
    /// The node's handle to the network.
    pub net: Net,
    /// The monitor to which the node reports its leadership, votes and commits, so that cross-node invariants can be
    /// checked.
    pub board: InvariantMonitor,
    /// The node's part in deploys, replacements, restores and resizes.
    pub lifecycle: Lifecycle,
    /// The time that the run skips, by which a cache must age its entries.
    pub skipped_time: SkippedTime,
}

impl Node {
    /// Returns the names of all nodes, including this node, in sorted order.
    pub fn all_nodes(&self) -> Vec<Arc<str>> {
        let mut nodes = self.peers.clone();
        nodes.push(self.id.clone());
        nodes.sort();
        nodes
    }

    /// Starts a new incarnation of the node and returns its number, which is 1 at the start of a simulation. The number is
    /// synced to the file `journal_name` first, so no two incarnations share a number. With an empty disk, the number comes
    /// from the wall clock. It then exceeds the earlier numbers unless the clock has gone back.
    pub async fn begin_incarnation(&self, journal_name: &'static str) -> Result<u64, JournalError> {
        let (incarnation_journal, incarnations) = Journal::<u64>::open(&self.disk, journal_name)?;
        let incarnation = self.next_incarnation(incarnations.last().copied().unwrap_or_default());
        incarnation_journal.write(&incarnation).await?;
        self.board.begin_incarnation(&self.id, journal_name, incarnation);
        Ok(incarnation)
    }

    /// Returns the incarnation number that follows the `stored` number, which is 0 on an empty disk.
    pub fn next_incarnation(&self, stored: u64) -> u64 {
        // A restored disk does not have the numbers that were used after its backup, so each disk gets its own range.
        let first_of_disk = self.lifecycle.member().disk * INCARNATIONS_PER_DISK;
        if stored > 0 {
            return stored.max(first_of_disk) + 1;
        }

        // The disk may have been erased, and the peers remember the numbers that it had. No node restarts once per
        // microsecond, so the clock is ahead of those numbers.
        let elapsed = self.clock.now().abs_diff(START_TIME);
        first_of_disk + u64::try_from(elapsed.as_micros()).expect("a clock has 64 bits of nanoseconds") + 1
    }

    /// Returns the log through which this node reports its state.
    pub fn state_log(&self) -> StateLog {
        StateLog::new(&self.id, &self.board)
    }

    /// Returns the size of the smallest majority of the cluster.
    pub fn majority(&self) -> usize {
        majority(self.peers.len() + 1)
    }
}

/// Returns the size of the smallest majority in a cluster of `node_count` nodes.
pub const fn majority(node_count: usize) -> usize {
    node_count / 2 + 1
}

/// The error that caused a node to exit.
pub type NodeError = Box<dyn std::error::Error>;

/// A running node. The future either runs forever or returns an error.
pub type NodeFuture = Pin<Box<dyn Future<Output = Result<(), NodeError>>>>;

/// Spawns a task in the current node's process. The task stops when the host stops and is suspended while the process
/// is paused. Unlike `tokio::spawn`, this function accepts a future that is not `Send`.
///
/// Reports and the debug log attribute the task's work to the caller's request.
#[track_caller]
pub fn spawn(task: impl Future<Output = ()> + 'static) {
    let _guard = process::allow_local_tasks();
    // Boxing the future means that the runtime's task code is compiled once instead of once per future type.
    tokio::task::spawn_local(PauseGate::current().run_gated(Box::pin(task)));
}
