//! The coordinator role for transactions (`mnesia:sync_transaction/1`) and dirty operations (`sync_dirty`).
//!
//! A transaction acquires locks as it reads. The coordinator then collects votes from all active replicas and sends
//! them the commit. It releases the locks once the commit is on every disk, so no single crash can undo a visible
//! commit. Any conflict or failure before the commit restarts the transaction.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout_at};

use super::Rule;
use super::functions::evaluate;
use super::locker::Mode;
use super::message::{ActiveReplicas, Reply, Request, Tid};
use super::records::{ClientLock, Key, Link, Write};
use super::replica::{COMMITS, Replica, TRANSACTION};
use crate::node::spawn;
use crate::shortener::Unavailable;
use crate::shortener::commands::Execute;
use crate::shortener::machine::{Command, Outcome};

/// The time limit for a transaction to reach its commit, including restarts. Clients time out after one second. By
/// default, Mnesia retries indefinitely.
const TRANSACTION_TIMEOUT: Duration = Duration::from_millis(700);

/// The timeout for a request to another replica.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(500);

/// The delay before retrying a replica that did not reply but has not been marked as down.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// The error message for requests that arrive while a node is starting.
const NOT_LOADED: &str = "the tables are not loaded";

/// The reason why a transaction attempt stopped.
#[derive(Debug)]
pub(super) enum Abort {
    /// The transaction releases its locks and restarts.
    Restart,
    /// The transaction ends with this error.
    Reason(Unavailable),
}

/// The context of a running transaction function, which buffers its writes.
pub(super) struct Activity {
    replica: Replica,
    tid: Tid,
    writes: Vec<Write>,
    /// Whether the transaction has requested locks only on the local replica.
    is_local: bool,
}

impl Activity {
    /// Takes a read lock on the local replica and returns the link's record, like `mnesia:read/1`.
    pub(super) async fn read(&self, code: &str) -> Result<Link, Abort> {
        // Deliberate bug in `tables-dirty-read`.
        if self.replica.rules.enforces(Rule::LockReads) {
            match self.replica.lock(&self.tid, &Mode::Read(Key::Link(code.into()))).await {
                Reply::Granted => {}
                _ => return Err(Abort::Restart),
            }
        }
        Ok(self.replica.state().tables.link(code))
    }

    /// Takes a write lock on every active replica and returns the link's record, like `mnesia:wread/1`.
    pub(super) async fn read_for_update(&mut self, code: &str) -> Result<Link, Abort> {
        self.write_lock(Key::Link(code.into())).await?;
        Ok(self.replica.state().tables.link(code))
    }

    /// Takes a write lock on every active replica and returns a record from the `lock` table.
    pub(super) async fn read_client_lock_for_update(&mut self, name: &str) -> Result<ClientLock, Abort> {
        self.write_lock(Key::Lock(name.into())).await?;
        Ok(self.replica.state().tables.lock(name))
    }

    /// Buffers a write that takes effect at commit, like `mnesia:write/1`.
    pub(super) fn write(&mut self, write: Write) {
        self.writes.push(write);
    }

    async fn write_lock(&mut self, key: Key) -> Result<(), Abort> {
        self.replica.check_majority()?;
        let (copies, mode) = (self.replica.active_replicas(), Mode::Write(key));
        // Deliberate bug in `tables-local-lock`.
        if !self.replica.rules.enforces(Rule::LockEveryCopy) {
            let reply = self.replica.lock(&self.tid, &mode).await;
            return if matches!(reply, Reply::Granted) { Ok(()) } else { Err(Abort::Restart) };
        }
        self.is_local = false;
        let replies = self.replica.call_each(&copies, &Request::Lock(self.tid.clone(), mode)).await;
        // A replica that became active in the meantime has not granted the lock, so the active set must be unchanged.
        let is_locked = replies.iter().all(|reply| matches!(reply, Some(Reply::Granted)));
        if is_locked && copies == self.replica.active_replicas() { Ok(()) } else { Err(Abort::Restart) }
    }
}

impl Replica {
    /// Sends a request to a replica, which may be the local replica. Returns `None` if there is no reply. A peer that
    /// is not running or has marked this node as down is marked as down in turn.
    pub(super) async fn call(&self, peer: &Arc<str>, incarnation: u64, request: Request) -> Option<Reply> {
        if *peer == self.node_id {
            return Some(self.handle_request(peer, request).await);
        }
        match self.peers.request(peer, request, REQUEST_TIMEOUT).await {
            Ok(Reply::NodeNotRunning) => {
                self.mnesia_down(peer, incarnation);
                None
            }
            reply => reply.ok(),
        }
    }

    /// Sends a request to the given replicas concurrently and returns the replies in the same order.
    pub(super) async fn call_each(&self, copies: &ActiveReplicas, request: &Request) -> Vec<Option<Reply>> {
        join_all(copies.iter().map(|(name, incarnation)| self.call(name, *incarnation, request.clone()))).await
    }

    /// Sends a request to all active replicas, and retries until every replica that is still active has replied.
    pub(super) async fn call_all_active(&self, request: &Request) -> Vec<Reply> {
        loop {
            let copies = self.active_replicas();
            let replies: Option<Vec<Reply>> = self.call_each(&copies, request).await.into_iter().collect();
            if let Some(replies) = replies.filter(|_| copies == self.active_replicas()) {
                return replies;
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    /// Aborts if the `majority` table option is set and the active replicas are not a majority.
    fn check_majority(&self) -> Result<(), Abort> {
        let active_count = self.state().copies.len();
        if self.rules.majority && active_count < self.majority {
            return Err(Abort::Reason(Unavailable::NoEffect(format!("no_majority, active copies: {active_count}"))));
        }
        Ok(())
    }

    /// Runs a command's function as a transaction, and restarts it until it commits or times out.
    async fn run_transaction(&self, command: &Command) -> Result<Outcome, Unavailable> {
        let (tid, deadline) = (self.begin(), Instant::now() + TRANSACTION_TIMEOUT);
        let (replica, writes) = (self.clone(), Vec::new());
        let mut activity = Activity { replica, tid: tid.clone(), writes, is_local: true };
        let result = loop {
            let attempt_result = match timeout_at(deadline, evaluate(command, &mut activity)).await {
                Ok(Ok(outcome)) => self.commit(&tid, &activity.writes).await.map(|()| outcome),
                Ok(Err(abort)) => Err(abort),
                Err(_) => Err(Abort::Restart),
            };
            match attempt_result {
                Ok(outcome) => break Ok(outcome),
                Err(Abort::Reason(reason)) => break Err(reason),
                Err(Abort::Restart) if Instant::now() >= deadline => {
                    break Err(Unavailable::NoEffect("others have the locks".into()));
                }
                Err(Abort::Restart) => {
                    activity.writes.clear();
                    self.release_everywhere(&tid, activity.is_local).await;
                    tokio::time::sleep(self.random_backoff()).await;
                }
            }
        };
        self.end(&tid);
        self.release(&tid);
        let this = self.clone();
        spawn(async move { this.release_everywhere(&tid, activity.is_local).await });
        result
    }

    /// Releases a transaction's locks on the local replica and, unless `is_local` is set, on all other replicas.
    async fn release_everywhere(&self, tid: &Tid, is_local: bool) {
        self.release(tid);
        if !is_local {
            self.call_each(&self.active_replicas(), &Request::Release(tid.clone())).await;
        }
    }

    /// Runs Mnesia's commit protocol for tables with identical replica sets: collect votes, send the commit, and wait
    /// for all replicas.
    async fn commit(&self, tid: &Tid, writes: &[Write]) -> Result<(), Abort> {
        if writes.is_empty() {
            return Ok(());
        }
        self.check_majority()?;
        let keys = writes.iter().filter_map(Write::key).filter(|_| self.rules.enforces(Rule::LockEveryCopy)).collect();
        let votes = self.call_each(&self.active_replicas(), &Request::AskCommit(tid.clone(), keys)).await;
        if !votes.iter().all(|vote| matches!(vote, Some(Reply::VoteYes))) {
            return Err(Abort::Restart);
        }
        self.commit_everywhere(tid, writes).await;
        // If the majority was lost during the commit, the commit may be discarded when the other nodes return.
        self.check_majority().map_err(|_| Abort::Reason(Unavailable::MayTakeEffect("no_majority has it".into())))
    }

    /// Applies a commit on every active replica. Replicas that are marked as down in the meantime are excluded, and the
    /// retried request notifies the remaining replicas of this.
    async fn commit_everywhere(&self, tid: &Tid, writes: &[Write]) {
        loop {
            let copies = self.active_replicas();
            let request = Request::DoCommit(tid.clone(), writes.to_vec(), copies.keys().cloned().collect());
            let replies = self.call_each(&copies, &request).await;
            if replies.iter().all(|reply| matches!(reply, Some(Reply::Committed))) && copies == self.active_replicas() {
                self.monitor.check_agreement(&self.node_id, TRANSACTION, tid.to_string(), "commit");
                for replica_id in copies.keys() {
                    self.monitor.record_acknowledged(replica_id, COMMITS, &tid.session(), (tid.clock, 0));
                }
                return;
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    /// Increments a link's redirect count, like `mnesia:dirty_update_counter/2` in a `sync_dirty` activity. Each active
    /// replica increments its own counter, and no record is locked.
    async fn count_redirect(&self, code: &str) {
        let tid = self.begin();
        while !matches!(self.lock(&tid, &Mode::Dirty).await, Reply::Granted) {
            tokio::time::sleep(self.random_backoff()).await;
        }
        self.commit_everywhere(&tid, &[Write::Count(code.into())]).await;
        self.end(&tid);
        self.release(&tid);
    }

    async fn run(&self, command: &Command) -> Result<Outcome, Unavailable> {
        if !self.is_running() {
            return match command {
                // Deliberate bug in `tables-early-start`.
                Command::Follow { code } if !self.rules.enforces(Rule::LoadFirst) => {
                    Ok(Outcome::Target(self.state().tables.link(code).url))
                }
                _ => Err(Unavailable::NoEffect(NOT_LOADED.into())),
            };
        }
        let outcome = self.run_transaction(command).await?;
        if let (Command::Follow { code }, Outcome::Target(Some(_))) = (command, &outcome) {
            self.count_redirect(code).await;
        }
        Ok(outcome)
    }
}

impl Execute for Replica {
    /// Runs the command in a separate task, so that it finishes even if the client disconnects. A coordinator that
    /// stopped halfway would keep its locks.
    async fn execute(&self, command: Command) -> Result<Outcome, Unavailable> {
        let (sender, receiver) = oneshot::channel();
        let this = self.clone();
        spawn(async move {
            // The client may have disconnected.
            let _send_result = sender.send(this.run(&command).await);
        });
        receiver.await.unwrap_or_else(|_| Err(Unavailable::MayTakeEffect("the coordinator ended".into())))
    }

    /// Reads the redirect count without a lock, like `mnesia:dirty_read/1`.
    async fn redirects(&self, code: &str) -> Result<u64, Unavailable> {
        if !self.is_running() {
            return Err(Unavailable::NoEffect(NOT_LOADED.into()));
        }
        Ok(self.state().tables.redirects(code))
    }
}
