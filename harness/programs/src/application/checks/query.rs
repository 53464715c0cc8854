//! Sends the request or runs the command of a check.

use std::sync::Arc;
use std::time::Duration;

use netsplit_checker::History;
use netsplit_checker::formats::{self, Format};
use netsplit_core::config::application::checks::Query;
use netsplit_core::config::application::command::UserCommand;
use netsplit_core::config::application::request::RequestKeys;
use netsplit_core::simulate::checks::CheckContext;
use netsplit_core::simulate::exec::{self, ExecError, ExecOutput, ExecRequest};
use serde_json::Value as Json;

use super::rows::{Content, table_to_rows, to_rows};
use super::{ErrorKind, EvaluationError};
use crate::application::actions::{adopt_setup_login, exported_names};
use crate::requests::template::TemplateParser;
use crate::requests::values::{excerpt_with_ellipsis, to_plain_text};
use crate::requests::{
    KeyError, RequestTemplate, Response, SendError, ServiceClient, ServiceDirectory, Values, reject_unused_keys,
};

/// The name of the placeholder for the current key of `for_each`.
const KEY_PLACEHOLDER: &str = "key";

/// The environment variable that holds the path of the history file.
const HISTORY_VARIABLE: &str = "NETSPLIT_HISTORY";

/// The environment variable that holds the current key of `for_each`.
const KEY_VARIABLE: &str = "NETSPLIT_KEY";

/// The exit statuses with which a shell reports that a program is not executable or does not exist.
const SHELL_ERROR_STATUSES: [i32; 2] = [126, 127];

/// Lowercase phrases with which PostgreSQL, MySQL and Redis reject a query that can never succeed. A missing table is
/// not listed, because an application may create its tables on first use.
const PERMANENT_ERROR_PHRASES: &[&str] = &[
    "syntax error",
    "sql syntax",
    "column",
    "operator does not exist",
    "unknown command",
    "wrong number of arguments",
];

/// A query whose target is resolved.
pub(super) struct Source {
    action: SourceAction,
    selector: Option<String>,
    /// The replicas that can respond. `None` is the machine for commands without a service.
    pub(super) nodes: Vec<Option<Arc<str>>>,
    /// Whether the result can depend on the current key.
    pub(super) uses_key: bool,
}

enum SourceAction {
    Request(Box<RequestTemplate>),
    Command(UserCommand),
}

/// The response to a query, before its status is interpreted.
pub(super) struct Reply {
    /// The query as it was sent.
    pub(super) query: String,
    pub(super) node: Option<Arc<str>>,
    pub(super) status: Status,
    content: Content,
}

/// The status of a reply.
pub(super) enum Status {
    /// A database executed the query.
    Executed,
    Http(u16),
    Exit(ExecOutput),
}

/// The connections and the settings that the queries of one check share.
pub(super) struct Session<'c> {
    pub(super) context: &'c CheckContext,
    pub(super) client: ServiceClient,
    pub(super) timeout: Duration,
}

impl Source {
    /// Resolves a request or a command. All text is literal, unless the check has keys or `[setup]` provides values.
    pub(super) fn new(
        keys: &RequestKeys,
        (command, selector): (Option<&UserCommand>, Option<&str>),
        has_keys: bool,
        directory: &Arc<ServiceDirectory>,
    ) -> Result<Source, KeyError> {
        if let Some(selector) = selector.filter(|selector| !selector.starts_with('/') && !selector.contains("{value}"))
        {
            let reason = format!(
                "invalid `value` `{selector}`; write a JSON pointer such as \"/*/id\", or text around {{value}}"
            );
            return Err(KeyError::new("value", reason));
        }
        let (selects_key, selector) =
            (selector.is_some_and(|text| text.contains("{key}")), selector.map(str::to_owned));
        if let Some(command) = command {
            if keys.has_request() {
                return Err(KeyError::new("run", "a check has either `run` or a request; keep only one"));
            }
            reject_unused_keys(keys, "run")?;
            let nodes = match &keys.service {
                Some(service) => directory
                    .find("service", service)
                    .map(|_| directory.nodes_of(service))?
                    .into_iter()
                    .map(Some)
                    .collect(),
                None => vec![None],
            };
            return Ok(Source { action: SourceAction::Command(command.clone()), selector, nodes, uses_key: true });
        }
        let setup = directory.cluster.application.setup.as_deref();
        let mut names: Vec<&str> = setup.into_iter().flat_map(exported_names).map(String::as_str).collect();
        names.extend(has_keys.then_some(KEY_PLACEHOLDER));
        let mut parser = if names.is_empty() { TemplateParser::literal() } else { TemplateParser::default() };
        let template = RequestTemplate::parse(keys, directory, &mut parser)?;
        if let Some((key, placeholder)) =
            parser.placeholders.iter().find(|(_, found)| !names.contains(&found.key.as_str()))
        {
            let reason = format!(
                "unknown placeholder `{{{}}}`; this check has only `{{{}}}`",
                placeholder.key,
                names.join("}`, `{")
            );
            return Err(KeyError::new(key, reason));
        }
        let nodes = template.nodes().iter().cloned().map(Some).collect();
        let uses_key = selects_key || parser.placeholders.iter().any(|(_, found)| found.key == KEY_PLACEHOLDER);
        Ok(Source { action: SourceAction::Request(Box::new(template)), selector, nodes, uses_key })
    }

    /// Resolves the query of `same_as` or `for_each`.
    pub(super) fn from_query(
        query: &Query,
        has_keys: bool,
        directory: &Arc<ServiceDirectory>,
    ) -> Result<Source, KeyError> {
        Source::new(&query.request(), (query.run.as_ref(), query.value.as_deref()), has_keys, directory)
    }

    /// Sends the query to `node`.
    pub(super) async fn send(
        &self,
        session: &mut Session<'_>,
        node: Option<&Arc<str>>,
        key: Option<&Json>,
    ) -> Result<Reply, EvaluationError> {
        let (template, node) = match (&self.action, node) {
            (SourceAction::Command(command), _) => return run_command(command, session, node, key).await,
            (SourceAction::Request(template), node) => (template, node.expect("a request is always sent to a node")),
        };
        let mut values: Values = adopt_setup_login(&mut session.client);
        values.extend(key.map(|key| (KEY_PLACEHOLDER.to_owned(), key.clone())));
        let request = template.render(&values).map_err(|error| EvaluationError {
            kind: ErrorKind::Undecided,
            query: String::new(),
            message: error.to_string(),
        })?;
        let query = request.summary();
        let (status, content) = match session.client.send(&request, node, session.timeout).await {
            Ok(Response::Http(response)) => (Status::Http(response.status), Content::Text(response.body)),
            Ok(Response::Sql(table)) => (Status::Executed, Content::Structured(table_to_rows(table))),
            Ok(Response::Redis(reply)) => (Status::Executed, Content::Structured(reply)),
            Err(error) => return Err(convert_send_error(error, query)),
        };
        Ok(Reply { query, node: Some(node.clone()), status, content })
    }

    /// Returns the rows of a reply, or an error if its status is not a success. A 404 response for a key has no rows.
    pub(super) fn rows_if_successful(&self, reply: &Reply, key: Option<&Json>) -> Result<Vec<Json>, EvaluationError> {
        match &reply.status {
            Status::Executed | Status::Http(200..=299) | Status::Exit(ExecOutput { status: 0, .. }) => {
                self.rows(reply, key)
            }
            Status::Http(404 | 410) if key.is_some() => Ok(Vec::new()),
            Status::Http(408 | 429 | 500..) | Status::Exit(_) => Err(reply.status_error(ErrorKind::Unavailable)),
            Status::Http(_) => Err(reply.status_error(ErrorKind::Rejected)),
        }
    }

    /// Returns the rows of a reply, regardless of its status.
    pub(super) fn rows(&self, reply: &Reply, key: Option<&Json>) -> Result<Vec<Json>, EvaluationError> {
        if matches!(reply.status, Status::Exit(ExecOutput { is_truncated: true, .. })) {
            return Err(reply.error(ErrorKind::Undecided, "the command printed more than 1 MiB".to_owned()));
        }
        let key = key.map_or_else(|| "{key}".to_owned(), to_plain_text);
        to_rows(&reply.content, self.selector.as_deref(), &key)
            .map_err(|message| reply.error(ErrorKind::Undecided, message))
    }

    /// Returns an error if the selector found nothing in rows that exist, which suggests a misspelled field.
    pub(super) fn require_selected_values(&self, reply: &Reply, rows: &[Json]) -> Result<(), EvaluationError> {
        match &self.selector {
            Some(selector) if !rows.is_empty() && rows.iter().all(Json::is_null) => {
                let message = format!("`value` {selector} selects nothing in {}", reply.excerpt());
                Err(reply.error(ErrorKind::Undecided, message))
            }
            _ => Ok(()),
        }
    }
}

impl Reply {
    /// Returns the beginning of the response.
    pub(super) fn excerpt(&self) -> String {
        match &self.content {
            Content::Text(text) => excerpt_with_ellipsis(text),
            Content::Structured(json) => excerpt_with_ellipsis(&to_plain_text(json)),
        }
    }

    pub(super) fn error(&self, kind: ErrorKind, message: String) -> EvaluationError {
        EvaluationError { kind, query: self.query.clone(), message }
    }

    /// Returns an error that quotes the status and the output.
    pub(super) fn status_error(&self, kind: ErrorKind) -> EvaluationError {
        let message = match &self.status {
            Status::Executed => self.excerpt(),
            Status::Http(status) => format!("status {status} {}", self.excerpt()),
            Status::Exit(output) => output.summary(),
        };
        self.error(kind, message)
    }
}

async fn run_command(
    command: &UserCommand,
    session: &Session<'_>,
    node: Option<&Arc<str>>,
    key: Option<&Json>,
) -> Result<Reply, EvaluationError> {
    let (history, mut history_file) =
        (session.context.with_history(|events| History { events: events.to_vec() }), Vec::new());
    formats::write(Format::Jsonl, &history, &mut history_file).expect("writing to memory does not fail");
    let mut request = ExecRequest::new(command.argv(), session.timeout).on_node(node.map(|node| &**node)).input_file(
        HISTORY_VARIABLE,
        "history.jsonl",
        history_file,
    );
    if let Some(key) = key {
        request = request.env(KEY_VARIABLE, to_plain_text(key));
    }
    let query = command.to_string();
    match exec::run(request).await {
        Ok(output) if SHELL_ERROR_STATUSES.contains(&output.status) => {
            Err(EvaluationError { kind: ErrorKind::Misconfigured, query, message: output.summary() })
        }
        Ok(output) => {
            let content = Content::Text(output.stdout.clone());
            Ok(Reply { query, node: node.cloned(), status: Status::Exit(output), content })
        }
        Err(error) => {
            let is_permanent = matches!(error, ExecError::NotStarted { .. } | ExecError::Unsupported);
            let kind = if is_permanent { ErrorKind::Misconfigured } else { ErrorKind::Unavailable };
            Err(EvaluationError { kind, query, message: error.to_string() })
        }
    }
}

fn convert_send_error(SendError { error, is_rejection }: SendError, query: String) -> EvaluationError {
    use netsplit_runtime::net::call::CallError::{Lost, NotSent, Refused};
    let (NotSent(message) | Refused(message) | Lost(message)) = error;
    let lowercase_message = message.to_ascii_lowercase();
    let kind = match is_rejection {
        true if PERMANENT_ERROR_PHRASES.iter().any(|phrase| lowercase_message.contains(phrase)) => {
            ErrorKind::Misconfigured
        }
        true => ErrorKind::Rejected,
        false => ErrorKind::Unavailable,
    };
    EvaluationError { kind, query, message }
}
