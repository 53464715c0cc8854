//! Checks timeline consistency of registers. The writes to a key have a single order, and every response to a write is
//! consistent with that order. Until the quiet period ends, a plain read may return an earlier state, but never a
//! future state.
//!
//! Source: Cooper et al., "PNUTS: Yahoo!'s Hosted Data Serving Platform" (VLDB 2008), section 2.2. A store behind
//! caches can provide this guarantee: reads may be stale, but no update is lost and no name is claimed twice. In PNUTS,
//! replicas only move forward. Here a node may serve successive reads from different replicas, so the reads of one node
//! or one process are not compared with each other.
//!
//! An *early read* is a read invoked before the quiet period ends. It proves that the write it observed had taken
//! effect by the time the read completed, even if that write completed later or never. The checker therefore moves the
//! write's completion to that point, and then checks each key for linearizability. If several writes have the same
//! value, at least one of them took effect that early, so each candidate is tried.

use std::collections::BTreeMap;

use crate::collect_map::CollectMap;
use crate::finding::replicas::ReplicaAnomaly;
use crate::linearizable::cas_register;
use crate::registers::access::{Access, decode_accesses};
use crate::{Cause, Checker, Event, Evidence, History, Kind, Operation, Value, Verdict};

/// The maximum number of ways to match early reads to writes of the same value that are tried for one key.
const MAX_COMBINATIONS: usize = 256;

/// Checks a register history for timeline consistency.
#[derive(Clone, Copy, Debug, Default)]
pub struct Timeline {
    /// The history index at which the quiet period ended. Reads invoked at or after this index must return the latest
    /// state.
    pub settled_from: u64,
}

/// A value that early reads returned before any write of that value had completed.
struct EarlyObservation<'h> {
    value: &'h Value,
    /// The history index of the first such read to complete. `completed_at` is the position of its completion.
    read_index: u64,
    completed_at: usize,
    /// The writes that could have produced the value. None had completed when the read did, but at least one had taken
    /// effect.
    candidate_writes: Vec<u64>,
}

/// Maps the history index of a write to the early read that proves that the write had taken effect.
type EarlyCompletions<'s, 'h> = BTreeMap<u64, &'s EarlyObservation<'h>>;

impl Checker for Timeline {
    fn name(&self) -> &'static str {
        "timeline"
    }

    fn check(&self, history: &History) -> Verdict {
        let accesses = try_verdict!(decode_accesses(history, &Value::Nil));
        let operations = try_verdict!(history.operations());
        let completion_positions = operations
            .iter()
            .filter_map(|operation| Some((operation.completion()?.index, operation.completed_at()?)))
            .collect_map();
        let (mut observations, thin_air_reads) = self.early_observations(&accesses, &completion_positions);
        let checked_operations: Vec<&Operation<'_>> = operations
            .iter()
            .filter(|operation| operation.f() != "read" || operation.index() >= self.settled_from)
            .collect();
        let operations_by_key =
            checked_operations.iter().map(|&operation| (operation.key(), operation)).collect_groups();
        let mut verdict = check_linearizable(&checked_operations, &EarlyCompletions::new());
        if !verdict.is_invalid() {
            for (key, operations) in &operations_by_key {
                let observations = observations.remove(key).unwrap_or_default();
                verdict = verdict.worst(check_combinations(operations, &observations));
            }
        }
        if let Verdict::Invalid(violations) = &mut verdict {
            // The search saw only some of the reads, and some writes had their completions moved. Rebuild each finding
            // from the real operations.
            for evidence in violations {
                evidence.typed = cas_register().classify(&operations, evidence);
                *evidence = std::mem::take(evidence).allow_stale_reads_until(Some(self.settled_from));
            }
        }
        if thin_air_reads.is_empty() { verdict } else { verdict.worst(Verdict::Invalid(thin_air_reads)) }
    }
}

impl Timeline {
    /// Analyzes the early reads. Returns, by key, the observations that the completions of writes do not already imply.
    /// Also returns a finding for each read that completed before any write of its value was invoked.
    ///
    /// `completion_positions` maps the history index of each completion to its position.
    fn early_observations<'a>(
        self,
        accesses: &'a [Access<'_>],
        completion_positions: &BTreeMap<u64, usize>,
    ) -> (BTreeMap<&'a Value, Vec<EarlyObservation<'a>>>, Vec<Evidence>) {
        let writes_by_value =
            accesses.iter().filter_map(|write| Some(((write.key, write.written_value()?), write))).collect_groups();
        let mut earliest_reads: BTreeMap<(&Value, &Value), (u64, u64)> = BTreeMap::new();
        let (mut observations, mut thin_air_reads) = (BTreeMap::<_, Vec<EarlyObservation<'_>>>::new(), Vec::new());
        for read in accesses.iter().filter(|access| access.is_read() && access.index < self.settled_from) {
            let (Some(observed_value), Some(completion_index)) = (read.observed_value(), read.completion_index) else {
                continue;
            };
            // Every key starts out as nil, so reading nil proves nothing about writes.
            if observed_value.is_nil() {
                continue;
            }
            let has_started_write = writes_by_value
                .get(&(read.key, observed_value))
                .is_some_and(|accesses| accesses[0].index < completion_index);
            if has_started_write {
                let earliest =
                    earliest_reads.entry((read.key, observed_value)).or_insert((completion_index, read.index));
                *earliest = (*earliest).min((completion_index, read.index));
            } else {
                thin_air_reads.push(thin_air_evidence(read, observed_value));
            }
        }
        for ((key, value), (completion_index, read)) in earliest_reads {
            let has_started_write =
                || writes_by_value[&(key, value)].iter().filter(|write| write.index < completion_index);
            if !has_started_write().any(|write| write.returned_before(completion_index)) {
                let (completed_at, candidate_writes) =
                    (completion_positions[&completion_index], has_started_write().map(|write| write.index).collect());
                observations.entry(key).or_default().push(EarlyObservation {
                    value,
                    read_index: read,
                    completed_at,
                    candidate_writes,
                });
            }
        }
        (observations, thin_air_reads)
    }
}

/// Checks one key's operations under each way of matching its early reads to writes. The key is valid if any
/// combination is valid.
fn check_combinations(operations: &[&Operation<'_>], observations: &[EarlyObservation<'_>]) -> Verdict {
    let combination_count = observations
        .iter()
        .try_fold(1_usize, |product, observation| product.checked_mul(observation.candidate_writes.len()));
    let Some(combination_count) = combination_count.filter(|combination_count| *combination_count <= MAX_COMBINATIONS)
    else {
        let unambiguous = observations.iter().filter(|observation| observation.candidate_writes.len() == 1);
        let verdict = check_linearizable(
            operations,
            &unambiguous.map(|observation| (observation.candidate_writes[0], observation)).collect_map(),
        );
        return verdict.worst(Verdict::Unknown(Cause::States(MAX_COMBINATIONS as u64)));
    };
    if observations.is_empty() {
        return Verdict::VALID;
    }
    let mut worst_verdict = Verdict::VALID;
    for combination in 0..combination_count {
        let mut remaining_digits = combination;
        let mut early_completions = EarlyCompletions::new();
        for observation in observations {
            early_completions.insert(
                observation.candidate_writes[remaining_digits % observation.candidate_writes.len()],
                observation,
            );
            remaining_digits /= observation.candidate_writes.len();
        }
        match check_linearizable(operations, &early_completions) {
            Verdict::Valid { .. } => return Verdict::VALID,
            unknown @ Verdict::Unknown(_) => worst_verdict = unknown,
            invalid @ Verdict::Invalid(_) if combination == 0 => worst_verdict = invalid,
            Verdict::Invalid(_) => {}
        }
    }
    worst_verdict
}

/// Checks `operations` for linearizability, after making each write in `early_completions` complete at the point where
/// its early read completed.
fn check_linearizable(operations: &[&Operation<'_>], early_completions: &EarlyCompletions<'_, '_>) -> Verdict {
    let mut events: BTreeMap<usize, Event<'_>> = BTreeMap::new();
    for operation in operations {
        events.insert(operation.invoked_at(), operation.invocation());
        if let Some(observation) = early_completions.get(&operation.index()) {
            // The early read is not in `operations`, so the position of its completion is free for the write to use.
            let early_completion = Event { kind: Kind::Ok, ..operation.completion().unwrap_or(operation.invocation()) };
            events.insert(observation.completed_at, early_completion);
        } else if let (Some(completion), Some(position)) = (operation.completion(), operation.completed_at()) {
            events.insert(position, completion);
        }
    }
    let mut verdict = cas_register().check(&events.into_values().collect());
    if let Verdict::Invalid(violations) = &mut verdict {
        for evidence in violations {
            add_early_reads(evidence, early_completions);
        }
    }
    verdict
}

/// Adds to `evidence` the early reads that the violation depends on.
fn add_early_reads(evidence: &mut Evidence, early_completions: &EarlyCompletions<'_, '_>) {
    for write in evidence.operations.clone() {
        let Some(EarlyObservation { value, read_index: read, .. }) = early_completions.get(&write) else { continue };
        evidence
            .steps
            .push(format!("#{write} had taken effect when #{read} completed, because the read returned {value}"));
        evidence.operations.push(*read);
    }
    evidence.operations.sort_unstable();
}

fn thin_air_evidence(read: &Access<'_>, value: &Value) -> Evidence {
    let evidence = Evidence::new("thin-air-read", read.key, [read.index]);
    evidence.with_anomaly(ReplicaAnomaly::NeverWritten { read: read.index, value: value.clone() })
}

#[cfg(test)]
mod tests;
