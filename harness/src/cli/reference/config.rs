//! Generates `docs/config.md` from the JSON Schema. A key's entry is the first paragraph of its description.
//!
//! A block names either top-level keys, separated by commas, or a definition such as `$request`.

use std::any::TypeId;
use std::collections::BTreeSet;
use std::time::Duration;

use clap::{Arg, ArgAction, Args, Command};
use netsplit_campaign::specification::options::CampaignOptions;
use netsplit_core::model::Model;
use serde_json::Value;

use super::{bullets, check_page, code_list, group, labeled_list, read};
use crate::cli::config::ModelArgument;

/// The maximum number of enum values to list. The description of a longer enum must say where its values are listed.
const MAX_ENUM_VALUES: usize = 12;

fn properties(table: &Value) -> impl Iterator<Item = (&String, &Value)> {
    table["properties"].as_object().into_iter().flatten()
}

fn type_name(rule: &Value) -> String {
    if let Some(reference) = rule["$ref"].as_str() {
        return reference.trim_start_matches("#/$defs/").to_owned();
    }
    match (rule["type"].as_str(), rule["anyOf"].as_array()) {
        (Some("array"), _) => collection_name("list", &rule["items"]),
        (Some("object"), _) => collection_name("table", &rule["additionalProperties"]),
        (Some(name), _) => name.to_owned(),
        (None, Some(alternatives)) => alternatives.iter().map(type_name).collect::<Vec<_>>().join(" or "),
        (None, None) => rule.get("const").map_or("any value".to_owned(), |value| format!("`{value}`")),
    }
}

fn collection_name(collection: &str, element: &Value) -> String {
    if element["type"].is_string() || element["$ref"].is_string() {
        format!("{collection} of {}s", type_name(element))
    } else {
        collection.to_owned()
    }
}

/// Returns the text that follows the key in an entry. Like an unset default, an empty default is omitted.
fn describe(path: &str, rule: &Value, schema: &Value) -> String {
    let description = rule["description"].as_str().and_then(|text| text.lines().next());
    let description = description.unwrap_or_else(|| panic!("{path} has no description")).replace(" Default: none.", "");
    let range = rule.get("maximum").map_or_default(|max| format!(", {}–{max}", rule["minimum"]));
    let values = rule.get("items").unwrap_or(rule)["enum"].as_array().filter(|values| values.len() <= MAX_ENUM_VALUES);
    let default = rule.get("default").map(Value::to_string).filter(|text| !["[]", "{}", "\"\""].contains(&&**text));
    let aliases = properties(schema).filter(|(_, other)| other["$ref"] == format!("#/properties/{path}"));
    let default = default.map(|text| if text.starts_with('[') { text.replace(',', ", ") } else { text });
    [
        format!("({}{range}): {description}", type_name(rule)),
        labeled_list("Values", values.into_iter().flatten().filter_map(Value::as_str)),
        labeled_list("Default", default),
        labeled_list("Alias", aliases.map(|(alias, _)| alias)),
    ]
    .concat()
}

/// Returns the description and path of the key at `path` and of every key below it.
fn entries(path: &str, rule: &Value, schema: &Value) -> Vec<(String, String)> {
    let mut all_entries = vec![(describe(path, rule, schema), path.to_owned())];
    for (separator, table) in [(".", rule), (".NAME.", &rule["additionalProperties"])] {
        for (key, nested) in properties(table) {
            all_entries.extend(entries(&format!("{path}{separator}{key}"), nested, schema));
        }
    }
    all_entries
}

fn key_list(block: &str, schema: &Value) -> String {
    let mut keys: Vec<(&str, &Value)> = match block.strip_prefix('$') {
        Some(name) => properties(&schema["$defs"][name]).map(|(key, rule)| (key.as_str(), rule)).collect(),
        None => block.split(',').map(|key| (key, &schema["properties"][key])).collect(),
    };
    // Actions and checks share the keys of a query, which have their own block.
    if ["$action", "$check"].contains(&block) {
        keys.retain(|(key, rule)| schema["$defs"]["query"]["properties"][key] != **rule);
    }
    let groups = group(keys.into_iter().flat_map(|(key, rule)| entries(key, rule, schema)));
    bullets(groups.into_iter().map(|(text, paths)| format!("{} {text}", code_list(paths))))
}

/// Returns one option for each key of a campaign file. The command has positional arguments for `config` and `systems`.
fn campaign_options() -> Command {
    let command = Command::new("campaign")
        .arg(Arg::new("config").long("config").alias("cluster"))
        .arg(Arg::new("systems").long("systems").action(ArgAction::Append));
    ModelArgument::augment_args(CampaignOptions::augment_args(command))
}

/// Returns the type that an option has in a campaign file, and a value of that type.
fn campaign_type(option: &Arg) -> (&'static str, &'static str) {
    let has_type = |id: TypeId| option.get_value_parser().type_id() == id;
    let is_integer = [TypeId::of::<u32>(), TypeId::of::<u64>(), TypeId::of::<usize>()].into_iter().any(has_type);
    match option.get_action() {
        ArgAction::SetTrue => ("Boolean", "true"),
        ArgAction::Append => ("List of strings", "['a']"),
        _ if has_type(TypeId::of::<Duration>()) => ("Duration", "'1s'"),
        _ if is_integer => ("Integer", "100"),
        _ if has_type(TypeId::of::<Model>()) => ("String", "'eventual'"),
        _ => ("String", "'1'"),
    }
}

fn campaign_keys() -> String {
    let options = campaign_options();
    let keys = options.get_arguments().filter_map(|option| Some((campaign_type(option).0, option.get_long()?)));
    bullets(group(keys).into_iter().map(|(type_name, keys)| format!("{type_name}: {}", code_list(keys))))
}

#[test]
fn the_page_is_current_and_has_every_key() {
    let schema: Value = read("schema/netsplit.schema.json").parse().expect("the schema is JSON");
    let keys = properties(&schema).filter(|(_, rule)| rule["deprecated"] != true);
    let mut missing: BTreeSet<String> = keys.map(|(key, _)| key.clone()).collect();
    let definitions = schema["$defs"].as_object().into_iter().flatten();
    missing.extend(definitions.filter(|(_, rule)| rule["properties"].is_object()).map(|(name, _)| format!("${name}")));
    missing.insert("campaign".to_owned());
    check_page("docs/config.md", |block| {
        for name in block.split(',') {
            assert!(missing.remove(name), "`{name}` is unknown or appears in two blocks");
        }
        if block == "campaign" { campaign_keys() } else { key_list(block, &schema) }
    });
    assert!(missing.is_empty(), "add {missing:?} to the marker of a generated block in docs/config.md");
}

#[test]
fn a_campaign_file_has_exactly_the_documented_keys_and_types() {
    let options = campaign_options();
    let mut documented_keys = BTreeSet::new();
    for option in options.get_arguments() {
        for key in option.get_all_aliases().into_iter().flatten().chain(option.get_long()) {
            let line = format!("{key} = {}", campaign_type(option).1);
            assert_eq!(CampaignOptions::parse(&line).err(), None, "{key}");
            documented_keys.insert(key);
        }
    }
    let error = toml::from_str::<CampaignOptions>("unknown = 1").expect_err("the key is unknown");
    let (_, accepted_keys) = error.message().split_once("expected one of").expect("serde lists the keys");
    assert_eq!(documented_keys, accepted_keys.split('`').skip(1).step_by(2).chain(["model"]).collect());
}
