//! Resets the connections between simulated hosts, or silences them, while both processes keep running.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use netsplit_nemesis::inject::ProgramFaultEvent;
use netsplit_nemesis::{Fault, Step};
use netsplit_runtime::net::conditions::LinkConditions;
use netsplit_runtime::net::tcp::OpenConnection;

/// The `reset` and `black-hole` faults that wait for an open connection, by the ID of their step.
#[derive(Clone, Default)]
pub(super) struct ConnectionFaults(BTreeMap<u32, WaitingFault>);

#[derive(Clone)]
struct WaitingFault {
    /// The pairs of a caller and a server.
    links: BTreeSet<(String, String)>,
    /// The index of the only connection to affect, or `None` for all connections.
    index: Option<u32>,
    is_black_hole: bool,
}

impl ConnectionFaults {
    /// Starts the fault of `step` on the connections between the `targets` and their peers.
    pub(super) fn begin<'h>(&mut self, step: &Step, targets: &[String], hosts: impl Iterator<Item = &'h String>) {
        let (Fault::Reset { peers, connection, .. } | Fault::BlackHole { peers, connection, .. }) = &step.fault else {
            return;
        };

        let mut links = BTreeSet::new();
        for peer in hosts.filter(|host| peers.is_empty() || peers.contains(host)) {
            for target in targets.iter().filter(|target| *target != peer) {
                links.insert((target.clone(), peer.clone()));
                links.insert((peer.clone(), target.clone()));
            }
        }

        let is_black_hole = matches!(step.fault, Fault::BlackHole { .. });
        self.0.insert(step.id, WaitingFault { links, index: *connection, is_black_hole });
    }

    /// Stops waiting for a connection. Silenced connections stay silent.
    pub(super) fn end(&mut self, step_id: u32) {
        self.0.remove(&step_id);
    }

    /// Applies each fault for which a connection is open, and returns one effect for each connection.
    pub(super) fn poll(&mut self, network: &LinkConditions) -> Vec<ProgramFaultEvent> {
        let mut effects = Vec::new();
        self.0.retain(|&step_id, fault| {
            let connections = fault.select_connections(network);
            for connection in &connections {
                let label = if fault.is_black_hole {
                    connection.silence();
                    "connections silenced"
                } else {
                    connection.reset();
                    "connections reset"
                };
                effects.push(ProgramFaultEvent::Effect { step_id, label });
            }
            connections.is_empty()
        });
        effects
    }
}

impl WaitingFault {
    fn select_connections(&self, network: &LinkConditions) -> Vec<OpenConnection> {
        let kernels =
            self.links.iter().filter_map(|(caller, server)| network.kernel(caller).zip(network.kernel(server)));
        let mut connections: Vec<_> = kernels.flat_map(|(caller, server)| caller.connections_to(&server)).collect();
        let Some(index) = self.index else { return connections };

        connections.sort_by_key(|connection| Reverse(connection.last_used_at));
        let position = (index as usize).checked_rem(connections.len());
        Vec::from_iter(position.map(|position| connections.swap_remove(position)))
    }
}
