//! Derives an operation's start or end time from its duration, for rows that have only one of the two times.

use super::decimal::{numeric_text, parse_decimal};
use super::times::TimestampParser;
use crate::Value;
use crate::excerpt::describe_value;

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

/// The name and unit of the file's duration column.
#[derive(Clone, Debug, Default)]
pub(super) struct DurationColumn {
    pub(super) name: String,
    /// The power of ten that converts the column's unit to nanoseconds, or `None` if the column name has no unit.
    pub(super) unit_exponent: Option<i32>,
    /// Whether the durations were assumed to have the same unit as the timestamps.
    pub(super) is_unit_inferred: bool,
}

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

impl DurationColumn {
    /// Converts `duration` to an offset from the timestamp `known_time`. The offset is either in nanoseconds, with an
    /// `ns` suffix, or a bare number in the unit of the file's timestamps.
    pub(super) fn duration_to_offset(
        &mut self,
        timestamp_parser: &mut TimestampParser,
        known_time: &Value,
        duration: &Value,
    ) -> Result<String, String> {
        let name = self.name.clone();
        let column_error = |detail: String| Err(format!("`{name}` {detail}"));
        let invalid_message = || format!("must be a duration such as 3.2ms, found {}", describe_value(duration));
        let bare_number = numeric_text(duration);
        if bare_number.as_ref().is_some_and(|text| text.starts_with('-')) {
            return column_error(invalid_message());
        }
        let is_numeric_timestamp = numeric_text(known_time).is_some();
        let nanoseconds = match (&bare_number, self.unit_exponent) {
            (Some(_), None) if !is_numeric_timestamp => {
                return column_error(format!("has no unit; add the unit to the column name, as in `{name}_ms`"));
            }
            (Some(text), None) => {
                self.is_unit_inferred = true;
                return Ok(text.clone());
            }
            (Some(text), Some(unit)) => parse_decimal(text, unit),
            (None, _) => duration.as_text().and_then(parse_duration_ns),
        };
        let Some(nanoseconds) = nanoseconds else { return column_error(invalid_message()) };
        if is_numeric_timestamp && !timestamp_parser.infer_unit(known_time) {
            return Err("the timestamps have no unit; add the unit to the column name, as in `start_ms`".to_owned());
        }
        Ok(format!("{nanoseconds}ns"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::formats::{Format, read};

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

    /// Reads a CSV file with two operations. Asserts either the event times, in nanoseconds since the first event, or a
    /// substring of the error.
    fn assert_event_times(header: &str, rows: [&str; 2], expected: Result<[u128; 4], &str>) {
        let text = format!("{header},f,value\n{},write,1\n{},read,1\n", rows[0], rows[1]);
        let relative_times = |imported: crate::formats::Imported| {
            let first_time = imported.history.event(0).time;
            imported.history.events().map(|event| event.time.saturating_sub(first_time).as_nanos()).collect::<Vec<_>>()
        };
        match (read(text.as_bytes(), Some(Format::Csv)).map(relative_times), expected) {
            (Ok(actual_times), Ok(expected)) => assert_eq!(actual_times, expected, "{text}"),
            (Err(error), Err(expected)) => assert!(error.reason.contains(expected), "{error}"),
            (result, _) => panic!("{text}: {result:?}"),
        }
    }

    #[test]
    fn derives_the_missing_time_from_the_duration() {
        let expected = Ok([0, 5_000_000, 10_000_000, 16_000_000]);
        assert_event_times("start,duration_ms", ["1714564800000,5", "1714564800010,6"], expected);
        assert_event_times("start,elapsed", ["1714564800000,5", "1714564800010,6"], expected);
        assert_event_times("start,took", ["1714564800.000,0.005", "1714564800.010,0.006"], expected);
        assert_event_times("start_ms,latency", ["100,5ms", "110,6000µs"], expected);
        assert_event_times("start,latency", ["2024-05-01T12:00:00Z,5ms", "2024-05-01T12:00:00.010Z,6ms"], expected);
        assert_event_times(
            "end,duration_us",
            ["2024-05-01T12:00:00.005Z,5000", "2024-05-01T12:00:00.016Z,6000"],
            expected,
        );
        assert_event_times("end,duration_us", ["1714564800.005,5000", "1714564800.016,6000"], expected);
    }

    #[test]
    fn rejects_ambiguous_or_negative_durations() {
        assert_event_times(
            "time,latency",
            ["2024-05-01T12:00:00Z,5ms", "2024-05-01T12:00:00.010Z,6ms"],
            Err("`start` or `end`"),
        );
        assert_event_times(
            "start,latency",
            ["2024-05-01T12:00:00Z,5", "2024-05-01T12:00:00.010Z,6"],
            Err("`latency_ms`"),
        );
        assert_event_times("start,latency_ms", ["100,5", "110,6"], Err("`start_ms`"));
        assert_event_times("start,latency_ms", ["1714564800000,-5", "1714564800010,6"], Err("must be a duration"));
    }
}
