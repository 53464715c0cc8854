//! Distributed Erlang, in Elixir's notation: `PingPong.Consumer ← cast {:ping, "k10", 5, :n1}`.
//!
//! Source: Erlang/OTP, ERTS User's Guide, "Distribution Protocol" and "External Term Format". An atom is spelled out only the first time
//! that it crosses a connection; after that it is an index into a cache, which this reader keeps as the receiver does.

mod decode;
mod signal;
mod term;

use std::collections::BTreeMap;

use super::cursor::{Cursor, lossy};
use super::{Reader, Side};
use decode::{Decoder, VERSION};

const HEADER: u8 = 68;
const FIRST_FRAGMENT: u8 = 69;
const LATER_FRAGMENT: u8 = 70;
const PASS_THROUGH: u8 = 112;

/// An atom has at most 255 characters. A cached atom is copied for every reference, so a longer one would multiply the input.
const MAX_ATOM_BYTES: usize = 4 * 255;

pub(super) fn recognize(side: Side, bytes: &[u8]) -> Option<Box<dyn Reader>> {
    let mut packet = Cursor(bytes);
    let name = own_name(packet.counted(2)?)?;
    (side == Side::Client && packet.0.is_empty() && name.contains(&b'@')).then(|| Box::new(Erlang::default()) as _)
}

/// The name in the first message of a handshake, of version 6 or 5.
fn own_name(message: &[u8]) -> Option<&[u8]> {
    match message {
        [b'N', rest @ ..] => Cursor(rest.get(12..)?).counted(2),
        [b'n', 0, 5, rest @ ..] => rest.get(4..),
        _ => None,
    }
}

#[derive(Default)]
struct Erlang([Direction; 2]);

#[derive(Default)]
struct Direction {
    /// The sender has done its part of the handshake.
    is_connected: bool,
    /// By segment and index.
    cache: BTreeMap<(u8, u8), String>,
}

impl Reader for Erlang {
    fn length_bytes(&self, side: Side, bytes: &[u8]) -> Option<usize> {
        let width_bytes = if self.0[side as usize].is_connected { 4 } else { 2 };
        Some(width_bytes + Cursor(bytes).number(width_bytes)?)
    }

    fn text(&mut self, side: Side, message: &[u8]) -> Option<String> {
        let direction = &mut self.0[side as usize];
        if direction.is_connected {
            return direction.signal(&message[4..]);
        }
        let (tag, rest) = message[2..].split_first()?;
        direction.is_connected = matches!(tag, b'r' | b'a');
        let step = match (side, tag) {
            (Side::Client, b'N' | b'n') => format!("this is {}", lossy(own_name(&message[2..])?)),
            (_, b's') => lossy(rest),
            (Side::Server, b'N' | b'n') => "challenge".to_owned(),
            (Side::Client, b'c') => "more flags".to_owned(),
            (Side::Client, b'r') => "reply to the challenge".to_owned(),
            (Side::Server, b'a') => "connected".to_owned(),
            _ => return None,
        };
        Some(format!("handshake: {step}"))
    }
}

impl Direction {
    fn signal(&mut self, message: &[u8]) -> Option<String> {
        let mut bytes = Cursor(match message {
            [] => return Some("tick".to_owned()),
            [VERSION, LATER_FRAGMENT, ..] => return Some("more of a long message".to_owned()),
            [VERSION, FIRST_FRAGMENT, rest @ ..] => rest.get(16..)?,
            [VERSION, HEADER, rest @ ..] | [PASS_THROUGH, rest @ ..] => rest,
            _ => return None,
        });
        let atoms = if message[0] == PASS_THROUGH { Vec::new() } else { self.atoms(&mut bytes)? };
        let mut decoder = Decoder::new(bytes, &atoms);
        Some(signal::text(&decoder.term(), &decoder.term()))
    }

    /// The atoms that a header lists for its message.
    fn atoms(&mut self, header: &mut Cursor<'_>) -> Option<Vec<String>> {
        let count = header.number(1)?;
        if count == 0 {
            return Some(Vec::new());
        }
        // Half a byte for each atom, and one more that says how wide lengths are.
        let halves = header.take(count / 2 + 1)?;
        let flags = |at: usize| halves[at / 2] >> (at % 2 * 4);
        let width_bytes = 1 + usize::from(flags(count) & 1);
        let atom = |at| {
            let (is_new, slot) = (flags(at) & 0b1000 != 0, (flags(at) & 0b111, header.byte()?));
            if is_new {
                self.cache
                    .insert(slot, lossy(header.counted(width_bytes).filter(|name| name.len() <= MAX_ATOM_BYTES)?));
            }
            self.cache.get(&slot).cloned()
        };
        (0..count).map(atom).collect()
    }
}
