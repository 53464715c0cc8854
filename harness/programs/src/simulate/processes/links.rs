//! Routes packets between real programs over the simulated network, so that faults apply to them and they are recorded.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;
use std::time::Duration;

use netsplit_core::plan::Plan;
use netsplit_processes::{Links, Packet, PacketKind, Way};
use netsplit_runtime::net::Net;
use netsplit_runtime::net::packets::{self, Passage};
use netsplit_runtime::node::rng::labeled_rng;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use super::engine::{Programs, ProgramsState};
use super::faults::is_node;
use super::session::FrozenNodes;
use crate::config_types::ProgramConfig;
use crate::simulate::debug::capture;

/// The latency of a packet that stays within a node.
const LOOPBACK_LATENCY: Duration = Duration::from_micros(20);

/// The latency of a link in a local network.
const LOCAL_LATENCY: Duration = Duration::from_micros(100);

/// The network links between the programs of a run.
pub(super) struct SimulatedLinks {
    /// The network handle of any one host. It is `None` until the first program starts.
    net: Option<Net>,
    host_by_address: BTreeMap<Ipv4Addr, Arc<str>>,
    /// The latency of each link, keyed by source and destination host.
    latencies: BTreeMap<(String, String), Duration>,
    /// The latencies of each link that has more than one, in milliseconds. Each packet gets a random one.
    varying_latencies_ms: BTreeMap<(String, String), Vec<u64>>,
    rng: ChaCha8Rng,
    /// The latency of links that the plan does not list.
    default_latency: Duration,
    /// The time until which all links have the default latency. Services then need about the same time to start with
    /// every seed.
    uniform_until: Duration,
    /// The end time of the current simulation step. Packets are logged with this time, because the hosts have already
    /// logged their messages for the step.
    pub(super) step_end: Duration,
    pub(super) frozen_nodes: FrozenNodes,
}

impl SimulatedLinks {
    /// Creates the links of `plan`. Host addresses are added later with `add_host`.
    pub(super) fn new(plan: &Plan) -> SimulatedLinks {
        let latencies = plan.latencies.iter().flat_map(|link| {
            both_directions(&link.a, &link.b, Duration::from_millis(link.ms.initial()).max(LOCAL_LATENCY))
        });
        let has_services = plan.program_config().is_some_and(|cluster| !cluster.application.services.is_empty());
        SimulatedLinks {
            net: None,
            host_by_address: BTreeMap::new(),
            latencies: latencies.collect(),
            varying_latencies_ms: plan
                .varying_links()
                .into_iter()
                .flat_map(|((a, b), ms)| both_directions(a, b, ms))
                .collect(),
            rng: labeled_rng(plan.seed, "varying latencies of packets"),
            default_latency: if plan.deployment.has_local_network() { LOCAL_LATENCY } else { plan.tick() },
            uniform_until: Duration::from_millis(if has_services { plan.start_ms } else { 0 }),
            step_end: Duration::ZERO,
            frozen_nodes: FrozenNodes::default(),
        }
    }

    /// Registers the host name for `address`.
    pub(super) fn add_host(&mut self, address: Ipv4Addr, name: &str) {
        self.host_by_address.insert(address, name.into());
        capture::add_host(address, name);
    }

    /// Attaches the links to the simulated network of `net`, unless they are already attached.
    pub(super) fn attach(&mut self, net: &Net) {
        self.net.get_or_insert_with(|| net.clone());
    }

    fn latency(&self, from: &str, to: &str) -> Duration {
        if self.step_end < self.uniform_until {
            return self.default_latency;
        }
        self.latencies.get(&(from.to_owned(), to.to_owned())).copied().unwrap_or(self.default_latency)
    }

    /// Chooses the latency for `packet`, if its link has more than one.
    fn vary_latency(&mut self, packet: &Packet<'_>) {
        if self.varying_latencies_ms.is_empty() {
            return;
        }
        let name_of = |address: SocketAddrV4| self.host_by_address.get(address.ip()).map(ToString::to_string);
        let Some(link) = name_of(packet.from).zip(name_of(packet.to)) else { return };
        if let Some(ms) = self.varying_latencies_ms.get(&link).and_then(|latencies| latencies.choose(&mut self.rng)) {
            self.latencies.insert(link, Duration::from_millis(*ms).max(LOCAL_LATENCY));
        }
    }

    /// Converts a packet to the simulation's representation. Returns `None` if a host is unknown or the packet does not
    /// cross a link.
    fn to_sim_packet<'a>(&'a self, packet: &'a Packet<'_>) -> Option<(&'a Net, packets::Packet<'a>)> {
        let Packet { from, to, kind, bytes, is_repeated } = *packet;
        let connection = match kind {
            PacketKind::Open => None,
            PacketKind::Segment { dialled } => Some((if dialled { from.port() } else { to.port() }, dialled)),
            PacketKind::Datagram => Some((from.port(), true)),
        };
        let is_datagram = kind == PacketKind::Datagram;
        let (net, from, to) = self.find_link(*from.ip(), *to.ip())?;
        (from != to).then_some((net, packets::Packet { from, to, connection, bytes, is_datagram, is_repeated }))
    }

    /// Returns the network and the names of two hosts, if the network is attached and both addresses are known.
    fn find_link(&self, from: Ipv4Addr, to: Ipv4Addr) -> Option<(&Net, &Arc<str>, &Arc<str>)> {
        Some((self.net.as_ref()?, self.host_by_address.get(&from)?, self.host_by_address.get(&to)?))
    }
}

impl Programs {
    /// Releases the packets that are queued on a throttled link. They arrive after the link's latency plus `delay`.
    pub(crate) fn flush_throttled_link(&self, from: &str, to: &str, delay: Duration) {
        let ProgramsState { engine, nodes, transport, links, .. } = &mut *self.0.borrow_mut();
        let arrival_deadline = engine.now() + links.latency(from, to) + delay;
        for sender in nodes.iter().filter(|node| node.name == from) {
            for receiver in nodes.iter().filter(|node| node.name == to) {
                transport.expedite(sender.address, receiver.address, arrival_deadline);
            }
        }
    }
}

impl Links for SimulatedLinks {
    fn send(&mut self, _now: Duration, packet: &Packet<'_>) -> Vec<Duration> {
        self.frozen_nodes.record_packet(packet);
        self.vary_latency(packet);
        let Some((net, sim_packet)) = self.to_sim_packet(packet) else { return vec![LOOPBACK_LATENCY] };
        if is_node(sim_packet.from) && is_node(sim_packet.to) && !sim_packet.is_repeated {
            net.expose_to_faults(&sim_packet);
        }
        net.send_packet(self.step_end, &sim_packet, self.latency(sim_packet.from, sim_packet.to))
    }

    fn queued(&mut self, _now: Duration, packet: &Packet<'_>) {
        if let Some((net, sim_packet)) = self.to_sim_packet(packet) {
            net.send_packet(self.step_end, &sim_packet, self.default_latency);
        }
    }

    fn way(&self, _now: Duration, from: Ipv4Addr, to: Ipv4Addr) -> Way {
        if self.frozen_nodes.contains(from) {
            return Way::Held;
        }
        let Some((net, from, to)) = self.find_link(from, to) else { return Way::Open };
        match net.link_state(from, to) {
            Passage::Free => Way::Open,
            Passage::Held => Way::Held,
            Passage::Cut => Way::Cut,
        }
    }

    fn is_narrow(&self, from: Ipv4Addr, to: Ipv4Addr) -> bool {
        self.find_link(from, to).is_some_and(|(net, from, to)| net.is_throttled(from, to))
    }

    fn arrived(&mut self, _now: Duration, packet: &Packet<'_>) {
        if let Some((net, sim_packet)) = self.to_sim_packet(packet) {
            net.record_packet_arrival(self.step_end, &sim_packet);
        }
    }
}

/// Returns the map entries that assign `value` to both directions of a link.
fn both_directions<T: Clone>(a: &str, b: &str, value: T) -> [((String, String), T); 2] {
    [((a.into(), b.into()), value.clone()), ((b.into(), a.into()), value)]
}
