//! Describes faults in standard terms.
//!
//! Histories record the `Display` form of a fault, which is part of the digest. Reports use the texts in this module.

use netsplit_nemesis::{Delay, DiskTrouble, Fault, MessageFault, Skew, Step, Target};

use super::story::Story;
use super::words;

/// Two descriptions of one fault.
pub(super) struct FaultText {
    /// A noun phrase for figures and tables, such as `partition of n1 from n3 and n4`.
    pub(super) label: String,
    /// A clause that holds while the fault is active, such as `n1 was partitioned from n3 and n4`.
    pub(super) clause: String,
}

/// Describes a step. Returns `None` if the step selects its hosts at run time and the recording does not name them.
pub(super) fn describe(story: &Story<'_>, step: &Step) -> Option<FaultText> {
    let targets = step.fault.targets();
    let hosts = super::flights::aimed_at(story, step);
    if hosts.is_empty() && !targets.is_empty() {
        return None;
    }
    let is_leader = story.case.system.leads && matches!(targets, [Target::Leader | Target::NextLeader]);
    let who = if is_leader { format!("the leader {}", words::listed(&hosts)) } else { words::listed(&hosts) };
    let (label, clause) = texts(&step.fault, &who, hosts.len());
    Some(FaultText { label, clause })
}

/// Returns the label and the clause. `who` names the `count` hosts that the fault targets.
#[deny(clippy::wildcard_enum_match_arm)]
fn texts(fault: &Fault, who: &str, count: usize) -> (String, String) {
    let was = was(count);
    match fault {
        Fault::Cut { sides, .. } => partition(sides),
        Fault::Flap { sides, period_ms, .. } => {
            let (label, clause) = partition(sides);
            (format!("flapping {label}"), format!("{clause} for half of every {period_ms} ms"))
        }
        Fault::CutLinks { links, .. } => {
            let names: Vec<String> = links.iter().map(|(a, b)| format!("{a}–{b}")).collect();
            let (noun, names) = (if links.len() == 1 { "link" } else { "links" }, words::listed(&names));
            (format!("partial partition ({names})"), format!("a partial partition blocked the {noun} {names}"))
        }
        Fault::Isolate { .. } => {
            let each = if count == 1 { "" } else { " each" };
            (format!("partition that isolates {who}"), format!("{who} {was}{each} partitioned from all other nodes"))
        }
        Fault::OneWay { from, to } => {
            let direction = format!("from {} to {}", words::listed(from), words::listed(to));
            (format!("one-way partition {direction}"), format!("a one-way partition dropped messages {direction}"))
        }
        Fault::Crash { .. } => (format!("crash of {who}"), format!("{who} {was} down after a crash")),
        Fault::PowerLoss { .. } => (format!("power loss on {who}"), format!("{who} {was} down after a power loss")),
        Fault::Amnesia { .. } => (format!("disk loss on {who}"), format!("{who} {was} down and lost all data on disk")),
        Fault::FlipBit { .. } => {
            (format!("disk corruption on {who}"), format!("{who} {was} down while a bit on disk was flipped"))
        }
        Fault::Pause { .. } => (format!("pause of {who}"), format!("{who} {was} paused")),
        Fault::Interleave { .. } => {
            (format!("thread reordering on {who}"), format!("the threads on {who} ran in a different order"))
        }
        Fault::Skew { clock, .. } => {
            let skew = match *clock {
                Skew::Jump(ms) => format!("was {} ms {}", ms.unsigned_abs(), if ms < 0 { "behind" } else { "ahead" }),
                Skew::Drift(ppm) => {
                    format!("{} {} µs per second", if ppm < 0 { "lost" } else { "gained" }, ppm.unsigned_abs())
                }
                Skew::Strobe(ms, period_ms) => format!("jumped by {ms} ms and back every {period_ms} ms"),
            };
            (format!("clock skew on {who}"), format!("the clock on {who} {skew}"))
        }
        Fault::Slow { delay, .. } => {
            let delay = match delay {
                Delay::Constant(ms) => format!("{ms} ms"),
                Delay::Uniform(min, max) => format!("{min} to {max} ms"),
                Delay::Exponential(mean) => format!("{mean} ms on average"),
            };
            (format!("slow network at {who}"), format!("messages to and from {who} were delayed by {delay}"))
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
            let chance = words::share(Some(u32::from(*permille)));
            (
                format!("{noun} at {who}"),
                format!("each message to or from {who} had a {chance} chance of being {effect}"),
            )
        }
        Fault::Throttle { bytes_per_s, .. } => (
            format!("bandwidth limit at {who}"),
            format!("the links of {who} carried only {bytes_per_s} bytes per second"),
        ),
        Fault::Disk { trouble, .. } => match trouble {
            DiskTrouble::Full => (format!("full disk on {who}"), format!("the disk on {who} was full")),
            DiskTrouble::SyncFails => (format!("fsync failure on {who}"), format!("fsync failed on {who}")),
            DiskTrouble::SyncLies => {
                (format!("ignored fsync on {who}"), format!("fsync on {who} reported success without saving the data"))
            }
            DiskTrouble::Slow(ms) => (format!("slow disk on {who}"), format!("fsync on {who} took {ms} ms")),
        },
    }
}

/// Describes a partition, starting with its smallest side.
fn partition(sides: &[Vec<String>]) -> (String, String) {
    if let [first, second] = sides {
        let (small, large) = if second.len() < first.len() { (second, first) } else { (first, second) };
        let (was, small, large) = (was(small.len()), words::listed(small), words::listed(large));
        return (format!("partition of {small} from {large}"), format!("{small} {was} partitioned from {large}"));
    }
    let groups: Vec<String> = sides.iter().map(|side| format!("({})", side.join(", "))).collect();
    let groups = words::listed(&groups);
    (format!("partition into {groups}"), format!("the network was partitioned into the groups {groups}"))
}

fn was(count: usize) -> &'static str {
    if count == 1 { "was" } else { "were" }
}

#[cfg(test)]
mod tests {
    use super::partition;

    #[test]
    fn a_partition_starts_with_its_smallest_side() {
        let side = |names: &str| names.split(' ').map(str::to_owned).collect::<Vec<_>>();
        assert_eq!(partition(&[side("n3 n4"), side("n1")]).1, "n1 was partitioned from n3 and n4");
        assert_eq!(partition(&[side("n1"), side("n2"), side("n3 n4")]).0, "partition into (n1), (n2) and (n3, n4)");
    }
}
