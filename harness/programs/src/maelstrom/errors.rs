//! Maelstrom's error codes and their effect on the outcome of an operation.
//!
//! The source is the section "Errors" of `doc/protocol.md` in `jepsen-io/maelstrom`. A *definite* error guarantees that
//! the operation did not happen and never will.

use netsplit_runtime::net::call::CallError;
use serde_json::Value as Json;

use super::message::Body;
use crate::recording::error_kinds::{ErrorKind, record_error_kind};

const TIMEOUT: i64 = 0;
const KEY_DOES_NOT_EXIST: i64 = 20;
const PRECONDITION_FAILED: i64 = 22;

/// The definite codes: `node-not-found`, `not-supported`, `temporarily-unavailable`, `malformed-request`, `abort`,
/// `key-does-not-exist`, `key-already-exists`, `precondition-failed` and `txn-conflict`.
///
/// `timeout` (0), `crash` (13) and the codes that the protocol does not define are indefinite.
const DEFINITE_CODES: [i64; 9] = [1, 10, 11, 12, 14, KEY_DOES_NOT_EXIST, 21, PRECONDITION_FAILED, 30];

/// The codes that a working compare-and-set returns when the register does not hold the expected value.
const MISMATCH_CODES: [i64; 2] = [KEY_DOES_NOT_EXIST, PRECONDITION_FAILED];

/// A request that did not succeed.
#[derive(Debug)]
pub(super) struct RequestError {
    /// `None` if the node sent no error message, for example after a timeout.
    pub(super) code: Option<i64>,
    pub(super) error: CallError,
}

impl RequestError {
    /// Builds the error from the body of a node's error message. Maelstrom's Go library omits the code of a timeout.
    pub(super) fn from_body(body: &Body) -> RequestError {
        let code = body.get("code").and_then(Json::as_i64).unwrap_or(TIMEOUT);
        RequestError::from_message(code, body.get("text").and_then(Json::as_str).unwrap_or("no text"))
    }

    /// Builds the error from the numeric error code and the text of a node's error message.
    fn from_message(code: i64, text: &str) -> RequestError {
        let reason = format!("error {code}: {text}");
        let error = if DEFINITE_CODES.contains(&code) { CallError::Refused(reason) } else { CallError::Lost(reason) };
        let kind = if MISMATCH_CODES.contains(&code) { ErrorKind::Mismatch } else { ErrorKind::ErrorResponse };
        RequestError { code: Some(code), error: record_error_kind(kind, error) }
    }

    pub(super) fn is_error_response(&self) -> bool {
        self.code.is_some()
    }

    pub(super) fn is_missing_key(&self) -> bool {
        self.code == Some(KEY_DOES_NOT_EXIST)
    }
}

impl From<CallError> for RequestError {
    fn from(error: CallError) -> RequestError {
        RequestError { code: None, error }
    }
}

impl From<RequestError> for CallError {
    fn from(request_error: RequestError) -> CallError {
        request_error.error
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_definite_errors_rule_out_an_effect() {
        let errors = (-1..1100).map(|number| (number, RequestError::from_message(number, "why: error 5: not")));
        let mut definite_codes = Vec::new();
        for (number, RequestError { error, .. }) in errors {
            let kind = netsplit_runtime::annotations::failures::RecordedErrors::take().kinds[&error.to_string()].kind;
            assert_eq!(kind == ErrorKind::Mismatch, matches!(number, 20 | 22));
            definite_codes.extend(matches!(error, CallError::Refused(_)).then_some(number));
        }
        assert_eq!(definite_codes, [1, 10, 11, 12, 14, 20, 21, 22, 30]);
    }
}
