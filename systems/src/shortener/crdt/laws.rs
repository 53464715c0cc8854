//! Property tests for the CRDT merge. The result must not depend on the order, repetition or grouping of merges, and it
//! must include all of its inputs.

use proptest::prelude::*;

use super::clock::Timestamp;
use super::link::Link;
use super::replica::Replica;
use super::version::{Actor, Dot};
use crate::node::clock::Clock;

/// An operation on one replica of a link.
#[derive(Clone, Copy, Debug)]
enum Step {
    Add(u8),
    Put(u8),
    Clear,
    Count,
    /// Merges the replica with this index into the current replica.
    MergeFrom(usize),
}

const REPLICA_COUNT: usize = 3;

fn steps() -> impl Strategy<Value = Vec<(usize, Step)>> {
    let step = prop_oneof![
        (0..4_u8).prop_map(Step::Add),
        (0..4_u8).prop_map(Step::Put),
        Just(Step::Clear),
        Just(Step::Count),
        (0..REPLICA_COUNT).prop_map(Step::MergeFrom),
    ];
    prop::collection::vec((0..REPLICA_COUNT, step), 0..40)
}

fn actor(replica: usize) -> Actor {
    Actor { node: format!("n{replica}").into(), incarnation: 1 }
}

/// Applies the steps and returns the resulting replicas. The merge laws only need to hold for states that are reachable
/// in this way.
fn apply_steps(steps: &[(usize, Step)]) -> Vec<Link> {
    let mut replicas = vec![Link::default(); REPLICA_COUNT];
    for (at, (replica, step)) in (1..).zip(steps) {
        let dot = Dot { at: Timestamp(at), by: actor(*replica) };
        let merge_source = if let Step::MergeFrom(other) = step { replicas[*other].clone() } else { Link::default() };
        let link = &mut replicas[*replica];
        match step {
            Step::Add(url) => link.add(dot, &format!("https://{url}")),
            Step::Put(url) => link.put(dot, &format!("https://{url}")),
            Step::Clear => link.clear(dot),
            Step::Count => link.count_redirect(dot),
            Step::MergeFrom(_) => link.merge(&merge_source),
        }
    }
    replicas
}

fn join(a: &Link, b: &Link) -> Link {
    let mut joined = a.clone();
    joined.merge(b);
    joined
}

proptest! {
    #[test]
    fn merging_is_commutative_associative_and_idempotent(steps in steps()) {
        let replicas = apply_steps(&steps);
        let (a, b, c) = (&replicas[0], &replicas[1], &replicas[2]);
        prop_assert_eq!(join(a, b), join(b, a));
        prop_assert_eq!(join(&join(a, b), c), join(a, &join(b, c)));
        prop_assert_eq!(&join(a, a), a);
    }

    #[test]
    fn merging_and_every_step_only_grow_a_state(steps in steps()) {
        let mut before = vec![Link::default(); REPLICA_COUNT];
        for upto in 0..=steps.len() {
            let after = apply_steps(&steps[..upto]);
            for (before, after) in before.iter().zip(&after) {
                prop_assert_eq!(&join(before, after), after);
                prop_assert!(after.redirects() >= before.redirects());
            }
            before = after;
        }
        let joined = join(&before[0], &before[1]);
        prop_assert_eq!(&join(&before[0], &joined), &joined);
    }

    #[test]
    fn every_redirect_is_counted_once_and_only_targets_that_were_set_survive(steps in steps()) {
        let replicas = apply_steps(&steps);
        let merged = join(&join(&replicas[0], &replicas[1]), &replicas[2]);
        let expected_redirects = steps.iter().filter(|(_, step)| matches!(step, Step::Count)).count();
        prop_assert_eq!(merged.redirects(), expected_redirects as u64);
        let cleared_last = steps.iter().rposition(|(_, step)| matches!(step, Step::Clear));
        if cleared_last.is_none() {
            let has_target = steps.iter().any(|(_, step)| matches!(step, Step::Add(_) | Step::Put(_)));
            prop_assert_eq!(merged.target().is_some(), has_target);
        }
    }

    #[test]
    fn a_replica_includes_all_peer_state_after_a_pull(
        changes in prop::collection::vec((0..2_usize, 0..60_u16), 1..120),
    ) {
        let mut replicas: Vec<Replica> = (0..2).map(|replica| Replica::new(actor(replica), Clock::default())).collect();
        for (replica, code) in changes {
            let (replica, code) = (&mut replicas[replica], format!("{code}").repeat(100));
            let (mut link, dot) = (replica.link(&code), replica.next_dot());
            link.put(dot, &code.repeat(10));
            replica.apply_local_change(&code, link);
            let (one, two) = replicas.split_at_mut(1);
            pull(&mut one[0], &two[0]);
            for (code, link) in two[0].links() {
                prop_assert_eq!(&join(&one[0].link(code), link), &one[0].link(code));
            }
            let missing_links = one[0].newer_than(one[0].seen(), None).links;
            prop_assert!(missing_links.is_empty());
        }
    }
}

/// Pulls every chunk that `to` is missing from `from`, in the same way as gossip.
fn pull(to: &mut Replica, from: &Replica) {
    let seen = to.seen().clone();
    let mut after = None;
    loop {
        let chunk = from.newer_than(&seen, after.as_deref());
        after = chunk.links.last().map(|(code, _)| code.clone());
        for (code, remote_link) in chunk.links {
            let joined = join(&to.link(&code), &remote_link);
            to.store(&code, joined);
        }
        if !chunk.more {
            to.mark_seen(&chunk.seen);
            return;
        }
    }
}

#[test]
fn the_later_concurrent_claim_wins_and_the_other_becomes_a_sibling() {
    let mut replicas = [Link::default(), Link::default()];
    replicas[0].add(Dot { at: Timestamp(1), by: actor(0) }, "https://first");
    replicas[1].add(Dot { at: Timestamp(2), by: actor(1) }, "https://second");
    let target = join(&replicas[0], &replicas[1]).target().unwrap();
    assert_eq!((target.url.as_str(), target.siblings), ("https://second", vec!["https://first".to_owned()]));
}

#[test]
fn a_create_wins_over_a_delete_that_did_not_see_it() {
    let mut first = Link::default();
    first.add(Dot { at: Timestamp(1), by: actor(0) }, "https://one");
    let mut second = first.clone();
    second.clear(Dot { at: Timestamp(2), by: actor(1) });
    assert_eq!(join(&first, &second).target(), None);
    first.add(Dot { at: Timestamp(3), by: actor(0) }, "https://one");
    assert_eq!(join(&first, &second).winner(), Some("https://one"));
}
