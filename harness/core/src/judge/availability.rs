//! Checks that enough requests succeeded for a run to count as a pass.
//!
//! A consistency checker only sees successful operations, so a system that rarely responds never violates consistency.
//! Only the main phase counts here, because setup operations and final reads are retried until they succeed.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::data::is_acknowledged;
use netsplit_checker::specification::is_quiet;
use netsplit_checker::{Operation, Value};
use netsplit_runtime::system::Offer;

use super::{CheckerResult, Run, unanswered};
use crate::plan::case::Case;
use crate::recording::action_record::is_success;
use crate::untrusted::sanitize;

/// Minimum number of timeouts for a finding.
const MIN_TIMEOUTS: usize = 3;

/// The fewest failed requests before the first fault that show that the service does not work.
const MIN_EARLY_FAILURES: usize = 3;

/// Minimum number of requests for which a success rate is meaningful. Shrunk runs usually have fewer.
pub const MIN_REQUESTS: usize = 10;

/// The minimum percentage of requests that must succeed. Below this rate, the run is inconclusive.
const MIN_SUCCESS_PERCENT: usize = 10;

/// The number of successes that is enough under faults at any rate, because a fault explains the other requests.
const ENOUGH_SUCCESSES: usize = 30;

/// The minimum percentage of reads that must succeed in a fault-free run. Writes and transactions have no such bound,
/// because conflicts and quotas can reject most of them.
const MIN_FAULT_FREE_READ_PERCENT: usize = 50;

/// The error of a `[links]` request quotes the response and names the fix.
const MAX_SETUP_ERROR_CHARS: usize = 700;

/// The operations of a run's main phase.
pub struct MainPhase<'h> {
    /// The operations that began during the main phase.
    pub operations: Vec<Operation<'h>>,
    request_timeout: Duration,
    conditions: RunConditions,
    reads_are_transactions: bool,
}

/// The circumstances that can excuse a failed request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RunConditions {
    /// No fault was injected and the links are fast, so requests should not fail.
    Ideal,
    /// No fault was injected, but slow links or a busy host can cause timeouts.
    Slow,
    /// At least one fault was injected.
    Faults,
}

impl<'h> MainPhase<'h> {
    /// Selects the operations that began during the main phase.
    pub fn new(case: &Case, operations: &[Operation<'h>]) -> MainPhase<'h> {
        let mut operations = operations.to_vec();
        operations.retain(|operation| case.main_phase().contains(&operation.invocation().time));
        let conditions = if !unanswered::is_fault_free(case) {
            RunConditions::Faults
        } else if unanswered::has_fast_links(case) && !case.is_nondeterministic() {
            RunConditions::Ideal
        } else {
            RunConditions::Slow
        };
        let timeout_ms = if case.deployment.has_request_timeout(case) { case.deadline_ms } else { u64::MAX };
        let reads_are_transactions = case.workload.needs.contains(&Offer::Transactions);
        MainPhase { operations, request_timeout: Duration::from_millis(timeout_ms), conditions, reads_are_transactions }
    }

    /// Returns the percentage of the operations that succeeded, rounded down.
    pub fn success_percent(&self) -> usize {
        let successes = self.operations.iter().filter(|operation| operation.is_ok());
        (100 * successes.count()).checked_div(self.operations.len()).unwrap_or(0)
    }

    /// Returns a finding if most operations of one type timed out under ideal conditions.
    pub(super) fn timeout_finding(&self, advice: Option<&str>) -> Option<CheckerResult> {
        let (description, timeouts) =
            self.find_mostly_timed_out_type().filter(|_| self.conditions == RunConditions::Ideal)?;
        let advice = advice.map_or_default(|advice| format!(". {advice}"));
        let summary = format!("{description}, although no fault was injected{advice}");
        let timeout = humantime::format_duration(self.request_timeout);
        let steps = vec![
            format!("#{} is the first request that got no response within {timeout}.", timeouts[0].index()),
            "The system drops these requests, is blocked, or needs more time than `request_timeout` allows.".to_owned(),
        ];
        Some(unanswered::violation("unanswered", &timeouts, summary, steps))
    }

    /// Returns the reason if too few requests succeeded to conclude anything from a pass.
    fn inconclusive_reason(&self) -> Option<String> {
        let has_faults = self.conditions == RunConditions::Faults;
        let reads: Vec<_> = self.operations.iter().filter(|operation| operation.f() == "read").copied().collect();
        let min_read_percent =
            if has_faults || self.reads_are_transactions { MIN_SUCCESS_PERCENT } else { MIN_FAULT_FREE_READ_PERCENT };
        let enough = if has_faults { ENOUGH_SUCCESSES } else { usize::MAX };
        let shortfall = describe_low_success_rate("requests", &self.operations, MIN_SUCCESS_PERCENT, enough)
            .or_else(|| describe_low_success_rate("reads", &reads, min_read_percent, enough));
        if has_faults {
            return shortfall.map(|reason| format!("{reason}. Try fewer or shorter faults, or a longer run"));
        }
        shortfall.or_else(|| Some(self.find_mostly_timed_out_type()?.0))
    }

    /// Describes the first operation type that timed out more often than not, and returns its timeouts.
    fn find_mostly_timed_out_type(&self) -> Option<(String, Vec<Operation<'h>>)> {
        let mut by_type: BTreeMap<&str, (usize, Vec<Operation<'h>>)> = BTreeMap::new();
        for operation in &self.operations {
            let (total, timeouts) = by_type.entry(operation.f()).or_default();
            *total += 1;
            timeouts.extend(unanswered::timed_out(operation, self.request_timeout).then_some(*operation));
        }
        let (op_name, (total, timeouts)) = by_type
            .into_iter()
            .find(|(_, (total, timeouts))| timeouts.len() >= MIN_TIMEOUTS && 2 * timeouts.len() > *total)?;
        Some((format!("{} of {total} `{op_name}` requests timed out", timeouts.len()), timeouts))
    }
}

/// Returns the reason if too few requests succeeded for a pass.
pub(super) fn find_shortfall(run: &Run<'_>) -> Option<String> {
    run.main_phase.inconclusive_reason().or_else(|| find_missing_writes(run)).or_else(|| find_unfinished_setup(run))
}

/// Returns whether several requests ended before the first fault, and none of them succeeded.
pub(super) fn fails_without_faults(Run { case, facts, .. }: &Run<'_>) -> bool {
    let first_fault = case.schedule.iter().map(|step| Duration::from_millis(step.at_ms)).min();
    let completions = facts.operations.iter().filter_map(Operation::completion);
    let mut early = completions.filter(|completion| first_fault.is_none_or(|time| completion.time < time));
    early.clone().count() >= MIN_EARLY_FAILURES && !early.any(is_success)
}

/// Returns the reason if no write took effect. Reads of data that never changed agree with every model.
pub(super) fn find_missing_writes(Run { case, contract, facts, .. }: &Run<'_>) -> Option<String> {
    let attempts = || facts.operations.iter().filter(|operation| operation.f() != "read" && !is_quiet(operation.f()));
    let writes: Vec<Operation<'_>> = match facts.data() {
        Some(data) => data.acknowledged_writes().collect(),
        None if contract.counts_anomalies => attempts().copied().filter(is_acknowledged).collect(),
        None => return None,
    };

    // The setup is enough for a small run, in which a correct system may refuse every later write.
    let follows_setup = |write: &&Operation<'_>| write.invocation().time >= case.main_phase().start;
    let is_small = attempts().filter(follows_setup).count() < MIN_REQUESTS;
    let ends_in_time = |write: &Operation<'_>| write.completion().is_some_and(|end| end.time <= case.main_phase().end);
    if writes.iter().any(|write| is_small || follows_setup(&write) && ends_in_time(write)) {
        return None;
    }

    let period = if writes.is_empty() { "" } else { " during the main phase" };
    Some(format!("no write was acknowledged{period}{}", describe_first_error(attempts())))
}

/// Returns the reason if the setup ended before every link existed, although no fault disturbed it.
fn find_unfinished_setup(Run { case, facts, .. }: &Run<'_>) -> Option<String> {
    let is_disturbed = case.schedule.iter().any(|step| step.at_ms < case.start_ms);
    if is_disturbed || !case.workload.needs.contains(&Offer::Links) {
        return None;
    }
    find_missing_links(case, &facts.operations)
}

/// Describes the links that the setup did not create.
pub fn find_missing_links(case: &Case, operations: &[Operation<'_>]) -> Option<String> {
    let start = case.main_phase().start;
    let setup = || operations.iter().filter(|operation| operation.invocation().time < start);

    let acknowledged = setup().filter(|create| is_acknowledged(create));
    let created: BTreeSet<&Value> = acknowledged.map(Operation::key).collect();
    let missing_count = case.setup.iter().filter(|op| !created.contains(&op.key_value())).count();
    if missing_count == 0 {
        return None;
    }

    let problem = format!("the setup did not create {missing_count} of {} links", case.setup.len());
    Some(match setup().rev().find_map(|create| create.completion()?.error) {
        Some(error) => format!("{problem}. The last error was: {}", sanitize(error.trim_end(), MAX_SETUP_ERROR_CHARS)),
        None if case.settings().may_be_misconfigured => format!("{problem} in time. Set a longer `startup_timeout`"),
        None => format!("{problem} in time"),
    })
}

fn describe_first_error<'o>(mut operations: impl Iterator<Item = &'o Operation<'o>>) -> String {
    let error = operations.find_map(|operation| operation.completion()?.error);
    error.map_or_default(|error| format!(". The first error was: {}", sanitize(error, 200)))
}

/// Describes `operations` if fewer than `min_percent` of them succeeded, and fewer than `enough`.
fn describe_low_success_rate(
    noun: &str,
    operations: &[Operation<'_>],
    min_percent: usize,
    enough: usize,
) -> Option<String> {
    let total = operations.len();
    let success_count = operations.iter().filter(|operation| operation.completion().is_some_and(is_success)).count();
    if total < MIN_REQUESTS || success_count >= enough || success_count * 100 >= total * min_percent {
        return None;
    }
    let error = describe_first_error(operations.iter());
    Some(format!(
        "only {success_count} of {total} {noun} succeeded ({}%), and a conclusive run needs {min_percent}%{error}",
        success_count * 100 / total
    ))
}

#[cfg(test)]
mod tests {
    use netsplit_checker::{Actor, Event, History, Kind};

    use super::*;
    use crate::pipeline::Trial;
    use crate::plan::Config;
    use crate::registry::Registry;

    const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);

    /// A group of identical operations: their count, type, outcome and duration.
    type OperationGroup = (usize, &'static str, Kind, Duration);

    fn verdict_for(conditions: RunConditions, groups: &[OperationGroup]) -> &'static str {
        let mut history = History::default();
        for &(_, op_name, outcome, duration) in groups.iter().flat_map(|group| std::iter::repeat_n(group, group.0)) {
            let process = Actor::Process(history.len() as u64);
            for (kind, time) in [(Kind::Invoke, Duration::ZERO), (outcome, duration)] {
                history.push(Event { index: history.len() as u64, time, ..Event::new(process, kind, op_name) });
            }
        }
        let phase = MainPhase {
            operations: history.operations().unwrap(),
            request_timeout: REQUEST_TIMEOUT,
            conditions,
            reads_are_transactions: false,
        };
        match (phase.timeout_finding(None), phase.inconclusive_reason()) {
            (Some(_), _) => "finding",
            (None, Some(_)) => "inconclusive",
            (None, None) => "pass",
        }
    }

    #[test]
    fn verdict_depends_on_failure_rate_and_conditions() {
        let ok = |count, op_name| (count, op_name, Kind::Ok, Duration::ZERO);
        let error = |count, op_name| (count, op_name, Kind::Fail, Duration::ZERO);
        let timeout =
            |count, op_name| (count, op_name, if op_name == "read" { Kind::Fail } else { Kind::Info }, REQUEST_TIMEOUT);
        for (groups, expected) in [
            (vec![ok(90, "write"), ok(10, "read"), timeout(11, "read")], ["finding", "inconclusive", "pass"]),
            (vec![ok(90, "read"), ok(2, "write"), timeout(3, "write")], ["finding", "inconclusive", "pass"]),
            (vec![ok(10, "read"), timeout(10, "read")], ["pass"; 3]),
            (vec![ok(90, "write"), ok(10, "read"), error(11, "read")], ["inconclusive", "inconclusive", "pass"]),
            (vec![ok(90, "write"), ok(1, "read"), error(30, "read")], ["inconclusive"; 3]),
            (vec![ok(20, "read"), error(80, "cas")], ["pass"; 3]),
            (vec![ok(9, "txn"), error(91, "txn")], ["inconclusive"; 3]),
            (vec![ok(10, "txn"), error(90, "txn")], ["pass"; 3]),
            (vec![ok(29, "txn"), error(900, "txn")], ["inconclusive"; 3]),
            (vec![ok(30, "txn"), error(900, "txn")], ["inconclusive", "inconclusive", "pass"]),
            // Shrunk runs are too small for a failure rate to be meaningful.
            (vec![timeout(2, "write"), error(5, "read")], ["pass"; 3]),
        ] {
            let actual = [RunConditions::Ideal, RunConditions::Slow, RunConditions::Faults]
                .map(|conditions| verdict_for(conditions, &groups));
            assert_eq!(actual, expected, "{groups:?}");
        }
    }

    #[test]
    fn snapshots_that_lose_conflicts_leave_a_run_conclusive() {
        let time_limit = Duration::from_secs(3);
        let config = Config { workload: "swap".into(), nemesis: "none".into(), time_limit, ..Config::default() };
        let trial = Trial::run(Case::generate(0, &config, &Registry::builtin()).unwrap()).unwrap();

        let phase = Run::new(&trial.case, &trial.recording).main_phase;
        assert_eq!(phase.inconclusive_reason(), None);
        assert!(MainPhase { reads_are_transactions: false, ..phase }.inconclusive_reason().is_some());
    }
}
