//! Netlink's lists of interfaces and addresses, which `getifaddrs` and Go ask for: rtnetlink(7). Each node has `lo` and `eth0`.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use nix::errno::Errno;
use nix::libc;

use crate::engine::Engine;
use crate::engine::calls::{Call, Fault};
use crate::engine::sockets::control::IpHeader;
use crate::engine::sockets::inbox::Message;
use crate::engine::sockets::ports::Socket;

/// An interface: its number, name, kind, flags and largest packet.
pub(super) struct Interface {
    pub(super) number: u32,
    pub(super) name: &'static [u8],
    pub(super) kind: u16,
    pub(super) flags: u32,
    pub(super) mtu: u32,
}

pub(super) const INTERFACES: [Interface; 2] = [
    // up, loopback, running, and with a lower layer that is up
    Interface { number: 1, name: b"lo\0", kind: libc::ARPHRD_LOOPBACK, flags: 0x1_0049, mtu: 65536 },
    // up, broadcast, running, multicast, and with a lower layer that is up
    Interface { number: 2, name: b"eth0\0", kind: libc::ARPHRD_ETHER, flags: 0x1_1043, mtu: 1500 },
];

/// All nodes and clients are in 10.0.0.0/8.
pub(super) const PREFIX: u8 = 8;
pub(super) const BROADCAST: Ipv4Addr = Ipv4Addr::new(10, 255, 255, 255);

/// The lengths of what stands before every message, and of a question at least.
const HEAD_BYTES: usize = 16;

impl Engine {
    /// Answers a question of a program.
    pub(crate) fn ask_netlink(&mut self, call: &Call, inode: u64, question: &[u8]) -> Result<usize, Fault> {
        let Some((head, body)) = question.split_first_chunk::<HEAD_BYTES>() else { return Err(Errno::EINVAL.into()) };
        let kind = u16::from_le_bytes([head[4], head[5]]);
        let sequence = [head[8], head[9], head[10], head[11]];
        let asker = self.process(call).number;
        let own = self.node(call).machine.address;
        let family = body.first().copied().map_or(0, i32::from);
        let message = |kind: u16, flags: i32, body: &[u8]| {
            let length = (HEAD_BYTES + body.len()) as u32;
            let mut bytes = length.to_le_bytes().to_vec();
            bytes.extend(kind.to_le_bytes().into_iter().chain((flags as u16).to_le_bytes()));
            bytes.extend(sequence.into_iter().chain(asker.to_le_bytes()).chain(body.iter().copied()));
            bytes
        };
        let listed: Vec<Vec<u8>> = match kind {
            libc::RTM_GETLINK => {
                INTERFACES.iter().map(|one| message(libc::RTM_NEWLINK, libc::NLM_F_MULTI, &link(one, own))).collect()
            }
            libc::RTM_GETADDR => {
                let all = [(1, Ipv4Addr::LOCALHOST.into()), (2, own.into()), (1, Ipv6Addr::LOCALHOST.into())];
                let wanted = all.into_iter().filter(|(_, ip): &(u32, IpAddr)| family == 0 || family == family_of(*ip));
                wanted.map(|(number, ip)| message(libc::RTM_NEWADDR, libc::NLM_F_MULTI, &address(number, ip))).collect()
            }
            // Others have no entries.
            _ => Vec::new(),
        };
        let end = message(libc::NLMSG_DONE as u16, libc::NLM_F_MULTI, &[0; 4]);
        let bytes = listed.into_iter().chain([end]).flatten().collect();
        let kernel = [&(libc::AF_NETLINK as u16).to_le_bytes()[..], &[0; 10]].concat();
        let inbox = self.sockets.by_inode.get_mut(&inode).and_then(Socket::inbox).ok_or(Errno::EBADF)?;
        inbox.push(Message { from: kernel, to: None, header: IpHeader::default(), bytes });
        Ok(question.len())
    }

    /// The address of a socket that asks: its number is that of the process.
    pub(crate) fn netlink_name(&mut self, call: &Call) -> Vec<u8> {
        let number = self.process(call).number;
        [&(libc::AF_NETLINK as u16).to_le_bytes()[..], &[0; 2], &number.to_le_bytes(), &[0; 4]].concat()
    }
}

fn family_of(ip: IpAddr) -> i32 {
    if ip.is_ipv4() { libc::AF_INET } else { libc::AF_INET6 }
}

/// An attribute with its kind and length, as long as a multiple of four bytes.
fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let length = 4 + value.len();
    let mut bytes = [&(length as u16).to_le_bytes()[..], &kind.to_le_bytes(), value].concat();
    bytes.resize(length.next_multiple_of(4), 0);
    bytes
}

/// An `ifinfomsg` with its attributes.
fn link(interface: &Interface, own: Ipv4Addr) -> Vec<u8> {
    let Interface { number, name, kind, flags, mtu } = interface;
    let [a, b, c, d] = own.octets();
    let hardware = if *number == 1 { [0; 6] } else { [2, 0, a, b, c, d] };
    let all = if *number == 1 { [0; 6] } else { [0xff; 6] };
    let mut bytes = [&[0; 2][..], &kind.to_le_bytes(), &number.to_le_bytes(), &flags.to_le_bytes(), &[0; 4]].concat();
    bytes.extend(attribute(libc::IFLA_IFNAME, name));
    bytes.extend(attribute(libc::IFLA_MTU, &mtu.to_le_bytes()));
    bytes.extend(attribute(libc::IFLA_ADDRESS, &hardware));
    bytes.extend(attribute(libc::IFLA_BROADCAST, &all));
    bytes
}

/// An `ifaddrmsg` with its attributes.
fn address(number: u32, ip: IpAddr) -> Vec<u8> {
    let octets = match ip {
        IpAddr::V4(ip) => ip.octets().to_vec(),
        IpAddr::V6(ip) => ip.octets().to_vec(),
    };
    let prefix = if ip.is_ipv4() { PREFIX } else { 128 };
    let scope = if ip.is_loopback() { libc::RT_SCOPE_HOST } else { libc::RT_SCOPE_UNIVERSE };
    let mut bytes = vec![family_of(ip) as u8, prefix, libc::IFA_F_PERMANENT as u8, scope];
    bytes.extend(number.to_le_bytes());
    bytes.extend(attribute(libc::IFA_ADDRESS, &octets));
    if ip.is_ipv4() {
        let name = INTERFACES.iter().find(|interface| interface.number == number).map_or(&b""[..], |it| it.name);
        bytes.extend(attribute(libc::IFA_LOCAL, &octets));
        bytes.extend(attribute(libc::IFA_LABEL, name));
    }
    if number == 2 {
        bytes.extend(attribute(libc::IFA_BROADCAST, &BROADCAST.octets()));
    }
    bytes
}
