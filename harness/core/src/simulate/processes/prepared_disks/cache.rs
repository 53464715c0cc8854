//! Keeps prepared disks in memory and in the user's cache directory.
//!
//! Each disk is one file: a line of JSON, followed by the archive. A file gets its name by a rename after it is complete,
//! and is never modified. Processes can therefore share the directory without locks. The cache only saves time, so
//! failures to read or write it are ignored.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::SystemTime;

use serde::{Deserialize, Serialize};

use super::{MAX_DISK_BYTES, ProgramError};

/// The maximum total size of the files in the cache directory. The least recently used files are removed first.
const MAX_CACHE_BYTES: u64 = 1 << 30;

/// The maximum number of disks in memory.
const MAX_LOADED_DISKS: usize = 32;

/// The state of one disk in this process.
#[derive(Default)]
enum Slot {
    #[default]
    Unknown,
    /// The setup command has to run inside each run.
    Unsuitable,
    Loaded(Arc<PreparedDisk>),
}

/// The disks by cache key. A run holds the lock of a slot while it prepares the disk, so that parallel runs wait for it.
static SLOTS: Mutex<BTreeMap<String, Arc<Mutex<Slot>>>> = Mutex::new(BTreeMap::new());

/// A node's disk after its setup command has run.
pub(in crate::simulate::processes) struct PreparedDisk {
    header: Header,
    archive: Vec<u8>,
}

#[derive(Serialize, Deserialize)]
struct Header {
    /// The host files that the setup command read, including its programs and their libraries.
    files_read: Vec<FileVersion>,
    archive_bytes: usize,
}

/// The metadata that changes when a file is edited or replaced.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct FileVersion {
    path: PathBuf,
    size_bytes: u64,
    modified: SystemTime,
}

/// Returns the disk for `key`. Calls `prepare` unless the disk is cached and the files that it depends on are unchanged.
pub(super) fn get_or_prepare(
    key: &str,
    prepare: impl FnOnce() -> Result<Option<PreparedDisk>, ProgramError>,
) -> Result<Option<Arc<PreparedDisk>>, ProgramError> {
    let slot = {
        let mut slots = SLOTS.lock().unwrap_or_else(PoisonError::into_inner);
        if slots.len() >= MAX_LOADED_DISKS && !slots.contains_key(key) {
            slots.clear();
        }
        Arc::clone(slots.entry(key.to_owned()).or_default())
    };
    let mut slot = slot.lock().unwrap_or_else(PoisonError::into_inner);
    match &*slot {
        Slot::Unsuitable => return Ok(None),
        Slot::Loaded(disk) if disk.header.is_current() => return Ok(Some(Arc::clone(disk))),
        Slot::Loaded(_) | Slot::Unknown => {}
    }
    let dir = cache_dir();
    let mut disk = dir.as_ref().and_then(|dir| PreparedDisk::load(&dir.join(key)));
    if disk.is_none() {
        disk = prepare()?;
        if let (Some(disk), Some(dir)) = (&disk, &dir) {
            let _ = disk.store(dir, key).and_then(|()| remove_oldest_files(dir, MAX_CACHE_BYTES));
        }
    }
    let disk = disk.map(Arc::new);
    *slot = disk.clone().map_or(Slot::Unsuitable, Slot::Loaded);
    Ok(disk)
}

/// Returns the cache directory, or `None` if the user has no cache or home directory.
fn cache_dir() -> Option<PathBuf> {
    let dir_from_env = |variable: &str| std::env::var_os(variable).map(PathBuf::from).filter(|dir| dir.is_absolute());
    Some(dir_from_env("XDG_CACHE_HOME").or_else(|| Some(dir_from_env("HOME")?.join(".cache")))?.join("netsplit/disks"))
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

impl PreparedDisk {
    pub(super) fn new(archive: Vec<u8>, files_read: Vec<PathBuf>) -> PreparedDisk {
        let files_read = files_read.into_iter().filter_map(FileVersion::read).collect();
        PreparedDisk { header: Header { files_read, archive_bytes: archive.len() }, archive }
    }

    /// Returns the archive for `Engine::restore_disk`.
    pub(super) fn archive(&self) -> &[u8] {
        &self.archive
    }

    /// Returns the host files that the setup command read.
    pub(super) fn files_read(&self) -> impl Iterator<Item = PathBuf> {
        self.header.files_read.iter().map(|file| file.path.clone())
    }

    /// Returns `None` if the file is missing, incomplete or out of date.
    #[expect(clippy::disallowed_methods, reason = "the time of the last use only decides which file is removed first")]
    fn load(path: &Path) -> Option<PreparedDisk> {
        let file = File::open(path).ok()?;
        let (mut reader, mut line, mut archive) =
            (BufReader::new(&file).take(2 * MAX_DISK_BYTES), String::new(), Vec::new());
        reader.read_line(&mut line).ok()?;
        let header = serde_json::from_str(&line).ok().filter(Header::is_current)?;
        reader.read_to_end(&mut archive).ok().filter(|&size_bytes| size_bytes == header.archive_bytes)?;
        let _ = file.set_modified(SystemTime::now());
        Some(PreparedDisk { header, archive })
    }

    /// Writes the disk to a file that only the user can read, because the disk contains passwords.
    fn store(&self, dir: &Path, key: &str) -> io::Result<()> {
        fs::create_dir_all(dir)?;
        let mut file = tempfile::NamedTempFile::new_in(dir)?;
        file.write_all((serde_json::to_string(&self.header)? + "\n").as_bytes())?;
        file.write_all(&self.archive)?;
        file.as_file().sync_all()?;
        file.persist(dir.join(key))?;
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
    pub(super) fn read(path: PathBuf) -> Option<FileVersion> {
        let metadata = path.metadata().ok()?;
        Some(FileVersion { path, size_bytes: metadata.len(), modified: metadata.modified().ok()? })
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_stored_disk_is_not_loaded_after_an_input_has_changed_or_if_it_is_truncated() {
        let dir = tempfile::tempdir().unwrap();
        let (script, stored_disk) = (dir.path().join("init.sql"), dir.path().join("key"));
        fs::write(&script, "SELECT 1").unwrap();
        let store = || PreparedDisk::new(b"a\nb".to_vec(), vec![script.clone()]).store(dir.path(), "key").unwrap();
        store();
        assert_eq!(PreparedDisk::load(&stored_disk).unwrap().archive(), b"a\nb");
        fs::write(&script, "SELECT 10").unwrap();
        assert!(PreparedDisk::load(&stored_disk).is_none());
        store();
        let file = File::options().write(true).open(&stored_disk).unwrap();
        file.set_len(file.metadata().unwrap().len() - 1).unwrap();
        assert!(PreparedDisk::load(&stored_disk).is_none());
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
