//! Runs a cluster on real local sockets. The nodes run the same code as in the simulation, but with a real clock and
//! with directories as disks.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`layout`] | Assigns an address to each host. |
//! | [`directory`] | Uses a directory as a node's disk. |
//! | [`node`] | Runs one node in this process. |
//! | [`redis`] | Probes or configures the Redis server that a system uses. |
//! | `requests` | Lists example requests to try on a cluster. |
//!
//! Each node runs in its own process, so that it can be killed like any real server. [`crate::cli`] starts the
//! processes.

pub mod directory;
pub mod layout;
pub mod node;
pub mod redis;
pub(crate) mod requests;
