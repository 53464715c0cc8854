//! Collects the effects of faults: the hosts and the messages that they stopped.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_checker::Operation;

use super::lineage::CausedMessage;
use super::{Fact, FactKind, Scene};
use crate::report::facts::message_trace::target_hosts;
use crate::report::facts::replicas::{Replica, overlaps};

const INSTANT: Duration = Duration::from_nanos(1);

/// Returns the stops of hosts. If a host restarted with another state, the events have both states.
pub(super) fn outages(scene: &Scene<'_, '_>) -> Vec<Fact> {
    let mut facts = Vec::new();
    for replica in &scene.replicas {
        for outage in replica.outages.iter().filter(|outage| overlaps(&outage.period, &scene.period)) {
            let stop = Fact::new(outage.period.start, &replica.name, FactKind::Stopped(outage.family));
            let last_moment = stop.at.saturating_sub(INSTANT);
            if replica.outage_at(last_moment).is_some() && stop.at > Duration::ZERO {
                facts.push(stop);
                continue;
            }

            // Another outage can keep the host down beyond the time at which it would have loaded its state.
            let load_times =
                std::iter::successors(Some(outage.loaded_at), |at| Some(replica.outage_at(*at)?.loaded_at));
            let restart = load_times.last().filter(|at| scene.period.contains(at));
            let ends_last_copy = replica.copies_at(last_moment).any(|copy| replica.copy_after(copy).is_none());
            if restart.is_some_and(|at| has_lost_state(scene, replica, last_moment, at)) {
                facts.push(Fact { states: scene.states(replica, last_moment), ..stop });
                facts.extend(restart.map(|at| Fact {
                    states: scene.states(replica, at),
                    ..Fact::new(at, &replica.name, FactKind::Restarted)
                }));
            } else if scene.context.is_small() || restart.is_none() || scene.violation.is_some() || ends_last_copy {
                facts.push(stop);
                // Without operations, the anomaly is the host's behavior after its restart.
                let restart = restart.filter(|_| scene.operations.is_empty());
                facts.extend(restart.map(|at| Fact::new(at, &replica.name, FactKind::Restarted)));
            }
        }
    }
    facts
}

/// Returns the pauses of hosts, if the run is so small that they matter.
pub(super) fn pauses(scene: &Scene<'_, '_>) -> Vec<Fact> {
    let context = scene.context;
    let mut facts = Vec::new();
    for step in context.case.schedule.iter().filter(|step| step.fault.family() == "pause" && context.is_small()) {
        let at = Duration::from_millis(context.recording.resolve_step(step).at_ms);
        facts.extend(target_hosts(context, step).iter().map(|host| Fact::new(at, host, FactKind::Stopped("pause"))));
    }
    facts.retain(|fact| fact.at <= *scene.period.end());
    facts
}

/// Compares the state of a host before it stopped with its state after the restart.
fn has_lost_state(scene: &Scene<'_, '_>, replica: &Replica<'_>, before: Duration, after: Duration) -> bool {
    let all_entries = &scene.context.storage().log_entries;
    if all_entries.is_empty() {
        return contents(replica, before) != contents(replica, after);
    }

    // A host with a log gets its values back later, which matters only if a read comes first.
    let mut reads = scene.context.storage().reads.iter();
    let culprit_read =
        reads.find(|read| *read.node == *replica.name && read.parents.operation == scene.context.culprit());
    if scene.context.is_small()
        && culprit_read.is_some_and(|read| replica.copies_at(read.at).count() < replica.copies_at(before).count())
    {
        return true;
    }
    let loaded = all_entries.iter().rfind(|entry| *entry.node == *replica.name && entry.at == after);
    replica
        .log
        .iter()
        .any(|(period, entry)| period.contains(&before) && loaded.is_none_or(|last| last.index < entry.index))
}

/// Returns what a host would have to pass on or recover: its log entries if it has a log, and otherwise its values.
fn contents(replica: &Replica<'_>, at: Duration) -> BTreeSet<String> {
    if replica.log.is_empty() {
        return replica
            .copies_at(at)
            .map(|copy| format!("{} {} {}", copy.key, copy.value.text, copy.value.visits))
            .collect();
    }
    let entries = replica.log.iter().filter(|(period, _)| period.contains(&at));
    entries.map(|(_, entry)| format!("{} {}", entry.index, entry.term)).collect()
}

/// Returns the stopped messages of the operations, and those that would have updated a host before it served a read or
/// became the leader. Each link appears once for each operation.
pub(super) fn stopped_messages(scene: &Scene<'_, '_>, facts: &[Fact]) -> Vec<Fact> {
    let is_stopped =
        |message: &&CausedMessage<'_>| message.stopped_by.is_some_and(|stop| stop.at <= *scene.period.end());
    let stopped: Vec<_> = scene.messages.iter().filter(is_stopped).collect();

    let mut messages = stopped.clone();
    messages.retain(|message| scene.operation(message.parents.operation).is_some());
    // A write carries its value in its last round. Later messages are retries.
    messages.sort_by_key(|message| {
        let completion = scene.operation(message.parents.operation).and_then(Operation::completion);
        completion.map(|completion| completion.time.abs_diff(message.sent_at))
    });

    for fact in
        facts.iter().filter(|fact| matches!(fact.kind, FactKind::Read | FactKind::Responded | FactKind::Elected(_)))
    {
        let replica = scene.replicas.iter().find(|replica| replica.name == fact.hosts[0]);
        let Some(update) = replica.and_then(|replica| missed_update(scene, &stopped, replica, fact.at)) else {
            continue;
        };
        if !messages.iter().any(|known| known.sent_at <= fact.at && known.connects(update.sender, update.receiver)) {
            messages.push(update);
        }
    }

    let mut links = BTreeSet::new();
    messages.retain(|message| links.insert((message.sender, message.receiver, message.parents.operation)));
    let to_fact = |message: &CausedMessage<'_>| {
        let stop = message.stopped_by?;
        let fact = Fact::new(stop.at, message.sender, FactKind::Blocked(stop.family));
        Some(Fact {
            operation: message.parents.operation,
            peers: vec![message.receiver.to_owned()],
            order: usize::MAX - 1,
            ..fact.with_trigger(Some(message.position))
        })
    };
    messages.into_iter().filter_map(to_fact).collect()
}

/// Returns a stopped message between `replica` and a peer that had a newer state at the time `at`.
fn missed_update<'m, 'r>(
    scene: &Scene<'_, '_>,
    stopped: &[&'m CausedMessage<'r>],
    replica: &Replica<'_>,
    at: Duration,
) -> Option<&'m CausedMessage<'r>> {
    let last_change = |host: &Replica<'_>| {
        let periods = host.copies.iter().map(|copy| &copy.period).chain(host.log.iter().map(|(period, _)| period));
        periods.flat_map(|period| [period.start, period.end]).filter(|time| *time < at).max()
    };

    let mut candidates = Vec::new();
    for peer in scene.replicas.iter().filter(|peer| contents(peer, at) != contents(replica, at)) {
        let Some(since) = last_change(peer).filter(|since| Some(*since) > last_change(replica)) else { continue };
        for message in stopped.iter().filter(|message| message.connects(&peer.name, &replica.name)) {
            let is_pending = message.sent_at <= at && message.arrival_time().is_none_or(|arrival| at < arrival);
            if is_pending
                && message.stopped_by.is_some_and(|stop| {
                    since <= stop.until && ["partition", "loss", "connection"].contains(&stop.family)
                })
            {
                let rank = (message.sent_at < since, message.is_connection_attempt(), message.sent_at.abs_diff(since));
                candidates.push((rank, *message));
            }
        }
    }
    candidates.into_iter().min_by_key(|(rank, _)| *rank).map(|(_, message)| message)
}
