//! Checks eventual consistency for transactions, whose reads and writes no other checker compares key by key.

use crate::data::{Object, Read};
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
