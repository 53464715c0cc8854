//! Formats faults for display, such as `cut n1 n2 | n3 redis (messages are lost)`.

use std::fmt;

use crate::{CutKind, Delay, DiskFaultKind, Fault, MessageFault, Skew, Target, program_fault};

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let targets = self.targets().iter().map(ToString::to_string).collect::<Vec<_>>().join(" ");
        match self {
            Fault::Cut { kind, sides } => write!(f, "cut {} ({kind})", format_sides(sides)),
            Fault::CutLinks { kind, links } => {
                let links: Vec<String> = links.iter().map(|(a, b)| format!("{a}–{b}")).collect();
                write!(f, "cut the links {} ({kind})", links.join(" "))
            }
            Fault::Isolate { kind, .. } => write!(f, "isolate {targets} ({kind})"),
            Fault::OneWay { from, to } => write!(f, "cut {} → {} (one way)", from.join(" "), to.join(" ")),
            Fault::Flap { kind, sides, period_ms } => {
                write!(f, "cut {}, on and off every {period_ms} ms ({kind})", format_sides(sides))
            }
            Fault::Crash { .. } => write!(f, "crash {targets}"),
            Fault::PowerLoss { torn_permille: 0, .. } => write!(f, "power loss at {targets}"),
            Fault::PowerLoss { torn_permille, .. } => {
                write!(f, "power loss at {targets}, in the middle of a write ({torn_permille} ‰ of it is kept)")
            }
            Fault::Amnesia { .. } => write!(f, "the disk of {targets} is lost"),
            Fault::Replace { .. } => write!(f, "replace {targets}"),
            Fault::Restore { .. } => write!(f, "back up and later restore {targets}"),
            Fault::Leave { returns_empty: false, .. } => write!(f, "remove {targets} from the cluster"),
            Fault::Leave { .. } => write!(f, "remove {targets} from the cluster, and return with an empty disk"),
            Fault::Pause { .. } => write!(f, "pause {targets}"),
            Fault::Interleave { order, .. } => {
                write!(f, "the threads of {targets} run in another order (number {order})")
            }
            Fault::Skew { clock, .. } => write!(f, "the clock of {targets} {clock}"),
            Fault::Slow { delay, .. } => write!(f, "the links of {targets} are slow: {delay}"),
            Fault::Weather { mishap, permille, .. } => {
                write!(f, "{permille} ‰ of the messages of {targets} {mishap}")
            }
            Fault::Throttle { bytes_per_s, .. } => {
                write!(f, "the links of {targets} carry {bytes_per_s} bytes a second")
            }
            Fault::Disk { trouble, .. } => write!(f, "the disk of {targets} {trouble}"),
            Fault::FlipBit { at_permille, bit, .. } => {
                write!(f, "a bit of the disk of {targets} flips (bit {bit} at {at_permille} ‰)")
            }
            program_fault!() => f.write_str(&self.describe_program_fault(&targets)),
        }
    }
}

impl Fault {
    /// Formats the fault for display. If the fault targets the leader or an endpoint of a message, appends the `hosts`
    /// that it actually affected.
    pub fn describe(&self, hosts: &[String]) -> String {
        match hosts {
            _ if self.targets().iter().all(|target| matches!(target, Target::Host(_))) => self.to_string(),
            [] if self.targets().iter().any(|target| matches!(target, Target::Leader | Target::NextLeader)) => {
                format!("{self} (nobody leads)")
            }
            [] => format!("{self} (no message is under way)"),
            hosts => format!("{self} ({})", hosts.join(" ")),
        }
    }
}

fn format_sides(sides: &[Vec<String>]) -> String {
    sides.iter().map(|side| side.join(" ")).collect::<Vec<_>>().join(" | ")
}

impl fmt::Display for CutKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            CutKind::Stall => "messages wait",
            CutKind::Drop => "messages are lost",
        })
    }
}

impl fmt::Display for Skew {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Skew::Jump(ms) if *ms < 0 => write!(f, "is {} ms behind", ms.unsigned_abs()),
            Skew::Jump(ms) => write!(f, "is {ms} ms ahead"),
            Skew::Drift(ppm) if *ppm < 0 => write!(f, "loses {} µs every second", ppm.unsigned_abs()),
            Skew::Drift(ppm) => write!(f, "gains {ppm} µs every second"),
            Skew::Strobe(ms, period_ms) => write!(f, "jumps by {ms} ms and back every {period_ms} ms"),
        }
    }
}

impl fmt::Display for Delay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Delay::Constant(ms) => write!(f, "{ms} ms more"),
            Delay::Uniform(min_ms, max_ms) => write!(f, "{min_ms} to {max_ms} ms more"),
            Delay::Exponential(mean_ms) => write!(f, "{mean_ms} ms more on average, sometimes much more"),
        }
    }
}

impl fmt::Display for MessageFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            MessageFault::Loss => "are lost",
            MessageFault::Duplication => "arrive twice",
            MessageFault::Reordering => "are overtaken",
            MessageFault::Corruption => "are damaged",
            MessageFault::Delay => "arrive late",
            MessageFault::Echo => "arrive a second time late",
        })
    }
}

impl fmt::Display for DiskFaultKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DiskFaultKind::Full => f.write_str("is full"),
            DiskFaultKind::SyncFails => f.write_str("fails to sync"),
            DiskFaultKind::SyncLies => f.write_str("only says that it syncs"),
            DiskFaultKind::Slow(ms) => write!(f, "takes {ms} ms to sync"),
        }
    }
}
