//! Redirect policies. By default, a client follows up to 10 redirects.
//!
//! The rules are those of reqwest's `redirect` module and of `tower_http::follow_redirect`.

use std::fmt;

use super::error::{BoxError, Kind};
use super::header::{LOCATION, REFERER};
use super::{Error, Method, Request, Response, Result, StatusCode, Url};

/// The headers that are not sent to another scheme, host or port.
const SENSITIVE_HEADERS: [&str; 5] = ["authorization", "cookie", "cookie2", "proxy-authorization", "www-authenticate"];

/// The headers that are dropped with the body.
const PAYLOAD_HEADERS: [&str; 4] = ["content-type", "content-length", "content-encoding", "transfer-encoding"];

/// Decides which redirects a client follows.
#[non_exhaustive]
pub struct Policy(Box<dyn Fn(Attempt<'_>) -> Action + Send + Sync>);

impl Policy {
    /// Follows up to `max` redirects, and fails at the next redirect.
    pub fn limited(max: usize) -> Policy {
        Policy::custom(move |attempt| {
            if attempt.previous.len() > max { attempt.error("too many redirects") } else { attempt.follow() }
        })
    }

    /// Returns every redirect as the response.
    pub fn none() -> Policy {
        Policy::custom(|_| Action(Decision::Stop))
    }

    /// Calls `policy` for each redirect. The function must detect loops itself.
    pub fn custom(policy: impl Fn(Attempt<'_>) -> Action + Send + Sync + 'static) -> Policy {
        Policy(Box::new(policy))
    }

    /// Applies this policy, for example as part of a custom policy.
    pub fn redirect(&self, attempt: Attempt<'_>) -> Action {
        (self.0)(attempt)
    }

    /// Returns the URL to request next, or `None` if `response` is final.
    pub(super) fn next_url(&self, response: &Response, previous: &[Url]) -> Result<Option<Url>> {
        let Some(url) = location(response) else { return Ok(None) };

        match self.redirect(Attempt { status: response.status(), url: &url, previous }).0 {
            Decision::Follow => Ok(Some(url)),
            Decision::Stop => Ok(None),
            Decision::Fail(cause) => Err(Error::new(Kind::Redirect, cause).with_url(response.url().clone())),
        }
    }
}

impl Default for Policy {
    fn default() -> Policy {
        Policy::limited(10)
    }
}

impl fmt::Debug for Policy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Policy").finish_non_exhaustive()
    }
}

/// A redirect that a policy must decide on.
#[derive(Debug)]
#[non_exhaustive]
pub struct Attempt<'a> {
    status: StatusCode,
    url: &'a Url,
    previous: &'a [Url],
}

impl Attempt<'_> {
    /// Returns the status of the redirect.
    pub fn status(&self) -> StatusCode {
        self.status
    }

    /// Returns the target of the redirect.
    pub fn url(&self) -> &Url {
        self.url
    }

    /// Returns the URLs that have been requested, starting with the original URL.
    pub fn previous(&self) -> &[Url] {
        self.previous
    }

    /// Follows the redirect.
    pub fn follow(self) -> Action {
        Action(Decision::Follow)
    }

    /// Returns the redirect as the response.
    pub fn stop(self) -> Action {
        Action(Decision::Stop)
    }

    /// Fails the request.
    pub fn error(self, error: impl Into<BoxError>) -> Action {
        Action(Decision::Fail(error.into()))
    }
}

/// The decision of a policy.
#[derive(Debug)]
#[non_exhaustive]
pub struct Action(Decision);

#[derive(Debug)]
enum Decision {
    Follow,
    Stop,
    Fail(BoxError),
}

fn location(response: &Response) -> Option<Url> {
    if !matches!(response.status().as_u16(), 301..=303 | 307 | 308) {
        return None;
    }
    let location = str::from_utf8(response.headers().get(LOCATION)?.as_bytes()).ok()?;
    response.url().join(location).ok()
}

/// Turns `request` into the request that follows a redirect to `url`.
pub(super) fn retarget(request: &mut Request, status: StatusCode, url: Url, sends_referer: bool) {
    let drops_body = match status {
        StatusCode::MOVED_PERMANENTLY | StatusCode::FOUND => request.method == Method::POST,
        status => status == StatusCode::SEE_OTHER,
    };
    if drops_body {
        request.body = None;
        remove_headers(request, &PAYLOAD_HEADERS);
        if request.method != Method::HEAD {
            request.method = Method::GET;
        }
    }

    if url.origin() != request.url.origin() {
        remove_headers(request, &SENSITIVE_HEADERS);
    }
    if sends_referer && let Ok(referer) = request.absolute_target().parse() {
        request.headers.insert(REFERER, referer);
    }
    request.url = url;
}

fn remove_headers(request: &mut Request, names: &[&str]) {
    for name in names {
        request.headers.remove(*name);
    }
}
