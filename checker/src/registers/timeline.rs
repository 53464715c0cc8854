//! Timeline consistency of registers: the writes of a key happen in one order, which every answer to a write agrees with;
//! a plain read may show an earlier state, until all is quiet, but none that is still to come.
//!
//! Source: Cooper et al., "PNUTS: Yahoo!'s Hosted Data Serving Platform" (VLDB 2008), section 2.2. What a store with caches
//! in front of it can promise: an update is never lost, a name never given to two, though a copy may be old. Their copies
//! only move forward; but a node that is asked may answer from one copy now and from another later, so that nothing here
//! holds its reads, or those of a process, against each other.
//!
//! An early read of a value says that its write had taken effect when the read was answered, even if the write was
//! answered later or never. So it gives that write an answer: what is left is a question of linearizability, key by key.
//! Of several writes of one value at least one was that early, and each is tried.

use std::collections::BTreeMap;

use crate::finding::replicas::ReplicaAnomaly;
use crate::finding::{Finding, record};
use crate::history::Operation;
use crate::linearizable::cas_register;
use crate::registers::access::{Access, decode_accesses};
use crate::{Cause, Checker, Event, Evidence, History, Kind, Value, Verdict};

/// As many choices between writes of the same values are tried for a key.
const MAX_COMBINATIONS: usize = 256;

/// The checker.
#[derive(Clone, Copy, Debug, Default)]
pub struct Timeline {
    /// The index at which the quiet period ended: reads from there on must show the last state.
    pub settled_from: u64,
}

/// What early reads say of one value.
struct EarlyObservation<'h> {
    value: &'h Value,
    /// The first of these reads to be answered, and where that is.
    read: u64,
    completed_at: usize,
    /// The writes one of which had taken effect by then, though none was answered.
    candidate_writes: Vec<u64>,
}

/// Which write had taken effect when which read was answered, by the write's index.
type EarlyCompletions<'s, 'h> = BTreeMap<u64, &'s EarlyObservation<'h>>;

impl Checker for Timeline {
    fn name(&self) -> &'static str {
        "timeline"
    }

    fn check(&self, history: &History) -> Verdict {
        self.check_with_findings(history, &mut Vec::new())
    }

    fn check_with_findings(&self, history: &History, findings: &mut Vec<Finding>) -> Verdict {
        let items = match decode_accesses(history, &Value::Nil) {
            Ok(items) => items,
            Err(error) => return error.into(),
        };
        let operations = match history.operations() {
            Ok(operations) => operations,
            Err(error) => return error.into(),
        };
        let completion_positions = operations
            .iter()
            .filter_map(|operation| Some((operation.completion?.index, operation.completed_at?)))
            .collect();
        let (mut observations, thin_air_reads) = self.early_observations(&items, &completion_positions);
        let mut operations_by_key: BTreeMap<&Value, Vec<&Operation<'_>>> = BTreeMap::new();
        let must_linearize =
            |operation: &&Operation<'_>| operation.f() != "read" || operation.index() >= self.settled_from;
        for operation in operations.iter().filter(must_linearize) {
            operations_by_key.entry(&operation.invocation.key).or_default().push(operation);
        }
        let checked_operations: Vec<&Operation<'_>> = operations.iter().filter(must_linearize).collect();
        let mut verdict = check_linearizable(&checked_operations, &EarlyCompletions::new());
        if !verdict.is_invalid() {
            for (key, operations) in &operations_by_key {
                let observations = observations.remove(key).unwrap_or_default();
                verdict = verdict.worst(check_combinations(operations, &observations));
            }
        }
        if let Verdict::Invalid(items) = &mut verdict {
            // The search saw only some reads, and early responses to some writes. Describe the real operations.
            for evidence in items {
                let Some(finding) = cas_register().finding(&operations, evidence) else { continue };
                let finding = finding.allow_stale_reads_until(Some(self.settled_from));
                evidence.clone_from(finding.evidence());
                findings.push(finding);
            }
        }
        if thin_air_reads.is_empty() {
            verdict
        } else {
            verdict.worst(Verdict::Invalid(record(thin_air_reads, findings)))
        }
    }
}

impl Timeline {
    /// What early reads say, by key, as far as the answers of the writes do not say it already; and those that show
    /// what nobody had begun to write when they were answered. `completion_positions` are the places of completions by
    /// their indices.
    fn early_observations<'a>(
        self,
        accesses: &'a [Access<'_>],
        completion_positions: &BTreeMap<u64, usize>,
    ) -> (BTreeMap<&'a Value, Vec<EarlyObservation<'a>>>, Vec<Finding>) {
        let mut writers: BTreeMap<(&Value, &Value), Vec<&Access<'_>>> = BTreeMap::new();
        for write in accesses {
            if let Some(written_value) = write.written_value() {
                writers.entry((write.key, written_value)).or_default().push(write);
            }
        }
        let mut earliest_reads: BTreeMap<(&Value, &Value), (u64, u64)> = BTreeMap::new();
        let (mut observations, mut thin_air_reads) = (BTreeMap::<_, Vec<EarlyObservation<'_>>>::new(), Vec::new());
        for read in accesses.iter().filter(|access| access.is_read() && access.index < self.settled_from) {
            let (Some(observed_value), Some(completion_index)) = (read.observed(), read.completion_index) else {
                continue;
            };
            // no value is where every key begins
            if observed_value.is_nil() {
                continue;
            }
            let started_writes =
                writers.get(&(read.key, observed_value)).is_some_and(|accesses| accesses[0].index < completion_index);
            if started_writes {
                let earliest =
                    earliest_reads.entry((read.key, observed_value)).or_insert((completion_index, read.index));
                *earliest = (*earliest).min((completion_index, read.index));
            } else {
                thin_air_reads.push(thin_air_finding(read, observed_value));
            }
        }
        for ((key, value), (completion_index, read)) in earliest_reads {
            let started_writes = || writers[&(key, value)].iter().filter(|write| write.index < completion_index);
            let completed_before_read = |write: &&Access<'_>| {
                !write.is_pending()
                    && write.completion_index.is_some_and(|write_completion| write_completion < completion_index)
            };
            if !started_writes().any(completed_before_read) {
                let (completed_at, writers) =
                    (completion_positions[&completion_index], started_writes().map(|write| write.index).collect());
                observations.entry(key).or_default().push(EarlyObservation {
                    value,
                    read,
                    completed_at,
                    candidate_writes: writers,
                });
            }
        }
        (observations, thin_air_reads)
    }
}

/// The verdict on one key's operations with what early reads show of it: valid if any choice of writes is.
fn check_combinations(operations: &[&Operation<'_>], observed: &[EarlyObservation<'_>]) -> Verdict {
    let combination_count =
        observed.iter().try_fold(1_usize, |product, observed| product.checked_mul(observed.candidate_writes.len()));
    let Some(combination_count) = combination_count.filter(|combination_count| *combination_count <= MAX_COMBINATIONS)
    else {
        let unambiguous = observed.iter().filter(|observed| observed.candidate_writes.len() == 1);
        let verdict = check_linearizable(
            operations,
            &unambiguous.map(|observed| (observed.candidate_writes[0], observed)).collect(),
        );
        return verdict.worst(Verdict::Unknown(Cause::States(MAX_COMBINATIONS as u64)));
    };
    if observed.is_empty() {
        return Verdict::VALID;
    }
    let mut worst = Verdict::VALID;
    for combination in 0..combination_count {
        let mut remaining_digits = combination;
        let mut early_completions = EarlyCompletions::new();
        for observed in observed {
            early_completions
                .insert(observed.candidate_writes[remaining_digits % observed.candidate_writes.len()], observed);
            remaining_digits /= observed.candidate_writes.len();
        }
        match check_linearizable(operations, &early_completions) {
            Verdict::Valid { .. } => return Verdict::VALID,
            unknown @ Verdict::Unknown(_) => worst = unknown,
            invalid @ Verdict::Invalid(_) if combination == 0 => worst = invalid,
            Verdict::Invalid(_) => {}
        }
    }
    worst
}

/// Whether the operations are linearizable, with early answers to some of them.
fn check_linearizable(operations: &[&Operation<'_>], early_completions: &EarlyCompletions<'_, '_>) -> Verdict {
    let mut events: BTreeMap<usize, Event> = BTreeMap::new();
    for operation in operations {
        events.insert(operation.invoked_at, operation.invocation.clone());
        if let Some(observation) = early_completions.get(&operation.index()) {
            // the read's own answer is not among these operations
            let early_completion =
                Event { kind: Kind::Ok, ..operation.completion.unwrap_or(operation.invocation).clone() };
            events.insert(observation.completed_at, early_completion);
        } else if let (Some(completion), Some(position)) = (operation.completion, operation.completed_at) {
            events.insert(position, completion.clone());
        }
    }
    let mut verdict = cas_register().check(&History { events: events.into_values().collect() });
    if let Verdict::Invalid(violations) = &mut verdict {
        for evidence in violations {
            add_early_reads(evidence, early_completions);
        }
    }
    verdict
}

/// Adds the early reads that a contradiction rests on.
fn add_early_reads(evidence: &mut Evidence, early_completions: &EarlyCompletions<'_, '_>) {
    let with_observation = |write: &u64| early_completions.get(write).map(|observation| (*write, *observation));
    let reads: Vec<(u64, &EarlyObservation<'_>)> = evidence.operations.iter().filter_map(with_observation).collect();
    for (write, EarlyObservation { value, read, .. }) in reads {
        evidence
            .steps
            .push(format!("#{write} had taken effect when #{read} completed, because the read returned {value}"));
        evidence.operations.push(*read);
    }
    evidence.operations.sort_unstable();
}

fn thin_air_finding(read: &Access<'_>, value: &Value) -> Finding {
    let evidence = Evidence {
        anomaly: "thin-air-read".into(),
        operations: vec![read.index],
        culprit: Some(read.index),
        key: read.key.as_key(),
        ..Evidence::default()
    };
    Finding::new(Box::new(ReplicaAnomaly::NeverWritten { read: read.index, value: value.clone() }), evidence)
}

#[cfg(test)]
mod tests;
