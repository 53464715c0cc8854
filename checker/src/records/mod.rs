//! Parses a file into records, without deciding what any field means. That is the job of [`reading`](crate::reading).
//!
//! **Architecture invariant:** input is untrusted. Every parser goes through `input` and `cursor`, which limit the
//! record length, the nesting depth and the memory use. No crate for JSON, EDN or CSV has all three limits, keeps the
//! text of numbers, and counts lines with every line ending.

#![expect(clippy::inline_always, reason = "these functions run for every cell, and the compiler would not inline them")]

mod awdit;
mod cells;
mod code_map;
mod csv;
pub(crate) mod cursor;
mod dbcop;
pub(crate) mod decimal;
mod detect;
mod edn;
pub(crate) mod edn_value;
mod field;
mod format;
mod header;
pub(crate) mod input;
pub(crate) mod jepsen_log;
mod json;
mod json_scan;
pub(crate) mod json_value;
mod logfmt;
mod other_files;
mod plume;
mod sessions;
mod sink;
mod unpack;

use std::io::BufRead;

pub(crate) use self::code_map::CodeMap;
use self::cursor::ReadContext;
pub(crate) use self::field::{Code, Field, Token};
pub use self::format::{Format, FormatError, Limits};
use self::input::Input;
use self::sink::Sink;
use crate::hash::HashMap;

/// The fields of netsplit's own formats, in the order in which it writes them.
pub(crate) const NATIVE_FIELDS: [&str; 9] = ["index", "time", "process", "node", "type", "f", "key", "value", "error"];

/// The rows of a table, or the objects of a log, as fields of cells.
#[derive(Clone, Debug)]
pub struct Records {
    pub(crate) format: Format,
    pub(crate) fields: Vec<Field>,
    field_numbers: HashMap<String, usize>,
    len: usize,
    /// The row and line of each record that does not start on the line after the previous record.
    line_jumps: Vec<(usize, u64)>,
    /// Whether netsplit could have written the file, based on its syntax.
    pub(crate) is_native: bool,
    /// Whether the order of records from different clients can reflect real time.
    pub(crate) has_real_time: bool,
    /// The field of the last cell, if neither a line ending nor a quote shows that the cell is complete.
    pub(crate) unterminated_field: Option<String>,
    /// The number of lines that have text but no record.
    pub(crate) skipped_lines: usize,
}

impl Records {
    /// Parses `bytes`, which may be compressed with gzip. If no format is given, the format is detected.
    pub fn parse(bytes: impl BufRead, format: Option<Format>, limits: Limits) -> Result<Records, FormatError> {
        let mut input = Input::new(bytes, limits)?;
        if let Some(message) = other_files::describe_non_history(input.rest()) {
            return Err(FormatError::new(1, message));
        }
        let format = format.or_else(|| detect::detect(input.rest()));
        let format = format.ok_or_else(|| FormatError::new(1, detect::unknown_format_message(input.rest())))?;

        let mut sink = Sink::new(Records::new(format), ReadContext::new(limits));
        let parse = match format {
            Format::Jsonl | Format::Ndjson => json::parse_lines,
            Format::Json => json::parse_array,
            Format::Csv => csv::parse,
            Format::Edn => edn::parse,
            Format::JepsenLog => jepsen_log::parse,
            Format::Plume => plume::parse,
            Format::AwditTest => awdit::parse,
        };
        parse(&mut input, &mut sink)?;
        Ok(sink.records)
    }

    pub(crate) fn new(format: Format) -> Records {
        Records {
            format,
            fields: Vec::new(),
            field_numbers: HashMap::default(),
            len: 0,
            line_jumps: Vec::new(),
            is_native: format == Format::Jsonl,
            has_real_time: true,
            unterminated_field: None,
            skipped_lines: 0,
        }
    }

    /// Returns the format that the caller specified or that was detected.
    pub fn format(&self) -> Format {
        self.format
    }

    /// Returns the text that the last record has in the field `name`.
    pub fn last_text(&self, name: &str) -> Option<&str> {
        self.field(name)?.text(self.len.checked_sub(1)?)
    }

    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn field(&self, name: &str) -> Option<&Field> {
        self.field_numbers.get(name).map(|number| &self.fields[*number])
    }

    /// Returns the position in `fields` of the field `name`, which is added if it is new.
    pub(crate) fn field_number(&mut self, name: &str) -> usize {
        *self.field_numbers.entry_ref(name).or_insert_with(|| {
            self.fields.push(Field::new(name));
            self.fields.len() - 1
        })
    }

    /// Appends a record without cells that starts on `line`, and returns its row.
    #[inline]
    pub(crate) fn add_row(&mut self, line: u64) -> usize {
        let (jump_row, jump_line) = self.line_jumps.last().unwrap_or(&(0, 1));
        if jump_line + (self.len - jump_row) as u64 != line {
            self.line_jumps.push((self.len, line));
        }
        self.len += 1;
        self.len - 1
    }

    /// Returns the line on which a record starts.
    pub(crate) fn line_of(&self, row: usize) -> u64 {
        let jump_count = self.line_jumps.partition_point(|(jump_row, _)| *jump_row <= row);
        let (jump_row, jump_line) = self.line_jumps[..jump_count].last().unwrap_or(&(0, 1));
        jump_line + (row - jump_row) as u64
    }

    /// Returns an error about a record.
    pub(crate) fn error_at(&self, row: usize, reason: impl Into<String>) -> FormatError {
        FormatError::new(self.line_of(row), reason)
    }
}
