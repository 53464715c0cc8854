//! The results of an application's checks, and of the assertions inside its programs.
//!
//! A check is evaluated many times in a run. The log keeps one aggregated record for each check, so that its size does
//! not depend on the length of the run. All times are simulated times since the start of the run.

use std::time::Duration;

/// The host that sends the requests of checks. No fault affects this host, and the message log omits its traffic.
pub const CHECKS_HOST: &str = "(checks)";

/// When a check or an assertion must hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CheckKind {
    /// The condition must hold at every evaluation, and it must be evaluated at least once.
    Always,
    /// The condition must hold at every evaluation, but it does not have to be evaluated.
    AlwaysOrUnreachable,
    /// The condition must become true after the faults have ended.
    Eventually,
    /// The condition must hold at least once in a batch of runs.
    Sometimes,
    /// The assertion must be reached at least once in a batch of runs.
    Reachable,
    /// The assertion must never be reached.
    Unreachable,
}

/// The results of all checks and assertions of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CheckLog {
    /// One record for each check and each assertion.
    pub records: Vec<CheckRecord>,
    /// The time at which the last fault had ended and the `eventually` checks started.
    pub faults_ended_at: Duration,
}

impl CheckLog {
    /// Returns how long after the end of the faults all `eventually` checks held. Returns `None` if there is no such
    /// check, or if a check did not hold at the end of the run.
    pub fn convergence_time(&self) -> Option<Duration> {
        let records = self.records.iter().filter(|record| record.kind == CheckKind::Eventually);
        let times: Vec<Duration> = records.map(|record| record.held_since).collect::<Option<_>>()?;
        Some(times.into_iter().max()?.saturating_sub(self.faults_ended_at))
    }
}

/// The aggregated evaluations of one check or assertion.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckRecord {
    /// When the check must hold.
    pub kind: CheckKind,
    /// The name that the user gave to the check.
    pub name: String,
    /// Whether this is an assertion inside a program instead of a check in the config.
    pub is_assertion: bool,
    /// The number of evaluations that showed whether the condition holds.
    pub evaluation_count: u64,
    /// The number of attempts that ended with an error.
    pub error_count: u64,
    /// The time of the last evaluation at which the condition held.
    pub last_held_at: Option<Duration>,
    /// The time since which every evaluation has held, or `None` if the last evaluation did not hold.
    pub held_since: Option<Duration>,
    /// A short description of a result that the check examined, if there was one.
    pub sample: Option<String>,
    /// The violation, if the check failed.
    pub violation: Option<CheckViolation>,
    /// The reason why the run does not show whether the check holds.
    pub inconclusive: Option<Inconclusive>,
}

impl CheckRecord {
    /// Creates the record of a check that has not been evaluated yet.
    pub fn new(kind: CheckKind, name: &str) -> CheckRecord {
        CheckRecord {
            kind,
            name: name.to_owned(),
            is_assertion: false,
            evaluation_count: 0,
            error_count: 0,
            last_held_at: None,
            held_since: None,
            sample: None,
            violation: None,
            inconclusive: None,
        }
    }

    /// Counts an evaluation at the time `at`.
    pub fn count_evaluation(&mut self, at: Duration, holds: bool) {
        self.evaluation_count += 1;
        self.held_since = holds.then(|| self.held_since.unwrap_or(at));
        if holds {
            self.last_held_at = Some(at);
        }
    }
}

/// The reason why a run does not show whether a check holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Inconclusive {
    /// The check has a mistake that ended the run, such as an SQL syntax error. The string is the error.
    Misconfigured(String),
    /// Every attempt failed. The string is the last error.
    NeverEvaluated(String),
    /// The attempts at the end of the run failed. The string is the last error.
    NotEvaluatedAtEnd(String),
    /// The check looks for the IDs of the named action, and no operation of that action was acknowledged.
    NothingAcknowledged(String),
    /// The condition held only because there was nothing to examine.
    NoData {
        /// The query and what it returned, as a clause.
        reason: String,
        /// The Redis keys that were always empty. The check is conclusive if a program has used one of them.
        redis_keys: Vec<String>,
    },
    /// A test command did not run, because an earlier command was killed.
    Skipped,
    /// A program wrote an assertion that could not be read. The string is the error.
    Discarded(String),
}

/// A failed check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckViolation {
    /// The time of the evaluation that decided the failure.
    pub at: Duration,
    /// The time of the last earlier evaluation at which the condition held.
    pub last_held_at: Option<Duration>,
    /// The result that violates the condition.
    pub observation: Observation,
}

/// A result that does not meet the condition of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Observation {
    /// The query, the request or the command. For an assertion, this is the source location, which may be empty.
    pub query: String,
    /// The node that produced the result, if any.
    pub node: Option<String>,
    /// The `for_each` key for which the condition does not hold.
    pub key: Option<String>,
    /// The difference between the result and the condition.
    pub mismatch: Mismatch,
    /// The values in the first offending row. Reports search requests and statements for these values.
    pub identifiers: Vec<String>,
}

/// The difference between a result and the condition of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Mismatch {
    /// The query returned rows, but it must return none.
    UnexpectedRows(Sample<String>),
    /// The query returned no rows, but it must return at least one.
    NoRows,
    /// The result is not the expected constant.
    NotEqual {
        /// The rows of the result.
        actual: Sample<String>,
        /// The expected value.
        expected: String,
    },
    /// These values are outside the allowed range. The sample is empty if the query returned no value.
    OutOfRange(Sample<String>),
    /// These values occur more than once. Each value is paired with its number of occurrences.
    Duplicates(Sample<(String, usize)>),
    /// Two queries returned different rows.
    Disagreement {
        /// The rows that only the check's own query returned.
        actual: Sample<String>,
        /// The rows that only the other query returned.
        expected: Sample<String>,
        /// The other query.
        other_query: String,
        /// The node that answered the other query, if any.
        other_node: Option<String>,
        /// The values that only the first row of `actual` has, and the same for `expected`.
        distinct_values: [Vec<String>; 2],
        /// Whether both results also have rows in common.
        has_common_rows: bool,
    },
    /// The IDs in the result do not agree with the history.
    Ids {
        /// The acknowledged IDs that are missing, each with the invocation index of its operation.
        missing: Sample<(String, u64)>,
        /// The refused IDs that are present, each with the invocation index of its operation.
        refused: Sample<(String, u64)>,
        /// A value from the result, if the result has values but none of them is an ID of the action.
        unrelated_value: Option<String>,
    },
    /// These IDs are present after an acknowledged deletion. Each has the invocation index of the deletion.
    DeletedIds(Sample<(String, u64)>),
    /// The HTTP response has an unexpected status.
    HttpStatus {
        /// The status code.
        status: u16,
        /// The start of the response body.
        body: String,
    },
    /// The command exited with an unexpected status.
    ExitStatus {
        /// The exit code, or the negated signal number.
        status: i32,
        /// The last lines of the command's output.
        output: Vec<String>,
    },
    /// The check could be evaluated before the faults, but not afterward. The string is the last error.
    Unavailable(String),
    /// An assertion inside a program failed. The string contains its details, and may be empty.
    Assertion(String),
}

/// The first items of a list that may be long.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sample<T> {
    /// The first items.
    pub items: Vec<T>,
    /// The length of the whole list.
    pub total: usize,
}

impl<T> Sample<T> {
    /// The maximum number of items that a sample keeps.
    pub const MAX_ITEMS: usize = 10;
}

impl<T> FromIterator<T> for Sample<T> {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Sample<T> {
        let mut remaining_items = items.into_iter();
        let items: Vec<T> = remaining_items.by_ref().take(Self::MAX_ITEMS).collect();
        Sample { total: items.len() + remaining_items.count(), items }
    }
}
