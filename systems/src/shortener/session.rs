//! A node's session with a replicated state machine (Ongaro 2014, section 6.3). Each command has a unique sequence
//! number, so that duplicates can be detected. Each command also carries the lowest number that is still pending, so
//! that older outcomes can be discarded.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::sync::Mutex;

/// Allocates the sequence numbers of one session. Clones share the same sequence.
#[derive(Clone, Debug, Default)]
pub(crate) struct SequenceNumbers(Arc<Mutex<SessionState>>);

#[derive(Debug, Default)]
struct SessionState {
    pending_numbers: BTreeSet<u64>,
    last_number: u64,
}

/// A guard that marks a command as pending until the guard is dropped.
#[derive(Debug)]
pub(crate) struct PendingCommand {
    allocator: SequenceNumbers,
    pub(crate) number: u64,
}

impl SequenceNumbers {
    /// Allocates a sequence number for a new command. Also returns the lowest number that is still pending.
    pub(crate) fn next(&self) -> (PendingCommand, u64) {
        let mut state = self.0.lock();
        state.last_number += 1;
        let number = state.last_number;
        state.pending_numbers.insert(number);
        let lowest_pending = state.pending_numbers.first().copied().unwrap_or(number);
        (PendingCommand { allocator: self.clone(), number }, lowest_pending)
    }
}

impl Drop for PendingCommand {
    fn drop(&mut self) {
        self.allocator.0.lock().pending_numbers.remove(&self.number);
    }
}

#[cfg(test)]
mod tests {
    use super::SequenceNumbers;

    #[test]
    fn dropped_commands_count_as_settled() {
        let allocator = SequenceNumbers::default();
        let (first_command, settled_below) = allocator.next();
        assert_eq!((first_command.number, settled_below), (1, 1));
        let (second_command, settled_below) = allocator.next();
        assert_eq!((second_command.number, settled_below), (2, 1), "the first request is still pending");
        drop(first_command);
        assert_eq!(allocator.next().1, 2, "a dropped request counts as settled, with or without a response");
        drop(second_command);
        assert_eq!(allocator.next().1, 4);
    }
}
