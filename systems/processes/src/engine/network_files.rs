//! Generates the files in `/proc/net`, which list a node's sockets and interfaces. Sockets appear with their virtual
//! inodes, which `ss`, `netstat` and `lsof` rely on.

use std::fmt::Write;
use std::net::{IpAddr, SocketAddr};

use crate::engine::identity::VIRTUAL_UID;
use crate::engine::sockets::addresses::IpFamily;
use crate::engine::sockets::ports::{Socket, SocketState};
use crate::engine::{Call, Engine};

/// The socket state codes that these files use.
const ESTABLISHED: u8 = 1;
const CLOSED: u8 = 7;
const LISTEN: u8 = 10;

const TCP_HEADER: &str =
    "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n";
const UDP_HEADER: &str = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode ref pointer drops\n";

/// The files whose contents are the same on every node.
const STATIC_FILES: [(&str, &str); 9] = [
    ("unix", "Num       RefCount Protocol Flags    Type St Inode Path\n"),
    ("netlink", "sk               Eth Pid        Groups   Rmem     Wmem     Dump  Locks    Drops    Inode\n"),
    ("packet", "sk               RefCnt Type Proto  Iface R Rmem   User   Inode\n"),
    ("arp", "IP address       HW type     Flags       HW address            Mask     Device\n"),
    ("if_inet6", "00000000000000000000000000000001 01 80 10 80       lo\n"),
    ("dev", INTERFACE_TABLE),
    ("route", ROUTE_TABLE),
    ("raw", UDP_HEADER),
    ("raw6", UDP_HEADER),
];

const INTERFACE_TABLE: &str = "Inter-|   Receive                                                |  Transmit
 face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed
    lo:       0       0    0    0    0     0          0         0        0       0    0    0    0     0       0          0
  eth0:       0       0    0    0    0     0          0         0        0       0    0    0    0     0       0          0
";

const ROUTE_TABLE: &str = "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n\
    eth0\t0000000A\t00000000\t0001\t0\t0\t0\t000000FF\t0\t0\t0\n";

impl Engine {
    /// Returns the contents of the named file in `/proc/net`, or an empty string for an unknown file.
    pub(crate) fn network_file_contents(&mut self, call: &Call, name: &str) -> String {
        let (is_udp, family) = match name {
            "tcp" => (false, IpFamily::V4),
            "tcp6" => (false, IpFamily::V6),
            "udp" => (true, IpFamily::V4),
            "udp6" => (true, IpFamily::V6),
            _ => {
                return STATIC_FILES
                    .iter()
                    .find(|(file_name, _)| *file_name == name)
                    .map_or("", |(_, content)| content)
                    .to_owned();
            }
        };
        self.sockets.remove_closed_sockets();
        let is_listed = |socket: &Socket| {
            let is_netlink = matches!(socket.state, SocketState::Netlink(_));
            socket.node == call.node && socket.family == family && !is_netlink && socket.is_tcp() != is_udp
        };
        let mut sockets: Vec<_> = self.sockets.by_inode.iter().filter(|(_, socket)| is_listed(socket)).collect();
        sockets.sort_by_key(|(_, socket)| socket.sequence_number);
        let rows = sockets.into_iter().filter_map(|(&inode, socket)| {
            let (local_address, remote_address) = self.sockets.addresses(inode);
            let state = match (remote_address, socket.is_listening) {
                (Some(_), _) => ESTABLISHED,
                (None, true) => LISTEN,
                // A TCP socket that is neither listening nor connected is not listed.
                (None, false) => (is_udp && local_address.port() > 0).then_some(CLOSED)?,
            };
            Some((inode, local_address, remote_address.unwrap_or(family.unspecified_address()), state))
        });
        let rows: Vec<_> = rows.collect();
        let device = self.descriptor_channel.socket_device();
        let mut text = if is_udp { UDP_HEADER } else { TCP_HEADER }.to_owned();
        for (slot, (inode, local_address, remote_address, state)) in rows.into_iter().enumerate() {
            let inode = self.node(call).disk.inodes.virtual_inode(device, inode);
            let [local_address, remote_address] =
                [local_address, remote_address].map(|address| format_hex_address(family, address));
            let _ = writeln!(
                text,
                "{slot:4}: {local_address} {remote_address} {state:02X} 00000000:00000000 00:00000000 00000000 {VIRTUAL_UID:5}        0 {inode} 1 \
                 0000000000000000 0"
            );
        }
        text
    }
}

/// Formats an address as these files do, in hexadecimal 32-bit words with native byte order.
fn format_hex_address(family: IpFamily, address: SocketAddr) -> String {
    let bytes = match (family, address.ip()) {
        (IpFamily::V4, IpAddr::V4(ip)) => ip.octets().to_vec(),
        (IpFamily::V4, IpAddr::V6(_)) => vec![0; 4],
        (IpFamily::V6, IpAddr::V4(ip)) => ip.to_ipv6_mapped().octets().to_vec(),
        (IpFamily::V6, IpAddr::V6(ip)) => ip.octets().to_vec(),
    };
    let words = bytes.as_chunks().0.iter().copied().map(u32::from_ne_bytes);
    words.map(|word| format!("{word:08X}")).chain([format!(":{:04X}", address.port())]).collect()
}
