//! Computes when connections are guaranteed to work again after a partition.
//!
//! TCP doubles its retransmission timeout after every loss (RFC 6298), so a connection may stay silent after a
//! partition for as long as the partition lasted. A server that has not caught up by then is not at fault.

use std::time::Duration;

use netsplit_nemesis::class::FaultClass;
use netsplit_nemesis::{CutKind, DiskFaultKind, Fault, Step};

use super::Plan;

/// Linux's initial retransmission timeout (RTO) for a connection attempt.
const INITIAL_RTO_MS: u64 = 1000;
/// Linux's maximum retransmission timeout.
const MAX_RTO_MS: u64 = 120_000;

impl Plan {
    /// Returns the time at which the final reads start. The quiet period before them begins once all faults have healed
    /// and every connection has retransmitted.
    pub fn settled_ms(&self) -> u64 {
        let needs_backoff = self.nodes.len() > 1 && self.has_final_ops() && self.settings().has_tcp_backoff;
        let reconnected_ms = if needs_backoff { last_retransmission_ms(&self.schedule, self.length_ms) } else { 0 };
        reconnected_ms.max(self.faults_end_ms()).max(self.slow_syncs_end_ms()) + self.quiet_ms
    }

    /// Returns the time by which every slow sync has completed. A sync that starts during a fault can outlast the fault.
    fn slow_syncs_end_ms(&self) -> u64 {
        let end_times_ms = self.schedule.iter().filter_map(|step| match step.fault {
            Fault::Disk { trouble: DiskFaultKind::Slow(ms), .. } => Some(step.ends_ms().min(self.length_ms) + ms),
            _ => None,
        });
        end_times_ms.max().unwrap_or(0)
    }

    /// Returns [`Plan::settled_ms`] as a duration.
    pub fn settled_at(&self) -> Duration {
        Duration::from_millis(self.settled_ms())
    }

    /// Returns the time after the main phase within which a node must respond to the final reads. The run does not show
    /// whether a node would recover later.
    pub fn recovery_window(&self) -> Duration {
        Duration::from_millis(self.settled_ms() + self.recovery_ms - self.length_ms)
    }

    /// Returns how long a run of length `simulated` waited for its nodes. A crash loop ends the wait before the window.
    pub fn recovery_wait(&self, simulated: Duration) -> Duration {
        let waited = simulated.saturating_sub(self.main_phase().end);
        // A client gives up just before the window ends.
        let has_ended_early = waited + Duration::from_millis(2 * super::FINAL_READ_RETRY_MS) < self.recovery_window();
        if has_ended_early { waited } else { self.recovery_window() }
    }
}

/// Returns an upper bound on the time at which the last packet dropped by a fault is retransmitted.
fn last_retransmission_ms(schedule: &[Step], length_ms: u64) -> u64 {
    let drops_packets =
        |fault: &Fault| fault.partition_kind() == Some(CutKind::Drop) || fault.class() == FaultClass::PowerOff;
    let mut steps: Vec<&Step> =
        schedule.iter().filter(|step| step.at_ms < length_ms && drops_packets(&step.fault)).collect();
    steps.sort_by_key(|step| step.at_ms);
    let (mut outage_start_ms, mut retransmitted_by_ms) = (0, 0);
    for step in steps {
        // A fault that starts before the pending retransmission may drop that retransmission, so the fault continues
        // the same outage.
        if step.at_ms > retransmitted_by_ms {
            outage_start_ms = step.at_ms;
        }
        let ends_ms = step.ends_ms().min(length_ms);
        retransmitted_by_ms =
            retransmitted_by_ms.max(ends_ms + (ends_ms - outage_start_ms + INITIAL_RTO_MS).min(MAX_RTO_MS));
    }
    retransmitted_by_ms
}

#[cfg(test)]
mod tests {
    use netsplit_runtime::node::rng::labeled_rng;
    use rand::RngExt;

    use super::*;

    fn partition_step(kind: CutKind, at_ms: u64, lasts_ms: u64) -> Step {
        Step { id: 0, at_ms, lasts_ms, mid_sync: false, fault: Fault::Isolate { kind, hosts: Vec::new() } }
    }

    #[test]
    fn bound_covers_every_retransmission() {
        let rng = &mut labeled_rng(0, "cuts");
        for _ in 0..2000 {
            let partitions =
                [0; 3].map(|_| partition_step(CutKind::Drop, rng.random_range(0..40_000), rng.random_range(1..20_000)));
            let mut sent_ms = rng.random_range(partitions[0].at_ms..partitions[0].ends_ms());
            let mut rto_ms = if rng.random() { 200 } else { 1000 };
            while partitions.iter().any(|step| (step.at_ms..step.ends_ms()).contains(&sent_ms)) {
                (sent_ms, rto_ms) = (sent_ms + rto_ms, 2 * rto_ms);
            }
            assert!(sent_ms <= last_retransmission_ms(&partitions, 60_000), "{partitions:?}");
        }
    }

    #[test]
    fn stalls_and_old_partitions_add_no_backoff() {
        let partitions = [
            partition_step(CutKind::Drop, 1000, 500),
            partition_step(CutKind::Drop, 9000, 2000),
            partition_step(CutKind::Stall, 12_000, 9000),
        ];
        assert_eq!(last_retransmission_ms(&partitions, 30_000), 14_000);
    }
}
