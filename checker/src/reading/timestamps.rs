//! Parses dates and times of day, in ISO 8601 and as spreadsheets write them.

use crate::records::decimal::{is_digits, parse_decimal};

/// Parses the dates of one field, in the order of the rows.
#[derive(Clone, Debug, Default)]
pub(super) struct DateParser {
    /// The most recent timestamp that had no date, including the days that had elapsed before it.
    last_time_of_day: i128,
    elapsed_days: i128,
    /// The one date so far whose day and month could be swapped. The ambiguity is harmless as long as there is only one
    /// such date.
    ambiguous_date: Option<Box<str>>,
}

const SECONDS_EXPONENT: i32 = 9;
const NANOS_PER_DAY: i128 = 86_400_000_000_000;

impl DateParser {
    /// Parses a date or a time of day into nanoseconds since its epoch.
    pub(super) fn parse(&mut self, text: &str) -> Option<i128> {
        let time = self.parse_datetime(text)?;
        Some(if text.contains(['T', ' ']) { time } else { self.adjust_for_midnight(time) })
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
        let mut parser = DateParser::default();
        assert_eq!(times.iter().map(|time| parser.parse(time)).collect::<Vec<_>>(), expected, "{times:?}");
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
            let mut parser = DateParser::default();
            let dates = ["5/1/2024 12:00:00", "5/1/2024 12:00:01", "6/1/2024 12:00:00"];
            dates.iter().map(|date| parser.parse(date).is_some()).collect()
        };
        assert_eq!(is_parsed, [true, true, false]);
    }
}
