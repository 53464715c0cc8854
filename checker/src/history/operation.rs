//! An operation: an invocation with its completion.

use std::fmt;

use super::{Event, History, Kind, Value};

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

/// The positions of an operation's invocation and completion.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Span {
    pub(crate) invoked_at: u32,
    /// The position of the completion, or [`NO_POSITION`] if the operation never completed.
    pub(crate) completed_at: u32,
}

/// The sentinel position of an event that does not exist.
pub(crate) const NO_POSITION: u32 = u32::MAX;

/// An invocation paired with its completion.
#[derive(Clone, Copy)]
pub struct Operation<'h> {
    history: &'h History,
    span: Span,
}

impl<'h> Operation<'h> {
    /// Returns the operation whose events are the client events at `span`.
    #[inline]
    pub(crate) fn new(history: &'h History, span: Span) -> Operation<'h> {
        Operation { history, span }
    }

    /// Returns the operation without its completion.
    pub(crate) fn pending(self) -> Operation<'h> {
        Operation { span: Span { completed_at: NO_POSITION, ..self.span }, ..self }
    }

    #[inline]
    pub(crate) fn span(&self) -> Span {
        self.span
    }

    /// Returns the position of the invocation in the history.
    #[inline]
    pub fn invoked_at(&self) -> usize {
        self.span.invoked_at as usize
    }

    /// Returns the position of the completion in the history, if there is one.
    #[inline]
    pub fn completed_at(&self) -> Option<usize> {
        (self.span.completed_at != NO_POSITION).then_some(self.span.completed_at as usize)
    }

    /// Returns the positions of the invocation and, if there is one, the completion.
    pub(crate) fn positions(&self) -> impl Iterator<Item = usize> + use<> {
        [self.invoked_at()].into_iter().chain(self.completed_at())
    }

    /// Returns the event that started the operation.
    #[inline]
    pub fn invocation(&self) -> Event<'h> {
        self.history.event(self.invoked_at())
    }

    /// Returns the completion event, if one was recorded.
    #[inline]
    pub fn completion(&self) -> Option<Event<'h>> {
        Some(self.history.event(self.completed_at()?))
    }

    /// Returns the outcome of the operation.
    #[inline]
    pub fn outcome(&self) -> Outcome<'h> {
        let Some(position) = self.completed_at() else { return Outcome::Info };
        match self.history.kind_at(position) {
            Kind::Ok => Outcome::Ok(self.history.value_at(position)),
            Kind::Fail => Outcome::Fail,
            Kind::Info | Kind::Invoke => Outcome::Info,
        }
    }

    /// Returns the result of the operation if its outcome is `ok`.
    #[doc(hidden)]
    #[inline]
    pub fn response(&self) -> Option<&'h Value> {
        match self.outcome() {
            Outcome::Ok(response) => Some(response),
            Outcome::Fail | Outcome::Info => None,
        }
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
        let is_earlier_in_process = || self.invoked_at() < other.invoked_at() && self.process() == other.process();
        self.is_ok() && (self.completed_at() < Some(other.invoked_at()) || is_earlier_in_process())
    }

    /// Returns the index of the invocation. Evidence refers to the operation by this number.
    #[inline]
    pub fn index(&self) -> u64 {
        self.history.index_at(self.invoked_at())
    }

    /// Returns the number of the client process that performed the operation.
    #[inline]
    pub fn process(&self) -> u64 {
        self.history.process_at(self.invoked_at())
    }

    /// Returns the node that the operation was sent to, or an empty string if the history does not record it.
    #[doc(hidden)]
    pub fn node(&self) -> &'h str {
        self.history.node_at(self.invoked_at()).unwrap_or_default()
    }

    /// Returns the name of the operation.
    #[inline]
    pub fn f(&self) -> &'h str {
        self.history.operation_name_at(self.invoked_at())
    }

    /// Returns the key that the operation was invoked on.
    #[inline]
    pub fn key(&self) -> &'h Value {
        self.history.key_at(self.invoked_at())
    }

    /// Returns the value that the operation was invoked with.
    #[inline]
    pub fn argument(&self) -> &'h Value {
        self.history.value_at(self.invoked_at())
    }
}

impl fmt::Debug for Operation<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Operation")
            .field("invocation", &self.invocation())
            .field("completion", &self.completion())
            .finish()
    }
}
