//! Readers of protocols whose messages can only be understood from the beginning of their connection: a file each, and a line in
//! [`READERS`].
//!
//! What can be read by itself (HTTP, Redis, JSON) is left to [`netsplit_runtime::net::message_text`].

mod cursor;
mod epmd;
mod erlang;
mod nats;
mod postgres;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use netsplit_runtime::net::message_log::Message;

/// A reader for a connection, if these bytes are how its protocol begins.
type RecognizeFn = fn(Side, &[u8]) -> Option<Box<dyn Reader>>;

const READERS: [RecognizeFn; 4] = [erlang::recognize, epmd::recognize, postgres::recognize, nats::recognize];

/// Who sends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Side {
    /// It opened the connection.
    Client,
    Server,
}

/// Reads both directions of one connection. The bytes are those of the program under test, and may be anything.
trait Reader {
    /// The length of the message that these bytes begin with, once they tell it. It is never 0.
    fn message_length(&self, side: Side, bytes: &[u8]) -> Option<usize>;

    /// What a whole message says; empty if it is not worth showing. `None` if it breaks the protocol: nothing more is read then.
    fn decode_message(&mut self, side: Side, message: &[u8]) -> Option<String>;

    /// Whether it can go on with the next packet after one of which only the beginning was kept.
    fn tolerates_gaps(&self) -> bool {
        false
    }
}

struct Connection {
    reader: Box<dyn Reader>,
    /// The beginning of the next message of each side.
    pending: [Vec<u8>; 2],
}

impl Connection {
    fn read(&mut self, side: Side, bytes: &[u8]) -> Option<Vec<String>> {
        let pending = &mut self.pending[side as usize];
        pending.extend_from_slice(bytes);
        let (mut texts, mut rest) = (Vec::new(), &pending[..]);
        while let Some(message) = self.reader.message_length(side, rest).and_then(|length| rest.get(..length)) {
            texts.push(self.reader.decode_message(side, message)?);
            rest = &rest[message.len()..];
        }
        let read_bytes = pending.len() - rest.len();
        pending.drain(..read_bytes);
        texts.retain(|text| !text.is_empty());
        Some(texts)
    }
}

/// The connections of a run that have a reader, by client, server and the client's port.
#[derive(Default)]
pub(super) struct Connections(BTreeMap<(u16, u16, u16), Connection>);

impl Connections {
    /// The texts of the messages that end in this packet. It has to be given all packets, in the order of their sending.
    pub(super) fn read(&mut self, packet: &Message, bytes: &[u8]) -> Vec<String> {
        let (side, key) = side_and_key(packet);
        // A node that was restarted uses its ports again.
        if let Some(reader) = READERS.iter().find_map(|recognize| recognize(side, bytes)) {
            self.0.insert(key, Connection { reader, pending: Default::default() });
        }
        let Some(connection) = self.0.get_mut(&key) else { return Vec::new() };
        // After a gap a reader could be wrong without knowing, as about an atom that was replaced in Erlang's cache.
        let is_complete = bytes.len() == packet.size_bytes as usize;
        let mut texts =
            if is_complete || connection.reader.tolerates_gaps() { connection.read(side, bytes) } else { None };
        if !is_complete && let Some(texts) = &mut texts {
            connection.pending[side as usize].clear();
            texts.push("…".to_owned());
        }
        if texts.is_none() {
            self.0.remove(&key);
        }
        texts.unwrap_or_default()
    }

    /// Reads no more of the connection of this packet.
    pub(super) fn stop_decoding(&mut self, packet: &Message) {
        self.0.remove(&side_and_key(packet).1);
    }
}

/// Who sends a packet, on which connection.
fn side_and_key(packet: &Message) -> (Side, (u16, u16, u16)) {
    let Message { from, to, port, dialled, .. } = *packet;
    if dialled { (Side::Client, (from, to, port)) } else { (Side::Server, (to, from, port)) }
}
