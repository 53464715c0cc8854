//! What a node of real programs runs, and the addresses by which the programs know one another.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};

use netsplit_processes::listen_address;
use serde::{Deserialize, Serialize};

/// The program that a node runs; its text is already filled in.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeProgram {
    /// The program first: a path, or a name on the PATH. Then its arguments.
    pub command: Vec<String>,
    /// A program that runs to its end before the first start: a path or a name, and its arguments. None if empty.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub prepare: Vec<String>,
    /// Variables of its environment. It gets none of netsplit's own, but a `PATH`, a `HOME` (the node's folder), `LANG` and `TZ`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub environment: BTreeMap<String, String>,
    /// Files that are written to the node's folder, in which the program starts, before its first start: their names, which may
    /// have folders in them, and their content.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub files: BTreeMap<String, String>,
}

/// The address that programs see of clients that are none.
pub const CLIENTS_ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 0, 255, 1);

/// The address of the host of this name among `nodes`, for programs that want to know their peers. Panics if it is none of them.
pub fn address(nodes: &[String], node: &str) -> IpAddr {
    ipv4_address(nodes, node).into()
}

fn ipv4_address(nodes: &[String], node: &str) -> Ipv4Addr {
    node_address(nodes.iter().position(|name| name == node).expect("a node of the cluster"))
}

/// Where its program listens in real time: only netsplit reaches it there, which carries all connections.
pub fn listening_address(nodes: &[String], node: &str) -> Ipv4Addr {
    listen_address(ipv4_address(nodes, node))
}

/// The address of the node that is at this position: 10.0.0.1 for the first.
pub fn node_address(index: usize) -> Ipv4Addr {
    let number = u16::try_from(index + 1).expect("a cluster has fewer than 65,536 nodes");
    let [high, low] = number.to_be_bytes();
    Ipv4Addr::new(10, 0, high, low)
}

/// The address of the client that is at this position and is a program: 10.1.0.1 for the first.
pub fn client_address(index: usize) -> Ipv4Addr {
    let [_, _, high, low] = node_address(index).octets();
    Ipv4Addr::new(10, 1, high, low)
}
