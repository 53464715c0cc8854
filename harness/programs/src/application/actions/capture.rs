//! Takes values from a response, as the `capture` key specifies.

use serde_json::Value as Json;

use super::outcome::Reply;
use super::random_values::select;
use crate::requests::{CookieJar, Response};

/// The marker for the captured text in a pattern.
const VALUE_MARKER: &str = "{value}";

/// The maximum size of a captured value. A larger value counts as missing.
const MAX_VALUE_BYTES: usize = 16 << 10;

/// The location of a value in a response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Capture {
    /// The tokens of a JSON pointer (RFC 6901). The token `*` selects a random element of a list.
    Pointer(Vec<String>),
    /// A pattern in the text of the response.
    Text(Pattern),
    /// The name of an HTTP header, and a pattern in its value.
    Header(String, Pattern),
    /// The name of a cookie.
    Cookie(String),
}

/// The text before and after a value. An empty suffix means the end of the line.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Pattern {
    prefix: String,
    suffix: String,
}

impl Capture {
    /// Parses a location. An error completes a sentence that starts with the name of the config key.
    pub(super) fn parse(text: &str, is_http: bool) -> Result<Capture, &'static str> {
        let capture = if let Some(rest) = text.strip_prefix("header:") {
            let (name, pattern) = rest.trim().split_once(' ').unwrap_or((rest.trim(), VALUE_MARKER));
            Pattern::parse(pattern)
                .filter(|_| !name.is_empty())
                .map(|pattern| Capture::Header(name.to_owned(), pattern))
        } else if let Some(name) = text.strip_prefix("cookie:") {
            Some(Capture::Cookie(name.trim().to_owned()))
        } else if text.contains(VALUE_MARKER) {
            Pattern::parse(text).map(Capture::Text)
        } else {
            let unescape = |token: &str| token.replace("~1", "/").replace("~0", "~");
            text.strip_prefix('/').map(|pointer| Capture::Pointer(pointer.split('/').map(unescape).collect()))
        };
        match capture {
            None => Err(
                "is not a location; write a JSON pointer such as \"/id\", \"header:Location\", \"cookie:NAME\", or \
                         a pattern with one `{value}`, such as \"order {value} created\"",
            ),
            Some(Capture::Header(..) | Capture::Cookie(_)) if !is_http => {
                Err("needs an HTTP request; write a JSON pointer or a pattern")
            }
            Some(capture) => Ok(capture),
        }
    }

    /// Returns the value, or `None` if it is missing, null or empty. `random_number` selects the element for `*`.
    pub(super) fn extract(&self, reply: &Reply, cookies: &CookieJar, random_number: u64) -> Option<Json> {
        let value = match self {
            Capture::Pointer(tokens) => {
                let document = to_json(reply, tokens)?;
                tokens.iter().try_fold(&document, |json, token| descend(json, token, random_number))?.clone()
            }
            Capture::Text(pattern) => pattern.find(&reply.text())?.into(),
            Capture::Header(name, pattern) => {
                let Reply::Service(Response::Http(response)) = reply else { return None };
                let responses = std::iter::once(response).chain(&response.redirects);
                let mut headers = responses.flat_map(|response| response.headers.get_all(name));
                headers.find_map(|header| pattern.find(header.to_str().ok()?))?.into()
            }
            Capture::Cookie(name) => cookies.value(name)?.into(),
        };
        (!value.is_null() && value != "" && value.to_string().len() <= MAX_VALUE_BYTES).then_some(value)
    }
}

impl Pattern {
    fn parse(text: &str) -> Option<Pattern> {
        let (prefix, suffix) = text.split_once(VALUE_MARKER).filter(|(_, suffix)| !suffix.contains(VALUE_MARKER))?;
        Some(Pattern { prefix: prefix.to_owned(), suffix: suffix.to_owned() })
    }

    fn find<'t>(&self, text: &'t str) -> Option<&'t str> {
        let (_, rest) = text.split_once(&self.prefix)?;
        let value = if self.suffix.is_empty() { rest.lines().next()? } else { rest.split_once(&self.suffix)?.0 };
        Some(value.trim())
    }
}

/// Returns the document that a pointer applies to. For SQL, a pointer that starts with a column name applies to the
/// first row, and any other pointer applies to the list of rows.
fn to_json(reply: &Reply, tokens: &[String]) -> Option<Json> {
    match reply {
        Reply::Service(Response::Sql(table)) => {
            let to_object = |row: &Vec<Json>| table.columns.iter().cloned().zip(row.iter().cloned()).collect::<Json>();
            let mut rows = table.rows.iter().map(to_object);
            if table.columns.contains(tokens.first()?) { rows.next() } else { Some(rows.collect()) }
        }
        Reply::Service(Response::Redis(list @ Json::Array(_))) => Some(list.clone()),
        _ => serde_json::from_str(&reply.text()).ok(),
    }
}

fn descend<'j>(json: &'j Json, token: &str, random_number: u64) -> Option<&'j Json> {
    match json {
        Json::Array(items) if token == "*" && !items.is_empty() => Some(select(items, random_number)),
        Json::Array(items) => items.get(token.parse::<usize>().ok()?),
        _ => json.get(token),
    }
}
