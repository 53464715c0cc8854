//! Transports traffic between programs over lossy links. Connections retransmit lost segments, as described in
//! [`super::retransmission`]. Lost datagrams are not retransmitted.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

use self::ScheduledStep::{Arrival, ConnectTimeout, Datagram, DatagramRefused, Retransmit};
use netsplit_runtime::platform::tcp_timers::CONNECT_TIMEOUT;

use super::flow::{Flow, InFlightSegment, Segment, Side};
use super::retransmission::IDLE_CHECK_INTERVAL;
use super::tap::report;
use super::{Hosts, Links, NetworkEvent, Packet, PacketKind, Tap, TappedContent, Way};
use crate::{Error, Event, NodeId, Refusal};

/// Tracks and delivers all traffic that is in flight between the hosts of a cluster.
#[derive(Debug, Default)]
pub struct Carrier {
    pub(super) nodes_by_address: BTreeMap<Ipv4Addr, NodeId>,
    loopback_clients: BTreeSet<Ipv4Addr>,
    pub(super) flows: BTreeMap<Side, Flow>,
    /// The scheduled steps, ordered by time and then by sequence number.
    schedule: BTreeMap<(Duration, u64), ScheduledStep>,
    last_sequence: u64,
    /// The time of the next keepalive check of idle connections.
    pub(super) next_idle_check: Option<Duration>,
    pub(super) client_events: Vec<NetworkEvent>,
    pub(super) tap: Option<Tap>,
}

/// A network action that is scheduled for a specific time.
#[derive(Debug)]
pub(super) enum ScheduledStep {
    /// A segment from this side arrives at its peer.
    Arrival(Side),
    /// This side retransmits its lost segments.
    Retransmit(Side),
    /// This side's connection attempt times out.
    ConnectTimeout(Side),
    /// A datagram arrives at its destination.
    Datagram { from: SocketAddrV4, to: SocketAddrV4, bytes: Vec<u8> },
    /// The sender of a datagram learns that no socket accepted it.
    DatagramRefused { from: SocketAddrV4, to: SocketAddrV4 },
}

/// The polling interval for a link that is holding packets.
const HELD_POLL_INTERVAL: Duration = Duration::from_millis(1);

/// The TCP payload that fits into one Ethernet frame.
const MAX_SEGMENT_BYTES: usize = 1448;

impl Carrier {
    /// Adds a machine with its address.
    pub fn add_host(&mut self, address: Ipv4Addr, node: NodeId) {
        self.nodes_by_address.insert(address, node);
    }

    /// Lets connections from this address also reach programs that listen only on loopback, as if the client ran on the
    /// same machine.
    pub fn allow_loopback_access(&mut self, client: Ipv4Addr) {
        self.loopback_clients.insert(client);
    }

    /// Returns the time of the next scheduled network action.
    pub fn next(&self) -> Option<Duration> {
        self.schedule.first_key_value().map(|(&(time, _), _)| time).into_iter().chain(self.next_idle_check).min()
    }

    /// Discards the flows of machines that have lost power, so that those machines do not retransmit. Call this method
    /// before the programs resume.
    pub fn drop_powered_off_flows(&mut self, hosts: &impl Hosts) {
        let powered_off: Vec<Ipv4Addr> = self
            .nodes_by_address
            .iter()
            .filter(|&(_, &node)| hosts.is_off(node))
            .map(|(&address, _)| address)
            .collect();
        if !powered_off.is_empty() {
            self.flows.retain(|_, flow| !powered_off.contains(flow.local_address.ip()));
        }
    }

    /// Handles a program's network event. Returns the event unchanged if it does not involve sending traffic.
    pub fn route_event(&mut self, now: Duration, event: Event, links: &mut impl Links) -> Option<Event> {
        match event {
            Event::Dials { end, from, to, .. } => self.open_connection(now, Side::Program(end), from, to, links),
            Event::Sent { end, bytes } => self.send_bytes(now, Side::Program(end), bytes, links),
            Event::Finished { end } => self.send(now, Side::Program(end), Segment::Fin, links),
            Event::Reset { end } => self.send(now, Side::Program(end), Segment::Reset, links),
            Event::Datagram { from, to, bytes, .. } => {
                let packet = Packet { from, to, kind: PacketKind::Datagram, bytes: &bytes, is_repeated: false };
                let latencies = links.send(now, &packet);
                report(self.tap, now, (from, to), TappedContent::Datagram(&bytes), latencies.len());
                for latency in latencies {
                    self.schedule_step(now + latency, Datagram { from, to, bytes: bytes.clone() });
                }
            }
            event => return Some(event),
        }
        None
    }

    /// Delivers all traffic that is due at `now` to the programs, and returns the events for the caller's own clients.
    pub fn deliver_due(
        &mut self,
        now: Duration,
        hosts: &mut impl Hosts,
        links: &mut impl Links,
    ) -> Result<Vec<NetworkEvent>, Error> {
        while let Some(entry) = self.schedule.first_entry().filter(|entry| entry.key().0 <= now) {
            match entry.remove() {
                Arrival(side) => self.deliver_due_segments(now, side, hosts, links)?,
                Retransmit(side) => self.retransmit(now, side, hosts, links)?,
                ConnectTimeout(side) if self.flows.get(&side).is_some_and(|flow| !flow.is_established) => {
                    self.time_out_connection(side, hosts)?;
                }
                ConnectTimeout(_) => {}
                Datagram { from, to, bytes } => {
                    self.deliver_datagram(now, (from, to), &bytes, hosts, links);
                }
                DatagramRefused { from, to } => {
                    if let Some(&node) = self.nodes_by_address.get(from.ip()) {
                        hosts.datagram_refused(node, from, to);
                    }
                }
            }
        }
        if self.next_idle_check.is_some_and(|check_time| check_time <= now) {
            self.check_keepalives(now, hosts, links)?;
        }
        Ok(std::mem::take(&mut self.client_events))
    }

    /// Makes all traffic in flight from `from` to `to` arrive no later than `deadline`. Call this method when a
    /// bandwidth limit on the link is lifted.
    pub fn expedite(&mut self, from: Ipv4Addr, to: Ipv4Addr, deadline: Duration) {
        let is_on_link = |local: &SocketAddrV4, remote: &SocketAddrV4| (*local.ip(), *remote.ip()) == (from, to);
        let mut expedited_steps = Vec::new();
        for (&side, flow) in
            self.flows.iter_mut().filter(|(_, flow)| is_on_link(&flow.local_address, &flow.remote_address))
        {
            let late_arrivals = flow
                .in_flight
                .iter_mut()
                .filter_map(|in_flight| in_flight.arrives_at.as_mut().filter(|time| **time > deadline));
            for arrival_time in late_arrivals {
                *arrival_time = deadline;
                expedited_steps.push(Arrival(side));
            }
        }
        let is_datagram = |step: &ScheduledStep| matches!(step, Datagram { from, to, .. } if is_on_link(from, to));
        let late_datagrams = self.schedule.extract_if((deadline, u64::MAX).., |_, step| is_datagram(step));
        expedited_steps.extend(late_datagrams.map(|(_, step)| step));
        for step in expedited_steps {
            self.schedule_step(deadline, step);
        }
    }

    pub(super) fn schedule_step(&mut self, time: Duration, step: ScheduledStep) {
        self.last_sequence += 1;
        self.schedule.insert((time, self.last_sequence), step);
    }

    pub(super) fn open_connection(
        &mut self,
        now: Duration,
        side: Side,
        from: SocketAddrV4,
        to: SocketAddrV4,
        links: &mut impl Links,
    ) {
        self.flows.insert(side, Flow::new(now, from, to, None));
        self.next_idle_check.get_or_insert(now + IDLE_CHECK_INTERVAL);
        self.schedule_step(now + CONNECT_TIMEOUT, ConnectTimeout(side));
        self.send(now, side, Segment::Syn, links);
    }

    fn send_bytes(&mut self, now: Duration, side: Side, bytes: Vec<u8>, links: &mut impl Links) {
        if !self
            .flows
            .get(&side)
            .is_some_and(|flow| links.is_narrow(*flow.local_address.ip(), *flow.remote_address.ip()))
        {
            return self.send(now, side, Segment::Bytes(bytes), links);
        }
        for bytes in bytes.chunks(MAX_SEGMENT_BYTES) {
            self.send(now, side, Segment::Bytes(bytes.to_vec()), links);
        }
    }

    /// Sends a segment to a side's peer. The segment arrives after all segments that the side sent earlier.
    pub(super) fn send(&mut self, now: Duration, side: Side, segment: Segment, links: &mut impl Links) {
        let Some(flow) = self.flows.get_mut(&side) else { return };
        // Queue the segment only if the previous one awaits retransmission. Once the lost segments are in flight again,
        // no timer remains that would send a queued segment.
        let is_queued = flow.in_flight.back().is_some_and(|last_segment| last_segment.arrives_at.is_none());
        if flow.loss_count > 0 {
            links.queued(now, &Packet { is_repeated: false, ..flow.packet_for(&segment) });
        }
        let arrival_time = if is_queued { None } else { flow.transmit(now, &segment, links) };
        flow.report(self.tap, now, TappedContent::Segment(segment.to_tapped()), arrival_time.is_some());
        flow.in_flight.push_back(InFlightSegment { sent_at: now, arrives_at: arrival_time, segment });
        match arrival_time {
            Some(arrival_time) => self.schedule_step(arrival_time, Arrival(side)),
            None if is_queued => {}
            None => self.mark_lost(now, side, None),
        }
    }

    /// Delivers the segments of a side that are due, in order.
    fn deliver_due_segments(
        &mut self,
        now: Duration,
        side: Side,
        hosts: &mut impl Hosts,
        links: &mut impl Links,
    ) -> Result<(), Error> {
        while let Some(flow) = self.flows.get_mut(&side).filter(|flow| flow.has_due_segment(now)) {
            let user_timeout = side.user_timeout(hosts);
            match flow.way(now, links) {
                Way::Open => {}
                Way::Held => {
                    self.schedule_step(now + HELD_POLL_INTERVAL, Arrival(side));
                    return Ok(());
                }
                Way::Cut => {
                    let user_timeout =
                        flow.in_flight.front().and_then(|first_segment| Some(first_segment.sent_at + user_timeout?));
                    self.mark_lost(now, side, user_timeout);
                    return Ok(());
                }
            }
            let due_segment = flow.in_flight.pop_front().expect("a segment is due");
            let is_peer_off =
                self.nodes_by_address.get(flow.remote_address.ip()).is_some_and(|&node| hosts.is_off(node));
            if is_peer_off || !self.deliver_segment(now, side, &due_segment.segment, hosts, links)? {
                let user_timeout = user_timeout.map(|user_timeout| due_segment.sent_at + user_timeout);
                self.flows.entry(side).and_modify(|flow| flow.in_flight.push_front(due_segment));
                self.mark_lost(now, side, user_timeout);
                return Ok(());
            }
            self.acknowledge(now, side, due_segment.sent_at, links);
        }
        Ok(())
    }

    /// Delivers a segment to the peer of `side`. Returns whether the peer's machine acknowledges it.
    fn deliver_segment(
        &mut self,
        now: Duration,
        side: Side,
        segment: &Segment,
        hosts: &mut impl Hosts,
        links: &mut impl Links,
    ) -> Result<bool, Error> {
        let flow = &self.flows[&side];
        let packet = flow.packet_for(segment);
        if !matches!(segment, Segment::Bytes(_)) || matches!(flow.peer, Some(Side::Client(_))) {
            links.arrived(now, &packet);
        }
        if let Segment::Syn = segment {
            return Ok(self.handle_syn(now, side, hosts, links));
        }
        let Some(peer) = flow.peer else { return Ok(true) };
        if self.tap.is_some() && self.flows.contains_key(&peer) {
            flow.report_ack(self.tap, now, segment, links);
        }
        let Some(peer_flow) = self.flows.get_mut(&peer) else {
            if !matches!(segment, Segment::Reset | Segment::Refuse(_)) {
                self.respond_from_kernel(now, side, Segment::Reset, links);
            }
            return Ok(true);
        };
        peer_flow.last_received_at = now;
        peer_flow.is_established |= matches!(segment, Segment::SynAck);
        match peer {
            Side::Program(end) => match segment {
                Segment::SynAck => hosts.connected(end)?,
                Segment::Refuse(reason) => hosts.refuse(end, *reason),
                Segment::Bytes(bytes) => {
                    if hosts.deliver(end, bytes) {
                        links.arrived(now, &packet);
                    }
                    if let Side::Program(sender) = side {
                        hosts.arrived(sender, bytes.len());
                    }
                }
                Segment::Fin => hosts.finish(end),
                Segment::Reset => hosts.reset(end)?,
                Segment::Syn => {}
            },
            Side::Client(client) => match segment {
                Segment::SynAck => self.client_events.push(NetworkEvent::Connected(client)),
                Segment::Refuse(reason) => self.client_events.push(NetworkEvent::Failed(client, *reason)),
                Segment::Bytes(bytes) => self.client_events.push(NetworkEvent::Received(client, bytes.clone())),
                Segment::Fin | Segment::Reset => self.client_events.push(NetworkEvent::Closed(client)),
                Segment::Syn => {}
            },
            Side::Kernel(_) => {}
        }
        self.remove_if_closed(side, peer, segment);
        Ok(true)
    }

    /// Removes both flows of a connection if this segment ends the connection.
    fn remove_if_closed(&mut self, side: Side, peer: Side, segment: &Segment) {
        let is_abort = matches!(segment, Segment::Refuse(_) | Segment::Reset);
        if let (Segment::Fin, Some(flow)) = (segment, self.flows.get_mut(&side)) {
            flow.is_finished = true;
        }
        let is_side_finished = |side| self.flows.get(&side).is_none_or(|flow| flow.is_finished);
        if is_abort || is_side_finished(side) && is_side_finished(peer) {
            self.flows.remove(&side);
            self.flows.remove(&peer);
        }
    }

    /// Handles a connection request (SYN) to a program. Returns `false` if the machine has no room for the connection
    /// and drops the request silently.
    fn handle_syn(&mut self, now: Duration, side: Side, hosts: &mut impl Hosts, links: &mut impl Links) -> bool {
        let Flow { local_address: local, remote_address: remote, .. } = self.flows[&side];
        let node = self.node_at(*remote.ip());
        let mut dial_from =
            |from| node.ok_or(Refusal::Unreachable).and_then(|node| hosts.dial(node, remote.port(), from));
        let result = match dial_from(local) {
            Err(Refusal::Refused) if self.loopback_clients.contains(local.ip()) => {
                dial_from(SocketAddrV4::new(Ipv4Addr::LOCALHOST, local.port()))
            }
            result => result,
        };
        match result {
            Ok(end) => {
                let server_side = Side::Program(end);
                self.flows.insert(server_side, Flow::new(now, remote, local, Some(side)));
                self.flows.entry(side).and_modify(|flow| flow.peer = Some(server_side));
                self.send(now, server_side, Segment::SynAck, links);
            }
            Err(Refusal::TimedOut) => return false,
            Err(reason) => self.respond_from_kernel(now, side, Segment::Refuse(reason), links),
        }
        true
    }

    /// Sends a response from the machine's kernel, because no socket handles the segment.
    pub(super) fn respond_from_kernel(&mut self, now: Duration, side: Side, segment: Segment, links: &mut impl Links) {
        let Flow { local_address: local, remote_address: remote, .. } = self.flows[&side];
        self.last_sequence += 1;
        let kernel_side = Side::Kernel(self.last_sequence);
        self.flows.insert(kernel_side, Flow::new(now, remote, local, Some(side)));
        self.send(now, kernel_side, segment, links);
    }

    fn deliver_datagram(
        &mut self,
        now: Duration,
        (from, to): (SocketAddrV4, SocketAddrV4),
        bytes: &[u8],
        hosts: &mut impl Hosts,
        links: &mut impl Links,
    ) {
        match links.way(now, *from.ip(), *to.ip()) {
            Way::Open => {}
            Way::Held => {
                return self.schedule_step(now + HELD_POLL_INTERVAL, Datagram { from, to, bytes: bytes.to_vec() });
            }
            Way::Cut => return,
        }
        let Some(&node) = self.nodes_by_address.get(to.ip()) else { return };
        links.arrived(now, &Packet { from, to, kind: PacketKind::Datagram, bytes, is_repeated: false });
        if !hosts.deliver_datagram(node, from, to, bytes) {
            let kind = PacketKind::Segment { dialled: false };
            let response = Packet { from: to, to: from, kind, bytes: &[], is_repeated: false };
            let latency = links.send(now, &response).first().copied();
            report(self.tap, now, (to, from), TappedContent::PortUnreachable, usize::from(latency.is_some()));
            if let Some(latency) = latency {
                self.schedule_step(now + latency, DatagramRefused { from, to });
            }
        }
    }
}
