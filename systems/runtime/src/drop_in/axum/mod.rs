//! A drop-in replacement for `axum` that serves requests on a simulated node.

mod make_router;

use std::future::{Future, IntoFuture, pending};
use std::io;
use std::net::SocketAddr;

use crate::net::drain::OpenRequests;

#[doc(no_inline)]
pub use ::axum::*;
use futures::future::LocalBoxFuture;

use super::tokio::net::TcpListener;
use super::{is_standalone, spawn};
use crate::net::Net;
use crate::net::http::serve_connection;
use make_router::MakeRouter;

/// Creates a server for the connections that `listener` accepts. `service` is a `Router`, a `MethodRouter`, or the result
/// of `into_make_service` or `into_make_service_with_connect_info`.
pub fn serve(listener: TcpListener, service: impl MakeRouter) -> Serve {
    Serve { listener, service: Box::new(service), shutdown: Box::pin(pending()) }
}

/// An HTTP server that starts when it is awaited.
#[must_use = "the server does not start until it is awaited"]
pub struct Serve {
    listener: TcpListener,
    service: Box<dyn MakeRouter>,
    shutdown: LocalBoxFuture<'static, ()>,
}

impl Serve {
    /// Outside a simulation, makes the server stop accepting connections and return when `signal` completes. A simulated
    /// node never receives signals and stops only by crashing.
    pub fn with_graceful_shutdown(self, signal: impl Future<Output = ()> + 'static) -> Serve {
        if is_standalone() { Serve { shutdown: Box::pin(signal), ..self } } else { self }
    }

    /// Returns the address of the listener.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        self.listener.local_addr()
    }
}

impl IntoFuture for Serve {
    type Output = io::Result<()>;
    type IntoFuture = LocalBoxFuture<'static, io::Result<()>>;

    fn into_future(mut self) -> Self::IntoFuture {
        Box::pin(async move {
            loop {
                let (stream, peer) = tokio::select! {
                    biased;
                    () = &mut self.shutdown => return Ok(()),
                    connection = self.listener.accept_stream() => connection?,
                };

                let task = serve_connection(stream, self.service.make_router(peer), OpenRequests::default());
                if is_standalone() {
                    Net::standalone().spawn(task);
                } else {
                    spawn(task);
                }
            }
        })
    }
}
