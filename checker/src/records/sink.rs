//! Collects the cells that a parser finds into records, within the limits.

use super::cursor::{Cursor, ParseError, ReadContext};
use super::{Code, FormatError, Records, Token};
use crate::excerpt::quote_name;

/// The maximum number of fields. A file with more uses the names of fields as data.
const MAX_FIELDS: usize = 1024;

/// The estimated memory that the events of one record take in a history.
const RECORD_BYTES: usize = 96;

/// The records of a file that is being parsed.
pub(super) struct Sink {
    pub(super) records: Records,
    pub(super) context: ReadContext,
    row: Row,
}

/// The cells of the next record.
#[derive(Default)]
struct Row {
    cells: Vec<(usize, Code)>,
    /// The names of the previous record. The next record nearly always has the same names in the same order.
    names: Vec<Name>,
}

/// A field, and the bytes that named it in a record.
#[derive(Clone, Copy)]
struct Name {
    field: usize,
    bytes: u128,
    mask: u128,
    length: usize,
}

impl Name {
    /// Returns a name that matches no text.
    fn unspelled(field: usize) -> Name {
        Name { field, bytes: 1, mask: 0, length: 0 }
    }

    /// Returns the name that is spelled by the first `length` bytes of `text`.
    fn new(field: usize, text: &[u8], length: usize) -> Name {
        let Some(bytes) = text.first_chunk().filter(|_| (1..=size_of::<u128>()).contains(&length)) else {
            return Name::unspelled(field);
        };
        let mask = u128::MAX >> (8 * (size_of::<u128>() - length));
        Name { field, bytes: u128::from_le_bytes(*bytes) & mask, mask, length }
    }

    #[inline]
    fn starts(&self, text: &[u8]) -> bool {
        text.first_chunk().is_some_and(|bytes| u128::from_le_bytes(*bytes) & self.mask == self.bytes)
    }
}

impl Row {
    /// Returns the field of the next cell, which is added if it is new.
    #[inline]
    fn find_field(&self, records: &mut Records, name: &str) -> Result<usize, String> {
        let previous = self.names.get(self.cells.len()).map(|previous| previous.field);
        let field = previous.filter(|field| records.fields[*field].name == name);
        let field = field.unwrap_or_else(|| records.field_number(name));
        if field < MAX_FIELDS {
            Ok(field)
        } else {
            Err(format!("the records have more than {MAX_FIELDS} different fields"))
        }
    }

    #[inline]
    fn remember(&mut self, name: Name) {
        match self.names.get_mut(self.cells.len()) {
            Some(previous) => *previous = name,
            None => self.names.push(name),
        }
    }
}

/// Parses the members of a record that has names and cells in one text, such as a JSON object.
pub(super) struct Members<'s> {
    records: &'s mut Records,
    row: &'s mut Row,
}

impl Members<'_> {
    /// Consumes the name of a member, and returns its field. `parse` returns the name, and whether it consumed the
    /// delimiter that ends the name. Only then do the same bytes always spell the same name.
    #[inline(always)]
    pub(super) fn take_name<'t, N: AsRef<str>>(
        &mut self,
        cursor: &mut Cursor<'t, '_>,
        parse: impl FnOnce(&mut Cursor<'t, '_>) -> Result<(N, bool), ParseError>,
    ) -> Result<usize, ParseError> {
        let text = cursor.rest();
        if let Some(name) = self.row.names.get(self.row.cells.len()).filter(|name| name.starts(text)) {
            cursor.offset += name.length;
            return Ok(name.field);
        }

        let (name, is_delimited) = parse(cursor)?;
        require_more_text(cursor)?;
        let field = self.row.find_field(self.records, name.as_ref()).or_else(|reason| cursor.fail(reason))?;
        let length = if is_delimited { text.len() - cursor.rest().len() } else { 0 };
        self.row.remember(Name::new(field, text, length));
        Ok(field)
    }

    pub(super) fn name(&self, field: usize) -> &str {
        &self.records.fields[field].name
    }

    /// Adds the cell that ends at the cursor.
    #[inline(always)]
    pub(super) fn push(&mut self, cursor: &Cursor<'_, '_>, field: usize, cell: Token<'_>) -> Result<(), ParseError> {
        require_more_text(cursor)?;
        self.row.cells.push((field, self.records.fields[field].encode(cell)));
        Ok(())
    }
}

/// A token at the end of the window may be incomplete, so it must not be stored.
#[inline]
fn require_more_text(cursor: &Cursor<'_, '_>) -> Result<(), ParseError> {
    if cursor.peek().is_some() { Ok(()) } else { cursor.fail_expecting("the rest of the operation") }
}

impl Sink {
    pub(super) fn new(records: Records, context: ReadContext) -> Sink {
        Sink { records, context, row: Row::default() }
    }

    /// Starts a record at the beginning of `text`. [`Sink::finish_record`] appends it.
    #[inline]
    pub(super) fn start_record<'t>(&mut self, text: &'t str) -> (Cursor<'t, '_>, Members<'_>) {
        self.row.cells.clear();
        let mut cursor = Cursor::new(text, &mut self.context);
        cursor.decode_escapes = self.records.is_native;
        (cursor, Members { records: &mut self.records, row: &mut self.row })
    }

    /// Appends the record that starts on `line`.
    #[inline]
    pub(super) fn finish_record(&mut self, line: u64) -> Result<(), FormatError> {
        let row = self.records.add_row(line);
        let mut bytes = RECORD_BYTES;
        for &(field, code) in &self.row.cells {
            let field = &mut self.records.fields[field];
            if field.has_row(row) {
                return Err(FormatError::new(line, format!("duplicate field {}", quote_name(&field.name))));
            }
            bytes += field.set_code(row, code);
        }
        self.context.charge_memory(bytes).map_err(|reason| FormatError::new(line, reason))
    }

    /// Appends a record with these cells, which starts on `line`.
    pub(super) fn add<'t>(
        &mut self,
        line: u64,
        cells: impl IntoIterator<Item = (impl AsRef<str>, Token<'t>)>,
    ) -> Result<(), FormatError> {
        self.row.cells.clear();
        for (name, cell) in cells {
            let field = self.row.find_field(&mut self.records, name.as_ref());
            let field = field.map_err(|reason| FormatError::new(line, reason))?;
            self.row.remember(Name::unspelled(field));
            self.row.cells.push((field, self.records.fields[field].encode(cell)));
        }
        self.finish_record(line)
    }
}
