//! The output directory of a replay.

use std::path::{Path, PathBuf};

use netsplit_checker::formats::{self, Format};
use netsplit_core::capsule::{LOG_FILE, RUN_FILES};
use netsplit_core::output_dir::{self, Claim};
use netsplit_core::pipeline::{Contents, Trial};
use netsplit_core::recording::Recording;
use netsplit_programs::diagnosis::debug_options::DebugOptions;

use crate::cli::{CliError, Result, prepare_output_dir, write_error};

const HISTORY_FILE: &str = "history.jsonl";

/// A directory in which every name that the replay will write is free.
pub(super) struct OutDir {
    path: PathBuf,
    claim: Claim,
}

impl OutDir {
    /// Creates the directory, and removes the output of an earlier replay. `debug_names` are the entries that the
    /// simulation will create. Nothing is changed if one of the names belongs to another file.
    pub(super) fn prepare(path: &Path, debug_names: &[String], capsule_path: &Path) -> Result<OutDir> {
        let mut names = output_dir::own_entries(path);
        names.retain(|name| DebugOptions::is_trace_name(name));
        names.extend(RUN_FILES.map(str::to_owned));
        names.extend_from_slice(debug_names);

        let real_paths = path.canonicalize().ok().zip(capsule_path.canonicalize().ok());
        if let Some((real_dir, real_capsule)) = real_paths
            && names.iter().any(|name| real_capsule.starts_with(real_dir.join(name)))
        {
            return Err(CliError::usage(format!(
                "{} contains the capsule that is being replayed; choose another directory with --out",
                path.display()
            )));
        }
        prepare_output_dir(path, &names)?;

        let claim = Claim::new(path, &names).map_err(|error| write_error(path, &error))?;
        claim.clear().map_err(|error| write_error(path, &error))?;
        Ok(OutDir { path: path.to_owned(), claim })
    }

    /// Writes the files of a complete run.
    pub(super) fn write_run(&self, trial: &Trial) -> Result<()> {
        let files = trial.files(&self.path, Contents::Reports).map_err(|error| write_error(&self.path, &error))?;
        files.iter().try_for_each(|(name, bytes)| self.write_file(name, bytes))?;
        trial.case.deployment.approve_replays();
        Ok(())
    }

    /// Writes the log and the history of a run that stopped before its end.
    pub(super) fn write_partial_run(&self, recording: &Recording) -> Result<()> {
        let mut history = Vec::new();
        formats::write(Format::Jsonl, &recording.history, &mut history)
            .map_err(|error| write_error(&self.path, &error))?;
        self.write_file(HISTORY_FILE, &history)?;
        self.write_file(LOG_FILE, netsplit_programs::project::log_with_crashes(recording).as_bytes())
    }

    pub(super) fn write_file(&self, name: &str, bytes: &[u8]) -> Result<()> {
        self.claim.write(name, bytes).map_err(|error| write_error(&self.path.join(name), &error))
    }

    /// Returns the paths of the entries in `names` that exist.
    pub(super) fn existing_paths(&self, names: &[String]) -> Vec<PathBuf> {
        names.iter().map(|name| self.path.join(name)).filter(|path| path.symlink_metadata().is_ok()).collect()
    }
}
