//! Handles requests from other nodes, both as a participant in their transactions and as a source for their table
//! loads.

use std::sync::Arc;

use super::lock_manager::LockMode;
use super::message::{Reply, Request, StartupPhase, Status, Tid};
use super::records::Key;
use super::replica::Replica;

impl Replica {
    /// Handles a request from a peer or from this node.
    pub(super) async fn handle_request(&self, sender: &Arc<str>, request: Request) -> Reply {
        match request {
            Request::Ping { incarnation, oldest: oldest_active_clock } => {
                Reply::Pong(self.handle_ping(sender, incarnation, oldest_active_clock))
            }
            Request::Lock(txn_id, LockMode::Load) => self.lock_for_loading(&txn_id).await,
            Request::SendTable(txn_id) => self.handle_table_request(&txn_id),
            Request::AddActiveReplica(txn_id) => self.add_active_replica(&txn_id).await,
            Request::WhatHappened(txn_id) => {
                // Mark the coordinator as down first. Its late messages are then rejected, so this reply stays true.
                self.mark_peer_down(&txn_id.node, txn_id.incarnation);
                Reply::Outcome(self.committed_writes(&txn_id))
            }
            Request::Release(txn_id) => {
                self.release_locks(&txn_id);
                Reply::Done
            }
            Request::Lock(txn_id, _) | Request::AskCommit(txn_id, _) | Request::DoCommit(txn_id, ..)
                if !self.can_participate(&txn_id) =>
            {
                Reply::NodeNotRunning
            }
            Request::Lock(txn_id, mode) => self.lock(&txn_id, &mode).await,
            Request::AskCommit(txn_id, keys) => self.vote(&txn_id, keys),
            Request::DoCommit(txn_id, writes, participants) => {
                self.commit_locally(&txn_id, &writes, &participants).await
            }
        }
    }

    /// Returns whether this node has loaded its tables and considers the transaction's coordinator active. Also
    /// advances the Lamport clock.
    fn can_participate(&self, txn_id: &Tid) -> bool {
        let mut state = self.state();
        state.lamport_clock = state.lamport_clock.max(txn_id.clock);
        state.phase != StartupPhase::Starting && state.active_replicas.get(&txn_id.node) == Some(&txn_id.incarnation)
    }

    /// Records a peer's incarnation number. A new incarnation means that the peer restarted, so its earlier
    /// incarnations are marked as down.
    pub(super) fn observe_incarnation(&self, peer: &Arc<str>, incarnation: u64) {
        let old_incarnation = {
            let mut state = self.state();
            let latest_incarnation = state.peer_incarnations.entry(peer.clone()).or_default();
            if *latest_incarnation >= incarnation {
                return;
            }
            *latest_incarnation = incarnation;
            state.active_replicas.get(peer).copied().filter(|old_incarnation| *old_incarnation != incarnation)
        };
        if let Some(old_incarnation) = old_incarnation {
            self.mark_peer_down(peer, old_incarnation);
        }
        self.end_orphaned_transactions(peer, incarnation - 1);
    }

    fn handle_ping(&self, sender: &Arc<str>, incarnation: u64, oldest_active_clock: u64) -> Status {
        self.observe_incarnation(sender, incarnation);
        let has_ended = |txn_id: &Tid| {
            txn_id.node == *sender && txn_id.incarnation == incarnation && txn_id.clock < oldest_active_clock
        };
        let ended_transactions = self.state().lock_manager.matching_transactions(has_ended);
        for txn_id in ended_transactions {
            self.release_locks(&txn_id);
        }
        self.status()
    }

    /// Votes yes if the transaction still holds its write locks. The locks are gone if this node has marked the
    /// coordinator as down.
    fn vote(&self, txn_id: &Tid, keys: Vec<Key>) -> Reply {
        let mut state = self.state();
        if !keys.into_iter().all(|key| state.lock_manager.holds(txn_id, &LockMode::Write(key))) {
            return Reply::VoteNo;
        }
        state.prepared_txns.insert(txn_id.clone());
        Reply::VoteYes
    }

    async fn lock_for_loading(&self, txn_id: &Tid) -> Reply {
        self.observe_incarnation(&txn_id.node, txn_id.incarnation);
        if self.is_running() { self.lock(txn_id, &LockMode::Load).await } else { Reply::NodeNotRunning }
    }

    fn handle_table_request(&self, txn_id: &Tid) -> Reply {
        let state = self.state();
        if !state.lock_manager.holds(txn_id, &LockMode::Load) {
            return Reply::NodeNotRunning;
        }
        Reply::Table(Box::new(state.tables.clone()), state.active_replicas.clone())
    }

    /// Adds a newly loaded replica to the active set. The change is synced to disk before the replica is used.
    async fn add_active_replica(&self, txn_id: &Tid) -> Reply {
        if txn_id.node == self.node_id {
            return Reply::Done;
        }
        {
            let mut state = self.state();
            if !state.lock_manager.holds(txn_id, &LockMode::Load) {
                return Reply::NodeNotRunning;
            }
            state.active_replicas.insert(txn_id.node.clone(), txn_id.incarnation);
        }
        self.persist_active_replicas().await;
        Reply::Done
    }
}
