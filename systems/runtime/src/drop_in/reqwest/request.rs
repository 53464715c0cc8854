//! A request that is ready to be sent.

use std::time::Duration;

use bytes::Bytes;
use url::Position;

use super::header::HeaderMap;
use super::{Body, Error, Method, Result, Url};

/// A request for [`super::Client::execute`].
#[derive(Debug)]
#[non_exhaustive]
pub struct Request {
    pub(super) method: Method,
    pub(super) url: Url,
    pub(super) headers: HeaderMap,
    pub(super) body: Option<Body>,
    pub(super) timeout: Option<Duration>,
}

impl Request {
    /// Creates a request without headers or a body.
    pub fn new(method: Method, url: Url) -> Request {
        Request { method, url, headers: HeaderMap::new(), body: None, timeout: None }
    }

    /// Returns the method.
    pub fn method(&self) -> &Method {
        &self.method
    }

    /// Returns a mutable reference to the method.
    pub fn method_mut(&mut self) -> &mut Method {
        &mut self.method
    }

    /// Returns the URL.
    pub fn url(&self) -> &Url {
        &self.url
    }

    /// Returns a mutable reference to the URL.
    pub fn url_mut(&mut self) -> &mut Url {
        &mut self.url
    }

    /// Returns the headers.
    pub fn headers(&self) -> &HeaderMap {
        &self.headers
    }

    /// Returns a mutable reference to the headers.
    pub fn headers_mut(&mut self) -> &mut HeaderMap {
        &mut self.headers
    }

    /// Returns the body.
    pub fn body(&self) -> Option<&Body> {
        self.body.as_ref()
    }

    /// Returns a mutable reference to the body.
    pub fn body_mut(&mut self) -> &mut Option<Body> {
        &mut self.body
    }

    /// Returns the timeout.
    pub fn timeout(&self) -> Option<&Duration> {
        self.timeout.as_ref()
    }

    /// Returns a mutable reference to the timeout.
    pub fn timeout_mut(&mut self) -> &mut Option<Duration> {
        &mut self.timeout
    }

    /// Copies the request. This always succeeds, because the body is in memory.
    pub fn try_clone(&self) -> Option<Request> {
        Some(Request {
            method: self.method.clone(),
            url: self.url.clone(),
            headers: self.headers.clone(),
            body: self.body.as_ref().map(|body| Body(body.0.clone())),
            timeout: self.timeout,
        })
    }

    /// Returns the URL without credentials or a fragment.
    pub(super) fn absolute_target(&self) -> String {
        format!("{}://{}", self.url.scheme(), &self.url[Position::BeforeHost..Position::AfterQuery])
    }

    pub(super) fn to_http(&self, target: &str) -> Result<hyper::Request<Bytes>> {
        let mut request = hyper::Request::new(self.body.as_ref().map_or_default(|body| body.0.clone()));
        *request.uri_mut() = target.parse().map_err(Error::builder)?;
        request.method_mut().clone_from(&self.method);
        request.headers_mut().clone_from(&self.headers);
        Ok(request)
    }
}
