//! Support for Maelstrom nodes, which are programs that exchange JSON lines on standard input and output.
//!
//! The protocol is defined by `jepsen-io/maelstrom` (`doc/protocol.md`, `doc/workloads.md` and `doc/services.md`). Each
//! line that a node prints becomes a message on the simulated network, where it is subject to faults.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`options`] | Defines the options that a plan stores. |
//! | `message` | Parses and validates a line. |
//! | `exact_json` | Reads the fields of a message without rounding their numbers. |
//! | `program` | Checks that a program can be run. |
//! | `address` | Maps a name to a host and a port. |
//! | `session` | Sends `init` to a node's program, and then connects the program to the network. |
//! | `services` | Implements the `lin-kv`, `seq-kv`, `lww-kv` and `lin-tso` services. |
//! | `workloads`, `transactions`, `kafka` | Define the workloads. |
//! | `checkers` | Checks the histories. |
//! | `failures` | Checks the requests that did not succeed. |
//! | `client` | Translates an operation to requests. |
//! | `rpc` | Sends a request to a node and determines the outcome from the response. |
//! | `errors` | Maps error codes to outcomes. |
//! | `validation` | Checks that a response matches its request. |
//! | `delivery_trace` | Traces the messages that carried a lost element. |
//! | `command_line` | Builds the command that regenerates a run. |
//! | `nemesis` | Generates Maelstrom-style partitions. |

mod address;
pub(crate) mod checkers;
pub(crate) mod client;
pub(crate) mod command_line;
pub(crate) mod delivery_trace;
mod errors;
mod exact_json;
mod failures;
#[cfg(test)]
mod fuzz_tests;
mod kafka;
mod message;
pub(crate) mod nemesis;
pub mod program;
mod rpc;
pub(crate) mod services;
pub(crate) mod session;
mod transactions;
mod validation;
pub(crate) mod workloads;

pub use crate::config_types::maelstrom::{Maelstrom, options};
