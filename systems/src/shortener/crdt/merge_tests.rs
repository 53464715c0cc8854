//! Property tests for the CRDT merge. The result must not depend on the order, repetition or grouping of merges, and it
//! must include all of its inputs.

use proptest::prelude::*;

use super::activity::PeerVersion;
use super::clock::Timestamp;
use super::link::{Link, Rank};
use super::replica::{ChunkLimits, Replica};
use super::version::{Actor, Dot, VersionVector};

/// An operation on one replica of a link.
#[derive(Clone, Copy, Debug)]
enum Step {
    Add(u8),
    Put(u8),
    Clear,
    CountRedirect,
    /// Merges the replica with this index into the current replica.
    MergeFrom(usize),
}

const REPLICA_COUNT: usize = 3;

fn steps_strategy() -> impl Strategy<Value = Vec<(usize, Step)>> {
    let step = prop_oneof![
        (0..4_u8).prop_map(Step::Add),
        (0..4_u8).prop_map(Step::Put),
        Just(Step::Clear),
        Just(Step::CountRedirect),
        (0..REPLICA_COUNT).prop_map(Step::MergeFrom),
    ];
    prop::collection::vec((0..REPLICA_COUNT, step), 0..40)
}

fn actor(replica_index: usize) -> Actor {
    Actor::new(&format!("n{replica_index}"), 1)
}

/// Applies the steps and returns the resulting replicas. The merge laws only need to hold for states that are reachable
/// in this way.
fn apply_steps(steps: &[(usize, Step)]) -> Vec<Link> {
    let mut replicas = vec![Link::default(); REPLICA_COUNT];
    for (timestamp, (replica_index, step)) in (1..).zip(steps) {
        let dot = Dot { at: Timestamp(timestamp), by: actor(*replica_index) };
        let merge_source =
            if let Step::MergeFrom(source_index) = step { replicas[*source_index].clone() } else { Link::default() };
        let link = &mut replicas[*replica_index];
        match step {
            Step::Add(url) => link.add_target(dot, &format!("https://{url}"), Rank::Initial),
            Step::Put(url) => link.replace_targets(dot, &format!("https://{url}")),
            Step::Clear => link.clear_targets(dot),
            Step::CountRedirect => link.count_redirect(dot),
            Step::MergeFrom(_) => link.merge(&merge_source),
        }
    }
    replicas
}

fn join(left: &Link, right: &Link) -> Link {
    let mut merged_link = left.clone();
    merged_link.merge(right);
    merged_link
}

proptest! {
    #[test]
    fn merging_is_commutative_associative_and_idempotent(steps in steps_strategy()) {
        let replicas = apply_steps(&steps);
        let (a, b, c) = (&replicas[0], &replicas[1], &replicas[2]);
        prop_assert_eq!(join(a, b), join(b, a));
        prop_assert_eq!(join(&join(a, b), c), join(a, &join(b, c)));
        prop_assert_eq!(&join(a, a), a);
    }

    #[test]
    fn a_link_includes_another_exactly_if_merging_has_no_effect(steps in steps_strategy()) {
        let replicas = apply_steps(&steps);
        prop_assert_eq!(replicas[0].includes(&replicas[1]), join(&replicas[0], &replicas[1]) == replicas[0]);
    }

    #[test]
    fn the_difference_of_version_vectors_agrees_with_lookups(steps in steps_strategy()) {
        let replicas = apply_steps(&steps);
        let (a, b) = (replicas[0].version_vector(), replicas[1].version_vector());
        let mut replica = Replica::default();
        replica.mark_seen(a);
        let difference = replica.version_newer_than(&mut peer_version(b));
        let expected = a.iter().filter(|(actor, timestamp)| *timestamp > b.latest_timestamp(actor));
        prop_assert!(difference.iter().eq(expected));
    }

    #[test]
    fn merges_and_updates_are_monotonic(steps in steps_strategy()) {
        let mut states_before = vec![Link::default(); REPLICA_COUNT];
        for step_count in 0..=steps.len() {
            let states_after = apply_steps(&steps[..step_count]);
            for (before, after) in states_before.iter().zip(&states_after) {
                prop_assert_eq!(&join(before, after), after);
                prop_assert!(after.redirect_count() >= before.redirect_count());
            }
            states_before = states_after;
        }
        let merged_link = join(&states_before[0], &states_before[1]);
        prop_assert_eq!(&join(&states_before[0], &merged_link), &merged_link);
    }

    #[test]
    fn every_redirect_is_counted_once_and_only_targets_that_were_set_survive(steps in steps_strategy()) {
        let replicas = apply_steps(&steps);
        let merged = join(&join(&replicas[0], &replicas[1]), &replicas[2]);
        let expected_redirects = steps.iter().filter(|(_, step)| matches!(step, Step::CountRedirect)).count();
        prop_assert_eq!(merged.redirect_count(), expected_redirects as u64);
        let last_clear_index = steps.iter().rposition(|(_, step)| matches!(step, Step::Clear));
        if last_clear_index.is_none() {
            let has_target = steps.iter().any(|(_, step)| matches!(step, Step::Add(_) | Step::Put(_)));
            prop_assert_eq!(merged.target().is_some(), has_target);
        }
    }

    #[test]
    fn a_replica_includes_all_peer_state_after_a_pull(
        changes in prop::collection::vec((0..2_usize, 0..60_u16), 1..120),
    ) {
        let mut replicas = [Replica::default(), Replica::default()];
        for (timestamp, (replica, code)) in (1..).zip(changes) {
            let dot = Dot { at: Timestamp(timestamp), by: actor(replica) };
            let (replica, code) = (&mut replicas[replica], format!("{code}").repeat(100));
            let mut link = replica.link(&code);
            link.replace_targets(dot.clone(), &code.repeat(10));
            replica.apply_local_change(&code, link, dot);
            let (pullers, sources) = replicas.split_at_mut(1);
            pull(&mut pullers[0], &sources[0]);
            for (code, link) in sources[0].links() {
                prop_assert_eq!(&join(&pullers[0].link(code), link), &pullers[0].link(code));
            }
            let missing_links = pullers[0].chunk_newer_than(&mut peer_version(pullers[0].version_vector()), None, ChunkLimits::USUAL).links;
            prop_assert!(missing_links.is_empty());
        }
    }
}

fn peer_version(vector: &VersionVector) -> PeerVersion {
    let mut version = PeerVersion::default();
    version.vector.merge(vector);
    version
}

/// Pulls every chunk that `destination` is missing from `source`, in the same way as gossip.
fn pull(destination: &mut Replica, source: &Replica) {
    let mut destination_version = peer_version(destination.version_vector());
    let mut last_code = None;
    loop {
        let chunk = source.chunk_newer_than(&mut destination_version, last_code.as_deref(), ChunkLimits::USUAL);
        last_code = chunk.links.last().map(|(code, _)| code.clone());
        for (code, remote_link) in chunk.links {
            let merged_link = join(&destination.link(&code), &remote_link);
            destination.store_link(&code, merged_link);
        }
        if !chunk.more {
            destination.mark_seen(&chunk.seen);
            return;
        }
    }
}

#[test]
fn a_pull_fetches_exactly_the_missing_links_of_a_small_or_a_large_backlog() {
    let change_count = 2 * ChunkLimits::USUAL.sorted_changes as u64;
    let dot = |time| Dot { at: Timestamp(time), by: actor(0) };
    let mut source = Replica::default();
    for time in 1..=change_count {
        let mut link = Link::default();
        link.replace_targets(dot(time), "https://one");
        source.apply_local_change(&time.to_string(), link, dot(time));
    }

    for last_seen in [1, change_count / 2 - 1, change_count / 2] {
        let mut seen = VersionVector::default();
        seen.observe(dot(last_seen));
        let mut destination = Replica::default();
        destination.mark_seen(&seen);
        pull(&mut destination, &source);

        let mut fetched: Vec<u64> = destination.links().keys().map(|code| code.parse().unwrap()).collect();
        fetched.sort_unstable();
        assert!(fetched.into_iter().eq(last_seen + 1..=change_count), "{last_seen}");
    }
}

#[test]
fn the_later_concurrent_claim_wins_and_the_other_becomes_a_sibling() {
    let mut replicas = [Link::default(), Link::default()];
    replicas[0].add_target(Dot { at: Timestamp(1), by: actor(0) }, "https://first", Rank::Initial);
    replicas[1].add_target(Dot { at: Timestamp(2), by: actor(1) }, "https://second", Rank::Initial);
    let target = join(&replicas[0], &replicas[1]).target().unwrap();
    assert_eq!((target.url.as_str(), target.siblings), ("https://second", vec!["https://first".to_owned()]));
}

#[test]
fn a_create_wins_over_a_delete_that_did_not_see_it() {
    let mut creator_replica = Link::default();
    creator_replica.add_target(Dot { at: Timestamp(1), by: actor(0) }, "https://one", Rank::Initial);
    let mut deleter_replica = creator_replica.clone();
    deleter_replica.clear_targets(Dot { at: Timestamp(2), by: actor(1) });
    assert_eq!(join(&creator_replica, &deleter_replica).target(), None);
    creator_replica.add_target(Dot { at: Timestamp(3), by: actor(0) }, "https://one", Rank::Initial);
    assert_eq!(join(&creator_replica, &deleter_replica).winning_url(), Some("https://one"));
}
