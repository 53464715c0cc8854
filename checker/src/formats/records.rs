//! Splits a CSV file (RFC 4180) into records and tracks their line numbers. Any separator and any line ending are
//! supported.

use std::io::Read;

use super::FormatError;
use super::input::Input;

/// The cells of a CSV record.
#[derive(Default)]
pub(super) struct Record {
    /// The 1-based line number on which the record starts.
    pub(super) line: u64,
    text: Vec<u8>,
    cell_ends: Vec<usize>,
}

impl Record {
    /// Returns the cells in order.
    pub(super) fn cells(&self) -> impl Iterator<Item = &[u8]> {
        let starts = std::iter::once(0).chain(self.cell_ends.iter().copied());
        starts.zip(&self.cell_ends).map(|(start, end)| &self.text[start..*end])
    }

    /// Returns the number of cells.
    pub(super) fn len(&self) -> usize {
        self.cell_ends.len()
    }

    /// Returns whether the record holds no data.
    ///
    /// This includes the blank rows that spreadsheets save, Markdown code fences, the borders that databases and
    /// Markdown put around a table, and row count footers.
    pub(super) fn is_empty(&self) -> bool {
        let text = self.text.trim_ascii();
        let is_border = || text.starts_with(b"--") || text.starts_with(b"+-") || text.starts_with(b":-");
        matches!(text, b"" | b"```")
            || is_border() && text.iter().all(|byte| b"-+: ".contains(byte))
            || self.is_row_count_footer()
    }

    /// Returns whether the record is a footer such as `(3 rows)`.
    fn is_row_count_footer(&self) -> bool {
        let text = self.text.trim_ascii();
        let text = text.strip_prefix(b"(").unwrap_or(text);
        let digit_count = text.iter().take_while(|byte| byte.is_ascii_digit()).count();
        self.cell_ends.len() == 1 && digit_count > 0 && text[digit_count..].starts_with(b" row")
    }
}

/// A streaming reader of CSV records.
pub(super) struct RecordReader<'i, 'r> {
    input: &'i mut Input<'r>,
    chunk: Vec<u8>,
    offset: usize,
    line: u64,
    separator: u8,
    max_record_bytes: usize,
}

impl<'i, 'r> RecordReader<'i, 'r> {
    /// Creates a reader for the rest of `input`, which must be on its first line.
    pub(super) fn new(input: &'i mut Input<'r>, separator: u8) -> RecordReader<'i, 'r> {
        let max_record_bytes = input.max_record_bytes();
        RecordReader { input, chunk: Vec::new(), offset: 0, line: 1, separator, max_record_bytes }
    }

    fn peek(&mut self) -> Result<Option<u8>, FormatError> {
        if self.offset == self.chunk.len() {
            self.chunk.resize(super::input::CHUNK_BYTES, 0);
            let to_format_error = |error: std::io::Error| FormatError { line: self.line, reason: error.to_string() };
            let bytes_read = self.input.read(&mut self.chunk).map_err(to_format_error)?;
            self.chunk.truncate(bytes_read);
            self.offset = 0;
        }
        Ok(self.chunk.get(self.offset).copied())
    }

    /// Consumes the rest of a line ending. `first_byte` is the byte that was just consumed.
    fn consume_line_ending(&mut self, first_byte: u8) -> Result<(), FormatError> {
        self.line += 1;
        if first_byte == b'\r' && self.peek()? == Some(b'\n') {
            self.offset += 1;
        }
        Ok(())
    }

    /// Reads the next record into `record`, skipping empty lines. Returns `false` at the end of the file.
    pub(super) fn read_record(&mut self, record: &mut Record) -> Result<bool, FormatError> {
        record.text.clear();
        record.cell_ends.clear();
        while let Some(byte @ (b'\r' | b'\n')) = self.peek()? {
            self.offset += 1;
            self.consume_line_ending(byte)?;
        }
        record.line = self.line;
        if self.peek()?.is_none() {
            return Ok(false);
        }
        loop {
            let cell_start = record.cell_ends.last().copied().unwrap_or(0);
            match self.peek()? {
                // Ignore spaces before an opening quote. netsplit never writes them, and in other files they are only
                // padding.
                Some(b'"') if record.text[cell_start..].iter().all(|byte| *byte == b' ') => {
                    record.text.truncate(cell_start);
                    self.offset += 1;
                    self.read_quoted_cell(record)?;
                }
                Some(byte) if byte == self.separator => {
                    self.offset += 1;
                    record.cell_ends.push(record.text.len());
                }
                Some(byte @ (b'\r' | b'\n')) => {
                    self.offset += 1;
                    self.consume_line_ending(byte)?;
                    record.cell_ends.push(record.text.len());
                    return Ok(true);
                }
                Some(byte) => {
                    self.offset += 1;
                    record.text.push(byte);
                }
                None => {
                    record.cell_ends.push(record.text.len());
                    return Ok(true);
                }
            }
            if record.text.len() + record.cell_ends.len() > self.max_record_bytes {
                return Err(self.too_long_error(record.line));
            }
        }
    }

    /// Copies a quoted cell up to its closing quote. The opening quote has already been consumed.
    fn read_quoted_cell(&mut self, record: &mut Record) -> Result<(), FormatError> {
        let start_line = self.line;
        while let Some(byte) = self.peek()? {
            self.offset += 1;
            match byte {
                b'"' if self.peek()? == Some(b'"') => self.offset += 1,
                b'"' => return Ok(()),
                b'\n' => self.line += 1,
                b'\r' if self.peek()? != Some(b'\n') => self.line += 1,
                _ => {}
            }
            record.text.push(byte);
            if record.text.len() > self.max_record_bytes {
                return Err(self.too_long_error(start_line));
            }
        }
        Err(FormatError {
            line: start_line,
            reason: "the file ends inside the quoted cell that begins here".to_owned(),
        })
    }

    fn too_long_error(&self, line: u64) -> FormatError {
        FormatError {
            line,
            reason: format!("a record is longer than {} bytes; raise the limit with --max-line", self.max_record_bytes),
        }
    }
}
