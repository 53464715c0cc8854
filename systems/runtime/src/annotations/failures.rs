//! The reasons for which requests fail.
//!
//! A node sends its client an error as text. That text is part of the digest, so it can neither become a type nor be
//! reworded. The code that writes the text therefore also records a [`FailureReason`] for it, and reports look that up.

use std::cell::RefCell;
use std::collections::BTreeMap;

use super::ErrorDetails;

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
        // A real server never ends its run, so its table would grow without a bound.
        if turmoil::in_simulation() {
            ERRORS.with_borrow_mut(|errors| {
                errors.reasons.0.entry(text.clone()).or_insert(self);
            });
        }
        text
    }
}

/// The reasons of one run, keyed by their texts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FailureReasons(BTreeMap<String, FailureReason>);

impl FailureReasons {
    /// Returns the reason for an error in the history, and the part of the error that it explains.
    ///
    /// Each layer that passes an error on adds text around it, so the longest text belongs to the outermost reason.
    pub fn find(&self, error: &str) -> Option<(&str, &FailureReason)> {
        let included = self.0.iter().filter(|(text, _)| error.contains(*text));
        let best = included.max_by_key(|(text, reason)| (!matches!(reason, FailureReason::Unexplained(_)), text.len()));
        best.map(|(text, reason)| (text.as_str(), reason))
    }
}

/// What a run has recorded about its errors.
#[derive(Default)]
pub struct RecordedErrors {
    /// The errors that checks distinguish, keyed by the `error` field of history events.
    pub kinds: BTreeMap<String, ErrorDetails>,
    /// The reasons that reports show.
    pub reasons: FailureReasons,
}

thread_local! {
    /// The errors of the current run. Each run has its own thread.
    pub static ERRORS: RefCell<RecordedErrors> = RefCell::default();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_outermost_recorded_reason_explains_an_error() {
        let inner = FailureReason::Unreachable("redis".into());
        let outer = FailureReason::Design("the store is down");
        let reasons = FailureReasons(BTreeMap::from([
            ("no route".into(), inner.clone()),
            ("store: no route".into(), outer.clone()),
            ("the cache said no route".into(), FailureReason::Unexplained(String::new())),
        ]));

        let find = |error| reasons.find(error).map(|(_, reason)| reason);
        assert_eq!(find("503: store: no route; no effect"), Some(&outer));
        assert_eq!(find("503: the cache said no route"), Some(&inner));
        assert_eq!(find("503: busy"), None);
    }
}
