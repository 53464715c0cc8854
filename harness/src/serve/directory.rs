//! A node disk that is backed by a real directory. Files are append-only, and data is durable only after a sync.
//!
//! The guarantees of `fsync` depend on the operating system and the drive. This module makes every call that durability
//! requires: it syncs the file after appending, and syncs the directory after creating or renaming a file (Pillai et
//! al., "All File Systems Are Not Created Equal", OSDI 2014).

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard};

use futures::FutureExt;
use futures::future::{BoxFuture, ready};
use netsplit_runtime::node::disk::{DiskError, StorageBackend};

/// The name of the lock file that marks the directory as in use.
const LOCK_FILE: &str = "lock";

/// A directory that serves as a node's disk. It is locked against other processes until this value is dropped.
#[derive(Debug)]
pub struct DirectoryDisk {
    path: PathBuf,
    open_files: Mutex<BTreeMap<String, AppendFile>>,
    _lock: File,
}

/// A file that is open for appending.
#[derive(Debug)]
struct AppendFile {
    file: File,
    length_bytes: u64,
    /// Whether the file's directory entry has been synced, so that it survives a power loss.
    is_dir_entry_synced: bool,
}

impl DirectoryDisk {
    /// Opens and locks a directory, creating it if necessary. Fails if another process holds the lock.
    pub fn open(path: &Path) -> io::Result<DirectoryDisk> {
        fs::create_dir_all(path)?;
        let lock = File::options().create(true).append(true).open(path.join(LOCK_FILE))?;
        lock.try_lock().map_err(|error| match error {
            fs::TryLockError::WouldBlock => io::Error::other("the directory is in use by another process"),
            fs::TryLockError::Error(error) => error,
        })?;
        Ok(DirectoryDisk { path: path.to_owned(), open_files: Mutex::default(), _lock: lock })
    }

    fn open_for_appending(&self, name: &str) -> io::Result<AppendFile> {
        let file = File::options().create(true).append(true).open(self.path.join(name))?;
        let length_bytes = file.metadata()?.len();
        Ok(AppendFile { file, length_bytes, is_dir_entry_synced: false })
    }

    fn sync_dir(&self) -> io::Result<()> {
        // Windows cannot open a directory as a file, and does not need this sync.
        if cfg!(unix) { File::open(&self.path)?.sync_all() } else { Ok(()) }
    }

    /// Syncs a file, and its directory entry if necessary. Blocks until the disk completes the sync.
    fn sync_blocking(&self, name: &str) -> Result<(), DiskError> {
        let mut files = self.open_files();
        let Some(open_file) = files.get_mut(name) else { return Ok(()) };
        let sync_result = open_file
            .file
            .sync_data()
            .and_then(|()| if open_file.is_dir_entry_synced { Ok(()) } else { self.sync_dir() });
        sync_result.map_err(|error| {
            tracing::error!("cannot sync {}: {error}", self.path.join(name).display());
            DiskError::SyncFailed
        })?;
        open_file.is_dir_entry_synced = true;
        Ok(())
    }

    fn open_files(&self) -> MutexGuard<'_, BTreeMap<String, AppendFile>> {
        self.open_files.lock().expect("the lock is not poisoned")
    }
}

impl StorageBackend for DirectoryDisk {
    /// Appends to a file. A partial write is rolled back, because a torn record would make all later records
    /// unreadable.
    fn append(&self, name: &str, bytes: &[u8]) -> Result<(), DiskError> {
        let mut files = self.open_files();
        if !files.contains_key(name) {
            files.insert(name.to_owned(), self.open_for_appending(name).map_err(to_disk_error)?);
        }
        let open_file = files.get_mut(name).expect("the file was just inserted");
        if let Err(error) = open_file.file.write_all(bytes) {
            open_file.file.set_len(open_file.length_bytes).map_err(to_disk_error)?;
            return Err(to_disk_error(error));
        }
        open_file.length_bytes += bytes.len() as u64;
        Ok(())
    }

    fn sync<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<(), DiskError>> {
        ready(self.sync_blocking(name)).boxed()
    }

    fn read(&self, name: &str) -> Result<Vec<u8>, DiskError> {
        match fs::read(self.path.join(name)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
            result => result.map_err(to_disk_error),
        }
    }

    fn truncate(&self, name: &str, length_bytes: usize) -> Result<(), DiskError> {
        self.open_files().remove(name);
        let result = File::options().write(true).open(self.path.join(name)).and_then(|file| {
            file.set_len(length_bytes as u64)?;
            file.sync_all()?;
            self.sync_dir()
        });
        match result {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            result => result.map_err(to_disk_error),
        }
    }

    fn replace(&self, name: &str, bytes: &[u8]) -> Result<(), DiskError> {
        let temp_path = self.path.join(format!("{name}.new"));
        let write_result = File::create(&temp_path).and_then(|mut file| {
            file.write_all(bytes)?;
            file.sync_all()
        });
        write_result.map_err(to_disk_error)?;
        self.open_files().remove(name);
        fs::rename(&temp_path, self.path.join(name)).and_then(|()| self.sync_dir()).map_err(to_disk_error)
    }
}

#[expect(clippy::needless_pass_by_value, reason = "`map_err` passes the error by value")]
fn to_disk_error(error: io::Error) -> DiskError {
    match error.kind() {
        io::ErrorKind::StorageFull => DiskError::Full,
        _ => DiskError::Other(error.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn temp_disk() -> (tempfile::TempDir, DirectoryDisk) {
        let temp_dir = tempfile::tempdir().unwrap();
        let disk = DirectoryDisk::open(&temp_dir.path().join("n1")).unwrap();
        (temp_dir, disk)
    }

    #[test]
    fn appended_data_survives_reopening() {
        let (temp_dir, disk) = temp_disk();
        disk.append("log", b"one ").unwrap();
        disk.append("log", b"two").unwrap();
        disk.sync_blocking("log").unwrap();
        drop(disk);
        let reopened_disk = DirectoryDisk::open(&temp_dir.path().join("n1")).unwrap();
        assert_eq!(reopened_disk.read("log").unwrap(), b"one two");
        reopened_disk.append("log", b" three").unwrap();
        assert_eq!(reopened_disk.read("log").unwrap(), b"one two three");
    }

    #[test]
    fn appends_after_truncate_and_replace() {
        let (_temp_dir, disk) = temp_disk();
        disk.append("log", b"one two").unwrap();
        disk.truncate("log", 4).unwrap();
        disk.append("log", b"2").unwrap();
        assert_eq!(disk.read("log").unwrap(), b"one 2");
        disk.replace("log", b"new").unwrap();
        disk.append("log", b"er").unwrap();
        assert_eq!(disk.read("log").unwrap(), b"newer");
    }

    #[test]
    fn missing_file_is_empty_and_unreadable_file_is_an_error() {
        let (temp_dir, disk) = temp_disk();
        assert_eq!(disk.read("log"), Ok(Vec::new()));
        disk.truncate("log", 0).unwrap();
        fs::create_dir(temp_dir.path().join("n1/log")).unwrap();
        assert!(disk.read("log").is_err());
    }

    #[test]
    fn rejects_opening_a_locked_directory() {
        let (temp_dir, _disk) = temp_disk();
        let error = DirectoryDisk::open(&temp_dir.path().join("n1")).unwrap_err();
        assert!(error.to_string().contains("another process"), "{error}");
    }
}
