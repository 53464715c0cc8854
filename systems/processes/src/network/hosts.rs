//! The interface through which a network accesses the machines and sockets of an [`Engine`] or a [`Cluster`].

use std::net::SocketAddrV4;

use crate::{Cluster, End, Engine, Error, NodeId, Refusal, Timeouts};

/// The operations that a network performs on programs. Each method corresponds to the [`Engine`] method with the same
/// name.
#[expect(missing_docs, reason = "the implementations document these methods")]
pub trait Hosts {
    fn dial(&mut self, node: NodeId, port: u16, from: SocketAddrV4) -> Result<End, Refusal>;
    fn connected(&mut self, end: End) -> Result<(), Error>;
    fn refuse(&mut self, end: End, reason: Refusal);
    /// Delivers bytes to a socket, and returns whether the socket was open.
    fn deliver(&mut self, end: End, bytes: &[u8]) -> bool;
    fn finish(&mut self, end: End);
    fn reset(&mut self, end: End) -> Result<(), Error>;
    fn expire(&mut self, end: End) -> Result<(), Error>;
    fn timeouts(&self, end: End) -> Timeouts;
    fn is_off(&self, node: NodeId) -> bool;
    fn deliver_datagram(&mut self, node: NodeId, from: SocketAddrV4, to: SocketAddrV4, bytes: &[u8]) -> bool;
    fn datagram_refused(&mut self, node: NodeId, from: SocketAddrV4, to: SocketAddrV4);
    /// Reports that bytes sent by a program have arrived, so the program may send more. An [`Engine`] tracks this
    /// itself.
    fn arrived(&mut self, end: End, bytes: usize);
}

macro_rules! hosts {
    ($kind:ty, $arrived:expr) => {
        impl Hosts for $kind {
            fn dial(&mut self, node: NodeId, port: u16, from: SocketAddrV4) -> Result<End, Refusal> {
                self.dial(node, port, from)
            }
            fn connected(&mut self, end: End) -> Result<(), Error> {
                self.connected(end)
            }
            fn refuse(&mut self, end: End, why: Refusal) {
                self.refuse(end, why);
            }
            fn deliver(&mut self, end: End, bytes: &[u8]) -> bool {
                self.deliver(end, bytes);
                self.is_open(end)
            }
            fn finish(&mut self, end: End) {
                self.finish(end);
            }
            fn reset(&mut self, end: End) -> Result<(), Error> {
                self.reset(end)
            }
            fn expire(&mut self, end: End) -> Result<(), Error> {
                self.expire(end)
            }
            fn timeouts(&self, end: End) -> Timeouts {
                self.timeouts(end)
            }
            fn is_off(&self, node: NodeId) -> bool {
                self.is_off(node)
            }
            fn deliver_datagram(&mut self, node: NodeId, from: SocketAddrV4, to: SocketAddrV4, bytes: &[u8]) -> bool {
                self.deliver_datagram(node, from, to, bytes)
            }
            fn datagram_refused(&mut self, node: NodeId, from: SocketAddrV4, to: SocketAddrV4) {
                self.datagram_refused(node, from, to);
            }
            fn arrived(&mut self, end: End, bytes: usize) {
                let arrived: fn(&mut $kind, End, usize) = $arrived;
                arrived(self, end, bytes);
            }
        }
    };
}

hosts!(Engine, |_, _, _| {});
hosts!(Cluster, |cluster, end, bytes| {
    if let Cluster::Real(cluster) = cluster {
        cluster.acknowledge_sent(end, bytes);
    }
});
