//! Errors that describe whether a failed request took effect. A node reports the failure as [`Unavailable`], and the
//! caller receives a [`CallError`].

use axum::response::{IntoResponse, Response as Answer};
use bytes::Bytes;
use hyper::header::HeaderName;
use hyper::{Response, StatusCode};

use crate::annotations::failures::{FailureReason, pass_on};

/// The reason why a call produced no usable response, classified by whether the request may have taken effect.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// No bytes were sent, so the request had no effect.
    #[error("not sent: {0}")]
    NotSent(String),
    /// The system rejected the request and reported that it had no effect.
    #[error("refused: {0}")]
    Refused(String),
    /// The outcome is unknown. The request may take effect at any time, or never.
    #[error("lost: {0}")]
    Lost(String),
}

impl CallError {
    /// Returns the text after the outcome.
    pub fn reason(&self) -> &str {
        let (CallError::NotSent(reason) | CallError::Refused(reason) | CallError::Lost(reason)) = self;
        reason
    }

    /// Like `to_string`, but a report can still tell why the call failed.
    pub fn describe(&self) -> String {
        pass_on(self.reason(), self.to_string())
    }

    pub(super) fn broken_connection(node: &str, error: impl std::fmt::Display) -> CallError {
        let text = format!("the connection to {node} broke: {error}");
        CallError::Lost(FailureReason::ConnectionBroke(node.into()).sent_as(text))
    }

    pub(super) fn no_reply(node: &str, timeout: std::time::Duration) -> CallError {
        let text = format!("{node} did not answer within {timeout:?}");
        CallError::Lost(FailureReason::NoReply(node.into()).sent_as(text))
    }

    /// Returns the error for a request that was not sent because `node` could not be reached.
    pub(crate) fn unreachable(node: &str, text: String) -> CallError {
        CallError::NotSent(FailureReason::Unreachable(node.into()).sent_as(text))
    }
}

/// The reason why a node could not serve a request, and whether the request may still take effect.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unavailable {
    /// The request had no effect and never will.
    #[error("{0}; no effect")]
    NoEffect(String),
    /// The request may still take effect.
    #[error("{0}; may still take effect")]
    MayTakeEffect(String),
    /// This variant of the system does not support the operation.
    #[error("{0} is not offered by this variant")]
    NotOffered(&'static str),
    /// The request required a read from the node's local cache, and the cache has no entry.
    #[error("not cached at this node")]
    NotCached,
}

/// A write that was not sent or was refused has no effect. A write that may have reached the peer may take effect.
impl From<CallError> for Unavailable {
    fn from(error: CallError) -> Unavailable {
        match error {
            CallError::NotSent(reason) | CallError::Refused(reason) => Unavailable::NoEffect(reason),
            CallError::Lost(reason) => Unavailable::MayTakeEffect(reason),
        }
    }
}

/// The header on a 503 response that states whether the request may still take effect. Its value is `none` or
/// `unknown`.
pub const EFFECT_HEADER: HeaderName = HeaderName::from_static("effect");

impl IntoResponse for Unavailable {
    fn into_response(self) -> Answer {
        let text = self.to_string();
        let text = match &self {
            Unavailable::NoEffect(reason) | Unavailable::MayTakeEffect(reason) => {
                // A reason that the node has recorded takes precedence.
                pass_on(&FailureReason::Unexplained(reason.clone()).sent_as(reason), text)
            }
            Unavailable::NotOffered(_) => {
                FailureReason::Design("this design does not support the request").sent_as(text)
            }
            Unavailable::NotCached => FailureReason::Unexplained(text.clone()).sent_as(text),
        };

        match self {
            Unavailable::NoEffect(_) => {
                (StatusCode::SERVICE_UNAVAILABLE, [(EFFECT_HEADER, "none")], text).into_response()
            }
            Unavailable::MayTakeEffect(_) => {
                (StatusCode::SERVICE_UNAVAILABLE, [(EFFECT_HEADER, "unknown")], text).into_response()
            }
            Unavailable::NotOffered(_) => (StatusCode::NOT_IMPLEMENTED, text).into_response(),
            Unavailable::NotCached => (StatusCode::GATEWAY_TIMEOUT, text).into_response(),
        }
    }
}

/// Converts an unexpected response into a [`CallError`]. The outcome is unknown unless the response states that the
/// request had no effect.
pub(crate) fn classify_failure(response: &Response<Bytes>) -> CallError {
    let body = body_text(response);
    let reason = pass_on(&body, format!("{}: {body}", response.status().as_u16()));
    let has_no_effect = response.headers().get(EFFECT_HEADER).is_some_and(|effect| effect == "none");
    match response.status() {
        StatusCode::UNPROCESSABLE_ENTITY | StatusCode::NOT_IMPLEMENTED => CallError::Refused(reason),
        StatusCode::SERVICE_UNAVAILABLE if has_no_effect => CallError::Refused(reason),
        _ => CallError::Lost(reason),
    }
}

/// Returns the response body as text, replacing invalid UTF-8.
pub(crate) fn body_text(response: &Response<Bytes>) -> String {
    String::from_utf8_lossy(response.body()).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn response(status: u16, effect: Option<&str>) -> Response<Bytes> {
        let mut response = Response::builder().status(status);
        if let Some(effect) = effect {
            response = response.header(EFFECT_HEADER, effect);
        }
        response.body(Bytes::from_static(b"why")).expect("the status and header are valid")
    }

    #[test]
    fn outcome_is_unknown_unless_the_response_rules_out_an_effect() {
        for (status, effect, expect_refused) in [
            (503, Some("none"), true),
            (503, Some("unknown"), false),
            (503, None, false),
            (422, None, true),
            (501, None, true),
            (500, Some("none"), false),
            (504, None, false),
            (200, None, false),
        ] {
            let failure = classify_failure(&response(status, effect));
            assert_eq!(matches!(failure, CallError::Refused(_)), expect_refused, "{status} {effect:?}: {failure}");
            assert_eq!(matches!(failure, CallError::Lost(_)), !expect_refused, "{status} {effect:?}: {failure}");
        }
    }
}
