//! The drop-in `TcpListener`.

use std::net::SocketAddr;
use std::{fmt, io};

use super::TcpStream;
use crate::drop_in::current_net;
use crate::drop_in::tokio::net::{ToSocketAddrs, lookup_addresses, parse_host_and_port};
use crate::net::{Listener, Stream};

/// A TCP socket that accepts connections on a port of the current node. Outside a simulation, it is a real socket.
pub struct TcpListener {
    listener: Listener,
    address: SocketAddr,
}

impl fmt::Debug for TcpListener {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TcpListener").field("address", &self.address).finish_non_exhaustive()
    }
}

impl TcpListener {
    /// Listens on the port of `address`, or on a free port if it is 0. A simulated socket ignores the host part.
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<TcpListener> {
        let net = current_net()?;
        let listener = if net.is_standalone() {
            Listener::bind_standalone(&lookup_addresses(address.texts()).await?).await?
        } else {
            net.listen(parse_host_and_port(&address)?.1).await?
        };
        Ok(TcpListener { address: listener.local_address()?, listener })
    }

    /// Accepts the next connection and returns it with the peer's address.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        let (stream, peer_address) = self.accept_stream().await?;
        Ok((TcpStream::new(stream)?, peer_address))
    }

    pub(in crate::drop_in) async fn accept_stream(&self) -> io::Result<(Stream, SocketAddr)> {
        loop {
            // A real connection that was reset before it was accepted has no peer address.
            let stream = self.listener.accept().await?;
            if let Ok([_, peer_address]) = stream.addresses() {
                return Ok((stream, peer_address));
            }
        }
    }

    /// Returns the node's IP address, with the port that the listener is bound to.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.address)
    }
}
