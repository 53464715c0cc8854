//! Checks counters that must never decrease during the lifetime of a node's process, such as Raft's term and commit
//! index (Ongaro and Ousterhout 2014, figure 2).

use std::collections::{BTreeMap, BTreeSet};

use netsplit_checker::{Evidence, Verdict};

use super::CheckerResult;
use crate::recording::{Reading, format_timestamp};

/// The name of this checker in the results.
pub const CHECKER: &str = "monotonic-numbers";

/// A counter value, and the reading that it came from.
type Sample<'r> = (i128, &'r Reading);

/// Checks that no counter decreased. Returns `None` if there are no readings.
pub(super) fn check_readings(readings: &[Reading]) -> Option<CheckerResult> {
    let names: BTreeSet<&str> = readings.iter().map(|reading| reading.name.as_str()).collect();
    let (mut violations, mut vacuous_reason) = (Vec::new(), None);
    for name in &names {
        let counter_readings: Vec<&Reading> = readings.iter().filter(|reading| reading.name == *name).collect();
        let pairs = consecutive_pairs(&counter_readings);
        if pairs.is_empty() {
            let error = counter_readings.iter().rev().find_map(|reading| reading.answer.as_ref().err());
            let error = error.map(|error| format!(". The last request failed: {error}")).unwrap_or_default();
            vacuous_reason
                .get_or_insert(format!("no process responded twice to the `[monotonic]` request `{name}`{error}"));
        }
        violations.extend(pairs.into_iter().find(|[before, after]| after.0 < before.0).map(decrease_evidence));
    }
    let verdict =
        if violations.is_empty() { Verdict::Valid { vacuous: vacuous_reason } } else { Verdict::Invalid(violations) };
    (!names.is_empty()).then(|| CheckerResult { checker: CHECKER.into(), verdict })
}

/// Returns each pair of consecutive values that were reported by the same process.
fn consecutive_pairs<'r>(readings: &[&'r Reading]) -> Vec<[Sample<'r>; 2]> {
    let mut previous_by_process = BTreeMap::new();
    let pair = |&reading: &&'r Reading| {
        let sample = (*reading.answer.as_ref().ok()?, reading);
        Some([previous_by_process.insert((&reading.node, reading.incarnation), sample)?, sample])
    };
    readings.iter().filter_map(pair).collect()
}

fn decrease_evidence([(high, before), (low, after)]: [Sample<'_>; 2]) -> Evidence {
    let Reading { name, node, .. } = after;
    Evidence {
        anomaly: "number-went-down".into(),
        summary: format!("`{name}` decreased from {high} to {low} on {node}"),
        steps: vec![
            format!("{node} reported {high} for `{name}` at {}.", format_timestamp(before.at)),
            format!("It reported {low} in response to a later request, at {}.", format_timestamp(after.at)),
            format!("{node} did not restart in between."),
        ],
        ..Evidence::default()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::judge::{Overall, overall_verdict};

    /// Checks whitespace-separated readings of the form `NAME:NODE:INCARNATION:RESPONSE`.
    fn check(readings: &str) -> Option<Overall> {
        let reading = |text: &str| {
            let [name, node, incarnation, answer] = text.split(':').collect::<Vec<_>>()[..] else { panic!("{text}") };
            let (incarnation, answer) = (incarnation.parse().unwrap(), answer.parse().map_err(|_| answer.to_owned()));
            Reading { name: name.into(), node: node.into(), incarnation, at: Duration::ZERO, answer }
        };
        check_readings(&readings.split_whitespace().map(reading).collect::<Vec<_>>())
            .map(|judged| overall_verdict(&judged.verdict))
    }

    #[test]
    fn compares_only_readings_of_the_same_counter_and_process() {
        for (readings, expected) in [
            ("a:n1:1:5 a:n1:1:5 a:n1:1:6", Overall::Valid),
            ("a:n1:1:5 a:n1:1:4", Overall::Invalid),
            ("a:n1:1:5 a:n1:1:lost a:n2:1:1 a:n1:1:4", Overall::Invalid),
            ("a:n1:1:5 a:n1:1:5 a:n2:1:4", Overall::Valid),
            ("a:n1:1:5 a:n1:1:5 a:n1:2:4", Overall::Valid),
            ("a:n1:1:5 b:n1:1:4 a:n1:1:5 b:n1:1:4", Overall::Valid),
            ("a:n1:1:5 a:n1:1:5 b:n1:1:lost b:n1:1:lost", Overall::Vacuous),
            ("a:n1:1:5 a:n1:2:5", Overall::Vacuous),
        ] {
            assert_eq!(check(readings), Some(expected), "{readings}");
        }
        assert_eq!(check(""), None);
    }
}
