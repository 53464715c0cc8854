//! Finds the header and the separator of a table.

use super::NATIVE_FIELDS;
use crate::vocabulary::roles::Role;

/// The supported cell separators, most common first.
const SEPARATORS: [u8; 4] = *b",;\t|";

/// The number of lines that are searched for the header, because a title may precede it.
const SEARCHED_LINES: usize = 10;

/// The fewest columns that can describe an operation.
const MIN_COLUMNS: usize = 3;

/// The header row of a table.
#[derive(Debug)]
pub(super) struct Header {
    /// The 1-based line number of the header.
    pub(super) line: u64,
    pub(super) separator: u8,
    /// The names of the columns. A name may be empty.
    pub(super) names: Vec<String>,
}

impl Header {
    /// Finds the header in a file that starts with `text`. If its names are unknown, that is the first row of names.
    pub(super) fn find(text: &str) -> Option<Header> {
        let has_rows = |header: &Header| {
            let later_lines = split_lines(text).skip(usize::try_from(header.line).unwrap_or(usize::MAX));
            let mut rows = later_lines.take(2).map(|line| Header::parse(0, line, header.separator));
            header.names.len() >= MIN_COLUMNS && rows.any(|row| row.names.len() == header.names.len())
        };
        Header::find_by_names(text).or_else(|| candidates(text).find(has_rows))
    }

    /// Finds the row that has the most known names, if that row has several.
    pub(super) fn find_by_names(text: &str) -> Option<Header> {
        let known_count = |header: &Header| header.names.iter().filter_map(|name| Role::of_field(name)).count();
        let best = candidates(text).min_by_key(|header| std::cmp::Reverse(known_count(header)));
        best.filter(|header| known_count(header) >= 2)
    }

    fn parse(line: u64, text: &str, separator: u8) -> Header {
        let mut is_quoted = false;
        let is_separator = |character: char| {
            is_quoted ^= character == '"';
            character == char::from(separator) && !is_quoted
        };
        let names = text.split(is_separator).map(|name| name.trim_matches([' ', '"', '\'', '\t']).to_owned());
        Header { line, separator, names: names.collect() }
    }

    /// Returns whether this is the header of netsplit's own CSV format.
    pub(super) fn is_native(&self) -> bool {
        self.line == 1 && self.separator == b',' && self.names.iter().eq(NATIVE_FIELDS)
    }

    /// Returns a distinct name for each column, up to the last column that has a name. Spreadsheets pad the header with
    /// empty cells, and the last pipe of a Markdown row also leaves an empty cell.
    pub(super) fn field_names(&self) -> Vec<String> {
        let count = self.names.iter().rposition(|name| !name.is_empty()).map_or(0, |position| position + 1);
        let field_name = |(position, name): (usize, &String)| {
            let is_usable = !name.is_empty() && !self.names[..position].contains(name);
            if is_usable { name.clone() } else { format!("column {}", position + 1) }
        };
        self.names[..count].iter().enumerate().map(field_name).collect()
    }
}

/// Returns each of the first lines, split at each separator, unless it has a number and therefore is data.
fn candidates(text: &str) -> impl Iterator<Item = Header> {
    let lines = (1..).zip(split_lines(text)).take(SEARCHED_LINES);
    let headers = lines.flat_map(|(line, text)| SEPARATORS.map(|separator| Header::parse(line, text, separator)));
    let is_number =
        |name: &String| name.starts_with(|first: char| first.is_ascii_digit()) && name.parse::<f64>().is_ok();
    headers.filter(move |header| !header.names.iter().any(is_number))
}

/// Splits text into lines that end in LF, CR or CRLF.
fn split_lines(text: &str) -> impl Iterator<Item = &str> {
    let mut rest = Some(text);
    std::iter::from_fn(move || {
        let text = rest?;
        let Some(end) = text.find(['\r', '\n']) else { return rest.take() };
        let tail = &text[end..];
        rest = Some(tail.strip_prefix("\r\n").unwrap_or_else(|| &tail[1..]));
        Some(&text[..end])
    })
}
