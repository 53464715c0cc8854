//! Compares element outcomes with a direct implementation of their definitions, on random histories.

use std::fmt::Write;

use super::{ElementOutcome, SetFull};
use crate::history::Operation;
use crate::history::notation::parse_history;
use crate::history::random::{SplitMix, history_count};
use crate::{History, Outcome, Value};

/// Generates a history that adds a few elements, some repeatedly. Reads return random elements, including some that
/// were never added.
fn random_history(seed: u64) -> History {
    let mut rng = SplitMix(seed);
    let mut lines = String::new();
    let mut in_flight: [Option<(bool, u64)>; 3] = [None; 3];
    for _ in 0..rng.below(26) {
        let process = usize::try_from(rng.below(3)).expect("small");
        match in_flight[process].take() {
            None => {
                let (is_add, element) = (rng.below(3) > 0, rng.below(4));
                in_flight[process] = Some((is_add, element));
                let request = if is_add { format!("add {element}") } else { "read".to_owned() };
                writeln!(lines, "{process} invoke {request}").unwrap();
            }
            Some((true, element)) => {
                let outcome = ["ok", "ok", "ok", "fail", "info"][usize::try_from(rng.below(5)).expect("small")];
                writeln!(lines, "{process} {outcome} add {element}").unwrap();
            }
            Some((false, _)) => {
                // Each element is likely to be included, and element 0 can appear twice.
                let elements: Vec<String> = (0..5).filter(|_| rng.below(3) > 0).map(|n| (n % 4).to_string()).collect();
                writeln!(lines, "{process} ok read [{}]", elements.join(" ")).unwrap();
            }
        }
    }
    parse_history(&lines)
}

/// An element's outcome, the operation that made it known, the last read that missed it, whether it was stale, and the
/// read that returned it twice.
type ElementSummary = (ElementOutcome, Option<u64>, Option<u64>, bool, Option<u64>);

fn reference_summary(checker: SetFull, operations: &[Operation<'_>], element: &Value) -> ElementSummary {
    let adds: Vec<_> = operations.iter().filter(|o| o.f() == "add" && o.argument() == element).collect();
    let occurrences = |read: &Operation<'_>| match read.outcome() {
        Outcome::Ok(Value::List(items)) => items.iter().filter(|item| *item == element).count(),
        _ => 0,
    };
    let reads: Vec<_> =
        operations.iter().filter(|o| o.f() == "read" && matches!(o.outcome(), Outcome::Ok(Value::List(_)))).collect();
    let reads_with_element: Vec<_> = reads.iter().filter(|read| occurrences(read) > 0).collect();
    let duplicated_in = reads.iter().find(|read| occurrences(read) > 1).map(|read| read.index());
    let precedes_all_adds =
        |read: &&&&Operation<'_>| !adds.iter().any(|add| Some(add.invoked_at()) < read.completed_at());
    if let Some(phantom_read) = reads_with_element.iter().find(precedes_all_adds) {
        return (ElementOutcome::Phantom, Some(phantom_read.index()), None, false, duplicated_in);
    }
    if adds.iter().all(|add| add.outcome() == Outcome::Fail || add.is_refused()) {
        let outcome =
            if reads_with_element.is_empty() { ElementOutcome::Failed } else { ElementOutcome::FailedButVisible };
        return (outcome, None, None, false, duplicated_in);
    }
    let confirmations =
        adds.iter().filter(|add| add.is_ok() && !add.is_refused()).chain(reads_with_element.iter().copied());
    let Some(first_confirmation) = confirmations.min_by_key(|op| op.completed_at()) else {
        return (ElementOutcome::NeverRead, None, None, false, duplicated_in);
    };
    let reads_without_element: Vec<_> = reads.iter().filter(|read| occurrences(read) == 0).collect();
    let is_after_known = |read: &&&&Operation<'_>| Some(read.invoked_at()) > first_confirmation.completed_at();
    let last_present = reads_with_element.last().map(|read| read.invoked_at());
    let last_missing = reads_without_element.last().map(|read| read.invoked_at());
    let is_settled = |read: &&&Operation<'_>| checker.settled_from.is_some_and(|from| read.index() >= from);
    let is_stale = reads_without_element.iter().any(|read| is_after_known(&read));
    let outcome = if reads_without_element.iter().any(|read| is_after_known(&read) && is_settled(read)) {
        ElementOutcome::Lost
    } else if last_present > last_missing {
        ElementOutcome::Stable
    } else if is_stale {
        ElementOutcome::Lost
    } else {
        ElementOutcome::NeverRead
    };
    let is_stable_but_stale = outcome == ElementOutcome::Stable && is_stale;
    (
        outcome,
        Some(first_confirmation.index()),
        reads_without_element.last().map(|read| read.index()),
        is_stable_but_stale,
        duplicated_in,
    )
}

#[test]
fn element_summaries_match_the_reference_implementation() {
    let mut outcome_counts = std::collections::BTreeMap::new();
    for seed in 0..history_count() {
        let history = random_history(seed);
        let settled_from = (seed % 3 == 0).then_some(seed % 20);
        let checker = SetFull { linearizable: false, settled_from };
        let operations = history.operations().expect("all are paired");
        for reported_element in checker.report(&history).expect("all are paired").elements {
            let element = Value::Int(reported_element.element.parse().expect("a number"));
            let summary = (
                reported_element.fate,
                reported_element.known,
                reported_element.last_absent,
                reported_element.stale_for.is_some(),
                reported_element.duplicated_in,
            );
            assert_eq!(summary, reference_summary(checker, &operations, &element), "seed {seed}: {element}");
            *outcome_counts.entry(format!("{:?}", reported_element.fate)).or_insert(0_u32) += 1;
        }
    }
    assert!(
        history_count() < 20_000 || outcome_counts.len() == 6 && outcome_counts.values().all(|count| *count > 100),
        "{outcome_counts:?}"
    );
}
