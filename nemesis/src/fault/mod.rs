//! Defines the faults as plain data.
//!
//! | Module | Purpose |
//! |---|---|
//! | `parameters` | Defines the parameter types, such as the kinds of clock skew |
//! | `classification` | Assigns each fault to a family and a class |
//! | `targets` | Reads, replaces and resolves the hosts of a fault |
//! | `effects` | Determines which links a fault blocks, and whether it repeats |

mod classification;
mod effects;
mod parameters;
mod targets;

use serde::{Deserialize, Serialize};

use crate::program_faults::{CallEffect, CallPhase};
use crate::target::Target;
pub use parameters::{CutKind, Delay, DiskFaultKind, MessageFault, Skew};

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
    /// Hosts lose power and their disks. They restart at the end of the step, and do not know of the loss.
    Amnesia {
        /// The hosts that lose their disks.
        hosts: Vec<Target>,
    },
    /// Hosts are lost along with their disks. At the end of the step, empty hosts start and know that they are
    /// replacements.
    Replace {
        /// The hosts that are replaced.
        hosts: Vec<Target>,
    },
    /// The disks of hosts are copied. At the end of the step, the hosts restart from the copies, and know it.
    Restore {
        /// The hosts that are restored.
        hosts: Vec<Target>,
    },
    /// Nodes leave the member list, and keep running. They join again at the end of the step. If the step starts
    /// at 0, the cluster is created without them.
    Leave {
        /// The nodes that leave.
        hosts: Vec<Target>,
        /// Whether empty hosts join instead of them. The cluster must not need the disk of a node that has left.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        returns_empty: bool,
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
    /// Open TCP connections between two hosts are reset, and both processes keep running. If no connection is open,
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
    /// Open TCP connections between two hosts silently drop all packets, while new connections work. Simulated sockets stay
    /// silent forever. The connections of real programs are reset at the end of the step.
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
    /// Processes receive their stop signal, and are killed if they do not exit within a grace period. They restart at the
    /// end of the step. The step is extended while a process is still shutting down.
    Stop {
        /// The hosts whose processes are stopped.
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
