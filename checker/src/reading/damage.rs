//! Finds the damage that a file has suffered since it was recorded: rounded numbers, lost characters and a cut-off end.
//!
//! Rounding and lost characters make different values look equal, so no verdict could be trusted.

use super::question::{Doubt, Inference, Scope};
use super::settings::{Choice, word_of};
use super::table::Table;
use crate::Value;
use crate::excerpt::quote_name;
use crate::hash::HashSet;
use crate::records::{Field, Format, FormatError};
use crate::vocabulary::roles::Role;

/// The significant digits that spreadsheets keep.
const SPREADSHEET_DIGITS: u32 = 15;

const LOST_CHARACTER: &str = "has U+FFFD or a byte that is not UTF-8, so a character is lost; save the file as UTF-8";

pub(super) fn check(table: &Table<'_>, inference: &mut Inference) -> Result<(), FormatError> {
    let is_table = table.records.format == Format::Csv;
    for field in
        [Role::Key, Role::Expected, Role::Value, Role::Result].into_iter().flat_map(|role| table.fields.all(role))
    {
        for (code, value) in field.stored_values() {
            let problem = match value {
                Value::Number(number) if is_table && is_truncated(number) => rounding_problem(value),
                _ if has_lost_character(value) => LOST_CHARACTER.to_owned(),
                _ => continue,
            };
            return Err(table
                .records
                .error_at(field.first_row_of(code), format!("{} {problem}", quote_name(&field.name))));
        }
    }

    if let Some((row, value)) = is_table.then(|| find_merged_write(table)).flatten() {
        return Err(table.records.error_at(row, format!("the value {}", rounding_problem(&value))));
    }
    check_last_line(table, inference)
}

fn rounding_problem(number: &Value) -> String {
    format!("is {number}, a number that a spreadsheet rounded; save the column as text")
}

/// Returns whether `number` is in a spreadsheet's exponent notation and has lost digits.
fn is_truncated(number: &str) -> bool {
    let Some((mantissa, exponent)) = number.split_once("E+") else { return false };
    let digit_count = mantissa.bytes().filter(u8::is_ascii_digit).count();
    exponent.parse().is_ok_and(|exponent: usize| exponent >= digit_count)
}

fn has_lost_character(value: &Value) -> bool {
    match value {
        Value::Text(text) => text.contains(char::REPLACEMENT_CHARACTER),
        Value::List(items) => items.iter().any(has_lost_character),
        Value::Map(entries) => entries.iter().any(|(key, value)| has_lost_character(key) || has_lost_character(value)),
        _ => false,
    }
}

/// Finds the second write of a long number, if every long number has only zeros after the digits that spreadsheets keep.
fn find_merged_write(table: &Table<'_>) -> Option<(usize, Value)> {
    let mut written = HashSet::default();
    let mut merged = None;
    for row in table.invocations().filter(|row| table.class(*row).stores_argument()) {
        let Some(number) = table.argument(row).as_int() else { continue };
        let lost_digits =
            number.unsigned_abs().checked_ilog10().map_or(0, |log| (log + 1).saturating_sub(SPREADSHEET_DIGITS));
        if number % 10_i64.pow(lost_digits) != 0 {
            return None;
        }
        if lost_digits > 0 && !written.insert((table.key(row).into_owned(), number)) {
            merged.get_or_insert((row, Value::Int(number)));
        }
    }
    merged
}

/// Asks whether the last cell was cut off, if it has no line ending and is the start of another cell of its field.
fn check_last_line(table: &Table<'_>, inference: &mut Inference) -> Result<(), FormatError> {
    let records = table.records;
    let Some(field) = records.unterminated_field.as_ref().and_then(|name| records.field(name)) else { return Ok(()) };
    let last_row = records.len() - 1;
    if inference.stated.choice_like(Choice::CutLastLine).is_some() || !may_be_cut(field, last_row) {
        return Ok(());
    }

    // An operation without an end cannot violate anything, so no other reading would show the difference.
    let line = records.line_of(last_row);
    if field.is_nil(last_row)
        && [Role::End, Role::Duration].iter().any(|role| table.fields.names(*role).contains(&field.name))
    {
        return Err(FormatError::cut_off(line));
    }
    inference.ask(Doubt::LastLine(line), Scope::Violations, Choice::WholeLastLine, vec![Choice::CutLastLine.into()]);
    Ok(())
}

fn may_be_cut(field: &Field, last_row: usize) -> bool {
    let last_cell = field.value(last_row);
    let start = if last_cell.is_nil() { "".into() } else { word_of(&last_cell) };
    let mut other_rows = (0..last_row).filter(|row| !field.is_nil(*row) && field.code(*row) != field.code(last_row));
    other_rows.any(|row| word_of(&field.value(row)).starts_with(&*start))
}
