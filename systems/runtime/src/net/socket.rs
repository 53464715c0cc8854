//! A common interface for simulated sockets and for tokio's sockets on a real machine.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::OptionFuture;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::ToSocketAddrs;

use super::datagram::host_name;
use super::tcp::{self, Kernel};
use crate::node::process;

/// The delay before retrying after `accept` fails.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(50);

/// A connected socket.
#[derive(Debug)]
pub(super) enum Socket {
    Simulated(tcp::TcpStream),
    /// turmoil's own TCP, for hosts without a kernel and for peers that use `turmoil::net` directly.
    Turmoil(turmoil::net::TcpStream),
    Real(tokio::net::TcpStream),
    /// The state of a socket whose stream is being dropped.
    Closed,
}

/// A listening socket.
pub(super) enum Acceptor {
    /// turmoil's listener also reserves the port.
    Simulated {
        turmoil_listener: turmoil::net::TcpListener,
        listener: Option<tcp::TcpListener>,
    },
    Real(tokio::net::TcpListener),
}

/// The ports of a connection.
pub(super) struct Ports {
    pub(super) local: u16,
    pub(super) remote: u16,
}

impl Socket {
    /// Closes the socket.
    pub(super) fn close(&mut self) {
        if let Socket::Turmoil(stream) = std::mem::replace(self, Socket::Closed) {
            process::close_connection(stream);
        }
    }

    /// Connects to a simulated host.
    pub(super) async fn connect_simulated(kernel: Option<&Kernel>, host: &str, port: u16) -> io::Result<Socket> {
        if let Some(kernel) = kernel {
            match tcp::TcpStream::connect(kernel, SocketAddr::new(turmoil::lookup(host), port)).await {
                Err(error) if error.kind() == io::ErrorKind::Unsupported => {}
                result => return result.map(Socket::Simulated),
            }
        }
        turmoil::net::TcpStream::connect((host, port)).await.map(Socket::Turmoil)
    }

    /// Connects to a real address.
    pub(super) async fn connect_real(address: impl ToSocketAddrs) -> io::Result<Socket> {
        let stream = tokio::net::TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        Ok(Socket::Real(stream))
    }

    pub(super) fn ports(&self) -> io::Result<Ports> {
        let (local, remote) = match self {
            Socket::Simulated(stream) => (stream.local_port, stream.peer_address.port()),
            Socket::Turmoil(stream) => (stream.local_addr()?.port(), stream.peer_addr()?.port()),
            Socket::Real(stream) => (stream.local_addr()?.port(), stream.peer_addr()?.port()),
            Socket::Closed => return Err(io::ErrorKind::NotConnected.into()),
        };
        Ok(Ports { local, remote })
    }

    /// Sets `TCP_USER_TIMEOUT`, where the socket has this option.
    pub(super) fn set_user_timeout(&self, timeout: Duration) {
        match self {
            Socket::Simulated(stream) => stream.set_user_timeout(timeout),
            #[cfg(target_os = "linux")]
            Socket::Real(stream) => {
                if let Err(error) = socket2::SockRef::from(stream).set_tcp_user_timeout(Some(timeout)) {
                    tracing::warn!("could not set the timeout of a connection: {error}");
                }
            }
            _ => {}
        }
    }
}

impl Acceptor {
    pub(super) async fn bind_simulated(kernel: Option<&Kernel>, port: u16) -> io::Result<Acceptor> {
        let turmoil_listener = turmoil::net::TcpListener::bind(("0.0.0.0", port)).await?;
        let port = turmoil_listener.local_addr()?.port();
        Ok(Acceptor::Simulated { turmoil_listener, listener: kernel.map(|kernel| tcp::TcpListener::new(kernel, port)) })
    }

    pub(super) async fn bind_real(address: impl ToSocketAddrs) -> io::Result<Acceptor> {
        tokio::net::TcpListener::bind(address).await.map(Acceptor::Real)
    }

    /// Accepts the next connection. Returns the socket, the peer's port and the peer's name.
    pub(super) async fn accept(&self) -> io::Result<(Socket, u16, Arc<str>)> {
        match self {
            Acceptor::Simulated { turmoil_listener, listener } => {
                let (socket, address) = tokio::select! {
                    biased;
                    Some(stream) = OptionFuture::from(listener.as_ref().map(tcp::TcpListener::accept)) => {
                        let stream = stream?;
                        let address = stream.peer_address;
                        (Socket::Simulated(stream), address)
                    }
                    connection = turmoil_listener.accept() => {
                        let (stream, address) = connection?;
                        (Socket::Turmoil(stream), address)
                    }
                };
                Ok((socket, address.port(), host_name(address)))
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

/// The transport behind an open [`Socket`].
trait Transport: AsyncRead + AsyncWrite + Unpin {}

impl<T: AsyncRead + AsyncWrite + Unpin> Transport for T {}

impl Socket {
    fn stream(&mut self) -> io::Result<Pin<&mut dyn Transport>> {
        match self {
            Socket::Simulated(stream) => Ok(Pin::new(stream)),
            Socket::Turmoil(stream) => Ok(Pin::new(stream)),
            Socket::Real(stream) => Ok(Pin::new(stream)),
            Socket::Closed => Err(io::ErrorKind::NotConnected.into()),
        }
    }
}

impl AsyncRead for Socket {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        self.get_mut().stream()?.poll_read(cx, buffer)
    }
}

impl AsyncWrite for Socket {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &[u8]) -> Poll<io::Result<usize>> {
        self.get_mut().stream()?.poll_write(cx, buffer)
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.get_mut().stream()?.poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.get_mut().stream()?.poll_shutdown(cx)
    }
}
