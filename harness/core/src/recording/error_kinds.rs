//! Records the kinds of client errors during a run. [`CallError`] and histories only have room for an error's text.

use std::collections::BTreeMap;

pub use netsplit_runtime::annotations::{ErrorDetails, ErrorKind};
use netsplit_runtime::context::RunContext;
use netsplit_runtime::net::call::CallError;

/// The classified errors of a run, keyed by the `error` field of history events.
pub type ErrorKinds = BTreeMap<String, ErrorDetails>;

/// Records the kind of `error` and returns the error.
pub fn record_error_kind(kind: ErrorKind, error: CallError) -> CallError {
    let details = ErrorDetails { kind, reason: error.reason().to_owned() };
    RunContext::with(|context| context.errors.borrow_mut().kinds.insert(error.to_string(), details));
    error
}
