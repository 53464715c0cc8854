//! The state of each host over time, as it reported that state: values, versions, roles, log entries, and whether each
//! value was on disk. Reports, lessons and the playground all read the recording through this module.

use std::collections::BTreeMap;
use std::ops::{Range, RangeInclusive};
use std::time::Duration;

use netsplit_runtime::annotations::Role;
use netsplit_runtime::annotations::storage::{DiskWrite, LogEntry, Place, StoredValue};
use netsplit_runtime::causes::Parents;
use netsplit_runtime::net::message_log::MessageEvent;
use netsplit_runtime::node::monitor::states::{NodeState, StateChange};

use super::context::ReportContext;
use super::message_trace::{downtimes, host_name};

/// The end of a period that lasts until the run ends.
pub const FOREVER: Duration = Duration::MAX;

/// The state of one host over time.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Replica<'r> {
    /// The name of the host.
    pub name: String,
    /// The values that the host's process held, in the order in which it got them.
    pub copies: Vec<ValueCopy<'r>>,
    /// The roles of the host, in order.
    pub roles: Vec<(Range<Duration>, Role)>,
    /// The entries of the host's replicated log, each with the period for which the process had it.
    pub log: Vec<(Range<Duration>, &'r LogEntry)>,
    /// The periods in which a fault kept the process stopped.
    pub outages: Vec<Outage>,
    /// Whether the host reports its values. Otherwise, it may hold anything.
    pub is_reporting: bool,
    /// The parents of each role, in the same order.
    pub(crate) role_parents: Vec<Parents>,
    disk_writes: Option<&'r [DiskWrite]>,
}

/// A value that a process held under a key for some time.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ValueCopy<'r> {
    /// The key as the host reported it. Redis adds a prefix, as in `link:a`.
    pub key: &'r str,
    /// The value.
    pub value: StoredValue,
    /// The period ends when the value is replaced or removed, or when the process stops. It can be empty.
    pub period: Range<Duration>,
    /// The parents of the change that stored the value.
    pub stored_by: Parents,
    /// The parents of the change that replaced or removed the value.
    pub ended_by: Parents,
    /// Where the host put the value.
    pub place: Place,
    /// The indexes of the states that stored and that ended the value. The end is `usize::MAX` if no state did.
    pub(crate) states: Range<usize>,
}

/// A period in which a host's process did not run.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Outage {
    /// The period.
    pub period: Range<Duration>,
    /// The family of the fault, such as `crash` or `power-loss`.
    pub family: &'static str,
    /// The time at which the restarted process reported the values that it had loaded.
    pub loaded_at: Duration,
}

/// Where a value was at some time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Durability {
    /// The value was synced to disk.
    Synced,
    /// The value was written but not synced. It survives a crash, but not a power loss.
    Unsynced,
    /// The value was only in the memory of the process.
    Memory,
    /// The recording does not show where the value was.
    Unknown,
}

impl<'r> Replica<'r> {
    /// Returns every host, with the values of the keys for which `is_wanted` returns true.
    pub fn all(context: &ReportContext<'r>, is_wanted: &dyn Fn(&str) -> bool) -> Vec<Replica<'r>> {
        context.case.cluster().hosts().into_iter().map(|name| Replica::new(context, name, is_wanted)).collect()
    }

    fn new(context: &ReportContext<'r>, name: String, is_wanted: &dyn Fn(&str) -> bool) -> Replica<'r> {
        let storage = context.storage();
        let mut outages: Vec<_> = downtimes(context, &name)
            .map(|(family, period)| Outage { loaded_at: find_load_time(context, &name, period.end), period, family })
            .collect();
        outages.sort_by_key(|outage| outage.period.start);

        let mut replica = Replica {
            copies: Vec::new(),
            roles: Vec::new(),
            role_parents: Vec::new(),
            log: Vec::new(),
            outages,
            is_reporting: storage.reporting_hosts.contains(name.as_str()),
            disk_writes: storage.disk_writes.get(&name).map(Vec::as_slice),
            name,
        };

        replica.load_log(&storage.log_entries);

        let mut latest_copies = BTreeMap::new();
        for (index, state) in context.recording.states.iter().enumerate() {
            if *state.node != *replica.name {
                continue;
            }
            replica.is_reporting |= matches!(state.says, StateChange::Holds(..));
            match &state.says {
                StateChange::Role(text) => {
                    let untyped_role = || Role { name: text.clone(), is_leader: false, term: None };
                    let role = context.recording.typed_role(text).cloned().unwrap_or_else(untyped_role);
                    replica.set_role(state.at, role, context.parents_of_state(index));
                }
                StateChange::Holds(key, text) if is_wanted(key) => {
                    let value = storage.values.get(&index).cloned().or_else(|| text.as_ref().map(StoredValue::new));
                    replica.set_value(context, &mut latest_copies, index, key, value);
                }
                // A reset has no exact time, so the outages decide when a process forgets.
                StateChange::Holds(..) | StateChange::Nothing => {}
            }
        }

        replica
    }

    /// Returns the period from `at` until the process stops next.
    pub(crate) fn until_stop(&self, at: Duration) -> Range<Duration> {
        let next_outage = self.outages.iter().find(|outage| at < outage.period.end);
        at..next_outage.map_or(FOREVER, |outage| outage.period.start.max(at))
    }

    fn set_role(&mut self, at: Duration, role: Role, parents: Parents) {
        if let Some((period, current_role)) = self.roles.last_mut().filter(|(period, _)| at < period.end) {
            if *current_role == role {
                return;
            }
            period.end = at;
        }
        self.roles.push((self.until_stop(at), role));
        self.role_parents.push(parents);
    }

    /// `latest_copies` has the position in `copies` of each key's latest value.
    fn set_value(
        &mut self,
        context: &ReportContext<'_>,
        latest_copies: &mut BTreeMap<&'r str, usize>,
        index: usize,
        key: &'r str,
        value: Option<StoredValue>,
    ) {
        let at = context.recording.states[index].at;
        let parents = context.parents_of_state(index);
        let period = self.until_stop(at);
        let latest_copy = latest_copies.get(key).map(|position| &mut self.copies[*position]);
        if let Some(copy) = latest_copy.filter(|copy| at <= copy.period.end) {
            if Some(&copy.value) == value.as_ref() {
                copy.period.end = period.end;
                copy.ended_by = Parents::default();
                copy.states.end = usize::MAX;
                return;
            }
            copy.period.end = at;
            copy.ended_by = parents;
            copy.states.end = index;
        }
        if let Some(value) = value {
            latest_copies.insert(key, self.copies.len());
            let place = if value.is_cached {
                Place::Memory
            } else {
                self.place_of_state(context, index, at, parents.operation)
            };
            self.copies.push(ValueCopy {
                key,
                value,
                period,
                stored_by: parents,
                ended_by: Parents::default(),
                place,
                states: index..usize::MAX,
            });
        }
    }

    /// A value that a log entry has produced is as durable as that entry.
    fn place_of_state(&self, context: &ReportContext<'_>, index: usize, at: Duration, operation: Option<u64>) -> Place {
        let earlier_entries = &self.log[..self.log.partition_point(|(_, entry)| entry.at <= at)];
        let entry =
            operation.and_then(|_| earlier_entries.iter().rfind(|(_, entry)| entry.parents.operation == operation));

        let reported_place = context.storage().places.get(index).copied();
        entry.map(|(_, entry)| entry.place).or(reported_place).unwrap_or_default()
    }

    fn load_log(&mut self, entries: &'r [LogEntry]) {
        let mut current_positions: Vec<usize> = Vec::new();
        for entry in entries.iter().filter(|entry| *entry.node == *self.name) {
            while let Some(position) = current_positions.pop_if(|position| self.log[*position].1.index >= entry.index) {
                let (period, _) = &mut self.log[position];
                period.end = period.end.min(entry.at);
            }
            current_positions.push(self.log.len());
            self.log.push((self.until_stop(entry.at), entry));
        }
    }

    /// Replaces or removes each value, and joins consecutive values that become equal.
    pub(crate) fn map_values(&mut self, map: impl Fn(&StoredValue) -> Option<StoredValue>) {
        for copy in std::mem::take(&mut self.copies) {
            let Some(value) = map(&copy.value) else { continue };
            match self.copies.iter_mut().rfind(|previous| previous.key == copy.key) {
                Some(previous) if previous.value == value && previous.period.end == copy.period.start => {
                    previous.period.end = copy.period.end;
                    previous.ended_by = copy.ended_by;
                    previous.states.end = copy.states.end;
                }
                _ => self.copies.push(ValueCopy { value, ..copy }),
            }
        }
    }

    /// Returns the values that the process held at a time. A stopped process holds nothing.
    pub fn copies_at(&self, at: Duration) -> impl DoubleEndedIterator<Item = &ValueCopy<'r>> {
        self.copies.iter().filter(move |copy| copy.period.contains(&at))
    }

    /// Returns the next value of the same key.
    pub(crate) fn copy_after(&self, copy: &ValueCopy<'_>) -> Option<&ValueCopy<'r>> {
        let later = &self.copies[self.copies.partition_point(|other| other.states.start <= copy.states.start)..];
        later.iter().find(|next| next.key == copy.key)
    }

    /// Returns whether the running process removed a value without replacing it.
    pub(crate) fn is_removed(&self, copy: &ValueCopy<'_>) -> bool {
        copy.states.end < usize::MAX && self.copy_after(copy).is_none_or(|next| next.period.start > copy.period.end)
    }

    /// Returns the role of the process at a time.
    pub fn role_at(&self, at: Duration) -> Option<&Role> {
        self.roles.iter().find(|(period, _)| period.contains(&at)).map(|(_, role)| role)
    }

    /// Returns the outage that includes a time.
    pub fn outage_at(&self, at: Duration) -> Option<&Outage> {
        self.outages.iter().find(|outage| outage.period.contains(&at))
    }

    /// Returns how safe the data in `place` was at a time.
    pub fn durability(&self, place: Place, at: Duration) -> Durability {
        match self.sync_time(place) {
            Some(sync_time) if sync_time <= at => Durability::Synced,
            Some(_) if matches!(place, Place::DiskWrite(_)) => Durability::Unsynced,
            Some(_) => Durability::Memory,
            None => Durability::Unknown,
        }
    }

    /// Returns the time from which the data in `place` was durable, which can be [`FOREVER`], or `None` if it is unknown.
    pub(crate) fn sync_time(&self, place: Place) -> Option<Duration> {
        match place {
            Place::Recovered => Some(Duration::ZERO),
            Place::DiskWrite(index) => Some(self.disk_writes?.get(index)?.synced_at.unwrap_or(FOREVER)),
            Place::Memory => Some(FOREVER),
            _ => self.disk_writes?.is_empty().then_some(FOREVER),
        }
    }
}

/// Returns when a restarted process reported what it had recovered. If it does not say so, that is its first report, unless a
/// message came first or the process says that it is still starting.
fn find_load_time(context: &ReportContext<'_>, host: &str, restart: Duration) -> Duration {
    let recording = context.recording;
    let storage = context.storage();
    let next_stop = downtimes(context, host).map(|(_, period)| period.start).filter(|at| *at > restart).min();
    let values = recording.states.iter().zip(&storage.places).map(|(state, place)| (state.at, &state.node, *place));
    let mut items = values.chain(storage.log_entries.iter().map(|entry| (entry.at, &entry.node, entry.place)));
    let uptime = restart..next_stop.unwrap_or(FOREVER);
    if let Some((at, ..)) =
        items.find(|(at, node, place)| *place == Place::Recovered && ***node == *host && uptime.contains(at))
    {
        return at;
    }

    let is_report =
        |state: &&NodeState| *state.node == *host && state.at >= restart && state.says != StateChange::Nothing;
    let mut reports = recording.states.iter().filter(is_report);
    let Some(first_report) = reports.next() else { return restart };
    if matches!(&first_report.says, StateChange::Role(text) if recording.typed_role(text) == Some(&Role::starting())) {
        return reports.next().map_or(FOREVER, |report| report.at);
    }

    let follows_message = recording.record.messages.iter().any(|message| {
        message.what == MessageEvent::Deliver
            && (restart..=first_report.at).contains(&message.time())
            && host_name(context, message.to) == host
    });
    if follows_message { restart } else { first_report.at }
}

/// Returns whether a part of `period` is inside `window`.
pub(crate) fn overlaps(period: &Range<Duration>, window: &RangeInclusive<Duration>) -> bool {
    period.start <= *window.end() && *window.start() < period.end
}

/// Returns the elements of a reported list, such as `[1, 2]` or `jobs [1, 2]`. Any other value is its only element.
pub(crate) fn items(value: &StoredValue) -> impl Iterator<Item = &str> {
    let list = value.text.strip_suffix(']').and_then(|text| text.split_once('['));
    list.map_or(value.text.as_str(), |(_, items)| items).split(", ")
}
