//! Classifies a register counterexample by assigning a role to each of its operations.
//!
//! The linearizability search reports only that a few operations have no valid order. Each function in this module
//! looks for one kind of anomaly and verifies every ordering that the anomaly's description claims.

use super::anomaly::{Access, AppliedWrite, RegisterAnomaly};
use super::{RegisterOp, RegisterRet, RegisterSpec};
use crate::finding::order::counterexample_ops;
use crate::models::Specification;
use crate::{Evidence, Operation, Outcome, Value};

/// An operation from the history, which provides the timing, paired with its decoded register access.
type TimedAccess<'h> = (Operation<'h>, Access);

/// Classifies the counterexample in `evidence`. Returns `None` if it matches no known kind of anomaly.
pub(super) fn classify(
    specification: &RegisterSpec,
    operations: &[Operation<'_>],
    evidence: &Evidence,
) -> Option<RegisterAnomaly> {
    let decode = |operation: &Operation<'_>| {
        let (op, ret) = specification.decode(operation).ok()??;
        Some(Access { index: operation.index(), op, ret })
    };
    let accesses: Vec<TimedAccess<'_>> = counterexample_ops(operations, evidence)
        .into_iter()
        .filter_map(|history_op| Some((history_op, decode(&history_op)?)))
        .collect();
    let culprit = accesses.iter().find(|(_, access)| Some(access.index) == evidence.culprit)?;
    if culprit.1.op.is_bogus_refusal(culprit.1.ret.as_ref()) {
        return Some(RegisterAnomaly::WronglyRejected(culprit.1.clone()));
    }
    if let Some(anomaly) = find_double_update(&accesses, &specification.initial) {
        return Some(anomaly);
    }
    let value = culprit.1.observed_value()?;
    let is_initial = *value == specification.initial;
    let mut writers = writers_of(&accesses, value);
    writers.retain(|(_, write)| write.index != culprit.1.index);
    if writers.is_empty() && !is_initial {
        let is_unsuccessful_write = |(operation, write): &TimedAccess<'_>| {
            (write.is_rejected() || operation.outcome() == Outcome::Fail)
                && write.op.written_value() == Some(value)
                && specification.key(operation) == specification.key(&culprit.0)
        };
        let started_ops =
            operations.iter().take_while(|history_op| Some(history_op.invoked_at()) < culprit.0.completed_at());
        let unsuccessful_write = started_ops
            .filter_map(|history_op| Some((*history_op, decode(history_op)?)))
            .find(is_unsuccessful_write)
            .map(|(_, write)| write);
        return Some(RegisterAnomaly::NeverWritten { read: culprit.1.clone(), unsuccessful_write });
    }
    let is_unique = writers.len() + usize::from(is_initial) == 1;
    find_stale_read(&accesses, culprit, &writers, false)
        .or_else(|| find_disagreeing_reads(&accesses, culprit, writers.first().filter(|_| is_unique)?))
        .or_else(|| find_stale_read(&accesses, culprit, &writers, true).filter(|_| is_unique))
        .or_else(|| find_ignored_write(&accesses, culprit).filter(|_| is_unique))
}

fn writers_of<'a, 'h>(accesses: &'a [TimedAccess<'h>], value: &Value) -> Vec<&'a TimedAccess<'h>> {
    accesses.iter().filter(|(_, write)| write.written_value() == Some(value)).collect()
}

fn sort_by_index(a: &Access, b: &Access) -> [Access; 2] {
    if a.index < b.index { [a.clone(), b.clone()] } else { [b.clone(), a.clone()] }
}

/// Finds two conditional writes that both took effect, although only one of them could have seen the value that both
/// expected.
fn find_double_update(accesses: &[TimedAccess<'_>], initial: &Value) -> Option<RegisterAnomaly> {
    let as_applied_write = |write: &Access| {
        if write.ret == Some(RegisterRet::Done) {
            return Some(AppliedWrite { write: write.clone(), observed_by: None });
        }
        let value =
            write.written_value().filter(|value| *value != initial && writers_of(accesses, value).len() == 1)?;
        let (_, confirming_read) =
            accesses.iter().find(|(_, candidate_access)| candidate_access.observed_value() == Some(value))?;
        Some(AppliedWrite { write: write.clone(), observed_by: Some(confirming_read.clone()) })
    };
    let mut pairs =
        accesses.iter().enumerate().flat_map(|(position, a)| accesses[position + 1..].iter().map(move |b| (a, b)));
    pairs.find_map(|(a, b)| match (&a.1.op, &b.1.op) {
        (RegisterOp::Claim(_), RegisterOp::Claim(_)) => {
            let is_before_or_after_both = |(delete, _): &&TimedAccess<'_>| {
                (delete.precedes(&a.0) && delete.precedes(&b.0)) || (a.0.precedes(delete) && b.0.precedes(delete))
            };
            let winners = [as_applied_write(&a.1)?, as_applied_write(&b.1)?];
            writers_of(accesses, &Value::Nil)
                .iter()
                .all(is_before_or_after_both)
                .then_some(RegisterAnomaly::DoubleClaim(winners))
        }
        (RegisterOp::Cas(expected_value, _), RegisterOp::Cas(other_expected_value, _))
            if expected_value == other_expected_value =>
        {
            let writers = writers_of(accesses, expected_value);
            let write = writers.first().map(|(_, write)| write.clone());
            let is_unique = writers.len() + usize::from(expected_value == initial) == 1;
            let winners = [as_applied_write(&a.1)?, as_applied_write(&b.1)?];
            let both_changed_value = winners.iter().all(|winner| winner.write.written_value() != Some(expected_value));
            (is_unique && both_changed_value).then_some(RegisterAnomaly::DoubleCas { write, winners })
        }
        _ => None,
    })
}

/// Finds an unconditional write that a chain of compare-and-sets ignored. Follows the chain backward from the value of
/// `read` until it finds a write that happened between a link of the chain and `read`.
fn find_ignored_write(accesses: &[TimedAccess<'_>], read: &TimedAccess<'_>) -> Option<RegisterAnomaly> {
    let (mut value, mut chain) = (read.1.observed_value()?, Vec::new());
    while chain.len() < accesses.len() {
        let [(operation, base)] = writers_of(accesses, value)[..] else { return None };
        let is_between = |(other, write): &&TimedAccess<'_>| {
            matches!(write.op, RegisterOp::Write(_)) && operation.precedes(other) && other.precedes(&read.0)
        };
        if let Some((_, write)) = accesses.iter().find(is_between).filter(|_| !chain.is_empty()) {
            let (base, write, read) = (base.clone(), write.clone(), read.1.clone());
            return Some(RegisterAnomaly::IgnoredWrite { base, chain, write, read });
        }
        let RegisterOp::Cas(old, _) = &base.op else { return None };
        chain.insert(0, base.clone());
        value = old;
    }
    None
}

/// Finds a write that took effect after all `writers` of the value that `read` observed, and before `read` started.
///
/// If `use_reads_as_proof` is true, other reads may serve as proof of when a write took effect.
fn find_stale_read(
    accesses: &[TimedAccess<'_>],
    read: &TimedAccess<'_>,
    writers: &[&TimedAccess<'_>],
    use_reads_as_proof: bool,
) -> Option<RegisterAnomaly> {
    let value = read.1.observed_value()?;
    let readers_of = |target_value: Option<&Value>| -> Vec<&TimedAccess<'_>> {
        let is_reader = |(_, other): &&TimedAccess<'_>| {
            use_reads_as_proof && other.observed_value() == target_value && other.index != read.1.index
        };
        accesses.iter().filter(is_reader).collect()
    };
    let is_unique = |new_write: &TimedAccess<'_>| {
        accesses.iter().filter(|(_, other)| other.written_value() == new_write.1.written_value()).count() == 1
    };
    for new_write in accesses
        .iter()
        .rev()
        .filter(|(_, write)| write.written_value().is_some_and(|written_value| written_value != value))
    {
        let new_readers = if is_unique(new_write) { readers_of(new_write.1.written_value()) } else { Vec::new() };
        for proof in std::iter::once(new_write).chain(new_readers).filter(|proof| proof.0.precedes(&read.0)) {
            let precedes_proof = |old: &TimedAccess<'_>| old.0.precedes(&proof.0);
            let is_successor = writers.len() == 1 && matches!(&new_write.1.op, RegisterOp::Cas(old, _) if old == value);
            let old_value_read = if is_successor || writers.iter().all(|old| precedes_proof(old)) {
                None
            } else if let Some(old_value_reader) =
                readers_of(Some(value)).into_iter().find(|old_value_reader| precedes_proof(old_value_reader))
            {
                Some(old_value_reader.1.clone())
            } else {
                continue;
            };
            let new_value_read = (proof.1.index != new_write.1.index).then(|| proof.1.clone());
            let old_proof = old_value_read.as_ref().or(writers.last().map(|(_, write)| write));
            return Some(RegisterAnomaly::Stale {
                old_value_op: old_proof.filter(|_| !is_successor).map(|proof| proof.index),
                old: writers
                    .last()
                    .map(|(_, write)| AppliedWrite { write: write.clone(), observed_by: old_value_read }),
                new: AppliedWrite { write: new_write.1.clone(), observed_by: new_value_read },
                read: read.1.clone(),
            });
        }
    }
    None
}

/// Finds another read that disagrees with `read` about which of two concurrent writes won. Both writes must have
/// completed before both reads started.
fn find_disagreeing_reads(
    accesses: &[TimedAccess<'_>],
    read: &TimedAccess<'_>,
    write: &TimedAccess<'_>,
) -> Option<RegisterAnomaly> {
    let is_read = |access: &Access| access.written_value().is_none();
    accesses.iter().filter(|(_, other)| is_read(other) && is_read(&read.1)).find_map(|other_read| {
        let value = other_read.1.observed_value().filter(|value| Some(*value) != read.1.observed_value())?;
        let [other_write] = writers_of(accesses, value)[..] else { return None };
        let is_before_both = |write: &TimedAccess<'_>| write.0.precedes(&read.0) && write.0.precedes(&other_read.0);
        let writes_overlap = !write.0.precedes(&other_write.0) && !other_write.0.precedes(&write.0);
        (writes_overlap && is_before_both(write) && is_before_both(other_write)).then(|| {
            RegisterAnomaly::ReadsDisagree {
                writes: sort_by_index(&write.1, &other_write.1),
                reads: sort_by_index(&read.1, &other_read.1),
            }
        })
    })
}
