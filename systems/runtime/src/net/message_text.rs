//! Formats a message as one human-readable line, such as `store ixFMSg, value …/13/553, version 4`.
//!
//! This module understands only wire formats, not the protocols built on them. It supports JSON frames between nodes,
//! plain JSON objects, HTTP and the Redis protocol.

use serde_json::{Map, Value};

use super::frame::{self, HEADER_BYTES};
#[doc(hidden)]
pub use crate::compat::in_net_message_text::*;

/// The separator between messages that were sent in a single write.
const SEPARATOR: &str = " · ";

/// Formats a message, which may be truncated. Returns `None` if the wire format is not recognized.
pub fn format_message(bytes: &[u8]) -> Option<String> {
    format_frames(bytes).or_else(|| format_redis(bytes)).or_else(|| format_http(bytes)).or_else(|| format_json(bytes))
}

fn format_frames(mut bytes: &[u8]) -> Option<String> {
    let mut texts = Vec::new();
    while let Some(body_len) = frame::body_length(bytes) {
        let body = &bytes[HEADER_BYTES..];
        let Some(complete_body) = body.get(..body_len) else {
            texts.push(format_truncated_frame(body));
            break;
        };
        texts.push(
            serde_json::from_slice(complete_body).map_or_else(|_| "damaged".to_owned(), |value| format_frame(&value)),
        );
        bytes = &body[body_len..];
    }
    (!texts.is_empty()).then(|| texts.join(SEPARATOR))
}

/// Formats the payload of a frame between nodes, omitting the request ID.
fn format_frame(frame: &Value) -> String {
    let payload = frame.as_object().and_then(|fields| fields.iter().next());
    match payload.map(|(name, payload)| (name.as_str(), payload)) {
        Some(("Hello", _)) => "hello".to_owned(),
        Some(("Tell", message)) => format_value(message),
        Some(("Ask", Value::Array(request))) if request.len() == 2 => format_value(&request[1]),
        Some(("Reply", Value::Array(reply))) if reply.len() == 2 => format!("→ {}", format_value(&reply[1])),
        _ => format_value(frame),
    }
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
        && let Some(command) = format_redis(text.as_bytes())
    {
        return command;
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
    // The wire format calls the incarnation `life`, for compatibility with version 0.1.0.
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

/// Formats as much as possible of a frame whose body was truncated.
fn format_truncated_frame(body: &[u8]) -> String {
    let body = String::from_utf8_lossy(body);
    let end_offsets =
        std::iter::once(body.len()).chain(body.rmatch_indices(',').map(|(offset, _)| offset)).take(MAX_PARSE_ATTEMPTS);
    let value = end_offsets.into_iter().find_map(|end| serde_json::from_str(&close_json_prefix(&body[..end])).ok());
    value.map_or_else(|| "…".to_owned(), |value| format!("{}…", format_frame(&value)))
}

/// The maximum number of end offsets to try when parsing a truncated frame.
const MAX_PARSE_ATTEMPTS: usize = 8;

/// Completes a JSON prefix by closing any open string, array and object.
fn close_json_prefix(prefix: &str) -> String {
    let (mut closing_brackets, mut in_string, mut is_escaped) = (Vec::new(), false, false);
    for ch in prefix.chars() {
        match ch {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = in_string,
            '"' => in_string = !in_string,
            _ if in_string => {}
            '{' => closing_brackets.push('}'),
            '[' => closing_brackets.push(']'),
            '}' | ']' => drop(closing_brackets.pop()),
            _ => {}
        }
    }
    let closing_quote = if in_string { "\"" } else { "" };
    format!("{prefix}{closing_quote}{}", closing_brackets.iter().rev().collect::<String>())
}

/// Returns a JSON object verbatim, followed by an ellipsis if it is truncated.
fn format_json(bytes: &[u8]) -> Option<String> {
    let text = String::from_utf8_lossy(bytes);
    let text = text.trim_end();
    let suffix = if text.ends_with('}') { "" } else { "…" };
    text.starts_with("{\"").then(|| format!("{text}{suffix}"))
}

fn format_http(bytes: &[u8]) -> Option<String> {
    let message = String::from_utf8_lossy(bytes);
    let (head, body) = message.split_once("\r\n\r\n").unwrap_or((&message, ""));
    let mut lines = head.lines();
    let words: Vec<&str> = lines.next()?.split(' ').collect();
    let mut text = match words[..] {
        [version, status, ..] if version.starts_with("HTTP/") => format!("→ {status}"),
        [method, path, version] if version.starts_with("HTTP/") => format!("{method} {path}"),
        _ => return None,
    };
    for (name, value) in lines.filter_map(|line| line.split_once(':')) {
        if ["location", "if-match", "effect"].contains(&name.to_ascii_lowercase().as_str()) {
            text.extend([" ", &format_string(value.trim())]);
        }
    }
    if !body.is_empty() {
        let body = serde_json::from_str::<Value>(body)
            .map_or_else(|_| format_string(body.trim()), |value| format_value(&value));
        text.extend([" ", &body]);
    }
    Some(text)
}

fn format_redis(bytes: &[u8]) -> Option<String> {
    let message = String::from_utf8_lossy(bytes);
    let mut lines = message.split("\r\n").peekable();
    let mut texts = Vec::new();
    while lines.peek().is_some_and(|line| !line.is_empty()) {
        texts.push(format_redis_value(&mut lines)?);
    }
    let is_command = bytes.first() == Some(&b'*') && !bytes.starts_with(b"*-1");
    (!texts.is_empty()).then(|| format!("{}{}", if is_command { "" } else { "→ " }, texts.join(SEPARATOR)))
}

fn format_redis_value<'a>(lines: &mut impl Iterator<Item = &'a str>) -> Option<String> {
    let line = lines.next()?;
    let (type_prefix, rest) = line.split_at_checked(1)?;
    match type_prefix {
        "+" | ":" => Some(rest.to_owned()),
        "-" => Some(format!("error {rest}")),
        "_" => Some("nothing".to_owned()),
        "$" | "*" if rest == "-1" => Some("nothing".to_owned()),
        "$" => {
            let length = rest.parse::<usize>().ok()?;
            lines.next().filter(|text| !text.is_empty() || length == 0).map(format_string)
        }
        "*" => {
            let item_count = rest.parse::<usize>().ok()?;
            let items: Vec<String> = (0..item_count).map_while(|_| format_redis_value(lines)).collect();
            match (item_count, items.is_empty()) {
                (0, _) => Some("nothing".to_owned()),
                (_, true) => None,
                (_, false) => Some(items.join(" ")),
            }
        }
        _ => None,
    }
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
