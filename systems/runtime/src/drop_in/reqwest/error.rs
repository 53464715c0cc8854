//! The error type, which classifies failures as reqwest does.

use std::{fmt, io};

use super::{StatusCode, Url};

/// The result of a request.
pub type Result<T> = std::result::Result<T, Error>;

pub(super) type BoxError = Box<dyn std::error::Error + Send + Sync>;

/// The error returned when a request gets no response or an unacceptable response.
///
/// Unlike in reqwest, the message is that of the cause, because a history stores only the message.
#[derive(Debug)]
pub struct Error {
    kind: Kind,
    cause: BoxError,
    url: Option<Box<Url>>,
}

/// The step that failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Builder,
    Connect,
    Request,
    Redirect,
    Status(StatusCode),
    Decode,
}

impl Error {
    pub(super) fn new(kind: Kind, cause: impl Into<BoxError>) -> Error {
        Error { kind, cause: cause.into(), url: None }
    }

    pub(super) fn builder(cause: impl Into<BoxError>) -> Error {
        Error::new(Kind::Builder, cause)
    }

    pub(super) fn timed_out(kind: Kind, message: impl Into<BoxError>) -> Error {
        Error::new(kind, io::Error::new(io::ErrorKind::TimedOut, message))
    }

    /// Returns `true` if any timeout expired.
    pub fn is_timeout(&self) -> bool {
        let first_cause: &(dyn std::error::Error + 'static) = &*self.cause;
        let causes = std::iter::successors(Some(first_cause), |cause| cause.source());
        causes
            .filter_map(|cause| cause.downcast_ref::<io::Error>())
            .any(|error| error.kind() == io::ErrorKind::TimedOut)
    }

    /// Returns `true` if connecting failed or exceeded `connect_timeout`. The timeout of the whole request does not count.
    pub fn is_connect(&self) -> bool {
        self.kind == Kind::Connect
    }

    /// Returns `true` if the request or the client is invalid.
    pub fn is_builder(&self) -> bool {
        self.kind == Kind::Builder
    }

    /// Returns `true` if a valid request got no response.
    pub fn is_request(&self) -> bool {
        matches!(self.kind, Kind::Connect | Kind::Request)
    }

    /// Returns `true` if the redirect policy returned an error.
    pub fn is_redirect(&self) -> bool {
        self.kind == Kind::Redirect
    }

    /// Returns `false`, because a request body cannot fail. See [`Error::is_decode`] for the response body.
    pub fn is_body(&self) -> bool {
        false
    }

    /// Returns `true` if the response body could not be read or parsed.
    pub fn is_decode(&self) -> bool {
        self.kind == Kind::Decode
    }

    /// Returns `true` if the error was caused by an HTTP error status.
    pub fn is_status(&self) -> bool {
        self.status().is_some()
    }

    /// Returns the HTTP status, if the error was caused by an error status.
    pub fn status(&self) -> Option<StatusCode> {
        if let Kind::Status(status) = self.kind { Some(status) } else { None }
    }

    /// Returns the URL that the error is about.
    pub fn url(&self) -> Option<&Url> {
        self.url.as_deref()
    }

    /// Sets the URL.
    #[must_use]
    pub fn with_url(self, url: Url) -> Error {
        Error { url: Some(Box::new(url)), ..self }
    }

    /// Removes the URL.
    #[must_use]
    pub fn without_url(self) -> Error {
        Error { url: None, ..self }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.cause.fmt(f)
    }
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        self.cause.source()
    }
}
