//! A Redis engine and its write log. The log is stored on disk, and is also kept in memory for replication.
//!
//! Each entry carries the epoch of the primary that wrote it. An epoch has one primary, and that primary replicates
//! only durable entries. Two logs with the same epoch at the same offset are therefore identical up to that offset.
//!
//! With `fsync=everysec` or `no`, an entry counts as durable once it is written, so a power loss can erase replicated
//! entries. Each entry then also carries the primary's incarnation, which distinguishes it from an erased entry.

use bytes::BytesMut;
use netsplit_runtime::annotations::storage::Place;
use serde::{Deserialize, Serialize};

use super::operation::{Operation, Outcome, read_target};
use crate::node::disk::{Disk, DiskError};
use crate::node::journal::{Journal, JournalError};
use crate::node::monitor::states::StateLog;
use crate::redis::{Engine, Session, take_request};

/// A log entry, which holds the writes of one operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Entry {
    epoch: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    incarnation: Option<u64>,
    /// The commands, in the format of Redis's append-only file.
    record: String,
}

/// The end of a log: the number of entries, and the epoch and incarnation of the last entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct LogPosition {
    pub(super) offset: usize,
    pub(super) epoch: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    incarnation: Option<u64>,
}

/// A Redis engine and its write log.
pub(super) struct Store {
    engine: Engine,
    log: Vec<Entry>,
    journal: Journal<Entry>,
    /// The number of entries that count as durable.
    durable_len: usize,
    state_log: StateLog,
}

impl Store {
    /// Loads the log from disk and replays it.
    pub(super) async fn load(disk: &Disk) -> Result<Store, JournalError> {
        let (journal, log) = Journal::open(disk, "replicated.aof")?;
        journal.sync().await?;
        Ok(Store { engine: replay(&log), durable_len: log.len(), log, journal, state_log: StateLog::default() })
    }

    /// Returns this store, configured to publish the values of its keys to `state_log`.
    pub(super) fn with_state_log(self, state_log: StateLog) -> Store {
        let store = Store { state_log, ..self };
        store.publish_all(Place::Recovered);
        store
    }

    fn publish_all(&self, place: Place) {
        for (key, value) in self.engine.describe_all_keys() {
            self.state_log.in_place(place).record_value(&key, value);
        }
    }

    pub(super) fn log_end(&self) -> LogPosition {
        self.position_at(self.log.len())
    }

    fn position_at(&self, offset: usize) -> LogPosition {
        let last_entry = self.log[..offset].last();
        LogPosition {
            offset,
            epoch: last_entry.map_or(0, |entry| entry.epoch),
            incarnation: last_entry.and_then(|entry| entry.incarnation),
        }
    }

    /// Returns whether a log that ends at `position` is a prefix of this log.
    pub(super) fn has_prefix(&self, position: LogPosition) -> bool {
        position.offset <= self.log.len() && self.position_at(position.offset) == position
    }

    /// Executes an operation as the primary of `epoch`. Its writes count as durable only after [`Store::mark_durable`]
    /// is called.
    pub(super) fn execute(
        &mut self,
        operation: &Operation,
        epoch: u64,
        incarnation: Option<u64>,
    ) -> Result<Outcome, DiskError> {
        self.state_log.report_read(operation.code());
        let (outcome, record) = operation.execute(&mut self.engine);
        if !record.is_empty() {
            let record = String::from_utf8(record).expect("codes and urls are text");
            self.push_entry(Entry { epoch, incarnation, record })?;
        }
        Ok(outcome)
    }

    /// Returns the target of a link without counting a redirect.
    pub(super) fn target(&mut self, code: &str) -> Option<String> {
        self.state_log.report_read(code);
        read_target(&mut self.engine, code)
    }

    /// Returns whether an operation would issue a write command.
    pub(super) fn is_write(&mut self, operation: &Operation) -> bool {
        operation.is_write(&mut self.engine)
    }

    /// Applies and appends entries from the primary.
    pub(super) fn append(&mut self, entries: Vec<Entry>) -> Result<(), DiskError> {
        for entry in entries {
            apply_entry(&mut self.engine, &entry);
            self.push_entry(entry)?;
        }
        Ok(())
    }

    fn push_entry(&mut self, entry: Entry) -> Result<(), DiskError> {
        let result = self.journal.append(&entry);
        let place = if result.is_ok() { self.journal.last_write() } else { Place::Memory };
        for (key, value) in self.engine.describe_keys_in_log(entry.record.as_bytes()) {
            self.state_log.in_place(place).record_value(&key, value);
        }
        self.log.push(entry);
        result
    }

    /// Durably replaces this log with the primary's entire log.
    pub(super) fn replace_log(&mut self, entries: Vec<Entry>) -> Result<(), DiskError> {
        self.journal.rewrite(&entries)?;
        let old_engine = std::mem::replace(&mut self.engine, replay(&entries));
        for (key, _) in old_engine.describe_all_keys() {
            self.state_log.record_value(&key, None);
        }
        self.publish_all(self.journal.last_write());
        self.durable_len = entries.len();
        self.log = entries;
        Ok(())
    }

    /// Returns `position` and the durable entries after it. If `position` is not a position in this log, returns `None`
    /// and all durable entries.
    pub(super) fn entries_after(&self, position: LogPosition) -> (Option<LogPosition>, Vec<Entry>) {
        if self.has_prefix(position) {
            (Some(position), self.log[position.offset.min(self.durable_len)..self.durable_len].to_vec())
        } else {
            (None, self.log[..self.durable_len].to_vec())
        }
    }

    /// Returns the end of the durable part of the log.
    pub(super) fn durable_end(&self) -> LogPosition {
        self.position_at(self.durable_len)
    }

    /// Returns the journal. Syncing it makes all current entries durable.
    pub(super) fn journal(&self) -> Journal<Entry> {
        self.journal.clone()
    }

    /// Records that all entries up to `position` count as durable.
    pub(super) fn mark_durable(&mut self, position: LogPosition) {
        if self.has_prefix(position) {
            self.durable_len = self.durable_len.max(position.offset);
        }
    }
}

fn replay(log: &[Entry]) -> Engine {
    let mut engine = Engine::default();
    for entry in log {
        apply_entry(&mut engine, entry);
    }
    engine
}

fn apply_entry(engine: &mut Engine, entry: &Entry) {
    let mut session = Session::default();
    let mut bytes = BytesMut::from(entry.record.as_str());
    while let Some(request) = take_request(&mut bytes).expect("an engine wrote it, and its checksum is right") {
        engine.execute(&mut session, &request);
    }
}
