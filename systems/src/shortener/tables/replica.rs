//! A node's replica. It holds the tables in memory with a log on disk (`disc_copies`), the locks, and the set of active
//! replicas.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use tokio::sync::Notify;
use tokio::time::{Instant, timeout_at};

use super::lock_manager::{LockManager, LockMode, LockResult};
use super::log::{DUMP_THRESHOLD, Entry, LATEST_LOG, RecoveredState};
use super::message::{ActiveReplicas, Reply, Request, StartupPhase, Status, Tid};
use super::records::{Tables, Write};
use super::{Rule, VariantConfig};
use crate::net::peers::Peers;
use crate::node::disk::DiskError;
use crate::node::fail_stop::FailStop;
use crate::node::journal::Journal;
use crate::node::monitor::InvariantMonitor;
use crate::node::monitor::states::StateLog;
use crate::node::{Node, NodeError, spawn};
use crate::sync::Mutex;

/// The maximum time that a lock request waits in the queue.
const LOCK_TIMEOUT: Duration = Duration::from_millis(300);

/// The number of recent commits that are kept for [`Request::WhatHappened`] queries. Mnesia instead discards them after
/// a few minutes.
const MAX_RECENT_COMMITS: usize = 4096;

/// A node's replica. Clones share the same state.
#[derive(Clone)]
pub(super) struct Replica {
    pub(super) node_id: Arc<str>,
    pub(super) incarnation: u64,
    pub(super) config: VariantConfig,
    pub(super) majority_size: usize,
    pub(super) peers: Peers<Request, Reply>,
    pub(super) monitor: InvariantMonitor,
    fail_stop: FailStop,
    log: Journal<Entry>,
    state: Arc<Mutex<ReplicaState>>,
    /// Notified when a lock is released.
    lock_released: Arc<Notify>,
}

pub(super) struct ReplicaState {
    pub(super) tables: Tables,
    pub(super) phase: StartupPhase,
    /// The active replicas. During startup, these are the replicas that were active when the node went down.
    pub(super) active_replicas: ActiveReplicas,
    /// The node from which the operator has directed this node to load its tables.
    pub(super) master: Option<Arc<str>>,
    pub(super) lock_manager: LockManager,
    pub(super) rng: ChaCha8Rng,
    /// The latest status of each peer. Unresponsive peers are removed.
    pub(super) peer_statuses: BTreeMap<Arc<str>, Status>,
    /// The latest known incarnation number of each peer.
    pub(super) peer_incarnations: BTreeMap<Arc<str>, u64>,
    /// The writes of recently committed transactions.
    recent_commits: BTreeMap<Tid, Vec<Write>>,
    /// The transactions for which this node has voted yes.
    pub(super) prepared_txns: BTreeSet<Tid>,
    /// The unfinished transactions that this node coordinates.
    in_progress_txns: BTreeSet<Tid>,
    pub(super) lamport_clock: u64,
    log_length: usize,
}

impl Replica {
    /// Opens the replica from disk. The replica does not participate in transactions until its tables are loaded.
    pub(super) async fn open(node: &Node, config: VariantConfig, fail_stop: FailStop) -> Result<Replica, NodeError> {
        let (log, entries) = Journal::open(&node.disk, LATEST_LOG)?;
        let mut recovered_state = RecoveredState::default();
        recovered_state.extend(entries);
        let incarnation = node.next_incarnation(recovered_state.incarnation_count);
        log.write(&Entry::Started(incarnation)).await?;
        node.board.begin_incarnation(&node.id, LATEST_LOG, incarnation);
        let recovered_tables = &recovered_state.tables;
        node.board.check_recovered(&node.id, COMMITS_LABEL, |session| {
            recovered_tables.latest_commit(session).map(|clock| (clock, 0))
        });
        let all_nodes = || node.all_nodes().into_iter().map(|name| (name, 0)).collect();
        let state = ReplicaState {
            tables: recovered_state.tables,
            phase: StartupPhase::Starting,
            active_replicas: recovered_state.active_replicas.unwrap_or_else(all_nodes),
            master: recovered_state.master,
            lock_manager: LockManager::default(),
            rng: node.rng.clone(),
            peer_statuses: BTreeMap::new(),
            peer_incarnations: BTreeMap::new(),
            recent_commits: BTreeMap::new(),
            prepared_txns: BTreeSet::new(),
            in_progress_txns: BTreeSet::new(),
            lamport_clock: 0,
            log_length: recovered_state.entry_count,
        };
        Ok(Replica {
            node_id: node.id.clone(),
            incarnation,
            config,
            majority_size: node.majority(),
            peers: Peers::new(node),
            monitor: node.board.clone(),
            fail_stop,
            log,
            state: Arc::new(Mutex::new(state)),
            lock_released: Arc::default(),
        })
    }

    pub(super) fn state(&self) -> MutexGuard<'_, ReplicaState> {
        self.state.lock()
    }

    /// Returns the active replicas.
    pub(super) fn active_replicas(&self) -> ActiveReplicas {
        self.state().active_replicas.clone()
    }

    pub(super) fn status(&self) -> Status {
        let state = self.state();
        Status {
            incarnation: self.incarnation,
            phase: state.phase,
            copies: state.active_replicas.clone(),
            master: state.master.clone(),
        }
    }

    pub(super) fn is_running(&self) -> bool {
        self.state().phase == StartupPhase::Running
    }

    /// Unwraps the result of a disk operation. After a disk error, the node stops and this method never returns.
    pub(super) async fn ok_or_fail_stop<T>(&self, result: Result<T, DiskError>) -> T {
        self.fail_stop.unwrap_or_halt(result).await
    }

    /// Appends an entry to the log, or compacts the log if it has grown too long. The entry is durable after
    /// [`Replica::sync`]. Callers stop the node if the append fails.
    pub(super) fn append_to_log(&self, state: &mut ReplicaState, entry: &Entry) -> Result<(), DiskError> {
        state.log_length += 1;
        if state.log_length < DUMP_THRESHOLD {
            return self.log.append(entry);
        }
        self.compact_log(state)
    }

    /// Durably replaces the entire log with a snapshot of the current state.
    pub(super) fn compact_log(&self, state: &mut ReplicaState) -> Result<(), DiskError> {
        let dump_entry = Entry::Dump(state.tables.clone());
        let master_entry = state.master.clone().map(Entry::Master);
        let entries = [Entry::Started(self.incarnation), dump_entry, Entry::Active(state.active_replicas.clone())];
        state.log_length = entries.len();
        self.log.rewrite(entries.iter().chain(&master_entry))
    }

    /// Returns the log in which this node publishes the state of its replica.
    pub(super) fn state_log(&self) -> StateLog {
        StateLog::new(&self.node_id, &self.monitor)
    }

    /// Durably records the set of active replicas.
    pub(super) async fn persist_active_replicas(&self) {
        let append_result = {
            let mut state = self.state();
            let active_replicas_entry = Entry::Active(state.active_replicas.clone());
            self.append_to_log(&mut state, &active_replicas_entry)
        };
        self.ok_or_fail_stop(append_result).await;
        self.ok_or_fail_stop(self.sync().await).await;
    }

    pub(super) async fn sync(&self) -> Result<(), DiskError> {
        self.log.sync().await
    }

    /// Begins a transaction that is younger than every transaction that this node has seen.
    pub(super) fn begin_transaction(&self) -> Tid {
        let mut state = self.state();
        state.lamport_clock += 1;
        let txn_id = Tid { clock: state.lamport_clock, node: self.node_id.clone(), incarnation: self.incarnation };
        state.in_progress_txns.insert(txn_id.clone());
        txn_id
    }

    /// Marks a transaction as finished, whether it committed or aborted.
    pub(super) fn end_transaction(&self, txn_id: &Tid) {
        self.state().in_progress_txns.remove(txn_id);
    }

    /// Returns a clock value such that all older transactions of this node have finished.
    pub(super) fn oldest_active_clock(&self) -> u64 {
        let state = self.state();
        state.in_progress_txns.first().map_or(state.lamport_clock + 1, |txn_id| txn_id.clock)
    }

    /// Returns a random delay to wait before restarting a transaction.
    pub(super) fn random_backoff(&self) -> Duration {
        Duration::from_millis(self.state().rng.random_range(5..40)) * self.peers.timeout_scale()
    }
}

/// The invariant monitor's labels for the commits that must survive a restart, and for the transaction outcomes that
/// all nodes must agree on.
pub(super) const COMMITS_LABEL: &str = "commits of session";
pub(super) const TRANSACTION_LABEL: &str = "transaction";

/// Methods for locking.
impl Replica {
    /// Acquires a lock on a record or on the entire replica for a local or remote transaction.
    pub(super) async fn lock(&self, txn_id: &Tid, mode: &LockMode) -> Reply {
        let deadline = Instant::now() + LOCK_TIMEOUT * self.peers.timeout_scale();
        let mut was_queued = false;
        loop {
            {
                let mut state = self.state();
                if was_queued && !state.lock_manager.is_queued(txn_id, mode) {
                    return Reply::Restart;
                }
                match state.lock_manager.lock(txn_id, mode) {
                    LockResult::Granted => return Reply::Granted,
                    LockResult::Restart => return Reply::Restart,
                    LockResult::Queued => was_queued = true,
                }
            }
            if timeout_at(deadline, self.lock_released.notified()).await.is_err() {
                return Reply::Restart;
            }
        }
    }

    /// Releases all locks that a transaction holds on this replica.
    pub(super) fn release_locks(&self, txn_id: &Tid) {
        {
            let mut state = self.state();
            state.lock_manager.release(txn_id);
            state.prepared_txns.remove(txn_id);
        }
        self.lock_released.notify_waiters();
    }
}

/// Methods for committing and for handling node failures.
impl Replica {
    /// Applies a commit at most once and syncs it to disk. Replicas that are not in `participants` are marked as down.
    /// The log records that change before the commit, so a restarting node knows which nodes may have newer data.
    pub(super) async fn commit_locally(
        &self,
        txn_id: &Tid,
        writes: &[Write],
        participants: &BTreeSet<Arc<str>>,
    ) -> Reply {
        for (peer, incarnation) in self.active_replicas().into_iter().filter(|(name, _)| !participants.contains(name)) {
            self.mark_peer_down(&peer, incarnation);
        }
        let append_result = self.apply_commit(txn_id, writes);
        self.ok_or_fail_stop(append_result).await;
        // Trade-off in `tables-no-sync`.
        if self.config.enforces(Rule::SyncLog) {
            self.ok_or_fail_stop(self.sync().await).await;
        }
        Reply::Committed
    }

    fn apply_commit(&self, txn_id: &Tid, writes: &[Write]) -> Result<(), DiskError> {
        let mut state = self.state();
        if state.recent_commits.contains_key(txn_id) {
            return Ok(());
        }
        state.tables.apply(txn_id, writes);
        state.recent_commits.insert(txn_id.clone(), writes.to_vec());
        if state.recent_commits.len() > MAX_RECENT_COMMITS {
            state.recent_commits.pop_first();
        }
        self.append_to_log(&mut state, &Entry::Committed(txn_id.clone(), writes.to_vec()))?;
        state.tables.publish(writes.iter().filter_map(Write::code), &self.state_log().in_place(self.log.last_write()));
        Ok(())
    }

    /// Returns the writes of a committed transaction, or `None` if this node has no record of the commit.
    pub(super) fn committed_writes(&self, txn_id: &Tid) -> Option<Vec<Write>> {
        self.state().recent_commits.get(txn_id).cloned()
    }

    /// Marks an incarnation of a peer as down. Removes its replica from the active set and ends its transactions.
    pub(super) fn mark_peer_down(&self, peer: &Arc<str>, incarnation: u64) {
        {
            let mut state = self.state();
            if state.phase == StartupPhase::Starting || state.active_replicas.get(peer) != Some(&incarnation) {
                return;
            }
            state.active_replicas.remove(peer);
            if state.phase == StartupPhase::Running {
                tracing::warn!("mnesia_down from {peer}: continues without that replica");
                let active_replicas_entry = Entry::Active(state.active_replicas.clone());
                // The next commit syncs this entry. No node relies on the entry until then.
                if let Err(error) = self.append_to_log(&mut state, &active_replicas_entry) {
                    let fail_stop = self.fail_stop.clone();
                    spawn(async move { fail_stop.unwrap_or_halt(Err(error)).await });
                }
            }
        }
        self.end_orphaned_transactions(peer, incarnation);
    }

    /// Ends the transactions that were left on this replica by a peer's incarnations up to and including
    /// `last_incarnation`.
    pub(super) fn end_orphaned_transactions(&self, peer: &Arc<str>, last_incarnation: u64) {
        let orphaned_txns = self
            .state()
            .lock_manager
            .matching_transactions(|txn_id| txn_id.node == *peer && txn_id.incarnation <= last_incarnation);
        for txn_id in orphaned_txns {
            if self.state().prepared_txns.remove(&txn_id) {
                spawn(self.clone().resolve_in_doubt_txn(txn_id));
            } else {
                self.release_locks(&txn_id);
            }
        }
    }

    /// Resolves a transaction for which this node voted yes and whose coordinator is down. Commits it if any active
    /// replica has committed it, and aborts it otherwise. Source: "Recovery of Transactions".
    async fn resolve_in_doubt_txn(self, txn_id: Tid) {
        if self.committed_writes(&txn_id).is_some() {
            return self.release_locks(&txn_id);
        }
        let replies = self.call_all_active(&Request::WhatHappened(txn_id.clone())).await;
        let writes =
            replies.into_iter().find_map(|reply| if let Reply::Outcome(writes) = reply { writes } else { None });
        if let Some(writes) = writes {
            let participants = self.active_replicas().into_keys().collect();
            self.commit_locally(&txn_id, &writes, &participants).await;
        } else {
            self.monitor.check_agreement(&self.node_id, TRANSACTION_LABEL, txn_id.to_string(), "abort");
        }
        self.release_locks(&txn_id);
    }
}
