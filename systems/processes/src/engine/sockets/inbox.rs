//! The receive queue for message-oriented sockets, which holds datagrams and netlink responses.
//!
//! The program's socket is a real kernel socket that holds one placeholder byte per queued message, as far as they fit.
//! The kernel therefore still handles `poll` and epoll.

use std::collections::VecDeque;
use std::io::{ErrorKind, Write};
use std::net::SocketAddr;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::time::Duration;

use nix::errno::Errno;
use nix::sys::socket::{MsgFlags, recv};

use super::control::IpHeader;

/// The default size of Linux's receive buffer.
const RECEIVE_BUFFER_BYTES: usize = 212_992;
/// The buffer space that Linux charges for each message in addition to its payload.
const MESSAGE_OVERHEAD_BYTES: usize = 768;

/// The queued messages and the pending error of one socket.
#[derive(Debug)]
pub(crate) struct Inbox {
    messages: VecDeque<Message>,
    /// The buffer space that the messages use.
    used_bytes: usize,
    /// The last time at which a datagram came from another node, and the buffer space that was in use before that time.
    last_burst: Option<(Duration, usize)>,
    /// The number of messages whose placeholder byte did not fit into the program's socket.
    missing_placeholders: usize,
    pub(super) error: Option<Errno>,
    /// The engine's end of the program's socket.
    engine_socket: UnixStream,
}

#[derive(Clone, Debug)]
pub(crate) struct Message {
    /// The `sockaddr` of the sender.
    pub(crate) source_sockaddr: Vec<u8>,
    /// The destination address of the message. This is `None` for netlink responses.
    pub(crate) destination: Option<SocketAddr>,
    pub(crate) header: IpHeader,
    pub(crate) bytes: Vec<u8>,
}

impl Message {
    fn charged_bytes(&self) -> usize {
        self.bytes.len() + MESSAGE_OVERHEAD_BYTES
    }
}

impl Inbox {
    pub(crate) fn new(engine_socket: UnixStream) -> Inbox {
        Inbox {
            messages: VecDeque::new(),
            used_bytes: 0,
            last_burst: None,
            missing_placeholders: 0,
            error: None,
            engine_socket,
        }
    }

    /// Queues a message, or drops it if the buffer is full. Returns `false` if the program has closed its socket.
    ///
    /// `requested_bytes` is the socket's `SO_RCVBUF`. `arrival` is the current time if the message comes from another
    /// node. Sending takes no time, so a burst arrives in one instant, before the receiver can run. Only the messages
    /// from earlier instants therefore count against the buffer.
    pub(crate) fn push(&mut self, message: Message, requested_bytes: usize, arrival: Option<Duration>) -> bool {
        let mut unread_bytes = self.used_bytes;
        if let Some(now) = arrival {
            let burst = self.last_burst.filter(|(time, _)| *time == now).unwrap_or((now, unread_bytes));
            unread_bytes = unread_bytes.min(burst.1);
            self.last_burst = Some(burst);
        }
        if unread_bytes + message.charged_bytes() > requested_bytes.max(RECEIVE_BUFFER_BYTES) {
            return true;
        }

        match self.engine_socket.write(&[0]) {
            Ok(_) => {}
            Err(error) if error.kind() == ErrorKind::WouldBlock => self.missing_placeholders += 1,
            Err(_) => return false,
        }
        self.used_bytes += message.charged_bytes();
        self.messages.push_back(message);
        true
    }

    /// Records that a sent message did not arrive. The next call on the socket returns the error.
    pub(crate) fn set_error(&mut self, error: Errno) {
        if self.error.is_some() || self.engine_socket.write(&[0]).is_ok() {
            self.error = Some(error);
        }
    }

    /// Returns the oldest message without removing it.
    pub(crate) fn peek(&self) -> Option<&Message> {
        self.messages.front()
    }

    /// Removes and returns the oldest message. `program_socket` is a duplicate of the program's socket.
    pub(crate) fn pop(&mut self, program_socket: &OwnedFd) -> Option<Message> {
        let message = self.messages.pop_front()?;
        self.used_bytes -= message.charged_bytes();
        match self.missing_placeholders {
            0 => consume_placeholder_byte(program_socket),
            _ => self.missing_placeholders -= 1,
        }
        Some(message)
    }

    /// Removes and returns the pending error, if there is one.
    pub(crate) fn take_error(&mut self, program_socket: &OwnedFd) -> Option<Errno> {
        let error = self.error.take()?;
        consume_placeholder_byte(program_socket);
        Some(error)
    }
}

/// Removes one placeholder byte from the program's socket.
fn consume_placeholder_byte(program_socket: &OwnedFd) {
    // Every queued message or error has a placeholder byte, so a byte is always available.
    let _ = recv(program_socket.as_raw_fd(), &mut [0], MsgFlags::MSG_DONTWAIT);
}
