//! Creates the files, directories and links that a node has before its first program starts.
//!
//! The entries are in the private layer and count as durable. They can replace any file or directory of the host.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use nix::errno::Errno;

use super::shared_volumes::VOLUMES_MOUNT_POINT;
use super::{Access, Caller, CopiedFiles, FileSystem, FinalLink, Layer, MountKind, ResolvedPath, path_contains};
use crate::engine::Engine;
use crate::{InitialEntry, NodeId, Program};

/// The directories that programs cannot do without. A link adds entries to such a directory instead of replacing it.
const SYSTEM_DIRECTORIES: [&str; 19] = [
    "/bin",
    "/dev",
    "/etc",
    "/etc/ssl",
    "/etc/ssl/certs",
    "/home",
    "/lib",
    "/opt",
    "/run",
    "/sbin",
    "/usr/bin",
    "/usr/lib",
    "/usr/local/bin",
    "/usr/local/lib",
    "/usr/local/share",
    "/usr/sbin",
    "/usr/share",
    "/var/lib",
    "/var/log",
];

impl Engine {
    /// Creates an entry and its missing parent directories in the file system that `program` will see on `node`.
    pub fn create_entry(
        &mut self,
        node: NodeId,
        program: &Program,
        path: &Path,
        entry: &InitialEntry,
    ) -> io::Result<()> {
        self.nodes[node.0].files.mount_directories_of(program)?;
        if let InitialEntry::SharedVolume { name, initial_contents } = entry {
            self.mount_shared_volume(node, name, initial_contents.as_deref())?;
        }
        let node = &mut self.nodes[node.0];
        let mut copies = CopiedFiles::new(self.limits.written_bytes);
        let result = node.files.create_entry(path, entry, &mut copies);
        for (original, copy) in &copies.files {
            node.disk.record_private_copy(original, copy);
        }
        result
    }
}

impl FileSystem {
    fn create_entry(&mut self, path: &Path, entry: &InitialEntry, copies: &mut CopiedFiles) -> io::Result<()> {
        match entry {
            InitialEntry::Directory => self.create_directories(path, copies),
            InitialEntry::File(contents) => {
                let real_path = self.clear_path(path, copies)?;
                fs::write(&real_path, contents)?;
                let mode = if contents.starts_with("#!") { 0o755 } else { 0o644 };
                fs::set_permissions(real_path, Permissions::from_mode(mode))
            }
            InitialEntry::Link(target) => self.create_link(path, target, copies),
            InitialEntry::SharedVolume { name, .. } => {
                self.create_link(path, &Path::new(VOLUMES_MOUNT_POINT).join(name), copies)
            }
            InitialEntry::Executable => self.make_executable(path, copies),
        }
    }

    /// Resolves an absolute path as a program would.
    pub(crate) fn resolve_absolute(&self, path: &Path, final_link: FinalLink) -> Result<ResolvedPath, Errno> {
        self.resolve(Caller::ENGINE, Path::new("/"), path.as_os_str().as_bytes(), final_link)
    }

    fn create_directories(&mut self, path: &Path, copies: &mut CopiedFiles) -> io::Result<()> {
        for ancestor in path.ancestors().collect::<Vec<_>>().into_iter().rev() {
            let directory = self.resolve_absolute(ancestor, FinalLink::Follow)?;
            match directory.file_type() {
                Some(file_type) if file_type.is_dir() => {}
                Some(_) => return Err(Errno::ENOTDIR.into()),
                None => {
                    let real_path = self.prepare_for_access(directory, Access::Create, copies)?.path();
                    fs::create_dir(&real_path)?;
                    fs::set_permissions(real_path, Permissions::from_mode(0o755))?;
                }
            }
        }
        Ok(())
    }

    /// Removes whatever the node sees at `path`, and returns the real path at which a new entry can be created.
    fn clear_path(&mut self, path: &Path, copies: &mut CopiedFiles) -> io::Result<PathBuf> {
        self.create_directories(path.parent().ok_or(Errno::EBUSY)?, copies)?;
        let logical_path = self.resolve_absolute(path, FinalLink::Never)?.logical_path;
        if matches!(self.mount_kind(&logical_path), MountKind::Kernel | MountKind::Shared) {
            return Err(Errno::EACCES.into());
        }
        if self.is_pinned_directory(&logical_path) {
            return Err(Errno::EBUSY.into());
        }
        self.copy_parent(&logical_path, copies)?;
        let real_path = self.real_path(&logical_path, Layer::Private);
        match real_path.symlink_metadata() {
            Ok(metadata) if metadata.is_dir() => fs::remove_dir_all(&real_path)?,
            Ok(_) => fs::remove_file(&real_path)?,
            Err(_) => {}
        }
        // Only an entry of the host needs to be hidden, and every detached path slows down all lookups.
        if logical_path.symlink_metadata().is_ok() {
            self.detached_paths.insert(logical_path);
        }
        Ok(real_path)
    }

    fn create_link(&mut self, path: &Path, target: &Path, copies: &mut CopiedFiles) -> io::Result<()> {
        let existing = self.resolve_absolute(path, FinalLink::Follow)?;
        let source = self.resolve_absolute(target, FinalLink::Follow)?;
        if existing.file_type().is_some() && existing.logical_path == source.logical_path {
            return Ok(());
        }
        let must_stay = existing.is_directory()
            && (self.is_pinned_directory(&existing.logical_path)
                || path_contains(&existing.logical_path, &source.logical_path)
                || SYSTEM_DIRECTORIES.iter().any(|system| path_contains(&existing.logical_path, Path::new(system))));
        // A link that was created earlier can be replaced without harming the directory that it leads to.
        let is_private_link = self.resolve_absolute(path, FinalLink::Never).is_ok_and(|entry| {
            entry.layer() == Layer::Private && entry.file_type().is_some_and(|file_type| file_type.is_symlink())
        });
        if !must_stay || is_private_link {
            return symlink(target, self.clear_path(path, copies)?);
        }
        if !source.is_directory() {
            return Err(Errno::EISDIR.into());
        }
        for name in self.list_merged(&source.logical_path, source.entry)?.into_keys() {
            self.create_link(&path.join(&name), &target.join(&name), copies)?;
        }
        Ok(())
    }

    fn make_executable(&mut self, path: &Path, copies: &mut CopiedFiles) -> io::Result<()> {
        let file = self.resolve_absolute(path, FinalLink::Follow)?;
        let is_private = self.private_layer_of(&file.logical_path).is_some();
        if !file.is_regular_file() || !is_private || file.path().metadata()?.permissions().mode() & 0o100 != 0 {
            return Ok(());
        }
        let real_path = self.prepare_for_access(file, Access::Modify, copies)?.path();
        fs::set_permissions(real_path, Permissions::from_mode(0o755))
    }
}
