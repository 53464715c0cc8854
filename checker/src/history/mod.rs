//! Histories: the operations that processes invoked and the results that they observed, in recorded order.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`value`] | The arguments and results of operations |
//! | [`compact`] | A columnar history that uses about a tenth of the memory |
//! | `pairing` | Pairs each completion with its invocation |
//! | [`lint`] | Checks that a history is well formed |
//! | [`stats`] | Availability and latency statistics |
//!
//! The terminology is Jepsen's. A *process* is a logical thread that performs one operation at a time, and it ends
//! after an operation whose outcome is unknown. An *operation* is an invocation and at most one completion. The
//! completion is `ok`, `fail` (the operation never takes effect) or `info` (the outcome is unknown).

#[doc(hidden)]
pub mod compact;
#[doc(hidden)]
pub mod lint;
#[cfg(test)]
pub(crate) mod notation;
mod pairing;
#[cfg(test)]
pub(crate) mod random;
#[doc(hidden)]
pub mod stats;
pub mod value;

use std::sync::Arc;
use std::time::Duration;

#[doc(inline)]
pub use compact::CompactHistory;
pub use pairing::PairingError;
pub(crate) use pairing::{Events, NO_POSITION, OpenOperations, OperationScratch, Span, operation_spans};
pub use value::Value;

/// The source of an event.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Actor {
    /// A client process. After an `info` completion, the client continues under a new process number.
    Process(u64),
    /// A non-client actor, such as `nemesis`. Its events are not operations.
    Other(Arc<str>),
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

/// A single entry in a history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The event's index in the recorded history. Evidence refers to events by this number.
    pub index: u64,
    /// The time since the start of the run. It is only informational, because events are ordered by their position.
    pub time: Duration,
    /// The client process or other actor that produced the event.
    pub process: Actor,
    /// The node that received the request, if known.
    pub node: Option<Arc<str>>,
    /// The type of the event.
    pub kind: Kind,
    /// The name of the operation, such as `read`, `write` or `cas`.
    pub f: Arc<str>,
    /// The independent object that the operation applies to, or [`Value::Nil`].
    pub key: Value,
    /// The argument of an invocation, or the result of an `ok` completion.
    pub value: Value,
    /// The reason that the operation failed or that its outcome is unknown.
    pub error: Option<Arc<str>>,
}

impl Event {
    /// Returns a blank event for use as a scratch buffer.
    pub(crate) fn placeholder() -> Event {
        Event {
            index: 0,
            time: Duration::ZERO,
            process: Actor::Process(0),
            node: None,
            kind: Kind::Invoke,
            f: Arc::from(""),
            key: Value::Nil,
            value: Value::Nil,
            error: None,
        }
    }

    /// Returns the process number if this is a client's event.
    pub(crate) fn client_process(&self) -> Option<u64> {
        match self.process {
            Actor::Process(process) => Some(process),
            Actor::Other(_) => None,
        }
    }
}

/// The events of a run in recorded order, including the nemesis events.
///
/// # Examples
///
/// ```
/// use netsplit_checker::{Outcome, Value, formats};
///
/// let edn = br"
///     {:process 0, :type :invoke, :f :write, :value 1}
///     {:process 0, :type :ok,     :f :write, :value 1}
///     {:process 1, :type :invoke, :f :read,  :value nil}
///     {:process 1, :type :ok,     :f :read,  :value 1}";
/// let history = formats::read(&edn[..], None).expect("the history is valid EDN").history;
///
/// let operations = history.operations().expect("every completion has an invocation");
/// assert_eq!(operations.len(), 2);
/// assert_eq!(operations[1].outcome(), Outcome::Ok(&Value::Int(1)));
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    /// The events in recorded order.
    pub events: Vec<Event>,
}

/// The outcome of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome<'h> {
    /// The operation completed with this result.
    Ok(&'h Value),
    /// The operation had no effect.
    Fail,
    /// The outcome is unknown. This includes an invocation that never completed.
    Info,
}

/// An invocation paired with its completion.
#[derive(Clone, Copy, Debug)]
pub struct Operation<'h> {
    /// The event that started the operation.
    pub invocation: &'h Event,
    /// The completion event, if one was recorded.
    pub completion: Option<&'h Event>,
    /// The position of the invocation in [`History::events`].
    pub invoked_at: usize,
    /// The position of the completion in [`History::events`], if there is one.
    pub completed_at: Option<usize>,
}

impl<'h> Operation<'h> {
    /// Returns the outcome of the operation.
    pub fn outcome(&self) -> Outcome<'h> {
        match self.completion {
            Some(event) if event.kind == Kind::Ok => Outcome::Ok(&event.value),
            Some(event) if event.kind == Kind::Fail => Outcome::Fail,
            _ => Outcome::Info,
        }
    }

    /// Returns the result of the operation if its outcome is `ok`.
    #[doc(hidden)]
    pub fn response(&self) -> Option<&'h Value> {
        self.completion.filter(|event| event.kind == Kind::Ok).map(|event| &event.value)
    }

    /// Returns whether the outcome of the operation is `ok`.
    #[doc(hidden)]
    pub fn is_ok(&self) -> bool {
        self.response().is_some()
    }

    /// Returns the result of the operation if its outcome is `ok` and the system did not refuse it.
    pub(crate) fn accepted_response(&self) -> Option<&'h Value> {
        self.response().filter(|response| response.as_refused().is_none())
    }

    /// Returns whether the result of the operation is a refusal (see [`Value::refused`]).
    pub(crate) fn is_refused(&self) -> bool {
        self.response().and_then(Value::as_refused).is_some()
    }

    /// Returns whether the operation failed or was refused.
    pub(crate) fn had_no_effect(&self) -> bool {
        self.outcome() == Outcome::Fail || self.is_refused()
    }

    /// Returns whether this operation succeeded before `other` started.
    pub(crate) fn precedes(&self, other: &Operation<'_>) -> bool {
        self.is_ok() && self.completed_at < Some(other.invoked_at)
    }

    /// Returns the index of the invocation. Evidence refers to the operation by this number.
    pub fn index(&self) -> u64 {
        self.invocation.index
    }

    /// Returns the number of the client process that performed the operation.
    pub fn process(&self) -> u64 {
        match self.invocation.process {
            Actor::Process(process) => process,
            Actor::Other(_) => unreachable!("only client events are paired"),
        }
    }

    /// Returns the node that the operation was sent to, or an empty string if the history does not record it.
    #[doc(hidden)]
    pub fn node(&self) -> &'h str {
        self.invocation.node.as_deref().unwrap_or_default()
    }

    /// Returns the name of the operation.
    pub fn f(&self) -> &'h str {
        &self.invocation.f
    }
}
