//! Drop-in replacements for the sockets of `tokio::net`, on the simulated network.

use std::fmt::{self, Display};
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV4, SocketAddrV6};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use ::tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
#[doc(no_inline)]
pub use ::tokio::net::*;
use netsplit_platform::tcp_timers::CONNECT_TIMEOUT;

pub use super::udp::UdpSocket;
use crate::drop_in::{current_context, simulated_net};
use crate::net::{Listener, Stream};

/// An address to bind or connect to, such as `"n2:80"`, `("n2", 80)` or a `SocketAddr`.
pub trait ToSocketAddrs {
    /// Formats the address as `host:port`.
    fn text(&self) -> String;

    /// Formats every address of a list.
    #[doc(hidden)]
    fn texts(&self) -> Vec<String> {
        vec![self.text()]
    }
}

macro_rules! impl_to_socket_addrs {
    ($($kind:ty),*) => { $(impl ToSocketAddrs for $kind { fn text(&self) -> String { self.to_string() } })* };
}
impl_to_socket_addrs!(str, String, SocketAddr, SocketAddrV4, SocketAddrV6);

impl<T: ToSocketAddrs + ?Sized> ToSocketAddrs for &T {
    fn text(&self) -> String {
        (*self).text()
    }

    fn texts(&self) -> Vec<String> {
        (*self).texts()
    }
}

/// A simulated socket uses only the first address.
impl ToSocketAddrs for [SocketAddr] {
    fn text(&self) -> String {
        self.first().map(SocketAddr::text).unwrap_or_default()
    }

    fn texts(&self) -> Vec<String> {
        self.iter().map(SocketAddr::text).collect()
    }
}

impl<H: Display> ToSocketAddrs for (H, u16) {
    fn text(&self) -> String {
        format!("{}:{}", self.0, self.1)
    }
}

pub(super) fn parse_host_and_port(address: &impl ToSocketAddrs) -> io::Result<(String, u16)> {
    let text = address.text();
    let parts = text.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse().ok()?)));
    match parts {
        Some(("localhost", port)) => Ok((Ipv4Addr::LOCALHOST.to_string(), port)),
        Some((host, port)) => Ok((host.to_owned(), port)),
        None => Err(io::Error::new(io::ErrorKind::InvalidInput, format!("`{text}` is no HOST:PORT"))),
    }
}

pub(super) fn resolve(address: &impl ToSocketAddrs) -> io::Result<SocketAddr> {
    // turmoil would panic outside a simulation.
    current_context()?;

    if let Ok(address) = address.text().parse() {
        return Ok(address);
    }
    let (host, port) = parse_host_and_port(address)?;
    Ok(SocketAddr::new(turmoil::lookup(host), port))
}

/// Returns the address of a simulated host, such as `"n2:80"`. Outside a simulation, uses the machine's resolver.
pub async fn lookup_host(address: impl ToSocketAddrs) -> io::Result<impl Iterator<Item = SocketAddr>> {
    let texts = address.texts();
    Ok(lookup_addresses(texts).await?.into_iter())
}

/// Resolves each `host:port` in `texts`.
pub(super) async fn lookup_addresses(texts: Vec<String>) -> io::Result<Vec<SocketAddr>> {
    if simulated_net().is_some() {
        return texts.iter().map(resolve).collect();
    }

    let mut addresses = Vec::new();
    for text in texts {
        addresses.extend(::tokio::net::lookup_host(text).await?);
    }
    Ok(addresses)
}

/// The read and write halves of a TCP connection.
pub mod tcp {
    /// The read half of a connection.
    pub type OwnedReadHalf = ::tokio::io::ReadHalf<super::TcpStream>;
    /// The write half of a connection. The connection closes once both halves are dropped.
    pub type OwnedWriteHalf = ::tokio::io::WriteHalf<super::TcpStream>;
}

/// A TCP socket that accepts connections on a port of the current node.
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
    /// Listens on the port of `address`, or on a free port if it is 0. The host part is ignored.
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<TcpListener> {
        let (net, (_, port)) = (current_context()?.net, parse_host_and_port(&address)?);
        let ip = turmoil::lookup(&**net.host());
        let listener = net.listen(port).await?;
        Ok(TcpListener { address: (ip, listener.port()?).into(), listener })
    }

    /// Accepts the next connection and returns it with the peer's address.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        let stream = self.listener.accept().await?;
        let (port, peer) = (stream.port(), stream.peer().clone());
        let peer = SocketAddr::new(turmoil::lookup(&*peer), port);
        Ok((TcpStream { stream, local_address: self.address, peer_address: peer }, peer))
    }

    /// Returns the address that the listener is bound to.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.address)
    }
}

/// A TCP connection on the simulated network.
#[derive(Debug)]
pub struct TcpStream {
    stream: Stream,
    local_address: SocketAddr,
    peer_address: SocketAddr,
}

impl TcpStream {
    /// Opens a connection to a port of another node.
    pub async fn connect(address: impl ToSocketAddrs) -> io::Result<TcpStream> {
        let (net, (host, port)) = (current_context()?.net, parse_host_and_port(&address)?);
        let host: Arc<str> = match host.parse::<IpAddr>() {
            Ok(ip) => turmoil::reverse_lookup(ip).unwrap_or(host).into(),
            Err(_) => host.into(),
        };
        let stream = ::tokio::time::timeout(CONNECT_TIMEOUT, net.open_stream(&host, port)).await??;
        let local_address = SocketAddr::new(turmoil::lookup(&**net.host()), stream.port());
        Ok(TcpStream { stream, local_address, peer_address: (turmoil::lookup(&*host), port).into() })
    }

    /// Does nothing, because the simulated network never delays small segments.
    pub fn set_nodelay(&self, _nodelay: bool) -> io::Result<()> {
        Ok(())
    }

    /// Returns the local address of the connection.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.local_address)
    }

    /// Returns the remote address of the connection.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.peer_address)
    }

    /// Splits the stream into a read half and a write half that separate tasks can own.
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
