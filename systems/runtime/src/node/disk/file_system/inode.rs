//! An open file or directory on a simulated disk.

use std::fmt;
use std::io::{self, ErrorKind};

use crate::node::disk::file::SharedFile;
use crate::node::disk::{DiskError, SimulatedDisk};

/// The maximum size of a file. Files are in memory, and are never sparse.
const MAX_FILE_BYTES: usize = 1 << 30;

/// A file or directory, which stays the same if it is renamed or removed.
pub(crate) struct Inode {
    disk: SimulatedDisk,
    /// The contents, or `None` for a directory.
    file: Option<SharedFile>,
}

impl fmt::Debug for Inode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Inode").finish_non_exhaustive()
    }
}

impl Inode {
    pub(super) fn new(disk: SimulatedDisk, file: Option<SharedFile>) -> Inode {
        Inode { disk, file }
    }

    fn file(&self) -> io::Result<&SharedFile> {
        self.file.as_ref().ok_or(ErrorKind::IsADirectory.into())
    }

    pub(crate) fn is_dir(&self) -> bool {
        self.file.is_none()
    }

    pub(crate) fn size_bytes(&self) -> usize {
        self.file.as_ref().map_or(0, |file| file.lock().bytes.len())
    }

    /// Passes the contents to `reader`.
    pub(crate) fn read<T>(&self, reader: impl FnOnce(&[u8]) -> T) -> io::Result<T> {
        Ok(reader(&self.file()?.lock().bytes))
    }

    pub(crate) fn write_at(&self, offset: usize, bytes: &[u8]) -> io::Result<()> {
        let end = offset.saturating_add(bytes.len());
        check_size(end)?;

        let mut state = self.disk.lock_state();
        let size_bytes = self.size_bytes();
        let is_in_place = offset < size_bytes && end <= size_bytes;
        if !is_in_place {
            state.check_space().map_err(DiskError::into_io)?;
        }
        self.file()?.lock().write_at(offset, bytes, &mut state.write_log);
        Ok(())
    }

    /// Truncates the file, or extends it with zeros.
    pub(crate) fn set_len(&self, size_bytes: usize) -> io::Result<()> {
        check_size(size_bytes)?;
        let mut file = self.file()?.lock();
        file.truncate(size_bytes);
        file.bytes.resize(size_bytes, 0);
        Ok(())
    }

    /// Truncates the file like [`crate::node::disk::Disk::truncate`].
    pub(crate) fn truncate_durably(&self, size_bytes: usize) -> io::Result<()> {
        self.disk.lock_state().truncate_durably(self.file()?, size_bytes).map_err(DiskError::into_io)
    }

    pub(crate) async fn sync(&self) -> io::Result<()> {
        let sync = self.disk.begin_sync(self.file.as_ref()).await;
        self.disk.lock_state().end_sync(self.file.as_ref(), &sync).map_err(DiskError::into_io)
    }
}

fn check_size(size_bytes: usize) -> io::Result<()> {
    if size_bytes > MAX_FILE_BYTES {
        return Err(io::Error::new(ErrorKind::FileTooLarge, "a simulated file holds at most 1 GiB"));
    }
    Ok(())
}
