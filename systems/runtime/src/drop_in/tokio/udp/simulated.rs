//! The state of a UDP socket on the simulated network.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::pin::pin;
use std::sync::MutexGuard;
use std::sync::atomic::{AtomicU16, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::BufMut;

use super::options::Options;
use crate::drop_in::tokio::net::resolve;
use crate::net::Net;
use crate::net::datagram::{DatagramSocket, Exchange, host_name};
use crate::node::process::Process;
use crate::sync::Mutex;

/// The largest payload of a UDP datagram over IPv4.
const MAX_PAYLOAD_BYTES: usize = 65_507;

/// The sender and the payload of a received datagram.
type Datagram = (SocketAddr, Vec<u8>);

#[derive(Debug)]
pub(super) struct SimulatedSocket {
    socket: DatagramSocket,
    pub(super) local_address: SocketAddr,
    peer_address: Mutex<Option<SocketAddr>>,
    sent_count: AtomicU16,
    /// The next datagram, if a peek has taken it from the network.
    peeked: Mutex<Option<Datagram>>,
    options: Mutex<Options>,
}

impl SimulatedSocket {
    pub(super) async fn bind(net: &Net, port: u16) -> io::Result<SimulatedSocket> {
        let socket = net.bind_datagram_socket(port).await?;
        Ok(SimulatedSocket {
            local_address: resolve(&(net.host(), socket.port()))?,
            socket,
            peer_address: Mutex::default(),
            sent_count: AtomicU16::default(),
            peeked: Mutex::default(),
            options: Mutex::default(),
        })
    }

    pub(super) fn options(&self) -> MutexGuard<'_, Options> {
        self.options.lock()
    }

    pub(super) fn connect(&self, address: SocketAddr) {
        *self.peer_address.lock() = Some(address);
    }

    pub(super) fn peer_address(&self) -> Option<SocketAddr> {
        *self.peer_address.lock()
    }

    pub(super) fn send_to(&self, bytes: &[u8], target: SocketAddr) -> io::Result<usize> {
        if bytes.len() > MAX_PAYLOAD_BYTES {
            return Err(io::Error::new(io::ErrorKind::InvalidInput, "the message is too long for a datagram"));
        }
        // No host has an address that ends in 255.
        let is_broadcast = matches!(target.ip(), IpAddr::V4(address) if address.octets()[3] == u8::MAX);
        if (is_broadcast || target.ip().is_multicast())
            && let Some(monitor) = Process::monitor()
        {
            monitor.report_group_datagram();
        }

        let exchange = Exchange { number: self.sent_count.fetch_add(1, Ordering::Relaxed), is_answer: false };
        self.socket.send((&host_name(target), target.port()), exchange, bytes, bytes, Duration::ZERO);
        Ok(bytes.len())
    }

    pub(super) async fn readable(&self) -> io::Result<()> {
        if self.peeked.lock().is_some() {
            return Ok(());
        }
        self.socket.readable().await
    }

    pub(super) fn poll_readable(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        // turmoil's receive queue keeps the waker after the future is dropped.
        pin!(self.readable()).poll(cx)
    }

    /// Repeats `attempt` whenever a datagram may be pending, until it succeeds.
    pub(super) async fn when_readable<T>(&self, mut attempt: impl FnMut() -> io::Result<T>) -> io::Result<T> {
        loop {
            self.readable().await?;
            if let Ok(received) = attempt() {
                return Ok(received);
            }
        }
    }

    /// Removes the next datagram, and appends as much of it to `buffer` as fits without growing again.
    pub(super) fn try_recv_buf_from(&self, buffer: &mut impl BufMut) -> io::Result<(usize, SocketAddr)> {
        let (sender, bytes) = self.take_datagram()?;
        let length = bytes.len().min(buffer.chunk_mut().len());
        buffer.put_slice(&bytes[..length]);
        Ok((length, sender))
    }

    /// Copies the next datagram to `buffer`, and keeps the datagram.
    pub(super) fn try_peek_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let (sender, bytes) = self.take_datagram()?;
        let length = bytes.len().min(buffer.len());
        buffer[..length].copy_from_slice(&bytes[..length]);

        *self.peeked.lock() = Some((sender, bytes));
        Ok((length, sender))
    }

    /// Removes the next datagram from an accepted sender, or fails with `WouldBlock`.
    fn take_datagram(&self) -> io::Result<Datagram> {
        if let Some(datagram) = self.peeked.lock().take() {
            return Ok(datagram);
        }
        while let Some((sender, bytes)) = self.socket.try_receive() {
            if self.peer_address().is_none_or(|peer| peer == sender) {
                return Ok((sender, bytes));
            }
        }
        Err(io::ErrorKind::WouldBlock.into())
    }
}
