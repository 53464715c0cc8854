//! A host's disk as seen by its process: append-only files whose contents are durable only after a sync.
//!
//! This module does not use turmoil's file system, because faults must distinguish a process crash from a power loss. A
//! crash preserves the page cache, and a power loss does not.

mod file;
pub(crate) mod file_system;
pub(crate) mod replay_cache;
mod simulated;
mod tree;
mod write_log;

use std::io;
use std::sync::Arc;

use futures::future::BoxFuture;

use crate::annotations::storage::Place;
pub use simulated::{Backup, DiskFault, SimulatedDisk};

/// The error returned by a failed disk operation.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DiskError {
    /// The disk is full, and nothing was written.
    #[error("no space left on the disk")]
    Full,
    /// The sync failed. Data appended since the last sync may or may not be durable, and retrying does not reveal
    /// which.
    #[error("the disk failed to sync")]
    SyncFailed,
    /// Any other error from a real disk.
    #[error("{0}")]
    Other(String),
}

impl DiskError {
    pub(crate) fn into_io(self) -> io::Error {
        let kind = if self == DiskError::Full { io::ErrorKind::StorageFull } else { io::ErrorKind::Other };
        io::Error::new(kind, self)
    }
}

/// The storage backend of a [`Disk`]: either a simulated disk or a directory on a real disk.
pub trait StorageBackend: Send + Sync + std::fmt::Debug {
    /// Appends to a file, which is created if it does not exist.
    fn append(&self, name: &str, bytes: &[u8]) -> Result<(), DiskError>;
    /// Makes all data that was appended to the file before this call durable.
    fn sync<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<(), DiskError>>;
    /// Returns the contents of a file, or an empty vector if the file does not exist. Callers must not treat an error
    /// as an empty file.
    fn read(&self, name: &str) -> Result<Vec<u8>, DiskError>;
    /// Durably truncates a file to `length_bytes`.
    fn truncate(&self, name: &str, length_bytes: usize) -> Result<(), DiskError>;
    /// Atomically and durably replaces the contents of a file. After a power loss, the file has either the old or the
    /// new contents.
    fn replace(&self, name: &str, bytes: &[u8]) -> Result<(), DiskError>;
    /// Returns this backend if it is a simulated disk.
    fn as_simulated(&self) -> Option<&SimulatedDisk> {
        None
    }
}

/// The disk of one host. Clones refer to the same disk.
#[derive(Clone, Debug)]
pub struct Disk(Arc<dyn StorageBackend>);

impl Disk {
    /// Creates a disk that stores its files in `backend`.
    pub fn new(backend: Arc<dyn StorageBackend>) -> Disk {
        Disk(backend)
    }

    /// Returns the directories and files of a simulated disk.
    pub(crate) fn file_system(&self) -> Option<file_system::FileSystem> {
        self.0.as_simulated().cloned().map(file_system::FileSystem)
    }

    /// Returns the place of the data that has just been written to any file.
    pub(crate) fn last_write(&self) -> Place {
        self.0.as_simulated().map_or(Place::Unknown, |disk| disk.lock_state().write_log.last_write())
    }

    /// Appends to a file, creating it if it does not exist. The data is not durable until [`Disk::sync`] completes.
    pub fn append(&self, name: &str, bytes: &[u8]) -> Result<(), DiskError> {
        self.0.append(name, bytes)
    }

    /// Makes all data that was appended to the file before this call durable. This takes as long as the disk's sync
    /// latency.
    pub async fn sync(&self, name: &str) -> Result<(), DiskError> {
        self.0.sync(name).await?;
        crate::net::debug_log::log_step(format_args!("has synced the file `{name}`"));
        Ok(())
    }

    /// Returns the contents of a file, or an empty vector if the file does not exist. Callers must not treat an error
    /// as an empty file.
    pub fn read(&self, name: &str) -> Result<Vec<u8>, DiskError> {
        self.0.read(name)
    }

    /// Truncates a file to `length_bytes` and makes the remaining data durable.
    pub fn truncate(&self, name: &str, length_bytes: usize) -> Result<(), DiskError> {
        self.0.truncate(name, length_bytes)
    }

    /// Atomically and durably replaces the contents of a file. After a power loss, the file has either the old or the
    /// new contents.
    pub fn replace(&self, name: &str, bytes: &[u8]) -> Result<(), DiskError> {
        self.0.replace(name, bytes)
    }
}
