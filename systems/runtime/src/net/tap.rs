//! Reports the activity of simulated sockets to an observer, such as a packet capture. Reporting never changes a run.

use std::io;
use std::sync::Arc;

use super::Net;
use super::packets::Passage;
use super::socket::{Ports, Socket};
use crate::context::RunContext;

/// A function that observes sockets.
pub type SocketTap = fn(&SocketEvent<'_>);

/// Sets or removes the observer of all simulated sockets on this thread.
pub fn set_tap(tap: Option<SocketTap>) {
    RunContext::with(|context| context.tap.set(tap));
}

fn current_tap() -> Option<SocketTap> {
    RunContext::try_with(|context| context.tap.get())
}

/// The activity of one socket.
#[derive(Clone, Copy, Debug)]
pub struct SocketEvent<'a> {
    /// The host and port of the socket. The port is 0 until the socket is connected.
    pub local: (&'a str, u16),
    /// The host and port of the peer.
    pub remote: (&'a str, u16),
    /// Whether the socket accepted its connection.
    pub is_server: bool,
    /// Whether the link to the peer drops all packets.
    pub is_link_cut: bool,
    /// The activity.
    pub action: SocketAction<'a>,
}

/// The kind of a [`SocketEvent`].
#[derive(Clone, Copy, Debug)]
pub enum SocketAction<'a> {
    /// The socket starts to connect.
    Connect,
    /// The connection attempt was refused, or a partition dropped it.
    Refused,
    /// The connection attempt timed out or was canceled.
    Abandoned,
    /// The client has received the SYN-ACK, and can write before the server accepts the connection.
    Established,
    /// One of turmoil's own sockets has accepted a connection, which completes its handshake.
    Accept,
    /// The application has written these bytes.
    Write(&'a [u8]),
    /// The application has read these bytes.
    Read(&'a [u8]),
    /// The application has shut down the write half.
    Shutdown,
    /// The socket was dropped with an open write half, by the application or by a crash.
    Close,
    /// The application has read the end of the peer's data.
    ReadEnd,
    /// The application has learned that the connection was reset.
    Reset,
    /// The socket has sent a datagram, of which the link carries this many copies.
    Datagram(&'a [u8], usize),
}

impl Net {
    /// Reports the activity of a socket on this host, if there is an observer.
    pub(super) fn report(&self, local_port: u16, remote: (&str, u16), is_server: bool, action: SocketAction<'_>) {
        if let Some(tap) = current_tap() {
            let is_link_cut = self.link_state(&self.local_host, remote.0) == Passage::Cut;
            tap(&SocketEvent { local: (&self.local_host, local_port), remote, is_server, is_link_cut, action });
        }
    }
}

/// Reports a connection attempt, and its failure when it is dropped.
pub(super) struct ConnectTap<'a> {
    net: &'a Net,
    remote: (&'a str, u16),
    failure: Option<SocketAction<'static>>,
}

impl<'a> ConnectTap<'a> {
    pub(super) fn new(net: &'a Net, host: &'a str, port: u16) -> ConnectTap<'a> {
        net.report(0, (host, port), false, SocketAction::Connect);
        ConnectTap { net, remote: (host, port), failure: Some(SocketAction::Abandoned) }
    }

    /// Ends an attempt that has received a response.
    pub(super) fn finish(mut self, is_connected: bool) {
        self.failure = (!is_connected).then_some(SocketAction::Refused);
    }
}

impl Drop for ConnectTap<'_> {
    fn drop(&mut self) {
        if let Some(failure) = self.failure {
            self.net.report(0, self.remote, false, failure);
        }
    }
}

/// Reports the activity of one end of a connection.
#[derive(Debug)]
pub(super) struct StreamTap {
    net: Net,
    local_port: u16,
    remote: (Arc<str>, u16),
    is_server: bool,
    is_reading: bool,
    is_writing: bool,
}

impl StreamTap {
    /// Returns the tap for a new stream, or `None` if there is no observer.
    pub(super) fn new(socket: &Socket, net: &Net, peer: &Arc<str>, is_server: bool) -> Option<Box<StreamTap>> {
        if current_tap().is_none() || net.is_real() {
            return None;
        }
        let Ports { local: local_port, remote: remote_port } = socket.ports().ok()?;
        let remote = (peer.clone(), remote_port);
        let tap = StreamTap { net: net.clone(), local_port, remote, is_server, is_reading: true, is_writing: true };
        match socket {
            Socket::Simulated(_) if !is_server => tap.report(SocketAction::Established),
            Socket::Turmoil(_) if is_server => tap.report(SocketAction::Accept),
            _ => {}
        }
        Some(Box::new(tap))
    }

    /// Reports a read that has returned `bytes`. `has_room` is whether the buffer could have taken more bytes.
    pub(super) fn report_read(&mut self, result: &io::Result<()>, bytes: &[u8], has_room: bool) {
        match result {
            Ok(()) if !bytes.is_empty() => self.report(SocketAction::Read(bytes)),
            Ok(()) if has_room && std::mem::take(&mut self.is_reading) => self.report(SocketAction::ReadEnd),
            Err(_) if self.is_reading => self.report_reset(),
            _ => {}
        }
    }

    /// Reports an attempt to write `buffer`.
    pub(super) fn report_write(&mut self, result: &io::Result<usize>, buffer: &[u8]) {
        match result {
            Ok(bytes_written) => self.report(SocketAction::Write(&buffer[..*bytes_written])),
            Err(_) if self.is_writing => self.report_reset(),
            Err(_) => {}
        }
    }

    /// Reports that the write half was shut down.
    pub(super) fn report_shutdown(&mut self) {
        if std::mem::take(&mut self.is_writing) {
            self.report(SocketAction::Shutdown);
        }
    }

    fn report_reset(&mut self) {
        (self.is_reading, self.is_writing) = (false, false);
        self.report(SocketAction::Reset);
    }

    fn report(&self, action: SocketAction<'_>) {
        self.net.report(self.local_port, (&self.remote.0, self.remote.1), self.is_server, action);
    }
}

impl Drop for StreamTap {
    fn drop(&mut self) {
        if self.is_writing {
            self.report(SocketAction::Close);
        }
    }
}
