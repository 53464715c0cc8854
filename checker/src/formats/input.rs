//! Decompresses and buffers the bytes of a history file, and splits them into lines or bracketed forms of bounded
//! length.

use std::io::{self, BufRead, Read};

use super::FormatError;
use super::cursor::decode_utf8;
use super::unpack::{DecompressionLimits, LimitedGzDecoder};
use super::utf16::{BIG_ENDIAN_MARK, LITTLE_ENDIAN_MARK, Utf16Reader};

const CHUNK_BYTES: u64 = 64 << 10;
/// A lookup table of the bytes that the form scanner must inspect: brackets, quotes, the comment and escape characters,
/// and newlines (for line counting).
const IS_SPECIAL_BYTE: [bool; 256] = {
    let (bytes, mut table, mut index) = (b"{}[]()\";\\\n", [false; 256], 0);
    while index < bytes.len() {
        table[bytes[index] as usize] = true;
        index += 1;
    }
    table
};
const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];

/// A buffered byte source that tracks the current line number.
pub(super) struct Input<'r> {
    inner: Box<dyn Read + 'r>,
    chunk: Vec<u8>,
    offset: usize,
    /// The 1-based line number of the next byte.
    pub(super) line: u64,
    /// Whether the file ended in the line that was read last, before any line ending.
    pub(super) is_line_unterminated: bool,
    max_record_bytes: usize,
}

/// The syntax of a format whose records are delimited by brackets rather than by lines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Syntax {
    Json,
    Edn,
}

impl<'r> Input<'r> {
    pub(super) fn new(
        mut bytes: impl BufRead + 'r,
        max_record_bytes: usize,
        decompression_limits: DecompressionLimits,
    ) -> Result<Input<'r>, FormatError> {
        let mut magic = Vec::with_capacity(2);
        bytes.by_ref().take(2).read_to_end(&mut magic).map_err(|error| read_error(1, &error))?;
        let bytes = io::Cursor::new(magic.clone()).chain(bytes);
        let inner: Box<dyn Read + 'r> = match <[u8; 2]>::try_from(&magic[..]) {
            Ok(GZIP_MAGIC) => Box::new(LimitedGzDecoder::new(bytes, decompression_limits)),
            Ok(LITTLE_ENDIAN_MARK) => Box::new(Utf16Reader::new(bytes, u16::from_le_bytes)),
            Ok(BIG_ENDIAN_MARK) => Box::new(Utf16Reader::new(bytes, u16::from_be_bytes)),
            _ => Box::new(bytes),
        };
        let mut input =
            Input { inner, chunk: Vec::new(), offset: 0, line: 1, is_line_unterminated: false, max_record_bytes };
        input.refill()?;
        // Windows editors write a byte order mark.
        if input.chunk.starts_with(b"\xef\xbb\xbf") {
            input.offset = 3;
        }
        Ok(input)
    }

    /// Creates an error at the current line.
    pub(super) fn error(&self, reason: impl Into<String>) -> FormatError {
        FormatError::new(self.line, reason)
    }

    /// Returns the buffered bytes. Before anything is consumed, these are up to 64 KiB from the start of the input.
    pub(super) fn prefix(&self) -> &[u8] {
        &self.chunk[self.offset..]
    }

    fn refill(&mut self) -> Result<bool, FormatError> {
        self.chunk.clear();
        self.offset = 0;
        let read_result = self.inner.by_ref().take(CHUNK_BYTES).read_to_end(&mut self.chunk);
        read_result.map(|bytes_read| bytes_read > 0).map_err(|error| read_error(self.line, &error))
    }

    /// Returns the next byte without consuming it.
    pub(super) fn peek(&mut self) -> Result<Option<u8>, FormatError> {
        if self.offset == self.chunk.len() {
            self.refill()?;
        }
        Ok(self.chunk.get(self.offset).copied())
    }

    pub(super) fn next_byte(&mut self) -> Result<Option<u8>, FormatError> {
        let byte = self.peek()?;
        self.offset += usize::from(byte.is_some());
        self.line += u64::from(byte == Some(b'\n'));
        Ok(byte)
    }

    /// Passes each line that is not blank to `parse`, without the surrounding whitespace. Adds the line number to an
    /// error.
    pub(super) fn for_each_line(
        &mut self,
        mut parse: impl FnMut(&str) -> Result<(), String>,
    ) -> Result<(), FormatError> {
        let mut record = Vec::new();
        loop {
            let line = self.line;
            if !self.next_line(&mut record)? {
                return Ok(());
            }
            let text = decode_utf8(&record, line)?.trim();
            if !text.is_empty() {
                parse(text).map_err(|reason| FormatError { line, reason })?;
            }
        }
    }

    /// Reads the next line into `line`, without the line terminator. Returns `false` at the end of the file.
    pub(super) fn next_line(&mut self, line: &mut Vec<u8>) -> Result<bool, FormatError> {
        line.clear();
        let mut has_data = false;
        loop {
            if self.offset == self.chunk.len() && !self.refill()? {
                self.is_line_unterminated |= has_data;
                return Ok(has_data);
            }
            has_data = true;
            let rest = &self.chunk[self.offset..];
            let end = memchr::memchr(b'\n', rest);
            line.extend_from_slice(&rest[..end.unwrap_or(rest.len())]);
            self.offset += end.map_or(rest.len(), |end| end + 1);
            self.check_length(line.len(), self.line)?;
            if end.is_some() {
                self.line += 1;
                if line.last() == Some(&b'\r') {
                    line.pop();
                }
                return Ok(true);
            }
        }
    }

    /// Fails if the record that starts on `line` is too long.
    pub(super) fn check_length(&self, record_bytes: usize, line: u64) -> Result<(), FormatError> {
        if record_bytes <= self.max_record_bytes {
            return Ok(());
        }
        let reason = format!(
            "a line or operation is longer than {} bytes; raise the limit with --max-line",
            self.max_record_bytes
        );
        Err(FormatError { line, reason })
    }

    /// Returns the next byte that is not whitespace or part of a comment. EDN treats commas as whitespace.
    pub(super) fn next_token(&mut self, syntax: Syntax) -> Result<Option<u8>, FormatError> {
        while let Some(byte) = self.next_byte()? {
            match byte {
                b' ' | b'\t' | b'\r' | b'\n' | 0x0c => {}
                b',' if syntax == Syntax::Edn => {}
                b';' if syntax == Syntax::Edn => self.skip_comment()?,
                _ => return Ok(Some(byte)),
            }
        }
        Ok(None)
    }

    fn skip_comment(&mut self) -> Result<(), FormatError> {
        while !matches!(self.next_byte()?, None | Some(b'\n')) {}
        Ok(())
    }

    /// Copies a bracketed EDN or JSON value (a form) into `form_bytes`, up to and including its closing bracket.
    /// `first_byte` is the form's first byte, which the caller has already consumed.
    pub(super) fn read_form(
        &mut self,
        first_byte: u8,
        syntax: Syntax,
        form_bytes: &mut Vec<u8>,
    ) -> Result<(), FormatError> {
        let start_line = self.line;
        form_bytes.clear();
        form_bytes.push(first_byte);
        let mut depth = usize::from(first_byte == b'{');
        while let Some(byte) = self.copy_through_special(form_bytes, start_line)? {
            match byte {
                b'{' | b'[' | b'(' => depth += 1,
                b'}' | b']' | b')' => {
                    depth = depth.saturating_sub(1);
                    if depth == 0 {
                        return Ok(());
                    }
                }
                b'"' => self.copy_string(form_bytes)?,
                // Drop the comment but keep its newline, which separates tokens.
                b';' if syntax == Syntax::Edn => {
                    form_bytes.pop();
                    self.skip_comment()?;
                    form_bytes.push(b'\n');
                }
                // Copy the next byte unchanged, because a character literal may be a bracket or a quote.
                b'\\' if syntax == Syntax::Edn => form_bytes.extend(self.next_byte()?),
                _ => {}
            }
        }
        Err(FormatError::new(start_line, "the file ends inside the operation that begins here"))
    }

    /// Copies bytes up to and including the next byte that is special in any syntax, inside or outside a string. May
    /// stop earlier. Returns the last byte, or `None` at the end of the file.
    fn copy_through_special(&mut self, form_bytes: &mut Vec<u8>, start_line: u64) -> Result<Option<u8>, FormatError> {
        let rest = &self.chunk[self.offset..];
        let len = rest.iter().position(|&byte| IS_SPECIAL_BYTE[usize::from(byte)]).unwrap_or(rest.len());
        form_bytes.extend_from_slice(&rest[..len]);
        self.offset += len;
        self.check_length(form_bytes.len(), start_line)?;

        Ok(self.next_byte()?.inspect(|byte| form_bytes.push(*byte)))
    }

    fn copy_string(&mut self, form_bytes: &mut Vec<u8>) -> Result<(), FormatError> {
        let start_line = self.line;
        while let Some(byte) = self.copy_through_special(form_bytes, start_line)? {
            match byte {
                b'"' => return Ok(()),
                b'\\' => form_bytes.extend(self.next_byte()?),
                _ => {}
            }
        }
        Err(FormatError::new(start_line, "the file ends inside the string that begins here"))
    }
}

/// Returns the error for a last line that has no line ending and lacks a part.
pub(super) fn cut_off_error(line: u64) -> FormatError {
    FormatError::new(line, "the last line seems to be cut off; remove it, or add a line ending if it is complete")
}

fn read_error(line: u64, error: &io::Error) -> FormatError {
    FormatError { line, reason: format!("cannot read the file: {error}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_the_line_number_of_an_overlong_line() {
        let mut input = Input::new(&b"short\nmuch too long\n"[..], 8, DecompressionLimits::default()).unwrap();
        let mut line = Vec::new();
        assert!(input.next_line(&mut line).unwrap());
        assert_eq!(line, b"short");
        assert_eq!(input.next_line(&mut line).unwrap_err().line, 2);
    }

    #[test]
    fn form_ends_at_its_matching_bracket() {
        let mut input =
            Input::new(&b"{:a \"}\" :b \\} ; }\n :c [1]} {:d 1}"[..], 100, DecompressionLimits::default()).unwrap();
        let mut form = Vec::new();
        let first_byte = input.next_token(Syntax::Edn).unwrap().unwrap();
        input.read_form(first_byte, Syntax::Edn, &mut form).unwrap();
        assert_eq!(form, b"{:a \"}\" :b \\} \n :c [1]}");
    }
}
