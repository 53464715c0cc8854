//! The file state that all nodes share: the host files that programs read, and the replacements for host files.
//!
//! Each node's private files belong to its [file system](super::vfs) and its [disk](super::disk).

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{File, Metadata};
use std::io::{self, Write};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};

/// Tracks the host files that programs read, and caches the files that programs open instead of host files.
#[derive(Debug, Default)]
pub(crate) struct HostFiles {
    // Only grows. A replay can differ if one of these files has changed.
    pub(crate) paths_read: BTreeSet<PathBuf>,
    // Maps a library to its patched copy, or to `None` if programs use the original. Entries are never removed, so
    // the length of the map is a unique index for the next copy.
    patched_libraries: BTreeMap<PathBuf, Option<PathBuf>>,
    // Keyed by the real path, which is different for each node.
    generated_files: BTreeMap<PathBuf, GeneratedFile>,
}

/// A file that programs open instead of a system file such as `/proc/meminfo`.
#[derive(Debug)]
struct GeneratedFile {
    // Never changes, because the file is updated in place.
    inode: u64,
    file: File,
    // The text that was last written to `file`.
    content: String,
}

impl HostFiles {
    /// Records that a program has opened or executed a file.
    pub(crate) fn record_read(&mut self, path: &Path) {
        if !self.paths_read.contains(path) {
            self.paths_read.insert(path.to_owned());
        }
    }

    /// Returns the path of a library's patched copy, or `None` if programs use the original.
    ///
    /// The first request for each library calls `patch` with a unique index, and caches the result.
    pub(crate) fn patched_library(
        &mut self,
        library: &Path,
        patch: impl FnOnce(usize) -> Option<PathBuf>,
    ) -> Option<PathBuf> {
        let index = self.patched_libraries.len();
        self.patched_libraries.entry(library.to_owned()).or_insert_with(|| patch(index)).clone()
    }

    /// Returns the library of which `path` is the patched copy, if any.
    pub(crate) fn original_library(&self, path: &Path) -> Option<&Path> {
        let mut libraries = self.patched_libraries.iter();
        libraries.find(|(_, copy)| copy.as_deref() == Some(path)).map(|(library, _)| library.as_path())
    }

    /// Updates a generated file and returns its inode number. Returns `None` if the file has not been created yet.
    pub(crate) fn update_generated(&mut self, path: &Path, content: &str) -> io::Result<Option<u64>> {
        let Some(generated_file) = self.generated_files.get_mut(path) else { return Ok(None) };
        if generated_file.content != content {
            generated_file.file.write_all_at(content.as_bytes(), 0)?;
            if content.len() != generated_file.content.len() {
                generated_file.file.set_len(content.len() as u64)?;
            }
            content.clone_into(&mut generated_file.content);
        }
        Ok(Some(generated_file.inode))
    }

    /// Creates a generated file and returns its metadata.
    pub(crate) fn create_generated(&mut self, path: &Path, content: String) -> io::Result<Metadata> {
        let mut file = File::create(path)?;
        file.write_all(content.as_bytes())?;
        let metadata = file.metadata()?;
        self.generated_files.insert(path.to_owned(), GeneratedFile { inode: metadata.ino(), file, content });
        Ok(metadata)
    }
}
