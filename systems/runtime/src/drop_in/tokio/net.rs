//! The sockets of `tokio::net`, on a simulated network.

use std::fmt::{self, Display};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use ::tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
pub use ::tokio::net::*;

use crate::drop_in::current_context;
use crate::net::{Listener, Stream};

/// How long Linux tries to open a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(127);

/// Where a socket listens, or what it connects to: `"n2:80"`, `("n2", 80)` or a `SocketAddr`.
pub trait ToSocketAddrs {
    /// The address as a text.
    fn text(&self) -> String;
}

macro_rules! addresses {
    ($($kind:ty),*) => { $(impl ToSocketAddrs for $kind { fn text(&self) -> String { self.to_string() } })* };
}
addresses!(str, String, SocketAddr);

impl<T: ToSocketAddrs + ?Sized> ToSocketAddrs for &T {
    fn text(&self) -> String {
        (*self).text()
    }
}

impl<H: Display> ToSocketAddrs for (H, u16) {
    fn text(&self) -> String {
        format!("{}:{}", self.0, self.1)
    }
}

fn parse_host_and_port(address: &impl ToSocketAddrs) -> io::Result<(String, u16)> {
    let text = address.text();
    let parts = text.rsplit_once(':').and_then(|(host, port)| Some((host.to_owned(), port.parse().ok()?)));
    parts.ok_or_else(|| io::Error::new(io::ErrorKind::InvalidInput, format!("`{text}` is no HOST:PORT")))
}

/// The halves of a connection.
pub mod tcp {
    /// What is read.
    pub type OwnedReadHalf = ::tokio::io::ReadHalf<super::TcpStream>;
    /// What is written. The connection ends with the later of both halves.
    pub type OwnedWriteHalf = ::tokio::io::WriteHalf<super::TcpStream>;
}

/// Takes the connections to a port of the node.
pub struct TcpListener {
    pub(in crate::drop_in) listener: Listener,
    address: SocketAddr,
}

impl fmt::Debug for TcpListener {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TcpListener").field("address", &self.address).finish_non_exhaustive()
    }
}

impl TcpListener {
    /// Listens on the port of the address.
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<TcpListener> {
        let (net, (_, port)) = (current_context()?.net, parse_host_and_port(&address)?);
        let ip = turmoil::lookup(&**net.host());
        Ok(TcpListener { listener: net.listen(port).await?, address: (ip, port).into() })
    }

    /// The next connection, and who opened it.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        let stream = self.listener.accept().await?;
        let (port, peer) = (stream.port(), stream.peer().clone());
        let peer = SocketAddr::new(turmoil::lookup(&*peer), port);
        Ok((TcpStream { stream, local: self.address, peer }, peer))
    }

    /// Where it listens.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.address)
    }
}

/// A connection.
#[derive(Debug)]
pub struct TcpStream {
    stream: Stream,
    local: SocketAddr,
    peer: SocketAddr,
}

impl TcpStream {
    /// Opens a connection to a port of another node.
    pub async fn connect(address: impl ToSocketAddrs) -> io::Result<TcpStream> {
        let (net, (host, port)) = (current_context()?.net, parse_host_and_port(&address)?);
        let host: Arc<str> = match host.parse::<IpAddr>() {
            Ok(ip) => turmoil::reverse_lookup(ip).unwrap_or(host).into(),
            Err(_) => host.into(),
        };
        let to_refused_error = |error| io::Error::new(io::ErrorKind::ConnectionRefused, error);
        let stream = net.connect(&host, port, CONNECT_TIMEOUT).await.map_err(to_refused_error)?;
        let local = SocketAddr::new(turmoil::lookup(&**net.host()), stream.port());
        Ok(TcpStream { stream, local, peer: (turmoil::lookup(&*host), port).into() })
    }

    /// The simulated network never delays small segments.
    pub fn set_nodelay(&self, _nodelay: bool) -> io::Result<()> {
        Ok(())
    }

    /// The address of this side.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.local)
    }

    /// The address of the other side.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.peer)
    }

    /// Both directions, for tasks of their own.
    pub fn into_split(self) -> (tcp::OwnedReadHalf, tcp::OwnedWriteHalf) {
        ::tokio::io::split(self)
    }
}

impl AsyncRead for TcpStream {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(cx, buffer)
    }
}

impl AsyncWrite for TcpStream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, buffer)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
