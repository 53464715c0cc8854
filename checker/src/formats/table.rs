//! Reads third-party CSV files. Supports any header that names the required columns, several separators, and the cell
//! formats of spreadsheets and scripts.

use super::columns::{Column, OutcomeColumn, parse_column};
use super::cursor::{Cursor, ParseError, ReadContext};
use super::input::{Input, cut_off_error};
use super::json_value::{expect_end, parse_single_value};
use super::records::Record;
use super::rows::Row;
use super::spreadsheet::RoundingDetector;
use super::third_party::Importer;
use super::{FormatError, ReadResult, edn_value, jsonl};
use crate::Value;
use crate::excerpt::truncate_for_display;

/// The supported cell separators, most common first.
const SEPARATORS: [u8; 4] = *b",;\t|";

/// The number of lines that are searched for the header, because a title may precede it.
const HEADER_SEARCH_LINES: usize = 10;

/// The header row of a CSV file.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Header {
    /// The 1-based line number of the header.
    pub(super) line: u64,
    pub(super) separator: u8,
    /// The meaning of each column and the power of ten of its time unit, or `None` if the column is not recognized.
    columns: Vec<Option<(Column, Option<i32>)>>,
    /// The column names as written in the file.
    names: Vec<String>,
}

impl Header {
    /// Finds the header in a file that starts with `text`. Returns `None` if the file does not resemble a table of
    /// operations.
    pub(super) fn detect(text: &str) -> Option<Header> {
        let mut best_header: Option<Header> = None;
        for (line, text) in (1..).zip(split_lines(text)).take(HEADER_SEARCH_LINES) {
            for separator in SEPARATORS {
                let header = Header::parse(line, text, separator);
                if header.recognized_count() > best_header.as_ref().map_or(1, Header::recognized_count) {
                    best_header = Some(header);
                }
            }
        }
        best_header.filter(|header| {
            header.has_column(Column::F) || header.has_column(Column::Kind) || header.has_column(Column::Start)
        })
    }

    fn parse(line: u64, text: &str, separator: u8) -> Header {
        let mut is_quoted = false;
        let is_separator = |c: char| {
            is_quoted ^= c == '"';
            c == char::from(separator) && !is_quoted
        };
        let names: Vec<String> =
            text.split(is_separator).map(|name| name.trim_matches([' ', '"', '\'', '\t']).to_owned()).collect();
        let mut columns: Vec<_> = names.iter().map(|name| parse_column(name)).collect();
        let position_of = |wanted: &str| names.iter().position(|name| name.eq_ignore_ascii_case(wanted));
        // If another column holds the event type, `type` holds the name of the operation.
        let type_column = position_of("type").filter(|_| count_columns(&columns, Column::Kind) > 1);
        // In exported trace spans, `name` holds the name of the operation.
        if count_columns(&columns, Column::F) == 0
            && let Some(index) = type_column.or_else(|| position_of("name"))
        {
            columns[index] = Some((Column::F, None));
        }
        // If several columns have the same meaning, prefer the standard name, and then the first column.
        for index in 0..columns.len() {
            let Some((meaning, _)) = columns[index] else { continue };
            let has_standard_name = |index: usize| super::native::FIELDS.contains(&&*names[index].to_ascii_lowercase());
            let has_same_meaning = |other: &usize| columns[*other].is_some_and(|(column, _)| column == meaning);
            let preferred_index = (0..columns.len())
                .filter(has_same_meaning)
                .max_by_key(|other| (has_standard_name(*other), std::cmp::Reverse(*other)));
            if preferred_index != Some(index) {
                // A second type-like column gives more detail about the outcome.
                let is_outcome_detail = meaning == Column::Kind;
                columns[index] = is_outcome_detail.then_some((Column::Outcome(OutcomeColumn::Status), None));
            }
        }
        // The duration is redundant if the file has both start and end times.
        if count_columns(&columns, Column::Start) > 0 && count_columns(&columns, Column::End) > 0 {
            columns
                .iter_mut()
                .filter(|column| column.is_some_and(|(column, _)| column == Column::Duration))
                .for_each(|column| *column = None);
        }
        Header { line, separator, columns, names }
    }

    fn recognized_count(&self) -> usize {
        self.columns.iter().flatten().count()
    }

    fn has_column(&self, column: Column) -> bool {
        count_columns(&self.columns, column) > 0
    }

    /// Returns whether this is the header of netsplit's native CSV format.
    pub(super) fn is_native(&self) -> bool {
        self.line == 1 && self.separator == b',' && self.names.iter().eq(super::native::FIELDS)
    }

    /// Returns the names of the unrecognized columns.
    fn unrecognized_names(&self) -> impl Iterator<Item = &str> {
        let columns = self.names.iter().zip(&self.columns);
        columns.filter(|(name, column)| column.is_none() && !name.is_empty()).map(|(name, _)| &**name)
    }

    /// Returns a warning if the `value` or `key` column is missing and the header also has unrecognized columns.
    fn missing_column_warning(&self) -> Option<String> {
        let missing_columns = [(Column::Value, "value"), (Column::Key, "key")];
        let missing_columns =
            missing_columns.iter().filter(|(column, _)| !self.has_column(*column)).map(|(_, name)| format!("`{name}`"));
        let missing_columns = missing_columns.collect::<Vec<_>>().join(" or ");
        (!missing_columns.is_empty() && self.unrecognized_names().next().is_some())
            .then(|| format!("there is no column named {missing_columns}"))
    }

    /// Describes the required column that is missing, if any.
    fn missing_required_column(&self) -> Option<&'static str> {
        let has_txn_steps = self.has_column(Column::Txn) && self.has_column(Column::Process);
        if !self.has_column(Column::F) {
            Some("`f` (the operation name, such as read or write)")
        } else if ![Column::Kind, Column::Start, Column::Duration].iter().any(|column| self.has_column(*column))
            && !has_txn_steps
        {
            Some("`type` (invoke, ok, fail or info) and no columns `start` and `end`")
        } else {
            None
        }
    }
}

fn count_columns(columns: &[Option<(Column, Option<i32>)>], meaning: Column) -> usize {
    columns.iter().flatten().filter(|(column, _)| *column == meaning).count()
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

pub(super) fn read(input: &mut Input<'_>, header: &Header, context: &mut ReadContext) -> ReadResult {
    if let Some(column) = header.missing_required_column() {
        let names = truncate_for_display(header.names.join(", "));
        return Err(FormatError::new(
            header.line,
            format!("the table has no column {column}; its columns are {names}"),
        ));
    }
    let mut importer = Importer::default();
    importer.warnings.extend(header.missing_column_warning());
    header.unrecognized_names().for_each(|name| context.ignored_fields.record(name));
    for (name, column) in header.names.iter().zip(&header.columns) {
        if let Some((column, _)) = column {
            importer.guesses.record_column(*column, name);
        }
    }
    let mut record = Record::default();
    let mut rounding_detector = RoundingDetector::default();
    // Spreadsheets pad the header with empty cells, and the last pipe of a Markdown row also leaves an empty cell.
    let column_count = header.names.iter().rposition(|name| !name.is_empty()).map_or(0, |index| index + 1);
    let mut min_row_len = if header.separator == b'|' { header.names.len() } else { column_count };
    while record.read(input, header.separator)? {
        if record.line <= header.line || record.is_empty() {
            continue;
        }
        let line = record.line;
        if record.cells().skip(column_count).any(|cell| !cell.trim_ascii().is_empty()) {
            let reason = "the row has more values than the header has columns; name every column, and quote a value \
                          that contains the separator";
            return Err(FormatError::new(line, reason));
        }
        if input.is_line_unterminated && record.len() < min_row_len {
            return Err(cut_off_error(line));
        }
        min_row_len = min_row_len.min(record.len());

        let mut row = Row::default();
        for (index, cell) in record.cells().enumerate() {
            let Some((column, unit)) = header.columns.get(index).copied().flatten() else { continue };
            let name = &header.names[index];
            let text = std::str::from_utf8(cell)
                .map_err(|_| FormatError::new(line, format!("`{name}` is not valid UTF-8; save the file as UTF-8")))?
                .trim();
            importer.record_time_unit(column, unit, name);
            let value = parse_column_value(column, text, context)
                .map_err(|reason| FormatError::new(line, format!("`{name}`: {reason}")))?;
            if matches!(column, Column::Key | Column::Value | Column::Result) {
                rounding_detector.observe(&value, line);
            }
            *row.cell_mut(column) = value;
        }
        // Some spreadsheets write no last line ending, so this may be a read of nil, or a row that was cut off before its value.
        let ends_early = record.len() < column_count || record.cells().last().is_some_and(<[u8]>::is_empty);
        if input.is_line_unterminated && ends_early && row.fields.value.is_nil() && row.result.is_nil() {
            importer.warn(format!("line {line} has no value and no line ending; remove it if it was cut off"));
        }
        if row.fields.f.is_nil() {
            return Err(FormatError::new(line, "the row has no operation name, such as read or write"));
        }
        row.import(line, &mut importer, context).map_err(|reason| FormatError::new(line, reason))?;
    }
    importer.warnings.extend(rounding_detector.warning());
    importer.finish(context)
}

fn parse_column_value(column: Column, text: &str, context: &mut ReadContext) -> Result<Value, String> {
    match column {
        _ if text.is_empty() => Ok(Value::Nil),
        // Fast path: nearly all timestamps are integers, and a file can have millions of them.
        Column::Time | Column::Start | Column::End | Column::Duration
            if text.len() < 19 && text.bytes().all(|byte| byte.is_ascii_digit()) =>
        {
            text.parse().map(Value::Int).map_err(|_| "not an integer".to_owned())
        }
        Column::Time
        | Column::Start
        | Column::End
        | Column::Duration
        | Column::Node
        | Column::Kind
        | Column::F
        | Column::Error => context.text_value(text.strip_prefix(':').unwrap_or(text)),
        _ => parse_cell(text, context),
    }
}

/// Parses a cell as JSON, EDN or a Python literal if it starts like one, and as plain text otherwise.
pub(super) fn parse_cell(text: &str, context: &mut ReadContext) -> Result<Value, String> {
    match text.to_ascii_lowercase().as_str() {
        "null" | "nil" | "none" | "<nil>" => return Ok(Value::Nil),
        "true" => return Ok(Value::Bool(true)),
        "false" => return Ok(Value::Bool(false)),
        _ => {}
    }
    let first_byte = text.as_bytes()[0];
    let is_structure = matches!(first_byte, b'[' | b'{' | b'(') || text.starts_with("#{");
    if is_structure || matches!(first_byte, b'"' | b'-' | b'0'..=b'9') {
        let json_result = if text.contains("\"$") {
            jsonl::parse_json_cell(text, context)
        } else {
            parse_single_value(&mut Cursor::new(text, context))
        };
        match json_result {
            Ok(value) => return Ok(value),
            // Plain text can also start with a bracket.
            Err(_) if !is_structure || !is_single_structure(text) => {}
            Err(_) if text.contains('\'') && !text.contains('"') => {
                let text =
                    text.replace('\'', "\"").replace("None", "nil").replace("True", "true").replace("False", "false");
                return parse_edn_cell(&text, context).map_err(|error| error.reason);
            }
            Err(_) => return parse_edn_cell(text, context).map_err(|error| error.reason),
        }
    }
    context.text_value(text)
}

/// Returns whether the opening bracket is matched by the last character or is never closed. Brackets inside strings are
/// ignored.
fn is_single_structure(text: &str) -> bool {
    let (mut depth, mut in_string, mut is_escaped) = (0_u64, false, false);
    for (index, byte) in text.bytes().enumerate() {
        match byte {
            _ if is_escaped => is_escaped = false,
            b'\\' => is_escaped = true,
            b'"' => in_string = !in_string,
            b'[' | b'{' | b'(' if !in_string => depth += 1,
            b']' | b'}' | b')' if !in_string => {
                depth = depth.saturating_sub(1);
                if depth == 0 {
                    return index + 1 == text.len();
                }
            }
            _ => {}
        }
    }
    // An unclosed bracket indicates a truncated structure rather than plain text.
    true
}

fn parse_edn_cell(text: &str, context: &mut ReadContext) -> Result<Value, ParseError> {
    let mut cursor = Cursor::new(text, context);
    let value = edn_value::parse_value(&mut cursor)?;
    edn_value::skip_whitespace(&mut cursor)?;
    expect_end(&cursor)?;
    Ok(value)
}
