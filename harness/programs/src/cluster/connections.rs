//! Makes one attempt at one node, using the protocol that the request names.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client as HttpClient;
use serde_json::Value as Json;

use super::ClientVersion;
use super::ask::About;
use super::outcome::{Intent, Interpreter};
use super::protocol::sql::Failure;
use super::protocol::wire::{MAX_RESPONSE_BYTES, WireError};
use super::protocol::{http, redis, sql};
use super::request::{Call, Request};
use super::request_config::Login;
use super::route::{Miss, Place};
use super::values::{brief, undecodable};

/// A request with its purpose and the values of its placeholders.
pub(super) type Step<'q> = (&'q Request, Intent, About<'q>);

/// The work that a node is asked to do.
#[derive(Clone, Copy)]
pub(super) enum Question<'q> {
    /// One request. The result has the value that was read, if there is any.
    Single(Step<'q>),
    /// A SQL transaction. The result has one value for each step.
    Transaction(&'q [Step<'q>]),
}

/// A client's connections.
pub(super) struct Connections {
    net: Net,
    port: u16,
    pub(super) deadline: Duration,
    pub(super) version: ClientVersion,
    /// The clients for each port and login.
    pools: BTreeMap<(u16, Login), Clients>,
}

struct Clients {
    http: HttpClient,
    redis: redis::Client,
    sql: sql::Client,
}

impl Connections {
    pub(super) fn new(net: Net, port: u16, deadline: Duration) -> Connections {
        Connections { net, port, deadline, version: ClientVersion::Current, pools: BTreeMap::new() }
    }

    /// Returns a copy with the given deadline and no open connections.
    pub(super) fn anew(&self, deadline: Duration) -> Connections {
        Connections { version: self.version, ..Connections::new(self.net.clone(), self.port, deadline) }
    }

    fn clients(&mut self, request: &Request, place: &Place) -> &mut Clients {
        let (port, login) = (place.port.or(request.port).unwrap_or(self.port), &request.options().login);
        self.pools.entry((port, login.clone())).or_insert_with(|| Clients {
            http: HttpClient::new(self.net.clone(), self.deadline)
                .on_port(port)
                .with_body_limit(MAX_RESPONSE_BYTES, undecodable(&WireError::TooLarge)),
            redis: redis::Client::new(self.net.clone(), port, login.clone(), self.deadline),
            sql: sql::Client::new(self.net.clone(), port, login.clone(), self.deadline),
        })
    }

    /// Sends a question to `node`, at the `place` of a preceding redirect. Dropping the future closes its connection.
    pub(super) async fn ask(
        &mut self,
        node: &Arc<str>,
        place: &Place,
        question: Question<'_>,
    ) -> Result<Vec<Json>, Miss> {
        let (request, intent, about) = match question {
            Question::Single(step) => step,
            Question::Transaction(steps) => return self.transact(node, place, steps).await,
        };
        let interpreter = Interpreter { request, intent, key: about.key, version: self.version };
        let clients = self.clients(request, place);
        let outcome = match request.call() {
            Call::Http(method, path) => {
                let path = place.path.clone().unwrap_or_else(|| about.fill(path));
                let built = http::build_request(&interpreter, node, (method, &path), about)?;
                http::interpret(&interpreter, &clients.http.call(node, built).await?)
            }
            Call::Redis(words) => {
                if place.is_asking {
                    let reply = clients.redis.call(node, &["ASKING".into()]).await?;
                    reply.map_err(|error| CallError::Refused(brief(&error)))?;
                }
                let words: Vec<String> = words.iter().map(|word| about.fill(word)).collect();
                redis::interpret(&interpreter, &words, clients.redis.call(node, &words).await?)
            }
            Call::Sql(dialect, statement) => {
                let results = clients.sql.run(node, dialect, &[about.fill(statement)]).await;
                sql::interpret(&interpreter, results.map(|mut results| results.pop().unwrap_or_default()))
            }
        };
        outcome.map(Vec::from_iter)
    }

    async fn transact(&mut self, node: &Arc<str>, place: &Place, steps: &[Step<'_>]) -> Result<Vec<Json>, Miss> {
        let Some((first, ..)) = steps.first() else { return Ok(Vec::new()) };
        let (dialect, _) = first.statement().expect("the requests of transactions are SQL");
        let statements = steps.iter().filter_map(|(request, _, about)| Some(about.fill(request.statement()?.1)));
        let queries: Vec<String> = ["BEGIN".into()].into_iter().chain(statements).chain(["COMMIT".into()]).collect();
        let version = self.version;
        let mut interpreters =
            steps.iter().map(|&(request, intent, about)| Interpreter { request, intent, key: about.key, version });
        match self.clients(first, place).sql.run(node, dialect, &queries).await {
            Ok(results) => {
                // The transaction has committed, so a step that reports a failure cannot make the whole transaction `fail`.
                let uncertain = |miss: Miss| match miss.into() {
                    CallError::NotSent(reason) | CallError::Refused(reason) | CallError::Lost(reason) => {
                        Miss::Final(CallError::Lost(reason))
                    }
                };
                let outcomes = interpreters.zip(results.into_iter().skip(1));
                let outcomes = outcomes.map(|(interpreter, result)| sql::interpret_result(&interpreter, result));
                outcomes.map(|outcome| outcome.map(Option::unwrap_or_default).map_err(uncertain)).collect()
            }
            Err(Failure { miss, message: None }) => Err(miss),
            Err(Failure { miss, message: Some(message) }) => {
                let listing = interpreters.clone().find(|it| it.declared(None, &message).is_some());
                let interpreter = listing.or_else(|| interpreters.next()).expect("there is a first step");
                let outcome = interpreter.with_overrides(&message, || Err(miss));
                Err(outcome.err().unwrap_or(Miss::Final(CallError::Lost(message))))
            }
        }
    }
}
