//! A replica's lock manager. It uses two-phase locking with wait-die deadlock prevention (Mnesia User's Guide,
//! "Locking").
//!
//! A transaction waits for a lock that a younger transaction holds. If an older transaction holds the lock, the
//! requester releases all of its locks and restarts with its original age. A transaction therefore never waits for an
//! older transaction, so waits cannot form a cycle.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::message::Tid;
use super::records::Key;

/// The kind of a lock.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum LockMode {
    /// A shared lock on a record.
    Read(Key),
    /// An exclusive lock on a record.
    Write(Key),
    /// Marks a dirty operation in progress. It conflicts only with a table load.
    Dirty,
    /// Locks the entire replica, so that another node can copy it.
    Load,
}

impl LockMode {
    fn conflicts_with(&self, other_mode: &LockMode) -> bool {
        match (self, other_mode) {
            (LockMode::Load, _) | (_, LockMode::Load) => true,
            (LockMode::Dirty, _) | (_, LockMode::Dirty) | (LockMode::Read(_), LockMode::Read(_)) => false,
            (LockMode::Read(key) | LockMode::Write(key), LockMode::Read(other_key) | LockMode::Write(other_key)) => {
                key == other_key
            }
        }
    }
}

/// The result of a lock request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LockResult {
    Granted,
    /// The caller must retry after a lock is released.
    Queued,
    /// The caller must release all of its locks and restart the transaction.
    Restart,
}

/// The held locks and the waiting lock requests on a replica.
#[derive(Debug, Default)]
pub(super) struct LockManager {
    held_locks: BTreeSet<(Tid, LockMode)>,
    waiting_requests: BTreeSet<(Tid, LockMode)>,
}

impl LockManager {
    /// Requests a lock or retries a queued request. The oldest waiter goes first. Otherwise a steady stream of reads
    /// and writes would starve a table load.
    pub(super) fn lock(&mut self, txn_id: &Tid, mode: &LockMode) -> LockResult {
        let is_conflicting = |lock: &&(Tid, LockMode)| lock.0 != *txn_id && lock.1.conflicts_with(mode);
        let holders: Vec<&Tid> = self.held_locks.iter().filter(is_conflicting).map(|(holder, _)| holder).collect();
        let is_older_conflict = |lock: &&(Tid, LockMode)| is_conflicting(lock) && lock.0 < *txn_id;
        let result = if holders.iter().any(|holder| **holder < *txn_id)
            || self.waiting_requests.iter().any(|lock| is_older_conflict(&lock))
        {
            LockResult::Restart
        } else if holders.is_empty() {
            LockResult::Granted
        } else {
            LockResult::Queued
        };
        let lock = (txn_id.clone(), mode.clone());
        match result {
            LockResult::Queued => _ = self.waiting_requests.insert(lock),
            LockResult::Restart => _ = self.waiting_requests.remove(&lock),
            LockResult::Granted => {
                self.waiting_requests.remove(&lock);
                self.held_locks.insert(lock);
            }
        }
        result
    }

    /// Returns whether a transaction is waiting for the lock. A transaction that has been released is no longer queued.
    pub(super) fn is_queued(&self, txn_id: &Tid, mode: &LockMode) -> bool {
        self.waiting_requests.contains(&(txn_id.clone(), mode.clone()))
    }

    pub(super) fn holds(&self, txn_id: &Tid, mode: &LockMode) -> bool {
        self.held_locks.contains(&(txn_id.clone(), mode.clone()))
    }

    /// Releases all locks of a transaction and removes its queued requests.
    pub(super) fn release(&mut self, txn_id: &Tid) {
        self.held_locks.retain(|(holder, _)| holder != txn_id);
        self.waiting_requests.retain(|(waiter, _)| waiter != txn_id);
    }

    /// Returns the transactions that hold or wait for a lock and that match the predicate.
    pub(super) fn matching_transactions(&self, predicate: impl Fn(&Tid) -> bool) -> BTreeSet<Tid> {
        self.held_locks
            .iter()
            .chain(&self.waiting_requests)
            .map(|(txn_id, _)| txn_id)
            .filter(|txn_id| predicate(txn_id))
            .cloned()
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn txn_id(clock: u64) -> Tid {
        Tid { clock, node: "n1".into(), incarnation: 1 }
    }

    fn read_lock(code: &str) -> LockMode {
        LockMode::Read(Key::Link(code.into()))
    }

    fn write_lock(code: &str) -> LockMode {
        LockMode::Write(Key::Link(code.into()))
    }

    #[test]
    fn read_locks_are_shared_and_write_locks_are_exclusive() {
        let mut lock_manager = LockManager::default();
        assert_eq!(lock_manager.lock(&txn_id(2), &read_lock("a")), LockResult::Granted);
        assert_eq!(lock_manager.lock(&txn_id(3), &read_lock("a")), LockResult::Granted);
        assert_eq!(lock_manager.lock(&txn_id(3), &write_lock("b")), LockResult::Granted);
        assert_eq!(lock_manager.lock(&txn_id(4), &read_lock("b")), LockResult::Restart);
        lock_manager.release(&txn_id(3));
        assert_eq!(
            lock_manager.lock(&txn_id(2), &write_lock("a")),
            LockResult::Granted,
            "a read lock can be upgraded to a write lock"
        );
    }

    #[test]
    fn an_older_transaction_waits_and_a_younger_transaction_restarts() {
        let mut lock_manager = LockManager::default();
        lock_manager.lock(&txn_id(5), &write_lock("a"));
        assert_eq!(lock_manager.lock(&txn_id(6), &write_lock("a")), LockResult::Restart);
        assert_eq!(lock_manager.lock(&txn_id(4), &write_lock("a")), LockResult::Queued);
        lock_manager.release(&txn_id(5));
        assert_eq!(
            lock_manager.lock(&txn_id(5), &write_lock("a")),
            LockResult::Restart,
            "an older transaction is already waiting"
        );
        assert_eq!(lock_manager.lock(&txn_id(4), &write_lock("a")), LockResult::Granted);
    }

    #[test]
    fn only_older_transactions_wait_so_deadlock_is_impossible() {
        for (requester, holder) in [(1, 2), (1, 3), (2, 3), (2, 1), (3, 1), (3, 2)] {
            let mut lock_manager = LockManager::default();
            lock_manager.lock(&txn_id(holder), &write_lock(&holder.to_string()));
            let result = lock_manager.lock(&txn_id(requester), &write_lock(&holder.to_string()));
            assert_eq!(
                result == LockResult::Queued,
                requester < holder,
                "transaction {requester} requests a lock held by {holder}"
            );
        }
    }

    #[test]
    fn a_dirty_operation_conflicts_only_with_a_table_load() {
        let mut lock_manager = LockManager::default();
        lock_manager.lock(&txn_id(1), &write_lock("a"));
        assert_eq!(lock_manager.lock(&txn_id(2), &LockMode::Dirty), LockResult::Granted);
        lock_manager.release(&txn_id(1));
        assert_eq!(
            lock_manager.lock(&txn_id(1), &LockMode::Load),
            LockResult::Queued,
            "a dirty operation is in progress"
        );
        assert_eq!(lock_manager.lock(&txn_id(3), &LockMode::Dirty), LockResult::Restart, "a table load is waiting");
        lock_manager.release(&txn_id(2));
        assert_eq!(lock_manager.lock(&txn_id(1), &LockMode::Load), LockResult::Granted);
    }
}
