//! Deterministic inode numbers and timestamps for the files that programs see.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs::Metadata;
use std::os::unix::fs::MetadataExt;
use std::rc::Rc;
use std::time::Duration;

/// The first virtual inode number of the files in shared volumes. It is far above the numbers of a node's own files.
const FIRST_SHARED_NUMBER: u64 = 1_000_000_000;

/// The virtual metadata of a node's files, keyed by real inode.
#[derive(Debug, Default)]
pub(crate) struct Inodes {
    /// The virtual inode number for each real device and inode.
    virtual_numbers: BTreeMap<(u64, u64), u64>,
    /// The number of virtual inode numbers that have been assigned.
    assigned_count: u64,
    times: BTreeMap<u64, Times>,
    /// The inode of the host's file for each private copy, by the copy's device and inode.
    original_numbers: BTreeMap<(u64, u64), u64>,
    /// The wall-clock time at the start of the run.
    pub(crate) start_date: Duration,
    /// The metadata of the files in shared volumes, if the node has such a volume. It overrides the other fields.
    pub(crate) shared: Option<Rc<RefCell<SharedInodes>>>,
}

/// The virtual metadata that is the same on all nodes with a shared volume.
#[derive(Debug, Default)]
pub(crate) struct SharedInodes {
    /// The virtual inode number and the timestamps of each file, keyed by real inode.
    files: BTreeMap<u64, (u64, Times)>,
    /// The number of files that have been created.
    created_count: u64,
    /// The real device of the files.
    device: u64,
}

/// A file's timestamps, according to its node's wall clock.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Times {
    /// The creation time.
    pub(crate) created: Duration,
    /// The time of the last change to the file's contents.
    pub(crate) modified: Duration,
    /// The access time. Reads do not update it, as on most servers' disks.
    pub(crate) accessed: Duration,
    /// The status change time, which also covers changes to links, ownership and other metadata.
    pub(crate) status_changed: Duration,
}

impl Times {
    /// Returns the times of a file that was created at `time`.
    fn new(time: Duration) -> Times {
        Times { created: time, modified: time, accessed: time, status_changed: time }
    }
}

impl Inodes {
    /// Returns the virtual inode number of a file. Numbers are assigned in the order in which programs first see the
    /// files.
    pub(crate) fn virtual_inode(&mut self, device: u64, inode: u64) -> u64 {
        if let Some((number, _)) = self.find_shared(device, inode) {
            return number;
        }
        *self.virtual_numbers.entry((device, inode)).or_insert_with(|| {
            self.assigned_count += 1;
            // Start high enough to look like a disk that is in use.
            100_000 + self.assigned_count
        })
    }

    /// Records a new file. Its real inode may be reused from a deleted file, so any old state is cleared.
    pub(crate) fn record_created(&mut self, metadata: &Metadata, now: Duration) {
        let (device, inode) = (metadata.dev(), metadata.ino());
        self.forget_shared(inode);
        self.virtual_numbers.remove(&(device, inode));
        self.original_numbers.remove(&(device, inode));
        self.times.insert(inode, Times::new(now));
    }

    /// Records a new file in a shared volume.
    pub(crate) fn record_created_in_volume(&mut self, metadata: &Metadata, now: Duration) {
        let Some(shared) = &self.shared else { return };
        let shared = &mut *shared.borrow_mut();
        shared.files.insert(metadata.ino(), (FIRST_SHARED_NUMBER + shared.created_count, Times::new(now)));
        shared.created_count += 1;
        shared.device = metadata.dev();
    }

    /// Returns whether the file with this real inode is in a shared volume.
    pub(crate) fn is_shared(&self, inode: u64) -> bool {
        self.shared.as_ref().is_some_and(|shared| shared.borrow().files.contains_key(&inode))
    }

    fn find_shared(&self, device: u64, inode: u64) -> Option<(u64, Times)> {
        let shared = self.shared.as_ref()?.borrow();
        shared.files.get(&inode).copied().filter(|_| shared.device == device)
    }

    /// Forgets a deleted file of a shared volume whose inode has been reused.
    fn forget_shared(&mut self, inode: u64) {
        if let Some(shared) = &self.shared {
            shared.borrow_mut().files.remove(&inode);
        }
    }

    /// Records that a new file is the private copy of a host file, so that it keeps the same inode number. Each
    /// argument is a device and inode pair.
    pub(crate) fn add_copy(&mut self, original_id: (u64, u64), copy_id: (u64, u64)) {
        self.forget_shared(copy_id.1);
        self.virtual_numbers.remove(&copy_id);
        self.original_numbers.remove(&copy_id);
        self.times.remove(&copy_id.1);
        // A host file has a virtual inode number only if it changed after the run began.
        match self.virtual_numbers.get(&original_id) {
            Some(&number) => self.virtual_numbers.insert(copy_id, number),
            None => self.original_numbers.insert(copy_id, original_id.1),
        };
    }

    /// Returns the inode of the host's file if this file is a private copy.
    pub(crate) fn original_inode(&self, device: u64, inode: u64) -> Option<u64> {
        self.original_numbers.get(&(device, inode)).copied().filter(|_| self.find_shared(device, inode).is_none())
    }

    /// Records a change to a file's contents.
    pub(crate) fn record_modified(&mut self, inode: u64, now: Duration) {
        self.update_times(inode, now, |times| times.modified = now);
    }

    /// Updates a file's status change time.
    pub(crate) fn record_status_change(&mut self, inode: u64, now: Duration) {
        self.update_times(inode, now, |_| ());
    }

    /// Records the access and modification times that a program has set explicitly.
    pub(crate) fn set_times(&mut self, inode: u64, accessed: Duration, modified: Duration, now: Duration) {
        self.update_times(inode, now, |times| (times.accessed, times.modified) = (accessed, modified));
    }

    /// Sets a file's status change time to `now`, and applies `update`. For an untracked file, the other timestamps
    /// default to the start of the run.
    fn update_times(&mut self, inode: u64, now: Duration, update: impl FnOnce(&mut Times)) {
        let default_times = Times::new(self.start_date);
        let mut shared = self.shared.as_ref().map(|shared| shared.borrow_mut());
        let times = match shared.as_mut().and_then(|shared| shared.files.get_mut(&inode)) {
            Some((_, times)) => times,
            None => self.times.entry(inode).or_insert(default_times),
        };
        times.status_changed = now;
        update(times);
    }

    pub(crate) fn times(&self, inode: u64) -> Option<Times> {
        let shared_times = self.shared.as_ref().and_then(|shared| Some(shared.borrow().files.get(&inode)?.1));
        shared_times.or_else(|| self.times.get(&inode).copied())
    }
}
