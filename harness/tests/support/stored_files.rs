//! Runs netsplit in a temporary copy of the files that an earlier release stored. See `tests/released/README.md`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use tempfile::TempDir;

/// A temporary copy of a directory in `tests/released`.
pub(crate) struct StoredFiles(TempDir);

impl StoredFiles {
    /// Copies `directory`, which is relative to `tests/released`.
    pub(crate) fn copy(directory: &str) -> StoredFiles {
        // The prefix names the release in the message of a failed command.
        let copy = TempDir::with_prefix(format!("{}-", directory.replace('/', "-"))).expect("a temporary directory");
        copy_recursively(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released").join(directory), copy.path());
        StoredFiles(copy)
    }

    /// Returns the path of a file in the copy.
    pub(crate) fn path(&self, file: &str) -> PathBuf {
        self.0.path().join(file)
    }

    /// Reads a text file from the copy.
    pub(crate) fn read(&self, file: &str) -> String {
        fs::read_to_string(self.path(file)).unwrap_or_else(|error| panic!("{}: {error}", self.path(file).display()))
    }

    /// Returns a command that runs netsplit in the copy. Spaces separate the arguments.
    pub(crate) fn netsplit(&self, arguments: &str) -> Command {
        let mut command = crate::program::netsplit();
        command.current_dir(self.0.path()).args(arguments.split_whitespace());
        command.env("XDG_STATE_HOME", self.path(".state")).env("XDG_CACHE_HOME", self.path(".cache"));
        command
    }
}

fn copy_recursively(source: &Path, target: &Path) {
    if source.is_file() {
        fs::copy(source, target).expect("the temporary directory is writable");
        return;
    }
    fs::create_dir_all(target).expect("the temporary directory is writable");
    for entry in fs::read_dir(source).expect("the release has this directory") {
        let name = entry.expect("the directory is readable").file_name();
        copy_recursively(&source.join(&name), &target.join(&name));
    }
}
