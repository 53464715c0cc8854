//! Reports the 5xx responses that an application sent before anything disturbed it.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_checker::{Evidence, Verdict};

use super::{ActionOutcomes, Completion, MAX_DESCRIPTION_CHARS};
use crate::config::application::action_record::ActionRecord;
use crate::judge::stack_trace::{LOG_DELAY, StackTrace, looks_like_error};
use crate::judge::{CheckerResult, unanswered};
use crate::recording::log;
use crate::untrusted::sanitize;

/// The anomaly name of this finding.
pub(crate) const SERVER_ERROR: &str = "server-error";

/// Returns a finding for the first 5xx response that neither a fault nor the config explains.
pub(in crate::judge) fn check(outcomes: &ActionOutcomes<'_>, run_log: &str) -> Option<CheckerResult> {
    let completions = || outcomes.actions().flat_map(|(_, completions)| completions);
    let first_success =
        completions().filter(|completion| completion.is_ok()).map(|completion| completion.event.time).min();
    let retried_attempts: Vec<Completion<'_>> = completions().filter_map(retried_attempt).collect();
    let failures = || retried_attempts.iter().chain(completions().filter(|completion| !completion.is_ok()));
    let is_unexplained = |completion: &&Completion<'_>| match completion.record.status {
        _ if outcomes.is_listed(completion) => false,
        // A proxy sends these statuses until the server behind it has started.
        Some(502..=504) => {
            completion.is_undisturbed && first_success.is_some_and(|time| time < completion.invocation.time)
        }
        Some(500..) => outcomes.disturbances.is_healthy_until(completion.event.time),
        _ => false,
    };
    let first = failures().filter(is_unexplained).min_by_key(|completion| completion.event.index)?;
    let logged_error = find_logged_error(&outcomes.case.nodes, run_log, first.invocation.time, first.event.time);
    let actions: BTreeSet<u64> = failures().filter(is_unexplained).map(|failure| failure.invocation.index).collect();
    let others = match actions.len() - 1 {
        0 => String::new(),
        count => format!(" and {count} more"),
    };
    let evidence = Evidence {
        anomaly: SERVER_ERROR.into(),
        summary: format!(
            "action #{}{others} got a server error, although no service or link had failed: {}{}",
            first.invocation.index,
            first.describe(),
            logged_error.unwrap_or_default()
        ),
        operations: vec![first.invocation.index],
        culprit: Some(first.invocation.index),
        steps: vec![format!(
            "If this response is intended, list its status in `unknown` or `refused` of the action `{}`.",
            first.event.f
        )],
        ..Evidence::default()
    };
    Some(CheckerResult { checker: unanswered::CHECKER_NAME.into(), verdict: Verdict::Invalid(vec![evidence]) })
}

/// Returns the completion that an action would have had without its retries, if that is a server error.
fn retried_attempt<'r>(completion: &Completion<'r>) -> Option<Completion<'r>> {
    let (status, response) = completion.record.retried_error.clone()?;
    let record = ActionRecord { status: Some(status), response: Some(response), ..completion.record.clone() };
    Some(Completion { record, ..*completion })
}

/// Returns a sentence, preceded by a period, with an error that a node logged during the request.
fn find_logged_error(nodes: &[String], run_log: &str, start: Duration, end: Duration) -> Option<String> {
    let lines: Vec<_> =
        log::parse_lines(run_log).filter(|line| (start..=end + LOG_DELAY).contains(&line.time)).collect();
    let exception = nodes.iter().find_map(|node| {
        let own_lines: Vec<&str> = lines.iter().filter(|line| line.host == node).map(|line| line.text).collect();
        Some((node.as_str(), StackTrace::find_last(&own_lines)?.exception))
    });
    let error_line =
        || lines.iter().find(|line| looks_like_error(line.text)).map(|line| (line.host, line.text.to_owned()));
    let (node, error) = exception.or_else(error_line)?;
    Some(format!(". During the request, {node} logged: {}", sanitize(&error, MAX_DESCRIPTION_CHARS)))
}
