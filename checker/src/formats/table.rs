//! Tables of others: any header that names enough, any separator, and cells as spreadsheets and scripts write them.

use super::FormatError;
use super::columns::{Column, Ending, column};
use super::cursor::{Cursor, Problem, Shared};
use super::input::Input;
use super::json_value::only_value;
use super::records::{Record, Records};
use super::rows::Row;
use super::spreadsheet::Digits;
use super::third_party::Importer;
use super::{edn_value, jsonl};
use crate::excerpt::shortened;
use crate::{History, Value};

/// What stands between cells, the commonest first.
const SEPARATORS: [u8; 4] = [b',', b';', b'\t', b'|'];

/// Lines among which the header is looked for: a title may stand above it.
const TITLE_LINES: usize = 10;

/// The first line that names columns.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Header {
    /// Its line, from 1.
    pub(super) line: u64,
    pub(super) separator: u8,
    /// What each column holds, of those that mean something, and the power of ten of its unit.
    columns: Vec<Option<(Column, Option<i32>)>>,
    /// The names as they are written.
    names: Vec<String>,
}

impl Header {
    /// The header of a file that begins with `text`, if it is a table of operations or nearly one.
    pub(super) fn of(text: &str) -> Option<Header> {
        let mut best: Option<Header> = None;
        for (line, text) in (1..).zip(lines(text)).take(TITLE_LINES) {
            for separator in SEPARATORS {
                let header = Header::read(line, text, separator);
                if header.known() > best.as_ref().map_or(1, Header::known) {
                    best = Some(header);
                }
            }
        }
        best.filter(|header| header.has(Column::F) || header.has(Column::Kind) || header.has(Column::Start))
    }

    fn read(line: u64, text: &str, separator: u8) -> Header {
        let names: Vec<String> = text
            .split(char::from(separator))
            .map(|name| name.trim_matches([' ', '"', '\'', '\t']).to_owned())
            .collect();
        let mut columns: Vec<Option<(Column, Option<i32>)>> = names.iter().map(|name| column(name)).collect();
        // `type` names the operation where another column says what happened to it
        let has = |meaning: Column| columns.iter().flatten().filter(|(column, _)| *column == meaning).count();
        if has(Column::F) == 0 && has(Column::Kind) > 1 {
            let at = names.iter().position(|name| name.eq_ignore_ascii_case("type"));
            if let Some(at) = at {
                columns[at] = Some((Column::F, None));
            }
        }
        // a span's name is that of its operation
        if !columns.iter().flatten().any(|(column, _)| *column == Column::F)
            && let Some(at) = names.iter().position(|name| name.eq_ignore_ascii_case("name"))
        {
            columns[at] = Some((Column::F, None));
        }
        // of two columns of one meaning the one with our own name counts, else the first
        for at in 0..columns.len() {
            let Some((meaning, _)) = columns[at] else { continue };
            let is_ours = |at: usize| super::own::FIELDS.contains(&&*names[at].to_ascii_lowercase());
            let same = |other: &usize| columns[*other].is_some_and(|(column, _)| column == meaning);
            let first =
                (0..columns.len()).filter(same).max_by_key(|other| (is_ours(*other), std::cmp::Reverse(*other)));
            if first != Some(at) {
                // beside a `type` another word for what happened says more of the end
                let is_more = meaning == Column::Kind;
                columns[at] = is_more.then_some((Column::Ending(Ending::Status), None));
            }
        }
        // where both ends are given, how long it took says nothing more
        let is_told = |wanted: Column| columns.iter().flatten().any(|(column, _)| *column == wanted);
        if is_told(Column::Start) && is_told(Column::End) {
            columns
                .iter_mut()
                .filter(|column| column.is_some_and(|(column, _)| column == Column::Duration))
                .for_each(|column| *column = None);
        }
        Header { line, separator, columns, names }
    }

    fn known(&self) -> usize {
        self.columns.iter().flatten().count()
    }

    fn has(&self, column: Column) -> bool {
        self.columns.iter().flatten().any(|(known, _)| *known == column)
    }

    /// Whether it is the one that we write.
    pub(super) fn is_own(&self) -> bool {
        self.line == 1 && self.separator == b',' && self.names.iter().eq(super::own::FIELDS)
    }

    /// The columns whose names say nothing to us.
    fn unknown(&self) -> impl Iterator<Item = &str> {
        let columns = self.names.iter().zip(&self.columns);
        columns.filter(|(name, column)| column.is_none() && !name.is_empty()).map(|(name, _)| &**name)
    }

    /// What is missed where there are others that say nothing to us.
    fn missing(&self) -> Option<String> {
        let missing = [(Column::Value, "value"), (Column::Key, "key")];
        let missing = missing.iter().filter(|(column, _)| !self.has(*column)).map(|(_, name)| format!("`{name}`"));
        let missing = missing.collect::<Vec<_>>().join(" or ");
        (!missing.is_empty() && self.unknown().next().is_some()).then(|| format!("there is no column named {missing}"))
    }

    /// Which columns are missing, in words.
    fn lacks(&self) -> Option<&'static str> {
        let is_of_steps = self.has(Column::Txn) && self.has(Column::Process);
        if !self.has(Column::F) {
            Some("`f` (the operation name, such as read or write)")
        } else if ![Column::Kind, Column::Start, Column::Duration].iter().any(|column| self.has(*column))
            && !is_of_steps
        {
            Some("`type` (invoke, ok, fail or info) and no columns `start` and `end`")
        } else {
            None
        }
    }
}

/// The lines of a text, whichever way they end.
fn lines(text: &str) -> impl Iterator<Item = &str> {
    let mut rest = Some(text);
    std::iter::from_fn(move || {
        let text = rest?;
        let Some(end) = text.find(['\r', '\n']) else { return rest.take() };
        let more = &text[end..];
        rest = Some(more.strip_prefix("\r\n").unwrap_or_else(|| &more[1..]));
        Some(&text[..end])
    })
}

pub(super) fn read(
    input: &mut Input<'_>,
    header: &Header,
    shared: &mut Shared,
) -> Result<(History, Vec<String>), FormatError> {
    let fail = |line, reason| FormatError { line, reason };
    if let Some(column) = header.lacks() {
        let names = shortened(&header.names.join(", "));
        return Err(fail(header.line, format!("the table has no column {column}; its columns are {names}")));
    }
    let mut importer = Importer::default();
    header.missing().into_iter().for_each(|remark| importer.warn(remark));
    header.unknown().for_each(|name| shared.left_out.note(name));
    let mut records = Records::new(input, header.separator);
    let mut record = Record::default();
    let mut digits = Digits::default();
    while records.next(&mut record)? {
        if record.line <= header.line || record.is_empty() {
            continue;
        }
        let line = record.line;
        let mut row = Row::default();
        for (at, cell) in record.cells().enumerate() {
            let Some((column, unit)) = header.columns.get(at).copied().flatten() else { continue };
            let name = &header.names[at];
            let text = std::str::from_utf8(cell)
                .map_err(|_| fail(line, format!("`{name}` is not valid UTF-8; save the file as UTF-8")))?
                .trim();
            importer.counts_in(column, unit, name);
            let value = value(column, text, shared).map_err(|reason| fail(line, format!("`{name}`: {reason}")))?;
            if matches!(column, Column::Key | Column::Value | Column::Result) {
                digits.note(&value, line);
            }
            *row.cell(column) = value;
        }
        if row.fields.f.is_nil() {
            return Err(fail(line, "the row has no operation name, such as read or write".to_owned()));
        }
        row.push(line, &mut importer, shared).map_err(|reason| fail(line, reason))?;
    }
    digits.remark().into_iter().for_each(|remark| importer.warn(remark));
    importer.finish(shared)
}

fn value(column: Column, text: &str, shared: &mut Shared) -> Result<Value, String> {
    match column {
        _ if text.is_empty() => Ok(Value::Nil),
        Column::Key
        | Column::Value
        | Column::Result
        | Column::Index
        | Column::Process
        | Column::Ending(_)
        | Column::Store
        | Column::Txn => cell(text, shared),
        // nearly all are whole numbers, and a million of them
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
        | Column::Error => {
            let text = text.strip_prefix(':').unwrap_or(text);
            shared.spend(text.len())?;
            Ok(Value::Text(shared.text(text)))
        }
    }
}

/// What a cell holds: JSON, EDN or Python's notation, where it begins like that, and else plain text.
pub(super) fn cell(text: &str, shared: &mut Shared) -> Result<Value, String> {
    let says = |problem: Problem| problem.reason;
    match text.to_ascii_lowercase().as_str() {
        "null" | "nil" | "none" | "<nil>" => return Ok(Value::Nil),
        "true" => return Ok(Value::Bool(true)),
        "false" => return Ok(Value::Bool(false)),
        _ => {}
    }
    let first = text.as_bytes()[0];
    let is_structure = matches!(first, b'[' | b'{' | b'(') || text.starts_with("#{");
    if is_structure || matches!(first, b'"' | b'-' | b'0'..=b'9') {
        let json =
            if text.contains("\"$") { jsonl::cell(text, shared) } else { only_value(&mut Cursor::new(text, shared)) };
        match json {
            Ok(value) => return Ok(value),
            // a bracket may also begin a sentence
            Err(_) if !is_structure || !is_closed(text) => {}
            Err(_) if text.contains('\'') && !text.contains('"') => {
                let text =
                    text.replace('\'', "\"").replace("None", "nil").replace("True", "true").replace("False", "false");
                return edn(&text, shared).map_err(says);
            }
            Err(_) => return edn(text, shared).map_err(says),
        }
    }
    shared.spend(text.len())?;
    Ok(Value::Text(shared.text(text)))
}

/// Whether the bracket that opens the text is closed at its end, as far as strings don't hide it.
fn is_closed(text: &str) -> bool {
    let (mut depth, mut in_string, mut escaped) = (0_u64, false, false);
    for (at, byte) in text.bytes().enumerate() {
        match byte {
            _ if escaped => escaped = false,
            b'\\' => escaped = true,
            b'"' => in_string = !in_string,
            b'[' | b'{' | b'(' if !in_string => depth += 1,
            b']' | b'}' | b')' if !in_string => {
                depth = depth.saturating_sub(1);
                if depth == 0 {
                    return at + 1 == text.len();
                }
            }
            _ => {}
        }
    }
    // cut off in the middle: no sentence
    true
}

fn edn(text: &str, shared: &mut Shared) -> Result<Value, Problem> {
    let mut c = Cursor::new(text, shared);
    let value = edn_value::value(&mut c)?;
    edn_value::skip_space(&mut c)?;
    if c.peek().is_none() { Ok(value) } else { c.fail(format!("expected the end of the value, found {}", c.found())) }
}
