//! Maps the representations of a value to one canonical form.
//!
//! Redis returns `"5"`, PostgreSQL may return `5.00`, and an API returns `5`. Timestamps, Booleans, UUIDs, bytes and
//! embedded JSON also have several spellings. The mapping never rounds.

use serde_json::Value as Json;
use time::format_description::well_known::{Iso8601, Rfc2822};
use time::{Date, OffsetDateTime, PrimitiveDateTime};

use crate::requests::{Decimal, parse_json, to_plain_text};

/// The maximum depth to which strings that contain JSON are parsed.
const MAX_DEPTH: usize = 16;

/// Returns text that is equal for two values if they differ only in their representation.
pub(super) fn canonical(value: &Json) -> String {
    normalize(value, MAX_DEPTH).to_string()
}

/// Returns the list or the object that a string holds as JSON, or else a copy of the value.
pub(super) fn unpack(value: &Json) -> Json {
    let text = value.as_str().filter(|text| text.starts_with(['{', '[']));
    text.and_then(|text| parse_json(text).ok()).unwrap_or_else(|| value.clone())
}

/// Returns a UUID in lower case and without hyphens. Any other ID is compared as it is.
pub(super) fn canonical_id(text: &str) -> String {
    let digits = text.trim_start_matches("\\x").replace('-', "");
    let is_uuid = digits.len() == 32 && digits.bytes().all(|byte| byte.is_ascii_hexdigit());
    if is_uuid { digits.to_ascii_lowercase() } else { text.to_owned() }
}

fn normalize(value: &Json, max_depth: usize) -> Json {
    let Some(remaining_depth) = max_depth.checked_sub(1) else { return value.clone() };
    match unpack(value) {
        Json::Null => Json::Null,
        Json::Array(items) => items.iter().map(|item| normalize(item, remaining_depth)).collect(),
        // Many encoders omit a member that is null, and a Redis hash cannot hold one.
        Json::Object(members) => members
            .into_iter()
            .filter(|(_, member)| !member.is_null())
            .map(|(name, member)| (name, normalize(&member, remaining_depth)))
            .collect(),
        scalar => normalize_scalar(&to_plain_text(&scalar)).into(),
    }
}

fn normalize_scalar(text: &str) -> String {
    // MySQL, SQLite and Redis have no Boolean type.
    let text = match text {
        "true" | "True" => "1",
        "false" | "False" => "0",
        _ => text.strip_prefix("\\x").unwrap_or(text),
    };
    if let Some(Decimal { digits, exponent }) = parse_number(text) {
        return format!("number {digits}e{exponent}");
    }
    parse_time(text)
        .map_or_else(|| format!("text {}", canonical_id(text)), |time| format!("time {}", time.unix_timestamp_nanos()))
}

/// Parses a number. Redis prints a float with 17 digits, so that `0.10000000000000001` is its spelling of `0.1`.
fn parse_number(text: &str) -> Option<Decimal> {
    let number = Decimal::parse(text)?;
    let float: f64 = text.parse().ok()?;
    if number.exponent < 0 && Decimal::parse(&format!("{float:.16e}")).as_ref() == Some(&number) {
        return Decimal::parse(&format!("{float:e}"));
    }
    Some(number)
}

/// Parses a time in the format of ISO 8601, SQL or HTTP. A time without an offset is in UTC, like the nodes' clocks.
fn parse_time(text: &str) -> Option<OffsetDateTime> {
    if text.len() > 40 {
        return None;
    }
    if !matches!(text.as_bytes(), [_, _, _, _, b'-', _, _, b'-', ..]) {
        return OffsetDateTime::parse(text, &Rfc2822).ok();
    }
    let mut text = text.trim_end_matches(" UTC").replacen(' ', "T", 1).replace(' ', "");
    // Ruby, Go and Java write an offset without the colon that ISO 8601 requires here.
    if matches!(text.as_bytes(), [.., b'+' | b'-', _, b'0'..=b'9', b'0'..=b'9', b'0'..=b'9']) && text.contains('T') {
        text.insert(text.len() - 2, ':');
    }
    let local_time = || {
        PrimitiveDateTime::parse(&text, &Iso8601::PARSING)
            .or_else(|_| Date::parse(&text, &Iso8601::PARSING).map(Date::midnight))
    };
    OffsetDateTime::parse(&text, &Iso8601::PARSING).or_else(|_| local_time().map(PrimitiveDateTime::assume_utc)).ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn values_are_equal_exactly_within_their_group() {
        let groups = [
            json!([1, "1.00", true, "True"]),
            json!([0.00001, "0.00001", "1e-05"]),
            json!([0.1, "0.10000000000000001"]),
            json!([0.3]),
            json!([0.1 + 0.2, "0.30000000000000004"]),
            json!(["100000000000000000001"]),
            json!(["100000000000000000002"]),
            json!(["01"]),
            json!([
                "2026-01-02T03:04:05Z",
                "2026-01-02 03:04:05+00",
                "2026-01-02 03:04:05 +0000",
                "2026-01-02 03:04:05 +0000 UTC",
                "2026-01-02 02:04:05 -01:00",
                "2026-01-02T08:34:05.000+0530",
                "2026-01-02 04:04:05.000+01:00",
                "2026-01-02 03:04:05"
            ]),
            json!(["2026-01-02T03:04:05.001Z", "2026-01-02 03:04:05.001000"]),
            json!(["2026-01-02", "2026-01-02 05:00:00+05", "Fri, 02 Jan 2026 00:00:00 GMT"]),
            json!(["A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11", "a0eebc999c0b4ef8bb6d6bb9bd380a11"]),
            json!(["\\xff00", "ff00"]),
            json!([{ "a": [1, 2], "b": null }, "{\"a\": [\"1\", 2.0]}"]),
            json!([{ "a": [2, 1] }]),
        ];
        let values: Vec<_> =
            groups.iter().flat_map(|group| group.as_array().unwrap().iter().map(move |value| (group, value))).collect();
        for ((group, value), (other_group, other)) in
            values.iter().flat_map(|first| values.iter().map(move |second| (first, second)))
        {
            assert_eq!(canonical(value) == canonical(other), group == other_group, "{value} and {other}");
        }
    }
}
