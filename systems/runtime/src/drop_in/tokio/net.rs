//! Drop-in replacements for the sockets of `tokio::net`, on the simulated network.

use std::fmt::Display;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, SocketAddrV6};

#[doc(no_inline)]
pub use ::tokio::net::*;

pub use super::tcp::{TcpListener, TcpStream};
pub use super::udp::UdpSocket;
use crate::drop_in::{current_context, simulated_net};

/// An address to bind or connect to, such as `"n2:80"`, `("n2", 80)` or a `SocketAddr`.
pub trait ToSocketAddrs {
    /// Formats the address as `host:port`.
    fn text(&self) -> String;

    /// Formats every address of a list.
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

/// `TcpStream::connect` tries each address. Other calls of a simulated socket use only the first address.
impl ToSocketAddrs for [SocketAddr] {
    fn text(&self) -> String {
        self.first().map_or_default(SocketAddr::text)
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
    pub use crate::drop_in::tokio::tcp::halves::{ReadHalf, WriteHalf};
    pub use crate::drop_in::tokio::tcp::owned_halves::{OwnedReadHalf, OwnedWriteHalf};
}
