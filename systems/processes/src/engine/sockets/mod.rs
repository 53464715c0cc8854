//! Emulates IP sockets. Each socket is backed by a kernel Unix socket whose other end belongs to the engine. No real
//! port is opened, no data leaves the host, and the kernel still handles reads, writes and epoll.
//!
//! | Module | Purpose |
//! |---|---|
//! | `addresses`, `options`, `option_validation` | Socket addresses and options |
//! | `ports` | Port bindings |
//! | `connect` | Opening connections |
//! | `loopback`, `loopback_tap` | Connections within a node |
//! | `messages`, `buffers`, `stream_addresses` | `send` and `recv` |
//! | `udp`, `netlink`, `inbox`, `control` | Message-oriented sockets |
//! | `dns` | The DNS server for the names of the nodes |
//! | `interfaces` | Interface queries through `ioctl` |
//! | `unix` | Private addresses of Unix sockets |

pub(crate) mod addresses;
mod buffers;
mod connect;
mod control;
pub(crate) mod dns;
pub(crate) mod inbox;
mod interfaces;
pub(crate) mod loopback;
mod loopback_tap;
mod messages;
mod netlink;
mod option_validation;
mod options;
pub(crate) mod ports;
mod stream_addresses;
mod udp;
pub(crate) mod unix;

use std::net::{IpAddr, SocketAddr};
use std::os::fd::{AsRawFd, OwnedFd};

use nix::errno::Errno;
use nix::libc;
use nix::sys::epoll::{EpollEvent, EpollFlags};
use nix::sys::socket::{MsgFlags, bind, send};
use syscalls::Sysno as S;

use self::addresses::{IpFamily, read_address, write_address};
use self::inbox::Inbox;
use self::options::SocketOptions;
use self::ports::{Socket, SocketState};
use self::udp::UdpSocket;
use crate::engine::{Action, Call, CallResult, DescriptorKind, Engine, ExitAction};
use crate::{Event, NodeId};

impl Engine {
    pub(crate) fn handle_socket(&mut self, call: &Call) -> CallResult {
        if call.number == S::socket {
            return self.create_socket(call);
        }
        let descriptor = self.descriptor(call, call.fd())?;
        let inode = descriptor.inode;
        let Some(socket) = self.sockets.by_inode.get(&inode) else {
            let is_blocking_accept = descriptor.kind == DescriptorKind::Socket
                && !descriptor.nonblocking
                && matches!(call.number, S::accept | S::accept4);
            return match call.number {
                _ if is_blocking_accept => match self.wait_for_input(call)? {
                    Action::PassToKernel => self.receive_unix_address(call),
                    wait_action => Ok(wait_action),
                },
                S::bind | S::connect => self.handle_unix_address(call),
                S::setsockopt | S::getsockopt => Ok(options::handle_unix_option(call)),
                S::getsockname | S::getpeername | S::accept | S::accept4 => self.receive_unix_address(call),
                _ => Ok(Action::PassToKernel),
            };
        };
        let (family, is_netlink) = (socket.family, matches!(socket.state, SocketState::Netlink(_)));
        let (address, addrlen) = (call.args[1], call.args[2]);
        match call.number {
            S::bind | S::connect if is_netlink => Ok(Action::Return(0)),
            S::bind => {
                let bind_address = read_address(call.memory(), address, addrlen, family)?;
                self.bind(call, inode, bind_address.ok_or(Errno::EAFNOSUPPORT)?)
            }
            S::listen => self.listen(call, inode),
            S::connect => {
                let remote_address = read_address(call.memory(), address, addrlen, family)?;
                self.connect(call, inode, remote_address)
            }
            S::accept | S::accept4 => self.accept(call, inode, descriptor.nonblocking),
            S::getsockname | S::getpeername => {
                let socket_addresses = self.sockets.addresses(inode);
                let socket_name = if call.number == S::getsockname {
                    socket_addresses.0
                } else {
                    let has_ended =
                        self.sockets.connection(inode).is_some_and(|connection| connection.engine_stream.is_none());
                    socket_addresses.1.filter(|_| !has_ended).ok_or(Errno::ENOTCONN)?
                };
                let socket_name = if is_netlink {
                    netlink::encode_netlink_address(self.process(call).virtual_pid)
                } else {
                    family.encode_sockaddr(socket_name)
                };
                write_address(call.memory(), address, addrlen, call.memory().read_u32(addrlen)?, &socket_name)?;
                Ok(Action::Return(0))
            }
            S::setsockopt => self.set_option(call, inode),
            _ => self.get_option(call, inode),
        }
    }

    fn create_socket(&mut self, call: &Call) -> CallResult {
        let [domain, type_and_flags, protocol, ..] = call.args;
        let (socket_type, flags) = (type_and_flags as i32 & 0xf, type_and_flags & !0xf);
        let matches_protocol = |expected_type, expected_protocol| {
            socket_type == expected_type && [0, expected_protocol].contains(&(protocol as i32))
        };
        let family = match domain as i32 {
            libc::AF_UNIX => return Ok(Action::PassToKernel),
            libc::AF_INET => IpFamily::V4,
            libc::AF_INET6 => IpFamily::V6,
            libc::AF_NETLINK if protocol as i32 == libc::NETLINK_ROUTE => IpFamily::V4,
            _ => {
                self.report_unsupported_feature(call.node, "a non-IP address family");
                return Err(Errno::EAFNOSUPPORT.into());
            }
        };
        self.sockets.powered_off_nodes.remove(&call.node);
        self.sockets.remove_closed_if_over_threshold();
        let is_netlink = domain as i32 == libc::AF_NETLINK;
        if !is_netlink
            && !matches_protocol(libc::SOCK_STREAM, libc::IPPROTO_TCP)
            && !matches_protocol(libc::SOCK_DGRAM, libc::IPPROTO_UDP)
        {
            self.report_unsupported_feature(call.node, "a protocol other than TCP and UDP");
            return Err(if socket_type == libc::SOCK_RAW { Errno::EPERM } else { Errno::EPROTONOSUPPORT }.into());
        }
        let arguments = [libc::AF_UNIX as u64, flags | libc::SOCK_STREAM as u64];
        let fd = self.inject_syscall(call, S::socket, &arguments)?;
        if fd < 0 {
            return Ok(Action::Return(fd));
        }
        let inode = self.descriptor(call, fd as i32)?.inode;
        let state = if is_netlink {
            SocketState::Netlink(self.create_inbox(call, fd as i32, inode)?)
        } else if socket_type == libc::SOCK_DGRAM {
            let inbox = self.create_inbox(call, fd as i32, inode)?;
            SocketState::Udp(UdpSocket { local_address: None, explicit_bind_address: None, peer_address: None, inbox })
        } else {
            SocketState::Unbound
        };
        let socket = Socket {
            sequence_number: self.sockets.allocate_end(),
            node: call.node,
            family,
            options: SocketOptions::default(),
            state,
            is_listening: false,
        };
        self.sockets.by_inode.insert(inode, socket);
        Ok(Action::Return(fd))
    }

    /// Creates the receive queue for a new socket, and watches the socket so that the engine notices when it is closed.
    fn create_inbox(&mut self, call: &Call, fd: i32, inode: u64) -> CallResult<Inbox> {
        let socket_copy = self.copy_descriptor(call, fd)?;
        let engine_socket = self.sockets.connect_to_hub(&socket_copy)?;
        let end = self.sockets.allocate_end();
        self.sockets.epoll.add(&engine_socket, EpollEvent::new(EpollFlags::empty(), end.0))?;
        self.sockets.message_socket_inodes.insert(end, inode);
        Ok(Inbox::new(engine_socket))
    }

    /// Reports that a program requested an unsupported feature. Each feature is reported once per node.
    pub(crate) fn report_unsupported_feature(&mut self, node: NodeId, feature: &'static str) {
        let reported_features = &mut self.nodes[node.0].unsupported_features;
        if !reported_features.contains(&feature) {
            reported_features.push(feature);
            self.events.push(Event::Lacks { node, what: feature });
        }
    }

    /// Emulates `bind`. The underlying Unix socket is bound to a unique name, which lets the engine check whether the
    /// socket is still open.
    fn bind(&mut self, call: &Call, inode: u64, requested_address: SocketAddr) -> CallResult {
        let ip = requested_address.ip();
        if !ip.is_unspecified() && !self.is_local_ip(call.node, ip) {
            return Err(Errno::EADDRNOTAVAIL.into());
        }
        let port = if requested_address.port() == 0 {
            self.allocate_free_port(call, inode, ip)
        } else {
            requested_address.port()
        };
        let local_address = SocketAddr::new(ip, port);
        if self.sockets.is_address_in_use(inode, local_address, false) {
            return Err(Errno::EADDRINUSE.into());
        }
        let socket_copy = self.copy_descriptor(call, call.fd())?;
        // This fails if the socket is already bound, because it already has a name.
        bind(socket_copy.as_raw_fd(), &self.sockets.abstract_address(inode)?)?;
        match self.sockets.by_inode.get_mut(&inode).map(|socket| &mut socket.state) {
            Some(SocketState::Udp(udp_socket)) => {
                (udp_socket.local_address, udp_socket.explicit_bind_address) =
                    (Some(local_address), Some(local_address));
            }
            Some(state) => *state = SocketState::Bound(local_address),
            None => {}
        }
        Ok(Action::Return(0))
    }

    /// Returns an ephemeral port that is not in use on `ip`.
    fn allocate_free_port(&mut self, call: &Call, inode: u64, ip: IpAddr) -> u16 {
        loop {
            let port = self.node(call).allocate_port();
            if !self.sockets.is_address_in_use(inode, SocketAddr::new(ip, port), false) {
                return port;
            }
        }
    }

    fn listen(&mut self, call: &Call, inode: u64) -> CallResult {
        let &Socket { ref state, family, .. } = self.sockets.by_inode.get(&inode).ok_or(Errno::EBADF)?;
        let local_address = match state {
            SocketState::Bound(local_address) => *local_address,
            SocketState::Unbound => {
                self.bind(call, inode, family.unspecified_address())?;
                return self.listen(call, inode);
            }
            SocketState::Connection(_) => return Err(Errno::EINVAL.into()),
            SocketState::Udp(_) | SocketState::Netlink(_) => return Err(Errno::EOPNOTSUPP.into()),
        };
        if self.sockets.is_address_in_use(inode, local_address, true) {
            return Err(Errno::EADDRINUSE.into());
        }
        let socket = self.sockets.by_inode.get_mut(&inode).ok_or(Errno::EBADF)?;
        if !std::mem::replace(&mut socket.is_listening, true) {
            self.events.push(Event::Listens { node: call.node, port: local_address.port() });
        }
        Ok(Action::PassToKernel)
    }

    fn accept(&mut self, call: &Call, listener_inode: u64, nonblocking: bool) -> CallResult {
        if nonblocking {
            self.flush_loopback(call)?;
        } else if let wait_action @ Action::Wait(..) = self.wait_for_input(call)? {
            return Ok(wait_action);
        }
        let addrlen = if call.args[2] == 0 { 0 } else { call.memory().read_u32(call.args[2])? };
        Ok(Action::PassToKernelThen(call.entry_registers, ExitAction::Accept { listener_inode, addrlen }))
    }

    /// Completes an `accept` after the kernel has accepted the oldest pending connection, and writes the peer's
    /// address.
    pub(crate) fn finish_accept(
        &mut self,
        call: &Call,
        listener_inode: u64,
        addr_capacity: u32,
        result: i64,
    ) -> CallResult<i64> {
        if result < 0 {
            return Ok(result);
        }
        let inode = self.descriptor(call, result as i32)?.inode;
        if let Some(peer) = self.sockets.record_accept(listener_inode, inode) {
            let family = self.sockets.by_inode.get(&inode).map_or(IpFamily::V4, |socket| socket.family);
            write_address(call.memory(), call.args[1], call.args[2], addr_capacity, &family.encode_sockaddr(peer))?;
        }
        Ok(result)
    }
}

/// Sends bytes through the engine's copy of a program's socket, without blocking and without raising `SIGPIPE`.
pub(crate) fn try_send(socket: &OwnedFd, bytes: &[u8]) -> Result<usize, Errno> {
    send(socket.as_raw_fd(), bytes, MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_NOSIGNAL)
}
