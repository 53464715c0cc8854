//! Makes host name lookups fail, and moves nodes to new IP addresses.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddrV4};

use netsplit_core::recording::log_capture::with_host;
use netsplit_processes::{Event, Refusal};

use crate::simulate::processes::engine::ProgramsState;

/// The start of the range from which new addresses are assigned. No node or client starts in this range.
const NEW_ADDRESS_BASE: Ipv4Addr = Ipv4Addr::new(10, 128, 0, 1);

/// The state of the `dns` faults, and the addresses that nodes have left.
#[derive(Default)]
pub(super) struct AddressFaults {
    /// The indexes of the nodes whose lookups fail, keyed by step ID.
    dns_failures: BTreeMap<u32, Vec<usize>>,
    /// The index of the node that used to have each address.
    old_addresses: BTreeMap<Ipv4Addr, usize>,
}

impl ProgramsState {
    /// Hides the names of all other nodes from the nodes in `node_indexes`.
    pub(super) fn begin_dns_failure(&mut self, step_id: u32, node_indexes: Vec<usize>) {
        for &node_index in &node_indexes {
            self.engine.set_name_resolution(self.nodes[node_index].id, false);
        }
        self.faults.addresses.dns_failures.insert(step_id, node_indexes);
    }

    /// Restores the lookups of each node that no other fault affects.
    pub(super) fn end_dns_failure(&mut self, step_id: u32) {
        for node_index in self.faults.addresses.dns_failures.remove(&step_id).unwrap_or_default() {
            let id = self.nodes[node_index].id;
            if self.engine.take_failed_lookup(id) {
                self.faults.count_effect(step_id, "nodes with failed lookups");
            }
            let is_failing = self.faults.addresses.dns_failures.values().any(|indexes| indexes.contains(&node_index));
            self.engine.set_name_resolution(id, !is_failing);
        }
    }

    /// Moves a stopped node to an unused address. Its host names resolve to the new address from now on.
    pub(super) fn assign_new_address(&mut self, node_index: usize) {
        let (node, old_addresses) = (&mut self.nodes[node_index], &mut self.faults.addresses.old_addresses);
        let used_count = u32::try_from(old_addresses.len()).expect("the number of faults is limited");
        let address = Ipv4Addr::from_bits(NEW_ADDRESS_BASE.to_bits() + used_count);
        old_addresses.insert(std::mem::replace(&mut node.address, address), node_index);
        self.engine.set_address(node.id, address);
        self.transport.add_host(address, node.id);
        self.links.add_host(address, &node.name);
        with_host(&node.name, || tracing::info!("nemesis: the new address is {address}"));
    }

    /// Fails a node's connection to an address that another node has left. Client programs receive the nodes' first
    /// addresses from netsplit, so their connections are redirected instead. Returns `None` if the connection fails.
    pub(super) fn route_dial(&mut self, event: Event) -> Option<Event> {
        let Event::Dials { end, node, from, to } = event else { return Some(event) };
        let Some(&moved_index) = self.faults.addresses.old_addresses.get(to.ip()) else { return Some(event) };
        let (caller, server) = (&self.nodes[node.0], &self.nodes[moved_index]);
        if !super::is_node(&caller.name) {
            return Some(Event::Dials { end, node, from, to: SocketAddrV4::new(server.address, to.port()) });
        }
        with_host(&caller.name, || {
            tracing::warn!("{to} is an old address of {}, so the connection fails", server.name);
        });
        self.engine.refuse(end, Refusal::Unreachable);
        None
    }
}
