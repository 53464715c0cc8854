//! Config file strings that contain placeholders, such as `--listen {address}:80`.
//!
//! Only a lowercase name in braces is a placeholder, so JSON and most configuration files need no escaping. Double
//! braces escape a placeholder: `{{name}}` expands to the literal text `{name}`.

use std::fmt;
use std::marker::PhantomData;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use netsplit_core::suggestions::did_you_mean;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::config_types::placeholders::{self, Segment, TripleBraces};

/// The context in which a template is used. The context determines which placeholders are valid.
pub trait TemplateContext {
    /// The names of the placeholders that are valid in this context.
    const NAMES: &'static [&'static str];
    /// Whether a node name is a valid placeholder. Such a placeholder expands to the node's address.
    const HAS_NODES: bool;
    /// Whether a config can define more names. Its parser then validates the placeholders.
    const HAS_CONFIG_NAMES: bool = false;
}

/// The context of templates that are used to start a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeContext {}

impl TemplateContext for NodeContext {
    const NAMES: &'static [&'static str] = &[
        "name",
        "number",
        "address",
        "advertised",
        "port",
        "peers",
        "cluster",
        "seed",
        "folder",
        "here",
        "peers:json",
        "peers:each",
        "cluster:json",
        "cluster:each",
    ];
    const HAS_NODES: bool = true;
}

/// The context of the template that formats one entry in a list of nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PeerContext {}

impl TemplateContext for PeerContext {
    const NAMES: &'static [&'static str] = &["name", "number", "address", "port"];
    const HAS_NODES: bool = false;
}

/// The context of templates in a client request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestContext {}

impl TemplateContext for RequestContext {
    const NAMES: &'static [&'static str] = &["key", "value", "old"];
    const HAS_CONFIG_NAMES: bool = true;
    const HAS_NODES: bool = false;
}

/// A string whose placeholders are all valid in the context `P`.
#[derive(Clone, PartialEq, Eq)]
pub struct Template<P> {
    text: String,
    context: PhantomData<P>,
}

/// The placeholder suffix that encodes the value as base64.
const BASE64_SUFFIX: &str = ":base64";

/// Splits `text` into literal segments and placeholders, in order.
fn parse_segments(text: &str) -> Vec<Segment<'_>> {
    placeholders::split(text, TripleBraces::Text, |_, name| is_placeholder_name(name))
}

/// Returns whether `text` in braces is a placeholder, even if no context defines it.
pub fn is_placeholder_name(text: &str) -> bool {
    let name = text.strip_suffix(BASE64_SUFFIX).unwrap_or(text);
    if NodeContext::NAMES.contains(&name) {
        return true;
    }
    let is_name_byte = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    name.starts_with(|first_char: char| first_char.is_ascii_lowercase()) && name.bytes().all(is_name_byte)
}

/// Returns whether `name` ends in a digit and so could be a node name, such as `n1` or `sentinel2`.
fn looks_like_node_name(name: &str) -> bool {
    name.ends_with(|last_char: char| last_char.is_ascii_digit())
}

impl<P: TemplateContext> Template<P> {
    /// Creates a template that expands to exactly `text`, by escaping any placeholders.
    pub fn literal(text: &str) -> Template<P> {
        let escape_segment = |escape_segment| match escape_segment {
            Segment::Text(text) => text.to_owned(),
            Segment::Placeholder(name) => format!("{{{{{name}}}}}"),
        };
        Template::unchecked(parse_segments(text).into_iter().map(escape_segment).collect())
    }

    fn unchecked(text: String) -> Template<P> {
        Template { text, context: PhantomData }
    }

    /// Parses a template. Returns an error that names the first placeholder that is not valid in this context.
    pub fn new(text: impl Into<String>) -> Result<Template<P>, String> {
        let template = Template::unchecked(text.into());
        let unknown_name = template
            .placeholder_names()
            .find(|name| !(P::NAMES.contains(name) || P::HAS_NODES && looks_like_node_name(name)));
        match unknown_name {
            None => Ok(template),
            Some(name) => Err(format!(
                "unknown placeholder `{{{name}}}`{}; valid placeholders here: {}; write `{{{{{name}}}}}` for literal braces",
                did_you_mean(name, P::NAMES.iter().copied()),
                P::NAMES.iter().map(|name| format!("{{{name}}}")).collect::<Vec<_>>().join(", "),
            )),
        }
    }

    /// Parses a string of a config file.
    pub(super) fn from_config(text: String) -> Result<Template<P>, String> {
        if P::HAS_CONFIG_NAMES { Ok(Template::unchecked(text)) } else { Template::new(text) }
    }

    /// Returns the names of the placeholders in the template.
    pub fn placeholder_names(&self) -> impl Iterator<Item = &str> {
        parse_segments(&self.text).into_iter().filter_map(|segment| match segment {
            Segment::Placeholder(name) => Some(name.strip_suffix(BASE64_SUFFIX).unwrap_or(name)),
            Segment::Text(_) => None,
        })
    }

    /// Returns the names of the nodes whose addresses the template uses.
    pub fn referenced_nodes(&self) -> impl Iterator<Item = &str> {
        self.placeholder_names().filter(|name| !P::NAMES.contains(name))
    }

    /// Returns the template's source text, with its placeholders unexpanded.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// Expands the template, calling `lookup` to get the value of each placeholder.
    pub fn expand(&self, lookup: impl Fn(&str) -> String) -> String {
        let pieces = parse_segments(&self.text).into_iter().map(|segment| match segment {
            Segment::Text(text) => text.to_owned(),
            Segment::Placeholder(name) => match name.strip_suffix(BASE64_SUFFIX) {
                Some(name) => BASE64_STANDARD.encode(lookup(name)),
                None => lookup(name),
            },
        });
        pieces.collect()
    }
}

impl<P> fmt::Debug for Template<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.text.fmt(f)
    }
}

impl<P> Serialize for Template<P> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.text)
    }
}

impl<'de, P: TemplateContext> Deserialize<'de> for Template<P> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Template<P>, D::Error> {
        Template::from_config(String::deserialize(deserializer)?).map_err(serde::de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn assert_expands_to(text: &str, expected: &str) {
        let template = Template::<RequestContext>::new(text).expect("the placeholders are valid");
        assert_eq!(template.expand(|name| format!("<{name}>")), expected);
    }

    #[test]
    fn expands_only_lowercase_names_in_braces() {
        assert_expands_to("/kv/{key}?was={old}", "/kv/<key>?was=<old>");
        assert_expands_to(r#"{"k":{"v":{value}}}"#, r#"{"k":{"v":<value>}}"#);
        assert_expands_to("{key:base64}", "PGtleT4=");
        assert_expands_to("{} { key } ${HOME} {", "{} { key } ${HOME} {");
        assert_expands_to("{{key}} and {key}", "{key} and <key>");
    }

    #[test]
    fn rejects_an_unknown_placeholder_with_a_suggestion() {
        let error = Template::<NodeContext>::new("{adress}:80").expect_err("the placeholder is misspelled");
        assert!(error.starts_with("unknown placeholder `{adress}` (did you mean `address`?)"), "{error}");
        assert!(error.ends_with("`{{adress}}` for literal braces"), "{error}");
        let template = Template::<NodeContext>::new("{n1}").expect("a node's address");
        assert_eq!(template.referenced_nodes().collect::<Vec<_>>(), ["n1"]);
        assert!(Template::<RequestContext>::new("{n1}").is_err());
    }
}
