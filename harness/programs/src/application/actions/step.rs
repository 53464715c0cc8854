//! Validates one step of an action, and parses its templates.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::capture::Capture;
use super::login::{LoginRole, find_login_pages};
use super::outcome::OutcomeRules;
use crate::config_types::{Action, RequestKeys, split_url};
use crate::requests::{KeyError, RenderError, RequestTemplate, ServiceDirectory, Task, TemplateParser, Values};

const MAX_RETRIES: u32 = 20;
const MAX_TIMEOUT: Duration = Duration::from_mins(10);

/// One request or command of an action.
pub(super) struct Step {
    pub(super) task: Task,
    pub(super) captures: BTreeMap<String, Capture>,
    pub(super) rules: OutcomeRules,
    pub(super) is_part_of_login: bool,
    pub(super) retries: Option<u32>,
    pub(super) timeout: Option<Duration>,
}

impl Step {
    /// Parses `step`, which takes its default service, headers, retries and timeout from `action`.
    pub(super) fn parse(
        step: &Action,
        action: &Action,
        role: LoginRole,
        directory: &Arc<ServiceDirectory>,
        parser: &mut TemplateParser,
    ) -> Result<Step, KeyError> {
        let keys = inherit_keys(step, action);
        if step.run.is_some() && keys.has_request() {
            return Err(KeyError::new("run", "a step is a request or a command; use `steps` to perform both"));
        }
        let task = Task::parse(step.run.as_ref(), &keys, directory, parser)?;
        let (retries, timeout) =
            (step.retries.or(action.retries), step.timeout.or(action.timeout).map(|period| period.0));
        if retries.is_some_and(|retries| retries > MAX_RETRIES) {
            return Err(KeyError::new("retries", format!("`retries` must be from 0 to {MAX_RETRIES}")));
        }
        if timeout.is_some_and(|timeout| !(Duration::from_millis(1)..=MAX_TIMEOUT).contains(&timeout)) {
            return Err(KeyError::new("timeout", "`timeout` must be from 1ms to 10m"));
        }
        let is_http = keys.urls().next().is_some();
        let mut captures = BTreeMap::new();
        for (name, location) in &step.capture {
            let capture = Capture::parse(location, is_http);
            let capture = capture.map_err(|reason| KeyError::new("capture", format!("`capture.{name}` {reason}")))?;
            captures.insert(name.clone(), capture);
        }
        let login_pages = (!role.may_end_at_login_page).then(|| find_login_pages(&directory.cluster.application));
        let rules = OutcomeRules::parse(step, is_http, login_pages)?;
        Ok(Step { task, captures, rules, is_part_of_login: role.is_part_of_login, retries, timeout })
    }

    pub(super) fn is_read_only(&self) -> bool {
        self.task.request().is_some_and(RequestTemplate::is_read_only)
    }

    /// Returns a short description of the step with the given values.
    pub(super) fn summary(&self, values: &Values) -> Result<String, RenderError> {
        match &self.task {
            Task::Request(request) => Ok(request.render(values)?.summary()),
            Task::Command(command) => command.summary(values),
        }
    }
}

/// Returns the request keys of `step`, with the defaults of `action` that apply to it.
fn inherit_keys(step: &Action, action: &Action) -> RequestKeys {
    let mut keys = step.request();
    let url_has_host = keys.urls().next().map(|(_, url)| split_url(url).0.is_some());
    if url_has_host != Some(true) {
        keys.service = keys.service.or_else(|| action.service.clone());
    }
    if url_has_host.is_some() {
        for (name, value) in action.headers.iter().flatten() {
            let headers = keys.headers.get_or_insert_default();
            if !headers.keys().any(|own_name| own_name.eq_ignore_ascii_case(name)) {
                headers.insert(name.clone(), value.clone());
            }
        }
    }
    // A status that the step lists is its result, so the client must not follow it.
    let mut listed_statuses = [&step.ok, &step.refused, &step.unknown].into_iter().flat_map(|list| &list.statuses);
    if url_has_host.is_some() && listed_statuses.any(|status| (300..400).contains(status)) {
        keys.follow_redirects.get_or_insert(false);
    }
    keys
}
