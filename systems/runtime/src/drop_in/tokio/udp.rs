//! A drop-in replacement for `tokio::net::UdpSocket`, on the simulated network.

#![expect(clippy::unused_async, reason = "the functions that these replace are async, so callers await them")]

use std::io;
use std::net::SocketAddr;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;

use super::net::{ToSocketAddrs, parse_host_and_port, resolve};
use crate::drop_in::current_context;
use crate::net::datagram::{DatagramSocket, Exchange, host_name};

/// The largest payload of a UDP datagram over IPv4.
const MAX_PAYLOAD_BYTES: usize = 65_507;

/// A UDP socket on the simulated network, which has neither broadcast nor multicast.
#[derive(Debug)]
pub struct UdpSocket {
    socket: DatagramSocket,
    local_address: SocketAddr,
    peer_address: Mutex<Option<SocketAddr>>,
    sent_count: AtomicU16,
}

impl UdpSocket {
    /// Binds to the port of `address`, or to a free port if it is 0. The host part is ignored.
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<UdpSocket> {
        let net = current_context()?.net;
        let (_, port) = parse_host_and_port(&address)?;

        let socket = net.bind_datagram_socket(port).await?;
        let local_address = resolve(&(net.host(), socket.port()))?;
        Ok(UdpSocket { socket, local_address, peer_address: Mutex::default(), sent_count: AtomicU16::default() })
    }

    /// Sets the destination of [`UdpSocket::send`], and discards the datagrams of all other senders.
    pub async fn connect(&self, address: impl ToSocketAddrs) -> io::Result<()> {
        *self.peer_address.lock().expect("the mutex is not poisoned") = Some(resolve(&address)?);
        Ok(())
    }

    /// Returns the address that the socket is bound to.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.local_address)
    }

    /// Returns the address that the socket is connected to.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.peer_address.lock().expect("the mutex is not poisoned").ok_or(io::ErrorKind::NotConnected.into())
    }

    /// Completes at once, because sending never blocks.
    pub async fn writable(&self) -> io::Result<()> {
        Ok(())
    }

    /// Sends a datagram to the connected address.
    pub async fn send(&self, bytes: &[u8]) -> io::Result<usize> {
        self.try_send(bytes)
    }

    /// Like [`UdpSocket::send`], but not async.
    pub fn try_send(&self, bytes: &[u8]) -> io::Result<usize> {
        self.try_send_to(bytes, self.peer_addr()?)
    }

    /// Sends a datagram to `target`.
    pub async fn send_to(&self, bytes: &[u8], target: impl ToSocketAddrs) -> io::Result<usize> {
        self.try_send_to(bytes, resolve(&target)?)
    }

    /// Like [`UdpSocket::send_to`], but not async.
    pub fn try_send_to(&self, bytes: &[u8], target: SocketAddr) -> io::Result<usize> {
        if bytes.len() > MAX_PAYLOAD_BYTES {
            return Err(io::Error::new(io::ErrorKind::InvalidInput, "the message is too long for a datagram"));
        }

        let exchange = Exchange { number: self.sent_count.fetch_add(1, Ordering::Relaxed), is_answer: false };
        self.socket.send((&host_name(target), target.port()), exchange, bytes, bytes, Duration::ZERO);
        Ok(bytes.len())
    }

    /// Waits until a datagram may be pending.
    pub async fn readable(&self) -> io::Result<()> {
        self.socket.readable().await
    }

    /// Waits for a datagram, and returns its length.
    pub async fn recv(&self, buffer: &mut [u8]) -> io::Result<usize> {
        Ok(self.recv_from(buffer).await?.0)
    }

    /// Like [`UdpSocket::recv`], but fails with `WouldBlock` instead of waiting.
    pub fn try_recv(&self, buffer: &mut [u8]) -> io::Result<usize> {
        Ok(self.try_recv_from(buffer)?.0)
    }

    /// Waits for a datagram, and returns its length and its sender. Bytes that do not fit into `buffer` are lost.
    pub async fn recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        loop {
            self.readable().await?;
            if let Ok(received) = self.try_recv_from(buffer) {
                return Ok(received);
            }
        }
    }

    /// Like [`UdpSocket::recv_from`], but fails with `WouldBlock` instead of waiting.
    pub fn try_recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        while let Some((sender, bytes)) = self.socket.try_receive() {
            if self.peer_addr().is_ok_and(|peer| peer != sender) {
                continue;
            }

            let length = bytes.len().min(buffer.len());
            buffer[..length].copy_from_slice(&bytes[..length]);
            return Ok((length, sender));
        }
        Err(io::ErrorKind::WouldBlock.into())
    }
}
