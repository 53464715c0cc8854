//! Names that are not on the disk yet: what was made, removed and renamed since the journal was last written.
//!
//! `fsync(2)` promises a name when its folder was synced. ext4, XFS and btrfs write their journal then, with all changes of names that
//! came before, and they keep the order: no later change survives a loss of power without the earlier ones. A sync of the file alone
//! may bring its own name along, and mostly does there.

use std::collections::{BTreeMap, VecDeque};
use std::ffi::OsString;
use std::fs::{self, File, Permissions};
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::time::Duration;

use nix::fcntl::{AT_FDCWD, RenameFlags, renameat2};
use nix::sys::stat::fstat;

use crate::engine::disk::content::WRITEBACK_DELAY;

/// A journal has room for so many changes, and is written before it is full.
const JOURNAL_CAPACITY: usize = 1024;

/// A name in a folder.
#[derive(Clone, Debug)]
pub(super) struct EntryName {
    /// The folder's inode.
    pub(super) dir_inode: u64,
    pub(super) name: OsString,
}

/// What happened to a name.
#[derive(Debug)]
pub(super) enum ChangeKind {
    Created,
    /// A file that there was has it too.
    Linked,
    Removed(SavedEntry),
    Renamed {
        from: EntryName,
        replaced: Option<SavedEntry>,
    },
    /// The inode is that of what has the other name now.
    Exchanged {
        with: EntryName,
        inode: u64,
    },
}

/// What had a name that is gone.
#[derive(Debug)]
pub(super) enum SavedEntry {
    /// It has another name in the folder for what was removed.
    File {
        number: u64,
        inode: u64,
    },
    Directory {
        inode: u64,
        mode: u32,
    },
}

/// A change of names that the disk may not know of yet.
#[derive(Debug)]
pub(super) struct Change {
    pub(super) entry: EntryName,
    pub(super) kind: ChangeKind,
    /// What has the name now.
    pub(super) inode: u64,
    /// The filesystem: each has a journal of its own.
    pub(super) volume: usize,
    pub(super) time: Duration,
    /// The sync of the file brought its name along.
    pub(super) synced: bool,
}

#[derive(Debug, Default)]
pub(crate) struct DirJournal {
    /// The oldest first.
    changes: VecDeque<Change>,
    /// Where removed files are kept.
    store_dir: PathBuf,
    last_link_number: u64,
    /// How many names each file has there, which programs must not see.
    hidden_links: BTreeMap<u64, u64>,
}

impl DirJournal {
    pub(super) fn has_no_store(&self) -> bool {
        self.store_dir.as_os_str().is_empty()
    }

    pub(super) fn create_store(&mut self, store: PathBuf) -> io::Result<()> {
        self.store_dir = store;
        fs::create_dir_all(&self.store_dir)
    }

    /// So many of a file's names are the engine's.
    pub(crate) fn hidden_link_count(&self, inode: u64) -> u64 {
        self.hidden_links.get(&inode).copied().unwrap_or_default()
    }

    fn store_path(&self, number: u64) -> PathBuf {
        self.store_dir.join(number.to_string())
    }

    /// Gives what is about to lose its name another one.
    pub(super) fn save_entry(&mut self, path: &Path) -> io::Result<SavedEntry> {
        let metadata = path.symlink_metadata()?;
        if metadata.is_dir() {
            return Ok(SavedEntry::Directory { inode: metadata.ino(), mode: metadata.mode() });
        }
        self.last_link_number += 1;
        fs::hard_link(path, self.store_path(self.last_link_number))?;
        *self.hidden_links.entry(metadata.ino()).or_default() += 1;
        Ok(SavedEntry::File { number: self.last_link_number, inode: metadata.ino() })
    }

    /// The name is gone for good, or never went.
    pub(super) fn discard_saved(&mut self, saved: Option<&SavedEntry>) {
        if let Some(&SavedEntry::File { number, inode }) = saved {
            // It is only gone already where a caller emptied the cluster's folder.
            let _ = fs::remove_file(self.store_path(number));
            self.decrement_hidden_links(inode);
        }
    }

    fn decrement_hidden_links(&mut self, inode: u64) {
        if let Some(count) = self.hidden_links.get_mut(&inode) {
            *count -= 1;
            if *count == 0 {
                self.hidden_links.remove(&inode);
            }
        }
    }

    pub(super) fn add(&mut self, change: Change) {
        let now = change.time;
        self.changes.push_back(change);
        self.commit_expired(now);
    }

    /// The oldest changes come to the disk by themselves.
    fn commit_expired(&mut self, now: Duration) {
        let is_old = |change: &Change| now.saturating_sub(change.time) > WRITEBACK_DELAY;
        while self.changes.len() > JOURNAL_CAPACITY || self.changes.front().is_some_and(is_old) {
            let committed = self.changes.pop_front();
            self.discard_saved(committed.as_ref().and_then(|change| change.kind.saved()));
        }
    }

    /// Some changes are on the disk now.
    pub(super) fn commit(&mut self, should_commit: impl Fn(&Change) -> bool) {
        let committed: VecDeque<Change>;
        (committed, self.changes) = std::mem::take(&mut self.changes).into_iter().partition(should_commit);
        for change in &committed {
            self.discard_saved(change.kind.saved());
        }
    }

    /// Whether the disk knows nothing of a file: it was made, and that is all. What happened in a folder can be taken back only with it.
    pub(super) fn was_never_persisted(&self, inode: u64) -> bool {
        let mut file_changes = self.changes.iter().filter(|change| change.involves(inode));
        matches!(
            (file_changes.next(), file_changes.next()),
            (Some(Change { kind: ChangeKind::Created, synced: false, .. }), None)
        ) && !self.changes.iter().any(|change| change.entry.dir_inode == inode)
    }

    /// Such a file is removed, as if it had never been.
    pub(super) fn forget_if_never_persisted(&mut self, inode: u64) {
        if self.was_never_persisted(inode) {
            self.changes.retain(|change| !change.involves(inode));
        }
    }

    /// The changes that gave this file a name.
    pub(super) fn unsynced_changes_for(&mut self, inode: u64) -> impl Iterator<Item = &mut Change> {
        self.changes.iter_mut().filter(move |change| change.involves(inode) && !change.synced)
    }

    /// Makes the names what the disk has after a loss of power: the first so many thousandths of the changes survive it, and names that
    /// were synced with their file. Says how many bytes lost their name.
    pub(super) fn roll_back(&mut self, roots: &[PathBuf], kept_permille: u16, now: Duration) -> io::Result<u64> {
        self.commit_expired(now);
        let mut lost_changes = std::mem::take(&mut self.changes);
        let surviving_count = lost_changes.len() * usize::from(kept_permille) / 1000;
        for change in lost_changes.drain(..surviving_count) {
            self.discard_saved(change.kind.saved());
        }
        let mut dirs = BTreeMap::new();
        if !lost_changes.is_empty() {
            roots.iter().try_for_each(|root| open_dirs_recursively(root, &mut dirs))?;
        }
        let mut lost_bytes = 0;
        for change in lost_changes.into_iter().rev() {
            lost_bytes += self.undo(&change, &mut dirs)?;
            self.discard_saved(change.kind.saved());
        }
        Ok(lost_bytes)
    }

    /// Takes a change back, which is the last that is left.
    fn undo(&self, change: &Change, dirs: &mut BTreeMap<u64, OwnedFd>) -> io::Result<u64> {
        // A folder is missing where something else than a program removed it.
        let Some(changed_path) = entry_path(dirs, &change.entry) else { return Ok(0) };
        // A folder that was brought back has another inode.
        let current_inode = dirs.get(&change.inode).map(fstat).transpose()?.map(|dir| dir.st_ino);
        let is_same_file = changed_path
            .symlink_metadata()
            .is_ok_and(|metadata| metadata.ino() == change.inode || Some(metadata.ino()) == current_inode);
        let mut lost_bytes = 0;
        match &change.kind {
            ChangeKind::Created if is_same_file && !change.synced => lost_bytes = remove_entry(&changed_path)?,
            ChangeKind::Linked if is_same_file && !change.synced => drop(remove_entry(&changed_path)?),
            ChangeKind::Renamed { from, .. } if is_same_file && !change.synced => match entry_path(dirs, from) {
                Some(from) if from.symlink_metadata().is_err() => fs::rename(&changed_path, from)?,
                _ => lost_bytes = remove_entry(&changed_path)?,
            },
            ChangeKind::Exchanged { with, .. } => {
                if let Some(with) = entry_path(dirs, with) {
                    renameat2(AT_FDCWD, &changed_path, AT_FDCWD, &with, RenameFlags::RENAME_EXCHANGE)?;
                }
            }
            _ => {}
        }
        match change.kind.saved() {
            // A file that was synced with this name has it.
            _ if changed_path.symlink_metadata().is_ok() => {}
            Some(SavedEntry::File { number, .. }) => fs::rename(self.store_path(*number), &changed_path)?,
            Some(SavedEntry::Directory { inode, mode }) => {
                fs::create_dir(&changed_path)?;
                fs::set_permissions(&changed_path, Permissions::from_mode(*mode))?;
                dirs.insert(*inode, File::open(&changed_path)?.into());
            }
            None => {}
        }
        Ok(lost_bytes)
    }
}

impl Change {
    fn involves(&self, inode: u64) -> bool {
        self.inode == inode || matches!(self.kind, ChangeKind::Exchanged { inode: other, .. } if other == inode)
    }
}

impl ChangeKind {
    pub(super) fn saved(&self) -> Option<&SavedEntry> {
        match self {
            ChangeKind::Removed(saved) => Some(saved),
            ChangeKind::Renamed { replaced, .. } => replaced.as_ref(),
            ChangeKind::Created | ChangeKind::Linked | ChangeKind::Exchanged { .. } => None,
        }
    }
}

fn remove_entry(path: &Path) -> io::Result<u64> {
    let metadata = path.symlink_metadata()?;
    if !metadata.is_dir() {
        fs::remove_file(path)?;
        return Ok(if metadata.is_file() { metadata.len() } else { 0 });
    }
    match fs::remove_dir(path) {
        // A file in it was synced with its name.
        Err(error) if error.kind() == io::ErrorKind::DirectoryNotEmpty => Ok(0),
        result => result.map(|()| 0),
    }
}

fn entry_path(dirs: &BTreeMap<u64, OwnedFd>, name: &EntryName) -> Option<PathBuf> {
    let dir = dirs.get(&name.dir_inode)?;
    Some(Path::new(&format!("/proc/self/fd/{}", dir.as_raw_fd())).join(&name.name))
}

/// Opens a folder and all below it, by their inodes: they may be renamed meanwhile.
fn open_dirs_recursively(dir: &Path, dirs: &mut BTreeMap<u64, OwnedFd>) -> io::Result<()> {
    let handle = File::open(dir)?;
    dirs.insert(handle.metadata()?.ino(), handle.into());
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            open_dirs_recursively(&entry.path(), dirs)?;
        }
    }
    Ok(())
}
