//! Readers for protocols that must be decoded from the start of a connection. Each protocol has its own module and an
//! entry in [`RECOGNIZERS`].
//!
//! Messages that can be decoded in isolation (HTTP, Redis, JSON) are handled by
//! [`netsplit_runtime::net::message_text`].

mod cursor;
mod epmd;
mod erlang;
mod nats;
mod postgres;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use netsplit_core::report::MessageDecoder;
use netsplit_runtime::net::message_log::Message;

/// A function that returns a decoder if the given bytes are the start of its protocol.
type RecognizeFn = fn(Side, &[u8]) -> Option<Box<dyn ProtocolDecoder>>;

const RECOGNIZERS: [RecognizeFn; 4] = [erlang::recognize, epmd::recognize, postgres::recognize, nats::recognize];

/// The side of a connection that sent a packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Side {
    /// The side that opened the connection.
    Client,
    Server,
}

/// Decodes both directions of one connection. The bytes come from the program under test and may be arbitrary.
trait ProtocolDecoder {
    /// Returns the length of the message at the start of `bytes`, or `None` if more bytes are needed to determine it.
    /// The length is never 0.
    fn message_length(&self, side: Side, bytes: &[u8]) -> Option<usize>;

    /// Decodes a complete message into text, which is empty if the message is not worth showing. Returns `None` if the
    /// message violates the protocol, which stops the decoding of this connection.
    fn decode_message(&mut self, side: Side, message: &[u8]) -> Option<String>;

    /// Returns whether decoding can resume with the next packet after a packet that was recorded only in part.
    fn tolerates_gaps(&self) -> bool {
        false
    }
}

struct Connection {
    decoder: Box<dyn ProtocolDecoder>,
    /// For each side, the buffered bytes of an incomplete message.
    pending_bytes: [Vec<u8>; 2],
}

impl Connection {
    fn read(&mut self, side: Side, bytes: &[u8]) -> Option<Vec<String>> {
        let pending_bytes = &mut self.pending_bytes[side as usize];
        pending_bytes.extend_from_slice(bytes);
        let (mut texts, mut rest) = (Vec::new(), &pending_bytes[..]);
        while let Some(message) = self.decoder.message_length(side, rest).and_then(|length| rest.get(..length)) {
            texts.push(self.decoder.decode_message(side, message)?);
            rest = &rest[message.len()..];
        }
        let consumed_bytes = pending_bytes.len() - rest.len();
        pending_bytes.drain(..consumed_bytes);
        texts.retain(|text| !text.is_empty());
        Some(texts)
    }
}

/// The connections that have a protocol decoder, keyed by client, server and client port.
#[derive(Default)]
pub struct ConnectionDecoders(BTreeMap<(u16, u16, u16), Connection>);

impl MessageDecoder for ConnectionDecoders {
    fn read(&mut self, packet: &Message, bytes: &[u8]) -> Vec<String> {
        let (side, key) = side_and_key(packet);
        // Check every packet for the start of a protocol, because a restarted node reuses its ports.
        if let Some(decoder) = RECOGNIZERS.iter().find_map(|recognize| recognize(side, bytes)) {
            self.0.insert(key, Connection { decoder, pending_bytes: Default::default() });
        }
        let Some(connection) = self.0.get_mut(&key) else { return Vec::new() };
        // After a gap, a decoder could silently produce wrong output. For example, it could miss the replacement of an
        // atom in Erlang's cache.
        let is_complete = bytes.len() == packet.size_bytes as usize;
        let mut texts =
            if is_complete || connection.decoder.tolerates_gaps() { connection.read(side, bytes) } else { None };
        if !is_complete && let Some(texts) = &mut texts {
            connection.pending_bytes[side as usize].clear();
            texts.push("…".to_owned());
        }
        if texts.is_none() {
            self.0.remove(&key);
        }
        texts.unwrap_or_default()
    }

    fn stop_decoding(&mut self, packet: &Message) {
        self.0.remove(&side_and_key(packet).1);
    }
}

/// Returns the side that sent `packet` and the key of its connection.
fn side_and_key(packet: &Message) -> (Side, (u16, u16, u16)) {
    let Message { from, to, port, dialled: is_from_client, .. } = *packet;
    if is_from_client { (Side::Client, (from, to, port)) } else { (Side::Server, (to, from, port)) }
}
