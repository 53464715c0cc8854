//! Encodes IPv4 (RFC 791), TCP (RFC 9293), UDP (RFC 768) and ICMP (RFC 792) packets.

use std::net::{Ipv4Addr, SocketAddrV4};

/// The largest TCP payload, which fills an Ethernet frame.
pub(super) const MAX_SEGMENT_BYTES: u16 = 1460;

/// The largest payload of a UDP datagram.
pub(super) const MAX_DATAGRAM_BYTES: usize = 65_507;

pub(super) const FIN: u8 = 0x01;
pub(super) const SYN: u8 = 0x02;
pub(super) const RST: u8 = 0x04;
pub(super) const PSH: u8 = 0x08;
pub(super) const ACK: u8 = 0x10;

const ICMP: u8 = 1;
const TCP: u8 = 6;
const UDP: u8 = 17;
/// The protocol number for experiments and tests (RFC 3692).
const EXPERIMENTAL: u8 = 253;

const IP_HEADER_BYTES: usize = 20;
const UDP_HEADER_BYTES: usize = 8;

/// The window scale. It makes the window so large that Wireshark never reports a full window.
const WINDOW_SHIFT: u8 = 14;

/// The fields of a TCP header.
#[derive(Clone, Copy)]
pub(super) struct TcpHeader {
    pub(super) from: SocketAddrV4,
    pub(super) to: SocketAddrV4,
    pub(super) sequence_number: u32,
    pub(super) ack_number: u32,
    pub(super) flags: u8,
}

pub(super) fn tcp(header: TcpHeader, payload: &[u8]) -> Vec<u8> {
    let TcpHeader { from, to, sequence_number, ack_number, flags } = header;
    let [size_high, size_low] = MAX_SEGMENT_BYTES.to_be_bytes();
    // The options are the maximum segment size, the window scale and SACK, with padding.
    let syn_options = [2, 4, size_high, size_low, 1, 3, 3, WINDOW_SHIFT, 1, 1, 4, 2];
    let (header_words, options): (u8, &[u8]) = if flags & SYN == 0 { (5, &[]) } else { (8, &syn_options) };
    let window = if flags & RST == 0 { u16::MAX } else { 0 };
    let segment = [
        &from.port().to_be_bytes()[..],
        &to.port().to_be_bytes(),
        &sequence_number.to_be_bytes(),
        &ack_number.to_be_bytes(),
        &[header_words << 4, flags],
        &window.to_be_bytes(),
        &[0; 4],
        options,
        payload,
    ];
    transport_packet(from, to, TCP, segment.concat(), 16)
}

/// Encodes a datagram. A payload is truncated to [`MAX_DATAGRAM_BYTES`].
pub(super) fn udp(from: SocketAddrV4, to: SocketAddrV4, payload: &[u8]) -> Vec<u8> {
    let payload = &payload[..payload.len().min(MAX_DATAGRAM_BYTES)];
    let length = length_field(UDP_HEADER_BYTES + payload.len());
    let datagram = [&from.port().to_be_bytes()[..], &to.port().to_be_bytes(), &length, &[0; 2], payload].concat();
    transport_packet(from, to, UDP, datagram, 6)
}

/// Encodes the response to a datagram from `to` that no socket at `from` accepted.
pub(super) fn port_unreachable(from: SocketAddrV4, to: SocketAddrV4) -> Vec<u8> {
    let mut message = [&[3, 3, 0, 0, 0, 0, 0, 0][..], &udp(to, from, &[])].concat();
    let sum = checksum(&[&message]);
    message[2..4].copy_from_slice(&sum.to_be_bytes());
    ip_packet(*from.ip(), *to.ip(), ICMP, &message)
}

/// Encodes an empty packet that belongs to no host.
pub(super) fn marker() -> Vec<u8> {
    ip_packet(Ipv4Addr::UNSPECIFIED, Ipv4Addr::UNSPECIFIED, EXPERIMENTAL, &[])
}

/// Stores the checksum of a TCP or UDP `message` at `checksum_offset`, and prepends the IP header.
fn transport_packet(
    from: SocketAddrV4,
    to: SocketAddrV4,
    protocol: u8,
    mut message: Vec<u8>,
    checksum_offset: usize,
) -> Vec<u8> {
    let sum =
        checksum(&[&from.ip().octets(), &to.ip().octets(), &[0, protocol], &length_field(message.len()), &message]);
    // In UDP, 0 means that there is no checksum.
    let sum = if sum == 0 && protocol == UDP { u16::MAX } else { sum };
    message[checksum_offset..checksum_offset + 2].copy_from_slice(&sum.to_be_bytes());
    ip_packet(*from.ip(), *to.ip(), protocol, &message)
}

fn ip_packet(from: Ipv4Addr, to: Ipv4Addr, protocol: u8, payload: &[u8]) -> Vec<u8> {
    const DONT_FRAGMENT: u8 = 0x40;
    const TIME_TO_LIVE: u8 = 64;
    let [length_high, length_low] = length_field(IP_HEADER_BYTES + payload.len());
    let fields = [0x45, 0, length_high, length_low, 0, 0, DONT_FRAGMENT, 0, TIME_TO_LIVE, protocol];
    let (from, to) = (from.octets(), to.octets());
    [&fields[..], &checksum(&[&fields, &from, &to]).to_be_bytes(), &from, &to, payload].concat()
}

fn length_field(size_bytes: usize) -> [u8; 2] {
    u16::try_from(size_bytes).expect("payloads are split or truncated to fit into a packet").to_be_bytes()
}

/// Returns the Internet checksum (RFC 1071) of the concatenated parts. Only the last part may have an odd length.
fn checksum(parts: &[&[u8]]) -> u16 {
    let mut sum = 0_u16;
    for word in parts.iter().flat_map(|part| part.chunks(2)) {
        let (low_bits, has_carry) = sum.overflowing_add(u16::from_be_bytes([word[0], *word.get(1).unwrap_or(&0)]));
        sum = low_bits + u16::from(has_carry);
    }
    !sum
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checksum_matches_the_example_of_rfc_1071() {
        assert_eq!(checksum(&[&[0x00, 0x01, 0xf2, 0x03], &[0xf4, 0xf5, 0xf6, 0xf7]]), !0xddf2);
        assert_eq!(checksum(&[&[0xab]]), !0xab00);
    }

    #[test]
    fn an_oversized_datagram_is_truncated() {
        let address = SocketAddrV4::new(Ipv4Addr::LOCALHOST, 1);
        assert_eq!(udp(address, address, &vec![0; 100_000]).len(), usize::from(u16::MAX));
    }
}
