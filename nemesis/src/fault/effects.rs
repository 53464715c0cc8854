//! Determines the effects of an active fault on links and processes.

use super::{CutKind, Delay, Fault, Skew};
use crate::CLIENTS;
use crate::class::FaultClass;

/// How often a slow link's random delay is resampled, in milliseconds.
const RESAMPLE_INTERVAL_MS: u64 = 50;

impl Fault {
    /// Returns `true` if the fault blocks messages from `from` to `to` while it is active. `hosts` are the fault's
    /// resolved targets.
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
            _ => false,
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
            _ => self.targets().is_empty(),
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
            _ => None,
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
            _ => None,
        }
    }
}
