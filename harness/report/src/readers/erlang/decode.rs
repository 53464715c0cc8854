//! Terms from their external format. What is too long, too deep or not known ends the reading, and is shown as `…`.

use super::term::{Term, listed, short_node};
use crate::readers::cursor::{Cursor, lossy};

pub(super) const VERSION: u8 = 131;

const FLOAT: u8 = 70;
const BITS: u8 = 77;
const CACHED_ATOM: u8 = 82;
const PID: u8 = 88;
const PORT: u8 = 89;
const REFERENCE: u8 = 90;
const BYTE: u8 = 97;
const INTEGER: u8 = 98;
const LATIN1_ATOM: u8 = 100;
const SMALL_TUPLE: u8 = 104;
const TUPLE: u8 = 105;
const NIL: u8 = 106;
const STRING: u8 = 107;
const LIST: u8 = 108;
const BINARY: u8 = 109;
const SMALL_BIG: u8 = 110;
const BIG: u8 = 111;
const FUNCTION: u8 = 112;
const EXPORT: u8 = 113;
const SMALL_LATIN1_ATOM: u8 = 115;
const MAP: u8 = 116;
const ATOM: u8 = 118;
const SMALL_ATOM: u8 = 119;
const WIDE_PORT: u8 = 120;

const DEEPEST: usize = 32;
const MOST_TERMS: usize = 2000;
/// Of a binary that is no text.
const MOST_SHOWN_BYTES: usize = 16;

/// Reads the terms of one message.
pub(super) struct Decoder<'b> {
    bytes: Cursor<'b>,
    /// Those of the message's header.
    atoms: &'b [String],
    depth: usize,
    terms: usize,
    has_ended: bool,
}

impl<'b> Decoder<'b> {
    pub(super) fn new(bytes: Cursor<'b>, atoms: &'b [String]) -> Decoder<'b> {
        Decoder { bytes, atoms, depth: 0, terms: 0, has_ended: false }
    }

    /// The next one.
    pub(super) fn term(&mut self) -> Term {
        self.terms += 1;
        self.depth += 1;
        let goes_on = !self.has_ended && self.terms <= MOST_TERMS && self.depth <= DEEPEST;
        let term = if goes_on { self.tagged() } else { None };
        self.depth -= 1;
        self.has_ended |= term.is_none();
        term.unwrap_or(Term::Missing)
    }

    fn tagged(&mut self) -> Option<Term> {
        let latin1 = |name: &[u8]| Term::Atom(name.iter().copied().map(char::from).collect());
        Some(match self.bytes.byte()? {
            VERSION => self.term(),
            CACHED_ATOM => Term::Atom(self.atoms.get(self.bytes.number(1)?)?.clone()),
            SMALL_ATOM => Term::Atom(lossy(self.bytes.counted(1)?)),
            ATOM => Term::Atom(lossy(self.bytes.counted(2)?)),
            SMALL_LATIN1_ATOM => latin1(self.bytes.counted(1)?),
            LATIN1_ATOM => latin1(self.bytes.counted(2)?),
            BYTE => Term::Integer(self.bytes.byte()?.into()),
            INTEGER => Term::Integer(i32::from_be_bytes(self.bytes.take(4)?.try_into().ok()?).into()),
            SMALL_BIG => self.big(1)?,
            BIG => self.big(4)?,
            FLOAT => Term::Other(format!("{:?}", f64::from_be_bytes(self.bytes.take(8)?.try_into().ok()?))),
            SMALL_TUPLE => Term::Tuple(self.counted(1, Self::term)?),
            TUPLE => Term::Tuple(self.counted(4, Self::term)?),
            MAP => Term::Map(self.counted(4, |decoder| (decoder.term(), decoder.term()))?),
            NIL => Term::List(Vec::new(), None),
            LIST => self.list()?,
            // Not as a text: what clients write are numbers, and a list of small ones is sent like this.
            STRING => Term::List(self.bytes.counted(2)?.iter().map(|&byte| Term::Integer(byte.into())).collect(), None),
            BINARY => Term::Other(binary(self.bytes.counted(4)?)),
            tag => Term::Other(self.opaque(tag)?),
        })
    }

    fn counted<T>(&mut self, width_bytes: usize, item: fn(&mut Self) -> T) -> Option<Vec<T>> {
        Some((0..self.bytes.number(width_bytes)?).map_while(|_| (!self.has_ended).then(|| item(self))).collect())
    }

    fn list(&mut self) -> Option<Term> {
        let items = self.counted(4, Self::term)?;
        let tail = (!self.has_ended).then(|| self.term());
        Some(Term::List(
            items,
            tail.filter(|tail| !matches!(tail, Term::List(rest, _) if rest.is_empty())).map(Box::new),
        ))
    }

    fn big(&mut self, width_bytes: usize) -> Option<Term> {
        let length_bytes = self.bytes.number(width_bytes)?;
        let sign = if self.bytes.byte()? == 0 { 1 } else { -1 };
        let digits = self.bytes.take(length_bytes)?;
        let size = digits.iter().try_rfold(0_i128, |size, digit| Some(size.checked_mul(256)? + i128::from(*digit)));
        Some(
            size.map_or_else(
                || Term::Other(format!("#Integer<{length_bytes} bytes>")),
                |size| Term::Integer(sign * size),
            ),
        )
    }

    /// A term of which only enough is shown to know it again.
    fn opaque(&mut self, tag: u8) -> Option<String> {
        Some(match tag {
            PID => {
                let (node, id, serial) = (self.name()?, self.bytes.number(4)?, self.bytes.number(4)?);
                self.bytes.take(4)?;
                format!("#PID<{node}.{id}.{serial}>")
            }
            PORT | WIDE_PORT => {
                let (node, id) = (self.name()?, self.bytes.number(if tag == PORT { 4 } else { 8 })?);
                self.bytes.take(4)?;
                format!("#Port<{node}.{id}>")
            }
            REFERENCE => {
                let (words, node, _creation) = (self.bytes.number(2)?, self.name()?, self.bytes.take(4)?);
                format!("#Ref<{node}.{}>", Cursor(self.bytes.take(4 * words)?).number(4)?)
            }
            EXPORT => format!("&{}.{}/{}", self.term(), self.name()?, self.term()),
            FUNCTION => {
                let length_bytes = self.bytes.number(4)?.checked_sub(4)?;
                format!("#Function</{}>", self.bytes.take(length_bytes)?.first()?)
            }
            BITS => {
                let (length_bytes, last_bits) = (self.bytes.number(4)?, self.bytes.number(1)?);
                self.bytes.take(length_bytes)?;
                format!("<<{} bits>>", length_bytes.saturating_sub(1) * 8 + last_bits)
            }
            _ => return None,
        })
    }

    /// That of a node or a function.
    fn name(&mut self) -> Option<String> {
        let Term::Atom(name) = self.term() else { return None };
        Some(short_node(&name).escape_debug().to_string())
    }
}

fn binary(bytes: &[u8]) -> String {
    match std::str::from_utf8(bytes) {
        Ok(text) if text.chars().all(|letter| letter.is_ascii_whitespace() || !letter.is_control()) => {
            format!("{text:?}")
        }
        _ if bytes.len() <= MOST_SHOWN_BYTES => format!("<<{}>>", listed(bytes)),
        _ => format!("<<{} bytes>>", bytes.len()),
    }
}
