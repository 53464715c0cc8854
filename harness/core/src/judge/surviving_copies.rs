//! Finds the lost writes that a lost disk cannot explain, because another disk still had them.
//!
//! The evidence is the values that the nodes [report](netsplit_runtime::annotations::storage), together with the
//! syncs that their disks have recorded. A design that reports nothing has no surviving copies.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::data::DataType;
use netsplit_checker::facts::Facts;
use netsplit_checker::lost_writes::LostWrite;
use netsplit_checker::{Operation, Value};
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
    let losses = facts.losses().lost.iter();
    losses.filter(|loss| has_copy(loss, &copies, facts)).map(|loss| loss.write.index()).collect()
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

/// Returns the keys and the values that were synced to a disk that no later fault has damaged.
fn surviving_copies<'r>(
    recording: &'r Recording,
    damaged_until: &BTreeMap<&str, Duration>,
) -> Vec<(&'r str, &'r StoredValue)> {
    let storage = &recording.annotations.storage;

    let mut copies = Vec::new();
    for (&index, value) in &storage.values {
        let state = &recording.states[index];
        let is_synced = match storage.places[index] {
            Place::Recovered => true,
            Place::DiskWrite(write_index) => {
                let write = storage.disk_writes.get(&*state.node).and_then(|writes| writes.get(write_index));
                write.is_some_and(|write| write.synced_at.is_some())
            }
            _ => false,
        };
        let is_damaged = damaged_until.get(&*state.node).is_some_and(|end| state.at <= *end);

        if is_synced
            && !is_damaged
            && let StateChange::Holds(key, _) = &state.says
        {
            copies.push((&**key, value));
        }
    }
    copies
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
