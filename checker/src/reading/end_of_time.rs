//! Recognizes operations that never returned. Porcupine needs an end time for every operation, so its users record a
//! timeout as an operation that ends at infinity or at the largest integer
//! (<https://github.com/anishathalye/porcupine/issues/8>).

use super::durations::parse_duration_ns;
use crate::Value;

const I64_MAX: f64 = 9_223_372_036_854_775_807.0;
const U64_MAX: f64 = 18_446_744_073_709_551_615.0;
/// The largest integer of JavaScript, 2^53 - 1.
const MAX_SAFE_INTEGER: f64 = 9_007_199_254_740_991.0;

/// The largest values of the integer types, and the largest number of nanoseconds in each coarser unit.
const INTEGER_LIMITS: [f64; 8] =
    [i32::MAX as f64, u32::MAX as f64, MAX_SAFE_INTEGER, I64_MAX, U64_MAX, I64_MAX / 1e3, I64_MAX / 1e6, I64_MAX / 1e9];

/// The relative error of a limit that a spreadsheet has rounded to three digits, as in `9.22E+18`.
const ROUNDING_ERROR: f64 = 1e-3;

/// The year in which a 64-bit count of nanoseconds since the Unix epoch ends.
const LAST_YEAR: u64 = 2262;

/// Returns whether an end time or a duration is infinite, or the largest value of its type.
pub(super) fn is_end_of_time(time: &Value) -> bool {
    match time {
        Value::Int(number) => is_largest_integer(*number),
        Value::Number(text) | Value::Text(text) => {
            let text = text.trim().trim_start_matches("##");
            text == "∞" || is_largest_number(text) || is_last_date(text) || is_longest_duration(text)
        }
        _ => false,
    }
}

/// Returns whether `number` is the largest value of an integer type, even after a conversion to a float.
#[expect(clippy::cast_precision_loss, reason = "the writer of the file may have rounded the number in the same way")]
#[inline]
pub(super) fn is_largest_integer(number: i64) -> bool {
    number >= i64::from(i32::MAX) - 1 && is_at_limit(number as f64)
}

fn is_at_limit(number: f64) -> bool {
    INTEGER_LIMITS.iter().any(|limit| (number - limit).abs() <= 1.0)
}

fn is_largest_number(text: &str) -> bool {
    // This also parses `inf` and `infinity`, in any case.
    let Ok(number) = text.trim_end_matches(['N', 'M']).replacen(',', ".", 1).parse::<f64>() else { return false };
    let is_rounded_limit =
        (number / MAX_SAFE_INTEGER - 1.0).abs() < ROUNDING_ERROR || number / I64_MAX > 1.0 - ROUNDING_ERROR;
    number >= U64_MAX || is_at_limit(number) || text.contains(['e', 'E']) && is_rounded_limit
}

/// Returns whether `text` is a date such as Python's `datetime.max` or Go's `time.Unix(0, math.MaxInt64)`.
fn is_last_date(text: &str) -> bool {
    let date = text.split(['T', ' ']).next().unwrap_or_default();
    let mut fields = date.split(['-', '/', '.']);
    fields.clone().count() == 3
        && !date.contains(':')
        && fields.any(|field| field.parse().is_ok_and(|year: u64| year >= LAST_YEAR))
}

/// Returns whether `text` is the largest duration of Go, `2562047h47m16.854775807s`.
fn is_longest_duration(text: &str) -> bool {
    text.contains('h') && parse_duration_ns(text).is_some_and(|nanoseconds| nanoseconds >= i64::MAX.into())
}
