//! Collects the results of an application's checks, and of the assertions inside its programs.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_core::untrusted::sanitize;
pub use netsplit_runtime::annotations::checks::*;
pub use netsplit_runtime::annotations::guesses::{Assumption, Guess, Subject};
use netsplit_runtime::context::RunContext;

/// The maximum number of distinct assertions without a violation that a run records.
const MAX_ASSERTIONS: usize = 10_000;

/// The maximum number of distinct failed assertions that a run records beyond [`MAX_ASSERTIONS`].
const MAX_EXTRA_VIOLATIONS: usize = 100;

/// The maximum length of the name, the location and the details of an assertion, in characters.
const MAX_TEXT_CHARS: usize = 500;

/// The records of the current run, keyed by origin, kind and name.
#[derive(Default)]
struct Records(BTreeMap<(bool, CheckKind, String), CheckRecord>);

/// The guesses of the current run.
#[derive(Default)]
struct Guesses(BTreeSet<Guess>);

/// The declaration or one evaluation of an assertion inside a program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assertion {
    /// When the assertion must hold.
    pub kind: CheckKind,
    /// The message of the assertion, which identifies it.
    pub name: String,
    /// The node that runs the program.
    pub node: String,
    /// The simulated time of the evaluation.
    pub at: Duration,
    /// The value of the condition, or `None` for a declaration. Reachability assertions ignore the value.
    pub condition: Option<bool>,
    /// The source location, such as `app.py:12`, or an empty string.
    pub location: String,
    /// The details that the program attached, or an empty string.
    pub details: String,
}

/// Adds an assertion to the current run. Only the first violation of each assertion is kept.
pub fn record_assertion(assertion: Assertion) {
    let Assertion { kind, name, node, at, condition, location, details } = assertion;
    let holds = condition.map(|condition| match kind {
        CheckKind::Reachable => true,
        CheckKind::Unreachable => false,
        CheckKind::Always | CheckKind::AlwaysOrUnreachable | CheckKind::Eventually | CheckKind::Sometimes => condition,
    });
    let is_violation = holds == Some(false) && kind != CheckKind::Sometimes;
    let key = (true, kind, sanitize(&name, MAX_TEXT_CHARS));
    RunContext::with_extension(|Records(records)| {
        let max_records = MAX_ASSERTIONS + if is_violation { MAX_EXTRA_VIOLATIONS } else { 0 };
        if records.len() >= max_records && !records.contains_key(&key) {
            return;
        }
        let record = records
            .entry(key)
            .or_insert_with_key(|(_, _, name)| CheckRecord { is_assertion: true, ..CheckRecord::new(kind, name) });
        if is_violation && record.violation.is_none() {
            let observation = Observation {
                query: sanitize(&location, MAX_TEXT_CHARS),
                node: Some(node),
                key: None,
                mismatch: Mismatch::Assertion(sanitize(&details, MAX_TEXT_CHARS)),
                identifiers: Vec::new(),
            };
            record.violation = Some(CheckViolation { at, last_held_at: record.last_held_at, observation });
        }
        if let Some(holds) = holds {
            record.count_evaluation(at, holds);
        }
    });
}

/// Stores the current record of a check. It replaces the earlier record of the same check.
pub fn record_check(record: &CheckRecord) {
    RunContext::with_extension(|Records(records)| {
        records.insert((record.is_assertion, record.kind, record.name.clone()), record.clone())
    });
}

/// Notes that the verdict of the current run depends on a guess.
pub fn record_guess(subject: &Subject, assumption: Assumption) {
    RunContext::with_extension(|Guesses(guesses)| guesses.insert(Guess::new(subject.clone(), assumption)));
}

/// Removes the guesses of a rule's earlier evaluations that no longer matter.
pub fn forget_guesses(subject: &Subject, is_outdated: impl Fn(&Assumption) -> bool) {
    RunContext::with_extension(|Guesses(guesses)| {
        guesses.retain(|guess| guess.subject != *subject || !is_outdated(&guess.assumption));
    });
}

/// Removes and returns the guesses of the current run.
pub fn take_guesses() -> BTreeSet<Guess> {
    RunContext::with_extension(|Guesses(guesses)| std::mem::take(guesses))
}

/// Removes and returns the records of the current run.
pub fn take(faults_ended_at: Duration) -> CheckLog {
    let records: Vec<CheckRecord> =
        RunContext::with_extension(|Records(records)| std::mem::take(records)).into_values().collect();
    if records.is_empty() { CheckLog::default() } else { CheckLog { records, faults_ended_at } }
}
