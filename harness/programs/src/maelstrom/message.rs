//! Parses and formats Maelstrom messages. Each message is one line of JSON, such as `{"src": "n1", "dest": "c2",
//! "body": {"type": "echo_ok", …}}`.

use serde_json::{Map, Value as Json, json};

/// The maximum number of characters of a line that are quoted in an error.
const MAX_QUOTED_CHARS: usize = 200;

/// The fields of a message's body.
pub(super) type Body = Map<String, Json>;

/// A Maelstrom protocol message.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Message {
    pub(super) src: String,
    pub(super) dest: String,
    pub(super) body: Body,
    /// Whether the message already has the top-level `id` field that Maelstrom adds to every message.
    has_id: bool,
}

/// The reason that a line is not a valid message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct MessageError {
    /// The anomaly name under which the error is reported.
    pub(super) anomaly: &'static str,
    /// The problem and a suggested fix, phrased as the end of a sentence whose subject is the node.
    pub(super) description: String,
}

/// Formats `text` for an error message: escaped to a single line, truncated and wrapped in backticks.
pub(super) fn quote(text: &str) -> String {
    let mut escaped: String = text.trim_end().chars().take(MAX_QUOTED_CHARS).flat_map(char::escape_debug).collect();
    if text.trim_end().chars().count() > MAX_QUOTED_CHARS {
        escaped.push('…');
    }
    format!("`{}`", escaped.replace("\\\"", "\"").replace("\\'", "'"))
}

/// Quotes the JSON text of `body` for an error message.
pub(super) fn quote_body(body: &Body) -> String {
    quote(&json!(body).to_string())
}

impl Message {
    /// Parses a line that a node printed.
    pub(super) fn parse(line: &[u8]) -> Result<Message, MessageError> {
        let quoted_line = || quote(&String::from_utf8_lossy(line));
        let Ok(json) = serde_json::from_slice::<Json>(line) else {
            let text = format!(
                "printed {} to standard output, which is reserved for JSON messages; write logs to standard error instead",
                quoted_line()
            );
            return Err(MessageError { anomaly: "text-on-stdout", description: text });
        };
        let malformed_error = |problem: &str| MessageError {
            anomaly: "malformed-message",
            description: format!(
                "sent the invalid message {}: {problem}. A message must look like {{\"src\": \"n1\", \"dest\": \"c1\", \"body\": {{\"type\": …}}}}",
                quoted_line()
            ),
        };
        let Json::Object(mut fields) = json else { return Err(malformed_error("it is not a JSON object")) };
        let mut take_string_field = |field: &str| match fields.remove(field) {
            Some(Json::String(string)) => Ok(string),
            Some(_) => Err(malformed_error(&format!("its `{field}` is not a string"))),
            None => Err(malformed_error(&format!("it has no `{field}`"))),
        };
        let (src, dest) = (take_string_field("src")?, take_string_field("dest")?);
        // Messages between nodes may have any body.
        let is_to_node = dest.strip_prefix('n').is_some_and(|number| number.parse::<usize>().is_ok());
        let body = match fields.remove("body") {
            Some(Json::Object(body)) => body,
            Some(other) if is_to_node => Map::from_iter([("body".to_owned(), other)]),
            Some(_) => return Err(malformed_error("its `body` is not an object")),
            None => return Err(malformed_error("it has no `body`")),
        };
        if !is_to_node && !body.get("type").is_some_and(Json::is_string) {
            return Err(malformed_error("its `body` has no `type`"));
        }
        let id = fields.remove("id");
        if id.as_ref().is_some_and(|id| !is_integer(id)) {
            return Err(malformed_error("its `id` is not an integer"));
        }
        if let Some(name) = fields.keys().next() {
            return Err(malformed_error(&format!("the field {} belongs inside `body`", quote(name))));
        }
        Ok(Message { src, dest, body, has_id: id.is_some() })
    }

    /// Creates a message from `src` to `dest`.
    pub(super) fn new(src: &str, dest: &str, body: Body) -> Message {
        Message { src: src.to_owned(), dest: dest.to_owned(), body, has_id: false }
    }

    /// Returns the `type` field of the body, or an empty string if it is missing.
    pub(super) fn message_type(&self) -> &str {
        body_type(&self.body)
    }

    /// Returns the `msg_id` of the request that this message responds to.
    pub(super) fn in_reply_to(&self) -> Option<u64> {
        self.body.get("in_reply_to").and_then(Json::as_u64)
    }

    /// Serializes the message as one line of JSON, without a trailing newline.
    pub(super) fn to_line(&self) -> Vec<u8> {
        let Message { src, dest, body, .. } = self;
        json!({ "src": src, "dest": dest, "body": body }).to_string().into_bytes()
    }

    /// Returns the bytes to deliver to the receiver: the original `line` with a trailing newline, and with Maelstrom's
    /// `id` field added if it is missing.
    pub(super) fn line_with_id(&self, line: &[u8], id: u64) -> Vec<u8> {
        let line = line.trim_ascii();
        match line.strip_prefix(b"{") {
            Some(rest) if !self.has_id => [format!("{{\"id\":{id},").as_bytes(), rest, b"\n"].concat(),
            _ => [line, b"\n"].concat(),
        }
    }

    /// Formats the body for a report, with the type first and without `msg_id` and `in_reply_to`.
    pub(super) fn summary(&self) -> String {
        if self.message_type().is_empty() {
            return json!(self.body).to_string();
        }
        let visible_fields =
            self.body.iter().filter(|(name, _)| !["type", "msg_id", "in_reply_to"].contains(&name.as_str()));
        let fields: Vec<String> = visible_fields.map(|(name, value)| format!(",{}:{value}", json!(name))).collect();
        format!("{{\"type\":{}{}}}", json!(self.message_type()), fields.concat())
    }
}

/// Returns the `type` field of a message body, or an empty string if it is missing.
pub(super) fn body_type(body: &Body) -> &str {
    body.get("type").and_then(Json::as_str).unwrap_or_default()
}

pub(super) fn is_integer(value: &Json) -> bool {
    value.is_i64() || value.is_u64()
}

/// Returns the fields of a JSON object, or an empty map for any other value.
pub(super) fn into_object(json: Json) -> Body {
    match json {
        Json::Object(fields) => fields,
        _ => Map::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_line_is_rejected_with_an_explanation() {
        for (line, expected_anomaly, expected_text) in [
            ("hello", "text-on-stdout", "printed `hello` to standard output"),
            ("[1]", "malformed-message", "it is not a JSON object"),
            (r#"{"src": "n1", "body": {}}"#, "malformed-message", "it has no `dest`"),
            (r#"{"src": 1, "dest": "c1", "body": {}}"#, "malformed-message", "its `src` is not a string"),
            (r#"{"src": "n1", "dest": "c1"}"#, "malformed-message", "it has no `body`"),
            (r#"{"src": "n1", "dest": "c1", "body": {}}"#, "malformed-message", "its `body` has no `type`"),
            (r#"{"src": "n1", "dest": "n2", "body": {}, "id": null}"#, "malformed-message", "`id` is not an integer"),
            (r#"{"src": "n1", "dest": "n2", "body": {}, "x": 1}"#, "malformed-message", "`x` belongs inside `body`"),
        ] {
            let error = Message::parse(line.as_bytes()).expect_err(line);
            assert!(error.anomaly == expected_anomaly && error.description.contains(expected_text), "{error:?}");
        }
    }

    #[test]
    fn nodes_may_send_one_another_any_body() {
        for (body, expected_summary) in
            [(r#"{"seen":[1]}"#, r#"{"seen":[1]}"#), (r#"{"type":3}"#, r#"{"type":3}"#), ("[1]", r#"{"body":[1]}"#)]
        {
            let line = format!(r#"{{"src":"n1","dest":"n2","body":{body}}}"#);
            let message = Message::parse(line.as_bytes()).expect(body);
            assert_eq!(message.summary(), expected_summary);
            assert!(message.line_with_id(line.as_bytes(), 1).ends_with(format!("{body}}}\n").as_bytes()));
        }
    }

    #[test]
    fn message_is_delivered_with_its_original_formatting() {
        let line = br#"{"src": "n1", "dest": "n2", "body": {"x": 1.50, "type": "gossip", "msg_id": 7}}"#;
        let message = Message::parse(line).expect("the line is a valid message");
        let delivered_line = String::from_utf8(message.line_with_id(line, 4)).expect("the line is UTF-8");
        assert_eq!(
            delivered_line,
            "{\"id\":4,\"src\": \"n1\", \"dest\": \"n2\", \"body\": {\"x\": 1.50, \"type\": \"gossip\", \"msg_id\": 7}}\n"
        );
        assert_eq!(message.summary(), r#"{"type":"gossip","x":1.5}"#);
    }
}
