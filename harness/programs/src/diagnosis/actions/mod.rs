//! Detects actions that do not work as configured, such as a request with the wrong path or without a login. Also finds
//! the actions that a program was handling when it crashed.

mod refusals;

use std::collections::BTreeMap;

use netsplit_checker::{Event, Kind, Operation, Verdict};
use netsplit_core::judge::CheckerResult;
use netsplit_core::plan::case::Case;
use netsplit_core::recording::action_record::{ActionRecord, PlannedAction};
use netsplit_core::recording::{NodeFailure, Recording};
use netsplit_core::untrusted::sanitize;

use crate::config_types::{Action, CLIENT_SETUP, ProgramConfig, SETUP};
use crate::diagnosis::disturbances::Disturbances;
use crate::diagnosis::server_errors::ServerError;

/// The minimum number of operations of one action that is needed to rule out a coincidence.
const MIN_OPERATIONS: usize = 3;

/// The maximum length of the description of a request and its response.
pub(super) const MAX_DESCRIPTION_CHARS: usize = 500;

/// The maximum number of actions that the report of a crash lists.
const MAX_OPEN_ACTIONS: usize = 3;

/// A completed action.
struct Completion<'r> {
    invocation: Event<'r>,
    event: Event<'r>,
    record: ActionRecord,
    /// Whether the action completed before the first fault began and before any program exited.
    is_undisturbed: bool,
}

impl Completion<'_> {
    fn is_ok(&self) -> bool {
        self.event.kind == Kind::Ok
    }

    /// Returns whether the response has status 409, and the config does not list it.
    fn is_conflict(&self) -> bool {
        !self.is_ok() && self.record.status == Some(409) && !self.record.listed
    }

    fn is_response(&self) -> bool {
        self.is_ok() || self.record.refused
    }

    /// Formats the request and its result, such as `POST /orders -> 404 Not Found`.
    fn describe(&self) -> String {
        let result = self.record.display_response().or_else(|| self.event.error.map(str::to_owned));
        sanitize(&format!("{} -> {}", self.record.display_request(), result.unwrap_or_default()), MAX_DESCRIPTION_CHARS)
    }

    /// Suggests a change to the config.
    fn advice(&self) -> &'static str {
        match self.record.status {
            _ if self.record.missing_capture.is_some() => "Check `capture`",
            Some(200..400) => {
                "Check the URL, the request and any login against the response. If this response is a success, list it in `ok`"
            }
            Some(401 | 403) => "Log in with `[client_setup]`, or send credentials in `headers`",
            Some(404 | 405) => "Check the method and the URL, or create the data with `[setup]`",
            Some(400 | 421) => {
                "Check the body and the headers against the response. If the server accepts only certain host names, set \
                 `headers.Host`"
            }
            Some(411 | 415 | 422) => "Check the body and the headers against the response",
            Some(429) => "Lower `rate`, or raise the application's rate limit",
            Some(500..) => "Look for the error in log.txt",
            None if !self.record.refused && self.event.kind == Kind::Fail => {
                "Check the service, the port and the login"
            }
            None if !self.record.refused => "Check the request. If it timed out, raise `timeout`",
            _ => "Check the request against the response",
        }
    }
}

/// The completed actions of a run, grouped by name.
pub(super) struct ActionOutcomes<'r> {
    case: &'r Case,
    disturbances: Disturbances,
    has_stuck_nodes: bool,
    completions: BTreeMap<&'r str, Vec<Completion<'r>>>,
}

impl<'r> ActionOutcomes<'r> {
    /// Returns `None` if the run has another workload.
    pub(super) fn from_run(
        case: &'r Case,
        recording: &Recording,
        operations: &[Operation<'r>],
    ) -> Option<ActionOutcomes<'r>> {
        let disturbances = case.runs_actions().then(|| Disturbances::from_run(case, recording))?;
        let mut completions: BTreeMap<&str, Vec<Completion<'_>>> = BTreeMap::new();
        let mut pairs: Vec<_> =
            operations.iter().filter_map(|operation| Some((operation.invocation(), operation.completion()?))).collect();
        pairs.sort_by_key(|(_, completion)| completion.index);
        for (invocation, event) in pairs {
            if let Some(record) = ActionRecord::from_event(event) {
                let is_undisturbed = disturbances.is_undisturbed_until(event.time);
                completions.entry(event.f).or_default().push(Completion { invocation, event, record, is_undisturbed });
            }
        }
        Some(ActionOutcomes { case, disturbances, has_stuck_nodes: !recording.stuck.is_empty(), completions })
    }

    /// Returns the reason if the config is so wrong that the run's findings would be misleading.
    pub(super) fn setup_error(&self) -> Option<String> {
        self.find_failed_setup().or_else(|| {
            let is_anything_ok = self.is_anything_ok();
            self.actions().find_map(|(name, completions)| {
                // An action that never worked also fails after the faults, which is not a failure to recover.
                let is_broken = (self.has_stuck_nodes || !is_anything_ok)
                    && !completions.iter().any(Completion::is_response)
                    && completions.first()?.is_undisturbed;
                let is_rejected = !is_anything_ok && is_always_rejected(completions);
                (is_broken || is_rejected).then(|| describe_failures(name, completions, self.case))?
            })
        })
    }

    /// Describes the first action that never succeeded. It tested nothing, even if the config expects its refusals.
    pub(super) fn find_dead_action(&self) -> Option<String> {
        let is_anything_ok = self.is_anything_ok();
        self.frequent_actions().find_map(|(name, completions)| {
            let response_count = completions.iter().filter(|completion| completion.is_response()).count();
            let had_a_chance = response_count >= MIN_OPERATIONS
                || response_count == 0 && completions[0].is_undisturbed
                || !is_anything_ok;
            let is_dead = had_a_chance && !completions.iter().any(Completion::is_ok);
            is_dead.then(|| describe_failures(name, completions, self.case))?
        })
    }

    /// Returns the reason if some actions often did not work, so that a pass would prove little.
    pub(super) fn inconclusive_reason(&self) -> Option<String> {
        self.frequent_actions().find_map(|(name, completions)| {
            describe_missing_capture(name, completions)
                .or_else(|| self.describe_refusals(name, completions))
                .or_else(|| self.describe_undisturbed_failures(name, completions))
        })
    }

    /// Returns the 5xx responses that the config does not list, including those that a retry has followed.
    pub(super) fn server_errors(&self) -> Vec<ServerError<'r>> {
        let completions = || self.completions.values().flatten();
        let retried_attempts: Vec<Completion<'r>> = completions().filter_map(retried_attempt).collect();
        let failures = retried_attempts.iter().chain(completions().filter(|completion| !completion.is_ok()));
        let errors = failures.filter(|failure| !failure.record.listed).filter_map(|failure| {
            Some(ServerError {
                status: failure.record.status.filter(|status| *status >= 500)?,
                invocation: failure.invocation,
                completion: failure.event,
                description: failure.describe(),
            })
        });
        errors.collect()
    }

    /// Returns whether the response has a 5xx status that `refused` lists as a number. A listed text would name a
    /// reason.
    fn is_refusal_by_server_error(&self, Completion { event, record, .. }: &Completion<'_>) -> bool {
        let action = self.case.application().actions.get(event.f);
        let mut statuses = action.into_iter().flat_map(Action::all_steps).flat_map(|step| &step.refused.statuses);
        record.refused && statuses.any(|status| *status >= 500 && record.status == Some((*status).into()))
    }

    fn describe_refusals(&self, name: &str, completions: &[Completion<'_>]) -> Option<String> {
        let is_failing = |completion: &Completion<'_>| self.is_refusal_by_server_error(completion);
        // Such a status that only faults have caused can also come from a service that has not recovered.
        let fails_routinely = completions.iter().any(|completion| completion.is_undisturbed && is_failing(completion));
        let is_suspect = |completion: &Completion<'_>| {
            completion.record.is_unexpected_refusal() || is_failing(completion) && !fails_routinely
        };
        let responses = |node: Option<&str>| -> Vec<refusals::Response> {
            let is_selected = |completion: &&Completion<'_>| {
                completion.is_response() && (node.is_none() || completion.event.node == node)
            };
            let responses =
                completions.iter().filter(is_selected).map(|completion @ Completion { event, record, .. }| {
                    refusals::Response {
                        is_conflict: completion.is_conflict(),
                        number: record.number,
                        refusal: is_suspect(completion).then(|| record.status.unwrap_or_default()),
                        epoch: self.disturbances.epoch(event.time),
                    }
                });
            responses.collect()
        };
        let last_refusal = completions.iter().rfind(|completion| is_suspect(completion));
        let refusing_node = self.case.nodes.iter().find(|node| refusals::is_refused_for_good(&responses(Some(node))));
        let (problem, example) = if let Some(node) = refusing_node {
            (format!("{node} kept refusing the action `{name}` until the end of the run"), last_refusal?)
        } else if refusals::is_mostly_refused(&responses(None)) {
            (format!("the action `{name}` was refused most of the time"), last_refusal?)
        } else if refusals::conflicts_for_good(&responses(None)) {
            let last_conflict = completions.iter().rfind(|completion| completion.is_conflict());
            (format!("the action `{name}` got only conflicts after a fault, and none before"), last_conflict?)
        } else {
            return None;
        };
        let advice = if is_failing(example) {
            "`refused` lists this status, but it never occurred without a fault"
        } else {
            "This is a bug unless the response is expected, in which case list it in `refused` or `ok`"
        };
        Some(format!("{problem}: {}. {advice}", example.describe()))
    }

    /// Describes an action that often failed before the first fault, for example because the server closed the
    /// connection. Timeouts have a rule of their own.
    fn describe_undisturbed_failures(&self, name: &str, completions: &[Completion<'_>]) -> Option<String> {
        let undisturbed = || completions.iter().filter(|completion| completion.is_undisturbed);
        let timeout = self.case.request_timeout();
        let is_failure = |completion: &&Completion<'_>| {
            !completion.is_response()
                && !completion.record.listed
                && completion.event.time < completion.invocation.time + timeout
        };
        let failures: Vec<_> = undisturbed().filter(is_failure).collect();
        let total = undisturbed().count();
        if failures.len() < MIN_OPERATIONS || failures.len() * 10 < total {
            return None;
        }
        Some(format!(
            "the action `{name}` failed {} of {total} times without any fault: {}. Look for the error in log.txt",
            failures.len(),
            failures[0].describe()
        ))
    }

    fn actions(&self) -> impl Iterator<Item = (&str, &[Completion<'r>])> {
        let actions = self.completions.iter().filter(|(name, _)| ![SETUP, CLIENT_SETUP].contains(name));
        actions.map(|(name, completions)| (*name, completions.as_slice()))
    }

    fn is_anything_ok(&self) -> bool {
        self.actions().any(|(_, completions)| completions.iter().any(Completion::is_ok))
    }

    fn frequent_actions(&self) -> impl Iterator<Item = (&str, &[Completion<'r>])> {
        self.actions().filter(|(_, completions)| completions.len() >= MIN_OPERATIONS)
    }

    /// Reports the first setup operation that did not succeed. A client that had no time to log in does so later.
    fn find_failed_setup(&self) -> Option<String> {
        let start_time = self.case.main_phase().start;
        self.case.setup.iter().find_map(|op| {
            let number = PlannedAction::from_op(op)?.number;
            let mut completions = self.completions.get(op.f.as_str()).into_iter().flatten();
            let is_complete = |setup: &Completion<'_>| setup.is_ok() && setup.record.missing_capture.is_none();
            match completions.find(|completion| completion.record.number == number) {
                Some(completion) if is_complete(completion) && completion.event.time <= start_time => None,
                Some(completion)
                    if !is_complete(completion)
                        && (completion.event.time <= start_time || completion.is_undisturbed) =>
                {
                    Some(format!("`[{}]` failed: {}. {}", op.f, completion.describe(), completion.advice()))
                }
                _ if op.f == SETUP => Some(format!(
                    "`[setup]` did not finish within {}. Set a longer `startup_timeout`",
                    humantime::format_duration(start_time)
                )),
                _ => None,
            }
        })
    }
}

/// Adds the latest actions that were in progress on the crashed node to the explanation in `result`.
pub(super) fn add_open_actions(result: &mut CheckerResult, crash: &NodeFailure, operations: &[Operation<'_>]) {
    let Verdict::Invalid(evidence) = &mut result.verdict else { return };
    let mut operations = Vec::from_iter(operations);
    operations.retain(|operation| {
        operation.invocation().node == Some(crash.node.as_str())
            && operation.invocation().time < crash.at
            && operation.completion().is_none_or(|completion| completion.time >= crash.at)
    });
    let latest_operations = operations.iter().skip(operations.len().saturating_sub(MAX_OPEN_ACTIONS));
    let steps = latest_operations.filter_map(|operation| {
        let record = ActionRecord::from_event(operation.completion().unwrap_or(operation.invocation()))?;
        let request = sanitize(&record.display_request(), MAX_DESCRIPTION_CHARS);
        Some(format!("Action #{} was in progress. {}: {request}", operation.index(), operation.f()))
    });
    if let Some(first_evidence) = evidence.first_mut() {
        first_evidence.steps.extend(steps);
    }
}

/// Returns the completion that an action would have had without its retries, if that is a server error.
fn retried_attempt<'r>(completion: &Completion<'r>) -> Option<Completion<'r>> {
    let (status, response) = completion.record.retried_error.clone()?;
    let record =
        ActionRecord { status: Some(status), response: Some(response), listed: false, ..completion.record.clone() };
    Some(Completion { record, ..*completion })
}

/// Returns whether there are several responses, and the config expects none of them.
fn is_always_rejected(completions: &[Completion<'_>]) -> bool {
    let responses: Vec<&Completion<'_>> = completions.iter().filter(|completion| completion.is_response()).collect();
    responses.len() >= MIN_OPERATIONS && responses.iter().all(|completion| completion.record.unexpected)
}

fn describe_missing_capture(name: &str, completions: &[Completion<'_>]) -> Option<String> {
    completions.iter().find_map(|example| {
        let value_name = example.record.missing_capture.as_ref()?;
        let is_never_captured =
            completions.iter().all(|completion| !completion.record.captured.contains_key(value_name));
        is_never_captured.then(|| {
            format!(
                "no response to the action `{name}` contained `{value_name}`: {}. Check `capture.{value_name}`",
                example.describe()
            )
        })
    })
}

/// Describes an action that never succeeded, with its first response as the example.
fn describe_failures(name: &str, completions: &[Completion<'_>], case: &Case) -> Option<String> {
    let example = completions.iter().find(|completion| completion.is_response()).or(completions.first())?;
    let status = example.record.status.filter(|status| matches!(status, 400..=403 | 406..500));
    let alternative = status.map(|status| format!(". If the action must always get this status, set `ok = {status}`"));
    let is_unanswered = example.record.status.is_none() && example.event.kind == Kind::Info;
    let alternative =
        alternative.or_else(|| Some(format!(". {}", case.deployment.latency_advice(case).filter(|_| is_unanswered)?)));
    Some(format!(
        "the action `{name}` never succeeded: {}. {}{}",
        example.describe(),
        example.advice(),
        alternative.unwrap_or_default()
    ))
}
