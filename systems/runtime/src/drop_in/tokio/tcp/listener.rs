//! The drop-in `TcpListener`.

use std::net::SocketAddr;
use std::{fmt, io};

use super::TcpStream;
use crate::drop_in::current_context;
use crate::drop_in::tokio::net::{ToSocketAddrs, parse_host_and_port};
use crate::net::{Listener, Stream};

/// A TCP socket that accepts connections on a port of the current node.
pub struct TcpListener {
    listener: Listener,
    address: SocketAddr,
    is_legacy: bool,
}

impl fmt::Debug for TcpListener {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TcpListener").field("address", &self.address).finish_non_exhaustive()
    }
}

impl TcpListener {
    /// Listens on the port of `address`, or on a free port if it is 0. The host part is ignored.
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<TcpListener> {
        let net = current_context()?.net;
        let (_, port) = parse_host_and_port(&address)?;
        let ip = turmoil::lookup(&**net.host());

        let listener = net.listen(port).await?;
        Ok(TcpListener { address: (ip, listener.port()?).into(), listener, is_legacy: net.is_legacy() })
    }

    /// Accepts the next connection and returns it with the peer's address.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        let (stream, peer_address) = self.accept_stream().await?;
        Ok((TcpStream::new(stream, self.address, peer_address, self.is_legacy), peer_address))
    }

    pub(in crate::drop_in) async fn accept_stream(&self) -> io::Result<(Stream, SocketAddr)> {
        let stream = self.listener.accept().await?;
        let peer_address = SocketAddr::new(turmoil::lookup(&**stream.peer()), stream.port());
        Ok((stream, peer_address))
    }

    /// Returns the node's IP address, with the port that the listener is bound to.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.address)
    }
}
