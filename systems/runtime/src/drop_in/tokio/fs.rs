//! What services do with `tokio::fs`, on the disk of a simulated node: folders are part of a file's name, and an empty file is none.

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

/// The content of a file.
pub async fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let bytes = current_disk()?.read(&file_name(path)).map_err(to_io_error)?;
    if bytes.is_empty() { Err(io::ErrorKind::NotFound.into()) } else { Ok(bytes) }
}

/// The text in a file.
pub async fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    String::from_utf8(read(path).await?).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

/// Replaces the content of a file, not durably.
pub async fn write(path: impl AsRef<Path>, bytes: impl AsRef<[u8]>) -> io::Result<()> {
    File::create(path).await?.append(bytes.as_ref())
}

/// Folders need not be created.
pub async fn create_dir_all(_path: impl AsRef<Path>) -> io::Result<()> {
    Ok(())
}

/// An open file. It is written at its end.
#[derive(Debug)]
pub struct File {
    disk: Disk,
    name: String,
    read_bytes: usize,
}

impl File {
    /// Opens a file to read it.
    pub async fn open(path: impl AsRef<Path>) -> io::Result<File> {
        OpenOptions::new().read(true).open(path).await
    }

    /// An empty file in the place of what was there.
    pub async fn create(path: impl AsRef<Path>) -> io::Result<File> {
        OpenOptions::new().write(true).create(true).truncate(true).open(path).await
    }

    fn append(&self, bytes: &[u8]) -> io::Result<()> {
        self.disk.append(&self.name, bytes).map_err(to_io_error)
    }

    /// Makes what was written durable.
    pub async fn sync_all(&self) -> io::Result<()> {
        self.disk.sync(&self.name).await.map_err(to_io_error)
    }

    /// The same.
    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync_all().await
    }

    /// Cuts the file back.
    pub async fn set_len(&self, size_bytes: u64) -> io::Result<()> {
        let size = usize::try_from(size_bytes).map_err(io::Error::other)?;
        self.disk.truncate(&self.name, size).map_err(to_io_error)
    }
}

impl AsyncRead for File {
    fn poll_read(mut self: Pin<&mut Self>, _cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let bytes = self.disk.read(&self.name).map_err(to_io_error)?;
        let unread = bytes.get(self.read_bytes..).unwrap_or_default();
        let copy_len = unread.len().min(buffer.remaining());
        buffer.put_slice(&unread[..copy_len]);
        self.read_bytes += copy_len;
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

/// How a file is opened.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "mirrors `std::fs::OpenOptions`")]
pub struct OpenOptions {
    write: bool,
    append: bool,
    create: bool,
    truncate: bool,
}

impl OpenOptions {
    /// None yet.
    pub fn new() -> OpenOptions {
        OpenOptions::default()
    }

    /// Every file can be read.
    pub fn read(&mut self, _read: bool) -> &mut OpenOptions {
        self
    }

    /// To write it.
    pub fn write(&mut self, write: bool) -> &mut OpenOptions {
        self.write = write;
        self
    }

    /// To write at its end.
    pub fn append(&mut self, append: bool) -> &mut OpenOptions {
        self.append = append;
        self
    }

    /// Also if there is none.
    pub fn create(&mut self, create: bool) -> &mut OpenOptions {
        self.create = create;
        self
    }

    /// Without what is in it.
    pub fn truncate(&mut self, truncate: bool) -> &mut OpenOptions {
        self.truncate = truncate;
        self
    }

    /// Opens it. What would write into the middle of a file is refused.
    pub async fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        let file = File { disk: current_disk()?, name: file_name(path), read_bytes: 0 };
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
