//! A node's session with a replicated state: every command has a number of its own, so that a second copy is known again, and
//! says below which number nobody waits any more, so that old outcomes can be forgotten (Ongaro 2014, section 6.3).

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

/// The numbers of one session; clones give out the same ones.
#[derive(Clone, Debug, Default)]
pub(crate) struct SequenceNumbers(Arc<Mutex<SessionState>>);

#[derive(Debug, Default)]
struct SessionState {
    pending: BTreeSet<u64>,
    last_number: u64,
}

/// A command that somebody waits for, until this is dropped.
#[derive(Debug)]
pub(crate) struct PendingCommand {
    numbers: SequenceNumbers,
    pub(crate) number: u64,
}

impl SequenceNumbers {
    /// A number of its own for a command, and the lowest that somebody waits for.
    pub(crate) fn next(&self) -> (PendingCommand, u64) {
        let mut state = self.0.lock().expect("the mutex is not poisoned");
        state.last_number += 1;
        let number = state.last_number;
        state.pending.insert(number);
        let lowest_pending = state.pending.first().copied().unwrap_or(number);
        (PendingCommand { numbers: self.clone(), number }, lowest_pending)
    }
}

impl Drop for PendingCommand {
    fn drop(&mut self) {
        self.numbers.0.lock().expect("the mutex is not poisoned").pending.remove(&self.number);
    }
}

#[cfg(test)]
mod tests {
    use super::SequenceNumbers;

    #[test]
    fn dropped_commands_count_as_settled() {
        let numbers = SequenceNumbers::default();
        let (first, settled) = numbers.next();
        assert_eq!((first.number, settled), (1, 1));
        let (second, settled) = numbers.next();
        assert_eq!((second.number, settled), (2, 1), "the first request is still pending");
        drop(first);
        assert_eq!(numbers.next().1, 2, "a dropped request counts as settled, with or without a response");
        drop(second);
        assert_eq!(numbers.next().1, 4);
    }
}
