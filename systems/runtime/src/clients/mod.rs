//! Typed HTTP clients for the example systems.
//!
//! The built-in workloads send their requests through these clients, so a workload can test any system that serves the
//! same HTTP API. `netsplit-systems` contains the servers and re-exports each client as the system's `client` module.

pub mod groups;
pub mod leader;
pub mod mailbox;
pub mod map_reduce;
pub mod ping_pong;
pub mod registry;
pub mod shortener;
pub mod supervisor;
