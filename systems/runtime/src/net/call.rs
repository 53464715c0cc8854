//! What may be concluded from a request that was not answered as it was meant: [`Unavailable`] is how a node says it,
//! [`CallError`] is what its caller concludes.

#[doc(hidden)]
pub use crate::compat::in_net_call::*;
use axum::response::{IntoResponse, Response as Answer};
use bytes::Bytes;
use hyper::header::HeaderName;
use hyper::{Response, StatusCode};

/// Why a call has no answer that the model could explain.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// Not one byte was sent: no effect.
    #[error("not sent: {0}")]
    NotSent(String),
    /// The system refused, and said that the call had no effect.
    #[error("refused: {0}")]
    Refused(String),
    /// Nobody knows: it may take effect at any time, or never.
    #[error("lost: {0}")]
    Lost(String),
}

/// Why a node could not answer, and what that says of the request's effect.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unavailable {
    /// The request had no effect and never will.
    #[error("{0}; no effect")]
    NoEffect(String),
    /// The request may still take effect.
    #[error("{0}; may still take effect")]
    MayTakeEffect(String),
    /// This variant never offers it.
    #[error("{0} is not offered by this variant")]
    NotOffered(&'static str),
    /// The node was to answer from its own copy, and has none.
    #[error("not cached at this node")]
    NotCached,
}

/// A peer that can't have seen a write has done nothing; one that may have seen it, may have.
impl From<CallError> for Unavailable {
    fn from(error: CallError) -> Unavailable {
        match error {
            CallError::NotSent(reason) | CallError::Refused(reason) => Unavailable::NoEffect(reason),
            CallError::Lost(reason) => Unavailable::MayTakeEffect(reason),
        }
    }
}

/// Says, on a 503, whether the request may still take effect: `none` or `unknown`.
pub const EFFECT_HEADER: HeaderName = HeaderName::from_static("effect");

impl IntoResponse for Unavailable {
    fn into_response(self) -> Answer {
        let text = self.to_string();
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

/// What may be concluded from any other answer: only one that says so had no effect.
pub(crate) fn classify_failure(response: &Response<Bytes>) -> CallError {
    let reason = format!("{}: {}", response.status().as_u16(), body_text(response));
    let has_no_effect = response.headers().get(EFFECT_HEADER).is_some_and(|effect| effect == "none");
    match response.status() {
        StatusCode::UNPROCESSABLE_ENTITY | StatusCode::NOT_IMPLEMENTED => CallError::Refused(reason),
        StatusCode::SERVICE_UNAVAILABLE if has_no_effect => CallError::Refused(reason),
        _ => CallError::Lost(reason),
    }
}

/// The text of an answer.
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
