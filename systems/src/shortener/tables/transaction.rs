//! The coordinator role for transactions (`mnesia:sync_transaction/1`) and dirty operations (`sync_dirty`).
//!
//! A transaction acquires locks as it reads. The coordinator then collects votes from all active replicas and sends
//! them the commit. It releases the locks once the commit is on every disk, so no single crash can undo a visible
//! commit. Any conflict or failure before the commit restarts the transaction.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use tokio::time::{Instant, timeout_at};

use super::Rule;
use super::lock_manager::LockMode;
use super::message::{ActiveReplicas, Reply, Request, Tid};
use super::records::{ClientLock, Key, Link, Write};
use super::replica::{COMMITS_LABEL, Replica, TRANSACTION_LABEL};
use super::txn_functions::evaluate;
use crate::annotations::failures::FailureReason;
use crate::node::spawn;
use crate::servers::run_to_completion;
use crate::shortener::Unavailable;
use crate::shortener::commands::CommandExecutor;
use crate::shortener::state_machine::{Command, Outcome};

/// The time limit for a transaction to reach its commit, including restarts. Clients time out after one second. By
/// default, Mnesia retries indefinitely.
const TRANSACTION_TIMEOUT: Duration = Duration::from_millis(700);

/// The timeout for a request to another replica.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(500);

/// The delay before retrying a replica that did not reply but has not been marked as down.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// Returns the error for a request that arrives while a node is starting.
fn not_loaded_error() -> Unavailable {
    let reason = FailureReason::Design("the node has not loaded its data since it restarted");
    Unavailable::NoEffect(reason.sent_as("the tables are not loaded"))
}

/// The reason why a transaction attempt stopped.
#[derive(Debug)]
pub(super) enum TxnAbort {
    /// The transaction releases its locks and restarts.
    Restart,
    /// The transaction ends with this error.
    Error(Unavailable),
}

/// The context of a running transaction function, which buffers its writes.
pub(super) struct TxnContext {
    replica: Replica,
    txn_id: Tid,
    writes: Vec<Write>,
    /// Whether the transaction has requested locks only on the local replica.
    has_only_local_locks: bool,
}

impl TxnContext {
    /// Takes a read lock on the local replica and returns the link's record, like `mnesia:read/1`.
    pub(super) async fn read(&self, code: &str) -> Result<Link, TxnAbort> {
        // Deliberate bug in `tables-dirty-read`.
        if self.replica.config.enforces(Rule::LockReads) {
            match self.replica.lock(&self.txn_id, &LockMode::Read(Key::Link(code.into()))).await {
                Reply::Granted => {}
                _ => return Err(TxnAbort::Restart),
            }
        }
        self.replica.state_log().report_read(code);
        Ok(self.replica.state().tables.link(code))
    }

    /// Takes a write lock on every active replica and returns the link's record, like `mnesia:wread/1`.
    pub(super) async fn read_for_update(&mut self, code: &str) -> Result<Link, TxnAbort> {
        self.acquire_write_lock(Key::Link(code.into())).await?;
        self.replica.state_log().report_read(code);
        Ok(self.replica.state().tables.link(code))
    }

    /// Takes a write lock on every active replica and returns a record from the `lock` table.
    pub(super) async fn read_client_lock_for_update(&mut self, name: &str) -> Result<ClientLock, TxnAbort> {
        self.acquire_write_lock(Key::Lock(name.into())).await?;
        Ok(self.replica.state().tables.client_lock(name))
    }

    /// Buffers a write that takes effect at commit, like `mnesia:write/1`.
    pub(super) fn write(&mut self, write: Write) {
        self.writes.push(write);
    }

    async fn acquire_write_lock(&mut self, key: Key) -> Result<(), TxnAbort> {
        self.replica.check_majority()?;
        let (active_replicas, mode) = (self.replica.active_replicas(), LockMode::Write(key));
        // Deliberate bug in `tables-local-lock`.
        if !self.replica.config.enforces(Rule::LockEveryReplica) {
            let reply = self.replica.lock(&self.txn_id, &mode).await;
            return if matches!(reply, Reply::Granted) { Ok(()) } else { Err(TxnAbort::Restart) };
        }
        self.has_only_local_locks = false;
        let replies = self.replica.call_each(&active_replicas, &Request::Lock(self.txn_id.clone(), mode)).await;
        // A replica that became active in the meantime has not granted the lock, so the active set must be unchanged.
        let is_locked = replies.iter().all(|reply| matches!(reply, Some(Reply::Granted)));
        if is_locked && active_replicas == self.replica.active_replicas() { Ok(()) } else { Err(TxnAbort::Restart) }
    }
}

impl Replica {
    /// Sends a request to a replica, which may be the local replica. Returns `None` if there is no reply. A peer that
    /// is not running or has marked this node as down is marked as down in turn.
    pub(super) async fn call(&self, peer: &Arc<str>, incarnation: u64, request: Request) -> Option<Reply> {
        if *peer == self.node_id {
            return Some(self.handle_request(peer, request).await);
        }
        match self.peers.request(peer, request, REQUEST_TIMEOUT * self.peers.timeout_scale()).await {
            Ok(Reply::NodeNotRunning) => {
                self.mark_peer_down(peer, incarnation);
                None
            }
            reply => reply.ok(),
        }
    }

    /// Sends a request to the given replicas concurrently and returns the replies in the same order.
    pub(super) async fn call_each(&self, active_replicas: &ActiveReplicas, request: &Request) -> Vec<Option<Reply>> {
        join_all(active_replicas.iter().map(|(name, incarnation)| self.call(name, *incarnation, request.clone()))).await
    }

    /// Sends a request to all active replicas, and retries until every replica that is still active has replied.
    pub(super) async fn call_all_active(&self, request: &Request) -> Vec<Reply> {
        loop {
            let active_replicas = self.active_replicas();
            let replies: Option<Vec<Reply>> = self.call_each(&active_replicas, request).await.into_iter().collect();
            if let Some(replies) = replies.filter(|_| active_replicas == self.active_replicas()) {
                return replies;
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    /// Aborts if the `majority` table option is set and the active replicas are not a majority.
    fn check_majority(&self) -> Result<(), TxnAbort> {
        let active_count = self.state().active_replicas.len();
        if self.config.requires_majority && active_count < self.majority_size {
            return Err(TxnAbort::Error(Unavailable::NoEffect(
                FailureReason::Design("the node could not reach a majority of the nodes")
                    .sent_as(format!("no_majority, active copies: {active_count}")),
            )));
        }
        Ok(())
    }

    /// Runs a command's function as a transaction, and restarts it until it commits or times out.
    async fn run_transaction(&self, command: &Command) -> Result<Outcome, Unavailable> {
        let (txn_id, deadline) =
            (self.begin_transaction(), Instant::now() + TRANSACTION_TIMEOUT * self.peers.timeout_scale());
        let (replica, writes) = (self.clone(), Vec::new());
        let mut txn_context = TxnContext { replica, txn_id: txn_id.clone(), writes, has_only_local_locks: true };
        let result = loop {
            let attempt_result = match timeout_at(deadline, evaluate(command, &mut txn_context)).await {
                Ok(Ok(outcome)) => self.commit(&txn_id, &txn_context.writes).await.map(|()| outcome),
                Ok(Err(abort)) => Err(abort),
                Err(_) => Err(TxnAbort::Restart),
            };
            match attempt_result {
                Ok(outcome) => break Ok(outcome),
                Err(TxnAbort::Error(reason)) => break Err(reason),
                Err(TxnAbort::Restart) if Instant::now() >= deadline => {
                    break Err(Unavailable::NoEffect(
                        FailureReason::Design("another request has locked this link").sent_as("others have the locks"),
                    ));
                }
                Err(TxnAbort::Restart) => {
                    txn_context.writes.clear();
                    self.release_everywhere(&txn_id, txn_context.has_only_local_locks).await;
                    tokio::time::sleep(self.random_backoff()).await;
                }
            }
        };
        self.end_transaction(&txn_id);
        self.release_locks(&txn_id);
        let coordinator = self.clone();
        spawn(async move { coordinator.release_everywhere(&txn_id, txn_context.has_only_local_locks).await });
        result
    }

    /// Releases a transaction's locks on the local replica and, unless `has_only_local_locks` is set, on all other
    /// replicas.
    async fn release_everywhere(&self, txn_id: &Tid, has_only_local_locks: bool) {
        self.release_locks(txn_id);
        if !has_only_local_locks {
            self.call_each(&self.active_replicas(), &Request::Release(txn_id.clone())).await;
        }
    }

    /// Runs Mnesia's commit protocol for tables with identical replica sets: collect votes, send the commit, and wait
    /// for all replicas.
    async fn commit(&self, txn_id: &Tid, writes: &[Write]) -> Result<(), TxnAbort> {
        if writes.is_empty() {
            return Ok(());
        }
        self.check_majority()?;
        let keys =
            writes.iter().filter_map(Write::key).filter(|_| self.config.enforces(Rule::LockEveryReplica)).collect();
        let votes = self.call_each(&self.active_replicas(), &Request::AskCommit(txn_id.clone(), keys)).await;
        if !votes.iter().all(|vote| matches!(vote, Some(Reply::VoteYes))) {
            return Err(TxnAbort::Restart);
        }
        self.commit_everywhere(txn_id, writes).await;
        // If the majority was lost during the commit, the commit may be discarded when the other nodes return.
        self.check_majority().map_err(|_| {
            TxnAbort::Error(Unavailable::MayTakeEffect(
                FailureReason::Design("the write did not reach a majority of the nodes").sent_as("no_majority has it"),
            ))
        })
    }

    /// Applies a commit on every active replica. Replicas that are marked as down in the meantime are excluded, and the
    /// retried request notifies the remaining replicas of this.
    async fn commit_everywhere(&self, txn_id: &Tid, writes: &[Write]) {
        loop {
            let active_replicas = self.active_replicas();
            let request = Request::DoCommit(txn_id.clone(), writes.to_vec(), active_replicas.keys().cloned().collect());
            let replies = self.call_each(&active_replicas, &request).await;
            if replies.iter().all(|reply| matches!(reply, Some(Reply::Committed)))
                && active_replicas == self.active_replicas()
            {
                self.monitor.check_agreement(&self.node_id, TRANSACTION_LABEL, txn_id.to_string(), "commit");
                for replica_id in active_replicas.keys() {
                    self.monitor.record_acknowledged(
                        replica_id,
                        COMMITS_LABEL,
                        &txn_id.session_name(),
                        (txn_id.clock, 0),
                    );
                }
                return;
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    /// Increments a link's redirect count, like `mnesia:dirty_update_counter/2` in a `sync_dirty` activity. Each active
    /// replica increments its own counter, and no record is locked.
    async fn count_redirect(&self, code: &str) {
        let txn_id = self.begin_transaction();
        while !matches!(self.lock(&txn_id, &LockMode::Dirty).await, Reply::Granted) {
            tokio::time::sleep(self.random_backoff()).await;
        }
        self.commit_everywhere(&txn_id, &[Write::Count(code.into())]).await;
        self.end_transaction(&txn_id);
        self.release_locks(&txn_id);
    }

    async fn run_command(&self, command: &Command) -> Result<Outcome, Unavailable> {
        if !self.is_running() {
            return match command {
                // Deliberate bug in `tables-early-start`.
                Command::Follow { code } if !self.config.enforces(Rule::LoadBeforeServing) => {
                    self.state_log().report_read(code);
                    Ok(Outcome::Target(self.state().tables.link(code).url))
                }
                _ => Err(not_loaded_error()),
            };
        }
        let outcome = self.run_transaction(command).await?;
        if let (Command::Follow { code }, Outcome::Target(Some(_))) = (command, &outcome) {
            self.count_redirect(code).await;
        }
        Ok(outcome)
    }
}

impl CommandExecutor for Replica {
    /// Runs the command in a separate task, so that it finishes even if the client disconnects. A coordinator that
    /// stopped halfway would keep its locks.
    async fn execute(&self, command: Command) -> Result<Outcome, Unavailable> {
        let coordinator = self.clone();
        let result = run_to_completion(async move { coordinator.run_command(&command).await }).await;
        result.unwrap_or_else(|| Err(Unavailable::MayTakeEffect("the coordinator ended".into())))
    }

    /// Reads the redirect count without a lock, like `mnesia:dirty_read/1`.
    async fn redirects(&self, code: &str) -> Result<u64, Unavailable> {
        if !self.is_running() {
            return Err(not_loaded_error());
        }
        self.state_log().report_read(code);
        Ok(self.state().tables.redirect_count(code))
    }
}
