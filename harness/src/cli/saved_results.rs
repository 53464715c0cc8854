//! Keeps the results that a command would replace without regenerating them.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use netsplit_campaign::execution::directory::{self, RUNS_FILE};
use netsplit_core::capsule::{self, OutputFiles, RUN_FILES};
use netsplit_core::judge::Overall;
use netsplit_core::report::table::{Row, Table};
use netsplit_core::untrusted;
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::{Result, warn, write_error};

const FAILURES: [Overall; 2] = [Overall::Invalid, Overall::Liveness];

/// Enough for a million runs.
const MAX_TABLE_BYTES: u64 = 256 << 20;

/// Returns the directory for an experiment that would otherwise replace the reference results.
pub(super) fn partial_results_dir() -> PathBuf {
    warn("note: writing to results/partial; `--out results` changes the saved results");
    PathBuf::from("results/partial")
}

/// Copies the files `names` of `dir` to a new directory in `dir/earlier`.
pub(super) fn keep_tables(dir: &Path, kind: &str, names: &[&str]) -> Result<()> {
    let copy_dir = unused_path(&dir.join("earlier").join(kind));
    for name in names.iter().filter(|name| dir.join(name).is_file()) {
        let copy = copy_dir.join(name);
        let parent = copy.parent().expect("the copy is in a directory");
        fs::create_dir_all(parent)
            .and_then(|()| fs::copy(dir.join(name), &copy))
            .map_err(|error| write_error(&copy, &error))?;
    }

    warn(&format!("note: replacing a {kind} with other options; its tables are now in {}", copy_dir.display()));
    Ok(())
}

/// Reads a table that a command is about to replace. A missing or damaged file has no rows.
fn read_saved_table(path: &Path) -> Table {
    let text = untrusted::read_text(path, MAX_TABLE_BYTES).unwrap_or_default();
    Table::from_csv(&text).unwrap_or_default()
}

/// Returns whether the table at `path` has a row that `is_important`, and whose `key` columns match no row of `new_table`.
fn has_lost_row(path: &Path, new_table: &Table, key: &[&str], is_important: impl Fn(&Row<'_>) -> bool) -> bool {
    let key_of = |row: Row<'_>| key.iter().map(|column| row.text(column).to_owned()).collect::<Vec<_>>();
    let new_keys: BTreeSet<_> = new_table.rows().map(key_of).collect();
    read_saved_table(path).rows().filter(is_important).any(|row| !new_keys.contains(&key_of(row)))
}

/// Keeps the table of runs in `dir` if it lists a failing run that `new_table` does not repeat.
pub(super) fn keep_failing_rows(dir: &Path, new_table: &Table) -> Result<()> {
    let is_failing = |row: &Row<'_>| FAILURES.iter().any(|verdict| verdict.label() == row.text("verdict"));
    if has_lost_row(&dir.join(RUNS_FILE), new_table, &["system", "workload", "nemesis", "seed"], is_failing) {
        keep_tables(dir, "range", &[RUNS_FILE])?;
    }
    Ok(())
}

/// Returns whether the table at `path` has a system that `new_table` lacks.
pub(super) fn has_other_system(path: &Path, new_table: &Table) -> bool {
    has_lost_row(path, new_table, &["system"], |_| true)
}

/// Returns whether `index.html` and `runs.csv` in `dir` belong to a campaign.
pub(super) fn has_campaign(dir: &Path) -> bool {
    directory::read_spec(dir).is_ok()
}

/// The parts of a capsule that identify a run.
#[derive(Deserialize)]
struct SavedRun<Plan = serde_json::Value> {
    verdict: Overall,
    plan: Plan,
}

/// Copies a failing run in `dir` to a new name, unless `new_files` also have a failure or repeat its plan.
pub(super) fn keep_failing_run(dir: &Path, new_files: &OutputFiles) -> io::Result<()> {
    // The plan of a long run is large, so it is parsed only after a failure.
    let path = dir.join("capsule.json");
    if !untrusted::read_json::<SavedRun<IgnoredAny>>(&path).is_ok_and(|run| run.verdict.is_failure()) {
        return Ok(());
    }

    if let Some((_, capsule)) = new_files.iter().find(|(name, _)| *name == "capsule.json") {
        let new_run: SavedRun = serde_json::from_slice(capsule)?;
        if new_run.verdict.is_failure() || new_run.plan == untrusted::read_json::<SavedRun>(&path)?.plan {
            return Ok(());
        }
    }

    let copy_dir = unused_path(&dir.with_file_name(format!("{}-earlier", file_name(dir))));
    capsule::write_run_dir(&copy_dir, &read_run_for(dir, &copy_dir)?)?;
    warn(&format!("note: this run replaces a failing run, which is now in {}", copy_dir.display()));
    Ok(())
}

/// Reads the files of a run, and points the commands in its reports to `new_dir`.
fn read_run_for(dir: &Path, new_dir: &Path) -> io::Result<OutputFiles> {
    let mut files = OutputFiles::new();
    for name in RUN_FILES.into_iter().filter(|name| dir.join(name).is_file()) {
        let mut bytes = fs::read(dir.join(name))?;
        if name.starts_with("report.") {
            bytes = String::from_utf8_lossy(&bytes).replace(&file_name(dir), &file_name(new_dir)).into_bytes();
        }
        files.push((name, bytes));
    }
    Ok(files)
}

/// Appends the first number to `prefix` that gives an unused name.
fn unused_path(prefix: &Path) -> PathBuf {
    let mut paths = (1..u64::MAX).map(|number| prefix.with_file_name(format!("{}-{number}", file_name(prefix))));
    paths.find(|path| path.symlink_metadata().is_err()).expect("a directory has fewer entries")
}

fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().display().to_string()
}
