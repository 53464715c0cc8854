//! A drop-in replacement for the common parts of `tokio::fs`, backed by the disk of a simulated node.
//!
//! There are no directories: the whole path is the file name. An empty file is treated as nonexistent.

#![expect(clippy::unused_async, reason = "the functions that these replace are async, so callers await them")]

use std::io;
use std::path::Path;
use std::pin::Pin;
use std::task::{Context, Poll};

use ::tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::drop_in::current_context;
use crate::node::disk::{Disk, DiskError};

fn to_io_error(error: DiskError) -> io::Error {
    let kind = if error == DiskError::Full { io::ErrorKind::StorageFull } else { io::ErrorKind::Other };
    io::Error::new(kind, error)
}

fn current_disk() -> io::Result<Disk> {
    current_context()?.disk.ok_or_else(|| io::Error::new(io::ErrorKind::Unsupported, "a client has no disk"))
}

fn file_name(path: impl AsRef<Path>) -> String {
    path.as_ref().to_string_lossy().into_owned()
}

/// Reads an entire file. Fails with `NotFound` if the file is missing or empty.
pub async fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let bytes = current_disk()?.read(&file_name(path)).map_err(to_io_error)?;
    if bytes.is_empty() { Err(io::ErrorKind::NotFound.into()) } else { Ok(bytes) }
}

/// Reads an entire file as a UTF-8 string.
pub async fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    String::from_utf8(read(path).await?).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

/// Replaces the contents of a file without syncing it.
pub async fn write(path: impl AsRef<Path>, bytes: impl AsRef<[u8]>) -> io::Result<()> {
    File::create(path).await?.append(bytes.as_ref())
}

/// Does nothing, because the simulated disk has no directories.
pub async fn create_dir_all(_path: impl AsRef<Path>) -> io::Result<()> {
    Ok(())
}

/// An open file. All writes append to the end of the file.
#[derive(Debug)]
pub struct File {
    disk: Disk,
    name: String,
    read_offset: usize,
}

impl File {
    /// Opens a file for reading.
    pub async fn open(path: impl AsRef<Path>) -> io::Result<File> {
        OpenOptions::new().read(true).open(path).await
    }

    /// Creates a file, or truncates it if it exists.
    pub async fn create(path: impl AsRef<Path>) -> io::Result<File> {
        OpenOptions::new().write(true).create(true).truncate(true).open(path).await
    }

    fn append(&self, bytes: &[u8]) -> io::Result<()> {
        self.disk.append(&self.name, bytes).map_err(to_io_error)
    }

    /// Makes all previous writes to the file durable.
    pub async fn sync_all(&self) -> io::Result<()> {
        self.disk.sync(&self.name).await.map_err(to_io_error)
    }

    /// Equivalent to [`File::sync_all`].
    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync_all().await
    }

    /// Truncates the file to `size_bytes`.
    pub async fn set_len(&self, size_bytes: u64) -> io::Result<()> {
        let size = usize::try_from(size_bytes).map_err(io::Error::other)?;
        self.disk.truncate(&self.name, size).map_err(to_io_error)
    }
}

impl AsyncRead for File {
    fn poll_read(mut self: Pin<&mut Self>, _cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let bytes = self.disk.read(&self.name).map_err(to_io_error)?;
        let unread_bytes = bytes.get(self.read_offset..).unwrap_or_default();
        let copy_len = unread_bytes.len().min(buffer.remaining());
        buffer.put_slice(&unread_bytes[..copy_len]);
        self.read_offset += copy_len;
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for File {
    fn poll_write(self: Pin<&mut Self>, _cx: &mut Context<'_>, buffer: &[u8]) -> Poll<io::Result<usize>> {
        Poll::Ready(self.append(buffer).map(|()| buffer.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

/// Options that control how a file is opened.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "mirrors `std::fs::OpenOptions`")]
pub struct OpenOptions {
    write: bool,
    append: bool,
    create: bool,
    truncate: bool,
}

impl OpenOptions {
    /// Creates a set of options with every flag turned off.
    pub fn new() -> OpenOptions {
        OpenOptions::default()
    }

    /// Does nothing, because every open file is readable.
    pub fn read(&mut self, _read: bool) -> &mut OpenOptions {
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

    /// Sets whether the file is truncated when it is opened.
    pub fn truncate(&mut self, truncate: bool) -> &mut OpenOptions {
        self.truncate = truncate;
        self
    }

    /// Opens the file. Fails with `Unsupported` if writes would overwrite existing data instead of appending.
    pub async fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        let file = File { disk: current_disk()?, name: file_name(path), read_offset: 0 };
        if self.truncate {
            file.set_len(0).await?;
        }
        let is_empty = file.disk.read(&file.name).map_err(to_io_error)?.is_empty();
        if is_empty && !self.create {
            return Err(io::ErrorKind::NotFound.into());
        }
        if self.write && !self.append && !is_empty {
            let message = format!("{}: a simulated disk replaces files or appends to them", file.name);
            return Err(io::Error::new(io::ErrorKind::Unsupported, message));
        }
        Ok(file)
    }
}
