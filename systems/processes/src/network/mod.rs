//! Simulates the network between machines. [`Carrier`] transports traffic over arbitrary links. [`Network`] is a
//! simple, complete network with latency, partitions, and clients that the caller controls.
//!
//! The network behaves like TCP and UDP over lossy links. A partition does not permanently lose data on a connection,
//! because segments are retransmitted with exponential backoff.

mod carrier;
mod connection_faults;
mod flow;
mod hosts;
mod links;
mod retransmission;
pub(crate) mod tap;

use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

use crate::{Engine, Error, Event, Machine, NodeId, Refusal};
pub use carrier::Carrier;
pub use connection_faults::OpenConnection;
use flow::{Segment, Side};
pub use hosts::Hosts;
pub use links::{Links, Packet, PacketKind, Way};
pub use tap::{Tap, TappedContent, TappedPacket, TappedSegment};

/// An engine's nodes, and the network between them.
#[derive(Debug)]
pub struct Network {
    /// The engine. Use it for all operations that do not involve the network.
    pub engine: Engine,
    /// The mean one-way latency of a segment.
    pub latency: Duration,
    links: NetworkLinks,
    carrier: Carrier,
    client_count: u64,
    pending_events: Vec<NetworkEvent>,
}

/// Identifies a client connection that the caller opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Client(u64);

/// An event that [`Network::next`] returns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NetworkEvent {
    /// A client's connection was established.
    Connected(Client),
    /// A client's connection attempt failed.
    Failed(Client, Refusal),
    /// A client received bytes.
    Received(Client, Vec<u8>),
    /// A client's connection was closed.
    Closed(Client),
    /// A program tried to connect to a host outside the cluster, and the attempt failed as unreachable.
    Unreachable(NodeId, SocketAddrV4),
    /// A program started listening, wrote output, used an unsupported feature or exited.
    Program(Event),
}

#[derive(Clone, Debug)]
struct Partition {
    start: Duration,
    end: Duration,
    isolated_hosts: Vec<Ipv4Addr>,
}

impl Network {
    /// Creates a network with no hosts. `seed` determines only the latencies, and is independent of the engine's seed.
    pub fn new(engine: Engine, seed: u64) -> Network {
        Network {
            engine,
            latency: Duration::from_millis(1),
            links: NetworkLinks { rng_state: seed, ..NetworkLinks::default() },
            carrier: Carrier::default(),
            client_count: 0,
            pending_events: Vec::new(),
        }
    }

    /// Adds a machine to the engine and to the network.
    pub fn add_node(&mut self, name: &str, address: impl Into<Ipv4Addr>) -> Result<NodeId, Error> {
        let address = address.into();
        let node = self.engine.add_node(Machine { name: name.to_owned(), address })?;
        self.carrier.add_host(address, node);
        Ok(node)
    }

    /// Partitions these hosts from all other hosts between the times `from` and `until`. The isolated hosts can still
    /// reach each other.
    pub fn partition(&mut self, isolated_hosts: impl IntoIterator<Item = Ipv4Addr>, from: Duration, until: Duration) {
        self.links.partitions.push(Partition {
            start: from,
            end: until,
            isolated_hosts: isolated_hosts.into_iter().collect(),
        });
    }

    /// Opens a client connection from the IP address `client_ip` to `to`.
    pub fn dial(&mut self, client_ip: Ipv4Addr, to: SocketAddrV4) -> Client {
        self.client_count += 1;
        let client = Client(self.client_count);
        let from = SocketAddrV4::new(client_ip, 10_000 + (self.client_count % 50_000) as u16);
        let links = self.links.with_latency(self.latency);
        self.carrier.open_connection(self.engine.now(), Side::Client(client), from, to, links);
        client
    }

    /// Sends bytes on a client's connection.
    pub fn send(&mut self, client: Client, bytes: &[u8]) {
        self.transmit(client, Segment::Bytes(bytes.to_vec()));
    }

    /// Closes a client's connection.
    pub fn close(&mut self, client: Client) {
        self.transmit(client, Segment::Fin);
    }

    fn transmit(&mut self, client: Client, segment: Segment) {
        let links = self.links.with_latency(self.latency);
        self.carrier.send(self.engine.now(), Side::Client(client), segment, links);
    }

    /// Runs the cluster until the next event for the caller. Returns `None` if no event occurs by `deadline`.
    pub fn next(&mut self, deadline: Duration) -> Result<Option<NetworkEvent>, Error> {
        Engine::with_batched_runs(|| self.run_until(deadline))
    }

    fn run_until(&mut self, deadline: Duration) -> Result<Option<NetworkEvent>, Error> {
        loop {
            self.carrier.drop_powered_off_flows(&self.engine);
            for event in self.engine.run()? {
                self.route_event(event);
            }
            if !self.pending_events.is_empty() {
                return Ok(Some(self.pending_events.remove(0)));
            }
            let next_time = self.carrier.next().into_iter().chain(self.engine.next_timer()).min();
            let Some(next_time) = next_time.filter(|&next_time| next_time <= deadline) else {
                self.engine.advance_to(deadline);
                return Ok(None);
            };
            self.engine.advance_to(next_time);
            let links = self.links.with_latency(self.latency);
            self.pending_events.extend(self.carrier.deliver_due(next_time, &mut self.engine, links)?);
        }
    }

    fn route_event(&mut self, event: Event) {
        if let Event::Dials { end, node, to, .. } = event
            && self.carrier.node_at(*to.ip()).is_none()
        {
            self.engine.refuse(end, Refusal::Unreachable);
            return self.pending_events.push(NetworkEvent::Unreachable(node, to));
        }
        let links = self.links.with_latency(self.latency);
        let unhandled_event = self.carrier.route_event(self.engine.now(), event, links);
        self.pending_events.extend(unhandled_event.map(NetworkEvent::Program));
    }
}

/// The links of a [`Network`].
#[derive(Debug, Default)]
struct NetworkLinks {
    partitions: Vec<Partition>,
    latency: Duration,
    rng_state: u64,
}

impl Links for NetworkLinks {
    fn send(&mut self, now: Duration, packet: &Packet<'_>) -> Vec<Duration> {
        // The latency is half of the mean plus an exponentially distributed delay.
        let uniform_sample = f64::from((self.next_u64() >> 32) as u32) / 2_f64.powi(32);
        let latency = self.latency.mul_f64(0.5 - 0.5 * (1.0 - uniform_sample).ln());
        let is_open = self.way(now, *packet.from.ip(), *packet.to.ip()) == Way::Open;
        if is_open { vec![latency] } else { Vec::new() }
    }

    fn way(&self, now: Duration, from: Ipv4Addr, to: Ipv4Addr) -> Way {
        let mut partitions = self.partitions.iter().filter(|partition| (partition.start..partition.end).contains(&now));
        if partitions
            .any(|partition| partition.isolated_hosts.contains(&from) != partition.isolated_hosts.contains(&to))
        {
            Way::Cut
        } else {
            Way::Open
        }
    }
}

impl NetworkLinks {
    /// Adopts the network's latency, which its user may change at any time.
    fn with_latency(&mut self, latency: Duration) -> &mut Self {
        self.latency = latency;
        self
    }

    /// Returns the next random number from the `SplitMix64` generator.
    fn next_u64(&mut self) -> u64 {
        self.rng_state = self.rng_state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.rng_state ^ self.rng_state >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ mixed >> 31
    }
}
