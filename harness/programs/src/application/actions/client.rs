//! Performs the operations of the `actions` workload.
//!
//! An action is `ok` if every step was acknowledged, and `fail` if no attempt of any step can have had an effect.
//! Otherwise it is `info`.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use netsplit_checker::Value;
use netsplit_core::deployment::ClientRun;
use netsplit_runtime::net::call::CallError::{self, Lost, NotSent, Refused};
use netsplit_runtime::net::{Net, message_log};
use netsplit_workloads::{Client, Invocation, Op};
use serde_json::Value as Json;
use tokio::time::sleep;

use self::Purpose::{Action, Link, Renewal, RepeatedSetup, Setup};
use super::definition::Definition;
use super::outcome::{Attempt, Effect, Handling};
use super::random_values::select;
use super::run_state::{RunState, SETUP_CLIENT, Session};
use super::step::Step;
use crate::config_types::{ActionRecord, CLIENT_SETUP, MAX_RETRY_DELAY, PlannedAction, ProgramCluster, SETUP};
use crate::diagnosis::records::checks::{Assumption, Subject, record_guess};
use crate::exec;
use crate::requests::{RenderError, Sender, ServiceClient, Task, Values, excerpt, to_plain_text};

/// The delay before the first retry. It doubles with each further retry.
const FIRST_RETRY_DELAY: Duration = Duration::from_millis(100);

/// The default number of retries for a setup request that may have been received, while the services warm up.
const SETUP_RETRIES: u32 = 4;

/// The interval at which a setup operation checks whether it can start.
const SETUP_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Creates a client for one script of a run.
pub(crate) fn create_client(cluster: &ProgramCluster, run: &ClientRun<'_>, net: Net) -> Box<dyn Client> {
    Box::new(ActionClient::new(RunState::current(cluster, run), net))
}

pub(super) struct ActionClient {
    state: Rc<RunState>,
    requests: ServiceClient,
    /// The record of the current operation, or of the last one.
    pub(super) record: ActionRecord,
    /// The last attempt of the last step that was performed.
    pub(super) last_attempt: Option<Attempt>,
    /// The node that received the last attempt.
    last_node: Option<Arc<str>>,
    /// Whether the last attempt suggests that the client is not logged in.
    shows_logout: bool,
    /// The numbers of the setup operations that this client has performed. They have their own retries.
    attempted_setups: BTreeSet<u32>,
}

/// The reason for which the steps of an action are performed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    Action,
    /// A request of `[links]`, whose client examines the response further.
    Link,
    Setup,
    /// A client setup that runs again, because it failed or because the login was lost.
    RepeatedSetup,
    /// The steps of `[setup]` that log in. Its other steps would create their data again.
    Renewal,
}

/// An action in progress.
struct Execution<'a> {
    action: &'a Definition,
    op: &'a PlannedAction,
    purpose: Purpose,
    /// The node that the plan chose for the operation.
    node: &'a Arc<str>,
    values: Values,
    /// Whether an attempt of any step may have had an effect.
    may_have_effect: bool,
}

impl Client for ActionClient {
    fn prepare_setup<'a>(&'a mut self, op: &'a Op) -> LocalBoxFuture<'a, bool> {
        self.prepare(op)
    }

    fn prepare<'a>(&'a mut self, op: &'a Op) -> LocalBoxFuture<'a, bool> {
        Box::pin(async move {
            let state = &self.state;
            let Some((action, planned)) = state.definitions.find(op) else {
                return false;
            };
            // The operations of `[setup]` run one at a time, and before all other operations.
            let has_turn = || {
                let next_setup = state.pending_setups.borrow().first().copied();
                next_setup.is_none_or(|number| op.f == SETUP && number >= planned.number)
            };
            while !has_turn() && !state.has_setup_failed.get() && message_log::now() < state.start_time {
                sleep(SETUP_POLL_INTERVAL).await;
            }
            let is_repeated =
                [SETUP, CLIENT_SETUP].contains(&op.f.as_str()) && !self.attempted_setups.insert(planned.number);
            has_turn() && !is_repeated && state.values_for(action, &planned).is_some()
        })
    }

    fn can_send(&self, node: &str, op: &Op) -> bool {
        let state = &self.state;
        state.definitions.find(op).is_some_and(|(action, planned)| {
            action.nodes().is_none_or(|nodes| nodes.iter().any(|replica| **replica == *node))
                && state.pending_setups.borrow().is_empty()
                && state.values_for(action, &planned).is_some()
        })
    }

    fn invocation_value(&mut self, op: &Op) -> Value {
        let state = self.state.clone();
        if let Some((action, planned)) = state.definitions.find(op) {
            self.start_record(action, &planned);
        }
        self.record.to_value()
    }

    fn failure_value(&self, _: &Op) -> Value {
        self.record.to_value()
    }

    fn ended_at(&self) -> Option<Arc<str>> {
        self.last_node.clone()
    }

    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        Box::pin(async move {
            let state = self.state.clone();
            let definition = state.definitions.find(op);
            let (action, planned) =
                definition.ok_or_else(|| NotSent(format!("the config has no action `{}`", op.f)))?;
            let session = state.session(planned.client);

            self.last_node = None;
            let login_result = if op.f == SETUP { Ok(()) } else { self.log_in(&session, node).await };
            if op.f == CLIENT_SETUP {
                login_result?;
            } else {
                self.start_record(action, &planned);
                login_result.map_err(|error| NotSent(format!("`[client_setup]` failed: {error}")))?;
                let purpose = if op.f == SETUP { Setup } else { Action };
                let result = self.perform_with_login(action, &planned, purpose, node).await;
                match purpose {
                    Setup if result.is_ok() => drop(state.pending_setups.borrow_mut().remove(&planned.number)),
                    Setup => state.has_setup_failed.set(true),
                    _ => {}
                }
                state.export(action, &planned, result?);
            }
            Ok(self.record.to_value())
        })
    }
}

impl ActionClient {
    pub(super) fn new(state: Rc<RunState>, net: Net) -> ActionClient {
        ActionClient {
            requests: ServiceClient::new(net, Sender::Action),
            state,
            record: ActionRecord::default(),
            last_attempt: None,
            last_node: None,
            shows_logout: false,
            attempted_setups: BTreeSet::new(),
        }
    }

    /// Returns all values that an operation starts with, or `None` if a value has not been captured yet.
    fn initial_values(&self, action: &Definition, op: &PlannedAction) -> Option<Values> {
        let mut values = self.state.session(op.client).values.borrow().clone();
        values.extend(self.state.values_for(action, op)?);
        Some(values)
    }

    fn start_record(&mut self, action: &Definition, op: &PlannedAction) {
        let mut values = self.initial_values(action, op).unwrap_or_default();
        let own_values = self.state.values_for(action, op).unwrap_or_default();
        let id = render_id(action, &values);
        // The client may log in only after the invocation, so the summary needs substitutes for the values of the login.
        for name in self.state.definitions.actions.get(CLIENT_SETUP).into_iter().flat_map(|setup| &setup.exports) {
            values.entry(name.clone()).or_insert_with(|| name.as_str().into());
        }
        self.record = ActionRecord {
            number: op.number,
            request: action.steps[0].summary(&values).unwrap_or_default(),
            id,
            values: own_values.into_iter().map(|(name, value)| (name, shorten(&value))).collect(),
            ..ActionRecord::default()
        };
    }

    /// Logs in if that is necessary, and performs a request of `[links]`.
    pub(super) async fn perform_link_request(
        &mut self,
        request: &Definition,
        op: &PlannedAction,
        node: &Arc<str>,
    ) -> Result<Values, CallError> {
        let login_result = self.log_in(&self.state.session(op.client), node).await;
        self.last_node = None;
        self.last_attempt = None;
        login_result.map_err(|error| NotSent(format!("the setup failed: {} -> {error}", self.record.request)))?;

        if self.initial_values(request, op).is_none() {
            let names = request.imports.iter().map(String::as_str).collect::<Vec<_>>().join("` and `");
            return Err(NotSent(format!("`[setup]` did not capture `{names}`; correct its `capture`")));
        }
        self.start_record(request, op);
        self.perform_with_login(request, op, Link, node).await
    }

    /// Performs an action, and ends the logins that it used if the application rejects them.
    async fn perform_with_login(
        &mut self,
        action: &Definition,
        op: &PlannedAction,
        purpose: Purpose,
        node: &Arc<str>,
    ) -> Result<Values, CallError> {
        let sessions = [op.client, SETUP_CLIENT].map(|client| self.state.session(client));
        let generations = sessions.each_ref().map(|session| session.generation.get());
        let result = self.perform(action, op, purpose, node).await;
        if purpose == Setup || !self.shows_logout {
            return result;
        }

        sessions[0].expire(generations[0]);
        // The action may have used a token from `[setup]`.
        if !action.imports.is_empty() {
            sessions[1].expire(generations[1]);
        }
        result
    }

    /// Performs the client's setup, unless the client is logged in.
    pub(super) async fn log_in(&mut self, session: &Session, node: &Arc<str>) -> Result<(), CallError> {
        self.complete_setup(node).await?;
        let state = self.state.clone();
        let Some((action, op)) = state.definitions.actions.get(CLIENT_SETUP).zip(session.setup.as_ref()) else {
            return Ok(());
        };
        let _guard = session.setup_lock.lock().await;
        if !session.is_logged_in.get() {
            let purpose = begin_setup(session);
            self.start_record(action, op);
            let result = self.perform(action, op, purpose, node).await;
            // A 403 response may have had another cause, and some setups cannot be repeated. The old login may still work.
            if result.is_err() && self.record.refused && session.generation.get() > 0 {
                session.complete_login();
                return Ok(());
            }
            let mut values = result?;
            if let Some(name) = &self.record.missing_capture {
                return Err(Lost(format!("the response does not contain `{name}`")));
            }
            values.retain(|name, _| action.exports.contains(name));
            session.values.replace(values);
            session.complete_login();
        }
        Ok(())
    }

    /// Performs the repetitions of `[setup]` that are not in the plan, and renews its login if that has ended.
    async fn complete_setup(&mut self, node: &Arc<str>) -> Result<(), CallError> {
        let state = self.state.clone();
        let session = state.session(SETUP_CLIENT);
        let next_unplanned = || state.unplanned_setups.borrow().front().cloned();
        let has_work = !session.is_logged_in.get() || next_unplanned().is_some();
        let Some(action) = state.definitions.actions.get(SETUP).filter(|_| has_work) else { return Ok(()) };
        let _guard = session.setup_lock.lock().await;
        while let Some(op) = next_unplanned() {
            let purpose = begin_setup(&session);
            self.start_record(action, &op);
            state.export(action, &op, self.perform(action, &op, purpose, node).await?);
            state.unplanned_setups.borrow_mut().pop_front();
        }
        if !session.is_logged_in.get() {
            if state.has_setup_login() && !state.guessed_login_paths.is_empty() {
                record_guess(&Subject::Action(SETUP.to_owned()), Assumption::LogsIn(state.guessed_login_paths.clone()));
            }
            for op in &state.setups {
                self.start_record(action, op);
                // After a failure, the next rejected request starts another attempt.
                let Ok(values) = self.perform(action, op, Renewal, node).await else { break };
                state.export(action, op, values);
            }
            session.complete_login();
        }
        Ok(())
    }

    /// Performs the steps of an action in order, and returns its values including the captured values.
    async fn perform(
        &mut self,
        action: &Definition,
        op: &PlannedAction,
        purpose: Purpose,
        node: &Arc<str>,
    ) -> Result<Values, CallError> {
        let values = self.initial_values(action, op);
        let mut values = values.ok_or_else(|| NotSent("a value has not been captured yet".into()))?;
        if purpose == Renewal {
            values.extend(self.state.exports_of(op));
        }
        self.requests.cookies = Some(self.state.session(op.client).cookies.clone());
        self.shows_logout = false;
        self.state.note_deletion(action, op, &values);
        let mut execution = Execution { action, op, purpose, node, values, may_have_effect: false };
        let mut has_same_account = purpose == RepeatedSetup;
        let mut has_logged_in = false;
        for (index, step) in
            action.steps.iter().enumerate().filter(|(_, step)| purpose != Renewal || step.is_part_of_login)
        {
            // An object that the client created after its first login still exists, and must not be replaced.
            let has_captures =
                !step.captures.is_empty() && step.captures.iter().all(|(name, _)| execution.values.contains_key(name));
            if has_same_account && has_logged_in && has_captures && !step.is_part_of_login {
                continue;
            }
            if let Some(name) =
                self.record.missing_capture.as_ref().filter(|_| step.summary(&execution.values).is_err())
            {
                // The application has responded, but it has nothing to offer, such as an empty list of products.
                let reason = format!("the response does not contain `{name}`");
                (self.record.refused, self.record.unexpected) = (true, true);
                return Err(if execution.may_have_effect { Lost(reason) } else { Refused(reason) });
            }
            let mut attempt = self.send_with_retries(step, &mut execution).await;
            if matches!(attempt.status, Some(404 | 410))
                && attempt.handling == Handling::UnexpectedRefusal
                && self.state.may_be_deleted(op, &execution.values)
            {
                attempt.handling = Handling::ExpectedRefusal;
            }
            has_logged_in |= step.is_part_of_login && !step.is_read_only();
            // A repeated signup succeeds only if the account was lost.
            has_same_account &= has_logged_in || step.is_part_of_login || attempt.handling != Handling::Acknowledged;
            let is_last = index + 1 == action.steps.len();
            // A setup continues if its data already exists.
            let is_tolerated = match (attempt.handling, purpose) {
                (Handling::ExpectedRefusal, Setup | RepeatedSetup) => true,
                (Handling::UnexpectedRefusal, Setup) => !is_last && self.record.attempts > 1,
                (Handling::UnexpectedRefusal, RepeatedSetup | Renewal) => !is_last,
                _ => false,
            };
            if attempt.handling != Handling::Acknowledged && !is_tolerated {
                let error = self.finish_with_error(&attempt, &execution);
                self.last_attempt = Some(attempt);
                return Err(error);
            }
            // A setup that has failed in this way shows later, when its data or its login is missing.
            if purpose == Action && step.rules.may_be_error_page(&attempt) {
                record_guess(&Subject::Action(action.name.clone()), Assumption::PageIsSuccess);
            }
            self.capture_values(step, &attempt, &mut execution);
            self.last_attempt = Some(attempt);
        }
        Ok(execution.values)
    }

    fn finish_with_error(&mut self, attempt: &Attempt, execution: &Execution<'_>) -> CallError {
        self.shows_logout = attempt.shows_logout;
        self.record.listed = attempt.is_listed;
        if !execution.may_have_effect {
            self.state.deletions.borrow_mut().remove(&execution.op.number);
        }
        self.record.refused = attempt.handling != Handling::Failed;
        self.record.unexpected = attempt.handling == Handling::UnexpectedRefusal;
        let reason = self.record.format_response().unwrap_or_else(|| attempt.description.clone());
        match attempt.effect {
            Effect::None if execution.may_have_effect => {
                Lost(format!("{reason} (an earlier request may have taken effect)"))
            }
            Effect::None if self.record.refused || attempt.reply.is_some() => Refused(reason),
            Effect::None => NotSent(reason),
            Effect::Applied | Effect::Unknown => Lost(reason),
        }
    }

    fn capture_values(&mut self, step: &Step, attempt: &Attempt, execution: &mut Execution<'_>) {
        // The multiplier is odd and large, so consecutive operations select unrelated elements of a list.
        let random_number = u64::from(execution.op.number).wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 32;
        for (name, capture) in &step.captures {
            let session = self.state.session(execution.op.client);
            let cookies = session.cookies.borrow();
            if let Some(value) =
                attempt.reply.as_ref().and_then(|reply| capture.extract(reply, &cookies, random_number))
            {
                self.record.captured.insert(name.clone(), shorten(&value));
                execution.values.insert(name.clone(), value);
            } else if execution.purpose != RepeatedSetup || !execution.values.contains_key(name) {
                self.record.missing_capture.get_or_insert_with(|| name.clone());
            }
        }
        self.record.id = render_id(execution.action, &execution.values);
    }

    /// Sends a step until the application handles it or no retries are left. Each retry goes to the next replica.
    async fn send_with_retries(&mut self, step: &Step, execution: &mut Execution<'_>) -> Attempt {
        let is_starting = |state: &RunState| {
            execution.purpose == Setup && message_log::now() + 2 * FIRST_RETRY_DELAY < state.start_time
        };
        let is_request = step.task.request().is_some();
        self.record.request = step.summary(&execution.values).unwrap_or_default();
        self.record.attempts = 0;
        loop {
            let attempt = self.send(step, execution).await;
            let is_unreachable = attempt.effect == Effect::None && attempt.handling == Handling::Failed;
            // A setup request waits for its service without using up its retries.
            if is_request && is_unreachable && attempt.reply.is_none() && is_starting(&self.state) {
                sleep(FIRST_RETRY_DELAY).await;
                continue;
            }
            execution.may_have_effect |= attempt.effect != Effect::None && !step.is_read_only();
            self.record.attempts += 1;
            self.record.status = attempt.status;
            let has_response = attempt.reply.is_some() || attempt.handling != Handling::Failed;
            self.record.response = Some(attempt.description.clone()).filter(|text| has_response && !text.is_empty());
            let default_retries = if is_request && is_starting(&self.state) { SETUP_RETRIES } else { 0 };
            let is_unavailable =
                attempt.handling == Handling::ExpectedRefusal && matches!(attempt.status, Some(502..=504));
            let is_retryable =
                attempt.handling == Handling::Failed || is_request && (is_unavailable || attempt.status == Some(429));
            if !is_retryable || self.record.attempts > step.retries.unwrap_or(default_retries) {
                return attempt;
            }
            // The statuses 502 to 504 invite a retry, but any other server error is a failure even if the retry works.
            if let Some(status @ (500 | 501 | 505..)) = attempt.status
                && !attempt.is_listed
                && is_request
            {
                self.record.retried_error.get_or_insert((status, attempt.description));
            }
            sleep(MAX_RETRY_DELAY.min(FIRST_RETRY_DELAY * (1 << (self.record.attempts - 1)))).await;
        }
    }

    async fn send(&mut self, step: &Step, execution: &Execution<'_>) -> Attempt {
        let (nodes, timeout) = (step.task.nodes(), step.timeout.unwrap_or(self.state.default_timeout));
        let planned_index = nodes.iter().position(|node| node == execution.node);
        let first_index = planned_index.map_or(u64::from(execution.op.number), |index| index as u64);
        let node = (!nodes.is_empty()).then(|| select(nodes, first_index + u64::from(self.record.attempts)));
        self.last_node = node.cloned().or(self.last_node.take());
        let attempt = async {
            Ok::<_, RenderError>(match (&step.task, node) {
                (Task::Request(template), Some(node)) => {
                    let request = template.render(&execution.values)?;
                    let result = self.requests.send(&request, node, timeout).await;
                    step.rules.classify_request(result, request.redis_words())
                }
                (Task::Command(template), node) if node.is_some() || template.nodes.is_none() => {
                    let command = template.render(&execution.values, timeout)?;
                    let result = exec::run(command.on_node(node.map(|node| &**node))).await;
                    step.rules.classify_command(result)
                }
                _ => Attempt::failed(Effect::None, "the service has no node in this run".into()),
            })
        };
        attempt.await.unwrap_or_else(|error| Attempt::failed(Effect::None, error.to_string()))
    }
}

fn render_id(action: &Definition, values: &Values) -> Option<String> {
    action.id.as_ref()?.render(values, str::to_owned).ok()
}

/// Notes that `session` attempts its setup, and returns the purpose of that attempt.
fn begin_setup(session: &Session) -> Purpose {
    if session.has_attempted_setup.replace(true) { RepeatedSetup } else { Setup }
}

/// Truncates a long value, such as a token, for the history.
fn shorten(value: &Json) -> Json {
    let text = to_plain_text(value);
    let short_text = excerpt(&text);
    if short_text.len() < text.trim_end().len() { short_text.into() } else { value.clone() }
}
