//! A node as the coordinator of transactions (`mnesia:sync_transaction/1`) and of dirty operations (`sync_dirty`).
//!
//! A transaction reads and locks as it goes. Then the coordinator asks all active copies whether they can commit, has them do it, and
//! gives the locks back when it is on every disk: so whoever sees a commit sees what no single crash can take back. Whatever stands
//! in its way before that restarts it from the beginning.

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

/// How long a transaction may take until it commits, restarts included, for clients that wait a second. Mnesia's own default is to go on.
const TRANSACTION_TIMEOUT: Duration = Duration::from_millis(700);

/// How long another copy has for its answer.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(500);

/// How soon a copy is asked again that did not answer, and is not taken for dead yet.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// Why a node that starts refuses.
const NOT_LOADED: &str = "the tables are not loaded";

/// Why a transaction does not go on.
#[derive(Debug)]
pub(super) enum Abort {
    /// It gives its locks back and begins again.
    Restart,
    /// It ends.
    Reason(Unavailable),
}

/// What a function that runs in a transaction has done so far.
pub(super) struct Activity {
    replica: Replica,
    tid: Tid,
    writes: Vec<Write>,
    /// Whether other copies may have locks of it.
    is_local: bool,
}

impl Activity {
    /// `mnesia:read/1` on the table `link`: a read lock on this node's copy, and its record.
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

    /// `mnesia:wread/1` on the table `link`: a write lock on every active copy.
    pub(super) async fn read_for_update(&mut self, code: &str) -> Result<Link, Abort> {
        self.write_lock(Key::Link(code.into())).await?;
        Ok(self.replica.state().tables.link(code))
    }

    /// The same on the table `lock`.
    pub(super) async fn read_client_lock_for_update(&mut self, name: &str) -> Result<ClientLock, Abort> {
        self.write_lock(Key::Lock(name.into())).await?;
        Ok(self.replica.state().tables.lock(name))
    }

    /// `mnesia:write/1`: takes effect with the commit.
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
        // A copy that was loaded meanwhile has not granted anything.
        let is_locked = replies.iter().all(|reply| matches!(reply, Some(Reply::Granted)));
        if is_locked && copies == self.replica.active_replicas() { Ok(()) } else { Err(Abort::Restart) }
    }
}

impl Replica {
    /// Asks a copy, also this node's own. A node that does not run, or takes this one for dead, is lost to it, too.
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

    /// Asks these copies at once; the answers in their order.
    pub(super) async fn call_each(&self, copies: &ActiveReplicas, request: &Request) -> Vec<Option<Reply>> {
        join_all(copies.iter().map(|(name, incarnation)| self.call(name, *incarnation, request.clone()))).await
    }

    /// Asks all active copies, and again until those that are still active have all answered.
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

    /// With the table option `majority` nothing is updated where fewer copies are active.
    fn check_majority(&self) -> Result<(), Abort> {
        let active_count = self.state().copies.len();
        if self.rules.majority && active_count < self.majority {
            return Err(Abort::Reason(Unavailable::NoEffect(format!("no_majority, active copies: {active_count}"))));
        }
        Ok(())
    }

    /// Runs the function of a command as a transaction, again and again until it is committed or there is no time left.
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

    /// Gives back the locks of a transaction, on other copies if it has any there.
    async fn release_everywhere(&self, tid: &Tid, is_local: bool) {
        self.release(tid);
        if !is_local {
            self.call_each(&self.active_replicas(), &Request::Release(tid.clone())).await;
        }
    }

    /// Mnesia's commit for tables that have the same copies: ask, commit, and wait for all.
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
        // What fewer copies have may be gone when the others are back.
        self.check_majority().map_err(|_| Abort::Reason(Unavailable::MayTakeEffect("no_majority has it".into())))
    }

    /// Has every active copy carry out a commit. Those that are taken for dead meanwhile are left out, and all others know that.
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

    /// `mnesia:dirty_update_counter/2` in a `sync_dirty` activity: every active copy counts for itself, and nothing is locked.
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
    /// Runs to its end whatever becomes of the client: a coordinator that stopped halfway would keep its locks.
    async fn execute(&self, command: Command) -> Result<Outcome, Unavailable> {
        let (sender, receiver) = oneshot::channel();
        let this = self.clone();
        spawn(async move {
            // The client may have gone.
            let _send_result = sender.send(this.run(&command).await);
        });
        receiver.await.unwrap_or_else(|_| Err(Unavailable::MayTakeEffect("the coordinator ended".into())))
    }

    /// `mnesia:dirty_read/1`.
    async fn redirects(&self, code: &str) -> Result<u64, Unavailable> {
        if !self.is_running() {
            return Err(Unavailable::NoEffect(NOT_LOADED.into()));
        }
        Ok(self.state().tables.redirects(code))
    }
}
