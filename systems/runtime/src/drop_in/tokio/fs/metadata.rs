//! Replacements for `std::fs::Metadata` and `std::fs::FileType`, which only a real file system can create.

use crate::node::disk::file_system::Inode;

/// The type and size of a file or directory.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Metadata {
    pub(super) is_dir: bool,
    pub(super) size_bytes: usize,
}

#[expect(clippy::len_without_is_empty, reason = "mirrors `std::fs::Metadata`")]
impl Metadata {
    pub(super) fn of(inode: &Inode) -> Metadata {
        Metadata { is_dir: inode.is_dir(), size_bytes: inode.size_bytes() }
    }

    /// Returns the size in bytes.
    pub fn len(&self) -> u64 {
        self.size_bytes as u64
    }

    /// Returns the type.
    pub fn file_type(&self) -> FileType {
        FileType { is_dir: self.is_dir }
    }

    /// Returns `true` for a directory.
    pub fn is_dir(&self) -> bool {
        self.is_dir
    }

    /// Returns `true` for a regular file.
    pub fn is_file(&self) -> bool {
        !self.is_dir
    }

    /// Returns `false`, because there are no links.
    pub fn is_symlink(&self) -> bool {
        false
    }
}

impl From<std::fs::Metadata> for Metadata {
    fn from(metadata: std::fs::Metadata) -> Metadata {
        Metadata { is_dir: metadata.is_dir(), size_bytes: usize::try_from(metadata.len()).unwrap_or(usize::MAX) }
    }
}

/// The type of a directory entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct FileType {
    is_dir: bool,
}

impl FileType {
    /// Returns `true` for a directory.
    pub fn is_dir(&self) -> bool {
        self.is_dir
    }

    /// Returns `true` for a regular file.
    pub fn is_file(&self) -> bool {
        !self.is_dir
    }

    /// Returns `false`, because there are no links.
    pub fn is_symlink(&self) -> bool {
        false
    }
}
