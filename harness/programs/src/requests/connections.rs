//! Makes a single request attempt against one node, using the protocol that the request specifies.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use netsplit_core::config::ClientVersion;
use netsplit_core::config::request::{ProtocolCall, Request};
use netsplit_core::config::request_config::Login;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client as HttpClient;
use serde_json::Value as Json;

use super::outcome::{RequestPurpose, ResponseInterpreter};
use super::protocol::framing::{MAX_RESPONSE_BYTES, WireError};
use super::protocol::sql::{self, QueryFailure};
use super::protocol::{http, redis};
use super::requester::RequestArgs;
use super::route::{AttemptError, RedirectTarget};
use super::values::{excerpt, undecodable_response_error};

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

/// A client's connections.
pub(crate) struct Connections {
    net: Net,
    port: u16,
    pub(crate) timeout: Duration,
    pub(crate) version: ClientVersion,
    /// See [`ResponseInterpreter::allows_deferred_writes`].
    pub(crate) allows_deferred_writes: bool,
    /// The clients for each port and login.
    clients_by_port_and_login: BTreeMap<(u16, Login), ProtocolClients>,
}

struct ProtocolClients {
    http: HttpClient,
    redis: redis::Client,
    sql: sql::Client,
}

impl Connections {
    pub(crate) fn new(net: Net, port: u16, timeout: Duration) -> Connections {
        Connections {
            net,
            port,
            timeout,
            version: ClientVersion::Current,
            allows_deferred_writes: false,
            clients_by_port_and_login: BTreeMap::new(),
        }
    }

    /// Returns a copy with the given timeout and no open connections.
    pub(crate) fn fresh_copy(&self, timeout: Duration) -> Connections {
        Connections {
            version: self.version,
            allows_deferred_writes: self.allows_deferred_writes,
            ..Connections::new(self.net.clone(), self.port, timeout)
        }
    }

    fn clients_for(&mut self, request: &Request, redirect: &RedirectTarget) -> &mut ProtocolClients {
        let (port, login) = (redirect.port.or(request.port).unwrap_or(self.port), &request.options().login);
        self.clients_by_port_and_login.entry((port, login.clone())).or_insert_with(|| ProtocolClients {
            http: HttpClient::new(self.net.clone(), self.timeout)
                .with_port(port)
                .with_body_limit(MAX_RESPONSE_BYTES, undecodable_response_error(&WireError::TooLarge)),
            redis: redis::Client::new(self.net.clone(), port, login.clone(), self.timeout),
            sql: sql::Client::new(self.net.clone(), port, login.clone(), self.timeout),
        })
    }

    /// Sends `payload` to `node`. `redirect` is the target of a preceding redirect, if any. Dropping the future closes
    /// its connection.
    pub(crate) async fn send(
        &mut self,
        node: &Arc<str>,
        redirect: &RedirectTarget,
        payload: Payload<'_>,
    ) -> Result<Vec<Json>, AttemptError> {
        let (request, intent, args) = match payload {
            Payload::Single(step) => step,
            Payload::Transaction(steps) => return self.run_transaction(node, redirect, steps).await,
        };
        let interpreter = ResponseInterpreter {
            request,
            purpose: intent,
            key: args.key,
            version: self.version,
            allows_deferred_writes: self.allows_deferred_writes,
        };
        let clients = self.clients_for(request, redirect);
        let outcome = match request.call() {
            ProtocolCall::Http(method, path) => {
                let path = redirect.path.clone().unwrap_or_else(|| args.expand_template(path));
                let http_request = http::build_request(&interpreter, node, (method, &path), args)?;
                http::interpret(&interpreter, &clients.http.call(node, http_request).await?)
            }
            ProtocolCall::Redis(words) => {
                if redirect.is_ask_redirect {
                    let reply = clients.redis.call(node, &["ASKING".into()]).await?;
                    reply.map_err(|error| CallError::Refused(excerpt(&error)))?;
                }
                let words: Vec<String> = words.iter().map(|word| args.expand_template(word)).collect();
                redis::interpret(&interpreter, &words, clients.redis.call(node, &words).await?)
            }
            ProtocolCall::Sql(dialect, statement) => {
                let results = clients.sql.run(node, dialect, &[args.expand_template(statement)]).await;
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
        let statements =
            steps.iter().filter_map(|(request, _, args)| Some(args.expand_template(request.statement()?.1)));
        let queries: Vec<String> = ["BEGIN".into()].into_iter().chain(statements).chain(["COMMIT".into()]).collect();
        let (version, allows_deferred_writes) = (self.version, self.allows_deferred_writes);
        let mut interpreters = steps.iter().map(|&(request, intent, args)| ResponseInterpreter {
            request,
            purpose: intent,
            key: args.key,
            version,
            allows_deferred_writes,
        });
        match self.clients_for(first_request, redirect).sql.run(node, dialect, &queries).await {
            Ok(results) => {
                // The transaction has committed, so a step that reports a failure cannot make the whole transaction
                // `fail`.
                let to_indeterminate = |error: AttemptError| match error.into() {
                    CallError::NotSent(reason) | CallError::Refused(reason) | CallError::Lost(reason) => {
                        AttemptError::Final(CallError::Lost(reason))
                    }
                };
                let outcomes = interpreters.zip(results.into_iter().skip(1));
                let outcomes = outcomes.map(|(interpreter, result)| sql::interpret_result(&interpreter, result));
                outcomes.map(|outcome| outcome.map(Option::unwrap_or_default).map_err(to_indeterminate)).collect()
            }
            Err(QueryFailure { attempt_error: error, message: None }) => Err(error),
            Err(QueryFailure { attempt_error: error, message: Some(message) }) => {
                let matching_interpreter = interpreters
                    .clone()
                    .find(|step_interpreter| step_interpreter.configured_class(None, &message).is_some());
                let interpreter = matching_interpreter
                    .or_else(|| interpreters.next())
                    .expect("the transaction has at least one step");
                let outcome = interpreter.with_overrides(&message, || Err(error));
                Err(outcome.err().unwrap_or(AttemptError::Final(CallError::Lost(message))))
            }
        }
    }
}
