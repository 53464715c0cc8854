//! Reports the traffic within a node to a [`Tap`].
//!
//! All nodes have the same loopback address, so the reports use the node's own address for both ends.

use std::collections::BTreeMap;
use std::net::{SocketAddr, SocketAddrV4};

use super::loopback::Segment;
use crate::engine::Engine;
use crate::network::tap::report;
use crate::network::{Tap, TappedContent, TappedSegment};
use crate::{End, NodeId};

/// The observer of loopback traffic.
#[derive(Debug, Default)]
pub(crate) struct LoopbackTap {
    tap: Option<Tap>,
    /// The local and remote address of each end. The engine forgets a connection before it forwards the last segment.
    addresses: BTreeMap<End, (SocketAddrV4, SocketAddrV4)>,
}

impl Engine {
    /// Reports every TCP and UDP packet that stays within a node to `tap` from now on.
    pub fn set_loopback_tap(&mut self, tap: Tap) {
        self.sockets.loopback.tap.tap = Some(tap);
    }

    /// Reports the handshake of `end`. `server_end` is `None` if the connection is refused.
    pub(super) fn report_loopback_handshake(&mut self, end: End, server_end: Option<End>) {
        let tap = self.sockets.loopback.tap.tap;
        let Some(connection) = self.sockets.connections.get(&end).filter(|_| tap.is_some()) else { return };
        let (client, server) = self.on_node(connection.node, connection.local_address, connection.remote_address);
        report(tap, self.now(), (client, server), TappedContent::Segment(TappedSegment::Syn), 1);
        let Some(server_end) = server_end else {
            return report(tap, self.now(), (server, client), TappedContent::Segment(TappedSegment::Reset), 1);
        };
        self.sockets.loopback.tap.addresses.extend([(end, (client, server)), (server_end, (server, client))]);
        self.report_with_ack(server_end, TappedSegment::SynAck);
    }

    /// Reports a segment that `end` has sent to its peer on the same node.
    pub(super) fn report_loopback_segment(&self, end: End, segment: &Segment) {
        let segment = match segment {
            Segment::Bytes(bytes) => TappedSegment::Data(bytes),
            Segment::Fin => TappedSegment::Fin,
            Segment::Reset => TappedSegment::Reset,
        };
        self.report_with_ack(end, segment);
    }

    /// Reports a datagram that stays within a node.
    pub(super) fn report_loopback_datagram(&self, node: NodeId, from: SocketAddr, to: SocketAddr, bytes: &[u8]) {
        let addresses = self.on_node(node, from, to);
        report(self.sockets.loopback.tap.tap, self.now(), addresses, TappedContent::Datagram(bytes), 1);
    }

    /// Reports that no socket has accepted a datagram from `from` to `to` within a node.
    pub(super) fn report_loopback_refusal(&self, node: NodeId, from: SocketAddr, to: SocketAddr) {
        let addresses = self.on_node(node, to, from);
        report(self.sockets.loopback.tap.tap, self.now(), addresses, TappedContent::PortUnreachable, 1);
    }

    fn report_with_ack(&self, end: End, segment: TappedSegment<'_>) {
        let LoopbackTap { tap, addresses } = &self.sockets.loopback.tap;
        if let Some(&(from, to)) = addresses.get(&end) {
            report(*tap, self.now(), (from, to), TappedContent::Segment(segment), 1);
            report(*tap, self.now(), (to, from), TappedContent::Ack(segment), 1);
        }
    }

    fn on_node(&self, node: NodeId, from: SocketAddr, to: SocketAddr) -> (SocketAddrV4, SocketAddrV4) {
        let address = self.nodes[node.0].machine.address;
        (SocketAddrV4::new(address, from.port()), SocketAddrV4::new(address, to.port()))
    }
}
