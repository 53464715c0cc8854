//! Reports node errors that do not appear in the history, such as stray text on standard output, an invalid response or
//! a crash.

use netsplit_checker::{Evidence, Verdict};
use netsplit_core::judge::CheckerResult;
use netsplit_core::recording::log::Log;
use netsplit_core::recording::{NodeFailure, format_timestamp};
use netsplit_core::text::format_count;

use crate::diagnosis::records::node_errors::CRASH_ERROR_KIND;
use crate::diagnosis::stack_trace::{LOG_DELAY, StackTrace, looks_like_error};

/// The checker name under which these errors appear in the results.
const CHECKER_NAME: &str = "protocol";

/// The number of log lines that are shown for the node.
const LOG_TAIL_LINES: usize = 6;

/// The number of lines that are shown before a stack trace.
const CONTEXT_LINES: usize = 2;

/// If no stack trace is recognized, this many trailing log lines are searched for an error message that explains the
/// crash.
const ERROR_SEARCH_LINES: usize = 80;

/// The maximum length of a displayed log line, in characters.
const MAX_LINE_CHARS: usize = 300;

/// Returns an invalid verdict with one piece of evidence per kind of error, or `None` if `errors` is empty.
pub(super) fn to_checker_result(errors: &[NodeFailure], run_log: &Log) -> Option<CheckerResult> {
    let mut evidence: Vec<Evidence> = Vec::new();
    for error in errors {
        if evidence.iter().all(|earlier| earlier.anomaly != error.kind) {
            let other_node_count = errors.iter().filter(|other| other.kind == error.kind).count() - 1;
            evidence.push(build_evidence(error, other_node_count, run_log));
        }
    }
    (!evidence.is_empty()).then(|| CheckerResult { checker: CHECKER_NAME.into(), verdict: Verdict::Invalid(evidence) })
}

fn build_evidence(error: &NodeFailure, other_node_count: usize, run_log: &Log) -> Evidence {
    let NodeFailure { at: time, node, kind, text } = error;
    let mut steps = vec![format!("This happened on {node} at {}.", format_timestamp(*time))];
    if other_node_count > 0 {
        steps.push(format!("The same happened on {}.", format_count(other_node_count, "other node")));
    }
    let log_cutoff_time = *time + LOG_DELAY;
    let log_lines: Vec<&str> = run_log
        .host_lines()
        .filter(|line| line.host == node && line.time <= log_cutoff_time)
        .map(|line| line.text)
        .collect();
    let truncate = |line: &str| line.chars().take(MAX_LINE_CHARS).collect::<String>();
    let format_log_line = |line: &&str| format!("{node} logged: {}", truncate(line));
    let is_crash = *kind == CRASH_ERROR_KIND;
    let reason = if let Some(trace) = is_crash.then(|| StackTrace::before_exit(run_log, node, *time)).flatten() {
        let trace_start = log_lines.len().saturating_sub(trace.lines_to_end);
        steps.extend(log_lines[trace_start.saturating_sub(CONTEXT_LINES)..trace_start].iter().map(format_log_line));
        steps.push(format!("{node} printed this stack trace:"));
        steps.extend(trace.lines.iter().map(|line| truncate(line)));
        Some(truncate(&trace.exception))
    } else {
        let reason = log_lines.iter().rposition(|line| looks_like_error(line));
        let reason = reason.filter(|index| is_crash && index + ERROR_SEARCH_LINES > log_lines.len());
        let tail_start = log_lines.len().saturating_sub(LOG_TAIL_LINES);
        steps.extend(
            log_lines
                .iter()
                .skip(reason.map_or(tail_start, |index| index.min(tail_start)))
                .take(LOG_TAIL_LINES)
                .map(format_log_line),
        );
        steps.extend(
            log_lines.is_empty().then(|| format!("{node} had not written anything to standard error by then.")),
        );
        reason.map(|index| truncate(log_lines[index]))
    };
    let reason_suffix = reason.map_or_default(|reason| format!(": {reason}"));
    Evidence {
        anomaly: (*kind).to_owned(),
        summary: format!("node {node} {text}{reason_suffix}"),
        steps,
        ..Evidence::default()
    }
}
