//! Sends one query of a check, and converts its reply to rows.

mod all_pages;

use std::sync::Arc;

use serde_json::Value as Json;

use super::rows::{Content, Presence, Rows};
use super::session::Session;
use super::{ErrorKind, EvaluationError, Result, conditions};
use crate::application::actions::shared_value_names;
use crate::config_types::{Matchers, Query, RequestKeys, UserCommand};
use crate::diagnosis::checks::describe::code;
use crate::diagnosis::records::checks::Assumption;
use crate::exec::ExecOutput;
use crate::requests::pages::{self, Page, Paging};
use crate::requests::{
    HttpResponse, KeyError, ResponseClass, Selector, ServiceDirectory, Task, TemplateParser, Values, decode_bytes,
    excerpt_with_ellipsis, find_listed, has_failure_flag, has_graphql_errors, is_error_envelope, is_html_page,
    to_plain_text,
};

/// The name of the placeholder for the current key of `for_each`.
pub(super) const KEY_PLACEHOLDER: &str = "key";

/// The value of `next_page` for a list that only looks like one page of several.
const NO_NEXT_PAGE: &str = "none";

/// The config keys of a check, or of its `same_as` or `for_each`, that describe a query.
pub(super) struct QueryKeys<'c> {
    pub(super) request: RequestKeys,
    pub(super) run: Option<&'c UserCommand>,
    pub(super) value: Option<&'c str>,
    pub(super) next_page: Option<&'c str>,
    /// The keys `refused` and `unknown`. A read has no effect, so both only mean that there is no result.
    pub(super) skipped: [&'c Matchers; 2],
    pub(super) status: Option<u16>,
    /// Whether links to further pages are followed even if the query does not mention pages.
    pub(super) needs_all_pages: bool,
    /// Whether the condition ignores the output, as it does for a test script.
    pub(super) needs_only_status: bool,
}

impl<'c> From<&'c Query> for QueryKeys<'c> {
    fn from(query: &'c Query) -> QueryKeys<'c> {
        QueryKeys {
            request: query.request(),
            run: query.run.as_ref(),
            value: query.value.as_deref(),
            next_page: query.next_page.as_deref(),
            skipped: [&query.refused, &query.unknown],
            status: None,
            needs_all_pages: true,
            needs_only_status: false,
        }
    }
}

/// A query whose target is resolved.
pub(super) struct Source {
    task: Task,
    /// The config key `value`, as it was typed and parsed.
    selector: Option<(String, Selector)>,
    pub(super) paging: Paging,
    needs_all_pages: bool,
    /// Whether the exit status of the command is the whole result, so that its error messages do not matter.
    trusts_exit_status: bool,
    skipped: [Matchers; 2],
    expected_status: Option<u16>,
    /// The replicas that can respond. `None` is the machine for commands without a service.
    pub(super) nodes: Vec<Option<Arc<str>>>,
    /// Whether the result can depend on the current key.
    pub(super) uses_key: bool,
}

/// The response to a query, before its status is interpreted.
pub(super) struct Reply {
    /// The query as it was sent.
    pub(super) query: String,
    pub(super) node: Option<Arc<str>>,
    pub(super) status: Status,
    pub(super) content: Content,
}

/// The status of a reply.
pub(super) enum Status {
    /// A database executed the query.
    Executed,
    Http(Box<HttpResponse>),
    Exit(ExecOutput),
}

impl Source {
    /// Resolves a request or a command.
    pub(super) fn new(
        keys: &QueryKeys<'_>,
        directory: &Arc<ServiceDirectory>,
        parser: &mut TemplateParser,
    ) -> Result<Source, KeyError> {
        let selector = keys.value.map(|text| Ok((text.to_owned(), parse_selector("value", text)?))).transpose()?;
        let earlier_count = parser.placeholders.len();
        if keys.run.is_some() && keys.request.has_request() {
            return Err(KeyError::new("run", "a check has either `run` or a request; keep only one"));
        }
        let task = Task::parse(keys.run, &keys.request, directory, parser)?;
        let nodes = match &task {
            Task::Command(command) if command.nodes.is_none() => vec![None],
            _ => task.nodes().iter().cloned().map(Some).collect(),
        };
        let uses =
            |name: &str| parser.placeholders[earlier_count..].iter().any(|(_, placeholder)| placeholder.key == name);
        let shared_names = shared_value_names(&directory.cluster.application);
        let next_page = keys.next_page.filter(|text| *text != NO_NEXT_PAGE);
        let paging = Paging {
            selector: next_page.map(|text| parse_selector("next_page", text)).transpose()?,
            has_placeholder: pages::PLACEHOLDERS.into_iter().any(|name| uses(name) && !shared_names.contains(name)),
            uses_offset: uses("offset"),
            knows_first_page: uses("page0") || uses("page1"),
        };
        let is_http = keys.request.urls().next().is_some();
        if !is_http && (paging.is_configured() || keys.skipped.iter().any(|list| !list.statuses.is_empty())) {
            return Err(KeyError::new("", "only an HTTP request has pages, and statuses in `refused` or `unknown`"));
        }
        Ok(Source {
            task,
            selector,
            needs_all_pages: keys.next_page != Some(NO_NEXT_PAGE) && (keys.needs_all_pages || paging.is_configured()),
            trusts_exit_status: keys.needs_only_status && keys.run.is_some_and(is_single_interpreter),
            paging,
            skipped: keys.skipped.map(Matchers::clone),
            expected_status: keys.status,
            nodes,
            uses_key: keys.run.is_some()
                || uses(KEY_PLACEHOLDER)
                || keys.value.is_some_and(|text| text.contains("{key}")),
        })
    }

    /// Sends the query for the first page to `node`.
    pub(super) async fn send(
        &self,
        session: &mut Session<'_>,
        node: Option<&Arc<str>>,
        key: Option<&Json>,
    ) -> Result<Reply> {
        self.send_page(session, node, key, &self.paging.first()).await
    }

    async fn send_page(
        &self,
        session: &mut Session<'_>,
        node: Option<&Arc<str>>,
        key: Option<&Json>,
        page: &Page,
    ) -> Result<Reply> {
        let reply = match &self.task {
            Task::Command(command) => session.run(command, node, &key_values(key)).await?,
            Task::Request(request) => {
                session.send(request, node.expect("a request is always sent to a node"), page, &key_values(key)).await?
            }
        };
        if let Some(kind) = self.find_obstacle(&reply) {
            return Err(reply.status_error(kind));
        }
        if let Status::Exit(output) = &reply.status
            && !self.trusts_exit_status
            && has_only_error_output(output)
        {
            if reports_error(&output.stderr) {
                let advice = "this is an error without a result; if the message is harmless, append `2>/dev/null`";
                return Err(reply.error(ErrorKind::Suspect, format!("{}; {advice}", reply.describe_status())));
            }
            session.assumptions.insert(Assumption::ErrorOutputIsHarmless);
        }
        Ok(reply)
    }

    /// Returns the kind of error if the reply says that the service could not answer the query.
    fn find_obstacle(&self, reply: &Reply) -> Option<ErrorKind> {
        let listings =
            self.skipped.each_ref().map(|list| (ResponseClass::Unknown, &list.texts[..], &list.statuses[..]));
        let find = |status, texts: &[&str]| find_listed(&listings, status, texts).map(|_| ErrorKind::Unavailable);
        match &reply.status {
            Status::Executed => find(None, &[&reply.excerpt()]),
            Status::Exit(output) => find(None, &[&output.stdout, &output.stderr]),
            Status::Http(response) if response.status == 429 && self.expected_status != Some(429) => {
                Some(ErrorKind::Suspect)
            }
            Status::Http(response) => find(Some(response.status), &[&response.text()]).or_else(|| {
                let selects_errors = self.selector.as_ref().is_some_and(|(text, _)| text.starts_with("/errors"));
                let has_errors = reply.status.is_success()
                    && serde_json::from_slice(&response.body).is_ok_and(|json| {
                        has_graphql_errors(&json) || self.selector.is_none() && is_error_envelope(&json)
                    });
                (has_errors && !selects_errors).then_some(ErrorKind::Failed)
            }),
        }
    }

    /// Fails if `reply` is an HTML page that the server also returns for an unknown path, as with a single-page application.
    pub(super) async fn reject_fallback_page(
        &self,
        session: &mut Session<'_>,
        reply: &Reply,
        key: Option<&Json>,
    ) -> Result<()> {
        let Status::Http(response) = &reply.status else { return Ok(()) };
        let Some(url) = response.url().filter(|url| !["/", "/index.html"].contains(&url.path())) else { return Ok(()) };
        if !reply.status.is_success() || !is_html_page(&response.text()) {
            return Ok(());
        }
        let mut unknown_page = Page::default();
        unknown_page.path = Some(format!("{}-netsplit-unknown", url.path()));
        match self.send_page(session, reply.node.as_ref(), key, &unknown_page).await {
            Ok(Reply { status: Status::Http(other), .. })
                if (other.status, &other.body) == (response.status, &response.body) =>
            {
                Err(reply.error(ErrorKind::Undecided, "an unknown URL gets the same page; check the URL"))
            }
            _ => Ok(()),
        }
    }

    /// Returns the first successful reply from one of `nodes`, and its rows.
    pub(super) async fn read_any(
        &self,
        session: &mut Session<'_>,
        nodes: &[Option<Arc<str>>],
        key: Option<&Json>,
    ) -> Result<(Reply, Rows)> {
        let mut result = Err(no_replica_error());
        for node in nodes {
            result = match self.send(session, node.as_ref(), key).await {
                Ok(reply) => self.read_pages(session, &reply, key).await.map(|rows| (reply, rows)),
                Err(error) => Err(error),
            };
            if result.is_ok() {
                break;
            }
        }
        result
    }

    /// Returns the rows of one reply, or an error if its status is not a success. A 404 response for a key has no rows.
    fn rows(&self, reply: &Reply, key: Option<&Json>) -> Result<Rows> {
        match (&reply.status, reply.status.code()) {
            (status, code) if status.is_success() || self.expected_status.map(i32::from) == Some(code) => {}
            (Status::Http(_), 404 | 410) if key.is_some() => return Ok(Rows::default()),
            (Status::Exit(output), 1) if output.stdout.is_empty() && output.stderr.is_empty() => {
                let message = "exit status 1 and no output; if this means no rows, as with grep, append `|| true`";
                return Err(reply.error(ErrorKind::Failed, message));
            }
            (Status::Exit(_), _) | (_, 408 | 500..) => return Err(reply.status_error(ErrorKind::Failed)),
            (_, 401 | 403) => return Err(reply.status_error(ErrorKind::Undecided)),
            _ => return Err(reply.status_error(ErrorKind::Rejected)),
        }
        let key = key.map_or_else(|| "{key}".to_owned(), to_plain_text);
        let selector = self.selector.as_ref().map(|(_, selector)| selector.with_key(&key));
        let rows = match (&reply.status, &reply.content) {
            (Status::Exit(ExecOutput { is_truncated: true, .. }), _) => {
                Err("the command printed more than 1 MiB".to_owned())
            }
            (_, Content::Table(table)) if table.result_sets.len() > 1 => {
                Err("the query has several results; combine them with UNION ALL, or write a rule for each".to_owned())
            }
            (_, Content::Body(text)) if selector.is_none() && is_html_page(text) => {
                Err("the response is an HTML page; check the URL, or select a part with `value`".to_owned())
            }
            (Status::Http(response), _) if selector.is_none() => {
                Rows::new(&Content::Body(decode_bytes(&response.body)), None)
            }
            (_, content) => Rows::new(content, selector.as_ref()),
        };
        let rows = rows.map_err(|message| reply.error(ErrorKind::Undecided, message))?;
        // The selected value is missing because of the error, so it is neither zero nor an empty list.
        if let Status::Http(response) = &reply.status
            && rows.presence != Presence::Values
            && reply.status.is_success()
            && serde_json::from_slice(&response.body).is_ok_and(|json| has_failure_flag(&json))
        {
            return Err(reply.status_error(ErrorKind::Failed));
        }
        Ok(rows)
    }

    /// Describes a selector that does not match the response, which suggests a misspelled field.
    pub(super) fn describe_miss(&self, reply: &Reply, rows: &Rows) -> Option<String> {
        let (selector, _) = self.selector.as_ref().filter(|_| rows.presence == Presence::Unselected)?;
        Some(format!("`value` {selector} selects nothing in {}", reply.excerpt()))
    }

    /// Returns a clause with the query and its result.
    pub(super) fn describe_result(&self, reply: &Reply, rows: &Rows) -> String {
        let node = reply.node.as_ref().map_or_default(|node| format!(" on {node}"));
        let result = if reply.status.is_success() { reply.excerpt() } else { reply.describe_status() };
        let selector = self.selector.as_ref().filter(|_| rows.presence == Presence::Unselected);
        let miss = selector.map_or_default(|(text, _)| format!(", in which {} selects nothing", code(text)));
        format!("{}{node} returned {}{miss}", code(&reply.query), code(&result))
    }
}

/// Returns whether a command only starts an interpreter that fails on an uncaught error. Any other program may be a
/// shell script, which ignores the failures of its commands.
fn is_single_interpreter(command: &UserCommand) -> bool {
    let text = command.to_string();
    let program = text.split_whitespace().next().and_then(|path| path.rsplit('/').next()).unwrap_or_default();
    let name = program.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.');
    let has_operators =
        matches!(command, UserCommand::Shell(_)) && text.trim().contains(['|', '&', ';', '\n', '`', '(']);
    !has_operators && ["python", "node", "ruby"].contains(&name)
}

/// Returns whether a script may have succeeded without a result only because one of its commands failed. The status of a
/// pipeline is that of its last command.
fn has_only_error_output(output: &ExecOutput) -> bool {
    output.is_success() && ["", "0"].contains(&output.stdout.trim()) && !output.stderr.trim().is_empty()
}

fn reports_error(stderr: &str) -> bool {
    const ERROR_PHRASES: [&str; 9] =
        ["error", "not found", "no such", "cannot", "can't", "could not", "denied", "refused", "usage"];
    let errors = stderr.to_lowercase();
    // Neither `0 errors` nor the name of a test such as `test_cannot_repeat` reports an error.
    let reports = |phrase: &&str| {
        errors.match_indices(phrase).any(|(start, _)| {
            let (before, after) = (&errors[..start], &errors[start + phrase.len()..]);
            !["_", " 0 ", "no "].iter().any(|end| before.ends_with(end))
                && !after.starts_with(|c: char| c.is_alphabetic() || c == '_')
        })
    };
    ERROR_PHRASES.iter().any(reports)
}

fn parse_selector(config_key: &'static str, text: &str) -> Result<Selector, KeyError> {
    let advice = "write a JSON pointer such as \"/*/id\", or text around {value}";
    Selector::parse(text).ok_or_else(|| KeyError::new(config_key, format!("invalid `{config_key}` `{text}`; {advice}")))
}

pub(super) fn key_values(key: Option<&Json>) -> Values {
    Values::from_iter(key.map(|key| (KEY_PLACEHOLDER.to_owned(), key.clone())))
}

pub(super) fn no_replica_error() -> EvaluationError {
    EvaluationError::undecided("the service has no running node")
}

impl Status {
    /// Returns the HTTP status or the exit status, which is 0 for a database.
    pub(super) fn code(&self) -> i32 {
        match self {
            Status::Executed => 0,
            Status::Http(response) => response.status.into(),
            Status::Exit(output) => output.status,
        }
    }

    pub(super) fn is_success(&self) -> bool {
        if let Status::Http(response) = self { (200..300).contains(&response.status) } else { self.code() == 0 }
    }
}

impl Reply {
    /// Returns the beginning of the response.
    pub(super) fn excerpt(&self) -> String {
        match &self.content {
            Content::Body(text) | Content::Output(text) => excerpt_with_ellipsis(text),
            Content::Redis(_, reply) => excerpt_with_ellipsis(&to_plain_text(reply)),
            Content::Table(_) => conditions::describe(&Rows::new(&self.content, None).unwrap_or_default().items),
        }
    }

    /// Quotes the status and the output.
    pub(super) fn describe_status(&self) -> String {
        match &self.status {
            Status::Executed => self.excerpt(),
            Status::Http(response) => format!("status {} {}", response.status, self.excerpt()),
            Status::Exit(output) => output.summary(),
        }
    }

    pub(super) fn error(&self, kind: ErrorKind, message: impl Into<String>) -> EvaluationError {
        EvaluationError { kind, query: self.query.clone(), message: message.into() }
    }

    pub(super) fn status_error(&self, kind: ErrorKind) -> EvaluationError {
        self.error(kind, self.describe_status())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_that_may_be_a_shell_script_is_not_trusted() {
        let commands = ["/usr/bin/python3.11 audit.py", "./audit", "make check", "node audit.js | cat"];
        let results = commands.map(|command| is_single_interpreter(&UserCommand::Shell(command.into())));
        assert_eq!(results, [true, false, false, false]);
    }
}
