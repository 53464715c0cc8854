//! Locates and opens the history to check: a file, standard input, or a run directory from netsplit, Jepsen or
//! Maelstrom.

use std::fs::File;
use std::io::{self, BufRead, BufReader, ErrorKind};
use std::path::{Path, PathBuf};

use netsplit_checker::History;
use netsplit_checker::judge::inference;

use super::CliError;
use crate::capsule::resolve_latest;

/// The paths at which a directory may contain its history, in order of preference. In a Jepsen store, `latest` is the
/// newest run.
const HISTORY_FILES: [&str; 5] =
    ["history.jsonl", "history.edn", "latest/history.jsonl", "latest/history.edn", "history.txt"];

/// The path that means standard input.
const STANDARD_INPUT: &str = "-";

/// Returns the history file inside `path` if there is one, or else `path` itself.
pub(super) fn resolve_history_file(path: &Path) -> PathBuf {
    let history_file = HISTORY_FILES.iter().map(|name| resolve_latest(&path.join(name))).find(|file| file.is_file());
    history_file.unwrap_or_else(|| resolve_latest(path))
}

/// Formats `path` for messages. `-` is shown as "standard input".
pub(super) fn display_path(path: &Path) -> String {
    if path == Path::new(STANDARD_INPUT) { "standard input".to_owned() } else { path.display().to_string() }
}

/// Opens the file, or standard input for `-`.
pub(super) fn open(path: &Path) -> Result<Box<dyn BufRead>, CliError> {
    if path == Path::new(STANDARD_INPUT) {
        return Ok(Box::new(io::stdin().lock()));
    }
    let file_error = |reason: String| CliError::usage(format!("{}: {reason}", path.display()));
    if path.is_dir() {
        return Err(file_error(
            "this directory contains no history.jsonl or history.edn; pass the path of a history file".to_owned(),
        ));
    }
    let file = File::open(path).map_err(|error| match error.kind() {
        ErrorKind::NotFound => file_error("no such file".to_owned()),
        _ => file_error(format!("cannot open the file: {error}")),
    })?;
    Ok(Box::new(BufReader::new(file)))
}

/// Maps keywords in Maelstrom workload names and Jepsen test names to models. The first entry whose keyword occurs in
/// the name applies.
const WORKLOAD_MODELS: [(&str, &str); 20] = [
    ("list-append", "list-append"),
    ("append", "list-append"),
    ("rw-register", "rw-register"),
    ("lin-kv", "cas-register"),
    ("g-counter", "pn-counter(final reads)"),
    ("pn-counter", "pn-counter(final reads)"),
    ("counter", "counter"),
    ("broadcast", "set-full"),
    ("unique-ids", "unique-ids"),
    ("long-fork", "long-fork"),
    ("causal-reverse", "causal-reverse"),
    ("comments", "comments"),
    ("multi-register", "multi-register"),
    ("register", "cas-register"),
    ("kafka", "kafka"),
    ("queue", "total-queue"),
    ("bank", "bank"),
    ("mutex", "mutex"),
    ("lock", "mutex"),
    ("set", "set-full"),
];

/// Infers the model of a history, and returns it with the reason for the choice. The workload name in a store path
/// (`store/NAME/TIME/history.edn`) is tried first, and then the history's operations.
pub(super) fn infer_model(path: &Path, history: &History) -> Option<(&'static str, String)> {
    let canonical_path = path.canonicalize().ok();
    let workload = canonical_path.as_deref().and_then(|path| path.parent()?.parent()?.file_name()?.to_str());
    let model_from_name = workload.and_then(|workload| {
        let (_, model) = WORKLOAD_MODELS.into_iter().find(|(keyword, _)| workload.contains(keyword))?;
        let fits_history = !history.events.is_empty() && inference::unknown_operation(model, history).is_none();
        fits_history
            .then(|| (model, format!("the directory name indicates the `{}` workload", workload.escape_debug())))
    });
    let model_from_operations =
        || Some((inference::infer_model(history)?, "the operations match this model".to_owned()));
    model_from_name.or_else(model_from_operations)
}
