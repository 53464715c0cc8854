//! Assigns loopback addresses to the nodes of a real-time cluster. Each node has two addresses. Peers connect to the
//! proxy address, where netsplit accepts connections on the node's behalf. The node's program listens on the second
//! address.

use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, TcpListener};

use crate::{NodeId, listen_address};

/// A process claims all addresses of a run by listening on this port at the run's first address.
const CLAIM_PORT: u16 = 47_111;

/// The loopback addresses of one run. For run R and node N, 127.R.1.N is the proxy address and 127.R.2.N is the address
/// that the program listens on.
#[derive(Debug)]
pub(super) struct Addresses {
    run_id: u8,
    /// The address of each node as it appears in the cluster's configuration.
    configured_ips: Vec<Ipv4Addr>,
    /// Reserves the address range for as long as it is open.
    _claim_listener: TcpListener,
}

impl Addresses {
    /// Claims the first address range that no other run on this machine is using.
    pub(super) fn claim() -> io::Result<Addresses> {
        for run_id in 1..u8::MAX {
            match TcpListener::bind((Ipv4Addr::new(127, run_id, 0, 1), CLAIM_PORT)) {
                Ok(claim_listener) => {
                    return Ok(Addresses { run_id, configured_ips: Vec::new(), _claim_listener: claim_listener });
                }
                Err(error) if error.kind() == ErrorKind::AddrInUse => {}
                Err(error) => return Err(error),
            }
        }
        Err(ErrorKind::AddrInUse.into())
    }

    /// Adds the next node, with the address that the configuration uses for it.
    pub(super) fn add(&mut self, address: Ipv4Addr) {
        self.configured_ips.push(address);
    }

    /// Returns the address at which peers connect to a node.
    pub(super) fn proxy_ip(&self, node: NodeId) -> Ipv4Addr {
        self.loopback_ip(1, node)
    }

    /// Returns the address on which a node's program listens.
    pub(super) fn listen_ip(&self, node: NodeId) -> Ipv4Addr {
        self.loopback_ip(2, node)
    }

    fn loopback_ip(&self, subnet: u8, node: NodeId) -> Ipv4Addr {
        let host_number = u8::try_from(node.0 + 1).expect("a real-time cluster has fewer than 255 nodes");
        Ipv4Addr::new(127, self.run_id, subnet, host_number)
    }

    /// Replaces the configured node addresses in `text` with their loopback addresses.
    pub(super) fn substitute(&self, text: &str) -> String {
        let is_address_char = |c: char| c.is_ascii_digit() || c == '.';
        let mut result = String::with_capacity(text.len());
        let mut rest = text;
        while let Some(start) = rest.find(is_address_char) {
            let end = rest[start..].find(|c| !is_address_char(c)).map_or(rest.len(), |length| start + length);
            // Trailing dots may be punctuation.
            let candidate = rest[start..end].trim_end_matches('.');
            let dots = &rest[start + candidate.len()..end];
            result.push_str(&rest[..start]);
            match candidate.parse().ok().and_then(|address| self.real_address(address)) {
                Some(address) => result.push_str(&address.to_string()),
                None => result.push_str(candidate),
            }
            result.push_str(dots);
            rest = &rest[end..];
        }
        result + rest
    }

    fn real_address(&self, address: Ipv4Addr) -> Option<Ipv4Addr> {
        self.configured_ips.iter().enumerate().find_map(|(index, node_address)| match address {
            _ if address == *node_address => Some(self.proxy_ip(NodeId(index))),
            _ if address == listen_address(*node_address) => Some(self.listen_ip(NodeId(index))),
            _ => None,
        })
    }
}

// macOS has no loopback address other than 127.0.0.1 by default.
#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use super::*;

    #[test]
    fn substitutes_both_node_addresses_and_keeps_other_numbers() {
        let mut addresses = Addresses::claim().expect("loopback addresses are available");
        let run_id = addresses.run_id;
        for number in [1, 2, 12] {
            addresses.add(Ipv4Addr::new(10, 0, 0, number));
        }
        let listen_ip = listen_address(Ipv4Addr::new(10, 0, 0, 2));
        let text = format!("--listen {listen_ip}:80 --peers 10.0.0.1:80,10.0.0.12:80");
        let expected = format!("--listen 127.{run_id}.2.2:80 --peers 127.{run_id}.1.1:80,127.{run_id}.1.3:80");
        assert_eq!(addresses.substitute(&text), expected);
        assert_eq!(addresses.substitute("I am 10.0.0.2."), format!("I am 127.{run_id}.1.2."));
        let unrelated_text = "v1.2, 10.0.0.1.5, 10.0.0.3 and … 3.";
        assert_eq!(addresses.substitute(unrelated_text), unrelated_text);
    }

    #[test]
    fn two_runs_share_no_address() {
        let [first_run, second_run] = [(); 2].map(|()| Addresses::claim().expect("loopback addresses are available"));
        assert_ne!(first_run.run_id, second_run.run_id);
    }
}
