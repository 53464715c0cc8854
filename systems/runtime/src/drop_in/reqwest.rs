//! A drop-in replacement for the subset of `reqwest` that services use to call each other: plain HTTP with text and
//! JSON bodies, on the simulated network.

#![expect(clippy::unused_async, reason = "the functions that these replace are async, so callers await them")]

use std::time::Duration;

use bytes::Bytes;
#[doc(no_inline)]
pub use hyper::{Method, StatusCode, Version, header};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use super::current_context;
use crate::net::call::CallError;
use crate::net::http_client::HttpClient;

/// The result of a request.
pub type Result<T> = std::result::Result<T, Error>;

/// The timeout that applies when the caller sets none. It is long enough to be effectively unlimited.
const DEFAULT_TIMEOUT: Duration = Duration::from_hours(1);

/// The error returned when a request gets no response or an unacceptable response.
#[derive(Debug, thiserror::Error)]
#[error("{what}")]
pub struct Error {
    /// The error message.
    what: String,
    status: Option<StatusCode>,
    connect_failed: bool,
    timed_out: bool,
}

impl Error {
    #[expect(clippy::needless_pass_by_value, reason = "`map_err` passes the error by value")]
    fn new(message: impl ToString) -> Error {
        Error { what: message.to_string(), status: None, connect_failed: false, timed_out: false }
    }

    /// Returns `true` if the request timed out.
    pub fn is_timeout(&self) -> bool {
        self.timed_out
    }

    /// Returns `true` if no connection could be established.
    pub fn is_connect(&self) -> bool {
        self.connect_failed
    }

    /// Returns `true` if the error was caused by an HTTP error status.
    pub fn is_status(&self) -> bool {
        self.status.is_some()
    }

    /// Returns the HTTP status, if the error was caused by an error status.
    pub fn status(&self) -> Option<StatusCode> {
        self.status
    }
}

/// A builder for a [`Client`].
#[derive(Clone, Debug, Default)]
pub struct ClientBuilder {
    timeout: Option<Duration>,
}

impl ClientBuilder {
    /// Creates a builder with the default settings.
    pub fn new() -> ClientBuilder {
        ClientBuilder::default()
    }

    /// Sets the timeout for each request.
    #[must_use]
    pub fn timeout(self, timeout: Duration) -> ClientBuilder {
        ClientBuilder { timeout: Some(timeout) }
    }

    /// Does nothing. Only the timeout for the whole request is supported.
    #[must_use]
    pub fn connect_timeout(self, _timeout: Duration) -> ClientBuilder {
        self
    }

    /// Creates a client on the current simulated node. Fails outside a simulation.
    pub fn build(self) -> Result<Client> {
        let (net, timeout) = (current_context().map_err(Error::new)?.net, self.timeout.unwrap_or(DEFAULT_TIMEOUT));
        Ok(Client { http: HttpClient::new(net, timeout), timeout })
    }
}

/// An HTTP client. Clones share the same connection pool.
#[derive(Clone, Debug)]
pub struct Client {
    http: HttpClient,
    timeout: Duration,
}

macro_rules! request_methods {
    ($($name:ident $method:ident),*) => {
        $(#[doc = concat!("A ", stringify!($method), " request.")]
        pub fn $name(&self, url: impl AsRef<str>) -> RequestBuilder {
            self.request(Method::$method, url)
        })*
    };
}

impl Client {
    /// Creates a client with the default settings. Panics outside a simulation.
    #[expect(clippy::new_without_default, reason = "a client can only be created on a node")]
    pub fn new() -> Client {
        ClientBuilder::new().build().expect("`Client::new` must be called on a simulated node")
    }

    /// Returns a builder, which can set a timeout.
    pub fn builder() -> ClientBuilder {
        ClientBuilder::new()
    }

    request_methods!(get GET, post POST, put PUT, patch PATCH, delete DELETE, head HEAD);

    /// Starts building a request with the given method and URL.
    pub fn request(&self, method: Method, url: impl AsRef<str>) -> RequestBuilder {
        let request = hyper::Request::builder().method(method).uri(url.as_ref());
        RequestBuilder { client: self.clone(), request, body: Ok(Bytes::new()) }
    }
}

/// A builder for a request that has not been sent yet.
#[derive(Debug)]
#[must_use = "the request is not sent until `send` is called"]
pub struct RequestBuilder {
    client: Client,
    request: hyper::http::request::Builder,
    body: Result<Bytes>,
}

impl RequestBuilder {
    /// Adds a header to the request.
    pub fn header(self, name: impl AsRef<str>, value: impl AsRef<str>) -> RequestBuilder {
        RequestBuilder { request: self.request.header(name.as_ref(), value.as_ref()), ..self }
    }

    /// Sets the request body.
    pub fn body(self, body: impl Into<Bytes>) -> RequestBuilder {
        RequestBuilder { body: Ok(body.into()), ..self }
    }

    /// Serializes `value` as JSON and uses it as the request body.
    pub fn json<T: Serialize + ?Sized>(self, value: &T) -> RequestBuilder {
        let body = serde_json::to_vec(value).map(Bytes::from).map_err(Error::new);
        RequestBuilder { body, ..self.header("content-type", "application/json") }
    }

    /// Sets a timeout for this request, overriding the client's timeout.
    pub fn timeout(self, timeout: Duration) -> RequestBuilder {
        let http = self.client.http.with_timeout(timeout);
        RequestBuilder { client: Client { http, timeout }, ..self }
    }

    /// Sends the request without retrying and waits for the complete response.
    pub async fn send(self) -> Result<Response> {
        let request = self.request.body(self.body?).map_err(Error::new)?;
        let start_time = Instant::now();
        let response = self.client.http.execute(request).await;
        response.map(Response).map_err(|error| Error {
            connect_failed: matches!(error, CallError::NotSent(_)),
            timed_out: start_time.elapsed() >= self.client.timeout,
            ..Error::new(error)
        })
    }
}

/// An HTTP response whose body has been fully received.
#[derive(Debug)]
pub struct Response(hyper::Response<Bytes>);

impl Response {
    /// Returns the status code.
    pub fn status(&self) -> StatusCode {
        self.0.status()
    }

    /// Returns the response headers.
    pub fn headers(&self) -> &header::HeaderMap {
        self.0.headers()
    }

    /// Converts a response with a 4xx or 5xx status into an error.
    pub fn error_for_status(self) -> Result<Response> {
        let status = self.status();
        if status.is_client_error() || status.is_server_error() {
            return Err(Error { status: Some(status), ..Error::new(status) });
        }
        Ok(self)
    }

    /// Returns the response body as bytes.
    pub async fn bytes(self) -> Result<Bytes> {
        Ok(self.0.into_body())
    }

    /// Returns the response body as text, replacing invalid UTF-8.
    pub async fn text(self) -> Result<String> {
        Ok(String::from_utf8_lossy(self.0.body()).into_owned())
    }

    /// Deserializes the response body as JSON.
    pub async fn json<T: DeserializeOwned>(self) -> Result<T> {
        serde_json::from_slice(self.0.body()).map_err(Error::new)
    }
}
