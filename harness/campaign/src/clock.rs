//! What a budget bounds: all of a campaign. Each part ends early enough that those after it still have some of it.

use std::time::{Duration, Instant};

use super::spec::Spec;

/// After so many hundredths of the budget no more kept capsules are replayed.
const REGRESSIONS_END_PERCENT: u32 = 50;

/// After so many no more runs are begun, if there is something to shrink.
const RUNS_WITH_FINDINGS_END_PERCENT: u32 = 75;

/// After so many no more runs are begun: the last may still find something.
const RUNS_END_PERCENT: u32 = 90;

/// After so many no smaller run is looked for: what is known is written.
const SHRINKING_END_PERCENT: u32 = 95;

/// After so many what is under way is given up.
const DEADLINE_PERCENT: u32 = 100;

/// The time of a campaign, from its beginning on.
pub(crate) struct BudgetClock {
    started_at: Instant,
    budget: Option<Duration>,
}

impl BudgetClock {
    /// It begins now.
    pub(super) fn new(spec: &Spec) -> BudgetClock {
        BudgetClock { started_at: now(), budget: spec.budget_seconds.map(Duration::from_secs) }
    }

    pub(super) fn should_stop_regressions(&self) -> bool {
        self.remaining(REGRESSIONS_END_PERCENT).is_some_and(|remaining| remaining.is_zero())
    }

    pub(super) fn should_stop_runs(&self, has_findings: bool) -> bool {
        self.remaining(if has_findings { RUNS_WITH_FINDINGS_END_PERCENT } else { RUNS_END_PERCENT })
            .is_some_and(|remaining| remaining.is_zero())
    }

    /// Whether all of the budget is spent: what is under way is given up.
    pub(super) fn is_expired(&self) -> bool {
        self.remaining(DEADLINE_PERCENT).is_some_and(|remaining| remaining.is_zero())
    }

    /// How long one of so many searches may take, so many at a time. Half of what is left is for those that they lead to.
    pub(super) fn time_per_search(&self, searches: usize, parallelism: usize) -> Option<Duration> {
        let rounds = u32::try_from(searches.div_ceil(parallelism.max(1))).unwrap_or(u32::MAX).max(1);
        self.remaining(SHRINKING_END_PERCENT).map(|remaining| remaining / 2 / rounds)
    }

    fn remaining(&self, percent: u32) -> Option<Duration> {
        self.budget.map(|budget| remaining(budget, self.started_at.elapsed(), percent))
    }
}

fn remaining(budget: Duration, elapsed: Duration, percent: u32) -> Duration {
    (budget * percent / 100).saturating_sub(elapsed)
}

#[expect(clippy::disallowed_methods, reason = "the budget of a campaign is real time")]
fn now() -> Instant {
    Instant::now()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn phases_end_in_order_within_the_budget() {
        let budget = Duration::from_secs(100);
        let remaining = |seconds: u64, percent| remaining(budget, Duration::from_secs(seconds), percent).as_secs();
        let order = [
            REGRESSIONS_END_PERCENT,
            RUNS_WITH_FINDINGS_END_PERCENT,
            RUNS_END_PERCENT,
            SHRINKING_END_PERCENT,
            DEADLINE_PERCENT,
        ];
        assert!(order.is_sorted() && DEADLINE_PERCENT == 100);
        for percent in order {
            assert_eq!(
                [0, 40, 99, 200].map(|now| remaining(now, percent)),
                [0, 40, 99, 200].map(|now| u64::from(percent).saturating_sub(now))
            );
        }
    }
}
