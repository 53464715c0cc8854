//! Writes a pcapng file with one interface that carries raw IP packets. See draft-ietf-opsawg-pcapng.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::net::Ipv4Addr;
use std::time::Duration;

/// Packets are reported slightly out of order, and a connection attempt is reported when it ends. The writer therefore
/// sorts packets in memory until they are this old, or until they exceed [`MAX_PENDING_BYTES`].
const MAX_PENDING_TIME: Duration = Duration::from_secs(30);
const MAX_PENDING_BYTES: usize = 32 << 20;

/// The size at which a capture is cut off.
const MAX_FILE_BYTES: u64 = 4 << 30;

const SECTION_HEADER_BLOCK: u32 = 0x0a0d_0d0a;
const INTERFACE_BLOCK: u32 = 1;
const NAME_RESOLUTION_BLOCK: u32 = 4;
const PACKET_BLOCK: u32 = 6;

const BYTE_ORDER_MAGIC: u32 = 0x1a2b_3c4d;
const LINKTYPE_RAW: u32 = 101;
const COMMENT_OPTION: u16 = 1;
const IPV4_NAME_RECORD: u16 = 1;

/// The maximum length of a host name.
const MAX_NAME_BYTES: usize = 255;

/// The bytes of a packet, and its comment.
type CommentedPacket = (Vec<u8>, Option<&'static str>);

/// Streams packets to a file in chronological order.
pub(super) struct PcapngWriter {
    file: BufWriter<File>,
    written_bytes: u64,
    /// The first error, after which nothing more is written.
    error: Option<io::Error>,
    /// The packets that have not been written and their comments, keyed by time and sequence number.
    pending: BTreeMap<(Duration, u64), CommentedPacket>,
    pending_bytes: usize,
    packet_count: u64,
    last_written_time: Duration,
    /// The names that have not been written. A name can change until the first packets are written.
    pending_names: BTreeMap<Ipv4Addr, String>,
}

impl PcapngWriter {
    pub(super) fn new(file: File) -> PcapngWriter {
        let mut writer = PcapngWriter {
            file: BufWriter::new(file),
            written_bytes: 0,
            error: None,
            pending: BTreeMap::new(),
            pending_bytes: 0,
            packet_count: 0,
            last_written_time: Duration::ZERO,
            pending_names: BTreeMap::new(),
        };
        // The version is 1.0, and the length of the section is unknown.
        writer.write_block(SECTION_HEADER_BLOCK, &[&BYTE_ORDER_MAGIC.to_le_bytes(), &[1, 0, 0, 0], &[0xff; 8]]);
        // Packets are not truncated. Without options, timestamps are in microseconds.
        writer.write_block(INTERFACE_BLOCK, &[&LINKTYPE_RAW.to_le_bytes(), &[0; 4]]);
        writer
    }

    /// Gives an address a name that Wireshark can show.
    pub(super) fn write_name(&mut self, address: Ipv4Addr, name: &str) {
        self.pending_names.insert(address, name.to_owned());
    }

    /// Adds an IP packet. `time` is the simulated time since the start of the run.
    pub(super) fn write_packet(&mut self, time: Duration, packet: Vec<u8>, comment: Option<&'static str>) {
        self.packet_count += 1;
        self.pending_bytes += packet.len();
        self.pending.insert((time, self.packet_count), (packet, comment));
        while self.pending_bytes > MAX_PENDING_BYTES
            || self.pending.first_key_value().is_some_and(|((oldest, _), _)| *oldest + MAX_PENDING_TIME < time)
        {
            self.write_oldest_packet();
        }
    }

    /// Writes the remaining packets, and returns the first error that occurred while writing the file.
    pub(super) fn finish(mut self) -> io::Result<()> {
        while !self.pending.is_empty() {
            self.write_oldest_packet();
        }
        let flush_result = self.file.flush();
        self.error.map_or(flush_result, Err)
    }

    fn write_oldest_packet(&mut self) {
        while let Some((address, name)) = self.pending_names.pop_first() {
            let record = [&address.octets()[..], &name.as_bytes()[..name.len().min(MAX_NAME_BYTES)], &[0]].concat();
            self.write_block(NAME_RESOLUTION_BLOCK, &[&single_option(IPV4_NAME_RECORD, &record)]);
        }
        let Some(((time, _), (packet, comment))) = self.pending.pop_first() else { return };
        self.pending_bytes -= packet.len();
        self.last_written_time = self.last_written_time.max(time);
        let timestamp = u64::try_from(self.last_written_time.as_micros()).unwrap_or(u64::MAX).to_le_bytes();
        let (low_half, high_half) = timestamp.split_at(4);
        let (interface, length) = ([0; 4], length_field(packet.len()));
        let options = comment.map_or_default(|comment| single_option(COMMENT_OPTION, comment.as_bytes()));
        let body: [&[u8]; 8] = [&interface, high_half, low_half, &length, &length, &packet, padding(&packet), &options];
        self.write_block(PACKET_BLOCK, &body);
    }

    /// Writes a block whose body consists of `parts`. The length of the body must be a multiple of four.
    fn write_block(&mut self, block_type: u32, parts: &[&[u8]]) {
        if self.error.is_some() {
            return;
        }
        let body = parts.concat();
        let length = length_field(body.len() + 12);
        let block = [&block_type.to_le_bytes()[..], &length, &body, &length].concat();
        self.written_bytes += u64::from(u32::from_le_bytes(length));
        self.error = if self.written_bytes > MAX_FILE_BYTES {
            Some(io::Error::other(format!("the capture was cut off at the limit of {} GiB", MAX_FILE_BYTES >> 30)))
        } else {
            self.file.write_all(&block).err()
        };
    }
}

/// Encodes a list of options or name records that has one entry.
fn single_option(code: u16, value: &[u8]) -> Vec<u8> {
    let end_of_list = [0; 4];
    [&code.to_le_bytes()[..], &length_field(value.len())[..2], value, padding(value), &end_of_list].concat()
}

fn padding(value: &[u8]) -> &'static [u8] {
    &[0; 3][..value.len().next_multiple_of(4) - value.len()]
}

fn length_field(size_bytes: usize) -> [u8; 4] {
    u32::try_from(size_bytes).expect("a block holds one packet or one name").to_le_bytes()
}
