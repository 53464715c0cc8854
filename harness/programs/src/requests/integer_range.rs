//! A range such as `1..20` or `001..020`, as in the brace expansion of a shell.

use serde_json::Value as Json;

/// An inclusive range of integers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct IntegerRange {
    pub(crate) low: i64,
    pub(crate) high: i64,
    /// The length of every value, if a bound has a leading zero.
    width: Option<usize>,
}

impl IntegerRange {
    pub(crate) fn parse(text: &str) -> Option<IntegerRange> {
        let (low, high) = text.split_once("..")?;
        let is_padded = |bound: &str| matches!(bound.trim_start_matches('-').as_bytes(), [b'0', _, ..]);
        let width = (is_padded(low) || is_padded(high)).then(|| low.len().max(high.len()));
        Some(IntegerRange { low: low.parse().ok()?, high: high.parse().ok()?, width })
    }

    /// Returns `number` as a value of this range. A value with leading zeros is a string.
    pub(crate) fn format(&self, number: i64) -> Json {
        self.width.map_or_else(|| number.into(), |width| format!("{number:0width$}").into())
    }

    pub(crate) fn contains(&self, value: &Json) -> bool {
        let number = value.as_i64().or_else(|| value.as_str()?.parse().ok());
        number.is_some_and(|number| (self.low..=self.high).contains(&number) && self.format(number) == *value)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_leading_zero_pads_every_value_as_in_bash() {
        for (text, number, expected) in [
            ("001..020", 7, json!("007")),
            ("1..010", 7, json!("007")),
            ("01..100", 100, json!("100")),
            ("-05..5", -1, json!("-01")),
            ("0..20", 7, json!(7)),
        ] {
            let range = IntegerRange::parse(text).unwrap();
            assert_eq!(range.format(number), expected);
            assert!(range.contains(&expected) && !range.contains(&json!("7")), "{text}");
        }
    }
}
