//! Hashes whose values programs can observe, and which therefore must be the same in every build.
//!
//! The standard library specifies neither its hash function nor the bytes that a `Hash` implementation feeds to it.
//! This module fixes both: SipHash-1-3 with a zero key, over an explicit encoding.

use std::net::{IpAddr, SocketAddr};

use siphasher::sip::SipHasher13;

/// Returns the hash from which a node's machine ID is derived.
pub(crate) fn hash_name(name: &str) -> u64 {
    SipHasher13::new().hash(&[name.as_bytes(), &[0xff]].concat())
}

/// Returns the hash that selects one of several sockets sharing a port.
pub(crate) fn hash_route(seed: u64, from: SocketAddr, to: SocketAddr) -> u64 {
    SipHasher13::new().hash(&[&seed.to_le_bytes()[..], &encode_address(to), &encode_address(from)].concat())
}

fn encode_address(address: SocketAddr) -> Vec<u8> {
    let port = address.port().to_le_bytes();
    match address.ip() {
        IpAddr::V4(ip) => [&0_u64.to_le_bytes()[..], &ip.octets(), &port].concat(),
        // The flow label and the scope id are always zero in the engine.
        IpAddr::V6(ip) => [&1_u64.to_le_bytes()[..], &ip.octets(), &port, &[0; 8]].concat(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hashes_keep_the_values_that_stored_capsules_depend_on() {
        let route_hash = |from: &str, to: &str| hash_route(7, from.parse().unwrap(), to.parse().unwrap());
        assert_eq!(hash_name("n1"), 0x3d74_f557_4b97_7184);
        assert_eq!(route_hash("10.0.1.1:40000", "10.0.0.2:80"), 0xa8e1_6aa1_3cd1_188c);
        assert_eq!(route_hash("[::1]:32768", "[::1]:8080"), 0x1a2e_48f9_567e_003b);
    }
}
