//! Finds the refusals that mean "busy", as opposed to "sold out" or "taken", from the times at which they occurred.
//!
//! An object is busy only while another request uses it. If an idle object gets such a refusal, its lock has leaked.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_checker::Kind;
use netsplit_core::recording::action_record::{ActionRecord, is_response};

use super::retries::Completed;

/// The response to an action without the words that contain digits, which vary between objects and requests.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RefusalKind {
    action: String,
    status: Option<i64>,
    words: String,
}

impl RefusalKind {
    pub(super) fn new(action: &str, record: &ActionRecord) -> RefusalKind {
        let words = record.response.as_deref().unwrap_or_default().split(|c: char| !c.is_alphanumeric() && c != '-');
        let words = words.filter(|word| !word.contains(|c: char| c.is_ascii_digit())).collect();
        RefusalKind { action: action.to_owned(), status: record.status, words }
    }
}

/// Returns the refusals that occurred only during a successful operation on the same object, and that at least once
/// gave way to a success without the help of another action. `operations` are in the order of their invocations.
pub(super) fn find_busy_refusals(operations: &[Completed<'_, '_>]) -> BTreeSet<RefusalKind> {
    let mut objects: BTreeMap<&str, Vec<&Completed<'_, '_>>> = BTreeMap::new();
    for operation in operations {
        if let Some(key) = &operation.planned_op.op.key {
            objects.entry(key).or_default().push(operation);
        }
    }

    let mut temporary_kinds = BTreeSet::new();
    let mut idle_kinds = BTreeSet::new();
    for mut operations in objects.into_values() {
        // A failed operation may hold the lock for any time, so later refusals show nothing.
        if let Some(&failure) = operations.iter().find(|operation| !is_response(operation.completion)) {
            operations.retain(|operation| match operation.completion.kind {
                Kind::Ok => operation.index < failure.index,
                _ => operation.completion.index < failure.index,
            });
        }

        let (successes, refusals): (Vec<_>, Vec<_>) =
            operations.into_iter().partition(|operation| operation.completion.kind == Kind::Ok);
        for refusal in refusals {
            let Some(record) = ActionRecord::from_event(refusal.completion) else { continue };
            let kind = RefusalKind::new(refusal.completion.f, &record);
            if idle_kinds.contains(&kind) {
                continue;
            }

            let (earlier, later) =
                successes.split_at(successes.partition_point(|success| success.index < refusal.completion.index));
            let is_same_action = |success: &&Completed<'_, '_>| success.completion.f == refusal.completion.f;
            if !earlier.iter().rev().any(|success| success.completion.index > refusal.index) {
                idle_kinds.insert(kind);
            } else if earlier.last().is_some_and(is_same_action) && later.first().is_some_and(is_same_action) {
                temporary_kinds.insert(kind);
            }
        }
    }
    &temporary_kinds - &idle_kinds
}
