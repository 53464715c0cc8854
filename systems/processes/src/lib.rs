//! Runs unmodified Linux programs as a cluster under virtual time, and replays them from a seed.
//!
//! One thread of the whole cluster runs at a time; all others stand at the entry of a system call that would wait. When all stand, the
//! earliest timer or delivery is next, so that no time is spent on waiting and nobody has to guess whether a program is done. What
//! differs from run to run (clocks, random numbers, process numbers, who wakes first) comes from the engine.
//!
//! [`Engine`] runs the programs, and is stepped from outside. [`Network`] is a small network for it, for whoever has none. [`RealTime`]
//! runs the same programs where they can't be traced, in real time and without replay; [`Cluster`] is either.

#![cfg_attr(
    not(all(target_os = "linux", target_arch = "x86_64")),
    allow(dead_code, reason = "only the engine reads these items")
)]

#[cfg(test)]
extern crate self as netsplit_processes;

#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;

mod affinity;
mod cluster;
mod compat;
mod error;
mod event;
mod network;
mod output_limits;
mod platform;
mod program;
mod real_time;

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[allow(unreachable_pub, reason = "`pub` marks the methods that `platform::api` forwards")]
mod engine;
#[cfg(test)]
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod tests;

#[doc(hidden)]
pub use crate::compat::in_root::*;
pub use affinity::kept_to_processor;
pub use cluster::Cluster;
pub use error::Error;
pub use event::{End, Event, Refusal, Timeouts};
pub use network::{Carrier, Client, Hosts, Links, Network, NetworkEvent, Packet, PacketKind, Way};
pub use platform::{Emulator, Engine, Platform};
pub use program::{Bounds, DiskFault, DiskUse, Machine, NodeId, PROJECT_DIRECTORY, Program};
pub use real_time::{RealTime, listen_address};
