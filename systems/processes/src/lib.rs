//! Runs unmodified Linux programs as a cluster under virtual time, and replays them from a seed.
//!
//! Only one thread in the whole cluster runs at a time. The other threads are stopped at the entry of a blocking system
//! call. When all threads are blocked, time jumps to the next timer or network delivery. No real time is spent waiting,
//! and the engine never has to guess whether a program is idle. The engine supplies everything that would otherwise
//! vary between runs: clocks, random numbers, process IDs and wake-up order.
//!
//! [`Engine`] runs the programs, and its caller drives it step by step. [`Network`] is a simple network for callers
//! that do not have their own. [`RealTime`] runs the same programs in real time and without replay, on hosts that
//! cannot trace them. [`Cluster`] wraps either an `Engine` or a `RealTime`.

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
mod debugging;
mod event;
mod exec;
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

pub use netsplit_runtime::platform::{Emulator, Error, Gap, GapKind, PROJECT_DIRECTORY, Platform, listen_address};

pub use affinity::run_pinned_to_cpu;
pub use cluster::Cluster;
pub use debugging::{CoreContents, CoreFile, Crash, ProcessInfo};
pub use event::{End, Event, Refusal, Timeouts};
pub use exec::{
    CAPTURE_DIRECTORY, CapturedWrite, ConsoleState, ExecEnd, ExecId, ExecOutcome, FileLayer, InputFile,
    MAX_EXEC_STDERR_BYTES, MAX_EXEC_STDOUT_BYTES,
};
pub use network::{
    Carrier, Client, Hosts, Links, Network, NetworkEvent, OpenConnection, Packet, PacketKind, Tap, TappedContent,
    TappedPacket, TappedSegment, Way,
};
pub use platform::Engine;
pub use program::{Bounds, DiskFault, DiskUse, InitialEntry, Machine, NodeId, Program};
pub use real_time::RealTime;
