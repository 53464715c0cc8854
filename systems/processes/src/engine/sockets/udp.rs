//! UDP: datagrams keep their borders and say where they come from. Within a node they arrive at once; others are the caller's to carry.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4};

use nix::errno::Errno;
use nix::libc;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::sockets::control::{IpHeader, SendSettings};
use crate::engine::sockets::inbox::{Inbox, Message};
use crate::engine::sockets::ports::{Role, Socket};
use crate::event::Event;
use crate::program::NodeId;

/// A socket of UDP.
#[derive(Debug)]
pub(crate) struct Datagrams {
    pub(crate) local: Option<SocketAddr>,
    /// Where its program bound it, and where it is again when it has no peer any more.
    pub(crate) bound: Option<SocketAddr>,
    /// The only one from whom it takes datagrams, if it was connected.
    pub(crate) remote: Option<SocketAddr>,
    pub(crate) inbox: Inbox,
}

/// The longest datagram: what IPv4 has room for.
const MAX_DATAGRAM_BYTES: usize = 65507;

/// The maximum number of datagrams that one call with `UDP_SEGMENT` may send.
const MAX_SEGMENTS: usize = 64;

impl Engine {
    fn datagrams(&mut self, inode: u64) -> Result<&mut Datagrams, Errno> {
        match self.sockets.by_inode.get_mut(&inode) {
            Some(Socket { role: Role::Datagrams(datagrams), .. }) => Ok(datagrams),
            _ => Err(Errno::EBADF),
        }
    }

    /// `connect`: from now on it has one peer, or any if the program names none.
    pub(crate) fn connect_datagrams(
        &mut self,
        call: &Call,
        inode: u64,
        to: Option<SocketAddr>,
    ) -> Result<Action, Fault> {
        if let Some(to) = to {
            let from = self.source(call.node, to.ip())?;
            self.bind_datagrams(call, inode, from)?;
        }
        let datagrams = self.datagrams(inode)?;
        datagrams.remote = to;
        if to.is_none() {
            datagrams.local = datagrams.bound;
        }
        Ok(Action::Answer(0))
    }

    /// Gives a socket without an address this one, and a port.
    fn bind_datagrams(&mut self, call: &Call, inode: u64, ip: IpAddr) -> Result<SocketAddr, Fault> {
        let port = match self.datagrams(inode)?.local {
            Some(local) if !local.ip().is_unspecified() => return Ok(local),
            Some(local) => local.port(),
            None => self.free_port(call, inode, ip),
        };
        let local = SocketAddr::new(ip, port);
        self.datagrams(inode)?.local = Some(local);
        Ok(local)
    }

    /// The address of a node from which it reaches this one.
    pub(crate) fn source(&self, node: NodeId, to: IpAddr) -> Result<IpAddr, Errno> {
        match to {
            IpAddr::V4(to) if to.is_loopback() || to.is_unspecified() => Ok(Ipv4Addr::LOCALHOST.into()),
            IpAddr::V4(_) => Ok(self.nodes[node.0].machine.address.into()),
            IpAddr::V6(to) if to.is_loopback() || to.is_unspecified() => Ok(Ipv6Addr::LOCALHOST.into()),
            IpAddr::V6(_) => Err(Errno::ENETUNREACH),
        }
    }

    /// Whether this is an address of the node itself.
    pub(crate) fn is_own(&self, node: NodeId, ip: IpAddr) -> bool {
        ip.is_loopback() || ip == IpAddr::V4(self.nodes[node.0].machine.address)
    }

    pub(crate) fn send_datagram(
        &mut self,
        call: &Call,
        inode: u64,
        to: Option<SocketAddr>,
        bytes: &[u8],
        control: &[u8],
    ) -> Result<usize, Fault> {
        if let Some(error) = self.take_datagram_error(call, inode)? {
            return Err(error.into());
        }
        let Datagrams { local, remote, .. } = self.datagrams(inode)?;
        let (local, remote) = (*local, *remote);
        let mut to = to.or(remote).ok_or(Errno::EDESTADDRREQ)?;
        if to.port() == 0 {
            return Err(Errno::EINVAL.into());
        }
        if bytes.len() > MAX_DATAGRAM_BYTES {
            return Err(Errno::EMSGSIZE.into());
        }
        let settings = SendSettings::new(&self.sockets.by_inode[&inode].options, to.is_ipv6(), control)?;
        let datagrams: Vec<&[u8]> = match settings.segment_bytes {
            size @ 1.. if bytes.len() > size => bytes.chunks(size).collect(),
            _ => vec![bytes],
        };
        if datagrams.len() > MAX_SEGMENTS {
            return Err(Errno::EINVAL.into());
        }
        let source = self.source(call.node, to.ip())?;
        if to.ip().is_unspecified() {
            to.set_ip(source);
        }
        let from = match local {
            Some(local) if !local.ip().is_unspecified() => local,
            Some(local) => SocketAddr::new(source, local.port()),
            None => {
                let any = self.sockets.by_inode[&inode].family.unspecified().ip();
                SocketAddr::new(source, self.bind_datagrams(call, inode, any)?.port())
            }
        };
        let count = bytes.len();
        self.count_written(call, count as u64)?;
        for datagram in datagrams {
            if self.is_own(call.node, to.ip()) {
                if !self.takes_datagram(call.node, from, to, settings.header, datagram) {
                    self.datagram_refused_at(call.node, from, to);
                }
            } else if let (SocketAddr::V4(from), SocketAddr::V4(to)) = (from, to) {
                self.count_burst(call, datagram.len() as u64)?;
                self.send_out(call, inode, from, to, datagram.to_vec())?;
            }
        }
        Ok(count)
    }

    fn send_out(
        &mut self,
        call: &Call,
        inode: u64,
        from: SocketAddrV4,
        to: SocketAddrV4,
        bytes: Vec<u8>,
    ) -> Result<(), Errno> {
        let may_broadcast = self.sockets.by_inode[&inode].options.is_on(libc::SOL_SOCKET, libc::SO_BROADCAST);
        if to.ip().is_broadcast() && !may_broadcast {
            return Err(Errno::EACCES);
        }
        if to.ip().is_multicast() || to.ip().is_broadcast() {
            self.lacks(call.node, "multicast");
            return Ok(());
        }
        self.events.push(Event::Datagram { node: call.node, from, to, bytes });
        Ok(())
    }

    /// Brings a datagram to whoever takes it on a node. `false` if nobody does: a machine says so to the sender, whom
    /// [`Engine::datagram_refused`] tells. One without power says nothing, and this is `true`.
    pub fn deliver_datagram(&mut self, node: NodeId, from: SocketAddrV4, to: SocketAddrV4, bytes: &[u8]) -> bool {
        self.is_off(node) || self.takes_datagram(node, from.into(), to.into(), IpHeader::default(), bytes)
    }

    fn takes_datagram(
        &mut self,
        node: NodeId,
        from: SocketAddr,
        to: SocketAddr,
        header: IpHeader,
        bytes: &[u8],
    ) -> bool {
        let takes = |with: Option<SocketAddr>| move |socket: &Socket| matches!(&socket.role, Role::Datagrams(datagrams) if datagrams.remote == with);
        let (route, seed) = ((from, to), self.seed);
        loop {
            let connected = self.sockets.responsible(node, route, seed, takes(Some(from)));
            let found = connected.or_else(|| self.sockets.responsible(node, route, seed, takes(None)));
            let Some((inode, socket)) = found.and_then(|inode| Some((inode, self.sockets.by_inode.get_mut(&inode)?)))
            else {
                return false;
            };
            let message = Message { from: socket.family.shown(from), to: Some(to), header, bytes: bytes.to_vec() };
            if socket.inbox().is_some_and(|inbox| inbox.push(message)) {
                self.nodes[node.0].may_be_ready = true;
                return true;
            }
            // It was closed a moment ago.
            self.sockets.by_inode.remove(&inode);
        }
    }

    /// Nobody took what a program sent from one address to the other: if its socket has just this peer, its next call fails.
    pub fn datagram_refused(&mut self, node: NodeId, from: SocketAddrV4, to: SocketAddrV4) {
        self.datagram_refused_at(node, from.into(), to.into());
    }

    fn datagram_refused_at(&mut self, node: NodeId, from: SocketAddr, to: SocketAddr) {
        let is_sender = |socket: &&mut Socket| {
            socket.node == node
                && matches!(&socket.role, Role::Datagrams(it) if it.remote == Some(to) && it.local == Some(from))
        };
        if let Some(inbox) = self.sockets.by_inode.values_mut().find(is_sender).and_then(Socket::inbox) {
            inbox.fail(Errno::ECONNREFUSED);
            self.nodes[node.0].may_be_ready = true;
        }
    }

    /// Why an earlier datagram did not arrive, if the program was not notified yet.
    pub(crate) fn take_datagram_error(&mut self, call: &Call, inode: u64) -> Result<Option<Errno>, Fault> {
        let inbox = self.sockets.by_inode.get_mut(&inode).and_then(Socket::inbox);
        if !inbox.is_some_and(|inbox| inbox.has_failed()) {
            return Ok(None);
        }
        let theirs = self.copy(call, call.int(0))?;
        let inbox = self.sockets.by_inode.get_mut(&inode).and_then(Socket::inbox);
        Ok(inbox.and_then(|inbox| inbox.take_error(&theirs)))
    }
}
