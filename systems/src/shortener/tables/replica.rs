//! A node's copy of the tables: in memory, with a log on the disk (`disc_copies`), its locks, and the set of copies that are active.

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

/// How long a request for a lock is kept in the queue.
const LOCK_TIMEOUT: Duration = Duration::from_millis(300);

/// So many outcomes are known to who asks what happened; Mnesia forgets them after some minutes.
const MAX_OUTCOMES: usize = 4096;

/// A node's copy; clones are the same.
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
    /// A lock was given back.
    lock_released: Arc<Notify>,
}

pub(super) struct State {
    pub(super) tables: Tables,
    pub(super) phase: Phase,
    /// While the node starts: those that were active when it went down.
    pub(super) copies: ActiveReplicas,
    pub(super) master: Option<Arc<str>>,
    pub(super) locker: Locker,
    pub(super) rng: ChaCha8Rng,
    /// What other nodes said of themselves last; nothing of those that don't answer.
    pub(super) peer_statuses: BTreeMap<Arc<str>, Status>,
    /// The latest incarnation of every other node that was met.
    pub(super) peer_incarnations: BTreeMap<Arc<str>, u64>,
    /// What was committed lately.
    outcomes: BTreeMap<Tid, Vec<Write>>,
    /// Transactions of others that this node has said yes to.
    pub(super) prepared: BTreeSet<Tid>,
    /// This node's own transactions that have not ended.
    in_progress: BTreeSet<Tid>,
    pub(super) clock: u64,
    log_length: usize,
}

impl Replica {
    /// The copy as the disk has it. It takes part in nothing before it is loaded.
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

    /// The copies that are active.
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

    /// What the disk gave; of one that has failed nobody gets an answer.
    pub(super) async fn ok_or_fail_stop<T>(&self, result: Result<T, DiskError>) -> T {
        self.fail_stop.unwrap_or_halt(result).await
    }

    /// Appends to the log; durable after [`Replica::sync`]. A disk that takes nothing ends the node there.
    pub(super) fn append_to_log(&self, state: &mut State, entry: &Entry) -> Result<(), DiskError> {
        state.log_length += 1;
        if state.log_length < DUMP_THRESHOLD {
            return self.log.append(entry);
        }
        self.dump(state)
    }

    /// Puts what the node knows now in the place of the whole log, durably.
    pub(super) fn dump(&self, state: &mut State) -> Result<(), DiskError> {
        let tables = Entry::Dump(state.tables.clone());
        let master = state.master.clone().map(Entry::Master);
        let entries = [Entry::Started(self.incarnation), tables, Entry::Active(state.copies.clone())];
        state.log_length = entries.len();
        self.log.rewrite(entries.iter().chain(&master))
    }

    /// Where this node says what its copy holds.
    pub(super) fn state_log(&self) -> StateLog {
        StateLog::new(&self.node_id, &self.monitor)
    }

    /// Has the disk know which copies are active.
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

    /// Begins a transaction, younger than all that this node has heard of.
    pub(super) fn begin(&self) -> Tid {
        let mut state = self.state();
        state.clock += 1;
        let tid = Tid { clock: state.clock, node: self.node_id.clone(), incarnation: self.incarnation };
        state.in_progress.insert(tid.clone());
        tid
    }

    /// The transaction has ended, whatever came of it.
    pub(super) fn end(&self, tid: &Tid) {
        self.state().in_progress.remove(tid);
    }

    /// No transaction of this node that is older has not ended.
    pub(super) fn oldest_active_clock(&self) -> u64 {
        let state = self.state();
        state.in_progress.first().map_or(state.clock + 1, |tid| tid.clock)
    }

    /// A time to sleep before a transaction begins again.
    pub(super) fn random_backoff(&self) -> Duration {
        Duration::from_millis(self.state().rng.random_range(5..40))
    }
}

/// What a node must know after a restart, because another counts on it, and what all nodes must end alike, as the monitor names them.
pub(super) const COMMITS: &str = "commits of session";
pub(super) const TRANSACTION: &str = "transaction";

/// Locks.
impl Replica {
    /// Locks a record of this copy, or the copy, for a transaction of any node.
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

    /// Gives back what a transaction has locked here.
    pub(super) fn release(&self, tid: &Tid) {
        {
            let mut state = self.state();
            state.locker.release(tid);
            state.prepared.remove(tid);
        }
        self.lock_released.notify_waiters();
    }
}

/// Commits, and nodes that are gone.
impl Replica {
    /// Carries out a commit, once; it is on the disk when this returns. Copies that did not take part are active no more, and the log
    /// says so before it has the commit: a node that starts finds there who may know more than it does.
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

    /// What was committed; `None` if nothing was.
    pub(super) fn outcome(&self, tid: &Tid) -> Option<Vec<Write>> {
        self.state().outcomes.get(tid).cloned()
    }

    /// This incarnation of a node is taken for dead: its copy is active no more, and its transactions end.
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
                // The next commit syncs it: without one nobody relies on it.
                if let Err(error) = self.append_to_log(&mut state, &active) {
                    let fail_stop = self.fail_stop.clone();
                    spawn(async move { fail_stop.unwrap_or_halt(Err(error)).await });
                }
            }
        }
        self.end_orphaned_transactions(peer, incarnation);
    }

    /// Ends the transactions that a node's incarnations up to this one have left here.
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

    /// The coordinator is gone, and this node has said yes: what the others did decides. Source: "Recovery of Transactions".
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
