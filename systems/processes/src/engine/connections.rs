//! Tracks the engine's side of each program's socket connections, and delivers network data to them.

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

use crate::engine::sockets::dns::DnsServer;
use crate::engine::sockets::loopback::Loopback;
use crate::engine::sockets::ports::{Socket, SocketState};
use crate::engine::{Call, Engine};
use crate::{End, Error, Event, NodeId};

/// The state of all emulated sockets and connections.
#[derive(Debug)]
pub(crate) struct Sockets {
    /// The random prefix of the abstract Unix socket names that represent ports. Other processes cannot guess it.
    pub(crate) name_prefix: String,
    /// The listener that a program's socket connects to when it opens an outgoing connection.
    pub(crate) outgoing_listener: UnixListener,
    /// An epoll instance that reports activity by programs on the engine's ends.
    pub(crate) epoll: Epoll,
    /// Whether an end was added to `epoll` since it was last polled.
    pub(crate) has_new_watches: bool,
    /// The Unix sockets that programs see as network sockets, by inode.
    pub(crate) by_inode: BTreeMap<u64, Socket>,
    /// The receive timeout (`SO_RCVTIMEO`) of each socket that has one, by inode.
    pub(crate) receive_timeouts: BTreeMap<u64, Duration>,
    /// `SO_SNDTIMEO` of Unix sockets, which are not in `by_inode`.
    pub(crate) send_timeouts: BTreeMap<u64, Duration>,
    /// The connections that have not been accepted yet, by the listener's inode.
    pub(crate) accept_queues: BTreeMap<u64, VecDeque<End>>,
    /// The state of each connection, by the ID of the engine's end.
    pub(crate) connections: BTreeMap<End, Connection>,
    /// Connections to reset as soon as the program accepts them.
    pub(crate) reset_on_accept: BTreeSet<End>,
    /// Connections with pending data that does not fit in the program's receive buffer.
    pub(crate) backlogged_ends: BTreeSet<End>,
    /// Traffic in flight between sockets on the same node.
    pub(crate) loopback: Loopback,
    /// The default of `TCP_KEEPIDLE` in seconds, if it differs from the Linux default.
    pub(crate) keepalive_time: Option<u16>,
    /// The DNS server, if it is enabled.
    pub(crate) dns_server: Option<DnsServer>,
    /// The inode of each message-oriented socket, by the engine's end.
    pub(crate) message_socket_inodes: BTreeMap<End, u64>,
    /// The current call of a thread that is stopped at system call entry to check for input.
    pub(crate) current_call: Option<Call>,
    /// Nodes that have lost power. A node stays in this set until one of its programs creates a socket.
    pub(crate) powered_off_nodes: BTreeSet<NodeId>,
    last_end_id: u64,
    /// The number of sockets at which the next scan for closed sockets runs.
    sweep_threshold: usize,
}

/// One end of a program's connection.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub(crate) struct Connection {
    pub(crate) node: NodeId,
    /// The inode of the program's socket, or 0 if it is not known yet.
    pub(crate) inode: u64,
    pub(crate) local_address: SocketAddr,
    pub(crate) remote_address: SocketAddr,
    /// The engine's side of the Unix socket that backs the connection.
    pub(crate) engine_stream: Option<UnixStream>,
    pub(crate) state: ConnectionState,
    /// Whether the result of `connect` has been reported to the program.
    pub(crate) connect_reported: bool,
    /// The error to report instead of the kernel's, if the kernel's error would be wrong.
    pub(crate) error: Option<Errno>,
    /// Received data that does not fit in the program's receive buffer yet.
    pub(crate) pending_bytes: VecDeque<u8>,
    /// Whether the peer has finished sending. The program gets EOF after `pending_bytes` is drained.
    pub(crate) peer_finished: bool,
    /// Whether the program has finished sending.
    pub(crate) program_finished: bool,
    /// The other end of the connection, if it also belongs to a program in this engine.
    pub(crate) peer: Option<End>,
    /// Whether both ends are on the same node, in which case the engine relays the data itself.
    pub(crate) is_loopback: bool,
    /// Whether flow control is on. The engine's caller then reports how much of this program's data it has forwarded.
    pub(crate) has_flow_control: bool,
    /// The number of bytes read from this program that have not reached the peer yet.
    pub(crate) in_flight_bytes: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ConnectionState {
    /// The connection is being established. The program's send buffer holds this many filler bytes, so that the kernel
    /// does not report the socket as writable.
    Connecting(usize),
    Open,
    Refused(Errno),
}

impl Sockets {
    pub(crate) fn new() -> Result<Sockets, Error> {
        let name_prefix = format!("netsplit-{:016x}", RandomState::new().hash_one(std::process::id()));
        let outgoing_listener = UnixName::from_abstract_name(format!("{name_prefix}/hub"))
            .and_then(|name| UnixListener::bind_addr(&name))
            .and_then(|listener| listener.set_nonblocking(true).map(|()| listener))
            .map_err(Error::system("creating the engine's listening socket"))?;
        let epoll = Epoll::new(EpollCreateFlags::EPOLL_CLOEXEC).map_err(Error::system("calling epoll"))?;
        Ok(Sockets {
            name_prefix,
            outgoing_listener,
            epoll,
            has_new_watches: false,
            by_inode: BTreeMap::new(),
            receive_timeouts: BTreeMap::new(),
            send_timeouts: BTreeMap::new(),
            accept_queues: BTreeMap::new(),
            connections: BTreeMap::new(),
            reset_on_accept: BTreeSet::new(),
            backlogged_ends: BTreeSet::new(),
            loopback: Loopback::default(),
            keepalive_time: None,
            dns_server: None,
            message_socket_inodes: BTreeMap::new(),
            current_call: None,
            powered_off_nodes: BTreeSet::new(),
            last_end_id: 0,
            sweep_threshold: 1000,
        })
    }

    /// Returns the abstract Unix address of the bound socket with this inode.
    pub(crate) fn abstract_address(&self, inode: u64) -> Result<UnixAddr, Errno> {
        UnixAddr::new_abstract(format!("{}/{inode}", self.name_prefix).as_bytes())
    }

    /// Allocates a new, unique end ID.
    pub(crate) fn allocate_end(&mut self) -> End {
        self.last_end_id += 1;
        End(self.last_end_id)
    }

    pub(crate) fn add_connection(
        &mut self,
        node: NodeId,
        local_address: SocketAddr,
        remote_address: SocketAddr,
        engine_stream: UnixStream,
        state: ConnectionState,
    ) -> End {
        let end = self.allocate_end();
        let connection = Connection {
            node,
            inode: 0,
            local_address,
            remote_address,
            engine_stream: Some(engine_stream),
            state,
            connect_reported: state == ConnectionState::Open,
            error: None,
            pending_bytes: VecDeque::new(),
            peer_finished: false,
            program_finished: false,
            peer: None,
            is_loopback: false,
            has_flow_control: false,
            in_flight_bytes: 0,
        };
        self.connections.insert(end, connection);
        end
    }

    /// Associates the oldest pending connection on `listener_inode` with the newly accepted socket `inode`. Returns the
    /// peer's address.
    pub(crate) fn record_accept(&mut self, listener_inode: u64, inode: u64) -> Option<SocketAddr> {
        let end = self.accept_queues.get_mut(&listener_inode)?.pop_front()?;
        let connection = self.connections.get_mut(&end)?;
        connection.inode = inode;
        if let Some(&Socket { node, family, ref options, .. }) = self.by_inode.get(&listener_inode) {
            let options = options.clone();
            self.receive_timeouts.extend(options.receive_timeout().map(|timeout| (inode, timeout)));
            let socket = Socket {
                sequence_number: end,
                node,
                family,
                options,
                state: SocketState::Connection(end),
                is_listening: false,
            };
            self.by_inode.insert(inode, socket);
        }
        Some(connection.remote_address)
    }

    pub(crate) fn watch(&mut self, end: End) -> Result<(), Error> {
        self.has_new_watches = true;
        let Some(engine_stream) = &self.connections[&end].engine_stream else { return Ok(()) };
        let interest = EpollEvent::new(EpollFlags::EPOLLIN | EpollFlags::EPOLLRDHUP, end.0);
        self.epoll.add(engine_stream, interest).map_err(Error::system("calling epoll"))
    }

    /// Writes as much pending data as fits in the program's receive buffer.
    pub(crate) fn flush(&mut self, end: End) -> Result<(), io::ErrorKind> {
        let Some(connection) = self.connections.get_mut(&end) else { return Ok(()) };
        let Some(engine_stream) = &mut connection.engine_stream else { return Err(io::ErrorKind::BrokenPipe) };
        let mut delivered_bytes = 0;
        while !connection.pending_bytes.is_empty() {
            match engine_stream.write(connection.pending_bytes.as_slices().0) {
                Ok(written_bytes) => {
                    connection.pending_bytes.drain(..written_bytes);
                    delivered_bytes += written_bytes;
                }
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => break,
                Err(error) => return Err(error.kind()),
            }
        }
        let (peer, is_backlogged) = (connection.peer, !connection.pending_bytes.is_empty());
        if let Some(peer) = peer {
            self.acknowledge_bytes(peer, delivered_bytes);
        }
        if is_backlogged {
            self.backlogged_ends.insert(end);
            return Ok(());
        }
        self.backlogged_ends.remove(&end);
        let Some(connection) = self.connections.get_mut(&end) else { return Ok(()) };
        let Some(engine_stream) = &mut connection.engine_stream else { return Ok(()) };
        if connection.peer_finished {
            // This fails only if the program has closed its socket, in which case it needs no EOF.
            let _ = engine_stream.shutdown(Shutdown::Write);
            if connection.program_finished {
                connection.engine_stream = None;
            }
        }
        Ok(())
    }

    /// Drops all connections of a node that has lost power, without notifying the peers.
    pub(crate) fn power_off_node(&mut self, node: NodeId) {
        let lost_ends: Vec<End> =
            self.connections.iter().filter(|(_, connection)| connection.node == node).map(|(&end, _)| end).collect();
        for end in lost_ends {
            self.remove_connection(end);
        }
        self.by_inode.retain(|_, socket| socket.node != node);
        self.loopback.active_nodes.remove(&node);
        self.powered_off_nodes.insert(node);
    }

    /// Removes closed sockets once the table has grown past a threshold. The engine is not notified when a program
    /// closes a socket that has no engine end.
    pub(crate) fn remove_closed_if_over_threshold(&mut self) {
        if self.by_inode.len() >= self.sweep_threshold {
            self.remove_closed_sockets();
            self.sweep_threshold = 1000 + 2 * self.by_inode.len();
        }
    }

    /// Removes all closed sockets, regardless of the threshold.
    pub(crate) fn remove_closed_sockets(&mut self) {
        // Each line contains the inode of an open socket. See proc(5). If the file is unreadable, keep every socket.
        let Ok(text) = fs::read_to_string("/proc/net/unix") else { return };
        let open_inodes: BTreeSet<u64> =
            text.lines().filter_map(|line| line.split_whitespace().nth(6)?.parse().ok()).collect();
        self.by_inode.retain(|inode, _| open_inodes.contains(inode));
        self.connections
            .retain(|_, connection| connection.engine_stream.is_some() || open_inodes.contains(&connection.inode));
        self.backlogged_ends.retain(|end| self.connections.contains_key(end));
        self.receive_timeouts.retain(|inode, _| open_inodes.contains(inode));
        self.send_timeouts.retain(|inode, _| open_inodes.contains(inode));
    }

    pub(crate) fn remove_connection(&mut self, end: End) {
        self.backlogged_ends.remove(&end);
        if let Some(connection) = self.connections.remove(&end) {
            self.by_inode.remove(&connection.inode);
            self.receive_timeouts.remove(&connection.inode);
        }
    }
}

impl Engine {
    /// Delivers bytes to a program. Emits [`Event::Reset`] if the program has closed its socket.
    pub fn deliver(&mut self, end: End, bytes: &[u8]) {
        if !self.try_deliver(end, bytes) {
            self.events.push(Event::Reset { end });
        }
    }

    /// Returns whether the program's socket accepted the most recent delivery.
    pub fn is_open(&self, end: End) -> bool {
        self.sockets.connections.contains_key(&end)
    }

    /// Delivers bytes to a program. Returns `false` if its socket is closed.
    pub(crate) fn try_deliver(&mut self, end: End, bytes: &[u8]) -> bool {
        let Some(connection) = self.sockets.connections.get_mut(&end) else { return false };
        connection.pending_bytes.extend(bytes);
        self.nodes[connection.node.0].needs_readiness_check = true;
        let is_open = self.sockets.flush(end).is_ok();
        if !is_open {
            self.sockets.remove_connection(end);
        }
        is_open
    }

    /// Signals EOF to a program, because its peer has finished sending.
    pub fn finish(&mut self, end: End) {
        let Some(connection) = self.sockets.connections.get_mut(&end) else { return };
        connection.peer_finished = true;
        self.nodes[connection.node.0].needs_readiness_check = true;
        // This fails only if the program has closed its socket, in which case it needs no EOF.
        let _ = self.sockets.flush(end);
    }
}
