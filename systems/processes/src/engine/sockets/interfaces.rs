//! Emulates the `ioctl` requests that describe network interfaces, which Java, `MariaDB` and ifconfig use. See
//! `netdevice(7)`.

use std::net::Ipv4Addr;

use nix::errno::Errno;
use nix::libc;

use super::addresses::IpFamily;
use super::netlink::{BROADCAST_ADDRESS, INTERFACES, Interface, PREFIX_LENGTH};
use crate::engine::{Action, Call, CallResult, DescriptorKind, Engine};

/// The size of the interface name at the start of an `ifreq`.
const IFNAME_BYTES: usize = 16;
/// The size of an `ifreq`.
const IFREQ_BYTES: usize = 40;

impl Engine {
    /// Handles an `ioctl` that queries a network interface. Returns `None` for any other `ioctl`.
    pub(crate) fn handle_interface_ioctl(&mut self, call: &Call) -> CallResult<Option<Action>> {
        let (request, argp, memory) = (u64::from(call.args[1] as u32), call.args[2], call.memory());
        if !(libc::SIOCGIFNAME..=libc::SIOCGIFINDEX).contains(&request) {
            return Ok(None);
        }
        // Any socket will do: `if_nametoindex` uses a Unix socket.
        if self.descriptor(call, call.fd())?.kind != DescriptorKind::Socket {
            return Ok(None);
        }
        let node_ip = self.node(call).machine.address;
        if request == libc::SIOCGIFCONF {
            let entries: Vec<u8> = INTERFACES
                .iter()
                .flat_map(|interface| encode_ifreq(interface, &encode_ipv4_sockaddr(interface.address(node_ip))))
                .collect();
            let capacity = memory.read_u32(argp)? as usize / IFREQ_BYTES * IFREQ_BYTES;
            let buffer_address = memory.read_u64(argp + 8)?;
            // A null buffer requests only the length of the list.
            let payload = if buffer_address == 0 { &entries[..] } else { &entries[..entries.len().min(capacity)] };
            if buffer_address != 0 {
                memory.write(buffer_address, payload)?;
            }
            memory.write(argp, &(payload.len() as u32).to_le_bytes())?;
            return Ok(Some(Action::Return(0)));
        }
        let ifreq = memory.read_bytes(argp, IFREQ_BYTES)?;
        let ifindex = u32::from_le_bytes(ifreq[IFNAME_BYTES..IFNAME_BYTES + 4].try_into().expect("4 bytes"));
        let is_requested = |interface: &&Interface| match request {
            libc::SIOCGIFNAME => interface.index == ifindex,
            _ => ifreq.starts_with(interface.name),
        };
        let interface = INTERFACES.iter().find(is_requested).ok_or(Errno::ENODEV)?;
        let is_loopback = interface.hardware_type == libc::ARPHRD_LOOPBACK;
        let payload = match request {
            libc::SIOCGIFNAME => ifreq[IFNAME_BYTES..].to_vec(),
            libc::SIOCGIFFLAGS => (interface.flags as u16).to_le_bytes().to_vec(),
            libc::SIOCGIFADDR => encode_ipv4_sockaddr(interface.address(node_ip)),
            libc::SIOCGIFBRDADDR => {
                encode_ipv4_sockaddr(if is_loopback { Ipv4Addr::UNSPECIFIED } else { BROADCAST_ADDRESS })
            }
            libc::SIOCGIFNETMASK => encode_ipv4_sockaddr(Ipv4Addr::from(u32::MAX << (32 - u32::from(PREFIX_LENGTH)))),
            libc::SIOCGIFMTU => interface.mtu.to_le_bytes().to_vec(),
            libc::SIOCGIFINDEX => interface.index.to_le_bytes().to_vec(),
            libc::SIOCGIFMETRIC => vec![0; 4],
            // The Ethernet address is a locally administered MAC address that contains the node's IP address.
            libc::SIOCGIFHWADDR if is_loopback => [&interface.hardware_type.to_le_bytes()[..], &[0; 6]].concat(),
            libc::SIOCGIFHWADDR => [&interface.hardware_type.to_le_bytes()[..], &[2, 0], &node_ip.octets()].concat(),
            _ => return Err(Errno::EPERM.into()),
        };
        memory.write(argp, &encode_ifreq(interface, &payload))?;
        Ok(Some(Action::Return(0)))
    }
}

impl Interface {
    fn address(&self, node_ip: Ipv4Addr) -> Ipv4Addr {
        if self.hardware_type == libc::ARPHRD_LOOPBACK { Ipv4Addr::LOCALHOST } else { node_ip }
    }
}

fn encode_ipv4_sockaddr(ip: Ipv4Addr) -> Vec<u8> {
    IpFamily::V4.encode_sockaddr((ip, 0).into())
}

fn encode_ifreq(interface: &Interface, payload: &[u8]) -> Vec<u8> {
    let mut ifreq = interface.name.to_vec();
    ifreq.resize(IFNAME_BYTES, 0);
    ifreq.extend(payload);
    ifreq.resize(IFREQ_BYTES, 0);
    ifreq
}
