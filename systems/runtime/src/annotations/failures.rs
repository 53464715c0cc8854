//! The reasons for which requests fail.
//!
//! A node sends its client an error as text. That text is part of the digest, so it can neither become a type nor be
//! reworded. The code that writes the text therefore also records a [`FailureReason`] for it, and each layer that adds
//! to the text passes the reason on.

use std::collections::BTreeMap;

use super::ErrorDetails;
use crate::context::RunContext;

/// Why a request failed. The `Display` form is meant for a reader who does not know the code.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum FailureReason {
    /// No connection to this host could be opened.
    #[error("{0} is unreachable")]
    Unreachable(String),
    /// The connection to this host ended before its reply.
    #[error("the connection to {0} broke")]
    ConnectionBroke(String),
    /// The request to this host timed out.
    #[error("{0} did not reply in time")]
    NoReply(String),
    /// Too few replicas replied.
    #[error("the quorum is {needed}, but {replied} replied")]
    MissedQuorum {
        /// The number of replies that count toward the quorum.
        replied: usize,
        /// The size of the quorum.
        needed: usize,
    },
    /// The response, which has this status and body, is not among those of the API.
    #[error("HTTP {0} {1:?}, which is not a valid response to this request")]
    UnexpectedResponse(u16, String),
    /// A reason that is specific to one design.
    #[error("{0}")]
    Design(&'static str),
    /// The node gave this text, and recorded no reason for it.
    #[error("{0}")]
    Unexplained(String),
}

impl FailureReason {
    /// Records this reason as the meaning of `text`, and returns the text.
    pub fn sent_as(self, text: impl Into<String>) -> String {
        let text = text.into();
        record(&text, |_| Some(Failure { reason: self, words: text.clone() }));
        text
    }

    /// Returns the reason that the current run has recorded for `text`.
    pub fn of(text: &str) -> Option<FailureReason> {
        RunContext::with(|context| context.errors.borrow().failures.get(text).map(|failure| failure.reason.clone()))
    }
}

/// Records that `outer`, which passes the error `inner` on, has the same reason. Returns `outer`.
pub(crate) fn pass_on(inner: &str, outer: String) -> String {
    record(&outer, |failures| failures.get(inner).cloned());
    outer
}

/// Records the meaning of `text`, unless it has one.
fn record(text: &str, meaning: impl FnOnce(&Failures) -> Option<Failure>) {
    // A real server never ends its run, so its table would grow without a bound.
    if !turmoil::in_simulation() {
        return;
    }
    RunContext::with(|context| {
        let failures = &mut context.errors.borrow_mut().failures;
        if !failures.contains_key(text)
            && let Some(failure) = meaning(failures)
        {
            failures.insert(text.to_owned(), failure);
        }
    });
}

/// The meaning of an error's text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// Why the request failed.
    pub reason: FailureReason,
    /// The part of the text that states the reason. The rest comes from the code that passed the error on.
    pub words: String,
}

/// The failures of one run, keyed by their whole texts.
pub type Failures = BTreeMap<String, Failure>;

/// What a run has recorded about its errors.
#[derive(Default)]
pub struct RecordedErrors {
    /// The errors that checks distinguish, keyed by the `error` field of history events.
    pub kinds: BTreeMap<String, ErrorDetails>,
    /// The reasons that reports show.
    pub failures: Failures,
}

impl RecordedErrors {
    /// Removes and returns the errors of the current run.
    pub fn take() -> RecordedErrors {
        RunContext::with(|context| context.errors.take())
    }
}

#[cfg(test)]
mod tests {
    use axum::response::IntoResponse;
    use http_body_util::BodyExt;

    use super::*;
    use crate::net::call::{CallError, Unavailable, classify_failure};

    /// Returns the error of a client whose node responds with `error`.
    async fn received(error: Unavailable) -> String {
        let (head, body) = error.into_response().into_parts();
        let response = hyper::Response::from_parts(head, body.collect().await.unwrap().to_bytes());
        classify_failure(&response).describe()
    }

    #[test]
    fn a_reason_reaches_the_client_and_explains_no_other_error() {
        let mut sim = turmoil::Builder::new().build();
        sim.client("n1", async {
            let unreachable = CallError::unreachable("redis", "no route".to_owned());
            let passed_on = received(Unavailable::NoEffect(unreachable.describe())).await;
            let similar = received(Unavailable::NoEffect("no routes are configured".to_owned())).await;

            let failures = RecordedErrors::take().failures;
            assert_eq!(passed_on, "refused: 503: not sent: no route; no effect");
            assert_eq!(failures[&passed_on].reason, FailureReason::Unreachable("redis".into()));
            assert_eq!(failures[&similar].reason, FailureReason::Unexplained("no routes are configured".into()));
            Ok(())
        });
        sim.run().unwrap();
    }
}
