//! Operations on registers as what they observed and what they wrote, for the models that order whole histories.

use std::collections::{BTreeMap, BTreeSet};

use crate::history::PairingError;
use crate::models::register::{CLEAR, Register, RegisterOp, RegisterRet, RegisterSpec};
use crate::models::{Model, NilReads, Specification, Undecodable};
use crate::{Cause, History, Operation, Outcome, Value, Verdict};

/// One operation on one register, as [`RegisterSpec`] reads it: a refusal shows the present value, a claim that there was
/// none.
#[derive(Clone, Debug)]
pub(crate) struct Access<'h> {
    pub(crate) index: u64,
    pub(crate) process: u64,
    /// Which incarnation of a process did it, by number. An operation without an answer may take effect at any later time,
    /// and so ends an incarnation: a process that goes on after it, as those of imported histories do, is judged as another.
    pub(crate) incarnation: usize,
    pub(crate) key: &'h Value,
    /// The node that was asked, where known.
    pub(crate) node: Option<&'h str>,
    /// The index of its completion.
    pub(crate) completion_index: Option<u64>,
    op: RegisterOp,
    /// Without an answer it may not have taken effect.
    ret: Option<RegisterRet>,
    /// Whether it is a creation that surely found nothing, and not its own value.
    found_empty: bool,
}

/// Why a history is not one of registers.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum HistoryError {
    #[error(transparent)]
    Unpaired(#[from] PairingError),
    #[error(transparent)]
    Undecodable(#[from] Undecodable),
}

impl From<HistoryError> for Verdict {
    fn from(error: HistoryError) -> Verdict {
        Verdict::Unknown(Cause::Undecided(error.to_string()))
    }
}

/// What an allocation costs besides its bytes.
pub(crate) const ALLOCATION_BYTES: usize = 24;

/// Bytes that the accesses of a history take, with the operations that they are read from.
pub(crate) fn memory_bytes(history: &History) -> usize {
    history.events.len() / 2 * (size_of::<Operation<'_>>() + 2 * size_of::<Access<'_>>())
}

/// The accesses of a history in the order of their invocations. What failed, and reads that show nothing, are left out.
pub(crate) fn decode_accesses<'h>(history: &'h History, initial: &Value) -> Result<Vec<Access<'h>>, HistoryError> {
    let mut specification = RegisterSpec::new(initial.clone());
    let mut accesses = Vec::new();
    let (mut current_incarnations, mut incarnation_count) = (BTreeMap::new(), 0);
    let operations = history.operations()?;
    if operations.iter().any(|operation| matches!(operation.f(), "delete" | CLEAR)) {
        specification.nil_reads = NilReads::Absent;
    }
    for operation in operations.iter().filter(|operation| operation.outcome() != Outcome::Fail) {
        if let Some((op, ret)) = specification.decode(operation)? {
            let key = specification.key(operation);
            let (index, process) = (operation.index(), operation.process());
            let node = operation.invocation.node.as_deref();
            let completed = operation.completion.map(|event| event.index);
            let incarnation = *current_incarnations.entry(process).or_insert_with(|| {
                incarnation_count += 1;
                incarnation_count
            });
            if ret.is_none() {
                current_incarnations.remove(&process);
            }
            accesses.push(Access {
                index,
                process,
                incarnation,
                key,
                node,
                completion_index: completed,
                op,
                ret,
                found_empty: false,
            });
        }
    }
    Ok(accesses)
}

/// Why it is not known which write each read shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SourceError {
    /// The history does not show it, and why.
    Undecided(String),
    /// No order explains this access: the pattern's name, and where it is.
    BadPattern(&'static str, usize),
}

/// What [`find_source_writes`] can trace: without the writes that had no answer and that nobody saw, for they need
/// never take effect.
pub(crate) fn drop_unobserved_writes(mut accesses: Vec<Access<'_>>) -> Vec<Access<'_>> {
    let observed_values: BTreeSet<(&Value, &Value)> =
        accesses.iter().filter_map(|access| Some((access.key, access.observed()?))).collect();
    let is_observed =
        |access: &Access<'_>| access.written_value().is_some_and(|new| observed_values.contains(&(access.key, new)));
    let keep: Vec<bool> = accesses.iter().map(|access| !access.is_pending() || is_observed(access)).collect();
    let unique_create = find_unique_creates(&accesses);
    accesses.iter_mut().zip(unique_create).for_each(|(access, unique_create)| access.found_empty = unique_create);
    let mut keep = keep.into_iter();
    accesses.retain(|_| keep.next().is_some_and(|keep| keep));
    accesses
}

/// Which accesses create what nobody else writes, not even without an answer: what they found was not that.
fn find_unique_creates(accesses: &[Access<'_>]) -> Vec<bool> {
    let mut writes: BTreeMap<(&Value, &Value), usize> = BTreeMap::new();
    for access in accesses {
        if let Some(new) = access.written_value() {
            *writes.entry((access.key, new)).or_default() += 1;
        }
    }
    let is_only_writer =
        |access: &Access<'_>| access.written_value().is_some_and(|new| writes[&(access.key, new)] == 1);
    accesses.iter().map(|access| matches!(access.op, RegisterOp::Create(_)) && is_only_writer(access)).collect()
}

/// The write that each access shows; `None` for the initial value and for what shows nothing.
pub(crate) fn find_source_writes(accesses: &[Access<'_>], initial: &Value) -> Result<Vec<Option<usize>>, SourceError> {
    let mut writers: BTreeMap<(&Value, &Value), usize> = BTreeMap::new();
    for (position, access) in accesses.iter().enumerate() {
        if !access.is_plain() {
            let reason = format!(
                "#{} is a create or delete, but this model needs every written value to be unique",
                access.index
            );
            return Err(SourceError::Undecided(reason));
        }
        let Some(written_value) = access.written_value() else { continue };
        if written_value == initial || writers.insert((access.key, written_value), position).is_some() {
            let reason = format!(
                "#{} wrote {written_value} a second time, but this model needs every written value to be unique",
                access.index
            );
            return Err(SourceError::Undecided(reason));
        }
    }
    let source_of = |(position, access): (usize, &Access<'_>)| match access.observed() {
        _ if access.is_bogus_refusal() => Err(SourceError::BadPattern("BogusRefusal", position)),
        Some(observed_value) if observed_value != initial => {
            let writer = writers.get(&(access.key, observed_value)).copied();
            writer.map(Some).ok_or(SourceError::BadPattern("ThinAirRead", position))
        }
        _ => Ok(None),
    };
    accesses.iter().enumerate().map(source_of).collect()
}

/// Why an access that [`find_source_writes`] found bad can't be, in words.
pub(crate) fn describe_bad_pattern(pattern: &str, access: &Access<'_>) -> String {
    if pattern == "BogusRefusal" {
        format!("#{} was refused although the current value was the one that it expected", access.index)
    } else {
        format!("#{} returned a value that was never written", access.index)
    }
}

static ABSENT: Value = Value::Nil;

impl Access<'_> {
    pub(crate) fn is_pending(&self) -> bool {
        self.ret.is_none()
    }

    /// Whether it asks for the value and for nothing else.
    pub(crate) fn is_read(&self) -> bool {
        self.op == RegisterOp::Read
    }

    /// The value that it surely saw.
    pub(crate) fn observed(&self) -> Option<&Value> {
        match (&self.op, self.ret.as_ref()?) {
            (_, RegisterRet::Value(current) | RegisterRet::Refused(current)) => Some(current),
            (RegisterOp::Cas(old, _), RegisterRet::Done) => Some(old),
            (RegisterOp::Claim(_), RegisterRet::Done) => Some(&ABSENT),
            (RegisterOp::Create(_), RegisterRet::Done) if self.found_empty => Some(&ABSENT),
            _ => None,
        }
    }

    /// The value that it left, if it took effect.
    pub(crate) fn written_value(&self) -> Option<&Value> {
        match (&self.op, &self.ret) {
            (RegisterOp::Read, _) | (_, Some(RegisterRet::Refused(_))) => None,
            (
                RegisterOp::Write(new) | RegisterOp::Cas(_, new) | RegisterOp::Claim(new) | RegisterOp::Create(new),
                _,
            ) => Some(new),
            (RegisterOp::Delete, _) => Some(&ABSENT),
        }
    }

    /// Whether it can take effect, and be answered as it was, while the register holds `current`.
    pub(crate) fn is_legal_in(&self, current: &Value) -> bool {
        Register(current.clone()).step(&self.op, self.ret.as_ref()).is_some()
    }

    /// Whether its answer contradicts itself: refused because of the very value that it expected.
    pub(crate) fn is_bogus_refusal(&self) -> bool {
        match (&self.op, &self.ret) {
            (RegisterOp::Cas(old, _), Some(RegisterRet::Refused(current))) => old == current,
            (RegisterOp::Claim(_) | RegisterOp::Create(_), Some(RegisterRet::Refused(current))) => current.is_nil(),
            _ => false,
        }
    }

    /// Whether what it saw and what it wrote is all that there is to it; a deletion, and a creation
    /// that may have found its own value, also saw something that these can't tell.
    pub(crate) fn is_plain(&self) -> bool {
        match (&self.op, &self.ret) {
            (_, Some(RegisterRet::Refused(_))) => true,
            (RegisterOp::Create(_), _) => self.found_empty,
            (op, _) => *op != RegisterOp::Delete,
        }
    }

    /// What it did, in the words of evidence.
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

    /// What the operation saw and wrote.
    fn summarize(line: &str, initial: &Value) -> String {
        let (history, placeholder) = (parse_history(line), "-".to_owned());
        let accesses = decode_accesses(&history, initial).unwrap();
        let format_value = |value: Option<&Value>| value.map_or(placeholder.clone(), ToString::to_string);
        let describe = |access: &Access<'_>| {
            format!("{} {}", format_value(access.observed()), format_value(access.written_value()))
        };
        accesses.iter().map(describe).collect::<Vec<_>>().join(", ")
    }

    #[test]
    fn refusals_are_reads_and_claims_observe_nil() {
        let read = |line: &str| summarize(line, &Value::Nil);
        assert_eq!(read("0 invoke cas [1 2]\n0 ok cas [1 2]"), "1 2");
        assert_eq!(read("0 invoke cas [1 2]\n0 ok cas {refused 3}"), "3 -");
        assert_eq!(read("0 invoke cas [1 2]\n0 info cas"), "- 2");
        assert_eq!(read("0 invoke claim 2\n0 ok claim 2"), "nil 2");
        assert_eq!(read("0 invoke claim 2\n0 ok claim {refused 3}"), "3 -");
        assert_eq!(read("0 invoke write 2\n0 fail write 2"), "");
        assert_eq!(read("0 invoke read\n0 info read"), "");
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
