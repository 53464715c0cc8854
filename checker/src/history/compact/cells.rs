//! Values in eight bytes each: what it is in the lowest three bits, and above them a small number, the number of a text, or
//! the place of a longer value among bytes.
//!
//! A row of whole numbers is kept as the differences between neighbours, and those that count up by one as how many they
//! are: a set that is polled again and again takes next to nothing.

use std::collections::BTreeMap;
use std::sync::Arc;

use hashbrown::HashMap;

use crate::Value;
use crate::hash::BuildWordHasher;

/// A value; [`NIL`] is 0.
pub(crate) type Cell = u64;

pub(crate) const NIL: Cell = 0;
const FALSE: Cell = 1 << TAG_BITS;
const TRUE: Cell = 2 << TAG_BITS;

const TAG_BITS: u32 = 3;
const TAG_CONSTANT: u64 = 0;
const TAG_INT: u64 = 1;
const TAG_TEXT: u64 = 2;
const TAG_NUMBER: u64 = 3;
/// A place among the bytes; inside of these, the value itself follows.
const TAG_OFFSET: u64 = 4;

/// What begins at a place: how many there are in the higher bits, and in the lowest two what they are.
const HEADER_LIST: u64 = 0;
const HEADER_MAP: u64 = 1;
/// A sequence of whole numbers alone.
const HEADER_INTS: u64 = 2;
/// One whole number that is too large for a cell.
const HEADER_LARGE_INT: u64 = 3;

/// The texts and the longer values behind cells.
#[derive(Clone, Debug, Default)]
pub(crate) struct CellStore {
    texts: Vec<Arc<str>>,
    text_ids: HashMap<Arc<str>, u32, BuildWordHasher>,
    bytes: Vec<u8>,
    text_bytes: usize,
}

impl CellStore {
    /// The number of a text, if it has one.
    pub(crate) fn lookup_text(&self, text: &str) -> Option<u32> {
        self.text_ids.get(text).copied()
    }

    /// A text's number, a new one if it has none.
    pub(crate) fn text(&mut self, text: &str) -> u32 {
        if let Some(text_id) = self.text_ids.get(text) {
            return *text_id;
        }
        self.insert_text(text.into())
    }

    fn intern_shared(&mut self, text: &Arc<str>) -> u32 {
        if let Some(text_id) = self.text_ids.get(text) {
            return *text_id;
        }
        self.insert_text(Arc::clone(text))
    }

    fn insert_text(&mut self, text: Arc<str>) -> u32 {
        let text_id = u32::try_from(self.texts.len()).expect("fewer than 2^32 strings fit in memory");
        self.text_bytes += text.len();
        self.texts.push(Arc::clone(&text));
        self.text_ids.insert(text, text_id);
        text_id
    }

    pub(crate) fn memory_bytes(&self) -> usize {
        /// A text's place in the table and in the row of all, and what the allocator adds to it.
        const TEXT_OVERHEAD_BYTES: usize = 2 * size_of::<Arc<str>>() + 4 * size_of::<u64>();
        self.bytes.len() + self.text_bytes + self.texts.len() * TEXT_OVERHEAD_BYTES
    }

    /// The text of that number.
    #[inline]
    pub(crate) fn text_by_id(&self, text_id: u32) -> &Arc<str> {
        &self.texts[text_id as usize]
    }

    /// The cell of the text of that number.
    pub(crate) fn text_cell(text_id: u32) -> Cell {
        u64::from(text_id) << TAG_BITS | TAG_TEXT
    }

    /// The cell of a whole number.
    #[inline]
    pub(crate) fn int_cell(&mut self, n: i64) -> Cell {
        let encoded = zigzag(n);
        if encoded >> (64 - TAG_BITS) == 0 {
            return encoded << TAG_BITS | TAG_INT;
        }
        let cell = self.next_offset_cell();
        write_varint(&mut self.bytes, HEADER_LARGE_INT);
        self.bytes.extend_from_slice(&n.to_le_bytes());
        cell
    }

    /// The cell of a sequence of whole numbers.
    pub(crate) fn ints_cell(&mut self, ints: &[i64]) -> Cell {
        let cell = self.next_offset_cell();
        self.write_ints(ints.iter().copied(), ints.len());
        cell
    }

    /// The cell of any value.
    pub(crate) fn encode(&mut self, value: &Value) -> Cell {
        match value {
            Value::Nil => NIL,
            Value::Bool(false) => FALSE,
            Value::Bool(true) => TRUE,
            Value::Int(n) => self.int_cell(*n),
            Value::Text(text) => CellStore::text_cell(self.intern_shared(text)),
            Value::Number(number) => u64::from(self.intern_shared(number)) << TAG_BITS | TAG_NUMBER,
            Value::List(_) | Value::Map(_) => {
                let cell = self.next_offset_cell();
                self.write_collection(value);
                cell
            }
        }
    }

    /// What `cell` is, now that it is the last one that was made: the same as `other`, if they hold the same value.
    pub(crate) fn dedup_with(&mut self, other: Cell, cell: Cell) -> Cell {
        if cell == other || cell & TAG_MASK != TAG_OFFSET || other & TAG_MASK != TAG_OFFSET {
            return cell;
        }
        let (other_offset, cell_offset) = (payload(other), payload(cell));
        // no value's bytes are the beginning of another's
        if other_offset < cell_offset && self.bytes[other_offset..].starts_with(&self.bytes[cell_offset..]) {
            self.bytes.truncate(cell_offset);
            return other;
        }
        cell
    }

    fn next_offset_cell(&self) -> Cell {
        (self.bytes.len() as u64) << TAG_BITS | TAG_OFFSET
    }

    fn write_collection(&mut self, value: &Value) {
        match value {
            Value::List(items) => {
                let ints = items.iter().map_while(Value::as_int);
                if !items.is_empty() && ints.clone().count() == items.len() {
                    return self.write_ints(ints, items.len());
                }
                write_varint(&mut self.bytes, (items.len() as u64) << 2 | HEADER_LIST);
                items.iter().for_each(|item| self.write_item(item));
            }
            Value::Map(entries) => {
                write_varint(&mut self.bytes, (entries.len() as u64) << 2 | HEADER_MAP);
                for (key, value) in entries.iter() {
                    self.write_item(key);
                    self.write_item(value);
                }
            }
            _ => unreachable!("all remaining values fit in a cell"),
        }
    }

    fn write_item(&mut self, item: &Value) {
        match item {
            Value::List(_) | Value::Map(_) => {
                write_varint(&mut self.bytes, TAG_OFFSET);
                self.write_collection(item);
            }
            // its bytes would stand before its cell
            Value::Int(n) if zigzag(*n) >> (64 - TAG_BITS) != 0 => {
                write_varint(&mut self.bytes, TAG_OFFSET);
                write_varint(&mut self.bytes, HEADER_LARGE_INT);
                self.bytes.extend_from_slice(&n.to_le_bytes());
            }
            item => {
                let cell = self.encode(item);
                write_varint(&mut self.bytes, cell);
            }
        }
    }

    fn write_ints(&mut self, ints: impl Iterator<Item = i64>, count: usize) {
        write_varint(&mut self.bytes, (count as u64) << 2 | HEADER_INTS);
        let (mut previous, mut run_len) = (-1_i64, 0_u64);
        for n in ints {
            if n == previous.wrapping_add(1) {
                run_len += 1;
            } else {
                self.flush_run(&mut run_len);
                write_varint(&mut self.bytes, zigzag(n.wrapping_sub(previous).wrapping_sub(1)));
            }
            previous = n;
        }
        self.flush_run(&mut run_len);
    }

    /// So many numbers that each are one more than the number before.
    fn flush_run(&mut self, run_len: &mut u64) {
        if *run_len > 0 {
            self.bytes.push(0);
            write_varint(&mut self.bytes, std::mem::take(run_len));
        }
    }

    /// Whether the cell holds all of its value.
    #[inline]
    pub(crate) fn is_inline(cell: Cell) -> bool {
        cell & TAG_MASK != TAG_OFFSET
    }

    /// The value of a cell.
    #[inline]
    pub(crate) fn value(&self, cell: Cell) -> Value {
        let mut offset = if cell & TAG_MASK == TAG_OFFSET { payload(cell) } else { 0 };
        self.decode_at(cell, &mut offset)
    }

    /// The value of a cell whose longer part, if it has one, begins at `offset`.
    fn decode_at(&self, cell: Cell, offset: &mut usize) -> Value {
        match cell & TAG_MASK {
            TAG_CONSTANT => match cell {
                NIL => Value::Nil,
                cell => Value::Bool(cell == TRUE),
            },
            TAG_INT => Value::Int(unzigzag(cell >> TAG_BITS)),
            TAG_TEXT => Value::Text(Arc::clone(&self.texts[payload(cell)])),
            TAG_NUMBER => Value::Number(Arc::clone(&self.texts[payload(cell)])),
            _ => self.read_from_buffer(offset),
        }
    }

    fn read_from_buffer(&self, offset: &mut usize) -> Value {
        let header = read_varint(&self.bytes, offset);
        let count = to_usize(header >> 2);
        match header & 3 {
            HEADER_INTS => {
                let mut ints = IntListDecoder { bytes: &self.bytes, offset, previous: -1, run_remaining: 0 };
                Value::List((0..count).map(|_| Value::Int(ints.next())).collect())
            }
            HEADER_LIST => Value::List((0..count).map(|_| self.read_item(offset)).collect()),
            HEADER_MAP => {
                let entries: BTreeMap<Value, Value> =
                    (0..count).map(|_| (self.read_item(offset), self.read_item(offset))).collect();
                Value::Map(Arc::new(entries))
            }
            _ => {
                let end = *offset + size_of::<i64>();
                let bytes = self.bytes[*offset..end].try_into().expect("eight bytes were stored");
                *offset = end;
                Value::Int(i64::from_le_bytes(bytes))
            }
        }
    }

    fn read_item(&self, offset: &mut usize) -> Value {
        let cell = read_varint(&self.bytes, offset);
        self.decode_at(cell, offset)
    }
}

const TAG_MASK: u64 = (1 << TAG_BITS) - 1;

fn payload(cell: Cell) -> usize {
    to_usize(cell >> TAG_BITS)
}

fn to_usize(n: u64) -> usize {
    usize::try_from(n).expect("the length came from a value in memory")
}

/// The whole numbers of a sequence, as [`CellStore::write_ints`] writes them.
struct IntListDecoder<'b, 'a> {
    bytes: &'b [u8],
    offset: &'a mut usize,
    previous: i64,
    run_remaining: u64,
}

impl IntListDecoder<'_, '_> {
    fn next(&mut self) -> i64 {
        let mut delta = 0;
        if self.run_remaining == 0 {
            delta = read_varint(self.bytes, self.offset);
            if delta == 0 {
                self.run_remaining = read_varint(self.bytes, self.offset);
            }
        }
        self.run_remaining = self.run_remaining.saturating_sub(1);
        self.previous = self.previous.wrapping_add(1).wrapping_add(unzigzag(delta));
        self.previous
    }
}

/// Signed numbers as unsigned ones, those near 0 small.
fn zigzag(n: i64) -> u64 {
    (n << 1 ^ n >> 63).cast_unsigned()
}

fn unzigzag(encoded: u64) -> i64 {
    (encoded >> 1).cast_signed() ^ -(encoded & 1).cast_signed()
}

/// Appends a number, seven bits a byte, the last without the highest bit.
fn write_varint(bytes: &mut Vec<u8>, mut n: u64) {
    while n >= 0x80 {
        bytes.push(n.to_le_bytes()[0] | 0x80);
        n >>= 7;
    }
    bytes.push(n.to_le_bytes()[0]);
}

fn read_varint(bytes: &[u8], offset: &mut usize) -> u64 {
    let (mut n, mut shift) = (0, 0);
    loop {
        let byte = bytes[*offset];
        *offset += 1;
        n |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return n;
        }
        shift += 7;
    }
}
