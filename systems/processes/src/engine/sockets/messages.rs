//! `send` and `recv` with all their kinds. A thread that would wait in the kernel waits here.

use std::os::fd::{AsRawFd, OwnedFd};
use std::rc::Rc;

use nix::errno::Errno;
use nix::libc;
use nix::poll::PollFlags;
use nix::sys::socket::{MsgFlags, getsockopt, recv, send, sockopt};
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::descriptors::{Descriptor, Kind};
use crate::engine::partial::Partial;
use crate::engine::poll::is_ready;
use crate::engine::sockets::places::{Header, Places};
use crate::engine::sockets::ports::{Role, Socket};
use crate::engine::sockets::unix;
use crate::engine::tasks::{After, Wait, Watched};

/// So much surely fits into a socket that the kernel calls writable.
const FITS_BYTES: usize = 32 << 10;

/// The engine moves so much at a time.
const CHUNK_BYTES: usize = 64 << 10;

/// A Unix socket does not hold this much.
const LARGE_BYTES: usize = 256 << 10;

/// Linux accepts about this much in one call on an idle loopback connection.
const LOOPBACK_SEND_BYTES: usize = 2560 << 10;

impl Engine {
    pub(crate) fn handle_message(&mut self, call: &Call) -> Result<Action, Fault> {
        if let Some(action) = self.resume_transfer(call)? {
            return Ok(action);
        }
        let flags = match call.number {
            S::recvmsg | S::sendmsg => call.int(2),
            _ => call.int(3),
        };
        let writes = matches!(call.number, S::sendto | S::sendmsg | S::sendmmsg);
        let Descriptor { kind, inode, nonblocking, .. } = self.descriptor(call, call.int(0))?;
        if kind != Kind::Socket {
            return Ok(Action::Kernel);
        }
        // Linux never waits for the error queue or for urgent data.
        let never_waits = if writes { 0 } else { libc::MSG_ERRQUEUE | libc::MSG_OOB };
        let waits = !nonblocking && flags & (libc::MSG_DONTWAIT | never_waits) == 0;
        if flags & never_waits & libc::MSG_ERRQUEUE != 0 && self.sockets.by_inode.contains_key(&inode) {
            return Err(Errno::EAGAIN.into());
        }
        if self.sockets.by_inode.get_mut(&inode).and_then(Socket::inbox).is_some() {
            return self.handle_datagram(call, inode, flags, waits);
        }
        if writes && !self.sockets.by_inode.contains_key(&inode) {
            if waits {
                // To get a copy of the socket would take the place of the name.
                self.copy(call, call.int(0))?;
            }
            if let Some(entry) = self.addressed(call)? {
                let named = Call { entry, ..*call };
                return if waits { self.write_when_ready(&named) } else { Ok(Action::Then(entry, After::Restore)) };
            }
        }
        if !waits {
            return self.pass_to_kernel(call, inode);
        }
        if writes {
            // Descriptors and the like go with the first bytes, which the program sends itself.
            if call.number == S::sendmmsg || Places::of(call)?.has_control || !self.is_stream(call)? {
                self.write_when_ready(call)
            } else {
                self.send_all(call, 0)
            }
        } else if call.number == S::recvmmsg {
            // The kernel would block until every buffer has a message.
            Ok(match self.wait_for_input(call)? {
                Action::Kernel => Action::Then(call.with(|args| args[3] |= libc::MSG_DONTWAIT as u64), After::Restore),
                wait => wait,
            })
        } else if flags & libc::MSG_WAITALL != 0 && flags & libc::MSG_PEEK == 0 && self.is_stream(call)? {
            self.receive_all(call, 0)
        } else {
            match self.wait_for_input(call)? {
                Action::Kernel => self.pass_to_kernel(call, inode),
                wait => Ok(wait),
            }
        }
    }

    /// `read` and `write` where they need more than other files do; `None` if they don't.
    pub(crate) fn handle_socket_transfer(&mut self, call: &Call) -> Result<Option<Action>, Fault> {
        if !matches!(call.number, S::read | S::readv | S::write | S::writev) {
            return Ok(None);
        }
        let Descriptor { kind, inode, nonblocking, .. } = self.descriptor(call, call.int(0))?;
        if kind != Kind::Socket {
            return Ok(None);
        }
        let Some(socket) = self.sockets.by_inode.get(&inode) else { return Ok(None) };
        let writes = matches!(call.number, S::write | S::writev);
        if !socket.is_of_tcp() {
            return self.handle_datagram(call, inode, 0, !nonblocking).map(Some);
        }
        if writes && !nonblocking && socket.options.send_timeout().is_some() {
            return self.send_all(call, 0).map(Some);
        }
        if nonblocking || self.has_named_error(inode) {
            return self.pass_to_kernel(call, inode).map(Some);
        }
        Ok(None)
    }

    /// The kernel does it without waiting, and finds what others on this node have sent.
    fn pass_to_kernel(&mut self, call: &Call, inode: u64) -> Result<Action, Fault> {
        if self.stays(inode) {
            self.settle_loopback(call)?;
            if let sent @ 1.. = self.send_large_locally(call, inode)? {
                return Ok(Action::Answer(sent as i64));
            }
        }
        if matches!(call.number, S::recvfrom | S::recvmsg)
            && !self.sockets.by_inode.contains_key(&inode)
            && unix::address_destination(call)?.0 != 0
        {
            return self.receive_unix_address(call);
        }
        // TCP neither reports nor uses an address. The kernel would name the engine as the sender, and refuse a destination.
        let names = has_address(call) && self.sockets.by_inode.contains_key(&inode);
        let registers = if names {
            if call.number == S::recvfrom {
                call.memory().write(call.args[5], &[0; 4])?;
            }
            call.with(|args| (args[4], args[5]) = (0, 0))
        } else {
            call.entry
        };
        if names || self.has_named_error(inode) {
            return Ok(Action::Then(registers, After::Follow(Engine::named_result)));
        }
        Ok(Action::Kernel)
    }

    /// Sends the start of a large buffer on a loopback connection without blocking, and returns the number of bytes sent. Returns 0 for
    /// other calls.
    ///
    /// Linux fills the whole send buffer in one call. The Unix socket behind the connection holds much less, so a sender would
    /// need many calls to notice that the peer is not reading.
    fn send_large_locally(&mut self, call: &Call, inode: u64) -> Result<usize, Fault> {
        let is_write = matches!(call.number, S::write | S::writev | S::sendto | S::sendmsg);
        if !is_write || self.sockets.by_inode[&inode].options.is_set(libc::SOL_SOCKET, libc::SO_SNDBUF) {
            return Ok(0);
        }
        let Some(places) = Places::of(call).ok().filter(|places| places.length() > LARGE_BYTES) else { return Ok(0) };
        let (copy, total) = (self.copy(call, call.int(0))?, places.length().min(LOOPBACK_SEND_BYTES));
        let (mut done, mut done_when_settled) = (0, 0);
        while done < total {
            let Ok(bytes) = places.read(call.memory(), done, CHUNK_BYTES.min(total - done)) else { break };
            self.may_touch_loopback(call);
            match send(copy.as_raw_fd(), &bytes, MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_NOSIGNAL) {
                Ok(sent) => done += sent,
                Err(Errno::EAGAIN) if done > done_when_settled => {
                    self.settle_loopback(call)?;
                    done_when_settled = done;
                }
                Err(_) => break,
            }
        }
        Ok(done)
    }

    fn has_named_error(&self, inode: u64) -> bool {
        self.sockets.connection(inode).is_some_and(|connection| connection.error.is_some())
    }

    /// The kernel has one word for all reasons why a connection ended.
    fn named_result(&mut self, call: &Call, result: i64) -> Result<i64, Fault> {
        if result != -(Errno::ECONNRESET as i64) {
            return Ok(result);
        }
        let inode = self.descriptor(call, call.int(0))?.inode;
        Ok(self.sockets.take_error(inode).map_or(result, |error| -(error as i64)))
    }

    fn is_stream(&mut self, call: &Call) -> Result<bool, Fault> {
        let copy = self.copy(call, call.int(0))?;
        Ok(getsockopt(&copy, sockopt::SockType)? == nix::sys::socket::SockType::Stream)
    }

    /// Sends all that a program asks for, however slowly the other side reads.
    fn send_all(&mut self, call: &Call, mut done: usize) -> Result<Action, Fault> {
        let places = Places::of(call)?;
        let (copy, total) = (self.copy(call, call.int(0))?, places.length());
        let watched = vec![Watched { copy: copy.clone(), events: PollFlags::POLLOUT }];
        if done == 0 && !has_address(call) && fits(&copy, total) && is_ready(&watched) {
            return Ok(self.approve_ready(call, watched));
        }
        let flags = MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_NOSIGNAL;
        while done < total {
            let bytes = places.read(call.memory(), done, CHUNK_BYTES)?;
            match send(copy.as_raw_fd(), &bytes, flags) {
                Ok(sent) => done += sent,
                Err(Errno::EAGAIN) => return Ok(self.wait_partly(call, watched, done, true)),
                Err(_) if done > 0 => break,
                // It sends the signal, too.
                Err(_) => {
                    let inode = self.descriptor(call, call.int(0))?.inode;
                    return self.pass_to_kernel(call, inode);
                }
            }
        }
        Ok(Action::Answer(done as i64))
    }

    /// `MSG_WAITALL`: waits until all is there that a program asks for, or no more comes.
    fn receive_all(&mut self, call: &Call, mut done: usize) -> Result<Action, Fault> {
        let places = Places::of(call)?;
        let (copy, total) = (self.copy(call, call.int(0))?, places.length());
        while done < total {
            let mut bytes = vec![0; CHUNK_BYTES.min(total - done)];
            match recv(copy.as_raw_fd(), &mut bytes, MsgFlags::MSG_DONTWAIT) {
                Ok(0) => break,
                Ok(count) => {
                    places.write(call.memory(), done, &bytes[..count])?;
                    done += count;
                }
                Err(Errno::EAGAIN) => {
                    let watched = vec![Watched { copy, events: PollFlags::POLLIN }];
                    return Ok(self.wait_partly(call, watched, done, false));
                }
                Err(_) if done > 0 => break,
                Err(error) => {
                    let inode = self.descriptor(call, call.int(0))?.inode;
                    return Err(self.sockets.take_error(inode).unwrap_or(error).into());
                }
            }
        }
        places.forget_name(call.memory())?;
        Ok(Action::Answer(done as i64))
    }

    /// Waits for the rest. A signal or the socket's time limit ends the wait, and the program learns how much was done.
    fn wait_partly(&mut self, call: &Call, watched: Vec<Watched>, done: usize, writes: bool) -> Action {
        if done > 0 {
            let resume = if writes { Engine::send_all } else { Engine::receive_all };
            self.thread(call.thread).partial = Some(Partial { done, resume });
        }
        let deadline = self.time_limit(call, writes);
        Action::Wait(Wait::Ready(Rc::new(watched)), deadline)
    }

    /// When a call on a socket gives up, if its program said so.
    pub(crate) fn time_limit(&mut self, call: &Call, writes: bool) -> Option<std::time::Duration> {
        let inode = self.descriptor(call, call.int(0)).ok().filter(|known| known.kind == Kind::Socket)?.inode;
        let limit = match self.sockets.by_inode.get(&inode) {
            Some(socket) if writes => socket.options.send_timeout(),
            None if writes => self.sockets.send_timeouts.get(&inode).copied(),
            _ => self.sockets.patience.get(&inode).copied(),
        };
        limit.map(|limit| self.deadline(call, limit))
    }

    /// The calls on sockets whose messages have borders.
    fn handle_datagram(&mut self, call: &Call, inode: u64, flags: i32, waits: bool) -> Result<Action, Fault> {
        match call.number {
            S::sendmmsg | S::recvmmsg => self.handle_many(call, inode, flags, waits),
            S::sendto | S::sendmsg | S::write | S::writev => {
                let places = Places::of(call)?;
                self.send_message(call, inode, &places).map(|count| Action::Answer(count as i64))
            }
            _ => match self.receive_message(call, inode, flags, &Places::of(call)?)? {
                Some(count) => Ok(Action::Answer(count as i64)),
                None => self.wait_for_message(call, waits),
            },
        }
    }

    fn wait_for_message(&mut self, call: &Call, waits: bool) -> Result<Action, Fault> {
        if !waits {
            return Err(Errno::EAGAIN.into());
        }
        let watched = vec![Watched { copy: self.copy(call, call.int(0))?, events: PollFlags::POLLIN }];
        let deadline = self.time_limit(call, false);
        Ok(Action::Wait(Wait::Ready(Rc::new(watched)), deadline))
    }

    /// `sendmmsg` and `recvmmsg`: as many as go without waiting, one at least.
    fn handle_many(&mut self, call: &Call, inode: u64, flags: i32, waits: bool) -> Result<Action, Fault> {
        let [_, headers, most, ..] = call.args;
        let mut count = 0;
        while count < most.min(1024) {
            let header = headers + count * Header::MANY_BYTES;
            let places = Places::at(call.memory(), header)?;
            let done = if call.number == S::sendmmsg {
                self.send_message(call, inode, &places).map(Some)
            } else {
                self.receive_message(call, inode, flags, &places)
            };
            match done {
                Ok(Some(length)) => call.memory().write(header + Header::BYTES, &(length as u32).to_le_bytes())?,
                Ok(None) | Err(Fault::Answer(_)) if count > 0 => break,
                Ok(None) => return self.wait_for_message(call, waits),
                Err(fault) => return Err(fault),
            }
            count += 1;
        }
        Ok(Action::Answer(count as i64))
    }

    fn send_message(&mut self, call: &Call, inode: u64, places: &Places) -> Result<usize, Fault> {
        let bytes = places.read(call.memory(), 0, places.length().min(1 << 20))?;
        let family = self.sockets.by_inode[&inode].family;
        if let Role::Netlink(_) = self.sockets.by_inode[&inode].role {
            return self.ask_netlink(call, inode, &bytes);
        }
        let to = places.peer(call.memory(), family)?;
        self.send_datagram(call, inode, to, &bytes, &places.control(call.memory())?)
    }

    /// Gives the program the message that came first; `None` if there is none.
    fn receive_message(
        &mut self,
        call: &Call,
        inode: u64,
        flags: i32,
        places: &Places,
    ) -> Result<Option<usize>, Fault> {
        if let Some(error) = self.take_datagram_error(call, inode)? {
            return Err(error.into());
        }
        let copy: Rc<OwnedFd> = self.copy(call, call.int(0))?;
        let socket = self.sockets.by_inode.get_mut(&inode).ok_or(Errno::EBADF)?;
        let inbox = socket.inbox().ok_or(Errno::EBADF)?;
        let message = if flags & libc::MSG_PEEK != 0 { inbox.first().cloned() } else { inbox.pop(&copy) };
        let Some(message) = message else { return Ok(None) };
        let kept = message.bytes.len().min(places.length());
        places.write(call.memory(), 0, &message.bytes[..kept])?;
        places.describe(call.memory(), &message, &socket.options)?;
        let whole = flags & libc::MSG_TRUNC != 0;
        Ok(Some(if whole { message.bytes.len() } else { kept }))
    }
}

/// Returns whether a writable socket accepts this many bytes without blocking. A program may have reduced the buffer of a Unix socket.
fn fits(socket: &OwnedFd, bytes: usize) -> bool {
    const FITS_SMALLEST_BUFFER_BYTES: usize = 2048;
    bytes <= FITS_SMALLEST_BUFFER_BYTES
        || bytes <= FITS_BYTES && getsockopt(socket, sockopt::SndBuf).is_ok_and(|buffer| bytes <= buffer / 4)
}

fn has_address(call: &Call) -> bool {
    matches!(call.number, S::recvfrom | S::sendto) && call.args[4] != 0
}
