//! Support for testing real programs: config files, protocol clients, built-in servers and Maelstrom nodes.
//!
//! This crate is internal. Depend on `netsplit` or `netsplit-testing`, which re-export the supported API.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`cluster`] | Parses config files, implements their clients and lists the built-in servers. |
//! | [`maelstrom`] | Implements the Maelstrom protocol, services and workloads. |
//! | `deployment` | Implements [`netsplit_core::config::plugin`] and [`netsplit_core::deployment`]. |

pub mod cluster;
mod compat;
mod deployment;
#[cfg(test)]
#[path = "../../core/src/fuzz.rs"]
mod fuzz;
pub mod maelstrom;

use netsplit_core::{builtin, program_output, recording, stdio_protocol, suggestions, untrusted};
#[cfg(test)]
use netsplit_core::{plan, registry};
#[cfg(test)]
use netsplit_systems as _;
