//! The event loop of a Raft node. Each iteration handles the pending events, persists the resulting records, and only
//! then sends messages.
//!
//! Events in the same batch share one sync and one message to each peer.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use netsplit_runtime::causes::Parents;
use netsplit_runtime::sometimes;
use serde::{Deserialize, Serialize};
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use super::SafetyRule;
use super::causes::BatchCauses;
use super::consensus::{self, Raft};
use super::durable::Record;
use super::log::Entry;
use super::operations::ClusterStatus;
use crate::annotations::Role;
use crate::net::peers::Peers;
use crate::node::clock::Clock;
use crate::node::disk::DiskError;
use crate::node::journal::Journal;
use crate::node::lifecycle::{Member, MemberList};
use crate::node::monitor::InvariantMonitor;
use crate::node::monitor::states::StateLog;
use crate::node::spawn;
use crate::shortener::state_machine::{Command, Outcome, Proposal, StateMachine};
use crate::sync::Mutex;

/// The timeout for a request to a peer.
const PEER_TIMEOUT: Duration = Duration::from_millis(500);

/// A request from one node to another.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Request {
    /// A Raft protocol request.
    Consensus(consensus::Request<Proposal>),
    /// A client request that is addressed to the leader.
    Client(ClientRequest),
    /// Queries the receiver's incarnation number.
    #[serde(rename = "Life")]
    Incarnation,
}

/// A client request that the leader must handle.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum ClientRequest {
    /// Executes a command. The length of the name is part of the digest.
    Exec(Proposal),
    /// Reads the redirect count of the link with this code.
    Redirects(String),
    /// Reads the target of the link with this code.
    Target(String),
}

/// The response to a [`Request`].
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Reply {
    /// A Raft protocol reply from a node's first disk.
    Consensus(consensus::Reply),
    /// A Raft protocol reply from the later disk with this number.
    FromNewDisk(u64, consensus::Reply),
    /// The result of a client request.
    Outcome(Outcome),
    /// The node is not the leader, or has lost its leadership. The command may still be in a log and commit later.
    NotLeader,
    /// The node's incarnation number.
    #[serde(rename = "Life")]
    Incarnation(u64),
}

/// An input to the event loop.
pub(super) enum Event {
    /// A request from a peer, or from this node on behalf of a client.
    RequestReceived(Arc<str>, Request, oneshot::Sender<Reply>),
    /// A peer's reply to a consensus request.
    PeerReplied(Member, consensus::Reply),
    /// A peer did not reply to a consensus request.
    PeerFailed(Arc<str>),
    /// The operator's member list.
    MemberList(Arc<MemberList>),
    /// The node has had the stop signal.
    Stopping,
}

/// The sending half of the event loop's queue. Each event comes with the parents of its sender.
pub(super) type EventSender = mpsc::UnboundedSender<(Event, Parents)>;

/// Submits a request to the event loop and waits for the reply. Returns `Reply::NotLeader` if the loop drops the
/// request.
pub(super) async fn submit_request(event_sender: EventSender, from: Arc<str>, request: Request) -> Reply {
    let (reply_sender, reply_receiver) = oneshot::channel();
    // If the loop has stopped, the reply sender is dropped, which is handled below.
    let _send_result = event_sender.send((Event::RequestReceived(from, request, reply_sender), Parents::current()));
    reply_receiver.await.unwrap_or(Reply::NotLeader)
}

pub(super) fn report_entry(state_log: &StateLog, index: u64, entry: &Entry<Proposal>) {
    let command = entry.command.as_ref().map(|proposal| &proposal.command);
    let appends = command.map_or_default(Command::appends);
    state_log.report_log_entry(index, entry.term, command.and_then(Command::written_link), appends);
}

/// Computes the result of a read from the committed state.
struct Query {
    code: String,
    read: fn(&StateMachine, &str) -> Outcome,
}

/// The requests whose replies have not been sent yet.
#[derive(Default)]
pub(super) struct PendingRequests {
    /// The commands that are waiting to be committed, keyed by log index.
    commands: BTreeMap<u64, oneshot::Sender<Reply>>,
    /// The reads that are waiting to be confirmed, keyed by read ID.
    reads: BTreeMap<u64, (Query, oneshot::Sender<Reply>, Parents)>,
    last_read_id: u64,
    /// The replies that are held until the current records are durable.
    replies: Vec<(oneshot::Sender<Reply>, Reply)>,
}

/// The state of the event loop.
pub(super) struct Replica {
    pub(super) raft: Raft<Proposal>,
    pub(super) clock: Clock,
    pub(super) journal: Journal<Record<Proposal>>,
    pub(super) peers: Peers<Request, Reply>,
    pub(super) event_sender: EventSender,
    pub(super) status: ClusterStatus,
    pub(super) monitor: InvariantMonitor,
    pub(super) state_log: StateLog,
    /// The most recently reported role: whether the node is the leader, and its term.
    pub(super) reported_role: Option<(bool, u64)>,
    pub(super) incarnation: u64,
    /// The highest log index that has been applied to the state machine.
    pub(super) applied_index: u64,
    pub(super) snapshot_interval: u64,
    /// The maximum number of events that are handled in one batch.
    pub(super) max_batch_events: usize,
    pub(super) state_machine: Arc<Mutex<StateMachine>>,
    pub(super) pending_requests: PendingRequests,
    /// The state with all commands in the leader's log applied, including uncommitted commands. Only
    /// `raft-reply-before-commit` uses it.
    pub(super) speculative_state: Option<StateMachine>,
    pub(super) causes: BatchCauses,
}

impl Replica {
    pub(super) async fn run(
        mut self,
        mut event_receiver: mpsc::UnboundedReceiver<(Event, Parents)>,
    ) -> Result<(), DiskError> {
        let start_time = Instant::now();
        let mut batch = Vec::new();
        loop {
            let idle_timeout = self.raft.next_deadline().saturating_sub(start_time.elapsed());
            tokio::select! {
                biased;
                _ = event_receiver.recv_many(&mut batch, self.max_batch_events) => {}
                () = tokio::time::sleep(idle_timeout) => {}
            }
            let previous_leader_term = self.raft.is_leader().then(|| self.raft.term());
            self.raft.clock_time = self.clock.now();
            self.causes.begin_batch();
            // Handle events before checking timeouts, so that messages that queued up during a pause still count as
            // contact with peers.
            for (event, parents) in batch.drain(..) {
                self.raft.now = start_time.elapsed();
                let role = (self.raft.is_leader(), self.raft.term());
                parents.in_scope(|| self.handle_event(event));
                if role != (self.raft.is_leader(), self.raft.term()) {
                    self.causes.role_change = parents;
                }
                self.causes.note_event(parents, self.raft.effects.records.len(), self.raft.commit_index);
            }
            self.raft.tick(start_time.elapsed());
            let last_index = self.raft.log.last_position().index;
            self.raft.reconfigure();
            let has_changed_voters = self.raft.log.last_position().index > last_index;
            self.raft.replicate();
            self.persist_then_send().await?;
            self.causes.role_change.in_scope(|| self.publish_leadership(previous_leader_term));
            self.apply_committed();
            self.publish_voters(has_changed_voters);
            self.compact_if_due()?;
        }
    }

    fn handle_event(&mut self, event: Event) {
        match event {
            Event::PeerReplied(from, peer_reply) => {
                if let consensus::Reply::Vote { asked: requested_term, trial: false, granted: true, .. } = peer_reply {
                    self.monitor.record_vote_of(&from, requested_term, &self.raft.member.name);
                }
                self.raft.handle_reply(&from, &peer_reply);
            }
            Event::PeerFailed(from) => self.raft.mark_unresponsive(&from),
            Event::MemberList(list) => self.raft.member_list = list,
            Event::Stopping => self.raft.is_stopping = true,
            Event::RequestReceived(from, request, reply_sender) => self.handle_request(&from, request, reply_sender),
        }
    }

    fn handle_request(&mut self, from: &Arc<str>, request: Request, reply_sender: oneshot::Sender<Reply>) {
        match request {
            Request::Consensus(request) => {
                let reply = self.raft.handle_request(from, request);
                let response = match self.raft.member.disk {
                    0 => Reply::Consensus(reply),
                    disk => Reply::FromNewDisk(disk, reply),
                };
                self.pending_requests.replies.push((reply_sender, response));
            }
            Request::Incarnation => {
                self.pending_requests.replies.push((reply_sender, Reply::Incarnation(self.incarnation)));
            }
            Request::Client(ClientRequest::Exec(proposal)) => self.propose(proposal, reply_sender),
            Request::Client(ClientRequest::Redirects(code)) => {
                self.start_read(
                    Query { code, read: |state, code| Outcome::Redirects(state.redirects(code)) },
                    reply_sender,
                );
            }
            Request::Client(ClientRequest::Target(code)) => {
                self.start_read(Query { code, read: |state, code| Outcome::Target(state.target(code)) }, reply_sender);
            }
        }
    }

    /// Starts a read that bypasses the log. A non-leader drops the reply sender.
    fn start_read(&mut self, query: Query, reply_sender: oneshot::Sender<Reply>) {
        self.pending_requests.last_read_id += 1;
        if self.raft.start_read(self.pending_requests.last_read_id) {
            tracing::debug!("holds the read until its leadership is confirmed");
            let read = (query, reply_sender, Parents::current());
            self.pending_requests.reads.insert(self.pending_requests.last_read_id, read);
        }
    }

    /// Appends a client's command to the log. A non-leader drops the reply sender, which the requester sees as
    /// `Reply::NotLeader`.
    fn propose(&mut self, proposal: Proposal, reply_sender: oneshot::Sender<Reply>) {
        if self.raft.rules.is_enabled(SafetyRule::CommitBeforeReply) {
            if let Some(index) = self.raft.propose(proposal) {
                self.pending_requests.commands.insert(index, reply_sender);
            }
        } else if let Some(index) = self.raft.propose(proposal.clone()) {
            proposal.command.report_reads(&self.state_log);
            // Deliberate bug in `raft-reply-before-commit`.
            let outcome = self.speculative_state_before(index).apply(&proposal);
            self.pending_requests.replies.push((reply_sender, Reply::Outcome(outcome)));
        }
    }

    /// Returns the speculative state, which includes all commands before `index`, committed or not.
    fn speculative_state_before(&mut self, index: u64) -> &mut StateMachine {
        let (raft, applied_index, state_machine) = (&self.raft, self.applied_index, &self.state_machine);
        self.speculative_state.get_or_insert_with(|| {
            let mut state = state_machine.lock().clone();
            for index in applied_index + 1..index {
                if let Some(command) = raft.log.get(index).and_then(|entry| entry.command.as_ref()) {
                    state.apply(command);
                }
            }
            state
        })
    }

    /// Persists the pending records, and then sends the replies and requests that depend on them.
    async fn persist_then_send(&mut self) -> Result<(), DiskError> {
        let effects = self.raft.take_effects();
        for (position, record) in effects.records.iter().enumerate() {
            self.journal.append(record)?;
            if let Record::Entry(index, entry) = record {
                self.causes.of_record(position, entry).in_scope(|| {
                    tracing::debug!("appends entry {index} of term {} to its log", entry.term);
                    report_entry(&self.state_log.in_place(self.journal.last_write()), *index, entry);
                });
            }
        }
        // Deliberate bug in `raft-no-fsync`.
        if self.raft.rules.is_enabled(SafetyRule::SyncBeforeSend) && !effects.records.is_empty() {
            self.journal.sync().await?;
        }
        self.raft.mark_persisted();
        if !effects.records.is_empty() {
            let log = &self.raft.log;
            self.monitor.check_log(&self.raft.member.name, self.raft.term(), log.last_position().index, |index| {
                log.term_at(index)
            });
        }
        for (reply_sender, response) in self.pending_requests.replies.drain(..) {
            // The requester may have timed out, so a send error is ignored.
            let _send_result = reply_sender.send(response);
        }
        for (peer, request) in effects.requests {
            self.send(peer, request);
        }
        Ok(())
    }

    fn send(&self, peer: Arc<str>, request: consensus::Request<Proposal>) {
        self.causes.log_entries_sent(&peer, &request);

        let (peers, event_sender) = (self.peers.clone(), self.event_sender.clone());
        spawn(async move {
            let event = match peers
                .request(&peer, Request::Consensus(request), PEER_TIMEOUT * peers.timeout_scale())
                .await
            {
                Ok(Reply::Consensus(reply)) => Event::PeerReplied(Member { name: peer, disk: 0 }, reply),
                Ok(Reply::FromNewDisk(disk, reply)) => Event::PeerReplied(Member { name: peer, disk }, reply),
                Ok(Reply::Outcome(_) | Reply::NotLeader | Reply::Incarnation(_)) | Err(_) => Event::PeerFailed(peer),
            };
            // The event loop may have stopped, so a send error is ignored.
            let _send_result = event_sender.send((event, Parents::current()));
        });
    }

    /// Applies newly committed entries, and replies to the commands and reads that were waiting for them.
    fn apply_committed(&mut self) {
        let mut state_machine = self.state_machine.lock();
        if self.applied_index < self.raft.log.compacted_index() {
            state_machine.restore(&self.raft.log.snapshot().state, &self.state_log);
            self.applied_index = self.raft.log.compacted_index();
        }

        while self.applied_index < self.raft.commit_index
            && let Some(entry) = self.raft.log.get(self.applied_index + 1)
        {
            self.applied_index += 1;
            let parents = self.causes.of_commit(self.applied_index, entry);
            parents.in_scope(|| tracing::debug!("applies entry {}, which is committed", self.applied_index));

            self.monitor.record_commit_in_term(
                &self.raft.member.name,
                self.applied_index,
                entry.term,
                self.raft.term(),
            );
            if let Some(proposal) = &entry.command
                && self.pending_requests.commands.contains_key(&self.applied_index)
            {
                parents.in_scope(|| proposal.command.report_reads(&self.state_log));
            }
            let outcome = entry.command.as_ref().map(|proposal| state_machine.apply(proposal));
            if let Some(proposal) = &entry.command {
                parents.in_scope(|| state_machine.publish(proposal.command.affected_codes(), &self.state_log));
            }
            if let (Some(outcome), Some(reply_sender)) =
                (outcome, self.pending_requests.commands.remove(&self.applied_index))
            {
                // The requester may have timed out, so a send error is ignored.
                let _send_result = reply_sender.send(Reply::Outcome(outcome));
            }
        }
        for read_id in self.raft.take_ready_reads() {
            if let Some((query, reply_sender, parents)) = self.pending_requests.reads.remove(&read_id) {
                parents.in_scope(|| tracing::debug!("serves the read at entry {}", self.applied_index));
                parents.in_scope(|| self.state_log.report_read(&query.code));
                let _send_result = reply_sender.send(Reply::Outcome((query.read)(&state_machine, &query.code)));
            }
        }
    }

    /// Takes a snapshot and rewrites the journal, if enough entries have been applied since the last snapshot.
    fn compact_if_due(&mut self) -> Result<(), DiskError> {
        let interval = self.raft.log.snapshot().entries_until_next(self.snapshot_interval);
        // A buggy variant can lose entries that it has applied.
        let due_indexes = self.raft.log.compacted_index() + interval..=self.raft.log.last_position().index;
        if !due_indexes.contains(&self.applied_index) {
            return Ok(());
        }

        sometimes!("a node takes a snapshot");
        let state = self.state_machine.lock().to_snapshot();
        let mut records = self.raft.compact(self.applied_index, state);
        records.push(Record::Incarnation(self.incarnation));
        self.journal.rewrite(&records)
    }

    /// Reports the committed voters, and a change that this node has just appended as the leader.
    fn publish_voters(&self, has_appended_change: bool) {
        if has_appended_change {
            self.monitor.check_change_of_voters(&self.raft.member.name, self.raft.term());
            let names = Vec::from_iter(self.raft.voters().disks.keys().cloned());
            self.state_log.report_decision(None, format!("changed the voters to {}", names.join(", ")));
        }
        if !Arc::ptr_eq(&self.status.committed_voters.get(), self.raft.committed_voters()) {
            self.status.committed_voters.set(self.raft.committed_voters().clone());
        }
    }

    /// Reports changes in leadership. `previous_leader_term` is the term in which this node was the leader before the
    /// current batch, if any. A change drops all pending commands and reads, because their log indexes may now hold
    /// other commands.
    fn publish_leadership(&mut self, previous_leader_term: Option<u64>) {
        let leader_term = self.raft.is_leader().then(|| self.raft.term());
        if leader_term != previous_leader_term {
            sometimes!(!self.pending_requests.commands.is_empty(), "a deposed leader drops pending commands");
            self.pending_requests.commands.clear();
            self.pending_requests.reads.clear();
            self.speculative_state = None;
            match leader_term {
                Some(current_term) => {
                    self.monitor.record_election(&self.raft.member.name, current_term, self.raft.majority());
                    self.monitor
                        .check_leader_log(&self.raft.member.name, current_term, |index| self.raft.log.term_at(index));
                }
                None => self.monitor.record_follower(&self.raft.member.name),
            }
            tracing::info!(
                "{} in term {}",
                if leader_term.is_some() { "is leader" } else { "is follower" },
                self.raft.term()
            );
        }
        let role = (leader_term.is_some(), self.raft.term());
        if self.reported_role.replace(role) != Some(role) {
            let name = if role.0 { "leader" } else { "follower" };
            self.state_log.report_role(Role { name: name.into(), is_leader: role.0, term: Some(("term", role.1)) });
        }
        if self.status.leader.get() != self.raft.leader {
            self.status.leader.set(self.raft.leader.clone());
        }
    }
}
