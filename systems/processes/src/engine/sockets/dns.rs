//! A DNS server (RFC 1035) for the names of the nodes. Like Docker's, it is at `127.0.0.11` on every node.
//!
//! While the server is enabled, `/etc/hosts` lists only the node itself. Many resolvers cache that file, so they would
//! otherwise notice neither a DNS failure nor a new address. The server supports only UDP and responds immediately.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use crate::engine::Engine;
use crate::{GapKind, NodeId};

/// The address of the server on each node.
pub(super) const SERVER_ADDRESS: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::new(127, 0, 0, 11)), 53);

/// The paths and contents of the files that direct resolvers to the server.
pub(crate) const RESOLVER_FILES: [(&str, &str); 2] = [
    ("/etc/resolv.conf", "nameserver 127.0.0.11\noptions ndots:0\n"),
    ("/etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\nprotocols: files\nservices: files\n"),
];

/// The time for which a resolver may cache a record, in seconds.
const TTL_SECONDS: u32 = 5;

const HEADER_BYTES: usize = 12;
const MAX_LABEL_BYTES: usize = 63;
const MAX_NAME_BYTES: usize = 255;

/// The maximum size of a UDP response. Records that do not fit are omitted.
const MAX_RESPONSE_BYTES: usize = 512;

/// The record types and the record class.
const TYPE_A: u16 = 1;
const TYPE_PTR: u16 = 12;
const TYPE_ANY: u16 = 255;
const CLASS_IN: u16 = 1;

/// The flags in the header.
const FLAG_RESPONSE: u16 = 0x8000;
const FLAG_AUTHORITATIVE: u16 = 0x0400;
const FLAG_RECURSION_DESIRED: u16 = 0x0100;
const FLAG_RECURSION_AVAILABLE: u16 = 0x0080;
const OPCODE_MASK: u16 = 0x7800;

/// A compressed name that refers to the name in the question.
const QUESTION_NAME_POINTER: [u8; 2] = [0xC0, 12];

/// The response codes that report an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ErrorCode {
    Format = 1,
    ServerFailure = 2,
    UnknownName = 3,
}

/// The type and the data of a resource record.
type Record = (u16, Vec<u8>);

/// The state of the DNS server.
#[derive(Debug, Default)]
pub(crate) struct DnsServer {
    /// The number of responses with several addresses. Each of them starts with the next address.
    rotation: usize,
}

/// The question of a query.
#[derive(Debug)]
struct Question<'q> {
    /// The name in lowercase and without a final dot.
    name: String,
    record_type: u16,
    /// The encoded question, which the response repeats.
    bytes: &'q [u8],
}

impl Engine {
    /// Makes all nodes resolve each other's names through a DNS server instead of `/etc/hosts`.
    pub fn enable_dns_server(&mut self) {
        self.sockets.dns_server.get_or_insert_default();
    }

    /// Returns the response to a query from `node`, or `None` if the datagram is not a query.
    pub(super) fn respond_to_dns_query(&mut self, node: NodeId, query: &[u8]) -> Option<Vec<u8>> {
        build_response(query, |question| self.find_dns_records(node, question))
    }

    fn find_dns_records(&mut self, client: NodeId, question: &Question<'_>) -> Result<Vec<Record>, ErrorCode> {
        if let Some(has_failed_lookup) = &mut self.nodes[client.0].has_failed_lookup {
            *has_failed_lookup = true;
            return Err(ErrorCode::ServerFailure);
        }
        let mut records = Vec::new();
        if question.name == "localhost" {
            records.push((TYPE_A, Ipv4Addr::LOCALHOST.octets().to_vec()));
        }
        let queried_address = parse_reverse_name(&question.name);
        for node in &self.nodes {
            let mut names = node.aliases.iter().chain([&node.machine.name]);
            if names.any(|name| name.eq_ignore_ascii_case(&question.name)) {
                records.push((TYPE_A, node.machine.address.octets().to_vec()));
            } else if queried_address == Some(node.machine.address) {
                records.extend(encode_name(&node.machine.name).map(|name| (TYPE_PTR, name)));
            }
        }
        if records.is_empty() {
            // A name without a dot is more likely a mistake in the name of a service.
            if question.name.contains('.') && queried_address.is_none() {
                self.record_gap(client, GapKind::OutsideHost, question.name.clone());
            }
            return Err(ErrorCode::UnknownName);
        }
        records.retain(|(record_type, _)| [*record_type, TYPE_ANY].contains(&question.record_type));
        if let Some(server) = self.sockets.dns_server.as_mut().filter(|_| records.len() > 1) {
            let first_index = server.rotation % records.len();
            records.rotate_left(first_index);
            server.rotation += 1;
        }
        Ok(records)
    }
}

fn read_u16(bytes: &[u8], offset: usize) -> Option<u16> {
    Some(u16::from_be_bytes(*bytes.get(offset..)?.first_chunk()?))
}

/// Returns the response to `query` with the records that `find_records` returns, or `None` if `query` is not a query.
fn build_response(
    query: &[u8],
    find_records: impl FnOnce(&Question<'_>) -> Result<Vec<Record>, ErrorCode>,
) -> Option<Vec<u8>> {
    let (id, query_flags) = (read_u16(query, 0)?, read_u16(query, 2)?);
    if query.len() < HEADER_BYTES || query_flags & FLAG_RESPONSE != 0 {
        return None;
    }
    let question = parse_question(query).filter(|_| query_flags & OPCODE_MASK == 0);
    let result = question.as_ref().ok_or(ErrorCode::Format).and_then(find_records);
    let mut body = question.as_ref().map_or_default(|question| question.bytes.to_vec());
    let mut record_count = 0;
    for (record_type, data) in result.iter().flatten() {
        let data_length = u16::try_from(data.len()).ok()?;
        let (record_type, class, ttl) = (record_type.to_be_bytes(), CLASS_IN.to_be_bytes(), TTL_SECONDS.to_be_bytes());
        let record =
            [&QUESTION_NAME_POINTER[..], &record_type, &class, &ttl, &data_length.to_be_bytes(), data].concat();
        if HEADER_BYTES + body.len() + record.len() <= MAX_RESPONSE_BYTES {
            body.extend(record);
            record_count += 1;
        }
    }
    let flags = FLAG_RESPONSE
        | FLAG_AUTHORITATIVE
        | FLAG_RECURSION_AVAILABLE
        | query_flags & (OPCODE_MASK | FLAG_RECURSION_DESIRED)
        | result.err().map_or(0, |code| code as u16);
    let header = [id, flags, u16::from(question.is_some()), record_count, 0, 0];
    Some(header.into_iter().flat_map(u16::to_be_bytes).chain(body).collect())
}

/// Returns `None` unless the query has exactly one question, which is valid and has the class `IN`.
fn parse_question(query: &[u8]) -> Option<Question<'_>> {
    let section = query.get(HEADER_BYTES..).filter(|_| read_u16(query, 4) == Some(1))?;
    let (mut labels, mut offset) = (Vec::new(), 0);
    while let length @ 1.. = usize::from(*section.get(offset)?) {
        if length > MAX_LABEL_BYTES || offset + length + 2 > MAX_NAME_BYTES {
            return None;
        }
        labels.push(String::from_utf8_lossy(section.get(offset + 1..=offset + length)?));
        offset += length + 1;
    }
    let (record_type, class) = (read_u16(section, offset + 1)?, read_u16(section, offset + 3)?);
    let name = labels.join(".").to_ascii_lowercase();
    (class == CLASS_IN).then(|| Question { name, record_type, bytes: &section[..offset + 5] })
}

/// Returns the address in a name such as `2.0.0.10.in-addr.arpa`.
fn parse_reverse_name(name: &str) -> Option<Ipv4Addr> {
    let reversed: Ipv4Addr = name.strip_suffix(".in-addr.arpa")?.parse().ok()?;
    Some(Ipv4Addr::from_bits(reversed.to_bits().swap_bytes()))
}

/// Returns `None` if a label of `name` is empty or too long.
fn encode_name(name: &str) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    for label in name.split('.') {
        bytes.push(u8::try_from(label.len()).ok().filter(|_| (1..=MAX_LABEL_BYTES).contains(&label.len()))?);
        bytes.extend(label.bytes());
    }
    bytes.push(0);
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    const QUERY: &[u8] = b"\x12\x34\x01\x00\0\x01\0\0\0\0\0\0\x02DB\x05local\0\0\x01\0\x01";

    fn addresses(count: usize) -> Vec<Record> {
        vec![(TYPE_A, vec![10, 0, 0, 2]); count]
    }

    #[test]
    fn a_response_repeats_the_question_and_fits_in_a_datagram() {
        let response = build_response(QUERY, |question| Ok(addresses(usize::from(question.name == "db.local"))));
        let (header, record) =
            (b"\x12\x34\x85\x80\0\x01\0\x01\0\0\0\0", b"\xC0\x0C\0\x01\0\x01\0\0\0\x05\0\x04\x0A\0\0\x02");
        assert_eq!(response.unwrap(), [header, &QUERY[HEADER_BYTES..], record].concat());
        let response = build_response(QUERY, |_| Ok(addresses(128))).unwrap();
        assert_eq!((read_u16(&response, 6), response.len()), (Some(30), QUERY.len() + 30 * record.len()));
    }

    #[test]
    fn a_truncated_query_is_ignored_or_rejected() {
        for length in 0..QUERY.len() {
            let code = build_response(&QUERY[..length], |_| Ok(addresses(1))).map(|response| response[3] & 0xF);
            assert_eq!(code, (length >= HEADER_BYTES).then_some(ErrorCode::Format as u8), "{length}");
        }
    }
}
