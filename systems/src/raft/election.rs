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
use crate::node::lifecycle::Member;

/// The kind of an election.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Campaign {
    PreVote,
    /// The election that follows a successful pre-vote.
    Ordinary,
    /// An election that the previous leader has requested.
    Transfer,
}

impl Campaign {
    pub(super) fn of_request(is_trial: bool, is_transfer: bool) -> Campaign {
        match (is_trial, is_transfer) {
            (true, _) => Campaign::PreVote,
            (false, false) => Campaign::Ordinary,
            (false, true) => Campaign::Transfer,
        }
    }
}

impl<C> Raft<C> {
    /// Returns whether this node may start an election. A voter whose removal is not committed yet may have the only log
    /// that can win (dissertation, section 4.2.2).
    pub(super) fn may_campaign(&self) -> bool {
        let configurations = [self.voters(), self.committed_voters()];
        !self.is_stopping && configurations.iter().any(|voters| voters.contains_member(&self.member))
    }

    /// Requests votes from the other voters for the next term. A pre-vote does not increment the node's term.
    pub(super) fn start_election(&mut self, campaign: Campaign) {
        let is_pre_vote = campaign == Campaign::PreVote;
        self.leader = None;
        self.reset_election_timer();
        let term = self.ballot.term + 1;
        if !is_pre_vote {
            self.record_ballot(Ballot { term, vote: Some(self.member.name.clone()) });
        }

        let voters = self.voters().clone();
        let own_vote = voters.contains_member(&self.member).then(|| self.member.name.clone());
        self.role = Role::Candidate { is_pre_vote, voters: BTreeSet::from_iter(own_vote) };
        let last = self.log.last_position();
        for peer in voters.disks.keys().filter(|name| **name != self.member.name) {
            let request = Request::Vote { term, last, trial: is_pre_vote, transfer: campaign == Campaign::Transfer };
            self.effects.requests.push((peer.clone(), request));
        }
        self.tally_votes();
    }

    /// Checks for a majority. Winning a pre-vote starts the real election, and winning the election makes this node the
    /// leader.
    fn tally_votes(&mut self) {
        let Role::Candidate { is_pre_vote, voters: votes } = &self.role else { return };
        if votes.len() >= self.majority() {
            if *is_pre_vote { self.start_election(Campaign::Ordinary) } else { self.become_leader() }
        }
    }

    /// Handles a vote request. A node grants one vote per term, and only to a candidate whose log is at least as up to
    /// date as its own.
    pub(super) fn handle_vote_request(
        &mut self,
        from: &Arc<str>,
        term: u64,
        candidate_last_entry: LogPosition,
        campaign: Campaign,
    ) -> Reply {
        let is_pre_vote = campaign == Campaign::PreVote;
        // The candidate may have won its pre-vote before this node extended the leader's lease.
        if self.read_kind == ReadKind::Lease && self.has_active_leader() && campaign != Campaign::Transfer {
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

    pub(super) fn handle_vote_granted(&mut self, from: &Member, requested_term: u64, is_pre_vote_reply: bool) {
        // A pre-vote is for the next term, which this node has not entered yet.
        let expected_term = self.ballot.term + u64::from(is_pre_vote_reply);
        if self.voters().contains_member(from)
            && let Role::Candidate { is_pre_vote, voters: votes } = &mut self.role
            && *is_pre_vote == is_pre_vote_reply
            && requested_term == expected_term
        {
            votes.insert(from.name.clone());
            self.tally_votes();
        }
    }
}
