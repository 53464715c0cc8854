//! Exact parsing of the decimal numbers in times and durations.

use crate::Value;

/// The decimal number `text` times ten to the `power`, without what is behind the point then.
pub(super) fn parse_decimal(text: &str, power: i32) -> Option<i128> {
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (integer_part, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits: i128 = format!("{integer_part}{fraction}").parse().ok()?;
    let exponent: i32 = exponent.parse().ok()?;
    let shift = exponent.checked_add(power)?.checked_sub(i32::try_from(fraction.len()).ok()?)?;
    let factor = 10_i128.checked_pow(shift.unsigned_abs());
    if shift < 0 { Some(digits / factor.unwrap_or(i128::MAX)) } else { digits.checked_mul(factor?) }
}

/// The text of a number, whichever way the cell holds it.
pub(super) fn numeric_text(value: &Value) -> Option<String> {
    let text = match value {
        Value::Int(n) => n.to_string(),
        Value::Number(text) | Value::Text(text) => text.trim().replacen(',', ".", 1),
        _ => return None,
    };
    parse_decimal(&text, 0).map(|_| text)
}
