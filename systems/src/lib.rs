//! The systems under test: real node code that listens on sockets, and the clients that ask it.
//!
//! What every system stands on, in the order in which a reader needs it:
//!
//! | part | what it is |
//! |---|---|
//! | [`node`] | what a node is given: its name, its peers, its disk, clock, randomness and network |
//! | [`net`] | the network: links and their faults, connections between nodes, HTTP, requests and replies |
//! | [`membership`] | who the other nodes are, which of them answer, and what each says of itself |
//! | [`system`] | what a system is, as data: what it offers, promises and gives up, and how it comes to fail |
//! | `redis` | a Redis in this process, and the host that it or a real one runs on |
//! | [`raft`] | a log that all nodes replicate; also the shortener `raft` |
//! | [`hash_ring`] | which node owns a key |
//! | [`drop_in`] | `tokio`, `axum` and `reqwest` on what a node is given, for services that were written without netsplit |
//!
//! The modules `node`, `net`, `system`, `redis` and `drop_in` are re-exported from [`netsplit_runtime`].
//!
//! The systems themselves:
//!
//! | part | what it is |
//! |---|---|
//! | [`shortener`] | the link shortener: its HTTP interface, its client, and its variants |
//! | [`ping_pong`] | counts of pings, broadcast |
//! | [`leader`] | one leader with a lease, and a job that only one node at a time may do |
//! | [`mailbox`] | messages between nodes, with what a plain link promises |
//! | [`map_reduce`] | word counts, in chunks |
//! | [`groups`], [`registry`] | process groups, and global names |
//! | [`supervisor`] | named processes that run once somewhere in the cluster, and go on elsewhere when their node dies |
//! | [`catalog`] | the list of all systems, which the harness finds at link time |
//! | [`planted`] | systems with bugs that the harness itself must find or survive |
//!
//! **Architecture invariant:** a node knows nothing of tests, seeds or faults. Its randomness, clock, disk and links
//! come in with [`node::Node`].

pub mod catalog;
mod compat;
pub mod groups;
pub mod hash_ring;
pub mod leader;
pub mod mailbox;
pub mod map_reduce;
pub mod membership;
pub mod ping_pong;
#[doc(hidden)]
pub mod planted;
pub mod raft;
pub mod registry;
pub mod shortener;
pub mod supervisor;
pub mod system;

#[doc(hidden)]
pub use compat::*;
#[cfg(test)]
use netsplit_runtime::test_cluster;
#[doc(hidden)]
pub use netsplit_runtime::{annotations, redis};
#[doc(no_inline)]
pub use netsplit_runtime::{drop_in, net, node};
