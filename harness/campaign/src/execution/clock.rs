//! Divides a campaign's time budget among its phases. Each phase ends early enough to leave time for the later phases.

use std::time::{Duration, Instant};

use crate::specification::spec::Spec;

/// The percentage of the budget after which no more regression tests are started.
const REGRESSIONS_END_PERCENT: u32 = 50;

/// The percentage of the budget after which no more runs are started if there are findings to shrink.
const RUNS_WITH_FINDINGS_END_PERCENT: u32 = 75;

/// The percentage of the budget after which no more runs are started. Some time remains because the last runs may still
/// fail.
const RUNS_END_PERCENT: u32 = 90;

/// The percentage of the budget after which shrinking stops and the results are written.
const SHRINKING_END_PERCENT: u32 = 95;

/// The percentage of the budget after which all work in progress is abandoned.
const DEADLINE_PERCENT: u32 = 100;

/// Tracks a campaign's elapsed time against its budget.
pub(crate) struct BudgetClock {
    started_at: Instant,
    budget: Option<Duration>,
}

impl BudgetClock {
    /// Starts the clock.
    pub(crate) fn new(spec: &Spec) -> BudgetClock {
        BudgetClock { started_at: now(), budget: spec.budget_seconds.map(Duration::from_secs) }
    }

    pub(crate) fn elapsed(&self) -> Duration {
        self.started_at.elapsed()
    }

    pub(crate) fn should_stop_regressions(&self) -> bool {
        self.has_spent(REGRESSIONS_END_PERCENT)
    }

    pub(crate) fn should_stop_runs(&self, has_findings: bool) -> bool {
        self.has_spent(if has_findings { RUNS_WITH_FINDINGS_END_PERCENT } else { RUNS_END_PERCENT })
    }

    /// Returns `true` if the whole budget is spent, in which case work in progress must be abandoned.
    pub(crate) fn is_expired(&self) -> bool {
        self.has_spent(DEADLINE_PERCENT)
    }

    /// Returns the time limit for each of `search_count` shrink searches, of which `parallelism` run in parallel. Half
    /// of the remaining time is reserved for follow-up searches. Returns `None` if there is no budget.
    pub(crate) fn time_per_search(&self, search_count: usize, parallelism: usize) -> Option<Duration> {
        let rounds = u32::try_from(search_count.div_ceil(parallelism.max(1))).unwrap_or(u32::MAX).max(1);
        self.time_until_percent(SHRINKING_END_PERCENT).map(|remaining| remaining / 2 / rounds)
    }

    fn has_spent(&self, percent: u32) -> bool {
        self.time_until_percent(percent) == Some(Duration::ZERO)
    }

    fn time_until_percent(&self, percent: u32) -> Option<Duration> {
        self.budget.map(|budget| time_left(budget, self.elapsed(), percent))
    }
}

fn time_left(budget: Duration, elapsed: Duration, percent: u32) -> Duration {
    (budget * percent / 100).saturating_sub(elapsed)
}

#[expect(clippy::disallowed_methods, reason = "budgets and timeouts are measured in real time")]
pub(super) fn now() -> Instant {
    Instant::now()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn phases_end_in_order_within_the_budget() {
        let budget = Duration::from_secs(100);
        let seconds_left = |seconds: u64, percent| time_left(budget, Duration::from_secs(seconds), percent).as_secs();
        let phase_end_percents = [
            REGRESSIONS_END_PERCENT,
            RUNS_WITH_FINDINGS_END_PERCENT,
            RUNS_END_PERCENT,
            SHRINKING_END_PERCENT,
            DEADLINE_PERCENT,
        ];
        assert!(phase_end_percents.is_sorted() && DEADLINE_PERCENT == 100);
        for percent in phase_end_percents {
            assert_eq!(
                [0, 40, 99, 200].map(|elapsed_secs| seconds_left(elapsed_secs, percent)),
                [0, 40, 99, 200].map(|elapsed_secs| u64::from(percent).saturating_sub(elapsed_secs))
            );
        }
    }
}
