//! Assigns addresses to a cluster's hosts. Each node has two loopback ports, one for clients and one for peers. The
//! first port and the number of nodes determine all of the ports.

use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::sync::Arc;

use netsplit_runtime::net::AddressBook;
use netsplit_runtime::node::{HTTP_PORT, PEER_PORT, REDIS_HOST, REDIS_PORT};

/// The offset from a node's client port to its peer port. With more nodes than this, the two port ranges would overlap.
const PEER_PORT_OFFSET: u16 = 100;

/// The maximum number of nodes in a cluster.
pub const MAX_NODES: u16 = PEER_PORT_OFFSET;

/// The maximum number of attempts to find a range of free ports.
const MAX_ATTEMPTS: usize = 100;

/// An error from assigning ports to a cluster.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LayoutError {
    /// The number of nodes is out of range.
    #[error("--nodes must be between 1 and {MAX_NODES}, not {0}")]
    Nodes(u16),
    /// The highest port would exceed 65535.
    #[error("{nodes} nodes starting at port {first_port} would need ports above 65535; choose a lower --port")]
    Ports {
        /// The number of nodes.
        nodes: u16,
        /// The client port of the first node.
        first_port: u16,
    },
    /// A port could not be bound, usually because it is in use.
    #[error("cannot listen on port {port}: {reason}; choose another --port, or use --port 0 to pick free ports")]
    Taken {
        /// The port that could not be bound.
        port: u16,
        /// The operating system's error message.
        reason: String,
    },
}

/// The addresses of a cluster's hosts.
#[derive(Clone, Debug)]
pub struct Layout {
    node_count: u16,
    first_port: u16,
    redis_addr: Option<SocketAddr>,
}

impl Layout {
    /// Creates a layout of `node_count` nodes with consecutive client ports that start at `first_port`.
    pub fn new(node_count: u16, first_port: u16) -> Result<Layout, LayoutError> {
        if !(1..=MAX_NODES).contains(&node_count) {
            return Err(LayoutError::Nodes(node_count));
        }
        if first_port.checked_add(PEER_PORT_OFFSET + node_count).is_none() {
            return Err(LayoutError::Ports { nodes: node_count, first_port });
        }
        Ok(Layout { node_count, first_port, redis_addr: None })
    }

    /// Creates a layout on ports that are currently free.
    pub fn on_free_ports(node_count: u16) -> Result<Layout, LayoutError> {
        let mut last_error = LayoutError::Nodes(node_count);
        for _ in 0..MAX_ATTEMPTS {
            let attempt = free_port()
                .map_err(|error| LayoutError::Taken { port: 0, reason: error.to_string() })
                .and_then(|port| Layout::new(node_count, port))
                .and_then(|layout| layout.check_ports_free().map(|()| layout));
            match attempt {
                Ok(layout) => return Ok(layout),
                Err(error) => last_error = error,
            }
        }
        Err(last_error)
    }

    /// Sets the address of the Redis server that the nodes use.
    #[must_use]
    pub fn with_redis(self, redis: Option<SocketAddr>) -> Layout {
        Layout { redis_addr: redis, ..self }
    }

    /// Checks that every port can be bound. The error names the first port that is unavailable.
    pub fn check_ports_free(&self) -> Result<(), LayoutError> {
        for address in self.node_names().iter().flat_map(|name| [self.client_addr(name), self.peer_addr(name)]) {
            TcpListener::bind(address)
                .map_err(|error| LayoutError::Taken { port: address.port(), reason: error.kind().to_string() })?;
        }
        Ok(())
    }

    /// Returns the node names: `n1`, `n2` and so on.
    pub fn node_names(&self) -> Vec<Arc<str>> {
        (1..=self.node_count).map(|number| format!("n{number}").into()).collect()
    }

    /// Returns the client port of the first node.
    pub fn first_port(&self) -> u16 {
        self.first_port
    }

    /// Returns the address of the Redis server, if there is one.
    pub fn redis(&self) -> Option<SocketAddr> {
        self.redis_addr
    }

    /// Returns the address on which a node accepts client connections.
    pub fn client_addr(&self, node: &str) -> SocketAddr {
        loopback_addr(self.first_port + node_index(node))
    }

    fn peer_addr(&self, node: &str) -> SocketAddr {
        loopback_addr(self.first_port + PEER_PORT_OFFSET + node_index(node))
    }

    /// Returns the map from host names and ports to real addresses, which a node's network layer needs.
    pub fn address_book(&self) -> AddressBook {
        let mut address_book = AddressBook::new();
        for name in self.node_names() {
            address_book.insert((name.clone(), HTTP_PORT), self.client_addr(&name));
            address_book.insert((name.clone(), PEER_PORT), self.peer_addr(&name));
        }
        address_book.extend(self.redis_addr.map(|redis| ((REDIS_HOST.into(), REDIS_PORT), redis)));
        address_book
    }
}

fn node_index(node: &str) -> u16 {
    let number: u16 = node.trim_start_matches('n').parse().expect("the names are n1, n2, …");
    number - 1
}

fn loopback_addr(port: u16) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, port).into()
}

/// Returns a loopback port that is currently unused.
pub(crate) fn free_port() -> std::io::Result<u16> {
    Ok(TcpListener::bind(loopback_addr(0))?.local_addr()?.port())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_ports_are_distinct() {
        let layout = Layout::new(MAX_NODES, 8001).unwrap();
        let addresses: std::collections::BTreeSet<SocketAddr> = layout.address_book().into_values().collect();
        assert_eq!(addresses.len(), 2 * usize::from(MAX_NODES));
        assert_eq!(layout.client_addr("n3"), "127.0.0.1:8003".parse().unwrap());
    }

    #[test]
    fn reports_out_of_range_and_occupied_ports() {
        assert_eq!(Layout::new(3, 65_500).unwrap_err(), LayoutError::Ports { nodes: 3, first_port: 65_500 });
        assert_eq!(Layout::new(0, 8001).unwrap_err(), LayoutError::Nodes(0));
        let layout = Layout::on_free_ports(3).unwrap();
        let _listener = TcpListener::bind(layout.peer_addr("n2")).unwrap();
        let error = layout.check_ports_free().unwrap_err();
        assert!(matches!(error, LayoutError::Taken { port, .. } if port == layout.peer_addr("n2").port()), "{error}");
    }
}
