//! Compares the state of a host before and after a restart.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::time::Duration;

use netsplit_runtime::annotations::storage::StoredValue;
use netsplit_runtime::node::monitor::{Invariant, Violation};

use super::{Account, Fact, FactKind, Scene};
use crate::facts::replicas::{Durability, Outage, Replica, ValueCopy};

/// The latest restarts are kept.
const MAX_RESTARTS: usize = 2;

/// Returns whether a restarted process got a copy from its disk, or by replaying its replicated log.
pub(super) fn is_recovered(replica: &Replica<'_>, position: usize) -> bool {
    let copy = &replica.copies[position];
    let is_same = |earlier: &ValueCopy<'_>| earlier.key == copy.key && earlier.value == copy.value;
    replica.outages.iter().any(|outage| {
        let is_replayed = !replica.log.is_empty() && outage.period.end <= copy.period.start;
        outage.loaded_at == copy.period.start || (is_replayed && replica.copies[..position].iter().any(is_same))
    })
}

/// Adds the restarts after which a host had another state than before.
pub(super) fn add_restarts<'r>(account: &mut Account<'r>, scene: &Scene<'_, 'r>, period: &RangeInclusive<Duration>) {
    let end = *period.end();
    let mut restarts = Account::default();
    for replica in &scene.replicas {
        for outage in replica.outages.iter().filter(|outage| outage.period.start <= end) {
            let mut kinds = forgotten_values(replica, outage, end);
            // A power loss also destroys state that the node does not report, such as a vote.
            if kinds.is_empty() && period.contains(&outage.period.start) && replica.loses_writes(outage) {
                kinds.push(FactKind::LostUnsynced);
            }
            for kind in kinds {
                restarts.add(outage.period.start, &replica.name, kind);
            }
        }
    }
    restarts.facts.sort_by_key(|fact| (fact.kind != FactKind::LostUnsynced, fact.at));
    account.facts.extend(restarts.facts.split_off(restarts.facts.len().saturating_sub(MAX_RESTARTS)));
}

/// Reduces the restarts to that of the node which forgot a promise. Adds it if no reported value shows the loss.
pub(super) fn add_broken_promise<'r>(account: &mut Account<'r>, scene: &Scene<'_, 'r>, violation: &Violation) {
    let (host, label, item) = match &violation.invariant {
        Invariant::Kept(host, label, item) => (host.to_string(), *label, item.clone()),
        Invariant::Memory(host) => (host.to_string(), "vote in term", violation.first.term.to_string()),
        _ => return,
    };
    let is_restart = |fact: &Fact| matches!(fact.kind, FactKind::Forgot { .. } | FactKind::LostUnsynced);
    account.facts.retain(|fact| !is_restart(fact) || fact.hosts.contains(&host));
    if account.facts.iter().any(|fact| matches!(fact.kind, FactKind::Forgot { .. })) {
        return;
    }

    let mut outages = scene.replica(&host).into_iter().flat_map(|replica| &replica.outages);
    if let Some(outage) = outages.rfind(|outage| outage.period.start <= violation.second.at) {
        account.facts.retain(|fact| !is_restart(fact));
        account.add(outage.period.start, &host, FactKind::BrokePromise { family: outage.family, label, item });
    }
}

fn forgotten_values(replica: &Replica<'_>, outage: &Outage, end: Duration) -> Vec<FactKind> {
    // A node with a replicated log gets its values back only when a leader commits the log.
    if !replica.log.is_empty() || outage.loaded_at > end {
        return Vec::new();
    }
    let stop_time = outage.period.start;
    let keys: BTreeSet<&str> = replica.copies.iter().map(|copy| copy.key).collect();
    let to_fact = |key: &str| {
        let before = replica.copies.iter().rfind(|copy| copy.key == key && copy.period.end == stop_time);
        let after = replica.copies_at(outage.loaded_at).find(|copy| copy.key == key).map(|copy| copy.value.clone());
        let durability = before.map_or(Durability::Unknown, |copy| replica.durability(copy, stop_time));
        let before = before.map(|copy| copy.value.clone());
        // A value that the host never had comes from a peer, and is no loss.
        let was_held = |value: &StoredValue| {
            replica.copies.iter().any(|copy| copy.period.start <= stop_time && copy.value == *value)
        };
        (before != after && after.as_ref().is_none_or(was_held)).then(|| FactKind::Forgot {
            family: outage.family,
            key: key.to_owned(),
            before,
            after,
            durability,
        })
    };
    keys.into_iter().filter_map(to_fact).collect()
}
