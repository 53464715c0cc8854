//! Checks counters that must never decrease during the lifetime of a node's process, such as Raft's term and commit
//! index (Ongaro and Ousterhout 2014, figure 2).

use std::collections::BTreeMap;

use netsplit_checker::{Evidence, Verdict};
use netsplit_core::judge::CheckerResult;
use netsplit_core::judge::invariants::MONOTONIC_CHECKER;
use netsplit_core::recording::{MonotonicReading, format_timestamp};

/// A counter value, and the reading that it came from.
type Sample<'r> = (i128, &'r MonotonicReading);

/// Checks that no counter decreased. Returns `None` if there are no readings.
pub(super) fn check_readings(readings: &[MonotonicReading]) -> Option<CheckerResult> {
    let (mut violations, mut vacuous_reason) = (Vec::new(), None);
    for (name, counter_readings) in by_counter(readings) {
        let pairs = consecutive_pairs(&counter_readings);
        if pairs.is_empty() {
            let error = counter_readings.iter().rev().find_map(|reading| reading.answer.as_ref().err());
            let error = error.map_or_default(|error| format!(". The last request failed: {error}"));
            vacuous_reason
                .get_or_insert(format!("no process responded twice to the `[monotonic]` request `{name}`{error}"));
        }
        violations.extend(pairs.into_iter().find(|[before, after]| after.0 < before.0).map(decrease_evidence));
    }
    let verdict =
        if violations.is_empty() { Verdict::Valid { vacuous: vacuous_reason } } else { Verdict::Invalid(violations) };
    (!readings.is_empty()).then(|| CheckerResult { checker: MONOTONIC_CHECKER.into(), verdict })
}

/// Returns the reading that shows the decrease in `evidence`.
pub(super) fn find_decrease<'r>(readings: &'r [MonotonicReading], evidence: &Evidence) -> Option<&'r MonotonicReading> {
    let pairs = by_counter(readings).into_values().flat_map(|readings| consecutive_pairs(&readings));
    let mut decreases = pairs.filter(|[before, after]| after.0 < before.0);
    decreases.find(|pair| decrease_evidence(*pair) == *evidence).map(|[_, (_, reading)]| reading)
}

fn by_counter(readings: &[MonotonicReading]) -> BTreeMap<&str, Vec<&MonotonicReading>> {
    let mut counters: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for reading in readings {
        counters.entry(reading.name.as_str()).or_default().push(reading);
    }
    counters
}

/// Returns each pair of consecutive values that were reported by the same process.
fn consecutive_pairs<'r>(readings: &[&'r MonotonicReading]) -> Vec<[Sample<'r>; 2]> {
    let mut previous_by_process = BTreeMap::new();
    let pair_with_previous = |&reading: &&'r MonotonicReading| {
        let sample = (*reading.answer.as_ref().ok()?, reading);
        Some([previous_by_process.insert((&reading.node, reading.incarnation), sample)?, sample])
    };
    readings.iter().filter_map(pair_with_previous).collect()
}

fn decrease_evidence([(previous_value, earlier_reading), (current_value, later_reading)]: [Sample<'_>; 2]) -> Evidence {
    let MonotonicReading { name, node, .. } = later_reading;
    Evidence {
        anomaly: "number-went-down".into(),
        summary: format!("`{name}` decreased from {previous_value} to {current_value} on {node}"),
        steps: vec![
            format!("{node} reported {previous_value} for `{name}` at {}.", format_timestamp(earlier_reading.at)),
            format!(
                "It reported {current_value} in response to a later request, at {}.",
                format_timestamp(later_reading.at)
            ),
            format!("{node} did not restart in between."),
        ],
        ..Evidence::default()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use netsplit_core::judge::{Overall, overall_verdict};

    use super::*;

    /// Checks whitespace-separated readings of the form `NAME:NODE:INCARNATION:RESPONSE`.
    fn check_encoded_readings(readings: &str) -> Option<Overall> {
        let parse_reading = |text: &str| {
            let [name, node, incarnation, response] = text.split(':').collect::<Vec<_>>()[..] else { panic!("{text}") };
            let (incarnation, response) =
                (incarnation.parse().unwrap(), response.parse().map_err(|_| response.to_owned()));
            MonotonicReading { name: name.into(), node: node.into(), incarnation, at: Duration::ZERO, answer: response }
        };
        check_readings(&readings.split_whitespace().map(parse_reading).collect::<Vec<_>>())
            .map(|result| overall_verdict(&result.verdict))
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
            assert_eq!(check_encoded_readings(readings), Some(expected), "{readings}");
        }
        assert_eq!(check_encoded_readings(""), None);
    }
}
