//! Histories: the operations that processes invoked and the results that they observed, in recorded order.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`value`] | The arguments and results of operations |
//! | `store` | The [`History`] type, which keeps its events in a `column` per field and in `tables` |
//! | `operation` | An invocation with its completion |
//! | `pairing` | Pairs each completion with its invocation |
//!
//! The terminology is Jepsen's. A *process* is a logical thread that performs one operation at a time, and it ends
//! after an operation whose outcome is unknown. An *operation* is an invocation and at most one completion. The
//! completion is `ok`, `fail` (the operation never takes effect) or `info` (the outcome is unknown).

mod column;
#[cfg(test)]
pub(crate) mod notation;
mod operation;
mod pairing;
#[cfg(test)]
pub(crate) mod random;
mod store;
mod tables;
#[cfg(test)]
mod tests;
pub mod value;

use std::time::Duration;

pub(crate) use operation::{NO_POSITION, Span};
pub use operation::{Operation, Outcome};
pub use pairing::PairingError;
pub use store::{History, HistorySize};
pub use value::Value;

/// The source of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Actor<'h> {
    /// A client process. After an `info` completion, the client continues under a new process number.
    Process(u64),
    /// A non-client actor, such as `nemesis`. Its events are not operations.
    Other(&'h str),
}

/// The type of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    /// An operation starts.
    Invoke,
    /// The operation completed, and its result is an observation of the system.
    Ok,
    /// The operation had no effect and never will.
    Fail,
    /// The outcome is unknown. The operation may take effect at any time after its invocation, or never.
    Info,
}

/// A single entry in a history. It borrows its contents from the history, or from the caller of [`History::push`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Event<'h> {
    /// The event's index in the recorded history. Evidence refers to events by this number.
    pub index: u64,
    /// The time since the start of the run. Events are ordered by their position, not by this time.
    pub time: Duration,
    /// The client process or other actor that produced the event.
    pub process: Actor<'h>,
    /// The node that received the request, if known.
    pub node: Option<&'h str>,
    /// The type of the event.
    pub kind: Kind,
    /// The name of the operation, such as `read`, `write` or `cas`.
    pub f: &'h str,
    /// The independent object that the operation applies to, or [`Value::Nil`].
    pub key: &'h Value,
    /// The argument of an invocation, or the result of an `ok` completion.
    pub value: &'h Value,
    /// The reason that the operation failed or that its outcome is unknown.
    pub error: Option<&'h str>,
}

impl<'h> Event<'h> {
    /// Returns an event with the index and the time 0, and without a node, a key, a value or an error.
    pub fn new(process: Actor<'h>, kind: Kind, f: &'h str) -> Event<'h> {
        let nil = &Value::Nil;
        Event { index: 0, time: Duration::ZERO, process, node: None, kind, f, key: nil, value: nil, error: None }
    }

    /// Returns the process number if this is a client's event.
    #[inline]
    pub fn client_process(&self) -> Option<u64> {
        match self.process {
            Actor::Process(process) => Some(process),
            Actor::Other(_) => None,
        }
    }

    /// Returns whether a client, as opposed to the nemesis or another actor, caused this event.
    #[inline]
    pub fn is_client(&self) -> bool {
        self.client_process().is_some()
    }
}

/// Converts a position or a count to `u32`. Panics if the value does not fit.
#[inline]
pub(crate) fn to_u32(n: usize) -> u32 {
    u32::try_from(n).expect("a history in memory has fewer than 2^32 events")
}
