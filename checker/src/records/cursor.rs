//! A cursor over the text of one record. The cursor enforces the memory and nesting limits for all value parsers.

use std::borrow::Cow;
use std::hash::Hash;
use std::sync::Arc;

use super::Limits;
use crate::Value;
use crate::hash::{HashMap, hash_of};
use crate::vocabulary::operations::STEP_NAMES;

/// The state shared by all records of a file: the limits, the memory used so far, and the interned values.
#[derive(Default)]
pub(crate) struct ReadContext {
    limits: Limits,
    used_bytes: u64,
    interned_strings: Vec<Option<Arc<str>>>,
    /// Interned transaction steps. Each step usually appears twice, in the invocation and in the completion.
    interned_lists: Vec<Option<Arc<[Value]>>>,
    /// The EDN type with which each short string first appeared.
    first_text_kinds: HashMap<Arc<str>, EdnTextKind>,
}

/// The type of a textual value in EDN, where `:b`, `"b"` and `b` are three different values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EdnTextKind {
    Keyword,
    String,
    Symbol,
}

/// The number of slots in each interning table. A new entry evicts the entry in its slot, so the tables cannot grow.
const INTERN_SLOTS: usize = 4096;
/// The maximum length of an interned string. Longer strings are rarely repeated.
const MAX_INTERNED_BYTES: usize = 64;
/// The overhead that the allocator and the reference counts of an `Arc` add to a string or list.
const ALLOCATION_OVERHEAD_BYTES: usize = 32;

fn intern_slot(value: &(impl Hash + ?Sized)) -> usize {
    // The hasher has no random seed, so that parsing is deterministic across processes.
    usize::try_from(hash_of(value) >> 32).unwrap_or(0) % INTERN_SLOTS
}

impl ReadContext {
    pub(crate) fn new(limits: Limits) -> ReadContext {
        ReadContext { limits, interned_strings: vec![None; INTERN_SLOTS], ..ReadContext::default() }
    }

    /// Returns `text` as an `Arc`, reusing the allocation of an earlier occurrence if possible.
    pub(crate) fn intern(&mut self, text: &str) -> Arc<str> {
        if text.len() > MAX_INTERNED_BYTES {
            return text.into();
        }
        let slot = &mut self.interned_strings[intern_slot(text)];
        match slot {
            Some(cached) if **cached == *text => Arc::clone(cached),
            _ => Arc::clone(slot.insert(text.into())),
        }
    }

    fn list_slot(&mut self, items: &[Value]) -> &mut Option<Arc<[Value]>> {
        if self.interned_lists.is_empty() {
            self.interned_lists.resize(INTERN_SLOTS, None);
        }
        &mut self.interned_lists[intern_slot(items)]
    }

    /// Returns the interned list that equals `items`, if any, and refunds the memory that was charged for `items`.
    fn lookup_list(&mut self, items: &[Value]) -> Option<Arc<[Value]>> {
        let cached = self.list_slot(items).clone().filter(|cached| **cached == *items)?;
        self.used_bytes = self.used_bytes.saturating_sub(size_of_val(items) as u64);
        Some(cached)
    }

    /// Charges `bytes` against the memory limit. Returns an error if the limit is exceeded.
    #[inline]
    pub(crate) fn charge_memory(&mut self, bytes: usize) -> Result<(), String> {
        self.used_bytes = self.used_bytes.saturating_add(bytes as u64);
        if self.used_bytes <= self.limits.memory_bytes {
            return Ok(());
        }
        let limit = self.limits.memory_bytes;
        let hint =
            "raise the limit with --max-memory, or check part of the history, such as a few keys or the first lines";
        Err(format!("the history exceeds the memory limit of {limit} bytes; {hint}"))
    }

    /// Returns the number of bytes charged so far. Pass it to [`ReadContext::restore_memory_used`] to refund values
    /// that were parsed and then discarded.
    pub(crate) fn memory_used(&self) -> u64 {
        self.used_bytes
    }

    pub(crate) fn restore_memory_used(&mut self, used_bytes: u64) {
        self.used_bytes = used_bytes;
    }
}

/// A parse error and its byte offset in the record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ParseError {
    pub(crate) offset: usize,
    pub(crate) reason: String,
}

/// A position in the text of a record.
pub(crate) struct Cursor<'t, 's> {
    pub(crate) text: &'t str,
    pub(crate) offset: usize,
    /// Whether `{"$map": …}` and `{"$number": …}` are decoded as escapes, as in netsplit's native formats.
    pub(crate) decode_escapes: bool,
    /// Whether the next value is user data (an argument or a result) rather than a name that the format defines.
    pub(crate) is_data: bool,
    /// The limits and interning tables that all records of the file share.
    pub(crate) context: &'s mut ReadContext,
    depth: usize,
}

impl<'t, 's> Cursor<'t, 's> {
    pub(crate) fn new(text: &'t str, context: &'s mut ReadContext) -> Cursor<'t, 's> {
        Cursor { text, offset: 0, decode_escapes: false, is_data: false, context, depth: 0 }
    }

    #[inline]
    pub(crate) fn peek(&self) -> Option<u8> {
        self.text.as_bytes().get(self.offset).copied()
    }

    /// Returns the bytes that have not been consumed yet.
    #[inline]
    pub(crate) fn rest(&self) -> &'t [u8] {
        &self.text.as_bytes()[self.offset..]
    }

    /// Consumes bytes while `predicate` returns `true`. The predicate must not split a character, so it must accept
    /// either all non-ASCII bytes or none.
    #[inline]
    pub(crate) fn take_while(&mut self, predicate: impl Fn(u8) -> bool) -> &'t str {
        let rest = self.rest();
        let len = rest.iter().position(|&byte| !predicate(byte)).unwrap_or(rest.len());
        self.offset += len;
        &self.text[self.offset - len..self.offset]
    }

    /// Consumes the quoted string at the cursor, unless it has an escape or a control character.
    #[inline(always)]
    pub(crate) fn take_plain_string(&mut self) -> Option<&'t str> {
        let content = self.text.get(self.offset + 1..)?;
        let length = content.bytes().position(|byte| matches!(byte, b'"' | b'\\' | ..b' '))?;
        let text = content.get(..length).filter(|_| content.as_bytes()[length] == b'"')?;
        self.offset += length + 2;
        Some(text)
    }

    /// Consumes a short decimal integer. This is the fast path for almost all numbers.
    ///
    /// Returns `None` without advancing if the integer is too long, has a leading zero, or is followed by a byte that
    /// `continues_token` accepts.
    #[inline(always)]
    pub(crate) fn take_simple_int(&mut self, continues_token: impl Fn(u8) -> bool) -> Option<i64> {
        /// A number with more digits might overflow an `i64`.
        const MAX_DIGITS: usize = 18;
        let rest = self.rest();
        let digits_start = usize::from(rest.first() == Some(&b'-'));
        let (mut end, mut magnitude) = (digits_start, 0_i64);
        while let Some(chunk) = rest.get(end..end + 8).and_then(parse_eight_digits).filter(|_| end < MAX_DIGITS) {
            magnitude = magnitude.wrapping_mul(100_000_000).wrapping_add(chunk);
            end += 8;
        }
        while let Some(digit) = rest.get(end).map(|byte| byte.wrapping_sub(b'0')).filter(|digit| *digit < 10) {
            magnitude = magnitude.wrapping_mul(10).wrapping_add(digit.into());
            end += 1;
        }
        let has_leading_zero = end > digits_start + 1 && rest[digits_start] == b'0';
        if end == digits_start
            || end > digits_start + MAX_DIGITS
            || has_leading_zero
            || rest.get(end).is_some_and(|&byte| continues_token(byte))
        {
            return None;
        }
        self.offset += end;
        Some(if digits_start == 1 { -magnitude } else { magnitude })
    }

    #[cold]
    pub(crate) fn fail<T>(&self, reason: impl Into<String>) -> Result<T, ParseError> {
        Err(ParseError { offset: self.offset, reason: reason.into() })
    }

    /// Returns an error that says what was `expected` and what comes next instead.
    #[cold]
    pub(crate) fn fail_expecting<T>(&self, expected: &str) -> Result<T, ParseError> {
        self.fail(format!("expected {expected}, found {}", self.describe_next()))
    }

    /// Describes the next character for an error message.
    pub(crate) fn describe_next(&self) -> String {
        match self.text[self.offset..].chars().next() {
            Some(c) => format!("`{}`", c.escape_debug()),
            None => "the end of the input".to_owned(),
        }
    }

    /// Increases the nesting depth after an opening bracket. Fails if the depth limit is exceeded.
    #[inline]
    pub(crate) fn enter_nested(&mut self) -> Result<(), ParseError> {
        self.depth += 1;
        if self.depth > self.context.limits.depth {
            return self.fail(format!(
                "a value is nested more than {} levels deep; raise the limit with --max-depth",
                self.context.limits.depth
            ));
        }
        Ok(())
    }

    pub(crate) fn leave_nested(&mut self) {
        self.depth -= 1;
    }

    pub(crate) fn charge_memory(&mut self, bytes: usize) -> Result<(), ParseError> {
        self.context.charge_memory(bytes).map_err(|reason| ParseError { offset: self.offset, reason })
    }

    pub(crate) fn text_value(&mut self, text: &str) -> Result<Value, ParseError> {
        self.charge_memory(text.len())?;
        Ok(Value::Text(self.context.intern(text)))
    }

    /// Charges for `text`, which is a number that does not fit `i64`, and returns it as a value.
    pub(crate) fn number_value(&mut self, text: &str) -> Result<Value, ParseError> {
        self.charge_memory(text.len())?;
        Ok(Value::Number(self.context.intern(text)))
    }

    /// Builds the value for an EDN keyword, string or symbol.
    ///
    /// The first form in which a text appears maps to the bare text, which matches initial values and other formats.
    /// Few histories mix forms. In those that do, each other form becomes a distinct value that keeps its EDN
    /// punctuation.
    pub(crate) fn edn_text_value(&mut self, text: &str, text_kind: EdnTextKind) -> Result<Value, ParseError> {
        let text = self.distinguish_edn_text(text, text_kind)?;
        self.text_value(&text)
    }

    /// Returns the text of [`Cursor::edn_text_value`].
    pub(crate) fn distinguish_edn_text<'a>(
        &mut self,
        text: &'a str,
        text_kind: EdnTextKind,
    ) -> Result<Cow<'a, str>, ParseError> {
        // The name of a transaction step is the same value in every form.
        if !self.is_data || text.len() > MAX_INTERNED_BYTES || STEP_NAMES.contains(&text) {
            return Ok(text.into());
        }
        let first_kind = if let Some(first_kind) = self.context.first_text_kinds.get(text) {
            *first_kind
        } else {
            self.charge_memory(size_of::<(Arc<str>, EdnTextKind)>() + ALLOCATION_OVERHEAD_BYTES)?;
            let text = self.context.intern(text);
            *self.context.first_text_kinds.entry(text).or_insert(text_kind)
        };
        Ok(match text_kind {
            current_kind if current_kind == first_kind => text.into(),
            EdnTextKind::Keyword => format!(":{text}").into(),
            EdnTextKind::String => format!("\"{text}\"").into(),
            EdnTextKind::Symbol => format!("'{text}").into(),
        })
    }

    /// Builds a list value. The caller must already have charged the memory for the items.
    pub(crate) fn list_value(&mut self, items: Vec<Value>) -> Result<Value, ParseError> {
        let is_step = matches!(&items[..], [Value::Text(_), _, value] if value.as_list().is_none());
        if is_step && let Some(cached) = self.context.lookup_list(&items) {
            return Ok(Value::List(cached));
        }
        self.charge_memory(ALLOCATION_OVERHEAD_BYTES)?;
        let list: Arc<[Value]> = items.into();
        if is_step {
            *self.context.list_slot(&list) = Some(Arc::clone(&list));
        }
        Ok(Value::List(list))
    }

    /// Charges the memory for one list item.
    pub(crate) fn charge_list_item(&mut self) -> Result<(), ParseError> {
        self.charge_memory(size_of::<Value>())
    }

    /// Charges the memory for one map entry, with an allowance for partly filled B-tree nodes.
    pub(crate) fn charge_map_entry(&mut self) -> Result<(), ParseError> {
        self.charge_memory(3 * size_of::<Value>())
    }

    /// Builds a map value. Fails if a key appears twice.
    pub(crate) fn map_value(&mut self, entries: Vec<(Value, Value)>) -> Result<Value, ParseError> {
        self.charge_memory(ALLOCATION_OVERHEAD_BYTES)?;
        let mut map = std::collections::BTreeMap::new();
        for (key, value) in entries {
            if map.contains_key(&key) {
                return self.fail(format!("a map has the duplicate key {key}"));
            }
            map.insert(key, value);
        }
        Ok(Value::Map(map.into()))
    }
}

/// Parses eight ASCII digits at once with word arithmetic (SWAR). Returns `None` if any byte is not a digit.
#[inline]
fn parse_eight_digits(bytes: &[u8]) -> Option<i64> {
    const ASCII_ZEROS: u64 = 0x3030_3030_3030_3030;
    const HIGH_BITS: u64 = 0x8080_8080_8080_8080;
    let digits = u64::from_le_bytes(bytes.try_into().ok()?) ^ ASCII_ZEROS;
    // Adding 0x76 sets the high bit of any byte that is greater than 9.
    if (digits.wrapping_add(0x7676_7676_7676_7676) | digits) & HIGH_BITS != 0 {
        return None;
    }
    let two_digit_groups = digits.wrapping_mul(10).wrapping_add(digits >> 8) & 0x00ff_00ff_00ff_00ff;
    let four_digit_groups =
        two_digit_groups.wrapping_mul(100).wrapping_add(two_digit_groups >> 16) & 0x0000_ffff_0000_ffff;
    Some((four_digit_groups.wrapping_mul(10_000).wrapping_add(four_digit_groups >> 32) & 0xffff_ffff).cast_signed())
}
