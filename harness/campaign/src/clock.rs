//! What a budget bounds: all of a campaign. Each part ends early enough that those after it still have some of it.

use std::time::{Duration, Instant};

use super::spec::Spec;

/// After so many hundredths of the budget no more kept capsules are replayed.
const KEPT: u32 = 50;

/// After so many no more runs are begun, if there is something to shrink.
const RUNS_WITH_FINDINGS: u32 = 75;

/// After so many no more runs are begun: the last may still find something.
const RUNS: u32 = 90;

/// After so many no smaller run is looked for: what is known is written.
const SEARCHES: u32 = 95;

/// After so many what is under way is given up.
const ALL: u32 = 100;

/// The time of a campaign, from its beginning on.
pub(crate) struct Clock {
    began: Instant,
    budget: Option<Duration>,
}

impl Clock {
    /// It begins now.
    pub(super) fn new(spec: &Spec) -> Clock {
        Clock { began: now(), budget: spec.budget_seconds.map(Duration::from_secs) }
    }

    pub(super) fn ends_kept(&self) -> bool {
        self.left(KEPT).is_some_and(|left| left.is_zero())
    }

    pub(super) fn ends_runs(&self, has_findings: bool) -> bool {
        self.left(if has_findings { RUNS_WITH_FINDINGS } else { RUNS }).is_some_and(|left| left.is_zero())
    }

    /// Whether all of the budget is spent: what is under way is given up.
    pub(super) fn is_over(&self) -> bool {
        self.left(ALL).is_some_and(|left| left.is_zero())
    }

    /// How long one of so many searches may take, so many at a time. Half of what is left is for those that they lead to.
    pub(super) fn of_search(&self, searches: usize, at_a_time: usize) -> Option<Duration> {
        let rounds = u32::try_from(searches.div_ceil(at_a_time.max(1))).unwrap_or(u32::MAX).max(1);
        self.left(SEARCHES).map(|left| left / 2 / rounds)
    }

    fn left(&self, hundredths: u32) -> Option<Duration> {
        self.budget.map(|budget| left(budget, self.began.elapsed(), hundredths))
    }
}

fn left(budget: Duration, elapsed: Duration, hundredths: u32) -> Duration {
    (budget * hundredths / 100).saturating_sub(elapsed)
}

#[expect(clippy::disallowed_methods, reason = "the budget of a campaign is real time")]
fn now() -> Instant {
    Instant::now()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_parts_of_a_campaign_end_one_after_the_other_and_all_within_the_budget() {
        let budget = Duration::from_secs(100);
        let left = |seconds: u64, hundredths| left(budget, Duration::from_secs(seconds), hundredths).as_secs();
        let order = [KEPT, RUNS_WITH_FINDINGS, RUNS, SEARCHES, ALL];
        assert!(order.is_sorted() && ALL == 100);
        for hundredths in order {
            assert_eq!(
                [0, 40, 99, 200].map(|now| left(now, hundredths)),
                [0, 40, 99, 200].map(|now| u64::from(hundredths).saturating_sub(now))
            );
        }
    }
}
