//! Strings with placeholders, such as `/products/{sku}` or `{1..100}`.
//!
//! Braces that do not enclose a placeholder are literal, so JSON, GraphQL and shell scripts need no escaping.

use std::collections::BTreeMap;

use serde_json::Value as Json;

use super::values::to_plain_text;

/// The values of placeholders, keyed by [`Placeholder::key`].
pub(crate) type Values = BTreeMap<String, Json>;

/// The maximum length of a placeholder's text, in bytes.
const MAX_PLACEHOLDER_BYTES: usize = 1000;

/// A parsed string.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Template(pub(crate) Vec<Part>);

/// A piece of a template.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    Literal(String),
    Placeholder(Placeholder),
}

/// A place in a template at which a value is inserted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Placeholder {
    /// The name of the value. Each range and each choice gets its own key, such as `1..5` and `1..5#2`.
    pub(crate) key: String,
    pub(crate) source: Source,
    conversion: Option<Conversion>,
}

/// The origin of a placeholder's value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    /// A built-in, defined or captured value.
    Named,
    /// A random integer in an inclusive range.
    Range(i64, i64),
    /// A random element of a list.
    Choice(Vec<Json>),
}

/// The type that the suffix `:number` or `:string` gives to a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Conversion {
    Number,
    String,
}

/// The reason that a template cannot be filled in.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum RenderError {
    #[error("`{{{0}}}` has no value")]
    Missing(String),
    #[error("the value of `{{{key}}}` {reason}")]
    Unusable { key: String, reason: &'static str },
}

impl Placeholder {
    /// Looks up the value, and applies the conversion.
    pub(crate) fn value(&self, values: &Values) -> Result<Json, RenderError> {
        let value = values.get(&self.key).ok_or_else(|| RenderError::Missing(self.key.clone()))?;
        match self.conversion {
            None => Ok(value.clone()),
            Some(Conversion::String) => Ok(to_plain_text(value).into()),
            Some(Conversion::Number) => {
                to_plain_text(value).parse().map(Json::Number).map_err(|_| self.unusable("is not a number"))
            }
        }
    }

    /// Builds the error for a value that cannot be inserted.
    pub(crate) fn unusable(&self, reason: &'static str) -> RenderError {
        RenderError::Unusable { key: self.key.clone(), reason }
    }
}

impl Template {
    pub(crate) fn placeholders(&self) -> impl Iterator<Item = &Placeholder> {
        self.0.iter().filter_map(|part| match part {
            Part::Literal(_) => None,
            Part::Placeholder(placeholder) => Some(placeholder),
        })
    }

    /// Returns the text before the first placeholder.
    pub(crate) fn literal_prefix(&self) -> &str {
        if let Some(Part::Literal(text)) = self.0.first() { text } else { "" }
    }

    /// Fills in the template. `escape` converts the text of each value.
    pub(crate) fn render(&self, values: &Values, escape: fn(&str) -> String) -> Result<String, RenderError> {
        let render_part = |part: &Part| match part {
            Part::Literal(text) => Ok(text.clone()),
            Part::Placeholder(placeholder) => Ok(escape(&to_plain_text(&placeholder.value(values)?))),
        };
        self.0.iter().map(render_part).collect()
    }

    /// Fills in the template without escaping. A template that is only a placeholder keeps the type of its value.
    pub(crate) fn render_typed(&self, values: &Values) -> Result<Json, RenderError> {
        match self.0.as_slice() {
            [Part::Placeholder(placeholder)] => placeholder.value(values),
            _ => self.render(values, str::to_owned).map(Json::from),
        }
    }

    fn push_literal(&mut self, text: &str) {
        match self.0.last_mut() {
            Some(Part::Literal(literal)) => literal.push_str(text),
            _ if text.is_empty() => {}
            _ => self.0.push(Part::Literal(text.to_owned())),
        }
    }
}

/// Parses the templates of one action, and remembers their placeholders.
#[derive(Default)]
pub(crate) struct TemplateParser {
    /// Whether all text is literal.
    is_literal: bool,
    /// The number of times that each range or choice has appeared.
    occurrences: BTreeMap<String, usize>,
    /// The placeholders that were parsed, each with the config key that contains it.
    pub(crate) placeholders: Vec<(&'static str, Placeholder)>,
}

impl TemplateParser {
    /// Creates a parser that recognizes no placeholders.
    pub(crate) fn literal() -> TemplateParser {
        TemplateParser { is_literal: true, ..TemplateParser::default() }
    }

    /// Parses the text of the config key `config_key`. In the key `run`, `${NAME}` is left to the shell.
    pub(crate) fn parse(&mut self, config_key: &'static str, text: &str) -> Template {
        let (mut template, mut rest) = (Template::default(), text);
        while let Some(start) = rest.find('{').filter(|_| !self.is_literal) {
            let (before, tail) = rest.split_at(start);
            template.push_literal(before);
            let is_shell_variable = config_key == "run" && before.ends_with('$');
            let enclosed = [3, 2, 1].into_iter().find_map(|depth| Some((depth, parse_enclosed(tail, depth)?)));
            let Some((depth, (body, placeholder))) = enclosed.filter(|_| !is_shell_variable) else {
                template.push_literal("{");
                rest = &tail[1..];
                continue;
            };
            // Each pair of doubled braces represents literal braces.
            template.push_literal(if depth > 1 { "{" } else { "" });
            if depth == 2 {
                template.push_literal(body);
            } else {
                template.0.push(Part::Placeholder(self.register(config_key, placeholder)));
            }
            template.push_literal(if depth > 1 { "}" } else { "" });
            rest = &tail[body.len() + 2 * depth..];
        }
        template.push_literal(rest);
        template
    }

    fn register(&mut self, config_key: &'static str, mut placeholder: Placeholder) -> Placeholder {
        if placeholder.source != Source::Named {
            let count = self.occurrences.entry(placeholder.key.clone()).or_default();
            *count += 1;
            if *count > 1 {
                placeholder.key = format!("{}#{count}", placeholder.key);
            }
        }
        self.placeholders.push((config_key, placeholder.clone()));
        placeholder
    }
}

/// Parses a placeholder in `depth` pairs of braces at the start of `text`. Also returns the text between the braces.
fn parse_enclosed(text: &str, depth: usize) -> Option<(&str, Placeholder)> {
    let rest = text.strip_prefix(&"{{{"[..depth])?;
    let length = rest.bytes().take(MAX_PLACEHOLDER_BYTES).position(|byte| matches!(byte, b'{' | b'}'))?;
    let (body, after) = rest.split_at(length);
    after.strip_prefix(&"}}}"[..depth])?;
    let (key, conversion) = match body.rsplit_once(':') {
        Some((key, "number")) => (key, Some(Conversion::Number)),
        Some((key, "string")) => (key, Some(Conversion::String)),
        _ => (body, None),
    };
    Some((body, Placeholder { key: key.to_owned(), source: parse_source(key)?, conversion }))
}

fn parse_source(text: &str) -> Option<Source> {
    if is_valid_name(text) {
        return Some(Source::Named);
    }
    if let Some((Ok(low), Ok(high))) = text.split_once("..").map(|(low, high)| (low.parse(), high.parse())) {
        return Some(Source::Range(low, high));
    }
    let is_option =
        |option: &str| !option.is_empty() && option.trim() == option && !option.contains(['"', '\'', '$', ';', '\n']);
    let to_value = |option: &str| {
        let scalar = serde_json::from_str::<Json>(option).ok();
        let is_exact = |scalar: &Json| (scalar.is_number() || scalar.is_boolean()) && to_plain_text(scalar) == option;
        scalar.filter(is_exact).unwrap_or_else(|| option.into())
    };
    (text.contains('|') && text.split('|').all(is_option))
        .then(|| Source::Choice(text.split('|').map(to_value).collect()))
}

/// Returns whether `name` can be the name of a value.
pub(crate) fn is_valid_name(name: &str) -> bool {
    name.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-'))
}
