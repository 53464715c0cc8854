//! Finds the operations that touched the offending rows of a failed check.
//!
//! netsplit does not know the application's schema. An operation counts as related if its request mentions a value
//! from the first offending row, or if it uses a login that mentions such a value.

use std::collections::BTreeSet;

use netsplit_checker::{Evidence, Operation, Outcome};
use netsplit_core::plan::logins::Logins;
use netsplit_core::recording::action_record::ActionRecord;

use crate::config_types::CLIENT_SETUP;
use crate::diagnosis::records::checks::{CheckViolation, Mismatch};

/// The maximum number of operations in the evidence.
const MAX_OPERATIONS: usize = 12;

/// The minimum number of digits of a number that is unlikely to appear in a request by coincidence.
const MIN_DISTINCTIVE_DIGITS: usize = 5;

/// Returns evidence that has only the operations that started before the violation and that mention the offending row.
/// Its key identifies the row, and its culprit is the operation whose outcome contradicts the result of the check.
pub(super) fn find(operations: &[Operation<'_>], logins: &Logins, violation: &CheckViolation) -> Evidence {
    let observation = &violation.observation;
    let first_id = match &observation.mismatch {
        Mismatch::Ids { missing, refused, .. } => missing.items.first().or(refused.items.first()),
        Mismatch::DeletedIds(ids) => ids.items.first(),
        _ => None,
    };
    if let Some((id, index)) = first_id {
        return Evidence { key: id.clone(), operations: vec![*index], culprit: Some(*index), ..Evidence::default() };
    }
    let requests: Vec<(&Operation<'_>, String, Option<u32>)> = operations
        .iter()
        .filter(|operation| operation.invocation().time <= violation.at)
        .map(|operation| (operation, searchable_text(operation), logins.find(operation)))
        .collect();
    let mentioning = |value: &str| -> Vec<&Operation<'_>> {
        let setups =
            requests.iter().filter(|(operation, text, _)| operation.f() == CLIENT_SETUP && contains_word(text, value));
        // A value that several logins have, such as a password, does not identify a user.
        let matching_logins: BTreeSet<u32> = setups.filter_map(|(_, _, login)| *login).collect();
        let user = matching_logins.first().copied().filter(|_| matching_logins.len() == 1);
        let related =
            requests.iter().filter(|(_, text, login)| contains_word(text, value) || user.is_some() && *login == user);
        related.map(|(operation, ..)| *operation).collect()
    };
    // Two queries for one key disagree about the other values, so each of those values shows only one side.
    let has_key = observation.key.as_deref().is_some_and(|key| is_distinctive(key) && !mentioning(key).is_empty());
    let is_keyed_comparison = has_key && matches!(observation.mismatch, Mismatch::Disagreement { .. });
    let row_values = if is_keyed_comparison { &[][..] } else { &observation.identifiers[..] };
    let candidates = || observation.key.iter().chain(row_values).filter(|value| is_distinctive(value));
    // A value that many requests share, such as a status, says less about the row than a value that few requests have.
    let most_selective = candidates()
        .map(|value| (value, mentioning(value)))
        .filter(|(_, operations)| !operations.is_empty())
        .min_by_key(|(_, operations)| operations.len());
    let Some((identifier, mut related)) = most_selective else {
        return Evidence { key: candidates().next().cloned().unwrap_or_default(), ..Evidence::default() };
    };
    // If the list is too long, keep the latest operations that may have had an effect.
    related.sort_by_key(|operation| (operation.outcome() != Outcome::Fail, operation.index()));
    let mut operations: Vec<u64> = related.iter().rev().take(MAX_OPERATIONS).map(|related| related.index()).collect();
    operations.sort_unstable();
    Evidence { key: identifier.clone(), operations, ..Evidence::default() }
}

/// Returns whether `value` is a word in the request of an operation, or in a value that the operation captured.
pub fn request_mentions(operation: &Operation<'_>, value: &str) -> bool {
    !value.is_empty() && contains_word(&searchable_text(operation), value)
}

/// Returns the parts of an operation that can name a row.
fn searchable_text(operation: &Operation<'_>) -> String {
    let Some(invocation) = ActionRecord::from_event(operation.invocation()) else {
        return format!("{} {}", operation.key(), operation.argument());
    };
    let completion = operation.completion().and_then(ActionRecord::from_event);
    let mut parts = Vec::new();
    for record in std::iter::once(invocation).chain(completion) {
        parts.extend(record.values.values().chain(record.captured.values()).map(ToString::to_string));
        parts.extend(record.id);
        parts.push(record.request);
    }
    parts.join(" ")
}

/// Returns whether a value is unlikely to appear in an unrelated request. Small numbers and single letters often do.
fn is_distinctive(value: &str) -> bool {
    let min_length = if value.parse::<f64>().is_ok() { MIN_DISTINCTIVE_DIGITS } else { 2 };
    value.len() >= min_length
}

/// Returns whether `text` contains `word`, and not only as part of a longer word.
fn contains_word(text: &str, word: &str) -> bool {
    text.match_indices(word).any(|(offset, _)| {
        !text[..offset].ends_with(char::is_alphanumeric)
            && !text[offset + word.len()..].starts_with(char::is_alphanumeric)
    })
}
