//! Creates files in a node's `/dev/shm` on behalf of the engine's caller.
//!
//! A program may have put a symbolic link to a host directory at any of these paths. The engine therefore never follows
//! a link here. All programs are stopped while this code runs, so nothing can change between a check and a write.

use std::fs::{self, File, Metadata};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use nix::libc;

use crate::engine::Node;

impl Node {
    /// Creates a file, or replaces it. `directory` is a logical path directly below `/dev/shm`.
    pub(crate) fn create_memory_file(&mut self, directory: &Path, file_name: &str, contents: &[u8]) -> io::Result<()> {
        if Path::new(file_name).file_name() != Some(file_name.as_ref()) {
            return Err(io::Error::new(io::ErrorKind::InvalidInput, format!("`{file_name}` is not a file name")));
        }
        let real_directory = self.real_memory_directory(directory);
        if !real_directory.symlink_metadata().is_ok_and(|metadata| metadata.is_dir()) {
            remove_entry(&real_directory);
            fs::create_dir(&real_directory)?;
            self.record_engine_file(&real_directory.metadata()?);
        }
        let path = real_directory.join(file_name);
        remove_entry(&path);
        let mut file = File::create_new(path)?;
        file.write_all(contents)?;
        self.record_engine_file(&file.metadata()?);
        Ok(())
    }

    /// Removes a directory that [`Node::create_memory_file`] has created, if it exists.
    pub(crate) fn remove_memory_directory(&self, directory: &Path) {
        remove_entry(&self.real_memory_directory(directory));
    }

    /// Records a file that the engine has created. The host may have reused the inode of a deleted file.
    pub(crate) fn record_engine_file(&mut self, metadata: &Metadata) {
        let wall_time = self.clock.read(libc::CLOCK_REALTIME);
        self.disk.record_durable_file(metadata, wall_time);
    }

    fn real_memory_directory(&self, directory: &Path) -> PathBuf {
        let layer = self.files.private_layer_of(directory).expect("`/dev/shm` has a private layer");
        layer.join(directory.file_name().expect("the directory is below `/dev/shm`"))
    }
}

/// Removes a file, a symbolic link or a directory tree. If that fails, a later attempt to create the path reports it.
fn remove_entry(path: &Path) {
    let _ = fs::remove_file(path).or_else(|_| fs::remove_dir_all(path));
}
