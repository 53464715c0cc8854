//! The time that programs get to shut down after a graceful stop.

use netsplit_nemesis::{Fault, Step};

use super::Plan;

/// The default time between the stop signal and `SIGKILL`, as for containers.
pub const DEFAULT_GRACE_MS: u64 = 10_000;

impl Plan {
    /// Returns the time by which every fault has ended. Only a grace period can outlast the main phase.
    pub fn faults_end_ms(&self) -> u64 {
        let steps = self.schedule.iter().filter(|step| step.at_ms < self.length_ms);
        steps.filter_map(|step| self.grace_end_ms(step)).fold(self.length_ms, u64::max)
    }

    fn grace_end_ms(&self, step: &Step) -> Option<u64> {
        let Fault::Stop { grace_ms: own_grace_ms, .. } = step.fault else { return None };
        let service_grace_ms = step
            .fault
            .resolve_targets(None)
            .iter()
            .map(|node| self.deployment.stop_grace_ms(node).unwrap_or(DEFAULT_GRACE_MS))
            .max();
        Some(
            step.latest_start_ms(self.length_ms)
                .saturating_add(own_grace_ms.or(service_grace_ms).unwrap_or(DEFAULT_GRACE_MS)),
        )
    }
}
