//! Which completion belongs to which invocation.

use std::collections::BTreeMap;

use super::{Actor, Event, History, Kind, Operation};

/// Events that a checker looks at one by one, however they are kept.
pub(crate) trait Events: Sync {
    /// How many there are.
    fn count(&self) -> usize;

    /// The event at a position, which there has to be. It may be written to `scratch`: to make a million is slower.
    fn see<'e>(&'e self, position: usize, scratch: &'e mut Event) -> &'e Event;

    /// The index of the event at a position.
    fn index(&self, position: usize) -> u64;

    /// Of a client's event the process and the kind, without the rest.
    fn step(&self, position: usize) -> Option<(u64, Kind)>;
}

impl Events for History {
    fn count(&self) -> usize {
        self.events.len()
    }

    fn see<'e>(&'e self, position: usize, _: &'e mut Event) -> &'e Event {
        &self.events[position]
    }

    fn index(&self, position: usize) -> u64 {
        self.events[position].index
    }

    fn step(&self, position: usize) -> Option<(u64, Kind)> {
        let event = &self.events[position];
        Some((event.client()?, event.kind))
    }
}

/// Where the two events of an operation are.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Span {
    pub(crate) invoked_at: u32,
    /// [`NO_POSITION`] if it never completed.
    pub(crate) completed_at: u32,
}

/// The position of an event that there is not.
pub(crate) const NO_POSITION: u32 = u32::MAX;

/// Room for both events of an operation, while it is looked at.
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
    /// The operation.
    pub(crate) fn operation<'e>(self, events: &'e impl Events, scratch: &'e mut OperationScratch) -> Operation<'e> {
        let (invoked_at, completed_at) = (self.invoked_at as usize, self.completed_at as usize);
        let is_completed = self.completed_at != NO_POSITION;
        Operation {
            invocation: events.see(invoked_at, &mut scratch.invocation),
            completion: is_completed.then(|| events.see(completed_at, &mut scratch.completion)),
            invoked_at,
            completed_at: is_completed.then_some(completed_at),
        }
    }
}

/// The clients' operations in the order of their invocations; an `Err` names the first event that can't be paired.
pub(crate) fn operation_spans(events: &impl Events) -> Result<Vec<Span>, PairingError> {
    let to_u32 = |position: usize| u32::try_from(position).expect("a history in memory has fewer than 2^32 events");
    let mut spans: Vec<Span> = Vec::with_capacity(events.count() / 2);
    let mut open = OpenOperations::default();
    for position in 0..events.count() {
        let Some((process, kind)) = events.step(position) else { continue };
        let index = || events.index(position);
        let slot = open.slot(process);
        if kind == Kind::Invoke {
            if *slot != NO_POSITION {
                let open = events.index(spans[*slot as usize].invoked_at as usize);
                return Err(PairingError::TwoAtOnce { index: index(), process, open });
            }
            *slot = to_u32(spans.len());
            spans.push(Span { invoked_at: to_u32(position), completed_at: NO_POSITION });
        } else if *slot == NO_POSITION {
            return Err(PairingError::NotInvoked { index: index(), process });
        } else {
            spans[std::mem::replace(slot, NO_POSITION) as usize].completed_at = to_u32(position);
        }
    }
    Ok(spans)
}

/// Each process's open operation, or [`NO_POSITION`]. Nearly all processes have small numbers.
#[derive(Default)]
pub(crate) struct OpenOperations {
    dense: Vec<u32>,
    sparse: BTreeMap<u64, u32>,
}

impl OpenOperations {
    /// Where the process's open operation is noted.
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

/// Why the events of a history can't be paired into operations.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PairingError {
    /// A completion whose process has no open invocation.
    #[error("event {index}: process {process} completes an operation that it never invoked")]
    NotInvoked {
        /// The event's index.
        index: u64,
        /// Its process.
        process: u64,
    },
    /// A process invokes while its previous operation is open.
    #[error(
        "event {index}: process {process} invokes an operation while its operation from event {open} is still open"
    )]
    TwoAtOnce {
        /// The event's index.
        index: u64,
        /// Its process.
        process: u64,
        /// The index of the open invocation.
        open: u64,
    },
}

impl History {
    /// The operations of the clients in the order of their invocations; an `Err` names the first event that can't be
    /// paired.
    pub fn operations(&self) -> Result<Vec<Operation<'_>>, PairingError> {
        let mut operations: Vec<Operation<'_>> = Vec::with_capacity(self.events.len() / 2);
        let mut open = BTreeMap::new();
        for (position, event) in self.events.iter().enumerate() {
            let Actor::Process(process) = event.process else { continue };
            if event.kind == Kind::Invoke {
                if let Some(previous) = open.insert(process, operations.len()) {
                    let open = operations[previous].index();
                    return Err(PairingError::TwoAtOnce { index: event.index, process, open });
                }
                operations.push(Operation {
                    invocation: event,
                    completion: None,
                    invoked_at: position,
                    completed_at: None,
                });
            } else {
                let Some(op_index) = open.remove(&process) else {
                    return Err(PairingError::NotInvoked { index: event.index, process });
                };
                operations[op_index].completion = Some(event);
                operations[op_index].completed_at = Some(position);
            }
        }
        Ok(operations)
    }
}
