//! Messages with borders that wait for a program: datagrams, and answers of netlink.
//!
//! The program's socket is one of the kernel's that has a byte for each of them, so that `poll` and epoll stay the kernel's.

use std::collections::VecDeque;
use std::io::{ErrorKind, Write};
use std::net::SocketAddr;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::net::UnixStream;

use nix::errno::Errno;
use nix::sys::socket::{MsgFlags, recv};

use crate::engine::sockets::control::IpHeader;

/// What Linux lets wait, with what it adds to each for itself.
const RECEIVE_BUFFER_BYTES: usize = 212_992;
const MESSAGE_OVERHEAD_BYTES: usize = 768;

#[derive(Debug)]
pub(crate) struct Inbox {
    messages: VecDeque<Message>,
    error: Option<Errno>,
    /// The engine's end of the program's socket.
    engine_socket: UnixStream,
}

#[derive(Clone, Debug)]
pub(crate) struct Message {
    /// The `sockaddr` of the sender.
    pub(crate) from: Vec<u8>,
    /// Where it arrived.
    pub(crate) to: Option<SocketAddr>,
    pub(crate) header: IpHeader,
    pub(crate) bytes: Vec<u8>,
}

impl Inbox {
    pub(crate) fn new(engine_socket: UnixStream) -> Inbox {
        Inbox { messages: VecDeque::new(), error: None, engine_socket }
    }

    /// Adds a message, or loses it where too much waits. Says whether the program still has its socket.
    pub(crate) fn push(&mut self, message: Message) -> bool {
        let size = |message: &Message| message.bytes.len() + MESSAGE_OVERHEAD_BYTES;
        if self.messages.iter().map(size).sum::<usize>() + size(&message) > RECEIVE_BUFFER_BYTES {
            return true;
        }
        match self.engine_socket.write(&[0]) {
            Ok(_) => self.messages.push_back(message),
            Err(error) => return error.kind() == ErrorKind::WouldBlock,
        }
        true
    }

    /// What was sent did not arrive, which the next call tells.
    pub(crate) fn set_error(&mut self, error: Errno) {
        if self.error.is_some() || self.engine_socket.write(&[0]).is_ok() {
            self.error = Some(error);
        }
    }

    pub(crate) fn has_error(&self) -> bool {
        self.error.is_some()
    }

    /// The message that came first.
    pub(crate) fn peek(&self) -> Option<&Message> {
        self.messages.front()
    }

    /// Takes it out; `program_socket` is a copy of the program's socket.
    pub(crate) fn pop(&mut self, program_socket: &OwnedFd) -> Option<Message> {
        let message = self.messages.pop_front()?;
        consume_placeholder_byte(program_socket);
        Some(message)
    }

    /// The error, if the program was not notified yet.
    pub(crate) fn take_error(&mut self, program_socket: &OwnedFd) -> Option<Errno> {
        let error = self.error.take()?;
        consume_placeholder_byte(program_socket);
        Some(error)
    }
}

/// Takes the byte of one message.
fn consume_placeholder_byte(program_socket: &OwnedFd) {
    // There is one for each.
    let _ = recv(program_socket.as_raw_fd(), &mut [0], MsgFlags::MSG_DONTWAIT);
}
