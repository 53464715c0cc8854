//! A history in columns: the same events as in a [`History`], in a tenth of the memory.
//!
//! Most events differ from their neighbours in little more than a value. A column that holds the same in every row (the node
//! where none is known, the key where there is one object) takes nothing, and what has no place in the columns is kept as
//! the event that it is.

mod cells;
mod size;

use std::sync::Arc;
use std::time::Duration;

pub(crate) use cells::{Cell, CellStore, NIL};
pub use size::HistorySize;

#[doc(hidden)]
pub use crate::compat::in_history_compact::*;
use crate::history::Events;
use crate::{Actor, Event, History, Kind};

/// The events of a run, in the order in which they were recorded.
#[derive(Clone, Debug, Default)]
pub struct CompactHistory {
    pub(crate) cells: CellStore,
    rows: Vec<Row>,
    values: Column<Cell>,
    keys: Column<Cell>,
    /// In nanoseconds.
    times: Column<u64>,
    /// How far each index is from the event's position.
    index_offsets: Column<u64>,
    /// One more than the number of the node's name.
    nodes: Column<u32>,
    /// The numbers of errors, by position.
    errors: Vec<(u32, u32)>,
    /// Events of somebody else than a client, and those with numbers that are too large for a column.
    overflow_events: Vec<(u32, Event)>,
}

/// What differs from event to event in any history.
#[derive(Clone, Copy, Debug)]
struct Row {
    process: u32,
    /// The number of the operation's name and, in the lowest two bits, the kind.
    f_and_kind: u32,
}

/// The process of an event among the others.
const OVERFLOW_PROCESS: u32 = u32::MAX;
/// How many names of operations rows can hold.
const MAX_NAME_IDS: u32 = 1 << 30;

const KINDS: [Kind; 4] = [Kind::Invoke, Kind::Ok, Kind::Fail, Kind::Info];

/// A client's event in the words of the columns.
#[derive(Clone, Copy, Debug)]
pub(crate) struct EncodedEvent {
    pub(crate) index: u64,
    pub(crate) time: u64,
    pub(crate) process: u32,
    pub(crate) node: Option<u32>,
    pub(crate) kind: Kind,
    pub(crate) f: u32,
    pub(crate) key: Cell,
    pub(crate) value: Cell,
    pub(crate) error: Option<u32>,
}

impl CompactHistory {
    /// How many events there are.
    pub fn len(&self) -> usize {
        self.rows.len()
    }

    /// Whether there is none.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Appends an event.
    pub fn push(&mut self, event: Event) {
        if let Some(encoded) = self.encode(&event) {
            return self.push_encoded(encoded);
        }
        self.overflow_events.push((to_u32(self.len()), event));
        self.rows.push(Row { process: OVERFLOW_PROCESS, f_and_kind: 0 });
    }

    fn encode(&mut self, event: &Event) -> Option<EncodedEvent> {
        let Actor::Process(process) = event.process else { return None };
        let process = u32::try_from(process).ok().filter(|process| *process != OVERFLOW_PROCESS)?;
        let time = u64::try_from(event.time.as_nanos()).ok()?;
        Some(EncodedEvent {
            index: event.index,
            time,
            process,
            node: event.node.as_ref().map(|node| self.cells.text(node)),
            kind: event.kind,
            f: Some(self.cells.text(&event.f)).filter(|f| *f < MAX_NAME_IDS)?,
            key: self.cells.encode(&event.key),
            value: self.cells.encode(&event.value),
            error: event.error.as_ref().map(|error| self.cells.text(error)),
        })
    }

    pub(crate) fn push_encoded(&mut self, event: EncodedEvent) {
        let position = self.len();
        assert!(
            event.process != OVERFLOW_PROCESS && event.f < MAX_NAME_IDS,
            "the caller only passes values that fit the columns"
        );
        let kind = KINDS.iter().position(|kind| *kind == event.kind).expect("the kind is one of four variants");
        self.rows.push(Row { process: event.process, f_and_kind: event.f << 2 | to_u32(kind) });
        self.values.set(position, event.value);
        self.keys.set(position, event.key);
        self.times.set(position, event.time);
        self.index_offsets.set(position, event.index.wrapping_sub(position as u64));
        self.nodes.set(position, event.node.map_or(0, |node| node + 1));
        if let Some(error) = event.error {
            self.errors.push((to_u32(position), error));
        }
    }

    /// The event at a position, which there has to be.
    pub fn event(&self, position: usize) -> Event {
        let mut event = Event::placeholder();
        self.decode_into(position, &mut event);
        event
    }

    /// Makes the event at a position of another one, of which most can stay.
    #[inline]
    fn decode_into(&self, position: usize, event: &mut Event) {
        let row = self.rows[position];
        if row.process == OVERFLOW_PROCESS {
            event.clone_from(self.overflow_event(position));
            return;
        }
        let text = |text_id: u32| Arc::clone(self.cells.text_by_id(text_id));
        event.index = Events::index(self, position);
        event.time = Duration::from_nanos(self.times.get(position));
        event.process = Actor::Process(row.process.into());
        event.node = self.nodes.get(position).checked_sub(1).map(text);
        event.kind = KINDS[row.f_and_kind as usize & 3];
        if !Arc::ptr_eq(&event.f, self.cells.text_by_id(row.f_and_kind >> 2)) {
            event.f = text(row.f_and_kind >> 2);
        }
        event.key = self.cells.value(self.keys.get(position));
        event.value = self.cells.value(self.values.get(position));
        event.error = find_by_position(&self.errors, position).copied().map(text);
    }

    pub(crate) fn overflow_event(&self, position: usize) -> &Event {
        find_by_position(&self.overflow_events, position).expect("the value was stored earlier")
    }

    /// About the memory that it takes, those of its events that are kept whole apart.
    pub(crate) fn memory_bytes(&self) -> usize {
        let column_bytes = self.values.memory_bytes()
            + self.keys.memory_bytes()
            + self.times.memory_bytes()
            + self.index_offsets.memory_bytes();
        let sparse_bytes = size_of_val(&*self.errors) + size_of_val(&*self.overflow_events);
        size_of_val(&*self.rows) + column_bytes + self.nodes.memory_bytes() + sparse_bytes + self.cells.memory_bytes()
    }

    /// All events as a history.
    pub fn history(&self) -> History {
        History { events: (0..self.len()).map(|position| self.event(position)).collect() }
    }

    /// The kind of a client's event in the columns.
    pub(crate) fn kind(&self, position: usize) -> Option<Kind> {
        let row = self.rows[position];
        (row.process != OVERFLOW_PROCESS).then(|| KINDS[row.f_and_kind as usize & 3])
    }

    /// The number of the name of the operation at a position, which is a client's.
    pub(crate) fn f(&self, position: usize) -> u32 {
        self.rows[position].f_and_kind >> 2
    }

    pub(crate) fn key(&self, position: usize) -> Cell {
        self.keys.get(position)
    }

    pub(crate) fn value(&self, position: usize) -> Cell {
        self.values.get(position)
    }
}

impl FromIterator<Event> for CompactHistory {
    fn from_iter<I: IntoIterator<Item = Event>>(events: I) -> CompactHistory {
        let mut compact = CompactHistory::default();
        events.into_iter().for_each(|event| compact.push(event));
        compact
    }
}

impl Events for CompactHistory {
    fn count(&self) -> usize {
        self.len()
    }

    fn see<'e>(&'e self, position: usize, scratch: &'e mut Event) -> &'e Event {
        self.decode_into(position, scratch);
        scratch
    }

    fn index(&self, position: usize) -> u64 {
        if self.rows[position].process == OVERFLOW_PROCESS {
            self.overflow_event(position).index
        } else {
            (position as u64).wrapping_add(self.index_offsets.get(position))
        }
    }

    fn step(&self, position: usize) -> Option<(u64, Kind)> {
        let row = self.rows[position];
        if row.process == OVERFLOW_PROCESS {
            let event = self.overflow_event(position);
            return event.client().map(|process| (process, event.kind));
        }
        Some((row.process.into(), self.kind(position)?))
    }
}

/// A column that grows only up to its last cell that is not 0.
#[derive(Clone, Debug, Default)]
struct Column<T>(Vec<T>);

impl<T: Copy + Default + PartialEq> Column<T> {
    #[inline]
    fn set(&mut self, position: usize, cell: T) {
        if cell != T::default() {
            self.0.resize(position, T::default());
            self.0.push(cell);
        }
    }

    fn memory_bytes(&self) -> usize {
        size_of_val(&*self.0)
    }

    #[inline]
    fn get(&self, position: usize) -> T {
        self.0.get(position).copied().unwrap_or_default()
    }
}

fn find_by_position<T>(entries: &[(u32, T)], position: usize) -> Option<&T> {
    let search_result = entries.binary_search_by_key(&to_u32(position), |(entry_position, _)| *entry_position);
    search_result.ok().map(|search_result| &entries[search_result].1)
}

fn to_u32(n: usize) -> u32 {
    u32::try_from(n).expect("a history in memory has fewer than 2^32 events")
}

#[cfg(test)]
mod tests;
