//! Tests each Raft rule individually (figures 2 and 8 of the paper). Each test fails if its rule is removed.

use std::sync::Arc;
use std::time::Duration;

use super::consensus::{Raft, Reply, Request, Role};
use super::durable::{Ballot, PersistentState, Record};
use super::log::{Entry, LogPosition};
use super::parameters::ReadKind;
use crate::node::lifecycle::{Member, MemberList};
use crate::node::rng::labeled_rng;

/// Creates node `n1` in a cluster of `cluster_size` nodes. `entry_terms` lists the term of each entry in its log.
fn new_follower(cluster_size: usize, term: u64, entry_terms: &[u64]) -> Raft<u64> {
    let mut recovered_state = PersistentState::default();
    let entries = entry_terms.iter().zip(1..).map(|(term, index)| Record::Entry(index, entry(*term, index)));
    recovered_state.extend(entries.chain([Record::Ballot(Ballot { term, vote: None })]));
    Raft::start(
        member(1),
        &founders(cluster_size),
        labeled_rng(1, "n1"),
        recovered_state,
        super::consensus::ElectionTimeout::DEFAULT,
    )
}

/// Creates an entry whose command is its index.
fn entry(term: u64, index: u64) -> Arc<Entry<u64>> {
    Arc::new(Entry { term, command: Some(index), voters: None })
}

fn node_id(number: usize) -> Arc<str> {
    format!("n{number}").into()
}

pub(super) fn member(number: usize) -> Member {
    Member { name: node_id(number), disk: 0 }
}

pub(super) fn founders(cluster_size: usize) -> MemberList {
    MemberList { members: (1..=cluster_size).map(node_id).collect(), ..MemberList::default() }
}

fn log_terms(raft: &Raft<u64>) -> Vec<u64> {
    (1..=raft.log.last_position().index).filter_map(|index| raft.log.term_at(index)).collect()
}

/// Creates a leader that has won the next term with a bare majority and has persisted its log.
fn new_leader(cluster_size: usize, term: u64, entry_terms: &[u64]) -> Raft<u64> {
    elect(new_follower(cluster_size, term, entry_terms))
}

fn elect(mut raft: Raft<u64>) -> Raft<u64> {
    let term = raft.term();
    raft.tick(Duration::from_secs(1));
    for is_pre_vote in [true, false] {
        for voter in 2..=raft.majority() {
            let (requested_term, current_term) = (term + 1, raft.term());
            raft.handle_reply(
                &member(voter),
                &Reply::Vote { term: current_term, asked: requested_term, trial: is_pre_vote, granted: true },
            );
        }
    }
    assert!(raft.is_leader() && raft.term() == term + 1);
    raft.take_effects();
    raft.mark_persisted();
    raft
}

fn acknowledge(raft: &mut Raft<u64>, from: usize, round: u64, match_index: u64) {
    let term = raft.term();
    raft.handle_reply(&member(from), &Reply::Appended { term, round, matched: match_index });
}

fn request_vote(raft: &mut Raft<u64>, from: usize, term: u64, last_position: LogPosition) -> bool {
    let reply =
        raft.handle_request(&node_id(from), Request::Vote { term, last: last_position, trial: false, transfer: false });
    matches!(reply, Reply::Vote { granted: true, .. })
}

fn send_append_request(
    raft: &mut Raft<u64>,
    term: u64,
    previous_position: LogPosition,
    entries: &[u64],
    leader_commit_index: u64,
) -> Reply {
    let entries = entries.iter().zip(previous_position.index + 1..).map(|(term, index)| entry(*term, index)).collect();
    raft.handle_request(
        &node_id(2),
        Request::Append { term, round: 0, previous: previous_position, entries, commit: leader_commit_index },
    )
}

const fn position(term: u64, index: u64) -> LogPosition {
    LogPosition { term, index }
}

#[test]
fn node_votes_once_per_term_even_after_a_restart() {
    let mut raft = new_follower(3, 4, &[1]);
    assert!(request_vote(&mut raft, 2, 5, position(1, 1)));
    let mut recovered_state = PersistentState::<u64>::default();
    recovered_state.extend(raft.take_effects().records);
    assert_eq!(
        recovered_state.ballot,
        Ballot { term: 5, vote: Some(node_id(2)) },
        "the vote must be persisted before the reply is sent"
    );
    for raft in [
        &mut raft,
        &mut Raft::start(
            member(1),
            &founders(3),
            labeled_rng(2, "n1"),
            recovered_state,
            super::consensus::ElectionTimeout::DEFAULT,
        ),
    ] {
        assert!(!request_vote(raft, 3, 5, position(9, 9)), "a second candidate in the same term must be rejected");
        assert!(request_vote(raft, 2, 5, position(1, 1)), "a repeated request from the same candidate must be granted");
    }
    assert!(!request_vote(&mut raft, 3, 4, position(9, 9)), "a request from an earlier term must be rejected");
}

#[test]
fn rejects_a_candidate_with_an_outdated_log() {
    for (last_position, expect_granted) in [
        (position(1, 9), false),
        (position(2, 2), false),
        (position(2, 3), true),
        (position(2, 4), true),
        (position(3, 1), true),
    ] {
        assert_eq!(
            request_vote(&mut new_follower(3, 2, &[1, 2, 2]), 2, 5, last_position),
            expect_granted,
            "{last_position:?}"
        );
    }
}

#[test]
fn rejects_pre_votes_while_the_leader_is_active() {
    let mut raft = new_follower(3, 2, &[1]);
    send_append_request(&mut raft, 2, position(1, 1), &[], 0);
    let request_pre_vote = |raft: &mut Raft<u64>| {
        raft.handle_request(&node_id(3), Request::Vote { term: 3, last: position(1, 1), trial: true, transfer: false })
    };
    assert_eq!(request_pre_vote(&mut raft), Reply::Vote { term: 2, asked: 3, trial: true, granted: false });
    raft.now = Duration::from_secs(5);
    assert_eq!(request_pre_vote(&mut raft), Reply::Vote { term: 2, asked: 3, trial: true, granted: true });
    assert!(raft.ballot.vote.is_none(), "a pre-vote must not be recorded as a vote");
}

#[test]
fn votes_count_once_and_only_for_the_requested_term() {
    let mut raft = new_follower(5, 0, &[]);
    raft.tick(Duration::from_secs(1));
    let vote_reply = |requested_term, is_pre_vote, granted| Reply::Vote {
        term: 0,
        asked: requested_term,
        trial: is_pre_vote,
        granted,
    };
    for _ in 0..3 {
        raft.handle_reply(&member(2), &vote_reply(1, true, true));
    }
    raft.handle_reply(&member(3), &vote_reply(1, true, false));
    raft.handle_reply(&member(4), &vote_reply(2, true, true));
    raft.handle_reply(&member(4), &vote_reply(1, false, true));
    assert!(
        matches!(raft.role, Role::Candidate { is_pre_vote: true, .. }),
        "two of five votes are not a majority: {:?}",
        raft.role
    );
    raft.handle_reply(&member(3), &vote_reply(1, true, true));
    assert!(matches!(raft.role, Role::Candidate { is_pre_vote: false, .. }) && raft.term() == 1);
}

#[test]
fn leader_starts_its_term_with_a_no_op_entry() {
    let mut raft = new_leader(3, 3, &[1, 3]);
    assert_eq!(log_terms(&raft), [1, 3, 4]);
    assert!(raft.log.get(3).is_some_and(|entry| entry.command.is_none()));
    assert_eq!(raft.propose(7), Some(4));
    assert_eq!(new_follower(3, 3, &[1]).propose(7), None, "only the leader accepts commands");
}

/// Reproduces the scenario in figure 8 of the paper.
#[test]
fn old_term_entry_commits_only_with_a_current_term_entry() {
    let mut raft = new_leader(5, 3, &[1, 2]);
    for follower in [2, 3, 4] {
        acknowledge(&mut raft, follower, 0, 2);
    }
    assert_eq!(raft.commit_index, 0, "an entry from term 2 can still be overwritten, even when a majority has it");
    acknowledge(&mut raft, 2, 0, 3);
    assert_eq!(raft.commit_index, 0, "two of five nodes are not a majority");
    acknowledge(&mut raft, 3, 0, 3);
    assert_eq!(raft.commit_index, 3);
}

#[test]
fn leader_counts_toward_the_quorum_only_after_persisting() {
    let mut raft = new_leader(3, 0, &[]);
    acknowledge(&mut raft, 2, 0, 1);
    assert_eq!(raft.commit_index, 1);
    raft.propose(7);
    acknowledge(&mut raft, 2, 0, 2);
    assert_eq!(raft.commit_index, 1, "only one of three copies is durable");
    raft.mark_persisted();
    assert_eq!(raft.commit_index, 2);
}

#[test]
fn acknowledgment_from_another_term_commits_nothing() {
    let mut raft = new_leader(3, 3, &[]);
    raft.handle_reply(&member(2), &Reply::Appended { term: 3, round: 9, matched: 1 });
    assert_eq!(raft.commit_index, 0);
    raft.handle_reply(&member(2), &Reply::Appended { term: 9, round: 9, matched: 1 });
    assert!(!raft.is_leader() && raft.term() == 9 && raft.commit_index == 0, "a higher term must depose the leader");
}

#[test]
fn follower_rejects_stale_terms_and_mismatched_entries() {
    let mut raft = new_follower(3, 3, &[1, 2]);
    assert!(matches!(send_append_request(&mut raft, 2, position(2, 2), &[2], 3), Reply::Missing { term: 3, .. }));
    assert!(
        matches!(send_append_request(&mut raft, 3, position(3, 2), &[3], 3), Reply::Missing { hint: 1, .. }),
        "the log has a conflicting entry at that index"
    );
    assert!(
        matches!(send_append_request(&mut raft, 3, position(3, 5), &[3], 6), Reply::Missing { hint: 2, .. }),
        "the log has no entry at that index"
    );
    assert_eq!((log_terms(&raft), raft.commit_index), (vec![1, 2], 0));
}

#[test]
fn only_a_conflict_truncates_the_log() {
    let mut raft = new_follower(3, 2, &[1, 2, 2, 2]);
    assert!(matches!(send_append_request(&mut raft, 2, position(1, 1), &[2], 0), Reply::Appended { matched: 2, .. }));
    assert_eq!(log_terms(&raft), [1, 2, 2, 2], "a delayed message must not truncate the log");
    assert!(raft.take_effects().records.is_empty(), "existing entries must not be written again");
    send_append_request(&mut raft, 3, position(2, 2), &[3], 0);
    assert_eq!(log_terms(&raft), [1, 2, 3]);
}

#[test]
fn follower_commits_only_up_to_the_matched_index() {
    let mut raft = new_follower(3, 2, &[1, 2, 2]);
    send_append_request(&mut raft, 3, position(1, 1), &[], 3);
    assert_eq!(raft.commit_index, 1, "entries after the matched prefix may be from another leader");
    send_append_request(&mut raft, 3, position(1, 1), &[3, 3], 2);
    assert_eq!(raft.commit_index, 2);
    send_append_request(&mut raft, 3, position(1, 1), &[], 1);
    assert_eq!(raft.commit_index, 2, "the commit index must never decrease");
}

#[test]
fn read_waits_for_a_new_quorum_round_and_a_current_term_commit() {
    let mut raft = new_leader(5, 1, &[1]);
    assert!(raft.start_read(7));
    for follower in [2, 3] {
        acknowledge(&mut raft, follower, 0, 2);
    }
    assert_eq!(
        (raft.commit_index, raft.take_ready_reads()),
        (2, vec![]),
        "heartbeats sent before the read do not confirm it"
    );
    acknowledge(&mut raft, 2, 1, 2);
    assert_eq!(raft.take_ready_reads(), [0; 0], "two of five nodes are not a majority");
    acknowledge(&mut raft, 3, 1, 2);
    assert_eq!(raft.take_ready_reads(), [7]);

    let mut fresh_leader = new_leader(3, 1, &[1]);
    fresh_leader.start_read(8);
    acknowledge(&mut fresh_leader, 2, 1, 1);
    assert_eq!(fresh_leader.take_ready_reads(), [0; 0], "a new leader does not know the commit index yet");
    acknowledge(&mut fresh_leader, 2, 1, 2);
    assert_eq!(fresh_leader.take_ready_reads(), [8]);
    assert!(!new_follower(3, 1, &[]).start_read(9), "only the leader accepts reads");
}

#[test]
fn leader_steps_down_after_losing_its_quorum() {
    let mut raft = new_leader(3, 0, &[]);
    raft.tick(Duration::from_millis(1500));
    assert!(raft.is_leader(), "a slow follower must not depose the leader");
    raft.tick(Duration::from_millis(1700));
    assert!(!raft.is_leader());
}

#[test]
fn followers_that_serve_reads_get_each_commit_index_once_and_at_once() {
    for (read_kind, expected_messages) in [(ReadKind::Local, [2, 0]), (ReadKind::Log, [0, 0])] {
        let mut raft = elect(new_follower(3, 1, &[]).with_reads(read_kind));
        raft.replicate();
        raft.take_effects();
        acknowledge(&mut raft, 2, 0, 1);
        for expected in expected_messages {
            raft.replicate();
            assert_eq!(raft.take_effects().requests.len(), expected, "{read_kind:?}");
        }
    }
}

/// Creates a leader of five nodes that started its first lease renewal when its clock showed zero.
fn new_renewing_leader() -> Raft<u64> {
    let mut raft = elect(new_follower(5, 1, &[]).with_reads(ReadKind::Lease));
    raft.replicate();
    raft
}

fn reads_at_once(raft: &mut Raft<u64>, clock_ms: u64) -> bool {
    raft.clock_time = Duration::from_millis(clock_ms);
    raft.start_read(7) && raft.take_ready_reads() == [7]
}

#[test]
fn a_lease_needs_a_majority_and_runs_from_the_start_of_its_round() {
    let mut raft = new_renewing_leader();
    raft.clock_time = Duration::from_millis(200);
    acknowledge(&mut raft, 2, 1, 1);
    acknowledge(&mut raft, 3, 0, 1);
    assert!(!reads_at_once(&mut raft, 200));
    acknowledge(&mut raft, 3, 1, 1);
    assert!(reads_at_once(&mut raft, 269));
    assert!(!reads_at_once(&mut raft, 270));
}

#[test]
fn a_lease_serves_no_read_before_the_first_commit_of_the_term() {
    let mut raft = new_renewing_leader();
    acknowledge(&mut raft, 2, 1, 0);
    acknowledge(&mut raft, 3, 1, 0);
    assert!(!reads_at_once(&mut raft, 0));
}

#[test]
fn a_node_does_not_vote_while_it_may_be_backing_a_lease() {
    for (contact_ms, vote_ms, is_granted) in
        [(None, 299, false), (None, 300, true), (Some(1000), 1299, false), (Some(1000), 1300, true)]
    {
        let mut raft = new_follower(3, 1, &[]).with_reads(ReadKind::Lease);
        if let Some(contact_ms) = contact_ms {
            raft.now = Duration::from_millis(contact_ms);
            send_append_request(&mut raft, 1, position(0, 0), &[], 0);
        }
        raft.now = Duration::from_millis(vote_ms);
        assert_eq!(request_vote(&mut raft, 3, 2, position(1, 9)), is_granted, "{contact_ms:?}, {vote_ms}");
    }
}
