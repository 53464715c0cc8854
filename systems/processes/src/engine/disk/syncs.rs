//! `fsync` and its relatives. The real disk would only take time.

use std::fs::File;
use std::os::fd::OwnedFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc;
use nix::sys::stat::fstat;
use rand_chacha::rand_core::RngCore;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::disk::content::Content;
use crate::engine::disk::maps;
use crate::engine::node::Node;
use crate::engine::tasks::Wait;
use crate::engine::vfs::{MountKind, SYSTEM};
use crate::error::Error;
use crate::program::{NodeId, Trouble};

/// Which stream of the run's seed a node's disk draws from: none of its programs gets there.
const LUCK: u64 = u64::MAX - 1;

/// The kinds of mount whose private files are stored on the node's disk.
pub(super) const ON_DISK: [MountKind; 3] = [MountKind::Node, MountKind::Temporary, MountKind::Root];

impl Engine {
    /// The wait for the disk, if it takes time and the thread has not waited yet.
    pub(super) fn wait_for_disk(&mut self, call: &Call) -> Option<Action> {
        let takes = self.node(call).disk.trouble.sync_takes;
        if takes.is_zero() || std::mem::take(&mut self.thread(call.thread).synced) {
            return None;
        }
        Some(Action::Wait(Wait::Disk, Some(self.deadline(call, takes))))
    }

    pub(crate) fn sync(&mut self, call: &Call) -> Result<Action, Fault> {
        if call.number == S::msync && !call.args[0].is_multiple_of(4096) {
            return Err(Errno::EINVAL.into());
        }
        if call.number == S::msync && !maps::waits(call) {
            return Ok(Action::Answer(0));
        }
        if let Some(wait) = self.wait_for_disk(call) {
            return Ok(wait);
        }
        self.node(call).disk.syncs += 1;
        let Trouble { sync_fails, sync_lies, .. } = self.node(call).disk.trouble;
        match call.number {
            S::sync | S::syncfs if sync_lies || sync_fails => {}
            S::sync | S::syncfs => self.sync_all(call.node)?,
            S::msync if sync_lies => {}
            S::msync => self.sync_memory(call, sync_fails)?,
            _ => {
                let copy = self.copy(call, call.int(0))?;
                self.sync_file(call, &copy)?;
            }
        }
        if sync_fails && call.number != S::sync {
            return Err(Errno::EIO.into());
        }
        Ok(Action::Answer(0))
    }

    fn sync_file(&mut self, call: &Call, copy: &OwnedFd) -> Result<(), Fault> {
        let found = fstat(copy)?;
        let kind = found.st_mode & libc::S_IFMT;
        if ![libc::S_IFREG, libc::S_IFDIR, libc::S_IFBLK].contains(&kind) {
            return Err(Errno::EINVAL.into());
        }
        let path = PathBuf::from(format!("/proc/{}/fd/{}", call.tid, call.int(0)));
        let (seed, number) = (self.seed, call.node.0);
        let node = self.node(call);
        let Trouble { sync_fails, sync_lies, .. } = node.disk.trouble;
        let failed = || Error::system("syncing a file");
        if sync_fails {
            if let Some(known) = node.disk.files.get_mut(&found.st_ino) {
                let file = File::open(path).map_err(failed())?;
                known.sync_failed(&file, found.st_size as u64).map_err(failed())?;
            }
            return Ok(());
        }
        // It writes no metadata, so that nobody finds what was added.
        if sync_lies || call.number == S::sync_file_range {
            return Ok(());
        }
        if kind == libc::S_IFDIR {
            let volume = std::fs::read_link(path).ok().and_then(|real| node.volume(&real));
            node.disk.names.write_journal(|change| Some(change.volume) == volume);
            return Ok(());
        }
        if let Some(known) = node.disk.files.get_mut(&found.st_ino) {
            known.synced(&path).map_err(failed())?;
            if known.is_forgettable() {
                node.disk.files.remove(&found.st_ino);
            }
        }
        let disk = &mut node.disk;
        let mut named = disk.names.of_file(found.st_ino).peekable();
        if named.peek().is_some() {
            disk.draws += 1;
            let luck = crate::engine::random::stream(seed ^ disk.draws, number, LUCK).next_u32().is_multiple_of(2);
            named.for_each(|change| change.synced = luck);
        }
        Ok(())
    }

    /// Makes all durable that programs wrote to a node's disk, as if it had been there for long.
    pub fn sync_disk(&mut self, node: NodeId) {
        let disk = &mut self.nodes[node.0].disk;
        disk.files.values_mut().for_each(Content::written_synced);
        disk.files.retain(|_, known| !known.is_forgettable());
        disk.names.write_journal(|_| true);
    }

    /// The same with what programs changed in their memory.
    fn sync_all(&mut self, node: NodeId) -> Result<(), Error> {
        self.sync_disk(node);
        let node = &mut self.nodes[node.0];
        let is_mapped = node.disk.files.values().any(|known| known.snapshot.is_some());
        for (path, found) in if is_mapped { node.files()? } else { Vec::new() } {
            if let Some(known) = node.disk.files.get_mut(&found.ino()) {
                known.synced(&path).map_err(Error::system("syncing a file"))?;
            }
        }
        Ok(())
    }
}

impl Node {
    /// Returns the real paths of the file systems on the node's disk, starting with the node's directory. Each has its own journal.
    pub(super) fn volumes(&self) -> Vec<PathBuf> {
        ON_DISK.into_iter().flat_map(|kind| self.files.private_layers(kind)).map(Path::to_owned).collect()
    }

    /// Whether this real path is in one of the node's filesystems that a loss of power empties.
    pub(crate) fn is_in_memory(&self, path: &Path) -> bool {
        self.files.private_layers(MountKind::Memory).any(|layer| path.starts_with(layer))
    }

    /// Where the node has what is not in its own folder.
    pub(crate) fn system_folder(&self) -> PathBuf {
        self.folder.with_file_name(SYSTEM).join(&self.machine.name)
    }
}
