//! The task that moves the segments of a host over turmoil's network, and the effects of faults on its sockets.
//!
//! Sockets only change the table and wake this task. They can therefore be closed between two steps, where turmoil
//! cannot send.

use std::collections::VecDeque;
use std::future::{Future, pending};
use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr};
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};
use std::time::Duration;

use futures::FutureExt;
use futures::future::LocalBoxFuture;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep};
use turmoil::net::{TcpListener, UdpSocket};

use super::connection::Connection;
use super::segment::{Header, Kind, MAX_SEGMENT_BYTES};
use super::table::{ConnectionId, Table};
use crate::net::message_log::now;
use crate::node::PEER_PORT;

/// The UDP port that carries the segments. It is unassigned, and equals the protocol number of TCP.
const WIRE_PORT: u16 = 6;

/// The latency from a host to itself. Without one, a loop that retries a refused connection would stop the clock.
const LOOPBACK_LATENCY: Duration = Duration::from_millis(1);

/// The kernel of a simulated host, which outlives the host's process. Clones refer to the same kernel.
#[derive(Clone, Debug)]
pub struct Kernel(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    host: Arc<str>,
    table: Mutex<Table>,
    table_changed: Notify,
    /// The socket that carries the segments. It stays bound during a crash, so that no segment is missed.
    wire: OnceLock<Wire>,
    is_process_down: AtomicBool,
    has_lost_power: AtomicBool,
}

struct Wire {
    socket: UdpSocket,
    address: IpAddr,
}

impl std::fmt::Debug for Wire {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.address.fmt(f)
    }
}

/// Returns the software of a turmoil host: its kernel, and the process from `start` unless that process is down.
///
/// A host without a kernel runs only the process.
pub fn boot<F: Future + 'static>(kernel: Option<Kernel>, start: impl FnOnce() -> F) -> LocalBoxFuture<'static, F::Output> {
    let is_process_down = kernel.as_ref().is_some_and(|kernel| kernel.0.is_process_down.load(Ordering::Relaxed));
    let process = (!is_process_down).then(start);

    Box::pin(async move {
        // The task is outside of the process's pause gate.
        if let Some(kernel) = kernel {
            tokio::task::spawn_local(kernel.run());
        }
        match process {
            Some(process) => process.await,
            None => pending().await,
        }
    })
}

impl Kernel {
    pub(in crate::net) fn new(host: &str) -> Kernel {
        Kernel(Arc::new(Shared {
            host: host.into(),
            table: Mutex::default(),
            table_changed: Notify::new(),
            wire: OnceLock::new(),
            is_process_down: AtomicBool::new(false),
            has_lost_power: AtomicBool::new(false),
        }))
    }

    /// Locks the table for a call that sends nothing.
    pub(super) fn table(&self) -> MutexGuard<'_, Table> {
        self.0.table.lock().expect("the mutex is not poisoned")
    }

    /// Locks the table, and makes the kernel's task send whatever is due afterward.
    pub(super) fn change_table(&self) -> MutexGuard<'_, Table> {
        self.0.table_changed.notify_one();
        self.table()
    }

    /// Closes the sockets of the process. [`boot`] starts no process until [`Kernel::allow_process`] is called.
    pub fn kill_process(&self) {
        self.0.is_process_down.store(true, Ordering::Relaxed);
        self.change_table().close_all();
    }

    /// Lets the next [`boot`] start the process.
    pub fn allow_process(&self) {
        self.0.is_process_down.store(false, Ordering::Relaxed);
    }

    /// Forgets all sockets without telling the peers. Segments are lost until the next [`boot`].
    pub fn lose_power(&self) {
        self.0.has_lost_power.store(true, Ordering::Relaxed);
        self.table().clear();
    }

    /// Sends all lost segments again now, however far their connections have backed off.
    pub fn retransmit_now(&self) {
        self.change_table().change_all(Connection::retransmit_now);
    }

    /// Returns whether the process listens on a port that clients can use.
    pub fn serves_clients(&self) -> bool {
        self.table().listening_ports().any(|port| port != PEER_PORT)
    }

    /// Returns the healthy connections that this host has opened to `server`.
    pub fn connections_to(&self, server: &Kernel) -> Vec<OpenConnection> {
        let (Some(wire), Some(server_wire)) = (self.0.wire.get(), server.0.wire.get()) else { return Vec::new() };
        let table = self.table();
        let outgoing = table.connections().filter(|(id, _)| id.is_initiator && id.peer == server_wire.address);

        let mut connections = Vec::new();
        for (id, connection) in outgoing.filter(|(_, connection)| connection.is_healthy()) {
            let server_id = ConnectionId { is_initiator: false, peer: wire.address, ..id };
            if let Some(server_end) = server.table().get(server_id).filter(|end| end.is_healthy()) {
                connections.push(OpenConnection {
                    ends: [(self.clone(), id), (server.clone(), server_id)],
                    last_used_at: connection.last_received_at.max(server_end.last_received_at),
                });
            }
        }
        connections
    }

    async fn run(self) {
        let wire = self.open_wire().await;
        let mut task = KernelTask { kernel: &self, wire, loopback: VecDeque::new(), outgoing: Vec::new() };
        let mut buffer = vec![0; MAX_SEGMENT_BYTES];

        // turmoil has kept the datagrams that were sent to the machine while it was off.
        if self.0.has_lost_power.swap(false, Ordering::Relaxed) {
            while wire.socket.try_recv(&mut buffer).is_ok() {}
        }

        let mut timer = pin!(sleep(Duration::ZERO));
        let mut timer_due_at = None;
        loop {
            // The timer is never postponed. Most deadlines are canceled, and one needless wakeup is cheaper than many resets.
            if let Some(due_at) = task.transmit()
                && timer_due_at.is_none_or(|time| due_at < time)
            {
                timer.as_mut().reset(Instant::now() + due_at.saturating_sub(now()));
                timer_due_at = Some(due_at);
            }

            tokio::select! {
                biased;
                Ok((size_bytes, source)) = wire.socket.recv_from(&mut buffer) => {
                    task.receive(now(), source.ip(), &buffer[..size_bytes]);
                }
                () = self.0.table_changed.notified() => {}
                () = &mut timer, if timer_due_at.is_some() => timer_due_at = None,
            }
        }
    }

    async fn open_wire(&self) -> &Wire {
        if let Some(wire) = self.0.wire.get() {
            return wire;
        }
        let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, WIRE_PORT)).await;
        let socket = socket.unwrap_or_else(|_| panic!("UDP port {WIRE_PORT} is reserved for the simulated TCP"));
        self.0.wire.get_or_init(|| Wire { socket, address: turmoil::lookup(&*self.0.host) })
    }
}

/// The state of the kernel's task, which a crash discards.
struct KernelTask<'k> {
    kernel: &'k Kernel,
    wire: &'k Wire,
    /// The datagrams from this host to itself, with their arrival times and addresses.
    loopback: VecDeque<(Duration, IpAddr, Vec<u8>)>,
    /// A reusable list of the datagrams to send.
    outgoing: Vec<(ConnectionId, Vec<u8>)>,
}

impl KernelTask<'_> {
    /// Delivers and sends everything that is due. Returns the time at which more will be due.
    fn transmit(&mut self) -> Option<Duration> {
        let now = now();
        while self.loopback.front().is_some_and(|(arrival_time, ..)| *arrival_time <= now) {
            let (_, address, datagram) = self.loopback.pop_front().expect("the queue has a first entry");
            self.receive(now, address, &datagram);
        }

        let mut outgoing = std::mem::take(&mut self.outgoing);
        self.kernel.table().transmit(now, &mut outgoing);
        for (id, datagram) in outgoing.drain(..) {
            if !self.try_send(now, id.peer, datagram)
                && let Some(connection) = self.kernel.change_table().change(id)
            {
                connection.fail(ErrorKind::HostUnreachable);
            }
        }
        self.outgoing = outgoing;

        let next_arrival = self.loopback.front().map(|(arrival_time, ..)| *arrival_time);
        self.kernel.table().next_timer().into_iter().chain(next_arrival).min()
    }

    /// Returns `false` if no host has the address.
    fn try_send(&mut self, now: Duration, address: IpAddr, datagram: Vec<u8>) -> bool {
        if address == self.wire.address || address.is_loopback() || address.is_unspecified() {
            self.loopback.push_back((now + LOOPBACK_LATENCY, address, datagram));
            return true;
        }
        self.wire.socket.try_send_to(&datagram, (address, WIRE_PORT)).is_ok()
    }

    /// Passes a segment to its socket, or else responds with a reset.
    fn receive(&mut self, now: Duration, source: IpAddr, datagram: &[u8]) {
        let Some((header, payload)) = Header::decode(datagram) else { return };
        if self.kernel.table().receive(now, source, &header, payload) {
            return;
        }

        let kind = match header.kind {
            Kind::Reset | Kind::ForeignListener => return,
            Kind::Syn if has_foreign_listener(header.destination_port) => Kind::ForeignListener,
            Kind::Syn | Kind::SynAck | Kind::Data | Kind::Fin => Kind::Reset,
        };
        self.try_send(now, source, header.response(kind).encode(&[]));
    }
}

/// Returns whether one of turmoil's own sockets listens on `port` of the current host.
fn has_foreign_listener(port: u16) -> bool {
    matches!(TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)).now_or_never(), Some(Err(_)))
}

/// A connection between two hosts, as the target of a fault.
#[derive(Debug)]
#[non_exhaustive]
pub struct OpenConnection {
    ends: [(Kernel, ConnectionId); 2],
    /// The last time at which either end received a segment.
    pub last_used_at: Duration,
}

impl OpenConnection {
    /// Resets both ends.
    pub fn reset(&self) {
        self.change_ends(|end| end.fail(ErrorKind::ConnectionReset));
    }

    /// Drops every further segment in both directions, as a NAT gateway does when it has forgotten a connection.
    pub fn silence(&self) {
        self.change_ends(|end| end.is_silenced = true);
    }

    fn change_ends(&self, change: impl Fn(&mut Connection)) {
        for (kernel, id) in &self.ends {
            kernel.change_table().change(*id).map(&change);
        }
    }
}
