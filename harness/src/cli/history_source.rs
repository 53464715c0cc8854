//! Locates and reads the history to check: a file, standard input, or a run directory from netsplit, Jepsen or
//! Maelstrom.

use std::fs::File;
use std::io::{self, BufRead, BufReader, ErrorKind};
use std::path::{Path, PathBuf};

use netsplit_checker::formats::{FormatError, Imported, Reading, Records, Source, TestResult};
use netsplit_checker::judge::readings::Readings;
use netsplit_core::capsule::resolve_latest;
use netsplit_core::judge::stored::LABEL_ACTOR;

use super::check::CheckRequest;
use super::{CliError, Result, limits, netsplit_run};

/// The names that a history has in a run directory, in order of preference.
const HISTORY_FILES: [&str; 6] =
    ["history.jsonl", "history.edn", "history.txt", "history.json", "history.csv", LOG_FILE];

/// The log of a Jepsen or Maelstrom run.
const LOG_FILE: &str = "jepsen.log";

/// The verdicts of a Jepsen or Maelstrom run.
const RESULTS_FILE: &str = "results.edn";

/// The path that means standard input.
const STANDARD_INPUT: &str = "-";

/// Returns the history file inside `path` if there is one, or else `path` itself.
pub(super) fn resolve_history_file(path: &Path) -> PathBuf {
    // In a Jepsen store, `latest` is the newest run.
    let dirs = [path.to_owned(), path.join("latest")];
    let mut candidates = HISTORY_FILES.iter().flat_map(|name| dirs.iter().map(move |dir| (dir, name)));
    candidates.find_map(|(dir, name)| find_file(dir, name)).unwrap_or_else(|| resolve_latest(path))
}

/// Returns the `jepsen.log` of the run directory that `history_path` is the history of.
pub(super) fn log_of_run(history_path: &Path) -> Option<PathBuf> {
    file_of_run(history_path, LOG_FILE)
}

/// Returns a warning if the run's own checkers reached another verdict than the verdict of `exit_code`.
pub(super) fn differing_test_result(history_path: &Path, exit_code: u8) -> Option<String> {
    let results = File::open(file_of_run(history_path, RESULTS_FILE)?).ok()?;
    let (verdict, its_exit_code) = match TestResult::read(BufReader::new(results))? {
        TestResult::Valid => ("valid", 0),
        TestResult::Invalid => ("invalid", 1),
        _ => ("inconclusive", 2),
    };
    (its_exit_code != exit_code).then(|| {
        format!(
            "this verdict differs from {RESULTS_FILE}, where the run is {verdict}; compare the model with the checkers \
             in that file"
        )
    })
}

/// Returns the file `file_name` of the run directory that `history_path` is the history of.
fn file_of_run(history_path: &Path, file_name: &str) -> Option<PathBuf> {
    let name = history_path.file_name()?.to_str()?;
    if !HISTORY_FILES.contains(&name.trim_end_matches(".gz")) {
        return None;
    }
    find_file(history_path.parent()?, file_name)
}

/// Returns the file `name` in `dir`, or else its compressed form.
fn find_file(dir: &Path, name: &str) -> Option<PathBuf> {
    let names = [name.to_owned(), format!("{name}.gz")];
    names.into_iter().map(|name| resolve_latest(&dir.join(name))).find(|file| file.is_file())
}

/// Formats `path` for messages. `-` is shown as "standard input".
pub(super) fn display_path(path: &Path) -> String {
    if path == Path::new(STANDARD_INPUT) { "standard input".to_owned() } else { path.display().to_string() }
}

/// Returns a usage error about the history at `path`.
pub(super) fn file_error(path: &Path, reason: impl std::fmt::Display) -> CliError {
    CliError::usage(format!("{}: {reason}", display_path(path)))
}

/// Reads the file of `request`. The history of a netsplit run is taken literally, unless the user says how to read it.
pub(super) fn read(request: CheckRequest<'_>) -> Result<Readings> {
    let CheckRequest { path, stated, format, .. } = request;
    let records =
        Records::parse(open(path)?, format, limits::for_reading()).map_err(|error| format_error(path, &error))?;

    let is_own_run = netsplit_run::find_capsule(path).is_some() || records.last_text("process") == Some(LABEL_ACTOR);
    if is_own_run
        && *stated == Reading::of_init(request.init())
        && let Some(imported) = Imported::literal(&records)
    {
        return Ok(imported.into());
    }
    Readings::new(Source::new(records, stated.clone())).map_err(|error| format_error(path, &error))
}

fn format_error(path: &Path, error: &FormatError) -> CliError {
    let Some(script) = error.conversion_script() else { return file_error(path, error) };
    let base_error = file_error(path, error.to_string().trim_end_matches(&script).trim_end());
    CliError { message: format!("{}\n{script}", base_error.message), ..base_error }
}

/// Opens the file, or standard input for `-`.
fn open(path: &Path) -> Result<Box<dyn BufRead>> {
    if path == Path::new(STANDARD_INPUT) {
        return Ok(Box::new(io::stdin().lock()));
    }
    if path.is_dir() {
        return Err(CliError::in_file(
            path,
            "this directory contains no history.jsonl or history.edn, with or without .gz; pass the path of a \
             history file",
        ));
    }
    let file = File::open(path).map_err(|error| match error.kind() {
        ErrorKind::NotFound => CliError::in_file(path, "no such file"),
        _ => CliError::in_file(path, format!("cannot open the file: {error}")),
    })?;
    Ok(Box::new(BufReader::new(file)))
}
