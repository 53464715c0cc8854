//! The numbers of many runs together.

use serde::{Deserialize, Serialize};

use super::record::{Ended, Numbers};
use crate::judge::Overall;
use crate::report::count;
use crate::statistics::rule_of_three;

/// How many runs ended how, and what they did.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// Runs that kept every promise, and could have broken one.
    pub valid: u64,
    /// Runs whose pass means nothing.
    pub vacuous: u64,
    /// Runs in which a checker could not decide.
    pub unknown: u64,
    /// Runs after which a node did not come back.
    pub liveness: u64,
    /// Runs that broke a promise.
    pub invalid: u64,
    /// Runs that did not end in time.
    pub hung: u64,
    /// Runs that took too much memory.
    pub out_of_memory: u64,
    /// Runs whose process ended by itself.
    pub aborted: u64,
    /// Runs that could not be begun.
    pub not_run: u64,
    /// Operations that clients invoked.
    pub operations: u64,
    /// Operations that were answered.
    pub answered: u64,
    /// Messages that crossed the network.
    pub messages: u64,
    /// Simulated time, in milliseconds.
    pub simulated_ms: u64,
    /// Faults that were planned.
    pub faults: u64,
    /// Faults that hit something.
    pub effective: u64,
}

impl Tally {
    /// Counts a run.
    pub fn count(&mut self, ended: &Ended) {
        match ended {
            Ended::Judged(numbers) => self.count_judged(numbers),
            Ended::Hung { .. } => self.hung += 1,
            Ended::OutOfMemory { .. } => self.out_of_memory += 1,
            Ended::Aborted { .. } => self.aborted += 1,
            Ended::NotRun { .. } => self.not_run += 1,
        }
    }

    fn count_judged(&mut self, numbers: &Numbers) {
        let counter = match numbers.overall {
            Overall::Valid => &mut self.valid,
            Overall::Vacuous => &mut self.vacuous,
            Overall::Unknown => &mut self.unknown,
            Overall::Liveness => &mut self.liveness,
            Overall::Invalid => &mut self.invalid,
        };
        *counter += 1;
        self.operations = self.operations.saturating_add(numbers.operations);
        self.answered = self.answered.saturating_add(numbers.answered);
        self.messages = self.messages.saturating_add(numbers.messages);
        self.simulated_ms = self.simulated_ms.saturating_add(numbers.simulated_ms);
        self.faults = self.faults.saturating_add(numbers.faults);
        self.effective = self.effective.saturating_add(numbers.effective);
    }

    /// Takes another's counts in.
    pub fn add(&mut self, other: &Tally) {
        self.valid = self.valid.saturating_add(other.valid);
        self.vacuous = self.vacuous.saturating_add(other.vacuous);
        self.unknown = self.unknown.saturating_add(other.unknown);
        self.liveness = self.liveness.saturating_add(other.liveness);
        self.invalid = self.invalid.saturating_add(other.invalid);
        self.hung = self.hung.saturating_add(other.hung);
        self.out_of_memory = self.out_of_memory.saturating_add(other.out_of_memory);
        self.aborted = self.aborted.saturating_add(other.aborted);
        self.not_run = self.not_run.saturating_add(other.not_run);
        self.operations = self.operations.saturating_add(other.operations);
        self.answered = self.answered.saturating_add(other.answered);
        self.messages = self.messages.saturating_add(other.messages);
        self.simulated_ms = self.simulated_ms.saturating_add(other.simulated_ms);
        self.faults = self.faults.saturating_add(other.faults);
        self.effective = self.effective.saturating_add(other.effective);
    }

    /// All runs.
    pub fn runs(&self) -> u64 {
        self.valid + self.vacuous + self.unknown + self.liveness + self.invalid + self.without_verdict()
    }

    /// Runs that show something that must not be.
    pub fn broken(&self) -> u64 {
        self.invalid + self.liveness
    }

    /// Runs that ended without a verdict.
    pub fn without_verdict(&self) -> u64 {
        self.hung + self.out_of_memory + self.aborted + self.not_run
    }

    /// Runs that say something of the promise: all that kept it and could have broken it, and all that broke it.
    pub fn telling(&self) -> u64 {
        self.valid + self.broken()
    }

    /// Whether there were runs, and none of them says anything.
    pub fn is_vacuous(&self) -> bool {
        self.runs() > 0 && self.telling() == 0
    }

    /// The most, at 95 %, that the share of broken runs can be when none of those that say something is broken.
    pub fn bound(&self) -> Option<f64> {
        (self.broken() == 0).then(|| rule_of_three(self.telling()))
    }

    /// Describes how many conclusive runs failed. If none did, adds the upper bound on the failure rate.
    pub fn describe(&self) -> String {
        if self.telling() == 0 {
            return "no conclusive runs".to_owned();
        }
        let failed = format!("{} of {} failed", self.broken(), count(self.telling(), "conclusive run"));
        match self.bound() {
            Some(bound) if bound < 1.0 => {
                format!("{failed}; the true failure rate is {} (95% confidence)", self.failure_rate())
            }
            Some(_) => format!("{failed}; too few runs to estimate a failure rate"),
            None => failed,
        }
    }

    /// Formats the observed failure rate, or its upper bound if no run failed.
    pub(super) fn failure_rate(&self) -> String {
        match self.bound() {
            Some(bound) if bound < 1.0 => format!("at most {:.2}%", (100.0 * bound).max(0.01)),
            Some(_) => "too few runs".to_owned(),
            None => format!("{} of {}", self.broken(), self.telling()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pass_that_means_nothing_is_not_among_those_that_bound_something() {
        let none = Tally { valid: 240, vacuous: 60, ..Tally::default() };
        let bounded = "0 of 240 conclusive runs failed; the true failure rate is at most 1.25% (95% confidence)";
        assert_eq!((none.runs(), none.describe()), (300, bounded.into()));
        let few = Tally { valid: 3, ..Tally::default() };
        assert_eq!(few.describe(), "0 of 3 conclusive runs failed; too few runs to estimate a failure rate");
        let some = Tally { invalid: 2, ..none };
        assert_eq!((some.bound(), some.describe()), (None, "2 of 242 conclusive runs failed".into()));
        assert_eq!([none, few, some].map(|runs| runs.failure_rate()), ["at most 1.25%", "too few runs", "2 of 242"]);
        let nothing = Tally { vacuous: 9, unknown: 1, hung: 1, ..Tally::default() };
        assert!(nothing.is_vacuous() && nothing.describe() == "no conclusive runs");
    }

    #[test]
    fn numbers_of_a_stranger_s_runs_do_not_overflow() {
        let one = Tally { operations: u64::MAX, messages: 1, ..Tally::default() };
        let mut all = one;
        all.add(&one);
        assert_eq!((all.operations, all.messages), (u64::MAX, 2));
    }
}
