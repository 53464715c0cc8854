//! The runnable threads, and the order in which the [scheduler](super::scheduler) considers them.

use std::collections::{BTreeSet, VecDeque};
use std::ops::Bound;

use crate::engine::ThreadId;

/// A round-robin queue of the threads that are not blocked.
#[derive(Debug, Default)]
pub(crate) struct RunQueue {
    // Includes the running thread and the threads of paused nodes and stopped processes. See `Engine::may_run`.
    runnable_threads: BTreeSet<ThreadId>,
    // The thread that ran last. It only marks a position in the rotation, and may have blocked or exited since.
    pub(crate) last_scheduled: ThreadId,
    /// The threads that run ahead of the rotation, because they have a signal to handle.
    // Entries are not removed when a thread blocks or exits. `pop_priority` skips such entries.
    pub(crate) priority_threads: VecDeque<ThreadId>,
}

impl RunQueue {
    /// Marks a thread as runnable.
    pub(crate) fn insert(&mut self, id: ThreadId) {
        self.runnable_threads.insert(id);
    }

    /// Removes a thread that has blocked or exited.
    pub(crate) fn remove(&mut self, id: ThreadId) {
        self.runnable_threads.remove(&id);
    }

    /// Returns whether a thread is runnable.
    pub(crate) fn contains(&self, id: ThreadId) -> bool {
        self.runnable_threads.contains(&id)
    }

    /// Returns the runnable threads in the order of their creation.
    pub(crate) fn iter(&self) -> impl Iterator<Item = ThreadId> {
        self.runnable_threads.iter().copied()
    }

    /// Returns the runnable threads, starting after the thread that had the last turn. A thread can appear twice.
    pub(crate) fn round_robin(&self) -> impl Iterator<Item = ThreadId> {
        self.runnable_threads
            .range((Bound::Excluded(self.last_scheduled), Bound::Unbounded))
            .chain(&self.runnable_threads)
            .copied()
    }

    /// Removes and returns the earliest prioritized thread that is still runnable.
    pub(crate) fn pop_priority(&mut self) -> Option<ThreadId> {
        std::iter::from_fn(|| self.priority_threads.pop_front()).find(|id| self.runnable_threads.contains(id))
    }
}
