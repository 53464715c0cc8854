//! Describes register operations by the values that they observed and wrote. The models that order whole histories use
//! this form.

use std::collections::{BTreeMap, BTreeSet};

use super::happens_before::bad_pattern;
use crate::data::CLEAR_OPERATION;
use crate::hash::{HashMap, HashSet};
use crate::models::register::{Register, RegisterOp, RegisterRet, RegisterSpec};
use crate::models::{Model, NilReads, Specification};
use crate::{History, Operation, Outcome, Value, Verdict};

/// One operation on one register, as decoded by [`RegisterSpec`]. A refusal observes the current value, and a
/// successful claim observes an empty register.
#[derive(Clone, Debug)]
pub(crate) struct Access<'h> {
    pub(crate) index: u64,
    pub(crate) process: u64,
    /// The ID of the process incarnation that performed the operation.
    ///
    /// An operation without a response may take effect at any later time, so it ends the incarnation. If the process
    /// continues, as it can in imported histories, it is treated as a new process.
    pub(crate) incarnation: usize,
    pub(crate) key: &'h Value,
    /// The node that received the request, if known.
    pub(crate) node: Option<&'h str>,
    /// The history index of the completion.
    pub(crate) completion_index: Option<u64>,
    op: RegisterOp,
    /// The response. If it is `None`, the operation may not have taken effect.
    ret: Option<RegisterRet>,
    /// Whether this is a create that definitely found the register empty, as opposed to holding the same value.
    found_empty: bool,
}

/// The bookkeeping overhead of one heap allocation, in bytes.
pub(crate) const ALLOCATION_BYTES: usize = 24;

/// Returns the bytes needed for a history's accesses and for the operations that they are decoded from.
pub(crate) fn memory_bytes(history: &History) -> usize {
    history.len() / 2 * (size_of::<Operation<'_>>() + 2 * size_of::<Access<'_>>())
}

/// Returns the accesses of a history in invocation order. Failed operations and reads without a result are omitted.
/// The error is the unknown verdict for a history that cannot be decoded as register operations.
pub(crate) fn decode_accesses<'h>(history: &'h History, initial: &Value) -> Result<Vec<Access<'h>>, Verdict> {
    let mut specification = RegisterSpec::new(initial.clone());
    let (mut current_incarnations, mut incarnation_count) = (BTreeMap::new(), 0);
    let operations = history.operations()?;
    let mut accesses = Vec::with_capacity(operations.len());
    if operations.iter().any(|operation| matches!(operation.f(), "delete" | CLEAR_OPERATION)) {
        specification.nil_reads = NilReads::Absent;
    }
    for operation in operations.iter().filter(|operation| operation.outcome() != Outcome::Fail) {
        let decoded = specification.decode(operation).map_err(|error| Verdict::undecided(error.to_string()))?;
        if let Some((op, ret)) = decoded {
            let process = operation.process();
            let incarnation = *current_incarnations.entry(process).or_insert_with(|| {
                incarnation_count += 1;
                incarnation_count
            });
            if ret.is_none() {
                current_incarnations.remove(&process);
            }
            accesses.push(Access {
                index: operation.index(),
                process,
                incarnation,
                key: operation.key(),
                node: operation.invocation().node,
                completion_index: operation.completion().map(|event| event.index),
                op,
                ret,
                found_empty: false,
            });
        }
    }
    Ok(accesses)
}

/// Turns the repeated creates of a value into one write, which all of them observe. The history does not show which of
/// them stored the value, so that write belongs to no session.
pub(crate) fn merge_repeated_creates(accesses: Vec<Access<'_>>) -> Vec<Access<'_>> {
    if !accesses.iter().any(Access::is_create) {
        return accesses;
    }
    let unique_flags = find_unique_creates(&accesses);
    let last_incarnation = accesses.iter().map(|access| access.incarnation).max().unwrap_or(0);
    let mut created = BTreeSet::new();
    let mut merged = Vec::with_capacity(accesses.len());

    for (mut access, is_unique) in accesses.into_iter().zip(unique_flags) {
        let is_repeated = matches!(access.op, RegisterOp::Create(_)) && !is_unique;
        if let Some(value) = access.written_value().filter(|_| is_repeated).cloned() {
            if created.insert((access.key, value.clone())) {
                merged.push(Access { incarnation: last_incarnation + created.len(), ..access.clone() });
            }
            if access.is_pending() {
                continue;
            }
            access.ret = Some(RegisterRet::Value(value));
            access.op = RegisterOp::Read;
        }
        merged.push(access);
    }
    merged
}

/// Prepares accesses for [`find_source_writes`]. Drops the pending writes that were never observed, because they need
/// not have taken effect.
pub(crate) fn drop_unobserved_writes(mut accesses: Vec<Access<'_>>) -> Vec<Access<'_>> {
    let pending = accesses.iter().filter(|access| access.is_pending());
    let mut unobserved: HashSet<(&Value, &Value)> =
        pending.filter_map(|access| Some((access.key, access.written_value()?))).collect();
    for access in &accesses {
        if let Some(value) = access.observed_value() {
            unobserved.remove(&(access.key, value));
        }
    }
    let is_observed =
        |access: &Access<'_>| access.written_value().is_some_and(|new| !unobserved.contains(&(access.key, new)));
    let keep_flags: Vec<bool> = accesses.iter().map(|access| !access.is_pending() || is_observed(access)).collect();
    drop(unobserved);
    for (is_unique_create, access) in find_unique_creates(&accesses).into_iter().zip(&mut accesses) {
        access.found_empty = is_unique_create;
    }
    let mut keep_flags = keep_flags.into_iter();
    accesses.retain(|_| keep_flags.next() == Some(true));
    accesses
}

/// Returns one flag per access, which is true for a create whose value no other access writes, not even a pending one.
/// Such a create cannot have found its own value.
fn find_unique_creates(accesses: &[Access<'_>]) -> Vec<bool> {
    if !accesses.iter().any(Access::is_create) {
        return vec![false; accesses.len()];
    }
    let mut write_counts: HashMap<(&Value, &Value), usize> = HashMap::default();
    for access in accesses {
        if let Some(new) = access.written_value() {
            *write_counts.entry((access.key, new)).or_default() += 1;
        }
    }
    let is_only_writer =
        |access: &Access<'_>| access.written_value().is_some_and(|new| write_counts[&(access.key, new)] == 1);
    accesses.iter().map(|access| matches!(access.op, RegisterOp::Create(_)) && is_only_writer(access)).collect()
}

/// Returns the position of the write that each access observed. An entry is `None` if the access observed the initial
/// value or nothing.
pub(crate) fn find_source_writes(accesses: &[Access<'_>], initial: &Value) -> Result<Vec<Option<usize>>, Verdict> {
    let mut writers: HashMap<(&Value, &Value), usize> = HashMap::default();
    writers.reserve(accesses.iter().filter(|access| access.written_value().is_some()).count());
    for (position, access) in accesses.iter().enumerate() {
        if !access.is_fully_described_by_values() {
            let reason = format!(
                "#{} is a create or delete, but this model needs every written value to be unique",
                access.index
            );
            return Err(Verdict::undecided(reason));
        }
        let Some(written_value) = access.written_value() else { continue };
        if written_value == initial || writers.insert((access.key, written_value), position).is_some() {
            let reason = format!(
                "#{} wrote {written_value} a second time, but this model needs every written value to be unique",
                access.index
            );
            return Err(Verdict::undecided(reason));
        }
    }
    let source_of = |(position, access): (usize, &Access<'_>)| match access.observed_value() {
        _ if access.is_bogus_refusal() => Err(bad_pattern("BogusRefusal", &[position], accesses)),
        Some(observed_value) if observed_value != initial => {
            let writer = writers.get(&(access.key, observed_value)).copied();
            writer.map(Some).ok_or_else(|| bad_pattern("ThinAirRead", &[position], accesses))
        }
        _ => Ok(None),
    };
    accesses.iter().enumerate().map(source_of).collect()
}

/// Returns the verdict for accesses that violate nothing. It is vacuous if none of them observed a value.
pub(crate) fn pass_verdict(accesses: &[Access<'_>]) -> Verdict {
    Verdict::vacuous_if(accesses.iter().all(|access| access.observed_value().is_none()), "nothing was read")
}

impl Access<'_> {
    fn is_create(&self) -> bool {
        matches!(self.op, RegisterOp::Create(_))
    }

    pub(crate) fn is_pending(&self) -> bool {
        self.ret.is_none()
    }

    /// Returns whether the access got its response before the event with the history index `index`.
    pub(crate) fn returned_before(&self, index: u64) -> bool {
        !self.is_pending() && self.completion_index.is_some_and(|completion_index| completion_index < index)
    }

    /// Returns whether the access is a plain read.
    pub(crate) fn is_read(&self) -> bool {
        self.op == RegisterOp::Read
    }

    /// Returns the value that the access definitely observed.
    pub(crate) fn observed_value(&self) -> Option<&Value> {
        match (&self.op, self.ret.as_ref()?) {
            (RegisterOp::Create(_), RegisterRet::Done) if !self.found_empty => None,
            (op, ret) => op.observed_value(Some(ret)),
        }
    }

    /// Returns the value that the access writes if it takes effect.
    pub(crate) fn written_value(&self) -> Option<&Value> {
        self.op.stored_value(self.ret.as_ref())
    }

    /// Returns whether the access and its response are legal while the register holds `current`.
    pub(crate) fn is_legal_in(&self, current: &Value) -> bool {
        Register(current.clone()).step(&self.op, self.ret.as_ref()).is_some()
    }

    /// Returns whether the access was refused although the register held the value that it expected.
    pub(crate) fn is_bogus_refusal(&self) -> bool {
        self.op.is_bogus_refusal(self.ret.as_ref())
    }

    /// Returns whether the observed and written values fully describe the access. That is not true of a delete, or of a
    /// create that may have found its own value. Both constrain the previous value without identifying it.
    fn is_fully_described_by_values(&self) -> bool {
        match (&self.op, &self.ret) {
            (_, Some(RegisterRet::Refused(_))) => true,
            (RegisterOp::Create(_), _) => self.found_empty,
            (op, _) => *op != RegisterOp::Delete,
        }
    }

    /// Describes the access for use in evidence.
    pub(crate) fn describe(&self) -> String {
        let key_suffix = if self.key.is_nil() { String::new() } else { format!(" on key {}", self.key) };
        let action = RegisterSpec::new(Value::Nil).say(&self.op, self.ret.as_ref());
        format!("#{}, process {}: {action}{key_suffix}", self.index, self.process)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::parse_history;

    /// Formats the observed and written values of each access in `line`.
    fn summarize(line: &str, initial: &Value) -> String {
        let (history, placeholder) = (parse_history(line), "-".to_owned());
        let accesses = decode_accesses(&history, initial).unwrap();
        let format_value = |value: Option<&Value>| value.map_or(placeholder.clone(), ToString::to_string);
        let describe = |access: &Access<'_>| {
            format!("{} {}", format_value(access.observed_value()), format_value(access.written_value()))
        };
        accesses.iter().map(describe).collect::<Vec<_>>().join(", ")
    }

    #[test]
    fn refusals_are_reads_and_claims_observe_nil() {
        let summary_of = |line: &str| summarize(line, &Value::Nil);
        assert_eq!(summary_of("0 invoke cas [1 2]\n0 ok cas [1 2]"), "1 2");
        assert_eq!(summary_of("0 invoke cas [1 2]\n0 ok cas {refused 3}"), "3 -");
        assert_eq!(summary_of("0 invoke cas [1 2]\n0 info cas"), "- 2");
        assert_eq!(summary_of("0 invoke claim 2\n0 ok claim 2"), "nil 2");
        assert_eq!(summary_of("0 invoke claim 2\n0 ok claim {refused 3}"), "3 -");
        assert_eq!(summary_of("0 invoke write 2\n0 fail write 2"), "");
        assert_eq!(summary_of("0 invoke read\n0 info read"), "");
    }

    #[test]
    fn ignores_a_nil_read_of_a_register_with_an_initial_value() {
        assert_eq!(summarize("0 invoke read\n0 ok read nil", &Value::Nil), "nil -");
        assert_eq!(summarize("0 invoke read\n0 ok read nil", &Value::Int(0)), "");
    }

    #[test]
    fn rejects_a_non_register_history() {
        assert!(decode_accesses(&parse_history("0 invoke enqueue 1\n0 ok enqueue 1"), &Value::Nil).is_err());
    }
}
