//! Clusters of real programs. A config file defines how a cluster's nodes start and which requests its clients send.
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
//! | Module | Purpose |
//! |---|---|
//! | `file` | Reads the config file and reports errors with line numbers. |
//! | `validation` | Finds semantic errors in a parsed config. |
//! | `request_checks` | Validates requests. |
//! | `limits` | Enforces the limits on numbers and sizes. |
//! | `outcome`, `selector`, `values`, `membership` | Determine the outcome and the value of any response. |
//! | [`workloads`] | Defines the client operations and the requests that implement them. |
//! | `client`, `requester`, [`route`] | Translate operations into requests and choose the nodes that receive them. |
//! | `connections`, `protocol` | Implement the HTTP, Redis, PostgreSQL and MySQL clients. |
//! | [`line_protocol`] | Defines the JSON Lines protocol for client programs. |
//! | `leader` | Queries a node for the current leader. |
//! | `monotonic` | Reads per-node numbers that must never decrease. |
//! | `load` | Chooses the clients, the request rate and the keys for a seed. |
//! | `programs` | Builds each node's command, environment and files. |
//! | `version_manager` | Finds the programs behind the shims of pyenv and similar tools. |
//! | `single_object` | Adapts scripts to requests that have no key. |
//! | `identity` | Hashes the programs so that a replay can detect changes. |
//! | `trust` | Decides which programs are allowed to run on this machine. |
//! | `real_time` | Defines the restrictions of running without the engine. |
//! | `system` | Describes the cluster as a system under test, including its guarantees. |
//! | `applications` | Implements the services, actions and checks of an application. |
//! | [`built_in`] | Defines the built-in configs for well-known servers. |
//!
//! A plan contains the entire config, so a capsule can be replayed without the config file.
//!
//! The types that a plan stores are defined in [`netsplit_core::config`], and this module re-exports them.

#[doc(hidden)]
pub mod applications;
pub mod built_in;
mod client;
mod connections;
mod file;
mod identity;
mod leader;
mod limits;
pub mod line_protocol;
pub(crate) mod load;
mod membership;
mod monotonic;
mod outcome;
mod programs;
pub(crate) mod protocol;
mod real_time;
mod request_checks;
mod requester;
pub mod route;
pub(crate) mod selector;
mod single_object;
mod system;
#[cfg(test)]
mod tests;
mod trust;
pub(crate) mod validation;
pub(crate) mod values;
mod version_manager;
pub mod workloads;

use std::ops::Deref;

pub use client::by_requests;
pub(crate) use file::parse;
pub use file::{ConfigFileError, read, read_with_warnings};
pub use netsplit_core::config::*;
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
