//! The contents of a host's card over time: its role, its values with their versions, its log, and what is on its disk.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_runtime::annotations::storage::{DiskWrite, Place};
use serde::Serialize;

use super::faults::ActiveFault;
use super::timeline::Values;
use crate::lessons::playback::to_millis;
use crate::report::context::ReportContext;
use crate::report::replicas::{Durability, Replica, ValueCopy};

/// The numbers of values and of log entries that fit on a card. The latest are shown.
const MAX_VALUES: usize = 3;
const MAX_LOG_ENTRIES: usize = 4;

const INSTANT: Duration = Duration::from_nanos(1);

/// The state of a host at one time. A host that is down has the values and the log from just before it stopped.
#[derive(PartialEq, Serialize)]
pub(super) struct HostView {
    /// The role and the faults, such as `leader, cut off`.
    role: String,
    /// The term or the epoch, such as `term 2`.
    term: Option<String>,
    is_leader: bool,
    is_down: bool,
    holds: Vec<HeldValue>,
    /// The number of values that do not fit.
    omitted: usize,
    log: Vec<LogCell>,
}

#[derive(PartialEq, Serialize)]
struct HeldValue {
    /// The key.
    of: String,
    value: usize,
    version: Option<String>,
    siblings: Vec<usize>,
    storage: Option<Storage>,
    /// The older value that the disk has, if this value is not safe there.
    on_disk: Option<usize>,
}

#[derive(PartialEq, Serialize)]
struct LogCell {
    index: u64,
    term: u64,
    value: Option<usize>,
    storage: Option<Storage>,
}

/// Where a value is, or why it is gone.
#[derive(Clone, Copy, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Storage {
    Synced,
    Unsynced,
    Memory,
    Cached,
    LostMemory,
    LostUnsynced,
    LostDisk,
}

/// Returns false for the keys in which Redis stores the version of a link, and how often the link was followed.
pub(super) fn is_shown_key(key: &str) -> bool {
    !key.starts_with("redirects:") && !key.starts_with("version:")
}

/// Everything that was recorded about one host.
pub(super) struct HostHistory<'a> {
    replica: &'a Replica<'a>,
    faults: &'a [ActiveFault<'a>],
    disk_writes: &'a [DiskWrite],
}

impl<'a> HostHistory<'a> {
    pub(super) fn new<'r: 'a>(
        context: &ReportContext<'r>,
        replica: &'a Replica<'a>,
        faults: &'a [ActiveFault<'a>],
    ) -> HostHistory<'a> {
        let disk_writes = context.recording.annotations.storage.disk_writes.get(&replica.name);
        HostHistory { replica, faults, disk_writes: disk_writes.map_or(&[], Vec::as_slice) }
    }

    /// Returns each view up to `end_ms`, with the time at which it starts.
    pub(super) fn views(&self, values: &mut Values, end_ms: u64) -> Vec<(u64, HostView)> {
        let mut views: Vec<(u64, HostView)> = Vec::new();
        for &time_ms in self.change_times_ms().range(..=end_ms) {
            let end_of_millisecond = Duration::from_millis(time_ms + 1).saturating_sub(INSTANT);
            let view = self.view_at(values, end_of_millisecond);
            if views.last().is_none_or(|(_, last_view)| *last_view != view) {
                views.push((time_ms, view));
            }
        }
        views
    }

    fn change_times_ms(&self) -> BTreeSet<u64> {
        let Replica { copies, roles, log, outages, .. } = self.replica;
        let periods = (copies.iter().map(|copy| &copy.period))
            .chain(roles.iter().map(|(period, _)| period))
            .chain(log.iter().map(|(period, _)| period))
            .chain(outages.iter().map(|outage| &outage.period));

        let mut times = BTreeSet::from([0]);
        times.extend(periods.flat_map(|period| [period.start, period.end]).map(to_millis));
        times.extend(
            self.disk_writes.iter().flat_map(|write| [Some(write.at), write.synced_at]).flatten().map(to_millis),
        );
        times.extend(self.faults.iter().flat_map(|fault| [fault.period_ms.start, fault.period_ms.end]));
        times
    }

    /// Returns the latest time up to `at` at which the process ran.
    fn last_alive(&self, mut at: Duration) -> Duration {
        while let Some(earlier) = self.replica.outage_at(at).and_then(|outage| outage.period.start.checked_sub(INSTANT))
        {
            at = earlier;
        }
        at
    }

    fn view_at(&self, values: &mut Values, at: Duration) -> HostView {
        let alive_at = self.last_alive(at);
        let role = self.replica.role_at(at);
        let term = self.replica.role_at(alive_at).and_then(|role| role.term);

        let faults = self.faults.iter().filter(|fault| fault.period_ms.contains(&to_millis(at)));
        let mut labels = Vec::from_iter(role.map(|role| role.name.clone()));
        labels.extend(faults.filter_map(|fault| fault.label(&self.replica.name)));

        let copies: Vec<_> = self.replica.copies_at(alive_at).collect();
        let omitted = copies.len().saturating_sub(MAX_VALUES);

        HostView {
            role: labels.join(", "),
            term: term.map(|(name, number)| format!("{name} {number}")),
            is_leader: role.is_some_and(|role| role.is_leader),
            is_down: self.replica.outage_at(at).is_some(),
            holds: copies[omitted..].iter().map(|copy| self.held_value(values, copy, at)).collect(),
            omitted,
            log: self.log_at(values, at),
        }
    }

    fn held_value(&self, values: &mut Values, copy: &ValueCopy<'_>, at: Duration) -> HeldValue {
        let storage = match self.storage(copy.place, at) {
            Some(Storage::Memory) if copy.value.is_cached => Some(Storage::Cached),
            storage => storage,
        };
        let is_unsynced = matches!(storage, Some(Storage::Unsynced | Storage::LostUnsynced));
        let synced_copy = self.replica.copies.iter().rfind(|older| {
            let is_replaced = older.key == copy.key && older.period.end <= copy.period.start;
            is_unsynced && is_replaced && self.replica.durability(older.place, at) == Durability::Synced
        });

        HeldValue {
            of: copy.key.strip_prefix("link:").unwrap_or(copy.key).to_owned(),
            value: values.intern(&copy.value.text),
            version: copy.value.version.as_ref().map(ToString::to_string),
            siblings: copy.value.siblings.iter().map(|sibling| values.intern(sibling)).collect(),
            storage,
            on_disk: synced_copy.map(|older| values.intern(&older.value.text)),
        }
    }

    fn log_at(&self, values: &mut Values, at: Duration) -> Vec<LogCell> {
        let alive_at = self.last_alive(at);
        let entries: Vec<_> = self.replica.log.iter().filter(|(period, _)| period.contains(&alive_at)).collect();

        let mut cells: Vec<LogCell> = Vec::new();
        for (_, entry) in &entries[entries.len().saturating_sub(MAX_LOG_ENTRIES)..] {
            cells.push(LogCell {
                index: entry.index,
                term: entry.term,
                value: entry.write.as_ref().map(|(_, value)| values.intern(value)),
                storage: self.storage(entry.place, at),
            });
        }
        cells
    }

    /// Returns `None` if the recording does not show where the value is.
    fn storage(&self, place: Place, at: Duration) -> Option<Storage> {
        let downtime = self.last_alive(at)..=at;
        let outages = self.replica.outages.iter().filter(|outage| downtime.contains(&outage.period.start));
        let families: Vec<&str> = outages.map(|outage| outage.family).collect();

        Some(match self.replica.durability(place, at) {
            Durability::Memory if !families.is_empty() => Storage::LostMemory,
            Durability::Memory => Storage::Memory,
            _ if families.contains(&"amnesia") || families.contains(&"replace") => Storage::LostDisk,
            Durability::Unsynced if families.contains(&"power-loss") => Storage::LostUnsynced,
            Durability::Unsynced => Storage::Unsynced,
            Durability::Synced => Storage::Synced,
            Durability::Unknown => return None,
        })
    }
}
