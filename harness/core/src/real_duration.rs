//! Parses the wall-clock time limits that command-line flags and campaign files set.

use std::time::Duration;

/// The longest budget or timeout. Arithmetic on deadlines cannot overflow below this limit.
const MAX_DURATION: Duration = Duration::from_hours(366 * 24);

/// Parses a duration such as `30m`.
pub fn parse(text: &str) -> Result<Duration, String> {
    validate(humantime::parse_duration(text).map_err(|error| error.to_string())?)
}

/// Returns an error if a duration exceeds the limit.
pub fn validate(duration: Duration) -> Result<Duration, String> {
    if duration <= MAX_DURATION { Ok(duration) } else { Err("the limit is 366 days".to_owned()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejects_durations_longer_than_a_year() {
        assert_eq!(parse("366days"), Ok(MAX_DURATION));
        assert!(parse("366days 1s").is_err() && parse("18446744073709551615s").is_err());
    }
}
