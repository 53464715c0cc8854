//! Emulates the netlink lists of interfaces and addresses, which `getifaddrs` and Go request. Each node has `lo` and
//! `eth0`. See `rtnetlink(7)`.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use nix::errno::Errno;
use nix::libc;

use super::control::IpHeader;
use super::inbox::Message;
use crate::engine::{Call, CallResult, Engine};

/// A network interface, with its index, name, hardware type, flags and MTU.
pub(super) struct Interface {
    pub(super) index: u32,
    pub(super) name: &'static [u8],
    pub(super) hardware_type: u16,
    pub(super) flags: u32,
    pub(super) mtu: u32,
}

pub(super) const INTERFACES: [Interface; 2] = [
    // IFF_UP, IFF_LOOPBACK, IFF_RUNNING and IFF_LOWER_UP
    Interface { index: 1, name: b"lo\0", hardware_type: libc::ARPHRD_LOOPBACK, flags: 0x1_0049, mtu: 65536 },
    // IFF_UP, IFF_BROADCAST, IFF_RUNNING, IFF_MULTICAST and IFF_LOWER_UP
    Interface { index: 2, name: b"eth0\0", hardware_type: libc::ARPHRD_ETHER, flags: 0x1_1043, mtu: 1500 },
];

/// All nodes and clients are in 10.0.0.0/8.
pub(super) const PREFIX_LENGTH: u8 = 8;
pub(super) const BROADCAST_ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 255, 255, 255);

/// The size of the `nlmsghdr` that starts every message. This is also the minimum size of a request.
const NLMSGHDR_BYTES: usize = 16;

impl Engine {
    /// Handles a netlink request and queues the response. Returns the length of the request.
    pub(crate) fn handle_netlink_request(&mut self, call: &Call, inode: u64, request: &[u8]) -> CallResult<usize> {
        let Some((header, body)) = request.split_first_chunk::<NLMSGHDR_BYTES>() else {
            return Err(Errno::EINVAL.into());
        };
        let message_type = u16::from_le_bytes([header[4], header[5]]);
        let sequence = [header[8], header[9], header[10], header[11]];
        let port_id = self.process(call).virtual_pid;
        let node_ip = self.node(call).machine.address;
        let family = body.first().copied().map_or(0, i32::from);
        let encode_message = |message_type: u16, flags: i32, body: &[u8]| {
            let length = (NLMSGHDR_BYTES + body.len()) as u32;
            let mut bytes = length.to_le_bytes().to_vec();
            bytes.extend(message_type.to_le_bytes().into_iter().chain((flags as u16).to_le_bytes()));
            bytes.extend(sequence.into_iter().chain(port_id.to_le_bytes()).chain(body.iter().copied()));
            bytes
        };
        let entries: Vec<Vec<u8>> = match message_type {
            libc::RTM_GETLINK => INTERFACES
                .iter()
                .map(|interface| {
                    encode_message(libc::RTM_NEWLINK, libc::NLM_F_MULTI, &encode_link_message(interface, node_ip))
                })
                .collect(),
            libc::RTM_GETADDR => {
                let addresses = [(1, Ipv4Addr::LOCALHOST.into()), (2, node_ip.into()), (1, Ipv6Addr::LOCALHOST.into())];
                let matching_addresses =
                    addresses.into_iter().filter(|(_, ip): &(u32, IpAddr)| family == 0 || family == family_of(*ip));
                matching_addresses
                    .map(|(ifindex, ip)| {
                        encode_message(libc::RTM_NEWADDR, libc::NLM_F_MULTI, &encode_address_message(ifindex, ip))
                    })
                    .collect()
            }
            // All other request types get an empty list.
            _ => Vec::new(),
        };
        let done_message = encode_message(libc::NLMSG_DONE as u16, libc::NLM_F_MULTI, &[0; 4]);
        let bytes = entries.into_iter().chain([done_message]).flatten().collect();
        let inbox = self.sockets.inbox(inode).ok_or(Errno::EBADF)?;
        let source_sockaddr = encode_netlink_address(0);
        inbox.push(Message { source_sockaddr, destination: None, header: IpHeader::default(), bytes }, 0, None);
        Ok(request.len())
    }
}

fn family_of(ip: IpAddr) -> i32 {
    if ip.is_ipv4() { libc::AF_INET } else { libc::AF_INET6 }
}

/// Encodes an attribute with its length and type, padded to a multiple of four bytes.
fn encode_attribute(attribute_type: u16, value: &[u8]) -> Vec<u8> {
    let length = 4 + value.len();
    let mut bytes = [&(length as u16).to_le_bytes()[..], &attribute_type.to_le_bytes(), value].concat();
    bytes.resize(length.next_multiple_of(4), 0);
    bytes
}

/// Encodes an `ifinfomsg` with its attributes.
fn encode_link_message(interface: &Interface, node_ip: Ipv4Addr) -> Vec<u8> {
    let Interface { index, name, hardware_type, flags, mtu } = interface;
    let [a, b, c, d] = node_ip.octets();
    let mac_address = if *index == 1 { [0; 6] } else { [2, 0, a, b, c, d] };
    let broadcast_mac = if *index == 1 { [0; 6] } else { [0xff; 6] };
    let mut bytes =
        [&[0; 2][..], &hardware_type.to_le_bytes(), &index.to_le_bytes(), &flags.to_le_bytes(), &[0; 4]].concat();
    bytes.extend(encode_attribute(libc::IFLA_IFNAME, name));
    bytes.extend(encode_attribute(libc::IFLA_MTU, &mtu.to_le_bytes()));
    bytes.extend(encode_attribute(libc::IFLA_ADDRESS, &mac_address));
    bytes.extend(encode_attribute(libc::IFLA_BROADCAST, &broadcast_mac));
    bytes
}

/// Encodes an `ifaddrmsg` with its attributes.
fn encode_address_message(ifindex: u32, ip: IpAddr) -> Vec<u8> {
    let octets = match ip {
        IpAddr::V4(ip) => ip.octets().to_vec(),
        IpAddr::V6(ip) => ip.octets().to_vec(),
    };
    let prefix_length = if ip.is_ipv4() { PREFIX_LENGTH } else { 128 };
    let scope = if ip.is_loopback() { libc::RT_SCOPE_HOST } else { libc::RT_SCOPE_UNIVERSE };
    let mut bytes = vec![family_of(ip) as u8, prefix_length, libc::IFA_F_PERMANENT as u8, scope];
    bytes.extend(ifindex.to_le_bytes());
    bytes.extend(encode_attribute(libc::IFA_ADDRESS, &octets));
    if ip.is_ipv4() {
        let name =
            INTERFACES.iter().find(|interface| interface.index == ifindex).map_or(&b""[..], |interface| interface.name);
        bytes.extend(encode_attribute(libc::IFA_LOCAL, &octets));
        bytes.extend(encode_attribute(libc::IFA_LABEL, name));
    }
    if ifindex == 2 {
        bytes.extend(encode_attribute(libc::IFA_BROADCAST, &BROADCAST_ADDRESS.octets()));
    }
    bytes
}

/// Encodes a `sockaddr_nl`. The kernel has the port ID 0, and a program's socket has its process ID.
pub(super) fn encode_netlink_address(port_id: i32) -> Vec<u8> {
    [&(libc::AF_NETLINK as u16).to_le_bytes()[..], &[0; 2], &port_id.to_le_bytes(), &[0; 4]].concat()
}
