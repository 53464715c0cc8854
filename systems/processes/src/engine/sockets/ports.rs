//! Tracks the addresses that sockets are bound to. Several sockets can use one port if their IP addresses differ or if
//! they enable address reuse.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::fd::AsRawFd;

use nix::errno::Errno;
use nix::libc::{IPPROTO_IPV6, IPV6_V6ONLY, SO_REUSEADDR, SO_REUSEPORT, SOL_SOCKET};
use nix::sys::socket::{AddressFamily, SockFlag, SockType, bind, socket};

use super::addresses::IpFamily;
use super::inbox::Inbox;
use super::options::SocketOptions;
use super::udp::UdpSocket;
use crate::engine::connections::{Connection, ConnectionState, Sockets};
use crate::engine::stable_hash::hash_route;
use crate::{End, NodeId};

/// An emulated socket, which the program sees as a network socket.
#[derive(Debug)]
pub(crate) struct Socket {
    /// The socket's sequence number, in creation order. Unlike the inode, this number is the same in every run.
    pub(crate) sequence_number: End,
    pub(crate) node: NodeId,
    pub(crate) family: IpFamily,
    pub(crate) options: SocketOptions,
    pub(crate) state: SocketState,
    /// Whether the socket is listening for connections.
    pub(crate) is_listening: bool,
}

/// The protocol and state of an emulated socket.
#[derive(Debug)]
pub(crate) enum SocketState {
    /// A TCP socket that is neither bound nor connected.
    Unbound,
    /// A TCP socket that is bound but not connected.
    Bound(SocketAddr),
    /// One end of a TCP connection.
    Connection(End),
    /// A UDP socket.
    Udp(UdpSocket),
    /// A netlink socket, which programs use to list the node's network interfaces.
    Netlink(Inbox),
}

impl Socket {
    pub(crate) fn is_tcp(&self) -> bool {
        matches!(self.state, SocketState::Unbound | SocketState::Bound(_) | SocketState::Connection(_))
    }

    /// Returns the receive queue of a UDP or netlink socket.
    pub(crate) fn inbox(&mut self) -> Option<&mut Inbox> {
        match &mut self.state {
            SocketState::Udp(udp_socket) => Some(&mut udp_socket.inbox),
            SocketState::Netlink(inbox) => Some(inbox),
            _ => None,
        }
    }

    /// Returns the local address of a bound TCP or UDP socket.
    fn bound_address(&self) -> Option<SocketAddr> {
        match &self.state {
            SocketState::Bound(address) => Some(*address),
            SocketState::Udp(udp_socket) => udp_socket.local_address,
            _ => None,
        }
    }

    fn is_option_enabled(&self, option: i32) -> bool {
        self.options.is_enabled(SOL_SOCKET, option)
    }

    /// Returns whether the socket's bound address matches the destination `destination`.
    fn matches_destination(&self, destination: SocketAddr) -> bool {
        self.bound_address().is_some_and(|address| {
            address.port() == destination.port() && self.receives_traffic_for(address.ip(), destination.ip())
        })
    }

    /// Returns whether this socket, if bound to `bound_ip`, receives traffic for `destination_ip`. A wildcard IPv6
    /// socket also receives IPv4 traffic unless `IPV6_V6ONLY` is set.
    fn receives_traffic_for(&self, bound_ip: IpAddr, destination_ip: IpAddr) -> bool {
        match bound_ip {
            IpAddr::V4(bound_ip) if bound_ip.is_unspecified() => destination_ip.is_ipv4(),
            IpAddr::V6(bound_ip) if bound_ip.is_unspecified() => {
                destination_ip.is_ipv6() || !self.options.is_enabled(IPPROTO_IPV6, IPV6_V6ONLY)
            }
            _ => bound_ip == destination_ip,
        }
    }

    /// Returns whether this socket would receive some of the same traffic as `other`, if `other` were bound to
    /// `other_address`.
    fn overlaps(&self, other: &Socket, other_address: SocketAddr) -> bool {
        let Some(address) = self.bound_address().filter(|address| address.port() == other_address.port()) else {
            return false;
        };
        let probe_ips = [IpAddr::V4(Ipv4Addr::LOCALHOST), IpAddr::V6(Ipv6Addr::LOCALHOST)];
        match (address.ip().is_unspecified(), other_address.ip().is_unspecified()) {
            (_, false) => self.receives_traffic_for(address.ip(), other_address.ip()),
            (false, true) => other.receives_traffic_for(other_address.ip(), address.ip()),
            (true, true) => probe_ips.iter().any(|&ip| {
                self.receives_traffic_for(address.ip(), ip) && other.receives_traffic_for(other_address.ip(), ip)
            }),
        }
    }

    /// Returns whether the two sockets may bind to the same address. See `SO_REUSEADDR` and `SO_REUSEPORT` in
    /// `socket(7)`.
    fn can_share_address(&self, other: &Socket, will_listen: bool) -> bool {
        let both_enable = |option| self.is_option_enabled(option) && other.is_option_enabled(option);
        both_enable(SO_REUSEPORT) || both_enable(SO_REUSEADDR) && !(self.is_tcp() && (self.is_listening || will_listen))
    }
}

impl Sockets {
    /// Returns a socket's local address, and its peer's address if it is connected.
    pub(crate) fn addresses(&self, inode: u64) -> (SocketAddr, Option<SocketAddr>) {
        let Some(socket) = self.by_inode.get(&inode) else { return (IpFamily::V4.unspecified_address(), None) };
        let local_address = socket.bound_address().unwrap_or(socket.family.unspecified_address());
        match (&socket.state, self.connection(inode)) {
            (SocketState::Udp(udp_socket), _) => (local_address, udp_socket.peer_address),
            (_, Some(connection)) => (
                connection.local_address,
                (connection.state == ConnectionState::Open).then_some(connection.remote_address),
            ),
            _ => (local_address, None),
        }
    }

    /// Returns the connection of the socket with this inode.
    pub(crate) fn connection(&self, inode: u64) -> Option<&Connection> {
        let SocketState::Connection(end) = &self.by_inode.get(&inode)?.state else { return None };
        self.connections.get(end)
    }

    /// Takes the actual error that ended a connection. The kernel reports each of these errors as a reset.
    pub(crate) fn take_error(&mut self, inode: u64) -> Option<Errno> {
        let SocketState::Connection(end) = &self.by_inode.get(&inode)?.state else { return None };
        self.connections.get_mut(end)?.error.take()
    }

    /// Returns the inbox of a UDP or netlink socket.
    pub(crate) fn inbox(&mut self, inode: u64) -> Option<&mut Inbox> {
        self.by_inode.get_mut(&inode)?.inbox()
    }

    /// Returns whether another open socket prevents this socket from binding to the address, or from listening on it if
    /// `will_listen` is set. Removes conflicting sockets that turn out to be closed.
    pub(crate) fn is_address_in_use(&mut self, inode: u64, address: SocketAddr, will_listen: bool) -> bool {
        let Some(this_socket) = self.by_inode.get(&inode) else { return false };
        let is_conflicting = |other_socket: &Socket| {
            other_socket.node == this_socket.node
                && other_socket.is_tcp() == this_socket.is_tcp()
                && other_socket.overlaps(this_socket, address)
                && (!will_listen || other_socket.is_listening)
                && !other_socket.can_share_address(this_socket, will_listen)
        };
        let conflicts =
            self.by_inode.iter().filter(|&(&other_inode, socket)| other_inode != inode && is_conflicting(socket));
        let conflicts: Vec<u64> = conflicts.map(|(&conflicting_inode, _)| conflicting_inode).collect();
        conflicts.into_iter().any(|conflicting_inode| {
            let is_open = self.is_open(conflicting_inode);
            if !is_open {
                self.by_inode.remove(&conflicting_inode);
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

    /// Returns the inode of the socket that receives traffic from `source` to `destination`. An exact address match
    /// takes precedence over a wildcard. If several sockets match equally well, a hash of the seed and the two
    /// addresses selects one.
    pub(crate) fn find_receiver(
        &self,
        node: NodeId,
        (source, destination): (SocketAddr, SocketAddr),
        seed: u64,
        is_eligible: impl Fn(&Socket) -> bool,
    ) -> Option<u64> {
        let candidates = self.by_inode.iter().filter(|(_, socket)| {
            socket.node == node && is_eligible(socket) && socket.matches_destination(destination)
        });
        let match_rank = |socket: &Socket| {
            let ip = socket.bound_address().map(|address| address.ip());
            (ip.is_some_and(|ip| ip.is_unspecified()), ip.map(|ip| ip.is_ipv4()) != Some(destination.is_ipv4()))
        };
        let mut candidates: Vec<_> =
            candidates.map(|(&inode, socket)| (match_rank(socket), socket.sequence_number, inode)).collect();
        candidates.sort_unstable();
        let best_rank = candidates.first()?.0;
        let best_matches: Vec<u64> =
            candidates.into_iter().take_while(|candidate| candidate.0 == best_rank).map(|(.., inode)| inode).collect();
        Some(best_matches[(hash_route(seed, source, destination) % best_matches.len() as u64) as usize])
    }
}
