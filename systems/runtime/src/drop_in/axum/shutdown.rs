//! Watches the future that starts a graceful shutdown.
//!
//! That future usually waits for `tokio::signal`, which panics in a simulation. The server catches this one panic, and
//! then runs until its node crashes.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::Pin;
use std::task::{Context, Poll};

use futures::FutureExt;
use futures::channel::oneshot;
use futures::future::{BoxFuture, Shared};

/// Recognizes the panic of `tokio::signal`, whose message depends on tokio's version.
fn is_missing_driver(message: &str) -> bool {
    message.contains("no signal driver running") || message.contains("Call `enable_io`")
}

tokio::task_local! {
    /// Is set while a shutdown future is polled. A panic hook has no other way to find out.
    static POLLING_SIGNAL: ();
}

/// Returns whether a server is about to catch the panic with this message, so that a panic hook must ignore it.
pub fn is_expected_panic(message: &str) -> bool {
    is_missing_driver(message) && POLLING_SIGNAL.try_with(|()| ()).is_ok()
}

/// A future that completes when the server shuts down or is dropped.
pub(super) type Stop = Shared<oneshot::Receiver<()>>;

/// A running server.
pub struct ServeFuture<F> {
    server: BoxFuture<'static, io::Result<()>>,
    signal: Option<Pin<Box<F>>>,
    /// Dropping this sender completes [`Stop`].
    running: Option<oneshot::Sender<()>>,
}

impl<F: Future<Output = ()>> ServeFuture<F> {
    pub(super) fn new(signal: Option<F>, start: impl FnOnce(Stop) -> BoxFuture<'static, io::Result<()>>) -> Self {
        let (running, stop) = oneshot::channel();
        ServeFuture { server: start(stop.shared()), signal: signal.map(Box::pin), running: Some(running) }
    }

    fn poll_signal(&mut self, cx: &mut Context<'_>) {
        let Some(mut signal) = self.signal.take() else { return };

        match POLLING_SIGNAL.sync_scope((), || catch_unwind(AssertUnwindSafe(|| signal.poll_unpin(cx)))) {
            Ok(Poll::Pending) => self.signal = Some(signal),
            Ok(Poll::Ready(())) => self.running = None,
            Err(panic) if panic.downcast_ref::<String>().is_some_and(|text| is_missing_driver(text)) => {
                tracing::warn!("the server ignores its shutdown future, which waits for a real signal or socket");
            }
            Err(panic) => resume_unwind(panic),
        }
    }
}

impl<F: Future<Output = ()>> Future for ServeFuture<F> {
    type Output = io::Result<()>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_signal(cx);
        self.server.poll_unpin(cx)
    }
}
