//! Connections within a node: no link carries them, and no fault hits them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::Call;
use crate::engine::connections::State;
use crate::engine::descriptors::Kind;
use crate::engine::direct::{OTHER_TRANSFER_CALLS, POLL_CALLS, READ_CALLS};
use crate::error::Error;
use crate::event::{End, Event, Refusal};
use crate::program::NodeId;

/// How long a segment takes where nobody looks for it: programs that answer one another for ever would else stop the time.
const LATENCY: Duration = Duration::from_micros(20);

/// Linux asks so often whether a listener has room, each time after twice the time.
const MAX_CONNECT_RETRIES: u32 = 7;

/// What an end of a connection sends to the other one.
#[derive(Debug)]
pub(crate) enum Segment {
    Bytes(Vec<u8>),
    /// No more will come.
    Finish,
    Reset,
}

/// What is on its way within nodes.
#[derive(Debug, Default)]
pub(crate) struct Loopback {
    in_flight: BTreeMap<(Duration, u64), Packet>,
    last_sequence_number: u64,
    /// Those whose programs have ever used it.
    nodes: BTreeSet<NodeId>,
    /// Those whose programs may have sent something on it since it was last collected.
    dirty_nodes: BTreeSet<NodeId>,
}

#[derive(Debug)]
enum Packet {
    /// This end wants to be connected, and was refused for want of room so many times.
    Connect(End, u32),
    Segment {
        from: End,
        to: End,
        segment: Segment,
    },
}

impl Loopback {
    fn schedule(&mut self, arrival_time: Duration, packet: Packet) {
        self.last_sequence_number += 1;
        self.in_flight.insert((arrival_time, self.last_sequence_number), packet);
    }

    /// A program opens a connection to its own node.
    pub(crate) fn open(&mut self, now: Duration, node: NodeId, end: End) {
        self.nodes.insert(node);
        self.schedule(now + LATENCY, Packet::Connect(end, 0));
    }

    /// When the next segment arrives.
    pub(crate) fn next_arrival(&self) -> Option<Duration> {
        self.in_flight.first_key_value().map(|(&(time, _), _)| time)
    }

    /// Whether something may be on its way between programs of this node.
    pub(crate) fn is_busy(&self, node: NodeId) -> bool {
        self.nodes.contains(&node) && (self.dirty_nodes.contains(&node) || !self.in_flight.is_empty())
    }

    /// All that programs have sent is on its way.
    pub(crate) fn mark_collected(&mut self) {
        self.dirty_nodes.clear();
    }

    /// A node has no connections any more.
    pub(crate) fn remove_node(&mut self, node: NodeId) {
        self.nodes.remove(&node);
    }
}

impl Engine {
    /// Whether this is an end of a connection between programs of one node.
    pub(crate) fn is_loopback_connection(&self, inode: u64) -> bool {
        self.sockets.connection(inode).is_some_and(|connection| connection.is_loopback)
    }

    /// A program calls the system: others on its node may find more than before.
    pub(crate) fn track_loopback_activity(&mut self, call: &Call) {
        if !self.sockets.loopback.nodes.contains(&call.node) {
            return;
        }
        let may_send = match call.number {
            S::futex | S::nanosleep | S::clock_nanosleep | S::sched_yield => false,
            number if POLL_CALLS.contains(&number) => false,
            S::close => self.fd_may_affect_loopback(call),
            number if READ_CALLS.contains(&number) || OTHER_TRANSFER_CALLS.contains(&number) => {
                self.fd_may_affect_loopback(call)
            }
            _ => true,
        };
        if may_send {
            self.sockets.loopback.dirty_nodes.insert(call.node);
        }
    }

    fn fd_may_affect_loopback(&self, call: &Call) -> bool {
        let descriptor = self.tasks.processes[&call.process].descriptors.get(&call.int_arg(0));
        descriptor.is_none_or(|descriptor| {
            descriptor.kind == Kind::Socket
                && (call.number == S::close || self.is_loopback_connection(descriptor.inode))
        })
    }

    /// A program did something on its end: its peer on the same node learns it, or the caller.
    pub(crate) fn forward_segment(&mut self, end: End, local_peer: Option<End>, segment: Segment) {
        if let Some(to) = local_peer {
            return self
                .sockets
                .loopback
                .schedule(self.time.now() + LATENCY, Packet::Segment { from: end, to, segment });
        }
        self.events.push(match segment {
            Segment::Bytes(bytes) => Event::Sent { end, bytes },
            Segment::Finish => Event::Finished { end },
            Segment::Reset => Event::Reset { end },
        });
    }

    /// A program looks without waiting: what others on its node have sent before is there, as the kernel has it. Says whether there may be
    /// anything.
    pub(crate) fn flush_loopback(&mut self, call: &Call) -> Result<bool, Error> {
        if !self.sockets.loopback.is_busy(call.node) {
            return Ok(false);
        }
        self.sockets.caller = Some(*call);
        self.collect_sent()?;
        while self.deliver_loopback_until(self.time.now() + LATENCY)? {
            self.collect_sent()?;
        }
        self.sockets.caller = None;
        Ok(true)
    }

    /// Brings what arrives within nodes until a time. Says whether there was anything.
    pub(crate) fn deliver_loopback_until(&mut self, until: Duration) -> Result<bool, Error> {
        let mut delivered_any = false;
        while self.sockets.loopback.next_arrival().is_some_and(|next| next <= until) {
            delivered_any = true;
            match self.sockets.loopback.in_flight.pop_first().expect("the queue is not empty").1 {
                Packet::Connect(end, retries) => self.connect_loopback(end, retries)?,
                Packet::Segment { from, to, segment: Segment::Bytes(bytes) } => {
                    if !self.try_deliver(to, &bytes) {
                        self.reset(from)?;
                    }
                }
                Packet::Segment { to, segment: Segment::Finish, .. } => self.finish(to),
                Packet::Segment { to, segment: Segment::Reset, .. } => self.reset(to)?,
            }
        }
        Ok(delivered_any)
    }

    fn connect_loopback(&mut self, end: End, retries: u32) -> Result<(), Error> {
        let Some(connection) = self.sockets.ends.get(&end) else { return Ok(()) };
        if !matches!(connection.state, State::Connecting(_)) {
            return Ok(());
        }
        match self.dial_at(connection.node, connection.remote, connection.local) {
            Ok(peer) => {
                for (endpoint, peer_end) in [(end, peer), (peer, end)] {
                    let endpoint = self.sockets.ends.entry(endpoint);
                    endpoint.and_modify(|endpoint| (endpoint.peer, endpoint.is_loopback) = (Some(peer_end), true));
                }
                self.connected(end)
            }
            Err(Refusal::TimedOut) if retries < MAX_CONNECT_RETRIES => {
                let retry_time = self.time.now() + Duration::from_secs(1 << retries);
                self.sockets.loopback.schedule(retry_time, Packet::Connect(end, retries + 1));
                Ok(())
            }
            Err(refusal) => {
                self.refuse(end, refusal);
                Ok(())
            }
        }
    }
}
