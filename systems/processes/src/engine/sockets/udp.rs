//! Emulates UDP. Datagrams keep their boundaries and carry their source address. Delivery within a node is immediate.
//! The engine's caller transports datagrams between nodes.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4};

use nix::errno::Errno;
use nix::libc;

use super::control::{IpHeader, SendSettings};
use super::dns;
use super::inbox::{Inbox, Message};
use super::ports::{Socket, SocketState};
use crate::engine::{Action, Call, CallResult, Engine};
use crate::{Event, GapKind, NodeId};

/// The state of a UDP socket.
#[derive(Debug)]
pub(crate) struct UdpSocket {
    /// The current local address, or `None` if the socket is not bound yet.
    pub(crate) local_address: Option<SocketAddr>,
    /// The address that the program passed to `bind`. The local address reverts to this address when the socket is
    /// disconnected.
    pub(crate) explicit_bind_address: Option<SocketAddr>,
    /// The peer of a connected socket. A connected socket accepts datagrams only from this address.
    pub(crate) peer_address: Option<SocketAddr>,
    pub(crate) inbox: Inbox,
}

/// The maximum payload of a UDP datagram over IPv4.
const MAX_DATAGRAM_BYTES: usize = 65507;

/// The maximum number of datagrams that one call with `UDP_SEGMENT` may send.
const MAX_SEGMENTS: usize = 64;

impl Engine {
    fn udp_socket_mut(&mut self, inode: u64) -> Result<&mut UdpSocket, Errno> {
        match self.sockets.by_inode.get_mut(&inode) {
            Some(Socket { state: SocketState::Udp(udp_socket), .. }) => Ok(udp_socket),
            _ => Err(Errno::EBADF),
        }
    }

    /// Handles `connect` on a UDP socket. Sets the peer to `peer_address`, or disconnects the socket if `peer_address`
    /// is `None`.
    pub(crate) fn connect_udp(&mut self, call: &Call, inode: u64, peer_address: Option<SocketAddr>) -> CallResult {
        if let Some(peer_address) = peer_address {
            let source_ip = self.source_ip(call.node, peer_address.ip())?;
            self.autobind_udp(call, inode, source_ip)?;
        }
        let socket = self.udp_socket_mut(inode)?;
        socket.peer_address = peer_address;
        if peer_address.is_none() {
            socket.local_address = socket.explicit_bind_address;
        }
        Ok(Action::Return(0))
    }

    /// Binds the socket to `ip` unless it already has a specific IP address, and allocates a port if it has none.
    /// Returns the local address.
    fn autobind_udp(&mut self, call: &Call, inode: u64, ip: IpAddr) -> CallResult<SocketAddr> {
        let port = match self.udp_socket_mut(inode)?.local_address {
            Some(local_address) if !local_address.ip().is_unspecified() => return Ok(local_address),
            Some(local_address) => local_address.port(),
            None => self.allocate_free_port(call, inode, ip),
        };
        let local_address = SocketAddr::new(ip, port);
        self.udp_socket_mut(inode)?.local_address = Some(local_address);
        Ok(local_address)
    }

    /// Returns the source IP address that a node uses to reach `destination_ip`.
    pub(crate) fn source_ip(&self, node: NodeId, destination_ip: IpAddr) -> Result<IpAddr, Errno> {
        let is_local = destination_ip.is_loopback() || destination_ip.is_unspecified();
        match destination_ip {
            IpAddr::V4(_) if is_local => Ok(Ipv4Addr::LOCALHOST.into()),
            IpAddr::V4(_) => Ok(self.nodes[node.0].machine.address.into()),
            IpAddr::V6(_) if is_local => Ok(Ipv6Addr::LOCALHOST.into()),
            IpAddr::V6(_) => Err(Errno::ENETUNREACH),
        }
    }

    /// Returns whether `ip` is a loopback address or the node's own address.
    pub(crate) fn is_local_ip(&self, node: NodeId, ip: IpAddr) -> bool {
        ip.is_loopback() || ip == IpAddr::V4(self.nodes[node.0].machine.address)
    }

    pub(crate) fn send_datagram(
        &mut self,
        call: &Call,
        inode: u64,
        destination: Option<SocketAddr>,
        bytes: &[u8],
        control: &[u8],
    ) -> CallResult<usize> {
        if let Some(error) = self.take_datagram_error(call, inode)? {
            return Err(error.into());
        }
        let UdpSocket { local_address: local, peer_address: remote, .. } = *self.udp_socket_mut(inode)?;
        let mut destination = destination.or(remote).ok_or(Errno::EDESTADDRREQ)?;
        if destination.port() == 0 {
            return Err(Errno::EINVAL.into());
        }
        if bytes.len() > MAX_DATAGRAM_BYTES {
            return Err(Errno::EMSGSIZE.into());
        }
        let settings = SendSettings::new(&self.sockets.by_inode[&inode].options, destination.is_ipv6(), control)?;
        let datagrams: Vec<&[u8]> = match settings.segment_bytes {
            size @ 1.. if bytes.len() > size => bytes.chunks(size).collect(),
            _ => vec![bytes],
        };
        if datagrams.len() > MAX_SEGMENTS {
            return Err(Errno::EINVAL.into());
        }
        let source_ip = self.source_ip(call.node, destination.ip())?;
        if destination.ip().is_unspecified() {
            destination.set_ip(source_ip);
        }
        let source_address = match local {
            Some(local) if !local.ip().is_unspecified() => local,
            Some(local) => SocketAddr::new(source_ip, local.port()),
            None => {
                let wildcard_ip = self.sockets.by_inode[&inode].family.unspecified_address().ip();
                SocketAddr::new(source_ip, self.autobind_udp(call, inode, wildcard_ip)?.port())
            }
        };
        self.count_written_by_call(call, bytes.len() as u64)?;
        for datagram in datagrams {
            if self.is_local_ip(call.node, destination.ip()) {
                self.report_loopback_datagram(call.node, source_address, destination, datagram);
                if destination == dns::SERVER_ADDRESS && self.sockets.dns_server.is_some() {
                    if let Some(response) = self.respond_to_dns_query(call.node, datagram) {
                        self.report_loopback_datagram(call.node, destination, source_address, &response);
                        self.enqueue_datagram(call.node, destination, source_address, IpHeader::default(), &response);
                    }
                    continue;
                }
                if !self.enqueue_datagram(call.node, source_address, destination, settings.header, datagram) {
                    self.report_loopback_refusal(call.node, source_address, destination);
                    self.report_datagram_refused(call.node, source_address, destination);
                }
            } else if let (SocketAddr::V4(source_address), SocketAddr::V4(destination)) = (source_address, destination)
            {
                self.enforce_burst_limit(call, datagram.len() as u64)?;
                self.send_remote_datagram(call, inode, source_address, destination, datagram.to_vec())?;
            }
        }
        Ok(bytes.len())
    }

    fn send_remote_datagram(
        &mut self,
        call: &Call,
        inode: u64,
        from: SocketAddrV4,
        to: SocketAddrV4,
        bytes: Vec<u8>,
    ) -> Result<(), Errno> {
        let may_broadcast = self.sockets.by_inode[&inode].options.is_enabled(libc::SOL_SOCKET, libc::SO_BROADCAST);
        if to.ip().is_broadcast() && !may_broadcast {
            return Err(Errno::EACCES);
        }
        let is_broadcast = may_broadcast && to.ip().octets()[3] == u8::MAX;
        if (to.ip().is_multicast() || is_broadcast) && self.has_remote_receiver(call.node, to.port()) {
            self.record_gap(call.node, GapKind::DroppedMulticast, to.to_string());
        }
        if to.ip().is_multicast() || to.ip().is_broadcast() {
            self.report_unsupported_feature(call.node, "multicast");
            return Ok(());
        }
        self.events.push(Event::Datagram { node: call.node, from, to, bytes });
        Ok(())
    }

    /// Returns whether a node other than `sender` has bound a UDP socket to `port`.
    fn has_remote_receiver(&self, sender: NodeId, port: u16) -> bool {
        self.sockets.by_inode.values().any(|socket| match &socket.state {
            SocketState::Udp(udp) => socket.node != sender && udp.local_address.is_some_and(|own| own.port() == port),
            _ => false,
        })
    }

    /// Delivers a datagram to the matching socket on a node.
    ///
    /// Returns `false` if no socket matches. A real host would then notify the sender, which the caller does with
    /// [`Engine::datagram_refused`]. A node that is powered off sends no such notification, so the result is `true`.
    pub fn deliver_datagram(&mut self, node: NodeId, from: SocketAddrV4, to: SocketAddrV4, bytes: &[u8]) -> bool {
        self.is_off(node) || self.enqueue_datagram(node, from.into(), to.into(), IpHeader::default(), bytes)
    }

    fn enqueue_datagram(
        &mut self,
        node: NodeId,
        from: SocketAddr,
        to: SocketAddr,
        header: IpHeader,
        bytes: &[u8],
    ) -> bool {
        let has_peer = |peer: Option<SocketAddr>| move |socket: &Socket| matches!(&socket.state, SocketState::Udp(datagrams) if datagrams.peer_address == peer);
        let (route, seed) = ((from, to), self.seed);
        let arrival = (!self.is_local_ip(node, from.ip())).then(|| self.time.now());
        loop {
            let connected_socket = self.sockets.find_receiver(node, route, seed, has_peer(Some(from)));
            let receiver = connected_socket.or_else(|| self.sockets.find_receiver(node, route, seed, has_peer(None)));
            let Some((inode, socket)) =
                receiver.and_then(|inode| Some((inode, self.sockets.by_inode.get_mut(&inode)?)))
            else {
                return false;
            };
            let message = Message {
                source_sockaddr: socket.family.encode_sockaddr(from),
                destination: Some(to),
                header,
                bytes: bytes.to_vec(),
            };
            let buffer_bytes = socket.options.int_value(libc::SOL_SOCKET, libc::SO_RCVBUF) as usize;
            if socket.inbox().is_some_and(|inbox| inbox.push(message, buffer_bytes, arrival)) {
                self.nodes[node.0].needs_readiness_check = true;
                return true;
            }
            // The socket has just been closed. Remove it and look for another receiver.
            self.sockets.by_inode.remove(&inode);
        }
    }

    /// Reports that no socket accepted a datagram sent from `from` to `to`. If the sending socket is connected to `to`,
    /// its next call fails with `ECONNREFUSED`.
    pub fn datagram_refused(&mut self, node: NodeId, from: SocketAddrV4, to: SocketAddrV4) {
        self.report_datagram_refused(node, from.into(), to.into());
    }

    fn report_datagram_refused(&mut self, node: NodeId, from: SocketAddr, to: SocketAddr) {
        let is_sender = |socket: &&mut Socket| {
            socket.node == node
                && matches!(&socket.state, SocketState::Udp(udp) if udp.peer_address == Some(to) && udp.local_address == Some(from))
        };
        if let Some(inbox) = self.sockets.by_inode.values_mut().find(is_sender).and_then(Socket::inbox) {
            inbox.set_error(Errno::ECONNREFUSED);
            self.nodes[node.0].needs_readiness_check = true;
        }
    }

    /// Takes the pending error from an earlier datagram that was not delivered, if there is one.
    pub(crate) fn take_datagram_error(&mut self, call: &Call, inode: u64) -> CallResult<Option<Errno>> {
        if self.sockets.inbox(inode).and_then(|inbox| inbox.error).is_none() {
            return Ok(None);
        }
        let program_socket = self.copy_descriptor(call, call.fd())?;
        Ok(self.sockets.inbox(inode).and_then(|inbox| inbox.take_error(&program_socket)))
    }
}
