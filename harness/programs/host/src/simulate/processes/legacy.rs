//! Ends the connections that a partition has damaged, in plans that lack `Behavior::ProgramKernels`, or
//! `Behavior::Kernels` if the nodes are Rust code. These plans use turmoil's TCP, which never retransmits.

use super::connection::ConnectionEvent;
use super::engine::{Programs, ProgramsState};

impl Programs {
    /// Breaks the connections between two hosts and notifies their programs.
    pub(crate) fn lose_connections(&self, a: &str, b: &str) {
        let ProgramsState { connections, nodes, .. } = &*self.0.borrow();
        for connection in connections.values() {
            let connection_hosts = [nodes[connection.node_index].name.as_str(), &connection.peer];
            if connection_hosts == [a, b] || connection_hosts == [b, a] {
                // Sending fails only if the connection has just ended.
                let _ = connection.events_tx.send(ConnectionEvent::Lost);
            }
        }
    }
}
