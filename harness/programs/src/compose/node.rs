//! A YAML value that knows the file and the line that it came from.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::rc::Rc;

use crate::compose::{Diagnostic, Location, Result, Variables, paths};

/// The size that each value counts as in addition to its text.
pub(crate) const NODE_OVERHEAD_BYTES: usize = 128;

/// A Compose file, and the context in which its values are interpreted.
#[derive(Debug)]
pub(crate) struct Source {
    pub(crate) file: PathBuf,
    /// The directory against which relative paths are resolved.
    pub(crate) directory: PathBuf,
    pub(crate) variables: Rc<Variables>,
}

/// A value in a Compose file.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    pub(crate) value: Value,
    pub(crate) merge_mode: MergeMode,
    pub(crate) source: Rc<Source>,
    /// The line of the value. For a value in a mapping, this is the line of the key.
    pub(crate) line: usize,
}

pub(crate) type Mapping = BTreeMap<String, Node>;

/// The content of a node. Numbers and booleans are stored as text, because they can come from variables.
#[derive(Clone, Debug)]
pub(crate) enum Value {
    Null,
    Text(String),
    List(Vec<Node>),
    Mapping(Mapping),
}

/// How a value is combined with the value of an earlier file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MergeMode {
    Merge,
    /// The value has the tag `!override`, and replaces the earlier value.
    Override,
    /// The value has the tag `!reset`, and removes the earlier value.
    Reset,
}

impl Node {
    /// Returns a node with another value at the same location.
    pub(crate) fn with_value(&self, value: Value) -> Node {
        Node { value, merge_mode: MergeMode::Merge, source: Rc::clone(&self.source), line: self.line }
    }

    pub(crate) fn location(&self) -> Location {
        Location::new(&self.source.file, self.line)
    }

    pub(crate) fn error(&self, message: impl Into<String>) -> Diagnostic {
        self.location().diagnostic(message)
    }

    /// Returns an error that describes the expected value.
    pub(crate) fn expected(&self, expectation: &str) -> Diagnostic {
        let found = match &self.value {
            Value::Null => "no value".to_owned(),
            Value::Text(text) if text.is_empty() => "an empty string".to_owned(),
            Value::Text(text) => format!("`{}`", text.chars().take(80).collect::<String>()),
            Value::List(_) => "a list".to_owned(),
            Value::Mapping(_) => "a mapping".to_owned(),
        };
        self.error(format!("expected {expectation}, but found {found}"))
    }

    pub(crate) fn is_null(&self) -> bool {
        matches!(self.value, Value::Null)
    }

    /// Returns the value of a key, unless the value is null or this node is not a mapping.
    pub(crate) fn get(&self, key: &str) -> Option<&Node> {
        let Value::Mapping(mapping) = &self.value else { return None };
        mapping.get(key).filter(|node| !node.is_null())
    }

    /// Returns the value of a key that must be present.
    pub(crate) fn require(&self, key: &str) -> Result<&Node> {
        self.get(key).ok_or_else(|| self.error(format!("the required key `{key}` is missing; add it")))
    }

    pub(crate) fn get_text(&self, key: &str) -> Result<Option<String>> {
        self.get(key).map(|node| node.text().map(str::to_owned)).transpose()
    }

    /// Returns the items of the list under `key`. A missing key is an empty list.
    pub(crate) fn get_list(&self, key: &str) -> Result<&[Node]> {
        match self.get(key) {
            None => Ok(&[]),
            Some(Node { value: Value::List(items), .. }) => Ok(items),
            Some(node) => Err(node.expected(&format!("a list for `{key}`, with `- ` before each item"))),
        }
    }

    /// Returns the entries of the mapping under `key`. A missing key is an empty mapping.
    pub(crate) fn get_entries(&self, key: &str) -> Result<Vec<(&str, &Node)>> {
        self.get(key).map_or(Ok(Vec::new()), Node::entries)
    }

    /// Returns the entries of a mapping. Null is an empty mapping.
    pub(crate) fn entries(&self) -> Result<Vec<(&str, &Node)>> {
        match &self.value {
            Value::Null => Ok(Vec::new()),
            Value::Mapping(mapping) => Ok(mapping.iter().map(|(key, node)| (key.as_str(), node)).collect()),
            Value::Text(_) | Value::List(_) => Err(self.expected("a mapping of `key: value` lines")),
        }
    }

    /// Returns the items of a list. Any other value is a list with one item.
    pub(crate) fn one_or_many(&self) -> &[Node] {
        if let Value::List(items) = &self.value { items } else { std::slice::from_ref(self) }
    }

    pub(crate) fn as_text(&self) -> Option<&str> {
        if let Value::Text(text) = &self.value { Some(text) } else { None }
    }

    pub(crate) fn text(&self) -> Result<&str> {
        self.as_text().ok_or_else(|| self.expected("a string"))
    }

    pub(crate) fn boolean(&self) -> Result<bool> {
        match self.as_text().map(str::to_ascii_lowercase).as_deref() {
            Some("true" | "yes" | "y" | "on") => Ok(true),
            Some("false" | "no" | "n" | "off") => Ok(false),
            _ => Err(self.expected("`true` or `false`")),
        }
    }

    pub(crate) fn count(&self) -> Result<u32> {
        self.as_text().and_then(|text| text.parse().ok()).ok_or_else(|| self.expected("a whole number, such as 2"))
    }

    /// Returns the absolute path that this node names.
    pub(crate) fn path(&self) -> Result<PathBuf> {
        Ok(self.resolve_path(self.text()?))
    }

    /// Resolves a path that is written in this node. A leading `~` is the home directory.
    pub(crate) fn resolve_path(&self, path: &str) -> PathBuf {
        match (path.strip_prefix('~'), self.source.variables.get("HOME")) {
            (Some(rest), Some(home)) => paths::join(home.as_ref(), rest.trim_start_matches('/')),
            _ => paths::join(&self.source.directory, path),
        }
    }

    /// Returns the approximate memory size in bytes and the nesting depth.
    pub(crate) fn size_and_depth(&self) -> (usize, usize) {
        let add_child = |(size, depth): (usize, usize), key: &str, child: &Node| {
            let (child_size, child_depth) = child.size_and_depth();
            (size + key.len() + child_size, depth.max(child_depth + 1))
        };
        let empty = (NODE_OVERHEAD_BYTES, 0);
        match &self.value {
            Value::Null => empty,
            Value::Text(text) => (NODE_OVERHEAD_BYTES + text.len(), 0),
            Value::List(items) => items.iter().fold(empty, |total, item| add_child(total, "", item)),
            Value::Mapping(mapping) => mapping.iter().fold(empty, |total, (key, node)| add_child(total, key, node)),
        }
    }
}
