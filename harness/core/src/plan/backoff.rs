//! When nodes can hear one another again. TCP sends what was lost after twice the time each time (RFC 6298), so a connection may stay silent
//! after a cut for as long as the cut has lasted. A server that has not caught up by then has done nothing wrong.

use std::time::Duration;

use netsplit_nemesis::class::FaultClass;
use netsplit_nemesis::{CutKind, Fault, Step};

use super::Plan;
use crate::deployment;

/// Linux waits so long before it first tries again to open a connection, and never longer than so long.
const FIRST_MS: u64 = 1000;
const LONGEST_MS: u64 = 120_000;

impl Plan {
    /// When the final reads begin: the quiet period after every fault is healed, and every connection has noticed.
    #[doc(hidden)]
    pub fn settled_ms(&self) -> u64 {
        let waits = self.nodes.len() > 1
            && !self.finale.is_empty()
            && deployment::of(self.cluster.as_ref()).settings().has_tcp_backoff;
        let heard_ms = if waits { heard_ms(&self.schedule, self.length_ms) } else { 0 };
        heard_ms.max(self.length_ms) + self.quiet_ms
    }

    /// How long after the main phase a node has to answer the final reads. Of a later time a run says nothing.
    #[doc(hidden)]
    pub fn time_to_come_back(&self) -> Duration {
        Duration::from_millis(self.settled_ms() + self.recovery_ms - self.length_ms)
    }
}

/// When the last packet that a fault took is sent again, at the latest.
fn heard_ms(schedule: &[Step], length_ms: u64) -> u64 {
    let drops = |fault: &Fault| fault.cut_kind() == Some(CutKind::Drop) || fault.class() == FaultClass::PowerOff;
    let mut steps: Vec<&Step> = schedule.iter().filter(|step| step.at_ms < length_ms && drops(&step.fault)).collect();
    steps.sort_by_key(|step| step.at_ms);
    let (mut since_ms, mut heard_ms) = (0, 0);
    for step in steps {
        // Else it may take the next try of a packet that an earlier one took.
        if step.at_ms > heard_ms {
            since_ms = step.at_ms;
        }
        let ends_ms = step.ends_ms().min(length_ms);
        heard_ms = heard_ms.max(ends_ms + (ends_ms - since_ms + FIRST_MS).min(LONGEST_MS));
    }
    heard_ms
}

#[cfg(test)]
mod tests {
    use netsplit_runtime::node::dice::dice;
    use rand::Rng;

    use super::*;

    fn cut(kind: CutKind, at_ms: u64, lasts_ms: u64) -> Step {
        Step { id: 0, at_ms, lasts_ms, mid_sync: false, fault: Fault::Isolate { kind, hosts: Vec::new() } }
    }

    #[test]
    fn no_packet_gets_through_later() {
        let rng = &mut dice(0, "cuts");
        for _ in 0..2000 {
            let cuts = [0; 3].map(|_| cut(CutKind::Drop, rng.random_range(0..40_000), rng.random_range(1..20_000)));
            let mut sent_ms = rng.random_range(cuts[0].at_ms..cuts[0].ends_ms());
            let mut waits_ms = if rng.random() { 200 } else { 1000 };
            while cuts.iter().any(|cut| (cut.at_ms..cut.ends_ms()).contains(&sent_ms)) {
                (sent_ms, waits_ms) = (sent_ms + waits_ms, 2 * waits_ms);
            }
            assert!(sent_ms <= heard_ms(&cuts, 60_000), "{cuts:?}");
        }
    }

    #[test]
    fn cuts_that_hold_packets_or_are_long_over_make_nobody_wait() {
        let cuts = [cut(CutKind::Drop, 1000, 500), cut(CutKind::Drop, 9000, 2000), cut(CutKind::Stall, 12_000, 9000)];
        assert_eq!(heard_ms(&cuts, 30_000), 14_000);
    }
}
