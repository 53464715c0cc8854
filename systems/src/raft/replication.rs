//! Log replication (sections 5.3, 5.4.2 and 8). The leader copies its log to the followers and commits the entries that
//! a majority has.
//!
//! Replication is pipelined: the leader sends each entry immediately, without waiting for the previous reply. If a
//! message is lost, the follower rejects the next message because of the gap. An unresponsive follower receives only
//! heartbeats until it replies.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use netsplit_runtime::sometimes;

use super::SafetyRule;
use super::consensus::{ElectionTimeout, Raft, Reply, Request, Role};
use super::lease::Lease;
use super::log::{Entry, LogPosition};
use super::parameters::ReadKind;
use crate::node::lifecycle::Member;

/// The usual maximum number of entries in one message.
pub(super) const MAX_ENTRIES: usize = 256;

/// The state that only a leader keeps.
#[derive(Debug)]
pub(super) struct LeaderState {
    /// The other voters, and the learners.
    pub(super) followers: BTreeMap<Arc<str>, FollowerProgress>,
    /// The index of the first entry in the leader's term.
    pub(super) term_start_index: u64,
    /// The current round of leadership confirmation. Each read or lease renewal starts a new round.
    round: u64,
    /// The reads that are waiting for confirmation, in arrival order.
    pending_reads: VecDeque<PendingRead>,
    /// The IDs of the reads that can now be served from committed state.
    ready_read_ids: Vec<u64>,
    /// The lease, if reads use one.
    lease: Option<Lease>,
}

/// The leader's view of one follower's replication progress.
#[derive(Debug)]
pub(super) struct FollowerProgress {
    /// The newest disk of the follower that the leader knows. The other fields describe that disk.
    pub(super) disk: u64,
    /// The index of the next entry to send.
    next_index: u64,
    /// The highest index at which the follower's log is known to match the leader's log.
    pub(super) match_index: u64,
    /// The round of the last message that was sent to the follower.
    sent_round: u64,
    /// The commit index in the last message that was sent to the follower.
    sent_commit_index: u64,
    /// The highest round that the follower has acknowledged.
    acked_round: u64,
    /// The time of the last message to the follower.
    last_sent_at: Duration,
    /// The time of the follower's last reply.
    last_reply_at: Duration,
    pub(super) is_unresponsive: bool,
}

impl FollowerProgress {
    fn new(disk: u64, next_index: u64, now: Duration) -> FollowerProgress {
        FollowerProgress {
            disk,
            next_index,
            match_index: 0,
            sent_round: 0,
            sent_commit_index: 0,
            acked_round: 0,
            last_sent_at: now,
            last_reply_at: now,
            is_unresponsive: false,
        }
    }
}

/// A pending read. It must observe every entry that was committed when it arrived.
#[derive(Debug)]
struct PendingRead {
    id: u64,
    round: u64,
    read_index: u64,
}

impl LeaderState {
    /// Returns the time at which the next heartbeat is due.
    pub(super) fn next_heartbeat_at(&self, timeout: ElectionTimeout) -> Duration {
        let earliest_due =
            self.followers.values().map(|follower| follower.last_sent_at + timeout.heartbeat_interval()).min();
        let renewal_due = self.lease.as_ref().map(|lease| lease.renew_at);
        earliest_due.into_iter().chain(renewal_due).min().unwrap_or(Duration::MAX)
    }
}

impl<C> Raft<C> {
    /// Becomes the leader and appends a no-op entry. A leader can determine the commit index only by committing an
    /// entry from its own term (section 8).
    pub(super) fn become_leader(&mut self) {
        let term_start_index = self.log.last_position().index + 1;
        self.role = Role::Leader(LeaderState {
            followers: BTreeMap::new(),
            term_start_index,
            round: 0,
            pending_reads: VecDeque::new(),
            ready_read_ids: Vec::new(),
            lease: (self.read_kind == ReadKind::Lease).then(Lease::default),
        });
        self.leader = Some(self.member.name.clone());
        self.update_followers();
        self.record_entry(term_start_index, Arc::new(Entry { term: self.ballot.term, command: None, voters: None }));
    }

    /// Makes every voter and every listed member a follower. A removed voter gets the log until its removal is committed.
    pub(super) fn update_followers(&mut self) {
        let configurations = [self.voters().clone(), self.committed_voters().clone()];
        let Role::Leader(leadership) = &mut self.role else { return };

        let voters = configurations.iter().flat_map(|voters| &voters.disks).map(|(name, disk)| (name, *disk));
        let wanted = voters.chain(self.member_list.members.iter().map(|name| (name, 0)));
        leadership.followers.retain(|follower, _| wanted.clone().any(|(name, _)| name == follower));

        let next_index = self.log.last_position().index + 1;
        for (name, disk) in wanted.filter(|(name, _)| **name != self.member.name) {
            leadership
                .followers
                .entry(name.clone())
                .or_insert_with(|| FollowerProgress::new(disk, next_index, self.now));
        }
    }

    /// Returns a value for each voter: `own` for the leader, `of_follower` for a follower, and 0 for a lost disk.
    fn values_of_voters(&self, own: u64, of_follower: impl Fn(&FollowerProgress) -> u64) -> Vec<u64> {
        let Role::Leader(leadership) = &self.role else { return Vec::new() };
        let value = |(name, disk): (&Arc<str>, &u64)| match leadership.followers.get(name) {
            Some(follower) if follower.disk == *disk => of_follower(follower),
            None if *name == self.member.name && *disk == self.member.disk => own,
            _ => 0,
        };
        self.voters().disks.iter().map(value).collect()
    }

    /// Returns `true` if fewer than a majority of the voters have replied recently, so another leader may already have been
    /// elected.
    pub(super) fn has_lost_quorum(&self) -> bool {
        let silence_limit = 2 * self.election_timeout.minimum();
        let contacts =
            self.values_of_voters(1, |follower| u64::from(self.now < follower.last_reply_at + silence_limit));
        quorum_value(contacts, self.majority()) == 0
    }

    /// Appends a command to the log and returns its index, or returns `None` if this node is not the leader or is
    /// handing over.
    pub(super) fn propose(&mut self, command: C) -> Option<u64> {
        if !self.is_leader() || self.should_hand_over() {
            return None;
        }
        let index = self.log.last_position().index + 1;
        self.record_entry(index, Arc::new(Entry { term: self.ballot.term, command: Some(command), voters: None }));
        Some(index)
    }

    /// Registers a read. [`Raft::take_ready_reads`] returns the read's ID once the read can be served. Returns `false`
    /// if this node is not the leader.
    ///
    /// The read waits for a majority to acknowledge a round that started after the read arrived. A deposed leader
    /// cannot complete such a round (section 8). A valid lease replaces the round, once the leader has committed an
    /// entry in its term.
    pub(super) fn start_read(&mut self, read_id: u64) -> bool {
        let Role::Leader(leadership) = &mut self.role else { return false };
        let has_lease = leadership.lease.as_ref().is_some_and(|lease| lease.is_valid_at(self.clock_time));
        if has_lease && self.commit_index >= leadership.term_start_index {
            leadership.ready_read_ids.push(read_id);
            return true;
        }

        leadership.round += 1;
        let read_index = self.commit_index.max(leadership.term_start_index);
        leadership.pending_reads.push_back(PendingRead { id: read_id, round: leadership.round, read_index });
        true
    }

    /// Removes and returns the IDs of the reads that can now be served from committed state.
    pub(super) fn take_ready_reads(&mut self) -> Vec<u64> {
        match &mut self.role {
            Role::Leader(leadership) => std::mem::take(&mut leadership.ready_read_ids),
            _ => Vec::new(),
        }
    }

    /// Sends each follower its unsent entries, or a heartbeat if one is due or a read needs confirmation. If
    /// followers serve reads, they also get each new commit index at once, as in etcd.
    pub(super) fn replicate(&mut self) {
        let Role::Leader(leadership) = &mut self.role else { return };
        if let Some(lease) = &mut leadership.lease
            && self.now >= lease.renew_at
        {
            leadership.round += 1;
            lease.start_renewal(leadership.round, self.clock_time, self.election_timeout);
            lease.renew_at = self.now + self.election_timeout.heartbeat_interval();
        }

        for (peer, follower) in &mut leadership.followers {
            let has_new_entries = !follower.is_unresponsive && follower.next_index <= self.log.last_position().index;
            let needs_confirmation = follower.sent_round < leadership.round;
            let needs_commit_index = self.read_kind == ReadKind::Local
                && !follower.is_unresponsive
                && follower.sent_commit_index < self.commit_index;
            if !has_new_entries
                && !needs_commit_index
                && !needs_confirmation
                && self.now < follower.last_sent_at + self.election_timeout.heartbeat_interval()
            {
                continue;
            }
            follower.sent_round = leadership.round;
            follower.sent_commit_index = self.commit_index;
            follower.last_sent_at = self.now;

            if has_new_entries && follower.next_index <= self.log.compacted_index() {
                follower.next_index = self.log.compacted_index() + 1;
                let snapshot = self.log.snapshot().clone();
                let request = Request::InstallSnapshot { term: self.ballot.term, round: leadership.round, snapshot };
                self.effects.requests.push((peer.clone(), request));
                continue;
            }

            let entries =
                if has_new_entries { self.log.entries_from(follower.next_index, self.max_entries) } else { Vec::new() };
            let previous_index = follower.next_index - 1;
            let previous_term =
                self.log.term_at(previous_index).expect("a follower is never sent what the leader does not have");
            follower.next_index += entries.len() as u64;
            let append_request = Request::Append {
                term: self.ballot.term,
                round: leadership.round,
                previous: LogPosition { term: previous_term, index: previous_index },
                entries,
                commit: self.commit_index,
            };
            self.effects.requests.push((peer.clone(), append_request));
        }
    }

    /// Handles an append request on a follower. The request is rejected if its term is outdated or the log does not
    /// match at `previous_position`.
    pub(super) fn handle_append_request(
        &mut self,
        from: &Arc<str>,
        term: u64,
        round: u64,
        previous_position: LogPosition,
        entries: Vec<Arc<Entry<C>>>,
        leader_commit_index: u64,
    ) -> Reply {
        self.observe_term(term);
        let current_term = self.ballot.term;
        if term < current_term {
            sometimes!("a follower rejects an outdated leader");
            // Reply with round 0 so that no read is confirmed. The sender may become leader again in this node's term
            // and restart its round numbers.
            return Reply::Missing { term: current_term, round: 0, hint: 0 };
        }
        self.step_down();
        self.leader = Some(from.clone());
        self.last_leader_contact = Some(self.now);
        self.reset_election_timer();
        if self.log.term_at(previous_position.index) != Some(previous_position.term) {
            return Reply::Missing { term, round, hint: self.log.conflict_hint(previous_position.index) };
        }
        let match_index = previous_position.index + entries.len() as u64;
        for (index, entry) in (previous_position.index + 1..).zip(entries) {
            // A reordered message can contain fewer entries than the log already has. Only a conflicting entry may
            // truncate the log.
            if self.log.term_at(index) == Some(entry.term) {
                continue;
            }
            // A committed entry conflicts only if a bug or a lost disk has broken Raft's safety.
            if index <= self.log.compacted_index() {
                return Reply::Missing { term, round, hint: index - 1 };
            }
            sometimes!(index <= self.log.last_position().index, "a follower discards conflicting entries");
            self.record_entry(index, entry);
        }
        // Entries beyond the matched prefix may come from another leader, so they must not be committed.
        self.commit_index = self.commit_index.max(leader_commit_index.min(match_index));
        Reply::Appended { term, round, matched: match_index }
    }

    /// Handles an append reply on the leader. `Ok` contains the index up to which the logs match, and `Err` contains
    /// the index up to which they may match.
    pub(super) fn handle_append_reply(&mut self, from: &Member, term: u64, round: u64, match_result: Result<u64, u64>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some(follower) = leadership.followers.get_mut(&from.name) else { return };
        if term != self.ballot.term || from.disk < follower.disk {
            return;
        }
        if from.disk > follower.disk {
            *follower = FollowerProgress::new(from.disk, follower.next_index, self.now);
        }
        follower.last_reply_at = self.now;
        follower.acked_round = follower.acked_round.max(round);
        let was_unresponsive = std::mem::take(&mut follower.is_unresponsive);
        match match_result {
            Ok(match_index) => {
                follower.match_index = follower.match_index.max(match_index);
                // Entries sent before the follower became unresponsive may have been lost, so resend from the match
                // index.
                let next_index = if was_unresponsive { 0 } else { follower.next_index };
                follower.next_index = next_index.max(follower.match_index + 1);
            }
            Err(hint) => follower.next_index = hint + 1,
        }
        self.advance_commit_index();
    }

    /// Marks a follower as unresponsive after a request to it fails.
    pub(super) fn mark_unresponsive(&mut self, peer: &Arc<str>) {
        if let Role::Leader(leadership) = &mut self.role
            && let Some(follower) = leadership.followers.get_mut(peer)
        {
            follower.is_unresponsive = true;
        }
    }

    /// Commits the highest entry that a majority has on disk, provided that it is from the current term (section
    /// 5.4.2). Then marks the confirmed reads as ready.
    pub(super) fn advance_commit_index(&mut self) {
        let majority = self.majority();
        // Deliberate bug in `raft-minority-commit`.
        let commit_quorum =
            if self.rules.is_enabled(SafetyRule::MajorityCommits) { majority } else { (majority - 1).max(1) };
        let Role::Leader(LeaderState { round, .. }) = self.role else { return };
        let match_indexes = self.values_of_voters(self.durable_index, |follower| follower.match_index);
        let quorum_index = quorum_value(match_indexes, commit_quorum);
        if self.log.term_at(quorum_index) == Some(self.ballot.term) {
            self.commit_index = self.commit_index.max(quorum_index);
        }

        let confirmed_round = quorum_value(self.values_of_voters(round, |follower| follower.acked_round), majority);
        let Role::Leader(leadership) = &mut self.role else { return };
        if let Some(lease) = &mut leadership.lease {
            lease.confirm(confirmed_round);
        }
        while let Some(read) = leadership.pending_reads.front()
            && read.round <= confirmed_round
            && read.read_index <= self.commit_index
        {
            leadership.ready_read_ids.push(read.id);
            leadership.pending_reads.pop_front();
        }
    }
}

/// Returns the highest value that at least `quorum_size` of the given values reach.
fn quorum_value(mut values: Vec<u64>, quorum_size: usize) -> u64 {
    values.sort_unstable_by(|a, b| b.cmp(a));
    values[quorum_size - 1]
}
