//! Detects numbers that a spreadsheet has rounded.
//!
//! Spreadsheets keep 15 significant digits and write long numbers with an exponent, which can make different values
//! look equal.

use crate::Value;

/// The number of significant digits that spreadsheets keep.
const SIGNIFICANT_DIGITS: usize = 15;

/// Tracks the numbers in a file that may have lost digits.
#[derive(Debug, Default)]
pub(super) struct RoundingDetector {
    /// The line and text of the first number that lost digits to an exponent.
    first_truncated: Option<(u64, String)>,
    /// The line and value of the first long integer that has only zeros after its first 15 digits.
    first_rounded: Option<(u64, i64)>,
    /// Whether any integer has more than 15 significant digits, which shows that the file was not rounded.
    has_full_precision: bool,
}

impl RoundingDetector {
    /// Inspects a value that appears on `line`.
    pub(super) fn observe(&mut self, value: &Value, line: u64) {
        match value {
            Value::Number(number) if is_truncated_number(number) => {
                self.first_truncated.get_or_insert_with(|| (line, number.to_string()));
            }
            Value::Int(n) if n.unsigned_abs() >= 10_u64.pow(15) => {
                let digits = n.unsigned_abs().to_string();
                if digits[SIGNIFICANT_DIGITS..].bytes().all(|digit| digit == b'0') {
                    self.first_rounded.get_or_insert((line, *n));
                } else {
                    self.has_full_precision = true;
                }
            }
            _ => {}
        }
    }

    /// Returns a warning if any number appears to have been rounded.
    pub(super) fn warning(&self) -> Option<String> {
        let rounded_number =
            self.first_rounded.filter(|_| !self.has_full_precision).map(|(line, n)| (line, n.to_string()));
        let (line, number) = self.first_truncated.clone().or(rounded_number)?;
        Some(format!(
            "line {line} (and possibly others): a spreadsheet rounded a number to {number}, so different \
             values now look equal; save the column as text"
        ))
    }
}

/// Returns whether `number` is in a spreadsheet's exponent notation and has lost digits.
pub(crate) fn is_truncated_number(number: &str) -> bool {
    let Some((mantissa, exponent)) = number.split_once("E+") else { return false };
    let digit_count = mantissa.bytes().filter(u8::is_ascii_digit).count();
    exponent.parse().is_ok_and(|exponent: usize| exponent >= digit_count)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detects_rounding_unless_another_number_has_full_precision() {
        let produces_warning = |values: &[i64]| {
            let mut detector = RoundingDetector::default();
            for value in values {
                detector.observe(&Value::Int(*value), 2);
            }
            detector.warning().is_some()
        };
        assert!(produces_warning(&[1_234_567_890_123_450_000, 7]));
        assert!(!produces_warning(&[1_234_567_890_123_450_000, 1_234_567_890_123_456_789]));
        assert!(!produces_warning(&[123_456_789_012_345]));
        assert!(is_truncated_number("1.23457E+17") && !is_truncated_number("1.5E+01"));
    }
}
