//! Maelstrom's error codes and their effect on the outcome of an operation.
//!
//! The source is the section "Errors" of `doc/protocol.md` in `jepsen-io/maelstrom`. Every code is a legal response, so
//! an error is never a finding by itself. A *definite* error guarantees that the operation did not happen and never
//! will.

use netsplit_runtime::net::call::CallError;

use crate::recording::error_kinds::{ErrorKind, record_error_kind};

/// The `code` of an error message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ErrorCode {
    Timeout,
    NodeNotFound,
    NotSupported,
    TemporarilyUnavailable,
    MalformedRequest,
    /// The catch-all for indefinite errors.
    Crash,
    /// The catch-all for definite errors.
    Abort,
    KeyDoesNotExist,
    KeyAlreadyExists,
    PreconditionFailed,
    TxnConflict,
    /// A code that the protocol does not define. Applications may use 1000 and above.
    Custom,
}

impl ErrorCode {
    fn from_number(number: i64) -> ErrorCode {
        match number {
            0 => ErrorCode::Timeout,
            1 => ErrorCode::NodeNotFound,
            10 => ErrorCode::NotSupported,
            11 => ErrorCode::TemporarilyUnavailable,
            12 => ErrorCode::MalformedRequest,
            13 => ErrorCode::Crash,
            14 => ErrorCode::Abort,
            20 => ErrorCode::KeyDoesNotExist,
            21 => ErrorCode::KeyAlreadyExists,
            22 => ErrorCode::PreconditionFailed,
            30 => ErrorCode::TxnConflict,
            _ => ErrorCode::Custom,
        }
    }

    fn is_definite(self) -> bool {
        match self {
            ErrorCode::Timeout | ErrorCode::Crash | ErrorCode::Custom => false,
            ErrorCode::NodeNotFound
            | ErrorCode::NotSupported
            | ErrorCode::TemporarilyUnavailable
            | ErrorCode::MalformedRequest
            | ErrorCode::Abort
            | ErrorCode::KeyDoesNotExist
            | ErrorCode::KeyAlreadyExists
            | ErrorCode::PreconditionFailed
            | ErrorCode::TxnConflict => true,
        }
    }

    /// Returns whether a working compare-and-set returns this code when the register does not hold the expected value.
    fn is_mismatch(self) -> bool {
        matches!(self, ErrorCode::KeyDoesNotExist | ErrorCode::PreconditionFailed)
    }
}

/// A request that did not succeed.
#[derive(Debug)]
pub(super) struct RequestError {
    /// `None` if the node sent no error message, for example after a timeout.
    pub(super) code: Option<ErrorCode>,
    pub(super) error: CallError,
}

impl RequestError {
    /// Builds the error from the numeric error code and the text of a node's error message.
    pub(super) fn from_message(error_number: i64, text: &str) -> RequestError {
        let (code, reason) = (ErrorCode::from_number(error_number), format!("error {error_number}: {text}"));
        let error = if code.is_definite() { CallError::Refused(reason) } else { CallError::Lost(reason) };
        let kind = if code.is_mismatch() { ErrorKind::Mismatch } else { ErrorKind::ErrorResponse };
        RequestError { code: Some(code), error: record_error_kind(kind, error) }
    }

    pub(super) fn is_missing_key(&self) -> bool {
        self.code == Some(ErrorCode::KeyDoesNotExist)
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
            let kind = netsplit_runtime::annotations::failures::ERRORS.take().kinds[&error.to_string()].kind;
            assert_eq!(kind == ErrorKind::Mismatch, matches!(number, 20 | 22));
            definite_codes.extend(matches!(error, CallError::Refused(_)).then_some(number));
        }
        assert_eq!(definite_codes, [1, 10, 11, 12, 14, 20, 21, 22, 30]);
    }
}
