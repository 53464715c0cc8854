//! The parents of the current task's work.

use std::cell::Cell;
use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::time::Duration;

use tracing::Span;

use super::MessageId;

tokio::task_local! {
    /// The parents for one poll of a task. An argument could not pass through hyper, axum or a user's code.
    static CURRENT: Cell<Parents>;
}

/// The work that a task was doing when it sent a message or changed its state. Each part can be unknown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Parents {
    /// The history index of the client operation for which the work is done, on whichever host.
    pub operation: Option<u64>,
    /// The request that the task serves.
    pub request: Option<MessageId>,
    /// The message that the task has just read. It is forgotten when the task waits, because a timer may wake it next.
    pub message: Option<MessageId>,
    /// The local event that has just woken the task. It is forgotten when the task waits.
    pub wakeup: Option<Wakeup>,
}

/// An event on a host that makes a task run without a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Wakeup {
    /// The process has started or restarted.
    Start,
    /// The timer with this name has fired.
    Timer(&'static str),
}

/// Waits like `tokio::time::sleep`. Reports attribute the work that follows directly to the timer `name`, such as
/// `election timeout`.
pub async fn sleep(name: &'static str, duration: Duration) {
    tokio::time::sleep(duration).await;
    Parents::of_timer(name).resume();
}

impl Parents {
    /// Returns the parents of a client that performs the operation with this history index.
    pub fn of_operation(index: u64) -> Parents {
        Parents { operation: Some(index), ..Parents::default() }
    }

    /// Returns the parents of a process that has just started.
    pub fn of_start() -> Parents {
        Parents { wakeup: Some(Wakeup::Start), ..Parents::default() }
    }

    /// Returns the parents of work that starts because the timer `name` has fired.
    pub fn of_timer(name: &'static str) -> Parents {
        Parents { wakeup: Some(Wakeup::Timer(name)), ..Parents::default() }
    }

    /// Returns the parents of the current task.
    pub fn current() -> Parents {
        CURRENT.try_with(Cell::get).unwrap_or_default()
    }

    /// Returns the message to which the task reacts.
    pub fn trigger(self) -> Option<MessageId> {
        self.message.or(self.request)
    }

    /// Replaces the operation, for one item of a batch.
    #[must_use]
    pub fn with_operation(self, operation: Option<u64>) -> Parents {
        Parents { operation, ..self }
    }

    /// Calls `work` with these parents. Its lines in the debug log name the operation.
    pub fn in_scope<T>(self, work: impl FnOnce() -> T) -> T {
        let _entered = self.operation.map(|index| operation_span(index).entered());
        CURRENT.sync_scope(Cell::new(self), work)
    }

    /// Runs `work` with these parents. The wakeup lasts only until `work` first waits.
    pub fn scope<F: Future + Unpin>(mut self, mut work: F) -> impl Future<Output = F::Output> {
        poll_fn(move |cx| Parents { wakeup: self.wakeup.take(), ..self }.in_scope(|| Pin::new(&mut work).poll(cx)))
    }

    /// Returns the parents of a task that serves the message in `self` as a request.
    pub(crate) fn into_request(self) -> Parents {
        Parents { operation: self.operation, request: self.message, ..Parents::default() }
    }

    /// Notes that the current task has read the reply in `self`. The task keeps working for its own operation.
    pub(crate) fn adopt_as_reply(self) {
        update_current(|current| Parents { message: self.message, wakeup: None, ..current });
    }

    /// Makes the current task react to the message or the wakeup in `self`, which it has waited for or got from another task.
    pub fn resume(self) {
        update_current(|current| Parents { message: self.message, wakeup: self.wakeup, ..current });
    }

    /// Notes that the current task has read the message in `self` from a connection that its host has accepted.
    pub(super) fn adopt_as_request(self) {
        update_current(|_| self);
    }
}

/// A task from `tokio::spawn` has no parents to update.
fn update_current(update: impl FnOnce(Parents) -> Parents) {
    let _has_parents = CURRENT.try_with(|current| current.set(update(current.get())));
}

fn operation_span(index: u64) -> Span {
    tracing::debug_span!(parent: None, "op", index)
}
