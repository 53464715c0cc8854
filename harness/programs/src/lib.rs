//! Support for testing real programs: config files, protocol clients, built-in servers and Maelstrom nodes.
//!
//! This crate is internal. Depend on `netsplit` or `netsplit-testing`, which re-export the supported API.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`config`] | Reads and validates config files. |
//! | `config_types` | Gathers the data types of a config from `netsplit-config`. |
//! | `requests` | Builds and sends HTTP, SQL and Redis requests, and interprets their responses. |
//! | [`workloads`] | Implements tables such as `[registers]`, and the protocol of client programs. |
//! | [`application`] | Implements the services, actions and checks of an application. |
//! | [`servers`] | Defines the built-in configs for well-known servers. |
//! | [`maelstrom`] | Implements the Maelstrom protocol, services and workloads. |
//! | [`node_kinds`] | Describes a config's nodes to the core, and lists their programs for `netsplit-host`. |
//! | [`exec`], [`stdio_protocol`], [`program_output`] | Request commands from the engine, and read what programs print. |

pub mod application;
pub mod config;
mod config_types;
pub mod exec;
mod executable;
#[cfg(test)]
#[path = "../../core/src/fuzz.rs"]
mod fuzz;
pub mod maelstrom;
pub mod node_kinds;
mod placeholder_client;
pub mod program_output;
mod requests;
pub mod servers;
pub mod stdio_protocol;
mod view;
pub mod workloads;

use netsplit_core::{builtin, recording, suggestions, untrusted};
#[cfg(test)]
use netsplit_core::{plan, registry};
#[cfg(test)]
use netsplit_host as _;
#[cfg(test)]
use netsplit_systems as _;
