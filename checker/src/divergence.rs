//! Compares the final reads of each key. This checks eventual consistency for transactions, which have no other checker.

use std::collections::BTreeSet;

use crate::data::{DataType, Object, Read};
use crate::facts::Facts;
use crate::finding::replicas::ReplicaAnomaly;
use crate::{Evidence, Value, Verdict};

/// Requires that the final reads of each key agree, and that a write is missing only if another write has replaced it.
pub fn check(facts: &Facts<'_>) -> Verdict {
    let objects = facts.data().into_iter().flat_map(|data| &data.objects);
    let divergences: Vec<Evidence> = objects.filter_map(|(key, object)| find(key, object)).collect();
    if !divergences.is_empty() {
        return Verdict::Invalid(divergences);
    }
    facts.reject_losses(|loss| loss.winner.is_none())
}

/// Returns whether the last reads of some key differ between two nodes. A late write can explain that, but then the history
/// does not show that the nodes ever agree.
pub fn ends_in_disagreement(facts: &Facts<'_>) -> bool {
    let Some(data) = facts.data() else { return false };
    let agree = |[a, b]: &[&Read<'_>; 2]| match (data.kind, a.value.as_list().zip(b.value.as_list())) {
        _ if a.value == b.value || a.is_empty() && b.is_empty() => true,
        (DataType::Set, Some((a, b))) => BTreeSet::from_iter(a) == BTreeSet::from_iter(b),
        _ => false,
    };

    data.objects.values().any(|object| {
        let mut reads = object.final_reads();
        reads.retain(|read| read.operation.invocation().node.is_some());
        !reads.array_windows().all(agree)
    })
}

/// Finds two final reads that differ. An unfinished write excuses that, because it may take effect between the reads.
fn find(key: &Value, object: &Object<'_>) -> Option<Evidence> {
    let reads = object.final_reads();
    let first = reads.first()?;
    let is_excused = |read: &Read<'_>| {
        let mut unfinished = object
            .writes
            .iter()
            .filter(|write| write.acknowledged_at.is_none_or(|time| time > first.operation.invoked_at()));
        unfinished.any(|write| read.returned(write.value) != first.returned(write.value))
    };
    let second = reads
        .iter()
        .find(|read| read.value != first.value && !(read.is_empty() && first.is_empty()) && !is_excused(read))?;

    let reads = [first, second].map(|read| (read.operation.index(), read.value.clone()));
    let evidence =
        Evidence { culprit: None, ..Evidence::new("divergence", key, reads.iter().map(|(index, _)| *index)) };
    Some(evidence.with_anomaly(ReplicaAnomaly::Diverged { reads, writes: None }))
}
