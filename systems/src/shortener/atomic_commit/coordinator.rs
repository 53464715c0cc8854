//! The coordinator role of a node. It routes a client's command to the shard that owns the links, and it drives a
//! cross-shard transaction through its phases.
//!
//! A transaction first locks and reads all of its links (two-phase locking). The coordinator then collects votes and
//! decides. The protocol uses presumed abort (Mohan and Lindsay 1983): a transaction without a commit record is
//! aborted. Therefore only a commit decision must be durable before it is announced.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use futures::future::join_all;

use super::durable::Record;
use super::locks::LockMode;
use super::message::{Decision, Reply, Request, Txn, Vote};
use super::{ProtocolConfig, Rule, ShardRouter};
use crate::annotations::failures::FailureReason;
use crate::hash_ring::HashRing;
use crate::net::call::CallError;
use crate::node::journal::Journal;
use crate::node::spawn;
use crate::servers::run_to_completion;
use crate::shortener::commands::{CommandExecutor, unexpected_outcome};
use crate::shortener::session::SequenceNumbers;
use crate::shortener::state_machine::{Command, Outcome, Proposal};
use crate::shortener::transaction::{TransactionView, Write, accessed_codes, written_codes};
use crate::shortener::{MicroOperation, TransactionResult, Unavailable};
use crate::sync::Mutex;

/// The timeout for the replies in one phase. All three phases finish before a client times out.
const PHASE_TIMEOUT: Duration = Duration::from_millis(300);

/// The timeout for a command that involves only one shard.
const SINGLE_SHARD_TIMEOUT: Duration = Duration::from_millis(600);

/// A node's transaction coordinator. Clones share the same state.
#[derive(Clone)]
pub(super) struct Coordinator {
    shard_router: ShardRouter,
    hash_ring: Arc<HashRing>,
    incarnation: u64,
    journal: Journal<Record>,
    rules: ProtocolConfig,
    sequence_numbers: SequenceNumbers,
    state: Arc<Mutex<CoordinatorState>>,
}

#[derive(Debug, Default)]
struct CoordinatorState {
    last_txn_number: u64,
    /// The transactions that have not been decided yet.
    undecided_txns: BTreeSet<Txn>,
    committed_txns: BTreeSet<Txn>,
}

/// The result of a transaction, as reported to the client. As the error type of a phase, it gives the reason for the
/// abort.
type TxnResult = Result<TransactionResult, Unavailable>;

impl Coordinator {
    /// Creates the coordinator for a new incarnation of the node. `committed_txns` holds the commit decisions recovered
    /// from the journal.
    pub(super) fn new(
        shard_router: ShardRouter,
        hash_ring: HashRing,
        incarnation: u64,
        committed_txns: BTreeSet<Txn>,
        journal: Journal<Record>,
        rules: ProtocolConfig,
    ) -> Coordinator {
        let state = Arc::new(Mutex::new(CoordinatorState { committed_txns, ..CoordinatorState::default() }));
        Coordinator {
            shard_router,
            hash_ring: Arc::new(hash_ring),
            incarnation,
            journal,
            rules,
            sequence_numbers: SequenceNumbers::default(),
            state,
        }
    }

    /// Returns this coordinator's decision for the transaction.
    pub(super) fn decision(&self, txn: &Txn) -> Decision {
        let state = self.state();
        match (state.undecided_txns.contains(txn), state.committed_txns.contains(txn)) {
            (true, _) => Decision::Open,
            (_, true) => Decision::Commit,
            _ => Decision::NoRecord,
        }
    }

    /// Executes a command on the shard of `owner`.
    async fn run_on_shard(&self, owner: &Arc<str>, command: Command) -> Result<Outcome, Unavailable> {
        let (pending_command, settled_below) = self.sequence_numbers.next();
        let session = (self.shard_router.node_id.clone(), self.incarnation);
        let proposal = Proposal { session, number: pending_command.number, settled: settled_below, command };
        match self.shard_router.call(owner, Request::Run(proposal), SINGLE_SHARD_TIMEOUT).await {
            Ok(Reply::Outcome(outcome)) => Ok(outcome),
            Ok(Reply::Busy) => Err(Unavailable::NoEffect(
                FailureReason::Design("another request has locked this link").sent_as("a transaction holds the link"),
            )),
            Err(CallError::NotSent(reason)) => Err(Unavailable::NoEffect(
                FailureReason::Design("the node that stores this link is unreachable")
                    .sent_as(format!("its shard is not reached: {reason}")),
            )),
            Ok(_) => Err(Unavailable::MayTakeEffect(format!("the shard at {owner} failed"))),
            Err(error) => Err(Unavailable::MayTakeEffect(error.describe())),
        }
    }

    async fn transact(&self, micro_operations: Vec<MicroOperation>) -> TxnResult {
        let mut locks_by_shard: BTreeMap<Arc<str>, Vec<(String, LockMode)>> = BTreeMap::new();
        let written_codes = written_codes(&micro_operations);
        for code in accessed_codes(&micro_operations) {
            let mode = if written_codes.contains(code) { LockMode::Exclusive } else { LockMode::Shared };
            locks_by_shard.entry(self.hash_ring.owner(code).clone()).or_default().push((code.to_owned(), mode));
        }
        let Some((owner, _)) = locks_by_shard.first_key_value().filter(|_| locks_by_shard.len() == 1) else {
            return self.transact_across_shards(micro_operations, locks_by_shard).await;
        };
        match self.run_on_shard(owner, Command::Transact(micro_operations)).await? {
            Outcome::Transaction(txn_result) => Ok(txn_result),
            outcome => Err(unexpected_outcome(&outcome)),
        }
    }

    /// Runs a cross-shard transaction in a separate task, so that it finishes even if the client disconnects. A
    /// coordinator that stopped halfway would leave all participants in doubt.
    async fn transact_across_shards(
        &self,
        micro_operations: Vec<MicroOperation>,
        locks_by_shard: BTreeMap<Arc<str>, Vec<(String, LockMode)>>,
    ) -> TxnResult {
        let coordinator = self.clone();
        let result = run_to_completion(async move {
            let txn = coordinator.begin_transaction();
            let result = coordinator.run_phases(&txn, micro_operations, &locks_by_shard).await;
            if coordinator.state().undecided_txns.remove(&txn) {
                coordinator.shard_router.reporter.report_decision(&txn, false);
                coordinator.broadcast_decision(locks_by_shard.keys(), &txn, false);
            }
            result
        });
        result.await.unwrap_or_else(|| Err(Unavailable::MayTakeEffect("the coordinator ended".into())))
    }

    fn begin_transaction(&self) -> Txn {
        let mut state = self.state();
        state.last_txn_number += 1;
        let txn = Txn {
            coordinator: self.shard_router.node_id.clone(),
            life: self.incarnation,
            number: state.last_txn_number,
        };
        state.undecided_txns.insert(txn.clone());
        txn
    }

    async fn run_phases(
        &self,
        txn: &Txn,
        micro_operations: Vec<MicroOperation>,
        locks_by_shard: &BTreeMap<Arc<str>, Vec<(String, LockMode)>>,
    ) -> TxnResult {
        let view = match self.lock_and_read(txn, locks_by_shard).await {
            Ok(view) => view,
            Err(abort_result) => return abort_result,
        };
        let (results, writes) = match view.run(micro_operations) {
            Ok(output) => output,
            Err(reason) => return Ok(TransactionResult::Aborted(reason)),
        };
        let mut writes_by_shard: BTreeMap<Arc<str>, Vec<Write>> = BTreeMap::new();
        for write in writes {
            writes_by_shard.entry(self.hash_ring.owner(write.code()).clone()).or_default().push(write);
        }
        if let Err(abort_result) = self.collect_votes(txn, locks_by_shard.keys(), &writes_by_shard).await {
            return abort_result;
        }
        if !writes_by_shard.is_empty() {
            if self.rules.has_pre_commit_phase && !self.pre_commit(txn, writes_by_shard.keys()).await {
                return Ok(TransactionResult::Aborted("a participant had aborted alone".into()));
            }
            self.record_commit(txn).await;
            self.shard_router.reporter.report_decision(txn, true);
            self.broadcast_decision(writes_by_shard.keys(), txn, true);
        }
        Ok(TransactionResult::Yes(results))
    }

    /// Locks and reads all of the transaction's links.
    async fn lock_and_read(
        &self,
        txn: &Txn,
        locks_by_shard: &BTreeMap<Arc<str>, Vec<(String, LockMode)>>,
    ) -> Result<TransactionView, TxnResult> {
        let requests = locks_by_shard.iter().map(|(owner, requested_locks)| {
            let request = Request::Read(txn.clone(), requested_locks.clone());
            async move { (requested_locks, self.shard_router.call(owner, request, PHASE_TIMEOUT).await) }
        });
        let mut view = TransactionView::default();
        for (requested_locks, reply) in join_all(requests).await {
            match reply {
                Ok(Reply::Read(link_states)) => {
                    for ((code, _), (target, history)) in requested_locks.iter().zip(link_states) {
                        view.record_read(code, target, history);
                    }
                }
                Ok(Reply::Busy) => {
                    return Err(Ok(TransactionResult::Aborted("another transaction holds one of the links".into())));
                }
                Ok(_) => return Err(Err(Unavailable::NoEffect("a shard failed".into()))),
                Err(error) => return Err(Err(Unavailable::NoEffect(error.describe()))),
            }
        }
        Ok(view)
    }

    /// Requests a vote from every participant. A read-only participant reports whether it still holds its locks.
    async fn collect_votes(
        &self,
        txn: &Txn,
        owners: impl Iterator<Item = &Arc<str>>,
        writes_by_shard: &BTreeMap<Arc<str>, Vec<Write>>,
    ) -> Result<(), TxnResult> {
        let writing_shards: Vec<Arc<str>> = writes_by_shard.keys().cloned().collect();
        let requests = owners.map(|owner| {
            let writes = writes_by_shard.get(owner).cloned().unwrap_or_default();
            self.shard_router.call(owner, Request::Prepare(txn.clone(), writes, writing_shards.clone()), PHASE_TIMEOUT)
        });
        for reply in join_all(requests).await {
            match reply {
                Ok(Reply::Vote(Vote::Yes | Vote::ReadOnly)) => {}
                Ok(Reply::Vote(Vote::No)) => {
                    return Err(Ok(TransactionResult::Aborted("a participant lost its locks".into())));
                }
                Ok(_) => return Err(Err(Unavailable::NoEffect("a participant failed".into()))),
                Err(error) => return Err(Err(Unavailable::NoEffect(format!("a vote is missing: {error}")))),
            }
        }
        Ok(())
    }

    /// Notifies every writing participant that all votes were yes. A participant that does not reply in time is assumed
    /// to have crashed, and it queries the outcome after it restarts. Returns `false` if a participant has aborted
    /// unilaterally, which happens only if that assumption was wrong.
    async fn pre_commit(&self, txn: &Txn, writing_shards: impl Iterator<Item = &Arc<str>>) -> bool {
        let requests =
            writing_shards.map(|owner| self.shard_router.call(owner, Request::PreCommit(txn.clone()), PHASE_TIMEOUT));
        join_all(requests).await.iter().all(|reply| !matches!(reply, Ok(Reply::Vote(Vote::No))))
    }

    /// Decides to commit. The decision is irrevocable once it is durable.
    async fn record_commit(&self, txn: &Txn) {
        // Deliberate bug in `two-phase-commit-forgetful`.
        if self.rules.enforces(Rule::LogDecision) {
            self.shard_router.fail_stop.unwrap_or_halt(self.journal.write(&Record::Committed(txn.clone())).await).await;
        }
        let mut state = self.state();
        state.undecided_txns.remove(txn);
        state.committed_txns.insert(txn.clone());
    }

    /// Sends the decision to `owners` without retrying. A participant that misses the decision queries the coordinator
    /// later.
    fn broadcast_decision<'o>(&self, owners: impl Iterator<Item = &'o Arc<str>>, txn: &Txn, should_commit: bool) {
        for owner in owners {
            if should_commit && *owner != self.shard_router.node_id {
                self.shard_router.reporter.report_promise(txn);
            }
            let (shard_router, owner, request) =
                (self.shard_router.clone(), owner.clone(), Request::End(txn.clone(), should_commit));
            spawn(async move {
                let _reply = shard_router.call(&owner, request, PHASE_TIMEOUT).await;
            });
        }
    }

    fn state(&self) -> MutexGuard<'_, CoordinatorState> {
        self.state.lock()
    }
}

impl CommandExecutor for Coordinator {
    async fn execute(&self, command: Command) -> Result<Outcome, Unavailable> {
        match command {
            Command::Transact(micro_operations) => self.transact(micro_operations).await.map(Outcome::Transaction),
            command => {
                let owner = self.hash_ring.owner(command.key()).clone();
                self.run_on_shard(&owner, command).await
            }
        }
    }

    async fn redirects(&self, code: &str) -> Result<u64, Unavailable> {
        match self
            .shard_router
            .call(self.hash_ring.owner(code), Request::Redirects(code.into()), SINGLE_SHARD_TIMEOUT)
            .await
        {
            Ok(Reply::Outcome(Outcome::Redirects(redirect_count))) => Ok(redirect_count),
            Ok(_) => Err(Unavailable::NoEffect("the shard failed".into())),
            Err(error) => Err(Unavailable::NoEffect(error.describe())),
        }
    }
}
