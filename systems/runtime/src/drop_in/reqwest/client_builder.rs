//! The settings of a client.

use std::sync::Arc;
use std::time::Duration;

use super::conversions::IntoHeaderValue;
use super::header::{HeaderMap, USER_AGENT};
use super::redirect::Policy;
use super::{Client, Error, Result};

/// A builder for a [`Client`].
#[derive(Clone, Debug)]
pub struct ClientBuilder {
    pub(super) timeout: Option<Duration>,
    pub(super) connect_timeout: Option<Duration>,
    pub(super) read_timeout: Option<Duration>,
    pub(super) tcp_user_timeout: Option<Duration>,
    pub(super) pool_idle_timeout: Option<Duration>,
    pub(super) pool_max_idle_per_host: usize,
    pub(super) default_headers: HeaderMap,
    pub(super) redirect: Option<Arc<Policy>>,
    pub(super) referer: bool,
    error: Option<Arc<Error>>,
}

impl Default for ClientBuilder {
    fn default() -> ClientBuilder {
        ClientBuilder {
            timeout: None,
            connect_timeout: None,
            read_timeout: None,
            tcp_user_timeout: Some(Duration::from_secs(30)),
            pool_idle_timeout: Some(Duration::from_secs(90)),
            pool_max_idle_per_host: usize::MAX,
            default_headers: HeaderMap::new(),
            redirect: None,
            referer: true,
            error: None,
        }
    }
}

impl ClientBuilder {
    /// Creates a builder with the default settings.
    pub fn new() -> ClientBuilder {
        ClientBuilder::default()
    }

    /// Sets the timeout for each request, including its redirects and its response body.
    #[must_use]
    pub fn timeout(self, timeout: Duration) -> ClientBuilder {
        ClientBuilder { timeout: Some(timeout), ..self }
    }

    /// Sets the timeout for opening a connection.
    #[must_use]
    pub fn connect_timeout(self, timeout: Duration) -> ClientBuilder {
        ClientBuilder { connect_timeout: Some(timeout), ..self }
    }

    /// Sets the timeout for the response headers, and for each part of the body.
    #[must_use]
    pub fn read_timeout(self, timeout: Duration) -> ClientBuilder {
        ClientBuilder { read_timeout: Some(timeout), ..self }
    }

    /// Sets how long sent data may stay unacknowledged. The default is 30 seconds.
    #[must_use]
    pub fn tcp_user_timeout(self, timeout: impl Into<Option<Duration>>) -> ClientBuilder {
        ClientBuilder { tcp_user_timeout: timeout.into(), ..self }
    }

    /// Sets how long an idle connection can be reused. The default is 90 seconds.
    #[must_use]
    pub fn pool_idle_timeout(self, timeout: impl Into<Option<Duration>>) -> ClientBuilder {
        ClientBuilder { pool_idle_timeout: timeout.into(), ..self }
    }

    /// Sets the maximum number of idle connections to each server.
    #[must_use]
    pub fn pool_max_idle_per_host(self, max: usize) -> ClientBuilder {
        ClientBuilder { pool_max_idle_per_host: max, ..self }
    }

    /// Sets the redirect policy. The default follows up to 10 redirects.
    #[must_use]
    pub fn redirect(self, policy: Policy) -> ClientBuilder {
        ClientBuilder { redirect: Some(Arc::new(policy)), ..self }
    }

    /// Sets whether a redirected request has a `Referer` header. The default is `true`.
    #[must_use]
    pub fn referer(self, enable: bool) -> ClientBuilder {
        ClientBuilder { referer: enable, ..self }
    }

    /// Sets headers for every request that does not set them itself.
    #[must_use]
    pub fn default_headers(mut self, headers: HeaderMap) -> ClientBuilder {
        self.default_headers.extend(headers);
        self
    }

    /// Sets the default `User-Agent` header.
    #[must_use]
    pub fn user_agent<M>(mut self, value: impl IntoHeaderValue<M>) -> ClientBuilder {
        match value.into_header_value() {
            Ok(value) => drop(self.default_headers.insert(USER_AGENT, value)),
            Err(error) => self.error = Some(Arc::new(error)),
        }
        self
    }

    /// Logs a warning, because the simulated TCP sends no keepalive probes.
    #[must_use]
    pub fn tcp_keepalive(self, idle_time: impl Into<Option<Duration>>) -> ClientBuilder {
        if idle_time.into().is_some() {
            tracing::warn!("`tcp_keepalive` has no effect in a simulation");
        }
        self
    }

    /// Does nothing, because the simulated network never delays small segments.
    #[must_use]
    pub fn tcp_nodelay(self, _enable: bool) -> ClientBuilder {
        self
    }

    /// Does nothing, because there are no proxies.
    #[must_use]
    pub fn no_proxy(self) -> ClientBuilder {
        self
    }

    /// Does nothing, because every request uses HTTP/1.1.
    #[must_use]
    pub fn http1_only(self) -> ClientBuilder {
        self
    }

    /// Does nothing, because there is no TLS.
    #[must_use]
    pub fn use_rustls_tls(self) -> ClientBuilder {
        self
    }

    /// Does nothing, because there is no TLS.
    #[must_use]
    pub fn danger_accept_invalid_certs(self, _accept: bool) -> ClientBuilder {
        self
    }

    /// Does nothing, because the client never requests compression.
    #[must_use]
    pub fn gzip(self, _enable: bool) -> ClientBuilder {
        self
    }

    /// Creates the client. Fails if a setting is invalid.
    pub fn build(self) -> Result<Client> {
        match self.error {
            Some(error) => Err(Error::builder(error)),
            None => Ok(Client::with_settings(self)),
        }
    }
}
