//! Reading a cluster's file. What is wrong with it is told with its line, and with what to write.

use std::path::{Path, PathBuf};

use serde::Deserialize;
use toml::de::{DeTable, DeValue, Deserializer, ValueDeserializer};

use super::ProgramCluster;
use super::request_config::Login;
use super::template::{OfNode, Template};
use super::words::Words;
use crate::unknown::meant;
use crate::untrusted::{self, shown};

/// The largest file that is read, in bytes.
const LARGEST_BYTES: u64 = 1 << 20;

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
pub(super) fn parse(text: &str) -> Result<ProgramCluster, (usize, String)> {
    let line_of = |at: usize| 1 + text.get(..at).unwrap_or_default().matches('\n').count();
    let located =
        |error: toml::de::Error| (line_of(error.span().unwrap_or_default().start), shown(&cured(error.message()), 500));
    let mut table = DeTable::parse(text).map_err(located)?;
    let document = table.get_ref().clone();
    let login = take_login(table.get_mut()).map_err(located)?;
    let mut cluster = ProgramCluster::deserialize(Deserializer::from(table)).map_err(located)?;
    if !cluster.apply_default_login(&login)
        && let Some((key, _)) = LOGIN_KEYS.iter().find_map(|key| document.get_key_value(*key))
    {
        let reason =
            format!("`{}` has no effect, because there is no `redis`, `sql` or `mysql` request", key.get_ref());
        return Err((line_of(key.span().start), reason));
    }
    if cluster.file.is_some() {
        let line = 1 + text.lines().position(|line| line.trim_start().starts_with("file")).unwrap_or_default();
        return Err((line, "there is no key `file` here: netsplit itself notes where it read this".into()));
    }
    if let Some(flaw) = cluster.flaw() {
        return Err((line_of(text.find(&flaw.about).unwrap_or_default()), shown(&flaw.reason, 500)));
    }
    match cluster.validate_requests() {
        Ok(()) => Ok(cluster),
        Err(error) => Err((line_of(offset_of(&document, &error.path)), shown(&error.reason, 500))),
    }
}

/// Removes the top-level login keys. They are defaults for the requests and not fields of [`ProgramCluster`].
fn take_login(table: &mut DeTable<'_>) -> Result<Login, toml::de::Error> {
    let [user, password, database] = LOGIN_KEYS
        .map(|key| table.remove(key).map(|value| String::deserialize(ValueDeserializer::from(value))).transpose());
    Ok(Login { user: user?, password: password?, database: database? })
}

/// Returns the byte offset of the key at a TOML path.
fn offset_of(table: &DeTable<'_>, path: &[String]) -> usize {
    let Some((key, value)) = path.first().and_then(|first| table.get_key_value(first.as_str())) else { return 0 };
    match value.get_ref() {
        DeValue::Table(inner) if path.len() > 1 => offset_of(inner, &path[1..]),
        _ => key.span().start,
    }
}

/// The parser's words as somebody reads them who knows the file, and not its types.
fn cured(message: &str) -> String {
    let quoted: Vec<&str> = message.split('`').skip(1).step_by(2).collect();
    match quoted.as_slice() {
        [unknown, known @ ..] if message.starts_with("unknown field") => {
            let meant = meant(unknown, known.iter().copied());
            let known: Vec<&str> = known.iter().copied().filter(|known| *known != "file").collect();
            format!("there is no key `{unknown}` here{meant}; there are {}", known.join(", "))
        }
        [unknown, known @ ..] if message.starts_with("unknown variant") => {
            let meant = meant(unknown, known.iter().copied());
            format!("`{unknown}` is not known here{meant}; there are {}", known.join(", "))
        }
        ["command"] if message.starts_with("missing field") => {
            "`command` is missing, which starts a node: command = \"./store --listen {address}:{port}\"".into()
        }
        [missing] if message.starts_with("missing field") => format!("`{missing}` is missing here"),
        _ => message.to_owned(),
    }
}
