//! Checks that the JSON Schema describes exactly the config files that the parser accepts, and that both accept the
//! examples in the manual. [`application`] checks the keys of an application.

mod application;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use netsplit::cluster::{self, ProgramCluster};
use netsplit::registry::NEMESES;
use netsplit_campaign::specification::options::CampaignOptions;
use serde_json::{Value, json};

use crate::program::{netsplit, run_expecting_exit};
use crate::schema::validation_errors;

const SCHEMA: &str = include_str!("../../schema/netsplit.schema.json");
const CONFIG_REFERENCE: &str = include_str!("../../docs/config.md");

/// The base config that each example from the reference is merged into.
const BASE_CONFIG: &str = "command = 'a'\nregisters = { read.redis = 'GET {key}', write.redis = 'SET {key} {value}' }";

/// Complete versions of the tables that have required keys. These tables let an example show one key and omit the rest.
const TABLES_WITH_REQUIRED_KEYS: &str = "
set = { add.put = '/{value}', read.get = '/' }
counter = { increment.put = '/{key}', read.get = '/{key}' }
lists = { append.put = '/{key}/{value}', read.get = '/{key}' }
transactions = { append.sql = 'INSERT {key} {value}', read.sql = 'SELECT {key}' }
client = { command = 'a', does = ['lock'] }
";

fn schema() -> Value {
    serde_json::from_str(SCHEMA).expect("the schema is JSON")
}

fn to_json(toml: toml::Value) -> Value {
    match toml {
        toml::Value::Datetime(date) => date.to_string().into(),
        toml::Value::Table(table) => table.into_iter().map(|(key, value)| (key, to_json(value))).collect(),
        other => json!(other),
    }
}

fn parse_toml(text: &str) -> toml::Table {
    text.parse().unwrap_or_else(|error| panic!("{text}\n{error}"))
}

fn load_config(config: &toml::Table) -> Result<ProgramCluster, String> {
    let file = tempfile::NamedTempFile::new().expect("a temporary file can be created");
    fs::write(&file, config.to_string()).expect("the temporary file is writable");
    cluster::read(file.path()).map_err(|error| error.reason)
}

/// Returns the schema rule for every key, indexed by the key's path. In a path, `NAME` is a placeholder for a
/// user-chosen name. The keys of an application are left out.
fn schema_keys(schema: &Value) -> BTreeMap<String, &Value> {
    let mut keys = BTreeMap::new();
    let mut pending_tables = vec![(String::new(), schema), ("REQUEST.".to_owned(), &schema["$defs"]["request"])];
    while let Some((prefix, table)) = pending_tables.pop() {
        for (name, rule) in table["properties"].as_object().into_iter().flatten() {
            let path = format!("{prefix}{name}");
            pending_tables
                .extend([(format!("{path}."), rule), (format!("{path}.NAME."), &rule["additionalProperties"])]);
            keys.insert(path, rule);
        }
    }
    keys.retain(|path, _| !application::is_application_key(path));
    keys
}

/// Deserializes a config with the invalid `value` at `path`, and returns the names that serde lists as expected.
/// Returns an empty set if serde reports a different error.
fn names_expected_by_serde(path: &str, value: Value) -> BTreeSet<String> {
    // An object probes for the keys of a table. Any other value probes for the variants of an enum.
    let prefix = if value.is_object() { "unknown field `?`, expected" } else { "unknown variant `?`, expected" };
    let path = path.replace("REQUEST", "leader");
    let config = path.rsplit('.').filter(|key| !key.is_empty()).fold(value, |inner, key| json!({ key: inner }));
    let error = serde_json::from_value::<ProgramCluster>(config).err().map(|error| error.to_string());
    let names = error.as_deref().and_then(|error| error.strip_prefix(prefix)).unwrap_or_default();
    names.split('`').skip(1).step_by(2).map(str::to_owned).collect()
}

/// Returns the path of every key that the parser accepts, without the keys inside aliased tables and the keys of an
/// application.
fn parser_keys() -> BTreeSet<String> {
    // The top-level login keys are not struct fields, so serde does not list them. Read the top-level keys from the
    // parser's error message as well.
    let error = load_config(&parse_toml("'?' = 1")).expect_err("the key is unknown");
    let top_level_keys: Vec<&str> =
        error.split_once("valid keys: ").expect("the keys are listed").1.split(", ").collect();
    let field_names_at = |path: &str| names_expected_by_serde(path, json!({ "?": 1 }));
    let request_keys = field_names_at("REQUEST");
    let mut keys: BTreeSet<String> = field_names_at("").into_iter().collect();
    keys.retain(|key| key != "file" && key != "application");
    keys.extend(request_keys.iter().map(|key| format!("REQUEST.{key}")));
    let mut pending_paths: Vec<String> = top_level_keys.into_iter().map(str::to_owned).collect();
    while let Some(path) = pending_paths.pop() {
        let tables = [path.clone(), format!("{path}.NAME")].map(|table| (field_names_at(&table), table));
        if let Some((inner_keys, table)) = tables.into_iter().find(|(inner_keys, _)| !inner_keys.is_empty())
            && inner_keys != request_keys
        {
            pending_paths.extend(inner_keys.iter().map(|key| format!("{table}.{key}")));
        }
        keys.insert(path);
    }
    keys.retain(|path| !application::is_application_key(path));
    keys
}

fn toml_examples(page: &str) -> impl Iterator<Item = &str> {
    page.split("```toml\n").skip(1).filter_map(|rest| rest.split("```").next())
}

#[test]
fn the_schema_command_prints_the_schema() {
    assert_eq!(run_expecting_exit(0, netsplit().arg("schema")).stdout, SCHEMA);
}

#[test]
fn the_schema_has_exactly_the_keys_of_the_parser() {
    assert_eq!(schema_keys(&schema()).into_keys().collect::<BTreeSet<_>>(), parser_keys());
}

#[test]
fn the_schema_has_exactly_the_enum_values_of_the_parser() {
    let schema = schema();
    for (path, rule) in schema_keys(&schema) {
        let (rule, invalid_value) =
            if rule["type"] == "array" { (&rule["items"], json!(["?"])) } else { (rule, json!("?")) };
        let values: BTreeSet<String> = serde_json::from_value(rule["enum"].clone()).unwrap_or_default();
        if path == "tolerates" {
            let families = NEMESES.iter().flat_map(|nemesis| nemesis.families);
            let missing: Vec<_> = families.filter(|family| !values.contains(**family)).collect();
            assert_eq!(missing, [&"resize"], "real programs cannot be resized");
            load_config(&parse_toml(&format!("{BASE_CONFIG}\ntolerates = {}", rule["enum"])))
                .expect("every family is valid");
        } else {
            assert_eq!(values, names_expected_by_serde(&path, invalid_value), "{path}");
        }
    }
}

#[test]
fn every_key_has_a_description_and_a_default() {
    let schema = schema();
    for (path, rule) in schema_keys(&schema).into_iter().filter(|(_, rule)| rule["deprecated"] != true) {
        let description = rule["description"].as_str().expect("every key has a description");
        let has_default = |text: &str| text.contains(" Default: ") || text.contains(" Required");
        assert!(!rule["default"].is_null() || has_default(description), "{path}");
    }
}

#[test]
fn the_documented_defaults_are_the_defaults_of_the_parser() {
    let config =
        load_config(&parse_toml(&format!("{BASE_CONFIG}\nservices.x.command = 'a'\nmaelstrom.workload = 'echo'")));
    let config = config.expect("the config is valid");
    let mut parsed_defaults = json!(config);
    // The serialized config uses the key names that capsules store, and omits the default request timeout.
    parsed_defaults["services"] = json!({ "NAME": parsed_defaults["also"]["x"] });
    parsed_defaults["startup_timeout"] = parsed_defaults["start"].clone();
    parsed_defaults["settle_time"] = parsed_defaults["quiet"].clone();
    parsed_defaults["request_timeout"] = format!("{:?}", config.deadline).into();
    let schema = schema();
    let mut compared_count = 0;
    for (path, rule) in schema_keys(&schema) {
        let value = parsed_defaults.pointer(&format!("/{}", path.replace('.', "/"))).filter(|value| !value.is_object());
        if let (Some(value), Some(default)) = (value, rule.get("default")) {
            assert_eq!(value, default, "{path}");
            compared_count += 1;
        }
    }
    assert!(compared_count >= 15, "only {compared_count} defaults were compared");
}

#[test]
fn every_example_in_the_manual_parses_and_matches_the_schema() {
    let pages = [
        CONFIG_REFERENCE,
        include_str!("../../docs/requests.md"),
        include_str!("../../docs/outcomes.md"),
        include_str!("../../docs/real-programs.md"),
    ];
    let schema = schema();
    for example in pages.into_iter().flat_map(toml_examples) {
        if example.starts_with("# nightly.toml") {
            assert_eq!(CampaignOptions::parse(example).err(), None, "{example}");
            continue;
        }
        let (mut config, example_config) = (parse_toml(BASE_CONFIG), parse_toml(example));
        if example_config.contains_key("command") && example_config.contains_key("client") {
            config.clear();
        }
        config.extend(
            parse_toml(TABLES_WITH_REQUIRED_KEYS).into_iter().filter(|(table, _)| example_config.contains_key(table)),
        );
        for (key, value) in example_config {
            match (config.get_mut(&key), value) {
                (Some(toml::Value::Table(table)), toml::Value::Table(keys)) => table.extend(keys),
                (_, value) => drop(config.insert(key, value)),
            }
        }
        assert_eq!(load_config(&config).err(), None, "{example}");
        assert_eq!(validation_errors(&to_json(config.into()), &schema), [""; 0], "{example}");
    }
}

fn toml_files(directory: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(directory).expect("the directory exists").flatten().map(|entry| entry.path());
    let paths = paths.flat_map(|path| if path.is_dir() { toml_files(&path) } else { vec![path] });
    paths.filter(|path| path.extension().is_some_and(|extension| extension == "toml")).collect()
}

#[test]
fn every_config_in_the_repository_matches_the_schema() {
    let (schema, root) = (schema(), Path::new(env!("CARGO_MANIFEST_DIR")));
    for directory in ["examples", "programs/src/servers", "../results/analyses"] {
        let files = toml_files(&root.join(directory)).into_iter();
        let files = files.map(|path| (parse_toml(&fs::read_to_string(&path).expect("the file is readable")), path));
        let configs: Vec<_> = files.filter(|(table, _)| table.contains_key("command")).collect();
        assert!(!configs.is_empty(), "{directory} has no config files");
        for (config, path) in configs {
            assert_eq!(validation_errors(&to_json(config.into()), &schema), [""; 0], "{}", path.display());
        }
    }
}

#[test]
fn schema_rejects_invalid_settings_at_every_nesting_level() {
    for invalid_setting in
        ["timeout = '5s'", "nodes = 0", "environment.A = 1", "also.db.nodes = 1", "monotonic.a.gte = '/'"]
    {
        let config = to_json(parse_toml(&format!("{BASE_CONFIG}\n{invalid_setting}")).into());
        assert!(!validation_errors(&config, &schema()).is_empty(), "{invalid_setting}");
    }
}
