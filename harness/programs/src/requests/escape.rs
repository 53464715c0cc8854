//! Inserts values into URLs, headers, JSON, markup and SQL, so that a value is never interpreted as
//! syntax. A captured value comes from the application under test and can contain any character.

use percent_encoding::{AsciiSet, CONTROLS, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value as Json;

use super::protocol::sql::Dialect;
use super::protocol::statements::{SqlState, scan_sql};
use super::template::{Part, RenderError, Template, Values};
use super::to_plain_text;

/// The characters that are not unreserved (RFC 3986, section 2.3).
const COMPONENT: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// The characters that cannot appear anywhere in a URL.
const FORBIDDEN: &AsciiSet =
    &CONTROLS.add(b' ').add(b'"').add(b'<').add(b'>').add(b'\\').add(b'^').add(b'`').add(b'{').add(b'|').add(b'}');

/// Encodes a path segment, a query parameter or a form field.
pub(super) fn url_component(text: &str) -> String {
    match text {
        // A server would treat these segments as references to a directory.
        "." | ".." => "%2E".repeat(text.len()),
        _ => utf8_percent_encode(text, COMPONENT).to_string(),
    }
}

/// Encodes only the characters that cannot appear anywhere in a URL, and removes the fragment.
pub(super) fn whole_url(text: &str) -> String {
    let without_fragment = text.split('#').next().unwrap_or_default();
    utf8_percent_encode(without_fragment, FORBIDDEN).to_string()
}

/// Encodes the control characters, which would end a header line. HTTP has no escape syntax for headers.
pub(super) fn header_value(text: &str) -> String {
    let encode = |text: String| {
        if text.contains(char::is_control) { utf8_percent_encode(&text, CONTROLS).to_string() } else { text }
    };
    text.chars().map(String::from).map(encode).collect()
}

/// Escapes the text or an attribute value of an XML or HTML document.
pub(super) fn markup(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;").replace('\'', "&#39;")
}

/// Fills in JSON text. A placeholder inside a string is escaped, and any other placeholder becomes a JSON value.
pub(super) fn json_text(template: &Template, values: &Values) -> Result<String, RenderError> {
    let (mut output, mut is_in_string, mut is_escaped) = (String::new(), false, false);
    for part in &template.0 {
        match part {
            Part::Literal(text) => {
                for character in text.chars() {
                    is_in_string ^= character == '"' && !is_escaped;
                    is_escaped = character == '\\' && !is_escaped;
                }
                output.push_str(text);
            }
            Part::Placeholder(placeholder) if is_escaped => return Err(placeholder.unusable("follows a backslash")),
            Part::Placeholder(placeholder) if is_in_string => {
                let quoted = Json::from(to_plain_text(&placeholder.value(values)?)).to_string();
                output.push_str(&quoted[1..quoted.len() - 1]);
            }
            Part::Placeholder(placeholder) => output.push_str(&placeholder.value(values)?.to_string()),
        }
    }
    Ok(output)
}

/// Fills in SQL text. A placeholder inside quotes is escaped, and any other placeholder becomes a literal.
pub(super) fn sql(template: &Template, values: &Values, dialect: Dialect) -> Result<String, RenderError> {
    let escape_quoted = |text: &str, quote: char, has_backslash_escapes: bool| {
        let text = text.replace(quote, &String::from_iter([quote, quote]));
        if has_backslash_escapes { text.replace('\\', "\\\\") } else { text }
    };
    let mut output = String::new();
    for part in &template.0 {
        let placeholder = match part {
            Part::Literal(text) => {
                output.push_str(text);
                continue;
            }
            Part::Placeholder(placeholder) => placeholder,
        };
        let value = placeholder.value(values)?;
        let (text, (state, is_dollar_quoted)) = (to_plain_text(&value), scan_sql(&output, dialect, |_| ()));
        if text.contains('\0') {
            return Err(placeholder.unusable("contains a NUL character, which SQL text cannot contain"));
        }
        if is_dollar_quoted && text.contains('$') {
            return Err(placeholder.unusable("contains `$`, which cannot be escaped inside dollar quotes"));
        }
        let follows_backslash = (output.len() - output.trim_end_matches('\\').len()) % 2 == 1;
        let escaped = match (state, value) {
            (SqlState::Comment(_), _) => String::new(),
            (SqlState::Quoted { has_backslash_escapes: true, .. }, _) if follows_backslash => {
                return Err(placeholder.unusable("follows a backslash"));
            }
            (SqlState::Quoted { quote, has_backslash_escapes }, _) => {
                escape_quoted(&text, quote, has_backslash_escapes)
            }
            // Without the space, a negative number after a minus sign would start a comment.
            (SqlState::Code, Json::Number(_)) if output.ends_with('-') => format!(" {text}"),
            (SqlState::Code, Json::Number(_) | Json::Bool(_) | Json::Null) => text,
            (SqlState::Code, _) => {
                // Without the space, a preceding `E` or quote would change how the literal is read.
                let separator = if output.ends_with(['e', 'E', '\'']) { " " } else { "" };
                format!("{separator}'{}'", escape_quoted(&text, '\'', dialect == Dialect::Mysql))
            }
        };
        output.push_str(&escaped);
    }
    Ok(output)
}
