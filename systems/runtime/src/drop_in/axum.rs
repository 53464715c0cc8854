//! A drop-in replacement for `axum` that serves requests on a simulated node.

use std::future::{Future, IntoFuture};
use std::io;

#[doc(no_inline)]
pub use ::axum::*;
use futures::future::LocalBoxFuture;

use super::spawn;
use super::tokio::net::TcpListener;
use crate::net::http::serve_on;

/// Creates a server that handles the connections accepted by `listener` with `router`.
pub fn serve(listener: TcpListener, router: Router) -> Serve {
    Serve { listener, router }
}

/// An HTTP server that starts when it is awaited.
#[must_use = "the server does not start until it is awaited"]
pub struct Serve {
    listener: TcpListener,
    router: Router,
}

impl Serve {
    /// Does nothing. A simulated node never receives signals and stops only by crashing.
    pub fn with_graceful_shutdown(self, _signal: impl Future<Output = ()>) -> Serve {
        self
    }
}

impl IntoFuture for Serve {
    type Output = io::Result<()>;
    type IntoFuture = LocalBoxFuture<'static, io::Result<()>>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async move { serve_on(&self.listener.listener, self.router, false, |task| drop(spawn(task))).await })
    }
}
