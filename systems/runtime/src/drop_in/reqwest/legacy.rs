//! Sends the requests of plans that lack `Behavior::Kernels`, whose stored runs must not change.
//!
//! These requests follow no redirects, wait for the whole response, and use a new connection if they have their own timeout.

use std::time::Duration;

use tokio::time::Instant;

use super::error::Kind;
use super::{ClientBuilder, Error, Request, Response, Result, Url};
use crate::net::Net;
use crate::net::call::CallError;
use crate::net::http_client::HttpClient;

/// The timeout that applies when the caller sets none. It is long enough to be effectively unlimited.
const DEFAULT_TIMEOUT: Duration = Duration::from_hours(1);

#[derive(Debug)]
pub(super) struct LegacyClient {
    http: HttpClient,
    timeout: Duration,
}

impl LegacyClient {
    /// Returns `None` in a newer plan, or if the client has a setting that no legacy run was recorded with.
    pub(super) fn new(net: Net, settings: &ClientBuilder) -> Option<LegacyClient> {
        if !net.is_legacy() || settings.redirect.is_some() || settings.read_timeout.is_some() {
            return None;
        }
        let timeout = settings.timeout.unwrap_or(DEFAULT_TIMEOUT);
        Some(LegacyClient { http: HttpClient::new(net, timeout), timeout })
    }

    pub(super) async fn send(&self, request: Request) -> Result<Response> {
        let is_url_unchanged = Url::parse(&request.url_text).as_ref() == Ok(&request.url);
        let target = if is_url_unchanged { &request.url_text } else { request.url.as_str() };
        let http = request.timeout.map_or_else(|| self.http.clone(), |timeout| self.http.with_timeout(timeout));

        let start_time = Instant::now();
        let error = match http.execute(request.to_http(target)?).await {
            Ok(response) => return Ok(Response::complete(response, request.url)),
            Err(error) => error,
        };

        let kind = if matches!(error, CallError::NotSent(_)) { Kind::Connect } else { Kind::Request };
        if start_time.elapsed() >= request.timeout.unwrap_or(self.timeout) {
            return Err(Error::timed_out(kind, error));
        }
        Err(Error::new(kind, error))
    }
}
