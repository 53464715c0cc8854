//! Substitutes variables such as `${PORT:-80}`, as described in the Compose specification's section "Interpolation".

use crate::compose::node::{Node, Value};
use crate::compose::session::Session;
use crate::compose::{Location, Result};

const MAX_NESTING: usize = 32;

/// A function that returns the value of a variable.
pub(crate) type Lookup<'l> = &'l dyn Fn(&str) -> Option<String>;

/// Substitutes the variables in every value below `node`. Keys are not interpolated.
pub(crate) fn interpolate_tree(node: &mut Node, session: &mut Session) -> Result<()> {
    match &mut node.value {
        Value::Text(text) if text.contains('$') => {
            let location = Location::new(&node.source.file, node.line);
            *text = interpolate(text, &|name| node.source.variables.get(name).cloned(), &location, session)?;
            Ok(())
        }
        Value::Null | Value::Text(_) => Ok(()),
        Value::List(items) => items.iter_mut().try_for_each(|item| interpolate_tree(item, session)),
        Value::Mapping(mapping) => mapping.values_mut().try_for_each(|value| interpolate_tree(value, session)),
    }
}

/// Substitutes the variables in `text`.
pub(crate) fn interpolate(
    text: &str,
    lookup: Lookup<'_>,
    location: &Location,
    session: &mut Session,
) -> Result<String> {
    Interpolator { lookup, location, session }.expand(text, 0).map_err(|message| location.diagnostic(message))
}

/// Splits `text` after the variable name that it starts with. The name is empty if there is none.
pub(crate) fn split_name(text: &str) -> (&str, &str) {
    if text.starts_with(|first: char| first.is_ascii_digit()) {
        return ("", text);
    }
    text.split_at(text.find(|next: char| !next.is_ascii_alphanumeric() && next != '_').unwrap_or(text.len()))
}

/// Splits the text after an opening brace at the matching closing brace.
pub(crate) fn split_at_closing_brace(text: &str) -> Option<(&str, &str)> {
    let mut depth = 1_usize;
    let balanced_end = text.find(|character| {
        depth = depth + usize::from(character == '{') - usize::from(character == '}');
        depth == 0
    });
    let end = balanced_end.or_else(|| text.rfind('}'))?;
    Some((&text[..end], &text[end + 1..]))
}

struct Interpolator<'a> {
    lookup: Lookup<'a>,
    location: &'a Location,
    session: &'a mut Session,
}

impl Interpolator<'_> {
    fn expand(&mut self, mut text: &str, depth: usize) -> Result<String, String> {
        if depth > MAX_NESTING {
            return Err(format!("variables are nested more than {MAX_NESTING} levels deep; simplify the value"));
        }
        let mut result = String::new();
        while let Some((literal, after_dollar)) = text.split_once('$') {
            result.push_str(literal);
            let (value, rest) = if let Some(rest) = after_dollar.strip_prefix('$') {
                ("$".to_owned(), rest)
            } else if let Some(braced) = after_dollar.strip_prefix('{') {
                let (expression, rest) = split_at_closing_brace(braced)
                    .ok_or("`${` has no closing `}`; add it, or write `$$` for a literal dollar sign")?;
                (self.evaluate(expression, depth)?, rest)
            } else {
                match split_name(after_dollar) {
                    ("", rest) => ("$".to_owned(), rest),
                    (name, rest) => (self.value_or_empty(name), rest),
                }
            };
            self.session.charge(value.len())?;
            result.push_str(&value);
            text = rest;
        }
        Ok(result + text)
    }

    fn read_variable(&mut self, name: &str) -> Option<String> {
        let value = (self.lookup)(name)?;
        self.session.external_values.insert((name.to_owned(), value.clone()));
        Some(value)
    }

    fn value_or_empty(&mut self, name: &str) -> String {
        self.read_variable(name).unwrap_or_else(|| {
            self.session.unset_variables.entry(name.to_owned()).or_insert_with(|| self.location.clone());
            String::new()
        })
    }

    /// Evaluates the text between `${` and `}`.
    fn evaluate(&mut self, expression: &str, depth: usize) -> Result<String, String> {
        let invalid = || {
            format!(
                "`${{{expression}}}` is not a valid variable; write `${{NAME}}` or `${{NAME:-default}}`, or write `$$` \
                 for a literal dollar sign"
            )
        };
        let (name, modifier) = split_name(expression);
        if name.is_empty() {
            return Err(invalid());
        }
        if modifier.is_empty() {
            return Ok(self.value_or_empty(name));
        }
        // With a colon, an empty variable counts as unset.
        let value = self.read_variable(name).filter(|value| !(modifier.starts_with(':') && value.is_empty()));
        let (operator, argument) =
            modifier.strip_prefix(':').unwrap_or(modifier).split_at_checked(1).ok_or_else(invalid)?;
        match (operator, value) {
            ("-" | "?", Some(value)) => Ok(value),
            ("-", None) | ("+", Some(_)) => self.expand(argument, depth + 1),
            ("+", None) => Ok(String::new()),
            ("?", None) => {
                let reason = self.expand(argument, depth + 1)?;
                let reason = if reason.is_empty() { reason } else { format!(" ({reason})") };
                Err(format!("the required variable `{name}` has no value{reason}; set it in `.env` or in your shell"))
            }
            _ => Err(invalid()),
        }
    }
}
