//! Raft as a state machine without input or output: time and messages go in, messages and records come out.
//!
//! Source: Diego Ongaro and John Ousterhout, "In Search of an Understandable Consensus Algorithm", USENIX ATC 2014; and
//! Ongaro's dissertation, "Consensus: Bridging Theory and Practice", 2014, for leaders that step down when they are cut off
//! (section 6.2), reads without an entry (6.4) and trial votes (9.6).
//!
//! **Invariant:** no message may leave before the records that came out with it are durable.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use super::Rules;
use super::durable::{Ballot, PersistentState, Record};
use super::log::{Entry, Log, Position};
use super::replication::Leadership;
use crate::node::majority;

/// A leader that has nothing to say says so this often.
pub(super) const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(100);

/// How long a node waits for its leader at least, and less than twice as long.
pub(super) const MIN_ELECTION_TIMEOUT: Duration = Duration::from_millis(300);

/// What a node asks of another.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Request<C> {
    /// A candidate asks for a vote in `term`; on trial, whether it would get one.
    Vote { term: u64, last: Position, trial: bool },
    /// The leader of `term` says what follows the entry at `previous`, and how far the log is committed.
    Append { term: u64, round: u64, previous: Position, entries: Vec<Arc<Entry<C>>>, commit: u64 },
}

/// What the other replies; `term` is its own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Reply {
    /// The answer to a candidate for the term `asked`.
    Vote { term: u64, asked: u64, trial: bool, granted: bool },
    /// The log agrees with the leader's up to `matched`.
    Appended { term: u64, round: u64, matched: u64 },
    /// The entry before the sent ones is missing; the logs may agree up to `hint`.
    Missing { term: u64, round: u64, hint: u64 },
}

/// What a node plays.
#[derive(Debug)]
pub(super) enum Role {
    Follower,
    Candidate { is_pre_vote: bool, votes: BTreeSet<Arc<str>> },
    Leader(Leadership),
}

/// What must be done outside, in this order.
#[derive(Debug)]
pub(super) struct Effects<C> {
    /// To be made durable.
    pub(super) records: Vec<Record<C>>,
    /// To be sent, once the records are durable.
    pub(super) requests: Vec<(Arc<str>, Request<C>)>,
}

impl<C> Default for Effects<C> {
    fn default() -> Effects<C> {
        Effects { records: Vec::new(), requests: Vec::new() }
    }
}

/// One node's part.
#[derive(Debug)]
pub(super) struct Raft<C> {
    pub(super) node_id: Arc<str>,
    pub(super) peers: Vec<Arc<str>>,
    pub(super) ballot: Ballot,
    pub(super) log: Log<C>,
    /// Up to which index the log will never change.
    pub(super) commit_index: u64,
    /// Up to which index the log is on this node's disk.
    pub(super) durable_index: u64,
    pub(super) role: Role,
    /// Who leads, as far as this node knows.
    pub(super) leader: Option<Arc<str>>,
    /// The present time, since this incarnation of the node began.
    pub(super) now: Duration,
    /// When the node stands for election unless it hears of a leader.
    pub(super) election_deadline: Duration,
    /// When it last heard from a leader.
    pub(super) last_leader_contact: Option<Duration>,
    pub(super) rng: ChaCha8Rng,
    pub(super) effects: Effects<C>,
    /// The rules that it keeps to.
    pub(super) rules: Rules,
}

impl<C> Raft<C> {
    /// A node that remembers this of its earlier incarnations.
    pub(super) fn start(
        node_id: Arc<str>,
        peers: Vec<Arc<str>>,
        rng: ChaCha8Rng,
        recovered: PersistentState<C>,
    ) -> Raft<C> {
        let mut raft = Raft {
            node_id,
            peers,
            ballot: recovered.ballot,
            durable_index: recovered.log.last_position().index,
            log: recovered.log,
            commit_index: 0,
            role: Role::Follower,
            leader: None,
            now: Duration::ZERO,
            election_deadline: Duration::ZERO,
            last_leader_contact: None,
            rng,
            effects: Effects::default(),
            rules: Rules::ALL,
        };
        raft.reset_election_timer();
        raft
    }

    /// The present term.
    pub(super) fn term(&self) -> u64 {
        self.ballot.term
    }

    /// Whether this node leads.
    pub(super) fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader(_))
    }

    /// When time must pass next, at the latest.
    pub(super) fn next_deadline(&self) -> Duration {
        if let Role::Leader(leadership) = &self.role { leadership.next_heartbeat_at() } else { self.election_deadline }
    }

    /// Time passes.
    pub(super) fn tick(&mut self, now: Duration) {
        self.now = now;
        match &self.role {
            Role::Leader(leadership) if leadership.has_lost_quorum(now, self.majority()) => self.step_down(),
            Role::Follower | Role::Candidate { .. } if now >= self.election_deadline => self.start_election(true),
            _ => {}
        }
    }

    /// Another node asks.
    pub(super) fn handle_request(&mut self, from: &Arc<str>, request: Request<C>) -> Reply
    where
        C: PartialEq,
    {
        match request {
            Request::Vote { term, last, trial: is_pre_vote } => self.handle_vote_request(from, term, last, is_pre_vote),
            Request::Append { term, round, previous, entries, commit } => {
                self.handle_append_request(from, term, round, previous, entries, commit)
            }
        }
    }

    /// Another node replies to what it was asked.
    pub(super) fn handle_reply(&mut self, from: &Arc<str>, reply: &Reply) {
        let (Reply::Vote { term, .. } | Reply::Appended { term, .. } | Reply::Missing { term, .. }) = *reply;
        self.observe_term(term);
        match *reply {
            Reply::Vote { asked: requested_term, trial: is_pre_vote, granted: true, .. } => {
                self.handle_vote_granted(from, requested_term, is_pre_vote)
            }
            Reply::Vote { .. } => {}
            Reply::Appended { round, matched, .. } => self.handle_append_reply(from, term, round, Ok(matched)),
            Reply::Missing { round, hint, .. } => self.handle_append_reply(from, term, round, Err(hint)),
        }
    }

    /// What is to be done since this was last asked; [`Raft::mark_persisted`] says that it was.
    pub(super) fn take_effects(&mut self) -> Effects<C> {
        std::mem::take(&mut self.effects)
    }

    /// All records that came out so far are durable.
    pub(super) fn mark_persisted(&mut self) {
        self.durable_index = self.log.last_position().index;
        self.advance_commit_index();
    }

    /// The least number of nodes that is more than half of all.
    pub(super) fn majority(&self) -> usize {
        majority(self.peers.len() + 1)
    }

    /// Whoever hears of a later term is a follower in it (section 5.1).
    pub(super) fn observe_term(&mut self, term: u64) {
        if term > self.ballot.term {
            self.record_ballot(Ballot { term, vote: None });
            self.step_down();
        }
    }

    /// Becomes a follower that knows no leader.
    pub(super) fn step_down(&mut self) {
        if !matches!(self.role, Role::Follower) {
            self.role = Role::Follower;
            self.reset_election_timer();
        }
        self.leader = None;
    }

    /// Waits for a leader, for a time that the dice say, so that rarely two nodes stand at once (section 5.2).
    pub(super) fn reset_election_timer(&mut self) {
        let jitter_ms = self.rng.random_range(
            0..u64::try_from(MIN_ELECTION_TIMEOUT.as_millis()).expect("the election timeout fits in the integer type"),
        );
        self.election_deadline = self.now + MIN_ELECTION_TIMEOUT + Duration::from_millis(jitter_ms);
    }

    pub(super) fn record_ballot(&mut self, ballot: Ballot) {
        self.effects.records.push(Record::Ballot(ballot.clone()));
        self.ballot = ballot;
    }

    /// Puts an entry into the log, and on the disk.
    pub(super) fn record_entry(&mut self, index: u64, entry: Arc<Entry<C>>) {
        self.effects.records.push(Record::Entry(index, entry.clone()));
        self.durable_index = self.durable_index.min(index - 1);
        self.log.truncate_and_append(index, entry);
    }
}
