//! What a message says, in a line that a person reads: `store ixFMSg, value …/13/553, version 4`.
//!
//! Nothing is known here of any protocol but its form: frames of JSON between nodes, objects of JSON, HTTP, and the protocol of
//! Redis. Whatever has another form has no text.

use serde_json::{Map, Value};

use super::frame::{self, HEAD_BYTES};

/// What is between several messages that were sent as one.
const BETWEEN: &str = " · ";

/// The text of a message, of which the end may be missing; `None` where its form is not known.
pub fn text(bytes: &[u8]) -> Option<String> {
    frames(bytes).or_else(|| redis(bytes)).or_else(|| http(bytes)).or_else(|| json(bytes))
}

fn frames(mut bytes: &[u8]) -> Option<String> {
    let mut texts = Vec::new();
    while let Some(length_bytes) = frame::length_bytes(bytes) {
        let body = &bytes[HEAD_BYTES..];
        let Some(whole) = body.get(..length_bytes) else {
            texts.push(torn(body));
            break;
        };
        texts.push(serde_json::from_slice(whole).map_or_else(|_| "damaged".to_owned(), |value| framed(&value)));
        bytes = &body[length_bytes..];
    }
    (!texts.is_empty()).then(|| texts.join(BETWEEN))
}

/// What a frame on a link between nodes carries, without the number by which a reply finds its request.
fn framed(frame: &Value) -> String {
    let carried = frame.as_object().and_then(|one| one.iter().next());
    match carried.map(|(name, carried)| (name.as_str(), carried)) {
        Some(("Hello", _)) => "hello".to_owned(),
        Some(("Tell", message)) => plain(message),
        Some(("Ask", Value::Array(asked))) if asked.len() == 2 => plain(&asked[1]),
        Some(("Reply", Value::Array(reply))) if reply.len() == 2 => format!("→ {}", plain(&reply[1])),
        _ => plain(frame),
    }
}

/// A value without the marks that only a program needs.
fn plain(value: &Value) -> String {
    match value {
        Value::Null => "nothing".to_owned(),
        Value::Bool(true) => "yes".to_owned(),
        Value::Bool(false) => "no".to_owned(),
        Value::Number(number) => number.to_string(),
        Value::String(text) => named(text),
        Value::Array(items) if items.is_empty() => "nothing".to_owned(),
        Value::Array(items) => items.iter().map(plain).collect::<Vec<_>>().join(" "),
        Value::Object(fields) => object(fields),
    }
}

/// A variant of a message with what it holds, or the fields of a record.
fn object(fields: &Map<String, Value>) -> String {
    let mut texts = fields.iter().map(|(name, value)| format!("{} {}", spaced(name), plain(value)));
    match texts.next() {
        None => "nothing".to_owned(),
        Some(first) => texts.fold(first, |all, text| format!("{all}, {text}")),
    }
}

/// A url without what all urls of a run have in common; the name of a variant in small letters.
fn named(text: &str) -> String {
    if text.starts_with('*')
        && let Some(command) = redis(text.as_bytes())
    {
        return command;
    }
    let address = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
    match address.and_then(|address| address.split_once('/')) {
        Some((_, path)) => format!("…/{path}"),
        None => text.to_owned(),
    }
}

/// `AppendEntries` as `append entries`, `last_term` as `last term`; any other word as it is.
fn spaced(name: &str) -> String {
    // messages have kept the name that incarnations had in version 0.1.0
    if name == "life" {
        return "incarnation".to_owned();
    }
    let mut text = String::new();
    for (at, letter) in name.char_indices() {
        match letter {
            '_' => text.push(' '),
            _ if letter.is_ascii_uppercase() && at > 0 => text.extend([' ', letter.to_ascii_lowercase()]),
            _ => text.push(letter.to_ascii_lowercase()),
        }
    }
    text
}

/// The beginning of a frame that is longer than what was kept of it: as much as can be read.
fn torn(body: &[u8]) -> String {
    let body = String::from_utf8_lossy(body);
    let ends = std::iter::once(body.len()).chain(body.rmatch_indices(',').map(|(at, _)| at)).take(MOST_ENDS);
    let value = ends.into_iter().find_map(|end| serde_json::from_str(&closed(&body[..end])).ok());
    value.map_or_else(|| "…".to_owned(), |value| format!("{}…", framed(&value)))
}

/// So many places are tried at which the beginning of a frame may end.
const MOST_ENDS: usize = 8;

/// The beginning of a JSON text, with an end to all that is open in it.
fn closed(beginning: &str) -> String {
    let (mut open, mut is_text, mut is_escaped) = (Vec::new(), false, false);
    for letter in beginning.chars() {
        match letter {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = is_text,
            '"' => is_text = !is_text,
            _ if is_text => {}
            '{' => open.push('}'),
            '[' => open.push(']'),
            '}' | ']' => drop(open.pop()),
            _ => {}
        }
    }
    let text = if is_text { "\"" } else { "" };
    format!("{beginning}{text}{}", open.iter().rev().collect::<String>())
}

/// An object of JSON, as whoever wrote it knows it.
fn json(bytes: &[u8]) -> Option<String> {
    let text = String::from_utf8_lossy(bytes);
    let text = text.trim_end();
    let end = if text.ends_with('}') { "" } else { "…" };
    text.starts_with("{\"").then(|| format!("{text}{end}"))
}

fn http(bytes: &[u8]) -> Option<String> {
    let all = String::from_utf8_lossy(bytes);
    let (head, body) = all.split_once("\r\n\r\n").unwrap_or((&all, ""));
    let mut lines = head.lines();
    let words: Vec<&str> = lines.next()?.split(' ').collect();
    let mut text = match words[..] {
        [version, status, ..] if version.starts_with("HTTP/") => format!("→ {status}"),
        [method, path, version] if version.starts_with("HTTP/") => format!("{method} {path}"),
        _ => return None,
    };
    for (name, value) in lines.filter_map(|line| line.split_once(':')) {
        if ["location", "if-match", "effect"].contains(&name.to_ascii_lowercase().as_str()) {
            text.extend([" ", &named(value.trim())]);
        }
    }
    if !body.is_empty() {
        let body = serde_json::from_str::<Value>(body).map_or_else(|_| named(body.trim()), |value| plain(&value));
        text.extend([" ", &body]);
    }
    Some(text)
}

fn redis(bytes: &[u8]) -> Option<String> {
    let all = String::from_utf8_lossy(bytes);
    let mut lines = all.split("\r\n").peekable();
    let mut texts = Vec::new();
    while lines.peek().is_some_and(|line| !line.is_empty()) {
        texts.push(redis_value(&mut lines)?);
    }
    let is_command = bytes.first() == Some(&b'*') && !bytes.starts_with(b"*-1");
    (!texts.is_empty()).then(|| format!("{}{}", if is_command { "" } else { "→ " }, texts.join(BETWEEN)))
}

fn redis_value<'a>(lines: &mut impl Iterator<Item = &'a str>) -> Option<String> {
    let line = lines.next()?;
    let (kind, rest) = line.split_at_checked(1)?;
    match kind {
        "+" | ":" => Some(rest.to_owned()),
        "-" => Some(format!("error {rest}")),
        "_" => Some("nothing".to_owned()),
        "$" | "*" if rest == "-1" => Some("nothing".to_owned()),
        "$" => {
            let length = rest.parse::<usize>().ok()?;
            lines.next().filter(|text| !text.is_empty() || length == 0).map(named)
        }
        "*" => {
            let many = rest.parse::<usize>().ok()?;
            let items: Vec<String> = (0..many).map_while(|_| redis_value(lines)).collect();
            match (many, items.is_empty()) {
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
    use super::text;
    use crate::net::frame::encode;

    fn frame(json: &str) -> Vec<u8> {
        encode(&serde_json::from_str::<serde_json::Value>(json).expect("the text is valid JSON"))
    }

    #[test]
    fn frames_say_what_they_carry() {
        let store = frame(r#"{"Ask":[3,{"Store":{"key":"k7","last_value":"https://example.com/13/5"}}]}"#);
        assert_eq!(text(&store).as_deref(), Some("store key k7, last value …/13/5"));
        let reply = frame(r#"{"Reply":[3,{"Ok":null}]}"#);
        assert_eq!(
            text(&[store.clone(), reply].concat()).as_deref(),
            Some("store key k7, last value …/13/5 · → ok nothing")
        );
        assert_eq!(text(&store[..42]).as_deref(), Some("store key k7…"), "the message is truncated");
    }

    #[test]
    fn http_says_what_is_asked_and_answered() {
        let request = b"PUT /k7 HTTP/1.1\r\nhost: n1\r\nif-match: \"3\"\r\n\r\nhttps://example.com/5";
        assert_eq!(text(request).as_deref(), Some("PUT /k7 \"3\" …/5"));
        let answer = b"HTTP/1.1 307 Temporary Redirect\r\nlocation: https://example.com/5\r\ncontent-length: 0\r\n\r\n";
        assert_eq!(text(answer).as_deref(), Some("→ 307 …/5"));
    }

    #[test]
    fn redis_says_its_commands_and_answers() {
        assert_eq!(text(b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n").as_deref(), Some("SET k v"));
        assert_eq!(text(b"*2\r\n$3\r\nGET\r\n$1\r\nk\r\n*1\r\n$4\r\nPING\r\n").as_deref(), Some("GET k · PING"));
        for (answer, said) in
            [("+OK\r\n", "→ OK"), ("$-1\r\n", "→ nothing"), ("-ERR no\r\n", "→ error ERR no"), (":7\r\n", "→ 7")]
        {
            assert_eq!(text(answer.as_bytes()).as_deref(), Some(said));
        }
    }

    #[test]
    fn an_object_of_json_is_shown_as_it_is() {
        let tell = br#"{"type":"tell","messages":[1007]}"#;
        assert_eq!(text(&[&tell[..], b"   "].concat()).as_deref(), Some(r#"{"type":"tell","messages":[1007]}"#));
        assert_eq!(text(&tell[..25]).as_deref(), Some(r#"{"type":"tell","messages"…"#), "the message is truncated");
    }

    #[test]
    fn what_has_another_form_has_no_text() {
        for bytes in [&b""[..], b"\x00\x01\x02", b"hello there", b"*9999999999\r\n", b"$5\r\n", b"GET"] {
            assert_eq!(text(bytes), None, "{bytes:?}");
        }
    }
}
