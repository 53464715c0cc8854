//! The locks on one copy: two-phase locking, with wait-die against deadlocks (Mnesia User's Guide, "Locking").
//!
//! Whoever asks for what a younger transaction has waits for it. Whoever asks for what an older one has gives all its locks back and
//! begins again, as old as it was. So nobody ever waits for an older one, and no circle of waiting can close.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::message::Tid;
use super::records::Key;

/// What a lock is for.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Mode {
    /// Others may read the record, too.
    Read(Key),
    /// Nobody else may.
    Write(Key),
    /// A dirty operation is under way. It waits for no record, and only a copy that is to be loaded waits for it.
    Dirty,
    /// The whole copy stands still, so that another can be made of it.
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

/// What became of a request for a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LockResult {
    Granted,
    /// Ask again when a lock was given back.
    Queued,
    /// Give back all locks, and begin again.
    Restart,
}

/// Who holds which lock on a copy, and who waits.
#[derive(Debug, Default)]
pub(super) struct Locker {
    held: BTreeSet<(Tid, Mode)>,
    queue: BTreeSet<(Tid, Mode)>,
}

impl Locker {
    /// Asks for a lock, for the first time or again. Of those who wait the oldest is the next: else nobody could load a copy while
    /// others go on to read and write.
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

    /// Whether a transaction waits for a lock: not any more if it was released meanwhile.
    pub(super) fn is_queued(&self, tid: &Tid, mode: &Mode) -> bool {
        self.queue.contains(&(tid.clone(), mode.clone()))
    }

    pub(super) fn holds(&self, tid: &Tid, mode: &Mode) -> bool {
        self.held.contains(&(tid.clone(), mode.clone()))
    }

    /// Gives back all locks of a transaction, and its place in the queue.
    pub(super) fn release(&mut self, tid: &Tid) {
        self.held.retain(|(holder, _)| holder != tid);
        self.queue.retain(|(waiter, _)| waiter != tid);
    }

    /// Everybody who holds a lock or waits for one, for whom this is true.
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
