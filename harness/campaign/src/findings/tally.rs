//! Counters that summarize many runs.

use serde::{Deserialize, Serialize};

use crate::execution::record::{RunOutcome, RunSummary};
use crate::judge::Overall;
use crate::report::format_count;
use crate::statistics::rule_of_three;

/// The number of runs with each outcome, and the totals of their activity.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// Runs that passed and were capable of detecting a violation.
    pub valid: u64,
    /// Runs that passed but tested too little to detect a violation.
    pub vacuous: u64,
    /// Runs in which a checker reached no conclusion.
    pub unknown: u64,
    /// Runs after which a node failed to recover.
    pub liveness: u64,
    /// Runs that violated a guarantee.
    pub invalid: u64,
    /// Runs that exceeded the time limit.
    pub hung: u64,
    /// Runs that exceeded the memory limit.
    pub out_of_memory: u64,
    /// Runs whose worker process exited unexpectedly.
    pub aborted: u64,
    /// Runs that could not be started.
    pub not_run: u64,
    /// The number of operations that clients invoked.
    pub operations: u64,
    /// The number of operations that completed with `ok`.
    pub answered: u64,
    /// The number of messages sent over the network.
    pub messages: u64,
    /// The total simulated time, in milliseconds.
    pub simulated_ms: u64,
    /// The number of planned faults.
    pub faults: u64,
    /// The number of faults that had an effect.
    pub effective: u64,
}

impl Tally {
    /// Adds one run to the counters.
    pub fn add_run(&mut self, outcome: &RunOutcome) {
        match outcome {
            RunOutcome::Judged(summary) => self.add_checked_run(summary),
            RunOutcome::Hung { .. } => self.hung += 1,
            RunOutcome::OutOfMemory { .. } => self.out_of_memory += 1,
            RunOutcome::Aborted { .. } => self.aborted += 1,
            RunOutcome::NotRun { .. } => self.not_run += 1,
        }
    }

    fn add_checked_run(&mut self, summary: &RunSummary) {
        let counter = match summary.overall {
            Overall::Valid => &mut self.valid,
            Overall::Vacuous => &mut self.vacuous,
            Overall::Unknown => &mut self.unknown,
            Overall::Liveness => &mut self.liveness,
            Overall::Invalid => &mut self.invalid,
        };
        *counter += 1;

        let RunSummary { operations, answered, messages, simulated_ms, faults, effective, .. } = *summary;
        self.add(&Tally { operations, answered, messages, simulated_ms, faults, effective, ..Tally::default() });
    }

    /// Adds the counters of `other` to this tally.
    pub fn add(&mut self, other: &Tally) {
        let counters = [
            (&mut self.valid, other.valid),
            (&mut self.vacuous, other.vacuous),
            (&mut self.unknown, other.unknown),
            (&mut self.liveness, other.liveness),
            (&mut self.invalid, other.invalid),
            (&mut self.hung, other.hung),
            (&mut self.out_of_memory, other.out_of_memory),
            (&mut self.aborted, other.aborted),
            (&mut self.not_run, other.not_run),
            (&mut self.operations, other.operations),
            (&mut self.answered, other.answered),
            (&mut self.messages, other.messages),
            (&mut self.simulated_ms, other.simulated_ms),
            (&mut self.faults, other.faults),
            (&mut self.effective, other.effective),
        ];

        // A journal may be a download, so its counts can be arbitrarily large.
        for (total, count) in counters {
            *total = total.saturating_add(count);
        }
    }

    /// Returns the total number of runs.
    pub fn runs(&self) -> u64 {
        self.valid + self.vacuous + self.unknown + self.liveness + self.invalid + self.runs_without_verdict()
    }

    /// Returns the number of runs that were invalid or failed to recover.
    pub fn failed_runs(&self) -> u64 {
        self.invalid + self.liveness
    }

    /// Returns the number of runs that ended without a verdict.
    pub fn runs_without_verdict(&self) -> u64 {
        self.hung + self.out_of_memory + self.aborted + self.not_run
    }

    /// Returns the number of conclusive runs, which are the valid runs and the failed runs.
    pub fn conclusive_runs(&self) -> u64 {
        self.valid + self.failed_runs()
    }

    /// Returns `true` if there is at least one run but no conclusive run.
    pub fn is_vacuous(&self) -> bool {
        self.runs() > 0 && self.conclusive_runs() == 0
    }

    /// Returns the 95% upper confidence bound on the failure rate, or `None` if any run failed.
    pub fn failure_rate_bound(&self) -> Option<f64> {
        (self.failed_runs() == 0).then(|| rule_of_three(self.conclusive_runs()))
    }

    /// Describes how many conclusive runs failed. If none did, adds the upper bound on the failure rate.
    pub fn describe(&self) -> String {
        if self.conclusive_runs() == 0 {
            return "no conclusive runs".to_owned();
        }
        let failure_text =
            format!("{} of {} failed", self.failed_runs(), format_count(self.conclusive_runs(), "conclusive run"));
        match self.failure_rate_bound() {
            Some(bound) if bound < 1.0 => {
                format!("{failure_text}; the true failure rate is {} (95% confidence)", self.format_failure_rate())
            }
            Some(_) => format!("{failure_text}; too few runs to estimate a failure rate"),
            None => failure_text,
        }
    }

    /// Formats the observed failure rate, or its upper bound if no run failed.
    pub(crate) fn format_failure_rate(&self) -> String {
        match self.failure_rate_bound() {
            Some(bound) if bound < 1.0 => format!("at most {:.2}%", (100.0 * bound).max(0.01)),
            Some(_) => "too few runs".to_owned(),
            None => format!("{} of {}", self.failed_runs(), self.conclusive_runs()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn vacuous_runs_do_not_count_toward_the_failure_rate_bound() {
        let no_failures = Tally { valid: 240, vacuous: 60, ..Tally::default() };
        let expected = "0 of 240 conclusive runs failed; the true failure rate is at most 1.25% (95% confidence)";
        assert_eq!((no_failures.runs(), no_failures.describe()), (300, expected.into()));
        let small_sample = Tally { valid: 3, ..Tally::default() };
        assert_eq!(small_sample.describe(), "0 of 3 conclusive runs failed; too few runs to estimate a failure rate");
        let two_failures = Tally { invalid: 2, ..no_failures };
        assert_eq!(
            (two_failures.failure_rate_bound(), two_failures.describe()),
            (None, "2 of 242 conclusive runs failed".into())
        );
        assert_eq!(
            [no_failures, small_sample, two_failures].map(|runs| runs.format_failure_rate()),
            ["at most 1.25%", "too few runs", "2 of 242"]
        );
        let inconclusive = Tally { vacuous: 9, unknown: 1, hung: 1, ..Tally::default() };
        assert!(inconclusive.is_vacuous() && inconclusive.describe() == "no conclusive runs");
    }

    #[test]
    fn untrusted_counts_do_not_overflow() {
        let tally = Tally { operations: u64::MAX, messages: 1, ..Tally::default() };
        let mut sum = tally;
        sum.add(&tally);
        assert_eq!((sum.operations, sum.messages), (u64::MAX, 2));
    }
}
