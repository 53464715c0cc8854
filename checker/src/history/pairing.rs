//! Pairs each completion with its invocation.

use std::collections::BTreeMap;

use super::compact::to_u32;
use super::{Event, History, Kind, Operation, Value};

/// Random access to the events of a history, regardless of how they are stored.
pub(crate) trait Events: Sync {
    /// Returns the number of events.
    fn event_count(&self) -> usize;

    /// Returns the event at position `position`, which must be in range. An implementation may decode the event into
    /// `scratch`, which is faster than allocating a new event each time.
    fn event_at<'e>(&'e self, position: usize, scratch: &'e mut Event) -> &'e Event;

    /// Returns the index of the event at position `position`.
    fn index(&self, position: usize) -> u64;

    /// Returns the process and type of a client event without decoding its other fields. Returns `None` for other
    /// events.
    fn process_and_kind(&self, position: usize) -> Option<(u64, Kind)>;
}

impl Events for History {
    fn event_count(&self) -> usize {
        self.events.len()
    }

    fn event_at<'e>(&'e self, position: usize, _: &'e mut Event) -> &'e Event {
        &self.events[position]
    }

    fn index(&self, position: usize) -> u64 {
        self.events[position].index
    }

    fn process_and_kind(&self, position: usize) -> Option<(u64, Kind)> {
        let event = &self.events[position];
        Some((event.client_process()?, event.kind))
    }
}

/// The positions of an operation's invocation and completion.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Span {
    pub(crate) invoked_at: u32,
    /// The position of the completion, or [`NO_POSITION`] if the operation never completed.
    pub(crate) completed_at: u32,
}

/// The sentinel position of an event that does not exist.
pub(crate) const NO_POSITION: u32 = u32::MAX;

/// Scratch buffers for decoding the two events of an operation.
pub(crate) struct OperationScratch {
    invocation: Event,
    completion: Event,
}

impl Default for OperationScratch {
    fn default() -> OperationScratch {
        OperationScratch { invocation: Event::placeholder(), completion: Event::placeholder() }
    }
}

impl Span {
    /// Returns the operation, decoding its events into `scratch` if necessary.
    pub(crate) fn operation<'e>(self, events: &'e dyn Events, scratch: &'e mut OperationScratch) -> Operation<'e> {
        let (invoked_at, completed_at) = (self.invoked_at as usize, self.completed_at as usize);
        let is_completed = self.completed_at != NO_POSITION;
        Operation {
            invocation: events.event_at(invoked_at, &mut scratch.invocation),
            completion: is_completed.then(|| events.event_at(completed_at, &mut scratch.completion)),
            invoked_at,
            completed_at: is_completed.then_some(completed_at),
        }
    }
}

/// Returns the spans of the client operations in invocation order. The error identifies the first event that cannot be
/// paired.
pub(crate) fn operation_spans(events: &dyn Events) -> Result<Vec<Span>, PairingError> {
    let mut spans: Vec<Span> = Vec::with_capacity(events.event_count() / 2);
    let mut open_operations = OpenOperations::default();
    for position in 0..events.event_count() {
        let Some((process, kind)) = events.process_and_kind(position) else { continue };
        let event_index = || events.index(position);
        let slot = open_operations.slot(process);
        if kind == Kind::Invoke {
            if *slot != NO_POSITION {
                let open_index = events.index(spans[*slot as usize].invoked_at as usize);
                return Err(PairingError::TwoAtOnce { index: event_index(), process, open: open_index });
            }
            *slot = to_u32(spans.len());
            spans.push(Span { invoked_at: to_u32(position), completed_at: NO_POSITION });
        } else if *slot == NO_POSITION {
            return Err(PairingError::NotInvoked { index: event_index(), process });
        } else {
            spans[std::mem::replace(slot, NO_POSITION) as usize].completed_at = to_u32(position);
        }
    }
    Ok(spans)
}

/// Maps each process to its open operation, or to [`NO_POSITION`]. Nearly all process numbers are small, so those are
/// stored in a vector.
#[derive(Default)]
pub(crate) struct OpenOperations {
    /// The slots of the processes with small numbers, indexed by process number.
    dense: Vec<u32>,
    /// The slots of the remaining processes.
    sparse: BTreeMap<u64, u32>,
}

impl OpenOperations {
    /// Returns the slot that holds the process's open operation.
    pub(crate) fn slot(&mut self, process: u64) -> &mut u32 {
        const DENSE_LIMIT: u64 = 1 << 20;
        if process >= DENSE_LIMIT {
            return self.sparse.entry(process).or_insert(NO_POSITION);
        }
        let process = usize::try_from(process).expect("the value is less than 2^20");
        if process >= self.dense.len() {
            self.dense.resize(process + 1, NO_POSITION);
        }
        &mut self.dense[process]
    }
}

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
    /// A process invoked an operation while its previous operation was still open.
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

impl Event {
    /// Returns whether a client, as opposed to the nemesis or another actor, caused this event.
    pub(crate) fn is_client(&self) -> bool {
        self.client_process().is_some()
    }
}

impl<'h> Operation<'h> {
    /// Returns the key that the operation was invoked on.
    pub(crate) fn key(&self) -> &'h Value {
        &self.invocation.key
    }

    /// Returns the value that the operation was invoked with.
    pub(crate) fn argument(&self) -> &'h Value {
        &self.invocation.value
    }

    /// Returns the positions of the invocation and, if there is one, the completion.
    pub(crate) fn positions(&self) -> impl Iterator<Item = usize> + use<> {
        [self.invoked_at].into_iter().chain(self.completed_at)
    }
}

impl History {
    /// Returns the events of the clients, without the nemesis events.
    #[doc(hidden)]
    pub fn client_events(&self) -> impl Iterator<Item = &Event> {
        self.events.iter().filter(|event| event.client_process().is_some())
    }

    /// Returns the client operations in invocation order. The error identifies the first event that cannot be paired.
    pub fn operations(&self) -> Result<Vec<Operation<'_>>, PairingError> {
        let to_operation = |span: Span| {
            let invoked_at = span.invoked_at as usize;
            let completed_at = (span.completed_at != NO_POSITION).then_some(span.completed_at as usize);
            let completion = completed_at.map(|position| &self.events[position]);
            Operation { invocation: &self.events[invoked_at], completion, invoked_at, completed_at }
        };
        Ok(operation_spans(self)?.into_iter().map(to_operation).collect())
    }
}
