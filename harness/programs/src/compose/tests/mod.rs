//! Tests that load whole projects.

mod dockerfiles;
mod errors;
mod reference;

use std::path::{Path, PathBuf};

use crate::compose::{Diagnostic, Options, Project};

/// A temporary directory with the files of a project.
struct Directory(tempfile::TempDir);

impl Directory {
    /// Creates the files, which are pairs of a relative path and a text.
    fn new(files: &[(&str, &str)]) -> Directory {
        let directory = Directory(tempfile::tempdir().expect("a temporary directory can be created"));
        for (name, text) in files {
            let path = directory.path(name);
            std::fs::create_dir_all(path.parent().unwrap_or(Path::new(""))).expect("the directory is writable");
            std::fs::write(path, text).expect("the directory is writable");
        }
        directory
    }

    fn path(&self, name: &str) -> PathBuf {
        crate::compose::paths::join(self.0.path(), name)
    }

    fn load(&self) -> Result<Project, Diagnostic> {
        Project::load(&Options { files: crate::compose::default_files(self.0.path()), ..Options::default() })
    }
}
