//! Which host and port a name of the protocol stands for: `n1` is a host, `c3` a port of the clients' host.

use std::sync::Arc;

use netsplit_nemesis::CLIENTS;
use netsplit_runtime::net::datagram::Exchange;

use super::services::SERVICES;

/// Nodes and services take messages here.
pub(super) const PORT: u16 = 1;

/// The client that starts the nodes, of which the network never hears.
pub(super) const INIT_CLIENT: &str = "c0";

/// The first client's port is the first that the simulated network gives away.
const CLIENT_PORT_BASE: u16 = 49_151;

/// The name of the client on this port.
pub(super) fn client_name(port: u16) -> String {
    format!("c{}", port.saturating_sub(CLIENT_PORT_BASE))
}

/// The port of the client of this name.
fn client_port(name: &str) -> Option<u16> {
    let number: u16 = name.strip_prefix('c')?.parse().ok()?;
    CLIENT_PORT_BASE.checked_add(number)
}

/// Where a message to `name` goes; `None` if there is nobody of this name.
pub(super) fn resolve(name: &str, nodes: &[Arc<str>]) -> Option<(Arc<str>, u16)> {
    let host = nodes.iter().find(|node| &***node == name).cloned();
    let host = host.or_else(|| SERVICES.contains(&name).then(|| name.into()));
    host.map(|host| (host, PORT)).or_else(|| Some((CLIENTS.into(), client_port(name)?)))
}

/// The exchange of a client's request and its answer.
pub(super) fn exchange(client: &str, msg_id: u64, is_response: bool) -> Exchange {
    let port = client_port(client).unwrap_or_default();
    // Clients have one request open each, and few of them have equal numbers this way.
    let number = (u64::from(port) * 251).wrapping_add(msg_id) % (1 << 16);
    Exchange { number: u16::try_from(number).expect("a remainder modulo 2^16 fits in u16"), is_answer: is_response }
}
