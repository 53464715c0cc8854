//! The runtime for distributed systems that run under netsplit.
//!
//! Each node of a system is an async function that takes a [`node::Node`]. The `Node` provides the network, the disk,
//! the clock and the random number generator, so the same code runs in the simulation and on real sockets. A
//! [`system::System`] gives the function a name and states the system's guarantees.
//!
//! | Module | Contents |
//! |---|---|
//! | [`node`] | A node's name, peers, disk, clock and random number generator |
//! | [`net`] | Connections, HTTP, RPC and messages between peers |
//! | [`system`] | The description of a system: its operations, guarantees and known failure modes |
//! | [`drop_in`] | Simulated replacements for parts of `tokio`, `axum` and `reqwest` |
//! | [`threshold!`], [`sometimes!`], [`action!`] | Declarations with which tests reach the rare paths of a node |
//! | `redis` | The simulated Redis host that a system can request with [`system::System::redis`] |
//! | `clients` | The HTTP clients that the built-in workloads use |
//! | `annotations` | Typed facts about the errors and node states in a recording |
//! | `causes` | The operation and the message that led to each message and each change of state |
//! | `context` | The state of the run on the current thread |
//! | `platform` | The errors, platform checks and TCP timers that the simulator shares with the engine for real programs |
//! | `sync` | A mutex whose `lock` returns the guard directly |
//!
//! The last seven modules are internal to netsplit. The example systems are in the `netsplit-systems` crate.
//!
//! **Architecture invariant:** a node knows nothing about tests, seeds or faults. It accesses randomness, the wall
//! clock, the disk and the network only through [`node::Node`] or [`drop_in`]. Its timers come from `tokio::time`,
//! which the simulator controls.

pub mod annotations;
pub mod catalog;
pub mod causes;
pub mod clients;
pub mod context;
pub mod drop_in;
pub mod hooks;
pub mod net;
pub mod node;
pub mod platform;
pub mod redis;
pub mod sync;
pub mod system;
// This module is not behind a Cargo feature, because a feature would make `cargo test` rebuild every crate that
// `cargo build` has already built.
pub mod test_cluster;

/// The version of `rand` whose traits [`Node::rng`](node::Node::rng) implements.
pub use rand;
