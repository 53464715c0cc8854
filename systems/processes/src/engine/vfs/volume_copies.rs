//! Notices when nodes try to communicate through a volume of which each node has only its own copy.
//!
//! Such a volume usually holds code, and a copy is then as good as the volume. The copies differ in a way that matters
//! only if one node writes a file that another node reads or looks for.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use nix::libc;
use syscalls::Sysno as S;

use super::{Access, FinalLink, ResolvedPath, path_contains};
use crate::engine::paths::open_flags;
use crate::engine::{Call, Engine, Node};
use crate::{Error, Gap, GapKind, NodeId};

/// A node's own copy of a volume.
#[derive(Debug)]
pub(crate) struct VolumeCopy {
    volume: u32,
    /// The path at which programs see the copy.
    mount_point: PathBuf,
    logical_dir: PathBuf,
    /// The last time of each use, by the path relative to the volume.
    uses: BTreeMap<(PathBuf, Use), Duration>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Use {
    /// A program opened a file or a directory to read it.
    Open,
    /// A program examined a path without opening it.
    Lookup,
}

impl Engine {
    /// Declares that the directory `path` of a node is its own copy of a volume.
    pub fn add_volume_copy(&mut self, node: NodeId, volume: u32, path: &Path) {
        let node = &mut self.nodes[node.0];
        if node.volume_copies.iter().all(|copy| copy.mount_point != path)
            && let Ok(directory) = node.files.resolve_absolute(path, FinalLink::Follow)
        {
            let logical_dir = directory.logical_path;
            node.volume_copies.push(VolumeCopy {
                volume,
                mount_point: path.into(),
                logical_dir,
                uses: BTreeMap::new(),
            });
        }
    }

    /// Records that a call reads or looks for `file`, if the file is in the copy of a volume.
    pub(crate) fn record_volume_use(&mut self, call: &Call, file: &ResolvedPath, access: Access) {
        let now = self.time.now();
        let node = &mut self.nodes[call.node.0];
        for copy in node.volume_copies.iter_mut().filter(|copy| path_contains(&copy.logical_dir, &file.logical_path)) {
            let Some(kind) = classify_use(call, access) else { return };
            // Interpreters list their working directory to find modules.
            if kind == Use::Open
                && file.is_directory()
                && let Ok(working_dir) = fs::read_link(format!("/proc/{}/cwd", call.tid))
                && node.files.logical_path(&working_dir).0 == file.logical_path
            {
                return;
            }
            if let Ok(path) = file.logical_path.strip_prefix(&copy.logical_dir) {
                copy.uses.insert((path.to_owned(), kind), now);
            }
        }
    }

    /// Returns a gap for each copy in which a node has missed a file that another node has written since `since`.
    pub(crate) fn find_unshared_files(&self, since: Duration) -> Result<Vec<Gap>, Error> {
        let mut gaps = Vec::new();
        for writer in self.nodes.iter().filter(|node| !node.volume_copies.is_empty()) {
            let written_files = writer.files_written_in_copies(since)?;
            for reader in self.nodes.iter().filter(|node| node.dir != writer.dir) {
                for copy in &reader.volume_copies {
                    let mut paths = written_files.iter().filter(|(volume, _)| *volume == copy.volume);
                    gaps.extend(paths.find_map(|(_, path)| reader.find_missed_file(copy, path, since)));
                }
            }
        }
        Ok(gaps)
    }
}

impl Node {
    /// Returns the volume and the relative path of each file that the node has written since `since`, in order.
    fn files_written_in_copies(&self, since: Duration) -> Result<Vec<(u32, PathBuf)>, Error> {
        let inodes = &self.disk.inodes;
        let mut files = Vec::new();
        for (real_path, metadata) in self.list_files()? {
            if inodes.times(metadata.ino()).is_none_or(|times| times.modified < inodes.start_date + since) {
                continue;
            }
            let (logical_path, _) = self.files.logical_path(&real_path);
            for copy in &self.volume_copies {
                let path = logical_path.strip_prefix(&copy.logical_dir).ok().filter(|path| !is_cached_code(path));
                files.extend(path.map(|path| (copy.volume, path.to_owned())));
            }
        }
        files.sort();
        Ok(files)
    }

    /// Returns a gap if the node has read its own version of `path`, or has looked for the missing file since `since`.
    fn find_missed_file(&self, copy: &VolumeCopy, path: &Path, since: Duration) -> Option<Gap> {
        let last_use = |path: &Path, kind| copy.uses.get(&(path.to_owned(), kind)).copied();
        let own_file = self.files.resolve_absolute(&copy.logical_dir.join(path), FinalLink::Follow);
        let at = if own_file.is_ok_and(|file| file.file_type().is_some()) {
            last_use(path, Use::Open)?
        } else {
            let uses = [last_use(path, Use::Open), last_use(path, Use::Lookup), last_use(path.parent()?, Use::Open)];
            uses.into_iter().flatten().find(|time| *time >= since)?
        };
        let subject = copy.mount_point.join(path).display().to_string();
        Some(Gap { at, node: self.machine.name.clone(), kind: GapKind::UnsharedFile, subject })
    }
}

/// Returns `None` if the call does not depend on the writes of other nodes, as when it appends to a log.
fn classify_use(call: &Call, access: Access) -> Option<Use> {
    if !matches!(call.number, S::open | S::openat | S::openat2) {
        return (access == Access::Read).then_some(Use::Lookup);
    }
    let flags = open_flags(call).ok()?;
    (flags & (libc::O_WRONLY | libc::O_APPEND | libc::O_TRUNC) == 0).then_some(Use::Open)
}

/// Returns whether a path is in the cache of an interpreter or a build tool, whose files every node can generate itself.
fn is_cached_code(path: &Path) -> bool {
    path.parent().is_some_and(|directories| directories.iter().any(|name| name == "__pycache__" || name == ".cache"))
}
