//! What `/proc/net` shows: the sockets of the node by the inodes that programs know, which `ss`, `netstat` and `lsof` look for, and its
//! interfaces.

use std::fmt::Write;
use std::net::{IpAddr, SocketAddr};

use crate::engine::Engine;
use crate::engine::calls::Call;
use crate::engine::identity::USER;
use crate::engine::sockets::addresses::Family;
use crate::engine::sockets::ports::{Role, Socket};

/// The states of a connection in these files.
const ESTABLISHED: u8 = 1;
const CLOSED: u8 = 7;
const LISTENS: u8 = 10;

const TCP: &str = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n";
const UDP: &str = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode ref pointer drops\n";

/// What is the same on every machine.
const CONSTANT: [(&str, &str); 9] = [
    ("unix", "Num       RefCount Protocol Flags    Type St Inode Path\n"),
    ("netlink", "sk               Eth Pid        Groups   Rmem     Wmem     Dump  Locks    Drops    Inode\n"),
    ("packet", "sk               RefCnt Type Proto  Iface R Rmem   User   Inode\n"),
    ("arp", "IP address       HW type     Flags       HW address            Mask     Device\n"),
    ("if_inet6", "00000000000000000000000000000001 01 80 10 80       lo\n"),
    ("dev", INTERFACES),
    ("route", ROUTES),
    ("raw", UDP),
    ("raw6", UDP),
];

const INTERFACES: &str = "Inter-|   Receive                                                |  Transmit
 face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed
    lo:       0       0    0    0    0     0          0         0        0       0    0    0    0     0       0          0
  eth0:       0       0    0    0    0     0          0         0        0       0    0    0    0     0       0          0
";

const ROUTES: &str = "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n\
    eth0\t0000000A\t00000000\t0001\t0\t0\t0\t000000FF\t0\t0\t0\n";

impl Engine {
    /// The content of this file in `/proc/net`; an empty one for what the machine has nothing to tell of.
    pub(crate) fn network_file(&mut self, call: &Call, name: &str) -> String {
        let (datagrams, family) = match name {
            "tcp" => (false, Family::V4),
            "tcp6" => (false, Family::V6),
            "udp" => (true, Family::V4),
            "udp6" => (true, Family::V6),
            _ => {
                return CONSTANT.iter().find(|(known, _)| *known == name).map_or("", |(_, content)| content).to_owned();
            }
        };
        self.sockets.forget_closed();
        let is_listed = |socket: &Socket| {
            let netlink = matches!(socket.role, Role::Netlink(_));
            socket.node == call.node && socket.family == family && !netlink && socket.is_of_tcp() != datagrams
        };
        let mut listed: Vec<_> = self.sockets.by_inode.iter().filter(|(_, socket)| is_listed(socket)).collect();
        listed.sort_by_key(|(_, socket)| socket.number);
        let shown = listed.into_iter().filter_map(|(&inode, socket)| {
            let (local, remote) = self.sockets.addresses(inode);
            let state = match (remote, socket.listens) {
                (Some(_), _) => ESTABLISHED,
                (None, true) => LISTENS,
                // One of TCP that neither listens nor is connected is in no list.
                (None, false) => Some(CLOSED).filter(|_| datagrams && local.port() > 0)?,
            };
            Some((inode, local, remote.unwrap_or(family.unspecified()), state))
        });
        let shown: Vec<_> = shown.collect();
        let device = self.descriptor_channel.socket_device();
        let mut text = if datagrams { UDP } else { TCP }.to_owned();
        for (number, (inode, local, remote, state)) in shown.into_iter().enumerate() {
            let inode = self.node(call).disk.inodes.number(device, inode);
            let [local, remote] = [local, remote].map(|address| in_hexadecimal(family, address));
            let _ = writeln!(
                text,
                "{number:4}: {local} {remote} {state:02X} 00000000:00000000 00:00000000 00000000 {USER:5}        0 {inode} 1 \
                 0000000000000000 0"
            );
        }
        text
    }
}

/// An address as these files have it: words in the order of this machine.
fn in_hexadecimal(family: Family, address: SocketAddr) -> String {
    let bytes = match (family, address.ip()) {
        (Family::V4, IpAddr::V4(ip)) => ip.octets().to_vec(),
        (Family::V4, IpAddr::V6(_)) => vec![0; 4],
        (Family::V6, IpAddr::V4(ip)) => ip.to_ipv6_mapped().octets().to_vec(),
        (Family::V6, IpAddr::V6(ip)) => ip.octets().to_vec(),
    };
    let words = bytes.chunks_exact(4).map(|word| u32::from_ne_bytes(word.try_into().expect("4 bytes")));
    words.map(|word| format!("{word:08X}")).chain([format!(":{:04X}", address.port())]).collect()
}
