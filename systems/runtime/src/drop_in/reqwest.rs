//! The part of `reqwest` with which services ask one another: plain HTTP, with texts and JSON, on a simulated network.

#![expect(clippy::unused_async, reason = "the functions that these replace are async, so callers await them")]

use std::time::Duration;

use bytes::Bytes;
pub use hyper::{Method, StatusCode, Version, header};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use super::current_context;
use crate::net::call::CallError;
use crate::net::http_client::HttpClient;

/// What a request gives.
pub type Result<T> = std::result::Result<T, Error>;

/// Without a timeout a request may take so long.
const DEFAULT_TIMEOUT: Duration = Duration::from_hours(1);

/// Why a request has no answer, or not the one that was wanted.
#[derive(Debug, thiserror::Error)]
#[error("{what}")]
pub struct Error {
    what: String,
    status: Option<StatusCode>,
    not_sent: bool,
    timed_out: bool,
}

impl Error {
    #[expect(clippy::needless_pass_by_value, reason = "`map_err` passes the error by value")]
    fn new(message: impl ToString) -> Error {
        Error { what: message.to_string(), status: None, not_sent: false, timed_out: false }
    }

    /// The time was over.
    pub fn is_timeout(&self) -> bool {
        self.timed_out
    }

    /// There was no connection.
    pub fn is_connect(&self) -> bool {
        self.not_sent
    }

    /// The status was an error.
    pub fn is_status(&self) -> bool {
        self.status.is_some()
    }

    /// The status, if that was the error.
    pub fn status(&self) -> Option<StatusCode> {
        self.status
    }
}

/// Makes a client.
#[derive(Clone, Debug, Default)]
pub struct ClientBuilder {
    timeout: Option<Duration>,
}

impl ClientBuilder {
    /// With the defaults.
    pub fn new() -> ClientBuilder {
        ClientBuilder::default()
    }

    /// How long a request may take.
    #[must_use]
    pub fn timeout(self, timeout: Duration) -> ClientBuilder {
        ClientBuilder { timeout: Some(timeout) }
    }

    /// Only the whole request has a timeout here.
    #[must_use]
    pub fn connect_timeout(self, _timeout: Duration) -> ClientBuilder {
        self
    }

    /// The client of the node that runs this.
    pub fn build(self) -> Result<Client> {
        let (net, timeout) = (current_context().map_err(Error::new)?.net, self.timeout.unwrap_or(DEFAULT_TIMEOUT));
        Ok(Client { http: HttpClient::new(net, timeout), timeout })
    }
}

/// Sends requests; clones share their connections.
#[derive(Clone, Debug)]
pub struct Client {
    http: HttpClient,
    timeout: Duration,
}

macro_rules! methods {
    ($($name:ident $method:ident),*) => {
        $(#[doc = concat!("A ", stringify!($method), " request.")]
        pub fn $name(&self, url: impl AsRef<str>) -> RequestBuilder {
            self.request(Method::$method, url)
        })*
    };
}

impl Client {
    /// A client without a timeout. It panics outside of a simulation.
    #[expect(clippy::new_without_default, reason = "a client can only be created on a node")]
    pub fn new() -> Client {
        ClientBuilder::new().build().expect("`Client::new` must be called on a simulated node")
    }

    /// To choose a timeout.
    pub fn builder() -> ClientBuilder {
        ClientBuilder::new()
    }

    methods!(get GET, post POST, put PUT, patch PATCH, delete DELETE, head HEAD);

    /// A request of any method.
    pub fn request(&self, method: Method, url: impl AsRef<str>) -> RequestBuilder {
        let request = hyper::Request::builder().method(method).uri(url.as_ref());
        RequestBuilder { client: self.clone(), request, body: Ok(Bytes::new()) }
    }
}

/// A request that was not sent yet.
#[derive(Debug)]
#[must_use = "the request is not sent until `send` is called"]
pub struct RequestBuilder {
    client: Client,
    request: hyper::http::request::Builder,
    body: Result<Bytes>,
}

impl RequestBuilder {
    /// With a header.
    pub fn header(self, name: impl AsRef<str>, value: impl AsRef<str>) -> RequestBuilder {
        RequestBuilder { request: self.request.header(name.as_ref(), value.as_ref()), ..self }
    }

    /// With a body.
    pub fn body(self, body: impl Into<Bytes>) -> RequestBuilder {
        RequestBuilder { body: Ok(body.into()), ..self }
    }

    /// With a value as JSON.
    pub fn json<T: Serialize + ?Sized>(self, value: &T) -> RequestBuilder {
        let body = serde_json::to_vec(value).map(Bytes::from).map_err(Error::new);
        RequestBuilder { body, ..self.header("content-type", "application/json") }
    }

    /// How long it may take, in the place of the client's timeout.
    pub fn timeout(self, timeout: Duration) -> RequestBuilder {
        let http = self.client.http.with_timeout(timeout);
        RequestBuilder { client: Client { http, timeout }, ..self }
    }

    /// Sends it once, and awaits the whole answer.
    pub async fn send(self) -> Result<Response> {
        let request = self.request.body(self.body?).map_err(Error::new)?;
        let started = Instant::now();
        let response = self.client.http.execute(request).await;
        response.map(Response).map_err(|error| Error {
            not_sent: matches!(error, CallError::NotSent(_)),
            timed_out: started.elapsed() >= self.client.timeout,
            ..Error::new(error)
        })
    }
}

/// An answer.
#[derive(Debug)]
pub struct Response(hyper::Response<Bytes>);

impl Response {
    /// Its status.
    pub fn status(&self) -> StatusCode {
        self.0.status()
    }

    /// Its headers.
    pub fn headers(&self) -> &header::HeaderMap {
        self.0.headers()
    }

    /// An error if the status is one.
    pub fn error_for_status(self) -> Result<Response> {
        let status = self.status();
        if status.is_client_error() || status.is_server_error() {
            return Err(Error { status: Some(status), ..Error::new(status) });
        }
        Ok(self)
    }

    /// Its body.
    pub async fn bytes(self) -> Result<Bytes> {
        Ok(self.0.into_body())
    }

    /// Its body as a text.
    pub async fn text(self) -> Result<String> {
        Ok(String::from_utf8_lossy(self.0.body()).into_owned())
    }

    /// What its body says as JSON.
    pub async fn json<T: DeserializeOwned>(self) -> Result<T> {
        serde_json::from_slice(self.0.body()).map_err(Error::new)
    }
}
