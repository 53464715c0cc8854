//! Tracks directory changes that are not durable yet: creations, removals and renames since the last journal commit.
//!
//! `fsync(2)` guarantees a directory entry only after the directory has been synced. ext4, XFS and btrfs then commit
//! their journal, including all earlier directory changes. They also preserve order, so a change never survives a power
//! loss unless all earlier changes do. Syncing only the file may also persist its entry, and on those file systems it
//! usually does.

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

use super::content::WRITEBACK_DELAY;

/// A directory entry, identified by its directory and file name.
#[derive(Clone, Debug)]
pub(super) struct EntryName {
    /// The directory's inode.
    pub(super) dir_inode: u64,
    pub(super) name: OsString,
}

/// The kind of change made to a directory entry.
#[derive(Debug)]
pub(super) enum ChangeKind {
    Created,
    /// The entry is a new hard link to an existing file.
    Linked,
    Removed(SavedEntry),
    Renamed {
        from: EntryName,
        replaced: Option<SavedEntry>,
    },
    /// The entry was swapped with `other_entry`. `inode` is the file that `other_entry` now refers to.
    Exchanged {
        other_entry: EntryName,
        inode: u64,
    },
}

/// A removed file or directory, saved so that the removal can be undone.
#[derive(Debug)]
pub(super) enum SavedEntry {
    /// A file, preserved as a numbered hard link in the directory for removed files.
    File {
        link_number: u64,
        inode: u64,
    },
    Directory {
        inode: u64,
        mode: u32,
    },
}

/// A directory change that may not be durable yet.
#[derive(Debug)]
pub(super) struct DirChange {
    pub(super) entry: EntryName,
    pub(super) kind: ChangeKind,
    /// The inode that the entry refers to after the change.
    pub(super) inode: u64,
    /// The index of the file system. Each file system has its own journal.
    pub(super) volume: usize,
    pub(super) time: Duration,
    /// Whether syncing the file also made this entry durable.
    pub(super) is_synced: bool,
}

/// The uncommitted directory changes of a node, with the data needed to undo them.
#[derive(Debug, Default)]
pub(crate) struct DirJournal {
    /// The uncommitted changes, oldest first.
    changes: VecDeque<DirChange>,
    /// The directory that holds hard links to removed files.
    pub(super) store_dir: PathBuf,
    last_link_number: u64,
    /// The number of hard links in `store_dir` for each inode. These links must be hidden from programs.
    hidden_links: BTreeMap<u64, u64>,
}

impl DirJournal {
    /// Returns the number of hard links to this inode that belong to the engine.
    pub(crate) fn hidden_link_count(&self, inode: u64) -> u64 {
        self.hidden_links.get(&inode).copied().unwrap_or_default()
    }

    fn store_path(&self, link_number: u64) -> PathBuf {
        self.store_dir.join(link_number.to_string())
    }

    /// Saves a file or directory that is about to be removed. A file gets a hard link in the store.
    pub(super) fn save_entry(&mut self, path: &Path) -> io::Result<SavedEntry> {
        let metadata = path.symlink_metadata()?;
        if metadata.is_dir() {
            return Ok(SavedEntry::Directory { inode: metadata.ino(), mode: metadata.mode() });
        }
        self.last_link_number += 1;
        fs::hard_link(path, self.store_path(self.last_link_number))?;
        *self.hidden_links.entry(metadata.ino()).or_default() += 1;
        Ok(SavedEntry::File { link_number: self.last_link_number, inode: metadata.ino() })
    }

    /// Discards a saved entry, because its removal has become durable or did not happen.
    pub(super) fn discard_saved_entry(&mut self, saved_entry: Option<&SavedEntry>) {
        if let Some(&SavedEntry::File { link_number, inode }) = saved_entry {
            // This fails only if the engine's caller has emptied the cluster's directory.
            let _ = fs::remove_file(self.store_path(link_number));
            if let Some(count) = self.hidden_links.get_mut(&inode) {
                *count -= 1;
                if *count == 0 {
                    self.hidden_links.remove(&inode);
                }
            }
        }
    }

    pub(super) fn add(&mut self, change: DirChange) {
        let now = change.time;
        self.changes.push_back(change);
        self.commit_expired(now);
    }

    /// Commits the changes that are older than the writeback delay.
    fn commit_expired(&mut self, now: Duration) {
        let is_expired = |change: &DirChange| now.saturating_sub(change.time) > WRITEBACK_DELAY;
        while self.changes.front().is_some_and(is_expired) {
            let committed_change = self.changes.pop_front();
            self.discard_saved_entry(committed_change.as_ref().and_then(|change| change.kind.saved_entry()));
        }
    }

    /// Commits the changes that match the predicate, making them durable.
    pub(super) fn commit(&mut self, should_commit: impl Fn(&DirChange) -> bool) {
        let committed_changes: VecDeque<DirChange>;
        (committed_changes, self.changes) = std::mem::take(&mut self.changes).into_iter().partition(should_commit);
        for change in &committed_changes {
            self.discard_saved_entry(change.kind.saved_entry());
        }
    }

    /// Returns whether a file's only change is its uncommitted creation, so that the disk has no trace of it. A
    /// directory with pending changes does not qualify, because undoing those changes requires the directory.
    pub(super) fn was_never_persisted(&self, inode: u64) -> bool {
        let mut file_changes = self.changes.iter().filter(|change| change.involves_inode(inode));
        matches!(
            (file_changes.next(), file_changes.next()),
            (Some(DirChange { kind: ChangeKind::Created, is_synced: false, .. }), None)
        ) && !self.changes.iter().any(|change| change.entry.dir_inode == inode)
    }

    /// Forgets a removed file that never reached the disk, as if it had never existed.
    pub(super) fn forget_if_never_persisted(&mut self, inode: u64) {
        if self.was_never_persisted(inode) {
            self.changes.retain(|change| !change.involves_inode(inode));
        }
    }

    /// Returns the unsynced changes that gave this file a name.
    pub(super) fn unsynced_changes_for(&mut self, inode: u64) -> impl Iterator<Item = &mut DirChange> {
        self.changes.iter_mut().filter(move |change| change.involves_inode(inode) && !change.is_synced)
    }

    /// Rolls directories back to their state on disk after a power loss. The first `surviving_permille` thousandths of
    /// the changes survive, as do entries that were synced with their file. Returns the total size of the files that
    /// were lost.
    pub(super) fn roll_back(&mut self, roots: &[PathBuf], surviving_permille: u16, now: Duration) -> io::Result<u64> {
        self.commit_expired(now);
        let mut lost_changes = std::mem::take(&mut self.changes);
        let surviving_count = lost_changes.len() * usize::from(surviving_permille) / 1000;
        for change in lost_changes.drain(..surviving_count) {
            self.discard_saved_entry(change.kind.saved_entry());
        }
        let mut dirs = BTreeMap::new();
        if !lost_changes.is_empty() {
            roots.iter().try_for_each(|root| open_dirs_recursively(root, &mut dirs))?;
        }
        let mut lost_bytes = 0;
        for change in lost_changes.into_iter().rev() {
            lost_bytes += self.undo(&change, &mut dirs)?;
            self.discard_saved_entry(change.kind.saved_entry());
        }
        Ok(lost_bytes)
    }

    /// Undoes a change, which must be the most recent one remaining. Returns the number of bytes lost.
    fn undo(&self, change: &DirChange, dirs: &mut BTreeMap<u64, OwnedFd>) -> io::Result<u64> {
        // The directory is missing only if something other than a simulated program removed it.
        let Some(changed_path) = entry_path(dirs, &change.entry) else { return Ok(0) };
        // A directory that an earlier undo recreated has a new inode.
        let current_inode = dirs.get(&change.inode).map(fstat).transpose()?.map(|dir| dir.st_ino);
        let is_same_file = changed_path
            .symlink_metadata()
            .is_ok_and(|metadata| metadata.ino() == change.inode || Some(metadata.ino()) == current_inode);
        let mut lost_bytes = 0;
        match &change.kind {
            ChangeKind::Created if is_same_file && !change.is_synced => lost_bytes = remove_entry(&changed_path)?,
            ChangeKind::Linked if is_same_file && !change.is_synced => drop(remove_entry(&changed_path)?),
            ChangeKind::Renamed { from, .. } if is_same_file && !change.is_synced => match entry_path(dirs, from) {
                Some(from) if from.symlink_metadata().is_err() => fs::rename(&changed_path, from)?,
                _ => lost_bytes = remove_entry(&changed_path)?,
            },
            ChangeKind::Exchanged { other_entry: with, .. } => {
                if let Some(with) = entry_path(dirs, with) {
                    renameat2(AT_FDCWD, &changed_path, AT_FDCWD, &with, RenameFlags::RENAME_EXCHANGE)?;
                }
            }
            _ => {}
        }
        match change.kind.saved_entry() {
            // A file that was synced under this name keeps the name.
            _ if changed_path.symlink_metadata().is_ok() => {}
            Some(SavedEntry::File { link_number, .. }) => fs::rename(self.store_path(*link_number), &changed_path)?,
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

impl DirChange {
    fn involves_inode(&self, inode: u64) -> bool {
        self.inode == inode || matches!(self.kind, ChangeKind::Exchanged { inode: other, .. } if other == inode)
    }
}

impl ChangeKind {
    fn saved_entry(&self) -> Option<&SavedEntry> {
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
        // The directory contains a file whose entry was synced.
        Err(error) if error.kind() == io::ErrorKind::DirectoryNotEmpty => Ok(0),
        result => result.map(|()| 0),
    }
}

fn entry_path(dirs: &BTreeMap<u64, OwnedFd>, name: &EntryName) -> Option<PathBuf> {
    let dir = dirs.get(&name.dir_inode)?;
    Some(Path::new(&format!("/proc/self/fd/{}", dir.as_raw_fd())).join(&name.name))
}

/// Opens a directory and all its subdirectories, keyed by inode. The descriptors stay valid if the directories are
/// renamed.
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
