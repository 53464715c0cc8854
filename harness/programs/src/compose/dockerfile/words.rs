//! Splits the arguments of an instruction into words, removes quotes and substitutes variables.

use crate::compose::Variables;
use crate::compose::interpolation::{split_at_closing_brace, split_name};

/// The maximum size of a word after substitution, in bytes. Linux has the same limit for an environment variable.
const MAX_WORD_BYTES: usize = 128 << 10;

/// The maximum length of a value and of a pattern in an expression such as `${NAME%pattern}`.
const MAX_PATTERN_BYTES: usize = 512;

const MAX_NESTING: usize = 32;

/// Splits `text` at unquoted whitespace. The words keep their quotes and escape characters.
pub(super) fn split(text: &str, escape: char) -> Vec<&str> {
    let (mut quote, mut is_escaped) = (None, false);
    let is_separator = |character: char| {
        if std::mem::take(&mut is_escaped) {
            return false;
        }
        match quote {
            _ if character == escape && quote != Some('\'') => is_escaped = true,
            Some(open) if open == character => quote = None,
            None if character == '"' || character == '\'' => quote = Some(character),
            _ => {}
        }
        quote.is_none() && character.is_whitespace()
    };
    text.split(is_separator).filter(|word| !word.is_empty()).collect()
}

/// The variables that are visible to an instruction.
#[derive(Clone, Copy)]
pub(super) struct Scope<'a> {
    /// The variables of `ENV`, which take precedence.
    pub(super) environment: &'a Variables,
    pub(super) arguments: &'a Variables,
    pub(super) escape: char,
}

impl Scope<'_> {
    /// Removes the quotes from `word` and substitutes its variables.
    pub(super) fn expand(self, word: &str) -> Result<String, String> {
        self.expand_nested(word, true, 0)
    }

    /// Substitutes the variables in the content of a here-document, in which quotes have no special meaning.
    pub(super) fn expand_heredoc(self, content: &str) -> Result<String, String> {
        self.expand_nested(content, false, 0)
    }

    fn expand_nested(self, text: &str, has_quotes: bool, depth: usize) -> Result<String, String> {
        let (mut result, mut quote, mut chars) = (String::new(), None, text.chars());
        while let Some(character) = chars.next() {
            if depth > MAX_NESTING || result.len() > MAX_WORD_BYTES {
                return Err("the value is too large or its variables are nested too deeply; simplify it".to_owned());
            }
            match (quote, character) {
                (Some(open), _) if open == character => quote = None,
                (Some('\''), _) => result.push(character),
                (None, '"' | '\'') if has_quotes => quote = Some(character),
                (_, '$') => {
                    let (value, rest) = self.substitute(chars.as_str(), depth)?;
                    result.push_str(&value);
                    chars = rest.chars();
                }
                _ if character == self.escape => {
                    let next = chars.next();
                    let is_special = |next: char| next == '$' || next == self.escape || Some(next) == quote;
                    if (quote.is_some() || !has_quotes) && !next.is_some_and(is_special) {
                        result.push(character);
                    }
                    result.extend(next);
                }
                _ => result.push(character),
            }
        }
        quote.map_or(Ok(result), |quote| Err(format!("a closing `{quote}` is missing; add it")))
    }

    /// Evaluates the variable at the start of `text`, which follows a dollar sign. Also returns the remaining text.
    fn substitute(self, text: &str, depth: usize) -> Result<(String, &str), String> {
        let lookup = |name: &str| self.environment.get(name).or_else(|| self.arguments.get(name)).cloned();
        let Some(braced) = text.strip_prefix('{') else {
            let (name, rest) = split_name(text);
            return Ok((if name.is_empty() { "$".to_owned() } else { lookup(name).unwrap_or_default() }, rest));
        };
        let (expression, rest) = split_at_closing_brace(braced).ok_or("`${` has no closing `}`; add it")?;
        let (name, modifier) = split_name(expression);
        let value = lookup(name).filter(|value| !(modifier.starts_with(':') && value.is_empty()));
        let modifier = modifier.strip_prefix(':').unwrap_or(modifier);
        let operator = ["##", "%%", "//", "#", "%", "/", "-", "+", "?"]
            .into_iter()
            .find(|operator| modifier.starts_with(operator))
            .unwrap_or_default();
        let argument = || self.expand_nested(&modifier[operator.len()..], true, depth + 1);
        let value = match (operator, value) {
            ("", value) if modifier.is_empty() => value.unwrap_or_default(),
            ("", _) => return Err(format!("`${{{expression}}}` is not a valid variable; write `${{NAME:-default}}`")),
            ("-" | "?", Some(value)) => value,
            ("-", None) | ("+", Some(_)) => argument()?,
            ("?", None) => return Err(format!("the variable `{name}` has no value; set it in `build.args`")),
            (_, None) => String::new(),
            (_, Some(value)) => edit(&value, operator, &argument()?)?,
        };
        Ok((value, rest))
    }
}

/// Applies an operator that removes a prefix (`#`), removes a suffix (`%`) or replaces text (`/`).
fn edit(value: &str, operator: &str, argument: &str) -> Result<String, String> {
    if value.len().max(argument.len()) > MAX_PATTERN_BYTES {
        return Err(format!("the operator `{operator}` supports at most {MAX_PATTERN_BYTES} bytes; shorten the value"));
    }
    let mut offsets = (0..=value.len()).filter(|offset| value.is_char_boundary(*offset));
    let is_prefix = |offset: &usize| matches_pattern(argument, &value[..*offset]);
    let is_suffix = |offset: &usize| matches_pattern(argument, &value[*offset..]);
    let (pattern, replacement) = argument.split_once('/').unwrap_or((argument, ""));
    Ok(match operator {
        "#" => value[offsets.find(is_prefix).unwrap_or(0)..].to_owned(),
        "##" => value[offsets.rfind(is_prefix).unwrap_or(0)..].to_owned(),
        "%" => value[..offsets.rfind(is_suffix).unwrap_or(value.len())].to_owned(),
        "%%" => value[..offsets.find(is_suffix).unwrap_or(value.len())].to_owned(),
        _ if pattern.contains(['*', '?']) => {
            return Err("netsplit does not support wildcards in `${NAME/old/new}`; use literal text".to_owned());
        }
        "/" => value.replacen(pattern, replacement, 1),
        _ => value.replace(pattern, replacement),
    })
}

/// Returns whether `text` matches a pattern with the wildcards `*`, `?` and `[a-z]`.
pub(super) fn matches_pattern(pattern: &str, text: &str) -> bool {
    // After a mismatch, the most recent `*` consumes one more character.
    let (mut pattern, mut text, mut after_star) = (pattern, text, None);
    loop {
        if let Some(rest) = pattern.strip_prefix('*') {
            pattern = rest;
            after_star = Some((rest, text));
            continue;
        }
        let Some(character) = text.chars().next() else { return pattern.is_empty() };
        if let Some(rest) = match_character(pattern, character) {
            (pattern, text) = (rest, &text[character.len_utf8()..]);
        } else if let Some((star_pattern, star_text)) = after_star {
            let mut chars = star_text.chars();
            chars.next();
            (pattern, text) = (star_pattern, chars.as_str());
            after_star = Some((pattern, text));
        } else {
            return false;
        }
    }
}

/// Returns the rest of `pattern` if its first element matches `character`.
fn match_character(pattern: &str, character: char) -> Option<&str> {
    let Some((class, rest)) = pattern.strip_prefix('[').and_then(|rest| rest.split_once(']')) else {
        return pattern.strip_prefix(['?', character]);
    };
    let members: Vec<char> = class.trim_start_matches('^').chars().collect();
    let in_range = |range: &[char]| matches!(range, [low, '-', high] if (low..=high).contains(&&character));
    let is_member = members.contains(&character) || members.windows(3).any(in_range);
    (is_member != class.starts_with('^')).then_some(rest)
}
