//! Defines faults as data, generates fault schedules from a seed, and injects the faults into a simulation.
//!
//! To write your own nemesis, define a [`Nemesis`] that returns a [`Schedule`] of [`Step`]s. Select the built-in
//! nemeses by name. The modules in the table below are internal.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`fault`], [`step`] | Define [`Fault`] and [`Step`], which adds a start time, a duration and a stable ID. |
//! | `class`, `family` | Group faults by mechanism, and by the name that claims use. |
//! | [`target`] | Selects the hosts that a fault affects. |
//! | `display`, `limits` | Format and validate faults. |
//! | `episodes` | Schedules consecutive faults with healthy periods between them. |
//! | [`partition`], [`one_way`], [`flapping`], [`swizzle`] | Partition the network. |
//! | [`mid_write`], [`mid_message`] | Time a fault to a disk write or to a message in flight. |
//! | [`single_host`] | Partitions the clients from a cluster that has only one host. |
//! | [`crash`], [`power`], [`pause`], [`leader`] | Kill or pause processes, and power off machines. |
//! | [`operations`] | Deploy, replace, restore and resize. |
//! | [`each_node`] | Isolates or powers off every node in turn. |
//! | [`depose`] | Deposes one leader after another. |
//! | [`chain`] | Hits one host again while it recovers. |
//! | [`hooks`] | Uses the thresholds and the actions of a system. |
//! | [`interleave`] | Varies the thread schedule of real programs. |
//! | [`program_faults`], [`application`] | Describe and generate the faults of programs and of their connections. |
//! | [`skew`], [`slow`], [`message_faults`], [`disk`] | Inject clock skew, latency, message faults and disk faults. |
//! | [`disk_speeds`], [`uneven_disks`], [`idle_periods`] | Vary disk speeds and add idle periods. |
//! | [`durations`] | Stretches faults so that real servers have time to react. |
//! | [`swarm`] | Selects a different mix of fault families for each seed. |
//! | [`inject`] | Starts and ends the steps of a schedule in a running simulation. |
//!
//! This crate's README lists the steps to add a kind of fault.
//!
//! **Architecture invariant:** the nemesis sees only the state that a node publishes to its `InvariantMonitor`. Every
//! step heals its own fault when it ends.

pub mod application;
pub mod chain;
pub mod class;
pub mod crash;
pub mod depose;
pub mod disk;
pub mod disk_speeds;
mod display;
pub mod durations;
pub mod each_node;
mod episodes;
pub mod family;
pub mod fault;
pub mod flapping;
pub mod hooks;
pub mod idle_periods;
pub mod inject;
pub mod interleave;
pub mod leader;
mod limits;
pub mod message_faults;
pub mod mid_message;
pub mod mid_write;
pub mod one_way;
pub mod operations;
pub mod partition;
pub mod pause;
pub mod power;
pub mod program_faults;
pub mod single_host;
pub mod skew;
pub mod slow;
pub mod step;
pub mod swarm;
pub mod swizzle;
pub mod target;
pub mod uneven_disks;

use std::time::Duration;

use rand_chacha::ChaCha8Rng;

#[doc(inline)]
pub use fault::{CutKind, Delay, DiskFaultKind, Fault, MessageFault, Skew};
#[doc(inline)]
pub use program_faults::{CallEffect, CallPhase};
#[doc(inline)]
pub use step::{Schedule, Step};
#[doc(inline)]
pub use target::Target;

/// The name of the host that runs the clients. Only network faults can affect this host.
pub const CLIENTS: &str = "clients";

/// The hosts that faults can target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cluster {
    /// The node names: `n1`, `n2` and so on.
    pub nodes: Vec<String>,
    /// The host that runs Redis, if the system uses Redis.
    pub redis: Option<String>,
    /// Whether the system has a leader that reports its role.
    pub leads: bool,
}

impl Cluster {
    /// Returns the system's hosts: the nodes, followed by Redis.
    pub fn hosts(&self) -> Vec<String> {
        self.nodes.iter().chain(&self.redis).cloned().collect()
    }

    /// Returns all hosts on the network: the system's hosts, followed by the clients' host.
    pub fn hosts_with_clients(&self) -> Vec<String> {
        let mut hosts = self.hosts();
        hosts.push(CLIENTS.to_owned());
        hosts
    }

    /// Returns the hosts that are not in `excluded`, in order.
    fn hosts_except(&self, excluded: &[String]) -> Vec<String> {
        self.hosts().into_iter().filter(|host| !excluded.contains(host)).collect()
    }
}

/// The timing parameters of the main phase, during which faults are injected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Phase {
    /// The length of the main phase.
    pub length: Duration,
    /// The scale of the fault-free periods between faults, in thousandths of the default.
    pub calm_permille: u32,
}

impl Phase {
    fn length_ms(self) -> u64 {
        durations::to_ms(self.length)
    }
}

/// A generator of fault schedules, for one type of fault or a mix.
#[derive(Clone, Copy)]
pub struct Nemesis {
    /// The name used on the command line.
    pub name: &'static str,
    /// A one-line description.
    pub about: &'static str,
    /// The fault families that the nemesis generates, as named in claims.
    pub families: &'static [&'static str],
    /// Generates the faults for a main phase. Every fault ends within the phase.
    pub schedule: fn(&mut ChaCha8Rng, &Cluster, Phase) -> Schedule,
}

/// Injects no faults. This is the baseline for every guarantee.
pub const NONE: Nemesis =
    Nemesis { name: "none", about: "no faults", families: &["none"], schedule: |_, _, _| Schedule::new() };

#[cfg(test)]
mod tests;
