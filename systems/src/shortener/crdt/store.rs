//! A node's replica and the journal that persists it. A change is synced to disk before it is acknowledged. A version
//! vector that is adopted from a peer is synced before it is advertised.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard};

use netsplit_runtime::annotations::storage::Place;
use netsplit_runtime::causes::{ItemOperations, Parents};
use netsplit_runtime::{action, sometimes, threshold};
use serde::{Deserialize, Serialize};

use super::activity::PeerVersion;
use super::clock::HybridClock;
use super::link::Link;
use super::replica::{Chunk, ChunkLimits, Replica};
use super::variant::{MergeStrategy, VariantConfig};
use super::version::{Actor, Dot, VersionVector};
use crate::node::Node;
use crate::node::disk::DiskError;
use crate::node::journal::{Journal, JournalError};
use crate::node::lifecycle::Lifecycle;
use crate::node::monitor::states::StateLog;
use crate::operations::require_membership;
use crate::shortener::Unavailable;
use crate::sync::Mutex;

/// A journal record. Replay uses the last record of each link, and merges all version vectors.
#[derive(Debug, Serialize, Deserialize)]
enum Record {
    Link(String, Link),
    /// A link after a local change. Replay must add the dot to the version vector. If no vector covered the change,
    /// every pull would transfer the link again, forever.
    Change(String, Link, Dot),
    Seen(VersionVector),
}

/// The result of replaying the journal.
#[derive(Clone, Default)]
struct Recovered {
    replica: Replica,
    record_count: usize,
}

impl Recovered {
    fn apply(&mut self, records: Vec<Record>) {
        self.record_count += records.len();

        let mut links = BTreeMap::new();
        let mut version_vector = VersionVector::default();
        for record in records {
            match record {
                Record::Link(code, link) => _ = links.insert(code, link),
                Record::Change(code, link, dot) => {
                    links.insert(code, link);
                    version_vector.observe(dot);
                }
                Record::Seen(entries) => version_vector.merge(&entries),
            }
        }
        for (code, link) in links {
            self.replica.store_link(&code, link);
        }
        self.replica.mark_seen(&version_vector);
    }
}

/// A node's durable replica. Clones share the same state.
#[derive(Clone, Debug)]
pub(super) struct Store {
    state: Arc<Mutex<StoreState>>,
    journal: Journal<Record>,
    config: VariantConfig,
    chunk_limits: ChunkLimits,
    /// The journal is compacted when it has more than two records per link plus this many extra records.
    spare_records: usize,
    state_log: StateLog,
    /// The operation that made each change, for the debug log.
    changes: ItemOperations,
    lifecycle: Lifecycle,
}

#[derive(Debug)]
struct StoreState {
    local_actor: Actor,
    clock: HybridClock,
    replica: Replica,
    record_count: usize,
    /// Set after a failed sync. The journal's durability is then unknown until the journal is rewritten.
    sync_failed: bool,
}

/// Starts a new incarnation of `node`, and returns its actor.
fn begin_actor(node: &Node, config: VariantConfig) -> Result<Actor, JournalError> {
    let (journal, past_incarnations) = Journal::<u64>::open(&node.disk, "lives")?;
    let stored = past_incarnations.last().copied().unwrap_or_default();
    // Deliberate bug in `crdt-reused-actor`.
    let incarnation = if config.skips_lost_incarnations { node.next_incarnation(stored) } else { stored + 1 };

    // Persist the incarnation number before any change uses it. Otherwise a crash could cause the number to be reused.
    journal.rewrite([&incarnation])?;
    node.board.begin_incarnation(&node.id, "lives", incarnation);
    Ok(Actor::new(&node.id, incarnation))
}

impl Store {
    /// Starts a new incarnation of the node and loads the state that earlier incarnations saved to disk.
    pub(super) fn open(node: &Node, config: VariantConfig) -> Result<Store, JournalError> {
        let local_actor = begin_actor(node, config)?;

        let (journal, Recovered { replica, record_count }) = Journal::recover(&node.disk, "links", Recovered::apply)?;
        let mut clock = HybridClock::new(node.clock.clone());
        clock.observe(replica.latest_timestamp());

        let state_log = StateLog::new(&node.id, &node.board);
        for (code, link) in state_log.while_recording(replica.links()) {
            state_log.in_place(Place::Recovered).report_value(code, link.describe());
        }
        let state = StoreState { local_actor, clock, replica, record_count, sync_failed: false };
        let chunk_limits = ChunkLimits::of(node);
        let spare_records = threshold!(node, "spare-records", usual = 1000, small = 10);
        let changes = node.net.item_operations();
        Ok(Store {
            state: Arc::new(Mutex::new(state)),
            journal,
            config,
            chunk_limits,
            spare_records,
            state_log,
            changes,
            lifecycle: node.lifecycle.clone(),
        })
    }

    /// Makes all later changes under a new actor.
    pub(super) fn begin_new_actor(&self, node: &Node) -> Result<(), JournalError> {
        self.state().local_actor = begin_actor(node, self.config)?;
        Ok(())
    }

    /// Returns the changes that this replica is known to include.
    pub(super) fn version_vector(&self) -> VersionVector {
        self.state().replica.version_vector().clone()
    }

    /// Returns this replica's state for a link.
    pub(super) fn link(&self, code: &str) -> Link {
        self.state_log.report_read(code);
        self.state().replica.link(code)
    }

    /// Returns the entries of this replica's version vector that `other` does not cover.
    pub(super) fn version_newer_than(&self, other: &mut PeerVersion) -> VersionVector {
        self.state().replica.version_newer_than(other)
    }

    /// Returns the next chunk of links that a peer with the version vector `peer_version` is missing.
    pub(super) fn chunk_newer_than(&self, peer_version: &mut PeerVersion, after_code: Option<&str>) -> Chunk {
        self.state().replica.chunk_newer_than(peer_version, after_code, self.chunk_limits)
    }

    /// Durably updates a link under a new dot. The closure returns `Err` with its result if there is nothing to update.
    pub(super) async fn update<T>(
        &self,
        code: &str,
        apply_change: impl FnOnce(&mut Link, Dot) -> Result<T, T>,
    ) -> Result<T, Unavailable> {
        require_membership(&self.lifecycle)?;
        self.state_log.report_read(code);
        let result = {
            let mut state = self.state();
            let mut link = state.replica.link(code);
            let dot = Dot { at: state.clock.tick(), by: state.local_actor.clone() };
            let result = match apply_change(&mut link, dot.clone()) {
                Ok(result) => result,
                Err(result) => return Ok(result),
            };
            // A change that was never appended has no effect.
            self.append(&mut state, &Record::Change(code.to_owned(), link.clone(), dot.clone()))
                .map_err(|error| Unavailable::NoEffect(error.to_string()))?;
            tracing::debug!("changes its own replica of {code}, which peers will pull");
            self.changes.record((code, dot.by.node()), dot.at.0);
            self.state_log.in_place(self.journal.last_write()).report_value(code, link.describe());
            state.replica.apply_local_change(code, link, dot);
            result
        };
        self.sync().await.map_err(|error| Unavailable::MayTakeEffect(error.to_string()))?;
        Ok(result)
    }

    /// Merges links from a peer into this replica.
    pub(super) fn merge_links(&self, links: Vec<(String, Arc<Link>)>) -> Result<(), DiskError> {
        let mut state = self.state();
        for (code, remote_link) in links {
            let unknown_link = Link::default();
            let local_link = state.replica.links().get(code.as_str()).map_or(&unknown_link, Arc::as_ref);
            let merged_link = match self.config.merge_strategy {
                // Several peers usually send the same changes.
                MergeStrategy::Merge if local_link.includes(&remote_link) => continue,
                MergeStrategy::Merge => self.merge(&code, local_link, &remote_link),
                // Deliberate bug in `crdt-lossy`.
                MergeStrategy::Replace => self.replace(&code, local_link, remote_link),
                // Deliberate bug in `crdt-sum`.
                MergeStrategy::AddCounts => local_link.merged_adding_counts(&remote_link),
                // Deliberate bug in `crdt-resurrects`.
                MergeStrategy::KeepRemoved => self.merge_keeping_removed(&code, local_link, &remote_link),
            };
            if merged_link != *local_link {
                self.log_merged_changes(&code, local_link, &merged_link);
                self.append(&mut state, &Record::Link(code.clone(), merged_link.clone()))?;
                self.state_log.in_place(self.journal.last_write()).report_value(&code, merged_link.describe());
                merged_link.version_vector().iter().for_each(|(_, timestamp)| state.clock.observe(timestamp));
                state.replica.store_link(&code, merged_link);
            }
        }
        Ok(())
    }

    /// Logs each change that a merge has added to a link, under the operation that made the change.
    fn log_merged_changes(&self, code: &str, local_link: &Link, merged_link: &Link) {
        if !tracing::enabled!(tracing::Level::DEBUG) {
            return;
        }
        for (actor, latest) in merged_link.version_vector().iter() {
            let seen = local_link.version_vector().latest_timestamp(actor);
            for operation in self.changes.range((code, actor.node()), seen.0.saturating_add(1)..=latest.0) {
                Parents::of_operation(operation)
                    .in_scope(|| tracing::debug!("has pulled and merged the change of {} to {code}", actor.node()));
            }
        }
    }

    /// Merges two states of a link, and reports if the peer's target loses to the local target.
    fn merge(&self, code: &str, local_link: &Link, remote_link: &Link) -> Link {
        let merged_link = local_link.merged_with(remote_link);
        if merged_link.winning_url() != remote_link.winning_url()
            && let Some((offered, kept)) = remote_link.describe().zip(local_link.describe())
        {
            self.state_log.report_rejection(code, offered, kept);
        }
        merged_link
    }

    fn replace(&self, code: &str, local_link: &Link, remote_link: Arc<Link>) -> Link {
        if !remote_link.includes(local_link) {
            self.state_log.report_decision(
                Some(code),
                "adopted a peer's state, and dropped updates that the peer lacked".to_owned(),
            );
        }
        Arc::unwrap_or_clone(remote_link)
    }

    fn merge_keeping_removed(&self, code: &str, local_link: &Link, remote_link: &Link) -> Link {
        let merged_link = local_link.merged_keeping_removed(remote_link);
        if merged_link != *local_link && merged_link != local_link.merged_with(remote_link) {
            self.state_log
                .report_decision(Some(code), "merged a peer's state and kept a URL that had been removed".to_owned());
        }
        merged_link
    }

    /// Durably records that every change covered by `version_vector` has been merged. The version vector is advertised
    /// only after the sync, because peers never resend a change that a replica claims to have.
    pub(super) async fn mark_seen(&self, version_vector: VersionVector) -> Result<(), DiskError> {
        if self.state().replica.version_vector().includes(&version_vector) {
            return Ok(());
        }
        self.append(&mut self.state(), &Record::Seen(version_vector.clone()))?;
        self.sync().await?;
        self.state().replica.mark_seen(&version_vector);
        Ok(())
    }

    fn append(&self, state: &mut StoreState, record: &Record) -> Result<(), DiskError> {
        if state.sync_failed || state.record_count > 2 * state.replica.links().len() + self.spare_records {
            self.compact_journal(state)?;
        }
        self.journal.append(record)?;
        state.record_count += 1;
        Ok(())
    }

    /// Compacts the journal whenever a schedule asks for it.
    pub(super) async fn compact_on_request(self) {
        loop {
            action!("compact").await;
            if let Err(error) = self.compact_journal(&mut self.state()) {
                tracing::warn!("could not compact the journal: {error}");
            }
        }
    }

    /// Compacts the journal to one record per link, plus the version vector.
    fn compact_journal(&self, state: &mut StoreState) -> Result<(), DiskError> {
        sometimes!("a node compacts its journal");
        let link_records =
            state.replica.links().iter().map(|(code, link)| Record::Link(code.to_string(), Link::clone(link)));
        let records: Vec<Record> = link_records.chain([Record::Seen(state.replica.version_vector().clone())]).collect();
        self.journal.rewrite(&records)?;
        state.record_count = records.len();
        state.sync_failed = false;
        Ok(())
    }

    async fn sync(&self) -> Result<(), DiskError> {
        // Deliberate bug in `crdt-no-fsync`.
        if !self.config.sync_before_ack {
            return Ok(());
        }
        let result = self.journal.sync().await;
        self.state().sync_failed |= result.is_err();
        result
    }

    fn state(&self) -> MutexGuard<'_, StoreState> {
        self.state.lock()
    }
}
