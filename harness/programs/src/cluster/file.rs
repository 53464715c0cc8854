//! Reading a cluster's file. What is wrong with it is told with its line, and with what to write.

use std::path::{Path, PathBuf};

use netsplit_checker::txn::Model;
use serde::Deserialize;
use toml::de::{DeTable, DeValue, Deserializer, ValueDeserializer};

use super::request_checks::apply_default_login;
use super::request_config::Login;
use super::template::{OfNode, Template};
use super::words::Words;
use super::{ClusterView, ProgramCluster};
use crate::unknown::{
    NameError, RENAMED_KEYS, equivalent, explain_toml_error, line_of_string, resolve_fault_alias, unknown_name,
};
use crate::untrusted::{self, shown};

/// The largest file that is read, in bytes.
const LARGEST_BYTES: u64 = 1 << 20;

/// The maximum length of an error message, which can quote the file.
const MAX_REASON_CHARS: usize = 600;

/// Top-level keys that are often written below a table header, where TOML makes them keys of that table.
const OFTEN_MISPLACED_KEYS: &[&str] = &[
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

/// What is wrong with a cluster's file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}{}: {reason}", path.display(), line.map(|line| format!(", line {line}")).unwrap_or_default())]
pub struct BadFile {
    /// The file.
    pub path: PathBuf,
    /// Counted from one; `None` if it can't be read at all.
    pub line: Option<usize>,
    /// What, and what to do.
    pub reason: String,
}

/// Reads the file at `path`. Words of a command that name a file beside it mean that file, wherever a node starts.
pub fn read(path: &Path) -> Result<ProgramCluster, BadFile> {
    let bad = |line, reason| BadFile { path: path.to_owned(), line, reason };
    let text = untrusted::text(path, LARGEST_BYTES).map_err(|error| bad(None, error.to_string()))?;
    let mut cluster = parse(&text).map_err(|(line, reason)| bad(Some(line), reason))?;
    cluster.file = Some(path.display().to_string());
    let folder = path.parent().unwrap_or(Path::new(""));
    let beside = |words: Words<OfNode>| words.map(|word| from_beside(word, folder));
    cluster.command = beside(cluster.command);
    cluster.prepare = cluster.prepare.map(beside);
    if let Some(client) = &mut cluster.client {
        client.command = beside(client.command.clone());
    }
    for also in cluster.also.values_mut() {
        also.command = beside(also.command.clone());
        also.prepare = also.prepare.take().map(beside);
    }
    for command in cluster.node.values_mut().flat_map(|node| node.command.iter_mut().chain(&mut node.prepare)) {
        *command = beside(command.clone());
    }
    Ok(cluster)
}

/// The word itself, or if it is the name of a file in `folder`, that file.
fn from_beside(word: Template<OfNode>, folder: &Path) -> Template<OfNode> {
    let name = word.as_str().strip_prefix("./").unwrap_or(word.as_str());
    if name.is_empty() || Path::new(name).is_absolute() || !folder.join(name).is_file() {
        return word;
    }
    Template::new(format!("{{here}}/{name}")).unwrap_or(word)
}

/// The cluster that a text describes; an `Err` has a line and what is wrong there.
pub(crate) fn parse(text: &str) -> Result<ProgramCluster, (usize, String)> {
    let line_of = |at: usize| 1 + text.get(..at).unwrap_or_default().matches('\n').count();
    let located = |error: toml::de::Error| {
        (line_of(error.span().unwrap_or_default().start), shown(&explain(error.message()), MAX_REASON_CHARS))
    };
    let mut table = DeTable::parse(text).map_err(located)?;
    let document = table.get_ref().clone();
    check_top_level(&document).map_err(|(offset, reason)| (line_of(offset), reason))?;
    let login = take_login(table.get_mut()).map_err(located)?;
    let mut cluster = ProgramCluster::deserialize(Deserializer::from(table)).map_err(located)?;
    for family in cluster.tolerates.iter_mut().flatten() {
        *family = resolve_fault_alias(family).to_owned();
    }
    if !apply_default_login(&mut cluster, &login)
        && let Some((key, _)) = LOGIN_KEYS.iter().find_map(|key| document.get_key_value(*key))
    {
        let reason =
            format!("`{}` has no effect, because there is no `redis`, `sql` or `mysql` request", key.get_ref());
        return Err((line_of(key.span().start), reason));
    }
    check_consistency_models(&cluster)
        .map_err(|(name, reason)| (line_of_string(text, name).unwrap_or(1), shown(&reason, MAX_REASON_CHARS)))?;
    if let Some(flaw) = ClusterView(&cluster).flaw() {
        let path: Vec<String> = flaw.about.split('.').map(str::to_owned).collect();
        let offset = offset_of(&document, &path).or_else(|| text.find(&flaw.about));
        return Err((line_of(offset.unwrap_or_default()), shown(&flaw.reason, MAX_REASON_CHARS)));
    }
    ClusterView(&cluster).validate_requests().map_err(|error| {
        (line_of(offset_of(&document, &error.path).unwrap_or_default()), shown(&error.reason, MAX_REASON_CHARS))
    })?;
    Ok(cluster)
}

/// Rejects the top-level mistakes that serde would accept or describe badly. An error has a byte offset and a message.
fn check_top_level(document: &DeTable<'_>) -> Result<(), (usize, String)> {
    let offset = |key: &str| document.get_key_value(key).map(|(key, _)| key.span().start);
    for (old, documented) in RENAMED_KEYS {
        if let (Some(first), Some(second)) = (offset(old), offset(documented)) {
            let reason = format!("`{documented}` and `{old}` are two names for the same key; use only `{documented}`");
            return Err((first.max(second), reason));
        }
    }
    if let Some(offset) = offset("file") {
        return Err((offset, "unknown key `file` (did you mean `files`?)".into()));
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

/// Rejects an unknown name in `maelstrom.consistency_models`. An error has the name and a message.
fn check_consistency_models(cluster: &ProgramCluster) -> Result<(), (&str, String)> {
    let valid: Vec<&str> = Model::ALL.iter().map(|model| model.name()).collect();
    let mut names = cluster.maelstrom.iter().flat_map(|options| &options.consistency_models);
    match names.find(|name| !valid.contains(&name.as_str())) {
        Some(name) => Err((name, unknown_name(("consistency model", "models"), name, &valid))),
        None => Ok(()),
    }
}

/// Removes the top-level login keys. They are defaults for the requests and not fields of [`ProgramCluster`].
fn take_login(table: &mut DeTable<'_>) -> Result<Login, toml::de::Error> {
    let [user, password, database] = LOGIN_KEYS
        .map(|key| table.remove(key).map(|value| String::deserialize(ValueDeserializer::from(value))).transpose());
    Ok(Login { user: user?, password: password?, database: database? })
}

/// Returns the byte offset of the key at a TOML path. The path has the documented spelling, and the file may have the old spelling.
fn offset_of(table: &DeTable<'_>, path: &[String]) -> Option<usize> {
    let name = path.first()?.as_str();
    let old = RENAMED_KEYS.iter().find(|(_, documented)| *documented == name).map_or(name, |(old, _)| old);
    let (key, value) = table.get_key_value(name).or_else(|| table.get_key_value(old))?;
    match value.get_ref() {
        DeValue::Table(inner) if path.len() > 1 => offset_of(inner, &path[1..]),
        _ => Some(key.span().start),
    }
}

/// Rewrites an error of the parser. Adds the advice that only applies to config files.
fn explain(message: &str) -> String {
    match NameError::parse(message) {
        // Only the top level has the field `file`, which netsplit sets itself.
        Some(NameError::UnknownKey { name, mut valid }) if valid.contains(&"file") => {
            valid.retain(|key| *key != "file");
            valid.extend(LOGIN_KEYS);
            unknown_name(("key", "keys"), name, &valid)
        }
        Some(NameError::UnknownKey { name, valid }) => match misplaced_key(name, &valid) {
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

/// Returns the top-level key that an unknown key in a nested table stands for. `valid` has the keys of that table.
fn misplaced_key(name: &str, valid: &[&str]) -> Option<&'static str> {
    let name = RENAMED_KEYS.iter().find(|(old, _)| *old == name).map_or(name, |(_, documented)| documented);
    equivalent(name, OFTEN_MISPLACED_KEYS).filter(|_| equivalent(name, valid).is_none())
}
