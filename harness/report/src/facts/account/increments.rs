//! Finds why a count lacks an increment.

use std::time::Duration;

use netsplit_checker::Operation;

use super::operations::is_read;
use super::{Account, Fact, FactKind, Obstacle, Reading, Scene};
use crate::facts::context::is_ok;
use crate::facts::message_trace;
use crate::facts::replicas::Replica;

/// Adds why the replica of `reading` lacked the last increment, if that replica had never stored it.
pub(super) fn add_missed_increment<'r>(account: &mut Account<'r>, scene: &Scene<'_, 'r>, reading: &Reading) {
    let last_change = account.facts.iter().rev().find_map(|fact| match &fact.kind {
        FactKind::Changed { value: Some(value), origin, .. } if fact.at <= reading.at => Some((fact, value, origin)),
        _ => None,
    });
    let Some(((change, value, origin), replica)) = last_change.zip(scene.replica(&reading.host)) else { return };
    let Some(operation) = origin.operation else { return };

    let first_copy = replica.copies.iter().find(|copy| copy.key == reading.key && copy.value.visits >= value.visits);
    let is_cut_off = |holder: &String| message_trace::is_partitioned(scene.context, holder, &replica.name, change.at);
    let obstacle = match first_copy {
        Some(copy) if copy.period.start <= reading.at => return,
        _ if replica.outage_at(change.at).is_some() => Obstacle::Down,
        _ if change.hosts.iter().all(is_cut_off) => Obstacle::Partition,
        Some(_) => Obstacle::Delay,
        None => return,
    };
    let at = change.until.min(reading.at);
    account.missed_write = Some(operation);
    account.facts.insert(
        account.facts.len() - 1,
        Fact { at, until: at, hosts: vec![replica.name.clone()], kind: FactKind::Undelivered(obstacle) },
    );
}

/// Adds the first of the `operations` that was acknowledged as an increment, although no host had counted it.
pub(super) fn add_uncounted_increment<'r>(
    account: &mut Account<'r>,
    scene: &Scene<'_, 'r>,
    operations: &[&Operation<'r>],
) {
    if !scene.replicas.iter().all(|replica| replica.is_reporting) {
        return;
    }

    let is_increment =
        |write: &&&Operation<'_>| is_ok(write) && !is_read(write) && write.invocation.value.as_text().is_none();
    let mut increments: Vec<_> = operations.iter().filter(is_increment).collect();
    increments.sort_by_key(|increment| increment.completed_at);

    for (acknowledged_count, increment) in (1..).zip(increments) {
        let Some(visit) = scene.client_visit(increment) else { continue };
        let operation = increment.index();

        // One change can count several increments, and it has the parents of only one.
        let copies = scene.replicas.iter().flat_map(|replica| &replica.copies);
        let is_counted = copies
            .filter(|copy| copy.period.start <= visit.end)
            .any(|copy| copy.stored_by.operation == Some(operation) || copy.value.visits >= acknowledged_count);
        if !is_counted {
            let logs = hosts_with_entry(scene, operation, visit.end);
            account.add(visit.end, visit.host, FactKind::Uncounted { operation, logs });
            return;
        }
    }
}

/// Returns the hosts whose logs had the entry of an operation at a time.
fn hosts_with_entry(scene: &Scene<'_, '_>, operation: u64, at: Duration) -> Vec<String> {
    let entries = &scene.context.recording.contents.annotations.storage.log_entries;
    let Some(own) = entries.iter().find(|entry| entry.parents.operation == Some(operation)) else { return Vec::new() };
    let has_entry = |replica: &&Replica<'_>| {
        let mut log = replica.log.iter();
        log.any(|(period, entry)| period.contains(&at) && (entry.index, entry.term) == (own.index, own.term))
    };
    scene.replicas.iter().filter(has_entry).map(|replica| replica.name.clone()).collect()
}
