//! Parses `.env` files and the files of `env_file`, with the syntax that Docker Compose accepts.

use std::path::Path;

use crate::compose::interpolation::{Lookup, interpolate};
use crate::compose::session::Session;
use crate::compose::{Location, Result, Variables};

/// Adds the variables of a file to `variables`. A value can refer to the variables of `lookup`, which take precedence,
/// and to the variables that are already defined.
pub(crate) fn read(
    path: &Path,
    reference: &Location,
    lookup: Lookup<'_>,
    variables: &mut Variables,
    session: &mut Session,
) -> Result<()> {
    let text = session.read_file(path, reference)?;
    let (mut rest, mut line, mut counted_bytes) = (text.as_str(), 1, 0);
    loop {
        rest = rest.trim_start();
        if rest.is_empty() {
            return Ok(());
        }
        let offset = text.len() - rest.len();
        line += text[counted_bytes..offset].matches('\n').count();
        counted_bytes = offset;
        if rest.starts_with('#') {
            rest = split_line(rest).1;
            continue;
        }
        let location = Location::new(path, line);
        let (name, value, remainder) = split_statement(rest).map_err(|message| location.diagnostic(message))?;
        rest = remainder;
        let value = match value {
            RawValue::Inherited => lookup(name),
            RawValue::Literal(value) => Some(value),
            RawValue::Template(template) => {
                let lookup = |name: &str| lookup(name).or_else(|| variables.get(name).cloned());
                Some(interpolate(&template, &lookup, &location, session)?)
            }
        };
        variables.extend(value.map(|value| (name.to_owned(), value)));
    }
}

/// Returns the variables of the env file at `path`, as far as it can be read.
pub fn read_env_file(path: &Path) -> Variables {
    let mut variables = Variables::new();
    // Other programs accept lines that Docker Compose rejects.
    if read(path, &Location::of_file(path), &|_| None, &mut variables, &mut Session::default()).is_err()
        && let Ok(text) = Session::default().read_file(path, &Location::of_file(path))
    {
        parse_raw(&text, &|_| None, &mut variables);
    }
    variables
}

/// Adds the variables of a file with `format: raw`, in which quotes and dollar signs have no special meaning.
pub(crate) fn parse_raw(text: &str, lookup: Lookup<'_>, variables: &mut Variables) {
    for line in text.lines().map(str::trim_start).filter(|line| !line.is_empty() && !line.starts_with('#')) {
        variables.extend(match line.split_once('=') {
            Some((name, value)) => Some((name.to_owned(), value.to_owned())),
            None => lookup(line).map(|value| (line.to_owned(), value)),
        });
    }
}

/// The value of a statement before interpolation.
enum RawValue {
    /// The statement is only a name, so the value comes from the environment.
    Inherited,
    Literal(String),
    Template(String),
}

fn split_line(text: &str) -> (&str, &str) {
    text.split_once('\n').unwrap_or((text, ""))
}

/// Returns the name and the value of the first statement, and the text after the statement.
fn split_statement(text: &str) -> Result<(&str, RawValue, &str), String> {
    let text = text.strip_prefix("export").filter(|rest| rest.starts_with([' ', '\t'])).unwrap_or(text);
    let (name, rest) = text.split_at(text.find(['=', ':', '\n']).unwrap_or(text.len()));
    let name = name.trim();
    if let Some(character) = name.chars().find(|next| !next.is_alphanumeric() && !"_.-[]".contains(*next)) {
        return Err(format!(
            "a variable name cannot contain `{character}`; write the line as `NAME=value`, or start it with `#`"
        ));
    }
    let Some(rest) = rest.strip_prefix(['=', ':']) else { return Ok((name, RawValue::Inherited, rest)) };
    let rest = rest.trim_start_matches(|next: char| next.is_whitespace() && next != '\n');
    let Some(quote) = rest.chars().next().filter(|first| ['"', '\''].contains(first)) else {
        let (line, rest) = split_line(rest);
        let value = line.split_once(" #").map_or(line, |(value, _comment)| value);
        return Ok((name, RawValue::Template(value.trim_end().to_owned()), rest));
    };
    let (mut value, mut chars) = (String::new(), rest[1..].chars());
    while let Some(character) = chars.next() {
        if character == quote {
            let value = if quote == '"' { RawValue::Template(value) } else { RawValue::Literal(value) };
            return Ok((name, value, chars.as_str()));
        }
        match (character == '\\').then(|| chars.next()).flatten() {
            None => value.push(character),
            Some(escaped) if escaped == quote => value.push(quote),
            Some(escaped) => match unescape(escaped).filter(|_| quote == '"') {
                Some(replacement) => value.push_str(replacement),
                None => value.extend(['\\', escaped]),
            },
        }
    }
    Err(format!("the value of `{name}` has no closing quote; add `{quote}` at its end"))
}

/// Returns the meaning of an escape sequence in double quotes.
fn unescape(character: char) -> Option<&'static str> {
    Some(match character {
        'a' => "\x07",
        'b' => "\x08",
        'f' => "\x0c",
        'n' => "\n",
        'r' => "\r",
        't' => "\t",
        'v' => "\x0b",
        '\\' => "\\",
        // Interpolation turns this into one dollar sign.
        '$' => "$$",
        _ => return None,
    })
}
