//! What a node answers to others: as a participant in their transactions, and while they load a copy.

use std::sync::Arc;

use super::locker::Mode;
use super::message::{Phase, Reply, Request, Status, Tid};
use super::records::Key;
use super::replica::Replica;

impl Replica {
    /// Answers another node, or this one itself.
    pub(super) async fn handle_request(&self, from: &Arc<str>, request: Request) -> Reply {
        match request {
            Request::Ping { incarnation, oldest } => Reply::Pong(self.handle_ping(from, incarnation, oldest)),
            Request::Lock(tid, Mode::Load) => self.lock_for_loading(&tid).await,
            Request::SendTable(tid) => self.send_table(&tid),
            Request::AddActiveReplica(tid) => self.add_active_replica(&tid).await,
            Request::WhatHappened(tid) => {
                // What that node still says comes too late from now on: the answer stays true.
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

    /// Whether this node and the coordinator take each other for active. Every message with a transaction brings the Lamport clock on.
    fn can_participate(&self, tid: &Tid) -> bool {
        let mut state = self.state();
        state.clock = state.clock.max(tid.clock);
        state.phase != Phase::Starting && state.copies.get(&tid.node) == Some(&tid.incarnation)
    }

    /// Hears of a node, perhaps that it was started again: then what it was before is gone.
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

    /// Yes, if the locks are still there: they are not if this node had taken the coordinator for dead.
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

    /// Takes a copy that was just loaded into the active ones. That is on the disk before the copy is used.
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
