//! The state of each host over time, as it reported that state: values, versions, roles, log entries, and whether each
//! value was on disk. Reports, lessons and the playground all read the recording through this module.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use netsplit_runtime::annotations::Role;
use netsplit_runtime::annotations::storage::{DiskWrite, LogEntry, StoredValue};
use netsplit_runtime::causes::Parents;
use netsplit_runtime::net::message_log::MessageEvent;
use netsplit_runtime::node::monitor::states::{NodeState, StateChange};

use super::context::ReportContext;
use super::message_trace;

/// The end of a period that lasts until the run ends.
pub const FOREVER: Duration = Duration::MAX;

/// A shorter value, such as a count, can occur in a disk write by chance.
const MIN_DISTINCTIVE_LEN: usize = 8;

/// The longest time from a disk write to the report of its value that is assumed.
const MAX_SYNC_TIME: Duration = Duration::from_millis(500);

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

impl Durability {
    fn after(write: Option<&DiskWrite>, at: Duration) -> Durability {
        match write {
            Some(write) if write.synced_at.is_some_and(|synced_at| synced_at <= at) => Durability::Synced,
            Some(write) if write.at <= at => Durability::Unsynced,
            Some(_) => Durability::Memory,
            // The file may have an encoding in which the value cannot be recognized.
            None => Durability::Unknown,
        }
    }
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
            role_parents: Vec::new(),
            log: Vec::new(),
            outages: find_outages(context, &name),
            is_reporting: storage.reporting_hosts.contains(name.as_str()),
            disk_writes: storage.disk_writes.get(&name).map(Vec::as_slice),
            name,
        };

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
                    replica.set_value(&mut latest_copies, state.at, key, value, context.parents_of_state(index));
                }
                // A reset has no exact time, so the outages decide when a process forgets.
                StateChange::Holds(..) | StateChange::Nothing => {}
            }
        }

        replica.load_log(&storage.log_entries);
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
        latest_copies: &mut BTreeMap<&'r str, usize>,
        at: Duration,
        key: &'r str,
        value: Option<StoredValue>,
        parents: Parents,
    ) {
        let period = self.until_stop(at);
        let latest_copy = latest_copies.get(key).map(|position| &mut self.copies[*position]);
        if let Some(copy) = latest_copy.filter(|copy| at <= copy.period.end) {
            if Some(&copy.value) == value.as_ref() {
                copy.period.end = period.end;
                copy.ended_by = Parents::default();
                return;
            }
            copy.period.end = at;
            copy.ended_by = parents;
        }
        if let Some(value) = value {
            latest_copies.insert(key, self.copies.len());
            self.copies.push(ValueCopy { key, value, period, stored_by: parents, ended_by: Parents::default() });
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

    /// Replaces or removes each value, and joins consecutive values that become equal.
    pub(crate) fn map_values(&mut self, map: impl Fn(&StoredValue) -> Option<StoredValue>) {
        for copy in std::mem::take(&mut self.copies) {
            let Some(value) = map(&copy.value) else { continue };
            match self.copies.iter_mut().rfind(|previous| previous.key == copy.key) {
                Some(previous) if previous.value == value && previous.period.end == copy.period.start => {
                    previous.period.end = copy.period.end;
                    previous.ended_by = copy.ended_by;
                }
                _ => self.copies.push(ValueCopy { value, ..copy }),
            }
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
        // A process that wrote nothing while it got the value cannot have stored the value in any encoding.
        let is_silent = || {
            writes
                .iter()
                .all(|write| write.at.is_zero() || write.at > at || write.at + MAX_SYNC_TIME < copy.period.start)
        };
        let is_recovered = self.outages.iter().any(|outage| outage.period.end <= copy.period.start);
        if copy.value.is_cached
            || writes.is_empty()
            || (!is_recovered && self.disk_write(copy).is_none() && is_silent())
        {
            return Durability::Memory;
        }
        Durability::after(self.disk_write(copy), at)
    }

    /// Returns where a log entry was at a time.
    pub fn entry_durability(&self, entry: &LogEntry, at: Duration) -> Durability {
        Durability::after(self.entry_write(entry), at)
    }

    /// Returns the disk write that stored a log entry. A node writes an entry when it appends the entry.
    pub fn entry_write(&self, entry: &LogEntry) -> Option<&'r DiskWrite> {
        self.disk_writes?.iter().take_while(|write| write.at <= entry.at).last()
    }

    /// Returns whether an outage destroyed the last disk write before it.
    pub(crate) fn loses_writes(&self, outage: &Outage) -> bool {
        let last_write = self.disk_writes.unwrap_or_default().iter().rfind(|write| write.at <= outage.period.start);
        outage.family == "power-loss" && last_write.is_some_and(|write| write.synced_at.is_none())
    }

    /// Returns the disk write that stored a value. It is recognized by its contents, so that a node need not report its
    /// syncs, and cannot be wrong about them.
    pub fn disk_write(&self, copy: &ValueCopy<'_>) -> Option<&'r DiskWrite> {
        let writes = self.disk_writes?.iter().filter(|write| contains_word(&write.bytes, copy.key));
        let text = &copy.value.text;
        if text.len() < MIN_DISTINCTIVE_LEN || text.contains(' ') {
            // Only the timing connects such a value with a write: a node reports it when it writes, syncs or loads it.
            let start = copy.period.start;
            let is_loaded = self.outages.iter().any(|outage| outage.loaded_at == start);
            let earlier_writes = writes.take_while(|write| write.at <= start);
            return earlier_writes
                .filter(|write| is_loaded || write.at == start || write.synced_at == Some(start))
                .last();
        }
        let writes = writes.filter(|write| write.at <= copy.period.end && contains_word(&write.bytes, text));
        writes.min_by_key(|write| write.synced_at.unwrap_or(FOREVER))
    }
}

impl<'r> ValueCopy<'r> {
    /// Returns the value that a log entry writes, as held for `period`.
    pub fn from_log_entry(period: &Range<Duration>, entry: &'r LogEntry) -> Option<ValueCopy<'r>> {
        let (key, text) = entry.write.as_ref()?;
        Some(ValueCopy::logged(key, text, period.clone(), entry))
    }

    /// Returns one of the values of a log entry.
    pub(crate) fn logged(key: &'r str, text: &str, period: Range<Duration>, entry: &LogEntry) -> ValueCopy<'r> {
        ValueCopy { key, value: StoredValue::new(text), period, stored_by: entry.parents, ended_by: Parents::default() }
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
            outages.push(Outage {
                loaded_at: find_load_time(context, host, period.end),
                period,
                family: step.fault.family(),
            });
        }
    }
    if context.case.dead.contains(host) {
        outages.push(Outage { period: context.heal_time()..FOREVER, family: "crash", loaded_at: FOREVER });
    }
    outages.sort_by_key(|outage| outage.period.start);
    outages
}

/// Returns the time of a process's first report after a restart. A report that follows a message is no longer about the
/// disk, unless the process says that it is still starting.
fn find_load_time(context: &ReportContext<'_>, host: &str, restart: Duration) -> Duration {
    let recording = context.recording;
    let is_report =
        |state: &&NodeState| *state.node == *host && state.at >= restart && state.says != StateChange::Nothing;
    let mut reports = recording.states.iter().filter(is_report);
    let Some(first_report) = reports.next() else { return restart };
    if matches!(&first_report.says, StateChange::Role(text) if recording.typed_role(text) == Some(&Role::starting())) {
        return reports.next().map_or(FOREVER, |report| report.at);
    }

    let follows_message = recording.record.messages.iter().any(|message| {
        message.what == MessageEvent::Deliver
            && (restart..=first_report.at).contains(&Duration::from_nanos(message.time_ns))
            && message_trace::host_name(context, message.to) == host
    });
    if follows_message { restart } else { first_report.at }
}

/// Returns whether `text` contains `word`, and not only as part of a longer word or a longer URL.
pub(crate) fn contains_word(text: impl AsRef<[u8]>, word: &str) -> bool {
    let text = text.as_ref();
    let continues_word = |byte: &u8| byte.is_ascii_alphanumeric() || (*byte == b'/' && word.contains('/'));
    let is_whole = |offset: usize| {
        // JSON writes a line break as `\n`.
        (text[..offset].ends_with(b"\\n") || !text[..offset].last().is_some_and(u8::is_ascii_alphanumeric))
            && !text.get(offset + word.len()).is_some_and(continues_word)
    };
    !word.is_empty() && memchr::memmem::find_iter(text, word).any(is_whole)
}

#[cfg(test)]
mod tests {
    use super::contains_word;

    #[test]
    fn matches_only_whole_values() {
        for (text, expected) in
            [("…/42", true), ("[\"…/42\", 1]", true), ("…/421", false), ("…/42/1", false), ("", false)]
        {
            assert_eq!(contains_word(text, "…/42"), expected, "{text}");
        }
    }
}
