//! Describes faults in standard terms.
//!
//! Histories record the `Display` form of a fault, which is part of the digest. Reports use the texts in this module.

use std::time::Duration;

use netsplit_nemesis::{Delay, DiskFaultKind, Fault, MessageFault, Skew, Step, Target};

use super::formatting::{format_list, format_percent, format_timestamp};
use crate::report::facts::context::ReportContext;

/// A fault of the run, with its time span and description.
#[derive(Clone)]
pub struct FaultWindow {
    /// The ID of the fault's step in the schedule.
    pub step_id: u32,
    /// The time at which the fault started.
    pub start_time: Duration,
    /// The time at which the fault was healed.
    pub end_time: Duration,
    /// A noun phrase, such as `crash of n1`.
    pub label: String,
    /// A clause that is true from `start_time` to `end_time`, such as `n1 was paused`.
    pub(crate) clause: String,
    /// Whether the fault had any effect.
    pub(crate) is_effective: bool,
}

impl FaultWindow {
    /// Formats the start time and the end time.
    pub fn timestamps(&self) -> [String; 2] {
        [self.start_time, self.end_time].map(format_timestamp)
    }
}

impl ReportContext<'_> {
    /// Returns the faults that had an effect, and that started by the time `until`.
    pub fn effective_faults(&self, until: Duration) -> impl Iterator<Item = FaultWindow> {
        self.faults().filter(move |fault| fault.is_effective && fault.start_time <= until)
    }

    /// Returns the faults of the run in the order in which they started.
    pub fn faults(&self) -> impl Iterator<Item = FaultWindow> {
        self.results.effects.iter().map(move |effect| {
            let step = self.fault_step(effect.step);
            // Fall back to the recorded description if the fault found no target or the run could not be repeated.
            let (label, clause) = step
                .and_then(|step| describe(self, step))
                .unwrap_or_else(|| (effect.fault.clone(), format!("this fault was active: {}", effect.fault)));
            let [start_time, end_time] = <[u64; 2]>::from(effect.window_ms).map(Duration::from_millis);
            FaultWindow {
                step_id: effect.step,
                start_time,
                end_time,
                label,
                clause,
                is_effective: effect.is_effective(),
            }
        })
    }
}

/// Returns the label and the clause of a step. Returns `None` if the step selects its hosts at run time and the
/// recording does not name them.
fn describe(context: &ReportContext<'_>, step: &Step) -> Option<(String, String)> {
    let targets = step.fault.targets();
    let hosts = crate::report::facts::message_trace::target_hosts(context, step);
    if hosts.is_empty() && !targets.is_empty() {
        return None;
    }
    let is_leader = context.case.system.leads && matches!(targets, [Target::Leader | Target::NextLeader]);
    let role = if is_leader { "the leader " } else { "" };
    let subject = format!("{role}{}", format_list(&hosts));
    Some(label_and_clause(&step.fault, &subject, hosts.len()))
}

/// Returns the label and the clause for a fault. `subject` is the text that names the targeted hosts, and `host_count`
/// is the number of these hosts.
fn label_and_clause(fault: &Fault, subject: &str, host_count: usize) -> (String, String) {
    let verb = was_or_were(host_count);
    match fault {
        Fault::Cut { sides, .. } => describe_partition(sides),
        Fault::Flap { sides, period_ms, .. } => {
            let (label, clause) = describe_partition(sides);
            (format!("flapping {label}"), format!("{clause} for half of every {period_ms} ms"))
        }
        Fault::CutLinks { links, .. } => {
            let names: Vec<String> = links.iter().map(|(a, b)| format!("{a}–{b}")).collect();
            let (noun, names) = (if links.len() == 1 { "link" } else { "links" }, format_list(&names));
            (format!("partial partition ({names})"), format!("a partial partition blocked the {noun} {names}"))
        }
        Fault::Isolate { .. } => {
            let each_suffix = if host_count == 1 { "" } else { " each" };
            (
                format!("partition that isolates {subject}"),
                format!("{subject} {verb}{each_suffix} partitioned from all other nodes"),
            )
        }
        Fault::OneWay { from, to } => {
            let direction = format!("from {} to {}", format_list(from), format_list(to));
            (format!("one-way partition {direction}"), format!("a one-way partition dropped messages {direction}"))
        }
        Fault::Crash { .. } => (format!("crash of {subject}"), format!("{subject} {verb} down after a crash")),
        Fault::PowerLoss { .. } => {
            (format!("power loss on {subject}"), format!("{subject} {verb} down after a power loss"))
        }
        Fault::Amnesia { .. } => {
            (format!("disk loss on {subject}"), format!("{subject} {verb} down and lost all data on disk"))
        }
        Fault::Replace { .. } | Fault::Restore { .. } | Fault::Leave { .. } => describe_operation(fault, subject, verb),
        Fault::FlipBit { .. } => {
            (format!("disk corruption on {subject}"), format!("{subject} {verb} down while a bit on disk was flipped"))
        }
        netsplit_nemesis::program_fault!() => {
            (fault.describe_program_fault(subject), program_fault_clause(fault, subject, verb))
        }
        Fault::Pause { .. } => (format!("pause of {subject}"), format!("{subject} {verb} paused")),
        Fault::Interleave { .. } => {
            (format!("thread reordering on {subject}"), format!("the threads on {subject} ran in a different order"))
        }
        Fault::Skew { clock, .. } => {
            let skew = match *clock {
                Skew::Jump(ms) => format!("was {} ms {}", ms.unsigned_abs(), if ms < 0 { "behind" } else { "ahead" }),
                Skew::Drift(ppm) => {
                    let percent = format!("{}.{:04}", ppm.unsigned_abs() / 10_000, ppm.unsigned_abs() % 10_000);
                    format!(
                        "ran {}% {}",
                        percent.trim_end_matches('0').trim_end_matches('.'),
                        if ppm < 0 { "slow" } else { "fast" }
                    )
                }
                Skew::Strobe(ms, period_ms) => format!("jumped by {ms} ms and back every {period_ms} ms"),
            };
            (format!("clock skew on {subject}"), format!("the clock on {subject} {skew}"))
        }
        Fault::Slow { delay, .. } => {
            let delay = match delay {
                Delay::Constant(ms) => format!("{ms} ms"),
                Delay::Uniform(min, max) => format!("{min} to {max} ms"),
                Delay::Exponential(mean) => format!("a random time (configured mean: {mean} ms)"),
            };
            (format!("slow network at {subject}"), format!("messages to and from {subject} were delayed by {delay}"))
        }
        Fault::Weather { mishap, permille, .. } => {
            let (noun, effect) = match mishap {
                MessageFault::Loss => ("packet loss", "lost"),
                MessageFault::Duplication => ("packet duplication", "duplicated"),
                MessageFault::Reordering => ("packet reordering", "reordered"),
                MessageFault::Corruption => ("packet corruption", "corrupted"),
                MessageFault::Delay => ("packet delay", "delayed"),
                MessageFault::Echo => ("late packet duplication", "delivered again later"),
            };
            let probability = format_percent(Some(u32::from(*permille)));
            // A client's TCP connection hides duplicated and reordered packets.
            let is_any_packet = matches!(mishap, MessageFault::Loss | MessageFault::Corruption);
            let messages = if is_any_packet { "packet" } else { "internal message" };
            (
                format!("{noun} at {subject}"),
                format!("each {messages} to or from {subject} had a {probability} chance of being {effect}"),
            )
        }
        Fault::Throttle { bytes_per_s, .. } => (
            format!("bandwidth limit at {subject}"),
            format!("the links of {subject} carried only {bytes_per_s} bytes per second"),
        ),
        Fault::Disk { trouble, .. } => match trouble {
            DiskFaultKind::Full => (format!("full disk on {subject}"), format!("the disk on {subject} was full")),
            DiskFaultKind::SyncFails => (format!("fsync failure on {subject}"), format!("fsync failed on {subject}")),
            DiskFaultKind::SyncLies => (
                format!("ignored fsync on {subject}"),
                format!("fsync on {subject} reported success without saving the data"),
            ),
            DiskFaultKind::Slow(ms) => (format!("slow disk on {subject}"), format!("fsync on {subject} took {ms} ms")),
        },
    }
}

/// Returns the label and the clause of a replacement, a restore or a removal.
fn describe_operation(fault: &Fault, subject: &str, verb: &str) -> (String, String) {
    let (noun, clause) = match fault {
        Fault::Replace { .. } => {
            ("replacement", format!("{subject} {verb} lost, and not yet replaced with an empty host"))
        }
        Fault::Restore { .. } => {
            ("restore", format!("the changes on {subject} were newer than the backup from which it then restarted"))
        }
        _ => ("removal", format!("{subject} {verb} not on the operator's member list")),
    };
    (format!("{noun} of {subject}"), clause)
}

/// Returns the clause for a fault that acts on a program.
fn program_fault_clause(fault: &Fault, subject: &str, verb: &str) -> String {
    match fault {
        Fault::Stop { .. } => format!("{subject} {verb} shutting down or down after a stop signal"),
        Fault::KillChild { .. } => format!("{subject} had just lost a child process"),
        Fault::Dns { .. } => format!("host name lookups on {subject} failed"),
        _ => {
            format!("netsplit injected a fault ({})", fault.describe_program_fault(subject))
        }
    }
}

/// Describes a partition, starting with its smallest side.
fn describe_partition(sides: &[Vec<String>]) -> (String, String) {
    if let [first, second] = sides {
        let (smaller_side, larger_side) = if second.len() < first.len() { (second, first) } else { (first, second) };
        let verb = was_or_were(smaller_side.len());
        let [smaller_side, larger_side] = [smaller_side, larger_side].map(|side| format_list(side));
        return (
            format!("partition of {smaller_side} from {larger_side}"),
            format!("{smaller_side} {verb} partitioned from {larger_side}"),
        );
    }
    let groups: Vec<String> = sides.iter().map(|side| format!("({})", side.join(", "))).collect();
    let groups = format_list(&groups);
    (format!("partition into {groups}"), format!("the network was partitioned into the groups {groups}"))
}

/// Returns the verb for a subject with `count` parts.
pub fn was_or_were(count: usize) -> &'static str {
    if count == 1 { "was" } else { "were" }
}

#[cfg(test)]
mod tests {
    use super::describe_partition;

    #[test]
    fn a_partition_starts_with_its_smallest_side() {
        let side = |names: &str| names.split(' ').map(str::to_owned).collect::<Vec<_>>();
        assert_eq!(describe_partition(&[side("n3 n4"), side("n1")]).1, "n1 was partitioned from n3 and n4");
        assert_eq!(
            describe_partition(&[side("n1"), side("n2"), side("n3 n4")]).0,
            "partition into (n1), (n2) and (n3, n4)"
        );
    }
}
