//! One field of every record, stored as a column.
//!
//! A file can have millions of records, so a cell is a [`Code`] in as few bytes as the column needs. A code holds a
//! number itself, or refers to a value that is stored once.

use std::borrow::Cow;
use std::sync::Arc;

use crate::Value;
use crate::hash::HashMap;

/// A cell before it is stored. Text still refers to the input, so that a repeated word needs no allocation.
pub(crate) enum Token<'t> {
    Text(Cow<'t, str>),
    /// A number that is not an `i64`, as the file spells it.
    Number(&'t str),
    Value(Value),
}

/// A stored cell. Within a field, equal scalars have equal codes.
///
/// The lowest two bits are a tag. The other bits are the position of a stored value, an integer, or the digits and the
/// scale of a decimal fraction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Code(u64);

const TAG_BITS: u32 = 2;
const TAG_STORED: u64 = 0;
const TAG_INTEGER: u64 = 1;
const TAG_FRACTION: u64 = 2;
const SCALE_BITS: u32 = 5;

impl Code {
    pub(crate) const NIL: Code = Code(0);

    fn new(tag: u64, payload: u64) -> Option<Code> {
        (payload.leading_zeros() >= TAG_BITS).then_some(Code(payload << TAG_BITS | tag))
    }

    /// Returns the code of a fraction such as `0.25`, if its text can be restored from the code.
    fn of_fraction(text: &str) -> Option<Code> {
        let (whole, fraction) = text.split_once('.')?;
        let scale = u64::try_from(fraction.len()).ok().filter(|scale| (1..1 << SCALE_BITS).contains(scale))?;
        if whole.is_empty() || whole.len() > 1 && whole.starts_with('0') {
            return None;
        }

        let mut digits = 0_u64;
        for character in whole.chars().chain(fraction.chars()) {
            digits = digits.checked_mul(10)?.checked_add(character.to_digit(10)?.into())?;
        }
        Code::new(TAG_FRACTION, digits.checked_mul(1 << SCALE_BITS)? | scale)
    }

    fn tag(self) -> u64 {
        self.0 & ((1 << TAG_BITS) - 1)
    }

    fn payload(self) -> u64 {
        self.0 >> TAG_BITS
    }

    /// Returns the code as a number, if that is less than `bound`.
    #[inline]
    pub(super) fn below(self, bound: usize) -> Option<usize> {
        usize::try_from(self.0).ok().filter(|number| *number < bound)
    }

    /// Returns the digits of a number that the code holds itself, and how many of them follow the decimal point.
    #[inline]
    pub(crate) fn as_decimal(self) -> Option<(u64, u32)> {
        match self.tag() {
            TAG_INTEGER => Some((self.payload(), 0)),
            TAG_FRACTION => Some((self.payload() >> SCALE_BITS, (self.payload() % (1 << SCALE_BITS)) as u32)),
            _ => None,
        }
    }
}

/// The codes of a column, in the narrowest type that fits all of them.
#[derive(Clone, Debug)]
enum Codes {
    Bytes(Vec<u8>),
    Shorts(Vec<u16>),
    Words(Vec<u32>),
    Longs(Vec<u64>),
}

impl Codes {
    #[inline]
    fn get(&self, row: usize) -> Option<u64> {
        match self {
            Codes::Bytes(codes) => codes.get(row).copied().map(u64::from),
            Codes::Shorts(codes) => codes.get(row).copied().map(u64::from),
            Codes::Words(codes) => codes.get(row).copied().map(u64::from),
            Codes::Longs(codes) => codes.get(row).copied(),
        }
    }

    #[inline(always)]
    fn push(&mut self, code: u64) {
        while !self.try_push(code) {
            self.widen();
        }
    }

    #[inline(always)]
    fn try_push(&mut self, code: u64) -> bool {
        match self {
            Codes::Bytes(codes) => u8::try_from(code).map(|code| codes.push(code)).is_ok(),
            Codes::Shorts(codes) => u16::try_from(code).map(|code| codes.push(code)).is_ok(),
            Codes::Words(codes) => u32::try_from(code).map(|code| codes.push(code)).is_ok(),
            Codes::Longs(codes) => {
                codes.push(code);
                true
            }
        }
    }

    #[cold]
    fn widen(&mut self) {
        *self = match self {
            Codes::Bytes(codes) => Codes::Shorts(codes.iter().copied().map(u16::from).collect()),
            Codes::Shorts(codes) => Codes::Words(codes.iter().copied().map(u32::from).collect()),
            Codes::Words(codes) => Codes::Longs(codes.iter().copied().map(u64::from).collect()),
            Codes::Longs(_) => unreachable!("every code fits 64 bits"),
        };
    }
}

/// The cells of one field. A record that lacks the field has nil.
#[derive(Clone, Debug)]
pub(crate) struct Field {
    pub(crate) name: String,
    codes: Codes,
    /// The length of `codes`.
    row_count: usize,
    /// The values that do not fit a code. The first one is nil.
    stored: Vec<Value>,
    /// The bytes of the stored values that [`Field::set_code`] has not reported yet.
    new_bytes: usize,
    /// The texts that fit a word. See [`pack`].
    word_codes: HashMap<u64, Code>,
    text_codes: HashMap<Arc<str>, Code>,
    other_scalar_codes: HashMap<Value, Code>,
}

impl Field {
    pub(crate) fn new(name: &str) -> Field {
        Field {
            name: name.to_owned(),
            codes: Codes::Bytes(Vec::new()),
            row_count: 0,
            stored: vec![Value::Nil],
            new_bytes: 0,
            word_codes: HashMap::default(),
            text_codes: HashMap::default(),
            other_scalar_codes: HashMap::default(),
        }
    }

    /// Returns whether the cell of `row`, or of a later row, has been set.
    #[inline]
    pub(crate) fn has_row(&self, row: usize) -> bool {
        row < self.row_count
    }

    /// Sets the cell of `row`, which must follow every row that has been set.
    pub(crate) fn set(&mut self, row: usize, token: Token<'_>) {
        let code = self.encode(token);
        self.set_code(row, code);
    }

    /// Like [`Field::set`], for an encoded cell. Returns the bytes that the field has grown by since the last call.
    #[inline(always)]
    pub(super) fn set_code(&mut self, row: usize, code: Code) -> usize {
        if code == Code::NIL {
            return 0;
        }

        let skipped_rows = row - self.row_count;
        for _ in 0..skipped_rows {
            self.codes.push(Code::NIL.0);
        }
        self.codes.push(code.0);
        self.row_count = row + 1;
        (skipped_rows + 1) * size_of::<Code>() + std::mem::take(&mut self.new_bytes)
    }

    #[inline(always)]
    pub(super) fn encode(&mut self, token: Token<'_>) -> Code {
        match token {
            Token::Value(Value::Nil) => Code::NIL,
            Token::Value(Value::Int(number)) => {
                let code = u64::try_from(number).ok().and_then(|number| Code::new(TAG_INTEGER, number));
                code.unwrap_or_else(|| self.encode_scalar(Value::Int(number)))
            }
            Token::Text(text) => self.encode_text(&text),
            Token::Value(Value::Text(text)) => self.encode_text(&text),
            Token::Number(text) => self.encode_number(text),
            Token::Value(Value::Number(text)) => self.encode_number(&text),
            Token::Value(flag @ Value::Bool(_)) => self.encode_scalar(flag),
            Token::Value(collection) => self.store(collection),
        }
    }

    #[inline(always)]
    fn encode_text(&mut self, text: &str) -> Code {
        let code = match pack(text) {
            Some(word) => self.word_codes.get(&word),
            None => self.text_codes.get(text),
        };
        code.copied().unwrap_or_else(|| self.store_text(text))
    }

    fn store_text(&mut self, text: &str) -> Code {
        let shared = Arc::<str>::from(text);
        let code = self.store(Value::Text(Arc::clone(&shared)));
        match pack(text) {
            Some(word) => self.word_codes.insert(word, code),
            None => self.text_codes.insert(shared, code),
        };
        code
    }

    fn encode_number(&mut self, text: &str) -> Code {
        Code::of_fraction(text).unwrap_or_else(|| self.encode_scalar(Value::Number(text.into())))
    }

    fn encode_scalar(&mut self, value: Value) -> Code {
        if let Some(code) = self.other_scalar_codes.get(&value) {
            return *code;
        }
        let code = self.store(value.clone());
        self.other_scalar_codes.insert(value, code);
        code
    }

    fn store(&mut self, value: Value) -> Code {
        self.new_bytes += value.as_text().map_or(0, str::len) + 4 * size_of::<Value>();
        self.stored.push(value);
        Code((self.stored.len() as u64 - 1) << TAG_BITS)
    }

    #[inline]
    pub(crate) fn code(&self, row: usize) -> Code {
        self.codes.get(row).map_or(Code::NIL, Code)
    }

    #[inline]
    pub(crate) fn is_nil(&self, row: usize) -> bool {
        self.code(row) == Code::NIL
    }

    /// Returns whether every cell is nil.
    pub(crate) fn is_empty(&self) -> bool {
        self.row_count == 0
    }

    #[inline]
    pub(crate) fn value(&self, row: usize) -> Cow<'_, Value> {
        self.decode(self.code(row))
    }

    #[inline]
    pub(crate) fn decode(&self, code: Code) -> Cow<'_, Value> {
        match code.as_decimal() {
            None => Cow::Borrowed(&self.stored[position_of(code)]),
            Some((digits, 0)) => Cow::Owned(Value::Int(digits.cast_signed())),
            Some((digits, scale)) => Cow::Owned(format_fraction(digits, scale as usize)),
        }
    }

    /// Returns the text of a cell, if the cell is text.
    #[inline]
    pub(crate) fn text(&self, row: usize) -> Option<&str> {
        let code = self.code(row);
        if code.tag() == TAG_STORED { self.stored[position_of(code)].as_text() } else { None }
    }

    /// Returns every value other than nil and plain non-negative numbers. Each scalar appears once.
    pub(crate) fn stored_values(&self) -> impl Iterator<Item = (Code, &Value)> + Clone {
        (0..).map(|position| Code(position << TAG_BITS)).zip(&self.stored).skip(1)
    }

    /// Returns the first row whose cell is `code`.
    pub(crate) fn first_row_of(&self, code: Code) -> usize {
        (0..self.row_count).find(|row| self.code(*row) == code).unwrap_or_default()
    }
}

/// Returns a text of up to seven bytes and its length as one word, which is faster to hash and to compare.
#[inline]
fn pack(text: &str) -> Option<u64> {
    let append = |word: u64, byte: u8| word << 8 | u64::from(byte);
    (text.len() < size_of::<u64>()).then(|| text.bytes().fold(text.len() as u64, append))
}

fn position_of(code: Code) -> usize {
    usize::try_from(code.payload()).expect("the code was made from a position")
}

#[cold]
fn format_fraction(digits: u64, scale: usize) -> Value {
    let mut text = format!("{digits:0width$}", width = scale + 1);
    text.insert(text.len() - scale, '.');
    Value::Number(text.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_cell_keeps_its_value_as_the_column_widens() {
        let numbers = ["0.001", "1714564800.1234567", "01.5", "1.", "1e9", "99999999999999999999.5", "-0.5"];
        let integers = [0, 63, 64, 1 << 14, 1 << 30, 1 << 61, 1 << 62, -1, i64::MIN];
        let mut values = vec![Value::Nil, Value::Bool(true), "a".into(), Value::list([]), Value::Nil];
        values.extend(integers.map(Value::Int));
        values.extend(numbers.map(|number| Value::Number(number.into())));

        let mut field = Field::new("value");
        for (row, value) in values.iter().enumerate() {
            field.set(row, Token::Value(value.clone()));
        }
        assert!((0..values.len()).map(|row| field.value(row).into_owned()).eq(values));
    }
}
