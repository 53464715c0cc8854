//! An upper bound on the length of a run. It limits the cost of a plan, and ends a run whose clients never finish.

use std::time::Duration;

use netsplit_nemesis::{Fault, Skew};
use netsplit_workloads::quiet;
use netsplit_workloads::set::MAX_CONCURRENT_LOOKUPS;

use super::{FINAL_READ_RETRY_MS, Plan, to_millis};
use crate::deployment::Waits;

/// The number of timeouts that a client may incur after the recovery time, in addition to one per final read.
const EXTRA_TIMEOUTS: u64 = 100;

impl Plan {
    /// Returns an upper bound on the end time of the run.
    pub(crate) fn latest_end_ms(&self) -> u64 {
        let waits = self.deployment.waits(self);
        self.latest_end_of_clients_ms(&waits).saturating_add(to_millis(waits.all_rules))
    }

    /// Returns an upper bound on the time at which the clients finish.
    pub(super) fn latest_end_of_clients_ms(&self, waits: &Waits) -> u64 {
        let final_reads_ms = self.max_final_reads_ms(waits);
        let repeated_reads_ms = self.quiet_ms.saturating_add(self.recovery_ms);
        // The late work is followed by a last round of final reads, by the probes and by the wait for open requests.
        let recovery_ms =
            waits.recovery.map_or(0, |wait| to_millis(wait).saturating_add(final_reads_ms.saturating_mul(3)));

        sum([self.settled_ms(), final_reads_ms, repeated_reads_ms, recovery_ms, self.max_quiet_phase_ms()])
    }

    /// After the recovery time, each final read is attempted at most once more, and a node's first read at most twice.
    /// Every attempt may time out.
    fn max_final_reads_ms(&self, waits: &Waits) -> u64 {
        let client_count = self.scripts.len().max(1);
        let reads_per_client = (self.finale.len() * self.finale_nodes.len() / client_count) as u64;
        // The read of a set looks up each of its arguments.
        let lookups: usize = self.finale.iter().map(|op| op.args.len() / MAX_CONCURRENT_LOOKUPS).sum();
        let lookups_per_client = (lookups * self.finale_nodes.len().div_ceil(client_count)) as u64;

        let timeouts_ms = (EXTRA_TIMEOUTS + reads_per_client + lookups_per_client).saturating_mul(self.deadline_ms);
        let actions_ms = to_millis(waits.action).saturating_mul(3 + reads_per_client);
        let retries_ms =
            (self.finale_nodes.len() as u64).saturating_mul(self.deadline_ms.saturating_add(FINAL_READ_RETRY_MS));
        sum([self.recovery_ms, timeouts_ms, actions_ms, to_millis(waits.test_commands), retries_ms])
    }

    /// Returns an upper bound on the length of the quiet phase.
    fn max_quiet_phase_ms(&self) -> u64 {
        let requests = &self.quiet_phase;
        let waits_ms = (quiet::rounds(requests).len() as u64).saturating_mul(self.quiet_ms);
        waits_ms.saturating_add((requests.len() as u64).saturating_mul(self.deadline_ms))
    }

    /// Returns the largest clock step of the plan in whole seconds. Every step sets a clock back, either when the fault
    /// starts or when it ends.
    pub fn largest_clock_step(&self) -> Duration {
        let steps_ms = self.schedule.iter().filter_map(|step| match step.fault {
            Fault::Skew { clock: Skew::Jump(step_ms), .. } => Some(step_ms.unsigned_abs()),
            _ => None,
        });
        Duration::from_secs(steps_ms.max().unwrap_or_default() / 1000)
    }
}

/// The sum saturates, because a plan is untrusted.
fn sum<const N: usize>(times_ms: [u64; N]) -> u64 {
    times_ms.into_iter().fold(0, u64::saturating_add)
}
