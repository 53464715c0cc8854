//! What programs see of a file besides its content: numbers and times that are the same in every run.

use std::collections::BTreeMap;
use std::time::Duration;

/// What a node's programs know of files, by the real inode.
#[derive(Debug, Default)]
pub(crate) struct Inodes {
    /// The inode that programs see.
    virtual_inodes: BTreeMap<(u64, u64), u64>,
    assigned_count: u64,
    times: BTreeMap<u64, Times>,
    /// The inode of the host's file for each private copy, by the copy's device and inode.
    originals: BTreeMap<(u64, u64), u64>,
    /// When the cluster began, by the clocks of its machines.
    pub(crate) start_date: Duration,
}

/// When a file was changed, by its node's wall clock.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Times {
    pub(crate) created: Duration,
    pub(crate) modified: Duration,
    /// Reading does not change it, as on most servers' disks.
    pub(crate) accessed: Duration,
    /// That of its names, owners and the like, too.
    pub(crate) changed: Duration,
}

impl Inodes {
    /// The number that programs see: files are counted as they get to know them.
    pub(crate) fn virtual_inode(&mut self, device: u64, inode: u64) -> u64 {
        *self.virtual_inodes.entry((device, inode)).or_insert_with(|| {
            self.assigned_count += 1;
            // as far up as on a disk that is in use
            100_000 + self.assigned_count
        })
    }

    /// A new file has the inode, which may have been that of another.
    pub(crate) fn record_created(&mut self, device: u64, inode: u64, now: Duration) {
        self.virtual_inodes.remove(&(device, inode));
        self.originals.remove(&(device, inode));
        self.times.insert(inode, Times { created: now, modified: now, accessed: now, changed: now });
    }

    /// Records that a new file is the private copy of a host file, so that it keeps the same number. Both are a device and an inode.
    pub(crate) fn add_copy(&mut self, original: (u64, u64), copy: (u64, u64)) {
        self.virtual_inodes.remove(&copy);
        self.originals.remove(&copy);
        self.times.remove(&copy.1);
        // A host file only has a number of the node if it changed after the run began.
        match self.virtual_inodes.get(&original) {
            Some(&number) => self.virtual_inodes.insert(copy, number),
            None => self.originals.insert(copy, original.1),
        };
    }

    /// Returns the inode of the host's file if this file is a private copy.
    pub(crate) fn original(&self, device: u64, inode: u64) -> Option<u64> {
        self.originals.get(&(device, inode)).copied()
    }

    /// The content changed.
    pub(crate) fn record_modified(&mut self, inode: u64, now: Duration) {
        self.record_status_change(inode, now);
        self.times.entry(inode).and_modify(|times| times.modified = now);
    }

    /// Something of it changed. A file of which nothing was known is as old as the cluster.
    pub(crate) fn record_status_change(&mut self, inode: u64, now: Duration) {
        let date = self.start_date;
        let default_times = Times { created: date, modified: date, accessed: date, changed: now };
        self.times.entry(inode).or_insert(default_times).changed = now;
    }

    /// A program says when the file was read and changed.
    pub(crate) fn set_times(&mut self, inode: u64, accessed: Duration, modified: Duration, now: Duration) {
        self.record_status_change(inode, now);
        self.times.entry(inode).and_modify(|times| (times.accessed, times.modified) = (accessed, modified));
    }

    pub(crate) fn times(&self, inode: u64) -> Option<Times> {
        self.times.get(&inode).copied()
    }
}
