//! Decodes responses so that distinct values stay distinct.

use std::collections::BTreeMap;

use serde_json::value::RawValue;
use serde_json::{Number, Value as Json};

/// The number of digits from which `serde_json` may round a number.
const MIN_ROUNDED_DIGITS: usize = 16;

/// Returns the bytes as text, or as `\x` and hexadecimal digits if they are not UTF-8.
pub(crate) fn decode_bytes(bytes: &[u8]) -> String {
    str::from_utf8(bytes).map_or_else(|_| format!("\\x{}", hex::encode(bytes)), str::to_owned)
}

/// Parses JSON. A number that neither an integer nor a float can hold becomes a string with its digits.
///
/// The `arbitrary_precision` feature of `serde_json` would also change the parser for every crate that uses netsplit.
pub(crate) fn parse_json(text: &str) -> serde_json::Result<Json> {
    let json = serde_json::from_str(text)?;
    let may_be_rounded =
        text.split(|c: char| !c.is_ascii_digit() && c != '.').any(|digits| digits.len() >= MIN_ROUNDED_DIGITS);
    if may_be_rounded { parse_exactly(text.trim()) } else { Ok(json) }
}

/// Parses valid JSON, whose depth the first parse has limited.
fn parse_exactly(text: &str) -> serde_json::Result<Json> {
    match text.as_bytes().first() {
        Some(b'[') => {
            serde_json::from_str::<Vec<&RawValue>>(text)?.iter().map(|item| parse_exactly(item.get())).collect()
        }
        Some(b'{') => {
            let members: BTreeMap<String, &RawValue> = serde_json::from_str(text)?;
            members.into_iter().map(|(name, member)| Ok((name, parse_exactly(member.get())?))).collect()
        }
        _ => Ok(match serde_json::from_str::<Json>(text)? {
            json if json.is_f64() => {
                let float = text.parse().ok().and_then(Number::from_f64).filter(|_| text.contains(['.', 'e', 'E']));
                float
                    .filter(|float| Decimal::parse(&float.to_string()) == Decimal::parse(text))
                    .map_or_else(|| text.into(), Json::Number)
            }
            json => json,
        }),
    }
}

/// A decimal number in a form that is equal for equal numbers.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Decimal {
    /// The sign and the significant digits. Empty for zero.
    pub(crate) digits: String,
    /// The power of ten by which the digits are multiplied.
    pub(crate) exponent: i64,
}

impl Decimal {
    /// Parses a number in the syntax of JSON. Text such as `007` is not a number.
    pub(crate) fn parse(text: &str) -> Option<Decimal> {
        text.parse::<Number>().ok()?;
        let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let all_digits = format!("{whole}{fraction}");
        let trimmed = all_digits.trim_end_matches('0');
        let digits = trimmed.trim_start_matches(['-', '0']);
        if digits.is_empty() {
            return Some(Decimal { digits: String::new(), exponent: 0 });
        }
        let shift = i64::try_from(whole.len()).ok()? - i64::try_from(trimmed.len()).ok()?;
        let sign = if text.starts_with('-') { "-" } else { "" };
        Some(Decimal { digits: format!("{sign}{digits}"), exponent: exponent.parse::<i64>().ok()?.checked_add(shift)? })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn no_digit_of_a_number_is_lost(integer: i128, float in -1e9..1e9_f64) {
            let json = parse_json(&format!("{{\"a\": [{integer}, {float:?}]}}")).unwrap();
            prop_assert_eq!(json["a"][0].to_string().replace('"', ""), integer.to_string());
            prop_assert_eq!(json["a"][1].as_f64(), Some(float));
            prop_assert_eq!(Decimal::parse(&format!("{float:e}")), Decimal::parse(&format!("{float:?}00")));
        }
    }

    #[test]
    fn invalid_text_stays_distinct() {
        assert_eq!([&b"a"[..], b"\xfe", b"\xff"].map(decode_bytes), ["a", "\\xfe", "\\xff"]);
    }
}
