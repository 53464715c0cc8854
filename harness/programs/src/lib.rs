//! Support for testing real programs: config files, protocol clients, built-in servers and Maelstrom nodes.
//!
//! This crate is internal. Depend on `netsplit` or `netsplit-testing`, which re-export the supported API.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`config`] | Reads and validates config files. |
//! | `requests` | Builds and sends HTTP, SQL and Redis requests, and interprets their responses. |
//! | [`workloads`] | Implements tables such as `[registers]`, and the protocol of client programs. |
//! | [`application`] | Implements the services, actions and checks of an application. |
//! | [`servers`] | Defines the built-in configs for well-known servers. |
//! | [`maelstrom`] | Implements the Maelstrom protocol, services and workloads. |
//! | `deployment` | Implements [`netsplit_core::config::plugin`] and [`netsplit_core::deployment`]. |

pub mod application;
mod compat;
pub mod config;
mod deployment;
#[cfg(test)]
#[path = "../../core/src/fuzz.rs"]
mod fuzz;
pub mod maelstrom;
mod placeholder_client;
mod requests;
pub mod servers;
mod view;
pub mod workloads;

#[doc(hidden)]
pub use compat::cluster;
use netsplit_core::{builtin, program_output, recording, stdio_protocol, suggestions, untrusted};
#[cfg(test)]
use netsplit_core::{plan, registry};
#[cfg(test)]
use netsplit_systems as _;
