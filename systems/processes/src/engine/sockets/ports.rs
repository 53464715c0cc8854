//! Tracks the addresses that sockets are bound to. Several sockets can use one port if their IP addresses differ or if
//! they enable address reuse.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::fd::AsRawFd;

use nix::errno::Errno;
use nix::libc::{IPPROTO_IPV6, IPV6_V6ONLY, SO_REUSEADDR, SO_REUSEPORT, SOL_SOCKET};
use nix::sys::socket::{AddressFamily, SockFlag, SockType, bind, socket};

use crate::engine::connections::{Connection, Sockets, State};
use crate::engine::sockets::addresses::Family;
use crate::engine::sockets::inbox::Inbox;
use crate::engine::sockets::options::Options;
use crate::engine::sockets::udp::UdpSocket;
use crate::engine::stable_hash::hash_route;
use crate::event::End;
use crate::program::NodeId;

/// An emulated socket, which the program sees as a network socket.
#[derive(Debug)]
pub(crate) struct Socket {
    /// The socket's sequence number, in creation order. Unlike the inode, this number is the same in every run.
    pub(crate) number: End,
    pub(crate) node: NodeId,
    pub(crate) family: Family,
    pub(crate) options: Options,
    pub(crate) role: Role,
    /// Whether the socket is listening for connections.
    pub(crate) is_listening: bool,
}

/// The protocol and state of an emulated socket.
#[derive(Debug)]
pub(crate) enum Role {
    /// A TCP socket that is neither bound nor connected.
    Unbound,
    /// A TCP socket that is bound but not connected.
    Bound(SocketAddr),
    /// One end of a TCP connection.
    End(End),
    /// A UDP socket.
    Datagrams(UdpSocket),
    /// A netlink socket, which programs use to list the node's network interfaces.
    Netlink(Inbox),
}

impl Socket {
    pub(crate) fn is_tcp(&self) -> bool {
        matches!(self.role, Role::Unbound | Role::Bound(_) | Role::End(_))
    }

    /// Returns the receive queue of a UDP or netlink socket.
    pub(crate) fn inbox(&mut self) -> Option<&mut Inbox> {
        match &mut self.role {
            Role::Datagrams(datagrams) => Some(&mut datagrams.inbox),
            Role::Netlink(inbox) => Some(inbox),
            _ => None,
        }
    }

    /// Returns the local address of a bound TCP or UDP socket.
    fn bound_address(&self) -> Option<SocketAddr> {
        match &self.role {
            Role::Bound(address) => Some(*address),
            Role::Datagrams(datagrams) => datagrams.local,
            _ => None,
        }
    }

    fn is_on(&self, option: i32) -> bool {
        self.options.is_on(SOL_SOCKET, option)
    }

    /// Returns whether the socket's bound address matches the destination `to`.
    pub(crate) fn matches_destination(&self, to: SocketAddr) -> bool {
        self.bound_address().is_some_and(|address| address.port() == to.port() && self.covers(address.ip(), to.ip()))
    }

    /// Returns whether this socket, if bound to the first address, receives traffic for `ip`. A wildcard IPv6 socket
    /// also receives IPv4 traffic unless `IPV6_V6ONLY` is set.
    fn covers(&self, address: IpAddr, ip: IpAddr) -> bool {
        match address {
            IpAddr::V4(address) if address.is_unspecified() => ip.is_ipv4(),
            IpAddr::V6(address) if address.is_unspecified() => {
                ip.is_ipv6() || !self.options.is_on(IPPROTO_IPV6, IPV6_V6ONLY)
            }
            _ => address == ip,
        }
    }

    /// Returns whether this socket would receive some of the same traffic as `other`, if `other` were bound to `to`.
    fn overlaps(&self, other: &Socket, to: SocketAddr) -> bool {
        let Some(address) = self.bound_address().filter(|address| address.port() == to.port()) else { return false };
        let probe_ips = [IpAddr::V4(Ipv4Addr::LOCALHOST), IpAddr::V6(Ipv6Addr::LOCALHOST)];
        match (address.ip().is_unspecified(), to.ip().is_unspecified()) {
            (_, false) => self.covers(address.ip(), to.ip()),
            (false, true) => other.covers(to.ip(), address.ip()),
            (true, true) => probe_ips.iter().any(|&ip| self.covers(address.ip(), ip) && other.covers(to.ip(), ip)),
        }
    }

    /// Returns whether the two sockets may bind to the same address. See `SO_REUSEADDR` and `SO_REUSEPORT` in
    /// `socket(7)`.
    fn can_share_address(&self, other: &Socket, will_listen: bool) -> bool {
        let both_enable = |option| self.is_on(option) && other.is_on(option);
        both_enable(SO_REUSEPORT) || both_enable(SO_REUSEADDR) && !(self.is_tcp() && (self.is_listening || will_listen))
    }
}

impl Sockets {
    /// Returns a socket's local address, and its peer's address if it is connected.
    pub(crate) fn addresses(&self, inode: u64) -> (SocketAddr, Option<SocketAddr>) {
        let Some(socket) = self.by_inode.get(&inode) else { return (Family::V4.unspecified(), None) };
        match &socket.role {
            Role::Bound(address) => (*address, None),
            Role::Datagrams(datagrams) => {
                (datagrams.local.unwrap_or_else(|| socket.family.unspecified()), datagrams.remote)
            }
            Role::Unbound | Role::Netlink(_) => (socket.family.unspecified(), None),
            Role::End(end) => self.ends.get(end).map_or_else(
                || (socket.family.unspecified(), None),
                |connection| (connection.local, (connection.state == State::Open).then_some(connection.remote)),
            ),
        }
    }

    /// Returns the connection of the socket with this inode.
    pub(crate) fn connection(&self, inode: u64) -> Option<&Connection> {
        let Some(Socket { role: Role::End(end), .. }) = self.by_inode.get(&inode) else { return None };
        self.ends.get(end)
    }

    /// Takes the actual error that ended a connection. The kernel reports each of these errors as a reset.
    pub(crate) fn take_error(&mut self, inode: u64) -> Option<Errno> {
        let Some(Socket { role: Role::End(end), .. }) = self.by_inode.get(&inode) else { return None };
        self.ends.get_mut(end)?.error.take()
    }

    /// Returns whether another open socket prevents this socket from binding to the address, or from listening on it if
    /// `will_listen` is set. Removes conflicting sockets that turn out to be closed.
    pub(crate) fn is_address_in_use(&mut self, inode: u64, address: SocketAddr, will_listen: bool) -> bool {
        let Some(this_socket) = self.by_inode.get(&inode) else { return false };
        let is_conflicting = |other: &Socket| {
            other.node == this_socket.node
                && other.is_tcp() == this_socket.is_tcp()
                && other.overlaps(this_socket, address)
                && (!will_listen || other.is_listening)
                && !other.can_share_address(this_socket, will_listen)
        };
        let conflicts = self.by_inode.iter().filter(|&(&other, socket)| other != inode && is_conflicting(socket));
        let conflicts: Vec<u64> = conflicts.map(|(&conflict, _)| conflict).collect();
        conflicts.into_iter().any(|conflict| {
            let is_open = self.is_open(conflict);
            if !is_open {
                self.by_inode.remove(&conflict);
            }
            is_open
        })
    }

    /// Returns whether any process still has this bound socket open. The kernel releases the socket's name on the last
    /// close, so this method tries to bind to that name.
    fn is_open(&self, inode: u64) -> bool {
        let bind_result = socket(AddressFamily::Unix, SockType::Stream, SockFlag::SOCK_CLOEXEC, None)
            .and_then(|probe| self.abstract_address(inode).and_then(|name| bind(probe.as_raw_fd(), &name)));
        bind_result == Err(Errno::EADDRINUSE)
    }

    /// Returns the inode of the socket that receives traffic from `from` to `to`. An exact address match takes
    /// precedence over a wildcard. If several sockets match equally well, a hash of the seed and the two addresses
    /// selects one.
    pub(crate) fn find_receiver(
        &self,
        node: NodeId,
        (from, to): (SocketAddr, SocketAddr),
        seed: u64,
        is_eligible: impl Fn(&Socket) -> bool,
    ) -> Option<u64> {
        let candidates = self
            .by_inode
            .iter()
            .filter(|(_, socket)| socket.node == node && is_eligible(socket) && socket.matches_destination(to));
        let match_rank = |socket: &Socket| {
            let ip = socket.bound_address().map(|address| address.ip());
            (ip.is_some_and(|ip| ip.is_unspecified()), ip.map(|ip| ip.is_ipv4()) != Some(to.is_ipv4()))
        };
        let mut candidates: Vec<_> =
            candidates.map(|(&inode, socket)| (match_rank(socket), socket.number, inode)).collect();
        candidates.sort_unstable();
        let best_rank = candidates.first()?.0;
        let best_matches: Vec<u64> =
            candidates.into_iter().take_while(|candidate| candidate.0 == best_rank).map(|(.., inode)| inode).collect();
        Some(best_matches[(hash_route(seed, from, to) % best_matches.len() as u64) as usize])
    }
}
