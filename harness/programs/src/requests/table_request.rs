//! Sends the request of a table to one node, and decides the outcome of that attempt.

use std::cell::Cell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError::{self, Lost, NotSent, Refused};
use serde_json::Value as Json;

use super::http_request::HttpTemplate;
use super::pages::{MAX_PAGES, Page, Paging};
use super::protocol::framing::MAX_ELEMENTS;
use super::protocol::sql::QueryFailure;
use super::protocol::{http, redis, sql};
use super::redirects::Hop;
use super::target::Target;
use super::template::{Scope, TemplateParser};
use super::{
    AttemptError, AttemptResult, Credentials, HttpResponse, Message, MessageTemplate, RedirectTarget, RequestArgs,
    RequestPurpose, ResponseInterpreter, Routes, Sender, ServiceClient, Values, decode_list, excerpt,
    unreadable_response_error,
};
use crate::config_types::{ProtocolCall, Request, RequestKeys};

/// A request with its purpose and the values of its placeholders.
pub(crate) type RequestStep<'q> = (&'q Request, RequestPurpose, RequestArgs<'q>);

/// The request or transaction that is sent to a node.
#[derive(Clone, Copy)]
pub(crate) enum Payload<'q> {
    /// A single request. The result contains the value that was read, if any.
    Single(RequestStep<'q>),
    /// A SQL transaction. The result has one value for each step.
    Transaction(&'q [RequestStep<'q>]),
}

/// Fills in the placeholders of a table's request. `values` come from the config and the login.
pub(super) fn render(request: &Request, args: RequestArgs<'_>, values: &Values) -> Result<Message, String> {
    let mut parser = TemplateParser::new(Scope::Table {
        workload_values: args.to_values(),
        available: values.keys().cloned().collect(),
    });
    let login = request.options.login.clone();
    let template = match request.call() {
        ProtocolCall::Http(method, path) => {
            let keys = RequestKeys {
                headers: Some(
                    request.headers.iter().map(|(name, value)| (name.clone(), value.as_str().into())).collect(),
                ),
                body: request.body.as_ref().map(|body| body.as_str().to_owned()),
                user: login.user,
                password: login.password,
                ..RequestKeys::default()
            };
            MessageTemplate::Http(Box::new(
                HttpTemplate::parse((method, path.as_str()), &keys, &mut parser).map_err(|error| error.reason)?,
            ))
        }
        ProtocolCall::Sql(dialect, sql) => MessageTemplate::Sql(dialect, login, parser.parse("sql", sql.as_str())),
        ProtocolCall::Redis(words) => {
            MessageTemplate::Redis(login, words.iter().map(|word| parser.parse("redis", word.as_str())).collect())
        }
    };
    template.render(values).map_err(|error| error.to_string())
}

/// A client's connections.
pub(super) struct Connections {
    client: ServiceClient,
    port: u16,
    pub(super) timeout: Duration,
    /// See [`ResponseInterpreter::allows_deferred_writes`].
    pub(super) allows_deferred_writes: bool,
    /// The nodes that a redirect can name. Without them, no redirect counts as leaving the cluster.
    pub(super) cluster_routes: Option<Rc<Routes>>,
    pub(super) credentials: Option<Credentials>,
    /// Whether a node has rejected the credentials. All copies share the flag.
    pub(super) is_logged_out: Rc<Cell<bool>>,
}

impl Connections {
    pub(super) fn new(net: Net, port: u16, timeout: Duration) -> Connections {
        Connections {
            client: ServiceClient::new(net, Sender::Table),
            port,
            timeout,
            allows_deferred_writes: false,
            cluster_routes: None,
            credentials: None,
            is_logged_out: Rc::default(),
        }
    }

    /// Returns a copy with the given timeout and no open connections.
    pub(super) fn fresh_copy(&self, timeout: Duration) -> Connections {
        Connections {
            client: ServiceClient::new(self.client.net.clone(), Sender::Table),
            timeout,
            cluster_routes: self.cluster_routes.clone(),
            credentials: self.credentials.clone(),
            is_logged_out: self.is_logged_out.clone(),
            ..*self
        }
    }

    fn render(&self, request: &Request, args: RequestArgs<'_>) -> Result<Message, CallError> {
        let message =
            render(request, args, self.credentials.as_ref().map_or(&Values::new(), |credentials| &credentials.values));
        message.map_err(|reason| NotSent(format!("invalid request: {reason}")))
    }

    fn port_for(&self, request: &Request, redirect: &RedirectTarget) -> u16 {
        redirect.port.or(request.port).unwrap_or(self.port)
    }

    fn interpreter<'q>(&self, (request, purpose, args): RequestStep<'q>) -> ResponseInterpreter<'q> {
        ResponseInterpreter { request, purpose, key: args.key, allows_deferred_writes: self.allows_deferred_writes }
    }

    async fn send_http(&mut self, hop: &Hop) -> Result<HttpResponse, CallError> {
        self.client.cookies = self.credentials.as_ref().map(|credentials| credentials.cookies.clone());
        let response = self.client.send_http(hop, self.timeout).await?;
        if let Some(Credentials { login_pages, .. }) = &self.credentials
            && login_pages.shows_logout(&response)
        {
            self.is_logged_out.set(true);
            if let Some(page) = login_pages.find_redirect(&response) {
                return Err(Lost(format!("redirected to the login page {}", excerpt(&page))));
            }
        }

        let redirect_host = response.redirect_location().and_then(|location| RedirectTarget::parse(location).host);
        let leaves_application = self
            .cluster_routes
            .as_ref()
            .zip(redirect_host)
            .is_some_and(|(routes, host)| routes.resolve_node(&host).is_none());
        Ok(HttpResponse { leaves_application, ..response })
    }

    /// Reads a list and follows its links to further pages. A partial list would look like lost writes.
    async fn read_pages(&mut self, interpreter: &ResponseInterpreter<'_>, mut hop: Hop) -> AttemptResult {
        let mut page = Page::default();
        let mut elements = Vec::new();
        for _ in 0..MAX_PAGES {
            let response = self.send_http(&hop).await?;
            let value = http::interpret(interpreter, &response)?;
            let next_page = Paging::default()
                .next(&page, &response, 1)
                .map_err(|_| unreadable_response_error("the list has more pages, but no link to the next one"))?;
            if page.path.is_none() && next_page.is_none() {
                return Ok(value);
            }
            elements.extend(decode_list(value)?);
            if response.status >= 300 || elements.len() > MAX_ELEMENTS {
                break;
            }
            let Some(next_page) = next_page else { return Ok(Some(elements.into())) };
            hop.request.path = next_page.path.clone().expect("a query without placeholders only follows links");
            page = next_page;
        }
        Err(unreadable_response_error("the pages of the list do not lead to its end").into())
    }

    /// Sends `payload` to `node`. `redirect` is the target of a preceding redirect, if any. Dropping the future closes
    /// its connection.
    pub(super) async fn send(
        &mut self,
        node: &Arc<str>,
        redirect: &RedirectTarget,
        payload: Payload<'_>,
    ) -> Result<Vec<Json>, AttemptError> {
        let (request, intent, args) = match payload {
            Payload::Single(step) => step,
            Payload::Transaction(steps) => return self.run_transaction(node, redirect, steps).await,
        };
        let interpreter = self.interpreter((request, intent, args));
        let port = self.port_for(request, redirect);
        let outcome = match self.render(request, args)? {
            Message::Http(mut request) => {
                request.path = redirect.path.clone().unwrap_or(request.path);
                let target = Target { nodes: Vec::new(), port, authority: node.to_string() };
                let hop = Hop { node: node.clone(), target, request };
                if intent == RequestPurpose::ReadList {
                    self.read_pages(&interpreter, hop).await
                } else {
                    http::interpret(&interpreter, &self.send_http(&hop).await?)
                }
            }
            Message::Redis(login, words) => {
                let client = self.client.redis(port, self.timeout, &login);
                if redirect.is_ask_redirect {
                    client.call(node, &["ASKING".into()]).await?.map_err(|error| Refused(excerpt(&error)))?;
                }
                redis::interpret(&interpreter, &words, client.call(node, &words).await?)
            }
            Message::Sql(dialect, login, query) => {
                let results = self.client.sql(port, self.timeout, &login).run(node, dialect, &[query]).await;
                sql::interpret(&interpreter, results.map(|mut results| results.pop().unwrap_or_default()))
            }
        };
        outcome.map(Vec::from_iter)
    }

    async fn run_transaction(
        &mut self,
        node: &Arc<str>,
        redirect: &RedirectTarget,
        steps: &[RequestStep<'_>],
    ) -> Result<Vec<Json>, AttemptError> {
        let Some((first_request, ..)) = steps.first() else { return Ok(Vec::new()) };
        let (dialect, _) = first_request.statement().expect("transactions use only SQL requests");
        let mut queries = vec!["BEGIN".to_owned()];
        for (request, _, args) in steps {
            if let Message::Sql(_, _, query) = self.render(request, *args)? {
                queries.push(query);
            }
        }
        queries.push("COMMIT".to_owned());
        let port = self.port_for(first_request, redirect);
        let interpreters: Vec<_> = steps.iter().map(|step| self.interpreter(*step)).collect();
        match self.client.sql(port, self.timeout, &first_request.options.login).run(node, dialect, &queries).await {
            Ok(results) => {
                // The transaction has committed, so a step that reports a failure cannot make the whole transaction
                // `fail`.
                let to_indeterminate = |error: AttemptError| match error.into() {
                    NotSent(reason) | Refused(reason) | Lost(reason) => AttemptError::Final(Lost(reason)),
                };
                let outcomes = interpreters.iter().zip(results.into_iter().skip(1));
                let outcomes = outcomes.map(|(interpreter, result)| sql::interpret_result(interpreter, result));
                outcomes.map(|outcome| outcome.map(Option::unwrap_or_default).map_err(to_indeterminate)).collect()
            }
            Err(QueryFailure { attempt_error: error, message: None }) => Err(error),
            Err(QueryFailure { attempt_error: error, message: Some(message) }) => {
                let is_listed = |step: &&ResponseInterpreter<'_>| step.configured_class(None, &message).is_some();
                let interpreter = interpreters.iter().find(is_listed).unwrap_or(&interpreters[0]);
                let outcome = interpreter.with_overrides(&message, || Err(error));
                Err(outcome.err().unwrap_or(AttemptError::Final(Lost(message))))
            }
        }
    }
}
