//! Converts the activity of simulated sockets to packets. Built-in clients, checks and simulated systems use these
//! sockets, while real programs talk to each other through the carrier.

use std::collections::{BTreeMap, VecDeque};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::ops::Range;
use std::time::Duration;

use netsplit_core::plan::CLIENTS;
use netsplit_core::recording::log_capture;
use netsplit_processes::TappedContent::{Ack, Datagram, Segment};
use netsplit_processes::{TappedPacket, TappedSegment};
use netsplit_runtime::annotations::checks::CHECKS_HOST;
use netsplit_runtime::net::tap::{SocketAction, SocketEvent};

use super::pcapng::PcapngWriter;
use crate::config_types::node_program::CLIENTS_ADDRESS;
use crate::simulate::processes::incoming_source_port;

/// The address of the checks. Programs see the clients' address instead, but the two hosts use the same ports.
const CHECKS_ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 0, 255, 2);

/// The address before the addresses of other hosts, such as the services of Maelstrom.
const OTHER_HOSTS_BASE: Ipv4Addr = Ipv4Addr::new(10, 2, 0, 0);

/// The source ports of failed connection attempts, which never get a port in the simulation.
const FAILED_ATTEMPT_PORTS: Range<u16> = 61_000..65_000;

/// The hosts of the simulated network and their connection attempts.
pub(super) struct SimulatedSockets {
    addresses: BTreeMap<String, Ipv4Addr>,
    last_other_address: Ipv4Addr,
    /// The start times of the pending attempts of each client host to each server. An attempt is captured when it ends,
    /// because its port is not known earlier.
    attempts: BTreeMap<(String, String, u16), VecDeque<Duration>>,
    unused_ports: std::iter::Cycle<Range<u16>>,
}

impl SimulatedSockets {
    pub(super) fn new(writer: &mut PcapngWriter) -> SimulatedSockets {
        let mut sockets = SimulatedSockets {
            addresses: BTreeMap::new(),
            last_other_address: OTHER_HOSTS_BASE,
            attempts: BTreeMap::new(),
            unused_ports: FAILED_ATTEMPT_PORTS.cycle(),
        };
        sockets.add_host(writer, CLIENTS_ADDRESS, CLIENTS);
        sockets.add_host(writer, CHECKS_ADDRESS, CHECKS_HOST);
        sockets
    }

    pub(super) fn add_host(&mut self, writer: &mut PcapngWriter, address: Ipv4Addr, name: &str) {
        writer.write_name(address, name);
        // Each client program has its own address, but they all have the name of the built-in clients.
        if name != CLIENTS || address == CLIENTS_ADDRESS {
            self.addresses.insert(name.to_owned(), address);
        }
    }

    /// Returns the packets that correspond to an event.
    pub(super) fn translate_event<'a>(
        &mut self,
        writer: &mut PcapngWriter,
        event: &SocketEvent<'a>,
    ) -> Vec<TappedPacket<'a>> {
        let SocketEvent { local, remote, is_server, is_link_cut, action } = *event;
        // The simulation has ended, and is dropping its sockets.
        let Some(host_time) = turmoil::sim_elapsed() else { return Vec::new() };
        // A crash drops sockets between two steps, when the host's clock is not valid.
        let is_drop = matches!(action, SocketAction::Close | SocketAction::Abandoned);
        let time = if is_drop { log_capture::time_between_steps() } else { host_time };
        let (client, server) = if is_server { (remote, local) } else { (local, remote) };
        let client_port = match action {
            SocketAction::Refused | SocketAction::Abandoned => self.unused_ports.next().unwrap_or_default(),
            SocketAction::Datagram(..) => client.1,
            _ => incoming_source_port(client.1),
        };
        let client_address = SocketAddrV4::new(self.address_of(writer, client.0), client_port);
        let server_address = SocketAddrV4::new(self.address_of(writer, server.0), server.1);
        let (from, to) = if is_server { (server_address, client_address) } else { (client_address, server_address) };
        let sent = |content| TappedPacket { time, from, to, content, copy_count: usize::from(!is_link_cut) };
        let received = |content| TappedPacket { time, from: to, to: from, content, copy_count: 1 };
        let attempt_key = || (client.0.to_owned(), server.0.to_owned(), server.1);
        let mut take_attempt = || self.attempts.get_mut(&attempt_key())?.pop_front();
        let (syn, syn_ack, reset) = (TappedSegment::Syn, TappedSegment::SynAck, TappedSegment::Reset);
        match action {
            SocketAction::Connect => {
                self.attempts.entry(attempt_key()).or_default().push_back(time);
                Vec::new()
            }
            SocketAction::Established => {
                let start_time = take_attempt().unwrap_or(time);
                vec![
                    TappedPacket { time: start_time, copy_count: 1, ..sent(Segment(syn)) },
                    received(Segment(syn_ack)),
                    sent(Ack(syn_ack)),
                ]
            }
            SocketAction::Accept => {
                let start_time = take_attempt().unwrap_or(time);
                vec![
                    TappedPacket { time: start_time, ..received(Segment(syn)) },
                    TappedPacket { copy_count: 1, ..sent(Segment(syn_ack)) },
                    received(Ack(syn_ack)),
                ]
            }
            SocketAction::Refused | SocketAction::Abandoned => {
                let Some(start_time) = take_attempt() else {
                    return Vec::new();
                };
                let mut packets = vec![TappedPacket { time: start_time, ..sent(Segment(syn)) }];
                if matches!(action, SocketAction::Refused) && !is_link_cut {
                    packets.push(received(Segment(reset)));
                }
                packets
            }
            SocketAction::Write(bytes) => vec![sent(Segment(TappedSegment::Data(bytes)))],
            SocketAction::Read(bytes) => vec![sent(Ack(TappedSegment::Data(bytes)))],
            SocketAction::Shutdown | SocketAction::Close => vec![sent(Segment(TappedSegment::Fin))],
            SocketAction::ReadEnd => vec![sent(Ack(TappedSegment::Fin))],
            SocketAction::Reset => vec![received(Segment(reset))],
            SocketAction::Datagram(bytes, copy_count) => {
                let copy_count = if is_link_cut { 0 } else { copy_count };
                vec![TappedPacket { copy_count, ..sent(Datagram(bytes)) }]
            }
        }
    }

    fn address_of(&mut self, writer: &mut PcapngWriter, host: &str) -> Ipv4Addr {
        self.addresses.get(host).copied().unwrap_or_else(|| {
            let address = Ipv4Addr::from_bits(self.last_other_address.to_bits() + 1);
            self.last_other_address = address;
            self.add_host(writer, address, host);
            address
        })
    }
}
