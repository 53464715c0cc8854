//! Parses the YAML of Compose files, including merge keys and variable interpolation.

use std::collections::BTreeMap;

use serde_json::{Map, Value as Json};
use yaml_rust2::parser::{Event, Parser};
use yaml_rust2::{Yaml, YamlLoader};

/// The maximum size of a document after alias expansion. Nested aliases can expand a few lines into billions of values.
const MAX_EXPANDED_BYTES: usize = 16 << 20;
const VALUE_OVERHEAD_BYTES: usize = 64;
const MAX_DEPTH: usize = 64;

/// Parses the first YAML document, converting every scalar to a string.
///
/// Variables are replaced with their default values. The user's environment is not consulted, because it may contain
/// secrets that must not be written to a file.
pub(super) fn read(text: &str) -> Result<Json, String> {
    check_size(text)?;
    let documents = YamlLoader::load_from_str(text).map_err(|error| error.to_string())?;
    Ok(documents.first().map(to_json).unwrap_or_default())
}

/// The size and nesting depth of a value after its aliases are expanded.
#[derive(Clone, Copy, Default)]
struct ExpandedSize {
    bytes: usize,
    depth: usize,
}

/// Measures the document from the parser's events, before the loader expands any alias.
fn check_size(text: &str) -> Result<(), String> {
    let (mut parser, mut sizes_by_anchor, mut total_bytes) = (Parser::new_from_str(text), BTreeMap::new(), 0);
    // The stack of unclosed collections, each with its anchor and its expanded size so far.
    let mut open_collections: Vec<(usize, ExpandedSize)> = Vec::new();
    loop {
        let (anchor, size) = match parser.next_token().map_err(|error| error.to_string())?.0 {
            Event::StreamEnd => return Ok(()),
            Event::SequenceStart(anchor, _) | Event::MappingStart(anchor, _) => {
                open_collections.push((anchor, ExpandedSize { bytes: VALUE_OVERHEAD_BYTES, depth: 1 }));
                total_bytes += VALUE_OVERHEAD_BYTES;
                (0, ExpandedSize::default())
            }
            Event::SequenceEnd | Event::MappingEnd => open_collections.pop().unwrap_or_default(),
            Event::Scalar(text, _, anchor, _) => {
                total_bytes += VALUE_OVERHEAD_BYTES + text.len();
                (anchor, ExpandedSize { bytes: VALUE_OVERHEAD_BYTES + text.len(), depth: 0 })
            }
            Event::Alias(anchor) => {
                let size: ExpandedSize = sizes_by_anchor.get(&anchor).copied().unwrap_or_default();
                total_bytes += size.bytes;
                (0, size)
            }
            _ => continue,
        };
        // An anchor ID of 0 means that there is no anchor. The loader keeps a copy of every anchored value, so count
        // the value again.
        if anchor != 0 {
            sizes_by_anchor.insert(anchor, size);
            total_bytes += size.bytes;
        }
        if total_bytes > MAX_EXPANDED_BYTES {
            return Err(format!(
                "the file is too large: more than {} MiB after its aliases are expanded",
                MAX_EXPANDED_BYTES >> 20
            ));
        }
        if open_collections.len() + size.depth > MAX_DEPTH {
            return Err(format!(
                "the nesting is too deep: more than {MAX_DEPTH} levels after its aliases are expanded"
            ));
        }
        if let Some((_, parent)) = open_collections.last_mut() {
            *parent = ExpandedSize { bytes: parent.bytes + size.bytes, depth: parent.depth.max(size.depth + 1) };
        }
    }
}

fn to_json(yaml: &Yaml) -> Json {
    match yaml {
        Yaml::String(text) | Yaml::Real(text) => {
            text.split("$$").map(expand_defaults).collect::<Vec<_>>().join("$").into()
        }
        Yaml::Integer(number) => number.to_string().into(),
        Yaml::Boolean(flag) => flag.to_string().into(),
        Yaml::Array(items) => items.iter().map(to_json).collect(),
        Yaml::Hash(entries) => {
            let mut fields: Map<_, _> = entries
                .iter()
                .filter_map(|(key, value)| Some((to_json(key).as_str()?.to_owned(), to_json(value))))
                .collect();
            let merge_sources = fields.remove("<<").unwrap_or_default();
            for (key, value) in as_list(&merge_sources).iter().filter_map(Json::as_object).flatten() {
                fields.entry(key).or_insert_with(|| value.clone());
            }
            fields.into()
        }
        _ => Json::Null,
    }
}

/// Returns the items of a list. Null is treated as an empty list, and any other value as a list of one item.
pub(super) fn as_list(json: &Json) -> &[Json] {
    match json {
        Json::Null => &[],
        Json::Array(items) => items,
        value => std::slice::from_ref(value),
    }
}

/// Replaces each variable with its default, so `${PORT:-80}` becomes `80`. A variable without a default is left
/// unchanged.
fn expand_defaults(text: &str) -> String {
    let expand_variable = |part: &str| {
        let rest = part.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || c == '_');
        let (default_value, suffix) = rest.strip_prefix(":-").or(rest.strip_prefix('-'))?.split_once('}')?;
        Some([default_value, suffix].concat())
    };
    let mut parts = text.split("${");
    let leading_text = parts.next().map(str::to_owned);
    leading_text
        .into_iter()
        .chain(parts.map(|part| expand_variable(part).unwrap_or_else(|| ["${", part].concat())))
        .collect()
}
