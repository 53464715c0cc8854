//! The state of each host over time, as it reported that state: values, versions, roles, log entries, and whether each
//! value was on disk. Reports, lessons and the playground all read the recording through this module.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use netsplit_runtime::annotations::Role;
use netsplit_runtime::annotations::storage::{DiskWrite, LogEntry, StoredValue};
use netsplit_runtime::node::monitor::states::StateChange;

use super::context::ReportContext;
use super::message_trace;

/// The end of a period that lasts until the run ends.
pub const FOREVER: Duration = Duration::MAX;

/// A shorter value, such as a count, can occur in a disk write by chance.
const MIN_DISTINCTIVE_LEN: usize = 8;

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
}

/// A period in which a host's process did not run.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Outage {
    /// The period.
    pub period: Range<Duration>,
    /// The family of the fault, such as `crash` or `power-loss`.
    pub family: &'static str,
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
        let storage = &context.recording.contents.annotations.storage;
        let mut replica = Replica {
            copies: Vec::new(),
            roles: Vec::new(),
            log: Vec::new(),
            outages: find_outages(context, &name),
            disk_writes: storage.disk_writes.get(&name).map(Vec::as_slice),
            name,
        };

        let mut latest_copies = BTreeMap::new();
        for (index, state) in context.recording.states.iter().enumerate() {
            if *state.node != *replica.name {
                continue;
            }
            match &state.says {
                StateChange::Role(text) => {
                    let untyped_role = || Role { name: text.clone(), is_leader: false, term: None };
                    replica
                        .set_role(state.at, context.recording.typed_role(text).cloned().unwrap_or_else(untyped_role));
                }
                StateChange::Holds(key, text) if is_wanted(key) => {
                    let value = storage.values.get(&index).cloned().or_else(|| text.as_ref().map(StoredValue::new));
                    replica.set_value(&mut latest_copies, state.at, key, value);
                }
                // A reset has no exact time, so the outages decide when a process forgets.
                StateChange::Holds(..) | StateChange::Nothing => {}
            }
        }

        replica.load_log(&storage.log_entries);
        replica
    }

    /// Returns the period from `at` until the process stops next.
    fn until_stop(&self, at: Duration) -> Range<Duration> {
        let next_outage = self.outages.iter().find(|outage| at < outage.period.end);
        at..next_outage.map_or(FOREVER, |outage| outage.period.start.max(at))
    }

    fn set_role(&mut self, at: Duration, role: Role) {
        if let Some((period, current_role)) = self.roles.last_mut().filter(|(period, _)| at < period.end) {
            if *current_role == role {
                return;
            }
            period.end = at;
        }
        self.roles.push((self.until_stop(at), role));
    }

    /// `latest_copies` has the position in `copies` of each key's latest value.
    fn set_value(
        &mut self,
        latest_copies: &mut BTreeMap<&'r str, usize>,
        at: Duration,
        key: &'r str,
        value: Option<StoredValue>,
    ) {
        let period = self.until_stop(at);
        let latest_copy = latest_copies.get(key).map(|position| &mut self.copies[*position]);
        if let Some(copy) = latest_copy.filter(|copy| at <= copy.period.end) {
            if Some(&copy.value) == value.as_ref() {
                copy.period.end = period.end;
                return;
            }
            copy.period.end = at;
        }
        if let Some(value) = value {
            latest_copies.insert(key, self.copies.len());
            self.copies.push(ValueCopy { key, value, period });
        }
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

    /// Returns the values that the process held at a time. A stopped process holds nothing.
    pub fn copies_at(&self, at: Duration) -> impl DoubleEndedIterator<Item = &ValueCopy<'r>> {
        self.copies.iter().filter(move |copy| copy.period.contains(&at))
    }

    /// Returns the role of the process at a time.
    pub fn role_at(&self, at: Duration) -> Option<&Role> {
        self.roles.iter().find(|(period, _)| period.contains(&at)).map(|(_, role)| role)
    }

    /// Returns the outage that includes a time.
    pub fn outage_at(&self, at: Duration) -> Option<&Outage> {
        self.outages.iter().find(|outage| outage.period.contains(&at))
    }

    /// Returns where a value was at a time.
    pub fn durability(&self, copy: &ValueCopy<'_>, at: Duration) -> Durability {
        let Some(writes) = self.disk_writes else { return Durability::Unknown };
        if copy.value.is_cached || writes.is_empty() {
            return Durability::Memory;
        }
        match self.disk_write(copy) {
            Some(write) if write.synced_at.is_some_and(|synced_at| synced_at <= at) => Durability::Synced,
            Some(write) if write.at <= at => Durability::Unsynced,
            Some(_) => Durability::Memory,
            // The file may have an encoding in which the value cannot be recognized.
            None => Durability::Unknown,
        }
    }

    /// Returns the disk write that stored a value. It is recognized by its contents, so that a node need not report its
    /// syncs, and cannot be wrong about them.
    pub fn disk_write(&self, copy: &ValueCopy<'_>) -> Option<&'r DiskWrite> {
        let writes = self.disk_writes?.iter().filter(|write| contains_word(&write.bytes, copy.key));
        let text = &copy.value.text;
        if text.len() < MIN_DISTINCTIVE_LEN || text.contains(' ') {
            return writes.take_while(|write| write.at <= copy.period.start).last();
        }
        let writes = writes.filter(|write| write.at <= copy.period.end && contains_word(&write.bytes, text));
        writes.min_by_key(|write| write.synced_at.unwrap_or(FOREVER))
    }
}

impl<'r> ValueCopy<'r> {
    /// Returns the value that a log entry writes, as held for `period`.
    pub fn from_log_entry(period: &Range<Duration>, entry: &'r LogEntry) -> Option<ValueCopy<'r>> {
        let (key, text) = entry.write.as_ref()?;
        Some(ValueCopy { key, value: StoredValue::new(text), period: period.clone() })
    }
}

fn find_outages(context: &ReportContext<'_>, host: &String) -> Vec<Outage> {
    let mut outages = Vec::new();
    for effect in &context.results.effects {
        if let Some(step) = context.case.schedule.iter().find(|step| step.id == effect.step)
            && step.fault.stops_processes()
            && message_trace::target_hosts(context, step).contains(host)
        {
            let (start_ms, end_ms) = effect.window_ms;
            let period = Duration::from_millis(start_ms)..Duration::from_millis(end_ms);
            outages.push(Outage { period, family: step.fault.family() });
        }
    }
    if context.case.dead.contains(host) {
        outages.push(Outage { period: context.heal_time()..FOREVER, family: "crash" });
    }
    outages.sort_by_key(|outage| outage.period.start);
    outages
}

/// Returns whether `text` contains `word`, and not only as part of a longer word.
pub(crate) fn contains_word(text: impl AsRef<[u8]>, word: &str) -> bool {
    let text = text.as_ref();
    let is_word_byte = |byte: Option<&u8>| byte.is_some_and(u8::is_ascii_alphanumeric);
    !word.is_empty()
        && memchr::memmem::find_iter(text, word)
            .any(|offset| !is_word_byte(text[..offset].last()) && !is_word_byte(text.get(offset + word.len())))
}
