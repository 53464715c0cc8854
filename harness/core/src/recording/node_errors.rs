//! What nodes do wrong that no history shows, noted while a run goes on.

use std::cell::RefCell;

use netsplit_runtime::net::message_log::now;

use super::Mistake;

/// The kind of a node that ended by itself.
pub const CRASHED: &str = "crashed";

thread_local! {
    /// A run has a thread of its own.
    static ERRORS: RefCell<Vec<Mistake>> = const { RefCell::new(Vec::new()) };
}

/// Notes what a node did now. Of one kind only the first at each node counts: the others come of the same line of its program.
pub fn record(node: &str, kind: &'static str, text: impl Into<String>) {
    ERRORS.with_borrow_mut(|errors| {
        if !errors.iter().any(|error| error.node == node && error.kind == kind) {
            errors.push(Mistake { at: now(), node: node.to_owned(), kind, text: text.into() });
        }
    });
}

/// Describes the crash of a program that exited with `status`, or was killed by the signal `-status`.
pub fn describe_crash(status: i32) -> String {
    if status < 0 {
        format!("crashed: it was killed by signal {}", -status)
    } else {
        format!("crashed: it exited with status {status}")
    }
}

/// All that this run has shown.
pub(crate) fn take() -> Vec<Mistake> {
    ERRORS.take()
}
