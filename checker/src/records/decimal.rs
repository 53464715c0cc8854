//! Exact parsing of the decimal numbers in times and durations.

use crate::Value;

/// Parses the decimal number `text`, multiplies it by 10^`scale_exponent`, and truncates the result to an integer.
pub(crate) fn parse_decimal(text: &str, scale_exponent: i32) -> Option<i128> {
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (integer_part, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits: i128 = format!("{integer_part}{fraction}").parse().ok()?;
    let exponent: i32 = exponent.parse().ok()?;
    let decimal_shift = exponent.checked_add(scale_exponent)?.checked_sub(i32::try_from(fraction.len()).ok()?)?;
    let factor = 10_i128.checked_pow(decimal_shift.unsigned_abs());
    if decimal_shift < 0 { Some(digits / factor.unwrap_or(i128::MAX)) } else { digits.checked_mul(factor?) }
}

/// Returns the value as decimal text if it is a number or a numeric string.
pub(crate) fn numeric_text(value: &Value) -> Option<String> {
    let text = match value {
        Value::Int(n) => n.to_string(),
        Value::Number(text) | Value::Text(text) => text.trim().replacen(',', ".", 1),
        _ => return None,
    };
    parse_decimal(&text, 0).map(|_| text)
}

/// Returns whether `text` consists of one or more decimal digits.
pub(crate) fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}
