//! Bookkeeping for signals that have been sent but not yet delivered.
//!
//! The kernel holds the pending signals, but it cannot interrupt a thread that the engine keeps blocked. The engine
//! therefore *marks* each process that may have a new signal, and [delivers](super::delivery) it between turns.

use std::collections::BTreeSet;

use crate::engine::siginfo::Siginfo;
use crate::engine::{ProcessId, ThreadId};

/// The processes that must be checked for pending signals, and the signals that must be sent again.
#[derive(Debug, Default)]
pub(crate) struct SignalQueues {
    // Empty whenever `Engine::run` returns `Ok`. Can contain processes that have exited.
    processes_to_check: BTreeSet<ProcessId>,
    /// The processes that own a descriptor (`F_SETOWN`), so the kernel may send them `SIGIO`.
    // Contains only live processes.
    pub(crate) io_owners: BTreeSet<ProcessId>,
    // In order of arrival. Each `Siginfo` already contains the values that the program will see.
    postponed_signals: Vec<(ThreadId, Siginfo)>,
}

impl SignalQueues {
    /// Records that a process may have a new pending signal.
    pub(crate) fn mark_maybe_pending(&mut self, process: ProcessId) {
        self.processes_to_check.insert(process);
    }

    /// Returns whether any process must be checked for pending signals.
    pub(crate) fn has_marked_processes(&self) -> bool {
        !self.processes_to_check.is_empty()
    }

    /// Returns the marked processes and clears the marks.
    pub(crate) fn take_marked_processes(&mut self) -> BTreeSet<ProcessId> {
        std::mem::take(&mut self.processes_to_check)
    }

    /// Marks each descriptor owner for which `may_have_input` returns `true`.
    pub(crate) fn mark_io_owners(&mut self, may_have_input: impl Fn(ProcessId) -> bool) {
        self.processes_to_check.extend(self.io_owners.iter().copied().filter(|&process| may_have_input(process)));
    }

    /// Saves the `siginfo_t` of a signal that the engine will send to a thread, for use when the signal arrives.
    pub(crate) fn postpone(&mut self, thread: ThreadId, info: Siginfo) {
        self.postponed_signals.push((thread, info));
    }

    /// Returns the numbers of a thread's postponed signals, oldest first.
    pub(crate) fn postponed_signals_for(&self, thread: ThreadId) -> Vec<i32> {
        self.postponed_signals
            .iter()
            .filter(|(recipient, _)| *recipient == thread)
            .map(|(_, info)| info.signal())
            .collect()
    }

    /// Removes and returns the oldest `siginfo_t` that was saved for this thread and signal.
    pub(crate) fn take_postponed(&mut self, thread: ThreadId, signal: i32) -> Option<Siginfo> {
        let index = self
            .postponed_signals
            .iter()
            .position(|(recipient, info)| *recipient == thread && info.signal() == signal)?;
        Some(self.postponed_signals.remove(index).1)
    }
}
