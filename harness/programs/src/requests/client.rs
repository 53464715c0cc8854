//! Sends prepared requests with the protocol clients.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use axum::http::header::SET_COOKIE;
use axum::http::{HeaderMap, Method};
use bytes::Bytes;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client as HttpClient;
use netsplit_runtime::net::{Net, message_log};
use serde_json::Value as Json;
use url::Url;

use super::protocol::compression::decode_body;
use super::protocol::framing::{MAX_RESPONSE_BYTES, WireError};
use super::protocol::{redis, sql};
use super::redirects::{Hop, LoginPages};
use super::{
    AttemptError, CookieJar, Message, PreparedRequest, Sender, ServiceDirectory, Values, undecodable_response_error,
};
use crate::config_types::Login;

/// The maximum number of redirects that one request follows.
const MAX_REDIRECTS: usize = 10;

/// A response from a service.
#[derive(Clone, Debug)]
pub(crate) enum Response {
    /// An HTTP response with any status.
    Http(HttpResponse),
    Sql(sql::QueryResult),
    Redis(Json),
}

/// The last HTTP response to a request.
#[derive(Clone, Debug, Default)]
pub(crate) struct HttpResponse {
    /// The method of the request that got this response.
    pub(crate) method: Method,
    pub(crate) request_url: String,
    pub(crate) status: u16,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
    /// The redirects that were followed before this response.
    pub(crate) redirects: Vec<HttpResponse>,
    /// Whether the response is a redirect to a host that is not a node or a service of the application.
    pub(crate) leaves_application: bool,
}

impl HttpResponse {
    pub(crate) fn text(&self) -> Cow<'_, str> {
        String::from_utf8_lossy(&self.body)
    }

    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// Returns the `Location` header if the response is a redirect.
    pub(crate) fn redirect_location(&self) -> Option<&str> {
        self.header("location").filter(|_| (300..400).contains(&self.status))
    }
}

/// The cookies and the values that `[setup]`, `[client_setup]` and `[values]` provide to a request.
#[derive(Clone)]
pub(crate) struct Credentials {
    pub(crate) cookies: Rc<RefCell<CookieJar>>,
    pub(crate) values: Values,
    pub(crate) login_pages: LoginPages,
}

/// The reason that a request has no response.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{error}")]
pub(crate) struct SendError {
    /// The description of the error, classified by whether the request may have taken effect.
    pub(crate) error: CallError,
    /// Whether a working database rejected the request, for example because of its syntax or a constraint.
    pub(crate) is_rejection: bool,
}

impl From<CallError> for SendError {
    fn from(error: CallError) -> SendError {
        SendError { error, is_rejection: false }
    }
}

/// Converts the error of a database request. `is_from_server` is true if the server sent the error.
fn to_send_error(error: AttemptError, is_from_server: bool) -> SendError {
    let is_rejection = is_from_server && matches!(error, AttemptError::Final(CallError::Refused(_)));
    SendError { error: error.into(), is_rejection }
}

/// A client that keeps its connections open between requests. It never sends a request twice.
pub(crate) struct ServiceClient {
    pub(super) net: Net,
    sender: Sender,
    /// The cookies, which several clients can share. `None` if the client ignores cookies.
    pub(crate) cookies: Option<Rc<RefCell<CookieJar>>>,
    http_clients: BTreeMap<(u16, Duration), HttpClient>,
    sql_clients: BTreeMap<(u16, Duration, Login), sql::Client>,
    redis_clients: BTreeMap<(u16, Duration, Login), redis::Client>,
}

impl ServiceClient {
    pub(crate) fn new(net: Net, sender: Sender) -> ServiceClient {
        ServiceClient {
            net,
            sender,
            cookies: None,
            http_clients: BTreeMap::new(),
            sql_clients: BTreeMap::new(),
            redis_clients: BTreeMap::new(),
        }
    }

    /// Sends `request` to `node`. The timeout applies to each HTTP redirect separately.
    pub(crate) async fn send(
        &mut self,
        request: &PreparedRequest,
        node: &Arc<str>,
        timeout: Duration,
    ) -> Result<Response, SendError> {
        let port = request.target.port;
        match &request.message {
            Message::Http(message) => {
                let hop = Hop { node: node.clone(), target: request.target.clone(), request: message.clone() };
                Ok(Response::Http(self.follow_redirects(hop, &request.directory, timeout).await?))
            }
            Message::Sql(dialect, login, query) => {
                let results = self.sql(port, timeout, login).run(node, *dialect, std::slice::from_ref(query)).await;
                let mut results =
                    results.map_err(|failure| to_send_error(failure.attempt_error, failure.message.is_some()))?;
                Ok(Response::Sql(results.pop().unwrap_or_default()))
            }
            Message::Redis(login, words) => {
                let reply = self.redis(port, timeout, login).call(node, words).await?;
                reply
                    .map(Response::Redis)
                    .map_err(|error| to_send_error(redis::classify_error(&words[0], &error), true))
            }
        }
    }

    pub(super) fn sql(&mut self, port: u16, timeout: Duration, login: &Login) -> &mut sql::Client {
        let create_client =
            || sql::Client::new(self.net.clone(), port, login.clone(), timeout, self.sender.sql_columns());
        self.sql_clients.entry((port, timeout, login.clone())).or_insert_with(create_client)
    }

    pub(super) fn redis(&mut self, port: u16, timeout: Duration, login: &Login) -> &mut redis::Client {
        let create_client = || redis::Client::new(self.net.clone(), port, login.clone(), timeout);
        self.redis_clients.entry((port, timeout, login.clone())).or_insert_with(create_client)
    }

    async fn follow_redirects(
        &mut self,
        mut hop: Hop,
        directory: &ServiceDirectory,
        timeout: Duration,
    ) -> Result<HttpResponse, CallError> {
        let mut redirects = Vec::new();
        loop {
            let response = self.send_http(&hop, timeout).await.map_err(|error| match error {
                // The server that sent the redirect may have applied the request.
                CallError::NotSent(reason) if !redirects.is_empty() => {
                    CallError::Lost(format!("after a redirect: {reason}"))
                }
                error => error,
            })?;
            let Some(next_hop) = hop.redirected(&response, directory) else {
                let is_service = |url: Url| directory.resolve_authority("", url.authority()).is_ok();
                let leaves_application = response.location().is_some_and(|url| !is_service(url));
                return Ok(HttpResponse { redirects, leaves_application, ..response });
            };
            if redirects.len() == MAX_REDIRECTS {
                return Err(CallError::Lost(format!("more than {MAX_REDIRECTS} redirects")));
            }
            redirects.push(HttpResponse { body: Bytes::new(), ..response });
            hop = next_hop;
        }
    }

    /// Sends one request, without following a redirect.
    pub(super) async fn send_http(&mut self, hop: &Hop, timeout: Duration) -> Result<HttpResponse, CallError> {
        let Hop { node, target, request } = hop;
        let cookies = self
            .cookies
            .as_ref()
            .map(|jar| jar.borrow_mut().pairs_for(&target.authority, &request.path, message_log::now()));
        let message = request.to_message(self.sender, &target.authority, cookies);
        let message = message.map_err(|error| CallError::NotSent(format!("invalid request: {error}")))?;
        let client = self.http_clients.entry((target.port, timeout)).or_insert_with(|| {
            HttpClient::new(self.net.clone(), timeout)
                .with_port(target.port)
                .with_body_limit(MAX_RESPONSE_BYTES, undecodable_response_error(&WireError::TooLarge))
        });
        let (head, body) = client.call(node, message).await?.into_parts();
        for header in head.headers.get_all(SET_COOKIE).iter().filter_map(|header| header.to_str().ok()) {
            if let Some(jar) = &self.cookies {
                jar.borrow_mut().store(&target.authority, &request.path, header, message_log::now());
            }
        }
        let body = decode_body(&head.headers, body).map_err(|error| undecodable_response_error(&error))?;
        Ok(HttpResponse {
            method: request.method.clone(),
            request_url: format!("http://{}{}", target.authority, request.path),
            status: head.status.as_u16(),
            headers: head.headers,
            body,
            ..HttpResponse::default()
        })
    }
}
