//! A replica, which stores the highest version of each link that this node has received.
//!
//! By default, a write is appended to the journal and synced before it is applied in memory, so a replica serves only durable
//! values. Otherwise a read could return a value that a power loss later erases.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use netsplit_runtime::annotations::storage::Place;
use netsplit_runtime::{causes, sometimes};
use serde::{Deserialize, Serialize};

use super::message::{Reply, Request};
use super::version::{VersionSource, Versioned};
use crate::node::disk::{Disk, DiskError};
use crate::node::fail_stop::FailStop;
use crate::node::journal::{Journal, JournalError};
use crate::node::monitor::states::StateLog;
use crate::sync::Mutex;

/// The invariant monitor's label for the link versions that other nodes rely on a replica to keep.
pub(super) const LINK_VERSION_LABEL: &str = "version of link";

/// A link's code and versioned value, as stored by a replica.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    pub(super) code: String,
    /// The link's target and its version.
    pub(super) held: Versioned,
}

impl Record {
    fn of_link((code, value): (&String, &Versioned)) -> Record {
        Record { code: code.clone(), held: value.clone() }
    }
}

/// The most links in one reply to a copy.
const LINKS_PER_PAGE: usize = 100;

/// A node's replica. Clones share the same state.
#[derive(Clone, Debug)]
pub(super) struct Replica {
    journal: Journal<Record>,
    links: Arc<Mutex<LinkMap>>,
    sync_before_ack: bool,
    fail_stop: FailStop,
    state_log: StateLog,
    /// Tells reports how to show a version.
    version_source: VersionSource,
}

type LinkMap = BTreeMap<String, Versioned>;

impl Replica {
    /// Loads the records from earlier incarnations. Rewrites the journal with one record per link, so that data left in
    /// the page cache is durable before it is served.
    pub(super) fn open(disk: &Disk, sync_before_ack: bool, fail_stop: FailStop) -> Result<Replica, JournalError> {
        let (journal, records) = Journal::open(disk, "links")?;
        let mut links = LinkMap::new();
        for record in records {
            sometimes!(!is_newer(&links, &record), "recovery skips an outdated record");
            insert_if_newer(&mut links, record);
        }
        let state_log = StateLog::default();
        let replica = Replica {
            journal,
            links: Arc::new(Mutex::new(links)),
            sync_before_ack,
            fail_stop,
            state_log,
            version_source: VersionSource::Counter,
        };
        replica.journal.rewrite(&replica.records())?;
        Ok(replica)
    }

    /// Returns this replica, configured to publish its contents to `state_log`.
    pub(super) fn with_state_log(self, state_log: StateLog, version_source: VersionSource) -> Replica {
        for (code, value) in state_log.while_recording(self.lock_links().iter()) {
            state_log.in_place(Place::Recovered).report_value(code, Some(value.describe(version_source)));
        }
        Replica { state_log, version_source, ..self }
    }

    /// Handles a request from a peer or from this node.
    pub(super) async fn handle_request(&self, request: Request) -> Reply {
        match request {
            Request::Query(code) => {
                self.state_log.report_read(&code);
                Reply::Held(self.lock_links().get(&code).cloned())
            }
            Request::Store(records) => match self.store(records).await {
                Ok(()) => Reply::Stored,
                Err(error) => {
                    tracing::warn!("could not store the write: {error}");
                    Reply::Failed
                }
            },
            Request::Restarted => Reply::Noted,
            Request::Copy(after_code) => {
                let links = self.lock_links();
                let start = after_code.map_or(Bound::Unbounded, Bound::Excluded);
                let mut later_links = links.range((start, Bound::Unbounded));
                let records = later_links.by_ref().take(LINKS_PER_PAGE).map(Record::of_link).collect();
                Reply::Copied { records, more: later_links.next().is_some() }
            }
        }
    }

    /// Returns the rank of the link's stored version.
    pub(super) fn rank(&self, code: &str) -> Option<(u64, u64)> {
        self.lock_links().get(code).map(|value| value.version.rank())
    }

    /// Syncs the journal once in each `interval`. Never returns.
    pub(super) async fn sync_periodically(self, interval: Duration) {
        loop {
            causes::sleep("sync timer", interval).await;
            self.fail_stop.unwrap_or_halt(self.journal.sync().await).await;
        }
    }

    /// Returns the records of all links.
    pub(super) fn records(&self) -> Vec<Record> {
        self.lock_links().iter().map(Record::of_link).collect()
    }

    /// Stores the records that are newer than the stored versions.
    async fn store(&self, mut records: Vec<Record>) -> Result<(), DiskError> {
        records.retain(|record| self.accepts(&self.lock_links(), record));
        if records.is_empty() {
            return Ok(());
        }
        for record in &records {
            self.journal.append(record)?;
        }
        let state_log = self.state_log.in_place(self.journal.last_write());
        // Deliberate bug in `quorum-no-fsync`.
        if self.sync_before_ack {
            self.fail_stop.unwrap_or_halt(self.journal.sync().await).await;
        }
        let mut links = self.lock_links();
        for record in records {
            // A higher version may have arrived during the sync.
            if self.accepts(&links, &record) {
                state_log.report_value(&record.code, Some(record.held.describe(self.version_source)));
                links.insert(record.code, record.held);
            } else {
                sometimes!("a newer version arrives during a sync");
            }
        }
        Ok(())
    }

    /// Returns whether a record is newer than the stored version, and reports the conflict if it is not.
    fn accepts(&self, links: &LinkMap, record: &Record) -> bool {
        if is_newer(links, record) {
            return true;
        }
        if let Some(kept) = links.get(&record.code).filter(|kept| **kept != record.held) {
            self.state_log.report_rejection(
                &record.code,
                record.held.describe(self.version_source),
                kept.describe(self.version_source),
            );
        }
        false
    }

    fn lock_links(&self) -> MutexGuard<'_, LinkMap> {
        self.links.lock()
    }
}

fn is_newer(links: &LinkMap, record: &Record) -> bool {
    links.get(&record.code).is_none_or(|stored_value| stored_value.version < record.held.version)
}

/// Keeps the highest version regardless of arrival order. This is a replica's only conflict rule.
fn insert_if_newer(links: &mut LinkMap, record: Record) {
    if is_newer(links, &record) {
        links.insert(record.code, record.held);
    }
}
