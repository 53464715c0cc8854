//! Copies host files to the private layer before a system call modifies them.
//!
//! A copy is invisible to programs and counts as durable. The system call then acts on the copy, so the disk model
//! treats it like any other file: a power loss restores the content that was overwritten and the names that were
//! removed since the last sync.

use std::fs::{self, File, FileTimes, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::Path;

use self::Access::{Create, Modify, Move, Read, RemoveDirectory, Replace, Unlink, Watch, Write};
use nix::errno::Errno;
use nix::unistd::{AccessFlags, access};

use super::lookup::LookupEntry;
use super::{FileSystem, Layer, MountKind, ResolvedPath, path_contains, to_errno};

/// The operation that a system call is about to perform on a path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Access {
    Read,
    /// Watches the file for changes, which will happen in the private layer.
    Watch,
    /// Modifies the content of a file, or creates the file.
    Write,
    /// Modifies the permissions, owner, times, attributes or link count of a file or directory.
    Modify,
    /// Creates a directory entry, and fails if the entry exists.
    Create,
    Unlink,
    RemoveDirectory,
    /// Moves a file or a whole directory to another name.
    Move,
    /// Replaces the file or empty directory, if there is one, with a file that is moved there.
    Replace,
}

/// The files that were copied for one system call.
#[derive(Debug)]
pub(crate) struct CopiedFiles {
    /// The metadata of each original and of its copy.
    pub(crate) files: Vec<(Metadata, Metadata)>,
    /// The number of bytes that may still be copied. Copying more fails with `EDQUOT`.
    pub(crate) budget_bytes: u64,
}

impl CopiedFiles {
    pub(crate) fn new(budget_bytes: u64) -> CopiedFiles {
        CopiedFiles { files: Vec::new(), budget_bytes }
    }
}

impl FileSystem {
    /// Returns the file on which the kernel can perform the access without modifying the host. If this method fails,
    /// the system call must fail with the same error.
    pub(crate) fn prepare_for_access(
        &mut self,
        file: ResolvedPath,
        access: Access,
        copies: &mut CopiedFiles,
    ) -> Result<ResolvedPath, Errno> {
        let access = match (self.mount_kind(&file.logical_path), access) {
            _ if file.is_incomplete => return Ok(file),
            (MountKind::Node | MountKind::Volume, _) if file.logical_path.parent() != Some(Path::new("/")) => {
                return Ok(file);
            }
            (MountKind::Shared, _) | (MountKind::Kernel, Read | Watch) => return Ok(file),
            (_, Create) if file.entry.file_type.is_some() => return Err(Errno::EEXIST),
            (MountKind::Kernel, _) if self.is_process_file(&file.logical_path) => return Ok(file),
            (MountKind::Kernel, _) if file.entry.file_type.is_none() => return Err(Errno::ENOENT),
            (MountKind::Kernel, _) => return Err(Errno::EACCES),
            (_, Read) if is_unreadable_host_directory(&file) => Modify,
            (_, Read) => return Ok(file),
            (_, access) => access,
        };
        if !self.copy_up_for_access(&file, access, copies)? {
            return Ok(file);
        }
        let entry = LookupEntry { layer: Layer::Private, ..file.entry };
        Ok(ResolvedPath { real_path: self.real_path(&file.logical_path, Layer::Private), entry, ..file })
    }

    /// Copies everything that the access needs. Returns whether the access must now go to the private layer.
    fn copy_up_for_access(
        &mut self,
        file: &ResolvedPath,
        access: Access,
        copies: &mut CopiedFiles,
    ) -> Result<bool, Errno> {
        let ResolvedPath { logical_path, entry, .. } = file;
        let Some(file_type) = entry.file_type else {
            if matches!(access, Write | Create | Replace) {
                self.copy_parent(logical_path, copies)?;
            }
            return Ok(true);
        };
        let removes_name = matches!(access, RemoveDirectory | Move | Replace);
        if file_type.is_dir() && removes_name && (self.is_pinned_directory(logical_path) || file.suffix.ends_with(b"."))
        {
            return Err(if access == RemoveDirectory && !self.is_pinned_directory(logical_path) {
                Errno::EINVAL
            } else {
                Errno::EBUSY
            });
        }
        if !entry.exists_in(Layer::Host) {
            return Ok(false);
        }
        let result = match access {
            Write | Unlink if file_type.is_dir() => return Err(Errno::EISDIR),
            Write if file_type.is_symlink() => return Err(Errno::ELOOP),
            RemoveDirectory if !file_type.is_dir() => return Err(Errno::ENOTDIR),
            RemoveDirectory | Replace if file_type.is_dir() && !self.is_directory_empty(logical_path, *entry)? => {
                return Err(Errno::ENOTEMPTY);
            }
            Modify | Watch if file_type.is_dir() => self.copy_directory(logical_path, copies),
            _ if file_type.is_dir() || file_type.is_file() || file_type.is_symlink() => {
                self.copy_parent(logical_path, copies).and_then(|()| self.copy_and_detach(logical_path, access, copies))
            }
            // The caller decides which devices may be opened.
            Write | Watch => return Ok(false),
            _ => Err(Errno::EPERM),
        };
        result.map(|()| true)
    }

    /// Returns whether a directory must stay in place because it is or contains a mount point, the project or the
    /// cluster.
    pub(super) fn is_pinned_directory(&self, logical_path: &Path) -> bool {
        let mut pinned_paths =
            self.mounts.iter().map(|mount| &mount.target).chain(&self.project_dir).chain([&self.cluster_dir]);
        pinned_paths.any(|path| path_contains(logical_path, path))
    }

    fn is_directory_empty(&self, logical_path: &Path, entry: LookupEntry) -> Result<bool, Errno> {
        Ok(self.list_merged(logical_path, entry).map_err(to_errno)?.is_empty())
    }

    pub(super) fn copy_parent(&self, logical_path: &Path, copies: &mut CopiedFiles) -> Result<(), Errno> {
        logical_path.parent().map_or(Ok(()), |parent| self.copy_directory(parent, copies))
    }

    /// Creates the private directory for a host directory and for its parents. The host's entries stay visible in them.
    fn copy_directory(&self, logical_path: &Path, copies: &mut CopiedFiles) -> Result<(), Errno> {
        let entry = self.lookup(logical_path, None);
        if !entry.is_directory() {
            return Err(if entry.file_type.is_some() { Errno::ENOTDIR } else { Errno::ENOENT });
        }
        if entry.layer == Layer::Host {
            self.copy_parent(logical_path, copies)?;
            self.copy_entry(logical_path, Modify, copies).map_err(to_errno)?;
        }
        Ok(())
    }

    /// Copies a file, or a directory with everything in it, and ignores the host's version from now on. The parent must
    /// be private.
    fn copy_and_detach(&mut self, logical_path: &Path, access: Access, copies: &mut CopiedFiles) -> Result<(), Errno> {
        let entry = self.lookup(logical_path, None);
        if !entry.exists_in(Layer::Host) {
            return Ok(());
        }
        if entry.layer == Layer::Host {
            self.copy_entry(logical_path, access, copies).map_err(to_errno)?;
        }
        if entry.is_directory() {
            let children = self.list_merged(logical_path, entry).map_err(to_errno)?;
            children.keys().try_for_each(|name| self.copy_and_detach(&logical_path.join(name), access, copies))?;
        }
        self.detached_paths.insert(logical_path.to_owned());
        Ok(())
    }

    /// Copies one file, symbolic link or directory, without the directory's entries.
    fn copy_entry(&self, logical_path: &Path, access: Access, copies: &mut CopiedFiles) -> io::Result<()> {
        let (original_metadata, target_path) =
            (logical_path.symlink_metadata()?, self.real_path(logical_path, Layer::Private));
        if original_metadata.is_symlink() {
            symlink(fs::read_link(logical_path)?, &target_path)?;
        } else {
            // The node owns its copies and may write everywhere, whichever user runs the engine.
            let (copied_file, owner_permissions) = if original_metadata.is_dir() {
                fs::create_dir(&target_path)?;
                (File::open(&target_path)?, 0o700)
            } else if original_metadata.is_file() {
                copies.budget_bytes = copies.budget_bytes.checked_sub(original_metadata.len()).ok_or(Errno::EDQUOT)?;
                (copy_content(logical_path, &target_path)?, if access == Write { 0o600 } else { 0o400 })
            } else {
                return Err(Errno::EPERM.into());
            };
            copied_file
                .set_permissions(Permissions::from_mode(original_metadata.mode() & 0o1777 | owner_permissions))?;
            let mtime = original_metadata.modified()?;
            copied_file.set_times(FileTimes::new().set_modified(mtime).set_accessed(mtime))?;
        }
        copies.files.push((original_metadata, target_path.symlink_metadata()?));
        Ok(())
    }
}

fn copy_content(source_path: &Path, target: &Path) -> io::Result<File> {
    let mut source = match File::open(source_path) {
        Ok(source) => source,
        // An unreadable file, such as another user's log, must not prevent a server from starting. The node gets an
        // empty file instead.
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => return File::create_new(target),
        Err(error) => return Err(error),
    };
    let mut target_file = File::create_new(target)?;
    if let Err(error) = io::copy(&mut source, &mut target_file) {
        // A partial copy would hide the original.
        fs::remove_file(target)?;
        return Err(error);
    }
    Ok(target_file)
}

/// Returns whether this is a host directory that the user cannot read. Packages install data directories such as
/// `/var/lib/redis` for another user, so the node gets an empty directory instead.
fn is_unreadable_host_directory(file: &ResolvedPath) -> bool {
    file.entry.layer == Layer::Host
        && file.entry.is_directory()
        && access(&file.real_path, AccessFlags::R_OK | AccessFlags::X_OK) == Err(Errno::EACCES)
}
