//! Pairs each completion with its invocation while the events are appended.
//!
//! A process has one open operation at a time, with one exception for coarse clocks. A process may invoke its next
//! operation before the completion of the previous one is recorded, if that completion has the same time as the new
//! invocation. Completions then pair with invocations first in, first out:
//!
//! ```text
//! 1 ms invoke A, 5 ms invoke B, 5 ms ok A, 7 ms ok B
//! ```

use std::collections::BTreeMap;
use std::time::Duration;

use super::column::Column;
use super::{History, Kind, to_u32};
use crate::hash::HashMap;

/// An error that explains why the events of a history cannot be paired into operations.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PairingError {
    /// A process completed an operation without having an open invocation.
    #[error("event {index}: process {process} completes an operation that it never invoked")]
    NotInvoked {
        /// The index of the completion.
        index: u64,
        /// The process that completed the operation.
        process: u64,
    },
    /// A process invoked an operation while its previous operation was still open, and the completion of that operation
    /// does not have the time of the new invocation.
    #[error(
        "event {index}: process {process} invokes an operation while its operation from event {open} is still open"
    )]
    TwoAtOnce {
        /// The index of the second invocation.
        index: u64,
        /// The process that invoked both operations.
        process: u64,
        /// The index of the open invocation.
        open: u64,
    },
}

/// The pairs among the events so far. Every event is identified by its position.
#[derive(Clone, Default)]
pub(super) struct Pairing {
    /// The distance from each event to the other event of its operation, or 0 if there is no such event.
    distances: Column<u16>,
    /// Every process that has an event, with its open invocations.
    processes: HashMap<u64, Option<OpenInvocations>>,
    /// Maps an open invocation to the next invocation of its process.
    successors: BTreeMap<u32, Successor>,
    /// The first event that no later event can pair.
    first_unpaired: Option<Unpaired>,
    invocation_count: usize,
    /// Whether a process has invoked an operation while another was open.
    pub(super) has_ties: bool,
}

/// The ends of the queue of a process. [`Pairing::successors`] has the links between them.
#[derive(Clone, Copy)]
struct OpenInvocations {
    oldest: u32,
    newest: u32,
}

#[derive(Clone, Copy)]
struct Successor {
    position: u32,
    time: Duration,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Unpaired {
    position: u32,
    /// The invocation that was still open, if the event is an invocation.
    open: Option<u32>,
}

impl Unpaired {
    fn keep_if_first(self, first: &mut Option<Unpaired>) {
        *first = Some(first.map_or(self, |first| first.min(self)));
    }
}

impl Pairing {
    /// Records the next event. `process` is `None` unless the event is a client's. For a completion, returns the position
    /// of its invocation.
    #[inline]
    pub(super) fn push(&mut self, position: usize, process: Option<u64>, kind: Kind, time: Duration) -> Option<usize> {
        match process {
            None => self.distances.push(0),
            Some(process) if kind == Kind::Invoke => self.invoke(position, process, time),
            Some(process) => return self.complete(position, process, time),
        }
        None
    }

    #[inline]
    fn invoke(&mut self, position: usize, process: u64, time: Duration) {
        let position = to_u32(position);
        self.distances.push(0);
        self.invocation_count += 1;

        match self.processes.entry(process).or_default() {
            Some(open) => {
                self.successors.insert(open.newest, Successor { position, time });
                open.newest = position;
                self.has_ties = true;
            }
            idle @ None => *idle = Some(OpenInvocations { oldest: position, newest: position }),
        }
    }

    #[inline]
    fn complete(&mut self, position: usize, process: u64, time: Duration) -> Option<usize> {
        let queue = self.processes.entry(process).or_default();
        let Some(OpenInvocations { mut oldest, newest }) = queue.take() else {
            self.distances.push(0);
            Unpaired { position: to_u32(position), open: None }.keep_if_first(&mut self.first_unpaired);
            return None;
        };

        while oldest != newest {
            let next = self.successors.remove(&oldest).expect("only the newest invocation has no successor");
            if next.time == time {
                *queue = Some(OpenInvocations { oldest: next.position, newest });
                break;
            }
            // The older invocation stays without a completion, so that the rest of a fragment still pairs up.
            Unpaired { position: next.position, open: Some(oldest) }.keep_if_first(&mut self.first_unpaired);
            oldest = next.position;
        }

        let invoked_at = oldest as usize;
        let distance = (position - invoked_at) as u64;
        self.distances.set(invoked_at, distance);
        self.distances.push(distance);
        Some(invoked_at)
    }

    /// Returns the distance from an event to the other event of its operation.
    #[inline]
    pub(super) fn distance(&self, position: usize) -> Option<usize> {
        Some(self.distances.get_usize(position)).filter(|&distance| distance > 0)
    }

    pub(super) fn invocation_count(&self) -> usize {
        self.invocation_count
    }

    pub(super) fn process_count(&self) -> usize {
        self.processes.len()
    }

    /// Returns an error for the first event of `history` that cannot be paired.
    pub(super) fn validate(&self, history: &History) -> Result<(), PairingError> {
        let waiting =
            self.successors.iter().map(|(&open, next)| Unpaired { position: next.position, open: Some(open) });
        let Some(Unpaired { position, open }) = waiting.chain(self.first_unpaired).min() else { return Ok(()) };

        let event = history.event(position as usize);
        let index = event.index;
        let process = event.client_process().expect("only client events are paired");
        Err(match open {
            Some(open) => PairingError::TwoAtOnce { index, process, open: history.event(open as usize).index },
            None => PairingError::NotInvoked { index, process },
        })
    }
}
