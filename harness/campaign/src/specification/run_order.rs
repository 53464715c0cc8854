//! Interleaves the canary with the scenarios, so that a campaign that ends early has spent its time on both.

use std::ops::Range;

use super::spec::Spec;

/// The numbers of the runs that remain. One canary run follows every `spacing` runs of the scenarios, until either kind
/// is exhausted.
pub(crate) struct RunOrder {
    pub(crate) canary: Range<u64>,
    pub(crate) scenarios: Range<u64>,
    spacing: u64,
}

impl RunOrder {
    pub(crate) fn new(spec: &Spec) -> RunOrder {
        RunOrder {
            canary: 0..spec.canary_runs,
            scenarios: spec.canary_runs..spec.total_runs().unwrap_or(u64::MAX),
            spacing: spec.canary_spacing(),
        }
    }

    /// Removes run `number` and the earlier runs of its kind. Returns `false` if that run did not remain.
    pub(crate) fn advance_past(&mut self, number: u64) -> bool {
        for numbers in [&mut self.canary, &mut self.scenarios] {
            if numbers.contains(&number) {
                numbers.start = number + 1;
                return true;
            }
        }
        false
    }

    pub(crate) fn positions(&self) -> Range<u64> {
        0..count(&self.canary) + count(&self.scenarios)
    }

    /// Returns the number of the run that executes at `position`.
    pub(crate) fn number_at(&self, position: u64) -> u64 {
        let canary_count = self.canary_runs_before(position);
        if self.canary_runs_before(position + 1) > canary_count {
            self.canary.start + canary_count
        } else {
            self.scenarios.start + (position - canary_count)
        }
    }

    fn canary_runs_before(&self, position: u64) -> u64 {
        let interleaved_count = (position / (self.spacing + 1)).min(count(&self.canary));
        interleaved_count.max(position.saturating_sub(count(&self.scenarios)))
    }
}

fn count(numbers: &Range<u64>) -> u64 {
    numbers.end - numbers.start
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scenarios_start_and_every_run_executes_once() {
        let numbers = |canary, scenarios| {
            let order = RunOrder { canary, scenarios, spacing: 2 };
            order.positions().map(|position| order.number_at(position)).collect::<Vec<_>>()
        };
        assert_eq!(numbers(0..1, 1..7), [1, 2, 0, 3, 4, 5, 6]);
        assert_eq!(numbers(0..4, 4..7), [4, 5, 0, 6, 1, 2, 3]);
        assert_eq!(numbers(2..4, 7..7), [2, 3]);
    }
}
