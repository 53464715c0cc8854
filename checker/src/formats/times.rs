//! Parses third-party timestamps: Jepsen's nanoseconds, Unix seconds and milliseconds, fractional seconds, and ISO
//! 8601.
//!
//! Timestamps are used to order concatenated logs. Otherwise, they are only informational.

use std::time::Duration;

use super::decimal::{is_digits, parse_decimal};
use crate::Value;

/// Parses the timestamps of one file.
///
/// A `[time, offset]` list means `time` plus the offset, which is text and may be negative.
///
/// The unit of unitless numbers cannot be inferred until the whole file has been read. Until then they are treated as
/// seconds, which preserves their order and all of their digits.
#[derive(Clone, Debug, Default)]
pub(super) struct TimestampParser {
    /// The power of ten that converts a number to nanoseconds, if the file or its format specifies a unit.
    pub(super) unit_exponent: Option<i32>,
    /// Whether the unit was taken to be seconds only because a timestamp has a fractional part.
    pub(super) assumes_seconds: bool,
    /// Whether any unitless number was provisionally treated as seconds.
    has_unitless_times: bool,
    /// Whether any unitless number has a fractional part.
    has_fraction: bool,
    /// The most recent timestamp that had no date, including the days that had elapsed before it.
    last_time_of_day: i128,
    elapsed_days: i128,
    /// The one date so far whose day and month could be swapped. The ambiguity is harmless as long as there is only one
    /// such date.
    ambiguous_date: Option<Box<str>>,
}

/// The numbers of seconds that are taken to be Unix times, from 2008 to 2096.
pub(super) const UNIX_SECONDS: std::ops::Range<u128> = 1_200_000_000..4_000_000_000;
const SECONDS_EXPONENT: i32 = 9;
const NANOS_PER_SEC: u128 = 1_000_000_000;
const NANOS_PER_DAY: i128 = 86_400_000_000_000;

impl TimestampParser {
    /// Creates a parser for numbers in units of 10^`unit_exponent` nanoseconds.
    pub(super) fn with_unit_exponent(unit_exponent: i32) -> TimestampParser {
        TimestampParser { unit_exponent: Some(unit_exponent), ..TimestampParser::default() }
    }

    /// Parses a timestamp into nanoseconds since the file's epoch. Returns `None` if the value is not a timestamp.
    pub(super) fn parse_nanos(&mut self, time: &Value) -> Option<i128> {
        match time {
            Value::Int(n) => {
                self.has_unitless_times |= self.unit_exponent.is_none();
                let power = u32::try_from(self.unit_exponent.unwrap_or(SECONDS_EXPONENT)).unwrap_or(0);
                i128::from(*n).checked_mul(10_i128.pow(power))
            }
            Value::Number(n) => self.parse_scaled(n),
            Value::Text(text) => {
                let text = text.trim();
                let is_number = text.starts_with(|first: char| first.is_ascii_digit())
                    && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'.' | b',' | b'e' | b'E' | b'+' | b'-'));
                // Spreadsheets in many locales use a decimal comma, as in `0,5`.
                if is_number {
                    return self.parse_scaled(&text.replacen(',', ".", 1));
                }
                let time = self.parse_datetime(text)?;
                Some(if text.contains(['T', ' ']) { time } else { self.adjust_for_midnight(time) })
            }
            Value::List(pair) => {
                let [base_time, Value::Text(offset)] = &pair[..] else { return None };
                let base_time = self.parse_nanos(base_time)?;
                base_time.checked_add(match offset.strip_suffix("ns") {
                    Some(nanoseconds) => nanoseconds.parse().ok()?,
                    None => self.parse_scaled(offset)?,
                })
            }
            _ => None,
        }
    }

    /// Infers the file's time unit from `time` if no unit is known yet, and returns whether the unit is now known. An
    /// integer that is not a Unix time does not reveal its unit.
    pub(super) fn infer_unit(&mut self, time: &Value) -> bool {
        let text = super::decimal::numeric_text(time);
        let integer_part = text.as_deref().and_then(|text| parse_decimal(text, 0)).unwrap_or_default();
        let is_unix_time = |power: &i32| {
            UNIX_SECONDS.contains(&(integer_part.cast_unsigned() / 10_u128.pow(9 - power.unsigned_abs())))
        };
        let unix_time_unit = [9, 6, 3, 0].into_iter().find(is_unix_time);
        let has_fraction = text.is_some_and(|text| text.contains('.'));
        self.assumes_seconds |= has_fraction && self.unit_exponent.or(unix_time_unit).is_none();
        self.unit_exponent = self.unit_exponent.or(unix_time_unit).or(has_fraction.then_some(SECONDS_EXPONENT));
        self.unit_exponent.is_some()
    }

    /// Parses a date and time in ISO 8601 format, or in a spreadsheet format such as `5/13/2024 1:00:00 PM`.
    fn parse_datetime(&mut self, text: &str) -> Option<i128> {
        let (text, half_of_day) = strip_am_pm(text);
        let text = match text.split_once(' ').filter(|(date, _)| date.contains('/') && !date.starts_with("20")) {
            Some((date, time)) => &format!("{} {time}", self.normalize_slash_date(date, half_of_day.is_some())?),
            None => text,
        };
        let time = parse_iso_8601(text)?;
        let Some(half_of_day) = half_of_day else { return Some(time) };
        let hour = time.rem_euclid(NANOS_PER_DAY) / (NANOS_PER_DAY / 24);
        // On a 12-hour clock, hour 12 is the first hour of each half of the day.
        (1..=12).contains(&hour).then(|| time + (half_of_day - i128::from(hour == 12)) * (NANOS_PER_DAY / 2))
    }

    /// Converts a slash-separated date to ISO 8601 order. If the time has AM or PM, the month is assumed to come first.
    fn normalize_slash_date(&mut self, date: &str, is_month_first: bool) -> Option<String> {
        let parts: Vec<&str> = date.split('/').collect();
        let [first, second, year] = parts[..] else { return None };
        let (first_part, second_part) = (parse_digits(first, 2)?, parse_digits(second, 2)?);
        if first_part <= 12 && second_part <= 12 && first_part != second_part && !is_month_first {
            let previous_date = self.ambiguous_date.get_or_insert_with(|| date.into());
            if **previous_date != *date {
                return None;
            }
        }
        let (month, day) = if first_part > 12 { (second_part, first_part) } else { (first_part, second_part) };
        Some(format!("{year}-{month:02}-{day:02}"))
    }

    /// Converts a time of day to an increasing timestamp for runs that continue past midnight.
    fn adjust_for_midnight(&mut self, time: i128) -> i128 {
        let timestamp = time + self.elapsed_days * NANOS_PER_DAY;
        let is_next_day = timestamp + NANOS_PER_DAY / 2 < self.last_time_of_day;
        self.elapsed_days += i128::from(is_next_day);
        self.last_time_of_day = if is_next_day { timestamp + NANOS_PER_DAY } else { timestamp };
        self.last_time_of_day
    }

    fn parse_scaled(&mut self, text: &str) -> Option<i128> {
        let nanoseconds = parse_decimal(text, self.unit_exponent.unwrap_or(SECONDS_EXPONENT))?;
        if self.unit_exponent.is_none() {
            self.has_unitless_times = true;
            self.has_fraction |= nanoseconds % 1_000_000_000 != 0;
        }
        Some(nanoseconds)
    }

    /// Returns the divisor that converts the provisional times to their real unit, given the first and last times.
    ///
    /// Numbers that are plausible dates are Unix times in seconds, milliseconds, microseconds or nanoseconds.
    /// Fractional numbers are seconds. All other numbers are nanoseconds.
    pub(super) fn unit_divisor(&self, first_time: Duration, last_time: Duration) -> u128 {
        if !self.has_unitless_times {
            return 1;
        }
        let is_unix_time = |divisor: &u128| {
            [first_time, last_time].iter().all(|time| UNIX_SECONDS.contains(&(u128::from(time.as_secs()) / divisor)))
        };
        let unix_divisor = [1, 1_000, 1_000_000].into_iter().find(is_unix_time);
        unix_divisor.unwrap_or(if self.has_fraction { 1 } else { NANOS_PER_SEC })
    }
}

/// Parses an integer, even if a spreadsheet wrote it with a decimal point or an exponent.
pub(super) fn parse_integer(text: &str) -> Option<i128> {
    parse_decimal(text, 0).filter(|n| parse_decimal(text, 9) == n.checked_mul(1_000_000_000))
}

/// Strips an `AM` or `PM` suffix. Returns the remaining text, and 0 for AM or 1 for PM.
fn strip_am_pm(text: &str) -> (&str, Option<i128>) {
    let suffixes = [("am", 0), ("pm", 1), ("a.m.", 0), ("p.m.", 1)];
    let try_strip = |(suffix, half_of_day): (&str, i128)| {
        let split_index = text.len().checked_sub(suffix.len())?;
        let (time, tail) = text.split_at_checked(split_index)?;
        tail.eq_ignore_ascii_case(suffix).then(|| (time.trim_end(), Some(half_of_day)))
    };
    suffixes.into_iter().find_map(try_strip).unwrap_or((text, None))
}

/// Parses a timestamp into nanoseconds since the Unix epoch, or since midnight if it has no date.
///
/// Accepts `2024-05-01T12:00:00.5+02:00`, `2024-05-01 12:00`, `01.05.2024 12:00:00` and `12:00:01`. Rejects dates whose
/// field order is ambiguous.
fn parse_iso_8601(text: &str) -> Option<i128> {
    let (date, time) = match text.split_once(['T', ' ']) {
        Some((date, time)) => (Some(date), time.trim()),
        None => (None, text),
    };
    let days = date.map_or(Some(0), days_since_epoch)?;
    let (time, offset) = match time.rfind(['+', '-', 'Z']) {
        Some(zone_start) => (&time[..zone_start], offset_seconds(&time[zone_start..])?),
        None => (time.trim_end_matches("UTC").trim_end(), 0),
    };
    let mut parts = time.split(':');
    let (hours, minutes) = (parse_digits(parts.next()?, 2)?, parse_digits(parts.next()?, 2)?);
    let seconds = parts.next().unwrap_or("0");
    let (whole_seconds, fraction) = seconds.split_once(['.', ',']).unwrap_or((seconds, ""));
    let fraction = if fraction.is_empty() {
        0
    } else {
        parse_digits(fraction, 30)?;
        parse_decimal(&format!("0.{fraction}"), SECONDS_EXPONENT)?
    };
    let whole_seconds = parse_digits(whole_seconds, 2)?;
    if parts.next().is_some() || hours > 24 || minutes > 59 || whole_seconds > 60 {
        return None;
    }
    let seconds = days * 86_400 + hours * 3600 + minutes * 60 + whole_seconds - offset;
    Some(i128::from(seconds) * 1_000_000_000 + fraction)
}

/// Parses a date into days since the Unix epoch (Howard Hinnant, "chrono-Compatible Low-Level Date Algorithms",
/// `days_from_civil`).
fn days_since_epoch(date: &str) -> Option<i64> {
    let parts: Vec<&str> = date.split(['-', '/', '.']).collect();
    let [first_part, month, last_part] = parts[..] else { return None };
    // Dates that are separated by dots start with the day.
    let (year, day) = if date.contains('.') { (last_part, first_part) } else { (first_part, last_part) };
    if year.len() != 4 {
        return None;
    }
    let (year, month, day) = (parse_digits(year, 4)?, parse_digits(month, 2)?, parse_digits(day, 2)?);
    if !(1..=12).contains(&month) || !(1..=31).contains(&day) {
        return None;
    }
    let year = if month <= 2 { year - 1 } else { year };
    let (era, year_of_era) = (year.div_euclid(400), year.rem_euclid(400));
    let day_of_year = (153 * (if month > 2 { month - 3 } else { month + 9 }) + 2) / 5 + day - 1;
    Some(era * 146_097 + year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year - 719_468)
}

/// Parses a UTC offset (`Z`, `+02:00`, `+0200` or `+02`) into seconds.
fn offset_seconds(text: &str) -> Option<i64> {
    if text == "Z" {
        return Some(0);
    }
    let sign = if text.starts_with('-') { -1 } else { 1 };
    let digits: String = text[1..].chars().filter(|c| *c != ':').collect();
    let (hours, minutes) = digits.split_at_checked(2)?;
    Some(sign * (parse_digits(hours, 2)? * 3600 + if minutes.is_empty() { 0 } else { parse_digits(minutes, 2)? * 60 }))
}

fn parse_digits(digits: &str, max_len: usize) -> Option<i64> {
    if !is_digits(digits) || digits.len() > max_len {
        return None;
    }
    // Only fractional seconds can exceed 18 digits, and for those the caller only checks the syntax.
    digits[..digits.len().min(18)].parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_parses_to(times: &[&str], expected: &[Option<i128>]) {
        let mut parser = TimestampParser::default();
        let parsed_times: Vec<Option<i128>> =
            times.iter().map(|time| parser.parse_nanos(&Value::text(*time))).collect();
        let durations =
            || parsed_times.iter().flatten().map(|time| Duration::from_nanos_u128(u128::try_from(*time).unwrap()));
        let divisor = parser.unit_divisor(durations().min().unwrap_or_default(), durations().max().unwrap_or_default());
        let parsed_times: Vec<Option<i128>> =
            parsed_times.iter().map(|time| time.map(|time| time / i128::try_from(divisor).unwrap())).collect();
        assert_eq!(parsed_times, expected, "{times:?}");
    }

    #[test]
    fn infers_the_unit_from_all_timestamps() {
        assert_parses_to(&["341187643", "1700000000000"], &[Some(341_187_643), Some(1_700_000_000_000)]);
        assert_parses_to(
            &["1714564800000", "1714564800001"],
            &[Some(1_714_564_800_000_000_000), Some(1_714_564_800_001_000_000)],
        );
        assert_parses_to(
            &["1714564800", "1714564800.5"],
            &[Some(1_714_564_800_000_000_000), Some(1_714_564_800_500_000_000)],
        );
        assert_parses_to(&["0", "0.001", "1"], &[Some(0), Some(1_000_000), Some(1_000_000_000)]);
        assert_parses_to(&["1.000000E-03", "2E-03"], &[Some(1_000_000), Some(2_000_000)]);
        assert_parses_to(&["0,5"], &[Some(500_000_000)]);
        assert_parses_to(&["9E+06", "1.26E+09"], &[Some(9_000_000), Some(1_260_000_000)]);
        assert_parses_to(&["1e999999999", "soon", "-"], &[None, None, None]);
    }

    #[test]
    fn parses_unambiguous_dates() {
        let noon = Some(1_714_564_800_000_000_000);
        assert_parses_to(
            &["2024-05-01T12:00:00Z", "2024-05-01 12:00", "2024-05-01T14:00:00+02:00", "01.05.2024 12:00:00"],
            &[noon; 4],
        );
        assert_parses_to(&["2024-05-01T12:00:00.001Z"], &[noon.map(|noon| noon + 1_000_000)]);
        assert_parses_to(&["12:00:01", "12:00:01,5"], &[Some(43_201_000_000_000), Some(43_201_500_000_000)]);
        assert_parses_to(&["23:59:59", "00:00:01"], &[Some(86_399_000_000_000), Some(86_401_000_000_000)]);
        assert_parses_to(&["2024-13-01 12:00:00", "12:61:00", "1:2:3:4", "13:00:00 PM", "5/13 12:00"], &[None; 5]);
    }

    #[test]
    fn american_dates_begin_with_the_month() {
        let noon = Some(1_714_564_800_000_000_000);
        let one_pm = noon.map(|noon| noon + 3_600_000_000_000);
        assert_parses_to(
            &["5/1/2024 12:00:00 PM", "5/1/2024 1:00 pm", "5/1/2024 1:00:00\u{202f}PM"],
            &[noon, one_pm, one_pm],
        );
        assert_parses_to(&["5/1/2024 12:30:00 AM"], &[noon.map(|noon| noon - 41_400_000_000_000)]);
        let may_13_noon = Some(1_715_601_600_000_000_000);
        assert_parses_to(&["5/13/2024 12:00:00", "13/05/2024 12:00:00"], &[may_13_noon; 2]);
        // A second ambiguous date is rejected, because the order of day and month now matters.
        let is_parsed: Vec<bool> = {
            let mut parser = TimestampParser::default();
            let dates = ["5/1/2024 12:00:00", "5/1/2024 12:00:01", "6/1/2024 12:00:00"];
            dates.iter().map(|date| parser.parse_nanos(&Value::text(*date)).is_some()).collect()
        };
        assert_eq!(is_parsed, [true, true, false]);
    }
}
