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
    is_paused: bool,
    wakers: Vec<Waker>,
}

tokio::task_local! {
    /// The gate of the process that the present task belongs to.
    static CURRENT_GATE: PauseGate;
}

impl PauseGate {
    /// The gate of a process on this host.
    pub fn for_host(host: &str) -> PauseGate {
        PauseGate(Arc::new(Mutex::new(State { host: Some(host.into()), ..State::default() })))
    }

    /// The host of the process that the present task belongs to.
    pub fn current_host() -> Option<Arc<str>> {
        CURRENT_GATE.try_with(|gate| gate.0.lock().expect("the mutex is not poisoned").host.clone()).ok().flatten()
    }

    /// Pauses the process.
    pub fn pause(&self) {
        self.0.lock().expect("the mutex is not poisoned").is_paused = true;
    }

    /// Resumes the process.
    pub fn resume(&self) {
        let wakers = {
            let mut state = self.0.lock().expect("the mutex is not poisoned");
            state.is_paused = false;
            std::mem::take(&mut state.wakers)
        };
        for waker in wakers {
            waker.wake();
        }
    }

    /// Whether the process is paused.
    pub fn is_paused(&self) -> bool {
        self.0.lock().expect("the mutex is not poisoned").is_paused
    }

    /// Runs a process behind this gate, with all the tasks that it spawns.
    pub async fn guard<T>(self, process: LocalBoxFuture<'static, T>) -> T {
        CURRENT_GATE.scope(self.clone(), GatedFuture { gate: self, process }).await
    }

    /// The gate of the process that the present task belongs to; one that is never shut if it belongs to none.
    pub(crate) fn current() -> PauseGate {
        CURRENT_GATE.try_with(Clone::clone).unwrap_or_default()
    }

    /// Whether the process runs; if not, the task is woken when it does.
    fn poll_open(&self, cx: &Context<'_>) -> Poll<()> {
        let mut state = self.0.lock().expect("the mutex is not poisoned");
        if state.is_paused {
            state.wakers.push(cx.waker().clone());
            return Poll::Pending;
        }
        Poll::Ready(())
    }
}

/// A future that is not polled while the gate is shut.
struct GatedFuture<T> {
    gate: PauseGate,
    process: LocalBoxFuture<'static, T>,
}

impl<T> Future for GatedFuture<T> {
    type Output = T;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<T> {
        ready!(self.gate.poll_open(cx));
        self.process.as_mut().poll(cx)
    }
}
