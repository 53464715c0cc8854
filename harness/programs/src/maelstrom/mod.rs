//! Nodes that speak Maelstrom's protocol: any program that reads and writes lines of JSON on its standard input and
//! output.
//!
//! The protocol is that of `jepsen-io/maelstrom` (`doc/protocol.md`, `doc/workloads.md`, `doc/services.md`). A line of
//! a node becomes
//! a message between hosts of the simulated network, where every nemesis meets it.
//!
//! | part | what it is |
//! |---|---|
//! | [`options`] | what is run, as the plan holds it |
//! | `message` | a line, and what is wrong with one |
//! | `program` | whether a program can be run at all |
//! | `address` | which host and port a name stands for |
//! | `session` | a node's program and the network: it starts with `init`, then its lines travel |
//! | `services` | `lin-kv`, `seq-kv`, `lww-kv` and `lin-tso`, which nodes may ask |
//! | `workloads` | what clients do, and what judges it |
//! | `transactions`, `kafka` | the workloads that take more |
//! | `checkers` | what judges the histories |
//! | `client` | asks a node, and concludes from its answer |
//! | `errors` | error codes, and the outcome that each one implies |
//! | `validation` | whether an answer fits its request |
//! | `delivery_trace` | who never heard of what is missing |
//! | `command_line` | the command that draws a run again |
//! | `nemesis` | cuts as Maelstrom makes them |

mod address;
pub(crate) mod checkers;
pub(crate) mod client;
pub(crate) mod command_line;
pub(crate) mod delivery_trace;
mod errors;
#[cfg(test)]
mod fuzz_tests;
mod kafka;
mod message;
pub(crate) mod nemesis;
pub mod program;
pub(crate) mod services;
pub(crate) mod session;
mod transactions;
mod validation;
pub(crate) mod workloads;

pub use netsplit_core::cluster::maelstrom::{Maelstrom, options};
