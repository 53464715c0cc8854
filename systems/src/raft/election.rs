//! Leader election (sections 5.2 and 5.4.1). Each term has at most one leader, and that leader has every committed
//! entry.
//!
//! A node holds a pre-vote before it starts an election (dissertation, section 9.6). This keeps an isolated node from
//! returning with a high term and deposing a healthy leader.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::SafetyRule;
use super::consensus::{Raft, Reply, Request, Role};
use super::durable::Ballot;
use super::log::LogPosition;
use super::parameters::ReadKind;

impl<C> Raft<C> {
    /// Requests votes from all peers for the next term. A pre-vote does not increment the node's term.
    pub(super) fn start_election(&mut self, is_pre_vote: bool) {
        self.leader = None;
        self.reset_election_timer();
        let term = self.ballot.term + 1;
        if !is_pre_vote {
            self.record_ballot(Ballot { term, vote: Some(self.node_id.clone()) });
        }
        self.role = Role::Candidate { is_pre_vote, voters: BTreeSet::from([self.node_id.clone()]) };
        let last_position = self.log.last_position();
        for peer in &self.peers {
            self.effects.requests.push((peer.clone(), Request::Vote { term, last: last_position, trial: is_pre_vote }));
        }
        self.tally_votes();
    }

    /// Checks for a majority. Winning a pre-vote starts the real election, and winning the election makes this node the
    /// leader.
    fn tally_votes(&mut self) {
        let Role::Candidate { is_pre_vote, voters: votes } = &self.role else { return };
        if votes.len() >= self.majority() {
            if *is_pre_vote { self.start_election(false) } else { self.become_leader() }
        }
    }

    /// Handles a vote request. A node grants one vote per term, and only to a candidate whose log is at least as up to
    /// date as its own.
    pub(super) fn handle_vote_request(
        &mut self,
        from: &Arc<str>,
        term: u64,
        candidate_last_entry: LogPosition,
        is_pre_vote: bool,
    ) -> Reply {
        // The candidate may have won its pre-vote before this node extended the leader's lease.
        if self.read_kind == ReadKind::Lease && self.has_active_leader() {
            return Reply::Vote { term: self.ballot.term, asked: term, trial: is_pre_vote, granted: false };
        }
        if !is_pre_vote {
            self.observe_term(term);
        }
        let is_vote_available = self.ballot.vote.as_ref().is_none_or(|vote| vote == from);
        let can_vote_in_term = term > self.ballot.term || (term == self.ballot.term && is_vote_available);
        // Deliberate bug in `raft-any-leader`.
        let is_log_up_to_date =
            candidate_last_entry >= self.log.last_position() || !self.rules.is_enabled(SafetyRule::CompareLogs);
        let is_granted = can_vote_in_term && is_log_up_to_date && !(is_pre_vote && self.has_active_leader());
        if is_granted && !is_pre_vote {
            self.record_ballot(Ballot { term, vote: Some(from.clone()) });
            self.reset_election_timer();
        }
        Reply::Vote { term: self.ballot.term, asked: term, trial: is_pre_vote, granted: is_granted }
    }

    /// Returns `true` if this node is the leader or has heard from a leader within the minimum election timeout.
    fn has_active_leader(&self) -> bool {
        self.is_leader()
            || self
                .last_leader_contact
                .is_some_and(|last_contact| self.now < last_contact + self.election_timeout.minimum())
    }

    pub(super) fn handle_vote_granted(&mut self, from: &Arc<str>, requested_term: u64, is_pre_vote_reply: bool) {
        // A pre-vote is for the next term, which this node has not entered yet.
        let expected_term = self.ballot.term + u64::from(is_pre_vote_reply);
        if let Role::Candidate { is_pre_vote, voters: votes } = &mut self.role
            && *is_pre_vote == is_pre_vote_reply
            && requested_term == expected_term
        {
            votes.insert(from.clone());
            self.tally_votes();
        }
    }
}
