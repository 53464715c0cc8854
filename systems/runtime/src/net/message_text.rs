//! Formats a message as one human-readable line, such as `store ixFMSg, value …/13/553, version 4`.

use serde_json::{Map, Value};

use super::wire_message::{Frame, FrameBody, HttpMessage, HttpStart, WireMessage, decode_redis};

/// The separator between messages that were sent in a single write.
const SEPARATOR: &str = " · ";

/// Formats a message, which may be truncated. Returns `None` if the wire format is not recognized.
pub fn format_message(bytes: &[u8]) -> Option<String> {
    WireMessage::decode(bytes).map(|message| format_decoded(&message)).or_else(|| format_json(bytes))
}

fn format_decoded(message: &WireMessage) -> String {
    let join = |values: &[Value]| values.iter().map(format_value).collect::<Vec<_>>().join(SEPARATOR);
    match message {
        WireMessage::Frames(frames) => frames.iter().map(format_frame).collect::<Vec<_>>().join(SEPARATOR),
        WireMessage::RedisCommands(commands) => join(commands),
        WireMessage::RedisReplies(replies) => format!("→ {}", join(replies)),
        WireMessage::Http(message) => format_http(message),
    }
}

fn format_frame(frame: &Frame) -> String {
    let text = match &frame.body {
        Some(FrameBody::Hello) => "hello".to_owned(),
        Some(FrameBody::Request(request)) => format_value(request),
        Some(FrameBody::Reply(reply)) => format!("→ {}", format_value(reply)),
        None if frame.is_truncated => String::new(),
        None => "damaged".to_owned(),
    };
    if frame.is_truncated { text + "…" } else { text }
}

/// Formats a JSON value without quotes, brackets or braces.
fn format_value(value: &Value) -> String {
    match value {
        Value::Null => "nothing".to_owned(),
        Value::Bool(true) => "yes".to_owned(),
        Value::Bool(false) => "no".to_owned(),
        Value::Number(number) => number.to_string(),
        Value::String(text) => format_string(text),
        Value::Array(items) if items.is_empty() => "nothing".to_owned(),
        Value::Array(items) => items.iter().map(format_value).collect::<Vec<_>>().join(" "),
        Value::Object(fields) => format_object(fields),
    }
}

/// Formats an enum variant and its contents, or the fields of a struct.
fn format_object(fields: &Map<String, Value>) -> String {
    let mut texts = fields.iter().map(|(name, value)| format!("{} {}", identifier_to_words(name), format_value(value)));
    match texts.next() {
        None => "nothing".to_owned(),
        Some(first_text) => texts.fold(first_text, |joined, text| format!("{joined}, {text}")),
    }
}

/// Formats a string. A URL is shortened to its path, and an embedded Redis command is decoded.
fn format_string(text: &str) -> String {
    if text.starts_with('*')
        && let Some(command) = decode_redis(text.as_bytes())
    {
        return format_decoded(&command);
    }
    let without_scheme = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
    match without_scheme.and_then(|without_scheme| without_scheme.split_once('/')) {
        Some((_, path)) => format!("…/{path}"),
        None => text.to_owned(),
    }
}

/// Converts an identifier to lowercase words: `AppendEntries` becomes `append entries`, and `last_term` becomes
/// `last term`.
fn identifier_to_words(name: &str) -> String {
    // The wire format calls the incarnation `life`.
    if name == "life" {
        return "incarnation".to_owned();
    }
    let mut text = String::new();
    for (index, ch) in name.char_indices() {
        match ch {
            '_' => text.push(' '),
            _ if ch.is_ascii_uppercase() && index > 0 => text.extend([' ', ch.to_ascii_lowercase()]),
            _ => text.push(ch.to_ascii_lowercase()),
        }
    }
    text
}

/// Returns a JSON object verbatim, followed by an ellipsis if it is truncated.
fn format_json(bytes: &[u8]) -> Option<String> {
    let text = String::from_utf8_lossy(bytes);
    let text = text.trim_end();
    let suffix = if text.ends_with('}') { "" } else { "…" };
    text.starts_with("{\"").then(|| format!("{text}{suffix}"))
}

fn format_http(HttpMessage { start, headers, body }: &HttpMessage) -> String {
    let mut text = match start {
        HttpStart::Request(method, path) => format!("{method} {path}"),
        HttpStart::Response(status) => format!("→ {status}"),
    };
    for (name, value) in headers {
        if ["location", "if-match", "effect"].contains(&name.as_str()) {
            text.extend([" ", &format_string(value)]);
        }
    }
    if !body.is_empty() {
        let body = serde_json::from_str::<Value>(body)
            .map_or_else(|_| format_string(body.trim()), |value| format_value(&value));
        text.extend([" ", &body]);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::format_message;
    use crate::net::frame::encode;

    fn encode_frame(json: &str) -> Vec<u8> {
        encode(&serde_json::from_str::<serde_json::Value>(json).expect("the text is valid JSON"))
    }

    #[test]
    fn formats_frame_payloads() {
        let store_frame = encode_frame(r#"{"Ask":[3,{"Store":{"key":"k7","last_value":"https://example.com/13/5"}}]}"#);
        assert_eq!(format_message(&store_frame).as_deref(), Some("store key k7, last value …/13/5"));
        let reply_frame = encode_frame(r#"{"Reply":[3,{"Ok":null}]}"#);
        assert_eq!(
            format_message(&[store_frame.clone(), reply_frame].concat()).as_deref(),
            Some("store key k7, last value …/13/5 · → ok nothing")
        );
        assert_eq!(format_message(&store_frame[..42]).as_deref(), Some("store key k7…"), "the message is truncated");
    }

    #[test]
    fn formats_http_requests_and_responses() {
        let request = b"PUT /k7 HTTP/1.1\r\nhost: n1\r\nif-match: \"3\"\r\n\r\nhttps://example.com/5";
        assert_eq!(format_message(request).as_deref(), Some("PUT /k7 \"3\" …/5"));
        let response =
            b"HTTP/1.1 307 Temporary Redirect\r\nlocation: https://example.com/5\r\ncontent-length: 0\r\n\r\n";
        assert_eq!(format_message(response).as_deref(), Some("→ 307 …/5"));
    }

    #[test]
    fn formats_redis_commands_and_replies() {
        assert_eq!(format_message(b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n").as_deref(), Some("SET k v"));
        assert_eq!(
            format_message(b"*2\r\n$3\r\nGET\r\n$1\r\nk\r\n*1\r\n$4\r\nPING\r\n").as_deref(),
            Some("GET k · PING")
        );
        for (response, expected) in
            [("+OK\r\n", "→ OK"), ("$-1\r\n", "→ nothing"), ("-ERR no\r\n", "→ error ERR no"), (":7\r\n", "→ 7")]
        {
            assert_eq!(format_message(response.as_bytes()).as_deref(), Some(expected));
        }
    }

    #[test]
    fn shows_a_json_object_verbatim() {
        let message = br#"{"type":"tell","messages":[1007]}"#;
        assert_eq!(
            format_message(&[&message[..], b"   "].concat()).as_deref(),
            Some(r#"{"type":"tell","messages":[1007]}"#)
        );
        assert_eq!(
            format_message(&message[..25]).as_deref(),
            Some(r#"{"type":"tell","messages"…"#),
            "the message is truncated"
        );
    }

    #[test]
    fn returns_none_for_unknown_formats() {
        for bytes in [&b""[..], b"\x00\x01\x02", b"hello there", b"*9999999999\r\n", b"$5\r\n", b"GET"] {
            assert_eq!(format_message(bytes), None, "{bytes:?}");
        }
    }
}
