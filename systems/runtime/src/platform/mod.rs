//! The items that the engine for real programs shares with code that must build without the engine.
//!
//! This module is internal. `netsplit-processes` is the engine, and re-exports the supported items.

mod detect;
pub mod error;
mod gap;
mod spawn_lock;
pub mod tcp_timers;

use std::net::Ipv4Addr;

pub use detect::{Emulator, Platform};
pub use error::Error;
pub use gap::{Gap, GapKind};
pub use spawn_lock::{between_runs, block_spawns};

/// The path at which programs see their project directory, wherever that is on the host.
///
/// The three parent directories of this path lead to the three parent directories of the project, so relative paths
/// such as `../lib` work.
pub const PROJECT_DIRECTORY: &str = "/netsplit-mount/host/src/project";

/// Returns the placeholder for the listen address of the node at `address`. Use the placeholder in the arguments and
/// configuration of a real-time cluster, which replaces it with the actual loopback address.
#[must_use]
pub fn listen_address(address: Ipv4Addr) -> Ipv4Addr {
    let [first, second, high, low] = address.octets();
    Ipv4Addr::new(first, second.wrapping_add(128), high, low)
}
