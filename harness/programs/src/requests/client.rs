//! Sends prepared requests with the protocol clients.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use axum::http::header::{LOCATION, SET_COOKIE};
use axum::http::{self, HeaderMap, Method};
use http_body_util::Full;
use netsplit_core::config::application::request::split_url;
use netsplit_core::config::request_config::Login;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client as HttpClient;
use serde_json::Value as Json;

use super::cookies::{CookieJar, without_query};
use super::http_request::HttpRequest;
use super::protocol::compression::decode_body;
use super::protocol::framing::{MAX_RESPONSE_BYTES, WireError};
use super::protocol::{redis, sql};
use super::route::AttemptError;
use super::target::{ServiceDirectory, Target};
use super::values::undecodable_response_error;
use super::{Message, PreparedRequest, escape};

/// The maximum number of redirects that one request follows.
const MAX_REDIRECTS: usize = 10;

/// A response from a service.
#[derive(Clone, Debug)]
pub(crate) enum Response {
    /// An HTTP response with any status.
    Http(HttpResponse),
    Sql(Table),
    Redis(Json),
}

/// The last HTTP response to a request.
#[derive(Clone, Debug, Default)]
pub(crate) struct HttpResponse {
    pub(crate) status: u16,
    pub(crate) headers: HeaderMap,
    pub(crate) body: String,
    /// The redirects that were followed before this response.
    pub(crate) redirects: Vec<HttpResponse>,
}

/// The result of a SQL query.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Table {
    /// The column names of the last result set.
    pub(crate) columns: Vec<String>,
    /// The rows of the last result set.
    pub(crate) rows: Vec<Vec<Json>>,
    /// The number of changed rows, or `None` if no statement inserts, updates or deletes.
    pub(crate) changed_rows: Option<u64>,
    /// Whether the query ended with a rollback or left a transaction open.
    pub(crate) is_uncommitted: bool,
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
    net: Net,
    /// The cookies, which several clients can share.
    pub(crate) cookies: Rc<RefCell<CookieJar>>,
    http_clients: BTreeMap<(u16, Duration), HttpClient>,
    sql_clients: BTreeMap<(u16, Duration, Login), sql::Client>,
    redis_clients: BTreeMap<(u16, Duration, Login), redis::Client>,
}

impl ServiceClient {
    pub(crate) fn new(net: Net) -> ServiceClient {
        ServiceClient {
            net,
            cookies: Rc::default(),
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
        let (net, port) = (self.net.clone(), request.target.port);
        match &request.message {
            Message::Http(message) => {
                let hop = Hop { node: node.clone(), target: request.target.clone(), request: message.clone() };
                Ok(Response::Http(self.follow_redirects(hop, &request.directory, timeout).await?))
            }
            Message::Sql(dialect, login, query) => {
                let create_client = || sql::Client::new(net, port, login.clone(), timeout).with_all_columns();
                let client = self.sql_clients.entry((port, timeout, login.clone())).or_insert_with(create_client);
                let results = client.run(node, *dialect, std::slice::from_ref(query)).await;
                let mut results =
                    results.map_err(|failure| to_send_error(failure.attempt_error, failure.message.is_some()))?;
                let result = results.pop().unwrap_or_default();
                Ok(Response::Sql(Table {
                    columns: result.column_names,
                    rows: result.rows,
                    changed_rows: result.row_counts.into_iter().reduce(u64::saturating_add),
                    is_uncommitted: result.in_transaction || result.rolled_back,
                }))
            }
            Message::Redis(login, words) => {
                let create_client = || redis::Client::new(net, port, login.clone(), timeout);
                let client = self.redis_clients.entry((port, timeout, login.clone())).or_insert_with(create_client);
                let reply = client.call(node, words).await?;
                reply
                    .map(Response::Redis)
                    .map_err(|error| to_send_error(redis::classify_error(&words[0], &error), true))
            }
        }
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
                return Ok(HttpResponse { redirects, ..response });
            };
            if redirects.len() == MAX_REDIRECTS {
                return Err(CallError::Lost(format!("more than {MAX_REDIRECTS} redirects")));
            }
            redirects.push(HttpResponse { body: String::new(), ..response });
            hop = next_hop;
        }
    }

    async fn send_http(&mut self, hop: &Hop, timeout: Duration) -> Result<HttpResponse, CallError> {
        let Hop { node, target, request } = hop;
        let mut builder = http::Request::builder().method(&request.method).uri(&request.path);
        let mut cookies = self.cookies.borrow().pairs_for(&target.authority, &request.path);
        for (name, value) in &request.headers {
            if name == "cookie" {
                cookies.push(value.clone());
            } else {
                builder = builder.header(name, value);
            }
        }
        // hyper omits `Content-Length` for an empty body, but some servers require it for these methods.
        let needs_length =
            request.body.is_empty() && [Method::POST, Method::PUT, Method::PATCH].contains(&request.method);
        for (name, value, applies) in [
            ("host", target.authority.as_str(), true),
            ("user-agent", "netsplit", true),
            ("accept", "*/*", true),
            ("content-length", "0", needs_length),
            ("cookie", &cookies.join("; "), !cookies.is_empty()),
        ] {
            if applies && builder.headers_ref().is_some_and(|headers| !headers.contains_key(name)) {
                builder = builder.header(name, value);
            }
        }
        let message = builder.body(Full::new(request.body.clone().into()));
        let message = message.map_err(|error| CallError::NotSent(format!("invalid request: {error}")))?;
        let client = self.http_clients.entry((target.port, timeout)).or_insert_with(|| {
            HttpClient::new(self.net.clone(), timeout)
                .with_port(target.port)
                .with_body_limit(MAX_RESPONSE_BYTES, undecodable_response_error(&WireError::TooLarge))
        });
        let (head, body) = client.call(node, message).await?.into_parts();
        for header in head.headers.get_all(SET_COOKIE).iter().filter_map(|header| header.to_str().ok()) {
            self.cookies.borrow_mut().store(&target.authority, &request.path, header);
        }
        let body = decode_body(&head.headers, body).map_err(|error| undecodable_response_error(&error))?;
        let body = String::from_utf8_lossy(&body).into_owned();
        Ok(HttpResponse { status: head.status.as_u16(), headers: head.headers, body, redirects: Vec::new() })
    }
}

/// One HTTP request in a chain of redirects.
pub(super) struct Hop {
    pub(super) node: Arc<str>,
    pub(super) target: Target,
    pub(super) request: HttpRequest,
}

impl Hop {
    /// Returns the request that follows a redirect (RFC 9110, section 15.4). Returns `None` if the response is not a
    /// redirect to a service of the application.
    pub(super) fn redirected(mut self, response: &HttpResponse, directory: &ServiceDirectory) -> Option<Hop> {
        let is_redirect = self.request.follows_redirects && matches!(response.status, 301..=303 | 307 | 308);
        let location = response.headers.get(LOCATION).filter(|_| is_redirect)?;
        let location = escape::whole_url(&String::from_utf8_lossy(location.as_bytes()));
        let location = if location.starts_with("//") { format!("http:{location}") } else { location };
        let current_path = without_query(&self.request.path);
        self.request.path = match split_url(&location) {
            (Some(authority), path) => {
                if authority != self.target.authority {
                    self.target = directory.resolve_authority("", authority).ok()?;
                    self.node = self.target.nodes.first()?.clone();
                    self.request
                        .headers
                        .retain(|(name, _)| !["authorization", "cookie", "host"].contains(&name.as_str()));
                }
                format!("/{}", path.strip_prefix('/').unwrap_or(path))
            }
            (None, path) if path.starts_with('/') => path.to_owned(),
            (None, query) if query.is_empty() || query.starts_with('?') => format!("{current_path}{query}"),
            // The location has another scheme, such as `https:`.
            (None, path) if path.split(['/', '?']).next()?.contains(':') => return None,
            (None, path) => format!("{}/{}", current_path.rsplit_once('/')?.0, path.trim_start_matches("./")),
        };
        if response.status == 303 && self.request.method != Method::HEAD
            || response.status < 303 && self.request.method == Method::POST
        {
            (self.request.method, self.request.body) = (Method::GET, String::new());
            self.request.headers.retain(|(name, _)| !name.starts_with("content-"));
        }
        Some(self)
    }
}
