//! Finds the lost writes that a lost disk cannot explain, because another disk still had them.
//!
//! The evidence is the values that the nodes [report](netsplit_runtime::annotations::storage), together with the
//! syncs that their disks have recorded. A design that reports nothing has no surviving copies.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use netsplit_checker::data::DataType;
use netsplit_checker::facts::Facts;
use netsplit_checker::lost_writes::LostWrite;
use netsplit_checker::{Operation, Value};
use netsplit_nemesis::Step;
use netsplit_runtime::annotations::storage::{Place, StoredValue};
use netsplit_runtime::node::monitor::states::StateChange;

use super::durability::loses_data;
use crate::plan::case::Case;
use crate::recording::Recording;

/// Returns the indexes of the lost writes that have a surviving copy. The result is empty if no disk was lost.
pub(super) fn find(case: &Case, recording: &Recording, facts: &Facts<'_>) -> BTreeSet<u64> {
    let damaged_until = last_damage_by_host(case, recording);
    if damaged_until.is_empty() {
        return BTreeSet::new();
    }

    let copies = surviving_copies(recording, &damaged_until);
    let shared_copies = shared_copies(case, recording, facts);
    let losses = facts.losses().lost.iter();
    losses
        .filter(|loss| has_copy(loss, &copies, facts) || has_copy(loss, &shared_copies, facts))
        .map(|loss| loss.write.index())
        .collect()
}

impl Case {
    /// Returns whether the verdict may need the surviving copies.
    pub(crate) fn may_lose_disks(&self) -> bool {
        !self.dead.is_empty() || self.schedule.iter().any(|step| loses_data(step.fault.family()))
    }
}

/// Returns the time at which the last fault that can destroy synced data ended on each host.
fn last_damage_by_host<'r>(case: &'r Case, recording: &'r Recording) -> BTreeMap<&'r str, Duration> {
    let mut damaged_until: BTreeMap<_, _> = case.dead.iter().map(|node| (node.as_str(), Duration::MAX)).collect();
    for step in case.schedule.iter().filter(|step| loses_data(step.fault.family())) {
        let Some(impact) = recording.impacts.get(&step.id) else { continue };
        let step = recording.resolve_step(step);
        let end = Duration::from_millis(step.at_ms.saturating_add(step.lasts_ms));

        for host in &impact.hosts {
            let latest = damaged_until.entry(host.as_str()).or_default();
            *latest = end.max(*latest);
        }
    }
    damaged_until
}

/// A value that a node has synced to its disk.
struct SyncedCopy<'r> {
    node: &'r str,
    key: &'r str,
    value: &'r StoredValue,
    stored_at: Duration,
    synced_at: Duration,
}

fn synced_copies(recording: &Recording) -> impl Iterator<Item = SyncedCopy<'_>> {
    let storage = &recording.annotations.storage;
    storage.values.iter().filter_map(|(&index, value)| {
        let state = &recording.states[index];
        let StateChange::Holds(key, _) = &state.says else { return None };
        let synced_at = match storage.places[index] {
            Place::Recovered => state.at,
            Place::DiskWrite(write_index) => storage.disk_writes.get(&*state.node)?.get(write_index)?.synced_at?,
            _ => return None,
        };
        Some(SyncedCopy { node: &state.node, key, value, stored_at: state.at, synced_at })
    })
}

/// Returns the keys and the values that were synced to a disk that no later fault has damaged.
fn surviving_copies<'r>(
    recording: &'r Recording,
    damaged_until: &BTreeMap<&str, Duration>,
) -> Vec<(&'r str, &'r StoredValue)> {
    let is_intact = |copy: &SyncedCopy<'_>| damaged_until.get(copy.node).is_none_or(|end| copy.stored_at > *end);
    synced_copies(recording).filter(is_intact).map(|copy| (copy.key, copy.value)).collect()
}

/// Returns the keys and the values that two hosts had on disk at once, if an operator caused every loss of a disk. The
/// operator takes one disk at a time and waits until its successor has caught up, so such a value must survive.
fn shared_copies<'r>(case: &Case, recording: &'r Recording, facts: &Facts<'_>) -> Vec<(&'r str, &'r StoredValue)> {
    let steps = case.schedule.iter().filter(|step| loses_data(step.fault.family()));
    let steps: Vec<Step> = steps.map(|step| recording.resolve_step(step)).collect();
    let is_orderly = |step: &Step| step.fault.is_operation() && step.fault.targets().len() <= 1;
    // Two high counts can consist of different increments.
    if !steps.iter().all(is_orderly) || !case.dead.is_empty() || facts.schema.data_type == Some(DataType::Counter) {
        return Vec::new();
    }

    // A restore loses the writes after its backup, so both operations lose a value at the start of the step at the earliest.
    let lost_at = |node: &str, stored_at: Duration| {
        let is_on_node = |step: &&Step| recording.impacts.get(&step.id).is_some_and(|impact| impact.hosts == [node]);
        let later_steps =
            steps.iter().filter(is_on_node).filter(|step| Duration::from_millis(step.ends_ms()) > stored_at);
        later_steps.map(|step| Duration::from_millis(step.at_ms)).min().unwrap_or(Duration::MAX)
    };

    let mut periods: BTreeMap<_, Vec<(&str, Range<Duration>)>> = BTreeMap::new();
    let mut shared = Vec::new();
    for copy in synced_copies(recording) {
        let period = copy.synced_at..lost_at(copy.node, copy.stored_at);
        let others = periods.entry((copy.key, &copy.value.text)).or_default();
        let overlaps = |other: &Range<Duration>| other.start.max(period.start) < other.end.min(period.end);
        if others.iter().any(|(node, other)| *node != copy.node && overlaps(other)) {
            shared.push((copy.key, copy.value));
        }
        others.push((copy.node, period));
    }
    shared
}

fn has_copy(loss: &LostWrite<'_>, copies: &[(&str, &StoredValue)], facts: &Facts<'_>) -> bool {
    // The elements of a set are links with keys of their own.
    let key = loss.write.key().as_text();
    let mut values = copies.iter().filter(|(own, _)| key.is_none_or(|key| key == *own)).map(|(_, value)| value);

    // Increments all look alike, so any copy with a higher count has a lost increment.
    if facts.schema.data_type == Some(DataType::Counter) {
        let count = loss.read.response().and_then(Value::as_int).and_then(|count| u64::try_from(count).ok());
        return count.is_some_and(|count| values.any(|value| value.visits > count));
    }

    // A copy of a URL that was written twice may come from the other write.
    let Some(url) = written_url(&loss.write) else { return false };
    let is_same_write = |other: &&Operation<'_>| other.key().as_text() == key && written_url(other) == Some(url);
    values.any(|value| value.text == url || value.siblings.iter().any(|sibling| sibling == url))
        && facts.operations.iter().filter(is_same_write).count() == 1
}

/// The last argument of a compare-and-set is its new value.
fn written_url<'h>(write: &Operation<'h>) -> Option<&'h str> {
    let argument = write.argument();
    let url = if write.f() == "cas" { argument.as_list()?.last()? } else { argument };
    url.as_text().filter(|_| write.f() != "read")
}
