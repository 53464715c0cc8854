//! Reads the times in a field, and infers their unit.
//!
//! The unit only matters next to a duration. Otherwise, times give the order of the events, and are informational.

use super::end_of_time::{is_end_of_time, is_largest_integer};
use super::fields::last_part;
use super::table::Table;
use super::timestamps::{DateParser, parse_integer};
use crate::Value;
use crate::excerpt::{describe_value, quote_name, truncate_for_display};
use crate::hash::HashSet;
use crate::records::decimal::{numeric_text, parse_decimal};
use crate::records::{Field, FormatError};
use crate::vocabulary::roles::{Role, Unit};

/// The numbers of seconds that are taken to be Unix times, from 2008 to 2096.
const UNIX_SECONDS: std::ops::Range<i128> = 1_200_000_000..4_000_000_000;

/// The number of digits of a Unix time in milliseconds. A time with that many digits counts as exact.
const EXACT_DIGITS: usize = 13;

/// The exponent of a Unix time in seconds. Spreadsheets show smaller numbers in full.
const MIN_ROUNDED_EXPONENT: usize = 9;

/// The cell of a time field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Time {
    /// Nanoseconds since the epoch of the file's clock.
    At(i128),
    Missing,
    /// The end of an operation that never returned.
    Never,
    Invalid,
}

/// Reads the cells of one time field, in the order of the rows.
pub(super) struct Clock<'r> {
    field: &'r Field,
    unit: Unit,
    dates: DateParser,
}

impl<'r> Clock<'r> {
    pub(super) fn new(field: &'r Field, unit: Unit) -> Clock<'r> {
        Clock { field, unit, dates: DateParser::default() }
    }

    #[expect(clippy::inline_always, reason = "this runs for every record")]
    #[inline(always)]
    pub(super) fn read(&mut self, row: usize) -> Time {
        let exponent = self.unit.exponent();
        match self.field.code(row).as_decimal() {
            Some((number, 0)) if !is_largest_integer(number.cast_signed()) => {
                Time::At(i128::from(number) * i128::from(10_i64.pow(exponent)))
            }
            Some((digits, scale)) if scale > 0 && digits / 10_u64.saturating_pow(scale) < i32::MAX as u64 => {
                Time::At(i128::from(digits) * 10_i128.pow(exponent) / 10_i128.pow(scale))
            }
            _ => self.parse(&self.field.value(row)),
        }
    }

    fn parse(&mut self, cell: &Value) -> Time {
        let exponent = self.unit.exponent();
        let nanoseconds = match cell {
            Value::Nil => return Time::Missing,
            _ if is_end_of_time(cell) => return Time::Never,
            Value::Int(number) => Some(i128::from(*number) * i128::from(10_i64.pow(exponent))),
            Value::Map(_) => parse_seconds_and_nanos(cell),
            _ => match numeric_text(cell) {
                Some(number) => parse_decimal(&number, exponent.cast_signed()),
                None => cell.as_text().and_then(|text| self.dates.parse(text.trim())),
            },
        };
        nanoseconds.map_or(Time::Invalid, Time::At)
    }

    /// Returns the error for a row that needs a time.
    pub(super) fn error(&self, table: &Table<'_>, row: usize) -> FormatError {
        let reason = format!(
            "{} must be a time, found {}; use nanoseconds, fractional seconds, or a timestamp such as \
             2024-05-01T12:00:00.001Z",
            quote_name(&self.field.name),
            describe_value(&self.field.value(row))
        );
        table.records.error_at(row, reason)
    }
}

/// Parses a `Duration` or a `SystemTime` as serde writes it.
pub(super) fn parse_seconds_and_nanos(cell: &Value) -> Option<i128> {
    let part = |prefix: &str| {
        let mut members = cell.as_map()?.iter();
        members.find(|(name, _)| name.as_text().is_some_and(|name| name.starts_with(prefix)))?.1.as_int()
    };
    Some(i128::from(part("sec")?) * 1_000_000_000 + i128::from(part("nano")?))
}

/// Returns the first cell of a field as decimal text, if it is a number.
pub(super) fn first_number(field: &Field, row_count: usize) -> Option<String> {
    let mut cells = (0..row_count).map(|row| field.value(row));
    numeric_text(&*cells.find(|cell| !cell.is_nil() && !is_end_of_time(cell))?)
}

/// Returns the unit that the name of a time field states, or that makes its numbers Unix times.
pub(super) fn known_unit(field: &Field, row_count: usize) -> Option<Unit> {
    Unit::of_field(last_part(&field.name)).or_else(|| {
        let number = first_number(field, row_count)?;
        let seconds = |unit: &Unit| parse_decimal(&number, unit.exponent().cast_signed() - 9);
        Unit::ALL.into_iter().find(|unit| seconds(unit).is_some_and(|seconds| UNIX_SECONDS.contains(&seconds)))
    })
}

/// Returns the unit of times that state none: seconds if any has a fraction, and otherwise nanoseconds.
pub(super) fn default_unit(fields: &[&Field], row_count: usize) -> Unit {
    let has_fraction = |field: &&Field| {
        let is_fraction = |cell: &Value| {
            !is_end_of_time(cell) && numeric_text(cell).is_some_and(|number| parse_integer(&number).is_none())
        };
        (0..row_count).any(|row| matches!(field.code(row).as_decimal(), Some((_, 1..))))
            || field.stored_values().any(|(_, cell)| is_fraction(cell))
    };
    if fields.iter().any(has_fraction) { Unit::Seconds } else { Unit::Nanoseconds }
}

/// Fails if a spreadsheet has rounded different times to one, such as `1.79906E+12`. Operations with equal times are
/// concurrent, so such a file would pass whatever happened.
pub(super) fn check_precision(table: &Table<'_>, fields: &[&Field]) -> Result<(), FormatError> {
    let mut rounded_times = HashSet::default();
    let mut first_repeat = None;
    for (row, field) in (0..table.len()).flat_map(|row| fields.iter().map(move |field| (row, field))) {
        if field.code(row).as_decimal().is_some() {
            continue;
        }
        let cell = field.value(row);
        let (Value::Number(text) | Value::Text(text)) = &*cell else { continue };
        let Some((mantissa, exponent)) = text.split_once(['e', 'E']).filter(|_| !is_end_of_time(&cell)) else {
            continue;
        };
        let Ok(exponent @ MIN_ROUNDED_EXPONENT..) = exponent.parse::<usize>() else { continue };

        // If one time has all of its digits, the shorter times only omit zeros.
        let digit_count = mantissa.bytes().filter(u8::is_ascii_digit).count();
        if digit_count > exponent || digit_count >= EXACT_DIGITS {
            return Ok(());
        }
        if digit_count > 1 && !rounded_times.insert(text.clone()) {
            first_repeat.get_or_insert((row, truncate_for_display(text)));
        }
    }
    first_repeat.map_or(Ok(()), |(row, time)| {
        Err(lost_order_error(table, row, &format!("several times were rounded to {time}")))
    })
}

pub(super) fn lost_order_error(table: &Table<'_>, row: usize, cause: &str) -> FormatError {
    let remedy = "record precise times, and in a spreadsheet save the column as text or as a number with all digits";
    table.records.error_at(row, format!("{cause}, so the order of the operations is lost; {remedy}"))
}

/// Returns the error for a file in which no known fields say when the operations happened.
pub(super) fn missing_times_error(table: &Table<'_>) -> FormatError {
    let Table { fields, .. } = table;
    let reason = match (fields.get(Role::Time), suggest_interval(table)) {
        (Some(time), _) if fields.has(Role::Duration) => format!(
            "{} could be the start or the end of an operation; choose with --field start={name} or --field end={name}",
            quote_name(&time.name),
            name = truncate_for_display(time.name.escape_debug())
        ),
        (_, Some(options)) => table.missing_role("says when an operation began and ended", &options),
        _ => table.missing_role(
            "says when an operation began and ended",
            "--field start=NAME --field end=NAME, or for invocations and completions --field type=NAME --field NAME:WORD=invoke",
        ),
    };
    table.records.error_at(0, reason)
}

/// Returns the options for the two fields whose times would give the shortest operations.
fn suggest_interval(table: &Table<'_>) -> Option<String> {
    const SAMPLED_ROWS: usize = 100;
    let Table { fields, .. } = table;
    let named = [Role::Start, Role::Time, Role::End].into_iter().flat_map(|role| fields.all(role));
    let times_of = |field| {
        let mut clock = Clock::new(field, Unit::Seconds);
        (0..table.len().min(SAMPLED_ROWS)).map(|row| clock.read(row)).collect::<Vec<Time>>()
    };
    let candidates: Vec<(&Field, Vec<Time>)> =
        named.chain(&fields.unknown).map(|field| (*field, times_of(field))).collect();

    let longest_length = |starts: &[Time], ends: &[Time]| {
        let lengths = starts.iter().zip(ends).filter_map(|interval| match interval {
            (Time::At(start), Time::At(end)) if start <= end => Some(Some(end.saturating_sub(*start))),
            (Time::At(_), Time::Missing | Time::Never) => None,
            _ => Some(None),
        });
        let lengths: Vec<i128> = lengths.collect::<Option<_>>()?;
        lengths.into_iter().max().filter(|length| *length > 0)
    };
    let pairs = candidates.iter().flat_map(|start| candidates.iter().map(move |end| (start, end)));
    let pairs = pairs.filter_map(|(start, end)| Some((longest_length(&start.1, &end.1)?, start.0, end.0)));
    let (_, start, end) = pairs.min_by_key(|(length, ..)| *length)?;

    let start = super::Reading::of_fields(Role::Start, vec![start.name.clone()]);
    Some(start.merged(&super::Reading::of_fields(Role::End, vec![end.name.clone()])).to_options())
}
