//! Handles requests from other nodes, both as a participant in their transactions and as a source for their table
//! loads.

use std::sync::Arc;

use super::locker::Mode;
use super::message::{Phase, Reply, Request, Status, Tid};
use super::records::Key;
use super::replica::Replica;

impl Replica {
    /// Handles a request from a peer or from this node.
    pub(super) async fn handle_request(&self, from: &Arc<str>, request: Request) -> Reply {
        match request {
            Request::Ping { incarnation, oldest } => Reply::Pong(self.handle_ping(from, incarnation, oldest)),
            Request::Lock(tid, Mode::Load) => self.lock_for_loading(&tid).await,
            Request::SendTable(tid) => self.send_table(&tid),
            Request::AddActiveReplica(tid) => self.add_active_replica(&tid).await,
            Request::WhatHappened(tid) => {
                // Mark the coordinator as down first. Its late messages are then rejected, so this reply stays true.
                self.mnesia_down(&tid.node, tid.incarnation);
                Reply::Outcome(self.outcome(&tid))
            }
            Request::Release(tid) => {
                self.release(&tid);
                Reply::Done
            }
            Request::Lock(tid, _) | Request::AskCommit(tid, _) | Request::DoCommit(tid, ..)
                if !self.can_participate(&tid) =>
            {
                Reply::NodeNotRunning
            }
            Request::Lock(tid, mode) => self.lock(&tid, &mode).await,
            Request::AskCommit(tid, keys) => self.vote(&tid, keys),
            Request::DoCommit(tid, writes, participants) => self.do_commit(&tid, &writes, &participants).await,
        }
    }

    /// Returns whether this node has loaded its tables and considers the transaction's coordinator active. Also
    /// advances the Lamport clock.
    fn can_participate(&self, tid: &Tid) -> bool {
        let mut state = self.state();
        state.clock = state.clock.max(tid.clock);
        state.phase != Phase::Starting && state.copies.get(&tid.node) == Some(&tid.incarnation)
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
            state.copies.get(peer).copied().filter(|old_incarnation| *old_incarnation != incarnation)
        };
        if let Some(old_incarnation) = old_incarnation {
            self.mnesia_down(peer, old_incarnation);
        }
        self.end_orphaned_transactions(peer, incarnation - 1);
    }

    fn handle_ping(&self, from: &Arc<str>, incarnation: u64, oldest: u64) -> Status {
        self.observe_incarnation(from, incarnation);
        let has_ended = |tid: &Tid| tid.node == *from && tid.incarnation == incarnation && tid.clock < oldest;
        let ended_transactions = self.state().locker.matching_transactions(has_ended);
        for tid in ended_transactions {
            self.release(&tid);
        }
        self.status()
    }

    /// Votes yes if the transaction still holds its write locks. The locks are gone if this node has marked the
    /// coordinator as down.
    fn vote(&self, tid: &Tid, keys: Vec<Key>) -> Reply {
        let mut state = self.state();
        if !keys.into_iter().all(|key| state.locker.holds(tid, &Mode::Write(key))) {
            return Reply::VoteNo;
        }
        state.prepared.insert(tid.clone());
        Reply::VoteYes
    }

    async fn lock_for_loading(&self, tid: &Tid) -> Reply {
        self.observe_incarnation(&tid.node, tid.incarnation);
        if self.is_running() { self.lock(tid, &Mode::Load).await } else { Reply::NodeNotRunning }
    }

    fn send_table(&self, tid: &Tid) -> Reply {
        let state = self.state();
        if !state.locker.holds(tid, &Mode::Load) {
            return Reply::NodeNotRunning;
        }
        Reply::Table(Box::new(state.tables.clone()), state.copies.clone())
    }

    /// Adds a newly loaded replica to the active set. The change is synced to disk before the replica is used.
    async fn add_active_replica(&self, tid: &Tid) -> Reply {
        if tid.node == self.node_id {
            return Reply::Done;
        }
        {
            let mut state = self.state();
            if !state.locker.holds(tid, &Mode::Load) {
                return Reply::NodeNotRunning;
            }
            state.copies.insert(tid.node.clone(), tid.incarnation);
        }
        self.persist_active_replicas().await;
        Reply::Done
    }
}
