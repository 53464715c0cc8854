//! An open file and its cursor.

use std::io::{self, ErrorKind, Read, Seek, SeekFrom};
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use ::tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};

use super::storage::Storage;
use super::{Metadata, OpenOptions, job};
use crate::node::disk::file_system::{FileSystem, Inode, PolledCrashPoint};
use crate::sync::Mutex;

/// An open file or directory.
#[derive(Debug)]
pub struct File {
    storage: Arc<Storage>,
    options: OpenOptions,
    cursor: Arc<Mutex<Cursor>>,
    /// The source of the crash points, which a file that starts as a log does not have.
    crash_points: Option<FileSystem>,
    pending_write: Mutex<PolledCrashPoint>,
}

#[derive(Debug)]
struct Cursor {
    offset: usize,
    /// The offset for reads while the file is a log: every write appends, truncation syncs, and access is not checked.
    /// Files start as logs under `netsplit serve`. A seek turns a log into an ordinary file.
    log_read_offset: Option<usize>,
}

impl File {
    pub(super) fn new(storage: Storage, options: &OpenOptions) -> File {
        let cursor = Cursor { offset: 0, log_read_offset: None };
        File {
            storage: Arc::new(storage),
            options: options.clone(),
            cursor: Arc::new(Mutex::new(cursor)),
            crash_points: None,
            pending_write: Mutex::default(),
        }
    }

    pub(super) fn with_crash_points(self, file_system: &FileSystem) -> File {
        File { crash_points: Some(file_system.clone()), ..self }
    }

    pub(super) fn into_log(self) -> File {
        self.cursor.lock().log_read_offset = Some(0);
        self
    }

    /// Opens a file for reading, or a directory for syncing.
    pub async fn open(path: impl AsRef<Path>) -> io::Result<File> {
        OpenOptions::new().read(true).open(path).await
    }

    /// Creates a file for writing, or truncates it if it exists.
    pub async fn create(path: impl AsRef<Path>) -> io::Result<File> {
        OpenOptions::new().write(true).create(true).truncate(true).open(path).await
    }

    /// Creates a file for reading and writing. Fails if it exists.
    pub async fn create_new(path: impl AsRef<Path>) -> io::Result<File> {
        OpenOptions::new().read(true).write(true).create_new(true).open(path).await
    }

    /// Equivalent to [`OpenOptions::new`].
    pub fn options() -> OpenOptions {
        OpenOptions::new()
    }

    /// Makes all previous writes to the file, and all previous changes to directories, durable.
    pub async fn sync_all(&self) -> io::Result<()> {
        self.storage.sync().await
    }

    /// Equivalent to [`File::sync_all`].
    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync_all().await
    }

    /// Truncates the file to `size_bytes`, or extends it with zeros. The cursor does not move.
    pub async fn set_len(&self, size_bytes: u64) -> io::Result<()> {
        let size_bytes = usize::try_from(size_bytes).map_err(io::Error::other)?;
        if self.cursor.lock().log_read_offset.is_some() || self.storage.as_real().is_some() {
            return self.storage.truncate_durably(size_bytes);
        }
        if !self.options.is_writable() {
            return Err(ErrorKind::InvalidInput.into());
        }

        let file = self.try_clone().await?;
        job::run(async move {
            file.crash_point().await;
            file.storage.inode()?.set_len(size_bytes)
        })
        .await
    }

    /// Returns the file's type and size.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        self.storage.metadata()
    }

    /// Returns a handle that shares this file and its cursor.
    pub async fn try_clone(&self) -> io::Result<File> {
        Ok(File {
            storage: self.storage.clone(),
            options: self.options.clone(),
            cursor: self.cursor.clone(),
            crash_points: self.crash_points.clone(),
            pending_write: Mutex::default(),
        })
    }

    pub(super) fn contents(&self) -> io::Result<Vec<u8>> {
        self.storage.read(<[u8]>::to_vec)
    }

    pub(super) async fn write_whole(&self, bytes: &[u8]) -> io::Result<()> {
        self.crash_point().await;
        self.write_at_cursor(bytes)
    }

    async fn crash_point(&self) {
        if let Some(file_system) = &self.crash_points {
            file_system.crash_point().await;
        }
    }

    fn write_at_cursor(&self, bytes: &[u8]) -> io::Result<()> {
        let mut cursor = self.cursor.lock();
        if cursor.log_read_offset.is_some() || self.storage.as_real().is_some() {
            self.storage.append(bytes)?;
            cursor.offset = self.storage.inode().map_or(cursor.offset + bytes.len(), Inode::size_bytes);
            return Ok(());
        }
        if !self.options.is_writable() {
            return Err(io::Error::other("the file is not open for writing"));
        }
        if bytes.is_empty() {
            return Ok(());
        }

        let inode = self.storage.inode()?;
        let offset = if self.options.append { inode.size_bytes() } else { cursor.offset };
        inode.write_at(offset, bytes)?;
        cursor.offset = offset + bytes.len();
        Ok(())
    }
}

impl AsyncRead for File {
    fn poll_read(self: Pin<&mut Self>, _cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if let Some(mut file) = self.storage.as_real() {
            return Poll::Ready(file.read(buffer.initialize_unfilled()).map(|count| buffer.advance(count)));
        }

        let mut cursor = self.cursor.lock();
        if !self.options.read && cursor.log_read_offset.is_none() {
            return Poll::Ready(Err(io::Error::other("the file is not open for reading")));
        }

        let offset = cursor.log_read_offset.unwrap_or(cursor.offset);
        let end = self.storage.read(|bytes| {
            let unread_bytes = bytes.get(offset..).unwrap_or_default();
            let count = unread_bytes.len().min(buffer.remaining());
            buffer.put_slice(&unread_bytes[..count]);
            offset + count
        })?;

        *cursor = Cursor { offset: end, log_read_offset: cursor.log_read_offset.and(Some(end)) };
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for File {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &[u8]) -> Poll<io::Result<usize>> {
        if let Some(file_system) = &self.crash_points {
            ready!(self.pending_write.lock().poll(file_system, cx));
        }
        Poll::Ready(self.write_at_cursor(buffer).map(|()| buffer.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

impl AsyncSeek for File {
    fn start_seek(self: Pin<&mut Self>, position: SeekFrom) -> io::Result<()> {
        if let Some(mut file) = self.storage.as_real() {
            return file.seek(position).map(drop);
        }

        let mut cursor = self.cursor.lock();
        let offset = match position {
            SeekFrom::Start(offset) => Some(offset),
            SeekFrom::End(distance) => self.storage.metadata()?.len().checked_add_signed(distance),
            SeekFrom::Current(distance) => (cursor.offset as u64).checked_add_signed(distance),
        };

        let offset = offset.and_then(|offset| usize::try_from(offset).ok()).ok_or(ErrorKind::InvalidInput)?;
        *cursor = Cursor { offset, log_read_offset: None };
        Ok(())
    }

    fn poll_complete(self: Pin<&mut Self>, _cx: &mut Context<'_>) -> Poll<io::Result<u64>> {
        Poll::Ready(match self.storage.as_real() {
            Some(mut file) => file.stream_position(),
            None => Ok(self.cursor.lock().offset as u64),
        })
    }
}
