//! Emulates the `send` and `recv` families of system calls. A thread that would block in the kernel blocks in the
//! engine instead.

use std::os::fd::{AsRawFd, OwnedFd};

use nix::errno::Errno;
use nix::libc;
use nix::poll::PollFlags;
use nix::sys::socket::{MsgFlags, SockType, getsockopt, recv, sockopt};
use syscalls::Sysno as S;

use super::buffers::{MessageBuffers, MsgHdrLayout};
use super::ports::SocketState;
use super::{try_send, unix};
use crate::engine::partial_transfer::PartialTransfer;
use crate::engine::poll::is_ready;
use crate::engine::{Action, Call, CallError, CallResult, Descriptor, DescriptorKind, Engine, ExitAction, WatchedFd};

/// The largest write that is assumed to fit in a socket that the kernel reports as writable.
const MAX_DIRECT_WRITE_BYTES: usize = 32 << 10;

/// The maximum number of bytes that the engine copies at a time.
const CHUNK_BYTES: usize = 64 << 10;

/// A write above this size does not fit in a Unix socket's buffer.
const LARGE_WRITE_BYTES: usize = 256 << 10;

/// Linux accepts about this much in one call on an idle loopback connection.
const LOOPBACK_SEND_BYTES: usize = 2560 << 10;

impl Engine {
    pub(crate) fn handle_send_or_recv(&mut self, call: &Call) -> CallResult {
        if let Some(action) = self.resume_transfer(call)? {
            return Ok(action);
        }
        let flags = match call.number {
            S::recvmsg | S::sendmsg => call.int_arg(2),
            _ => call.int_arg(3),
        };
        let is_write = matches!(call.number, S::sendto | S::sendmsg | S::sendmmsg);
        let Descriptor { kind, inode, nonblocking, .. } = self.descriptor(call, call.fd())?;
        if kind != DescriptorKind::Socket {
            return Ok(Action::PassToKernel);
        }
        // Linux never waits for the error queue or for urgent data.
        let nonblocking_flags = if is_write { 0 } else { libc::MSG_ERRQUEUE | libc::MSG_OOB };
        let is_blocking = !nonblocking && flags & (libc::MSG_DONTWAIT | nonblocking_flags) == 0;
        if flags & nonblocking_flags & libc::MSG_ERRQUEUE != 0 && self.sockets.by_inode.contains_key(&inode) {
            return Err(Errno::EAGAIN.into());
        }
        if self.sockets.inbox(inode).is_some() {
            return self.handle_datagram(call, inode, flags, is_blocking);
        }
        if is_write && !self.sockets.by_inode.contains_key(&inode) {
            if is_blocking {
                // Duplicate the socket first, because doing so later would overwrite the rewritten address in scratch
                // memory.
                self.copy_descriptor(call, call.fd())?;
            }
            if let Some(entry) = self.translate_unix_destination(call)? {
                let rewritten_call = Call { entry_registers: entry, ..*call };
                return if is_blocking {
                    self.write_when_ready(&rewritten_call, call.fd())
                } else {
                    Ok(Action::PassToKernelThen(entry, ExitAction::Restore))
                };
            }
        }
        let has_message_address = self.has_message_address(call, inode);
        if has_message_address && call.number == S::sendmmsg {
            return self.send_stream_messages(call, inode, is_blocking);
        }
        if !is_blocking {
            return self.pass_to_kernel(call, inode);
        }
        if is_write {
            // Control messages, such as descriptors, travel with the first bytes, so the program must make the call
            // itself.
            let needs_kernel = call.number == S::sendmmsg || MessageBuffers::from_call(call)?.has_control;
            if needs_kernel && !has_message_address || !self.is_stream(call)? {
                self.write_when_ready(call, call.fd())
            } else {
                self.send_all(call, 0)
            }
        } else if call.number == S::recvmmsg {
            // The kernel would block until every buffer has a message.
            Ok(match self.wait_for_input(call)? {
                Action::PassToKernel => Action::PassToKernelThen(
                    call.with_args(|args| args[3] |= libc::MSG_DONTWAIT as u64),
                    if has_message_address {
                        ExitAction::Callback(Engine::clear_source_addresses)
                    } else {
                        ExitAction::Restore
                    },
                ),
                wait_action => wait_action,
            })
        } else if flags & libc::MSG_WAITALL != 0 && flags & libc::MSG_PEEK == 0 && self.is_stream(call)? {
            self.receive_all(call, 0)
        } else {
            match self.wait_for_input(call)? {
                Action::PassToKernel => self.pass_to_kernel(call, inode),
                wait_action => Ok(wait_action),
            }
        }
    }

    /// Handles `read` and `write` on sockets that need special treatment. Returns `None` if the descriptor can be
    /// treated like any other file.
    pub(crate) fn handle_socket_transfer(&mut self, call: &Call) -> CallResult<Option<Action>> {
        if !matches!(call.number, S::read | S::readv | S::write | S::writev) {
            return Ok(None);
        }
        let Descriptor { kind, inode, nonblocking, .. } = self.descriptor(call, call.fd())?;
        if kind != DescriptorKind::Socket {
            return Ok(None);
        }
        let Some(socket) = self.sockets.by_inode.get(&inode) else { return Ok(None) };
        let is_write = matches!(call.number, S::write | S::writev);
        if !socket.is_tcp() {
            return self.handle_datagram(call, inode, 0, !nonblocking).map(Some);
        }
        if is_write && !nonblocking && socket.options.send_timeout().is_some() {
            return self.send_all(call, 0).map(Some);
        }
        if nonblocking || self.has_connection_error(inode) {
            return self.pass_to_kernel(call, inode).map(Some);
        }
        Ok(None)
    }

    /// Passes a call that will not block to the kernel, after delivering any pending loopback data.
    fn pass_to_kernel(&mut self, call: &Call, inode: u64) -> CallResult {
        if self.is_loopback_connection(inode) {
            self.flush_loopback(call)?;
            if let bytes_sent @ 1.. = self.send_large_loopback_write(call, inode)? {
                return Ok(Action::Return(bytes_sent as i64));
            }
        }
        if matches!(call.number, S::recvfrom | S::recvmsg)
            && !self.sockets.by_inode.contains_key(&inode)
            && unix::address_output_pointers(call)?.0 != 0
        {
            return self.receive_unix_address(call);
        }
        if self.has_message_address(call, inode) {
            return Ok(if call.number == S::sendmsg {
                Action::with_callback(self.without_destination(call)?, Engine::substitute_connection_error)
            } else {
                call.pass_then(Engine::clear_source_addresses)
            });
        }
        // TCP neither reports nor uses an address. The kernel would name the engine as the sender, and refuse a
        // destination.
        let strips_address = has_address(call) && self.sockets.by_inode.contains_key(&inode);
        let registers = if strips_address {
            if call.number == S::recvfrom {
                call.memory().write(call.args[5], &[0; 4])?;
            }
            call.with_args(|args| (args[4], args[5]) = (0, 0))
        } else {
            call.entry_registers
        };
        if strips_address || self.has_connection_error(inode) {
            return Ok(Action::with_callback(registers, Engine::substitute_connection_error));
        }
        Ok(Action::PassToKernel)
    }

    /// Sends the start of a large buffer on a loopback connection without blocking, and returns the number of bytes
    /// sent. Returns 0 for other calls.
    ///
    /// Linux fills the whole send buffer in one call. The Unix socket behind the connection holds much less, so a
    /// sender would need many calls to notice that the peer is not reading.
    fn send_large_loopback_write(&mut self, call: &Call, inode: u64) -> CallResult<usize> {
        let is_write = matches!(call.number, S::write | S::writev | S::sendto | S::sendmsg);
        if !is_write || self.sockets.by_inode[&inode].options.is_set(libc::SOL_SOCKET, libc::SO_SNDBUF) {
            return Ok(0);
        }
        let Some(buffers) =
            MessageBuffers::from_call(call).ok().filter(|buffers| buffers.total_length() > LARGE_WRITE_BYTES)
        else {
            return Ok(0);
        };
        let (socket_copy, total_bytes) =
            (self.copy_descriptor(call, call.fd())?, buffers.total_length().min(LOOPBACK_SEND_BYTES));
        let (mut bytes_done, mut bytes_at_last_flush) = (0, 0);
        while bytes_done < total_bytes {
            let Ok(bytes) = buffers.read(call.memory(), bytes_done, CHUNK_BYTES.min(total_bytes - bytes_done)) else {
                break;
            };
            self.track_loopback_activity(call);
            match try_send(&socket_copy, &bytes) {
                Ok(bytes_sent) => bytes_done += bytes_sent,
                Err(Errno::EAGAIN) if bytes_done > bytes_at_last_flush => {
                    self.flush_loopback(call)?;
                    bytes_at_last_flush = bytes_done;
                }
                Err(_) => break,
            }
        }
        Ok(bytes_done)
    }

    fn has_connection_error(&self, inode: u64) -> bool {
        self.sockets.connection(inode).is_some_and(|connection| connection.error.is_some())
    }

    /// Replaces `ECONNRESET` with the connection's recorded error. The kernel reports `ECONNRESET` regardless of why
    /// the connection ended.
    pub(super) fn substitute_connection_error(&mut self, call: &Call, result: i64) -> CallResult<i64> {
        if result != -(Errno::ECONNRESET as i64) {
            return Ok(result);
        }
        let inode = self.descriptor(call, call.fd())?.inode;
        Ok(self.sockets.take_error(inode).map_or(result, |error| -(error as i64)))
    }

    fn is_stream(&mut self, call: &Call) -> CallResult<bool> {
        let socket_copy = self.copy_descriptor(call, call.fd())?;
        Ok(getsockopt(&socket_copy, sockopt::SockType)? == SockType::Stream)
    }

    /// Sends the program's entire buffer, blocking as often as needed for the peer to read it.
    fn send_all(&mut self, call: &Call, mut bytes_done: usize) -> CallResult {
        let buffers = MessageBuffers::from_call(call)?;
        let (socket_copy, total_bytes) = (self.copy_descriptor(call, call.fd())?, buffers.total_length());
        let watched_fds = vec![WatchedFd { fd_copy: socket_copy.clone(), events: PollFlags::POLLOUT }];
        let inode = self.descriptor(call, call.fd())?.inode;
        if bytes_done == 0
            && !has_address(call)
            && !self.has_message_address(call, inode)
            && fits_in_send_buffer(&socket_copy, total_bytes)
            && is_ready(&watched_fds)
        {
            return Ok(self.approve_ready(call, watched_fds));
        }
        while bytes_done < total_bytes {
            let bytes = buffers.read(call.memory(), bytes_done, CHUNK_BYTES)?;
            match try_send(&socket_copy, &bytes) {
                Ok(bytes_sent) => bytes_done += bytes_sent,
                Err(Errno::EAGAIN) => return Ok(self.wait_to_resume_transfer(call, watched_fds, bytes_done, true)),
                Err(_) if bytes_done > 0 => break,
                // Let the kernel fail the call, so that it also raises SIGPIPE.
                Err(_) => return self.pass_to_kernel(call, inode),
            }
        }
        Ok(Action::Return(bytes_done as i64))
    }

    /// Handles `MSG_WAITALL` by blocking until the buffer is full or the stream ends.
    fn receive_all(&mut self, call: &Call, mut bytes_done: usize) -> CallResult {
        let buffers = MessageBuffers::from_call(call)?;
        let (socket_copy, total_bytes) = (self.copy_descriptor(call, call.fd())?, buffers.total_length());
        while bytes_done < total_bytes {
            let mut bytes = vec![0; CHUNK_BYTES.min(total_bytes - bytes_done)];
            match recv(socket_copy.as_raw_fd(), &mut bytes, MsgFlags::MSG_DONTWAIT) {
                Ok(0) => break,
                Ok(bytes_received) => {
                    buffers.write(call.memory(), bytes_done, &bytes[..bytes_received])?;
                    bytes_done += bytes_received;
                }
                Err(Errno::EAGAIN) => {
                    let watched_fds = vec![WatchedFd { fd_copy: socket_copy, events: PollFlags::POLLIN }];
                    return Ok(self.wait_to_resume_transfer(call, watched_fds, bytes_done, false));
                }
                Err(_) if bytes_done > 0 => break,
                Err(error) => {
                    let inode = self.descriptor(call, call.fd())?.inode;
                    return Err(self.sockets.take_error(inode).unwrap_or(error).into());
                }
            }
        }
        buffers.clear_source_address(call.memory())?;
        Ok(Action::Return(bytes_done as i64))
    }

    /// Blocks until a partial transfer can continue. If a signal or the socket's timeout ends the wait, the call
    /// returns the number of bytes transferred.
    fn wait_to_resume_transfer(
        &mut self,
        call: &Call,
        watched_fds: Vec<WatchedFd>,
        bytes_done: usize,
        is_write: bool,
    ) -> Action {
        if bytes_done > 0 {
            let resume = if is_write { Engine::send_all } else { Engine::receive_all };
            self.thread(call.thread).partial_transfer = Some(PartialTransfer { bytes_transferred: bytes_done, resume });
        }
        self.wait_until_ready(call, watched_fds, is_write)
    }

    /// Returns the deadline for a call on a socket, if the program has set a send or receive timeout.
    pub(crate) fn socket_deadline(&mut self, call: &Call, is_write: bool) -> Option<std::time::Duration> {
        let inode =
            self.descriptor(call, call.fd()).ok().filter(|descriptor| descriptor.kind == DescriptorKind::Socket)?.inode;
        let timeout = match self.sockets.by_inode.get(&inode) {
            Some(socket) if is_write => socket.options.send_timeout(),
            None if is_write => self.sockets.send_timeouts.get(&inode).copied(),
            _ => self.sockets.receive_timeouts.get(&inode).copied(),
        };
        timeout.map(|timeout| self.deadline_after(call, timeout))
    }

    /// Handles send and receive calls on message-oriented sockets.
    fn handle_datagram(&mut self, call: &Call, inode: u64, flags: i32, is_blocking: bool) -> CallResult {
        match call.number {
            S::sendmmsg | S::recvmmsg => self.handle_mmsg(call, inode, flags, is_blocking),
            S::sendto | S::sendmsg | S::write | S::writev => {
                let buffers = MessageBuffers::from_call(call)?;
                self.send_message(call, inode, &buffers).map(|count| Action::Return(count as i64))
            }
            _ => match self.receive_message(call, inode, flags, &MessageBuffers::from_call(call)?)? {
                Some(count) => Ok(Action::Return(count as i64)),
                None => self.wait_for_message(call, is_blocking),
            },
        }
    }

    fn wait_for_message(&mut self, call: &Call, is_blocking: bool) -> CallResult {
        if !is_blocking {
            return Err(Errno::EAGAIN.into());
        }
        let watched_fds = vec![self.watch_fd(call, call.fd(), PollFlags::POLLIN)?];
        Ok(self.wait_until_ready(call, watched_fds, false))
    }

    /// Handles `sendmmsg` and `recvmmsg`. Transfers as many messages as possible without blocking, and waits only for
    /// the first message.
    fn handle_mmsg(&mut self, call: &Call, inode: u64, flags: i32, is_blocking: bool) -> CallResult {
        let [_, msgvec, vlen, ..] = call.args;
        let mut message_count = 0;
        while message_count < vlen.min(1024) {
            let header = msgvec + message_count * MsgHdrLayout::MMSGHDR_BYTES;
            let buffers = MessageBuffers::from_msghdr(call.memory(), header)?;
            let result = if call.number == S::sendmmsg {
                self.send_message(call, inode, &buffers).map(Some)
            } else {
                self.receive_message(call, inode, flags, &buffers)
            };
            match result {
                Ok(Some(length)) => {
                    call.memory().write(header + MsgHdrLayout::BYTES, &(length as u32).to_le_bytes())?;
                }
                Ok(None) | Err(CallError::Errno(_)) if message_count > 0 => break,
                Ok(None) => return self.wait_for_message(call, is_blocking),
                Err(error) => return Err(error),
            }
            message_count += 1;
        }
        Ok(Action::Return(message_count as i64))
    }

    fn send_message(&mut self, call: &Call, inode: u64, buffers: &MessageBuffers) -> CallResult<usize> {
        let bytes = buffers.read(call.memory(), 0, buffers.total_length().min(1 << 20))?;
        let family = self.sockets.by_inode[&inode].family;
        if let SocketState::Netlink(_) = self.sockets.by_inode[&inode].state {
            return self.handle_netlink_request(call, inode, &bytes);
        }
        let destination = buffers.read_destination(call.memory(), family)?;
        self.send_datagram(call, inode, destination, &bytes, &buffers.read_control_messages(call.memory())?)
    }

    /// Copies the oldest queued message to the program and returns its length. Returns `None` if the queue is empty.
    fn receive_message(
        &mut self,
        call: &Call,
        inode: u64,
        flags: i32,
        buffers: &MessageBuffers,
    ) -> CallResult<Option<usize>> {
        if let Some(error) = self.take_datagram_error(call, inode)? {
            return Err(error.into());
        }
        let socket_copy = self.copy_descriptor(call, call.fd())?;
        let socket = self.sockets.by_inode.get_mut(&inode).ok_or(Errno::EBADF)?;
        let inbox = socket.inbox().ok_or(Errno::EBADF)?;
        let message = if flags & libc::MSG_PEEK != 0 { inbox.peek().cloned() } else { inbox.pop(&socket_copy) };
        let Some(message) = message else { return Ok(None) };
        let copied_len = message.bytes.len().min(buffers.total_length());
        buffers.write(call.memory(), 0, &message.bytes[..copied_len])?;
        buffers.write_metadata(call.memory(), &message, &socket.options)?;
        let wants_full_length = flags & libc::MSG_TRUNC != 0;
        Ok(Some(if wants_full_length { message.bytes.len() } else { copied_len }))
    }
}

/// Returns whether a writable socket accepts this many bytes without blocking. A program may have reduced the buffer of
/// a Unix socket.
fn fits_in_send_buffer(socket: &OwnedFd, bytes: usize) -> bool {
    const FITS_SMALLEST_BUFFER_BYTES: usize = 2048;
    bytes <= FITS_SMALLEST_BUFFER_BYTES
        || bytes <= MAX_DIRECT_WRITE_BYTES
            && getsockopt(socket, sockopt::SndBuf).is_ok_and(|buffer_size| bytes <= buffer_size / 4)
}

fn has_address(call: &Call) -> bool {
    matches!(call.number, S::recvfrom | S::sendto) && call.args[4] != 0
}
