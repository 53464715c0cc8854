//! Validates one step of an action, and parses its templates.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use netsplit_core::config::application::actions::Action;
use netsplit_core::config::application::command::UserCommand;
use netsplit_core::config::application::request::{RequestKeys, split_url};
use netsplit_core::simulate::exec::ExecRequest;

use super::capture::Capture;
use super::outcome::OutcomeRules;
use crate::requests::template::{RenderError, Template, TemplateParser};
use crate::requests::{KeyError, RequestTemplate, ServiceDirectory, Values, escape, reject_unused_keys, summarize};
use crate::untrusted::shell_quote;

const MAX_RETRIES: u32 = 20;
const MAX_TIMEOUT: Duration = Duration::from_mins(10);

/// The programs whose argument after `-c` is a shell script.
const SHELLS: [&str; 4] = ["sh", "bash", "dash", "ash"];

/// One request or command of an action.
pub(super) struct Step {
    pub(super) task: Task,
    pub(super) captures: BTreeMap<String, Capture>,
    pub(super) rules: OutcomeRules,
    pub(super) retries: Option<u32>,
    pub(super) timeout: Option<Duration>,
}

/// The work that a step does.
pub(super) enum Task {
    Request(RequestTemplate),
    Command(CommandTemplate),
}

/// A command with placeholders.
pub(super) struct CommandTemplate {
    arguments: Vec<Template>,
    /// The position of the argument that is a shell script, if any.
    script_index: Option<usize>,
    /// The replicas on which the command can run, or `None` if it runs on a machine of its own.
    pub(super) nodes: Option<Vec<Arc<str>>>,
}

impl Step {
    /// Parses `step`, which takes its default service, headers, retries and timeout from `action`.
    pub(super) fn parse(
        step: &Action,
        action: &Action,
        directory: &Arc<ServiceDirectory>,
        parser: &mut TemplateParser,
    ) -> Result<Step, KeyError> {
        let keys = inherit_keys(step, action);
        let task = match &step.run {
            Some(_) if keys.has_request() => {
                return Err(KeyError::new("run", "a step is a request or a command; use `steps` to perform both"));
            }
            Some(command) => Task::Command(CommandTemplate::parse(command, &keys, directory, parser)?),
            None => Task::Request(RequestTemplate::parse(&keys, directory, parser)?),
        };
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
        Ok(Step { task, captures, rules: OutcomeRules::parse(step, is_http)?, retries, timeout })
    }

    /// Returns the replicas that can perform the step. The list is empty for a command on a machine of its own.
    pub(super) fn nodes(&self) -> &[Arc<str>] {
        match &self.task {
            Task::Request(request) => request.nodes(),
            Task::Command(command) => command.nodes.as_deref().unwrap_or_default(),
        }
    }

    pub(super) fn is_read_only(&self) -> bool {
        matches!(&self.task, Task::Request(request) if request.is_read_only())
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

impl CommandTemplate {
    fn parse(
        command: &UserCommand,
        keys: &RequestKeys,
        directory: &ServiceDirectory,
        parser: &mut TemplateParser,
    ) -> Result<CommandTemplate, KeyError> {
        reject_unused_keys(keys, "run")?;
        if directory.cluster.real_time {
            return Err(KeyError::new("run", "`run` is not supported in real-time mode; use a request instead"));
        }
        let words = command.argv();
        let arguments: Vec<Template> = words.iter().map(|word| parser.parse("run", word)).collect();
        if arguments.first().is_none_or(|program| program.placeholders().next().is_some()) {
            return Err(KeyError::new(
                "run",
                "the program's name cannot contain a placeholder; use one action per program",
            ));
        }
        let is_shell = words[0].rsplit('/').next().is_some_and(|name| SHELLS.contains(&name));
        let is_script_flag = |word: &String| word.starts_with('-') && !word.starts_with("--") && word.contains('c');
        let script_index = words.iter().position(is_script_flag).filter(|_| is_shell).map(|index| index + 1);
        let find_nodes = |host: &str| directory.find("service", host).map(|_| directory.nodes_of(host));
        Ok(CommandTemplate { arguments, script_index, nodes: keys.service.as_deref().map(find_nodes).transpose()? })
    }

    /// Fills in the placeholders.
    pub(super) fn render(&self, values: &Values, timeout: Duration) -> Result<ExecRequest, RenderError> {
        for placeholder in self.arguments.iter().flat_map(Template::placeholders) {
            if placeholder.value(values)?.as_str().is_some_and(|text| text.contains('\0')) {
                return Err(placeholder.unusable("contains a NUL character, which a command cannot contain"));
            }
        }
        let (mut argv, mut environment) = (Vec::new(), Vec::new());
        for (index, argument) in self.arguments.iter().enumerate() {
            argv.push(if self.script_index == Some(index) {
                escape::shell(argument, values, &mut environment)?
            } else {
                argument.render(values, str::to_owned)?
            });
        }
        let request = ExecRequest::new(argv, timeout);
        Ok(environment.into_iter().fold(request, |request, (name, value)| request.env(name, value)))
    }

    fn summary(&self, values: &Values) -> Result<String, RenderError> {
        if let Some(script) = self.script_index.and_then(|index| self.arguments.get(index)) {
            return Ok(summarize(&script.render(values, shell_quote)?));
        }
        let words = self.arguments.iter().map(|word| Ok(shell_quote(&word.render(values, str::to_owned)?)));
        Ok(summarize(&words.collect::<Result<Vec<_>, _>>()?.join(" ")))
    }
}
