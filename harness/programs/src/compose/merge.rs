//! Merges Compose files, as described in the Compose specification's section "Merge and override".
//!
//! Mappings are merged by key and lists are concatenated. If two items of a list conflict, such as two volumes with the
//! same target, the code that parses the list keeps the later item.

use crate::compose::Result;
use crate::compose::node::{Mapping, MergeMode, Node, Value};

/// The settings of a service whose values are replaced instead of merged.
const REPLACED_SETTINGS: [&[&str]; 3] = [&["command"], &["entrypoint"], &["healthcheck", "test"]];

/// Rewrites the short forms of a service's settings as their long forms, so that any two forms can be merged.
pub(crate) fn expand_short_forms(service: &mut Node) -> Result<()> {
    let Value::Mapping(settings) = &mut service.value else {
        return if service.is_null() { Ok(()) } else { Err(service.expected("the settings of a service")) };
    };
    for (key, node) in settings {
        match key.as_str() {
            "environment" => expand_assignments(node)?,
            "depends_on" => expand_names(node, &[("condition", "service_started"), ("required", "true")])?,
            "networks" => expand_names(node, &[])?,
            "extends" => wrap_text(node, "service"),
            "build" => {
                wrap_text(node, "context");
                if let Value::Mapping(build) = &mut node.value {
                    build.get_mut("args").map_or(Ok(()), expand_assignments)?;
                }
            }
            "env_file" | "tmpfs" if node.as_text().is_some() => {
                node.value = Value::List(vec![node.with_value(node.value.clone())]);
            }
            "extra_hosts" if matches!(node.value, Value::Mapping(_)) => {
                let mut items = Vec::new();
                for (host, addresses) in node.entries()? {
                    for address in addresses.one_or_many() {
                        items.push(address.with_value(Value::Text(format!("{host}={}", address.text()?))));
                    }
                }
                node.value = Value::List(items);
            }
            _ => {}
        }
    }
    Ok(())
}

/// Rewrites a string as a mapping with one key.
pub(crate) fn wrap_text(node: &mut Node, key: &str) {
    if node.as_text().is_some() {
        node.value = Value::Mapping(Mapping::from([(key.to_owned(), node.with_value(node.value.clone()))]));
    }
}

/// Rewrites a list of `NAME=value` items as a mapping.
fn expand_assignments(node: &mut Node) -> Result<()> {
    let Value::List(items) = &node.value else { return Ok(()) };
    let mut mapping = Mapping::new();
    for item in items {
        let text = item.as_text().ok_or_else(|| item.expected("`NAME=value` (quote an item that contains `: `)"))?;
        let (name, value) =
            text.split_once('=').map_or((text, Value::Null), |(name, value)| (name, Value::Text(value.to_owned())));
        mapping.insert(name.to_owned(), item.with_value(value));
    }
    node.value = Value::Mapping(mapping);
    Ok(())
}

/// Rewrites a list of names as a mapping from each name to `defaults`.
fn expand_names(node: &mut Node, defaults: &[(&str, &str)]) -> Result<()> {
    let Value::List(items) = &node.value else { return Ok(()) };
    let mut mapping = Mapping::new();
    for item in items {
        let settings =
            defaults.iter().map(|(key, value)| ((*key).to_owned(), item.with_value(Value::Text((*value).to_owned()))));
        mapping.insert(item.text()?.to_owned(), item.with_value(Value::Mapping(settings.collect())));
    }
    node.value = Value::Mapping(mapping);
    Ok(())
}

/// Merges `overlay` into `base`. `path` lists the keys from the top level of the file to both values.
pub(crate) fn merge(base: &mut Node, overlay: Node, path: &[&str]) {
    let setting = if let ["services", _, setting @ ..] = path { setting } else { &[] };
    let is_variable = matches!(setting, ["environment", _] | ["build", "args", _]);
    if overlay.merge_mode != MergeMode::Merge || is_variable || REPLACED_SETTINGS.contains(&setting) {
        *base = overlay;
        return;
    }
    match (&mut base.value, overlay.value) {
        (_, Value::Null) => {}
        (Value::List(items), Value::List(more_items)) => items.extend(more_items),
        (Value::Mapping(mapping), Value::Mapping(more_entries)) => {
            for (key, node) in more_entries {
                if let Some(existing) = mapping.get_mut(&key) {
                    merge(existing, node, &[path, &[key.as_str()]].concat());
                } else {
                    mapping.insert(key, node);
                }
            }
        }
        (_, value) => *base = Node { value, ..overlay },
    }
}

/// Removes the values that have the tag `!reset`, and clears the tags of the other values.
pub(crate) fn apply_tags(node: &mut Node) {
    node.merge_mode = MergeMode::Merge;
    let keep = |child: &mut Node| {
        let is_reset = child.merge_mode == MergeMode::Reset;
        apply_tags(child);
        !is_reset
    };
    match &mut node.value {
        Value::Null | Value::Text(_) => {}
        Value::List(items) => items.retain_mut(keep),
        Value::Mapping(mapping) => mapping.retain(|_, child| keep(child)),
    }
}
