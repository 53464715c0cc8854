//! Reads the fields of a message without rounding their numbers.
//!
//! Maelstrom supports integers of any size, such as 128-bit IDs, but [`serde_json::Value`] rounds them to 64-bit floats.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value as Json, json};

/// The fields of a message's body, each as canonical JSON text. Equal values have equal texts.
pub(super) struct ExactBody(BTreeMap<String, String>);

impl ExactBody {
    /// Reads the body of a line that [`Message::parse`](super::message::Message::parse) accepts, which bounds its nesting.
    pub(super) fn parse(line: &[u8]) -> ExactBody {
        #[derive(Deserialize)]
        struct Envelope<'l> {
            #[serde(borrow)]
            body: BTreeMap<String, &'l RawValue>,
        }

        let fields = serde_json::from_slice::<Envelope<'_>>(line).map_or_default(|envelope| envelope.body);
        ExactBody(fields.into_iter().map(|(name, value)| (name, canonical_text(value))).collect())
    }

    /// Returns the JSON text of a field, which is `null` if the field is missing.
    pub(super) fn text(&self, name: &str) -> &str {
        self.0.get(name).map_or("null", String::as_str)
    }

    /// Returns a field in a form that is serialized unchanged.
    pub(super) fn raw(&self, name: &str) -> Box<RawValue> {
        RawValue::from_string(self.text(name).to_owned()).expect("canonical text is valid JSON")
    }
}

/// Formats a value without spaces, with sorted keys, and with one spelling for each string and fraction.
fn canonical_text(value: &RawValue) -> String {
    let text = value.get();
    match text.as_bytes().first() {
        Some(b'[') => {
            let items: Vec<&RawValue> = serde_json::from_str(text).unwrap_or_default();
            format!("[{}]", items.into_iter().map(canonical_text).collect::<Vec<_>>().join(","))
        }
        Some(b'{') => {
            let fields: BTreeMap<String, &RawValue> = serde_json::from_str(text).unwrap_or_default();
            let fields = fields.into_iter().map(|(name, value)| format!("{}:{}", json!(name), canonical_text(value)));
            format!("{{{}}}", fields.collect::<Vec<_>>().join(","))
        }
        Some(b'"') => serde_json::from_str::<Json>(text).unwrap_or_default().to_string(),
        _ => match text.parse::<f64>() {
            Ok(fraction) if text.contains(['.', 'e', 'E']) => json!(fraction).to_string(),
            _ => text.to_owned(),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_values_have_equal_texts_and_integers_keep_every_digit() {
        let line = br#"{"body": {"a": {"y": [1.50, "\u0041", true], "x": 340282366920938463463374607431768211455}}}"#;
        let body = ExactBody::parse(line);
        assert_eq!(body.text("a"), r#"{"x":340282366920938463463374607431768211455,"y":[1.5,"A",true]}"#);
        assert_eq!(body.text("b"), "null");
    }
}
