//! Connectionless messages with UDP semantics. Each message can independently be lost, delayed, duplicated or
//! reordered.

use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use tokio::task::spawn_local;
use tokio::time::sleep;
use turmoil::net::UdpSocket;

use super::message_log::{Connection, MessageEvent, now};
use super::tap::SocketAction;
use super::{Backend, Net, SegmentState};
use crate::context::RunContext;
use crate::node::process;

/// The size of the largest datagram that can be received without truncation.
const MAX_DATAGRAM_BYTES: usize = 32 << 20;

/// The number of datagrams that a socket can queue. turmoil silently drops any further datagram, so this is the largest
/// capacity that its queue accepts. The queue allocates memory only for the datagrams that it holds.
pub const QUEUE_CAPACITY: usize = tokio::sync::Semaphore::MAX_PERMITS;

/// The size of the header that encodes a datagram's [`Exchange`]: two bytes for the number and one byte for the
/// direction.
const HEADER_BYTES: usize = 3;

/// Identifies a datagram in the message log, so that a send can be matched to its delivery and a request to its
/// response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Exchange {
    /// A number shared by a request and its response. Concurrent exchanges between two hosts rarely have the same
    /// number.
    pub number: u16,
    /// Whether the datagram is the response rather than the request.
    pub is_answer: bool,
}

/// A UDP socket on a simulated host. Clones share the same socket.
#[derive(Clone, Debug)]
pub struct DatagramSocket(Arc<SocketInner>);

#[derive(Debug)]
struct SocketInner {
    udp_socket: UdpSocket,
    net: Net,
}

impl Net {
    /// Binds a datagram socket to `port`, or to a free port if `port` is 0. Fails outside a simulation.
    pub async fn bind_datagram_socket(&self, port: u16) -> io::Result<DatagramSocket> {
        if let Backend::Real(_) = self.backend {
            return Err(io::Error::new(io::ErrorKind::Unsupported, "datagrams are supported only in a simulation"));
        }
        let udp = UdpSocket::bind(("0.0.0.0", port)).await?;
        Ok(DatagramSocket(Arc::new(SocketInner { udp_socket: udp, net: self.clone() })))
    }
}

impl DatagramSocket {
    /// Returns the local port.
    pub fn port(&self) -> u16 {
        self.0.udp_socket.local_addr().map_or(0, |address| address.port())
    }

    /// Sends `bytes` after a delay of `latency`. The message log records `display_bytes` in place of the payload.
    pub fn send(
        &self,
        destination: (&Arc<str>, u16),
        exchange: Exchange,
        bytes: &[u8],
        display_bytes: &[u8],
        latency: Duration,
    ) {
        let (SocketInner { net, .. }, host) = (&*self.0, destination.0);
        let Exchange { number, is_answer: is_response } = exchange;
        let connection = Connection { port: number, is_initiator: !is_response };
        let mut logged_bytes = display_bytes.to_vec();
        logged_bytes.resize(bytes.len(), b' ');
        let Backend::Simulated { links, .. } = &net.backend else { unreachable!("only a simulated host can bind") };
        let delivery_delays = links.sample_datagram_outcome(&net.local_host, host).packet_delays();
        let event = if delivery_delays.is_empty() { MessageEvent::Lose } else { MessageEvent::Send };
        net.record_event(&net.local_host, host, connection, event, &logged_bytes);
        net.report(self.port(), (host, destination.1), false, SocketAction::Datagram(bytes, delivery_delays.len()));
        let departure_time = links.enqueue(&net.local_host, host, bytes.len(), now());
        let packet: Rc<[u8]> = [&number.to_le_bytes()[..], &[u8::from(is_response)], bytes].concat().into();
        for delay in delivery_delays {
            self.clone().schedule_send((host.clone(), destination.1), packet.clone(), departure_time, latency + delay);
        }
    }

    /// Sends `packet` once `delay` has elapsed since it left the queue. The packet leaves the queue early if the
    /// bandwidth limit is removed.
    fn schedule_send(
        self,
        destination: (Arc<str>, u16),
        packet: Rc<[u8]>,
        departure_time: Option<Duration>,
        delay: Duration,
    ) {
        let (net, host) = (self.0.net.clone(), destination.0.clone());
        let send_now = move || {
            // As with UDP, the sender is not notified if delivery fails.
            let _ = self.0.udp_socket.try_send_to(&packet, (&*destination.0, destination.1));
        };
        if delay.is_zero() && departure_time.is_none() {
            return send_now();
        }
        let _guard = process::allow_local_tasks();
        spawn_local(async move {
            while let Some(SegmentState::Queued(_, poll_timer)) =
                departure_time.map(|departure_time| net.check_queue(&host, departure_time))
            {
                poll_timer.await;
            }
            sleep(delay).await;
            send_now();
        });
    }

    /// Waits for the next datagram, and returns its sender and payload.
    pub async fn receive(&self) -> io::Result<(Arc<str>, Vec<u8>)> {
        loop {
            self.readable().await?;
            if let Some((address, bytes)) = self.try_receive() {
                return Ok((host_name(address), bytes));
            }
        }
    }

    /// Waits until a datagram is pending.
    pub(crate) async fn readable(&self) -> io::Result<()> {
        self.0.udp_socket.readable().await
    }

    /// Receives a pending datagram without blocking. Returns `None` if none is pending or its header is incomplete.
    pub(crate) fn try_receive(&self) -> Option<(SocketAddr, Vec<u8>)> {
        RunContext::with(|context| {
            let mut buffer = context.receive_buffer.borrow_mut();
            if buffer.is_empty() {
                // Zeroed pages use no physical memory until they are written.
                *buffer = vec![0; MAX_DATAGRAM_BYTES];
            }
            self.try_receive_through(&mut buffer)
        })
    }

    fn try_receive_through(&self, buffer: &mut [u8]) -> Option<(SocketAddr, Vec<u8>)> {
        let SocketInner { udp_socket: udp, net } = &*self.0;
        let (size_bytes, address) = udp.try_recv_from(buffer).ok()?;
        let (header, bytes) = buffer[..size_bytes].split_first_chunk::<HEADER_BYTES>()?;
        let connection = Connection { port: u16::from_le_bytes([header[0], header[1]]), is_initiator: header[2] == 0 };
        net.record_event(&host_name(address), &net.local_host, connection, MessageEvent::Deliver, bytes);
        Some((address, bytes.to_vec()))
    }
}

/// Returns the name of the simulated host at `address`, or its IP address if it has no name.
pub(crate) fn host_name(address: SocketAddr) -> Arc<str> {
    turmoil::reverse_lookup(address.ip()).unwrap_or_else(|| address.ip().to_string()).into()
}
