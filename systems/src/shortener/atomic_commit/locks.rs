//! Link locks for strict two-phase locking (Bernstein et al. 1987, chapter 3). Readers take shared locks, and writers
//! take exclusive locks.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::message::Txn;

/// The mode of a lock on a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum LockMode {
    Shared,
    Exclusive,
}

/// A shard's lock table, which maps each link to the transactions that hold a lock on it.
#[derive(Debug, Default)]
pub(super) struct LockTable(BTreeMap<String, BTreeMap<Txn, LockMode>>);

impl LockTable {
    /// Returns whether `code` can be locked in `mode`. Locks held by `requester` itself do not conflict.
    pub(super) fn can_acquire(&self, code: &str, mode: LockMode, requester: Option<&Txn>) -> bool {
        let is_conflicting = |(holder, held_mode): (&Txn, &LockMode)| {
            requester != Some(holder) && (mode == LockMode::Exclusive || *held_mode == LockMode::Exclusive)
        };
        self.0.get(code).is_none_or(|holders| !holders.iter().any(is_conflicting))
    }

    pub(super) fn acquire(&mut self, code: &str, mode: LockMode, txn: &Txn) {
        self.0.entry(code.to_owned()).or_default().insert(txn.clone(), mode);
    }

    pub(super) fn release(&mut self, txn: &Txn) {
        self.release_if(txn, |_| true);
    }

    /// Releases the transaction's shared locks. This is safe once the transaction will not acquire any more locks.
    pub(super) fn release_shared(&mut self, txn: &Txn) {
        self.release_if(txn, |mode| mode == LockMode::Shared);
    }

    fn release_if(&mut self, txn: &Txn, should_release: impl Fn(LockMode) -> bool) {
        self.0.retain(|_, holders| {
            if holders.get(txn).is_some_and(|mode| should_release(*mode)) {
                holders.remove(txn);
            }
            !holders.is_empty()
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn txn(number: u64) -> Txn {
        Txn { coordinator: "n1".into(), life: 1, number }
    }

    #[test]
    fn read_locks_are_shared_and_write_locks_are_exclusive() {
        let mut locks = LockTable::default();
        assert!(locks.can_acquire("a", LockMode::Exclusive, None));
        locks.acquire("a", LockMode::Shared, &txn(1));
        assert!(locks.can_acquire("a", LockMode::Shared, None) && !locks.can_acquire("a", LockMode::Exclusive, None));
        locks.release(&txn(1));
        locks.acquire("a", LockMode::Exclusive, &txn(2));
        assert!(!locks.can_acquire("a", LockMode::Shared, None) && locks.can_acquire("b", LockMode::Exclusive, None));
        assert!(!locks.can_acquire("a", LockMode::Shared, Some(&txn(1))));
        assert!(
            locks.can_acquire("a", LockMode::Exclusive, Some(&txn(2))),
            "a transaction must not conflict with its own locks"
        );
    }

    #[test]
    fn release_shared_keeps_exclusive_locks() {
        let mut locks = LockTable::default();
        locks.acquire("a", LockMode::Shared, &txn(1));
        locks.acquire("b", LockMode::Exclusive, &txn(1));
        locks.release_shared(&txn(1));
        assert!(locks.can_acquire("a", LockMode::Exclusive, None) && !locks.can_acquire("b", LockMode::Shared, None));
    }
}
