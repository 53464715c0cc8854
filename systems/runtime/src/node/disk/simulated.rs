//! A simulated disk that tracks which changes would survive a power loss.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;

use super::file::{SharedFile, Version};
use super::file_system::Burst;
use super::replay_cache::CachedReplay;
use super::tree::Tree;
use super::write_log::WriteLog;
use super::{Disk, DiskError, StorageBackend};
use crate::annotations::storage::DiskWrite;
use crate::causes::Parents;
use crate::sync::Mutex;

/// The faults that are active on a disk. Any combination is allowed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskFault {
    /// The disk is full, so appends fail.
    pub full: bool,
    /// Every sync fails. Appended data stays in the page cache, and the next successful sync makes it durable. Some
    /// real file systems lose the data instead (Rebello et al. 2020).
    pub sync_fails: bool,
    /// Syncs report success without making any data durable.
    pub sync_lies: bool,
    /// The fraction of unsynced data that survives a power loss, in thousandths. The surviving data is a prefix of the
    /// unsynced data.
    pub torn_permille: u16,
    /// The additional latency of each sync.
    pub sync_delay: Duration,
}

/// The disk of one simulated machine, which persists across process restarts. Clones refer to the same disk.
#[derive(Clone, Debug, Default)]
pub struct SimulatedDisk(Arc<Mutex<DiskState>>);

/// The files of a simulated disk at one time.
#[derive(Debug)]
pub struct Backup(Tree);

#[derive(Debug, Default)]
pub(super) struct DiskState {
    pub(super) tree: Tree,
    /// The duration of a sync when no fault is active.
    sync_latency: Duration,
    fault: DiskFault,
    /// The number of syncs in progress.
    active_syncs: u32,
    /// The number of operations that a fault has affected.
    faulted_op_count: u64,
    pub(super) write_log: WriteLog,
    pub(super) burst: Burst,
    pub(super) cached_replays: BTreeMap<&'static str, CachedReplay>,
}

/// The changes that a sync covers, and the time that it takes.
#[derive(Default)]
pub(super) struct PendingSync {
    latency: Duration,
    file_version: Version,
    tree_version: usize,
}

impl SimulatedDisk {
    /// Creates a disk on which each sync takes `sync_latency`. With a nonzero latency, a power loss can expose a node
    /// that responds before its sync completes.
    pub fn with_sync_latency(sync_latency: Duration) -> SimulatedDisk {
        SimulatedDisk(Arc::new(Mutex::new(DiskState { sync_latency, ..DiskState::default() })))
    }

    /// Returns the [`Disk`] handle for a process on this machine.
    pub fn disk(&self) -> Disk {
        Disk::new(Arc::new(self.clone()))
    }

    /// Simulates a power loss by discarding the unsynced data of every file, except for any torn prefix. Returns the
    /// number of bytes lost.
    pub fn lose_unsynced(&self) -> usize {
        let mut state = self.lock_state();
        let torn_permille = usize::from(state.fault.torn_permille);
        let lost_bytes = state.tree.files().map(|(_, file)| file.lock().lose_unsynced(torn_permille)).sum();

        // Undoing a change can bring back a file that has unsynced data of its own.
        state.tree.lose_uncommitted(torn_permille);
        for (_, file) in state.tree.files() {
            file.lock().lose_unsynced(torn_permille);
        }
        lost_bytes
    }

    /// Deletes all files. Returns the number of bytes lost.
    pub fn wipe(&self) -> usize {
        std::mem::take(&mut self.lock_state().tree).size_bytes()
    }

    /// Copies all files, including the data that has not been synced.
    pub fn back_up(&self) -> Backup {
        Backup(self.lock_state().tree.durable_copy())
    }

    /// Replaces all files with those of `backup`.
    pub fn restore(&self, backup: Backup) {
        self.lock_state().tree = backup.0;
    }

    /// Flips one bit in the byte that is `at_permille` thousandths of the way through all stored data. Returns `false`
    /// if the disk is empty.
    pub fn flip_bit(&self, at_permille: u16, bit: u8) -> bool {
        let state = self.lock_state();
        let total_bytes = state.tree.size_bytes();
        let mut offset = total_bytes * usize::from(at_permille.min(999)) / 1000;
        for (_, file) in state.tree.files() {
            let mut file = file.lock();
            if let Some(byte) = file.bytes.get_mut(offset) {
                *byte ^= 1 << (bit % 8);
                return true;
            }
            offset -= file.bytes.len();
        }
        false
    }

    /// Returns the name and the contents of each file, including data that has not been synced.
    pub fn files(&self) -> Vec<(String, Vec<u8>)> {
        self.lock_state().tree.files().map(|(name, file)| (name.clone(), file.lock().bytes.clone())).collect()
    }

    /// Removes and returns the record of all writes. Returns `None` if there were too many to record.
    pub fn take_writes(&self) -> Option<Vec<DiskWrite>> {
        self.lock_state().write_log.take()
    }

    /// Returns `true` if a sync is in progress.
    pub fn is_syncing(&self) -> bool {
        self.lock_state().active_syncs > 0
    }

    /// Returns the number of writes and syncs that a fault has affected since the last call.
    pub fn take_faulted_op_count(&self) -> u64 {
        std::mem::take(&mut self.lock_state().faulted_op_count)
    }

    /// Mirrors the state of a real program's files. Adds `faulted_ops` to the count of faulted operations, and sets
    /// whether a sync is in progress.
    pub fn mirror_real_disk(&self, faulted_ops: u64, is_syncing: bool) {
        let mut state = self.lock_state();
        state.faulted_op_count += faulted_ops;
        state.active_syncs = u32::from(is_syncing);
    }

    /// Replaces the disk's active faults.
    pub fn set_fault(&self, fault: DiskFault) {
        self.lock_state().fault = fault;
    }

    /// Returns the disk's active faults.
    pub fn current_fault(&self) -> DiskFault {
        self.lock_state().fault
    }

    /// Starts a sync of `file` and of all directories. Pass the output to [`DiskState::end_sync`].
    pub(super) fn begin_sync<'a>(&'a self, file: Option<&SharedFile>) -> impl Future<Output = PendingSync> + use<'a> {
        let sync = self.lock_state().plan_sync(file);
        let guard = SyncGuard::begin(self);
        async move {
            let _guard = guard;
            if !sync.latency.is_zero() {
                let parents = Parents::current();
                tokio::time::sleep(sync.latency).await;
                parents.resume();
            }
            sync
        }
    }

    /// Takes as long as a sync, and triggers the faults that wait for a sync, but makes nothing durable.
    pub(super) async fn stay_busy(&self) {
        let latency = self.lock_state().sync_latency;
        let _guard = SyncGuard::begin(self);
        tokio::time::sleep(latency).await;
    }

    pub(super) fn lock_state(&self) -> MutexGuard<'_, DiskState> {
        self.0.lock()
    }
}

impl DiskState {
    pub(super) fn check_space(&mut self) -> Result<(), DiskError> {
        if self.fault.full {
            self.faulted_op_count += 1;
            return Err(DiskError::Full);
        }
        Ok(())
    }

    /// A sync takes no time if everything that it covers is already durable.
    fn plan_sync(&mut self, file: Option<&SharedFile>) -> PendingSync {
        let mut latency = Duration::ZERO;
        if self.tree.is_dirty() || file.is_some_and(|file| file.lock().is_dirty()) {
            self.faulted_op_count += u64::from(!self.fault.sync_delay.is_zero());
            latency = self.sync_latency + self.fault.sync_delay;
        }

        let file_version = file.map_or_default(|file| file.lock().version());
        PendingSync { latency, file_version, tree_version: self.tree.version() }
    }

    pub(super) fn end_sync(&mut self, file: Option<&SharedFile>, sync: &PendingSync) -> Result<(), DiskError> {
        let DiskFault { sync_fails, sync_lies, .. } = self.fault;
        self.faulted_op_count += u64::from(sync_fails || sync_lies);
        if sync_fails {
            return Err(DiskError::SyncFailed);
        }
        if sync_lies {
            return Ok(());
        }

        self.tree.commit_through(sync.tree_version);
        if let Some(file) = file {
            file.lock().mark_synced(sync.file_version, &mut self.write_log);
        }
        Ok(())
    }

    pub(super) fn truncate_durably(&mut self, file: &SharedFile, length_bytes: usize) -> Result<(), DiskError> {
        file.lock().truncate(length_bytes);
        let file_version = file.lock().version();
        self.end_sync(Some(file), &PendingSync { file_version, ..PendingSync::default() })
    }
}

/// Counts a sync as in progress until the guard is dropped, which also happens when the waiting process crashes.
struct SyncGuard<'a>(&'a SimulatedDisk);

impl SyncGuard<'_> {
    fn begin(disk: &SimulatedDisk) -> SyncGuard<'_> {
        disk.lock_state().active_syncs += 1;
        SyncGuard(disk)
    }
}

impl Drop for SyncGuard<'_> {
    fn drop(&mut self) {
        self.0.lock_state().active_syncs -= 1;
    }
}

impl StorageBackend for SimulatedDisk {
    fn append(&self, name: &str, bytes: &[u8]) -> Result<(), DiskError> {
        let state = &mut *self.lock_state();
        state.check_space()?;
        let file = state.tree.file(name).unwrap_or_else(|| state.tree.create_durably(name));
        file.lock().append(bytes, &mut state.write_log);
        Ok(())
    }

    fn sync<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<(), DiskError>> {
        let file = self.lock_state().tree.file(name);
        let sync = self.begin_sync(file.as_ref());
        async move {
            let sync = sync.await;

            // The file may have been replaced during the sync.
            let mut state = self.lock_state();
            let file = state.tree.file(name);
            state.end_sync(file.as_ref(), &sync)
        }
        .boxed()
    }

    fn read(&self, name: &str) -> Result<Vec<u8>, DiskError> {
        Ok(self.lock_state().tree.file(name).map_or_default(|file| file.lock().bytes.clone()))
    }

    fn truncate(&self, name: &str, length_bytes: usize) -> Result<(), DiskError> {
        let mut state = self.lock_state();
        let Some(file) = state.tree.file(name) else { return Ok(()) };
        state.truncate_durably(&file, length_bytes)
    }

    fn replace(&self, name: &str, bytes: &[u8]) -> Result<(), DiskError> {
        let mut state = self.lock_state();
        let DiskFault { full, sync_fails, .. } = state.fault;
        state.faulted_op_count += u64::from(full || sync_fails);
        if full {
            return Err(DiskError::Full);
        }
        if sync_fails {
            return Err(DiskError::SyncFailed);
        }

        let file = state.tree.create_durably(name);
        let mut file = file.lock();
        file.append(bytes, &mut state.write_log);
        let version = file.version();
        file.mark_synced(version, &mut state.write_log);
        Ok(())
    }

    fn as_simulated(&self) -> Option<&SimulatedDisk> {
        Some(self)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use futures::FutureExt;

    use super::{DiskFault, SimulatedDisk};
    use crate::node::disk::{DiskError, StorageBackend};

    fn sync_now(disk: &SimulatedDisk) -> Result<(), DiskError> {
        disk.sync("log").now_or_never().expect("the sync completes immediately")
    }

    #[test]
    fn power_loss_discards_only_unsynced_data() {
        let disk = SimulatedDisk::default();
        disk.append("log", b"kept ").unwrap();
        sync_now(&disk).unwrap();
        disk.append("log", b"lost").unwrap();
        assert!(disk.read("log").unwrap() == b"kept lost", "a process crash keeps the page cache");
        assert_eq!(disk.lose_unsynced(), 4);
        assert!(disk.read("log").unwrap() == b"kept ");
    }

    #[tokio::test(start_paused = true)]
    async fn sync_has_latency_and_covers_only_earlier_appends() {
        let disk = SimulatedDisk::with_sync_latency(Duration::from_millis(2));
        disk.append("log", b"kept ").unwrap();
        let mut sync_future = disk.sync("log");
        assert!(sync_future.as_mut().now_or_never().is_none());
        assert!(disk.is_syncing());
        disk.append("log", b"lost").unwrap();
        let start_time = tokio::time::Instant::now();
        sync_future.await.unwrap();
        assert_eq!(start_time.elapsed(), Duration::from_millis(2));
        assert_eq!(disk.lose_unsynced(), 4);
        assert!(!disk.is_syncing());
        assert!(disk.sync("log").now_or_never().is_some(), "there is no unsynced data");

        disk.append("log", b"lost").unwrap();
        assert!(disk.sync("log").now_or_never().is_none());
        assert!(!disk.is_syncing(), "the task that started the sync was dropped");
        assert_eq!(disk.lose_unsynced(), 4, "the process died before the sync completed");
    }

    #[test]
    fn torn_write_keeps_a_prefix_of_the_unsynced_data() {
        let disk = SimulatedDisk::default();
        disk.append("log", b"12345678").unwrap();
        disk.set_fault(DiskFault { torn_permille: 500, ..DiskFault::default() });
        assert_eq!(disk.lose_unsynced(), 4);
        assert!(disk.read("log").unwrap() == b"1234");
    }

    #[test]
    fn full_disk_and_failed_sync_return_errors_but_a_lying_sync_succeeds() {
        let disk = SimulatedDisk::default();
        disk.append("log", b"a").unwrap();
        disk.set_fault(DiskFault { full: true, sync_fails: true, ..DiskFault::default() });
        assert_eq!(disk.append("log", b"b"), Err(DiskError::Full));
        assert_eq!(sync_now(&disk), Err(DiskError::SyncFailed));
        disk.set_fault(DiskFault { sync_lies: true, ..DiskFault::default() });
        sync_now(&disk).unwrap();
        assert_eq!(disk.lose_unsynced(), 1);
    }

    #[test]
    fn truncate_is_durable_only_if_sync_works() {
        let disk = SimulatedDisk::default();
        disk.append("log", b"kept and torn").unwrap();
        disk.set_fault(DiskFault { sync_fails: true, ..DiskFault::default() });
        assert_eq!(disk.truncate("log", 4), Err(DiskError::SyncFailed));
        disk.set_fault(DiskFault { sync_lies: true, ..DiskFault::default() });
        disk.truncate("log", 4).unwrap();
        assert_eq!(disk.lose_unsynced(), 4);
        disk.append("log", b"kept and torn").unwrap();
        disk.set_fault(DiskFault::default());
        disk.truncate("log", 4).unwrap();
        assert_eq!(disk.lose_unsynced(), 0);
    }

    #[test]
    fn flip_bit_changes_exactly_one_bit() {
        let disk = SimulatedDisk::default();
        assert!(!disk.flip_bit(500, 0), "an empty disk has no bit to flip");
        disk.append("a", &[0, 0]).unwrap();
        disk.append("b", &[0, 0]).unwrap();
        assert!(disk.flip_bit(999, 3));
        assert!(disk.read("b").unwrap() == [0, 8]);
    }
}
