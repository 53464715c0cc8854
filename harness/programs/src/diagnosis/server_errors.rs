//! Reports the 5xx responses that a system sent before anything disturbed it.
//!
//! Such a response is a violation in an application. A replicated server may use it to say that it is not the leader,
//! and a setup may get it from a service that is still starting. Those responses are only shown.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_checker::specification::{find_unanswered_request, request_name};
use netsplit_checker::{Event, Evidence, Kind, Operation, Verdict};
use netsplit_core::judge::precedence::Detection;
use netsplit_core::judge::{CheckerResult, unanswered};
use netsplit_core::plan::case::Case;
use netsplit_core::recording::Recording;
use netsplit_core::recording::error_kinds::ErrorKind;
use netsplit_core::recording::log::Log;
use netsplit_core::text::format_count;
use netsplit_core::untrusted::sanitize;
use netsplit_runtime::system::Offer;

use crate::config_types::{CLIENT_SETUP, ProgramPlan, SETUP};
use crate::diagnosis::actions::{ActionOutcomes, MAX_DESCRIPTION_CHARS};
use crate::diagnosis::disturbances::Disturbances;
use crate::diagnosis::gaps;
use crate::diagnosis::stack_trace::{LOG_DELAY, StackTrace, looks_like_error};

/// The anomaly name of this finding.
pub const SERVER_ERROR: &str = "server-error";

/// A 5xx response that the config does not list.
pub(super) struct ServerError<'r> {
    pub(super) invocation: Event<'r>,
    pub(super) completion: Event<'r>,
    pub(super) status: i64,
    /// The request and the response.
    pub(super) description: String,
}

impl ServerError<'_> {
    fn is_violation(&self, case: &Case) -> bool {
        let prepares_link =
            case.workload.needs.contains(&Offer::Links) && self.invocation.time < case.main_phase().start;
        !is_setup(self.invocation) && !prepares_link && (case.runs_actions() || case.recovery_settings().is_some())
    }
}

/// A request that fails sooner than this has not run into a timeout of the application.
const MIN_TIMEOUT: Duration = Duration::from_millis(500);

fn is_setup(event: Event<'_>) -> bool {
    [SETUP, CLIENT_SETUP].contains(&event.f)
}

fn find_in_request_table<'r>(recording: &Recording, operations: &[Operation<'r>]) -> Vec<ServerError<'r>> {
    if recording.annotations.errors.is_empty() {
        return Vec::new();
    }
    let errors = operations.iter().filter_map(|operation| {
        let completion = operation.completion()?;
        let details = recording.error_details(completion)?;
        let ErrorKind::ServerError(status) = details.kind else { return None };
        let description =
            sanitize(&format!("{} -> {}", completion.f, details.reason.trim_end()), MAX_DESCRIPTION_CHARS);
        Some(ServerError { invocation: operation.invocation(), completion, status: status.into(), description })
    });
    errors.collect()
}

/// Returns the first error of each operation that no fault explains, in the order of the completions.
fn find_unexplained<'r>(
    case: &Case,
    recording: &Recording,
    operations: &[Operation<'r>],
    actions: Option<&ActionOutcomes<'r>>,
) -> Vec<ServerError<'r>> {
    let mut errors =
        actions.map_or_else(|| find_in_request_table(recording, operations), ActionOutcomes::server_errors);
    if errors.is_empty() {
        return errors;
    }
    let disturbances = Disturbances::from_run(case, recording).without_background_exits(&recording.record);
    let first_success = recording.history.events().find(|event| event.kind == Kind::Ok && !is_setup(*event));
    // A varied thread order can stall a thread for seconds. A timeout is then no bug, and it may cause further errors.
    let slow_errors = errors.iter().filter(|error| {
        error.completion.time >= error.invocation.time + MIN_TIMEOUT
            && disturbances.may_stall_threads(error.invocation.time, error.completion.time)
    });
    let first_timeout = slow_errors.map(|error| error.completion.time).min();
    errors.retain(|error| first_timeout.is_none_or(|time| error.completion.time < time));
    let failing_quietly = find_unanswered_request(operations);
    errors.retain(|error| match error.status {
        // An earlier fault does not explain why one kind of request always fails after the service has recovered.
        _ if failing_quietly.iter().flatten().any(|attempt| attempt.index() == error.invocation.index) => true,
        // A proxy sends these statuses until the server behind it has started.
        502..=504 => {
            disturbances.is_undisturbed_until(error.completion.time)
                && first_success.is_some_and(|success| success.time < error.invocation.time)
        }
        _ => disturbances.is_healthy_until(error.completion.time),
    });
    let mut seen_operations = BTreeSet::new();
    errors.retain(|error| seen_operations.insert(error.invocation.index));
    errors.sort_by_key(|error| error.completion.index);
    errors
}

/// Returns a line about the unexplained 5xx responses that are not violations.
pub fn describe_tolerated(case: &Case, recording: &Recording, operations: &[Operation<'_>]) -> Option<String> {
    let actions = ActionOutcomes::from_run(case, recording, operations);
    let mut errors = find_unexplained(case, recording, operations, actions.as_ref());
    errors.retain(|error| !error.is_violation(case));
    let example = &errors.first()?.description;
    Some(format!("{} got a server error without any fault: {example}", format_count(errors.len(), "operation")))
}

/// Returns the names of the operations whose 5xx responses are violations.
pub fn failing_operations(case: &Case, recording: &Recording) -> BTreeSet<String> {
    let operations = recording.history.operations().unwrap_or_default();
    let actions = ActionOutcomes::from_run(case, recording, &operations);
    let errors = find_unexplained(case, recording, &operations, actions.as_ref());
    errors.iter().filter(|error| error.is_violation(case)).map(|error| error.invocation.f.to_string()).collect()
}

/// Returns a finding for the first 5xx response that neither a fault nor the config explains.
pub(super) fn check<'r>(
    case: &Case,
    recording: &Recording,
    operations: &[Operation<'r>],
    actions: Option<&ActionOutcomes<'r>>,
) -> Option<Detection> {
    let mut errors = find_unexplained(case, recording, operations, actions);
    errors.retain(|error| error.is_violation(case));
    let explain = |error: &ServerError<'_>| {
        gaps::explain_failed_request(case, recording, &(error.invocation.time..=error.completion.time))
    };
    let Some(first) = errors.iter().find(|error| explain(error).is_none()) else { return explain(errors.first()?) };
    let logged_error = find_logged_error(&case.nodes, &recording.log, first.invocation.time, first.completion.time);
    let noun = if actions.is_some() { "action" } else { "request" };
    let others = match errors.len() - 1 {
        0 => String::new(),
        count => format!(" and {count} more"),
    };
    let evidence = Evidence {
        anomaly: SERVER_ERROR.into(),
        summary: format!(
            "{noun} #{}{others} got a server error, although nothing that it depends on had failed: {}{}",
            first.invocation.index,
            first.description,
            logged_error.unwrap_or_default()
        ),
        operations: vec![first.invocation.index],
        culprit: Some(first.invocation.index),
        steps: vec![format!(
            "If this response is intended, list its status in `unknown` or `refused` of the {noun} `{}`.",
            request_name(first.completion.f)
        )],
        ..Evidence::default()
    };
    let verdict = Verdict::Invalid(vec![evidence]);
    Some(Detection::Result(CheckerResult { checker: unanswered::CHECKER_NAME.into(), verdict }))
}

/// Returns a sentence, preceded by a period, with an error that a node logged during the request.
fn find_logged_error(nodes: &[String], run_log: &Log, start: Duration, end: Duration) -> Option<String> {
    let lines: Vec<_> = run_log.host_lines().filter(|line| (start..=end + LOG_DELAY).contains(&line.time)).collect();
    let exception = nodes.iter().find_map(|node| {
        let own_lines: Vec<&str> = lines.iter().filter(|line| line.host == node).map(|line| line.text).collect();
        Some((node.as_str(), StackTrace::find_last(&own_lines)?.exception))
    });
    let error_line =
        || lines.iter().find(|line| looks_like_error(line.text)).map(|line| (line.host, line.text.to_owned()));
    let (node, error) = exception.or_else(error_line)?;
    Some(format!(". During the request, {node} logged: {}", sanitize(&error, MAX_DESCRIPTION_CHARS)))
}
