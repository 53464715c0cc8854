//! Takes values from a response, as the `capture` key specifies.

use serde_json::Value as Json;

use super::outcome::Reply;
use crate::config_types::VALUE_PLACEHOLDER;
use crate::requests::{CookieJar, Pick, Response, Selector};

/// The maximum size of a captured value. A larger value counts as missing.
const MAX_VALUE_BYTES: usize = 16 << 10;

/// The location of a value in a response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Capture {
    /// A part of the body. In a pointer, `*` selects a random element of a list.
    Body(Selector),
    /// The name of an HTTP header, and a pattern in its value.
    Header(String, Selector),
    /// The name of a cookie.
    Cookie(String),
}

impl Capture {
    /// Parses a location. An error completes a sentence that starts with the name of the config key.
    pub(super) fn parse(text: &str, is_http: bool) -> Result<Capture, &'static str> {
        let capture = if let Some(rest) = text.strip_prefix("header:") {
            let (name, pattern) = rest.trim().split_once(' ').unwrap_or((rest.trim(), VALUE_PLACEHOLDER));
            Selector::parse(pattern)
                .filter(|_| !name.is_empty() && pattern.contains(VALUE_PLACEHOLDER))
                .map(|pattern| Capture::Header(name.to_owned(), pattern))
        } else if let Some(name) = text.strip_prefix("cookie:") {
            Some(Capture::Cookie(name.trim().to_owned()))
        } else {
            Selector::parse(text).map(Capture::Body)
        };
        match capture.filter(|_| text.matches(VALUE_PLACEHOLDER).count() <= 1) {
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
        let select = |selector: &Selector, document| {
            Some(selector.select(document, Pick::One(random_number)).ok().filter(|selection| selection.is_found)?.value)
        };
        let value = match self {
            Capture::Body(selector @ Selector::Pointer(tokens)) => select(selector, to_json(reply, tokens)?)?,
            Capture::Body(pattern) => select(pattern, reply.text().into())?,
            Capture::Header(name, pattern) => {
                let Reply::Service(Response::Http(response)) = reply else { return None };
                let responses = std::iter::once(response).chain(&response.redirects);
                let mut headers = responses.flat_map(|response| response.headers.get_all(name));
                headers.find_map(|header| select(pattern, header.to_str().ok()?.into()))?
            }
            Capture::Cookie(name) => cookies.value(name)?.into(),
        };
        (!value.is_null() && value != "" && value.to_string().len() <= MAX_VALUE_BYTES).then_some(value)
    }
}

/// Returns the document that a pointer applies to. For SQL, a pointer that starts with a column name applies to the
/// first row, and any other pointer applies to the list of rows.
fn to_json(reply: &Reply, tokens: &[String]) -> Option<Json> {
    match reply {
        Reply::Service(Response::Sql(table)) => {
            let to_object =
                |row: &Vec<Json>| table.column_names.iter().cloned().zip(row.iter().cloned()).collect::<Json>();
            let mut rows = table.rows.iter().map(to_object);
            if table.column_names.contains(tokens.first()?) { rows.next() } else { Some(rows.collect()) }
        }
        Reply::Service(Response::Redis(list @ Json::Array(_))) => Some(list.clone()),
        _ => Some(reply.text().into()),
    }
}
