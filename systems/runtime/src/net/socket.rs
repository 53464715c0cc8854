//! A common interface for turmoil's sockets in a simulation and tokio's sockets on a real machine.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::node::process;

/// The delay before retrying after `accept` fails.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(50);

/// A connected socket.
#[derive(Debug)]
pub(super) enum Socket {
    Simulated(turmoil::net::TcpStream),
    Real(tokio::net::TcpStream),
    /// The state of a socket whose stream is being dropped.
    Closed,
}

/// A listening socket.
pub(super) enum Acceptor {
    Simulated(turmoil::net::TcpListener),
    Real(tokio::net::TcpListener),
}

impl Socket {
    /// Closes the socket.
    pub(super) fn close(&mut self) {
        if let Socket::Simulated(stream) = std::mem::replace(self, Socket::Closed) {
            process::close_connection(stream);
        }
    }

    /// Connects to a simulated host. Returns the socket and its local port.
    pub(super) async fn connect_simulated(host: &str, port: u16) -> io::Result<(Socket, u16)> {
        let stream = turmoil::net::TcpStream::connect((host, port)).await?;
        let port = stream.local_addr().map_or(0, |address| address.port());
        Ok((Socket::Simulated(stream), port))
    }

    /// Connects to a real address. Returns the socket and its local port.
    pub(super) async fn connect_real(address: SocketAddr) -> io::Result<(Socket, u16)> {
        let stream = tokio::net::TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        let port = stream.local_addr().map_or(0, |address| address.port());
        Ok((Socket::Real(stream), port))
    }
}

impl Acceptor {
    pub(super) async fn bind_simulated(port: u16) -> io::Result<Acceptor> {
        turmoil::net::TcpListener::bind(("0.0.0.0", port)).await.map(Acceptor::Simulated)
    }

    pub(super) async fn bind_real(address: SocketAddr) -> io::Result<Acceptor> {
        tokio::net::TcpListener::bind(address).await.map(Acceptor::Real)
    }

    /// Accepts the next connection. Returns the socket, the peer's port and the peer's name.
    pub(super) async fn accept(&self) -> io::Result<(Socket, u16, Arc<str>)> {
        match self {
            Acceptor::Simulated(listener) => {
                let (stream, address) = listener.accept().await?;
                let peer = turmoil::reverse_lookup(address.ip()).unwrap_or_else(|| address.ip().to_string());
                Ok((Socket::Simulated(stream), address.port(), peer.into()))
            }
            Acceptor::Real(listener) => {
                let (stream, address) = accept_with_retry(listener).await;
                stream.set_nodelay(true)?;
                Ok((Socket::Real(stream), address.port(), address.ip().to_string().into()))
            }
        }
    }
}

/// Accepts the next connection, retrying after errors. An aborted connection or a temporary shortage of file
/// descriptors must not stop the server.
async fn accept_with_retry(listener: &tokio::net::TcpListener) -> (tokio::net::TcpStream, SocketAddr) {
    loop {
        match listener.accept().await {
            Ok(connection) => return connection,
            Err(error) => {
                tracing::warn!("could not accept a connection: {error}");
                tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
            }
        }
    }
}

impl AsyncRead for Socket {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Socket::Simulated(stream) => Pin::new(stream).poll_read(cx, buffer),
            Socket::Real(stream) => Pin::new(stream).poll_read(cx, buffer),
            Socket::Closed => Poll::Ready(Err(io::ErrorKind::NotConnected.into())),
        }
    }
}

impl AsyncWrite for Socket {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &[u8]) -> Poll<io::Result<usize>> {
        match self.get_mut() {
            Socket::Simulated(stream) => Pin::new(stream).poll_write(cx, buffer),
            Socket::Real(stream) => Pin::new(stream).poll_write(cx, buffer),
            Socket::Closed => Poll::Ready(Err(io::ErrorKind::NotConnected.into())),
        }
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Socket::Simulated(stream) => Pin::new(stream).poll_flush(cx),
            Socket::Real(stream) => Pin::new(stream).poll_flush(cx),
            Socket::Closed => Poll::Ready(Err(io::ErrorKind::NotConnected.into())),
        }
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Socket::Simulated(stream) => Pin::new(stream).poll_shutdown(cx),
            Socket::Real(stream) => Pin::new(stream).poll_shutdown(cx),
            Socket::Closed => Poll::Ready(Err(io::ErrorKind::NotConnected.into())),
        }
    }
}
