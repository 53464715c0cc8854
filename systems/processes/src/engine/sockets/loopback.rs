//! Connections within a single node. They bypass the simulated network and are not affected by faults.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use syscalls::Sysno as S;

use super::loopback_tap::LoopbackTap;
use crate::engine::connections::ConnectionState;
use crate::engine::direct_calls::{OTHER_TRANSFER_CALLS, POLL_CALLS, READ_CALLS};
use crate::engine::{Call, DescriptorKind, Engine};
use crate::{End, Error, Event, NodeId, Refusal};

/// The delivery delay of a segment, unless a program polls for the segment. Without a delay, two programs that exchange
/// messages forever would keep simulated time from advancing.
const LATENCY: Duration = Duration::from_micros(20);

/// The number of times that Linux retries a connection while the listener's backlog is full. The delay doubles with
/// each retry.
const MAX_CONNECT_RETRIES: u32 = 7;

/// A unit of data or control that one end of a connection sends to the other.
#[derive(Debug)]
pub(crate) enum Segment {
    Bytes(Vec<u8>),
    /// The sender has closed its side of the connection (FIN).
    Fin,
    Reset,
}

/// The loopback traffic that is in flight on all nodes.
#[derive(Debug, Default)]
pub(crate) struct Loopback {
    in_flight: BTreeMap<(Duration, u64), Packet>,
    last_sequence_number: u64,
    /// The nodes whose programs have opened a loopback connection.
    pub(crate) active_nodes: BTreeSet<NodeId>,
    /// The nodes whose programs may have sent loopback data since the last collection.
    pub(crate) dirty_nodes: BTreeSet<NodeId>,
    pub(super) tap: LoopbackTap,
}

#[derive(Debug)]
enum Packet {
    /// A connection request, with the number of earlier attempts that found the backlog full.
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

    /// Starts a connection from a program to its own node.
    pub(crate) fn start_connect(&mut self, now: Duration, node: NodeId, end: End) {
        self.active_nodes.insert(node);
        self.schedule(now + LATENCY, Packet::Connect(end, 0));
    }

    /// Returns the arrival time of the next packet.
    pub(crate) fn next_arrival(&self) -> Option<Duration> {
        self.in_flight.first_key_value().map(|(&(time, _), _)| time)
    }

    /// Returns whether data may be in flight between programs on this node.
    pub(crate) fn may_have_data_in_flight(&self, node: NodeId) -> bool {
        self.active_nodes.contains(&node) && (self.dirty_nodes.contains(&node) || !self.in_flight.is_empty())
    }
}

impl Engine {
    /// Returns whether a socket belongs to a connection between programs on the same node.
    pub(crate) fn is_loopback_connection(&self, inode: u64) -> bool {
        self.sockets.connection(inode).is_some_and(|connection| connection.is_loopback)
    }

    /// Marks the caller's node if this system call may send loopback data to another program on the node.
    pub(crate) fn track_loopback_activity(&mut self, call: &Call) {
        if !self.sockets.loopback.active_nodes.contains(&call.node) {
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
        self.cached_descriptor(call).is_none_or(|descriptor| {
            descriptor.kind == DescriptorKind::Socket
                && (call.number == S::close || self.is_loopback_connection(descriptor.inode))
        })
    }

    /// Forwards a segment that a program sent. The segment goes to the peer if the peer is on the same node, and
    /// otherwise becomes an event for the caller.
    pub(crate) fn forward_segment(&mut self, end: End, local_peer: Option<End>, segment: Segment) {
        if let Some(to) = local_peer {
            self.report_loopback_segment(end, &segment);
            return self
                .sockets
                .loopback
                .schedule(self.time.now() + LATENCY, Packet::Segment { from: end, to, segment });
        }
        self.events.push(match segment {
            Segment::Bytes(bytes) => Event::Sent { end, bytes },
            Segment::Fin => Event::Finished { end },
            Segment::Reset => Event::Reset { end },
        });
    }

    /// Delivers loopback data immediately before a nonblocking call, because on Linux data that was already sent would
    /// be visible. Returns whether any data may have been in flight.
    pub(crate) fn flush_loopback(&mut self, call: &Call) -> Result<bool, Error> {
        if !self.sockets.loopback.may_have_data_in_flight(call.node) {
            return Ok(false);
        }
        self.sockets.current_call = Some(*call);
        self.collect_sent_data()?;
        while self.deliver_loopback_until(self.time.now() + LATENCY)? {
            self.collect_sent_data()?;
        }
        self.sockets.current_call = None;
        Ok(true)
    }

    /// Delivers the loopback packets that are due by `deadline`. Returns whether there were any.
    pub(crate) fn deliver_loopback_until(&mut self, deadline: Duration) -> Result<bool, Error> {
        let mut delivered_any = false;
        while self.sockets.loopback.next_arrival().is_some_and(|arrival_time| arrival_time <= deadline) {
            delivered_any = true;
            match self.sockets.loopback.in_flight.pop_first().expect("the queue is not empty").1 {
                Packet::Connect(end, retries) => self.connect_loopback(end, retries)?,
                Packet::Segment { from, to, segment: Segment::Bytes(bytes) } => {
                    if !self.try_deliver(to, &bytes) {
                        self.report_loopback_segment(to, &Segment::Reset);
                        self.reset(from)?;
                    }
                }
                Packet::Segment { to, segment: Segment::Fin, .. } => self.finish(to),
                Packet::Segment { to, segment: Segment::Reset, .. } => self.reset(to)?,
            }
        }
        Ok(delivered_any)
    }

    fn connect_loopback(&mut self, end: End, retries: u32) -> Result<(), Error> {
        let Some(connection) = self.sockets.connections.get(&end) else { return Ok(()) };
        if !matches!(connection.state, ConnectionState::Connecting(_)) {
            return Ok(());
        }
        match self.dial_at(connection.node, connection.remote_address, connection.local_address) {
            Ok(peer) => {
                for (endpoint, peer_end) in [(end, peer), (peer, end)] {
                    let endpoint = self.sockets.connections.entry(endpoint);
                    endpoint.and_modify(|endpoint| (endpoint.peer, endpoint.is_loopback) = (Some(peer_end), true));
                }
                self.report_loopback_handshake(end, Some(peer));
                self.connected(end)
            }
            Err(Refusal::TimedOut) if retries < MAX_CONNECT_RETRIES => {
                let retry_time = self.time.now() + Duration::from_secs(1 << retries);
                self.sockets.loopback.schedule(retry_time, Packet::Connect(end, retries + 1));
                Ok(())
            }
            Err(refusal) => {
                self.report_loopback_handshake(end, None);
                self.refuse(end, refusal);
                Ok(())
            }
        }
    }
}
