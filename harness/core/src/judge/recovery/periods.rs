//! The parts of a plan that the recovery checks depend on: their settings and the periods without faults.

use std::time::Duration;

use netsplit_nemesis::class::FaultClass;
use netsplit_nemesis::{Fault, Skew, Step};

use crate::config::application::recovery::RecoverySettings;
use crate::plan::{Plan, to_millis};

/// The time that a system has to recover before the next fault, unless the config states a bound.
const DEFAULT_TIME_BETWEEN_FAULTS: Duration = Duration::from_mins(1);

/// A period without faults that follows one or more overlapping faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct HealedPeriod {
    /// The time at which the preceding faults started.
    pub(crate) outage_start: Duration,
    /// The time at which the preceding faults ended.
    pub(crate) start: Duration,
    /// The time at which the next fault starts, or `None` if there is no later fault.
    pub(crate) end: Option<Duration>,
}

impl HealedPeriod {
    /// Returns the periods between the faults in `steps`, and the period after the last fault. A varied thread schedule
    /// does not count as a fault, because it does not stop a system from working.
    pub(crate) fn find_all(steps: impl Iterator<Item = Step>, length_ms: u64) -> Vec<HealedPeriod> {
        let steps = steps.filter(|step| step.at_ms < length_ms && step.fault.class() != FaultClass::ThreadOrder);
        let mut windows: Vec<[Duration; 2]> =
            steps.map(|step| [step.at_ms, step.ends_ms().min(length_ms)].map(Duration::from_millis)).collect();
        windows.sort_unstable();
        let mut periods: Vec<HealedPeriod> = Vec::new();
        for [fault_start, fault_end] in windows {
            if let Some(period) = periods.last_mut() {
                if fault_start <= period.start {
                    period.start = period.start.max(fault_end);
                    continue;
                }
                period.end = Some(fault_start);
            }
            periods.push(HealedPeriod { outage_start: fault_start, start: fault_end, end: None });
        }
        periods
    }

    /// Returns whether `time` lies in the period.
    pub(crate) fn contains(&self, time: Duration) -> bool {
        time >= self.start && self.end.is_none_or(|end| time < end)
    }

    /// Returns the time that a system has to recover in this period. By default, a longer outage allows more time,
    /// because TCP and most clients double their retry delays during an outage.
    pub(crate) fn allowed_time(&self, settings: &RecoverySettings) -> Duration {
        settings.within.unwrap_or(DEFAULT_TIME_BETWEEN_FAULTS + self.start.saturating_sub(self.outage_start))
    }
}

impl Plan {
    /// Returns the settings of the recovery checks, or `None` if the plan does not use these checks.
    pub(crate) fn recovery_settings(&self) -> Option<&RecoverySettings> {
        // A test command is not a request, and the last test command checks the recovery itself.
        self.cluster.as_ref()?.application.recovery.as_ref().filter(|_| self.test_commands().is_none())
    }

    /// Returns the periods that follow the planned faults.
    pub(crate) fn healed_periods(&self) -> Vec<HealedPeriod> {
        HealedPeriod::find_all(self.schedule.iter().cloned(), self.length_ms)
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
}
