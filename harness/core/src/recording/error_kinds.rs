//! Records the kinds of client errors during a run. [`CallError`] and histories only have room for an error's text.

use std::collections::BTreeMap;

use netsplit_runtime::annotations::failures::ERRORS;
pub use netsplit_runtime::annotations::{ErrorDetails, ErrorKind};
use netsplit_runtime::net::call::CallError;

/// The classified errors of a run, keyed by the `error` field of history events.
pub type ErrorKinds = BTreeMap<String, ErrorDetails>;

/// Records the kind of `error` and returns the error.
pub fn record_error_kind(kind: ErrorKind, error: CallError) -> CallError {
    let (CallError::NotSent(reason) | CallError::Refused(reason) | CallError::Lost(reason)) = &error;
    let details = ErrorDetails { kind, reason: reason.clone() };
    ERRORS.with_borrow_mut(|errors| errors.kinds.insert(error.to_string(), details));
    error
}
