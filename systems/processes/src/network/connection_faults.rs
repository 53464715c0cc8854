//! Faults that affect a single connection between two programs, while the link between their machines keeps working.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

use super::flow::Side;
use super::{Carrier, Hosts, Way};
use crate::{End, Error, NodeId};

/// A connection between two programs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct OpenConnection {
    /// The end that opened the connection.
    pub caller_end: End,
    /// The end that accepted the connection.
    pub server_end: End,
    /// The address of the end that opened the connection.
    pub caller_address: SocketAddrV4,
    /// The address of the end that accepted the connection.
    pub server_address: SocketAddrV4,
    /// The last time at which either end received a segment.
    pub last_used_at: Duration,
    /// Whether both ends can still send, and [`Carrier::force_way`] does not affect the connection.
    pub is_healthy: bool,
}

impl Carrier {
    /// Returns the machine that was added with `address`.
    pub fn node_at(&self, address: Ipv4Addr) -> Option<NodeId> {
        self.nodes_by_address.get(&address).copied()
    }

    /// Returns all connections between two programs.
    pub fn open_connections(&self) -> impl Iterator<Item = OpenConnection> {
        self.flows.iter().filter(|(_, flow)| flow.is_initiator).filter_map(|(side, _)| match side {
            Side::Program(end) => self.connection_of(*end),
            Side::Client(_) | Side::Kernel(_) => None,
        })
    }

    /// Returns the connection of which `end` is one end, if its other end is also a program.
    pub fn connection_of(&self, end: End) -> Option<OpenConnection> {
        let flow = self.flows.get(&Side::Program(end))?;
        let Side::Program(peer_end) = flow.peer? else { return None };
        let peer_flow = self.flows.get(&Side::Program(peer_end))?;
        let (caller_end, server_end, caller_flow) =
            if flow.is_initiator { (end, peer_end, flow) } else { (peer_end, end, peer_flow) };
        Some(OpenConnection {
            caller_end,
            server_end,
            caller_address: caller_flow.local_address,
            server_address: caller_flow.remote_address,
            last_used_at: flow.last_received_at.max(peer_flow.last_received_at),
            is_healthy: [flow, peer_flow]
                .iter()
                .all(|flow| flow.is_established && !flow.is_finished && flow.forced_way == Way::Open),
        })
    }

    /// Holds or drops the segments that `end` sends, including those in flight. [`Way::Open`] removes the fault.
    pub fn force_way(&mut self, end: End, way: Way) {
        if let Some(flow) = self.flows.get_mut(&Side::Program(end)) {
            flow.forced_way = way;
        }
    }

    /// Resets both ends of a connection, and discards its segments in flight.
    pub fn reset_connection(&mut self, connection: &OpenConnection, hosts: &mut impl Hosts) -> Result<(), Error> {
        for end in [connection.caller_end, connection.server_end] {
            if self.flows.remove(&Side::Program(end)).is_some() {
                hosts.reset(end)?;
            }
        }
        Ok(())
    }
}
