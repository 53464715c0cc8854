//! Hides the peer addresses in the send and receive calls on a TCP socket.
//!
//! TCP ignores a destination and reports no source (`send(2)`, `recv(2)`). The Unix socket behind the connection would
//! refuse a destination, and name the engine as the source.

use nix::errno::Errno;
use nix::libc;
use nix::poll::PollFlags;
use syscalls::Sysno as S;

use super::buffers::{MessageBuffers, MsgHdrLayout};
use super::try_send;
use crate::engine::{Action, Call, CallResult, Engine, Registers, WatchedFd};

/// The maximum number of bytes that one message of `sendmmsg` sends. The socket's buffer is smaller.
const MAX_MESSAGE_BYTES: usize = 1 << 20;

/// Returns the address of each `msghdr` of a call.
fn message_headers(call: &Call) -> impl Iterator<Item = u64> + use<> {
    let [_, first_header, vlen, ..] = call.args;
    let count = match call.number {
        S::sendmsg | S::recvmsg => 1,
        S::sendmmsg | S::recvmmsg => vlen.min(libc::UIO_MAXIOV as u64),
        _ => 0,
    };
    (0..count).map(move |index| first_header.wrapping_add(index * MsgHdrLayout::MMSGHDR_BYTES))
}

fn has_name(call: &Call, header: u64) -> bool {
    call.memory().read_u64(header).is_ok_and(|msg_name| msg_name != 0)
}

impl Engine {
    /// Returns whether a call on a connection-oriented socket has a `msghdr` with an address that must be hidden.
    pub(super) fn has_message_address(&self, call: &Call, inode: u64) -> bool {
        self.sockets.by_inode.contains_key(&inode) && message_headers(call).any(|header| has_name(call, header))
    }

    /// Returns the registers of a `sendmsg` whose `msghdr` is a copy without the destination.
    pub(super) fn without_destination(&mut self, call: &Call) -> Result<Registers, Errno> {
        let mut header = call.memory().read_bytes(call.args[1], MsgHdrLayout::BYTES as usize)?;
        header[..MsgHdrLayout::IOV_OFFSET as usize].fill(0);
        let scratch_address = self.node(call).clock.try_write_scratch(&header)?;
        Ok(call.with_args(|args| args[1] = scratch_address))
    }

    /// Removes the source addresses from the result of `recvmsg` or `recvmmsg`.
    pub(super) fn clear_source_addresses(&mut self, call: &Call, result: i64) -> CallResult<i64> {
        let Ok(count) = usize::try_from(result) else { return self.substitute_connection_error(call, result) };
        let message_count = if call.number == S::recvmmsg { count } else { 1 };
        for header in message_headers(call).take(message_count).filter(|header| has_name(call, *header)) {
            MessageBuffers::from_msghdr(call.memory(), header)?.clear_source_address(call.memory())?;
        }
        Ok(result)
    }

    /// Emulates `sendmmsg`. The kernel writes its results to the headers, so it cannot be given copies of them.
    pub(super) fn send_stream_messages(&mut self, call: &Call, inode: u64, is_blocking: bool) -> CallResult {
        let fd_copy = self.copy_descriptor(call, call.fd())?;
        let mut message_count = 0;
        for header in message_headers(call) {
            let buffers = MessageBuffers::from_msghdr(call.memory(), header)?;
            let bytes = buffers.read(call.memory(), 0, MAX_MESSAGE_BYTES)?;
            let bytes_sent = match try_send(&fd_copy, &bytes) {
                Ok(bytes_sent) => bytes_sent,
                Err(_) if message_count > 0 => break,
                Err(Errno::EAGAIN) if is_blocking => {
                    let watched_fds = vec![WatchedFd { fd_copy, events: PollFlags::POLLOUT }];
                    return Ok(self.wait_until_ready(call, watched_fds, true));
                }
                Err(error) => return Err(self.sockets.take_error(inode).unwrap_or(error).into()),
            };

            call.memory().write(header + MsgHdrLayout::BYTES, &(bytes_sent as u32).to_le_bytes())?;
            message_count += 1;
            if bytes_sent < buffers.total_length() {
                break;
            }
        }
        Ok(Action::Return(message_count))
    }
}
