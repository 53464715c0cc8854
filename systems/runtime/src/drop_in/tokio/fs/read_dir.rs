//! Lists a directory.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};

use super::{FileType, Metadata, current_file_system};
use crate::drop_in::is_standalone;

/// Lists the entries of a directory. As on a real disk, they are not sorted by name.
pub async fn read_dir(path: impl AsRef<Path>) -> io::Result<ReadDir> {
    let mut names: Vec<OsString> = if is_standalone() {
        std::fs::read_dir(&path)?.map(|entry| Ok(entry?.file_name())).collect::<io::Result<_>>()?
    } else {
        current_file_system().await?.read_dir(path.as_ref())?.into_iter().map(OsString::from).collect()
    };
    names.sort_by_key(|name| crc32fast::hash(name.as_encoded_bytes()));
    Ok(ReadDir { directory: path.as_ref().to_owned(), names })
}

/// The entries that a directory had when [`read_dir()`] was called.
#[derive(Debug)]
#[non_exhaustive]
pub struct ReadDir {
    directory: PathBuf,
    names: Vec<OsString>,
}

impl ReadDir {
    /// Returns the next entry, or `None` at the end.
    pub async fn next_entry(&mut self) -> io::Result<Option<DirEntry>> {
        Ok(self.names.pop().map(|name| DirEntry { path: self.directory.join(&name), name }))
    }
}

/// An entry of a directory.
#[derive(Debug)]
#[non_exhaustive]
pub struct DirEntry {
    path: PathBuf,
    name: OsString,
}

impl DirEntry {
    /// Returns the path of the directory, joined with the entry's name.
    pub fn path(&self) -> PathBuf {
        self.path.clone()
    }

    /// Returns the entry's name.
    pub fn file_name(&self) -> OsString {
        self.name.clone()
    }

    /// Returns the entry's type and size.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        if is_standalone() {
            return super::metadata(&self.path).await;
        }
        Ok(Metadata::of(&current_file_system().await?.open(&self.path)?))
    }

    /// Returns the entry's type.
    pub async fn file_type(&self) -> io::Result<FileType> {
        Ok(self.metadata().await?.file_type())
    }
}
