//! Reports the errors of [`output_dir`] as the errors of a command.

use std::io;
use std::path::Path;

use netsplit_core::capsule::{self, RUN_FILES};
use netsplit_core::output_dir::{self, Conflict};

use super::{CliError, Result};

/// Creates an output directory, and verifies that the command may write the entries `names` in it. A command calls this
/// before it starts its work.
pub(super) fn prepare_output_dir(dir: &Path, names: &[impl AsRef<str>]) -> Result<()> {
    output_dir::require_replaceable(dir, names).map_err(|error| write_error(dir, &error))?;
    capsule::create_output_dir(dir).map_err(CliError::usage)
}

/// Like [`prepare_output_dir`], for a directory that gets run directories whose names depend on the results.
/// `may_write` selects the names that the command may use.
pub(super) fn prepare_runs_dir(dir: &Path, may_write: impl Fn(&str) -> bool) -> Result<()> {
    let entries = std::fs::read_dir(dir).into_iter().flatten().flatten();
    for name in entries.filter_map(|entry| entry.file_name().into_string().ok()).filter(|name| may_write(name)) {
        let path = dir.join(&name);
        let result = if path.symlink_metadata().is_ok_and(|metadata| metadata.is_dir()) {
            output_dir::require_replaceable(&path, &RUN_FILES)
        } else {
            output_dir::require_replaceable(dir, &[name])
        };
        result.map_err(|error| write_error(&path, &error))?;
    }
    capsule::create_output_dir(dir).map_err(CliError::usage)
}

/// Like [`prepare_runs_dir`], for a directory that also gets an index page and the link `latest`.
pub(super) fn prepare_indexed_runs_dir(dir: &Path, may_write: impl Fn(&str) -> bool) -> Result<()> {
    capsule::require_replaceable_latest(dir).map_err(|error| write_error(dir, &error))?;
    prepare_output_dir(dir, &[crate::browse::index::FILE])?;
    prepare_runs_dir(dir, may_write)
}

pub(super) fn write_file(path: &Path, text: &str) -> Result<()> {
    output_dir::write_file(path, text).map_err(|error| write_error(path, &error))
}

/// Returns the error for output files that could not be written.
pub(super) fn write_error(path: &Path, error: &io::Error) -> CliError {
    match Conflict::find(error) {
        Some(conflict) => CliError::usage(conflict),
        None => CliError::internal(format!(
            "cannot write {}: {error}; free some disk space or choose another directory with --out",
            path.display()
        )),
    }
}
