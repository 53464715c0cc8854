//! Hinted handoff. A node durably stores the writes for unreachable replicas as hints until it can deliver them.
//!
//! Source: `DeCandia` et al. 2007 (Dynamo), section 4.6. As in Cassandra, the coordinator stores the hint. In a sloppy
//! quorum, the hint also counts as an acknowledgment.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::message::{Reply, Request};
use super::replica::{Record, Replica};
use super::version::Versioned;
use crate::node::Node;
use crate::node::fail_stop::FailStop;
use crate::node::journal::{Journal, JournalError};
use crate::sync::Mutex;

/// A journal record for storing or delivering a hint.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum HintEvent {
    /// A hint was stored for the replica `owner`.
    Kept { owner: Arc<str>, record: Record },
    /// A hint was delivered to the replica `owner`.
    HandedOff { owner: Arc<str>, record: Record },
}

impl HintEvent {
    fn hint_stored(owner: &Arc<str>, code: &str, value: &Versioned) -> HintEvent {
        HintEvent::Kept { owner: owner.clone(), record: Record { code: code.to_owned(), held: value.clone() } }
    }
}

/// A node's hints. Clones share the same state.
#[derive(Clone)]
pub(super) struct HintStore {
    journal: Journal<HintEvent>,
    pending_hints: Arc<Mutex<HintMap>>,
    fail_stop: FailStop,
}

/// The highest hinted version for each owner and link code.
type HintMap = BTreeMap<(Arc<str>, String), Versioned>;

impl HintStore {
    /// Loads the hints from earlier incarnations, and [resends](HintStore::resend_all) the records of the local replica.
    pub(super) fn open(node: &Node, replica: &Replica, fail_stop: FailStop) -> Result<HintStore, JournalError> {
        let (journal, events) = Journal::open(&node.disk, "hints")?;
        let mut pending_hints = HintMap::new();
        for event in events {
            match event {
                HintEvent::Kept { owner, record } => insert_hint(&mut pending_hints, owner, record),
                HintEvent::HandedOff { owner, record } => remove_hint(&mut pending_hints, &owner, &record),
            }
        }
        // An earlier incarnation may have left hints in the page cache. Make them durable before serving them.
        let events: Vec<HintEvent> =
            pending_hints.iter().map(|((owner, code), value)| HintEvent::hint_stored(owner, code, value)).collect();
        journal.rewrite(&events)?;

        let hints = HintStore { journal, pending_hints: Arc::new(Mutex::new(pending_hints)), fail_stop };
        hints.resend_all(&node.peers, replica);
        Ok(hints)
    }

    /// Creates a hint for every peer from each record of `replica`. A crash of any node may have interrupted the replication
    /// of a record, and some replicas might otherwise never receive it.
    pub(super) fn resend_all(&self, peers: &[Arc<str>], replica: &Replica) {
        let mut pending_hints = self.pending_hints.lock();
        for peer in peers {
            for record in replica.records() {
                insert_hint(&mut pending_hints, peer.clone(), record);
            }
        }
    }

    /// Handles a request on behalf of the unreachable replica `owner`. Returns `None` if the journal append fails.
    pub(super) async fn reply_on_behalf_of(&self, owner: &Arc<str>, request: Request) -> Option<Reply> {
        match request {
            Request::Query(code) => Some(Reply::Held(self.pending_hints.lock().get(&(owner.clone(), code)).cloned())),
            Request::Store(records) => {
                for record in &records {
                    self.journal.append(&HintEvent::Kept { owner: owner.clone(), record: record.clone() }).ok()?;
                }
                self.fail_stop.unwrap_or_halt(self.journal.sync().await).await;
                let mut pending_hints = self.pending_hints.lock();
                for record in records {
                    insert_hint(&mut pending_hints, owner.clone(), record);
                }
                Some(Reply::Stored)
            }
            Request::Restarted | Request::Copy(_) => None,
        }
    }

    /// Returns all pending hints for `owner`.
    pub(super) fn pending_for(&self, owner: &Arc<str>) -> Vec<Record> {
        let pending_hints = self.pending_hints.lock();
        let owner_hints = pending_hints
            .range((owner.clone(), String::new())..)
            .take_while(|((hint_owner, _), _)| hint_owner == owner);
        owner_hints.map(|((_, code), value)| Record { code: code.clone(), held: value.clone() }).collect()
    }

    /// Removes hints that were delivered to `owner`. The removal does not need to be durable, because losing it only
    /// causes a repeated handoff.
    pub(super) fn mark_delivered(&self, owner: &Arc<str>, records: Vec<Record>) {
        let mut pending_hints = self.pending_hints.lock();
        for record in records {
            remove_hint(&mut pending_hints, owner, &record);
            if let Err(error) = self.journal.append(&HintEvent::HandedOff { owner: owner.clone(), record }) {
                tracing::warn!("could not record a completed handoff, so the hint will be sent again: {error}");
            }
        }
    }
}

fn insert_hint(pending_hints: &mut HintMap, owner: Arc<str>, record: Record) {
    let existing_hint = pending_hints.entry((owner, record.code)).or_insert_with(|| record.held.clone());
    if existing_hint.version < record.held.version {
        *existing_hint = record.held;
    }
}

/// Removes a hint, unless a newer version has been stored in the meantime.
fn remove_hint(pending_hints: &mut HintMap, owner: &Arc<str>, record: &Record) {
    let key = (owner.clone(), record.code.clone());
    if pending_hints.get(&key).is_some_and(|existing_hint| existing_hint.version <= record.held.version) {
        pending_hints.remove(&key);
    }
}
