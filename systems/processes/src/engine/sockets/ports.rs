//! Who is bound where: one port has room for a socket at each address, and for several that share it.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::fd::AsRawFd;

use nix::errno::Errno;
use nix::libc::{IPPROTO_IPV6, IPV6_V6ONLY, SO_REUSEADDR, SO_REUSEPORT, SOL_SOCKET};
use nix::sys::socket::{AddressFamily, SockFlag, SockType, bind, socket};

use crate::engine::connections::{Connection, Sockets, State};
use crate::engine::sockets::addresses::Family;
use crate::engine::sockets::inbox::Inbox;
use crate::engine::sockets::options::Options;
use crate::engine::sockets::udp::Datagrams;
use crate::engine::stable_hash::hash_route;
use crate::event::End;
use crate::program::NodeId;

/// A socket that its program takes for one of a network.
#[derive(Debug)]
pub(crate) struct Socket {
    /// They are counted in the order in which they were made, the same in every run; inodes are not.
    pub(crate) number: End,
    pub(crate) node: NodeId,
    pub(crate) family: Family,
    pub(crate) options: Options,
    pub(crate) role: Role,
    /// It takes connections.
    pub(crate) listens: bool,
}

#[derive(Debug)]
pub(crate) enum Role {
    /// One of TCP that was only made.
    Fresh,
    /// One of TCP that has an address and no connection.
    Bound(SocketAddr),
    End(End),
    /// One of UDP.
    Datagrams(Datagrams),
    /// One that asks for the node's interfaces.
    Netlink(Inbox),
}

impl Socket {
    pub(crate) fn is_of_tcp(&self) -> bool {
        matches!(self.role, Role::Fresh | Role::Bound(_) | Role::End(_))
    }

    /// What waits for the program, if that has borders.
    pub(crate) fn inbox(&mut self) -> Option<&mut Inbox> {
        match &mut self.role {
            Role::Datagrams(datagrams) => Some(&mut datagrams.inbox),
            Role::Netlink(inbox) => Some(inbox),
            _ => None,
        }
    }

    /// Where it is bound.
    fn bound(&self) -> Option<SocketAddr> {
        match &self.role {
            Role::Bound(at) => Some(*at),
            Role::Datagrams(datagrams) => datagrams.local,
            _ => None,
        }
    }

    fn is_on(&self, option: i32) -> bool {
        self.options.is_on(SOL_SOCKET, option)
    }

    /// Whether it is responsible for what goes to this address.
    pub(crate) fn serves(&self, to: SocketAddr) -> bool {
        self.bound().is_some_and(|at| at.port() == to.port() && self.covers(at.ip(), to.ip()))
    }

    fn covers(&self, at: IpAddr, ip: IpAddr) -> bool {
        match at {
            IpAddr::V4(at) if at.is_unspecified() => ip.is_ipv4(),
            IpAddr::V6(at) if at.is_unspecified() => ip.is_ipv6() || !self.options.is_on(IPPROTO_IPV6, IPV6_V6ONLY),
            _ => at == ip,
        }
    }

    /// Whether it would get what this other one gets at `to`.
    fn overlaps(&self, other: &Socket, to: SocketAddr) -> bool {
        let Some(at) = self.bound().filter(|at| at.port() == to.port()) else { return false };
        let anywhere = [IpAddr::V4(Ipv4Addr::LOCALHOST), IpAddr::V6(Ipv6Addr::LOCALHOST)];
        match (at.ip().is_unspecified(), to.ip().is_unspecified()) {
            (_, false) => self.covers(at.ip(), to.ip()),
            (false, true) => other.covers(to.ip(), at.ip()),
            (true, true) => anywhere.iter().any(|&ip| self.covers(at.ip(), ip) && other.covers(to.ip(), ip)),
        }
    }

    /// Whether both may have one address: socket(7), `SO_REUSEADDR` and `SO_REUSEPORT`.
    fn shares(&self, other: &Socket, listens: bool) -> bool {
        let both = |option| self.is_on(option) && other.is_on(option);
        both(SO_REUSEPORT) || both(SO_REUSEADDR) && !(self.is_of_tcp() && (self.listens || listens))
    }
}

impl Sockets {
    /// Where a socket is, and where its peer is if it has one.
    pub(crate) fn addresses(&self, inode: u64) -> (SocketAddr, Option<SocketAddr>) {
        let Some(socket) = self.by_inode.get(&inode) else { return (Family::V4.unspecified(), None) };
        match &socket.role {
            Role::Bound(at) => (*at, None),
            Role::Datagrams(datagrams) => {
                (datagrams.local.unwrap_or_else(|| socket.family.unspecified()), datagrams.remote)
            }
            Role::Fresh | Role::Netlink(_) => (socket.family.unspecified(), None),
            Role::End(end) => self.ends.get(end).map_or_else(
                || (socket.family.unspecified(), None),
                |connection| (connection.local, (connection.state == State::Open).then_some(connection.remote)),
            ),
        }
    }

    /// The connection that the socket with this inode is an end of.
    pub(crate) fn connection(&self, inode: u64) -> Option<&Connection> {
        let Some(Socket { role: Role::End(end), .. }) = self.by_inode.get(&inode) else { return None };
        self.ends.get(end)
    }

    /// Why a connection ended that the kernel calls reset.
    pub(crate) fn take_error(&mut self, inode: u64) -> Option<Errno> {
        let Some(Socket { role: Role::End(end), .. }) = self.by_inode.get(&inode) else { return None };
        self.ends.get_mut(end)?.error.take()
    }

    /// Whether another socket keeps this one from having an address, or from listening at it.
    pub(crate) fn is_taken(&mut self, inode: u64, at: SocketAddr, listens: bool) -> bool {
        let Some(own) = self.by_inode.get(&inode) else { return false };
        let is_rival = |other: &Socket| {
            other.node == own.node
                && other.is_of_tcp() == own.is_of_tcp()
                && other.overlaps(own, at)
                && (!listens || other.listens)
                && !other.shares(own, listens)
        };
        let rivals = self.by_inode.iter().filter(|&(&other, socket)| other != inode && is_rival(socket));
        let rivals: Vec<u64> = rivals.map(|(&rival, _)| rival).collect();
        rivals.into_iter().any(|rival| {
            let is_open = self.is_open(rival);
            if !is_open {
                self.by_inode.remove(&rival);
            }
            is_open
        })
    }

    /// Whether some program still has this socket, which is bound: the kernel frees its name when it is closed.
    fn is_open(&self, inode: u64) -> bool {
        let tried = socket(AddressFamily::Unix, SockType::Stream, SockFlag::SOCK_CLOEXEC, None)
            .and_then(|other| self.name(inode).and_then(|name| bind(other.as_raw_fd(), &name)));
        tried == Err(Errno::EADDRINUSE)
    }

    /// The socket that gets what goes from one address to another: one at just this address before one at all. Of several that share
    /// an address the sender's and the seed choose one.
    pub(crate) fn responsible(
        &self,
        node: NodeId,
        (from, to): (SocketAddr, SocketAddr),
        seed: u64,
        suits: impl Fn(&Socket) -> bool,
    ) -> Option<u64> {
        let all = self.by_inode.iter().filter(|(_, socket)| socket.node == node && suits(socket) && socket.serves(to));
        let vague = |socket: &Socket| {
            let ip = socket.bound().map(|at| at.ip());
            (ip.is_some_and(|ip| ip.is_unspecified()), ip.map(|ip| ip.is_ipv4()) != Some(to.is_ipv4()))
        };
        let mut all: Vec<_> = all.map(|(&inode, socket)| (vague(socket), socket.number, inode)).collect();
        all.sort_unstable();
        let best = all.first()?.0;
        let equal: Vec<u64> = all.into_iter().take_while(|one| one.0 == best).map(|(.., inode)| inode).collect();
        Some(equal[(hash_route(seed, from, to) % equal.len() as u64) as usize])
    }
}
