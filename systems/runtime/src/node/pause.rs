//! Pausing a process, as SIGSTOP does: while its gate is shut, none of its tasks runs. Its machine goes on: what others send waits in
//! the sockets, and timers that have run out in the meantime fire together when the gate opens.

use std::future::Future;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker, ready};

use futures::future::LocalBoxFuture;

#[doc(hidden)]
pub use crate::compat::pause_aliases::*;

/// Pauses one process while it is shut; clones are the same gate.
#[derive(Clone, Debug, Default)]
pub struct PauseGate(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// The host that the process runs on, where that is known.
    host: Option<Arc<str>>,
    shut: bool,
    waiting: Vec<Waker>,
}

tokio::task_local! {
    /// The gate of the process that the present task belongs to.
    static OWN: PauseGate;
}

impl PauseGate {
    /// The gate of a process on this host.
    pub fn of(host: &str) -> PauseGate {
        PauseGate(Arc::new(Mutex::new(State { host: Some(host.into()), ..State::default() })))
    }

    /// The host of the process that the present task belongs to.
    pub fn present_host() -> Option<Arc<str>> {
        OWN.try_with(|gate| gate.0.lock().expect("the mutex is not poisoned").host.clone()).ok().flatten()
    }

    /// Pauses the process.
    pub fn shut(&self) {
        self.0.lock().expect("the mutex is not poisoned").shut = true;
    }

    /// Resumes the process.
    pub fn open(&self) {
        let waiting = {
            let mut state = self.0.lock().expect("the mutex is not poisoned");
            state.shut = false;
            std::mem::take(&mut state.waiting)
        };
        for waker in waiting {
            waker.wake();
        }
    }

    /// Whether the process is paused.
    pub fn is_shut(&self) -> bool {
        self.0.lock().expect("the mutex is not poisoned").shut
    }

    /// Runs a process behind this gate, with all the tasks that it spawns.
    pub async fn guard<T>(self, process: LocalBoxFuture<'static, T>) -> T {
        OWN.scope(self.clone(), Guarded { gate: self, process }).await
    }

    /// The gate of the process that the present task belongs to; one that is never shut if it belongs to none.
    pub(crate) fn own() -> PauseGate {
        OWN.try_with(Clone::clone).unwrap_or_default()
    }

    /// Whether the process runs; if not, the task is woken when it does.
    fn poll_open(&self, cx: &Context<'_>) -> Poll<()> {
        let mut state = self.0.lock().expect("the mutex is not poisoned");
        if state.shut {
            state.waiting.push(cx.waker().clone());
            return Poll::Pending;
        }
        Poll::Ready(())
    }
}

/// A future that is not polled while the gate is shut.
struct Guarded<T> {
    gate: PauseGate,
    process: LocalBoxFuture<'static, T>,
}

impl<T> Future for Guarded<T> {
    type Output = T;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<T> {
        ready!(self.gate.poll_open(cx));
        self.process.as_mut().poll(cx)
    }
}
