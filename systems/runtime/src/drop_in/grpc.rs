//! The connector and the listener that put `tonic` on the simulated network. Neither depends on tonic's version.
//!
//! ```ignore
//! let channel = Endpoint::from_static("http://n1:50051").connect_with_connector_lazy(grpc::connector());
//!
//! Server::builder().add_service(service).serve_with_incoming(grpc::incoming("0.0.0.0:50051").await?).await?;
//! ```

use std::io;
use std::task::{Context, Poll};

use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::{self, BoxStream};
use hyper::Uri;
use hyper_util::rt::TokioIo;
use tokio::io::{DuplexStream, copy_bidirectional, duplex};

use super::current_net;
use super::tokio::net::{TcpListener, TcpStream, ToSocketAddrs};
use crate::node::HTTP_PORT;

/// The size of the buffer between a connection and the server, in each direction.
const BUFFER_BYTES: usize = 64 << 10;

/// Returns the argument for `Endpoint::connect_with_connector` and `Endpoint::connect_with_connector_lazy`.
pub fn connector() -> Connector {
    Connector
}

/// A service that connects to the simulated host in a URI. Create it with [`connector`].
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Connector;

impl tower_service::Service<Uri> for Connector {
    type Response = TokioIo<TcpStream>;
    type Error = io::Error;
    type Future = BoxFuture<'static, io::Result<TokioIo<TcpStream>>>;

    fn poll_ready(&mut self, _cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        Box::pin(async move {
            let Some(host) = uri.host() else {
                return Err(io::Error::new(io::ErrorKind::InvalidInput, format!("`{uri}` has no host")));
            };
            let port = uri.port_u16().unwrap_or(HTTP_PORT);
            TcpStream::connect((host, port)).await.map(TokioIo::new)
        })
    }
}

/// Listens on the port of `address`, and returns the argument for `serve_with_incoming`. The server's requests have no
/// `remote_addr`.
pub async fn incoming(address: impl ToSocketAddrs) -> io::Result<BoxStream<'static, io::Result<DuplexStream>>> {
    let listener = TcpListener::bind(address).await?;
    Ok(stream::unfold(listener, |listener| async { Some((accept(&listener).await, listener)) }).boxed())
}

/// Accepts a connection, and relays it through a `DuplexStream`, for which tonic implements its trait `Connected`.
async fn accept(listener: &TcpListener) -> io::Result<DuplexStream> {
    let (mut connection, _) = listener.accept().await?;
    let (mut relay_end, server_end) = duplex(BUFFER_BYTES);

    current_net()?.spawn(async move {
        if let Err(error) = copy_bidirectional(&mut connection, &mut relay_end).await {
            tracing::debug!("connection closed: {error}");
        }
    });
    Ok(server_end)
}
