//! A node's replica. It holds the tables in memory with a log on disk (`disc_copies`), the locks, and the set of active
//! replicas.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use rand::Rng;
use rand_chacha::ChaCha8Rng;
use tokio::sync::Notify;
use tokio::time::{Instant, timeout_at};

use super::locker::{LockResult, Locker, Mode};
use super::log::{DUMP_THRESHOLD, Entry, LATEST_LOG, RecoveredState};
use super::message::{ActiveReplicas, Phase, Reply, Request, Status, Tid};
use super::records::{Tables, Write};
use super::{Rule, Rules};
use crate::net::peers::Peers;
use crate::node::disk::DiskError;
use crate::node::fail_stop::FailStop;
use crate::node::journal::Journal;
use crate::node::monitor::InvariantMonitor;
use crate::node::monitor::states::StateLog;
use crate::node::{Node, NodeError, spawn};

/// The maximum time that a lock request waits in the queue.
const LOCK_TIMEOUT: Duration = Duration::from_millis(300);

/// The number of recent commits that are kept for [`Request::WhatHappened`] queries. Mnesia instead discards them after
/// a few minutes.
const MAX_OUTCOMES: usize = 4096;

/// A node's replica. Clones share the same state.
#[derive(Clone)]
pub(super) struct Replica {
    pub(super) node_id: Arc<str>,
    pub(super) incarnation: u64,
    pub(super) rules: Rules,
    pub(super) majority: usize,
    pub(super) peers: Peers<Request, Reply>,
    pub(super) monitor: InvariantMonitor,
    fail_stop: FailStop,
    log: Journal<Entry>,
    state: Arc<Mutex<State>>,
    /// Notified when a lock is released.
    lock_released: Arc<Notify>,
}

pub(super) struct State {
    pub(super) tables: Tables,
    pub(super) phase: Phase,
    /// The active replicas. During startup, these are the replicas that were active when the node went down.
    pub(super) copies: ActiveReplicas,
    pub(super) master: Option<Arc<str>>,
    pub(super) locker: Locker,
    pub(super) rng: ChaCha8Rng,
    /// The latest status of each peer. Unresponsive peers are removed.
    pub(super) peer_statuses: BTreeMap<Arc<str>, Status>,
    /// The latest known incarnation number of each peer.
    pub(super) peer_incarnations: BTreeMap<Arc<str>, u64>,
    /// The writes of recently committed transactions.
    outcomes: BTreeMap<Tid, Vec<Write>>,
    /// The transactions for which this node has voted yes.
    pub(super) prepared: BTreeSet<Tid>,
    /// The unfinished transactions that this node coordinates.
    in_progress: BTreeSet<Tid>,
    pub(super) clock: u64,
    log_length: usize,
}

impl Replica {
    /// Opens the replica from disk. The replica does not participate in transactions until its tables are loaded.
    pub(super) async fn open(node: &Node, rules: Rules, fail_stop: FailStop) -> Result<Replica, NodeError> {
        let (log, entries) = Journal::open(&node.disk, LATEST_LOG)?;
        let mut recovered = RecoveredState::default();
        recovered.extend(entries);
        let incarnation = recovered.incarnations + 1;
        log.write(&Entry::Started(incarnation)).await?;
        node.board.begin_incarnation(&node.id, LATEST_LOG, incarnation);
        let recovered_tables = &recovered.tables;
        node.board.check_recovered(&node.id, COMMITS, |session| {
            recovered_tables.latest_commit(session).map(|clock| (clock, 0))
        });
        let all_nodes = || node.all_nodes().into_iter().map(|name| (name, 0)).collect();
        let state = State {
            tables: recovered.tables,
            phase: Phase::Starting,
            copies: recovered.active.unwrap_or_else(all_nodes),
            master: recovered.master,
            locker: Locker::default(),
            rng: node.rng.clone(),
            peer_statuses: BTreeMap::new(),
            peer_incarnations: BTreeMap::new(),
            outcomes: BTreeMap::new(),
            prepared: BTreeSet::new(),
            in_progress: BTreeSet::new(),
            clock: 0,
            log_length: recovered.entry_count,
        };
        Ok(Replica {
            node_id: node.id.clone(),
            incarnation,
            rules,
            majority: node.majority(),
            peers: Peers::new(node),
            monitor: node.board.clone(),
            fail_stop,
            log,
            state: Arc::new(Mutex::new(state)),
            lock_released: Arc::default(),
        })
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("the mutex is not poisoned")
    }

    /// Returns the active replicas.
    pub(super) fn active_replicas(&self) -> ActiveReplicas {
        self.state().copies.clone()
    }

    pub(super) fn status(&self) -> Status {
        let State { phase, copies, master, .. } = &*self.state();
        let (copies, master) = (copies.clone(), master.clone());
        Status { incarnation: self.incarnation, phase: *phase, copies, master }
    }

    pub(super) fn is_running(&self) -> bool {
        self.state().phase == Phase::Running
    }

    /// Unwraps the result of a disk operation. After a disk error, the node stops and this method never returns.
    pub(super) async fn ok_or_fail_stop<T>(&self, result: Result<T, DiskError>) -> T {
        self.fail_stop.unwrap_or_halt(result).await
    }

    /// Appends an entry to the log, or compacts the log if it has grown too long. The entry is durable after
    /// [`Replica::sync`]. Callers stop the node if the append fails.
    pub(super) fn append_to_log(&self, state: &mut State, entry: &Entry) -> Result<(), DiskError> {
        state.log_length += 1;
        if state.log_length < DUMP_THRESHOLD {
            return self.log.append(entry);
        }
        self.dump(state)
    }

    /// Durably replaces the entire log with a snapshot of the current state.
    pub(super) fn dump(&self, state: &mut State) -> Result<(), DiskError> {
        let tables = Entry::Dump(state.tables.clone());
        let master = state.master.clone().map(Entry::Master);
        let entries = [Entry::Started(self.incarnation), tables, Entry::Active(state.copies.clone())];
        state.log_length = entries.len();
        self.log.rewrite(entries.iter().chain(&master))
    }

    /// Returns the log in which this node publishes the state of its replica.
    pub(super) fn state_log(&self) -> StateLog {
        StateLog::new(&self.node_id, &self.monitor)
    }

    /// Durably records the set of active replicas.
    pub(super) async fn persist_active_replicas(&self) {
        let append_result = {
            let mut state = self.state();
            let active = Entry::Active(state.copies.clone());
            self.append_to_log(&mut state, &active)
        };
        self.ok_or_fail_stop(append_result).await;
        self.ok_or_fail_stop(self.sync().await).await;
    }

    pub(super) async fn sync(&self) -> Result<(), DiskError> {
        self.log.sync().await
    }

    /// Begins a transaction that is younger than every transaction that this node has seen.
    pub(super) fn begin(&self) -> Tid {
        let mut state = self.state();
        state.clock += 1;
        let tid = Tid { clock: state.clock, node: self.node_id.clone(), incarnation: self.incarnation };
        state.in_progress.insert(tid.clone());
        tid
    }

    /// Marks a transaction as finished, whether it committed or aborted.
    pub(super) fn end(&self, tid: &Tid) {
        self.state().in_progress.remove(tid);
    }

    /// Returns a clock value such that all older transactions of this node have finished.
    pub(super) fn oldest_active_clock(&self) -> u64 {
        let state = self.state();
        state.in_progress.first().map_or(state.clock + 1, |tid| tid.clock)
    }

    /// Returns a random delay to wait before restarting a transaction.
    pub(super) fn random_backoff(&self) -> Duration {
        Duration::from_millis(self.state().rng.random_range(5..40))
    }
}

/// The invariant monitor's labels for the commits that must survive a restart, and for the transaction outcomes that
/// all nodes must agree on.
pub(super) const COMMITS: &str = "commits of session";
pub(super) const TRANSACTION: &str = "transaction";

/// Methods for locking.
impl Replica {
    /// Acquires a lock on a record or on the entire replica for a local or remote transaction.
    pub(super) async fn lock(&self, tid: &Tid, mode: &Mode) -> Reply {
        let deadline = Instant::now() + LOCK_TIMEOUT;
        let mut was_queued = false;
        loop {
            {
                let mut state = self.state();
                if was_queued && !state.locker.is_queued(tid, mode) {
                    return Reply::Restart;
                }
                match state.locker.lock(tid, mode) {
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
    pub(super) fn release(&self, tid: &Tid) {
        {
            let mut state = self.state();
            state.locker.release(tid);
            state.prepared.remove(tid);
        }
        self.lock_released.notify_waiters();
    }
}

/// Methods for committing and for handling node failures.
impl Replica {
    /// Applies a commit at most once and syncs it to disk. Replicas that are not in `participants` are marked as down.
    /// The log records that change before the commit, so a restarting node knows which nodes may have newer data.
    pub(super) async fn do_commit(&self, tid: &Tid, writes: &[Write], participants: &BTreeSet<Arc<str>>) -> Reply {
        for (peer, incarnation) in self.active_replicas().into_iter().filter(|(name, _)| !participants.contains(name)) {
            self.mnesia_down(&peer, incarnation);
        }
        let append_result = self.apply_commit(tid, writes);
        self.ok_or_fail_stop(append_result).await;
        // Deliberate bug in `tables-no-sync`.
        if self.rules.enforces(Rule::SyncLog) {
            self.ok_or_fail_stop(self.sync().await).await;
        }
        Reply::Committed
    }

    fn apply_commit(&self, tid: &Tid, writes: &[Write]) -> Result<(), DiskError> {
        let mut state = self.state();
        if state.outcomes.contains_key(tid) {
            return Ok(());
        }
        state.tables.apply(tid, writes);
        state.tables.publish(writes.iter().filter_map(Write::code), &self.state_log());
        state.outcomes.insert(tid.clone(), writes.to_vec());
        if state.outcomes.len() > MAX_OUTCOMES {
            state.outcomes.pop_first();
        }
        self.append_to_log(&mut state, &Entry::Committed(tid.clone(), writes.to_vec()))
    }

    /// Returns the writes of a committed transaction, or `None` if this node has no record of the commit.
    pub(super) fn outcome(&self, tid: &Tid) -> Option<Vec<Write>> {
        self.state().outcomes.get(tid).cloned()
    }

    /// Marks an incarnation of a peer as down. Removes its replica from the active set and ends its transactions.
    pub(super) fn mnesia_down(&self, peer: &Arc<str>, incarnation: u64) {
        {
            let mut state = self.state();
            if state.phase == Phase::Starting || state.copies.get(peer) != Some(&incarnation) {
                return;
            }
            state.copies.remove(peer);
            if state.phase == Phase::Running {
                tracing::warn!("mnesia_down from {peer}: continues without that replica");
                let active = Entry::Active(state.copies.clone());
                // The next commit syncs this entry. No node relies on the entry until then.
                if let Err(error) = self.append_to_log(&mut state, &active) {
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
        let orphans =
            self.state().locker.matching_transactions(|tid| tid.node == *peer && tid.incarnation <= last_incarnation);
        for tid in orphans {
            if self.state().prepared.remove(&tid) {
                spawn(self.clone().recover(tid));
            } else {
                self.release(&tid);
            }
        }
    }

    /// Resolves a transaction for which this node voted yes and whose coordinator is down. Commits it if any active
    /// replica has committed it, and aborts it otherwise. Source: "Recovery of Transactions".
    async fn recover(self, tid: Tid) {
        if self.outcome(&tid).is_some() {
            return self.release(&tid);
        }
        let replies = self.call_all_active(&Request::WhatHappened(tid.clone())).await;
        let writes =
            replies.into_iter().find_map(|reply| if let Reply::Outcome(writes) = reply { writes } else { None });
        if let Some(writes) = writes {
            let participants = self.active_replicas().into_keys().collect();
            self.do_commit(&tid, &writes, &participants).await;
        } else {
            self.monitor.check_agreement(&self.node_id, TRANSACTION, tid.to_string(), "abort");
        }
        self.release(&tid);
    }
}
