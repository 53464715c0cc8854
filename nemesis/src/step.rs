//! Steps of a schedule: when a fault begins, and for how long it is there.

use serde::{Deserialize, Serialize};

use crate::fault::Fault;

/// A fault with its time; it is healed when it has lasted, and in any case at the end of the main phase.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// Its name, which stays when other steps are removed.
    pub id: u32,
    /// When it begins, in milliseconds of simulated time.
    pub at_ms: u64,
    /// How long it lasts, in milliseconds.
    pub lasts_ms: u64,
    /// Whether it waits until a host that it hits is in the middle of a sync, or, where it aims at the end of a message, until there is
    /// one; but not for more than half of its length. What a system does between two steps, or before it is durable, shows in these few
    /// milliseconds, which a time that was drawn seldom meets.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub mid_sync: bool,
    /// What breaks.
    #[serde(flatten)]
    pub fault: Fault,
}

/// The faults of a run, in the order in which they begin.
pub type Schedule = Vec<Step>;

impl Step {
    /// The latest time at which it begins, in milliseconds, in a main phase that ends at `end_ms`.
    #[doc(hidden)]
    pub fn latest_start_ms(&self, end_ms: u64) -> u64 {
        if self.mid_sync { self.at_ms.midpoint(self.clamped_end_ms(end_ms)) } else { self.at_ms }
    }

    /// The same step, with the time at which it began in a run.
    #[must_use]
    #[doc(hidden)]
    pub fn started_at(&self, at_ms: u64) -> Step {
        Step { at_ms, lasts_ms: self.ends_ms().saturating_sub(at_ms), mid_sync: false, ..self.clone() }
    }

    /// When it is healed, in milliseconds.
    pub fn ends_ms(&self) -> u64 {
        self.at_ms.saturating_add(self.lasts_ms)
    }

    /// When it is really there, from and to, in milliseconds, in a main phase that ends at `end_ms`: once and for its whole
    /// length, or again and again for a fault that comes and goes or is drawn anew.
    #[doc(hidden)]
    pub fn pulses(&self, end_ms: u64) -> Vec<(u64, u64)> {
        let until_ms = self.clamped_end_ms(end_ms);
        let Some((active_ms, period_ms)) = self.fault.duty_cycle_ms() else { return vec![(self.at_ms, until_ms)] };
        let period = usize::try_from(period_ms).unwrap_or(usize::MAX);
        (self.at_ms..until_ms)
            .step_by(period)
            .map(|start_ms| (start_ms, (start_ms + active_ms).min(until_ms)))
            .collect()
    }

    /// How many pulses those are.
    #[doc(hidden)]
    pub fn pulse_count(&self, end_ms: u64) -> u64 {
        let lasts_ms = self.clamped_end_ms(end_ms) - self.at_ms;
        self.fault.duty_cycle_ms().map_or(1, |(_, period_ms)| lasts_ms.div_ceil(period_ms))
    }

    /// When it is healed in a main phase that ends at `end_ms`: it is there for a moment at least.
    fn clamped_end_ms(&self, end_ms: u64) -> u64 {
        self.ends_ms().min(end_ms).max(self.at_ms.saturating_add(1))
    }
}
