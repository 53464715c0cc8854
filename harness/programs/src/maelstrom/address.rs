//! Maps Maelstrom names to hosts and ports. For example, `n1` is a host, and `c3` is a port on the client host.

use std::sync::Arc;

use netsplit_nemesis::CLIENTS;
use netsplit_runtime::net::datagram::Exchange;

use super::services::SERVICES;

/// The port on which nodes and services receive messages.
pub(super) const PORT: u16 = 1;

/// The name of the client that initializes the nodes. Its messages bypass the network.
pub(super) const INIT_CLIENT: &str = "c0";

/// One less than the first ephemeral port of the simulated network, which belongs to client `c1`.
const CLIENT_PORT_BASE: u16 = 49_151;

/// Returns the name of the client that uses `port`.
pub(super) fn client_name(port: u16) -> String {
    format!("c{}", port.saturating_sub(CLIENT_PORT_BASE))
}

/// Returns the port of the client called `name`.
fn client_port(name: &str) -> Option<u16> {
    let number: u16 = name.strip_prefix('c')?.parse().ok()?;
    CLIENT_PORT_BASE.checked_add(number)
}

/// Returns the host and port for `name`, or `None` if the name is unknown.
pub(super) fn resolve(name: &str, nodes: &[Arc<str>]) -> Option<(Arc<str>, u16)> {
    let host = nodes.iter().find(|node| &***node == name).cloned();
    let host = host.or_else(|| SERVICES.contains(&name).then(|| name.into()));
    host.map(|host| (host, PORT)).or_else(|| Some((CLIENTS.into(), client_port(name)?)))
}

/// Returns the exchange ID that links a client's request to its response.
pub(super) fn exchange_id(client: &str, msg_id: u64, is_response: bool) -> Exchange {
    let port = client_port(client).unwrap_or_default();
    // Each client has only one request in flight, so this hash rarely collides.
    let number = (u64::from(port) * 251).wrapping_add(msg_id) % (1 << 16);
    Exchange { number: u16::try_from(number).expect("a remainder modulo 2^16 fits in u16"), is_answer: is_response }
}
