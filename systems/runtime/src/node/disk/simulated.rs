//! A simulated disk that tracks which appended bytes would survive a power loss.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;

use super::write_log::{PendingWrite, WriteLog};
use super::{Disk, DiskError, StorageBackend};
use crate::annotations::storage::DiskWrite;

/// The faults that are active on a disk. Any combination is allowed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[doc(hidden)]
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
#[doc(hidden)]
pub struct SimulatedDisk(Arc<Mutex<DiskState>>);

#[derive(Debug, Default)]
struct DiskState {
    files: BTreeMap<String, File>,
    /// The duration of a sync when no fault is active.
    sync_latency: Duration,
    fault: DiskFault,
    /// The number of syncs in progress.
    active_syncs: u32,
    /// The number of operations that a fault has affected.
    faulted_op_count: u64,
    write_log: WriteLog,
}

#[derive(Debug, Default)]
struct File {
    bytes: Vec<u8>,
    synced_bytes: usize,
    pending_writes: Vec<PendingWrite>,
}

impl File {
    fn truncate(&mut self, length_bytes: usize) {
        self.bytes.truncate(length_bytes);
        self.pending_writes.retain(|write| write.end_offset <= length_bytes);
    }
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
        let mut lost_bytes = 0;
        for file in state.files.values_mut() {
            let unsynced_bytes = file.bytes.len() - file.synced_bytes;
            let surviving_bytes = file.synced_bytes + unsynced_bytes * torn_permille / 1000;
            lost_bytes += file.bytes.len() - surviving_bytes;
            file.truncate(surviving_bytes);
            file.synced_bytes = surviving_bytes;
        }
        lost_bytes
    }

    /// Deletes all files. Returns the number of bytes lost.
    pub fn wipe(&self) -> usize {
        std::mem::take(&mut self.lock_state().files).values().map(|file| file.bytes.len()).sum()
    }

    /// Flips one bit in the byte that is `at_permille` thousandths of the way through all stored data. Returns `false`
    /// if the disk is empty.
    pub fn flip_bit(&self, at_permille: u16, bit: u8) -> bool {
        let mut state = self.lock_state();
        let total_bytes: usize = state.files.values().map(|file| file.bytes.len()).sum();
        let mut offset = total_bytes * usize::from(at_permille.min(999)) / 1000;
        for file in state.files.values_mut() {
            if let Some(byte) = file.bytes.get_mut(offset) {
                *byte ^= 1 << (bit % 8);
                return true;
            }
            offset -= file.bytes.len();
        }
        false
    }

    /// Returns the name and the contents of each file, including data that has not been synced.
    #[doc(hidden)]
    pub fn files(&self) -> Vec<(String, Vec<u8>)> {
        self.lock_state().files.iter().map(|(name, file)| (name.clone(), file.bytes.clone())).collect()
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

    fn lock_state(&self) -> MutexGuard<'_, DiskState> {
        self.0.lock().expect("the mutex is not poisoned")
    }
}

impl DiskState {
    /// Starts a sync, and returns its duration and the file length that it covers. A sync takes no time if there is no
    /// unsynced data.
    fn begin_sync(&mut self, name: &str) -> (Duration, usize) {
        let Some(file) = self.files.get(name) else { return (Duration::ZERO, 0) };
        let appended_bytes = file.bytes.len();
        if file.synced_bytes == appended_bytes {
            return (Duration::ZERO, appended_bytes);
        }
        self.faulted_op_count += u64::from(!self.fault.sync_delay.is_zero());
        (self.sync_latency + self.fault.sync_delay, appended_bytes)
    }

    fn end_sync(&mut self, name: &str, appended_bytes: usize) -> Result<(), DiskError> {
        let DiskFault { sync_fails, sync_lies, .. } = self.fault;
        self.faulted_op_count += u64::from(sync_fails || sync_lies);
        if sync_fails {
            return Err(DiskError::SyncFailed);
        }
        if let Some(file) = self.files.get_mut(name)
            && !sync_lies
        {
            // The file may have been truncated or replaced during the sync. Both operations make the file durable
            // themselves.
            file.synced_bytes = file.synced_bytes.max(appended_bytes.min(file.bytes.len()));
            let synced_count = file.pending_writes.partition_point(|write| write.end_offset <= file.synced_bytes);
            self.write_log.mark_synced(file.pending_writes.drain(..synced_count));
        }
        Ok(())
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
        if state.fault.full {
            state.faulted_op_count += 1;
            return Err(DiskError::Full);
        }
        let file = state.files.entry(name.to_owned()).or_default();
        file.bytes.extend_from_slice(bytes);
        file.pending_writes.extend(state.write_log.record(bytes, file.bytes.len()));
        Ok(())
    }

    fn sync<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<(), DiskError>> {
        let (latency, appended_bytes) = self.lock_state().begin_sync(name);
        let guard = SyncGuard::begin(self);
        async move {
            let _guard = guard;
            if !latency.is_zero() {
                tokio::time::sleep(latency).await;
            }
            self.lock_state().end_sync(name, appended_bytes)
        }
        .boxed()
    }

    fn read(&self, name: &str) -> Result<Vec<u8>, DiskError> {
        Ok(self.lock_state().files.get(name).map(|file| file.bytes.clone()).unwrap_or_default())
    }

    fn truncate(&self, name: &str, length_bytes: usize) -> Result<(), DiskError> {
        let mut state = self.lock_state();
        let Some(file) = state.files.get_mut(name) else { return Ok(()) };
        file.truncate(length_bytes);
        file.synced_bytes = file.synced_bytes.min(length_bytes);
        state.end_sync(name, length_bytes)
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
        let file = File { bytes: bytes.to_vec(), synced_bytes: bytes.len(), pending_writes: Vec::new() };
        state.files.insert(name.to_owned(), file);
        let write = state.write_log.record(bytes, bytes.len());
        state.write_log.mark_synced(write);
        Ok(())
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
