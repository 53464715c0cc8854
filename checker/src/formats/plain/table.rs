//! The fast path for CSV files that have one operation per row, with integer start and end times.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::Kind;
use crate::formats::clients::ProcessPool;
use crate::formats::coarse_times::MAX_COLLAPSED_TIMES;
use crate::formats::columns::{Column, parse_column};
use crate::formats::guesses::is_guessed_key;
use crate::formats::input::Input;
use crate::formats::never_returned::is_largest_integer;
use crate::formats::third_party::{MAX_RUN_DURATION, saturating_duration};
use crate::formats::times::TimestampParser;
use crate::history::compact::{Cell, CellStore, CompactHistory, EncodedEvent, NIL};

/// The maximum number of digits in a value. A spreadsheet may have rounded a longer number, so that is left to the
/// general reader.
const MAX_EXACT_DIGITS: usize = 15;

/// A parsed CSV row, which describes one complete operation.
#[derive(Clone, Copy, Default)]
struct Row {
    start: u64,
    end: u64,
    process: u32,
    is_write: bool,
    key: Cell,
    value: Cell,
}

/// Reads a CSV history. Returns `None` if the file is not plain or would need more than `max_bytes` of memory.
pub(super) fn read(input: &mut Input<'_>, max_bytes: u64) -> Option<CompactHistory> {
    let (mut line_buf, mut history, mut rows) = (Vec::new(), CompactHistory::default(), Vec::new());
    let header = std::str::from_utf8(input.next_line_borrowed(&mut line_buf).ok()??).ok()?;
    let columns: Vec<Column> = header
        .split(',')
        .map(|name| {
            let (column, unit) = parse_column(name)?;
            (unit.is_none() && !is_guessed_key(column, name)).then_some(column)
        })
        .collect::<Option<_>>()?;
    let count_of = |target: Column| columns.iter().filter(|column| **column == target).count();
    let supported_columns = [Column::Start, Column::End, Column::F, Column::Value, Column::Process, Column::Key];
    let is_plain = columns.iter().all(|column| supported_columns.contains(column) && count_of(*column) == 1);
    if !is_plain || !supported_columns[..4].iter().all(|column| count_of(*column) == 1) {
        return None;
    }
    while let Some(line) = input.next_line_borrowed(&mut line_buf).ok()? {
        if line.is_empty() {
            continue;
        }
        rows.push(parse_row(line, &columns, &mut history)?);
        // The estimate includes the events that will be built from the rows.
        if rows.len().is_multiple_of(1 << 16) && 3 * (rows.len() * size_of::<Row>()) as u64 > max_bytes {
            return None;
        }
    }
    // The last row may have been cut off before its value.
    if input.is_line_unterminated && rows.last()?.value == NIL {
        return None;
    }
    into_sorted_events(&rows, count_of(Column::Process) == 1, history)
}

fn parse_row(line: &[u8], columns: &[Column], history: &mut CompactHistory) -> Option<Row> {
    let (mut row, mut rest) = (Row::default(), line);
    for (index, column) in columns.iter().enumerate() {
        let length = rest.iter().position(|byte| *byte == b',').unwrap_or(rest.len());
        let cell = &rest[..length];
        rest = match rest.get(length + 1..) {
            Some(remainder) if index + 1 < columns.len() => remainder,
            None if index + 1 == columns.len() => &[],
            _ => return None,
        };
        match column {
            Column::F => {
                row.is_write = match cell {
                    b"write" => true,
                    b"read" => false,
                    _ => return None,
                }
            }
            Column::Start => row.start = parse_u64(cell, 19)?,
            Column::End => row.end = parse_u64(cell, 19).filter(|end| !is_largest_integer((*end).into()))?,
            Column::Process => {
                row.process =
                    u32::try_from(parse_u64(cell, MAX_EXACT_DIGITS)?).ok().filter(|process| *process < u32::MAX)?;
            }
            _ => {
                let value = match cell {
                    [] => NIL,
                    [b'a'..=b'z' | b'A'..=b'Z', ..] => parse_identifier(cell, history)?,
                    _ => history.cells.encode_int(parse_u64(cell, MAX_EXACT_DIGITS)?.cast_signed()),
                };
                *(if *column == Column::Key { &mut row.key } else { &mut row.value }) = value;
            }
        }
    }
    // A write without a value, or an operation that ends before it starts, needs a diagnostic from the general reader.
    (row.start <= row.end && (!row.is_write || row.value != NIL)).then_some(row)
}

/// Parses an identifier that cannot be mistaken for nil or a boolean.
fn parse_identifier(cell: &[u8], history: &mut CompactHistory) -> Option<Cell> {
    let text = std::str::from_utf8(cell).ok()?;
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'/'));
    let is_identifier =
        !["null", "nil", "none", "true", "false"].iter().any(|keyword| text.eq_ignore_ascii_case(keyword));
    (is_plain && is_identifier).then(|| CellStore::text_cell(history.cells.intern_text(text)))
}

/// Parses an integer that has at most `max_digits` digits and no leading zeros.
fn parse_u64(cell: &[u8], max_digits: usize) -> Option<u64> {
    let is_plain = !cell.is_empty() && cell.len() <= max_digits && (cell[0] != b'0' || cell.len() == 1);
    let mut number = 0_u64;
    for byte in cell {
        let digit = byte.wrapping_sub(b'0');
        if digit > 9 || !is_plain {
            return None;
        }
        number = number.wrapping_mul(10).wrapping_add(digit.into());
    }
    i64::try_from(number).is_ok_and(|_| is_plain).then_some(number)
}

/// Converts the rows to events in time order. Among events with equal times, invocations come first, ordered by
/// process.
fn into_sorted_events(rows: &[Row], has_processes: bool, mut history: CompactHistory) -> Option<CompactHistory> {
    let to_u32 = |n: usize| u32::try_from(n).ok();
    let mut endpoints: Vec<(u64, bool, u32, u32)> = Vec::with_capacity(2 * rows.len());
    for (row_index, row) in rows.iter().enumerate() {
        let process = if has_processes { row.process } else { to_u32(row_index)? };
        endpoints
            .extend([(row.start, false, process, to_u32(row_index)?), (row.end, true, process, to_u32(row_index)?)]);
    }
    endpoints.sort_unstable();
    // The general reader decides whether so few times still order the operations.
    let has_few_times = endpoints.chunk_by(|a, b| a.0 == b.0).nth(MAX_COLLAPSED_TIMES).is_none();
    if has_few_times && rows.iter().any(|row| row.start == row.end) {
        return None;
    }

    let [read_name_id, write_name_id] = ["read", "write"].map(|name| history.cells.intern_text(name));
    let (nanos_per_unit, origin_ns) = time_scale(endpoints.first()?.0, endpoints.iter().map(|end| end.0).max()?)?;
    let mut pool = ProcessPool::default();
    // The row that each process has open, or the process of each open row if the file names no processes.
    let mut open_ops = BTreeMap::new();
    let mut last_times = BTreeMap::new();
    for (index, (time, is_end, mut process, row_index)) in (0..).zip(endpoints) {
        let row = &rows[row_index as usize];
        if has_processes {
            let open_row = if is_end { open_ops.remove(&process) } else { open_ops.insert(process, row_index) };
            // The order is ambiguous if a process has several events with the same time, so such files are left to the
            // general reader.
            if open_row != is_end.then_some(row_index) || last_times.insert(process, time) == Some(time) {
                return None;
            }
        } else if is_end {
            process = open_ops.remove(&row_index)?;
            pool.release(process.into());
        } else {
            process = u32::try_from(pool.take()).ok()?;
            open_ops.insert(row_index, process);
        }
        history.push_encoded(EncodedEvent {
            index,
            time_ns: time.checked_mul(nanos_per_unit)?.checked_sub(origin_ns)?,
            process,
            node_id: None,
            kind: if is_end { Kind::Ok } else { Kind::Invoke },
            op_name_id: if row.is_write { write_name_id } else { read_name_id },
            key: row.key,
            value: if is_end || row.is_write { row.value } else { NIL },
            error_id: None,
        });
    }
    Some(history)
}

/// Given the first and last timestamps, returns the factor that converts timestamps to nanoseconds and the origin to
/// subtract from them.
fn time_scale(first_timestamp: u64, last_timestamp: u64) -> Option<(u64, u64)> {
    let mut timestamp_parser = TimestampParser::default();
    let mut to_duration = |n: u64| {
        let nanoseconds = timestamp_parser.parse_nanos(&crate::Value::Int(n.cast_signed()))?;
        u128::try_from(nanoseconds).ok().map(saturating_duration)
    };
    let (first_time, last_time) = (to_duration(first_timestamp)?, to_duration(last_timestamp)?);
    let nanos_per_unit = u64::try_from(1_000_000_000 / timestamp_parser.unit_divisor(first_time, last_time)).ok()?;
    let first_ns = first_timestamp.checked_mul(nanos_per_unit)?;
    Some((nanos_per_unit, if Duration::from_nanos(first_ns) > MAX_RUN_DURATION { first_ns } else { 0 }))
}
