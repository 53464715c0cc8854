//! Indexes of the blocked threads, by the event that wakes them.
//!
//! A cluster has hundreds of threads, and most system calls wake at most one. The indexes avoid scanning all threads.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::engine::{ThreadId, Wait};

/// The indexes over `Thread::wait` and `Thread::deadline`. Code that changes either field must update the indexes.
#[derive(Debug, Default)]
pub(crate) struct WaitQueues {
    /// The threads whose wake-up condition must be checked again after any activity on their node.
    // Exactly the threads in `Wait::FdReady`, `Wait::Condition` or `Wait::Spin`.
    pub(crate) polling_threads: BTreeSet<ThreadId>,
    // One entry for each thread in `Wait::Futex`, with the futex's address in the thread's own address space.
    futex_waiters: BTreeSet<(u64, ThreadId)>,
    // One entry for each thread with a deadline. The entry of a thread on a paused node stays after it has expired.
    pub(crate) deadlines: BTreeSet<(Duration, ThreadId)>,
    // Only increases, so sorting the waiters of a futex by ticket gives first-in, first-out order.
    last_futex_ticket: u64,
}

impl WaitQueues {
    /// Adds a thread that is about to block.
    pub(crate) fn insert(&mut self, id: ThreadId, wait: &Wait, deadline: Option<Duration>) {
        if matches!(wait, Wait::FdReady(_) | Wait::Condition(_) | Wait::Spin) {
            self.polling_threads.insert(id);
        }
        if let Wait::Futex { address, .. } = *wait {
            self.futex_waiters.insert((address, id));
        }
        if let Some(deadline) = deadline {
            self.deadlines.insert((deadline, id));
        }
    }

    /// Removes a thread from all indexes. `wait` and `deadline` must be the values that the thread was blocked with.
    pub(crate) fn remove(&mut self, id: ThreadId, wait: Option<&Wait>, deadline: Option<Duration>) {
        self.polling_threads.remove(&id);
        if let Some(&Wait::Futex { address, .. }) = wait {
            self.futex_waiters.remove(&(address, id));
        }
        if let Some(deadline) = deadline {
            self.deadlines.remove(&(deadline, id));
        }
    }

    /// Returns the ticket for a new futex waiter. Waiters with lower tickets are woken first.
    pub(crate) fn next_futex_ticket(&mut self) -> u64 {
        self.last_futex_ticket += 1;
        self.last_futex_ticket
    }

    /// Returns the threads of all nodes that wait on a futex with an address from `min_address` to `max_address`,
    /// inclusive.
    pub(crate) fn futex_waiters(&self, min_address: u64, max_address: u64) -> impl Iterator<Item = ThreadId> {
        self.futex_waiters.range((min_address, ThreadId(0))..=(max_address, ThreadId(u64::MAX))).map(|&(_, id)| id)
    }

    /// Moves a waiter from one futex address to another, as `FUTEX_REQUEUE` does.
    pub(crate) fn requeue_futex(&mut self, id: ThreadId, old_address: u64, new_address: u64) {
        self.futex_waiters.remove(&(old_address, id));
        self.futex_waiters.insert((new_address, id));
    }

    /// Returns the threads whose deadline is at or before `now`, earliest first.
    pub(crate) fn expired_threads(&self, now: Duration) -> Vec<ThreadId> {
        self.deadlines.range(..=(now, ThreadId(u64::MAX))).map(|&(_, id)| id).collect()
    }

    /// Replaces the deadline of a blocked thread.
    pub(crate) fn move_deadline(&mut self, id: ThreadId, old_deadline: Option<Duration>, new_deadline: Duration) {
        if let Some(old_deadline) = old_deadline {
            self.deadlines.remove(&(old_deadline, id));
        }
        self.deadlines.insert((new_deadline, id));
    }
}
