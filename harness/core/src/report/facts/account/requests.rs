//! Collects the events of an operation: what it found at the replicas, and what they held when it was acknowledged.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_runtime::annotations::storage::Read;

use super::operations::{only_observes, seen_value};
use super::scene::{client_key, host_state};
use super::{Fact, FactKind, Scene};

pub(super) fn collect(scene: &Scene<'_, '_>, operation: &Operation<'_>) -> Vec<Fact> {
    let mut facts: Vec<Fact> = reads(scene, operation).filter_map(|read| to_fact(scene, operation, read)).collect();
    if !are_reads_relevant(scene, operation, &facts) {
        facts.clear();
    }

    // If the nodes report no reads, their states at the time of the response take that place.
    if facts.is_empty() || !(only_observes(operation) || scene.witnesses.contains(&operation.index())) {
        facts.extend(response(scene, operation));
    }
    facts
}

/// Returns the first lookup of each key on each host and its repetitions, without those that came too late for a quorum.
fn reads<'r>(scene: &Scene<'_, 'r>, operation: &Operation<'_>) -> impl Iterator<Item = &'r Read> {
    let storage = scene.context.storage();
    let index = Some(operation.index());
    let is_counted = move |read: &&Read| {
        let quorum =
            storage.quorum_reads.iter().find(|quorum| quorum.parents.operation == index && quorum.key == read.key);
        quorum.is_none_or(|quorum| quorum.replicas.contains(&read.node))
    };

    let mut requests = BTreeMap::new();
    let end = scene.context.end_time(operation).min(*scene.period.end());
    let own_reads = storage.reads.iter().filter(move |read| read.parents.operation == index && read.at <= end);
    own_reads.filter(|read| scene.has_key(&read.key)).filter(is_counted).filter(move |read| {
        let request = scene.messages.trigger(read.parents);
        let Some(previous) = requests.insert((&read.node, &read.key), request) else { return true };
        request.zip(previous).is_some_and(|(request, previous)| request.repeats(previous))
    })
}

fn to_fact(scene: &Scene<'_, '_>, operation: &Operation<'_>, read: &Read) -> Option<Fact> {
    let replica = scene.replicas.iter().find(|replica| *replica.name == *read.node)?;
    let copy = replica.copies.iter().rfind(|copy| {
        let is_current = copy.states.start < read.state_count && read.state_count <= copy.states.end;
        (copy.key == read.key || client_key(copy.key) == read.key) && is_current && read.at <= copy.period.end
    });
    let mut state = host_state(replica, read.at, Some(&read.key), copy);
    // An entry of the same instant may have come after the read.
    let is_new = |index| replica.log.iter().any(|(period, entry)| entry.index == index && period.start == read.at);
    state.entries.retain(|(entry, _)| entry.operation != Some(operation.index()) && !is_new(entry.index));

    let is_remote = operation.invocation().node != Some(&replica.name);
    Some(Fact {
        states: vec![state],
        messages: if is_remote { exchange(scene, operation, &replica.name, read.at) } else { Vec::new() },
        order: 2 * read.state_count,
        ..scene.with_parents(Fact::new(read.at, &replica.name, FactKind::Read), read.parents)
    })
}

/// Most writes look up their key too. That matters only in a race, or if the write missed a value.
fn are_reads_relevant(scene: &Scene<'_, '_>, operation: &Operation<'_>, reads: &[Fact]) -> bool {
    let Some(first) = reads.first() else { return false };
    let sources = scene.replicas.iter().filter(|replica| reads.iter().any(|read| read.hosts[0] == replica.name));
    let known_copies = sources.flat_map(|replica| &replica.copies).filter(|copy| copy.period.start <= first.at);
    let mut current_copies = scene.replicas.iter().flat_map(|replica| replica.copies_at(first.at));
    let misses_value = current_copies.any(|copy| known_copies.clone().all(|known| known.value.text != copy.value.text));

    let is_culprit = scene.context.culprit() == Some(operation.index());
    let is_racing = seen_value(operation).is_some() && scene.is_concurrent(operation);
    let is_transaction = operation.argument().as_list().is_some();
    only_observes(operation)
        || is_transaction
        || is_culprit
        || scene.keys.len() == 1 && !scene.is_about_counts && (misses_value || is_racing)
}

fn response(scene: &Scene<'_, '_>, operation: &Operation<'_>) -> Option<Fact> {
    let message = client_exchange(scene, operation).get(1).map(|position| &scene.messages[*position]);
    let at = message.map_or(operation.completion()?.time, |message| message.sent_at);
    if !operation.is_ok() || !scene.period.contains(&at) {
        return None;
    }

    Some(Fact {
        operation: Some(operation.index()),
        states: if scene.keys.len() == 1 { scene.all_states(at) } else { Vec::new() },
        order: usize::MAX,
        ..Fact::new(at, operation.invocation().node?, FactKind::Responded)
    })
}

/// Returns the positions of a client's request and its response. A read of a set sends one request for each key.
pub(super) fn client_exchange(scene: &Scene<'_, '_>, operation: &Operation<'_>) -> Vec<usize> {
    let first_read = reads(scene, operation).next().filter(|_| only_observes(operation));
    let deadline = first_read.map_or(scene.context.end_time(operation), |read| read.at);
    exchange(scene, operation, operation.node(), deadline)
}

/// Returns the positions of the operation's last request that reached `host` by `deadline`, and of its response.
fn exchange(scene: &Scene<'_, '_>, operation: &Operation<'_>, host: &str, deadline: Duration) -> Vec<usize> {
    let is_entry_node = operation.invocation().node == Some(host);
    let request = scene.messages.iter().rfind(|message| {
        message.parents.operation == Some(operation.index())
            && message.is_request()
            && message.receiver == host
            && message.involves_clients() == is_entry_node
            && message.arrival_time().is_some_and(|at| at <= deadline)
    });
    let response = request.and_then(|request| scene.messages.response_to(request));
    request.into_iter().chain(response).map(|message| message.position).collect()
}
