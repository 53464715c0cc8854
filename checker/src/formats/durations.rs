//! How long operations took, where a row has that in place of when they began or ended.

use super::decimal::{decimal, number};
use super::times::Clock;
use crate::Value;
use crate::excerpt::shown;

/// Units as people and Go write them behind a number, with their length as a power of ten and a factor.
const UNITS: [(&str, i32, i128); 12] = [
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

/// The column of durations, as the file names it and its unit.
#[derive(Clone, Debug, Default)]
pub(super) struct Lengths {
    pub(super) name: String,
    pub(super) unit: Option<i32>,
    /// Whether its unit had to be taken from that of the times.
    pub(super) guesses: bool,
}

/// Nanoseconds of `3.2ms`, `800 µs` or Go's `1m2.5s`, and of Python's `0:00:00.003200`.
pub(super) fn nanoseconds(text: &str) -> Option<i128> {
    let mut rest = text.trim();
    if let Some((hours, minutes, seconds)) = of_clock(rest) {
        let (hours, minutes) = (decimal(hours, 9)?.checked_mul(3600)?, decimal(minutes, 9)?.checked_mul(60)?);
        return hours.checked_add(minutes)?.checked_add(decimal(seconds, 9)?);
    }
    let mut sum = 0_i128;
    while !rest.is_empty() {
        let (number, more) = rest.split_at(rest.find(|c: char| !c.is_ascii_digit() && !matches!(c, '.' | ','))?);
        let more = more.trim_start();
        let (unit, more) = more.split_at(more.find(|c: char| !c.is_alphabetic()).unwrap_or(more.len()));
        let (_, power, times) = UNITS.iter().find(|(name, ..)| *name == unit)?;
        sum = sum.checked_add(decimal(&number.replacen(',', ".", 1), *power)?.checked_mul(*times)?)?;
        rest = more.trim_start();
    }
    (!text.trim().is_empty()).then_some(sum)
}

fn of_clock(text: &str) -> Option<(&str, &str, &str)> {
    let (hours, rest) = text.split_once(':')?;
    let (minutes, seconds) = rest.split_once(':')?;
    Some((hours, minutes, seconds))
}

impl Lengths {
    /// What has passed since `known` or until then: nanoseconds, or a number in the unit of the file's times.
    pub(super) fn passed(&mut self, clock: &mut Clock, known: &Value, lasted: &Value) -> Result<String, String> {
        let name = self.name.clone();
        let fail = |what: String| Err(format!("`{name}` {what}"));
        let wrong = || format!("must be a duration such as 3.2ms, found {}", shown(lasted));
        let plain = number(lasted);
        if plain.as_ref().is_some_and(|text| text.starts_with('-')) {
            return fail(wrong());
        }
        let is_number = number(known).is_some();
        let nanoseconds = match (&plain, self.unit) {
            (Some(_), None) if !is_number => {
                return fail(format!("has no unit; add the unit to the column name, as in `{name}_ms`"));
            }
            (Some(text), None) => {
                self.guesses = true;
                return Ok(text.clone());
            }
            (Some(text), Some(unit)) => decimal(text, unit),
            (None, _) => lasted.as_text().and_then(nanoseconds),
        };
        let Some(nanoseconds) = nanoseconds else { return fail(wrong()) };
        if is_number && !clock.knows_unit_of(known) {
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
    fn durations_are_read_as_languages_print_them() {
        for (text, expected) in [
            ("3.2ms", 3_200_000),
            ("800µs", 800_000),
            ("1m2.5s", 62_500_000_000),
            ("12 ms", 12_000_000),
            ("0:00:00.003200", 3_200_000),
        ] {
            assert_eq!(nanoseconds(text), Some(expected), "{text}");
        }
        assert_eq!(["", "soon", "3", "3 parsecs", "-3ms"].map(nanoseconds), [None; 5]);
    }

    #[test]
    fn rejects_a_duration_that_overflows() {
        assert_eq!(["1e28:00:00", "0:1e28:00", "4e25:0:1e29"].map(nanoseconds), [None; 3]);
    }

    /// The times of the two operations of a table, in nanoseconds from the first on, or the reason.
    fn check(header: &str, rows: [&str; 2], expected: Result<[u128; 4], &str>) {
        let text = format!("{header},f,value\n{},write,1\n{},read,1\n", rows[0], rows[1]);
        let times = |read: crate::formats::Imported| {
            let first = read.history.events[0].time;
            read.history.events.iter().map(|event| event.time.saturating_sub(first).as_nanos()).collect::<Vec<_>>()
        };
        match (read(text.as_bytes(), Some(Format::Csv)).map(times), expected) {
            (Ok(read), Ok(expected)) => assert_eq!(read, expected, "{text}"),
            (Err(error), Err(expected)) => assert!(error.reason.contains(expected), "{error}"),
            (read, _) => panic!("{text}: {read:?}"),
        }
    }

    #[test]
    fn an_operation_ends_when_its_duration_has_passed() {
        let expected = Ok([0, 5_000_000, 10_000_000, 16_000_000]);
        check("start,duration_ms", ["1714564800000,5", "1714564800010,6"], expected);
        check("start,elapsed", ["1714564800000,5", "1714564800010,6"], expected);
        check("start,took", ["1714564800.000,0.005", "1714564800.010,0.006"], expected);
        check("start_ms,latency", ["100,5ms", "110,6000µs"], expected);
        check("start,latency", ["2024-05-01T12:00:00Z,5ms", "2024-05-01T12:00:00.010Z,6ms"], expected);
        check("end,duration_us", ["2024-05-01T12:00:00.005Z,5000", "2024-05-01T12:00:00.016Z,6000"], expected);
        check("end,duration_us", ["1714564800.005,5000", "1714564800.016,6000"], expected);
    }

    #[test]
    fn nothing_is_guessed_of_durations() {
        check("time,latency", ["2024-05-01T12:00:00Z,5ms", "2024-05-01T12:00:00.010Z,6ms"], Err("`start` or `end`"));
        check("start,latency", ["2024-05-01T12:00:00Z,5", "2024-05-01T12:00:00.010Z,6"], Err("`latency_ms`"));
        check("start,latency_ms", ["100,5", "110,6"], Err("`start_ms`"));
        check("start,latency_ms", ["1714564800000,-5", "1714564800010,6"], Err("must be a duration"));
    }
}
