//! Saves the files on a node's disk in an archive, and restores them on a node of another engine.
//!
//! An archive is a sequence of records. Each record has a kind, a volume, a mode, a length, a path and data. Numbers
//! are little-endian, and the path and the data are prefixed with their lengths.

use std::ffi::OsStr;
use std::fs::{self, File, Permissions};
use std::io::{self, Read, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::{Component, Path, PathBuf};

use crate::engine::Engine;
use crate::{Error, NodeId};

const DIRECTORY: u64 = 0;
const FILE: u64 = 1;
const SYMLINK: u64 = 2;
/// A logical path at and below which the host's files are hidden.
const DETACHED_PATH: u64 = 3;

struct Record<'a> {
    kind: u64,
    /// The index of the volume that `path` is relative to.
    volume: u64,
    mode: u64,
    /// The length of a file, whose data lacks its trailing zeros. Databases preallocate their logs.
    length: u64,
    path: &'a Path,
    data: &'a [u8],
}

impl Engine {
    /// Returns an archive of the files, directories and symbolic links on a node's disk, or `None` if the files have
    /// more than `max_bytes` in total. Timestamps and hard links are not preserved.
    pub fn save_disk(&self, node: NodeId, max_bytes: u64) -> Result<Option<Vec<u8>>, Error> {
        let node = &self.nodes[node.0];
        if node.list_files()?.iter().map(|(_, metadata)| metadata.len()).sum::<u64>() > max_bytes {
            return Ok(None);
        }
        let mut archive = Vec::new();
        for (volume, root) in (0..).zip(node.volumes()) {
            save_volume(&mut archive, volume, &root, node.log_inode).map_err(Error::system("saving a node's disk"))?;
        }
        for path in &node.files.detached_paths {
            Record { kind: DETACHED_PATH, volume: 0, mode: 0, length: 0, path, data: &[] }.write(&mut archive);
        }
        Ok(Some(archive))
    }

    /// Fills the empty disk of a node from an archive that [`Engine::save_disk`] returned. The files are durable, and
    /// their timestamps are the start of the run.
    pub fn restore_disk(&mut self, node: NodeId, mut archive: &[u8]) -> Result<(), Error> {
        let node = &mut self.nodes[node.0];
        let volumes = node.volumes();
        let mut restore_records = || -> io::Result<()> {
            while !archive.is_empty() {
                let record = Record::read(&mut archive).ok_or(io::ErrorKind::InvalidData)?;
                if record.kind == DETACHED_PATH {
                    node.files.detached_paths.insert(record.path.into());
                    continue;
                }
                let metadata = record.restore(&volumes)?;
                // The file may reuse the inode of a file that an earlier disk of the node contained.
                node.disk.inodes.record_created(&metadata, node.disk.inodes.start_date);
            }
            Ok(())
        };
        restore_records().map_err(Error::system("restoring a node's disk"))
    }
}

/// Appends the contents of a volume to `archive`. Every directory precedes its entries.
fn save_volume(archive: &mut Vec<u8>, volume: u64, root: &Path, log_inode: u64) -> io::Result<()> {
    let mut pending_dirs = vec![PathBuf::new()];
    while let Some(dir) = pending_dirs.pop() {
        for entry in fs::read_dir(root.join(&dir))? {
            let entry = entry?;
            let (metadata, path) = (entry.metadata()?, dir.join(entry.file_name()));
            let (kind, data) = if metadata.is_dir() {
                pending_dirs.push(path.clone());
                (DIRECTORY, Vec::new())
            } else if metadata.is_symlink() {
                (SYMLINK, fs::read_link(entry.path())?.as_os_str().as_bytes().to_vec())
            } else if metadata.is_file() && metadata.ino() != log_inode {
                (FILE, fs::read(entry.path())?)
            } else {
                continue;
            };
            let data = &data[..data.iter().rposition(|&byte| byte != 0).map_or(0, |last| last + 1)];
            let (mode, length) = (u64::from(metadata.mode() & 0o7777), metadata.len());
            Record { kind, volume, mode, length, path: &path, data }.write(archive);
        }
    }
    Ok(())
}

impl<'a> Record<'a> {
    fn write(&self, archive: &mut Vec<u8>) {
        let path = self.path.as_os_str().as_bytes();
        for number in [self.kind, self.volume, self.mode, self.length, path.len() as u64, self.data.len() as u64] {
            archive.extend(number.to_le_bytes());
        }
        archive.extend_from_slice(path);
        archive.extend_from_slice(self.data);
    }

    /// Removes the first record from `archive`. Returns `None` if the record is incomplete.
    fn read(archive: &mut &'a [u8]) -> Option<Record<'a>> {
        let mut numbers = [0; 6];
        for number in &mut numbers {
            *number = u64::from_le_bytes(archive.split_off(..8)?.try_into().ok()?);
        }
        let [kind, volume, mode, length, path_length, data_length] = numbers;
        let path = Path::new(OsStr::from_bytes(archive.split_off(..usize::try_from(path_length).ok()?)?));
        let data = archive.split_off(..usize::try_from(data_length).ok()?)?;
        Some(Record { kind, volume, mode, length, path, data })
    }

    /// Creates the record's file, and returns its metadata.
    fn restore(&self, volumes: &[PathBuf]) -> io::Result<fs::Metadata> {
        let is_relative = self.path.components().all(|component| matches!(component, Component::Normal(_)));
        let root = usize::try_from(self.volume).ok().and_then(|index| volumes.get(index)).filter(|_| is_relative);
        let path = root.ok_or(io::ErrorKind::InvalidData)?.join(self.path);
        let mode = u32::try_from(self.mode).map_err(|_| io::ErrorKind::InvalidData)?;
        match self.kind {
            SYMLINK => symlink(OsStr::from_bytes(self.data), &path)?,
            DIRECTORY => {
                fs::create_dir(&path)?;
                // The entries of the directory are restored later.
                fs::set_permissions(&path, Permissions::from_mode(mode | 0o700))?;
            }
            FILE => {
                let mut file = File::create_new(&path)?;
                file.write_all(self.data)?;
                // Programs can see whether a file is sparse, and that would depend on the host's file system.
                let zero_count = self.length.saturating_sub(self.data.len() as u64);
                io::copy(&mut io::repeat(0).take(zero_count), &mut file)?;
                file.set_permissions(Permissions::from_mode(mode))?;
            }
            _ => return Err(io::ErrorKind::InvalidData.into()),
        }
        path.symlink_metadata()
    }
}
