//! Lists how the replicas changed before an anomaly that is not one missed write, such as a wrong count or a torn
//! transaction.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::time::Duration;

use netsplit_checker::{Evidence, Operation, Outcome};
use netsplit_runtime::annotations::storage::StoredValue;
use netsplit_runtime::annotations::{ProtocolEvent, ProtocolStep};
use netsplit_runtime::causes::Parents;
use netsplit_runtime::node::monitor::states::StateChange;
use netsplit_runtime::node::monitor::{Invariant, Violation};
use netsplit_runtime::system::Offer;

use super::increments::{add_missed_increment, add_uncounted_increment};
use super::operations::{includes, is_read, precedes, seen_value, written_value};
use super::requests::result_for_key;
use super::restarts::{add_broken_promise, add_restarts, is_recovered};
use super::scene::{Aspect, names_key, reported_keys};
use super::{Account, Fact, FactKind, Scene};
use crate::facts::context::ReportContext;
use crate::facts::counterexample::{counterexample_operations, find_violation};
use crate::facts::message_trace::DeliveryOutcome;
use crate::facts::replicas::{ValueCopy, contains_word};
use crate::facts::transactions;

const COUNT_ANOMALIES: [&str; 3] = ["above-upper-bound", "below-lower-bound", "inexact-final-read"];

/// The limits that keep an account readable. The latest facts are kept.
const MAX_KEYS: usize = 4;
const MAX_CHANGES: usize = 4;
const MAX_READERS: usize = 2;
const MAX_OPERATIONS: usize = 6;

/// Returns the account of the keys that the counterexample names.
pub(super) fn trace<'r>(context: &ReportContext<'r>, evidence: &Evidence) -> Option<Account<'r>> {
    let violation = find_violation(context, evidence);
    let mut operations = counterexample_operations(context, evidence);
    // The setup before a torn snapshot, and the reads after it, only add length.
    let is_snapshot =
        |read: &&Operation<'_>| is_read(read) && seen_value(read).is_some_and(|seen| seen.as_map().is_some());
    let culprit = evidence.culprit.and_then(|index| context.operation(index));
    if let Some(snapshot) = culprit.into_iter().chain(operations.iter().copied()).find(is_snapshot) {
        operations.retain(|operation| operation.f() != "create" && !precedes(snapshot, operation));
    }
    if let Some(Invariant::Agreed(_, id) | Invariant::Kept(_, _, id)) = violation.map(|violation| &violation.invariant)
    {
        operations.extend(transactions::find_client_operation(context, id));
    }

    let period = find_period(context, &operations, violation)?;
    let is_count =
        COUNT_ANOMALIES.contains(&evidence.anomaly.as_str()) || context.case.workload.needs.contains(&Offer::Pings);
    let aspect = if is_count { Aspect::Count } else { Aspect::Value };
    let mut scene = Scene::new(context, find_keys(context, &operations, violation), aspect);

    let names_keys =
        scene.keys.iter().filter(|key| context.operations.iter().any(|operation| concerns_key(operation, key))).count()
            > 1;
    let mut account = Account { names_keys, is_about_counts: is_count, ..Account::default() };
    let last_change = first_excess(&scene).unwrap_or(*period.end());
    account.add_incidents(&scene, *period.start(), last_change);
    // A reported decision is the turning point, so the changes after it add nothing.
    let decisions = account.facts.iter().filter(|fact| matches!(fact.kind, FactKind::Decided(_)));
    let turning_point = decisions.map(|fact| fact.at).rfind(|at| period.contains(at));
    add_changes(&mut account, &scene, &(*period.start()..=turning_point.unwrap_or(last_change)));
    add_conflict(&mut account, &scene);
    add_restarts(&mut account, &scene, &period);
    if let Some(violation) = violation {
        add_broken_promise(&mut account, &scene, violation);
    }
    add_elections(&mut account, &scene, *period.end());
    account.add_retry(&scene, &operations, *period.end());
    if is_count && evidence.anomaly != "above-upper-bound" {
        add_uncounted_increment(&mut account, &scene, &operations);
    }

    let operations = last(&operations, MAX_OPERATIONS);
    for operation in operations {
        account.add_operation(&scene, operation);
        add_dropped_message(&mut account, &scene, operation, *period.end());
    }
    let read_keys = |operation: &Operation<'_>| -> Vec<&String> {
        let has_read = |key: &&String| concerns_key(operation, key) && result_for_key(operation, key).is_some();
        scene.keys.iter().filter(has_read).collect()
    };
    let is_reader = |operation: &&Operation<'_>| written_value(operation).is_none() && !read_keys(operation).is_empty();
    let readers: Vec<&Operation<'r>> = operations.iter().copied().filter(is_reader).collect();
    for reader in last(&readers, MAX_READERS) {
        let readings = account.add_consultation(&scene, reader, read_keys(reader));
        if let ([reading], Aspect::Count) = (readings.as_slice(), aspect) {
            add_missed_increment(&mut account, &scene, reading);
        }
    }

    for replica in &mut scene.replicas {
        replica.log.clear();
    }
    Some(account.with_scene(scene))
}

fn last<T>(items: &[T], count: usize) -> &[T] {
    &items[items.len().saturating_sub(count)..]
}

/// Returns the time from the first write of the counterexample to its end.
fn find_period(
    context: &ReportContext<'_>,
    operations: &[&Operation<'_>],
    violation: Option<&Violation>,
) -> Option<RangeInclusive<Duration>> {
    if let Some(violation) = violation {
        let start = transaction_steps(context, violation).next().map_or(Duration::ZERO, |step| step.at);
        return Some(start..=violation.second.at);
    }
    let first_write = operations.iter().find(|operation| !is_read(operation));
    let ends = operations.iter().map(|operation| operation.completion.map_or(context.end, |event| event.time));
    Some(first_write.map_or(Duration::ZERO, |write| write.invocation.time)..=ends.max()?)
}

/// Returns whether an operation names a key in its request or its result.
fn concerns_key(operation: &Operation<'_>, key: &str) -> bool {
    names_key(operation, key)
        || matches!(operation.outcome(), Outcome::Ok(result) if result.as_map().is_some() && includes(result, key))
}

/// Returns the keys of the counterexample. If it names none, a service with very few keys shows them all.
fn find_keys(
    context: &ReportContext<'_>,
    operations: &[&Operation<'_>],
    violation: Option<&Violation>,
) -> BTreeSet<String> {
    let transaction_keys = violation.map(|violation| keys_of_transaction(context, violation)).unwrap_or_default();
    if !transaction_keys.is_empty() {
        return transaction_keys;
    }

    let all_keys = reported_keys(context, |_, _| true);
    let is_named = |key: &&String| match violation.map(|violation| &violation.invariant) {
        Some(Invariant::Kept(node, _, item)) if operations.is_empty() => contains_word(item, key) || ***key == **node,
        _ => operations.iter().any(|operation| concerns_key(operation, key)),
    };
    let mut keys: Vec<&String> = all_keys.iter().filter(is_named).collect();
    if keys.is_empty() {
        return if all_keys.len() <= MAX_KEYS { all_keys } else { BTreeSet::new() };
    }

    // Transactions conflict only on the keys that several of them use.
    let user_count = |key: &String| operations.iter().filter(|operation| concerns_key(operation, key)).count();
    keys.sort_by_key(|key| std::cmp::Reverse(user_count(key)));
    let min_users = user_count(keys[0]).min(2);
    keys.into_iter().filter(|key| user_count(key) >= min_users).take(MAX_KEYS).cloned().collect()
}

/// Returns the steps of the transaction on which nodes contradicted each other.
fn transaction_steps<'r>(
    context: &ReportContext<'r>,
    violation: &Violation,
) -> impl Iterator<Item = &'r ProtocolEvent> {
    context.recording.contents.annotations.protocol_events.iter().filter(|event| {
        match (&event.step, &violation.invariant) {
            (ProtocolStep::Transaction { id, .. }, Invariant::Agreed(_, item) | Invariant::Kept(_, _, item)) => {
                id == item
            }
            _ => false,
        }
    })
}

/// Returns the keys that the nodes changed or decided about during the steps of that transaction.
fn keys_of_transaction(context: &ReportContext<'_>, violation: &Violation) -> BTreeSet<String> {
    let steps: BTreeSet<_> = transaction_steps(context, violation).map(|step| (step.at, &step.node)).collect();
    let states = context.recording.states.iter().filter(|state| steps.contains(&(state.at, &state.node)));
    let changed_keys = states.filter_map(|state| match &state.says {
        StateChange::Holds(key, _) => Some(key),
        _ => None,
    });
    let decisions = context.recording.contents.annotations.storage.decisions.iter();
    let decisions = decisions.filter(|decision| steps.contains(&(decision.at, &decision.node)));
    decisions.filter_map(|decision| decision.key.as_ref()).chain(changed_keys).take(MAX_KEYS).cloned().collect()
}

/// Returns the first time at which a count exceeded the increments that clients had sent. Later changes add nothing.
fn first_excess(scene: &Scene<'_, '_>) -> Option<Duration> {
    let is_excess = |copy: &&ValueCopy<'_>| {
        let is_increment = |write: &&Operation<'_>| {
            !is_read(write)
                && write.invocation.value.as_text().is_none()
                && write.invocation.time <= copy.period.start
                && names_key(write, copy.key)
        };
        copy.value.visits > 0 && copy.value.visits > scene.context.operations.iter().filter(is_increment).count() as u64
    };
    scene.replicas.iter().flat_map(|replica| &replica.copies).filter(is_excess).map(|copy| copy.period.start).min()
}

/// A change of one key on one host.
struct Change<'a> {
    at: Duration,
    host: &'a str,
    key: &'a str,
    value: Option<&'a StoredValue>,
    parents: Parents,
}

/// Returns the changes in order. A host that follows the change of other hosts joins their group.
fn group_changes<'a>(scene: &'a Scene<'_, '_>, period: &RangeInclusive<Duration>) -> Vec<Vec<Change<'a>>> {
    let mut changes = Vec::new();
    for replica in &scene.replicas {
        for (position, copy) in replica.copies.iter().enumerate() {
            let change = |at, value, parents| Change { at, host: &replica.name, key: copy.key, value, parents };
            if !is_recovered(replica, position) {
                changes.push(change(copy.period.start, Some(&copy.value), copy.stored_by));
            }
            let end = copy.period.end;
            if replica.outage_at(end).is_none() && replica.copies_at(end).all(|next| next.key != copy.key) {
                changes.push(change(end, None, copy.ended_by));
            }
        }
    }
    changes.retain(|change| period.contains(&change.at));
    changes.sort_by_key(|change| change.at);

    let mut groups: Vec<Vec<Change<'a>>> = Vec::new();
    for change in changes {
        let same_change = groups.iter_mut().rfind(|group| (group[0].key, group[0].value) == (change.key, change.value));
        match same_change.filter(|group| group.iter().all(|other| other.host != change.host)) {
            Some(group) => group.push(change),
            None => groups.push(vec![change]),
        }
    }
    groups
}

/// Adds the last changes of the keys, and the messages that caused them.
fn add_changes<'r>(account: &mut Account<'r>, scene: &Scene<'_, 'r>, period: &RangeInclusive<Duration>) {
    let groups = group_changes(scene, period);
    let has_decision = account.facts.iter().any(|fact| matches!(fact.kind, FactKind::Decided(_)));
    let has_client_keys = scene.context.operations.iter().any(|operation| !operation.invocation.key.is_nil());

    // An incident explains more than a change does, so it takes the place of one.
    for group in last(&groups, MAX_CHANGES.saturating_sub(account.facts.len())) {
        let Change { at, key, value, parents, .. } = group[0];
        let mut origin = scene.origin(parents);
        // Background work adds nothing to the decision that it led to.
        if has_decision && has_client_keys && origin.operation.is_none() {
            continue;
        }
        // A task can outlive its operation and work for others, unless it handles a duplicate of that operation.
        let is_over = |index: u64| scene.context.operation(index).is_none_or(|own| scene.context.end_time(own) < at);
        let is_duplicated = |index: u64| {
            account
                .facts
                .iter()
                .any(|fact| matches!(fact.kind, FactKind::Duplicated { operation, .. } if operation == index))
        };
        origin.operation.take_if(|index| is_over(*index) && !is_duplicated(*index));
        origin.is_belated = origin.operation.is_some_and(is_over);

        for change in group {
            account.add_effect(scene, change.parents, change.host, key, change.at);
        }
        account.facts.push(Fact {
            at,
            until: group[group.len() - 1].at,
            hosts: group.iter().map(|change| change.host.to_owned()).collect(),
            kind: FactKind::Changed { key: key.to_owned(), value: value.cloned(), origin },
        });
    }
}

/// Adds two operations that both moved the same value away from a key. The later one cannot have seen the earlier one.
fn add_conflict<'r>(account: &mut Account<'r>, scene: &Scene<'_, 'r>) {
    let changes = account.facts.iter().filter_map(|fact| match &fact.kind {
        FactKind::Changed { key, value: Some(value), origin } => Some((origin.operation?, key, value, fact)),
        _ => None,
    });
    let conflict = changes.clone().find_map(|(first, key, _, fact)| {
        let (second, ..) = changes.clone().find(|(other, other_key, ..)| *other != first && *other_key == key)?;
        let mut copies = scene.replica(&fact.hosts[0])?.copies.iter();
        let value = &copies.find(|copy| copy.key == key && copy.period.end == fact.at)?.value;
        let has_moved = |index: u64| {
            changes.clone().any(|(own, target, stored, _)| own == index && target != key && stored == value)
        };
        let kind = FactKind::Conflicted {
            operations: [first.min(second), first.max(second)],
            key: key.clone(),
            value: value.clone(),
        };
        (has_moved(first) && has_moved(second)).then(|| Fact {
            kind,
            until: fact.at,
            hosts: vec![fact.hosts[0].clone()],
            ..*fact
        })
    });
    account.facts.splice(..0, conflict);
}

/// Adds the last two leaders, if the leader changed.
fn add_elections<'r>(account: &mut Account<'r>, scene: &Scene<'_, 'r>, end: Duration) {
    let elections = scene.elections(end);
    if elections.len() < 2 {
        return;
    }
    for (at, leader, role) in last(&elections, 2) {
        let kind = FactKind::Elected { role: (*role).clone(), lacks_write: false };
        account.facts.push(Fact { at: *at, until: *at, hosts: vec![leader.name.clone()], kind });
    }
}

/// Adds the first lost message that carried the value of a write.
fn add_dropped_message<'r>(account: &mut Account<'r>, scene: &Scene<'_, 'r>, write: &Operation<'r>, end: Duration) {
    let Some(value) = write.invocation.value.as_text() else { return };
    let mut messages = scene.messages.iter().filter(|message| message.sent_at <= end && message.mentions(value));
    if let Some(message) = messages.find(|message| message.outcome == DeliveryOutcome::Lost) {
        let resent_at =
            messages.find(|later| later.to == message.to && later.arrival_time().is_some()).map(|later| later.sent_at);
        let kind = FactKind::Dropped { sender: scene.sender(message).to_owned(), value: value.to_owned(), resent_at };
        account.add(message.sent_at, scene.receiver(message), kind);
        account.add_message(Some(message));
    }
}
