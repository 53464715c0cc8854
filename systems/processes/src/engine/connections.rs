//! The engine's ends of the programs' sockets, and what the network does to them.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs;
use std::hash::{BuildHasher, RandomState};
use std::io::{self, Write};
use std::net::{Shutdown, SocketAddr};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr as UnixName, UnixListener, UnixStream};
use std::time::Duration;

use nix::errno::Errno;
use nix::sys::epoll::{Epoll, EpollCreateFlags, EpollEvent, EpollFlags};
use nix::sys::socket::UnixAddr;

use crate::engine::Engine;
use crate::engine::calls::Call;
use crate::engine::sockets::loopback::Loopback;
use crate::engine::sockets::ports::{Role, Socket};
use crate::error::Error;
use crate::event::{End, Event};
use crate::program::NodeId;

#[derive(Debug)]
pub(crate) struct Sockets {
    /// The start of all names that stand for ports: nobody else can guess it.
    pub(crate) prefix: String,
    /// Where sockets connect to that open a connection.
    pub(crate) hub: UnixListener,
    /// Reports the ends on which programs did something.
    pub(crate) epoll: Epoll,
    /// It was given an end since it was last asked.
    pub(crate) has_new_watches: bool,
    /// What programs take for sockets of a network.
    pub(crate) by_inode: BTreeMap<u64, Socket>,
    /// How long reading from a socket waits, where its program says so.
    pub(crate) receive_timeouts: BTreeMap<u64, Duration>,
    /// `SO_SNDTIMEO` of Unix sockets, which are not in `by_inode`.
    pub(crate) send_timeouts: BTreeMap<u64, Duration>,
    /// The connections that nobody has accepted yet, by the inode of the listener.
    pub(crate) accept_queues: BTreeMap<u64, VecDeque<End>>,
    pub(crate) ends: BTreeMap<End, Connection>,
    /// Ends that break as soon as their program has accepted them.
    pub(crate) reset_on_accept: BTreeSet<End>,
    /// Ends whose program has not made room for all that came.
    pub(crate) backlogged: BTreeSet<End>,
    /// What is on its way within nodes.
    pub(crate) loopback: Loopback,
    /// Sockets whose messages have borders, by the numbers of the engine's ends.
    pub(crate) inboxes: BTreeMap<End, u64>,
    /// The call of a thread that looks what has arrived, and stands at its entry.
    pub(crate) caller: Option<Call>,
    /// Nodes that lost their power, until a program there makes a socket.
    pub(crate) powered_off: BTreeSet<NodeId>,
    last_end_id: u64,
    /// With so many sockets it looks which of them are closed.
    sweep_threshold: usize,
}

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub(crate) struct Connection {
    pub(crate) node: NodeId,
    pub(crate) inode: u64,
    pub(crate) local: SocketAddr,
    pub(crate) remote: SocketAddr,
    pub(crate) engine_stream: Option<UnixStream>,
    pub(crate) state: State,
    /// `connect` has said how it ended.
    pub(crate) connect_reported: bool,
    /// Why it ended, if the kernel's word for it is not the right one.
    pub(crate) error: Option<Errno>,
    /// What the program has no room for yet.
    pub(crate) unread: VecDeque<u8>,
    /// No more will come after that.
    pub(crate) peer_finished: bool,
    /// The program sends no more.
    pub(crate) program_finished: bool,
    /// The end of the program that it talks to, if it is one of the engine's.
    pub(crate) peer: Option<End>,
    /// Both are on one node, and the engine itself carries what they send.
    pub(crate) is_loopback: bool,
    /// The caller says what has gone on of what it took from this program.
    pub(crate) paced: bool,
    /// What was taken from this program and has not reached the other one.
    pub(crate) in_flight_bytes: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    /// The program's buffer is full of so many bytes that mean nothing, so that the kernel does not call it writable.
    Connecting(usize),
    Open,
    Refused(Errno),
}

impl Sockets {
    pub(crate) fn new() -> Result<Sockets, Error> {
        let prefix = format!("netsplit-{:016x}", RandomState::new().hash_one(std::process::id()));
        let hub = UnixName::from_abstract_name(format!("{prefix}/hub")).and_then(|name| UnixListener::bind_addr(&name));
        let hub = hub.map_err(Error::system("creating the engine's listening socket"))?;
        hub.set_nonblocking(true).map_err(Error::system("creating the engine's listening socket"))?;
        let epoll = Epoll::new(EpollCreateFlags::EPOLL_CLOEXEC).map_err(Error::system("calling epoll"))?;
        Ok(Sockets {
            prefix,
            hub,
            epoll,
            has_new_watches: false,
            by_inode: BTreeMap::new(),
            receive_timeouts: BTreeMap::new(),
            send_timeouts: BTreeMap::new(),
            accept_queues: BTreeMap::new(),
            ends: BTreeMap::new(),
            reset_on_accept: BTreeSet::new(),
            backlogged: BTreeSet::new(),
            loopback: Loopback::default(),
            inboxes: BTreeMap::new(),
            caller: None,
            powered_off: BTreeSet::new(),
            last_end_id: 0,
            sweep_threshold: 1000,
        })
    }

    /// The kernel's name for a socket that is bound.
    pub(crate) fn abstract_address(&self, inode: u64) -> Result<UnixAddr, Errno> {
        UnixAddr::new_abstract(format!("{}/{inode}", self.prefix).as_bytes())
    }

    /// A number for an end that nobody has yet.
    pub(crate) fn next_end(&mut self) -> End {
        self.last_end_id += 1;
        End(self.last_end_id)
    }

    pub(crate) fn add(
        &mut self,
        node: NodeId,
        local: SocketAddr,
        remote: SocketAddr,
        engine_stream: UnixStream,
        state: State,
    ) -> End {
        let end = self.next_end();
        let connection = Connection {
            node,
            inode: 0,
            local,
            remote,
            engine_stream: Some(engine_stream),
            state,
            connect_reported: state == State::Open,
            error: None,
            unread: VecDeque::new(),
            peer_finished: false,
            program_finished: false,
            peer: None,
            is_loopback: false,
            paced: false,
            in_flight_bytes: 0,
        };
        self.ends.insert(end, connection);
        end
    }

    /// The program accepted the connection that came first. Says who opened it.
    pub(crate) fn record_accept(&mut self, listener: u64, inode: u64) -> Option<SocketAddr> {
        let end = self.accept_queues.get_mut(&listener)?.pop_front()?;
        let connection = self.ends.get_mut(&end)?;
        connection.inode = inode;
        if let Some(listening_socket) = self.by_inode.get(&listener) {
            let (node, family, options) =
                (listening_socket.node, listening_socket.family, listening_socket.options.clone());
            self.receive_timeouts.extend(options.receive_timeout().map(|timeout| (inode, timeout)));
            let socket = Socket { number: end, node, family, options, role: Role::End(end), is_listening: false };
            self.by_inode.insert(inode, socket);
        }
        Some(connection.remote)
    }

    pub(crate) fn watch(&mut self, end: End) -> Result<(), Error> {
        self.has_new_watches = true;
        let Some(engine_stream) = &self.ends[&end].engine_stream else { return Ok(()) };
        let interest = EpollEvent::new(EpollFlags::EPOLLIN | EpollFlags::EPOLLRDHUP, end.0);
        self.epoll.add(engine_stream, interest).map_err(Error::system("calling epoll"))
    }

    /// Gives the program as much as it has room for.
    pub(crate) fn flush(&mut self, end: End) -> Result<(), io::ErrorKind> {
        let Some(connection) = self.ends.get_mut(&end) else { return Ok(()) };
        let Some(engine_stream) = &mut connection.engine_stream else { return Err(io::ErrorKind::BrokenPipe) };
        let mut delivered_bytes = 0;
        while !connection.unread.is_empty() {
            match engine_stream.write(connection.unread.as_slices().0) {
                Ok(written) => {
                    connection.unread.drain(..written);
                    delivered_bytes += written;
                }
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => break,
                Err(error) => return Err(error.kind()),
            }
        }
        let (peer, is_backlogged) = (connection.peer, !connection.unread.is_empty());
        if let Some(peer) = peer {
            self.acknowledge_bytes(peer, delivered_bytes);
        }
        if is_backlogged {
            self.backlogged.insert(end);
            return Ok(());
        }
        self.backlogged.remove(&end);
        let Some(connection) = self.ends.get_mut(&end) else { return Ok(()) };
        let Some(engine_stream) = &mut connection.engine_stream else { return Ok(()) };
        if connection.peer_finished {
            // It fails when the program has closed its socket, and then there is nobody to tell.
            let _ = engine_stream.shutdown(Shutdown::Write);
            if connection.program_finished {
                connection.engine_stream = None;
            }
        }
        Ok(())
    }

    /// All connections of a node are gone, and nobody learns it.
    pub(crate) fn power_off_node(&mut self, node: NodeId) {
        let lost_ends: Vec<End> =
            self.ends.iter().filter(|(_, connection)| connection.node == node).map(|(&end, _)| end).collect();
        for end in lost_ends {
            self.forget(end);
        }
        self.by_inode.retain(|_, socket| socket.node != node);
        self.loopback.remove_node(node);
        self.powered_off.insert(node);
    }

    /// Forgets sockets that are closed, of which nobody tells where the engine has no end of them.
    pub(crate) fn sweep(&mut self) {
        if self.by_inode.len() >= self.sweep_threshold {
            self.forget_closed();
            self.sweep_threshold = 1000 + 2 * self.by_inode.len();
        }
    }

    /// The same, however many there are.
    pub(crate) fn forget_closed(&mut self) {
        // Each line has the inode of one: proc(5). Where it can't be read, all stay.
        let Ok(text) = fs::read_to_string("/proc/net/unix") else { return };
        let open_inodes: BTreeSet<u64> =
            text.lines().filter_map(|line| line.split_whitespace().nth(6)?.parse().ok()).collect();
        self.by_inode.retain(|inode, _| open_inodes.contains(inode));
        self.ends.retain(|_, connection| connection.engine_stream.is_some() || open_inodes.contains(&connection.inode));
        self.backlogged.retain(|end| self.ends.contains_key(end));
        self.receive_timeouts.retain(|inode, _| open_inodes.contains(inode));
        self.send_timeouts.retain(|inode, _| open_inodes.contains(inode));
    }

    pub(crate) fn forget(&mut self, end: End) {
        self.backlogged.remove(&end);
        if let Some(connection) = self.ends.remove(&end) {
            self.by_inode.remove(&connection.inode);
            self.receive_timeouts.remove(&connection.inode);
        }
    }
}

impl Engine {
    /// Brings bytes to a program. One that has closed its socket answers with [`Event::Reset`].
    pub fn deliver(&mut self, end: End, bytes: &[u8]) {
        if !self.try_deliver(end, bytes) {
            self.events.push(Event::Reset { end });
        }
    }

    /// Whether the program's socket took what was last delivered to it.
    pub fn is_open(&self, end: End) -> bool {
        self.sockets.ends.contains_key(&end)
    }

    /// Brings bytes to a program. Says whether its socket is open.
    pub(crate) fn try_deliver(&mut self, end: End, bytes: &[u8]) -> bool {
        let Some(connection) = self.sockets.ends.get_mut(&end) else { return false };
        connection.unread.extend(bytes);
        self.nodes[connection.node.0].may_be_ready = true;
        let is_open = self.sockets.flush(end).is_ok();
        if !is_open {
            self.sockets.forget(end);
        }
        is_open
    }

    /// Tells a program that its peer will send no more.
    pub fn finish(&mut self, end: End) {
        let Some(connection) = self.sockets.ends.get_mut(&end) else { return };
        connection.peer_finished = true;
        self.nodes[connection.node.0].may_be_ready = true;
        // It fails when the program has closed its socket, and then there is nobody to tell.
        let _ = self.sockets.flush(end);
    }
}
