//! A columnar history, which holds the same events as a [`History`] in about a tenth of the memory.
//!
//! Neighboring events usually differ in little more than their value. A column that is empty in every row takes no
//! memory. Examples are the node if it is unknown, and the key if there is only one object. An event that does not fit
//! the columns is stored as a full `Event`.

mod cells;
mod size;

use std::sync::Arc;
use std::time::Duration;

pub(crate) use cells::{Cell, CellStore, NIL};
pub use size::HistorySize;

use crate::history::Events;
use crate::{Actor, Event, History, Kind};

/// The events of a run in columnar form, in the order in which they were recorded.
#[derive(Clone, Debug, Default)]
pub struct CompactHistory {
    pub(crate) cells: CellStore,
    rows: Vec<Row>,
    values: Column<Cell>,
    keys: Column<Cell>,
    /// The time of each event, in nanoseconds.
    times: Column<u64>,
    /// The difference between each event's index and its position.
    index_offsets: Column<u64>,
    /// The interned ID of each event's node name plus one, or 0 if the event has no node.
    nodes: Column<u32>,
    /// The position and interned error text of each event that has an error, sorted by position.
    errors: Vec<(u32, u32)>,
    /// The events that do not fit the columns, with their positions. These are non-client events and events with very
    /// large numbers.
    overflow_events: Vec<(u32, Event)>,
}

/// The fields that vary between events in every history.
#[derive(Clone, Copy, Debug)]
struct Row {
    process: u32,
    /// The interned ID of the operation name in the upper 30 bits, and the event type in the lowest two bits.
    op_name_and_kind: u32,
}

/// The process number that marks a row whose event is stored outside the columns.
const OVERFLOW_PROCESS: u32 = u32::MAX;
/// The maximum number of operation name IDs that a row can represent.
const MAX_NAME_IDS: u32 = 1 << 30;

const KINDS: [Kind; 4] = [Kind::Invoke, Kind::Ok, Kind::Fail, Kind::Info];

/// A client event encoded as column values, with strings replaced by interned IDs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct EncodedEvent {
    /// The event's index in the recorded history.
    pub(crate) index: u64,
    pub(crate) time_ns: u64,
    pub(crate) process: u32,
    pub(crate) node_id: Option<u32>,
    pub(crate) kind: Kind,
    pub(crate) op_name_id: u32,
    pub(crate) key: Cell,
    pub(crate) value: Cell,
    pub(crate) error_id: Option<u32>,
}

impl CompactHistory {
    /// Returns the number of events.
    pub fn len(&self) -> usize {
        self.rows.len()
    }

    /// Returns whether the history has no events.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Appends an event.
    pub fn push(&mut self, event: Event) {
        if let Some(encoded_event) = self.encode(&event) {
            return self.push_encoded(encoded_event);
        }
        self.overflow_events.push((to_u32(self.len()), event));
        self.rows.push(Row { process: OVERFLOW_PROCESS, op_name_and_kind: 0 });
    }

    fn encode(&mut self, event: &Event) -> Option<EncodedEvent> {
        let Actor::Process(process) = event.process else { return None };
        let process = u32::try_from(process).ok().filter(|process| *process != OVERFLOW_PROCESS)?;
        let time = u64::try_from(event.time.as_nanos()).ok()?;
        Some(EncodedEvent {
            index: event.index,
            time_ns: time,
            process,
            node_id: event.node.as_ref().map(|node| self.cells.intern_text(node)),
            kind: event.kind,
            op_name_id: Some(self.cells.intern_text(&event.f)).filter(|f| *f < MAX_NAME_IDS)?,
            key: self.cells.encode(&event.key),
            value: self.cells.encode(&event.value),
            error_id: event.error.as_ref().map(|error| self.cells.intern_text(error)),
        })
    }

    pub(crate) fn push_encoded(&mut self, event: EncodedEvent) {
        let position = self.len();
        assert!(
            event.process != OVERFLOW_PROCESS && event.op_name_id < MAX_NAME_IDS,
            "the caller only passes values that fit the columns"
        );
        let kind = KINDS.iter().position(|kind| *kind == event.kind).expect("the kind is one of four variants");
        self.rows.push(Row { process: event.process, op_name_and_kind: event.op_name_id << 2 | to_u32(kind) });
        self.values.set(position, event.value);
        self.keys.set(position, event.key);
        self.times.set(position, event.time_ns);
        self.index_offsets.set(position, event.index.wrapping_sub(position as u64));
        self.nodes.set(position, event.node_id.map_or(0, |node| node + 1));
        if let Some(error) = event.error_id {
            self.errors.push((to_u32(position), error));
        }
    }

    /// Returns the event at position `position`. Panics if the position is out of range.
    pub fn event(&self, position: usize) -> Event {
        let mut event = Event::placeholder();
        self.decode_into(position, &mut event);
        event
    }

    /// Overwrites `event` with the event at position `position`, reusing its operation name if that is unchanged.
    #[inline]
    fn decode_into(&self, position: usize, event: &mut Event) {
        let row = self.rows[position];
        if row.process == OVERFLOW_PROCESS {
            event.clone_from(self.overflow_event(position));
            return;
        }
        let text_for_id = |text_id: u32| Arc::clone(self.cells.text_by_id(text_id));
        event.index = Events::index(self, position);
        event.time = Duration::from_nanos(self.times.get(position));
        event.process = Actor::Process(row.process.into());
        event.node = self.nodes.get(position).checked_sub(1).map(text_for_id);
        event.kind = KINDS[row.op_name_and_kind as usize & 3];
        if !Arc::ptr_eq(&event.f, self.cells.text_by_id(row.op_name_and_kind >> 2)) {
            event.f = text_for_id(row.op_name_and_kind >> 2);
        }
        event.key = self.cells.decode(self.keys.get(position));
        event.value = self.cells.decode(self.values.get(position));
        event.error = find_by_position(&self.errors, position).copied().map(text_for_id);
    }

    pub(crate) fn overflow_event(&self, position: usize) -> &Event {
        find_by_position(&self.overflow_events, position).expect("the value was stored earlier")
    }

    /// Returns the approximate memory use in bytes, excluding the heap data of events that are stored outside the
    /// columns.
    pub(crate) fn memory_bytes(&self) -> usize {
        let column_bytes = self.values.memory_bytes()
            + self.keys.memory_bytes()
            + self.times.memory_bytes()
            + self.index_offsets.memory_bytes();
        let sparse_bytes = size_of_val(&*self.errors) + size_of_val(&*self.overflow_events);
        size_of_val(&*self.rows) + column_bytes + self.nodes.memory_bytes() + sparse_bytes + self.cells.memory_bytes()
    }

    /// Converts all events to a [`History`].
    pub fn to_history(&self) -> History {
        History { events: (0..self.len()).map(|position| self.event(position)).collect() }
    }

    /// Returns the type of the event at position `position`, or `None` if the event is stored outside the columns.
    pub(crate) fn kind(&self, position: usize) -> Option<Kind> {
        let row = self.rows[position];
        (row.process != OVERFLOW_PROCESS).then(|| KINDS[row.op_name_and_kind as usize & 3])
    }

    /// Returns the interned operation name of the event at position `position`, which must be stored in the columns.
    pub(crate) fn op_name_id(&self, position: usize) -> u32 {
        self.rows[position].op_name_and_kind >> 2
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
    fn event_count(&self) -> usize {
        self.len()
    }

    fn event_at<'e>(&'e self, position: usize, scratch: &'e mut Event) -> &'e Event {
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

    fn process_and_kind(&self, position: usize) -> Option<(u64, Kind)> {
        let row = self.rows[position];
        if row.process == OVERFLOW_PROCESS {
            let event = self.overflow_event(position);
            return event.client_process().map(|process| (process, event.kind));
        }
        Some((row.process.into(), self.kind(position)?))
    }
}

/// A column that only stores cells up to its last nonzero cell.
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
    search_result.ok().map(|entry_index| &entries[entry_index].1)
}

/// Converts a position or a count to `u32`. Panics if the value does not fit.
pub(crate) fn to_u32(n: usize) -> u32 {
    u32::try_from(n).expect("a history in memory has fewer than 2^32 events")
}

#[cfg(test)]
mod tests;
