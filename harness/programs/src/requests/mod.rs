//! Sends the HTTP requests, SQL queries and Redis commands of tables, actions, setups and checks.
//!
//! [`RequestKeys`] is the request as a config file describes it. [`RequestTemplate`] has a resolved target and parsed
//! placeholders. [`PreparedRequest`] has all values filled in, and [`ServiceClient`] sends it.
//!
//! | Module | Purpose |
//! |---|---|
//! | `target` | Finds the service, the port and the credentials. |
//! | `template`, `escape` | Parse placeholders, and insert values safely. |
//! | `http_request`, `command` | Build an HTTP request or a command. |
//! | `client`, `redirects`, `cookies` | Send requests, follow redirects and store cookies. |
//! | `protocol` | Implements the wire protocols. |
//! | `conventions` | Lists the meaning of each status, and the differences between tables and actions. |
//! | `selector`, `exact`, `values` | Find and decode the values in a response. |
//! | `pages` | Finds the next page of a list. |
//! | `table_request`, `outcome` | Send the request of a table such as `[registers]`, and decide its outcome. |
//! | `requester`, [`route`] | Choose the nodes that receive such a request. |

mod client;
pub(crate) mod command;
pub(crate) mod conventions;
mod cookies;
mod escape;
mod exact;
mod http_request;
mod integer_range;
pub(crate) mod outcome;
pub(crate) mod pages;
pub(crate) mod protocol;
pub(crate) mod redirects;
mod requester;
pub(crate) mod route;
mod selector;
pub(crate) mod table_request;
mod target;
pub(crate) mod template;
#[cfg(test)]
mod tests;
mod values;

use std::sync::Arc;

pub(crate) use client::{Credentials, HttpResponse, Response, SendError, ServiceClient};
use command::CommandTemplate;
pub(crate) use conventions::{Sender, find_listed};
pub(crate) use cookies::CookieJar;
pub(crate) use exact::{Decimal, decode_bytes, parse_json};
use http_request::{HttpRequest, HttpTemplate};
pub(crate) use integer_range::IntegerRange;
pub(crate) use outcome::{
    AttemptResult, RequestPurpose, ResponseClass, ResponseInterpreter, WriteEffect, has_failure_flag,
    has_graphql_errors, is_affirmative, is_error_envelope, is_html_page, reports_deferral, reports_failure,
};
pub(crate) use pages::Page;
pub(crate) use redirects::{LoginPages, simplify_path};
pub(crate) use requester::{RequestArgs, Requester};
pub(crate) use route::{AttemptError, RedirectTarget, Routes};
pub(crate) use selector::{Pick, Selector};
pub(crate) use target::ServiceDirectory;
use target::Target;
use template::Template;
pub(crate) use template::{RenderError, TemplateParser, Values};
pub(crate) use values::{
    decode_counter, decode_list, decode_register, excerpt, excerpt_with_ellipsis, is_absent_value,
    missing_pointer_error, one_or_many, parse_embedded_json, to_history_value, to_plain_text,
    undecodable_response_error, unreadable_response_error, unwrap_scalar,
};

use crate::config_types::{DatabaseProtocol, Login, RequestKeys, UserCommand, split_url};
use crate::requests::protocol::sql::Dialect;

/// The Redis commands that change how a connection treats later commands.
const STATEFUL_REDIS_COMMANDS: [&str; 8] =
    ["MULTI", "WATCH", "SELECT", "HELLO", "MONITOR", "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE"];

/// An error in one key of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct KeyError {
    /// The config key, or an empty string if the error concerns the whole request.
    pub(crate) key: &'static str,
    /// A description of the problem and how to fix it.
    pub(crate) reason: String,
}

impl KeyError {
    pub(crate) fn new(key: &'static str, reason: impl Into<String>) -> KeyError {
        KeyError { key, reason: reason.into() }
    }
}

/// A request whose placeholders are not filled in yet.
pub(crate) struct RequestTemplate {
    directory: Arc<ServiceDirectory>,
    target: Target,
    message: MessageTemplate,
}

enum MessageTemplate {
    Http(Box<HttpTemplate>),
    Sql(Dialect, Login, Template),
    Redis(Login, Vec<Template>),
}

/// A request that is ready to be sent.
#[derive(Clone)]
pub(crate) struct PreparedRequest {
    directory: Arc<ServiceDirectory>,
    target: Target,
    message: Message,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Message {
    Http(HttpRequest),
    Sql(Dialect, Login, String),
    Redis(Login, Vec<String>),
}

/// What a step of an action or a query of a check does.
pub(crate) enum Task {
    Request(Box<RequestTemplate>),
    Command(CommandTemplate),
}

impl Task {
    /// Parses `command`, or the request in `keys` if there is no command.
    pub(crate) fn parse(
        command: Option<&UserCommand>,
        keys: &RequestKeys,
        directory: &Arc<ServiceDirectory>,
        parser: &mut TemplateParser,
    ) -> Result<Task, KeyError> {
        Ok(match command {
            Some(command) => Task::Command(CommandTemplate::parse(command, keys, directory, parser)?),
            None => Task::Request(Box::new(RequestTemplate::parse(keys, directory, parser)?)),
        })
    }

    pub(crate) fn request(&self) -> Option<&RequestTemplate> {
        if let Task::Request(request) = self { Some(request) } else { None }
    }

    /// Returns the replicas of the task's service. A command without `service` has none.
    pub(crate) fn nodes(&self) -> &[Arc<str>] {
        match self {
            Task::Request(request) => request.nodes(),
            Task::Command(command) => command.nodes.as_deref().unwrap_or_default(),
        }
    }
}

impl RequestTemplate {
    /// Validates the keys, finds the target and parses the placeholders.
    pub(crate) fn parse(
        keys: &RequestKeys,
        directory: &Arc<ServiceDirectory>,
        parser: &mut TemplateParser,
    ) -> Result<RequestTemplate, KeyError> {
        let database_keys = [keys.sql.as_ref().map(|_| "sql"), keys.redis.as_ref().map(|_| "redis")];
        let mut request_keys = keys.urls().map(|(key, _)| key).chain(database_keys.into_iter().flatten());
        let key = request_keys.next().ok_or_else(|| {
            KeyError::new(
                "",
                "there is no request; add `get`, `post`, `put`, `patch`, `delete`, `sql`, `redis` or `run`",
            )
        })?;
        if let Some(other_key) = request_keys.next() {
            return Err(KeyError::new(other_key, format!("`{key}` and `{other_key}` are two requests; keep only one")));
        }
        reject_unused_keys(keys, key)?;
        let (target, message) = if let Some((_, url)) = keys.urls().next() {
            let (authority, path) = split_url(url);
            if authority.is_none() && !path.starts_with(['/', '{']) {
                let problem = if url.starts_with("https:") { "HTTPS is not supported" } else { "the URL is invalid" };
                return Err(KeyError::new(key, format!("{problem}; write a URL such as \"http://api:8000/orders\"")));
            }
            let target = directory.http_target(key, authority, keys)?;
            (target, MessageTemplate::Http(Box::new(HttpTemplate::parse((key, path), keys, parser)?)))
        } else {
            let command = keys.redis.as_ref().map(|command| command.words()[0].to_ascii_uppercase());
            if let Some(name) = command.filter(|name| STATEFUL_REDIS_COMMANDS.contains(&name.as_str())) {
                let fix = "use `EVAL` to run several commands, or `database` to select a database";
                return Err(KeyError::new(
                    key,
                    format!("`{name}` is not supported, because connections are reused; {fix}"),
                ));
            }
            let (target, protocol, login) = directory.database_target(key, keys)?;
            let sql = parser.parse(key, keys.sql.as_deref().unwrap_or_default());
            let words = keys.redis.iter().flat_map(|command| command.words().iter());
            let message = match protocol {
                DatabaseProtocol::Postgres => MessageTemplate::Sql(Dialect::Postgres, login, sql),
                DatabaseProtocol::Mysql => MessageTemplate::Sql(Dialect::Mysql, login, sql),
                DatabaseProtocol::Redis => {
                    MessageTemplate::Redis(login, words.map(|word| parser.parse(key, word)).collect())
                }
            };
            (target, message)
        };
        Ok(RequestTemplate { directory: directory.clone(), target, message })
    }

    /// Returns the replicas that can receive the request. The list is empty if shrinking has removed them.
    pub(crate) fn nodes(&self) -> &[Arc<str>] {
        &self.target.nodes
    }

    /// Returns the part of the request that names the accessed object: the path of a URL, or a Redis key.
    pub(crate) fn object_name(&self) -> Option<&Template> {
        match &self.message {
            MessageTemplate::Http(request) => Some(&request.path),
            MessageTemplate::Redis(_, words) => words.get(1),
            MessageTemplate::Sql(..) => None,
        }
    }

    /// Returns whether the request is an HTTP `GET` or `HEAD` request, which has no effect.
    pub(crate) fn is_read_only(&self) -> bool {
        matches!(&self.message, MessageTemplate::Http(request) if request.is_read_only())
    }

    /// Fills in the placeholders.
    pub(crate) fn render(&self, values: &Values) -> Result<PreparedRequest, RenderError> {
        let message = self.message.render(values)?;
        Ok(PreparedRequest { directory: self.directory.clone(), target: self.target.clone(), message })
    }
}

impl MessageTemplate {
    fn render(&self, values: &Values) -> Result<Message, RenderError> {
        Ok(match self {
            MessageTemplate::Http(request) => Message::Http(request.render(values)?),
            MessageTemplate::Sql(dialect, login, sql) => {
                Message::Sql(*dialect, login.clone(), escape::sql(sql, values, *dialect)?)
            }
            // Each word is sent with its length, so no character needs escaping.
            MessageTemplate::Redis(login, words) => Message::Redis(
                login.clone(),
                words.iter().map(|word| word.render(values, str::to_owned)).collect::<Result<_, _>>()?,
            ),
        })
    }
}

/// Rejects the keys that have no meaning for the kind of request that `request_key` selects, such as `post` or `run`.
fn reject_unused_keys(keys: &RequestKeys, request_key: &str) -> Result<(), KeyError> {
    let (is_database, is_request) = (["sql", "redis"].contains(&request_key), keys.has_request());
    let is_http = is_request && !is_database;
    let optional_keys = [
        ("query", keys.query.is_some(), is_http),
        ("headers", keys.headers.is_some(), is_http),
        ("json", keys.json.is_some(), is_http),
        ("form", keys.form.is_some(), is_http),
        ("body", keys.body.is_some(), is_http),
        ("follow_redirects", keys.follow_redirects.is_some(), is_http),
        ("protocol", keys.protocol.is_some(), is_database),
        ("database", keys.database.is_some(), is_database),
        ("port", keys.port.is_some(), is_request),
        ("user", keys.user.is_some(), is_request),
        ("password", keys.password.is_some(), is_request),
    ];
    match optional_keys.into_iter().find(|(_, is_set, is_used)| *is_set && !is_used) {
        Some((key, ..)) => Err(KeyError::new(key, format!("`{key}` has no effect with `{request_key}`; remove it"))),
        None => Ok(()),
    }
}

impl PreparedRequest {
    /// Returns the host and the port of an HTTP request.
    pub(crate) fn http_authority(&self) -> Option<&str> {
        matches!(self.message, Message::Http(_)).then_some(&self.target.authority)
    }

    /// Replaces the path and the query of an HTTP request.
    pub(crate) fn set_path(&mut self, path: &str) {
        if let Message::Http(request) = &mut self.message {
            path.clone_into(&mut request.path);
        }
    }

    /// Returns a short description, such as `POST /orders {"amount":17}`.
    pub(crate) fn summary(&self) -> String {
        summarize(&match &self.message {
            Message::Http(request) => format!("{} {} {}", request.method, request.path, request.body),
            Message::Sql(_, _, sql) => sql.clone(),
            Message::Redis(_, words) => words.join(" "),
        })
    }

    /// Returns the words of a Redis command, or an empty list for any other request.
    pub(crate) fn redis_words(&self) -> &[String] {
        if let Message::Redis(_, words) = &self.message { words } else { &[] }
    }
}

/// Returns the beginning of `text` on one line.
pub(crate) fn summarize(text: &str) -> String {
    excerpt(&text.split_whitespace().take(100).collect::<Vec<_>>().join(" "))
}
