//! Records the kinds of client errors during a run. [`CallError`] and histories only have room for an error's text.

use std::cell::RefCell;
use std::collections::BTreeMap;

pub use netsplit_runtime::annotations::{ErrorDetails, ErrorKind};
use netsplit_runtime::net::call::CallError;

/// The classified errors of a run, keyed by the `error` field of history events.
pub type ErrorKinds = BTreeMap<String, ErrorDetails>;

thread_local! {
    /// The errors of the current run. Each run has its own thread.
    static ERROR_KINDS: RefCell<ErrorKinds> = const { RefCell::new(BTreeMap::new()) };
}

/// Records the kind of `error` and returns the error.
pub fn record_error_kind(kind: ErrorKind, error: CallError) -> CallError {
    let (CallError::NotSent(reason) | CallError::Refused(reason) | CallError::Lost(reason)) = &error;
    ERROR_KINDS.with_borrow_mut(|kinds| kinds.insert(error.to_string(), ErrorDetails { kind, reason: reason.clone() }));
    error
}

/// Removes and returns the errors that this run has classified.
pub fn take_error_kinds() -> ErrorKinds {
    ERROR_KINDS.take()
}
