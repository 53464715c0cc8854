//! Stores the events of a history, with a column for each field.
//!
//! An event of a register takes about 20 bytes, plus 24 bytes for each distinct value. Reading a column or a table never
//! panics, so the compiler can skip the fields of an [`Event`] that the caller ignores.

use std::fmt;
use std::ops::Range;
use std::time::Duration;

use super::column::{Column, SparseColumn};
use super::pairing::Pairing;
use super::tables::{Interner, UseCounts, Values, value_by_id};
use super::{Actor, Event, Kind, NO_POSITION, Operation, PairingError, Span, Value, to_u32};
use crate::hash::HashSet;

/// The events of a run in recorded order, including the nemesis events.
///
/// An operation precedes another if it completes before the other is invoked, or if the same process invoked it earlier.
/// The second rule only adds something for a coarse clock: a process may invoke an operation before the completion of
/// its previous one, if both events have the same time.
///
/// # Examples
///
/// ```
/// use netsplit_checker::{Outcome, Value, formats};
///
/// let edn = br"
///     {:process 0, :type :invoke, :f :write, :value 1}
///     {:process 0, :type :ok,     :f :write, :value 1}
///     {:process 1, :type :invoke, :f :read,  :value nil}
///     {:process 1, :type :ok,     :f :read,  :value 1}";
/// let history = formats::read(&edn[..], None).expect("the history is valid EDN").history;
///
/// let operations = history.operations().expect("every completion has an invocation");
/// assert_eq!(operations.len(), 2);
/// assert_eq!(operations[1].outcome(), Outcome::Ok(&Value::Int(1)));
/// ```
#[derive(Clone, Default)]
pub struct History {
    tags: Vec<Tag>,
    /// The difference between each index and its position.
    index_offsets: SparseColumn<u64>,
    seconds: Column<u16>,
    subsecond_nanos: Column<u32>,
    /// The process number of a client, or the ID of another actor in `labels`.
    actors: Column<u16>,
    /// Optional IDs in `labels`.
    node_ids: SparseColumn<u32>,
    /// The ID of `f` in `operation_names` for a client, or in `labels` for another actor.
    f_ids: Column<u8>,
    key_ids: Column<u16>,
    value_ids: Column<u32>,
    /// Optional IDs in `labels`.
    error_ids: SparseColumn<u32>,

    operation_names: Interner<String>,
    /// All other strings.
    labels: Interner<String>,
    keys: Interner<Value>,
    values: Values,

    operation_name_uses: UseCounts,
    key_uses: UseCounts,
    pairing: Pairing,
}

#[derive(Clone, Copy)]
struct Tag {
    kind: Kind,
    is_client: bool,
}

/// The size of a history, counting only client events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HistorySize {
    /// The number of operations.
    pub operations: u64,
    /// The number of distinct processes.
    pub processes: usize,
    /// The number of distinct keys. Nil counts as a key.
    pub keys: usize,
}

impl History {
    /// Creates an empty history with room for this many events.
    pub fn with_capacity(events: usize) -> History {
        History {
            tags: Vec::with_capacity(events),
            seconds: Column::with_capacity(events),
            subsecond_nanos: Column::with_capacity(events),
            actors: Column::with_capacity(events),
            f_ids: Column::with_capacity(events),
            key_ids: Column::with_capacity(events),
            value_ids: Column::with_capacity(events),
            ..History::default()
        }
    }

    /// Appends an event. An event that cannot be paired is stored too, and [`History::operations`] reports it.
    pub fn push(&mut self, event: Event<'_>) {
        let position = self.len();
        self.tags.push(Tag { kind: event.kind, is_client: event.is_client() });
        self.index_offsets.set(position, event.index.wrapping_sub(position as u64));
        self.seconds.push(event.time.as_secs());
        self.subsecond_nanos.push(event.time.subsec_nanos().into());
        self.node_ids.set(position, self.labels.intern_optional(event.node));
        self.error_ids.set(position, self.labels.intern_optional(event.error));

        let invoked_at = self.pairing.push(position, event.client_process(), event.kind, event.time);
        match event.process {
            Actor::Process(process) => {
                self.actors.push(process);
                self.push_client_ids(&event, invoked_at);
            }
            Actor::Other(name) => {
                let key_id = self.intern_key(event.key);
                self.actors.push(self.labels.intern(name) as u64);
                self.f_ids.push(self.labels.intern(event.f) as u64);
                self.key_ids.push(key_id as u64);
                self.value_ids.push(self.values.add(event.value) as u64);
            }
        }
    }

    /// Appends the name, the key and the value of a client's event. A completion has its invocation at `invoked_at`.
    fn push_client_ids(&mut self, event: &Event<'_>, invoked_at: Option<usize>) {
        // A completion usually repeats its invocation, and a comparison is faster than a lookup.
        let f_id = match invoked_at.map(|invoked_at| self.f_ids.get_usize(invoked_at)) {
            Some(id) if self.operation_names.name(id) == event.f => id,
            _ => self.operation_names.intern(event.f),
        };
        let key_id = match invoked_at.map(|invoked_at| self.key_ids.get_usize(invoked_at)) {
            Some(id @ 1..) if value_by_id(self.keys.items(), id) == event.key => id,
            _ => self.intern_key(event.key),
        };
        let value_id = match invoked_at.map(|invoked_at| self.value_ids.get_usize(invoked_at)) {
            Some(id @ 1..) if self.values.get(id) == event.value => id,
            _ => self.values.add(event.value),
        };

        self.f_ids.push(f_id as u64);
        self.key_ids.push(key_id as u64);
        self.value_ids.push(value_id as u64);
        self.operation_name_uses.add(f_id);
        self.key_uses.add(key_id);
    }

    #[inline]
    fn intern_key(&mut self, key: &Value) -> usize {
        if key.is_nil() { 0 } else { self.keys.intern(key) + 1 }
    }

    /// Returns the number of events.
    #[inline]
    pub fn len(&self) -> usize {
        self.tags.len()
    }

    /// Returns whether the history has no events.
    pub fn is_empty(&self) -> bool {
        self.tags.is_empty()
    }

    /// Returns the event at `position`. Panics if the position is out of range.
    #[inline(always)]
    #[expect(clippy::inline_always, reason = "only the caller shows which fields are unused")]
    pub fn event(&self, position: usize) -> Event<'_> {
        let Tag { kind, is_client } = self.tags[position];
        let names = if is_client { &self.operation_names } else { &self.labels };
        Event {
            index: self.index_at(position),
            time: self.time_at(position),
            process: if is_client {
                Actor::Process(self.process_at(position))
            } else {
                Actor::Other(self.labels.name(self.actors.get_usize(position)))
            },
            node: self.node_at(position),
            kind,
            f: names.name(self.f_ids.get_usize(position)),
            key: self.key_at(position),
            value: self.value_at(position),
            error: self.labels.optional_name(self.error_ids.get(position)),
        }
    }

    /// Returns the events in recorded order.
    #[inline]
    pub fn events(&self) -> impl DoubleEndedIterator<Item = Event<'_>> + ExactSizeIterator + Clone {
        self.events_in(0..self.len())
    }

    /// Returns the events at `positions`. The iterator panics at a position that is out of range.
    #[inline]
    pub fn events_in(
        &self,
        positions: Range<usize>,
    ) -> impl DoubleEndedIterator<Item = Event<'_>> + ExactSizeIterator + Clone {
        EventIter { history: self, positions }
    }

    /// Returns the events of the clients, without the nemesis events.
    #[inline]
    pub fn client_events(&self) -> impl DoubleEndedIterator<Item = Event<'_>> + Clone {
        EventIter { history: self, positions: (0..self.len()).filter(|&position| self.tags[position].is_client) }
    }

    /// Returns the events of the nemesis and the other actors that are not clients, each with its position.
    pub fn other_events(&self) -> impl DoubleEndedIterator<Item = (usize, Event<'_>)> + Clone {
        let positions = (0..self.len()).filter(|&position| !self.tags[position].is_client);
        positions.map(|position| (position, self.event(position)))
    }

    /// Returns the client operations in invocation order. The error identifies the first event that cannot be paired.
    pub fn operations(&self) -> Result<Vec<Operation<'_>>, PairingError> {
        let mut operations = Vec::with_capacity(self.pairing.invocation_count());
        operations.extend(self.iter_operations()?);
        Ok(operations)
    }

    /// Like [`History::operations`], but allocates nothing.
    #[inline]
    pub fn iter_operations(&self) -> Result<impl DoubleEndedIterator<Item = Operation<'_>> + Clone, PairingError> {
        self.pairing.validate(self)?;
        Ok(self.invoked_operations())
    }

    /// Returns an operation for each invocation of a client, even if some events cannot be paired.
    #[inline]
    pub fn invoked_operations(&self) -> impl DoubleEndedIterator<Item = Operation<'_>> + Clone {
        let is_invocation =
            |&position: &usize| matches!(self.tags[position], Tag { kind: Kind::Invoke, is_client: true });
        (0..self.len()).filter(is_invocation).map(|position| self.operation_invoked_at(position))
    }

    /// Returns the operation that the event at `position` invokes or completes. Returns `None` for an event of another
    /// actor than a client, and for a completion without an invocation. Panics if the position is out of range.
    #[inline]
    pub fn operation_at(&self, position: usize) -> Option<Operation<'_>> {
        let invoked_at = match self.tags[position] {
            Tag { kind: Kind::Invoke, is_client: true } => position,
            _ => position - self.pairing.distance(position)?,
        };
        Some(self.operation_invoked_at(invoked_at))
    }

    #[inline]
    fn operation_invoked_at(&self, position: usize) -> Operation<'_> {
        let completed_at = self.pairing.distance(position).map_or(NO_POSITION, |distance| to_u32(position + distance));
        Operation::new(self, Span { invoked_at: to_u32(position), completed_at })
    }

    /// Returns whether any operations of one process overlap.
    pub(crate) fn has_ties(&self) -> bool {
        self.pairing.has_ties
    }

    /// Counts the client operations, processes and keys, without reading the events.
    pub fn size(&self) -> HistorySize {
        HistorySize {
            operations: self.pairing.invocation_count() as u64,
            processes: self.pairing.process_count(),
            keys: self.key_uses.used_ids().count(),
        }
    }

    /// Returns the distinct names of the clients' events in the order in which they were added, without reading the
    /// events.
    pub fn operation_names(&self) -> impl Iterator<Item = &str> {
        let mut seen = HashSet::default();
        let names = self.operation_name_uses.used_ids().map(|id| self.operation_names.name(id));
        names.filter(move |name| seen.insert(*name))
    }
}

/// Changes to recorded events. Each method that takes a position panics if the position is out of range.
impl History {
    /// Changes the type of an event. A change from or to [`Kind::Invoke`] pairs the whole history again.
    pub fn set_kind(&mut self, position: usize, kind: Kind) {
        let old_kind = std::mem::replace(&mut self.tags[position].kind, kind);
        if (old_kind == Kind::Invoke) == (kind == Kind::Invoke) {
            return;
        }

        self.pairing = Pairing::default();
        for position in 0..self.len() {
            let Tag { kind, is_client } = self.tags[position];
            self.pairing.push(position, is_client.then(|| self.process_at(position)), kind, self.time_at(position));
        }
    }

    /// Changes the name of the operation in one event.
    pub fn set_f(&mut self, position: usize, f: &str) {
        if !self.tags[position].is_client {
            return self.f_ids.set(position, self.labels.intern(f) as u64);
        }

        let id = self.operation_names.intern(f);
        self.operation_name_uses.remove(self.f_ids.get_usize(position));
        self.operation_name_uses.add(id);
        self.f_ids.set(position, id as u64);
    }

    /// Changes the key of an event.
    pub fn set_key(&mut self, position: usize, key: &Value) {
        let id = self.intern_key(key);
        if self.tags[position].is_client {
            self.key_uses.remove(self.key_ids.get_usize(position));
            self.key_uses.add(id);
        }
        self.key_ids.set(position, id as u64);
    }

    /// Changes the value of an event. The old value stays in memory, because other events may share it.
    pub fn set_value(&mut self, position: usize, value: &Value) {
        self.value_ids.set(position, self.values.add(value) as u64);
    }

    /// Changes the node of an event.
    pub fn set_node(&mut self, position: usize, node: Option<&str>) {
        self.assert_in_range(position);
        self.node_ids.set(position, self.labels.intern_optional(node));
    }

    /// Changes the error of an event.
    pub fn set_error(&mut self, position: usize, error: Option<&str>) {
        self.assert_in_range(position);
        self.error_ids.set(position, self.labels.intern_optional(error));
    }

    /// Renames an operation in all events of the clients. The time depends only on the number of distinct names.
    pub fn rename(&mut self, old: &str, new: &str) {
        self.operation_names.rename(old, new);
    }

    fn assert_in_range(&self, position: usize) {
        assert!(position < self.len(), "a history of {} events has no position {position}", self.len());
    }
}

/// Single fields of an event.
impl History {
    #[inline]
    pub(super) fn kind_at(&self, position: usize) -> Kind {
        self.tags[position].kind
    }

    #[inline]
    pub(super) fn index_at(&self, position: usize) -> u64 {
        self.index_offsets.get(position).wrapping_add(position as u64)
    }

    #[inline]
    fn time_at(&self, position: usize) -> Duration {
        // The remainder changes nothing, but it shows the compiler that `Duration::new` cannot panic.
        let nanos = self.subsecond_nanos.get(position) % 1_000_000_000;
        Duration::new(self.seconds.get(position), nanos as u32)
    }

    /// Returns the process of a client's event.
    #[inline]
    pub(super) fn process_at(&self, position: usize) -> u64 {
        self.actors.get(position)
    }

    #[inline]
    pub(super) fn node_at(&self, position: usize) -> Option<&str> {
        self.labels.optional_name(self.node_ids.get(position))
    }

    /// Returns `f` of a client's event.
    #[inline]
    pub(super) fn operation_name_at(&self, position: usize) -> &str {
        self.operation_names.name(self.f_ids.get_usize(position))
    }

    #[inline]
    pub(super) fn key_at(&self, position: usize) -> &Value {
        value_by_id(self.keys.items(), self.key_ids.get_usize(position))
    }

    #[inline]
    pub(super) fn value_at(&self, position: usize) -> &Value {
        self.values.get(self.value_ids.get_usize(position))
    }
}

/// The events at some positions. Unlike `map`, this iterator does not read the events that it skips.
#[derive(Clone)]
struct EventIter<'h, P> {
    history: &'h History,
    positions: P,
}

impl<'h, P: Iterator<Item = usize>> Iterator for EventIter<'h, P> {
    type Item = Event<'h>;

    #[inline(always)]
    #[expect(clippy::inline_always, reason = "only the caller shows which fields are unused")]
    fn next(&mut self) -> Option<Event<'h>> {
        Some(self.history.event(self.positions.next()?))
    }

    fn nth(&mut self, n: usize) -> Option<Event<'h>> {
        Some(self.history.event(self.positions.nth(n)?))
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.positions.size_hint()
    }
}

impl<'h, P: DoubleEndedIterator<Item = usize>> DoubleEndedIterator for EventIter<'h, P> {
    #[inline]
    fn next_back(&mut self) -> Option<Event<'h>> {
        Some(self.history.event(self.positions.next_back()?))
    }
}

impl<P: ExactSizeIterator<Item = usize>> ExactSizeIterator for EventIter<'_, P> {}

impl<'e> Extend<Event<'e>> for History {
    fn extend<I: IntoIterator<Item = Event<'e>>>(&mut self, events: I) {
        for event in events {
            self.push(event);
        }
    }
}

impl<'e> FromIterator<Event<'e>> for History {
    fn from_iter<I: IntoIterator<Item = Event<'e>>>(events: I) -> History {
        let mut history = History::default();
        history.extend(events);
        history
    }
}

impl PartialEq for History {
    fn eq(&self, other: &History) -> bool {
        self.len() == other.len() && self.events().eq(other.events())
    }
}

impl Eq for History {}

impl fmt::Debug for History {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.events()).finish()
    }
}
