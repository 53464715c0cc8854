//! The place where an open file keeps its data.

use std::io::{self, ErrorKind, Write};

use super::Metadata;
use crate::net::debug_log::log_step;
use crate::node::disk::file_system::Inode;
use crate::node::disk::{Disk, DiskError};

#[derive(Debug)]
pub(super) enum Storage {
    Simulated {
        inode: Inode,
        name: String,
    },
    /// A file of `netsplit serve`.
    AppendOnly {
        disk: Disk,
        name: String,
    },
    /// A file of a plain test, which has its own cursor. Calls block the test's thread.
    Real(std::fs::File),
}

pub(super) fn append_only_error() -> io::Error {
    io::Error::new(ErrorKind::Unsupported, "outside a simulation, a node can only read, truncate and append to files")
}

impl Storage {
    pub(super) fn as_real(&self) -> Option<&std::fs::File> {
        if let Storage::Real(file) = self { Some(file) } else { None }
    }

    pub(super) fn metadata(&self) -> io::Result<Metadata> {
        match self {
            Storage::Simulated { inode, .. } => Ok(Metadata::of(inode)),
            Storage::AppendOnly { .. } => Ok(Metadata { is_dir: false, size_bytes: self.read(<[u8]>::len)? }),
            Storage::Real(file) => file.metadata().map(Metadata::from),
        }
    }

    /// Passes the contents to `reader`. A real file passes the rest after its cursor.
    pub(super) fn read<T>(&self, reader: impl FnOnce(&[u8]) -> T) -> io::Result<T> {
        match self {
            Storage::Simulated { inode, .. } => inode.read(reader),
            Storage::AppendOnly { disk, name } => Ok(reader(&disk.read(name).map_err(DiskError::into_io)?)),
            Storage::Real(file) => {
                let mut bytes = Vec::new();
                io::copy(&mut &*file, &mut bytes)?;
                Ok(reader(&bytes))
            }
        }
    }

    pub(super) fn append(&self, bytes: &[u8]) -> io::Result<()> {
        match self {
            Storage::Simulated { inode, .. } => inode.write_at(inode.size_bytes(), bytes),
            Storage::AppendOnly { disk, name } => disk.append(name, bytes).map_err(DiskError::into_io),
            Storage::Real(file) => (&*file).write_all(bytes),
        }
    }

    pub(super) fn truncate_durably(&self, size_bytes: usize) -> io::Result<()> {
        match self {
            Storage::Simulated { inode, .. } => inode.truncate_durably(size_bytes),
            Storage::AppendOnly { disk, name } => disk.truncate(name, size_bytes).map_err(DiskError::into_io),
            Storage::Real(file) => file.set_len(size_bytes as u64),
        }
    }

    pub(super) async fn sync(&self) -> io::Result<()> {
        match self {
            Storage::Simulated { inode, name } => {
                inode.sync().await?;
                log_step(format_args!("has synced the file `{name}`"));
                Ok(())
            }
            Storage::AppendOnly { disk, name } => disk.sync(name).await.map_err(DiskError::into_io),
            Storage::Real(file) => file.sync_all(),
        }
    }

    /// Returns the inode, for a call that needs random access.
    pub(super) fn inode(&self) -> io::Result<&Inode> {
        match self {
            Storage::Simulated { inode, .. } => Ok(inode),
            Storage::AppendOnly { .. } | Storage::Real(_) => Err(append_only_error()),
        }
    }
}
