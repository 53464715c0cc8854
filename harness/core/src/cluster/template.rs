//! Texts of a cluster file with placeholders: `--listen {address}:80`.
//!
//! Only a name in small letters is one, so that JSON and most configuration files can be written as they are. Two braces keep a
//! name as it is: `{{name}}` is `{name}`.

use std::fmt;
use std::marker::PhantomData;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::request_config::RequestOptions;
use crate::unknown::meant;

/// Where a text stands, which decides what may be in it.
pub trait Place {
    /// The placeholders there.
    const NAMES: &'static [&'static str];
    /// Whether the name of a node stands for its address.
    const HAS_NODES: bool;
}

/// What a node is started with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OfNode {}

impl Place for OfNode {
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

/// How a node is shown in a list of nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OfPeer {}

impl Place for OfPeer {
    const NAMES: &'static [&'static str] = &["name", "number", "address", "port"];
    const HAS_NODES: bool = false;
}

/// What a client asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OfRequest {}

impl Place for OfRequest {
    const NAMES: &'static [&'static str] = &["key", "value", "old"];
    const HAS_NODES: bool = false;
}

/// A text with placeholders, each of them known.
#[derive(Clone, PartialEq, Eq)]
pub struct Template<P> {
    text: String,
    place: PhantomData<P>,
    /// The additional settings of the request that this template is the path, command or statement of.
    request_options: Option<Box<RequestOptions>>,
}

/// A text, or the name between braces with what is done to its value.
enum Part<'t> {
    Text(&'t str),
    Name { name: &'t str, is_base64: bool },
}

/// What may follow a name: its value as base64.
const BASE64: &str = ":base64";

/// The parts of a text in their order.
fn parts(mut text: &str) -> Vec<Part<'_>> {
    let mut parts = Vec::new();
    let mut from = 0;
    while let Some(open) = text[from..].find('{').map(|at| from + at) {
        let inside = &text[open + 1..];
        let is_kept = inside.starts_with('{');
        let inside = inside.strip_prefix('{').unwrap_or(inside);
        let end = inside.find(['{', '}']).filter(|end| inside[*end..].starts_with('}') && is_name(&inside[..*end]));
        let closes = end.is_some_and(|end| !is_kept || inside[end..].starts_with("}}"));
        let Some(end) = end.filter(|_| closes) else {
            from = open + 1;
            continue;
        };
        if is_kept {
            parts.extend([Part::Text(&text[..=open]), Part::Text(&inside[..=end])]);
        } else {
            let name = &inside[..end];
            let is_base64 = name.ends_with(BASE64);
            let name = name.strip_suffix(BASE64).unwrap_or(name);
            parts.extend([Part::Text(&text[..open]), Part::Name { name, is_base64 }]);
        }
        text = &inside[end + 1 + usize::from(is_kept)..];
        from = 0;
    }
    parts.push(Part::Text(text));
    parts
}

fn is_name(text: &str) -> bool {
    let name = text.strip_suffix(BASE64).unwrap_or(text);
    if OfNode::NAMES.contains(&name) {
        return true;
    }
    let is_plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    name.starts_with(|first: char| first.is_ascii_lowercase()) && name.bytes().all(is_plain)
}

/// `n1`, `sentinel2`: what may be the name of a node.
fn may_be_node(name: &str) -> bool {
    name.ends_with(|last: char| last.is_ascii_digit())
}

impl<P: Place> Template<P> {
    /// The text as it is, whatever is in its braces.
    pub fn literal(text: &str) -> Template<P> {
        let part = |part| match part {
            Part::Text(text) => text.to_owned(),
            Part::Name { name, is_base64 } => format!("{{{{{name}{}}}}}", if is_base64 { BASE64 } else { "" }),
        };
        Template { text: parts(text).into_iter().map(part).collect(), place: PhantomData, request_options: None }
    }

    /// An `Err` names the first placeholder that there is not here.
    pub fn new(text: impl Into<String>) -> Result<Template<P>, String> {
        let template = Template { text: text.into(), place: PhantomData, request_options: None };
        let unknown = template.names().find(|name| !(P::NAMES.contains(name) || P::HAS_NODES && may_be_node(name)));
        match unknown {
            None => Ok(template),
            Some(name) => Err(format!(
                "unknown placeholder `{{{name}}}`{}; valid placeholders here: {}; write `{{{{{name}}}}}` for literal braces",
                meant(name, P::NAMES.iter().copied()),
                P::NAMES.iter().map(|name| format!("{{{name}}}")).collect::<Vec<_>>().join(", "),
            )),
        }
    }

    /// The names in it.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        parts(&self.text).into_iter().filter_map(|part| match part {
            Part::Name { name, .. } => Some(name),
            Part::Text(_) => None,
        })
    }

    /// The nodes whose addresses it names.
    pub fn nodes(&self) -> impl Iterator<Item = &str> {
        self.names().filter(|name| !P::NAMES.contains(name))
    }

    /// As it was written.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// With the values of its names.
    pub fn fill(&self, value: impl Fn(&str) -> String) -> String {
        let filled = parts(&self.text).into_iter().map(|part| match part {
            Part::Text(text) => text.to_owned(),
            Part::Name { name, is_base64: false } => value(name),
            Part::Name { name, is_base64: true } => BASE64_STANDARD.encode(value(name)),
        });
        filled.collect()
    }
}

impl Template<OfRequest> {
    pub(super) fn request_options(&self) -> Option<&RequestOptions> {
        self.request_options.as_deref()
    }

    pub(super) fn set_request_options(&mut self, options: RequestOptions) {
        self.request_options = (options != RequestOptions::default()).then(|| Box::new(options));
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

impl<'de, P: Place> Deserialize<'de> for Template<P> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Template<P>, D::Error> {
        Template::new(String::deserialize(deserializer)?).map_err(serde::de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(text: &str, expected: &str) {
        let template = Template::<OfRequest>::new(text).expect("the placeholders are valid");
        assert_eq!(template.fill(|name| format!("<{name}>")), expected);
    }

    #[test]
    fn only_names_in_braces_are_filled_in() {
        check("/kv/{key}?was={old}", "/kv/<key>?was=<old>");
        check(r#"{"k":{"v":{value}}}"#, r#"{"k":{"v":<value>}}"#);
        check("{key:base64}", "PGtleT4=");
        check("{} { key } ${HOME} {", "{} { key } ${HOME} {");
        check("{{key}} and {key}", "{key} and <key>");
    }

    #[test]
    fn what_is_no_placeholder_is_told_with_what_was_meant() {
        let error = Template::<OfNode>::new("{adress}:80").expect_err("the placeholder is misspelled");
        assert!(error.starts_with("unknown placeholder `{adress}` (did you mean `address`?)"), "{error}");
        assert!(error.ends_with("`{{adress}}` for literal braces"), "{error}");
        let master = Template::<OfNode>::new("{n1}").expect("a node's address");
        assert_eq!(master.nodes().collect::<Vec<_>>(), ["n1"]);
        assert!(Template::<OfRequest>::new("{n1}").is_err());
    }
}
