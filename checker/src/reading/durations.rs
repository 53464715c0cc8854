//! Parses durations that state their own unit.

use crate::records::decimal::parse_decimal;

/// The unit suffixes used in hand-written durations and by Go. Each entry has a power of ten and a factor that together
/// convert the unit to nanoseconds.
const DURATION_UNITS: [(&str, i32, i128); 12] = [
    ("ns", 0, 1),
    ("us", 3, 1),
    ("µs", 3, 1),
    ("μs", 3, 1),
    ("ms", 6, 1),
    ("msec", 6, 1),
    ("s", 9, 1),
    ("sec", 9, 1),
    ("m", 9, 60),
    ("min", 9, 60),
    ("h", 9, 3600),
    ("hours", 9, 3600),
];

/// Parses a duration into nanoseconds. Accepts forms such as `3.2ms`, `800 µs`, Go's `1m2.5s` and Python's
/// `0:00:00.003200`.
pub(super) fn parse_duration_ns(text: &str) -> Option<i128> {
    let mut rest = text.trim();
    if let Some((hours, minutes, seconds)) = split_hms(rest) {
        let (hours, minutes) =
            (parse_decimal(hours, 9)?.checked_mul(3600)?, parse_decimal(minutes, 9)?.checked_mul(60)?);
        return hours.checked_add(minutes)?.checked_add(parse_decimal(seconds, 9)?);
    }
    let mut total_ns = 0_i128;
    while !rest.is_empty() {
        let (number, tail) = rest.split_at(rest.find(|c: char| !c.is_ascii_digit() && !matches!(c, '.' | ','))?);
        let tail = tail.trim_start();
        let (unit, tail) = tail.split_at(tail.find(|c: char| !c.is_alphabetic()).unwrap_or(tail.len()));
        let (_, power, factor) = DURATION_UNITS.iter().find(|(name, ..)| *name == unit)?;
        total_ns = total_ns.checked_add(parse_decimal(&number.replacen(',', ".", 1), *power)?.checked_mul(*factor)?)?;
        rest = tail.trim_start();
    }
    (!text.trim().is_empty()).then_some(total_ns)
}

fn split_hms(text: &str) -> Option<(&str, &str, &str)> {
    let (hours, rest) = text.split_once(':')?;
    let (minutes, seconds) = rest.split_once(':')?;
    Some((hours, minutes, seconds))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_go_and_python_duration_formats() {
        for (text, expected) in [
            ("3.2ms", 3_200_000),
            ("800µs", 800_000),
            ("1m2.5s", 62_500_000_000),
            ("12 ms", 12_000_000),
            ("0:00:00.003200", 3_200_000),
        ] {
            assert_eq!(parse_duration_ns(text), Some(expected), "{text}");
        }
        assert_eq!(["", "soon", "3", "3 parsecs", "-3ms"].map(parse_duration_ns), [None; 5]);
    }

    #[test]
    fn rejects_a_duration_that_overflows() {
        assert_eq!(["1e28:00:00", "0:1e28:00", "4e25:0:1e29"].map(parse_duration_ns), [None; 3]);
    }
}
