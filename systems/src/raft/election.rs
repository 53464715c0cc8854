//! Elections (sections 5.2 and 5.4.1): at most one leader in a term, and only one that has every committed entry.
//!
//! Before a node stands it asks on trial whether it would win (dissertation, section 9.6): one that was cut off alone
//! does not come back with a high term that deposes a leader who serves everybody else.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::Rule;
use super::consensus::{MIN_ELECTION_TIMEOUT, Raft, Reply, Request, Role};
use super::durable::Ballot;
use super::log::Position;

impl<C> Raft<C> {
    /// Asks everybody for a vote in the next term; on trial the term does not begin yet.
    pub(super) fn start_election(&mut self, is_pre_vote: bool) {
        self.leader = None;
        self.reset_election_timer();
        let term = self.ballot.term + 1;
        if !is_pre_vote {
            self.record_ballot(Ballot { term, vote: Some(self.node_id.clone()) });
        }
        self.role = Role::Candidate { is_pre_vote, votes: BTreeSet::from([self.node_id.clone()]) };
        let last = self.log.last_position();
        for peer in &self.peers {
            self.effects.requests.push((peer.clone(), Request::Vote { term, last, trial: is_pre_vote }));
        }
        self.tally_votes();
    }

    /// A majority of the votes makes a leader; of trial votes, a candidate.
    fn tally_votes(&mut self) {
        let Role::Candidate { is_pre_vote, votes } = &self.role else { return };
        if votes.len() >= self.majority() {
            if *is_pre_vote { self.start_election(false) } else { self.become_leader() }
        }
    }

    /// Whether `from` gets this node's vote: one vote a term, and only for a log that is at least as up to date.
    pub(super) fn handle_vote_request(
        &mut self,
        from: &Arc<str>,
        term: u64,
        candidate_last_entry: Position,
        is_pre_vote: bool,
    ) -> Reply {
        if !is_pre_vote {
            self.observe_term(term);
        }
        let is_vote_available = self.ballot.vote.as_ref().is_none_or(|vote| vote == from);
        let can_vote_in_term = term > self.ballot.term || (term == self.ballot.term && is_vote_available);
        // Deliberate bug in `raft-any-leader`.
        let up_to_date = candidate_last_entry >= self.log.last_position() || !self.rules.is_enabled(Rule::CompareLogs);
        let granted = can_vote_in_term && up_to_date && !(is_pre_vote && self.has_active_leader());
        if granted && !is_pre_vote {
            self.record_ballot(Ballot { term, vote: Some(from.clone()) });
            self.reset_election_timer();
        }
        Reply::Vote { term: self.ballot.term, asked: term, trial: is_pre_vote, granted }
    }

    /// Whether a leader was heard of so recently that nobody needs another.
    fn has_active_leader(&self) -> bool {
        self.is_leader()
            || self.last_leader_contact.is_some_and(|last_contact| self.now < last_contact + MIN_ELECTION_TIMEOUT)
    }

    pub(super) fn handle_vote_granted(&mut self, from: &Arc<str>, requested_term: u64, is_pre_vote_reply: bool) {
        let expected_term = self.ballot.term + u64::from(is_pre_vote_reply);
        if let Role::Candidate { is_pre_vote, votes } = &mut self.role
            && *is_pre_vote == is_pre_vote_reply
            && requested_term == expected_term
        {
            votes.insert(from.clone());
            self.tally_votes();
        }
    }
}
