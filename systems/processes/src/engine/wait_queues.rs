//! Indexes of the blocked threads, by the event that wakes them.
//!
//! A cluster has hundreds of threads, and most system calls wake at most one. The indexes avoid scanning all threads.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::engine::tasks::{ThreadId, Wait};

/// The indexes over `Thread::wait` and `Thread::deadline`. Code that changes either field must update the indexes.
#[derive(Debug, Default)]
pub(crate) struct WaitQueues {
    // Exactly the threads in `Wait::Ready`, `Wait::Until` or `Wait::Spin`.
    polling: BTreeSet<ThreadId>,
    // One entry for each thread in `Wait::Futex`, with the futex's address in the thread's own address space.
    futexes: BTreeSet<(u64, ThreadId)>,
    // One entry for each thread with a deadline. The entry of a thread on a paused node stays after it has expired.
    deadlines: BTreeSet<(Duration, ThreadId)>,
    // Only increases, so sorting the waiters of a futex by ticket gives first-in, first-out order.
    last_futex_ticket: u64,
}

impl WaitQueues {
    /// Adds a thread that is about to block.
    pub(crate) fn insert(&mut self, id: ThreadId, wait: &Wait, deadline: Option<Duration>) {
        if matches!(wait, Wait::Ready(_) | Wait::Until(_) | Wait::Spin) {
            self.polling.insert(id);
        }
        if let Wait::Futex { address, .. } = *wait {
            self.futexes.insert((address, id));
        }
        if let Some(deadline) = deadline {
            self.deadlines.insert((deadline, id));
        }
    }

    /// Removes a thread from all indexes. `wait` and `deadline` must be the values that the thread was blocked with.
    pub(crate) fn remove(&mut self, id: ThreadId, wait: Option<&Wait>, deadline: Option<Duration>) {
        self.polling.remove(&id);
        if let Some(&Wait::Futex { address, .. }) = wait {
            self.futexes.remove(&(address, id));
        }
        if let Some(deadline) = deadline {
            self.deadlines.remove(&(deadline, id));
        }
    }

    /// Returns the threads whose wake-up condition must be checked again after any activity on their node.
    pub(crate) fn polling(&self) -> impl Iterator<Item = ThreadId> {
        self.polling.iter().copied()
    }

    /// Returns the ticket for a new futex waiter. Waiters with lower tickets are woken first.
    pub(crate) fn next_futex_ticket(&mut self) -> u64 {
        self.last_futex_ticket += 1;
        self.last_futex_ticket
    }

    /// Returns the threads of all nodes that wait on a futex with an address from `first` to `last`, inclusive.
    pub(crate) fn futex_waiters(&self, first: u64, last: u64) -> impl Iterator<Item = ThreadId> {
        self.futexes.range((first, ThreadId(0))..=(last, ThreadId(u64::MAX))).map(|&(_, id)| id)
    }

    /// Moves a waiter from one futex address to another, as `FUTEX_REQUEUE` does.
    pub(crate) fn requeue_futex(&mut self, id: ThreadId, from: u64, to: u64) {
        self.futexes.remove(&(from, id));
        self.futexes.insert((to, id));
    }

    /// Returns all deadlines with their threads, earliest first.
    pub(crate) fn deadlines(&self) -> impl Iterator<Item = (Duration, ThreadId)> {
        self.deadlines.iter().copied()
    }

    /// Returns the threads whose deadline is at or before `now`, earliest first.
    pub(crate) fn expired(&self, now: Duration) -> Vec<ThreadId> {
        self.deadlines.range(..=(now, ThreadId(u64::MAX))).map(|&(_, id)| id).collect()
    }

    /// Replaces the deadline of a blocked thread.
    pub(crate) fn move_deadline(&mut self, id: ThreadId, from: Option<Duration>, to: Duration) {
        if let Some(from) = from {
            self.deadlines.remove(&(from, id));
        }
        self.deadlines.insert((to, id));
    }
}
