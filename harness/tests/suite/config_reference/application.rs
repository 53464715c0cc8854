//! Checks that the JSON Schema describes the keys of an application and accepts the manual's examples.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use netsplit_programs::config_types::application::Application;
use serde_json::{Value, json};

use super::{load_config, names_expected_by_serde, parse_toml, schema, to_json, toml_examples};
use crate::schema::validation_errors;

/// The top-level keys that select and change a Compose project. A plan does not store them.
const COMPOSE_KEYS: [&str; 3] = ["compose", "override", "profiles"];

/// The keys that a `[services.NAME]` table has only if it names an image.
const IMAGE_KEYS: [&str; 3] = ["services.NAME.depends_on", "services.NAME.image", "services.NAME.mounts"];

/// Returns whether the key at `path` belongs to an application.
pub(super) fn is_application_key(path: &str) -> bool {
    let top_level_key = path.split('.').next().unwrap_or_default();
    Application::KEYS.contains(&top_level_key) || COMPOSE_KEYS.contains(&top_level_key) || IMAGE_KEYS.contains(&path)
}

/// Returns the path of every key of an application that the parser accepts.
fn parser_keys() -> BTreeSet<String> {
    let mut keys: BTreeSet<String> = COMPOSE_KEYS.into_iter().chain(IMAGE_KEYS).map(str::to_owned).collect();
    let error = load_config(&parse_toml("compose = '.'\noverride.a.'?' = 1")).expect_err("the key is unknown");
    let override_keys = error.split_once("valid keys: ").expect("the keys are listed").1.split(", ");
    keys.extend(override_keys.map(|key| format!("override.NAME.{key}")));
    let mut pending_paths: Vec<String> = Application::KEYS.iter().map(ToString::to_string).collect();
    while let Some(path) = pending_paths.pop() {
        for table in [path.clone(), format!("{path}.NAME")] {
            let inner_keys = names_expected_by_serde(&format!("application.{table}"), json!({ "?": 1 }));
            pending_paths.extend(inner_keys.iter().map(|key| format!("{table}.{key}")));
        }
        keys.insert(path);
    }
    // netsplit fills in this key, and rejects it in a config file.
    keys.remove("test_commands.found");
    keys
}

/// Returns the schema rule for every key of an application, indexed by the key's path.
fn schema_keys(schema: &Value) -> BTreeMap<String, &Value> {
    let (mut keys, mut pending_tables) = (BTreeMap::new(), vec![(String::new(), schema)]);
    while let Some((prefix, table)) = pending_tables.pop() {
        let definition = table["$ref"].as_str().and_then(|reference| schema.pointer(reference.strip_prefix('#')?));
        for (name, rule) in definition.unwrap_or(table)["properties"].as_object().into_iter().flatten() {
            let path = format!("{prefix}{name}");
            pending_tables
                .extend([(format!("{path}."), rule), (format!("{path}.NAME."), &rule["additionalProperties"])]);
            keys.insert(path, rule);
        }
    }
    keys.retain(|path, _| is_application_key(path));
    keys
}

/// Returns the text of each page of the manual.
fn manual_pages() -> Vec<String> {
    let entries = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("docs")).expect("the manual exists");
    let paths = entries.flatten().map(|entry| entry.path());
    let pages = paths.filter(|path| path.extension().is_some_and(|extension| extension == "md"));
    pages.map(|path| fs::read_to_string(path).expect("the page is readable")).collect()
}

/// Returns the TOML examples of a page. Fragments that are not valid TOML on their own are skipped.
fn example_tables(page: &str) -> impl Iterator<Item = toml::Table> {
    toml_examples(page).filter_map(|example| example.parse().ok())
}

#[test]
fn the_schema_has_exactly_the_keys_of_the_parser() {
    let (schema, parser_keys) = (schema(), parser_keys());
    let schema_keys = schema_keys(&schema);
    let missing_keys: Vec<&String> = parser_keys.iter().filter(|path| !schema_keys.contains_key(*path)).collect();
    let unknown_keys: Vec<&String> = schema_keys.keys().filter(|path| !parser_keys.contains(*path)).collect();
    assert!(missing_keys.is_empty() && unknown_keys.is_empty(), "missing: {missing_keys:?}, unknown: {unknown_keys:?}");
    for (path, rule) in schema_keys {
        assert!(rule["description"].is_string(), "{path} has no description");
        if let Ok(values) = serde_json::from_value::<BTreeSet<String>>(rule["enum"].clone()) {
            assert_eq!(values, names_expected_by_serde(&format!("application.{path}"), json!("?")), "{path}");
        }
    }
}

#[test]
fn every_example_of_an_application_matches_the_schema() {
    let (schema, pages) = (schema(), manual_pages());
    let mut examples: Vec<_> = pages.iter().flat_map(|page| example_tables(page)).collect();
    examples.retain(|example| example.keys().any(|key| is_application_key(key)));
    assert!(examples.len() > 10, "{examples:?}");

    for mut example in examples {
        if !example.contains_key("compose") {
            example.entry("command").or_insert("a".into());
        }
        assert_eq!(validation_errors(&to_json(example.clone().into()), &schema), [""; 0], "{example}");
    }
}
