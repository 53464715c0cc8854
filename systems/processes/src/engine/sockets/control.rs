//! The control messages (ancillary data) of datagrams. See `cmsg(3)`, `ip(7)` and `ipv6(7)`.

use std::net::IpAddr;

use nix::errno::Errno;
use nix::libc::{self, IPPROTO_IP, IPPROTO_IPV6, IPPROTO_UDP};

use super::inbox::Message;
use super::options::SocketOptions;

/// The size of a `cmsghdr`.
const CMSGHDR_BYTES: usize = 16;

/// The IP header fields that a receiver can request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct IpHeader {
    hop_limit: u8,
    traffic_class: u8,
}

impl Default for IpHeader {
    fn default() -> IpHeader {
        IpHeader { hop_limit: 64, traffic_class: 0 }
    }
}

/// The settings for the datagrams of one send call.
#[derive(Debug)]
pub(super) struct SendSettings {
    pub(super) header: IpHeader,
    /// The size of the datagrams that the data is split into, or 0 to send a single datagram.
    pub(super) segment_bytes: usize,
}

impl SendSettings {
    /// Combines the options of a socket with the control messages of one call.
    pub(super) fn new(options: &SocketOptions, is_ipv6: bool, mut control: &[u8]) -> Result<SendSettings, Errno> {
        let (level, hop_limit_option, hop_limit_cmsg_type, traffic_class_option) = if is_ipv6 {
            (IPPROTO_IPV6, libc::IPV6_UNICAST_HOPS, libc::IPV6_HOPLIMIT, libc::IPV6_TCLASS)
        } else {
            (IPPROTO_IP, libc::IP_TTL, libc::IP_TTL, libc::IP_TOS)
        };
        let (mut hop_limit, mut traffic_class) =
            (options.int_value(level, hop_limit_option), options.int_value(level, traffic_class_option));
        let mut segment_bytes = options.int_value(IPPROTO_UDP, libc::UDP_SEGMENT) as usize;
        while let Some(header) = control.first_chunk::<CMSGHDR_BYTES>() {
            let header = u128::from_le_bytes(*header);
            let (length, level_and_type) = (header as u64 as usize, ((header >> 64) as i32, (header >> 96) as i32));
            let data = control.get(CMSGHDR_BYTES..length).ok_or(Errno::EINVAL)?;
            match level_and_type {
                (IPPROTO_UDP, libc::UDP_SEGMENT) => {
                    segment_bytes = u16::from_le_bytes(data.try_into().map_err(|_| Errno::EINVAL)?).into();
                }
                (IPPROTO_IP, libc::IP_TOS) if !is_ipv6 && data.len() == 1 => traffic_class = data[0].into(),
                _ if level_and_type == (level, hop_limit_cmsg_type) => hop_limit = parse_ip_header_field(data)?,
                _ if level_and_type == (level, traffic_class_option) => traffic_class = parse_ip_header_field(data)?,
                _ => {}
            }
            control = control.get(length.next_multiple_of(8)..).unwrap_or_default();
        }
        let default_header = IpHeader::default();
        let header = IpHeader {
            hop_limit: hop_limit.try_into().unwrap_or(default_header.hop_limit),
            traffic_class: traffic_class.try_into().unwrap_or(default_header.traffic_class),
        };
        Ok(SendSettings { header, segment_bytes })
    }
}

/// Parses the value for a field of [`IpHeader`]. -1 selects the default.
fn parse_ip_header_field(data: &[u8]) -> Result<i32, Errno> {
    data.try_into().map(i32::from_le_bytes).ok().filter(|value| (-1..=255).contains(value)).ok_or(Errno::EINVAL)
}

/// Encodes the control messages that a socket's options enable, in at most `capacity` bytes. Also returns whether the
/// messages were truncated.
pub(super) fn encode_control_messages(options: &SocketOptions, message: &Message, capacity: usize) -> (Vec<u8>, bool) {
    let (mut buffer, mut is_truncated) = (Vec::new(), false);
    for (level, cmsg_type, data) in requested_control_messages(options, message) {
        let (remaining_bytes, length) = (capacity - buffer.len(), CMSGHDR_BYTES + data.len());
        is_truncated |= remaining_bytes < length;
        if remaining_bytes >= CMSGHDR_BYTES {
            let end = buffer.len() + length.next_multiple_of(8).min(remaining_bytes);
            buffer.extend((length.min(remaining_bytes) as u64).to_le_bytes());
            buffer.extend(level.to_le_bytes().into_iter().chain(cmsg_type.to_le_bytes()).chain(data));
            buffer.resize(end, 0);
        }
    }
    (buffer, is_truncated)
}

/// Returns the level, type and data of each requested control message, in the kernel's order.
fn requested_control_messages(options: &SocketOptions, message: &Message) -> Vec<(i32, i32, Vec<u8>)> {
    let Some(destination) = message.destination else { return Vec::new() };
    let IpHeader { hop_limit, traffic_class } = message.header;
    let encode_int = |value: u8| i32::from(value).to_le_bytes().to_vec();
    let ifindex_bytes = encode_int(if destination.ip().is_loopback() { 1 } else { 2 });
    let wants_pktinfo =
        options.is_enabled(IPPROTO_IP, libc::IP_PKTINFO) || options.is_enabled(IPPROTO_IPV6, libc::IPV6_RECVPKTINFO);
    let (level, pktinfo, header_fields) = match destination.ip() {
        IpAddr::V4(ip) => (
            IPPROTO_IP,
            (libc::IP_PKTINFO, [&ifindex_bytes[..], &ip.octets(), &ip.octets()].concat()),
            [
                (libc::IP_RECVTTL, libc::IP_TTL, encode_int(hop_limit)),
                (libc::IP_RECVTOS, libc::IP_TOS, vec![traffic_class]),
            ],
        ),
        IpAddr::V6(ip) => (
            IPPROTO_IPV6,
            (libc::IPV6_PKTINFO, [&ip.octets()[..], &ifindex_bytes].concat()),
            [
                (libc::IPV6_RECVHOPLIMIT, libc::IPV6_HOPLIMIT, encode_int(hop_limit)),
                (libc::IPV6_RECVTCLASS, libc::IPV6_TCLASS, encode_int(traffic_class)),
            ],
        ),
    };
    let header_fields = header_fields.into_iter().filter(|&(option, ..)| options.is_enabled(level, option));
    let messages =
        wants_pktinfo.then_some(pktinfo).into_iter().chain(header_fields.map(|(_, cmsg_type, data)| (cmsg_type, data)));
    messages.map(|(cmsg_type, data)| (level, cmsg_type, data)).collect()
}
