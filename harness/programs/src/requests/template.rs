//! Strings with placeholders, such as `/products/{sku}` or `{1..100}`.

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::Value as Json;

use super::{IntegerRange, to_plain_text};
use crate::config_types::is_placeholder_name;
use crate::config_types::placeholders::{self, Segment, TripleBraces};

/// The values of placeholders, keyed by [`Placeholder::key`].
pub(crate) type Values = BTreeMap<String, Json>;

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
    /// A random integer in a range.
    Range(IntegerRange),
    /// A random element of a list.
    Choice(Vec<Json>),
}

/// The effect of the suffix `:number`, `:string` or `:base64`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Conversion {
    Number,
    String,
    Base64,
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
            Some(Conversion::Base64) => Ok(BASE64_STANDARD.encode(to_plain_text(value)).into()),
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

/// The place of a request in the config, which determines its placeholders.
#[derive(Clone, Default)]
pub(crate) enum Scope {
    /// Every name, range and choice is a placeholder.
    #[default]
    Action,
    /// The workload's key and values are plain words, which are inserted as they are, even into the name of a SQL table.
    Table { workload_values: Values, available: BTreeSet<String> },
    /// A placeholder without a value stays in the text. A command has placeholders only for the `defined` names.
    Check { available: BTreeSet<String>, defined: BTreeSet<String> },
}

/// Parses the templates of one action, check or request, and remembers their placeholders.
#[derive(Default)]
pub(crate) struct TemplateParser {
    scope: Scope,
    /// The number of times that each range or choice has appeared.
    occurrences: BTreeMap<String, usize>,
    /// The placeholders that were parsed, each with the config key that contains it.
    pub(crate) placeholders: Vec<(&'static str, Placeholder)>,
    pub(crate) unfilled: Vec<Unfilled>,
}

/// Text that looks like a placeholder, but has no value and is sent as it was typed.
pub(crate) struct Unfilled {
    pub(crate) config_key: &'static str,
    pub(crate) placeholder: Placeholder,
    /// The last character before the braces, apart from quotes and spaces.
    pub(crate) preceding_char: Option<char>,
}

impl TemplateParser {
    pub(crate) fn new(scope: Scope) -> TemplateParser {
        TemplateParser { scope, ..TemplateParser::default() }
    }

    pub(super) fn is_for_table(&self) -> bool {
        matches!(self.scope, Scope::Table { .. })
    }

    /// Parses the text of the config key `config_key`.
    pub(crate) fn parse(&mut self, config_key: &'static str, text: &str) -> Template {
        let triple_braces = if self.is_for_table() { TripleBraces::Text } else { TripleBraces::Value };
        let mut template = Template::default();
        let mut preceding_char = None;
        for segment in
            placeholders::split(text, triple_braces, |before, body| self.is_placeholder(config_key, before, body))
        {
            let body = match segment {
                Segment::Text(text) => {
                    preceding_char = text.trim_end_matches(['\'', '"', ' ']).chars().next_back();
                    template.push_literal(text);
                    continue;
                }
                Segment::Placeholder(body) => body,
            };
            let placeholder = parse_placeholder(body).expect("the text was recognized as a placeholder");
            match &self.scope {
                Scope::Table { workload_values, .. } if workload_values.contains_key(&placeholder.key) => {
                    template.push_literal(&to_plain_text(&placeholder.value(workload_values).unwrap_or_default()));
                }
                Scope::Check { available, .. } if !available.contains(&placeholder.key) => {
                    template.push_literal(&format!("{{{body}}}"));
                    self.unfilled.push(Unfilled { config_key, placeholder, preceding_char });
                }
                _ => template.0.push(Part::Placeholder(self.register(config_key, placeholder))),
            }
        }
        template
    }

    fn is_placeholder(&self, config_key: &str, before: &str, body: &str) -> bool {
        let Some(Placeholder { key, .. }) = parse_placeholder(body) else { return false };
        match &self.scope {
            // `${NAME}` is left to the shell.
            _ if config_key == "run" && before.ends_with('$') => false,
            Scope::Action => true,
            Scope::Table { available, .. } => is_placeholder_name(body) || available.contains(&key),
            Scope::Check { defined, .. } => config_key != "run" || defined.contains(&key),
        }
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

/// Parses the text between the braces.
fn parse_placeholder(body: &str) -> Option<Placeholder> {
    let (key, conversion) = match body.rsplit_once(':') {
        Some((key, "number")) => (key, Some(Conversion::Number)),
        Some((key, "string")) => (key, Some(Conversion::String)),
        Some((key, "base64")) => (key, Some(Conversion::Base64)),
        _ => (body, None),
    };
    Some(Placeholder { key: key.to_owned(), source: parse_source(key)?, conversion })
}

fn parse_source(text: &str) -> Option<Source> {
    if is_valid_name(text) {
        return Some(Source::Named);
    }
    if let Some(range) = IntegerRange::parse(text) {
        return Some(Source::Range(range));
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
