//! Checks that timestamps or revisions increase monotonically.
//!
//! An operation invoked after another completed must return a larger number (for a timestamp oracle), or a number that
//! is not smaller (for the revision of a store). The check is exact: a real-time order exists if and only if no such
//! pair of operations violates this rule.

use std::collections::BTreeMap;

use super::regression::{find_duplicate, find_regression};
use crate::{Checker, Evidence, History, Operation, Value, Verdict};

/// A checker for monotonic numbers. Every operation must return an integer, regardless of its name. Each key is a
/// separate sequence.
#[derive(Clone, Copy, Debug, Default)]
pub struct Monotonic {
    /// Whether the numbers must be strictly increasing, so that no number is returned twice.
    pub strictly: bool,
}

/// A successful operation and the number that it returned.
type Observation<'h> = (Operation<'h>, i64);

impl Checker for Monotonic {
    fn name(&self) -> &'static str {
        if self.strictly { "timestamps" } else { "revisions" }
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = try_verdict!(history.operations());
        let (mut observations_by_key, mut decode_error) = (BTreeMap::<&Value, Vec<Observation<'_>>>::new(), None);
        for operation in operations {
            let Some(response) = operation.response() else { continue };
            if let Some(number) = response.as_int() {
                observations_by_key.entry(operation.key()).or_default().push((operation, number));
            } else if decode_error.is_none() {
                decode_error = Some(format!("#{}: the result {response} is not an integer", operation.index()));
            }
        }
        let violations = observations_by_key.iter().filter_map(|(key, observations)| {
            if let Some(pair) = find_regression(observations, self.strictly, |observation| *observation) {
                Some(build_evidence(key, "went-back", pair))
            } else if self.strictly {
                // In strict mode, even concurrent operations must not return the same number.
                Some(build_evidence(key, "duplicated", find_duplicate(observations, |(_, number)| *number)?))
            } else {
                None
            }
        });
        Verdict::from_violations(violations.collect(), decode_error, || {
            Verdict::vacuous_if(observations_by_key.is_empty(), "no operation returned a number")
        })
    }
}

fn build_evidence(key: &Value, anomaly: &str, (earlier, later): (&Observation<'_>, &Observation<'_>)) -> Evidence {
    let (earlier_index, later_index) = (earlier.0.index(), later.0.index());
    let earlier_step = format!("#{earlier_index} returned {}", earlier.1);
    let timing_clause = if anomaly == "went-back" { ", which started after that response," } else { "" };
    Evidence {
        summary: format!("{earlier_step}, and #{later_index}{timing_clause} returned {}", later.1),
        steps: vec![earlier_step, format!("#{later_index} returned {}", later.1)],
        culprit: Some(later_index),
        ..Evidence::new(anomaly, key, [earlier_index.min(later_index), earlier_index.max(later_index)])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::check_and_summarize;

    #[test]
    fn later_requests_get_larger_numbers() {
        let two_gets =
            |first: i64, second: i64| format!("0 invoke get\n0 ok get {first}\n1 invoke get\n1 ok get {second}");
        let check = |strictly, history_text: &str| check_and_summarize(&Monotonic { strictly }, history_text);
        assert_eq!((check(true, &two_gets(1, 2)), check(false, &two_gets(1, 2))), ("valid".into(), "valid".into()));
        assert_eq!((check(true, &two_gets(1, 1)), check(false, &two_gets(1, 1))), ("went-back".into(), "valid".into()));
        assert_eq!(
            (check(true, &two_gets(2, 1)), check(false, &two_gets(2, 1))),
            ("went-back".into(), "went-back".into())
        );
        let concurrent_gets = "0 invoke get\n1 invoke get\n0 ok get 2\n1 ok get SEEN";
        assert_eq!(check(true, &concurrent_gets.replace("SEEN", "1")), "valid");
        assert_eq!(check(true, &concurrent_gets.replace("SEEN", "2")), "duplicated");
        assert_eq!(check(true, "0 invoke get\n0 ok get x"), "unknown");
    }
}
