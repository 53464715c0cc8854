//! Defines the faults as plain data.

use serde::{Deserialize, Serialize};

use crate::CLIENTS;
use crate::class::FaultClass;
use crate::family::Family;
use crate::program_fault;
use crate::program_faults::{CallEffect, CallPhase};
use crate::target::Target;

#[doc(hidden)]
pub use crate::compat::fault_aliases::*;
#[doc(hidden)]
pub use crate::compat::in_fault::*;

/// How a partition treats messages that are sent across it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum CutKind {
    /// Messages are held and delivered after the partition heals, as TCP does during a short outage.
    Stall,
    /// Messages are dropped and connections break.
    Drop,
}

/// A type of clock skew.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Skew {
    /// The clock is set ahead by this many milliseconds, or back if the value is negative.
    Jump(i64),
    /// The clock gains this many microseconds per second, or loses them if the value is negative.
    Drift(i64),
    /// The clock alternates between an offset and the correct time. The fields are the offset and the period, both in
    /// milliseconds.
    Strobe(i64, u64),
}

/// The extra one-way latency of a slow link, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Delay {
    /// A fixed delay.
    Constant(u64),
    /// A delay chosen uniformly between the two bounds, and resampled periodically.
    Uniform(u64, u64),
    /// An exponentially distributed delay with this mean, resampled periodically.
    Exponential(u64),
}

/// A fault that the network applies to individual messages (see `netsplit_runtime::net::conditions`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MessageFault {
    /// The message is dropped.
    Loss,
    /// The message is delivered twice.
    Duplication,
    /// The message is overtaken by the next message.
    Reordering,
    /// One bit of the message is flipped.
    Corruption,
    /// The message is delivered after many messages that were sent later.
    Delay,
    /// The message is delivered normally, and delivered again much later.
    Echo,
}

/// A type of disk fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DiskFaultKind {
    /// The disk has no free space.
    Full,
    /// Every sync fails.
    SyncFails,
    /// Every sync reports success without persisting any data.
    SyncLies,
    /// Every sync takes this many milliseconds.
    Slow(u64),
}

/// A failure that the nemesis can inject.
///
/// # Examples
///
/// This schedule crashes the leader after one second and restarts it half a second later:
///
/// ```
/// use netsplit_nemesis::{Fault, Schedule, Step, Target};
///
/// let fault = Fault::Crash { hosts: vec![Target::Leader] };
/// assert_eq!(fault.family(), "crash");
///
/// let schedule: Schedule = vec![Step { id: 0, at_ms: 1000, lasts_ms: 500, mid_sync: false, fault }];
/// assert_eq!(schedule[0].ends_ms(), 1500);
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "fault", deny_unknown_fields)]
pub enum Fault {
    /// A partition: no message passes between hosts on different sides.
    Cut {
        /// How the partition treats messages.
        kind: CutKind,
        /// The hosts on each side. A host that is on no side can reach every host.
        sides: Vec<Vec<String>>,
    },
    /// A partition of individual links: no message passes on these links in either direction.
    CutLinks {
        /// How the partition treats messages.
        kind: CutKind,
        /// The two endpoints of each link.
        links: Vec<(String, String)>,
    },
    /// Each target is partitioned from every other host except the clients' host.
    Isolate {
        /// How the partition treats messages.
        kind: CutKind,
        /// The hosts to isolate.
        hosts: Vec<Target>,
    },
    /// A one-way partition: messages from `from` to `to` are dropped, but messages in the other direction arrive.
    OneWay {
        /// The senders whose messages are dropped.
        from: Vec<String>,
        /// The hosts that do not receive those messages.
        to: Vec<String>,
    },
    /// A flapping partition, which is active for half of every period.
    Flap {
        /// How the partition treats messages.
        kind: CutKind,
        /// The hosts on each side.
        sides: Vec<Vec<String>>,
        /// The length of one full on/off cycle, in milliseconds.
        period_ms: u64,
    },
    /// Processes are killed, and their peers see the connections close. The processes restart at the end of the step.
    Crash {
        /// The hosts whose processes are killed.
        hosts: Vec<Target>,
    },
    /// Hosts lose power. Their peers are not notified, and unsynced data is lost. The hosts restart at the end of the
    /// step.
    PowerLoss {
        /// The hosts that lose power.
        hosts: Vec<Target>,
        /// The fraction of each file's unsynced bytes that reaches the disk, in thousandths. The earliest bytes
        /// survive.
        #[serde(default)]
        torn_permille: u16,
    },
    /// Hosts are lost along with their disks. Empty machines replace them at the end of the step.
    Amnesia {
        /// The hosts that are replaced.
        hosts: Vec<Target>,
    },
    /// Processes are paused, as with `SIGSTOP`. Messages sent to them are queued.
    Pause {
        /// The hosts whose processes are paused.
        hosts: Vec<Target>,
    },
    /// The threads of real programs are scheduled in a different order, and individual threads are stalled while the
    /// other threads continue.
    Interleave {
        /// The hosts that run the programs.
        hosts: Vec<Target>,
        /// The seed for all random scheduling decisions.
        order: u32,
    },
    /// Clocks are skewed. They are corrected at the end of the step.
    Skew {
        /// The hosts whose clocks are skewed.
        hosts: Vec<Target>,
        /// The type of skew.
        clock: Skew,
    },
    /// All links of the target hosts have extra latency.
    Slow {
        /// The hosts whose links are slow.
        hosts: Vec<Target>,
        /// The extra latency.
        delay: Delay,
    },
    /// A fraction of the messages on all links of the target hosts is dropped, duplicated, reordered, delayed or
    /// corrupted.
    Weather {
        /// The hosts whose links are affected.
        hosts: Vec<Target>,
        /// The fault applied to each affected message.
        mishap: MessageFault,
        /// The fraction of messages affected, in thousandths.
        permille: u16,
    },
    /// All links of the target hosts have limited bandwidth, so messages queue up.
    Throttle {
        /// The hosts whose links are throttled.
        hosts: Vec<Target>,
        /// The bandwidth in bytes per second, for each direction of each link.
        bytes_per_s: u32,
    },
    /// The disks of the target hosts malfunction.
    Disk {
        /// The hosts whose disks are affected.
        hosts: Vec<Target>,
        /// The type of disk fault.
        trouble: DiskFaultKind,
    },
    /// Processes are killed, and one bit on each host's disk is flipped before they restart at the end of the step. The
    /// corruption is permanent.
    FlipBit {
        /// The hosts whose disks are corrupted.
        hosts: Vec<Target>,
        /// The position of the byte, in thousandths of the total size of the stored data.
        at_permille: u16,
        /// The index of the bit within the byte, from 0 to 7.
        bit: u8,
    },
    /// Open TCP connections between real programs are reset, and both programs keep running. If no connection is open,
    /// the fault waits for a connection until the end of the step.
    Reset {
        /// The nodes at one end of the connections.
        hosts: Vec<Target>,
        /// The nodes at the other end. An empty list selects every node.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        peers: Vec<String>,
        /// The index of a single connection, starting with the most recently used. The index wraps around. `None`
        /// selects all connections.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        connection: Option<u32>,
    },
    /// Open TCP connections between real programs silently drop all packets, and are reset at the end of the step. New
    /// connections work.
    BlackHole {
        /// The nodes at one end of the connections.
        hosts: Vec<Target>,
        /// The nodes at the other end. An empty list selects every node.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        peers: Vec<String>,
        /// The index of a single connection, as in [`Fault::Reset`].
        #[serde(default, skip_serializing_if = "Option::is_none")]
        connection: Option<u32>,
    },
    /// Real programs receive their stop signal, and are killed if they do not exit within a grace period. They restart
    /// at the end of the step. The step is extended while a program is still shutting down.
    Stop {
        /// The nodes whose programs are stopped.
        hosts: Vec<Target>,
        /// The grace period in milliseconds. `None` selects the service's own grace period.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        grace_ms: Option<u64>,
        /// The name of the version that the nodes run from now on. The config defines the versions.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        version: Option<String>,
        /// Whether the nodes have a new IP address from now on.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        new_address: bool,
    },
    /// One child process of a real program is killed. If the program exits as a result, it is restarted.
    KillChild {
        /// The nodes that each lose one process.
        hosts: Vec<Target>,
        /// The index of the process among the descendants that have no children, starting with the oldest. The index
        /// wraps around.
        #[serde(default)]
        child: u32,
    },
    /// One request from a real program to another node fails, or the response to that request fails.
    Call {
        /// The nodes that may send the request.
        hosts: Vec<Target>,
        /// The nodes that may receive the request. An empty list selects every node.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        to: Vec<String>,
        /// The name of the request or its first word, such as `COMMIT` or `POST /charges`. An empty string matches
        /// every request.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        request: String,
        /// The position of the request among the matching requests of the step, starting at 1.
        #[serde(default = "first_request")]
        nth: u32,
        /// The message that the fault affects.
        on: CallPhase,
        /// The way in which the call fails.
        effect: CallEffect,
    },
    /// A command from the config runs on real nodes. Its `heal` command, if there is one, runs at the end of the step.
    Exec {
        /// The nodes on which the command runs.
        hosts: Vec<Target>,
        /// The name of the command in the config.
        command: String,
    },
    /// Real programs cannot resolve the host names of other nodes.
    Dns {
        /// The nodes whose lookups fail.
        hosts: Vec<Target>,
    },
}

/// Returns the default of `nth` in [`Fault::Call`].
const fn first_request() -> u32 {
    1
}

/// How often a slow link's random delay is resampled, in milliseconds.
const RESAMPLE_INTERVAL_MS: u64 = 50;

/// Borrows a fault's list of target hosts, or yields `None` if it has no such list. Works with shared and mutable
/// references.
macro_rules! hosts_of {
    ($fault:expr) => {
        match $fault {
            Fault::Cut { .. } | Fault::CutLinks { .. } | Fault::OneWay { .. } | Fault::Flap { .. } => None,
            Fault::Isolate { hosts, .. }
            | Fault::Crash { hosts }
            | Fault::PowerLoss { hosts, .. }
            | Fault::Amnesia { hosts }
            | Fault::Pause { hosts }
            | Fault::Interleave { hosts, .. }
            | Fault::Skew { hosts, .. }
            | Fault::Slow { hosts, .. }
            | Fault::Weather { hosts, .. }
            | Fault::Throttle { hosts, .. }
            | Fault::Disk { hosts, .. }
            | Fault::FlipBit { hosts, .. }
            | Fault::Reset { hosts, .. }
            | Fault::BlackHole { hosts, .. }
            | Fault::Stop { hosts, .. }
            | Fault::KillChild { hosts, .. }
            | Fault::Call { hosts, .. }
            | Fault::Exec { hosts, .. }
            | Fault::Dns { hosts } => Some(hosts),
        }
    };
}

impl Fault {
    /// Returns the name of the fault's family, as used in findings and claims.
    pub fn family(&self) -> &'static str {
        self.typed_family().name()
    }

    /// Returns the family of the fault.
    pub(crate) fn typed_family(&self) -> Family {
        match self {
            Fault::Cut { .. } | Fault::CutLinks { .. } | Fault::Isolate { .. } => Family::Partition,
            Fault::OneWay { .. } => Family::OneWay,
            Fault::Flap { .. } => Family::Flapping,
            Fault::Crash { .. } => Family::Crash,
            Fault::PowerLoss { .. } => Family::PowerLoss,
            Fault::Amnesia { .. } => Family::Amnesia,
            Fault::Pause { .. } => Family::Pause,
            Fault::Interleave { .. } => Family::Interleave,
            Fault::Skew { .. } => Family::Skew,
            Fault::Slow { .. } | Fault::Throttle { .. } => Family::Slow,
            Fault::Weather { mishap: MessageFault::Loss, .. } => Family::Loss,
            Fault::Weather { mishap: MessageFault::Duplication, .. } => Family::Duplication,
            Fault::Weather { mishap: MessageFault::Reordering | MessageFault::Delay | MessageFault::Echo, .. } => {
                Family::Reordering
            }
            Fault::Weather { mishap: MessageFault::Corruption, .. } => Family::Corruption,
            Fault::Disk { trouble: DiskFaultKind::Full, .. } => Family::DiskFull,
            Fault::Disk { trouble: DiskFaultKind::SyncFails, .. } => Family::FailedSync,
            Fault::Disk { trouble: DiskFaultKind::SyncLies, .. } => Family::LyingSync,
            Fault::Disk { trouble: DiskFaultKind::Slow(_), .. } => Family::SlowDisk,
            Fault::FlipBit { .. } => Family::BitFlip,
            Fault::Reset { .. } | Fault::BlackHole { .. } => Family::Connection,
            Fault::Stop { new_address: true, .. } => Family::NewAddress,
            Fault::Stop { version: Some(_), .. } => Family::Upgrade,
            Fault::Stop { .. } => Family::Stop,
            Fault::KillChild { .. } => Family::KillChild,
            Fault::Call { effect: CallEffect::Crash, .. } => Family::CallCrash,
            Fault::Call { .. } => Family::Call,
            Fault::Exec { .. } => Family::Command,
            Fault::Dns { .. } => Family::Dns,
        }
    }

    /// Returns the class of the fault.
    #[doc(hidden)]
    pub fn class(&self) -> FaultClass {
        match self {
            Fault::Cut { .. }
            | Fault::CutLinks { .. }
            | Fault::Isolate { .. }
            | Fault::OneWay { .. }
            | Fault::Flap { .. } => FaultClass::Partition,
            Fault::Slow { .. } => FaultClass::Latency,
            Fault::Weather { .. } | Fault::Throttle { .. } => FaultClass::Messages,
            Fault::Crash { .. } | Fault::FlipBit { .. } => FaultClass::Kill,
            Fault::PowerLoss { .. } | Fault::Amnesia { .. } => FaultClass::PowerOff,
            Fault::Pause { .. } => FaultClass::Pause,
            Fault::Interleave { .. } => FaultClass::ThreadOrder,
            Fault::Skew { .. } => FaultClass::Clock,
            Fault::Disk { .. } => FaultClass::Disk,
            Fault::Stop { .. } => FaultClass::Stop,
            Fault::Reset { .. }
            | Fault::BlackHole { .. }
            | Fault::KillChild { .. }
            | Fault::Call { .. }
            | Fault::Exec { .. }
            | Fault::Dns { .. } => FaultClass::Program,
        }
    }

    /// Returns the hosts that the fault targets individually. Empty for partitions that are defined by sides or links.
    pub fn targets(&self) -> &[Target] {
        hosts_of!(self).map_or(&[], Vec::as_slice)
    }

    /// Returns a copy with the given targets. A fault that has no individual targets is returned unchanged.
    #[must_use]
    pub fn with_targets(&self, targets: Vec<Target>) -> Fault {
        let mut fault = self.clone();
        if let Some(hosts) = hosts_of!(&mut fault) {
            *hosts = targets;
        }
        fault
    }

    /// Resolves the fault's targets to host names, given the current `leader`.
    #[doc(hidden)]
    pub fn resolve_targets(&self, leader: Option<&str>) -> Vec<String> {
        self.resolve_targets_with_message(leader, None)
    }

    /// Like [`Fault::resolve_targets`], but also resolves the sender and receiver targets from the `(from, to)` pair of
    /// an in-flight message.
    #[doc(hidden)]
    pub fn resolve_targets_with_message(
        &self,
        leader: Option<&str>,
        message_endpoints: Option<&(String, String)>,
    ) -> Vec<String> {
        let host_name = |target: &Target| match target {
            Target::Host(host_name) => Some(host_name.clone()),
            Target::Leader | Target::NextLeader => leader.map(ToOwned::to_owned),
            Target::Sender => message_endpoints.map(|(from, _)| from.clone()),
            Target::Receiver => message_endpoints.map(|(_, to)| to.clone()),
        };
        self.targets().iter().filter_map(host_name).collect()
    }

    /// Returns `true` if the fault blocks messages from `from` to `to` while it is active. `hosts` are the fault's
    /// resolved targets.
    #[doc(hidden)]
    pub fn blocks(&self, hosts: &[String], from: &str, to: &str) -> bool {
        let contains = |side: &[String], host: &str| side.iter().any(|member| member == host);
        match self {
            Fault::Cut { sides, .. } | Fault::Flap { sides, .. } => {
                let side = |host| sides.iter().position(|side| contains(side, host));
                matches!((side(from), side(to)), (Some(a), Some(b)) if a != b)
            }
            Fault::CutLinks { links, .. } => {
                links.iter().any(|(a, b)| (a == from && b == to) || (a == to && b == from))
            }
            Fault::Isolate { .. } => {
                let involves_clients = [from, to].contains(&CLIENTS);
                !involves_clients && (contains(hosts, from) || contains(hosts, to))
            }
            Fault::OneWay { from: senders, to: receivers } => contains(senders, from) && contains(receivers, to),
            Fault::Crash { .. }
            | Fault::PowerLoss { .. }
            | Fault::Amnesia { .. }
            | Fault::Pause { .. }
            | Fault::Interleave { .. }
            | Fault::Skew { .. }
            | Fault::Slow { .. }
            | Fault::Weather { .. }
            | Fault::Throttle { .. }
            | Fault::Disk { .. }
            | Fault::FlipBit { .. }
            | program_fault!() => false,
        }
    }

    /// Returns `true` if the fault cannot affect any run, such as a partition with fewer than two sides or a fault
    /// without targets.
    pub fn is_noop(&self) -> bool {
        match self {
            Fault::Cut { sides, .. } | Fault::Flap { sides, .. } => {
                sides.iter().filter(|side| !side.is_empty()).count() < 2
            }
            Fault::CutLinks { links, .. } => links.is_empty(),
            Fault::OneWay { from, to } => from.is_empty() || to.is_empty(),
            Fault::Isolate { .. }
            | Fault::Crash { .. }
            | Fault::PowerLoss { .. }
            | Fault::Amnesia { .. }
            | Fault::Pause { .. }
            | Fault::Interleave { .. }
            | Fault::Skew { .. }
            | Fault::Slow { .. }
            | Fault::Weather { .. }
            | Fault::Throttle { .. }
            | Fault::Disk { .. }
            | Fault::FlipBit { .. }
            | program_fault!() => self.targets().is_empty(),
        }
    }

    /// Returns `true` if the targets' processes are down while the fault is active.
    pub fn stops_processes(&self) -> bool {
        self.class().stops_processes()
    }

    /// Returns `true` if the fault acts on individual messages.
    pub fn affects_messages(&self) -> bool {
        self.class() == FaultClass::Messages
    }

    /// Returns how a partition treats messages, or `None` if the fault is not a partition.
    pub fn partition_kind(&self) -> Option<CutKind> {
        match self {
            Fault::Cut { kind, .. }
            | Fault::CutLinks { kind, .. }
            | Fault::Isolate { kind, .. }
            | Fault::Flap { kind, .. } => Some(*kind),
            // A link can hold messages only in both directions at once, so a one-way partition must drop them.
            Fault::OneWay { .. } => Some(CutKind::Drop),
            Fault::Crash { .. }
            | Fault::PowerLoss { .. }
            | Fault::Amnesia { .. }
            | Fault::Pause { .. }
            | Fault::Interleave { .. }
            | Fault::Skew { .. }
            | Fault::Slow { .. }
            | Fault::Weather { .. }
            | Fault::Throttle { .. }
            | Fault::Disk { .. }
            | Fault::FlipBit { .. }
            | program_fault!() => None,
        }
    }

    /// Returns the active time and the period, in milliseconds, of a fault that flaps or is resampled. Returns `None`
    /// for other faults.
    pub(crate) fn duty_cycle_ms(&self) -> Option<(u64, u64)> {
        match self {
            Fault::Flap { period_ms, .. } | Fault::Skew { clock: Skew::Strobe(_, period_ms), .. } => {
                let half_period_ms = (period_ms / 2).max(1);
                Some((half_period_ms, 2 * half_period_ms))
            }
            Fault::Slow { delay: Delay::Uniform(..) | Delay::Exponential(_), .. } => {
                Some((RESAMPLE_INTERVAL_MS, RESAMPLE_INTERVAL_MS))
            }
            Fault::Skew { clock: Skew::Jump(_) | Skew::Drift(_), .. }
            | Fault::Slow { delay: Delay::Constant(_), .. }
            | Fault::Cut { .. }
            | Fault::CutLinks { .. }
            | Fault::Isolate { .. }
            | Fault::OneWay { .. }
            | Fault::Crash { .. }
            | Fault::PowerLoss { .. }
            | Fault::Amnesia { .. }
            | Fault::Pause { .. }
            | Fault::Interleave { .. }
            | Fault::Weather { .. }
            | Fault::Throttle { .. }
            | Fault::Disk { .. }
            | Fault::FlipBit { .. }
            | program_fault!() => None,
        }
    }
}
