//! The steps of a schedule. A step specifies when a fault starts and how long it lasts.

use serde::{Deserialize, Serialize};

use crate::fault::Fault;

/// A fault with its start time and duration. The fault is healed after its duration or at the end of the main phase,
/// whichever comes first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// The step's ID, which stays the same when other steps are removed.
    pub id: u32,
    /// The start time, in milliseconds of simulated time.
    pub at_ms: u64,
    /// The duration, in milliseconds.
    pub lasts_ms: u64,
    /// Whether the fault waits until a target host is in the middle of a sync. If the fault targets a sender or
    /// receiver, it waits for a message instead. It waits for at most half of its duration.
    ///
    /// Some bugs are exposed only in the few milliseconds between two protocol steps or before a write is durable. A
    /// random start time rarely falls in that window.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub mid_sync: bool,
    /// The fault to inject.
    #[serde(flatten)]
    pub fault: Fault,
}

/// The faults of a run, ordered by start time.
pub type Schedule = Vec<Step>;

impl Step {
    /// Returns the latest possible start time in milliseconds, for a main phase that ends at `phase_end_ms`.
    pub fn latest_start_ms(&self, phase_end_ms: u64) -> u64 {
        if self.mid_sync { self.at_ms.midpoint(self.clamped_end_ms(phase_end_ms)) } else { self.at_ms }
    }

    /// Returns a copy that starts at `at_ms`, the time at which the step actually began in a run. The end time is
    /// unchanged.
    #[must_use]
    pub fn with_actual_start(&self, at_ms: u64) -> Step {
        Step { at_ms, lasts_ms: self.ends_ms().saturating_sub(at_ms), mid_sync: false, ..self.clone() }
    }

    /// Returns whether the cluster is created without the step's nodes, so that the end of the step adds them.
    pub fn adds_nodes(&self) -> bool {
        self.at_ms == 0 && matches!(self.fault, Fault::Leave { .. })
    }

    /// Returns the time at which the fault is healed, in milliseconds.
    pub fn ends_ms(&self) -> u64 {
        self.at_ms.saturating_add(self.lasts_ms)
    }

    /// Returns the `(start, end)` intervals in milliseconds during which the fault is active, for a main phase that
    /// ends at `phase_end_ms`.
    ///
    /// Most faults have a single interval. A fault that flaps or is resampled has one interval per period.
    pub fn active_intervals(&self, phase_end_ms: u64) -> Vec<(u64, u64)> {
        let until_ms = self.clamped_end_ms(phase_end_ms);
        let Some((active_ms, period_ms)) = self.fault.duty_cycle_ms() else { return vec![(self.at_ms, until_ms)] };
        let period_step = usize::try_from(period_ms).unwrap_or(usize::MAX);
        (self.at_ms..until_ms)
            .step_by(period_step)
            .map(|start_ms| (start_ms, (start_ms + active_ms).min(until_ms)))
            .collect()
    }

    /// Returns the number of intervals in [`Step::active_intervals`].
    pub fn active_interval_count(&self, phase_end_ms: u64) -> u64 {
        let lasts_ms = self.clamped_end_ms(phase_end_ms) - self.at_ms;
        self.fault.duty_cycle_ms().map_or(1, |(_, period_ms)| lasts_ms.div_ceil(period_ms))
    }

    /// Returns the end time, capped at `phase_end_ms`. The fault always lasts at least one millisecond.
    fn clamped_end_ms(&self, phase_end_ms: u64) -> u64 {
        self.ends_ms().min(phase_end_ms).max(self.at_ms.saturating_add(1))
    }
}
