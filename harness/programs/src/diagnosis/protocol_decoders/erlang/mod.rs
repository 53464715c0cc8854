//! Decodes the Erlang distribution protocol into Elixir notation, such as
//! `PingPong.Consumer ← cast {:ping, "k10", 5, :n1}`.
//!
//! Source: Erlang/OTP, ERTS User's Guide, "Distribution Protocol" and "External Term Format".
//!
//! An atom is sent in full only the first time it is used on a connection. Later messages refer to it by a cache index,
//! so this reader maintains the same atom cache as the receiver.

mod decode;
mod signal;
mod term;

use std::collections::BTreeMap;

use super::cursor::{Cursor, lossy_string};
use super::{ProtocolDecoder, Side};
use decode::{Decoder, VERSION};

const DIST_HEADER: u8 = 68;
const FIRST_FRAGMENT: u8 = 69;
const LATER_FRAGMENT: u8 = 70;
const PASS_THROUGH: u8 = 112;

/// The maximum size of an atom, which has at most 255 characters. A cached atom is copied for every reference, so
/// without this limit a small input could use a large amount of memory.
const MAX_ATOM_BYTES: usize = 4 * 255;

pub(super) fn recognize(side: Side, bytes: &[u8]) -> Option<Box<dyn ProtocolDecoder>> {
    let mut packet = Cursor(bytes);
    let name = sender_name(packet.read_length_prefixed(2)?)?;
    (side == Side::Client && packet.0.is_empty() && name.contains(&b'@'))
        .then(|| Box::new(ErlangDecoder::default()) as _)
}

/// Returns the sender's node name from the first message of a version 5 or version 6 handshake.
fn sender_name(message: &[u8]) -> Option<&[u8]> {
    match message {
        [b'N', rest @ ..] => Cursor(rest.get(12..)?).read_length_prefixed(2),
        [b'n', 0, 5, rest @ ..] => rest.get(4..),
        _ => None,
    }
}

#[derive(Default)]
struct ErlangDecoder([DirectionState; 2]);

/// The decoder state for one direction of a connection.
#[derive(Default)]
struct DirectionState {
    /// Whether the sender has completed its part of the handshake.
    is_connected: bool,
    /// The atom cache, keyed by segment and index.
    atom_cache: BTreeMap<(u8, u8), String>,
}

impl ProtocolDecoder for ErlangDecoder {
    fn message_length(&self, side: Side, bytes: &[u8]) -> Option<usize> {
        let width_bytes = if self.0[side as usize].is_connected { 4 } else { 2 };
        Some(width_bytes + Cursor(bytes).read_uint(width_bytes)?)
    }

    fn decode_message(&mut self, side: Side, message: &[u8]) -> Option<String> {
        let direction = &mut self.0[side as usize];
        if direction.is_connected {
            return direction.decode_signal(&message[4..]);
        }
        let (tag, rest) = message[2..].split_first()?;
        direction.is_connected = matches!(tag, b'r' | b'a');
        let handshake_step = match (side, tag) {
            (Side::Client, b'N' | b'n') => format!("this is {}", lossy_string(sender_name(&message[2..])?)),
            (_, b's') => lossy_string(rest),
            (Side::Server, b'N' | b'n') => "challenge".to_owned(),
            (Side::Client, b'c') => "more flags".to_owned(),
            (Side::Client, b'r') => "reply to the challenge".to_owned(),
            (Side::Server, b'a') => "connected".to_owned(),
            _ => return None,
        };
        Some(format!("handshake: {handshake_step}"))
    }
}

impl DirectionState {
    fn decode_signal(&mut self, message: &[u8]) -> Option<String> {
        let mut bytes = Cursor(match message {
            [] => return Some("tick".to_owned()),
            [VERSION, LATER_FRAGMENT, ..] => return Some("more of a long message".to_owned()),
            [VERSION, FIRST_FRAGMENT, rest @ ..] => rest.get(16..)?,
            [VERSION, DIST_HEADER, rest @ ..] | [PASS_THROUGH, rest @ ..] => rest,
            _ => return None,
        });
        let atoms = if message[0] == PASS_THROUGH { Vec::new() } else { self.read_header_atoms(&mut bytes)? };
        let mut decoder = Decoder::new(bytes, &atoms);
        Some(signal::format_signal(&decoder.next_term(), &decoder.next_term()))
    }

    /// Reads the atoms listed in a distribution header, and adds new atoms to the cache.
    fn read_header_atoms(&mut self, header: &mut Cursor<'_>) -> Option<Vec<String>> {
        let atom_count = header.read_uint(1)?;
        if atom_count == 0 {
            return Some(Vec::new());
        }
        // The header has four flag bits per atom, followed by four bits that give the width of the length fields.
        let flag_bytes = header.read_bytes(atom_count / 2 + 1)?;
        let flags_for = |index: usize| flag_bytes[index / 2] >> (index % 2 * 4);
        let width_bytes = 1 + usize::from(flags_for(atom_count) & 1);
        let read_atom = |index| {
            let (is_new, cache_slot) = (flags_for(index) & 0b1000 != 0, (flags_for(index) & 0b111, header.read_u8()?));
            if is_new {
                self.atom_cache.insert(
                    cache_slot,
                    lossy_string(header.read_length_prefixed(width_bytes).filter(|name| name.len() <= MAX_ATOM_BYTES)?),
                );
            }
            self.atom_cache.get(&cache_slot).cloned()
        };
        (0..atom_count).map(read_atom).collect()
    }
}
