//! Finds the layer that holds a directory entry, and merges the directory listings of both layers.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, FileType};
use std::io;
use std::os::unix::fs::{DirEntryExt, FileTypeExt};
use std::path::Path;

use self::HostLookup::{Found, Hidden, Missing};

use super::{FileSystem, Layer, Mount, MountKind, NODE_DIR, SYSTEM_DIR, path_contains};

/// The result of looking up a logical path.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LookupEntry {
    /// `None` if the file does not exist.
    pub(super) file_type: Option<FileType>,
    /// For a missing file, this is a layer in which the kernel's lookup also fails.
    pub(super) layer: Layer,
    /// Whether this is a private directory in which the entries of a host directory are also visible.
    pub(super) is_merged: bool,
}

impl LookupEntry {
    pub(super) fn is_directory(self) -> bool {
        self.file_type.is_some_and(|file_type| file_type.is_dir())
    }

    pub(super) fn exists_in(self, layer: Layer) -> bool {
        self.file_type.is_some() && (self.layer == layer || self.is_merged)
    }
}

/// An entry of a directory listing.
#[derive(Debug)]
pub(crate) struct ListingEntry {
    pub(crate) inode: u64,
    pub(crate) file_type: FileType,
    pub(crate) layer: Layer,
}

/// The state of a logical path in the host layer.
enum HostLookup {
    Found(FileType),
    Missing,
    /// The host may have a file there, but the node must not see it.
    Hidden,
}

impl FileSystem {
    /// Looks up a logical path. The entry of its parent directory is optional, and saves a system call.
    pub(super) fn lookup(&self, logical_path: &Path, parent: Option<LookupEntry>) -> LookupEntry {
        let mount = self.containing_mount(logical_path);
        let new_entry = |file_type, layer| LookupEntry { file_type, layer, is_merged: false };
        let parent_is_on_host = parent.is_some_and(|parent| parent.layer == Layer::Host);
        if mount.private_dir.is_some() && (!parent_is_on_host || mount.target.as_os_str() == logical_path) {
            match self.real_path(logical_path, Layer::Private).symlink_metadata() {
                Ok(metadata) => {
                    let is_merged = metadata.is_dir()
                        && matches!(self.lookup_on_host(logical_path, mount), Found(file_type) if file_type.is_dir());
                    return LookupEntry { file_type: Some(metadata.file_type()), layer: Layer::Private, is_merged };
                }
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                // The kernel reports the same error to the program.
                Err(_) => return new_entry(None, Layer::Private),
            }
        }
        match self.lookup_on_host(logical_path, mount) {
            Found(file_type) => new_entry(Some(file_type), Layer::Host),
            Missing if mount.private_dir.is_none() || mount.kind == MountKind::Root => new_entry(None, Layer::Host),
            Missing | Hidden => new_entry(None, Layer::Private),
        }
    }

    fn lookup_on_host(&self, logical_path: &Path, mount: &Mount) -> HostLookup {
        if mount.private_dir.is_none() {
            return logical_path.symlink_metadata().map_or(Missing, |metadata| Found(metadata.file_type()));
        }
        let is_detached =
            !self.detached_paths.is_empty() && logical_path.ancestors().any(|path| self.detached_paths.contains(path));
        if matches!(mount.kind, MountKind::Node | MountKind::Volume) || is_detached {
            return Hidden;
        }
        if let Some(&file_type) = self.host_file_types.borrow().get(logical_path.as_os_str()) {
            return Found(file_type);
        }
        match logical_path.symlink_metadata().map(|metadata| metadata.file_type()) {
            Ok(file_type) if self.is_hidden(logical_path, file_type, mount) => Hidden,
            Ok(file_type) => {
                if file_type.is_dir() || file_type.is_symlink() {
                    self.host_file_types.borrow_mut().insert(logical_path.into(), file_type);
                }
                Found(file_type)
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => Missing,
            // A directory that the user cannot read looks empty, so that a server can still create its files there.
            Err(_) => Hidden,
        }
    }

    /// Returns whether a host file could connect the node to a host process or to another node, or exists only in
    /// some checkouts.
    fn is_hidden(&self, logical_path: &Path, file_type: FileType, mount: &Mount) -> bool {
        let is_shared_memory =
            mount.kind == MountKind::Memory && !file_type.is_dir() && logical_path.parent() == Some(&mount.target);
        file_type.is_socket()
            || file_type.is_fifo()
            || is_shared_memory
            || file_type.is_file() && is_lock_file(logical_path)
            || self.belongs_to_other_node(logical_path)
            || self.is_project_bytecode(logical_path)
    }

    fn belongs_to_other_node(&self, logical_path: &Path) -> bool {
        let (true, Some(parent), Some(name)) =
            (path_contains(&self.cluster_dir, logical_path), logical_path.parent(), logical_path.file_name())
        else {
            return false;
        };
        let system_dir = self.cluster_dir.join(SYSTEM_DIR);
        (parent == self.cluster_dir || parent == system_dir) && name != self.node_name && system_dir.join(name).is_dir()
    }

    /// Lists the directory that a program has open. `handle_path` is a path that reaches the directory even if it was
    /// deleted, and `real_path` is its real path.
    pub(crate) fn list_directory(
        &self,
        handle_path: &Path,
        real_path: &Path,
    ) -> io::Result<BTreeMap<OsString, ListingEntry>> {
        let (logical_path, layer) = self.logical_path(real_path);
        let entry = self.lookup(&logical_path, None);
        if self.containing_mount(&logical_path).private_dir.is_none() || !entry.exists_in(Layer::Host) {
            return read_directory(handle_path, layer);
        }
        self.list_merged(&logical_path, entry)
    }

    pub(super) fn list_merged(
        &self,
        logical_path: &Path,
        entry: LookupEntry,
    ) -> io::Result<BTreeMap<OsString, ListingEntry>> {
        let mount = self.containing_mount(logical_path);
        let is_mount_point = mount.target == logical_path;
        let starts_empty =
            is_mount_point && mount.kind != MountKind::Root && self.project_dir.as_deref() != Some(logical_path);
        let mut entries = BTreeMap::new();
        if entry.exists_in(Layer::Host) && !starts_empty {
            entries = match read_directory(logical_path, Layer::Host) {
                Err(error) if error.kind() == io::ErrorKind::PermissionDenied => BTreeMap::new(),
                listing => listing?,
            };
            entries.retain(|name, listing_entry| {
                let child = logical_path.join(name);
                !self.detached_paths.contains(&child) && !self.is_hidden(&child, listing_entry.file_type, mount)
            });
        }
        if entry.layer == Layer::Private {
            entries.extend(read_directory(&self.real_path(logical_path, Layer::Private), Layer::Private)?);
        }
        if is_mount_point && mount.kind == MountKind::Root {
            let mut directories = read_directory(&self.cluster_dir, Layer::Private)?;
            entries.extend(
                directories.remove(&self.node_name).map(|node_dir_entry| (NODE_DIR[1..].into(), node_dir_entry)),
            );
        }
        Ok(entries)
    }
}

/// Returns whether a file marks a running server of the host, such as `/run/postgresql/.s.PGSQL.5432.lock`. The same
/// server on a node would refuse to start.
fn is_lock_file(logical_path: &Path) -> bool {
    let has_ancestor =
        |levels_up: usize, directory: &str| logical_path.ancestors().nth(levels_up) == Some(Path::new(directory));
    logical_path.extension().is_some_and(|extension| extension == "lock" || extension == "pid")
        && (has_ancestor(1, "/tmp") || has_ancestor(1, "/run") || has_ancestor(2, "/run"))
}

fn read_directory(path: &Path, layer: Layer) -> io::Result<BTreeMap<OsString, ListingEntry>> {
    let mut entries = BTreeMap::new();
    for entry in fs::read_dir(path)? {
        let entry = entry?;
        // An entry of `/proc` has no type if its process has just exited.
        let Ok(file_type) = entry.file_type() else { continue };
        entries.insert(entry.file_name(), ListingEntry { inode: entry.ino(), file_type, layer });
    }
    Ok(entries)
}
