//! A node's shard and its role as a participant. The participant locks links, votes, and applies the decision.
//!
//! In-memory state is made durable before it is exposed: a reply that reveals such state waits for a journal sync.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use netsplit_runtime::annotations::TransactionStep;
use netsplit_runtime::annotations::storage::Place;
use netsplit_runtime::causes;
use netsplit_runtime::sync::Mutex;
use tokio::sync::Notify;
use tokio::time::{Instant, timeout_at};

use super::durable::{PreparedWrites, Record, RecoveredState};
use super::locks::{LockMode, LockTable};
use super::message::{ParticipantStage, Reply, Txn, Vote};
use super::reporter::MonitorReporter;
use super::{ProtocolConfig, Rule};
use crate::node::disk::DiskError;
use crate::node::journal::Journal;
use crate::node::spawn;
use crate::shortener::state_machine::{Command, Outcome, Proposal, StateMachine};
use crate::shortener::transaction::{Write, accessed_codes, written_codes};

/// The maximum time that a request waits for locks. Two deadlocked transactions both time out.
const LOCK_TIMEOUT: Duration = Duration::from_millis(150);

/// How long a transaction can hold locks before its prepare request arrives. The limit frees the locks if the
/// coordinator has failed.
const LOCK_LEASE: Duration = Duration::from_secs(1);

/// A node's shard. Clones share the same state.
#[derive(Clone)]
pub(super) struct Shard {
    state: Arc<Mutex<ShardState>>,
    journal: Journal<Record>,
    lock_released: Arc<Notify>,
    config: ProtocolConfig,
    reporter: MonitorReporter,
    /// The factor for all timeouts. See [`crate::net::Net::timeout_scale`].
    timeout_scale: u32,
}

#[derive(Default)]
struct ShardState {
    state_machine: StateMachine,
    locks: LockTable,
    /// Transactions that hold locks and have not voted.
    reading_txns: BTreeSet<Txn>,
    prepared_txns: BTreeMap<Txn, PreparedTxn>,
    /// The outcome of each finished transaction: `true` for commit, `false` for abort.
    txn_outcomes: BTreeMap<Txn, bool>,
    /// The transactions that lost their locks before they voted.
    abandoned_txns: BTreeSet<Txn>,
    /// The commands that were rejected with `Busy`. That reply guarantees that the command has no effect, so duplicates
    /// must be rejected too.
    rejected_commands: BTreeSet<((Arc<str>, u64), u64)>,
}

impl ShardState {
    fn has_left_read_phase(&self, txn: &Txn) -> bool {
        self.prepared_txns.contains_key(txn) || self.txn_outcomes.contains_key(txn) || self.abandoned_txns.contains(txn)
    }
}

/// A transaction for which this participant voted yes.
#[derive(Clone, Debug)]
pub(super) struct PreparedTxn {
    pub(super) pending_writes: PreparedWrites,
    pub(super) stage: ParticipantStage,
    /// The time of the last message or recovery attempt for this transaction.
    last_activity: Instant,
}

impl PreparedTxn {
    fn new(pending_writes: PreparedWrites, stage: ParticipantStage) -> PreparedTxn {
        PreparedTxn { pending_writes, stage, last_activity: Instant::now() }
    }
}

impl Shard {
    /// Rebuilds the shard from the journal's state, and reacquires the write locks of in-doubt transactions.
    pub(super) fn recover(
        recovered_state: &mut RecoveredState,
        journal: Journal<Record>,
        config: ProtocolConfig,
        reporter: MonitorReporter,
        timeout_scale: u32,
    ) -> Shard {
        let mut state = ShardState {
            state_machine: std::mem::take(&mut recovered_state.state_machine),
            txn_outcomes: std::mem::take(&mut recovered_state.txn_outcomes),
            ..ShardState::default()
        };
        state.state_machine.publish_all(&reporter.state_log().in_place(Place::Recovered));
        for (txn, (pending_writes, is_pre_committed)) in std::mem::take(&mut recovered_state.prepared_txns) {
            for write in &pending_writes.writes {
                state.locks.acquire(write.code(), LockMode::Exclusive, &txn);
            }
            let prepared_txn = PreparedTxn::new(pending_writes, ParticipantStage::after_restart(is_pre_committed));
            state.prepared_txns.insert(txn, prepared_txn);
        }
        Shard {
            state: Arc::new(Mutex::new(state)),
            journal,
            lock_released: Arc::default(),
            config,
            reporter,
            timeout_scale,
        }
    }

    /// Executes a single-shard command as soon as no transaction holds a conflicting lock. Replies `Busy` if the wait
    /// times out.
    pub(super) async fn run_command(&self, proposal: Proposal) -> Result<Reply, DiskError> {
        let deadline = Instant::now() + LOCK_TIMEOUT * self.timeout_scale;
        let command_id = (proposal.session.clone(), proposal.number);
        let outcome = loop {
            {
                let mut state = self.state();
                if state.rejected_commands.contains(&command_id) {
                    return Ok(Reply::Busy);
                }
                if required_locks(&proposal.command)
                    .iter()
                    .all(|(code, mode)| state.locks.can_acquire(code, *mode, None))
                {
                    proposal.command.report_reads(&self.reporter.state_log());
                    let outcome = state.state_machine.apply(&proposal);
                    state.state_machine.publish(proposal.command.affected_codes(), &self.reporter.state_log());
                    // The state machine itself detects late duplicates with numbers below `settled`.
                    state
                        .rejected_commands
                        .retain(|(session, number)| *session != command_id.0 || *number >= proposal.settled);
                    self.journal.append(&Record::Ran(proposal))?;
                    break outcome;
                }
            }
            if !self.wait_for_release(deadline).await {
                self.state().rejected_commands.insert(command_id);
                return Ok(Reply::Busy);
            }
        };
        self.journal.sync().await?;
        Ok(Reply::Outcome(outcome))
    }

    pub(super) async fn redirects(&self, code: &str) -> Result<Reply, DiskError> {
        self.reporter.state_log().report_read(code);
        let redirect_count = self.state().state_machine.redirects(code);
        self.journal.sync().await?;
        Ok(Reply::Outcome(Outcome::Redirects(redirect_count)))
    }

    /// Locks links for a transaction and reads them. A duplicate request reuses the locks that the first request
    /// acquired. A request that arrives after the transaction has voted, been abandoned or ended must not reacquire the
    /// locks.
    pub(super) async fn lock_and_read(
        &self,
        txn: Txn,
        requested_locks: Vec<(String, LockMode)>,
    ) -> Result<Reply, DiskError> {
        let deadline = Instant::now() + LOCK_TIMEOUT * self.timeout_scale;
        let link_states = loop {
            {
                let mut state = self.state();
                if state.has_left_read_phase(&txn) {
                    return Ok(Reply::Busy);
                }
                if requested_locks.iter().all(|(code, mode)| state.locks.can_acquire(code, *mode, Some(&txn))) {
                    for (code, mode) in &requested_locks {
                        state.locks.acquire(code, *mode, &txn);
                    }
                    state.reading_txns.insert(txn.clone());
                    let read_link_state = |(code, _): &(String, LockMode)| {
                        self.reporter.state_log().report_read(code);
                        (state.state_machine.target(code), state.state_machine.history(code))
                    };
                    break requested_locks.iter().map(read_link_state).collect();
                }
            }
            if !self.wait_for_release(deadline).await {
                return Ok(Reply::Busy);
            }
        };
        self.journal.sync().await?;
        let shard = self.clone();
        spawn(async move {
            causes::sleep("lock timeout", LOCK_LEASE * shard.timeout_scale).await;
            shard.abandon(&txn);
        });
        Ok(Reply::Read(link_states))
    }

    /// Votes on a transaction. A yes vote is durable, so it survives a crash.
    pub(super) async fn prepare(&self, txn: Txn, pending_writes: PreparedWrites) -> Result<Reply, DiskError> {
        {
            let mut state = self.state();
            if !state.prepared_txns.contains_key(&txn) {
                if !state.reading_txns.remove(&txn) {
                    return Ok(Reply::Vote(Vote::No));
                }
                if pending_writes.writes.is_empty() {
                    state.locks.release(&txn);
                    self.lock_released.notify_waiters();
                    return Ok(Reply::Vote(Vote::ReadOnly));
                }
                // Deliberate bug in `two-phase-commit-early-release`.
                if self.config.enforces(Rule::HoldLocks) {
                    state.locks.release_shared(&txn);
                } else {
                    state.locks.release(&txn);
                }
                self.lock_released.notify_waiters();
                // Deliberate bug in `two-phase-commit-broken-promise`.
                if self.config.enforces(Rule::LogVote) {
                    self.journal.append(&Record::Prepared(txn.clone(), pending_writes.clone()))?;
                }
                self.reporter.report_step(&txn, TransactionStep::Prepared);
                state
                    .prepared_txns
                    .insert(txn, PreparedTxn::new(pending_writes, ParticipantStage::Prepared { restarted: false }));
            }
        }
        self.journal.sync().await?;
        Ok(Reply::Vote(Vote::Yes))
    }

    /// Records that all participants voted yes. A participant that has restarted since its vote does not take part in
    /// this phase.
    pub(super) async fn pre_commit(&self, txn: &Txn) -> Result<Reply, DiskError> {
        {
            let mut state = self.state();
            let Some(prepared_txn) = state.prepared_txns.get_mut(txn) else {
                return Ok(Reply::Vote(if state.txn_outcomes.get(txn) == Some(&true) { Vote::Yes } else { Vote::No }));
            };
            if prepared_txn.stage != (ParticipantStage::Prepared { restarted: false }) {
                let is_pre_committed = prepared_txn.stage == ParticipantStage::PreCommitted { restarted: false };
                return Ok(if is_pre_committed { Reply::Done } else { Reply::Busy });
            }
            prepared_txn.stage = ParticipantStage::PreCommitted { restarted: false };
            prepared_txn.last_activity = Instant::now();
            self.journal.append(&Record::PreCommitted(txn.clone()))?;
        }
        self.journal.sync().await?;
        Ok(Reply::Done)
    }

    /// Reports why this participant is about to end a prepared transaction.
    pub(super) fn report_reason(&self, txn: &Txn, reason: String) {
        let state = self.state();
        if let Some(write) = state.prepared_txns.get(txn).and_then(|prepared| prepared.pending_writes.writes.first()) {
            self.reporter.state_log().report_decision(Some(write.code()), reason);
        }
    }

    /// Commits or aborts the transaction. Duplicate requests have no effect.
    pub(super) async fn apply_decision(&self, txn: &Txn, should_commit: bool) -> Result<Reply, DiskError> {
        {
            let mut state = self.state();
            if state.reading_txns.remove(txn) {
                state.abandoned_txns.insert(txn.clone());
            }
            if let Some(prepared_txn) = state.prepared_txns.remove(txn) {
                if should_commit {
                    state.state_machine.apply_writes(&prepared_txn.pending_writes.writes);
                    state.state_machine.publish(
                        prepared_txn.pending_writes.writes.iter().map(Write::code),
                        &self.reporter.state_log(),
                    );
                }
                state.txn_outcomes.insert(txn.clone(), should_commit);
                self.reporter.report_outcome(txn, should_commit);
                let step = if should_commit { TransactionStep::Applied } else { TransactionStep::Aborted };
                self.reporter.report_step(txn, step);
                self.journal.append(&Record::Ended(txn.clone(), should_commit))?;
            }
            state.locks.release(txn);
            self.lock_released.notify_waiters();
        }
        self.journal.sync().await?;
        Ok(Reply::Done)
    }

    /// Returns this participant's stage in the transaction. A status query implies that the coordinator has been silent
    /// for a long time, so a transaction that has not voted is abandoned and will vote no.
    pub(super) fn stage(&self, txn: &Txn) -> ParticipantStage {
        self.abandon(txn);
        let state = self.state();
        match (state.txn_outcomes.get(txn), state.prepared_txns.get(txn)) {
            (Some(true), _) => ParticipantStage::Committed,
            (Some(false), _) => ParticipantStage::Aborted,
            (None, Some(prepared_txn)) => prepared_txn.stage,
            (None, None) => ParticipantStage::NotVoted,
        }
    }

    /// Returns the prepared transactions that have been inactive for at least `idle_timeout`, and resets their
    /// inactivity timers.
    pub(super) fn poll_in_doubt_txns(&self, idle_timeout: Duration) -> Vec<(Txn, PreparedTxn)> {
        let mut state = self.state();
        let now = Instant::now();
        let inactive_txns =
            state.prepared_txns.iter_mut().filter(|(_, prepared_txn)| now - prepared_txn.last_activity >= idle_timeout);
        inactive_txns
            .map(|(txn, prepared_txn)| {
                prepared_txn.last_activity = now;
                (txn.clone(), prepared_txn.clone())
            })
            .collect()
    }

    /// Releases the locks of a transaction that has not voted, and ensures that it will vote no.
    fn abandon(&self, txn: &Txn) {
        let mut state = self.state();
        if state.reading_txns.remove(txn) {
            state.abandoned_txns.insert(txn.clone());
            state.locks.release(txn);
            self.lock_released.notify_waiters();
        }
    }

    /// Waits until any lock is released. Returns `false` if the deadline passes first.
    async fn wait_for_release(&self, deadline: Instant) -> bool {
        timeout_at(deadline, self.lock_released.notified()).await.is_ok()
    }

    fn state(&self) -> MutexGuard<'_, ShardState> {
        self.state.lock()
    }
}

/// Returns the links that a command accesses, with the lock mode for each. The redirect count is stored separately from
/// the target, so following a link does not conflict with readers.
fn required_locks(command: &Command) -> Vec<(&str, LockMode)> {
    match command {
        Command::Follow { code } | Command::Look { code } => vec![(code, LockMode::Shared)],
        Command::Create { code, .. }
        | Command::Claim { alias: code, .. }
        | Command::Retarget { code, .. }
        | Command::CompareAndSet { code, .. }
        | Command::DeleteFenced { code, .. }
        | Command::IfTarget { code, .. }
        | Command::RetargetFenced { code, .. }
        | Command::Delete { code } => vec![(code, LockMode::Exclusive)],
        Command::Transact(micro_operations) => {
            let written_codes = written_codes(micro_operations);
            let lock_mode_for =
                |code: &str| if written_codes.contains(code) { LockMode::Exclusive } else { LockMode::Shared };
            accessed_codes(micro_operations).into_iter().map(|code| (code, lock_mode_for(code))).collect()
        }
        // Transactions never access the locks that clients acquire through the API.
        Command::Lock { .. } | Command::Unlock { .. } => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::disk::SimulatedDisk;
    use crate::node::monitor::InvariantMonitor;
    use crate::shortener::atomic_commit::TWO_PHASE_CONFIG;
    use crate::shortener::transaction::Write;

    fn txn(number: u64) -> Txn {
        Txn { coordinator: "n1".into(), life: 1, number }
    }

    #[tokio::test(start_paused = true)]
    async fn duplicate_read_does_not_block_or_relock_after_the_transaction_ends() {
        let journal = Journal::open(&SimulatedDisk::default().disk(), "commit").unwrap().0;
        let reporter = MonitorReporter { node_id: "n1".into(), monitor: InvariantMonitor::default() };
        let shard = Shard::recover(&mut RecoveredState::default(), journal, TWO_PHASE_CONFIG, reporter, 1);
        let requested_locks = vec![("a".to_owned(), LockMode::Exclusive)];
        let lock_and_read = |number| shard.lock_and_read(txn(number), requested_locks.clone());
        let test_body = async {
            let start_time = Instant::now();
            for copy_index in 0..2 {
                assert!(matches!(lock_and_read(1).await, Ok(Reply::Read(_))), "copy {copy_index}");
            }
            assert_eq!(start_time.elapsed(), Duration::ZERO);
            let writes = vec![Write::Target("a".into(), "https://one".into())];
            let pending_writes = PreparedWrites { writes, participants: Vec::new() };
            assert!(matches!(shard.prepare(txn(1), pending_writes).await, Ok(Reply::Vote(Vote::Yes))));
            assert!(matches!(lock_and_read(1).await, Ok(Reply::Busy)), "the transaction has already voted");
            shard.apply_decision(&txn(1), true).await.unwrap();
            assert!(matches!(lock_and_read(1).await, Ok(Reply::Busy)), "the transaction has already finished");
            assert!(matches!(lock_and_read(2).await, Ok(Reply::Read(_))), "the link should be unlocked");
            tokio::time::sleep(2 * LOCK_LEASE).await;
            assert!(
                matches!(lock_and_read(2).await, Ok(Reply::Busy)),
                "the transaction timed out waiting for its coordinator"
            );
            assert!(matches!(lock_and_read(3).await, Ok(Reply::Read(_))), "the link should be unlocked");
        };
        tokio::task::LocalSet::new().run_until(test_body).await;
    }
}
