//! A replica: the highest version of every link that this node was ever asked to store.
//!
//! Journal first, then sync, then memory: what a replica shows is durable. Otherwise a read could answer what one replica
//! showed and a power loss took back.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use serde::{Deserialize, Serialize};

use super::version::Versioned;
use super::{Reply, Request};
use crate::node::disk::{Disk, DiskError};
use crate::node::fail_stop::FailStop;
use crate::node::journal::{Journal, JournalError};
use crate::node::monitor::states::StateLog;

/// What others rely on that a replica has, as the monitor names it.
pub(super) const LINK_VERSION_LABEL: &str = "version of link";

/// A link as a replica stores it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    pub(super) code: String,
    pub(super) held: Versioned,
}

/// The replica of one node; clones are the same.
#[derive(Clone, Debug)]
pub(super) struct Replica {
    journal: Journal<Record>,
    links: Arc<Mutex<LinkMap>>,
    sync_before_ack: bool,
    fail_stop: FailStop,
    states: StateLog,
}

type LinkMap = BTreeMap<String, Versioned>;

impl Replica {
    /// Reads what the node stored in its former incarnations. What those left in the page cache is made durable with the rest,
    /// one record a link, before anybody is shown it.
    pub(super) fn open(disk: &Disk, sync_before_ack: bool, fail_stop: FailStop) -> Result<Replica, JournalError> {
        let (journal, records) = Journal::open(disk, "links")?;
        let mut links = LinkMap::new();
        for record in records {
            insert_if_newer(&mut links, record);
        }
        let states = StateLog::default();
        let replica = Replica { journal, links: Arc::new(Mutex::new(links)), sync_before_ack, fail_stop, states };
        replica.journal.rewrite(&replica.records())?;
        Ok(replica)
    }

    /// The same replica, which says there what it holds.
    pub(super) fn with_state_log(self, states: StateLog) -> Replica {
        for (code, value) in self.held().iter() {
            states.record_versioned_value(code, value.to_string(), Some(value.version.time));
        }
        Replica { states, ..self }
    }

    /// Replies to a request, a peer's or this node's own.
    pub(super) async fn handle_request(&self, request: Request) -> Reply {
        match request {
            Request::Query(code) => Reply::Held(self.held().get(&code).cloned()),
            Request::Store(records) => match self.store(records).await {
                Ok(()) => Reply::Stored,
                Err(error) => {
                    tracing::warn!("could not store the write: {error}");
                    Reply::Failed
                }
            },
        }
    }

    /// The time of the version of a link that it holds.
    pub(super) fn version_time(&self, code: &str) -> Option<u64> {
        self.held().get(code).map(|value| value.version.time)
    }

    /// All links.
    pub(super) fn records(&self) -> Vec<Record> {
        self.held().iter().map(|(code, value)| Record { code: code.clone(), held: value.clone() }).collect()
    }

    /// Stores what is newer than what is held.
    async fn store(&self, mut records: Vec<Record>) -> Result<(), DiskError> {
        records.retain(|record| is_newer(&self.held(), record));
        if records.is_empty() {
            return Ok(());
        }
        for record in &records {
            self.journal.append(record)?;
        }
        // Deliberate bug in `quorum-no-fsync`.
        if self.sync_before_ack {
            self.fail_stop.unwrap_or_halt(self.journal.sync().await).await;
        }
        let mut links = self.held();
        for record in records {
            self.states.record_versioned_value(&record.code, record.held.to_string(), Some(record.held.version.time));
            insert_if_newer(&mut links, record);
        }
        Ok(())
    }

    fn held(&self) -> MutexGuard<'_, LinkMap> {
        self.links.lock().expect("the mutex is not poisoned")
    }
}

fn is_newer(links: &LinkMap, record: &Record) -> bool {
    links.get(&record.code).is_none_or(|stored| stored.version < record.held.version)
}

/// The highest version stays, in whatever order they come: that is all that a replica decides.
fn insert_if_newer(links: &mut LinkMap, record: Record) {
    if is_newer(links, &record) {
        links.insert(record.code, record.held);
    }
}
