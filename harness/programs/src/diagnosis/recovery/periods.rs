//! The periods without faults, in which a system must recover.

use std::time::Duration;

use netsplit_core::plan::Plan;
use netsplit_nemesis::Step;
use netsplit_nemesis::class::FaultClass;

use crate::config_types::application::recovery::RecoverySettings;

/// The time that a system has to recover before the next fault, unless the config states a bound.
const DEFAULT_TIME_BETWEEN_FAULTS: Duration = Duration::from_mins(1);

/// A period without faults that follows one or more overlapping faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HealedPeriod {
    /// The time at which the preceding faults started.
    pub outage_start: Duration,
    /// The time at which the preceding faults ended.
    pub start: Duration,
    /// The time at which the next fault starts, or `None` if there is no later fault.
    pub end: Option<Duration>,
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
    pub fn allowed_time(&self, settings: &RecoverySettings) -> Duration {
        settings.within.unwrap_or(DEFAULT_TIME_BETWEEN_FAULTS + self.start.saturating_sub(self.outage_start))
    }
}

/// Returns the periods that follow the planned faults.
pub fn healed_periods(plan: &Plan) -> Vec<HealedPeriod> {
    HealedPeriod::find_all(plan.schedule.iter().cloned(), plan.length_ms)
}
