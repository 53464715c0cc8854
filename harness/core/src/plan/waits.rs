//! The waits that a config adds to a run, which count toward the upper bound on its length.

use std::time::Duration;

use netsplit_nemesis::{Fault, Skew};
use netsplit_workloads::quiet;

use super::{Plan, to_millis};
use crate::config::application::recovery::RecoverySettings;
use crate::config::application::test_commands::{TEST_COMMANDS_WORKLOAD, TestCommands};

impl Plan {
    /// Returns the settings of the recovery checks, or `None` if the plan does not use these checks.
    #[doc(hidden)]
    pub fn recovery_settings(&self) -> Option<&RecoverySettings> {
        // A test command is not a request, and the last test command checks the recovery itself.
        self.deployment().application().recovery.as_ref().filter(|_| self.test_commands().is_none())
    }

    /// Returns the largest clock step of the plan in whole seconds. Every step sets a clock back, either when the fault
    /// starts or when it ends.
    #[doc(hidden)]
    pub fn largest_clock_step(&self) -> Duration {
        let steps_ms = self.schedule.iter().filter_map(|step| match step.fault {
            Fault::Skew { clock: Skew::Jump(step_ms), .. } => Some(step_ms.unsigned_abs()),
            _ => None,
        });
        Duration::from_secs(steps_ms.max().unwrap_or_default() / 1000)
    }

    /// Returns an upper bound on the time that the recovery checks add to a run whose final reads take at most
    /// `final_reads_ms`.
    pub(crate) fn max_recovery_wait_ms(&self, final_reads_ms: u64) -> u64 {
        // The late work is followed by a last round of final reads, by the probes and by the wait for open requests.
        // Actions have no late work and no probes, and their retries take up to two stall timeouts.
        self.recovery_settings().map_or(0, |settings| {
            let waits = settings.late_work_timeout().saturating_add(settings.stall_timeout().saturating_mul(3));
            to_millis(waits).saturating_add(final_reads_ms.saturating_mul(3))
        })
    }

    /// Returns an upper bound on the length of the quiet phase.
    pub(super) fn max_quiet_phase_ms(&self) -> u64 {
        let requests = self.quiet_requests();
        let waits_ms = (quiet::rounds(requests).len() as u64).saturating_mul(self.quiet_ms);
        waits_ms.saturating_add((requests.len() as u64).saturating_mul(self.deadline_ms))
    }

    /// Returns the longest time that one action can take, or 0 if the plan has no actions.
    pub(crate) fn max_action_ms(&self) -> u64 {
        let time = self.deployment().application().max_action_time(self.request_timeout());
        // A refused final action is repeated for up to a minute.
        if self.runs_actions() { to_millis(time).saturating_add(60_000) } else { 0 }
    }

    /// Returns the test commands if they are the workload of this plan.
    #[doc(hidden)]
    pub fn test_commands(&self) -> Option<&TestCommands> {
        self.deployment().application().test_commands.as_ref().filter(|_| self.workload == TEST_COMMANDS_WORKLOAD)
    }

    /// Returns an upper bound on the time that test commands add after the main phase. The drivers and then the last
    /// command can each reach the timeout.
    pub(super) fn max_test_command_ms(&self) -> u64 {
        self.test_commands().map_or(0, |tests| to_millis(tests.timeout).saturating_mul(2))
    }
}
