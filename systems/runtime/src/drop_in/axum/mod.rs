//! A drop-in replacement for `axum` that serves requests on a simulated node.

mod make_router;
mod server;
mod shutdown;

use std::future::{Future, IntoFuture, Pending};
use std::io;
use std::net::SocketAddr;

#[doc(no_inline)]
pub use ::axum::*;

use super::tokio::net::TcpListener;
use make_router::MakeRouter;
use shutdown::ServeFuture;
#[doc(hidden)]
pub use shutdown::is_expected_panic;

/// Creates a server for the connections that `listener` accepts. `service` is a `Router`, a `MethodRouter`, or the result
/// of `into_make_service` or `into_make_service_with_connect_info`.
pub fn serve(listener: TcpListener, service: impl MakeRouter) -> Serve {
    Serve { listener, service: Box::new(service), signal: None }
}

/// An HTTP server that starts when it is awaited.
#[must_use = "the server does not start until it is awaited"]
pub struct Serve<F = Pending<()>> {
    listener: TcpListener,
    service: Box<dyn MakeRouter>,
    signal: Option<F>,
}

impl<F> Serve<F> {
    /// Makes the server finish its current requests and return when `signal` completes.
    ///
    /// A simulated node receives no signals of the operating system, so a future that uses `tokio::signal` never completes.
    pub fn with_graceful_shutdown<G: Future<Output = ()>>(self, signal: G) -> Serve<G> {
        let signal = (!self.listener.is_legacy).then_some(signal);
        Serve { listener: self.listener, service: self.service, signal }
    }

    /// Returns the address of the listener.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        self.listener.local_addr()
    }
}

impl<F: Future<Output = ()>> IntoFuture for Serve<F> {
    type Output = io::Result<()>;
    type IntoFuture = ServeFuture<F>;

    fn into_future(self) -> ServeFuture<F> {
        ServeFuture::new(self.signal, |stop| Box::pin(server::run(self.listener, self.service, stop)))
    }
}
