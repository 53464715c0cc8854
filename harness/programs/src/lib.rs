//! Tests real programs: reads their configs, runs them as the nodes of a simulation, and implements their clients.
//!
//! This crate is internal. Depend on `netsplit` or `netsplit-testing`, which re-export the supported API.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`config`], [`compose`] | Read and validate config files and Compose projects. |
//! | [`config_types`] | Defines the contents of a config as plain data. |
//! | `requests` | Builds and sends HTTP, SQL and Redis requests, and interprets their responses. |
//! | [`workloads`] | Implements tables such as `[registers]`, and the protocol of client programs. |
//! | [`application`] | Implements the services, actions and checks of an application. |
//! | [`servers`] | Defines the built-in configs for well-known servers. |
//! | [`maelstrom`] | Implements the Maelstrom protocol, services and workloads. |
//! | `node_kinds` | Describes a config's nodes to the core, and lists their programs. |
//! | `exec`, `stdio_protocol`, `program_output` | Request commands from the engine, and read the output of programs. |
//!
//! `deployment` makes a config a [`Deployment`](netsplit_core::deployment::Deployment) of the core, with these modules:
//!
//! | Module | Purpose |
//! |---|---|
//! | `plan` | Generates the faults that depend on a config. |
//! | [`simulate`] | Advances the engine in step with the simulation, and inspects replays. |
//! | `secrets` | Masks the project's secrets in the recording. |
//! | [`diagnosis`], `report` | Check a recording, and explain its findings. |
//! | `shrink` | Shrinks failures with few runs. |
//! | [`project`] | Finds a capsule's project on this machine. |
//! | `regressions` | Applies a regression test to the project's current config. |

pub mod application;
pub mod compose;
pub mod config;
pub mod config_types;
mod deployment;
pub mod diagnosis;
mod exec;
mod executable;
#[cfg(test)]
#[path = "../../core/src/fuzz.rs"]
mod fuzz;
pub mod maelstrom;
mod node_kinds;
mod placeholder_client;
mod plan;
mod program_output;
pub mod project;
pub mod redis_server;
mod regressions;
mod report;
mod requests;
mod secrets;
pub mod servers;
mod shrink;
pub mod simulate;
mod stdio_protocol;
pub mod workloads;

pub use deployment::{ProgramRegistry, deployment_of};
use netsplit_core::{builtin, recording, suggestions, untrusted};
#[cfg(test)]
use netsplit_systems as _;
