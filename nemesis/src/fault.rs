//! Faults, as plain data: what is broken.

use serde::{Deserialize, Serialize};

use crate::CLIENTS;
use crate::class::FaultClass;
use crate::family::Family;
use crate::target::Target;

#[doc(hidden)]
pub use crate::compat::fault_aliases::*;
#[doc(hidden)]
pub use crate::compat::in_fault::*;

/// How a cut treats what is sent across it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum CutKind {
    /// Messages wait and arrive after the heal, as TCP does through a short outage.
    Stall,
    /// Messages are lost and connections die.
    Drop,
}

/// How a clock is wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Skew {
    /// Set ahead by so many milliseconds, or back.
    Jump(i64),
    /// Gains so many microseconds every second, or loses them.
    Drift(i64),
    /// Set ahead by the first number of milliseconds and right again, in turns that take the second.
    Strobe(i64, u64),
}

/// What a slow link adds to its latency, one way, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Delay {
    /// Always the same.
    Constant(u64),
    /// Anything from the first to the second, drawn anew all the time.
    Uniform(u64, u64),
    /// Mostly less than this mean, sometimes much more, drawn anew all the time.
    Exponential(u64),
}

/// What the network does to single messages (see `netsplit_runtime::net::conditions`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MessageFault {
    /// They are lost.
    Loss,
    /// They arrive twice.
    Duplication,
    /// The next overtakes them.
    Reordering,
    /// A bit of them flips.
    Corruption,
    /// They arrive late, behind many that were sent later.
    Delay,
    /// They arrive, and again late.
    Echo,
}

/// What is wrong with a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DiskFaultKind {
    /// No space is left.
    Full,
    /// Every sync fails.
    SyncFails,
    /// Every sync says that it succeeded, and did nothing.
    SyncLies,
    /// A sync takes so many milliseconds.
    Slow(u64),
}

/// Something that breaks.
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
    /// No message passes between hosts on different sides.
    Cut {
        /// What becomes of messages across it.
        kind: CutKind,
        /// The hosts of each side; a host on no side is cut from nobody.
        sides: Vec<Vec<String>>,
    },
    /// No message passes on these links, in either direction.
    CutLinks {
        /// What becomes of messages on them.
        kind: CutKind,
        /// The two hosts of each.
        links: Vec<(String, String)>,
    },
    /// Hosts are cut off, each from all other hosts but the clients'.
    Isolate {
        /// What becomes of messages.
        kind: CutKind,
        /// The hosts.
        hosts: Vec<Target>,
    },
    /// Messages of some hosts to others are lost; those in the other direction arrive.
    OneWay {
        /// Who is not heard.
        from: Vec<String>,
        /// Who does not hear them.
        to: Vec<String>,
    },
    /// A cut that comes and goes: half of every period it is there.
    Flap {
        /// What becomes of messages across it.
        kind: CutKind,
        /// The hosts of each side.
        sides: Vec<Vec<String>>,
        /// How long it takes to come and to go, in milliseconds.
        period_ms: u64,
    },
    /// Processes are killed: their peers see connections end. They start again at the end of the step.
    Crash {
        /// Their hosts.
        hosts: Vec<Target>,
    },
    /// Hosts lose power: nobody is notified, and what their disks have not synced is gone. They start again at the end.
    PowerLoss {
        /// The hosts.
        hosts: Vec<Target>,
        /// How much of the unsynced bytes of each file reached the disk, from its beginning, in a thousandth.
        #[serde(default)]
        torn_permille: u16,
    },
    /// Hosts are lost with all that their disks hold; empty machines take their places at the end of the step.
    Amnesia {
        /// The hosts.
        hosts: Vec<Target>,
    },
    /// Processes stand still, as under SIGSTOP; what is sent to them waits.
    Pause {
        /// Their hosts.
        hosts: Vec<Target>,
    },
    /// The threads of real programs run in another order, and single ones stand still in the middle of their work while the others go on.
    Interleave {
        /// The hosts of the programs.
        hosts: Vec<Target>,
        /// Which order: all that is drawn of it comes from this number.
        order: u32,
    },
    /// Clocks are wrong; they are set right at the end of the step.
    Skew {
        /// Whose.
        hosts: Vec<Target>,
        /// How.
        clock: Skew,
    },
    /// All links of some hosts are slow.
    Slow {
        /// The hosts.
        hosts: Vec<Target>,
        /// What their links add.
        delay: Delay,
    },
    /// Some of the messages on all links of some hosts are lost, doubled, overtaken or damaged.
    Weather {
        /// The hosts.
        hosts: Vec<Target>,
        /// Which.
        mishap: MessageFault,
        /// How many of a thousand messages.
        permille: u16,
    },
    /// All links of some hosts carry few bytes a second: what is sent queues.
    Throttle {
        /// The hosts.
        hosts: Vec<Target>,
        /// How many bytes a second, in each direction of each link.
        bytes_per_s: u32,
    },
    /// Disks do not do what they are asked to.
    Disk {
        /// Whose.
        hosts: Vec<Target>,
        /// What is wrong.
        trouble: DiskFaultKind,
    },
    /// Processes are killed, and before they start again at the end of the step, one bit of what their disks hold flips.
    /// Nothing flips it back.
    FlipBit {
        /// The hosts.
        hosts: Vec<Target>,
        /// Where: at this thousandth of all the bytes.
        at_permille: u16,
        /// Which of the byte's eight bits.
        bit: u8,
    },
}

/// How long a slow link keeps the latency that was drawn for it.
const RESAMPLE_INTERVAL_MS: u64 = 50;

/// The hosts that a fault aims at one by one, to be read or to be changed.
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
            | Fault::FlipBit { hosts, .. } => Some(hosts),
        }
    };
}

impl Fault {
    /// The family it belongs to, as findings and claims name it.
    pub fn family(&self) -> &'static str {
        self.typed_family().name()
    }

    /// Returns the family of the fault.
    fn typed_family(&self) -> Family {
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
        }
    }

    /// The hosts that it aims at one by one; empty for a cut between sides.
    pub fn targets(&self) -> &[Target] {
        hosts_of!(self).map_or(&[], Vec::as_slice)
    }

    /// The same fault, aimed at these hosts, if it aims at hosts one by one.
    #[must_use]
    pub fn with_targets(&self, targets: Vec<Target>) -> Fault {
        let mut fault = self.clone();
        if let Some(hosts) = hosts_of!(&mut fault) {
            *hosts = targets;
        }
        fault
    }

    /// The names of the hosts that it aims at one by one, when `leader` leads.
    #[doc(hidden)]
    pub fn resolve_targets(&self, leader: Option<&str>) -> Vec<String> {
        self.resolve_targets_with_message(leader, None)
    }

    /// The same, when a message from one host to another is under way.
    #[doc(hidden)]
    pub fn resolve_targets_with_message(
        &self,
        leader: Option<&str>,
        message: Option<&(String, String)>,
    ) -> Vec<String> {
        let resolve = |target: &Target| match target {
            Target::Host(resolve) => Some(resolve.clone()),
            Target::Leader | Target::NextLeader => leader.map(ToOwned::to_owned),
            Target::Sender => message.map(|(from, _)| from.clone()),
            Target::Receiver => message.map(|(_, to)| to.clone()),
        };
        self.targets().iter().filter_map(resolve).collect()
    }

    /// Whether a message from one host to another does not pass while it is there; `hosts` are those that it aims at.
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
            | Fault::FlipBit { .. } => false,
        }
    }

    /// Whether it has no effect on any run: a cut with fewer than two sides, or a fault without hosts.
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
            | Fault::FlipBit { .. } => self.targets().is_empty(),
        }
    }

    /// Whether processes are down while it lasts.
    pub fn stops_processes(&self) -> bool {
        self.class().stops_processes()
    }

    /// Whether it hits messages one by one.
    pub fn affects_messages(&self) -> bool {
        self.class() == FaultClass::Messages
    }

    /// What a cut does with messages; `None` if the fault is no cut.
    pub fn partition_kind(&self) -> Option<CutKind> {
        match self {
            Fault::Cut { kind, .. }
            | Fault::CutLinks { kind, .. }
            | Fault::Isolate { kind, .. }
            | Fault::Flap { kind, .. } => Some(*kind),
            // A held message can only be held in both directions.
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
            | Fault::FlipBit { .. } => None,
        }
    }

    /// For a fault that comes and goes, or is drawn anew: how long it is there, and how often, in milliseconds.
    pub(crate) fn duty_cycle_ms(&self) -> Option<(u64, u64)> {
        match self {
            Fault::Flap { period_ms, .. } | Fault::Skew { clock: Skew::Strobe(_, period_ms), .. } => {
                let half_ms = (period_ms / 2).max(1);
                Some((half_ms, 2 * half_ms))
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
            | Fault::FlipBit { .. } => None,
        }
    }
}
