//! The tasks that receive segments and fire timers for a host, and the effects of faults on its sockets.

use std::fmt;
use std::future::{Future, pending};
use std::io::ErrorKind;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use futures::future::LocalBoxFuture;
use tokio::sync::Notify;
use tokio::task::{spawn_local, yield_now};
use tokio::time::timeout;
use turmoil::net::UdpSocket;

use super::connection::Connection;
use super::segment::{MAX_SEGMENT_BYTES, ends_piece};
use super::table::{ConnectionId, Table};
use super::wire::Wire;
use crate::net::conditions::LinkConditions;
use crate::node::PEER_PORT;
use crate::node::lifecycle::operated::OPERATOR_PORT;
use crate::sync::Mutex;

/// The kernel of a simulated host, which outlives the host's process. Clones refer to the same kernel.
#[derive(Clone)]
pub struct Kernel(Arc<Shared>);

struct Shared {
    host: String,
    links: LinkConditions,
    state: Mutex<State>,
    /// Wakes the timer task before its time.
    alarm: Notify,
}

#[derive(Default)]
pub(super) struct State {
    pub(super) table: Table,
    /// The wire, from the host's first step on.
    wire: Option<Wire>,
    /// The time until which the timer task sleeps, or `None` if it waits only for the alarm.
    wake_at: Option<Duration>,
    is_process_down: bool,
    has_lost_power: bool,
}

impl State {
    fn next_timer(&self) -> Option<Duration> {
        let loopback_time = self.wire.as_ref().and_then(Wire::next_loopback_time);
        self.table.next_timer().into_iter().chain(loopback_time).min()
    }
}

impl fmt::Debug for Kernel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Kernel").field(&self.0.host).finish()
    }
}

/// Returns the software of a turmoil host: its kernel, and the process from `start` unless that process is down.
///
/// A host without a kernel runs only the process.
pub fn boot<F: Future + 'static>(
    kernel: Option<Kernel>,
    start: impl FnOnce() -> F,
) -> LocalBoxFuture<'static, F::Output> {
    let is_process_down = kernel.as_ref().is_some_and(|kernel| kernel.lock().is_process_down);
    let process = (!is_process_down).then(start);

    Box::pin(async move {
        if let Some(kernel) = kernel {
            kernel.start_tasks();
        }
        match process {
            Some(process) => process.await,
            None => pending().await,
        }
    })
}

impl Kernel {
    pub(in crate::net) fn new(host: &str, links: LinkConditions) -> Kernel {
        Kernel(Arc::new(Shared { host: host.to_owned(), links, state: Mutex::default(), alarm: Notify::new() }))
    }

    /// Locks the state for a call that sends nothing.
    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.0.state.lock()
    }

    /// Changes the table, and leaves the sending to the timer task. This also works between two steps, where turmoil cannot
    /// send.
    pub(super) fn change<T>(&self, change: impl FnOnce(&mut Table) -> T) -> T {
        self.0.alarm.notify_one();
        change(&mut self.lock().table)
    }

    /// Calls `send` with the current time. Only a task of this host may call this method.
    pub(super) fn with_wire<T>(&self, send: impl FnOnce(&mut Table, Duration, &mut Wire) -> T) -> T {
        let state = &mut *self.lock();
        let wire = state.wire.as_mut().expect("the host has booted");
        let result = send(&mut state.table, wire.now(), wire);

        // Most timers are canceled, so the task is not woken when a timer moves back.
        if state.next_timer().is_some_and(|time| state.wake_at.is_none_or(|wake_at| time < wake_at)) {
            self.0.alarm.notify_one();
        }
        result
    }

    /// Closes the sockets of the process. [`boot`] starts no process until [`Kernel::allow_process`] is called.
    pub fn kill_process(&self) {
        self.lock().is_process_down = true;
        self.change(Table::close_all);
    }

    /// Lets the next [`boot`] start the process.
    pub fn allow_process(&self) {
        self.lock().is_process_down = false;
    }

    /// Forgets all sockets without telling the peers. Segments are lost until the next [`boot`].
    pub fn lose_power(&self) {
        let mut state = self.lock();
        state.has_lost_power = true;
        state.table.clear();
    }

    /// Sends all lost segments again now, however far their connections have backed off.
    pub fn retransmit_now(&self) {
        self.change(|table| table.change_all(Connection::retransmit_now));
    }

    /// Returns whether the process listens on a port that clients can use.
    pub fn serves_clients(&self) -> bool {
        self.lock().table.listening_ports().any(|port| ![PEER_PORT, OPERATOR_PORT].contains(&port))
    }

    /// Returns the healthy connections that this host has opened to another host, `server`.
    pub fn connections_to(&self, server: &Kernel) -> Vec<OpenConnection> {
        let caller_state = self.lock();
        let server_state = &mut *server.lock();
        let (Some(wire), Some(server_wire)) = (&caller_state.wire, &server_state.wire) else { return Vec::new() };
        let outgoing =
            caller_state.table.connections().filter(|(id, _)| id.is_initiator && id.peer == server_wire.address);

        let mut connections = Vec::new();
        for (id, connection) in outgoing.filter(|(_, connection)| connection.is_healthy()) {
            let server_id = ConnectionId { is_initiator: false, peer: wire.address, ..id };
            if let Some(server_end) = server_state.table.get(server_id).filter(|end| end.is_healthy()) {
                connections.push(OpenConnection {
                    ends: [(self.clone(), id), (server.clone(), server_id)],
                    last_used_at: connection.last_received_at.max(server_end.last_received_at),
                });
            }
        }
        connections
    }

    /// Starts the tasks of the kernel, outside of the process's pause gate.
    fn start_tasks(&self) {
        let state = &mut *self.lock();
        let wire = state.wire.get_or_insert_with(|| Wire::open(&self.0.host, self.0.links.clone()));
        wire.restart_clock();
        if std::mem::take(&mut state.has_lost_power) {
            wire.discard_datagrams();
        }

        spawn_local(self.clone().fire_timers());
        spawn_local(self.clone().receive_segments(wire.socket.clone()));
    }

    async fn receive_segments(self, socket: Arc<UdpSocket>) {
        let mut buffer = vec![0; MAX_SEGMENT_BYTES];
        while let Ok((size_bytes, source)) = socket.recv_from(&mut buffer).await {
            let datagram = &buffer[..size_bytes];
            self.with_wire(|table, now, wire| table.receive(now, source.ip(), datagram, wire));

            if ends_piece(datagram) {
                yield_now().await;
            }
        }
    }

    async fn fire_timers(self) {
        loop {
            let alarm = self.0.alarm.notified();
            match self.do_due_work() {
                Some(Duration::ZERO) => yield_now().await,
                Some(delay) => drop(timeout(delay, alarm).await),
                None => alarm.await,
            }
        }
    }

    /// Sends everything that is due, and delivers up to one piece. Returns the time until more is due.
    fn do_due_work(&self) -> Option<Duration> {
        let state = &mut *self.lock();
        let wire = state.wire.as_mut().expect("the host has booted");
        let now = wire.now();

        while let Some((address, datagram)) = wire.receive_loopback(now) {
            state.table.receive(now, address, &datagram, wire);
            if ends_piece(&datagram) {
                break;
            }
        }
        state.table.transmit_due(now, wire);

        state.wake_at = state.next_timer();
        state.wake_at.map(|time| time.saturating_sub(now))
    }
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
            kernel.change(|table| table.change(*id).map(&change));
        }
    }
}
