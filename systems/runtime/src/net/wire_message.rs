//! Decodes a recorded message, which may be truncated.
//!
//! This module understands only wire formats, not the protocols built on them: JSON frames between nodes, HTTP and the Redis
//! protocol. The parsers of the nodes cannot serve here, because they reject a truncated message.

use serde_json::Value;

use super::frame::{self, HEADER_BYTES};

/// The contents of one write to a socket.
#[derive(Clone, Debug, PartialEq)]
pub enum WireMessage {
    /// Frames between nodes.
    Frames(Vec<Frame>),
    /// Redis commands, each of which is an array of words.
    RedisCommands(Vec<Value>),
    /// The replies to Redis commands.
    RedisReplies(Vec<Value>),
    /// An HTTP request or response.
    Http(HttpMessage),
}

/// A frame between nodes, without its request ID.
#[derive(Clone, Debug, PartialEq)]
pub struct Frame {
    /// The contents, or `None` if they are not JSON.
    pub body: Option<FrameBody>,
    /// Whether the recording has only the start of the frame.
    pub is_truncated: bool,
}

/// The contents of a [`Frame`].
#[derive(Clone, Debug, PartialEq)]
pub enum FrameBody {
    /// The greeting that opens a link.
    Hello,
    /// A request or a one-way message.
    Request(Value),
    /// The reply to a request.
    Reply(Value),
}

/// An HTTP request or response.
#[derive(Clone, Debug, PartialEq)]
pub struct HttpMessage {
    /// The first line.
    pub start: HttpStart,
    /// The headers, with their names in lowercase.
    pub headers: Vec<(String, String)>,
    /// The body.
    pub body: String,
}

/// The first line of an [`HttpMessage`].
#[derive(Clone, Debug, PartialEq)]
pub enum HttpStart {
    /// The method and the path of a request.
    Request(String, String),
    /// The status of a response.
    Response(String),
}

impl WireMessage {
    /// Returns `None` if the wire format is not recognized.
    pub fn decode(bytes: &[u8]) -> Option<WireMessage> {
        decode_frames(bytes).or_else(|| decode_redis(bytes)).or_else(|| decode_http(bytes))
    }
}

fn decode_frames(mut bytes: &[u8]) -> Option<WireMessage> {
    let mut frames = Vec::new();
    while let Some(body_len) = frame::body_length(bytes) {
        let body = &bytes[HEADER_BYTES..];
        let Some(complete_body) = body.get(..body_len) else {
            frames.push(Frame { body: parse_json_prefix(body).map(frame_body), is_truncated: true });
            break;
        };
        frames.push(Frame { body: serde_json::from_slice(complete_body).ok().map(frame_body), is_truncated: false });
        bytes = &body[body_len..];
    }
    (!frames.is_empty()).then_some(WireMessage::Frames(frames))
}

fn frame_body(frame: Value) -> FrameBody {
    let payload = frame.as_object().and_then(|fields| fields.iter().next());
    match payload.map(|(name, payload)| (name.as_str(), payload)) {
        Some(("Hello", _)) => FrameBody::Hello,
        Some(("Tell", message)) => FrameBody::Request(message.clone()),
        Some(("Ask", Value::Array(request))) if request.len() == 2 => FrameBody::Request(request[1].clone()),
        Some(("Reply", Value::Array(reply))) if reply.len() == 2 => FrameBody::Reply(reply[1].clone()),
        _ => FrameBody::Request(frame),
    }
}

/// Parses as much as possible of a truncated JSON value.
fn parse_json_prefix(body: &[u8]) -> Option<Value> {
    let body = String::from_utf8_lossy(body);
    let end_offsets =
        std::iter::once(body.len()).chain(body.rmatch_indices(',').map(|(offset, _)| offset)).take(MAX_PARSE_ATTEMPTS);
    end_offsets.into_iter().find_map(|end| serde_json::from_str(&close_json_prefix(&body[..end])).ok())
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

fn decode_http(bytes: &[u8]) -> Option<WireMessage> {
    let message = String::from_utf8_lossy(bytes);
    let (head, body) = message.split_once("\r\n\r\n").unwrap_or((&message, ""));
    let mut lines = head.lines();

    let words: Vec<&str> = lines.next()?.split(' ').collect();
    let start = match words[..] {
        [version, status, ..] if version.starts_with("HTTP/") => HttpStart::Response(status.into()),
        [method, path, version] if version.starts_with("HTTP/") => HttpStart::Request(method.into(), path.into()),
        _ => return None,
    };

    let fields = lines.filter_map(|line| line.split_once(':'));
    let headers = fields.map(|(name, value)| (name.to_ascii_lowercase(), value.trim().to_owned())).collect();
    Some(WireMessage::Http(HttpMessage { start, headers, body: body.into() }))
}

pub(super) fn decode_redis(bytes: &[u8]) -> Option<WireMessage> {
    let message = String::from_utf8_lossy(bytes);
    let mut lines = message.split("\r\n").peekable();
    let mut values = Vec::new();
    while lines.peek().is_some_and(|line| !line.is_empty()) {
        values.push(decode_redis_value(&mut lines)?);
    }

    let is_command = bytes.starts_with(b"*") && !bytes.starts_with(b"*-1");
    let message = if is_command { WireMessage::RedisCommands } else { WireMessage::RedisReplies };
    (!values.is_empty()).then(|| message(values))
}

fn decode_redis_value<'a>(lines: &mut impl Iterator<Item = &'a str>) -> Option<Value> {
    let line = lines.next()?;
    let (type_prefix, rest) = line.split_at_checked(1)?;
    match type_prefix {
        "+" | ":" => Some(rest.into()),
        "-" => Some(format!("error {rest}").into()),
        "_" => Some(Value::Null),
        "$" | "*" if rest == "-1" => Some(Value::Null),
        "$" => {
            let length = rest.parse::<usize>().ok()?;
            lines.next().filter(|text| !text.is_empty() || length == 0).map(Value::from)
        }
        "*" => {
            let item_count = rest.parse::<usize>().ok()?;
            let items: Vec<Value> = (0..item_count).map_while(|_| decode_redis_value(lines)).collect();
            (item_count == 0 || !items.is_empty()).then_some(Value::Array(items))
        }
        _ => None,
    }
}
