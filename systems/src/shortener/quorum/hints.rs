//! Hinted handoff. A node durably stores the writes for unreachable replicas as hints until it can deliver them.
//!
//! Source: `DeCandia` et al. 2007 (Dynamo), section 4.6. As in Cassandra, the coordinator stores the hint. The hint
//! counts as an acknowledgment, which makes the quorum sloppy.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use serde::{Deserialize, Serialize};

use super::replica::{Record, Replica};
use super::version::Versioned;
use super::{Reply, Request};
use crate::node::Node;
use crate::node::fail_stop::FailStop;
use crate::node::journal::{Journal, JournalError};

/// A journal record for storing or delivering a hint.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Event {
    Kept { owner: Arc<str>, record: Record },
    HandedOff { owner: Arc<str>, record: Record },
}

impl Event {
    fn hint_stored(owner: &Arc<str>, code: &str, value: &Versioned) -> Event {
        Event::Kept { owner: owner.clone(), record: Record { code: code.to_owned(), held: value.clone() } }
    }
}

/// A node's hints. Clones share the same state.
#[derive(Clone)]
pub(super) struct Hints {
    journal: Journal<Event>,
    pending: Arc<Mutex<HintMap>>,
    fail_stop: FailStop,
}

/// The highest hinted version for each owner and link code.
type HintMap = BTreeMap<(Arc<str>, String), Versioned>;

impl Hints {
    /// Loads the hints from earlier incarnations. Also creates a hint for every peer from each record in the local
    /// replica. A crash may have interrupted the replication of any record, and the peers might otherwise never receive
    /// it.
    pub(super) fn open(node: &Node, replica: &Replica, fail_stop: FailStop) -> Result<Hints, JournalError> {
        let (journal, events) = Journal::open(&node.disk, "hints")?;
        let mut pending = HintMap::new();
        for event in events {
            match event {
                Event::Kept { owner, record } => insert_hint(&mut pending, owner, record),
                Event::HandedOff { owner, record } => remove_hint(&mut pending, &owner, &record),
            }
        }
        // An earlier incarnation may have left hints in the page cache. Make them durable before serving them.
        let events: Vec<Event> =
            pending.iter().map(|((owner, code), value)| Event::hint_stored(owner, code, value)).collect();
        journal.rewrite(&events)?;
        for peer in &node.peers {
            for record in replica.records() {
                insert_hint(&mut pending, peer.clone(), record);
            }
        }
        Ok(Hints { journal, pending: Arc::new(Mutex::new(pending)), fail_stop })
    }

    /// Handles a request on behalf of the unreachable replica `owner`. Returns `None` if the journal append fails.
    pub(super) async fn reply_on_behalf_of(&self, owner: &Arc<str>, request: Request) -> Option<Reply> {
        match request {
            Request::Query(code) => Some(Reply::Held(self.pending().get(&(owner.clone(), code)).cloned())),
            Request::Store(records) => {
                for record in &records {
                    self.journal.append(&Event::Kept { owner: owner.clone(), record: record.clone() }).ok()?;
                }
                self.fail_stop.unwrap_or_halt(self.journal.sync().await).await;
                let mut pending = self.pending();
                for record in records {
                    insert_hint(&mut pending, owner.clone(), record);
                }
                Some(Reply::Stored)
            }
        }
    }

    /// Returns all pending hints for `owner`.
    pub(super) fn pending_for(&self, owner: &Arc<str>) -> Vec<Record> {
        let pending = self.pending();
        let owner_hints =
            pending.range((owner.clone(), String::new())..).take_while(|((hint_owner, _), _)| hint_owner == owner);
        owner_hints.map(|((_, code), value)| Record { code: code.clone(), held: value.clone() }).collect()
    }

    /// Removes hints that were delivered to `owner`. The removal does not need to be durable, because losing it only
    /// causes a repeated handoff.
    pub(super) fn mark_delivered(&self, owner: &Arc<str>, records: Vec<Record>) {
        let mut pending = self.pending();
        for record in records {
            remove_hint(&mut pending, owner, &record);
            if let Err(error) = self.journal.append(&Event::HandedOff { owner: owner.clone(), record }) {
                tracing::warn!("could not record a completed handoff, so the hint will be sent again: {error}");
            }
        }
    }

    fn pending(&self) -> MutexGuard<'_, HintMap> {
        self.pending.lock().expect("the mutex is not poisoned")
    }
}

fn insert_hint(pending: &mut HintMap, owner: Arc<str>, record: Record) {
    let existing = pending.entry((owner, record.code)).or_insert_with(|| record.held.clone());
    if existing.version < record.held.version {
        *existing = record.held;
    }
}

/// Removes a hint, unless a newer version has been stored in the meantime.
fn remove_hint(pending: &mut HintMap, owner: &Arc<str>, record: &Record) {
    let key = (owner.clone(), record.code.clone());
    if pending.get(&key).is_some_and(|existing| existing.version <= record.held.version) {
        pending.remove(&key);
    }
}
