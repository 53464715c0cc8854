//! Parses a table: CSV (RFC 4180) with any separator and line ending, Markdown, or the output of `psql`.

use std::borrow::Cow;

use super::cells::{parse_cell, parse_json_cell};
use super::cursor::ReadContext;
use super::header::Header;
use super::input::Input;
use super::{FormatError, Sink, Token};
use crate::Value;
use crate::excerpt::quote_name;
use crate::vocabulary::roles::Role;

pub(super) fn parse(input: &mut Input<'_>, sink: &mut Sink) -> Result<(), FormatError> {
    let header = Header::find(input.rest());
    let header = header.ok_or_else(|| input.error("expected a header such as start,end,client,f,key,value"))?;
    let mut table = Table::new(&header, sink);

    while !input.rest().is_empty() || !input.is_exhausted() {
        let row = match Row::split(input.rest(), header.separator, header.names.len()) {
            Some(row) if row.length < input.rest().len() || input.is_exhausted() => row,
            None if input.is_exhausted() => {
                return Err(input.error("the file ends inside the quoted cell that begins here"));
            }
            _ => {
                input.extend_window()?;
                continue;
            }
        };
        if input.line > header.line && !row.is_decoration() {
            table.add(&row, input.line)?;
        }
        input.consume(row.length, row.line_count)?;
    }
    Ok(())
}

/// Turns the rows of a table into records.
struct Table<'s> {
    sink: &'s mut Sink,
    names: Vec<String>,
    /// The fewest cells that the header or a complete row has.
    min_cell_count: usize,
}

impl<'s> Table<'s> {
    fn new(header: &Header, sink: &'s mut Sink) -> Table<'s> {
        let names = header.field_names();
        sink.records.is_native = header.is_native();
        let min_cell_count = if header.separator == b'|' { header.names.len() } else { names.len() };
        Table { sink, names, min_cell_count }
    }

    fn add(&mut self, row: &Row<'_>, line: u64) -> Result<(), FormatError> {
        if row.cells.iter().skip(self.names.len()).any(|cell| !cell.trim_ascii().is_empty()) {
            let reason = "the row has more values than the header has columns; name every column, and quote a value \
                          that contains the separator";
            return Err(FormatError::new(line, reason));
        }
        if row.end == RowEnd::EndOfFile {
            if row.cells.len() < self.min_cell_count {
                return Err(FormatError::cut_off(line));
            }
            let is_whole_word = row.cells.last().is_some_and(|cell| ["nil", "null"].contains(&cell.trim()));
            self.sink.records.unterminated_field =
                self.names.get(row.cells.len() - 1).filter(|_| !is_whole_word).cloned();
        }
        self.min_cell_count = self.min_cell_count.min(row.cells.len());

        let mut cells = Vec::with_capacity(self.names.len());
        for (name, text) in self.names.iter().zip(&row.cells) {
            let context = &mut self.sink.context;
            let parse = if self.sink.records.is_native { parse_native_cell } else { parse_foreign_cell };
            let token = parse(name, text, context);
            cells.push((
                name,
                token.map_err(|reason| FormatError::new(line, format!("{}: {reason}", quote_name(name))))?,
            ));
        }
        self.sink.add(line, cells)
    }
}

/// A malformed structure is an error if it is data. In any other field, it is text.
fn parse_foreign_cell<'t>(name: &str, text: &'t str, context: &mut ReadContext) -> Result<Token<'t>, String> {
    let text = text.trim();
    parse_cell(text, context).or_else(|reason| match Role::of_field(name) {
        Some((Role::Key | Role::Value | Role::Result, _)) => Err(reason),
        _ => Ok(Token::Text(text.into())),
    })
}

/// Reverses the writer in [`formats`](crate::formats).
fn parse_native_cell<'t>(name: &str, text: &'t str, context: &mut ReadContext) -> Result<Token<'t>, String> {
    let is_json = match name {
        "index" | "time" | "key" | "value" => true,
        "process" => text.starts_with('"') || text.bytes().all(|byte| byte.is_ascii_digit()),
        _ => text.starts_with('"'),
    };
    match text {
        "" => Ok(Token::Value(Value::Nil)),
        // Hand-written text has no quotes, and spreadsheets write booleans in uppercase.
        _ if is_json => parse_json_cell(text, true, context).or_else(|_| parse_foreign_cell(name, text, context)),
        _ => Ok(Token::Text(text.into())),
    }
}

/// The cells of a row, without their quotes.
struct Row<'t> {
    cells: Vec<Cow<'t, str>>,
    /// The length in bytes, with the line ending.
    length: usize,
    line_count: u64,
    end: RowEnd,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum RowEnd {
    /// A line ending, or a closing quote at the end of the file, shows that the last cell is complete.
    Delimited,
    EndOfFile,
}

impl<'t> Row<'t> {
    /// Splits the first row of `text`. Returns `None` if the text ends inside a quoted cell.
    fn split(text: &'t str, separator: u8, expected_cells: usize) -> Option<Row<'t>> {
        let mut row =
            Row { cells: Vec::with_capacity(expected_cells), length: 0, line_count: 1, end: RowEnd::Delimited };
        let mut rest = text;
        loop {
            // Spaces before an opening quote are only padding.
            let padding = rest.bytes().take_while(|byte| *byte == b' ').count();
            let quoted = rest[padding..].strip_prefix('"');
            let mut cell = Cow::Borrowed("");
            if let Some(quoted) = quoted {
                (cell, rest) = split_quoted(quoted)?;
                row.line_count += cell.matches('\n').count() as u64;
            }

            let (tail, after_cell) = rest.split_at(find_cell_end(rest.as_bytes(), separator));
            cell = if quoted.is_some() { cell + tail } else { tail.into() };
            if separator == b'|' && cell.contains("\\|") {
                cell = cell.replace("\\|", "|").into();
            }
            row.cells.push(cell);

            rest = after_cell.get(if after_cell.starts_with("\r\n") { 2 } else { 1 }..).unwrap_or_default();
            if after_cell.is_empty() && quoted.is_none() {
                row.end = RowEnd::EndOfFile;
            }
            if after_cell.as_bytes().first() != Some(&separator) {
                row.length = text.len() - rest.len();
                return Some(row);
            }
        }
    }

    /// Returns whether the row holds no data, like the blank rows that spreadsheets save, Markdown code fences, the
    /// borders around a table, and a footer such as `(3 rows)`.
    fn is_decoration(&self) -> bool {
        let mut cells = self.cells.iter().map(|cell| cell.trim());
        if let [only_cell] = &self.cells[..] {
            let count = only_cell.trim().trim_start_matches('(');
            let unit = count.trim_start_matches(|digit: char| digit.is_ascii_digit());
            if count == "```" || unit.len() < count.len() && unit.starts_with(" row") {
                return true;
            }
        }
        cells.all(|cell| cell.bytes().all(|byte| b"-+: ".contains(&byte)))
    }
}

/// Returns the text up to the closing quote, and the text after that quote.
fn split_quoted(text: &str) -> Option<(Cow<'_, str>, &str)> {
    let mut end = text.find('"')?;
    while text[end..].starts_with("\"\"") {
        end += 2 + text[end + 2..].find('"')?;
    }
    let cell = &text[..end];
    Some((if cell.contains('"') { cell.replace("\"\"", "\"").into() } else { cell.into() }, &text[end + 1..]))
}

/// Returns the position of the next separator or line ending. In a Markdown table, `\|` is not a separator.
fn find_cell_end(bytes: &[u8], separator: u8) -> usize {
    let is_end = |&position: &usize| match bytes[position] {
        b'\r' | b'\n' => true,
        b'|' if position > 0 && bytes[position - 1] == b'\\' => false,
        byte => byte == separator,
    };
    (0..bytes.len()).find(is_end).unwrap_or(bytes.len())
}
