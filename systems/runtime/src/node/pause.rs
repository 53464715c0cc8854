//! Pauses a process, as SIGSTOP does. None of the process's tasks run while its gate is closed.
//!
//! The machine keeps running. Incoming data waits in the sockets, and expired timers all fire when the gate opens.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker, ready};

use futures::future::LocalBoxFuture;

use super::process::Process;
use crate::causes::Parents;
use crate::sync::Mutex;

/// A gate that pauses one process while it is closed. Clones control the same gate.
#[derive(Clone, Debug, Default)]
pub struct PauseGate(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// The host on which the process runs, if known.
    host: Option<Arc<str>>,
    is_paused: bool,
    wakers: Vec<Waker>,
}

tokio::task_local! {
    /// The gate of the process that owns the current task.
    static CURRENT_GATE: PauseGate;
}

impl PauseGate {
    /// Creates an open gate for a process on `host`.
    pub fn for_host(host: &str) -> PauseGate {
        PauseGate(Arc::new(Mutex::new(State { host: Some(host.into()), ..State::default() })))
    }

    /// Returns the host of the process that owns the current task, if known.
    pub fn current_host() -> Option<Arc<str>> {
        PauseGate::current().0.lock().host.clone()
    }

    /// Pauses the process.
    pub fn pause(&self) {
        self.0.lock().is_paused = true;
    }

    /// Resumes the process.
    pub fn resume(&self) {
        let wakers = {
            let mut state = self.0.lock();
            state.is_paused = false;
            std::mem::take(&mut state.wakers)
        };
        for waker in wakers {
            waker.wake();
        }
    }

    /// Returns `true` if the process is paused.
    pub fn is_paused(&self) -> bool {
        self.0.lock().is_paused
    }

    /// Runs `process`, and every task that it spawns, under the control of this gate. It inherits the caller's parents.
    pub fn run_gated<T>(self, process: LocalBoxFuture<'static, T>) -> impl Future<Output = T> + use<T> {
        CURRENT_GATE.scope(self.clone(), Parents::current().scope(GatedFuture { gate: self, inner_future: process }))
    }

    /// Returns the gate of the process that owns the current task. Outside any process, returns a new gate that is
    /// always open.
    pub(crate) fn current() -> PauseGate {
        let task_gate = CURRENT_GATE.try_with(Clone::clone).ok();
        task_gate.or_else(|| Some(Process::current()?.gate.clone())).unwrap_or_default()
    }

    /// Returns whether the current task runs inside [`PauseGate::run_gated`].
    pub(crate) fn controls_current_task() -> bool {
        CURRENT_GATE.try_with(|_| ()).is_ok()
    }

    /// Returns `Ready` if the process is running. Otherwise, registers the task to be woken when the process resumes.
    fn poll_open(&self, cx: &Context<'_>) -> Poll<()> {
        let mut state = self.0.lock();
        if state.is_paused {
            state.wakers.push(cx.waker().clone());
            return Poll::Pending;
        }
        Poll::Ready(())
    }
}

/// A future that is not polled while its process is paused.
struct GatedFuture<T> {
    gate: PauseGate,
    inner_future: LocalBoxFuture<'static, T>,
}

impl<T> Future for GatedFuture<T> {
    type Output = T;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<T> {
        ready!(self.gate.poll_open(cx));
        self.inner_future.as_mut().poll(cx)
    }
}
