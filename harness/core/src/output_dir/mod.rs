//! Writes output files without destroying a file that netsplit did not write.
//!
//! The user chooses an output directory, so it may contain unrelated files. A [manifest] in the directory lists the
//! files that netsplit wrote there. Only those files are replaced or deleted, and any other file with a needed name is a
//! [`Conflict`]. A command calls [`require_replaceable`] before it starts its work, and each write checks again.
//!
//! An *entry* is a name in an output directory. It can be a file or a directory tree. Symbolic links are never followed.

pub(crate) mod latest;
mod manifest;
mod recognize;
mod survey;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use manifest::Manifest;
pub use recognize::{GENERATED_CONFIG_HEADER, PAGE_REFERENCE};

/// A file that is in the way of netsplit's output. It is the payload of an [`io::Error`].
#[derive(Debug, thiserror::Error)]
#[error("{} exists, and netsplit did not write it or it was changed since; move it or choose another path", .0.display())]
pub struct Conflict(PathBuf);

impl Conflict {
    /// Returns the conflict that caused `error`, if any.
    pub fn find(error: &io::Error) -> Option<&Conflict> {
        error.get_ref()?.downcast_ref()
    }

    pub(crate) fn error(path: &Path) -> io::Error {
        io::Error::new(io::ErrorKind::AlreadyExists, Conflict(path.to_owned()))
    }
}

/// The right to write some entries of an output directory. When it is dropped, the manifest lists their new contents.
#[derive(Debug)]
pub struct Claim {
    dir: PathBuf,
    names: Vec<String>,
    /// The files of other programs in the entries, such as `.DS_Store`.
    hidden_files: BTreeSet<PathBuf>,
    /// See [`Claim::without_checksum`].
    unchecked_name: Option<String>,
}

impl Claim {
    /// Claims the entries `names` of `dir`, and creates `dir` if necessary. Nothing is changed after a conflict.
    pub fn new(dir: &Path, names: &[impl AsRef<str>]) -> io::Result<Claim> {
        let mut manifest = Manifest::read(dir);
        let mut hidden_files = BTreeSet::new();
        for name in names {
            hidden_files.extend(survey::inspect(&manifest, name.as_ref())?);
        }

        // If the process is killed, the next command must still be allowed to replace what was written.
        fs::create_dir_all(dir)?;
        for name in names {
            manifest.reserve(name.as_ref());
        }
        manifest.write()?;
        let names = names.iter().map(|name| name.as_ref().to_owned()).collect();
        Ok(Claim { dir: dir.to_owned(), names, hidden_files, unchecked_name: None })
    }

    /// Lets the entry `name` remain netsplit's whatever it contains later, as a journal that a power loss can tear.
    #[must_use]
    pub fn without_checksum(mut self, name: &str) -> Claim {
        self.unchecked_name = Some(name.to_owned());
        self
    }

    /// Deletes the earlier output in the claimed entries.
    pub fn clear(&self) -> io::Result<()> {
        self.names.iter().try_for_each(|name| self.remove(&self.dir.join(name)))
    }

    /// Atomically writes a file. `name` must be a claimed entry, or a path inside one.
    pub fn write(&self, name: &str, content: impl AsRef<[u8]>) -> io::Result<()> {
        assert!(self.names.iter().any(|entry| Path::new(name).starts_with(entry)), "{name} has not been claimed");
        let path = self.dir.join(name);
        fs::create_dir_all(parent_dir(&path))?;
        write_atomically(&path, content)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        let Ok(metadata) = path.symlink_metadata() else { return Ok(()) };
        if self.hidden_files.contains(path) {
            return Ok(());
        }
        if !metadata.is_dir() {
            return fs::remove_file(path);
        }
        for entry in fs::read_dir(path)? {
            self.remove(&entry?.path())?;
        }
        if fs::read_dir(path)?.next().is_none() {
            fs::remove_dir(path)?;
        }
        Ok(())
    }

    fn record(&self) -> io::Result<()> {
        // Another claim may have changed other entries in the meantime.
        let mut manifest = Manifest::read(&self.dir);
        for name in &self.names {
            if self.unchecked_name.as_ref() == Some(name) && self.dir.join(name).exists() {
                continue;
            }
            manifest.forget(name);
            // A file stays out of this manifest if the manifest of its own directory lists it.
            for file in survey::unlisted_files(&self.dir.join(name), &self.hidden_files)? {
                manifest.add(&file)?;
            }
        }
        manifest.write()
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        // If this fails, the manifest still reserves every claimed entry.
        let _ = self.record();
    }
}

/// Fails with a [`Conflict`] if netsplit may not replace one of the entries `names` of `dir`.
pub fn require_replaceable(dir: &Path, names: &[impl AsRef<str>]) -> io::Result<()> {
    let manifest = Manifest::read(dir);
    names.iter().try_for_each(|name| survey::inspect(&manifest, name.as_ref()).map(drop))
}

/// Returns the entries of `dir` that netsplit wrote and that have not been changed since.
pub fn own_entries(dir: &Path) -> Vec<String> {
    let manifest = Manifest::read(dir);
    manifest.entries().into_iter().filter(|name| survey::inspect(&manifest, name).is_ok()).collect()
}

/// Returns whether netsplit has written any file in `dir`. Another job may have just deleted those files to replace them.
pub(crate) fn has_output(dir: &Path) -> bool {
    Manifest::read_stored(dir).is_some() || !Manifest::read(dir).entries().is_empty()
}

/// Atomically writes one file, unless that would replace a file that netsplit did not write.
///
/// A page, a capsule or a generated config needs no manifest, because its first line identifies it.
pub fn write_file(path: &Path, content: impl AsRef<[u8]>) -> io::Result<()> {
    let dir = parent_dir(path);
    let name = entry_name(path)?;
    let path = &dir.join(name);
    if recognize::identifies_itself(content.as_ref())
        && !Manifest::read_stored(dir).is_some_and(|list| list.lists(path))
    {
        require_replaceable(dir, &[name])?;
        return write_atomically(path, content);
    }
    Claim::new(dir, &[name])?.write(name, content)
}

/// Claims the file or the directory at `path`, and deletes the earlier output in it.
pub fn claim_and_clear(path: &Path) -> io::Result<Claim> {
    let claim = Claim::new(parent_dir(path), &[entry_name(path)?])?;
    claim.clear()?;
    Ok(claim)
}

/// Atomically replaces a file, whoever wrote it.
pub fn write_atomically(file: &Path, content: impl AsRef<[u8]>) -> io::Result<()> {
    let temp_path = temp_path(file);
    // Remove any existing entry first, because the write would follow a symbolic link.
    let _ignored = fs::remove_file(&temp_path);
    let result = fs::write(&temp_path, content).and_then(|()| fs::rename(&temp_path, file));
    if result.is_err() {
        let _cleanup_result = fs::remove_file(&temp_path);
    }
    result
}

/// Returns a hidden name next to `path`, under which this process prepares the entry.
pub(crate) fn temp_path(path: &Path) -> PathBuf {
    let name = path.file_name().unwrap_or_default().display();
    path.with_file_name(format!(".{name}.{}.unfinished", std::process::id()))
}

/// Returns the directory that contains `path`, or `.` for a bare name.
pub(crate) fn parent_dir(path: &Path) -> &Path {
    path.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

fn entry_name(path: &Path) -> io::Result<&str> {
    let name = path.file_name().and_then(|name| name.to_str());
    name.ok_or_else(|| io::Error::new(io::ErrorKind::InvalidInput, "the path does not end with a name in UTF-8"))
}
