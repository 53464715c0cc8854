//! Hides the traces that a checkout's location and history leave in a Python project.
//!
//! The project's own bytecode exists only if someone has run the code in that checkout, so nodes do not see it. The
//! bytecode of installed packages stays visible, because compiling it in every run would be too slow. The scripts of a
//! virtualenv name their interpreter by its absolute path on the host, so that path is translated.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use super::{FileSystem, path_contains};

/// Caches whether each directory of the project is a root of installed Python packages.
pub(super) type PackageRoots = RefCell<BTreeMap<PathBuf, bool>>;

impl FileSystem {
    /// Returns whether a logical path is the project directory or lies below it.
    pub(crate) fn is_in_project(&self, logical_path: &Path) -> bool {
        self.project_dir.as_ref().is_some_and(|project| path_contains(project, logical_path))
    }

    /// Returns whether a file of the project is the source of visible bytecode. Python uses bytecode only if it has
    /// the source's modification time.
    pub(crate) fn has_bytecode(&self, logical_path: &Path) -> bool {
        logical_path.extension().is_some_and(|extension| extension == "py") && self.is_installed(logical_path)
    }

    /// Returns whether a host file is a `__pycache__` directory of the project's own code, or a file in it.
    pub(super) fn is_project_bytecode(&self, logical_path: &Path) -> bool {
        logical_path.iter().rev().take(2).any(|name| name == "__pycache__")
            && self.is_in_project(logical_path)
            && !self.is_installed(logical_path)
    }

    /// Returns whether a path of the project belongs to an installed Python package or interpreter.
    fn is_installed(&self, logical_path: &Path) -> bool {
        let mut roots = self.package_roots.borrow_mut();
        let directories = logical_path.ancestors().skip(1).take_while(|directory| self.is_in_project(directory));
        // The search starts at the top, so that the directories inside of packages are never listed.
        let directories: Vec<&Path> = directories.collect();
        directories.into_iter().rev().any(|dir| *roots.entry(dir.to_owned()).or_insert_with(|| is_package_root(dir)))
    }

    /// Returns the path by which a script at a logical path starts `interpreter`.
    pub(crate) fn visible_interpreter(&self, script: &Path, interpreter: &[u8]) -> Vec<u8> {
        let path = Path::new(OsStr::from_bytes(interpreter));
        if !self.is_in_project(script) || !path.is_absolute() {
            return interpreter.to_vec();
        }
        // A virtualenv that was copied with the checkout still names the interpreter of the original.
        let sibling = script.with_file_name(path.file_name().unwrap_or_default());
        let is_same_virtualenv = path.iter().rev().take(3).eq(sibling.iter().rev().take(3))
            && script.ancestors().nth(2).is_some_and(|virtualenv| virtualenv.join("pyvenv.cfg").is_file());
        let logical_path = if is_same_virtualenv { sibling } else { path.to_owned() };
        self.visible_path(logical_path).into_os_string().into_encoded_bytes()
    }
}

/// Returns whether a directory is like `lib/python3.12` or `site-packages`, or was the target of `pip install`.
fn is_package_root(directory: &Path) -> bool {
    let name = directory.file_name().unwrap_or_default().as_bytes();
    let is_metadata = |entry: fs::DirEntry| entry.file_name().as_bytes().ends_with(b".dist-info");
    matches!(name, b"site-packages" | b"dist-packages")
        || name.starts_with(b"python3.") && directory.parent().is_some_and(|parent| parent.ends_with("lib"))
        || fs::read_dir(directory).into_iter().flatten().flatten().any(is_metadata)
}
