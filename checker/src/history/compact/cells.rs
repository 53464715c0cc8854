//! Encodes each value in an eight-byte *cell*.
//!
//! The lowest three bits are a type tag. The remaining bits hold a small integer, the ID of an interned string, or the
//! offset of a larger value in a byte buffer.
//!
//! A list of integers is delta-encoded, and a run of consecutive integers is stored as its length. A set that is read
//! repeatedly therefore takes very little memory.

use std::sync::Arc;

use super::to_u32;
use crate::Value;
use crate::hash::HashMap;

/// An encoded value. [`NIL`] is 0.
pub(crate) type Cell = u64;

pub(crate) const NIL: Cell = 0;
const FALSE: Cell = 1 << TAG_BITS;
const TRUE: Cell = 2 << TAG_BITS;

const TAG_BITS: u32 = 3;
const TAG_CONSTANT: u64 = 0;
const TAG_INT: u64 = 1;
const TAG_TEXT: u64 = 2;
const TAG_NUMBER: u64 = 3;
/// The tag of an offset into the byte buffer. Inside the buffer, this tag means that the value follows inline.
const TAG_OFFSET: u64 = 4;

/// The header type of a list. A value in the byte buffer starts with a header that has the type in its lowest two bits
/// and the item count in the rest.
const HEADER_LIST: u64 = 0;
const HEADER_MAP: u64 = 1;
/// The header type of a list that contains only integers.
const HEADER_INTS: u64 = 2;
/// The header type of a single integer that is too large for a cell.
const HEADER_LARGE_INT: u64 = 3;

/// The storage for the interned strings and large values that cells refer to.
#[derive(Clone, Debug, Default)]
pub(crate) struct CellStore {
    texts: Vec<Arc<str>>,
    text_ids: HashMap<Arc<str>, u32>,
    /// The buffer that holds the encoded lists, maps and large integers.
    bytes: Vec<u8>,
    /// The total length of the interned strings, in bytes.
    text_bytes: usize,
}

impl CellStore {
    /// Returns the ID of `text` if it has been interned.
    pub(crate) fn lookup_text(&self, text: &str) -> Option<u32> {
        self.text_ids.get(text).copied()
    }

    /// Interns `text` and returns its ID.
    pub(crate) fn intern_text(&mut self, text: &str) -> u32 {
        self.lookup_text(text).unwrap_or_else(|| self.insert_text(text.into()))
    }

    fn intern_shared(&mut self, text: &Arc<str>) -> u32 {
        self.lookup_text(text).unwrap_or_else(|| self.insert_text(Arc::clone(text)))
    }

    fn insert_text(&mut self, text: Arc<str>) -> u32 {
        let text_id = to_u32(self.texts.len());
        self.text_bytes += text.len();
        self.texts.push(Arc::clone(&text));
        self.text_ids.insert(text, text_id);
        text_id
    }

    pub(crate) fn memory_bytes(&self) -> usize {
        /// The overhead per string: its entries in the hash map and the vector, plus the allocator's overhead.
        const TEXT_OVERHEAD_BYTES: usize = 2 * size_of::<Arc<str>>() + 4 * size_of::<u64>();
        self.bytes.len() + self.text_bytes + self.texts.len() * TEXT_OVERHEAD_BYTES
    }

    /// Returns the interned string with the given ID.
    #[inline]
    pub(crate) fn text_by_id(&self, text_id: u32) -> &Arc<str> {
        &self.texts[text_id as usize]
    }

    /// Returns the cell for the interned string with the given ID.
    pub(crate) fn text_cell(text_id: u32) -> Cell {
        u64::from(text_id) << TAG_BITS | TAG_TEXT
    }

    /// Encodes an integer.
    #[inline]
    pub(crate) fn encode_int(&mut self, n: i64) -> Cell {
        let encoded = zigzag(n);
        if encoded >> (64 - TAG_BITS) == 0 {
            return encoded << TAG_BITS | TAG_INT;
        }
        let cell = self.next_offset_cell();
        write_varint(&mut self.bytes, HEADER_LARGE_INT);
        self.bytes.extend_from_slice(&n.to_le_bytes());
        cell
    }

    /// Encodes a list of integers.
    pub(crate) fn encode_int_list(&mut self, ints: &[i64]) -> Cell {
        let cell = self.next_offset_cell();
        self.write_ints(ints.iter().copied(), ints.len());
        cell
    }

    /// Encodes any value.
    pub(crate) fn encode(&mut self, value: &Value) -> Cell {
        match value {
            Value::Nil => NIL,
            Value::Bool(false) => FALSE,
            Value::Bool(true) => TRUE,
            Value::Int(n) => self.encode_int(*n),
            Value::Text(text) => CellStore::text_cell(self.intern_shared(text)),
            Value::Number(number) => u64::from(self.intern_shared(number)) << TAG_BITS | TAG_NUMBER,
            Value::List(_) | Value::Map(_) => {
                let cell = self.next_offset_cell();
                self.write_collection(value);
                cell
            }
        }
    }

    /// Deduplicates `cell`, which must be the most recently created cell. If `earlier_cell` holds the same value, frees
    /// the bytes of `cell` and returns `earlier_cell`. Otherwise, returns `cell`.
    pub(crate) fn dedup_with(&mut self, earlier_cell: Cell, cell: Cell) -> Cell {
        if cell == earlier_cell || cell & TAG_MASK != TAG_OFFSET || earlier_cell & TAG_MASK != TAG_OFFSET {
            return cell;
        }
        let (other_offset, cell_offset) = (payload(earlier_cell), payload(cell));
        // The encoding is prefix-free, so a matching prefix means that the values are equal.
        if other_offset < cell_offset && self.bytes[other_offset..].starts_with(&self.bytes[cell_offset..]) {
            self.bytes.truncate(cell_offset);
            return earlier_cell;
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
            // Write a large integer inline. Encoding it as a cell would put its bytes before the cell itself.
            Value::Int(n) if zigzag(*n) >> (64 - TAG_BITS) != 0 => {
                write_varint(&mut self.bytes, TAG_OFFSET);
                self.encode_int(*n);
            }
            item => {
                let cell = self.encode(item);
                write_varint(&mut self.bytes, cell);
            }
        }
    }

    fn write_ints(&mut self, ints: impl Iterator<Item = i64>, count: usize) {
        write_varint(&mut self.bytes, (count as u64) << 2 | HEADER_INTS);
        let (mut previous_int, mut run_len) = (-1_i64, 0_u64);
        for n in ints {
            if n == previous_int.wrapping_add(1) {
                run_len += 1;
            } else {
                self.flush_run(&mut run_len);
                write_varint(&mut self.bytes, zigzag(n.wrapping_sub(previous_int).wrapping_sub(1)));
            }
            previous_int = n;
        }
        self.flush_run(&mut run_len);
    }

    /// Writes and resets the pending run length, which counts integers that are each one greater than the previous
    /// integer.
    fn flush_run(&mut self, run_len: &mut u64) {
        if *run_len > 0 {
            self.bytes.push(0);
            write_varint(&mut self.bytes, std::mem::take(run_len));
        }
    }

    /// Returns whether the cell holds its value without using the byte buffer.
    #[inline]
    pub(crate) fn is_inline(cell: Cell) -> bool {
        cell & TAG_MASK != TAG_OFFSET
    }

    /// Decodes a cell.
    #[inline]
    pub(crate) fn decode(&self, cell: Cell) -> Value {
        let mut offset = if cell & TAG_MASK == TAG_OFFSET { payload(cell) } else { 0 };
        self.decode_at(cell, &mut offset)
    }

    /// Decodes a cell whose data in the byte buffer, if any, starts at `offset`.
    /// Returns whether the cell holds a list, without decoding the list.
    pub(crate) fn is_list(&self, cell: Cell) -> bool {
        let header_type = || read_varint(&self.bytes, &mut payload(cell)) & 0b11;
        cell & TAG_MASK == TAG_OFFSET && matches!(header_type(), HEADER_LIST | HEADER_INTS)
    }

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
            HEADER_INTS => self.read_ints(offset, count),
            HEADER_LIST => Value::List((0..count).map(|_| self.read_item(offset)).collect()),
            HEADER_MAP => Value::map((0..count).map(|_| (self.read_item(offset), self.read_item(offset)))),
            _ => {
                let end = *offset + size_of::<i64>();
                let bytes = self.bytes[*offset..end].try_into().expect("eight bytes were stored");
                *offset = end;
                Value::Int(i64::from_le_bytes(bytes))
            }
        }
    }

    /// Decodes a list of `count` integers that [`CellStore::write_ints`] wrote.
    fn read_ints(&self, offset: &mut usize, count: usize) -> Value {
        let (mut previous_int, mut run_remaining) = (-1_i64, 0_u64);
        let read_int = |_| {
            let mut delta = 0;
            if run_remaining == 0 {
                delta = read_varint(&self.bytes, offset);
                if delta == 0 {
                    run_remaining = read_varint(&self.bytes, offset);
                }
            }
            run_remaining = run_remaining.saturating_sub(1);
            previous_int = previous_int.wrapping_add(1).wrapping_add(unzigzag(delta));
            Value::Int(previous_int)
        };
        Value::List((0..count).map(read_int).collect())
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

/// Applies zigzag encoding, which maps signed integers near 0 to small unsigned integers.
fn zigzag(n: i64) -> u64 {
    (n << 1 ^ n >> 63).cast_unsigned()
}

fn unzigzag(encoded: u64) -> i64 {
    (encoded >> 1).cast_signed() ^ -(encoded & 1).cast_signed()
}

/// Appends `value` as a varint: seven bits per byte, with the high bit set on every byte but the last.
fn write_varint(bytes: &mut Vec<u8>, mut value: u64) {
    while value >= 0x80 {
        bytes.push(value.to_le_bytes()[0] | 0x80);
        value >>= 7;
    }
    bytes.push(value.to_le_bytes()[0]);
}

fn read_varint(bytes: &[u8], offset: &mut usize) -> u64 {
    let (mut value, mut shift) = (0, 0);
    loop {
        let byte = bytes[*offset];
        *offset += 1;
        value |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return value;
        }
        shift += 7;
    }
}
