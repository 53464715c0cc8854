//! Keeps the results of deterministic setup work in the user's cache directory.
//!
//! An entry is valid while its key matches and the host files that the work read are unchanged. Each entry is one file:
//! a line of JSON, followed by the data. A file gets its name by a rename after it is complete, and is never modified.
//! Processes can therefore share the directory without locks. The cache only saves time, so failures to read or write
//! it are ignored.

use std::fmt::Debug;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

/// The maximum total size of the files in the cache directory. The least recently used files are removed first.
pub(super) const MAX_CACHE_BYTES: u64 = 1 << 30;

/// A hash of the inputs of an entry, other than host files.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct CacheKey(String);

/// The result of some work, and the versions of the host files that it depends on.
pub(super) struct CacheEntry {
    header: Header,
    pub(super) data: Vec<u8>,
}

#[derive(Serialize, Deserialize)]
struct Header {
    files_read: Vec<FileVersion>,
    data_bytes: usize,
}

/// The metadata that changes when a file or a directory is edited or replaced.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
struct FileVersion {
    path: PathBuf,
    size_bytes: u64,
    modified: SystemTime,
}

impl CacheKey {
    pub(super) fn new(inputs: &dyn Debug) -> CacheKey {
        // Another build of netsplit may simulate the same inputs differently.
        let build = std::env::current_exe().ok().and_then(FileVersion::read);
        CacheKey(hex::encode(Sha256::digest(format!("{build:?} {inputs:?}"))))
    }
}

impl CacheEntry {
    pub(super) fn new(data: Vec<u8>, files_read: Vec<PathBuf>) -> CacheEntry {
        let files_read = files_read.into_iter().filter_map(FileVersion::read).collect();
        CacheEntry { header: Header { files_read, data_bytes: data.len() }, data }
    }

    /// Returns the stored entry for `key`, unless it is missing, incomplete or out of date.
    pub(super) fn load(key: &CacheKey) -> Option<CacheEntry> {
        CacheEntry::read(&cache_dir()?.join(&key.0))
    }

    /// Stores the entry under `key`, and removes old entries if the cache is full.
    pub(super) fn store(&self, key: &CacheKey) {
        if let Some(dir) = cache_dir() {
            let _ = self.write(&dir, &key.0).and_then(|()| remove_oldest_files(&dir, MAX_CACHE_BYTES));
        }
    }

    /// Returns the host files that the entry depends on.
    pub(super) fn files_read(&self) -> impl Iterator<Item = PathBuf> {
        self.header.files_read.iter().map(|file| file.path.clone())
    }

    /// Returns whether the host files that the entry depends on are unchanged.
    pub(super) fn is_current(&self) -> bool {
        self.header.is_current()
    }

    #[expect(clippy::disallowed_methods, reason = "the time of the last use only decides which file is removed first")]
    fn read(path: &Path) -> Option<CacheEntry> {
        let file = File::open(path).ok()?;
        let (mut reader, mut line, mut data) = (BufReader::new(&file).take(MAX_CACHE_BYTES), String::new(), Vec::new());
        reader.read_line(&mut line).ok()?;
        let header = serde_json::from_str(&line).ok().filter(Header::is_current)?;
        reader.read_to_end(&mut data).ok().filter(|&size_bytes| size_bytes == header.data_bytes)?;
        let _ = file.set_modified(SystemTime::now());
        Some(CacheEntry { header, data })
    }

    /// Writes a file that only the user can read, because an entry can contain passwords.
    fn write(&self, dir: &Path, file_name: &str) -> io::Result<()> {
        fs::create_dir_all(dir)?;
        let mut file = tempfile::NamedTempFile::new_in(dir)?;
        file.write_all((serde_json::to_string(&self.header)? + "\n").as_bytes())?;
        file.write_all(&self.data)?;
        file.as_file().sync_all()?;
        file.persist(dir.join(file_name))?;
        Ok(())
    }
}

impl Header {
    fn is_current(&self) -> bool {
        self.files_read.iter().all(|file| FileVersion::read(file.path.clone()).as_ref() == Some(file))
    }
}

impl FileVersion {
    /// Returns `None` if the file does not exist.
    fn read(path: PathBuf) -> Option<FileVersion> {
        let metadata = path.metadata().ok()?;
        Some(FileVersion { path, size_bytes: metadata.len(), modified: metadata.modified().ok()? })
    }
}

/// Returns the cache directory, or `None` if the user has no cache or home directory.
fn cache_dir() -> Option<PathBuf> {
    let dir_from_env = |variable: &str| std::env::var_os(variable).map(PathBuf::from).filter(|dir| dir.is_absolute());
    Some(dir_from_env("XDG_CACHE_HOME").or_else(|| Some(dir_from_env("HOME")?.join(".cache")))?.join("netsplit/setup"))
}

/// Removes the least recently used files in `dir` until the remaining files have at most `max_bytes` in total.
fn remove_oldest_files(dir: &Path, max_bytes: u64) -> io::Result<()> {
    let mut files: Vec<FileVersion> =
        fs::read_dir(dir)?.flatten().filter_map(|entry| FileVersion::read(entry.path())).collect();
    files.sort_by_key(|file| std::cmp::Reverse(file.modified));
    let mut total_bytes = 0;
    for file in files {
        total_bytes += file.size_bytes;
        if total_bytes > max_bytes {
            // Another process may have removed the file already.
            let _ = fs::remove_file(file.path);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_stored_entry_is_not_loaded_after_an_input_has_changed_or_if_it_is_truncated() {
        let dir = tempfile::tempdir().unwrap();
        let (script, stored_entry) = (dir.path().join("init.sql"), dir.path().join("key"));
        fs::write(&script, "SELECT 1").unwrap();
        let store = || CacheEntry::new(b"a\nb".to_vec(), vec![script.clone()]).write(dir.path(), "key").unwrap();
        store();
        assert_eq!(CacheEntry::read(&stored_entry).unwrap().data, b"a\nb");
        fs::write(&script, "SELECT 10").unwrap();
        assert!(CacheEntry::read(&stored_entry).is_none());
        store();
        let file = File::options().write(true).open(&stored_entry).unwrap();
        file.set_len(file.metadata().unwrap().len() - 1).unwrap();
        assert!(CacheEntry::read(&stored_entry).is_none());
    }

    #[test]
    fn the_least_recently_used_files_are_removed_first() {
        let dir = tempfile::tempdir().unwrap();
        for (name, seconds) in [("a", 2), ("b", 1), ("c", 3)] {
            let mut file = File::create(dir.path().join(name)).unwrap();
            file.write_all(&[0; 10]).unwrap();
            file.set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(seconds)).unwrap();
        }
        remove_oldest_files(dir.path(), 25).unwrap();
        assert_eq!(["a", "b", "c"].map(|name| dir.path().join(name).exists()), [true, false, true]);
    }
}
