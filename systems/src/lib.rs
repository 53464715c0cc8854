//! The example systems and their buggy variants. Each system is real node code that listens on sockets.
//!
//! The systems share these building blocks:
//!
//! | Module | Contents |
//! |---|---|
//! | [`node`] | A node's name, peers, disk, clock, random number generator and network |
//! | [`net`] | Network links and their faults, connections, HTTP and RPC |
//! | [`membership`] | Failure detection, and the state that each node announces to its peers |
//! | [`system`] | The description of a system: its operations, guarantees and known failure modes |
//! | `redis` | An embedded Redis server and its simulated host |
//! | [`raft`] | A replicated log, and the link shortener that is built on it |
//! | [`hash_ring`] | Consistent hashing, which assigns keys to nodes |
//! | [`drop_in`] | Simulated replacements for parts of `tokio`, `axum` and `reqwest` |
//!
//! The modules `node`, `net`, `system`, `redis` and `drop_in` are re-exported from [`netsplit_runtime`].
//!
//! The remaining modules contain the systems:
//!
//! | Module | Contents |
//! |---|---|
//! | [`shortener`] | The link shortener, with its HTTP API, its client and its implementations |
//! | [`ping_pong`] | Ping counters that are broadcast to all nodes |
//! | [`leader`] | Leader election with a lease, and a job that only one node may run at a time |
//! | [`mailbox`] | Messages between nodes, with the guarantees of a single connection |
//! | [`map_reduce`] | A distributed word count |
//! | [`groups`], [`registry`] | Process groups and a global name registry |
//! | [`supervisor`] | Named processes that run once in the cluster and restart elsewhere if their node fails |
//! | [`catalog`] | The list of all systems, which is registered at link time |
//! | [`broken_nodes`] | Deliberately broken systems that test netsplit itself |
//!
//! **Architecture invariant:** a node knows nothing about tests, seeds or faults. It accesses randomness, the clock,
//! the disk and the network only through [`node::Node`].

pub mod broken_nodes;
pub mod catalog;
pub mod groups;
pub mod hash_ring;
pub mod leader;
pub mod mailbox;
pub mod map_reduce;
pub mod membership;
mod operations;
pub mod ping_pong;
pub mod raft;
pub mod registry;
mod routes;
mod servers;
pub mod shortener;
pub mod supervisor;
pub mod system;

#[cfg(test)]
use netsplit_runtime::test_cluster;
use netsplit_runtime::{annotations, redis, sync};
#[doc(no_inline)]
pub use netsplit_runtime::{drop_in, net, node};
