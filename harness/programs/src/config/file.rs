//! Reads and validates a config file. Errors include the line number and a suggested fix.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use netsplit_checker::txn::Model;
use serde::Deserialize;
use toml::de::{DeTable, DeValue, Deserializer, ValueDeserializer};

use crate::application::compose::{self, ComposeServices, Diagnostic};
use crate::application::{actions, checks, images, services, take_keys, test_commands};
use crate::config_types::{Application, Login, NodeContext, ProgramCluster, Service, Template};
use crate::suggestions::{
    NameError, RENAMED_KEYS, explain_toml_error, explain_toml_syntax_error, find_equivalent, find_line_with_string,
    resolve_fault_alias, unknown_name_message,
};
use crate::untrusted::{self, line_at, sanitize};
use crate::workloads::validation::apply_default_login;

/// The maximum size of a config file, in bytes.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// The maximum length of an error message, which can quote the file.
const MAX_REASON_CHARS: usize = 900;

/// Top-level keys that are often written below a table header, where TOML makes them keys of that table.
const OFTEN_MISPLACED_KEYS: &[&str] = &[
    "compose",
    "profiles",
    "nodes",
    "command",
    "port",
    "environment",
    "health_check",
    "startup_timeout",
    "request_timeout",
    "settle_time",
    "promises",
    "tolerates",
    "rate",
    "retry",
    "real_time",
];

const LOGIN_KEYS: [&str; 3] = ["user", "password", "database"];

/// An error in a config file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}{}: {reason}", path.display(), line.map_or_default(|line| format!(", line {line}")))]
pub struct ConfigFileError {
    /// The path of the config file.
    pub path: PathBuf,
    /// The 1-based line number, or `None` if the file cannot be read.
    pub line: Option<usize>,
    /// A description of the problem and how to fix it.
    pub reason: String,
}

/// Reads the config file at `path`. A command argument that names a file in the same directory resolves to that file,
/// regardless of the node's working directory.
pub fn read(path: &Path) -> Result<ProgramCluster, ConfigFileError> {
    read_with_warnings(path).map(|(cluster, _)| cluster)
}

/// Reads a config file like [`read`], and also returns the warnings about its Compose project.
pub fn read_with_warnings(path: &Path) -> Result<(ProgramCluster, Vec<Diagnostic>), ConfigFileError> {
    let make_error = |line, reason| ConfigFileError { path: path.to_owned(), line, reason };
    let text = untrusted::read_text(path, MAX_FILE_BYTES).map_err(|error| make_error(None, error.to_string()))?;
    let project = compose::load(path, &text).and_then(ComposeServices::require_all).map_err(|error| {
        ConfigFileError { path: error.location.file, line: error.location.line, reason: error.message }
    })?;
    let dir = path.parent().unwrap_or(Path::new(""));
    let mut cluster =
        parse_with(&text, project.services, dir).map_err(|(line, reason)| make_error(Some(line), reason))?;
    cluster.file = Some(path.display().to_string());
    test_commands::discover(&mut cluster)
        .map_err(|reason| make_error(find_key_line(&text, "test_commands"), sanitize(&reason, MAX_REASON_CHARS)))?;
    let services = cluster.also.values_mut().map(|service| (Some(&mut service.command), &mut service.prepare));
    let overrides = cluster.node.values_mut().map(|node| (node.command.as_mut(), &mut node.prepare));
    let programs = services.chain(overrides).chain([(Some(&mut cluster.command), &mut cluster.prepare)]);
    let node_commands = programs.flat_map(|(command, prepare)| command.into_iter().chain(prepare));
    for command in node_commands.chain(cluster.client.as_mut().map(|client| &mut client.command)) {
        *command = command.clone().map(|word| resolve_relative_path(word, dir));
    }
    cluster.application.tmpfs = project.tmpfs;
    cluster.enable_application_defaults();
    let mut external_values = project.external_values;
    for service in cluster.application.services.values() {
        external_values.extend(images::secrets_from_files(service, dir));
    }
    cluster.mark_external_values(&external_values);
    Ok((cluster, project.warnings))
}

/// Returns every secret and every value from the environment that the project of a config file has.
pub fn read_external_values(path: &Path) -> Option<BTreeSet<(String, String)>> {
    let project = load_compose_project(path)?;
    let dir = path.parent().unwrap_or(Path::new(""));
    let services = project.services.values();
    let from_files = services.flat_map(|service| images::secrets_from_files(service, dir));
    Some(from_files.chain(project.external_values).chain(project.other_secrets).collect())
}

/// Loads the Compose project of the config file at `path`. Returns `None` if one of them cannot be read.
pub(crate) fn load_compose_project(path: &Path) -> Option<ComposeServices> {
    compose::load(path, &untrusted::read_text(path, MAX_FILE_BYTES).ok()?).ok()
}

/// Rewrites `word` as a `{here}` path if it names a file in `dir`. Otherwise, returns `word` unchanged.
fn resolve_relative_path(word: Template<NodeContext>, dir: &Path) -> Template<NodeContext> {
    let name = word.as_str().strip_prefix("./").unwrap_or(word.as_str());
    if name.is_empty() || Path::new(name).is_absolute() || !dir.join(name).is_file() {
        return word;
    }
    Template::new(format!("{{here}}/{name}")).unwrap_or(word)
}

/// Parses and validates the text of a config file. An error contains a line number and a message.
pub(crate) fn parse(text: &str) -> Result<ProgramCluster, (usize, String)> {
    parse_with(text, BTreeMap::new(), Path::new(""))
}

/// Parses a config file in the directory `dir` like [`parse`], and adds the services of its Compose project.
fn parse_with(
    text: &str,
    compose_services: BTreeMap<String, Service>,
    dir: &Path,
) -> Result<ProgramCluster, (usize, String)> {
    let locate = |(offset, reason): (usize, String)| (line_at(text, offset), sanitize(&reason, MAX_REASON_CHARS));
    let locate_error = |error: toml::de::Error| {
        let reason = explain_toml_syntax_error(text, &error).unwrap_or_else(|| explain_parse_error(error.message()));
        locate((error.span().unwrap_or_default().start, reason))
    };
    let mut table = DeTable::parse(text).map_err(locate_error)?;
    let document = table.get_ref().clone();
    check_top_level(&document).map_err(|(offset, reason)| (line_at(text, offset), reason))?;
    for key in compose::KEYS {
        table.get_mut().remove(key);
    }
    let login = take_login(table.get_mut()).map_err(locate_error)?;
    let mut application = take_keys(&mut table).map_err(locate_error)?;
    application.services.extend(compose_services);
    images::config_tables::take_services(table.get_mut(), &mut application.services, dir).map_err(locate)?;
    services::insert_defaults(&mut table, &document);
    let mut cluster = ProgramCluster::deserialize(Deserializer::from(table)).map_err(locate_error)?;
    cluster.application = application;
    actions::declare_ports(&mut cluster);
    actions::choose_link_service(&mut cluster);
    services::complete(&mut cluster, &document).map_err(locate)?;
    for family in cluster.tolerates.iter_mut().flatten() {
        *family = resolve_fault_alias(family).to_owned();
    }
    if !apply_default_login(&mut cluster, &login)
        && let Some((key, _)) = LOGIN_KEYS.iter().find_map(|key| document.get_key_value(*key))
    {
        let reason =
            format!("`{}` has no effect, because there is no `redis`, `sql` or `mysql` request", key.get_ref());
        return Err((line_at(text, key.span().start), reason));
    }
    check_consistency_models(&cluster).map_err(|(name, reason)| {
        (find_line_with_string(text, name).unwrap_or(1), sanitize(&reason, MAX_REASON_CHARS))
    })?;
    if let Some(validation_error) = cluster.find_error().or_else(|| cluster.find_unfilled_placeholder()) {
        let path: Vec<String> = validation_error.search_text.split('.').map(str::to_owned).collect();
        let offset = find_key_offset(&document, &path).or_else(|| text.find(&validation_error.search_text));
        return Err(locate((offset.unwrap_or_default(), validation_error.reason)));
    }
    checks::apply_defaults(&mut cluster, &document);
    actions::apply_defaults(&mut cluster, &document);
    cluster
        .validate_requests()
        .map_err(|error| locate((find_key_offset(&document, &error.path).unwrap_or_default(), error.reason)))?;
    Ok(cluster)
}

/// Rejects the top-level mistakes that serde would accept or describe poorly. An error contains a byte offset and a
/// message.
fn check_top_level(document: &DeTable<'_>) -> Result<(), (usize, String)> {
    let offset = |key: &str| document.get_key_value(key).map(|(key, _)| key.span().start);
    for (old_name, documented_name) in RENAMED_KEYS {
        if let (Some(old_name_offset), Some(documented_name_offset)) = (offset(old_name), offset(documented_name)) {
            let reason = format!(
                "`{documented_name}` and `{old_name}` are two names for the same key; use only `{documented_name}`"
            );
            return Err((old_name_offset.max(documented_name_offset), reason));
        }
    }
    if let Some(offset) = offset("file") {
        return Err((offset, "unknown key `file` (did you mean `files`?)".into()));
    }
    if let Some(offset) = offset("application") {
        return Err((offset, "unknown key `application`; put its keys at the top level of the file".into()));
    }
    match document.get("timeouts") {
        Some(value) if !value.get_ref().is_array() => {
            let reason =
                "`timeouts` is a list of the server's own timeouts, such as [\"5s\"] (did you mean `request_timeout`?)";
            Err((value.span().start, reason.into()))
        }
        _ => Ok(()),
    }
}

/// Rejects an unknown name in `maelstrom.consistency_models`. An error contains the name and a message.
fn check_consistency_models(cluster: &ProgramCluster) -> Result<(), (&str, String)> {
    let valid_names: Vec<&str> = Model::ALL.iter().map(|model| model.name()).collect();
    let mut names = cluster.maelstrom.iter().flat_map(|options| &options.consistency_models);
    match names.find(|name| !valid_names.contains(&name.as_str())) {
        Some(name) => Err((name, unknown_name_message(("consistency model", "models"), name, &valid_names))),
        None => Ok(()),
    }
}

/// Removes the top-level login keys. They are defaults for the requests and not fields of [`ProgramCluster`].
fn take_login(table: &mut DeTable<'_>) -> Result<Login, toml::de::Error> {
    let [user, password, database] = LOGIN_KEYS
        .map(|key| table.remove(key).map(|value| String::deserialize(ValueDeserializer::from(value))).transpose());
    Ok(Login { user: user?, password: password?, database: database? })
}

/// Returns the line of a top-level key.
fn find_key_line(text: &str, key: &str) -> Option<usize> {
    let offset = find_key_offset(DeTable::parse(text).ok()?.get_ref(), &[key.to_owned()])?;
    Some(line_at(text, offset))
}

/// Returns the byte offset of the key at a TOML path. `path` uses the documented key names, but the file may use the
/// old names.
fn find_key_offset(table: &DeTable<'_>, path: &[String]) -> Option<usize> {
    let name = path.first()?.as_str();
    let old_name = RENAMED_KEYS
        .iter()
        .find(|(_, documented_name)| *documented_name == name)
        .map_or(name, |(old_name, _)| old_name);
    let (key, value) = table.get_key_value(name).or_else(|| table.get_key_value(old_name))?;
    match value.get_ref() {
        DeValue::Table(nested_table) if path.len() > 1 => find_key_offset(nested_table, &path[1..]),
        DeValue::Array(items) if path.len() > 1 => {
            let item = items.get(path[1].parse::<usize>().ok()?)?;
            item.get_ref().as_table().and_then(|step| find_key_offset(step, &path[2..])).or(Some(item.span().start))
        }
        _ => Some(key.span().start),
    }
}

/// Rewrites a parser error, adding advice that is specific to config files.
fn explain_parse_error(message: &str) -> String {
    match NameError::parse(message) {
        // Only the top level has the field `file`, which netsplit sets itself.
        Some(NameError::UnknownKey { name, valid_names: mut valid_keys }) if valid_keys.contains(&"file") => {
            valid_keys.retain(|key| !["file", "application"].contains(key));
            valid_keys.extend(Application::KEYS);
            valid_keys.extend(compose::KEYS);
            valid_keys.extend(LOGIN_KEYS);
            unknown_name_message(("key", "keys"), name, &valid_keys)
        }
        Some(NameError::UnknownKey { name: "code", valid_names }) if valid_names.contains(&"capture") => {
            "unknown key `code`; to take the code from the response, write `capture = { code = \"/code\" }`".into()
        }
        Some(NameError::UnknownKey { name, valid_names: valid_keys }) => match find_misplaced_key(name, &valid_keys) {
            Some(key) => format!(
                "unknown key `{name}` in this table (did you mean `{key}`?); `{key}` is a top-level key, so put it above the first table"
            ),
            None => explain_toml_error(message),
        },
        Some(NameError::MissingKey("command")) => {
            let example = "command = \"./store --listen {address}:{port}\"";
            format!("the required key `command` is missing; add the command that starts the program, such as {example}")
        }
        _ => explain_toml_error(message),
    }
}

/// Returns the top-level key that an unknown key in a nested table probably refers to. `valid_keys` lists the keys of
/// the nested table.
fn find_misplaced_key(name: &str, valid_keys: &[&str]) -> Option<&'static str> {
    let name = RENAMED_KEYS
        .iter()
        .find(|(old_name, _)| *old_name == name)
        .map_or(name, |(_, documented_name)| documented_name);
    find_equivalent(name, OFTEN_MISPLACED_KEYS).filter(|_| find_equivalent(name, valid_keys).is_none())
}
