//! Findings that no history shows: text on the standard output, an answer that does not fit, a crash.

use netsplit_checker::{Evidence, Verdict};

use super::Judged;
use super::stack_trace::{LOG_DELAY, StackTrace, names_error};
use crate::recording::mistakes::CRASHED;
use crate::recording::{Mistake, at, log};

/// The checker that finds them, as results name it.
const CHECKER: &str = "protocol";

/// How many of the node's lines are shown.
const LAST_LINES: usize = 6;

/// The number of lines that are shown before a stack trace.
const CONTEXT_LINES: usize = 2;

/// Without a recognized stack trace, an error message among this many last lines is taken as the reason for a crash.
const TRACE_LINES: usize = 80;

/// The longest line that is shown, in characters.
const LINE_CHARACTERS: usize = 300;

/// The verdict on them; none if there are none. `run_log` is the log of the run.
pub(super) fn judged(mistakes: &[&Mistake], run_log: &str) -> Option<Judged> {
    let mut kinds: Vec<&str> = Vec::new();
    let mut evidence = Vec::new();
    for mistake in mistakes {
        let others = mistakes.iter().filter(|other| other.kind == mistake.kind).count() - 1;
        if !kinds.contains(&mistake.kind) {
            kinds.push(mistake.kind);
            evidence.push(told(mistake, others, run_log));
        }
    }
    (!evidence.is_empty()).then(|| Judged { checker: CHECKER.into(), verdict: Verdict::Invalid(evidence) })
}

fn told(mistake: &Mistake, others: usize, run_log: &str) -> Evidence {
    let Mistake { at: time, node, kind, text } = mistake;
    let mut steps = vec![format!("This happened on {node} at {}.", at(*time))];
    if others > 0 {
        steps.push(format!("The same happened on {others} other {}.", if others == 1 { "node" } else { "nodes" }));
    }
    let until = *time + LOG_DELAY;
    let lines: Vec<&str> =
        log::lines(run_log).filter(|line| line.host == node && line.at <= until).map(|line| line.text).collect();
    let clipped = |line: &str| line.chars().take(LINE_CHARACTERS).collect::<String>();
    let logged = |line: &&str| format!("{node} logged: {}", clipped(line));
    let is_crash = *kind == CRASHED;
    let reason = if let Some(trace) = is_crash.then(|| StackTrace::before_exit(run_log, node, *time)).flatten() {
        let start = lines.len().saturating_sub(trace.lines_to_end);
        steps.extend(lines[start.saturating_sub(CONTEXT_LINES)..start].iter().map(logged));
        steps.push(format!("{node} printed this stack trace:"));
        steps.extend(trace.lines.iter().map(|line| clipped(line)));
        Some(clipped(&trace.exception))
    } else {
        let reason = lines.iter().rposition(|line| names_error(line));
        let reason = reason.filter(|at| is_crash && at + TRACE_LINES > lines.len());
        let last = lines.len().saturating_sub(LAST_LINES);
        steps.extend(lines.iter().skip(reason.map_or(last, |at| at.min(last))).take(LAST_LINES).map(logged));
        steps.extend(lines.is_empty().then(|| format!("{node} had not written anything to standard error by then.")));
        reason.map(|at| clipped(lines[at]))
    };
    let why = reason.map(|reason| format!(": {reason}")).unwrap_or_default();
    Evidence { anomaly: (*kind).to_owned(), summary: format!("node {node} {text}{why}"), steps, ..Evidence::default() }
}
