//! Collects the changes of the keys and of the log entries, and the changes that replicas refused.

use netsplit_checker::Operation;
use netsplit_runtime::annotations::storage::Place;

use super::{Entry, Fact, FactKind, Scene};
use crate::judge::assessment::AnomalyClass;
use crate::report::facts::replicas::{FOREVER, Replica, ValueCopy};

pub(super) fn collect(scene: &Scene<'_, '_>) -> Vec<Fact> {
    let mut facts = rejections(scene);
    for replica in &scene.replicas {
        facts.extend(log_changes(scene, replica));
        facts.extend(value_changes(scene, replica));
    }
    facts.retain(|fact| scene.period.contains(&fact.at));
    facts
}

fn value_changes(scene: &Scene<'_, '_>, replica: &Replica<'_>) -> Vec<Fact> {
    let mut facts = Vec::new();
    for copy in &replica.copies {
        let mut add = |at, value, parents, state_index: usize| {
            let kind = FactKind::Changed { key: copy.key.to_owned(), value };
            let fact = Fact { order: 2 * state_index + 1, ..Fact::new(at, &replica.name, kind) };
            let fact = scene.with_parents(fact, parents);
            // A node can fill its cache after it has responded.
            facts.push(if copy.value.is_cached { Fact { operation: parents.operation, ..fact } } else { fact });
        };
        // A restarted process gets a copy from its disk, or by replaying its replicated log.
        let is_recovered = copy.place == Place::Recovered
            || replica.outages.iter().any(|outage| outage.loaded_at == copy.period.start);
        if !is_recovered {
            add(copy.period.start, Some(copy.value.clone()), copy.stored_by, copy.states.start);
        }
        if replica.is_removed(copy) {
            add(copy.period.end, None, copy.ended_by, copy.states.end);
        }
    }

    // The states at the acknowledgment of the missed write show how far the earlier values had spread.
    let since = scene.missed.as_ref().map_or_default(|missed| missed.write.invocation().time);
    facts.retain(|fact| fact.at >= since || fact.operation.is_some() || replica.copies[0].value.is_cached);
    facts
}

/// The states at a response show the normal entry of a write, so only other entries are events of their own.
fn log_changes(scene: &Scene<'_, '_>, replica: &Replica<'_>) -> Vec<Fact> {
    let mut facts = Vec::new();
    for (period, entry) in &replica.log {
        let id = Entry::from(*entry);
        let is_repeated =
            replica.log.iter().any(|(_, other)| other.parents.operation == id.operation && other.index != id.index);
        let is_acknowledged = scene.operation(id.operation).is_some_and(Operation::is_ok);
        if entry.place != Place::Recovered && (is_repeated || !is_acknowledged) {
            facts.push(Fact { order: 1, ..Fact::new(period.start, &replica.name, FactKind::Logged(id)) });
        }

        let is_kept = replica.log.iter().any(|(next, other)| next.start == period.end && Entry::from(*other) == id);
        if replica.outage_at(period.end).is_none() && !is_kept {
            facts.push(Fact::new(period.end, &replica.name, FactKind::Unlogged(id)));
        }
    }
    facts
}

/// Returns the refusals of values that a replica has never held. Peers often offer a value that it has replaced.
fn rejections(scene: &Scene<'_, '_>) -> Vec<Fact> {
    let all_rejections = &scene.context.storage().rejections;

    let mut facts = Vec::new();
    for rejection in all_rejections.iter().filter(|rejection| scene.has_key(&rejection.key) && !scene.is_about_counts) {
        let replica = scene.replicas.iter().filter(|replica| *replica.name == *rejection.node);
        if replica.flat_map(|replica| &replica.copies).all(|copy| copy.value.text != rejection.offered.text) {
            let kind = FactKind::Rejected {
                offered: rejection.offered.without_visits(),
                kept: rejection.kept.without_visits(),
            };
            facts.push(scene.with_parents(Fact::new(rejection.at, &rejection.node, kind), rejection.parents));
        }
    }
    facts
}

/// Returns the final state of the replicas, if they changed after an allowed anomaly.
pub(super) fn ending(scene: &Scene<'_, '_>) -> Option<Fact> {
    let context = scene.context;
    // The expiry of a cache entry is not recorded.
    let is_stored = |copy: &ValueCopy<'_>| !copy.value.is_cached;
    let replicas: Vec<_> = (scene.replicas.iter())
        .filter(|replica| replica.copies.iter().any(is_stored) && replica.outage_at(context.end).is_none())
        .collect();
    if context.class() != Some(AnomalyClass::TradeOff)
        || !context.is_small()
        || scene.keys.len() != 1
        || replicas.len() < 2
    {
        return None;
    }

    let times =
        replicas.iter().flat_map(|replica| &replica.copies).flat_map(|copy| [copy.period.start, copy.period.end]);
    let at = times.filter(|at| *at < FOREVER).max().filter(|at| at > scene.period.end())?;
    let states = replicas.iter().flat_map(|replica| scene.states(replica, at)).collect();
    Some(Fact { states, ..Fact::new(at, &replicas[0].name, FactKind::Settled) })
}
