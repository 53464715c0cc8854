//! Times as others write them: nanoseconds as Jepsen, seconds and milliseconds since 1970, fractions of seconds, and
//! ISO 8601. They order logs that were joined, and are else for people.

use std::time::Duration;

use super::decimal::decimal;
use crate::Value;

/// Reads the times of one file. A list of a time and text is that time and what has passed since, or with a minus until then. Of numbers without a unit nobody knows before the last one which they are in: until then they
/// are taken for seconds, which keeps their order and all their digits.
#[derive(Clone, Debug, Default)]
pub(super) struct Clock {
    /// The power of ten that makes nanoseconds of a number, where the file or its format says it.
    pub(super) unit: Option<i32>,
    /// Whether some number had to be taken for seconds; and whether one is no whole number of them.
    guesses: bool,
    has_fraction: bool,
    /// The last time of a day that came without its date, and the days before it.
    last: i128,
    days: i128,
    /// The one date of which nobody knows which part is the month: where all have it, it does not matter.
    date: Option<Box<str>>,
}

const SECONDS: i32 = 9;
const SECOND: u128 = 1_000_000_000;
const DAY: i128 = 86_400_000_000_000;

impl Clock {
    /// A clock whose numbers are in units of ten to that power of nanoseconds.
    pub(super) fn of(unit: i32) -> Clock {
        Clock { unit: Some(unit), ..Clock::default() }
    }

    /// Nanoseconds since whatever the file counts from; `None` if it is no time.
    pub(super) fn nanoseconds(&mut self, time: &Value) -> Option<i128> {
        match time {
            Value::Int(n) => {
                self.guesses |= self.unit.is_none();
                let power = u32::try_from(self.unit.unwrap_or(SECONDS)).unwrap_or(0);
                i128::from(*n).checked_mul(10_i128.pow(power))
            }
            Value::Number(n) => self.scaled(n),
            Value::Text(text) => {
                let text = text.trim();
                let is_number = text.starts_with(|first: char| first.is_ascii_digit())
                    && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'.' | b',' | b'e' | b'E' | b'+' | b'-'));
                // spreadsheets of half of the world write 0,5
                if is_number {
                    return self.scaled(&text.replacen(',', ".", 1));
                }
                let time = self.date_and_time(text)?;
                Some(if text.contains(['T', ' ']) { time } else { self.past_midnight(time) })
            }
            Value::List(both) => {
                let [from, Value::Text(passed)] = &both[..] else { return None };
                let from = self.nanoseconds(from)?;
                from.checked_add(match passed.strip_suffix("ns") {
                    Some(nanoseconds) => nanoseconds.parse().ok()?,
                    None => self.scaled(passed)?,
                })
            }
            _ => None,
        }
    }

    /// Learns the unit of all numbers from this one, if nobody has said it. Whole numbers that count from no date tell none.
    pub(super) fn knows_unit_of(&mut self, time: &Value) -> bool {
        let text = super::decimal::number(time);
        let whole = text.as_deref().and_then(|text| decimal(text, 0)).unwrap_or_default();
        let is_in_century =
            |power: &i32| (1_200_000_000..4_000_000_000).contains(&(whole / 10_i128.pow(9 - power.unsigned_abs())));
        let of_date = [9, 6, 3, 0].into_iter().find(|power: &i32| is_in_century(power));
        let has_fraction = text.is_some_and(|text| text.contains('.'));
        self.unit = self.unit.or(of_date).or(has_fraction.then_some(SECONDS));
        self.unit.is_some()
    }

    /// A date as ISO 8601 has it or as spreadsheets do: `5/13/2024 1:00:00 PM` too.
    fn date_and_time(&mut self, text: &str) -> Option<i128> {
        let (text, half) = without_half_of_day(text);
        let text = match text.split_once(' ').filter(|(date, _)| date.contains('/') && !date.starts_with("20")) {
            Some((date, time)) => &format!("{} {time}", self.american_date(date, half.is_some())?),
            None => text,
        };
        let time = iso_8601(text)?;
        let Some(half) = half else { return Some(time) };
        let hour = time.rem_euclid(DAY) / (DAY / 24);
        // twelve comes before one
        (1..=12).contains(&hour).then(|| time + (half - i128::from(hour == 12)) * (DAY / 2))
    }

    /// The date with its parts in the order of ISO 8601. With a time of twelve hours the month comes first.
    fn american_date(&mut self, date: &str, is_american: bool) -> Option<String> {
        let parts: Vec<&str> = date.split('/').collect();
        let [first, second, year] = parts[..] else { return None };
        let (one, other) = (number(first, 2)?, number(second, 2)?);
        if one <= 12 && other <= 12 && one != other && !is_american {
            let known = self.date.get_or_insert_with(|| date.into());
            if **known != *date {
                return None;
            }
        }
        let (month, day) = if one > 12 { (other, one) } else { (one, other) };
        Some(format!("{year}-{month:02}-{day:02}"))
    }

    /// A time of the day, of a run that may go on after midnight.
    fn past_midnight(&mut self, time: i128) -> i128 {
        let now = time + self.days * DAY;
        let is_next_day = now + DAY / 2 < self.last;
        self.days += i128::from(is_next_day);
        self.last = if is_next_day { now + DAY } else { now };
        self.last
    }

    fn scaled(&mut self, text: &str) -> Option<i128> {
        let nanoseconds = decimal(text, self.unit.unwrap_or(SECONDS))?;
        if self.unit.is_none() {
            self.guesses = true;
            self.has_fraction |= nanoseconds % 1_000_000_000 != 0;
        }
        Some(nanoseconds)
    }

    /// What to divide all times by, of which these are the first and the last: numbers in this century are seconds,
    /// milliseconds, microseconds or nanoseconds since 1970, a fraction is one of seconds, and anything else is in nanoseconds.
    pub(super) fn divisor(&self, first: Duration, last: Duration) -> u128 {
        if !self.guesses {
            return 1;
        }
        let is_since_1970 = |divisor: &u128| {
            let is_in_century =
                |time: Duration| (1_200_000_000..4_000_000_000).contains(&(time.as_nanos() / SECOND / divisor));
            is_in_century(first) && is_in_century(last)
        };
        let since_1970 = [1, 1_000, 1_000_000].into_iter().find(is_since_1970);
        since_1970.unwrap_or(if self.has_fraction { 1 } else { SECOND })
    }
}

/// The whole number that `text` stands for, also where a spreadsheet wrote it with a point or an exponent.
pub(super) fn whole(text: &str) -> Option<i128> {
    decimal(text, 0).filter(|n| decimal(text, 9) == n.checked_mul(1_000_000_000))
}

/// The time without `AM` or `PM` behind it, and which half of the day that is.
fn without_half_of_day(text: &str) -> (&str, Option<i128>) {
    let halves = [("am", 0), ("pm", 1), ("a.m.", 0), ("p.m.", 1)];
    let of = |(name, half): (&str, i128)| {
        let at = text.len().checked_sub(name.len())?;
        let (time, end) = text.split_at_checked(at)?;
        end.eq_ignore_ascii_case(name).then(|| (time.trim_end(), Some(half)))
    };
    halves.into_iter().find_map(of).unwrap_or((text, None))
}

/// Nanoseconds since 1970, or since midnight where there is no date: `2024-05-01T12:00:00.5+02:00`, `2024-05-01 12:00`,
/// `01.05.2024 12:00:00` or `12:00:01`. Dates with their parts in an order that has to be guessed are none.
fn iso_8601(text: &str) -> Option<i128> {
    let (date, time) = match text.split_once(['T', ' ']) {
        Some((date, time)) => (Some(date), time.trim()),
        None => (None, text),
    };
    let days = date.map_or(Some(0), days)?;
    let (time, offset) = match time.rfind(['+', '-', 'Z']) {
        Some(at) => (&time[..at], offset_seconds(&time[at..])?),
        None => (time.trim_end_matches("UTC").trim_end(), 0),
    };
    let mut parts = time.split(':');
    let (hours, minutes) = (number(parts.next()?, 2)?, number(parts.next()?, 2)?);
    let seconds = parts.next().unwrap_or("0");
    let (whole, fraction) = seconds.split_once(['.', ',']).unwrap_or((seconds, ""));
    let fraction = if fraction.is_empty() {
        0
    } else {
        number(fraction, 30)?;
        decimal(&format!("0.{fraction}"), SECONDS)?
    };
    let whole = number(whole, 2)?;
    if parts.next().is_some() || hours > 24 || minutes > 59 || whole > 60 {
        return None;
    }
    let seconds = days * 86_400 + hours * 3600 + minutes * 60 + whole - offset;
    Some(i128::from(seconds) * 1_000_000_000 + fraction)
}

/// The days since 1970 (Howard Hinnant, "chrono-Compatible Low-Level Date Algorithms", `days_from_civil`).
fn days(date: &str) -> Option<i64> {
    let parts: Vec<&str> = date.split(['-', '/', '.']).collect();
    let [first, month, last] = parts[..] else { return None };
    // a point stands between the parts only where the day comes first
    let (year, day) = if date.contains('.') { (last, first) } else { (first, last) };
    if year.len() != 4 {
        return None;
    }
    let (year, month, day) = (number(year, 4)?, number(month, 2)?, number(day, 2)?);
    if !(1..=12).contains(&month) || !(1..=31).contains(&day) {
        return None;
    }
    let year = if month <= 2 { year - 1 } else { year };
    let (era, of_era) = (year.div_euclid(400), year.rem_euclid(400));
    let of_year = (153 * (if month > 2 { month - 3 } else { month + 9 }) + 2) / 5 + day - 1;
    Some(era * 146_097 + of_era * 365 + of_era / 4 - of_era / 100 + of_year - 719_468)
}

/// `Z`, `+02:00`, `+0200` or `+02` in seconds.
fn offset_seconds(text: &str) -> Option<i64> {
    if text == "Z" {
        return Some(0);
    }
    let sign = if text.starts_with('-') { -1 } else { 1 };
    let digits: String = text[1..].chars().filter(|c| *c != ':').collect();
    let (hours, minutes) = digits.split_at_checked(2)?;
    Some(sign * (number(hours, 2)? * 3600 + if minutes.is_empty() { 0 } else { number(minutes, 2)? * 60 }))
}

fn number(digits: &str, most: usize) -> Option<i64> {
    let fine = !digits.is_empty() && digits.len() <= most && digits.bytes().all(|byte| byte.is_ascii_digit());
    // only the fraction of a second is longer, and only its form is asked for
    fine.then(|| digits.get(..digits.len().min(18)).and_then(|digits| digits.parse().ok())).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(times: &[&str], expected: &[Option<i128>]) {
        let mut clock = Clock::default();
        let read: Vec<Option<i128>> = times.iter().map(|time| clock.nanoseconds(&Value::text(*time))).collect();
        let all = || read.iter().flatten().map(|time| Duration::from_nanos_u128(u128::try_from(*time).unwrap()));
        let divisor = clock.divisor(all().min().unwrap_or_default(), all().max().unwrap_or_default());
        let read: Vec<Option<i128>> =
            read.iter().map(|time| time.map(|time| time / i128::try_from(divisor).unwrap())).collect();
        assert_eq!(read, expected, "{times:?}");
    }

    #[test]
    fn all_numbers_together_tell_their_unit() {
        check(&["341187643", "1700000000000"], &[Some(341_187_643), Some(1_700_000_000_000)]);
        check(&["1714564800000", "1714564800001"], &[Some(1_714_564_800_000_000_000), Some(1_714_564_800_001_000_000)]);
        check(&["1714564800", "1714564800.5"], &[Some(1_714_564_800_000_000_000), Some(1_714_564_800_500_000_000)]);
        check(&["0", "0.001", "1"], &[Some(0), Some(1_000_000), Some(1_000_000_000)]);
        check(&["1.000000E-03", "2E-03"], &[Some(1_000_000), Some(2_000_000)]);
        check(&["0,5"], &[Some(500_000_000)]);
        check(&["9E+06", "1.26E+09"], &[Some(9_000_000), Some(1_260_000_000)]);
        check(&["1e999999999", "soon", "-"], &[None, None, None]);
    }

    #[test]
    fn dates_are_read_where_nothing_has_to_be_guessed() {
        let noon = Some(1_714_564_800_000_000_000);
        check(
            &["2024-05-01T12:00:00Z", "2024-05-01 12:00", "2024-05-01T14:00:00+02:00", "01.05.2024 12:00:00"],
            &[noon; 4],
        );
        check(&["2024-05-01T12:00:00.001Z"], &[noon.map(|noon| noon + 1_000_000)]);
        check(&["12:00:01", "12:00:01,5"], &[Some(43_201_000_000_000), Some(43_201_500_000_000)]);
        check(&["23:59:59", "00:00:01"], &[Some(86_399_000_000_000), Some(86_401_000_000_000)]);
        check(&["2024-13-01 12:00:00", "12:61:00", "1:2:3:4", "13:00:00 PM", "5/13 12:00"], &[None; 5]);
    }

    #[test]
    fn american_dates_begin_with_the_month() {
        let noon = Some(1_714_564_800_000_000_000);
        let hour = noon.map(|noon| noon + 3_600_000_000_000);
        check(&["5/1/2024 12:00:00 PM", "5/1/2024 1:00 pm", "5/1/2024 1:00:00\u{202f}PM"], &[noon, hour, hour]);
        check(&["5/1/2024 12:30:00 AM"], &[noon.map(|noon| noon - 41_400_000_000_000)]);
        let spring = Some(1_715_601_600_000_000_000);
        check(&["5/13/2024 12:00:00", "13/05/2024 12:00:00"], &[spring; 2]);
        // the second shows that the first was a guess
        let read: Vec<bool> = {
            let mut clock = Clock::default();
            let dates = ["5/1/2024 12:00:00", "5/1/2024 12:00:01", "6/1/2024 12:00:00"];
            dates.iter().map(|date| clock.nanoseconds(&Value::text(*date)).is_some()).collect()
        };
        assert_eq!(read, [true, true, false]);
    }
}
