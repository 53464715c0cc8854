//! `connect`: how a program opens a connection, learns what became of it, and tries again on the same socket.

use std::fs;
use std::net::SocketAddr;

use nix::errno::Errno;
use nix::libc;
use nix::sys::socket::{getsockopt, sockopt::SocketError};
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::connections::State;
use crate::engine::descriptors::information;
use crate::engine::sockets::ports::Role;
use crate::engine::tasks::Wait;
use crate::event::{End, Event};

/// A descriptor that an epoll watches, as `/proc` shows it.
#[derive(Debug)]
struct Interest {
    epoll: i32,
    events: u32,
    data: u64,
}

impl Engine {
    pub(crate) fn connect(&mut self, call: &Call, inode: u64, to: Option<SocketAddr>) -> Result<Action, Fault> {
        let socket = self.sockets.by_inode.get(&inode).ok_or(Errno::EBADF)?;
        let (family, only_v6) = (socket.family, socket.options.is_on(libc::IPPROTO_IPV6, libc::IPV6_V6ONLY));
        let bound = match socket.role {
            Role::Datagrams(_) => return self.connect_datagrams(call, inode, to),
            Role::End(end) => return self.connect_again(call, end, to),
            Role::Bound(at) => Some(at),
            _ => None,
        };
        let mut to = to.ok_or(Errno::EAFNOSUPPORT)?;
        let source = self.source(call.node, to.ip())?;
        if to.ip().is_unspecified() {
            to.set_ip(source);
        }
        if only_v6 && to.is_ipv4() {
            return Err(Errno::ENETUNREACH.into());
        }
        let port = match bound {
            Some(at) => at.port(),
            None => self.free_port(call, inode, family.unspecified().ip()),
        };
        let own = bound.map(|at| at.ip()).filter(|ip| !ip.is_unspecified()).unwrap_or(source);
        let from = SocketAddr::new(own, port);
        let copy = self.copy(call, call.int(0))?;
        let end = self.sockets.dials(&copy, call.node, inode, from, to)?;
        match (from, to) {
            _ if self.is_own(call.node, to.ip()) => self.sockets.loopback.open(self.time.now(), call.node, end),
            (SocketAddr::V4(from), SocketAddr::V4(to)) => {
                self.events.push(Event::Dials { end, node: call.node, from, to });
            }
            _ => return Err(Errno::ENETUNREACH.into()),
        }
        self.await_connection(call, end)
    }

    fn await_connection(&mut self, call: &Call, end: End) -> Result<Action, Fault> {
        if self.descriptor(call, call.int(0))?.nonblocking {
            return Err(Errno::EINPROGRESS.into());
        }
        let deadline = self.time_limit(call, true);
        Ok(Action::Wait(Wait::Connection(end), deadline))
    }

    /// The socket has tried to connect before. The first call after the end of that tells how it ended, as Linux does.
    fn connect_again(&mut self, call: &Call, end: End, to: Option<SocketAddr>) -> Result<Action, Fault> {
        let nonblocking = self.descriptor(call, call.int(0))?.nonblocking;
        let connection = self.sockets.ends.get_mut(&end).ok_or(Errno::EISCONN)?;
        let was_told = std::mem::replace(&mut connection.is_told, true);
        match connection.state {
            State::Dials(_) => {
                connection.is_told = false;
                if nonblocking { Err(Errno::EALREADY.into()) } else { self.await_connection(call, end) }
            }
            State::Open if was_told => Err(Errno::EISCONN.into()),
            State::Open => Ok(Action::Answer(0)),
            State::Refused(error) if !was_told => {
                connection.error = None;
                let pending = getsockopt(&self.copy(call, call.int(0))?, SocketError)?;
                Err(if pending == 0 { Errno::ECONNABORTED } else { error }.into())
            }
            State::Refused(_) => {
                let inode = self.renew(call, end)?;
                self.connect(call, inode, to)
            }
        }
    }

    /// The kernel connects a unix socket only once: another one takes the place of the program's, and says which it is.
    fn renew(&mut self, call: &Call, end: End) -> Result<u64, Fault> {
        let number = call.int(0);
        let before = self.descriptor(call, number)?.inode;
        let flags = information(call, number, None)?.flags;
        let interests = interests(call, number);
        let kind = libc::SOCK_STREAM | flags & libc::O_NONBLOCK;
        let fresh = self.made(call, S::socket, [libc::AF_UNIX as u64, kind as u64, 0, 0])?;
        self.made(call, S::dup3, [fresh, number as u64, (flags & libc::O_CLOEXEC) as u64, 0])?;
        self.made(call, S::close, [fresh, 0, 0, 0])?;
        self.process(call).descriptors.remove(&number);
        self.process(call).descriptors.remove(&(fresh as i32));
        for Interest { epoll, events, data } in interests {
            let event = [&events.to_le_bytes()[..], &data.to_le_bytes()].concat();
            let event = self.node(call).clock.note(&event);
            self.made(call, S::epoll_ctl, [epoll as u64, libc::EPOLL_CTL_ADD as u64, number as u64, event])?;
        }
        let inode = self.descriptor(call, number)?.inode;
        let mut socket = self.sockets.by_inode.remove(&before).ok_or(Errno::EBADF)?;
        socket.role = Role::Fresh;
        self.sockets.forget(end);
        self.sockets.patience.extend(socket.options.receive_timeout().map(|timeout| (inode, timeout)));
        self.sockets.by_inode.insert(inode, socket);
        Ok(inode)
    }

    /// What a call answers that the thread makes first.
    fn made(&mut self, call: &Call, number: S, [first, second, third, fourth]: [u64; 4]) -> Result<u64, Fault> {
        let result = self.call_first(call, number.id() as u64, [first, second, third, fourth, 0, 0])?;
        if result < 0 { Err(Errno::from_raw(-result as i32).into()) } else { Ok(result as u64) }
    }
}

/// Which epolls of the process watch a descriptor, and what for.
fn interests(call: &Call, number: i32) -> Vec<Interest> {
    let open = fs::read_dir(format!("/proc/{}/fd", call.tid)).into_iter().flatten().flatten();
    let is_epoll = |entry: &fs::DirEntry| {
        fs::read_link(entry.path()).is_ok_and(|target| target.as_os_str() == "anon_inode:[eventpoll]")
    };
    let epolls = open.filter(is_epoll).filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    let mut epolls: Vec<i32> = epolls.collect();
    epolls.sort_unstable();
    let interest = |epoll: i32| {
        let text = fs::read_to_string(format!("/proc/{}/fdinfo/{epoll}", call.tid)).ok()?;
        text.lines().find_map(|line| {
            // tfd: 5 events: 19 data: ffffffffffffffff …
            let words: Vec<&str> = line.split_whitespace().collect();
            let ["tfd:", watched, "events:", events, "data:", data, ..] = words[..] else { return None };
            let (events, data) = (u32::from_str_radix(events, 16).ok()?, u64::from_str_radix(data, 16).ok()?);
            (watched.parse() == Ok(number)).then_some(Interest { epoll, events, data })
        })
    };
    epolls.into_iter().filter_map(interest).collect()
}
