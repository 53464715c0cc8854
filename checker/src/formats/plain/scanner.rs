//! Scans the text of one event, a JSON object or an EDN map, from left to right. Every method returns `None` on input
//! that the fast path does not support.

use crate::Value;
use crate::formats::cursor::{Cursor, EdnTextKind, ReadContext};
use crate::formats::{Format, edn_value, json_value};
use crate::history::compact::{Cell, CellStore, NIL};

/// A standard field of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Field {
    Index,
    Time,
    Process,
    Kind,
    /// The name of the operation (Jepsen's `f`), such as `read` or `write`.
    F,
    Node,
    Error,
    Key,
    Value,
}

impl Field {
    fn from_name(name: &str) -> Option<Field> {
        Some(match name {
            "index" => Field::Index,
            "time" => Field::Time,
            "process" => Field::Process,
            "type" => Field::Kind,
            "f" => Field::F,
            "node" => Field::Node,
            "error" => Field::Error,
            "key" => Field::Key,
            "value" => Field::Value,
            _ => return None,
        })
    }
}

/// The next item in an event: a field or the closing bracket.
pub(super) enum NextItem {
    Field(Field),
    End,
}

/// A string or keyword, or `None` if the next token is neither.
pub(super) enum NameToken<'t> {
    Text(&'t str),
    None,
}

impl<'t> NameToken<'t> {
    pub(super) fn text(self) -> Option<&'t str> {
        match self {
            NameToken::Text(text) => Some(text),
            NameToken::None => None,
        }
    }
}

/// A step of a list-append transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Step {
    pub(super) key: i64,
    /// The appended element, or `None` for a read.
    pub(super) appended_element: Option<i64>,
    /// The range of the read's result in the shared element buffer.
    pub(super) read_range: std::ops::Range<usize>,
}

/// Information that is cached from earlier lines to speed up scanning.
#[derive(Default)]
pub(super) struct ScanCache {
    /// The text that precedes each field's value in the previous event. A file usually has the same fields in the same
    /// order on every line.
    field_prefixes: Vec<(Vec<u8>, Field)>,
    /// For each interned string ID, whether the EDN string is known to map to its bare text.
    is_bare_string: Vec<bool>,
}

/// A scanner over the text of one event.
pub(super) struct Scanner<'t, 's> {
    cursor: Cursor<'t, 's>,
    is_json: bool,
    cache: &'s mut ScanCache,
    /// The number of fields scanned so far.
    field_count: usize,
}

impl<'t, 's> Scanner<'t, 's> {
    pub(super) fn new(
        text: &'t str,
        format: Format,
        context: &'s mut ReadContext,
        cache: &'s mut ScanCache,
    ) -> Scanner<'t, 's> {
        let mut cursor = Cursor::new(text, context);
        let is_json = format != Format::Edn;
        (cursor.decode_escapes, cursor.is_data) = (format == Format::Jsonl, true);
        Scanner { cursor, is_json, cache, field_count: 0 }
    }

    #[inline]
    fn peek(&self) -> Option<u8> {
        self.cursor.peek()
    }

    /// Skips whitespace. EDN treats commas as whitespace.
    fn skip_whitespace(&mut self) {
        let is_json = self.is_json;
        while self.peek().is_some_and(|byte| matches!(byte, b' ' | b'\t' | b'\r' | b'\n') || (byte == b',' && !is_json))
        {
            self.cursor.offset += 1;
        }
    }

    #[inline]
    fn consume(&mut self, expected: &str) -> Option<()> {
        self.cursor.rest().starts_with(expected.as_bytes()).then(|| self.cursor.offset += expected.len())
    }

    /// Consumes the event's opening brace.
    pub(super) fn begin_event(&mut self) -> Option<()> {
        if !self.is_json {
            let _ = self.consume("#jepsen.history.Op");
        }
        self.consume("{")?;
        self.cursor.enter_nested().ok()
    }

    /// Consumes the next field name, leaving the cursor at its value, or consumes the closing brace, which must end
    /// the text.
    #[inline]
    pub(super) fn next_field(&mut self) -> Option<NextItem> {
        let start = self.cursor.offset;
        if let Some((prefix, field)) = self.cache.field_prefixes.get(self.field_count)
            && starts_with_fast(self.cursor.rest(), prefix)
        {
            self.cursor.offset += prefix.len();
            self.field_count += 1;
            return Some(NextItem::Field(*field));
        }
        self.skip_whitespace();
        if self.consume("}").is_some() {
            return self.peek().is_none().then_some(NextItem::End);
        }
        if self.field_count > 0 {
            self.skip_separator()?;
        }
        let name = if self.is_json { self.parse_simple_string()? } else { self.parse_keyword()? };
        self.skip_whitespace();
        if self.is_json {
            self.consume(":")?;
            self.skip_whitespace();
        }
        let field = Field::from_name(name)?;
        self.cache.field_prefixes.truncate(self.field_count);
        self.cache.field_prefixes.push((self.cursor.text.as_bytes()[start..self.cursor.offset].to_vec(), field));
        self.field_count += 1;
        Some(NextItem::Field(field))
    }

    /// Consumes a string that contains no escapes.
    #[inline]
    fn parse_simple_string(&mut self) -> Option<&'t str> {
        let rest = self.cursor.rest().strip_prefix(b"\"")?;
        let length = rest.iter().position(|byte| matches!(byte, b'"' | b'\\' | 0..=0x1f))?;
        let start = self.cursor.offset + 1;
        self.cursor.offset = start + length + 1;
        (rest[length] == b'"').then(|| &self.cursor.text[start..start + length])
    }

    fn parse_keyword(&mut self) -> Option<&'t str> {
        self.consume(":")?;
        let rest = self.cursor.rest();
        let is_keyword_byte = |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.' | b'?');
        let length = rest.iter().position(|byte| !is_keyword_byte(byte)).unwrap_or(rest.len());
        self.cursor.offset += length;
        (length > 0 && self.at_token_end()).then(|| &self.cursor.text[self.cursor.offset - length..self.cursor.offset])
    }

    /// Returns whether the cursor is at the end of a number or name.
    #[inline]
    fn at_token_end(&self) -> bool {
        self.peek().is_none_or(is_delimiter)
    }

    /// Consumes a string or keyword, if one is next.
    #[inline]
    pub(super) fn parse_name(&mut self) -> Option<NameToken<'t>> {
        match self.peek()? {
            b'"' => self.parse_simple_string().map(NameToken::Text),
            b':' if !self.is_json => self.parse_keyword().map(NameToken::Text),
            _ => Some(NameToken::None),
        }
    }

    pub(super) fn parse_nil(&mut self) -> Option<()> {
        self.consume(if self.is_json { "null" } else { "nil" })?;
        self.at_token_end().then_some(())
    }

    /// Consumes a string, a keyword or nil.
    pub(super) fn parse_name_or_nil(&mut self) -> Option<NameToken<'t>> {
        match self.parse_name()? {
            NameToken::None => self.parse_nil().map(|()| NameToken::None),
            text @ NameToken::Text(_) => Some(text),
        }
    }

    /// Consumes a non-negative integer.
    pub(super) fn parse_u64(&mut self) -> Option<u64> {
        u64::try_from(self.parse_int()?).ok()
    }

    /// Consumes a short decimal integer. Consumes nothing if the next token is anything else.
    #[inline]
    fn parse_int(&mut self) -> Option<i64> {
        self.cursor.take_simple_int(|byte| !is_delimiter(byte))
    }

    /// Consumes an operation's argument or result. Returns `None` for a quoted number, which other events might write
    /// without quotes.
    #[inline]
    pub(super) fn parse_value(&mut self, cells: &mut CellStore) -> Option<Cell> {
        let is_quoted_number = self.cursor.rest().first() == Some(&b'"')
            && self.cursor.rest().get(1).is_some_and(|&byte| is_number_start(byte));
        if is_quoted_number { None } else { self.parse_key(cells) }
    }

    /// Consumes a value of any type. Unlike `parse_value`, this accepts a quoted number.
    pub(super) fn parse_key(&mut self, cells: &mut CellStore) -> Option<Cell> {
        let start = self.cursor.offset;
        let mut ints = Vec::new();
        match self.peek()? {
            b'0'..=b'9' | b'-' => {
                if let Some(n) = self.parse_int() {
                    return Some(cells.encode_int(n));
                }
            }
            b'n' if self.parse_nil().is_some() => return Some(NIL),
            b'"' => {
                if let Some(text) = self.parse_simple_string() {
                    let text_id = cells.intern_text(text);
                    if self.maps_to_bare_text(text, text_id) {
                        return Some(CellStore::text_cell(text_id));
                    }
                }
            }
            b'[' if self.parse_ints("[", "]", &mut ints).is_some() && !ints.is_empty() => {
                return Some(cells.encode_int_list(&ints));
            }
            b'#' if !self.is_json && self.parse_ints("#{", "}", &mut ints).is_some() && !ints.is_empty() => {
                ints.sort_unstable();
                return Some(cells.encode_int_list(&ints));
            }
            _ => {}
        }
        self.cursor.offset = start;
        self.parse_general_value().filter(|value| !may_contain_quoted_number(value)).map(|value| cells.encode(&value))
    }

    /// Parses the steps of a list-append transaction over integers into `steps`. The elements that reads returned are
    /// added to `read_elements`.
    pub(super) fn parse_steps(&mut self, steps: &mut Vec<Step>, read_elements: &mut Vec<i64>) -> Option<()> {
        self.consume("[")?;
        self.skip_whitespace();
        while self.consume("]").is_none() {
            if !steps.is_empty() {
                self.skip_separator()?;
            }
            self.consume("[")?;
            let is_append = match self.parse_name()?.text()? {
                "append" => true,
                "r" => false,
                _ => return None,
            };
            self.skip_separator()?;
            let key = self.parse_int()?;
            let start = read_elements.len();
            self.skip_whitespace();
            if is_append {
                self.skip_separator()?;
                steps.push(Step { key, appended_element: Some(self.parse_int()?), read_range: start..start });
            } else {
                if self.peek() != Some(b']') {
                    self.skip_separator()?;
                    if self.parse_nil().is_none() {
                        self.parse_ints("[", "]", read_elements)?;
                    }
                }
                steps.push(Step { key, appended_element: None, read_range: start..read_elements.len() });
            }
            self.skip_whitespace();
            self.consume("]")?;
            self.skip_whitespace();
        }
        Some(())
    }

    /// Consumes the separator between two list items.
    fn skip_separator(&mut self) -> Option<()> {
        self.skip_whitespace();
        if self.is_json {
            self.consume(",")?;
            self.skip_whitespace();
        }
        Some(())
    }

    /// Parses a list or a set of integers and adds them to `ints`.
    #[inline]
    fn parse_ints(&mut self, opening: &str, closing: &str, ints: &mut Vec<i64>) -> Option<()> {
        self.consume(opening)?;
        self.skip_whitespace();
        let start = ints.len();
        while self.consume(closing).is_none() {
            if ints.len() > start {
                self.skip_separator()?;
            }
            ints.push(self.parse_int()?);
            self.skip_whitespace();
        }
        Some(())
    }

    /// Returns whether a string maps to its bare text, which in EDN depends on the form in which the text first
    /// appeared. `text_id` is the text's interned ID.
    fn maps_to_bare_text(&mut self, text: &str, text_id: u32) -> bool {
        let text_id = text_id as usize;
        if self.cache.is_bare_string.get(text_id).is_none_or(|is_cached| !is_cached) {
            let parse_as_string = |cursor: &mut Cursor<'_, '_>| cursor.edn_text_value(text, EdnTextKind::String);
            if !self.is_json && parse_as_string(&mut self.cursor).ok().as_ref().and_then(Value::as_text) != Some(text) {
                return false;
            }
            self.cache.is_bare_string.resize(self.cache.is_bare_string.len().max(text_id + 1), false);
            self.cache.is_bare_string[text_id] = true;
        }
        true
    }

    /// Parses a value with the general parser.
    fn parse_general_value(&mut self) -> Option<Value> {
        let memory_before = self.cursor.context.memory_used();
        let value = if self.is_json {
            json_value::parse_value(&mut self.cursor)
        } else {
            edn_value::parse_value(&mut self.cursor)
        };
        self.cursor.context.restore_memory_used(memory_before);
        value.ok()
    }
}

/// Like [`starts_with`](slice::starts_with), but avoids a function call for short prefixes such as field names.
#[inline]
fn starts_with_fast(text: &[u8], prefix: &[u8]) -> bool {
    let Some(text) = text.get(..prefix.len()) else { return false };
    match (prefix.first_chunk::<8>(), prefix.last_chunk::<8>()) {
        (Some(first_chunk), Some(last_chunk)) if prefix.len() <= 16 => {
            text.first_chunk() == Some(first_chunk) && text.last_chunk() == Some(last_chunk)
        }
        _ => text == prefix,
    }
}

#[inline]
fn is_delimiter(byte: u8) -> bool {
    matches!(byte, b' ' | b',' | b'}' | b']' | b')' | b'\t' | b'\r' | b'\n')
}

fn is_number_start(byte: u8) -> bool {
    byte.is_ascii_digit() || byte == b'-'
}

/// Returns whether the value may contain a number written as a string, which another event could write as a number.
fn may_contain_quoted_number(value: &Value) -> bool {
    match value {
        Value::Text(text) => text.bytes().next().is_some_and(is_number_start),
        Value::List(items) => items.iter().any(may_contain_quoted_number),
        Value::Map(entries) => {
            entries.iter().any(|(key, value)| may_contain_quoted_number(key) || may_contain_quoted_number(value))
        }
        // This is a fraction, or a number that a spreadsheet rounded.
        Value::Number(_) => true,
        Value::Nil | Value::Bool(_) | Value::Int(_) => false,
    }
}
