//! Evaluates `If-Match` and `If-None-Match` (RFC 9110, section 13).
//!
//! The entity tag of a link is its URL, and that of a lock is its holder's token. No resource has a modification date or
//! ranges, so the other preconditions must be ignored.

use std::future::Future;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response, Result};

use super::WriteResult;
use super::api::{MAX_CAS_ATTEMPTS, contention_error};
use super::headers::list_items;

/// The preconditions of a request.
#[derive(Debug)]
pub(super) struct Preconditions {
    if_match: Option<Tags>,
    if_none_match: Option<Tags>,
}

/// The entity tags that a header matches, without their quotes.
#[derive(Debug, PartialEq, Eq)]
enum Tags {
    Any,
    OneOf(Vec<String>),
}

/// The response to a malformed header.
pub(super) const MALFORMED: (StatusCode, &str) =
    (StatusCode::UNPROCESSABLE_ENTITY, "a precondition must be `*`, or urls or fencing tokens in double quotes");

/// Adds the header `ETag` to a response.
pub(super) fn with_tag(response: impl IntoResponse, tag: &str) -> Response {
    let mut response = response.into_response();
    if let Ok(quoted_tag) = HeaderValue::try_from(format!("\"{tag}\"")) {
        response.headers_mut().insert(header::ETAG, quoted_tag);
    }
    response
}

impl<S: Send + Sync> FromRequestParts<S> for Preconditions {
    type Rejection = (StatusCode, &'static str);

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Preconditions, Self::Rejection> {
        Ok(Preconditions {
            if_match: Tags::parse(&parts.headers, &header::IF_MATCH)?,
            if_none_match: Tags::parse(&parts.headers, &header::IF_NONE_MATCH)?,
        })
    }
}

impl Tags {
    /// Returns `None` if the header is absent.
    fn parse(headers: &HeaderMap, name: &HeaderName) -> Result<Option<Tags>, (StatusCode, &'static str)> {
        if !headers.contains_key(name) {
            return Ok(None);
        }
        let items = list_items(headers, name);
        if items == [b"*"] {
            return Ok(Some(Tags::Any));
        }

        let mut tags = Vec::new();
        for item in items {
            let weak_tag = item.strip_prefix(b"W/");
            let tag = unquote(weak_tag.unwrap_or(item)).ok_or(MALFORMED)?;
            // Only `If-None-Match` uses the weak comparison.
            if weak_tag.is_none() || name == header::IF_NONE_MATCH {
                tags.push(tag);
            }
        }
        Ok(Some(Tags::OneOf(tags)))
    }

    fn matches(&self, current_tag: Option<&str>) -> bool {
        match self {
            Tags::Any => current_tag.is_some(),
            Tags::OneOf(tags) => tags.iter().any(|tag| Some(tag.as_str()) == current_tag),
        }
    }
}

fn unquote(quoted_tag: &[u8]) -> Option<String> {
    let tag = quoted_tag.strip_prefix(b"\"")?.strip_suffix(b"\"")?;
    (!tag.contains(&b'"')).then(|| String::from_utf8_lossy(tag).into_owned())
}

impl Preconditions {
    /// Returns the status of a read whose preconditions fail. A missing resource has no `current_tag`.
    pub(super) fn check(&self, current_tag: Option<&str>) -> Result<(), StatusCode> {
        if self.if_match.as_ref().is_some_and(|tags| !tags.matches(current_tag)) {
            return Err(StatusCode::PRECONDITION_FAILED);
        }
        if self.if_none_match.as_ref().is_some_and(|tags| tags.matches(current_tag)) {
            return Err(StatusCode::NOT_MODIFIED);
        }
        Ok(())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.if_match.is_none() && self.if_none_match.is_none()
    }

    /// Returns whether the preconditions fail for every resource that exists.
    pub(super) fn require_absence(&self) -> bool {
        self.if_none_match == Some(Tags::Any)
    }

    /// Changes the existing resource `name` if the preconditions hold at that moment.
    ///
    /// `attempt` makes the change atomically. If it gets an expected tag, it must refuse every other tag and return the
    /// current tag, which the next attempt can expect.
    pub(super) async fn write<F>(&self, name: &str, attempt: impl Fn(Option<String>) -> F) -> Result<WriteResult>
    where
        F: Future<Output = Result<WriteResult>>,
    {
        let mut expected_tag = self.first_expected_tag();
        for _ in 0..MAX_CAS_ATTEMPTS {
            let is_other = |tag: &str| expected_tag.as_ref().is_some_and(|expected_tag| expected_tag != tag);
            match attempt(expected_tag.clone()).await? {
                WriteResult::Refused(Some(tag)) if is_other(&tag) && self.check(Some(&tag)).is_ok() => {
                    expected_tag = Some(tag);
                }
                // A missing resource fails `If-Match`, but not `If-None-Match`.
                WriteResult::Absent if self.if_match == Some(Tags::Any) => return Ok(WriteResult::Refused(None)),
                WriteResult::Refused(None) if expected_tag.is_some() && self.if_match.is_none() => {
                    return Ok(WriteResult::Absent);
                }
                result => return Ok(result),
            }
        }
        Err(contention_error(name, MAX_CAS_ATTEMPTS).into())
    }

    /// Returns `None` if every tag is acceptable. No resource has the empty tag, so expecting it only reads the current tag.
    fn first_expected_tag(&self) -> Option<String> {
        match (&self.if_match, &self.if_none_match) {
            (None | Some(Tags::Any), None) => None,
            (Some(Tags::OneOf(tags)), _) => {
                Some(tags.iter().find(|tag| self.check(Some(tag)).is_ok()).cloned().unwrap_or_default())
            }
            _ => Some(String::new()),
        }
    }
}
