//! Changes of the voters, and the transfer of the leadership (dissertation, sections 4.1, 4.2 and 3.10).
//!
//! The leader moves the voters toward the operator's member list, one node at a time, so that the majorities of two
//! consecutive configurations overlap. A configuration applies as soon as it is in a log. A member that is not a voter yet
//! is a *learner*: it gets the log, and becomes a voter when it has caught up.

use std::sync::Arc;

use super::SafetyRule;
use super::consensus::{Raft, Reply, Request, Role};
use super::election::Campaign;
use super::log::Entry;
use super::replication::LeaderState;
use super::voters::Voters;

impl<C> Raft<C> {
    /// Returns the newest configuration in the log.
    pub(super) fn voters(&self) -> &Arc<Voters> {
        self.log.voters_at(u64::MAX).unwrap_or(&self.founders)
    }

    /// Returns the newest configuration that is known to be committed.
    pub(super) fn committed_voters(&self) -> &Arc<Voters> {
        self.log.voters_at(self.commit_index).unwrap_or(&self.founders)
    }

    /// On a leader, takes the next step toward the member list, or hands the leadership over.
    pub(super) fn reconfigure(&mut self) {
        if !self.is_leader() {
            return;
        }

        if self.should_hand_over() {
            self.hand_over();
        } else if let Some(voters) = self.next_voters() {
            let entry = Entry { term: self.term(), command: None, voters: Some(Arc::new(voters)) };
            self.record_entry(self.log.last_position().index + 1, Arc::new(entry));
        }
        self.update_followers();
    }

    /// Returns the next configuration, if one is needed and it is safe to append it now.
    fn next_voters(&self) -> Option<Voters> {
        let Role::Leader(leadership) = &self.role else { return None };
        let voters = self.voters();

        // Another leader may have appended a competing change, which a commit in this term rules out (Ongaro, "bug in
        // single-server membership changes", raft-dev, 2015).
        let has_committed_in_term = self.commit_index >= leadership.term_start_index;
        // Deliberate bug in `raft-early-change`.
        let may_change = has_committed_in_term || !self.rules.is_enabled(SafetyRule::CommitBeforeChange);
        if !may_change || self.log.last_change_index() > self.commit_index || self.member_list.number < voters.list {
            return None;
        }

        // A lost disk goes first, because it counts against every majority.
        let is_lost = |name: &Arc<str>| {
            leadership.followers.get(name).is_some_and(|follower| follower.disk != voters.disks[name])
        };
        let is_unlisted = |name: &Arc<str>| !self.member_list.members.contains(name) && *name != self.member.name;
        // A leader that is no voter itself could otherwise remove the last one.
        let removed =
            voters.disks.keys().find(|name| is_lost(name) || is_unlisted(name)).filter(|_| voters.disks.len() > 1);
        let added = self.caught_up_learner(leadership);
        if removed.is_none() && added.is_none() {
            return None;
        }

        let mut disks = voters.disks.clone();
        match removed {
            Some(name) => _ = disks.remove(name),
            None => disks.extend(added),
        }
        Some(Voters { disks, list: self.member_list.number })
    }

    /// Returns the name and the disk of a listed member that has the committed log, but no vote.
    fn caught_up_learner(&self, leadership: &LeaderState) -> Option<(Arc<str>, u64)> {
        let (name, learner) = leadership.followers.iter().find(|(name, follower)| {
            self.member_list.members.contains(*name)
                && !self.voters().disks.contains_key(*name)
                && !follower.is_unresponsive
                && follower.match_index >= self.commit_index.max(1)
        })?;
        Some((name.clone(), learner.disk))
    }

    /// Returns whether the leader is stopping or leaving, and another voter can take over. It then accepts no command, so
    /// that a follower can get its whole log.
    pub(super) fn should_hand_over(&self) -> bool {
        let voters = self.voters();
        let is_unlisted =
            self.member_list.number >= voters.list && !self.member_list.members.contains(&self.member.name);
        let must_go = self.is_stopping || is_unlisted || !voters.contains_member(&self.member);
        must_go && self.successors().next().is_some()
    }

    /// Returns the other voters that will stay, each with the index up to which it has the log.
    fn successors(&self) -> impl Iterator<Item = (&Arc<str>, u64)> {
        let followers = if let Role::Leader(leadership) = &self.role { Some(&leadership.followers) } else { None };
        let successors = followers.into_iter().flatten().filter(|(name, follower)| {
            self.voters().contains(name, follower.disk)
                && self.member_list.members.contains(*name)
                && !follower.is_unresponsive
        });
        successors.map(|(name, follower)| (name, follower.match_index))
    }

    /// Requests an election from a successor with the whole log. The leader steps down first, which ends its lease.
    fn hand_over(&mut self) {
        let last_index = self.log.last_position().index;
        let successor = self.successors().find(|(_, match_index)| *match_index == last_index);
        if let Some(successor) = successor.map(|(name, _)| name.clone()) {
            self.step_down();
            self.effects.requests.push((successor, Request::TakeOver { term: self.term() }));
        }
    }

    /// Starts an election at once, unless the sender's term has ended.
    pub(super) fn handle_take_over(&mut self, term: u64) -> Reply {
        if term == self.term() && self.may_campaign() {
            self.start_election(Campaign::Transfer);
        }
        Reply::TakingOver { term: self.term() }
    }
}
