//! Raft as a state machine without I/O. Its inputs are time and messages, and its outputs are messages and journal
//! records.
//!
//! Sources: Diego Ongaro and John Ousterhout, "In Search of an Understandable Consensus Algorithm", USENIX ATC 2014;
//! and Ongaro's dissertation, "Consensus: Bridging Theory and Practice", 2014, for stepping down when partitioned
//! (section 6.2), reads that bypass the log (6.4) and pre-vote (9.6).
//!
//! **Invariant:** a message must not be sent until the records that were produced with it are durable.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use super::SafetyRules;
use super::durable::{Ballot, PersistentState, Record};
use super::election::Campaign;
use super::log::{Entry, Log, LogPosition};
use super::parameters::ReadKind;
use super::replication::{LeaderState, MAX_ENTRIES};
use super::snapshot::Snapshot;
use super::voters::Voters;
use crate::node::lifecycle::{Member, MemberList};

/// The minimum election timeout. The actual timeout is random and less than twice as long.
#[derive(Clone, Copy, Debug)]
pub(super) struct ElectionTimeout {
    pub(super) base: Duration,
    /// The factor for slow networks. See [`crate::net::Net::timeout_scale`].
    pub(super) scale: u32,
}

impl ElectionTimeout {
    pub(super) const DEFAULT: ElectionTimeout = ElectionTimeout { base: Duration::from_millis(300), scale: 1 };

    pub(super) fn minimum(self) -> Duration {
        self.base * self.scale
    }

    /// Returns the interval at which an idle leader sends heartbeats.
    pub(super) fn heartbeat_interval(self) -> Duration {
        self.minimum() / 3
    }

    fn sample(self, rng: &mut ChaCha8Rng) -> Duration {
        let base_ms = u64::try_from(self.base.as_millis()).expect("the election timeout fits in the integer type");
        (self.base + Duration::from_millis(rng.random_range(0..base_ms))) * self.scale
    }
}

/// A Raft request from one node to another.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Request<C> {
    /// A candidate requests a vote in `term`. If `trial` is set, the request is only a pre-vote. If `transfer` is set,
    /// the previous leader has requested the election.
    Vote {
        term: u64,
        last: LogPosition,
        trial: bool,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        transfer: bool,
    },
    /// The leader of `term` sends the entries that follow `previous`, and its commit index.
    Append { term: u64, round: u64, previous: LogPosition, entries: Vec<Arc<Entry<C>>>, commit: u64 },
    /// The leader of `term` sends its snapshot, because it has compacted entries that the follower lacks.
    InstallSnapshot { term: u64, round: u64, snapshot: Arc<Snapshot> },
    /// The leader of `term` has stepped down, and requests an election from the receiver (`TimeoutNow`).
    TakeOver { term: u64 },
}

/// The response to a [`Request`]. `term` is the responder's current term.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Reply {
    /// The response to a vote request for the term `asked`.
    Vote { term: u64, asked: u64, trial: bool, granted: bool },
    /// The follower's log matches the leader's log up to index `matched`.
    Appended { term: u64, round: u64, matched: u64 },
    /// The follower lacks the entry that precedes the sent entries. The logs may match up to index `hint`.
    Missing { term: u64, round: u64, hint: u64 },
    /// The response to [`Request::TakeOver`].
    TakingOver { term: u64 },
}

/// A node's current role in Raft.
#[derive(Debug)]
pub(super) enum Role {
    Follower,
    Candidate { is_pre_vote: bool, voters: BTreeSet<Arc<str>> },
    Leader(LeaderState),
}

/// The I/O that the caller must perform, in field order.
#[derive(Debug)]
pub(super) struct Effects<C> {
    /// The records to make durable.
    pub(super) records: Vec<Record<C>>,
    /// The requests to send once the records are durable.
    pub(super) requests: Vec<(Arc<str>, Request<C>)>,
}

impl<C> Default for Effects<C> {
    fn default() -> Effects<C> {
        Effects { records: Vec::new(), requests: Vec::new() }
    }
}

/// The Raft state of one node.
#[derive(Debug)]
pub(super) struct Raft<C> {
    pub(super) member: Member,
    /// The configuration until the log has another.
    pub(super) founders: Arc<Voters>,
    /// The members that the operator wants.
    pub(super) member_list: Arc<MemberList>,
    /// Whether the node has had the stop signal.
    pub(super) is_stopping: bool,
    pub(super) ballot: Ballot,
    pub(super) log: Log<C>,
    /// The highest log index that is known to be committed.
    pub(super) commit_index: u64,
    /// The highest log index that is durable on this node.
    pub(super) durable_index: u64,
    pub(super) role: Role,
    /// The current leader, if known.
    pub(super) leader: Option<Arc<str>>,
    /// The current time, measured from the start of this incarnation.
    pub(super) now: Duration,
    /// The time on the node's clock, which can be skewed. Only leases use it.
    pub(super) clock_time: Duration,
    /// The time at which the node starts an election unless it hears from a leader.
    pub(super) election_deadline: Duration,
    /// The time of the last message from a leader.
    pub(super) last_leader_contact: Option<Duration>,
    pub(super) rng: ChaCha8Rng,
    pub(super) effects: Effects<C>,
    /// The safety rules that the node follows. Buggy variants disable a rule.
    pub(super) rules: SafetyRules,
    pub(super) election_timeout: ElectionTimeout,
    pub(super) read_kind: ReadKind,
    /// The maximum number of entries in one message.
    pub(super) max_entries: usize,
}

impl<C> Raft<C> {
    /// Creates a follower from the state that was recovered from disk.
    pub(super) fn start(
        member: Member,
        founders: &MemberList,
        rng: ChaCha8Rng,
        recovered_state: PersistentState<C>,
        election_timeout: ElectionTimeout,
    ) -> Raft<C> {
        let mut raft = Raft {
            member,
            founders: Arc::new(Voters::of_founders(&founders.members)),
            member_list: Arc::new(founders.clone()),
            is_stopping: false,
            ballot: recovered_state.ballot,
            durable_index: recovered_state.log.last_position().index,
            commit_index: recovered_state.log.compacted_index(),
            log: recovered_state.log,
            role: Role::Follower,
            leader: None,
            now: Duration::ZERO,
            clock_time: Duration::ZERO,
            election_deadline: Duration::ZERO,
            last_leader_contact: None,
            rng,
            effects: Effects::default(),
            rules: SafetyRules::ALL,
            election_timeout,
            read_kind: ReadKind::Log,
            max_entries: MAX_ENTRIES,
        };
        raft.reset_election_timer();
        raft
    }

    /// Configures a node that has just started for this kind of read.
    pub(super) fn with_reads(mut self, read_kind: ReadKind) -> Raft<C> {
        self.read_kind = read_kind;
        if read_kind == ReadKind::Lease {
            // The previous incarnation may have extended a lease just before it crashed.
            self.last_leader_contact = Some(self.now);
        }
        self
    }

    /// Returns the current term.
    pub(super) fn term(&self) -> u64 {
        self.ballot.term
    }

    /// Returns `true` if this node is the leader.
    pub(super) fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader(_))
    }

    /// Returns the latest time by which [`Raft::tick`] must be called again.
    pub(super) fn next_deadline(&self) -> Duration {
        if let Role::Leader(leadership) = &self.role {
            leadership.next_heartbeat_at(self.election_timeout)
        } else {
            self.election_deadline
        }
    }

    /// Advances the clock to `now`. A partitioned leader steps down, and any other node starts a pre-vote if its
    /// election timeout has expired.
    pub(super) fn tick(&mut self, now: Duration) {
        self.now = now;
        if self.is_leader() {
            if self.has_lost_quorum() {
                self.step_down();
            }
        } else if now >= self.election_deadline {
            if self.may_campaign() {
                self.start_election(Campaign::PreVote);
            } else {
                self.step_down();
                self.reset_election_timer();
            }
        }
    }

    /// Handles a request from another node and returns the reply.
    pub(super) fn handle_request(&mut self, from: &Arc<str>, request: Request<C>) -> Reply
    where
        C: PartialEq,
    {
        match request {
            Request::Vote { term, last, trial, transfer } => {
                self.handle_vote_request(from, term, last, Campaign::of_request(trial, transfer))
            }
            Request::Append { term, round, previous, entries, commit } => {
                self.handle_append_request(from, term, round, previous, entries, commit)
            }
            Request::InstallSnapshot { term, round, snapshot } => self.handle_snapshot(from, term, round, snapshot),
            Request::TakeOver { term } => self.handle_take_over(term),
        }
    }

    /// Handles another node's reply to an earlier request.
    pub(super) fn handle_reply(&mut self, from: &Member, reply: &Reply) {
        let (Reply::Vote { term, .. }
        | Reply::Appended { term, .. }
        | Reply::Missing { term, .. }
        | Reply::TakingOver { term }) = *reply;
        self.observe_term(term);
        match *reply {
            Reply::Vote { asked: requested_term, trial: is_pre_vote, granted: true, .. } => {
                self.handle_vote_granted(from, requested_term, is_pre_vote);
            }
            Reply::Vote { .. } | Reply::TakingOver { .. } => {}
            Reply::Appended { round, matched, .. } => self.handle_append_reply(from, term, round, Ok(matched)),
            Reply::Missing { round, hint, .. } => self.handle_append_reply(from, term, round, Err(hint)),
        }
    }

    /// Returns the effects produced since the last call. The caller must call [`Raft::mark_persisted`] once the records
    /// are durable.
    pub(super) fn take_effects(&mut self) -> Effects<C> {
        std::mem::take(&mut self.effects)
    }

    /// Notifies the state machine that all records produced so far are durable.
    pub(super) fn mark_persisted(&mut self) {
        self.durable_index = self.log.last_position().index;
        self.advance_commit_index();
    }

    /// Returns the size of the smallest majority of the voters.
    pub(super) fn majority(&self) -> usize {
        self.voters().majority()
    }

    /// Becomes a follower in `term` if that term is later than the current term (section 5.1).
    pub(super) fn observe_term(&mut self, term: u64) {
        if term > self.ballot.term {
            self.record_ballot(Ballot { term, vote: None });
            self.step_down();
        }
    }

    /// Becomes a follower with no known leader.
    pub(super) fn step_down(&mut self) {
        if !matches!(self.role, Role::Follower) {
            self.role = Role::Follower;
            self.reset_election_timer();
        }
        self.leader = None;
    }

    /// Restarts the election timer with a random timeout, which makes simultaneous candidates rare (section 5.2).
    pub(super) fn reset_election_timer(&mut self) {
        self.election_deadline = self.now + self.election_timeout.sample(&mut self.rng);
    }

    pub(super) fn record_ballot(&mut self, ballot: Ballot) {
        self.effects.records.push(Record::Ballot(ballot.clone()));
        self.ballot = ballot;
    }

    /// Writes an entry to the log at `index`, and queues a record to persist it.
    pub(super) fn record_entry(&mut self, index: u64, entry: Arc<Entry<C>>) {
        self.effects.records.push(Record::Entry(index, entry.clone()));
        // The new entry replaces everything from `index` onward, so those positions are no longer durable.
        self.durable_index = self.durable_index.min(index - 1);
        self.log.truncate_and_append(index, entry);
    }
}
