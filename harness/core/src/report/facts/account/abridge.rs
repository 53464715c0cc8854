//! Selects the events that lead to the deciding event, joins the same event on several hosts, and limits the number of events.

use super::scene::client_key;
use super::{Fact, FactKind, Miss, Scene};

const MAX_FACTS: usize = 12;

/// The events of a long run are limited before they are joined, which takes quadratic time.
const MAX_CANDIDATES: usize = 200;

pub(super) fn abridge(scene: &Scene<'_, '_>, miss: Option<&Miss>, mut facts: Vec<Fact>) -> Vec<Fact> {
    facts.retain(|fact| miss.is_none_or(|miss| leads_to(scene, miss, fact)));
    limit(scene, &mut facts, MAX_CANDIDATES);

    let mut joined: Vec<Fact> = Vec::new();
    for fact in facts.iter().filter(|fact| fact.is_deciding || !is_shown_by_response(scene, &facts, fact)) {
        let group =
            joined.iter_mut().rfind(|earlier| is_same_event(scene, earlier, fact) || must_precede(earlier, fact));
        match group.filter(|group| is_same_event(scene, group, fact)) {
            Some(group) => join(group, fact),
            None => joined.push(fact.clone()),
        }
    }

    // The lookups of one request can be apart.
    for fact in joined.iter_mut().filter(|fact| fact.is_deciding).rev().skip(1) {
        fact.is_deciding = false;
    }
    limit(scene, &mut joined, MAX_FACTS);
    joined
}

/// Returns whether an event helps to explain a miss. The way of other values to other hosts does not.
fn leads_to(scene: &Scene<'_, '_>, miss: &Miss, fact: &Fact) -> bool {
    let is_involved = |host: &String| miss.involves(host) || scene.operations.iter().any(|own| own.node() == host);
    let is_missed = |key| scene.missed.as_ref().is_none_or(|missed| missed.key == client_key(key));
    match &fact.kind {
        _ if fact.is_deciding => true,
        // The outcome of a race is in the changes of both writes.
        FactKind::Changed { key, .. } if miss.proof.is_none() && fact.operation.is_some() && is_missed(key) => true,
        FactKind::Changed { .. } | FactKind::Rejected { .. } | FactKind::Logged(_) | FactKind::Unlogged(_) => {
            miss.involves(&fact.hosts[0]) && fact.at <= miss.time()
        }
        FactKind::Blocked(_) => fact.hosts.iter().chain(&fact.peers).all(is_involved),
        _ => true,
    }
}

/// Keeps the deciding event and the operations, and then the events next to those. `facts` are sorted by time.
fn limit(scene: &Scene<'_, '_>, facts: &mut Vec<Fact>, count: usize) {
    let is_central = |fact: &Fact| matches!(fact.kind, FactKind::Read | FactKind::Responded | FactKind::Committed(_));
    let anchors = facts.iter().filter(|fact| fact.is_deciding || is_central(fact)).map(|fact| fact.at);
    let anchors: Vec<_> = anchors.chain([*scene.period.end()]).collect();

    let mut ranks: Vec<_> = (facts.iter().enumerate())
        .map(|(position, fact)| {
            let is_routine = fact.states.is_empty() && !matches!(fact.kind, FactKind::Decided(_));
            let distance = anchors.iter().map(|anchor| anchor.abs_diff(fact.at)).min();
            (!fact.is_deciding, !is_central(fact), is_routine, distance, position)
        })
        .collect();
    ranks.sort_unstable();
    ranks.truncate(count);
    ranks.sort_by_key(|(.., position)| *position);
    *facts = ranks.into_iter().map(|(.., position)| facts[position].clone()).collect();
}

/// Returns whether the event is the plain effect of a write, and the states at the write's response show it.
fn is_shown_by_response(scene: &Scene<'_, '_>, facts: &[Fact], fact: &Fact) -> bool {
    let FactKind::Changed { value, .. } = &fact.kind else { return false };
    let Some(operation) = scene.operation(fact.operation) else { return false };
    let own_facts = || facts.iter().filter(|other| other.operation == fact.operation);

    let changes =
        own_facts().filter(|other| matches!(other.kind, FactKind::Changed { .. }) && other.hosts == fact.hosts);
    let mut states =
        own_facts().filter(|other| other.kind == FactKind::Responded).flat_map(|response| &response.states);
    let mut elections = facts.iter().filter(|other| matches!(other.kind, FactKind::Elected(_)));
    changes.count() == 1
        && !elections
            .any(|election| (operation.invocation().time..=scene.context.end_time(operation)).contains(&election.at))
        && !scene.is_concurrent(operation)
        && states.any(|state| state.host == fact.hosts[0] && state.value == *value)
}

fn is_same_event(scene: &Scene<'_, '_>, group: &Fact, fact: &Fact) -> bool {
    let trigger = |fact: &Fact| fact.trigger.map(|position| &scene.messages[position]);
    let is_new_host = !group.hosts.contains(&fact.hosts[0]);
    let has_duplicate = [group, fact].into_iter().filter_map(trigger).any(|message| message.is_duplicate);
    let is_same_operation = group.operation == fact.operation;

    group.kind == fact.kind
        && (group.is_deciding == fact.is_deciding || fact.kind == FactKind::Read)
        && match fact.kind {
            FactKind::Changed { value: Some(ref value), .. } if value.is_cached => is_new_host && is_same_operation,
            FactKind::Changed { .. } => is_new_host && !has_duplicate,
            FactKind::Read => is_same_operation && !has_duplicate,
            FactKind::Decided(_) | FactKind::Rejected { .. } => true,
            FactKind::StoodIn => is_same_operation,
            FactKind::Blocked(_) => {
                let [first, second] =
                    [group, fact].map(|fact| trigger(fact).map(|message| scene.messages.kind(message)));
                is_same_operation && !is_new_host && first == second
            }
            FactKind::Stopped(_) => group.at == fact.at && group.states.is_empty() == fact.states.is_empty(),
            _ => is_same_operation && is_new_host,
        }
}

/// Returns whether moving `fact` in front of `earlier` would hide their order from the reader.
fn must_precede(earlier: &Fact, fact: &Fact) -> bool {
    let is_change = matches!(earlier.kind, FactKind::Changed { .. } | FactKind::Stopped(_) | FactKind::Restarted);
    let is_operation = matches!(earlier.kind, FactKind::Read | FactKind::Responded);
    match fact.kind {
        FactKind::Rejected { .. } | FactKind::Blocked(_) | FactKind::StoodIn => false,
        FactKind::Decided(_) => is_operation,
        FactKind::Read => is_change,
        _ => is_operation || is_change && earlier.hosts.contains(&fact.hosts[0]),
    }
}

fn join(group: &mut Fact, fact: &Fact) {
    group.is_deciding |= fact.is_deciding;
    let new_host = fact.hosts.first().filter(|host| !group.hosts.contains(host));
    let new_peer = fact.peers.first().filter(|peer| !group.peers.contains(peer));
    if new_host.is_none() && new_peer.is_none() && fact.states.is_empty() {
        return;
    }

    group.until = fact.at;
    group.hosts.extend(new_host.cloned());
    group.peers.extend(new_peer.cloned());
    group.states.extend_from_slice(&fact.states);
    group.messages.extend(&fact.messages);
}
