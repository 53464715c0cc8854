//! Splits a CSV file (RFC 4180) into records and tracks their line numbers. Any separator and any line ending are
//! supported.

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

    /// Replaces this record with the next record of `input`. Returns `false` at the end of the file.
    pub(super) fn read(&mut self, input: &mut Input<'_>, separator: u8) -> Result<bool, FormatError> {
        self.text.clear();
        self.cell_ends.clear();
        self.line = input.line;
        if input.peek()?.is_none() {
            return Ok(false);
        }

        loop {
            let Some(byte) = next_byte(input)? else {
                input.is_line_unterminated = true;
                break;
            };
            let cell_start = self.cell_ends.last().copied().unwrap_or(0);
            match byte {
                // Ignore spaces before an opening quote. netsplit never writes them, and in other files they are only
                // padding.
                b'"' if self.text[cell_start..].iter().all(|byte| *byte == b' ') => {
                    self.text.truncate(cell_start);
                    self.read_quoted_cell(input, separator)?;
                }
                b'\r' if input.peek()? == Some(b'\n') => {}
                b'\r' | b'\n' => break,
                _ if byte == separator => self.cell_ends.push(self.text.len()),
                _ => self.text.push(unescape(byte, input, separator)?),
            }
            input.check_length(self.text.len() + self.cell_ends.len(), self.line)?;
        }
        self.cell_ends.push(self.text.len());
        Ok(true)
    }

    /// Copies a quoted cell up to its closing quote. The opening quote has already been consumed.
    fn read_quoted_cell(&mut self, input: &mut Input<'_>, separator: u8) -> Result<(), FormatError> {
        let line = input.line;
        while let Some(byte) = next_byte(input)? {
            match byte {
                b'"' if input.peek()? == Some(b'"') => drop(input.next_byte()?),
                b'"' => return Ok(()),
                _ => {}
            }
            self.text.push(unescape(byte, input, separator)?);
            input.check_length(self.text.len(), line)?;
        }
        Err(FormatError::new(line, "the file ends inside the quoted cell that begins here"))
    }
}

/// Returns `byte`, unless it starts the `\|` of a Markdown table. In that case, consumes and returns the pipe.
fn unescape(byte: u8, input: &mut Input<'_>, separator: u8) -> Result<u8, FormatError> {
    if byte == b'\\' && separator == b'|' && input.peek()? == Some(b'|') {
        input.next_byte()?;
        return Ok(b'|');
    }
    Ok(byte)
}

/// Like [`Input::next_byte`], but a CR without an LF also counts as the end of a line.
fn next_byte(input: &mut Input<'_>) -> Result<Option<u8>, FormatError> {
    let byte = input.next_byte()?;
    if byte == Some(b'\r') && input.peek()? != Some(b'\n') {
        input.line += 1;
    }
    Ok(byte)
}
