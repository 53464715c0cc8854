//! Decodes Erlang's external term format. Decoding stops at a term that is too long, too deeply nested or of an unknown
//! type, and that term is shown as `…`.

use super::term::{Term, comma_separated, short_node_name};
use crate::diagnosis::protocol_decoders::cursor::{Cursor, lossy_string};

pub(super) const VERSION: u8 = 131;

const NEW_FLOAT_EXT: u8 = 70;
const BIT_BINARY_EXT: u8 = 77;
const ATOM_CACHE_REF: u8 = 82;
const NEW_PID_EXT: u8 = 88;
const NEW_PORT_EXT: u8 = 89;
const NEWER_REFERENCE_EXT: u8 = 90;
const SMALL_INTEGER_EXT: u8 = 97;
const INTEGER_EXT: u8 = 98;
const ATOM_EXT: u8 = 100;
const SMALL_TUPLE_EXT: u8 = 104;
const LARGE_TUPLE_EXT: u8 = 105;
const NIL_EXT: u8 = 106;
const STRING_EXT: u8 = 107;
const LIST_EXT: u8 = 108;
const BINARY_EXT: u8 = 109;
const SMALL_BIG_EXT: u8 = 110;
const LARGE_BIG_EXT: u8 = 111;
const NEW_FUN_EXT: u8 = 112;
const EXPORT_EXT: u8 = 113;
const SMALL_ATOM_EXT: u8 = 115;
const MAP_EXT: u8 = 116;
const ATOM_UTF8_EXT: u8 = 118;
const SMALL_ATOM_UTF8_EXT: u8 = 119;
const V4_PORT_EXT: u8 = 120;

const MAX_DEPTH: usize = 32;
const MAX_TERMS: usize = 2000;
/// The maximum size of a non-text binary whose bytes are shown. For a larger binary, only the size is shown.
const MAX_DISPLAYED_BYTES: usize = 16;

/// Decodes the terms of one message.
pub(super) struct Decoder<'b> {
    cursor: Cursor<'b>,
    /// The atoms listed in the message's distribution header.
    atoms: &'b [String],
    depth: usize,
    term_count: usize,
    /// Whether an invalid term or an exceeded limit has stopped the decoding.
    has_stopped: bool,
}

impl<'b> Decoder<'b> {
    pub(super) fn new(bytes: Cursor<'b>, atoms: &'b [String]) -> Decoder<'b> {
        Decoder { cursor: bytes, atoms, depth: 0, term_count: 0, has_stopped: false }
    }

    /// Decodes the next term. Returns [`Term::Missing`] if the term is invalid or exceeds a limit, or if decoding has
    /// already stopped.
    pub(super) fn next_term(&mut self) -> Term {
        self.term_count += 1;
        self.depth += 1;
        let can_continue = !self.has_stopped && self.term_count <= MAX_TERMS && self.depth <= MAX_DEPTH;
        let term = if can_continue { self.decode_tagged() } else { None };
        self.depth -= 1;
        self.has_stopped |= term.is_none();
        term.unwrap_or(Term::Missing)
    }

    fn decode_tagged(&mut self) -> Option<Term> {
        let latin1_atom = |name: &[u8]| Term::Atom(name.iter().copied().map(char::from).collect());
        Some(match self.cursor.read_u8()? {
            VERSION => self.next_term(),
            ATOM_CACHE_REF => Term::Atom(self.atoms.get(self.cursor.read_uint(1)?)?.clone()),
            SMALL_ATOM_UTF8_EXT => Term::Atom(lossy_string(self.cursor.read_length_prefixed(1)?)),
            ATOM_UTF8_EXT => Term::Atom(lossy_string(self.cursor.read_length_prefixed(2)?)),
            SMALL_ATOM_EXT => latin1_atom(self.cursor.read_length_prefixed(1)?),
            ATOM_EXT => latin1_atom(self.cursor.read_length_prefixed(2)?),
            SMALL_INTEGER_EXT => Term::Integer(self.cursor.read_u8()?.into()),
            INTEGER_EXT => Term::Integer(i32::from_be_bytes(self.cursor.read_bytes(4)?.try_into().ok()?).into()),
            SMALL_BIG_EXT => self.decode_bignum(1)?,
            LARGE_BIG_EXT => self.decode_bignum(4)?,
            NEW_FLOAT_EXT => {
                Term::Other(format!("{:?}", f64::from_be_bytes(self.cursor.read_bytes(8)?.try_into().ok()?)))
            }
            SMALL_TUPLE_EXT => Term::Tuple(self.decode_sequence(1, Self::next_term)?),
            LARGE_TUPLE_EXT => Term::Tuple(self.decode_sequence(4, Self::next_term)?),
            MAP_EXT => Term::Map(self.decode_sequence(4, |decoder| (decoder.next_term(), decoder.next_term()))?),
            NIL_EXT => Term::List(Vec::new(), None),
            LIST_EXT => self.decode_list()?,
            // Show this as a list of integers, not as text. Clients write numbers, and Erlang uses this encoding for
            // lists of small integers.
            STRING_EXT => Term::List(
                self.cursor.read_length_prefixed(2)?.iter().map(|&byte| Term::Integer(byte.into())).collect(),
                None,
            ),
            BINARY_EXT => Term::Other(format_binary(self.cursor.read_length_prefixed(4)?)),
            tag => Term::Other(self.decode_opaque(tag)?),
        })
    }

    fn decode_sequence<T>(&mut self, width_bytes: usize, decode_item: fn(&mut Self) -> T) -> Option<Vec<T>> {
        Some(
            (0..self.cursor.read_uint(width_bytes)?)
                .map_while(|_| (!self.has_stopped).then(|| decode_item(self)))
                .collect(),
        )
    }

    fn decode_list(&mut self) -> Option<Term> {
        let items = self.decode_sequence(4, Self::next_term)?;
        let tail = (!self.has_stopped).then(|| self.next_term());
        Some(Term::List(
            items,
            tail.filter(|tail| !matches!(tail, Term::List(rest, _) if rest.is_empty())).map(Box::new),
        ))
    }

    fn decode_bignum(&mut self, width_bytes: usize) -> Option<Term> {
        let length_bytes = self.cursor.read_uint(width_bytes)?;
        let sign = if self.cursor.read_u8()? == 0 { 1 } else { -1 };
        let digits = self.cursor.read_bytes(length_bytes)?;
        let magnitude =
            digits.iter().try_rfold(0_i128, |magnitude, digit| Some(magnitude.checked_mul(256)? + i128::from(*digit)));
        Some(magnitude.map_or_else(
            || Term::Other(format!("#Integer<{length_bytes} bytes>")),
            |magnitude| Term::Integer(sign * magnitude),
        ))
    }

    /// Decodes an opaque term, such as a PID or a reference, into just enough text to identify it.
    fn decode_opaque(&mut self, tag: u8) -> Option<String> {
        Some(match tag {
            NEW_PID_EXT => {
                let (node, id, serial) = (self.decode_name()?, self.cursor.read_uint(4)?, self.cursor.read_uint(4)?);
                self.cursor.read_bytes(4)?;
                format!("#PID<{node}.{id}.{serial}>")
            }
            NEW_PORT_EXT | V4_PORT_EXT => {
                let (node, id) = (self.decode_name()?, self.cursor.read_uint(if tag == NEW_PORT_EXT { 4 } else { 8 })?);
                self.cursor.read_bytes(4)?;
                format!("#Port<{node}.{id}>")
            }
            NEWER_REFERENCE_EXT => {
                let (word_count, node, _creation) =
                    (self.cursor.read_uint(2)?, self.decode_name()?, self.cursor.read_bytes(4)?);
                format!("#Ref<{node}.{}>", Cursor(self.cursor.read_bytes(4 * word_count)?).read_uint(4)?)
            }
            EXPORT_EXT => format!("&{}.{}/{}", self.next_term(), self.decode_name()?, self.next_term()),
            NEW_FUN_EXT => {
                let length_bytes = self.cursor.read_uint(4)?.checked_sub(4)?;
                format!("#Function</{}>", self.cursor.read_bytes(length_bytes)?.first()?)
            }
            BIT_BINARY_EXT => {
                let (length_bytes, bits_in_last_byte) = (self.cursor.read_uint(4)?, self.cursor.read_uint(1)?);
                self.cursor.read_bytes(length_bytes)?;
                format!("<<{} bits>>", length_bytes.saturating_sub(1) * 8 + bits_in_last_byte)
            }
            _ => return None,
        })
    }

    /// Decodes an atom that names a node or a function.
    fn decode_name(&mut self) -> Option<String> {
        let Term::Atom(name) = self.next_term() else { return None };
        Some(short_node_name(&name).escape_debug().to_string())
    }
}

fn format_binary(bytes: &[u8]) -> String {
    match std::str::from_utf8(bytes) {
        Ok(text) if text.chars().all(|c| c.is_ascii_whitespace() || !c.is_control()) => {
            format!("{text:?}")
        }
        _ if bytes.len() <= MAX_DISPLAYED_BYTES => format!("<<{}>>", comma_separated(bytes)),
        _ => format!("<<{} bytes>>", bytes.len()),
    }
}
