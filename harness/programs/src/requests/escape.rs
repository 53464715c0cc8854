//! Inserts values into URLs, headers, JSON, markup, SQL and shell scripts, so that a value is never interpreted as
//! syntax. A captured value comes from the application under test and can contain any character.

use std::fmt::Write;

use serde_json::Value as Json;

use super::protocol::sql::Dialect;
use super::template::{Part, RenderError, Template, Values};
use super::values::to_plain_text;

fn percent_encode(text: &str, is_kept: fn(char) -> bool) -> String {
    let mut encoded = String::new();
    for character in text.chars() {
        if is_kept(character) {
            encoded.push(character);
        } else {
            for byte in character.encode_utf8(&mut [0; 4]).bytes() {
                write!(encoded, "%{byte:02X}").expect("writing to a string succeeds");
            }
        }
    }
    encoded
}

/// Encodes a path segment, a query parameter or a form field (RFC 3986, section 2.3).
pub(super) fn url_component(text: &str) -> String {
    match text {
        // A server would treat these segments as references to a directory.
        "." | ".." => "%2E".repeat(text.len()),
        _ => percent_encode(text, |character| character.is_ascii_alphanumeric() || "-._~".contains(character)),
    }
}

/// Encodes only the characters that cannot appear anywhere in a URL, and removes the fragment.
pub(super) fn whole_url(text: &str) -> String {
    let without_fragment = text.split('#').next().unwrap_or_default();
    percent_encode(without_fragment, |character| character.is_ascii_graphic() && !"\"<>\\^`{|}".contains(character))
}

/// Encodes the control characters, which would end a header line. HTTP has no escape syntax for headers.
pub(super) fn header_value(text: &str) -> String {
    percent_encode(text, |character| !character.is_control())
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

/// The lexical state at a position in SQL text.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SqlState {
    Code,
    /// Inside a string or a quoted identifier.
    Quoted {
        quote: char,
        has_backslash_escapes: bool,
    },
    /// Inside a comment that ends with the given text.
    Comment(&'static str),
}

/// Returns the state at the end of `sql`, and whether a PostgreSQL dollar quote is open. The text inside dollar quotes
/// is scanned as code, because it is usually the body of a `DO` block.
fn scan_sql(sql: &str, dialect: Dialect) -> (SqlState, bool) {
    let is_mysql = dialect == Dialect::Mysql;
    let is_word_char = |character: char| character.is_alphanumeric() || character == '_';
    let (mut state, mut dollar_tag, mut offset) = (SqlState::Code, None, 0);
    while let Some(character) = sql[offset..].chars().next() {
        let (before, rest) = sql.split_at(offset);
        let mut length = character.len_utf8();
        match (state, dollar_tag) {
            (_, Some(tag)) if rest.starts_with(tag) => {
                (state, dollar_tag, length) = (SqlState::Code, None, str::len(tag));
            }
            (SqlState::Code, None) if character == '$' && !is_mysql && !before.ends_with(is_word_char) => {
                if let Some(after) = rest[1..].trim_start_matches(is_word_char).strip_prefix('$') {
                    length = rest.len() - after.len();
                    dollar_tag = Some(&rest[..length]);
                }
            }
            (SqlState::Code, _) if matches!(character, '\'' | '"') || is_mysql && character == '`' => {
                let has_e_prefix = before.strip_suffix(['e', 'E']).is_some_and(|text| !text.ends_with(is_word_char));
                let has_backslash_escapes = if is_mysql { character != '`' } else { character == '\'' && has_e_prefix };
                state = SqlState::Quoted { quote: character, has_backslash_escapes };
            }
            (SqlState::Code, _) if rest.starts_with("/*") => (state, length) = (SqlState::Comment("*/"), 2),
            (SqlState::Code, _)
                if rest.starts_with(if is_mysql { "-- " } else { "--" }) || is_mysql && character == '#' =>
            {
                state = SqlState::Comment("\n");
            }
            (SqlState::Quoted { has_backslash_escapes: true, .. }, _) if character == '\\' => {
                length += rest[1..].chars().next().map_or(0, char::len_utf8);
            }
            (SqlState::Quoted { quote, .. }, _) if character == quote && rest[1..].starts_with(quote) => length = 2,
            (SqlState::Quoted { quote, .. }, _) if character == quote => state = SqlState::Code,
            (SqlState::Comment(end), _) if rest.starts_with(end) => (state, length) = (SqlState::Code, end.len()),
            _ => {}
        }
        offset += length;
    }
    (state, dollar_tag.is_some())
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
        let (text, (state, is_dollar_quoted)) = (to_plain_text(&value), scan_sql(&output, dialect));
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

/// Fills in a shell script. A value with special characters is added to `environment`, and the script refers to the
/// variable. The shell therefore never parses the value.
pub(crate) fn shell(
    template: &Template,
    values: &Values,
    environment: &mut Vec<(String, String)>,
) -> Result<String, RenderError> {
    let mut script = String::new();
    for part in &template.0 {
        let text = match part {
            Part::Literal(text) => {
                script.push_str(text);
                continue;
            }
            Part::Placeholder(placeholder) => to_plain_text(&placeholder.value(values)?),
        };
        if !text.is_empty()
            && text.chars().all(|character| character.is_ascii_alphanumeric() || "-_.".contains(character))
        {
            script.push_str(&text);
            continue;
        }
        let variable = format!("NETSPLIT_VALUE_{}", environment.len() + 1);
        let (opening, closing) = match open_shell_quote(&script) {
            Some('"') => ("", ""),
            Some('\'') => ("'\"", "\"'"),
            _ => ("\"", "\""),
        };
        write!(script, "{opening}${{{variable}}}{closing}").expect("writing to a string succeeds");
        environment.push((variable, text));
    }
    Ok(script)
}

/// Returns the innermost quote or parenthesis that is open at the end of `script`.
fn open_shell_quote(script: &str) -> Option<char> {
    let (mut open, mut characters, mut previous) = (Vec::new(), script.chars(), ' ');
    while let Some(character) = characters.next() {
        match (open.last().copied(), character) {
            (Some('\''), '\'') | (Some('"'), '"') | (Some('('), ')') => drop(open.pop()),
            (Some('\''), _) => {}
            (_, '\\') => drop(characters.next()),
            (Some('"'), '(') if previous == '$' => open.push('('),
            (None | Some('('), '#') if previous.is_whitespace() => drop(characters.find(|next| *next == '\n')),
            (None | Some('('), '\'' | '"' | '(') => open.push(character),
            _ => {}
        }
        previous = character;
    }
    open.pop()
}
