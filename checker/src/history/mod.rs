//! Histories: what the processes invoked and what they saw, in the order in which it was recorded.
//!
//! | part | what |
//! |---|---|
//! | [`value`] | what operations are asked and answered |
//! | [`compact`] | the same events in a tenth of the memory |
//! | [`lint`] | what is wrong with a history before any checker asks what it means |
//! | [`stats`] | availability and latency |
//!
//! The words are Jepsen's: a *process* is a logical thread that does one operation at a time, and ends with an operation
//! whose outcome is unknown; an operation is an invocation and at most one completion, which is `ok`, `fail` (no effect,
//! ever) or `info` (unknown).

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

#[doc(hidden)]
pub use crate::compat::in_history::*;
#[doc(inline)]
pub use compact::CompactHistory;
pub use pairing::PairingError;
pub(crate) use pairing::{Events, NO_POSITION, OpenOperations, OperationScratch, Span, operation_spans};
pub use value::Value;

/// Who did something.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Actor {
    /// A client's process; after an `info` the client goes on under a new number.
    Process(u64),
    /// Somebody else whose events are no operations, such as `nemesis`.
    Other(Arc<str>),
}

/// The kind of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    /// An operation begins.
    Invoke,
    /// It was answered, and what was answered is an observation.
    Ok,
    /// It had no effect and never will.
    Fail,
    /// Unknown: it may take effect at any time from its invocation on, or never.
    Info,
}

/// One line of a history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The event's place in the history, as it was recorded: the name by which evidence speaks of it.
    pub index: u64,
    /// Time since the start of the run. For people: order is the history's own.
    pub time: Duration,
    /// Who did it.
    pub process: Actor,
    /// The node that was asked, where known.
    pub node: Option<Arc<str>>,
    /// What kind of event this is.
    pub kind: Kind,
    /// The name of the operation: `read`, `write`, `cas`, ….
    pub f: Arc<str>,
    /// The independent object that it is about, or [`Value::Nil`].
    pub key: Value,
    /// The argument (of an invocation) or the answer (of an `ok`).
    pub value: Value,
    /// Why it failed, or why nobody knows.
    pub error: Option<Arc<str>>,
}

impl Event {
    /// Room for any.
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

    /// The process, if it is a client's.
    pub(crate) fn client(&self) -> Option<u64> {
        match self.process {
            Actor::Process(process) => Some(process),
            Actor::Other(_) => None,
        }
    }
}

/// The events of a run, in the order in which they were recorded, those of the nemesis among them.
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
    /// In order.
    pub events: Vec<Event>,
}

/// How an operation ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome<'h> {
    /// Answered with this value.
    Ok(&'h Value),
    /// Without any effect.
    Fail,
    /// Nobody knows; this includes an invocation that never completed.
    Info,
}

/// An invocation with its completion.
#[derive(Clone, Copy, Debug)]
pub struct Operation<'h> {
    /// The invocation.
    pub invocation: &'h Event,
    /// The completion, if it was ever recorded.
    pub completion: Option<&'h Event>,
    /// Position of the invocation in [`History::events`].
    pub invoked_at: usize,
    /// Position of the completion, if any.
    pub completed_at: Option<usize>,
}

impl<'h> Operation<'h> {
    /// How it ended.
    pub fn outcome(&self) -> Outcome<'h> {
        match self.completion {
            Some(event) if event.kind == Kind::Ok => Outcome::Ok(&event.value),
            Some(event) if event.kind == Kind::Fail => Outcome::Fail,
            _ => Outcome::Info,
        }
    }

    /// The index of its invocation: the name by which evidence speaks of it.
    pub fn index(&self) -> u64 {
        self.invocation.index
    }

    /// The process, a client's.
    pub fn process(&self) -> u64 {
        match self.invocation.process {
            Actor::Process(process) => process,
            Actor::Other(_) => unreachable!("only client events are paired"),
        }
    }

    /// The name of the operation.
    pub fn f(&self) -> &'h str {
        &self.invocation.f
    }
}
