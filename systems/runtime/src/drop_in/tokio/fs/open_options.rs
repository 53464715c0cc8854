//! Opens files, following `open(2)`.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use super::storage::{Storage, append_only_error};
use super::{File, current_disk, job};
use crate::drop_in::is_standalone;
use crate::node::disk::file_system::FileSystem;

/// Options that control how a file is opened.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "mirrors `std::fs::OpenOptions`")]
pub struct OpenOptions {
    pub(super) read: bool,
    write: bool,
    pub(super) append: bool,
    create: bool,
    create_new: bool,
    truncate: bool,
}

impl OpenOptions {
    /// Creates a set of options with every flag turned off.
    pub fn new() -> OpenOptions {
        OpenOptions::default()
    }

    /// Sets whether the file is opened for reading.
    pub fn read(&mut self, read: bool) -> &mut OpenOptions {
        self.read = read;
        self
    }

    /// Sets whether the file is opened for writing.
    pub fn write(&mut self, write: bool) -> &mut OpenOptions {
        self.write = write;
        self
    }

    /// Sets whether the file is opened in append mode.
    pub fn append(&mut self, append: bool) -> &mut OpenOptions {
        self.append = append;
        self
    }

    /// Sets whether the file is created if it does not exist.
    pub fn create(&mut self, create: bool) -> &mut OpenOptions {
        self.create = create;
        self
    }

    /// Sets whether the file is created, and must not exist yet.
    pub fn create_new(&mut self, create_new: bool) -> &mut OpenOptions {
        self.create_new = create_new;
        self
    }

    /// Sets whether the file is truncated when it is opened.
    pub fn truncate(&mut self, truncate: bool) -> &mut OpenOptions {
        self.truncate = truncate;
        self
    }

    /// Does nothing, because there are no permissions.
    pub fn mode(&mut self, _mode: u32) -> &mut OpenOptions {
        self
    }

    /// Opens the file.
    pub async fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        job::run(self.clone().open_on_current_disk(path.as_ref().to_owned())).await
    }

    async fn open_on_current_disk(self, path: PathBuf) -> io::Result<File> {
        if is_standalone() {
            return self.open_real(&path);
        }

        let disk = current_disk().await?;
        match disk.file_system() {
            Some(file_system) => self.open_simulated(&file_system, &path).await,
            None if self.create_new => Err(append_only_error()),
            None => self.open_log(Storage::AppendOnly { disk, name: path.display().to_string() }),
        }
    }

    pub(super) fn is_writable(&self) -> bool {
        self.write || self.append
    }

    fn is_valid(&self) -> bool {
        if !self.is_writable() {
            return self.read && !(self.create || self.create_new || self.truncate);
        }
        self.create_new || !(self.append && self.truncate)
    }

    fn open_real(&self, path: &Path) -> io::Result<File> {
        let mut options = std::fs::OpenOptions::new();
        options.read(self.read).write(self.write).append(self.append);
        options.create(self.create).create_new(self.create_new).truncate(self.truncate);
        Ok(File::new(Storage::Real(options.open(path)?), self))
    }

    async fn open_simulated(&self, file_system: &FileSystem, path: &Path) -> io::Result<File> {
        if !self.is_valid() {
            return Err(ErrorKind::InvalidInput.into());
        }

        let may_create = self.create || self.create_new;
        if self.truncate || may_create && file_system.open(path).is_err() {
            file_system.crash_point().await;
        }

        let inode = match file_system.open(path) {
            Ok(_) if self.create_new => return Err(ErrorKind::AlreadyExists.into()),
            Ok(inode) if inode.is_dir() && self.is_writable() => return Err(ErrorKind::IsADirectory.into()),
            Err(error) if error.kind() == ErrorKind::NotFound && may_create => file_system.create_file(path)?,
            result => result?,
        };

        if self.truncate && inode.size_bytes() > 0 {
            inode.set_len(0)?;
        }
        let storage = Storage::Simulated { inode, name: path.display().to_string() };
        Ok(File::new(storage, self).with_crash_points(file_system))
    }

    /// Opens a file as a log, unless the caller means to overwrite it. An empty log counts as missing.
    fn open_log(&self, storage: Storage) -> io::Result<File> {
        if self.truncate {
            storage.truncate_durably(0)?;
        }

        let metadata = storage.metadata()?;
        let is_empty = metadata.is_file() && metadata.size_bytes == 0;
        if is_empty && !self.create {
            return Err(ErrorKind::NotFound.into());
        }

        let file = File::new(storage, self);
        Ok(if self.write && !self.append && !is_empty { file } else { file.into_log() })
    }
}
