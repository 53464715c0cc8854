//! The socket pair on which programs pass copies of their [descriptors](super::descriptors) to the engine.

use std::io::IoSlice;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use std::rc::Rc;

use nix::sys::socket::{AddressFamily, ControlMessage, MsgFlags, SockFlag, SockType, sendmsg, socketpair};
use nix::sys::stat::fstat;

use crate::Error;
use crate::engine::sys;

/// The source of the descriptors that the engine polls on behalf of programs.
#[derive(Debug)]
pub(crate) struct DescriptorChannel {
    // Each message is received before any thread runs again, so all programs can share one socket pair.
    receiver: OwnedFd,
    // Every program inherits this socket as `sys::CHANNEL_FD`.
    pub(crate) sender: OwnedFd,
    /// Replaces a closed descriptor in a program's `poll` call.
    // The read end of a pipe whose write end is closed, so `poll` always reports `POLLHUP`.
    pub(crate) always_ready: Rc<OwnedFd>,
}

impl DescriptorChannel {
    /// Creates the channel. Fails if the process has run out of descriptors.
    pub(crate) fn new() -> Result<DescriptorChannel, Error> {
        let flags = SockFlag::SOCK_CLOEXEC | SockFlag::SOCK_NONBLOCK;
        let (receiver, sender) = socketpair(AddressFamily::Unix, SockType::Datagram, None, flags)
            .map_err(Error::system("creating a socket pair"))?;
        let (always_ready, _) = std::io::pipe().map_err(Error::system("creating a pipe"))?;
        Ok(DescriptorChannel { receiver, sender, always_ready: Rc::new(always_ready.into()) })
    }

    /// Sends a descriptor, which a program must receive before any thread runs again.
    pub(crate) fn send(&self, file: BorrowedFd<'_>) -> Result<(), Error> {
        let (data, descriptors) = ([IoSlice::new(&[0])], [file.as_raw_fd()]);
        sendmsg::<()>(
            self.receiver.as_raw_fd(),
            &data,
            &[ControlMessage::ScmRights(&descriptors)],
            MsgFlags::empty(),
            None,
        )
        .map(drop)
        .map_err(Error::system("sending a file descriptor to a program"))
    }

    /// Receives the descriptor that a program has just sent. Returns `None` if the message contains no descriptor.
    pub(crate) fn receive(&self) -> Result<Option<OwnedFd>, Error> {
        sys::receive_descriptor(self.receiver.as_fd())
            .map_err(Error::system("receiving a file descriptor from a program"))
    }

    /// Returns the device number that all sockets have on this host, or 0 if it cannot be read.
    pub(crate) fn socket_device(&self) -> u64 {
        fstat(&self.receiver).map_or(0, |status| status.st_dev)
    }
}
