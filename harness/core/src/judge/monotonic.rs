//! Numbers that never go down while a node's process lives, as Raft's term and commit index (Ongaro and Ousterhout 2014, figure 2).

use std::collections::{BTreeMap, BTreeSet};

use netsplit_checker::{Evidence, Verdict};

use super::Judged;
use crate::recording::{Reading, at};

/// The checker, as results name it.
pub const CHECKER: &str = "monotonic-numbers";

/// A number, and the reading that had it.
type Seen<'r> = (i128, &'r Reading);

/// The verdict on all numbers; `None` if nobody asked for any.
pub(super) fn judged(readings: &[Reading]) -> Option<Judged> {
    let names: BTreeSet<&str> = readings.iter().map(|reading| reading.name.as_str()).collect();
    let (mut found, mut vacuous) = (Vec::new(), None);
    for name in &names {
        let of_it: Vec<&Reading> = readings.iter().filter(|reading| reading.name == *name).collect();
        let pairs = successive(&of_it);
        if pairs.is_empty() {
            let error = of_it.iter().rev().find_map(|reading| reading.answer.as_ref().err());
            let error = error.map(|error| format!(". The last request failed: {error}")).unwrap_or_default();
            vacuous.get_or_insert(format!("no process responded twice to the `[monotonic]` request `{name}`{error}"));
        }
        found.extend(pairs.into_iter().find(|[before, after]| after.0 < before.0).map(went_down));
    }
    let verdict = if found.is_empty() { Verdict::Valid { vacuous } } else { Verdict::Invalid(found) };
    (!names.is_empty()).then(|| Judged { checker: CHECKER.into(), verdict })
}

/// Each two numbers that one process has answered, with no other between them.
fn successive<'r>(readings: &[&'r Reading]) -> Vec<[Seen<'r>; 2]> {
    let mut last = BTreeMap::new();
    let pair = |&reading: &&'r Reading| {
        let seen = (*reading.answer.as_ref().ok()?, reading);
        Some([last.insert((&reading.node, reading.incarnation), seen)?, seen])
    };
    readings.iter().filter_map(pair).collect()
}

fn went_down([(high, before), (low, after)]: [Seen<'_>; 2]) -> Evidence {
    let Reading { name, node, .. } = after;
    Evidence {
        anomaly: "number-went-down".into(),
        summary: format!("`{name}` decreased from {high} to {low} on {node}"),
        steps: vec![
            format!("{node} reported {high} for `{name}` at {}.", at(before.at)),
            format!("It reported {low} in response to a later request, at {}.", at(after.at)),
            format!("{node} did not restart in between."),
        ],
        ..Evidence::default()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::judge::{Overall, overall};

    /// Readings are `NAME:NODE:INCARNATION:ANSWER`.
    fn check(readings: &str) -> Option<Overall> {
        let reading = |text: &str| {
            let [name, node, incarnation, answer] = text.split(':').collect::<Vec<_>>()[..] else { panic!("{text}") };
            let (incarnation, answer) = (incarnation.parse().unwrap(), answer.parse().map_err(|_| answer.to_owned()));
            Reading { name: name.into(), node: node.into(), incarnation, at: Duration::ZERO, answer }
        };
        judged(&readings.split_whitespace().map(reading).collect::<Vec<_>>()).map(|judged| overall(&judged.verdict))
    }

    #[test]
    fn only_one_number_of_one_process_is_compared_with_itself() {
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
