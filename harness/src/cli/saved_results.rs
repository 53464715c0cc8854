//! Keeps the results that a command would replace without regenerating them.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use netsplit_core::capsule::{self, OutputFiles, RUN_FILES};
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::{CliError, warn, write_error};
use crate::judge::Overall;
use crate::untrusted;

/// Returns the directory for an experiment that would otherwise replace the reference results.
pub(super) fn partial_results_dir() -> PathBuf {
    warn("note: writing to results/partial; `--out results` changes the saved results");
    PathBuf::from("results/partial")
}

/// Copies the files `names` of `dir` to a new directory in `dir/earlier`.
pub(super) fn keep_tables(dir: &Path, kind: &str, names: &[&str]) -> Result<(), CliError> {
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

/// Returns whether `index.html` and `runs.csv` in `dir` belong to a campaign.
pub(super) fn has_campaign(dir: &Path) -> bool {
    netsplit_campaign::directory::read_spec(dir).is_ok()
}

/// The parts of a capsule that identify a run.
#[derive(Deserialize)]
struct SavedRun<Plan = serde_json::Value> {
    verdict: Overall,
    plan: Plan,
}

pub(super) fn is_failure(verdict: Overall) -> bool {
    matches!(verdict, Overall::Invalid | Overall::Liveness)
}

/// Copies a failing run in `dir` to a new name, unless `new_files` also have a failure or repeat its plan.
pub(super) fn keep_failing_run(dir: &Path, new_files: &OutputFiles) -> io::Result<()> {
    // The plan of a long run is large, so it is parsed only after a failure.
    let path = dir.join("capsule.json");
    if !untrusted::read_json::<SavedRun<IgnoredAny>>(&path).is_ok_and(|run| is_failure(run.verdict)) {
        return Ok(());
    }

    if let Some((_, capsule)) = new_files.iter().find(|(name, _)| *name == "capsule.json") {
        let new_run: SavedRun = serde_json::from_slice(capsule)?;
        if is_failure(new_run.verdict) || new_run.plan == untrusted::read_json::<SavedRun>(&path)?.plan {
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
