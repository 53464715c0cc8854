//! Writes the traffic of a run to a packet capture that Wireshark can read.
//!
//! The simulation has no packet headers, so this module synthesizes them. Each packet is captured once, when it leaves
//! its sender, and an acknowledgment is captured when data arrives. The state is local to the run's thread.
//!
//! | Module | Purpose |
//! |---|---|
//! | `sockets` | Converts the activity of simulated sockets to packets |
//! | `tcp` | Tracks sequence numbers, and splits data into segments |
//! | `headers` | Encodes IPv4, TCP, UDP and ICMP |
//! | `pcapng` | Sorts the packets by time, and writes the file |

mod headers;
mod pcapng;
mod sockets;
mod tcp;

use std::fs::File;
use std::io;
use std::net::Ipv4Addr;
use std::time::Duration;

use netsplit_processes::{TappedContent, TappedPacket};
use netsplit_runtime::context::RunContext;
use netsplit_runtime::net::tap::{SocketEvent, set_tap};

use crate::config_types::node_program::node_address;
use pcapng::PcapngWriter;
use sockets::SimulatedSockets;
use tcp::Connections;

/// The capture of one run.
struct Capture {
    writer: PcapngWriter,
    connections: Connections,
    sockets: SimulatedSockets,
}

/// The capture of the current run, if the user asked for one.
#[derive(Default)]
struct ActiveCapture(Option<Capture>);

/// Starts to capture the simulated sockets of this thread's run, whose nodes are `hosts`.
pub(crate) fn start(file: File, hosts: &[String]) {
    let mut writer = PcapngWriter::new(file);
    // Wireshark shows times relative to the first packet. With this packet, they are the times of the report.
    writer.write_packet(Duration::ZERO, headers::marker(), Some("Start of the run"));
    let sockets = SimulatedSockets::new(&mut writer);
    RunContext::with_extension(|ActiveCapture(capture)| {
        *capture = Some(Capture { writer, connections: Connections::default(), sockets });
    });
    for (index, host) in hosts.iter().enumerate() {
        add_host(node_address(index), host);
    }
    set_tap(Some(record_socket_event));
}

/// Ends the capture, if there is one, and returns the first error that occurred while writing it.
pub(crate) fn finish() -> io::Result<()> {
    set_tap(None);
    RunContext::with_extension(|ActiveCapture(capture)| capture.take())
        .map_or(Ok(()), |capture| capture.writer.finish())
}

/// Names an address in the capture, if there is one. The address replaces the host's earlier address.
pub(crate) fn add_host(address: Ipv4Addr, name: &str) {
    with_capture(|capture| capture.sockets.add_host(&mut capture.writer, address, name));
}

/// Captures a packet of a real program.
pub(crate) fn record_packet(packet: &TappedPacket<'_>) {
    with_capture(|capture| capture.record(packet));
}

fn record_socket_event(event: &SocketEvent<'_>) {
    with_capture(|capture| {
        for packet in capture.sockets.translate_event(&mut capture.writer, event) {
            capture.record(&packet);
        }
    });
}

fn with_capture(action: impl FnOnce(&mut Capture)) {
    RunContext::with_extension(|ActiveCapture(capture)| capture.as_mut().map(action));
}

impl Capture {
    fn record(&mut self, packet: &TappedPacket<'_>) {
        let TappedPacket { time, from, to, content, copy_count } = *packet;
        let comment = match (content, copy_count) {
            (TappedContent::InjectedReset, _) => Some("Injected by a fault"),
            (_, 0) => Some("Dropped by a fault"),
            (TappedContent::Datagram(bytes), _) if bytes.len() > headers::MAX_DATAGRAM_BYTES => {
                Some("Truncated, because the message is too large for UDP")
            }
            (_, 1) => None,
            _ => Some("Duplicated by a fault"),
        };
        match content {
            TappedContent::Datagram(bytes) => self.writer.write_packet(time, headers::udp(from, to, bytes), comment),
            TappedContent::PortUnreachable => {
                self.writer.write_packet(time, headers::port_unreachable(from, to), comment);
            }
            _ => self.connections.encode(packet, &mut |time, bytes| self.writer.write_packet(time, bytes, comment)),
        }
    }
}
