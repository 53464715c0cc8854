//! The program that a node runs, and the IP addresses that programs use to reach each other.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};

use netsplit_runtime::platform::listen_address;
use serde::{Deserialize, Serialize};

/// The program that a node runs, with all placeholders filled in.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeProgram {
    /// The program, as a path or a name on `PATH`, followed by its arguments.
    pub command: Vec<String>,
    /// A setup command that runs to completion before the node's first start, in the same form as `command`. Empty if
    /// there is no setup command.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub prepare: Vec<String>,
    /// The program's environment variables. The program inherits no variables from netsplit, but it is given `PATH`,
    /// `HOME` (the node's directory), `LANG` and `TZ`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub environment: BTreeMap<String, String>,
    /// Files to write to the node's working directory before the first start. Each key is a file name, which may
    /// include directories, and each value is the file's contents.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub files: BTreeMap<String, String>,
}

/// The source address that programs see for built-in clients, which are not programs themselves.
pub const CLIENTS_ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 0, 255, 1);

/// Returns the IP address of `node`, for programs that need the addresses of their peers. Panics if `node` is not in
/// `nodes`.
pub fn address(nodes: &[String], node: &str) -> IpAddr {
    ipv4_address(nodes, node).into()
}

fn ipv4_address(nodes: &[String], node: &str) -> Ipv4Addr {
    node_address(nodes.iter().position(|name| name == node).expect("a node of the cluster"))
}

/// Returns the address on which the node's program listens in real-time mode. Only netsplit connects to this address,
/// because it proxies all connections.
pub fn listening_address(nodes: &[String], node: &str) -> Ipv4Addr {
    listen_address(ipv4_address(nodes, node))
}

/// Returns the IP address of the node at index `index`. The first node has the address 10.0.0.1.
pub fn node_address(index: usize) -> Ipv4Addr {
    let number = u16::try_from(index + 1).expect("a cluster has fewer than 65,536 nodes");
    let [high, low] = number.to_be_bytes();
    Ipv4Addr::new(10, 0, high, low)
}

/// Returns the IP address of the client program at index `index`. The first client has the address 10.1.0.1.
pub fn client_address(index: usize) -> Ipv4Addr {
    let [_, _, high, low] = node_address(index).octets();
    Ipv4Addr::new(10, 1, high, low)
}
