//! Gives each host file an inode number and timestamps that are the same in every checkout.
//!
//! Programs expose this metadata more often than one might expect. For example, web servers derive the `ETag` and
//! `Last-Modified` headers of a static file from it.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use nix::libc;

use crate::NodeId;
use crate::engine::files::listing::fnv1a;
use crate::engine::vfs::{Layer, MountKind};
use crate::engine::{Call, Engine, ProcessId};

/// The timestamp of host files in seconds and nanoseconds, which is the start of 2020.
pub(crate) const FIXED_TIMESTAMP: (u64, u64) = (1_577_836_800, 0);

/// The metadata that programs see for a host file and for its private copies.
#[derive(Clone, Copy, Debug)]
pub(crate) struct HostIdentity {
    pub(crate) inode: u64,
    pub(crate) is_in_project: bool,
    /// The real modification time, if programs see [`FIXED_TIMESTAMP`] instead.
    pub(crate) hidden_mtime: Option<(u64, u64)>,
}

/// The identities of the host files that programs have inspected, keyed by real inode and device. Hard links therefore
/// share the identity of the first path.
pub(crate) type HostIdentities = BTreeMap<(u64, u64), HostIdentity>;

impl Engine {
    /// Returns the identity of the file that a `stat` call has found. Returns `None` if the file is neither a host file
    /// nor a copy of a host file.
    pub(crate) fn host_identity(&mut self, call: &Call, device: u64, inode: u64, mode: u32) -> Option<HostIdentity> {
        if !matches!(mode & libc::S_IFMT, libc::S_IFREG | libc::S_IFDIR | libc::S_IFLNK) {
            return None;
        }
        let node = &self.nodes[call.node.0];
        let original_inode = node.disk.inodes.original_inode(device, inode);
        let keys = original_inode.map_or((inode, device)..=(inode, device), |inode| (inode, 0)..=(inode, u64::MAX));
        if let Some((_, identity)) = self.host_identities.range(keys).next() {
            return Some(*identity);
        }
        if original_inode.is_none() && node.disk.inodes.times(inode).is_some() && self.is_cluster_device(device) {
            return None;
        }
        let (path, layer) = node.files.logical_path(&self.inspected_path(call)?);
        let path: PathBuf = path.components().collect();
        if original_inode.is_none() && (layer == Layer::Private || path.starts_with(&self.dir))
            || node.files.mount_kind(&path) == MountKind::Shared
        {
            return None;
        }
        // A copy that was renamed or deleted has no host file at its path.
        let metadata =
            path.symlink_metadata().ok().filter(|metadata| metadata.ino() == original_inode.unwrap_or(inode));
        let key = match (&metadata, original_inode) {
            (Some(metadata), _) => (metadata.ino(), metadata.dev()),
            (None, original_inode) => (original_inode?, 0),
        };
        let is_in_project = node.files.is_in_project(&path);
        // A package manager gives an installed file the same time on every host, and caches depend on that time.
        let hides_mtime = mode & libc::S_IFMT != libc::S_IFREG || is_in_project && !node.files.has_bytecode(&path);
        let mtime = metadata.map(|metadata| (metadata.mtime() as u64, metadata.mtime_nsec() as u64));
        let inode = self.path_inode(call.node, path);
        let identity = HostIdentity { inode, is_in_project, hidden_mtime: mtime.filter(|_| hides_mtime) };
        self.host_identities.insert(key, identity);
        Some(identity)
    }

    /// Returns the inode number that programs see for the entry `name` of the directory at a real path.
    pub(crate) fn host_entry_inode(&self, node: NodeId, directory: &Path, name: &[u8]) -> u64 {
        let (mut path, _) = self.nodes[node.0].files.logical_path(directory);
        match name {
            b"." => {}
            b".." => drop(path.pop()),
            name => path.push(std::ffi::OsStr::from_bytes(name)),
        }
        self.path_inode(node, path)
    }

    /// Derives an inode number from a logical path. The number is larger than those of the node's own files, and a
    /// double-precision number, as in JavaScript, represents it exactly.
    fn path_inode(&self, node: NodeId, logical_path: PathBuf) -> u64 {
        let visible_path = self.nodes[node.0].files.visible_path(logical_path);
        (1 << 48) | (fnv1a(visible_path.as_os_str().as_bytes()) >> 16)
    }

    /// Formats `/proc/<pid>/maps` with the paths that programs see, and without the host's devices and inodes.
    pub(crate) fn format_proc_maps(&self, process: ProcessId) -> Option<String> {
        let process = &self.tasks[process];
        let mut text = String::new();
        for line in fs::read_to_string(format!("/proc/{}/maps", process.pid)).ok()?.lines() {
            let fields: Vec<&str> = line.splitn(6, ' ').collect();
            let name = fields.get(5).copied().unwrap_or_default().trim_start();
            let (device, inode, name) = if name.starts_with('/') {
                // The visible name of a patched library could not be opened.
                let library = self.host_files.original_library(Path::new(name));
                let path = self.visible_path(process.node, library.unwrap_or(Path::new(name)));
                ("08:02", self.path_inode(process.node, path.clone()), path.to_string_lossy().into_owned())
            } else {
                ("00:00", 0, name.to_owned())
            };
            writeln!(text, "{} {device} {inode} {name}", fields.get(..3)?.join(" ")).ok()?;
        }
        Some(text)
    }
}
