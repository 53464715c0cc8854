//! Resets the connections between two nodes, or silently drops their packets, while both programs keep running.

use std::cmp::Reverse;

use netsplit_processes::{OpenConnection, Way};

use super::NodeSets;
use crate::simulate::processes::engine::ProgramsState;

/// An active `reset` or `black-hole` fault.
pub(super) struct ConnectionFault {
    link: NodeSets,
    /// The index of the only connection to affect, or `None` for all connections.
    index: Option<u32>,
    is_black_hole: bool,
    /// The affected connections. The list is empty while the fault waits for an open connection.
    affected: Vec<OpenConnection>,
}

impl ProgramsState {
    /// Starts a fault that affects the connections that are open at the next poll.
    pub(super) fn begin_connection_fault(
        &mut self,
        step_id: u32,
        link: NodeSets,
        index: Option<u32>,
        is_black_hole: bool,
    ) {
        self.faults.connections.insert(step_id, ConnectionFault { link, index, is_black_hole, affected: Vec::new() });
    }

    /// Applies each waiting fault for which a connection is open.
    pub(super) fn poll_connection_faults(&mut self) {
        let mut faults = std::mem::take(&mut self.faults.connections);
        for (&step_id, fault) in faults.iter_mut().filter(|(_, fault)| fault.affected.is_empty()) {
            fault.affected = self.select_connections(fault);
            for connection in &fault.affected {
                if fault.is_black_hole {
                    self.silence_connection(connection);
                    self.faults.count_effect(step_id, "connections silenced");
                } else {
                    self.reset_connection(connection);
                    self.faults.count_effect(step_id, "connections reset");
                }
            }
        }
        self.faults.connections = faults;
    }

    /// Ends a fault. A black hole has lost data that the middlebox will never deliver, so its connections are reset.
    pub(super) fn end_connection_fault(&mut self, step_id: u32) {
        for connection in self.faults.connections.remove(&step_id).into_iter().flat_map(|fault| fault.affected) {
            self.reset_connection(&connection);
        }
    }

    fn select_connections(&self, fault: &ConnectionFault) -> Vec<OpenConnection> {
        let is_on_link = |connection: &OpenConnection| {
            self.nodes_of(connection).is_some_and(|(caller, server)| {
                fault.link.contains(caller, server) || fault.link.contains(server, caller)
            })
        };
        let mut connections: Vec<OpenConnection> = self
            .transport
            .open_connections()
            .filter(|connection| connection.is_healthy && is_on_link(connection))
            .collect();
        let Some(index) = fault.index else { return connections };
        connections.sort_by_key(|connection| Reverse(connection.last_used_at));
        (index as usize).checked_rem(connections.len()).map(|index| connections[index]).into_iter().collect()
    }

    /// Drops all packets of a connection from now on.
    pub(super) fn silence_connection(&mut self, connection: &OpenConnection) {
        self.transport.force_way(connection.caller_end, Way::Cut);
        self.transport.force_way(connection.server_end, Way::Cut);
    }

    /// Resets both ends of a connection, unless it has already ended.
    pub(super) fn reset_connection(&mut self, connection: &OpenConnection) {
        self.transport.report_injected_reset(self.engine.now(), connection);
        if let Err(error) = self.transport.reset_connection(connection, &mut self.engine) {
            self.fail(error);
        }
    }
}
