//! A response, and the ways to read its body.

use bytes::{Bytes, BytesMut};
use futures::Stream;
use http_body_util::BodyExt;
use hyper::body::{Body, Incoming};
use serde::de::DeserializeOwned;

use super::error::Kind;
use super::header::HeaderMap;
use super::timeouts::Timeouts;
use super::{Error, Result, StatusCode, Url, Version};

/// An HTTP response, whose body may still be arriving.
#[derive(Debug)]
pub struct Response {
    inner: hyper::Response<Incoming>,
    url: Url,
    timeouts: Timeouts,
}

impl Response {
    pub(super) fn new(inner: hyper::Response<Incoming>, url: Url, timeouts: Timeouts) -> Response {
        Response { inner, url, timeouts }
    }

    /// Returns the status code.
    pub fn status(&self) -> StatusCode {
        self.inner.status()
    }

    /// Returns the HTTP version.
    pub fn version(&self) -> Version {
        self.inner.version()
    }

    /// Returns the response headers.
    pub fn headers(&self) -> &HeaderMap {
        self.inner.headers()
    }

    /// Returns a mutable reference to the response headers.
    pub fn headers_mut(&mut self) -> &mut HeaderMap {
        self.inner.headers_mut()
    }

    /// Returns the URL after all redirects.
    pub fn url(&self) -> &Url {
        &self.url
    }

    /// Returns the size of the unread body in bytes, if it is known.
    pub fn content_length(&self) -> Option<u64> {
        self.inner.size_hint().exact()
    }

    /// Converts a response with a 4xx or 5xx status into an error.
    pub fn error_for_status(self) -> Result<Response> {
        self.error_for_status_ref()?;
        Ok(self)
    }

    /// Like [`Response::error_for_status`], but keeps the response.
    pub fn error_for_status_ref(&self) -> Result<&Response> {
        let status = self.status();
        if status.is_client_error() || status.is_server_error() {
            return Err(Error::new(Kind::Status(status), status.to_string()).with_url(self.url.clone()));
        }
        Ok(self)
    }

    /// Returns the next part of the body, or `None` at its end.
    pub async fn chunk(&mut self) -> Result<Option<Bytes>> {
        let read = async {
            let frame = self.inner.frame().await.transpose().map_err(|cause| Error::new(Kind::Decode, cause))?;
            Ok(frame.and_then(|frame| frame.into_data().ok()))
        };
        self.timeouts.limit(Kind::Decode, read).await.map_err(|error| error.with_url(self.url.clone()))
    }

    /// Returns the parts of the body as they arrive.
    pub fn bytes_stream(self) -> impl Stream<Item = Result<Bytes>> + Unpin {
        Box::pin(futures::stream::try_unfold(self, |mut response| async move {
            Ok(response.chunk().await?.map(|chunk| (chunk, response)))
        }))
    }

    /// Returns the response body as bytes.
    pub async fn bytes(mut self) -> Result<Bytes> {
        let mut bytes = BytesMut::new();
        while let Some(chunk) = self.chunk().await? {
            bytes.extend_from_slice(&chunk);
        }
        Ok(bytes.freeze())
    }

    /// Returns the response body as text, replacing invalid UTF-8.
    pub async fn text(self) -> Result<String> {
        Ok(String::from_utf8_lossy(&self.bytes().await?).into_owned())
    }

    /// Deserializes the response body as JSON.
    pub async fn json<T: DeserializeOwned>(self) -> Result<T> {
        let url = self.url.clone();
        serde_json::from_slice(&self.bytes().await?).map_err(|cause| Error::new(Kind::Decode, cause).with_url(url))
    }
}
