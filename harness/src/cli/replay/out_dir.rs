//! The output directory of a replay.
//!
//! The user chooses the directory, so it may contain unrelated files. A manifest lists the entries that replays have
//! written there, and a replay replaces only those entries.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use netsplit_checker::formats::{self, Format};

use crate::capsule::{LOG_FILE, write_atomically};
use crate::cli::{CliError, create_output_dir, write_error};
use crate::cluster::ProgramCluster;
use crate::pipeline::Trial;
use crate::recording::Recording;
use crate::untrusted;

/// The file that lists the entries of the last replay, as a JSON array of names.
const MANIFEST_FILE: &str = ".netsplit-replay.json";

const HISTORY_FILE: &str = "history.jsonl";

/// The files of a run directory. See [`Trial::files`].
const RUN_FILES: [&str; 7] =
    ["capsule.json", "results.json", HISTORY_FILE, "history.csv", LOG_FILE, "report.html", "report.md"];

/// A directory in which every name that the replay will write is free.
pub(super) struct OutDir {
    path: PathBuf,
    /// The names of the entries that this replay may create.
    names: Vec<String>,
}

impl OutDir {
    /// Creates the directory, and removes the output of an earlier replay. `debug_names` are the entries that the
    /// simulation will create. Nothing is changed if one of the names belongs to another file.
    pub(super) fn prepare(path: &Path, debug_names: &[String], capsule_path: &Path) -> Result<OutDir, CliError> {
        let run_names = RUN_FILES.iter().map(|name| (*name).to_owned());
        let names: Vec<String> = run_names.chain(debug_names.iter().cloned()).collect();
        let mut earlier_names: Vec<String> = untrusted::read_json(&path.join(MANIFEST_FILE)).unwrap_or_default();
        // The directory may be a download, so its manifest must not name anything outside of it.
        earlier_names.retain(|name| Path::new(name).file_name() == Some(name.as_ref()));
        let real_paths = path.canonicalize().ok().zip(capsule_path.canonicalize().ok());
        if let Some((real_dir, real_capsule)) = real_paths
            && earlier_names.iter().chain(&names).any(|name| real_capsule.starts_with(real_dir.join(name)))
        {
            return Err(CliError::usage(format!(
                "{} contains the capsule that is being replayed; choose another directory with --out",
                path.display()
            )));
        }
        names
            .iter()
            .filter(|name| !earlier_names.contains(name))
            .try_for_each(|name| require_free(&path.join(name)))?;
        create_output_dir(path)?;
        for entry in earlier_names.iter().map(|name| path.join(name)) {
            remove_entry(&entry).map_err(|error| write_error(&entry, &error))?;
        }
        let dir = OutDir { path: path.to_owned(), names };
        dir.write_manifest(&dir.names)?;
        Ok(dir)
    }

    /// Writes the files of a complete run.
    pub(super) fn write_run(&mut self, trial: &Trial, redis_version: Option<&str>) -> Result<(), CliError> {
        let files = trial.files(&self.path, redis_version, None).map_err(|error| write_error(&self.path, &error))?;
        for (name, bytes) in files {
            if !self.names.iter().any(|known_name| known_name == name) {
                require_free(&self.path.join(name))?;
                self.names.push(name.to_owned());
                self.write_manifest(&self.names)?;
            }
            self.write_file(name, &bytes)?;
        }
        trial.case.plan.cluster.iter().for_each(ProgramCluster::allow_persistently);
        Ok(())
    }

    /// Writes the log and the history of a run that stopped before its end.
    pub(super) fn write_partial_run(&self, recording: &Recording) -> Result<(), CliError> {
        let mut history = Vec::new();
        formats::write(Format::Jsonl, &recording.history, &mut history)
            .map_err(|error| write_error(&self.path, &error))?;
        self.write_file(HISTORY_FILE, &history)?;
        self.write_file(LOG_FILE, recording.log_with_crashes().as_bytes())
    }

    pub(super) fn write_file(&self, name: &str, bytes: &[u8]) -> Result<(), CliError> {
        let path = self.path.join(name);
        fs::write(&path, bytes).map_err(|error| write_error(&path, &error))
    }

    /// Returns the paths of the entries in `names` that exist.
    pub(super) fn existing_paths(&self, names: &[String]) -> Vec<PathBuf> {
        names.iter().filter(|name| self.contains(name)).map(|name| self.path.join(name)).collect()
    }

    fn contains(&self, name: &str) -> bool {
        self.path.join(name).symlink_metadata().is_ok()
    }

    fn write_manifest(&self, names: &[String]) -> Result<(), CliError> {
        let path = self.path.join(MANIFEST_FILE);
        write_atomically(&path, untrusted::pretty_json(&names)).map_err(|error| write_error(&path, &error))
    }
}

impl Drop for OutDir {
    /// Releases the names that the replay did not use, so that the user can create files with these names.
    fn drop(&mut self) {
        let used_names: Vec<String> = self.names.iter().filter(|name| self.contains(name)).cloned().collect();
        // If this fails, the manifest still lists every entry of the replay.
        let _ = self.write_manifest(&used_names);
    }
}

/// Removes a file, a symbolic link or a directory tree, if it exists. Links are not followed.
fn remove_entry(path: &Path) -> io::Result<()> {
    match path.symlink_metadata() {
        Ok(metadata) if metadata.is_dir() => fs::remove_dir_all(path),
        Ok(_) => fs::remove_file(path),
        Err(_) => Ok(()),
    }
}

fn require_free(path: &Path) -> Result<(), CliError> {
    if path.symlink_metadata().is_err() {
        return Ok(());
    }
    Err(CliError::usage(format!(
        "{} exists and was not written by a replay; choose another directory with --out",
        path.display()
    )))
}
