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
pub(super) enum Mode {
    /// A shared lock on a record.
    Read(Key),
    /// An exclusive lock on a record.
    Write(Key),
    /// Marks a dirty operation in progress. It conflicts only with a table load.
    Dirty,
    /// Locks the entire replica, so that another node can copy it.
    Load,
}

impl Mode {
    fn conflicts_with(&self, other: &Mode) -> bool {
        match (self, other) {
            (Mode::Load, _) | (_, Mode::Load) => true,
            (Mode::Dirty, _) | (_, Mode::Dirty) | (Mode::Read(_), Mode::Read(_)) => false,
            (Mode::Read(key) | Mode::Write(key), Mode::Read(other) | Mode::Write(other)) => key == other,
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
pub(super) struct Locker {
    held: BTreeSet<(Tid, Mode)>,
    queue: BTreeSet<(Tid, Mode)>,
}

impl Locker {
    /// Requests a lock or retries a queued request. The oldest waiter goes first. Otherwise a steady stream of reads
    /// and writes would starve a table load.
    pub(super) fn lock(&mut self, tid: &Tid, mode: &Mode) -> LockResult {
        let conflicts = |lock: &&(Tid, Mode)| lock.0 != *tid && lock.1.conflicts_with(mode);
        let holders: Vec<&Tid> = self.held.iter().filter(conflicts).map(|(holder, _)| holder).collect();
        let is_older_conflict = |lock: &&(Tid, Mode)| conflicts(lock) && lock.0 < *tid;
        let result =
            if holders.iter().any(|holder| **holder < *tid) || self.queue.iter().any(|lock| is_older_conflict(&lock)) {
                LockResult::Restart
            } else if holders.is_empty() {
                LockResult::Granted
            } else {
                LockResult::Queued
            };
        let lock = (tid.clone(), mode.clone());
        match result {
            LockResult::Queued => _ = self.queue.insert(lock),
            LockResult::Restart => _ = self.queue.remove(&lock),
            LockResult::Granted => {
                self.queue.remove(&lock);
                self.held.insert(lock);
            }
        }
        result
    }

    /// Returns whether a transaction is waiting for the lock. A transaction that has been released is no longer queued.
    pub(super) fn is_queued(&self, tid: &Tid, mode: &Mode) -> bool {
        self.queue.contains(&(tid.clone(), mode.clone()))
    }

    pub(super) fn holds(&self, tid: &Tid, mode: &Mode) -> bool {
        self.held.contains(&(tid.clone(), mode.clone()))
    }

    /// Releases all locks of a transaction and removes its queued requests.
    pub(super) fn release(&mut self, tid: &Tid) {
        self.held.retain(|(holder, _)| holder != tid);
        self.queue.retain(|(waiter, _)| waiter != tid);
    }

    /// Returns the transactions that hold or wait for a lock and that match the predicate.
    pub(super) fn matching_transactions(&self, predicate: impl Fn(&Tid) -> bool) -> BTreeSet<Tid> {
        self.held.iter().chain(&self.queue).map(|(tid, _)| tid).filter(|tid| predicate(tid)).cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tid(clock: u64) -> Tid {
        Tid { clock, node: "n1".into(), incarnation: 1 }
    }

    fn read(code: &str) -> Mode {
        Mode::Read(Key::Link(code.into()))
    }

    fn write(code: &str) -> Mode {
        Mode::Write(Key::Link(code.into()))
    }

    #[test]
    fn read_locks_are_shared_and_write_locks_are_exclusive() {
        let mut locker = Locker::default();
        assert_eq!(locker.lock(&tid(2), &read("a")), LockResult::Granted);
        assert_eq!(locker.lock(&tid(3), &read("a")), LockResult::Granted);
        assert_eq!(locker.lock(&tid(3), &write("b")), LockResult::Granted);
        assert_eq!(locker.lock(&tid(4), &read("b")), LockResult::Restart);
        locker.release(&tid(3));
        assert_eq!(
            locker.lock(&tid(2), &write("a")),
            LockResult::Granted,
            "a read lock can be upgraded to a write lock"
        );
    }

    #[test]
    fn an_older_transaction_waits_and_a_younger_transaction_restarts() {
        let mut locker = Locker::default();
        locker.lock(&tid(5), &write("a"));
        assert_eq!(locker.lock(&tid(6), &write("a")), LockResult::Restart);
        assert_eq!(locker.lock(&tid(4), &write("a")), LockResult::Queued);
        locker.release(&tid(5));
        assert_eq!(locker.lock(&tid(5), &write("a")), LockResult::Restart, "an older transaction is already waiting");
        assert_eq!(locker.lock(&tid(4), &write("a")), LockResult::Granted);
    }

    #[test]
    fn only_older_transactions_wait_so_deadlock_is_impossible() {
        for (from, to) in [(1, 2), (1, 3), (2, 3), (2, 1), (3, 1), (3, 2)] {
            let mut locker = Locker::default();
            locker.lock(&tid(to), &write(&to.to_string()));
            let result = locker.lock(&tid(from), &write(&to.to_string()));
            assert_eq!(result == LockResult::Queued, from < to, "transaction {from} requests a lock held by {to}");
        }
    }

    #[test]
    fn a_dirty_operation_conflicts_only_with_a_table_load() {
        let mut locker = Locker::default();
        locker.lock(&tid(1), &write("a"));
        assert_eq!(locker.lock(&tid(2), &Mode::Dirty), LockResult::Granted);
        locker.release(&tid(1));
        assert_eq!(locker.lock(&tid(1), &Mode::Load), LockResult::Queued, "a dirty operation is in progress");
        assert_eq!(locker.lock(&tid(3), &Mode::Dirty), LockResult::Restart, "a table load is waiting");
        locker.release(&tid(2));
        assert_eq!(locker.lock(&tid(1), &Mode::Load), LockResult::Granted);
    }
}
