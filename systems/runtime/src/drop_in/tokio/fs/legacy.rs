//! Opens files in plans that lack `Behavior::Kernels`, where a new file is durable at once and starts as a log.

use std::io::{self, ErrorKind};
use std::path::Path;

use super::storage::Storage;
use super::{File, OpenOptions};
use crate::node::disk::file_system::FileSystem;

impl OpenOptions {
    pub(super) fn open_legacy(&self, file_system: &FileSystem, path: &Path) -> io::Result<File> {
        let name = path.display().to_string();
        match file_system.open(path) {
            Err(error) if error.kind() == ErrorKind::NotFound && self.create => {
                let inode = file_system.create_file_durably(path)?;
                Ok(File::new(Storage::Simulated { inode, name }, self).into_log())
            }
            result => self.open_log(Storage::Simulated { inode: result?, name }),
        }
    }
}
