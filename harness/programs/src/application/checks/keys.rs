//! Expands the keys of `for_each`.

use serde_json::Value as Json;

use crate::requests::{IntegerRange, to_plain_text};

/// The maximum number of keys of one check.
const MAX_KEYS: usize = 1000;

/// Expands an inclusive range such as `1..3`, or text that contains one, such as `sku-{1..3}`.
pub(super) fn expand_range(text: &str) -> Result<Vec<Json>, String> {
    let enclosed = text.split_once('{').and_then(|(prefix, rest)| Some((prefix, rest.split_once('}')?)));
    let (prefix, (range, suffix)) = enclosed.unwrap_or(("", (text, "")));
    let Some(range) = IntegerRange::parse(range).filter(|range| range.low <= range.high && !suffix.contains('{'))
    else {
        return Err(format!(
            "`{text}` is not a range; write \"1..20\", \"sku-{{1..20}}\", a list, or a query such as \
             {{ sql = \"SELECT id FROM users\" }}"
        ));
    };
    let to_key = |number: i64| match (prefix, suffix) {
        ("", "") => range.format(number),
        _ => Json::from(format!("{prefix}{}{suffix}", to_plain_text(&range.format(number)))),
    };
    validate((range.low..=range.high).take(MAX_KEYS + 1).map(to_key).collect())
}

/// Returns `keys` if there are not too many, and if each key is a single value.
pub(super) fn validate(keys: Vec<Json>) -> Result<Vec<Json>, String> {
    if keys.len() > MAX_KEYS {
        return Err(format!("`for_each` has more than {MAX_KEYS} keys; use fewer keys"));
    }
    if keys.iter().any(|key| key.is_array() || key.is_object()) {
        return Err("each key of `for_each` must be a string or a number; select a single column".to_owned());
    }
    Ok(keys)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_range_includes_both_ends() {
        assert_eq!(expand_range("-1..1").unwrap(), [json!(-1), json!(0), json!(1)]);
        assert_eq!(expand_range("{2..2}").unwrap(), [json!(2)]);
        assert_eq!(expand_range("a{8..9}b").unwrap(), [json!("a8b"), json!("a9b")]);
        assert_eq!(expand_range("a{09..10}").unwrap(), [json!("a09"), json!("a10")]);
        for text in ["", "3..1", "a1..2", "{1..2}{1..2}", "SELECT 1", "0..1000", "0..9223372036854775807"] {
            assert!(expand_range(text).is_err(), "{text}");
        }
    }
}
