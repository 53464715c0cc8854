//! The Error line of a report, which describes the last request to a node that failed to recover.

use std::time::Duration;

use super::formatting;
use super::headline::MAX_REASON_CHARS;
use crate::recording::StuckCause;
use crate::report::facts::context::ReportContext;

/// Returns the last error of the first node that failed to recover, if no checker found a violation.
pub(crate) fn error_line(context: &ReportContext<'_>) -> Option<String> {
    let stuck_node = context.results.stuck.first().filter(|_| context.counterexample().is_none())?;
    if stuck_node.cause == StuckCause::Operation {
        return Some(format!("{stuck_node}."));
    }
    Some(format!(
        "The last request to {} failed: {}.{}",
        stuck_node.node,
        formatting::truncate_to(stuck_node.reason.trim_end(), MAX_REASON_CHARS),
        config_hint(context, &stuck_node.node).unwrap_or_default()
    ))
}

/// Suggests a config error if `node` served requests after the last fault, but the operation that failed last never
/// succeeded on any node. For example, the final read of a large set can take longer than the request timeout.
///
/// The verdict does not change, because a fault that corrupts the data has the same symptom.
fn config_hint(context: &ReportContext<'_>, node: &str) -> Option<String> {
    let mut node_operations = context.operations.iter().filter(|operation| operation.invocation().node == Some(node));
    let name = node_operations.next_back()?.f();
    let last_success_time = node_operations.rfind(|operation| operation.is_ok())?.invocation().time;
    let last_heal_time = context.results.effects.iter().map(|effect| Duration::from_millis(effect.window_ms.1)).max();
    let has_ever_succeeded = context.operations.iter().any(|operation| operation.is_ok() && operation.f() == name);
    if !context.case.settings().may_be_misconfigured || has_ever_succeeded || Some(last_success_time) < last_heal_time {
        return None;
    }
    let name = formatting::truncate(name);
    let (period, advice) = match last_heal_time {
        Some(_) => (" after the last fault", "If the run also fails with `--nemesis none`, check"),
        None => ("", "Check"),
    };
    Some(format!(
        " No `{name}` succeeded in this run, although {node} acknowledged other requests{period}. {advice} the \
         `{name}` request, and make sure that it completes within the client's timeout."
    ))
}
