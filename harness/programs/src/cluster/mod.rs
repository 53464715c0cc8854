//! Clusters of real programs, each described by a file: how its nodes are started, and by which requests clients use them.
//!
//! ```toml
//! nodes = 3
//! command = ["./target/release/store", "--listen", "{address}:80", "--peers", "{peers}"]
//! health_check = { get = "/health" }
//!
//! [registers]
//! read = { get = "/kv/{key}" }
//! write = { put = "/kv/{key}", body = "{value}" }
//! ```
//!
//! | part | what it is |
//! |---|---|
//! | `file` | reads it; what is wrong is told with its line |
//! | `validation` | what can't be, though it is well formed |
//! | `request_checks` | the validation of requests |
//! | `limits` | the limits on its numbers and sizes |
//! | `outcome`, `selector`, `values`, `membership` | the outcome and the value of a response, for all protocols |
//! | [`workloads`] | what clients can do, and the requests that do it |
//! | `client`, `ask`, [`route`] | operations as requests, and the nodes that they are sent to |
//! | `connections`, `protocol` | the HTTP, Redis, PostgreSQL and MySQL clients |
//! | [`lines`] | clients that are programs, and what they read and write |
//! | `leader` | whom a node takes for the leader |
//! | `monotonic` | numbers of a node that never go down |
//! | `load` | the clients, the rate and the keys of a seed |
//! | `programs` | what each node runs, and with what |
//! | `version_manager` | the programs behind the shims of pyenv and its kin |
//! | `one_object` | scripts for requests without a key |
//! | `identity` | which programs these were, for a replay |
//! | `trust` | whose programs may run here |
//! | `real_time` | what can't be done without the engine |
//! | `system` | the cluster as a system under test, with what it promises |
//! | [`ready_made`] | clusters of well-known programs |
//!
//! A plan holds all of it, so that a capsule can be run without the file.
//!
//! The types that a plan stores are defined in [`netsplit_core::cluster`], and this module re-exports them.

mod client;
mod connections;
mod file;
mod identity;
mod leader;
mod limits;
pub mod lines;
pub(crate) mod load;
mod membership;
mod monotonic;
mod one_object;
mod outcome;
mod programs;
mod protocol;
pub mod ready_made;
mod real_time;
mod request_checks;
mod requester;
pub mod route;
mod selector;
mod system;
#[cfg(test)]
mod tests;
mod trust;
mod validation;
mod values;
mod version_manager;
pub mod workloads;

use std::ops::Deref;

pub use client::by_requests;
pub(crate) use file::parse;
pub use file::{ConfigFileError, read};
pub use netsplit_core::cluster::*;
pub(crate) use programs::RunContext;
pub use real_time::NO_REPLAY_REASON;

/// A borrowed [`ProgramCluster`] with the methods that validate it and run its programs.
///
/// `netsplit-core` defines `ProgramCluster`, so this crate cannot add methods to that type directly.
pub(crate) struct ClusterView<'c>(pub(crate) &'c ProgramCluster);

impl Deref for ClusterView<'_> {
    type Target = ProgramCluster;

    fn deref(&self) -> &ProgramCluster {
        self.0
    }
}
