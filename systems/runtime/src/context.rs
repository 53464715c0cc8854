//! The state of the run on this thread, for code that cannot receive it as an argument. Such code is called through hyper,
//! axum, `tracing`, the C library or a user's own functions.
//!
//! Each run has its own thread, so the context starts empty and ends with the run. turmoil's `World` works in the same way.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::time::Duration;

use crate::annotations::failures::RecordedErrors;
use crate::causes::Focus;
use crate::net::tap::SocketTap;
use crate::node::process::Process;

thread_local! {
    static CONTEXT: RunContext = RunContext::default();
}

/// The state of one run.
#[derive(Default)]
pub struct RunContext {
    /// The processes of the nodes and of the clients.
    pub(crate) processes: RefCell<Vec<Weak<Process>>>,
    /// The observer of all simulated sockets.
    pub(crate) tap: Cell<Option<SocketTap>>,
    /// The buffer that all datagram sockets share.
    pub(crate) receive_buffer: RefCell<Vec<u8>>,
    /// The limit on the recorded details, if there is one.
    pub(crate) focus: RefCell<Option<Focus>>,
    /// The details of the errors of requests.
    pub errors: RefCell<RecordedErrors>,
    /// The time between two steps, when turmoil's clock is unavailable because no host is running.
    pub time_between_steps: Cell<Duration>,
    /// The host of the log lines that none of its own tasks writes.
    pub log_host: RefCell<Option<Arc<str>>>,
    /// The parts that other crates define, such as the results of a config's checks. Each has its own type.
    extensions: RefCell<Vec<Rc<dyn Any>>>,
}

impl RunContext {
    /// Calls `access` with the context of the current run.
    pub fn with<T>(access: impl FnOnce(&RunContext) -> T) -> T {
        CONTEXT.with(access)
    }

    /// Like [`RunContext::with`], but returns `None` while the thread exits.
    pub(crate) fn try_with<T>(access: impl FnOnce(&RunContext) -> Option<T>) -> Option<T> {
        CONTEXT.try_with(access).ok().flatten()
    }

    /// Calls `access` with the current run's value of the type `E`, which starts as its default.
    pub fn with_extension<E: Any + Default, T>(access: impl FnOnce(&mut E) -> T) -> T {
        let extension = RunContext::with(RunContext::extension::<RefCell<E>>);
        access(&mut extension.borrow_mut())
    }

    fn extension<E: Any + Default>(&self) -> Rc<E> {
        let mut extensions = self.extensions.borrow_mut();
        if let Some(extension) = extensions.iter().find_map(|extension| extension.clone().downcast().ok()) {
            return extension;
        }

        let extension = Rc::<E>::default();
        extensions.push(extension.clone());
        extension
    }
}
