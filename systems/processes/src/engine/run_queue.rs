//! The runnable threads, and the order in which the [scheduler](super::scheduler) considers them.

use std::collections::{BTreeSet, VecDeque};
use std::ops::Bound;

use crate::engine::tasks::ThreadId;

/// A round-robin queue of the threads that are not blocked.
#[derive(Debug)]
pub(crate) struct RunQueue {
    // Includes the running thread and the threads of paused nodes and stopped processes. See `Engine::may_run`.
    runnable: BTreeSet<ThreadId>,
    // Only a position in the rotation: the thread may have blocked or exited since its turn.
    last_turn: ThreadId,
    // Entries are not removed when a thread blocks or exits. `pop_priority` skips such entries.
    priority: VecDeque<ThreadId>,
}

impl RunQueue {
    /// Creates an empty queue.
    pub(crate) fn new() -> RunQueue {
        RunQueue { runnable: BTreeSet::new(), last_turn: ThreadId(0), priority: VecDeque::new() }
    }

    /// Marks a thread as runnable.
    pub(crate) fn insert(&mut self, id: ThreadId) {
        self.runnable.insert(id);
    }

    /// Removes a thread that has blocked or exited.
    pub(crate) fn remove(&mut self, id: ThreadId) {
        self.runnable.remove(&id);
    }

    /// Returns whether a thread is runnable.
    pub(crate) fn contains(&self, id: ThreadId) -> bool {
        self.runnable.contains(&id)
    }

    /// Returns the runnable threads in the order of their creation.
    pub(crate) fn iter(&self) -> impl Iterator<Item = ThreadId> {
        self.runnable.iter().copied()
    }

    /// Returns the runnable threads, starting after the thread that had the last turn. A thread can appear twice.
    pub(crate) fn round_robin(&self) -> impl Iterator<Item = ThreadId> {
        self.runnable.range((Bound::Excluded(self.last_turn), Bound::Unbounded)).chain(&self.runnable).copied()
    }

    /// Records that a thread gets a turn, so that the rotation continues after it.
    pub(crate) fn begin_turn(&mut self, id: ThreadId) {
        self.last_turn = id;
    }

    /// Schedules a thread ahead of the rotation, because it has a signal to handle.
    pub(crate) fn prioritize(&mut self, id: ThreadId) {
        self.priority.push_back(id);
    }

    /// Removes and returns the earliest prioritized thread that is still runnable.
    pub(crate) fn pop_priority(&mut self) -> Option<ThreadId> {
        std::iter::from_fn(|| self.priority.pop_front()).find(|id| self.runnable.contains(id))
    }
}
