//! Emulates `connect`: opening a connection, reporting the result, and retrying on the same socket.

use std::fs;
use std::net::SocketAddr;

use nix::errno::Errno;
use nix::libc;
use nix::sys::socket::{getsockopt, sockopt::SocketError};
use syscalls::Sysno as S;

use super::ports::SocketState;
use crate::engine::connections::ConnectionState;
use crate::engine::descriptors::{find_descriptors, query_fd_info};
use crate::engine::{Action, Call, CallResult, Engine, Wait};
use crate::{End, Event};

/// A descriptor's registration in an epoll instance, as shown in `/proc`.
#[derive(Debug)]
struct EpollRegistration {
    epoll_fd: i32,
    events: u32,
    data: u64,
}

impl Engine {
    pub(crate) fn connect(&mut self, call: &Call, inode: u64, remote_address: Option<SocketAddr>) -> CallResult {
        let socket = self.sockets.by_inode.get(&inode).ok_or(Errno::EBADF)?;
        let (family, only_v6) = (socket.family, socket.options.is_enabled(libc::IPPROTO_IPV6, libc::IPV6_V6ONLY));
        let bound_address = match socket.state {
            SocketState::Udp(_) => return self.connect_udp(call, inode, remote_address),
            SocketState::Connection(end) => return self.handle_repeated_connect(call, end, remote_address),
            SocketState::Bound(address) => Some(address),
            _ => None,
        };
        let mut remote_address = remote_address.ok_or(Errno::EAFNOSUPPORT)?;
        let source_ip = self.source_ip(call.node, remote_address.ip())?;
        if remote_address.ip().is_unspecified() {
            remote_address.set_ip(source_ip);
        }
        if only_v6 && remote_address.is_ipv4() {
            return Err(Errno::ENETUNREACH.into());
        }
        let port = match bound_address {
            Some(address) => address.port(),
            None => self.allocate_free_port(call, inode, family.unspecified_address().ip()),
        };
        let local_ip = bound_address.map(|address| address.ip()).filter(|ip| !ip.is_unspecified()).unwrap_or(source_ip);
        let local_address = SocketAddr::new(local_ip, port);
        let socket_copy = self.copy_descriptor(call, call.fd())?;
        let end = self.sockets.start_connect(&socket_copy, call.node, inode, local_address, remote_address)?;
        match (local_address, remote_address) {
            _ if self.is_local_ip(call.node, remote_address.ip()) => {
                self.sockets.loopback.start_connect(self.time.now(), call.node, end);
            }
            (SocketAddr::V4(local_address), SocketAddr::V4(remote_address)) => {
                self.events.push(Event::Dials { end, node: call.node, from: local_address, to: remote_address });
            }
            _ => return Err(Errno::ENETUNREACH.into()),
        }
        self.await_connection(call, end)
    }

    fn await_connection(&mut self, call: &Call, end: End) -> CallResult {
        if self.descriptor(call, call.fd())?.nonblocking {
            return Err(Errno::EINPROGRESS.into());
        }
        let deadline = self.socket_deadline(call, true);
        Ok(Action::Wait(Wait::Connection(end), deadline))
    }

    /// Handles `connect` on a socket that has already tried to connect. As on Linux, the first call after an attempt
    /// completes returns the result of that attempt.
    fn handle_repeated_connect(&mut self, call: &Call, end: End, remote_address: Option<SocketAddr>) -> CallResult {
        let nonblocking = self.descriptor(call, call.fd())?.nonblocking;
        let connection = self.sockets.connections.get_mut(&end).ok_or(Errno::EISCONN)?;
        let already_reported = std::mem::replace(&mut connection.connect_reported, true);
        match connection.state {
            ConnectionState::Connecting(_) => {
                connection.connect_reported = false;
                if nonblocking { Err(Errno::EALREADY.into()) } else { self.await_connection(call, end) }
            }
            ConnectionState::Open if already_reported => Err(Errno::EISCONN.into()),
            ConnectionState::Open => Ok(Action::Return(0)),
            ConnectionState::Refused(error) if !already_reported => {
                connection.error = None;
                let pending_error = getsockopt(&self.copy_descriptor(call, call.fd())?, SocketError)?;
                Err(if pending_error == 0 { Errno::ECONNABORTED } else { error }.into())
            }
            ConnectionState::Refused(_) => {
                let inode = self.replace_socket(call, end)?;
                self.connect(call, inode, remote_address)
            }
        }
    }

    /// Replaces the program's socket with a new one and returns the new inode. This is needed because the kernel
    /// connects a Unix socket only once.
    fn replace_socket(&mut self, call: &Call, end: End) -> CallResult<u64> {
        let fd = call.fd();
        let old_inode = self.descriptor(call, fd)?.inode;
        let flags = query_fd_info(call, fd, None)?.flags;
        let registrations = epoll_registrations(call, fd);
        let socket_type = libc::SOCK_STREAM | flags & libc::O_NONBLOCK;
        let new_fd = self.run_syscall(call, S::socket, &[libc::AF_UNIX as u64, socket_type as u64])?;
        self.replace_descriptor(call, fd, new_fd, flags)?;
        self.process(call).descriptors.remove(&(new_fd as i32));
        for EpollRegistration { epoll_fd, events, data } in registrations {
            let event = [&events.to_le_bytes()[..], &data.to_le_bytes()].concat();
            let event = self.node(call).clock.write_scratch(&event);
            self.run_syscall(call, S::epoll_ctl, &[epoll_fd as u64, libc::EPOLL_CTL_ADD as u64, fd as u64, event])?;
        }
        let inode = self.descriptor(call, fd)?.inode;
        let mut socket = self.sockets.by_inode.remove(&old_inode).ok_or(Errno::EBADF)?;
        socket.state = SocketState::Unbound;
        self.sockets.remove_connection(end);
        self.sockets.receive_timeouts.extend(socket.options.receive_timeout().map(|timeout| (inode, timeout)));
        self.sockets.by_inode.insert(inode, socket);
        Ok(inode)
    }
}

/// Returns the registrations of a descriptor in all epoll instances of the calling process.
fn epoll_registrations(call: &Call, fd: i32) -> Vec<EpollRegistration> {
    let mut epoll_fds: Vec<i32> = find_descriptors(call.tid, "anon_inode:[eventpoll]").collect();
    epoll_fds.sort_unstable();
    let find_registration = |epoll: i32| {
        let fdinfo = fs::read_to_string(format!("/proc/{}/fdinfo/{epoll}", call.tid)).ok()?;
        fdinfo.lines().find_map(|line| {
            // tfd: 5 events: 19 data: ffffffffffffffff …
            let fields: Vec<&str> = line.split_whitespace().collect();
            let ["tfd:", watched_fd, "events:", events, "data:", data, ..] = fields[..] else { return None };
            let (events, data) = (u32::from_str_radix(events, 16).ok()?, u64::from_str_radix(data, 16).ok()?);
            (watched_fd.parse() == Ok(fd)).then_some(EpollRegistration { epoll_fd: epoll, events, data })
        })
    };
    epoll_fds.into_iter().filter_map(find_registration).collect()
}
