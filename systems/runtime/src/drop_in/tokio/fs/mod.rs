//! A drop-in replacement for the files and directories of `tokio::fs`, backed by the disk of a simulated node. There are
//! no links, permissions or timestamps. Outside a simulation, the calls use real files.
//!
//! A crash loses nothing. A power loss can undo the writes since a file's last sync, and the changes to directories
//! since the last sync of any file or directory.

#![expect(clippy::unused_async, reason = "the functions that these replace are async, so callers await them")]

mod file;
mod job;
mod metadata;
mod open_options;
mod read_dir;
mod storage;
#[cfg(test)]
mod tests;

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use crate::drop_in::{current_context, is_standalone};
use crate::node::disk::Disk;
use crate::node::disk::file_system::FileSystem;
pub use file::File;
pub use metadata::{FileType, Metadata};
pub use open_options::OpenOptions;
pub use read_dir::{DirEntry, ReadDir, read_dir};

/// Starts a call on the disk of the current node. Other tasks run first, as they can while tokio hands the call to a thread.
async fn current_disk() -> io::Result<Disk> {
    let disk = current_context()?.disk.ok_or_else(|| io::Error::new(ErrorKind::Unsupported, "a client has no disk"))?;
    ::tokio::task::yield_now().await;
    Ok(disk)
}

async fn current_file_system() -> io::Result<FileSystem> {
    current_disk().await?.file_system().ok_or_else(storage::append_only_error)
}

/// Runs a call that makes one change to a directory: `change` in a simulation, and otherwise `real_change`.
async fn change_directory(
    path: &Path,
    change: impl FnOnce(&FileSystem, &Path) -> io::Result<()> + Send + 'static,
    real_change: impl FnOnce(&Path) -> io::Result<()> + Send,
) -> io::Result<()> {
    if is_standalone() {
        return real_change(path);
    }

    let path = path.to_owned();
    job::run(async move {
        let file_system = current_file_system().await?;
        file_system.crash_point().await;
        change(&file_system, &path)
    })
    .await
}

/// Reads an entire file.
pub async fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    File::open(path).await?.contents()
}

/// Reads an entire file as a UTF-8 string.
pub async fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    String::from_utf8(read(path).await?).map_err(|error| io::Error::new(ErrorKind::InvalidData, error))
}

/// Truncates a file and then writes to it, without a sync.
pub async fn write(path: impl AsRef<Path>, bytes: impl AsRef<[u8]>) -> io::Result<()> {
    let path = path.as_ref().to_owned();
    let bytes = bytes.as_ref().to_owned();
    job::run(async move { File::create(path).await?.write_whole(&bytes).await }).await
}

/// Copies a file without a sync, and returns its size in bytes.
pub async fn copy(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<u64> {
    job::run(copy_file(from.as_ref().to_owned(), to.as_ref().to_owned())).await
}

async fn copy_file(from: PathBuf, to: PathBuf) -> io::Result<u64> {
    let source = File::open(from).await?;
    if source.metadata().await?.is_dir() {
        return Err(ErrorKind::InvalidInput.into());
    }

    let target = File::create(to).await?;
    let bytes = source.contents()?;
    target.write_whole(&bytes).await?;
    Ok(bytes.len() as u64)
}

/// Atomically renames a file or directory, and replaces `to`. This syncs neither the data nor the new name.
pub async fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    let to = to.as_ref();
    let target = to.to_owned();
    let change = move |file_system: &FileSystem, from: &Path| file_system.rename(from, &target);
    change_directory(from.as_ref(), change, |from| std::fs::rename(from, to)).await
}

/// Removes the name of a file. An open [`File`] keeps working.
pub async fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    change_directory(path.as_ref(), FileSystem::remove_file, |path| std::fs::remove_file(path)).await
}

/// Creates a directory whose parent exists.
pub async fn create_dir(path: impl AsRef<Path>) -> io::Result<()> {
    change_directory(path.as_ref(), FileSystem::create_dir, |path| std::fs::create_dir(path)).await
}

/// Creates a directory and its missing parents. Does nothing on a client.
pub async fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    job::run(create_missing_dirs(path.as_ref().to_owned())).await
}

async fn create_missing_dirs(path: PathBuf) -> io::Result<()> {
    if is_standalone() {
        return std::fs::create_dir_all(path);
    }

    let Ok(file_system) = current_file_system().await else { return Ok(()) };
    if file_system.open(&path).is_err() {
        file_system.crash_point().await;
    }
    file_system.create_dir_all(&path)
}

/// Removes an empty directory.
pub async fn remove_dir(path: impl AsRef<Path>) -> io::Result<()> {
    change_directory(path.as_ref(), FileSystem::remove_dir, |path| std::fs::remove_dir(path)).await
}

/// Removes a directory and its contents.
pub async fn remove_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    change_directory(path.as_ref(), FileSystem::remove_dir_all, |path| std::fs::remove_dir_all(path)).await
}

/// Returns the type and size of a file or directory.
pub async fn metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    if is_standalone() {
        return std::fs::metadata(path).map(Metadata::from);
    }
    File::open(path).await?.metadata().await
}

/// Equivalent to [`metadata()`], because there are no links.
pub async fn symlink_metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    metadata(path).await
}

/// Returns whether a file or directory exists.
pub async fn try_exists(path: impl AsRef<Path>) -> io::Result<bool> {
    match metadata(path).await {
        Ok(_) => Ok(true),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        Err(error) => Err(error),
    }
}
