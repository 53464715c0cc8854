//! Turns the bytes of a file into text, and keeps a window on that text for the parsers.

use std::io::{self, BufRead, Read};

use encoding_rs_io::DecodeReaderBytesBuilder;

use super::cursor::ParseError;
use super::unpack::LimitedGzDecoder;
use super::{FormatError, Limits, other_files};

const CHUNK_BYTES: usize = 64 << 10;
const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];
const MAGIC_BYTES: u64 = 16;

/// A parser that fails this close to the end of the window may only have seen a part of a token.
const MAX_TOKEN_BYTES: usize = 1024;

/// The text of a file, from the current position to the end of a window.
pub(crate) struct Input<'r> {
    text_bytes: Box<dyn Read + 'r>,
    chunk: Vec<u8>,
    window: String,
    offset: usize,
    /// The 1-based line number of the current position.
    pub(crate) line: u64,
    is_exhausted: bool,
    max_record_bytes: usize,
}

/// The syntax of a format whose records are delimited by brackets rather than by lines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Syntax {
    Json,
    Edn,
}

/// A line of text.
pub(crate) struct Line<'t> {
    pub(crate) number: u64,
    /// The text without its line ending.
    pub(crate) text: &'t str,
    pub(crate) has_ending: bool,
}

impl<'r> Input<'r> {
    /// Decodes `bytes` as UTF-8, unless a byte order mark says otherwise. An invalid byte becomes U+FFFD.
    pub(crate) fn new(mut bytes: impl BufRead + 'r, limits: Limits) -> Result<Input<'r>, FormatError> {
        let mut magic = Vec::new();
        bytes.by_ref().take(MAGIC_BYTES).read_to_end(&mut magic).map_err(|error| read_error(1, &error))?;
        if let Some(message) = other_files::describe_binary_file(&magic) {
            return Err(FormatError::new(1, message));
        }

        let is_compressed = magic.starts_with(&GZIP_MAGIC);
        let bytes = io::Cursor::new(magic).chain(bytes);
        let bytes: Box<dyn Read + 'r> =
            if is_compressed { Box::new(LimitedGzDecoder::new(bytes, limits)) } else { Box::new(bytes) };
        let text_bytes = DecodeReaderBytesBuilder::new()
            .encoding(Some(encoding_rs::UTF_8))
            .bom_override(true)
            .build_with_buffer(bytes, vec![0; CHUNK_BYTES])
            .expect("the buffer holds a character");

        let mut input = Input {
            text_bytes: Box::new(text_bytes),
            chunk: vec![0; CHUNK_BYTES],
            window: String::new(),
            offset: 0,
            line: 1,
            is_exhausted: false,
            max_record_bytes: limits.record_bytes,
        };
        input.extend_window()?;
        Ok(input)
    }

    /// Creates an error at the current line.
    pub(super) fn error(&self, reason: impl Into<String>) -> FormatError {
        FormatError::new(self.line, reason)
    }

    /// Returns the rest of the window. At first, that is at least 64 KiB from the start of the text.
    #[inline]
    pub(super) fn rest(&self) -> &str {
        &self.window[self.offset..]
    }

    /// Returns whether the window reaches the end of the file.
    pub(super) fn is_exhausted(&self) -> bool {
        self.is_exhausted
    }

    /// Doubles the rest of the window, because the current record does not end in it.
    pub(super) fn extend_window(&mut self) -> Result<(), FormatError> {
        self.check_length(self.rest().len())?;
        self.window.drain(..std::mem::take(&mut self.offset));

        let wanted_bytes = (2 * self.window.len()).min(self.max_record_bytes).max(self.window.len()) + CHUNK_BYTES;
        while self.window.len() < wanted_bytes && !self.is_exhausted {
            let length = self.text_bytes.read(&mut self.chunk).map_err(|error| read_error(self.line, &error))?;
            self.window.push_str(str::from_utf8(&self.chunk[..length]).expect("the decoder writes whole characters"));
            self.is_exhausted = length == 0;
        }
        Ok(())
    }

    /// Consumes a record of `length` bytes, after which the line number is `line_count` higher.
    #[inline]
    pub(super) fn consume(&mut self, length: usize, line_count: u64) -> Result<(), FormatError> {
        self.check_length(length)?;
        self.offset += length;
        self.line += line_count;
        Ok(())
    }

    fn check_length(&self, record_bytes: usize) -> Result<(), FormatError> {
        let limit = self.max_record_bytes;
        if record_bytes <= limit {
            return Ok(());
        }
        Err(self.error(format!("a line or operation is longer than {limit} bytes; raise the limit with --max-line")))
    }

    /// Consumes the next line. Returns `None` at the end of the file.
    pub(crate) fn next_line(&mut self) -> Result<Option<Line<'_>>, FormatError> {
        let ending = loop {
            let ending = memchr::memchr(b'\n', self.rest().as_bytes());
            if ending.is_some() || self.is_exhausted {
                break ending;
            }
            self.extend_window()?;
        };

        let number = self.line;
        let length = ending.map_or(self.rest().len(), |ending| ending + 1);
        self.consume(length, ending.is_some().into())?;
        let text = self.window[self.offset - length..self.offset].trim_end_matches(['\r', '\n']);
        Ok((length > 0).then_some(Line { number, text, has_ending: ending.is_some() }))
    }

    /// Passes each line that is not blank to `parse`, without the surrounding whitespace. Adds the line number to an
    /// error.
    pub(super) fn for_each_line(
        &mut self,
        mut parse: impl FnMut(&str) -> Result<(), String>,
    ) -> Result<(), FormatError> {
        while let Some(line) = self.next_line()? {
            if !line.text.trim().is_empty() {
                parse(line.text.trim()).map_err(|reason| FormatError::new(line.number, reason))?;
            }
        }
        Ok(())
    }

    /// Skips whitespace and comments, and returns the next character. EDN treats commas as whitespace.
    #[inline]
    pub(super) fn peek_token(&mut self, syntax: Syntax) -> Result<Option<char>, FormatError> {
        loop {
            match self.rest().chars().next() {
                None if self.is_exhausted => return Ok(None),
                None => self.extend_window()?,
                Some('\n') => self.consume(1, 1)?,
                Some(' ' | '\t' | '\r' | '\x0c') => self.offset += 1,
                Some(',') if syntax == Syntax::Edn => self.offset += 1,
                Some(';') if syntax == Syntax::Edn => _ = self.next_line()?,
                token => return Ok(token),
            }
        }
    }

    /// Like [`Input::peek_token`], and consumes the character.
    pub(super) fn next_token(&mut self, syntax: Syntax) -> Result<Option<char>, FormatError> {
        let token = self.peek_token(syntax)?;
        self.offset += token.map_or(0, char::len_utf8);
        Ok(token)
    }

    /// Consumes a record that ends with a closing bracket. `parse` gets the rest of the window, and returns the result
    /// and the record's length. If `parse` fails at the end of the window, it runs again on a larger window.
    #[inline]
    pub(crate) fn parse_form<T>(
        &mut self,
        mut parse: impl FnMut(&str) -> Result<(T, usize), ParseError>,
    ) -> Result<T, FormatError> {
        loop {
            let rest = self.rest();
            let error = match parse(rest) {
                Ok((result, length)) => {
                    self.consume(length, count_lines(&rest.as_bytes()[..length]))?;
                    return Ok(result);
                }
                Err(error) => error,
            };

            if error.offset + MAX_TOKEN_BYTES > rest.len() && !self.is_exhausted {
                self.extend_window()?;
            } else if error.offset == rest.len() {
                return Err(self.error("the file ends inside the operation that begins here"));
            } else {
                return Err(FormatError::new(self.line + count_lines(&rest.as_bytes()[..error.offset]), error.reason));
            }
        }
    }
}

#[inline]
fn count_lines(bytes: &[u8]) -> u64 {
    // Most records are on one line, and a search is faster than a count.
    memchr::memchr(b'\n', bytes).map_or(0, |first| memchr::memchr_iter(b'\n', &bytes[first..]).count() as u64)
}

fn read_error(line: u64, error: &io::Error) -> FormatError {
    FormatError::new(line, format!("cannot read the file: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_the_line_number_of_an_overlong_line() {
        let limits = Limits { record_bytes: 8, ..Limits::default() };
        let mut input = Input::new(&b"short\nmuch too long\n"[..], limits).unwrap();
        assert_eq!(input.next_line().unwrap().unwrap().text, "short");
        assert_eq!(input.next_line().err().unwrap().line, 2);
    }
}
