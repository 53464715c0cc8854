//! Lists the placements of the operations, alone and together with a second fault.
//!
//! The second fault is timed for the moment at which the operation moves data, which is the end of its step:
//!
//! ```text
//! operation       ├────────────────────┤
//! isolation   ├────────────────────────┤        The host returns with old data, just as others need its data.
//! pause       ├───────────────────────────────┤ The operation must wait for the host, or do without it.
//! crash                                 ├─────┤ The host dies in the middle of the operation.
//! ```
//!
//! A node that leaves moves its data at the start of the step. If it returns empty, a fourth fault therefore stalls the disks of
//! the remaining nodes from that moment until after the return. The node must not give up its disk before they have its data.

use netsplit_nemesis::family::Family;
use netsplit_nemesis::{CutKind, DiskFaultKind, Fault, Step, Target};

use super::pace::Pace;
use crate::plan::case::Case;

/// The most pairs in a search, which is the number that `quorum` and `raft` have on three nodes.
const MAX_PAIRS: usize = 138;

/// An operation and a second fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pair {
    /// The deploy, replacement, restore or resize.
    pub operation: Fault,
    /// The crash, pause or isolation of one host, or the stall of the disks that must take over data.
    pub second: Fault,
}

/// The pairs that a search tries.
#[derive(Clone, Debug, Default)]
pub struct Pairs {
    /// The pairs, in the order of their operations.
    pub tried: Vec<Pair>,
    /// The number of further pairs, which exceed the limit.
    pub left_out: usize,
}

/// Returns the placements of the operation `family`.
pub(super) fn placements(case: &Case, family: Family) -> Vec<Fault> {
    let each_host = case.fallible_hosts().into_iter().map(|host| vec![Target::Host(host)]);
    match family {
        Family::Replace => each_host.map(|hosts| Fault::Replace { hosts }).collect(),
        Family::Restore => each_host.map(|hosts| Fault::Restore { hosts }).collect(),
        Family::Resize => resizes(&case.nodes),
        _ => each_host.map(Fault::graceful_stop).collect(),
    }
}

/// Each node leaves alone, and returns with its old data. Each node also stays alone, and the rest return empty. Only the second
/// kind of list has quorums that miss those of the old list.
fn resizes(nodes: &[String]) -> Vec<Fault> {
    let leaves_alone = |node: &String| Fault::Leave { hosts: vec![Target::Host(node.clone())], returns_empty: false };
    let stays_alone = |node: &String| Fault::Leave {
        hosts: nodes.iter().filter(|other| *other != node).cloned().map(Target::Host).collect(),
        returns_empty: true,
    };
    if nodes.len() < 2 {
        return Vec::new();
    }
    nodes.iter().map(leaves_alone).chain(nodes.iter().map(stays_alone)).collect()
}

impl Pairs {
    /// Combines each operation among `faults` with the faults of each host that the design tolerates with it.
    /// `length_ms` returns the length of an operation's step.
    pub(super) fn new(case: &Case, faults: &[Fault], length_ms: impl Fn(&Fault) -> u64) -> Pairs {
        let mut pairs = Vec::new();
        for operation in faults.iter().filter(|fault| fault.is_operation()) {
            let is_claimed = |families: &[&str]| case.system.claim_under(families).is_some();
            let is_tolerated = |second: &Fault| {
                is_claimed(&[operation.family(), second.family()])
                    || !is_claimed(&[operation.family()]) && is_claimed(&[second.family()])
            };
            let on_each_host = case.fallible_hosts().into_iter().flat_map(second_faults);
            let seconds = on_each_host.chain(stall_remaining_nodes(case, operation, &length_ms)).filter(is_tolerated);
            pairs.extend(seconds.map(|second| Pair { operation: operation.clone(), second }));
        }

        let total = pairs.len();
        let limit = if case.settings().has_expensive_runs { 0 } else { MAX_PAIRS };
        let mut indexes: Vec<usize> = (0..total).collect();
        // This order mixes the operations, the hosts and the kinds of faults.
        indexes.sort_by_key(|index| (*index as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15));
        indexes.truncate(limit);
        indexes.sort_unstable();
        Pairs {
            left_out: total - indexes.len(),
            tried: indexes.into_iter().map(|index| pairs[index].clone()).collect(),
        }
    }
}

fn second_faults(host: String) -> [Fault; 3] {
    let hosts = vec![Target::Host(host)];
    [
        Fault::Isolate { kind: CutKind::Drop, hosts: hosts.clone() },
        Fault::Pause { hosts: hosts.clone() },
        Fault::Crash { hosts },
    ]
}

/// Returns the stall of the nodes that remain, if `operation` discards the disks of those that leave.
fn stall_remaining_nodes(case: &Case, operation: &Fault, length_ms: impl Fn(&Fault) -> u64) -> Option<Fault> {
    let Fault::Leave { hosts: leaving, returns_empty: true } = operation else { return None };
    let hosts = case.nodes.iter().cloned().map(Target::Host).filter(|node| !leaving.contains(node)).collect();
    Some(Fault::Disk { hosts, trouble: DiskFaultKind::Slow(length_ms(operation) + case.deadline_ms) })
}

/// Returns the step of the `second` fault, given the step of the `operation`.
pub(super) fn second_step(operation: &Step, second: &Fault, pace: &Pace, timeout_ms: u64) -> Step {
    let early_ms = operation.at_ms.saturating_sub(2 * pace.request_ms).max(1);
    let (at_ms, ends_ms) = match second {
        // A sync that starts in this period stays slow after it.
        Fault::Disk { .. } => (early_ms, operation.at_ms),
        Fault::Isolate { .. } => (early_ms, operation.ends_ms()),
        Fault::Pause { .. } => (early_ms, operation.ends_ms() + timeout_ms / 2),
        _ => (operation.ends_ms() + pace.request_ms / 2, operation.ends_ms() + timeout_ms / 2),
    };
    Step { id: 1, at_ms, lasts_ms: ends_ms.saturating_sub(at_ms).max(1), mid_sync: false, fault: second.clone() }
}
