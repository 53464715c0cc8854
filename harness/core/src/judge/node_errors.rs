//! Findings that no history shows: text on the standard output, an answer that does not fit, a crash.

use netsplit_checker::{Evidence, Verdict};

use super::CheckerResult;
use super::stack_trace::{LOG_DELAY, StackTrace, looks_like_error};
use crate::recording::node_errors::CRASHED;
use crate::recording::{Mistake, format_timestamp, log};

/// The checker that finds them, as results name it.
const CHECKER: &str = "protocol";

/// How many of the node's lines are shown.
const LOG_TAIL_LINES: usize = 6;

/// The number of lines that are shown before a stack trace.
const CONTEXT_LINES: usize = 2;

/// Without a recognized stack trace, an error message among this many last lines is taken as the reason for a crash.
const ERROR_SEARCH_LINES: usize = 80;

/// The longest line that is shown, in characters.
const MAX_LINE_CHARS: usize = 300;

/// The verdict on them; none if there are none. `run_log` is the log of the run.
pub(super) fn report(errors: &[&Mistake], run_log: &str) -> Option<CheckerResult> {
    let mut seen_kinds: Vec<&str> = Vec::new();
    let mut evidence = Vec::new();
    for error in errors {
        let other_count = errors.iter().filter(|other| other.kind == error.kind).count() - 1;
        if !seen_kinds.contains(&error.kind) {
            seen_kinds.push(error.kind);
            evidence.push(build_evidence(error, other_count, run_log));
        }
    }
    (!evidence.is_empty()).then(|| CheckerResult { checker: CHECKER.into(), verdict: Verdict::Invalid(evidence) })
}

fn build_evidence(error: &Mistake, other_count: usize, run_log: &str) -> Evidence {
    let Mistake { at: time, node, kind, text } = error;
    let mut steps = vec![format!("This happened on {node} at {}.", format_timestamp(*time))];
    if other_count > 0 {
        steps.push(format!(
            "The same happened on {other_count} other {}.",
            if other_count == 1 { "node" } else { "nodes" }
        ));
    }
    let cutoff = *time + LOG_DELAY;
    let lines: Vec<&str> =
        log::lines(run_log).filter(|line| line.host == node && line.at <= cutoff).map(|line| line.text).collect();
    let truncate = |line: &str| line.chars().take(MAX_LINE_CHARS).collect::<String>();
    let format_log_line = |line: &&str| format!("{node} logged: {}", truncate(line));
    let is_crash = *kind == CRASHED;
    let reason = if let Some(trace) = is_crash.then(|| StackTrace::before_exit(run_log, node, *time)).flatten() {
        let start = lines.len().saturating_sub(trace.lines_to_end);
        steps.extend(lines[start.saturating_sub(CONTEXT_LINES)..start].iter().map(format_log_line));
        steps.push(format!("{node} printed this stack trace:"));
        steps.extend(trace.lines.iter().map(|line| truncate(line)));
        Some(truncate(&trace.exception))
    } else {
        let reason = lines.iter().rposition(|line| looks_like_error(line));
        let reason = reason.filter(|index| is_crash && index + ERROR_SEARCH_LINES > lines.len());
        let tail_start = lines.len().saturating_sub(LOG_TAIL_LINES);
        steps.extend(
            lines
                .iter()
                .skip(reason.map_or(tail_start, |index| index.min(tail_start)))
                .take(LOG_TAIL_LINES)
                .map(format_log_line),
        );
        steps.extend(lines.is_empty().then(|| format!("{node} had not written anything to standard error by then.")));
        reason.map(|index| truncate(lines[index]))
    };
    let reason_suffix = reason.map(|reason| format!(": {reason}")).unwrap_or_default();
    Evidence {
        anomaly: (*kind).to_owned(),
        summary: format!("node {node} {text}{reason_suffix}"),
        steps,
        ..Evidence::default()
    }
}
