//! Formats and parses UTC dates such as `2027-03-01`.

use std::time::{Duration, SystemTime};

use serde::{Deserialize, Deserializer};

const EXAMPLE_DATE: &str = "2027-03-01";

/// Returns the current date in UTC.
#[expect(clippy::disallowed_methods, reason = "callers record the date, and runs use the recorded value")]
pub fn today() -> String {
    humantime::format_rfc3339(SystemTime::now()).to_string().chars().take(EXAMPLE_DATE.len()).collect()
}

/// Returns midnight on the date `day` as a duration since the Unix epoch. The error message shows the expected format.
pub fn parse_date(day: &str) -> Result<Duration, String> {
    let midnight =
        humantime::parse_rfc3339(&format!("{day}T00:00:00Z")).ok().filter(|_| day.len() == EXAMPLE_DATE.len());
    let since_epoch = midnight.and_then(|midnight| midnight.duration_since(SystemTime::UNIX_EPOCH).ok());
    since_epoch.ok_or_else(|| format!("`{}` is not a valid date; use the format of {EXAMPLE_DATE}", day.escape_debug()))
}

/// Deserializes a date from either a TOML date or a string.
pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum DateOrString {
        Date(toml::value::Datetime),
        Text(String),
    }
    let text = match DateOrString::deserialize(deserializer)? {
        DateOrString::Date(date) => date.to_string(),
        DateOrString::Text(text) => text,
    };
    parse_date(&text).map(|_| text).map_err(serde::de::Error::custom)
}

/// Deserializes a date for an optional field.
pub fn deserialize_optional<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    deserialize(deserializer).map(Some)
}
