//! The names on a simulated disk, and the changes to them that a power loss can undo.
//!
//! As in the journal of ext4, each change is atomic, changes reach the disk in order, and a sync commits all earlier
//! changes.

use std::collections::BTreeMap;

use super::file::SharedFile;

/// The thing that a name refers to.
#[derive(Clone, Debug)]
pub(super) enum Entry {
    File(SharedFile),
    Directory(Origin),
}

/// The reason that a directory exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Origin {
    /// The service created the directory, so all of its subdirectories are known.
    Service,
    /// The directory would exist on a real machine, possibly with subdirectories that the service expects.
    Deployment,
}

/// Names with their new entries. `None` removes a name.
pub(super) type Change = Vec<(String, Option<Entry>)>;

/// All entries, keyed by their whole path.
#[derive(Debug, Default)]
pub(super) struct Tree {
    entries: BTreeMap<String, Entry>,
    /// The inverse of each uncommitted change, oldest first.
    undo_log: Vec<Change>,
    committed_count: usize,
}

impl Tree {
    pub(super) fn get(&self, name: &str) -> Option<&Entry> {
        self.entries.get(name)
    }

    pub(super) fn file(&self, name: &str) -> Option<SharedFile> {
        match self.get(name)? {
            Entry::File(file) => Some(file.clone()),
            Entry::Directory(_) => None,
        }
    }

    /// Returns the files in the order of their names.
    pub(super) fn files(&self) -> impl Iterator<Item = (&String, &SharedFile)> {
        self.entries.iter().filter_map(|(name, entry)| match entry {
            Entry::File(file) => Some((name, file)),
            Entry::Directory(_) => None,
        })
    }

    /// Returns a separate tree with the same contents, all of which are durable.
    pub(super) fn durable_copy(&self) -> Tree {
        let mut entries = self.entries.clone();
        for entry in entries.values_mut() {
            if let Entry::File(file) = entry {
                let copy = file.lock().durable_copy();
                *file = copy;
            }
        }
        Tree { entries, ..Tree::default() }
    }

    pub(super) fn size_bytes(&self) -> usize {
        self.files().map(|(_, file)| file.lock().bytes.len()).sum()
    }

    /// Returns all entries below `directory`, with their relative paths.
    pub(super) fn descendants(&self, directory: &str) -> impl Iterator<Item = (&str, &Entry)> {
        let prefix = format!("{directory}{}", if matches!(directory, "" | "/") { "" } else { "/" });
        let entries = self.entries.range(prefix.clone()..);
        entries.map_while(move |(name, entry)| Some((name.strip_prefix(&prefix)?, entry)))
    }

    /// Gives `name` to a new, empty file.
    pub(super) fn create_durably(&mut self, name: &str) -> SharedFile {
        let file = SharedFile::default();
        self.insert(name, Entry::File(file.clone()));
        self.commit_through(self.version());
        file
    }

    pub(super) fn insert(&mut self, name: &str, entry: Entry) {
        self.change(vec![(name.to_owned(), Some(entry))]);
    }

    /// Makes an atomic change, whose names must be distinct.
    pub(super) fn change(&mut self, change: Change) {
        let inverse = self.apply(change);
        self.undo_log.push(inverse);
    }

    /// Applies `change` and returns its inverse.
    fn apply(&mut self, mut change: Change) -> Change {
        for (name, entry) in &mut change {
            *entry = match entry.take() {
                Some(entry) => self.entries.insert(name.clone(), entry),
                None => self.entries.remove(name),
            };
        }
        change
    }

    /// Returns the number of changes so far.
    pub(super) fn version(&self) -> usize {
        self.committed_count + self.undo_log.len()
    }

    pub(super) fn is_dirty(&self) -> bool {
        !self.undo_log.is_empty()
    }

    pub(super) fn commit_through(&mut self, version: usize) {
        let count = version.saturating_sub(self.committed_count).min(self.undo_log.len());
        self.undo_log.drain(..count);
        self.committed_count += count;
    }

    /// Keeps a prefix of the uncommitted changes. Each length has an equal share of the values of `torn_permille`.
    pub(super) fn lose_uncommitted(&mut self, torn_permille: usize) {
        self.commit_through(self.committed_count + (self.undo_log.len() + 1) * torn_permille / 1000);
        while let Some(inverse) = self.undo_log.pop() {
            self.apply(inverse);
        }
    }
}
