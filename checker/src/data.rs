//! Decodes a history into the reads and writes of each key. [`lost_writes`](crate::lost_writes),
//! [`stale_reads`](crate::stale_reads) and [`double_claims`](crate::double_claims) share this form.
//!
//! Every time in these modules is a position in the history.

use std::collections::{BTreeMap, BTreeSet};

use crate::{Operation, Value};

/// What the operations of a workload mean.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum DataType {
    /// Each key holds one value, such as the URL of a link. It is created, claimed, updated and deleted.
    Register,
    /// Each key holds a sum, such as a number of clicks or pings.
    Counter,
    /// Each key holds the elements that were added to it.
    Set,
    /// Each key holds the elements that transactions appended to it.
    List,
}

/// The reads and writes of a history, by key.
pub struct Data<'h> {
    pub(crate) kind: DataType,
    pub(crate) objects: BTreeMap<&'h Value, Object<'h>>,
}

/// The operations on one key, in the order of their invocations.
#[derive(Default)]
pub(crate) struct Object<'h> {
    pub(crate) reads: Vec<Read<'h>>,
    pub(crate) writes: Vec<Write<'h>>,
    /// The number of claims, with any outcome.
    pub(crate) claim_count: usize,
    /// The value of a counter before its first update.
    initial_count: i128,
    /// The positions in `writes` of each value of a register.
    writes_by_value: BTreeMap<&'h Value, Vec<usize>>,
}

/// A successful read.
pub(crate) struct Read<'h> {
    pub(crate) operation: Operation<'h>,
    pub(crate) value: &'h Value,
    /// Whether the read began after the faults had ended and the nodes had had time to agree.
    pub(crate) is_settled: bool,
}

/// A write that may have taken effect.
pub(crate) struct Write<'h> {
    pub(crate) operation: Operation<'h>,
    /// The new value or element. A delete writes nil.
    pub(crate) value: &'h Value,
    /// The value that a conditional write must find. A create and a claim must find nil.
    pub(crate) expected: Option<&'h Value>,
    pub(crate) began_at: usize,
    pub(crate) acknowledged_at: Option<usize>,
    /// The time at which the write was acknowledged or read, or [`NEVER`]. A write that begins later is newer.
    pub(crate) known_at: usize,
}

pub(crate) const NEVER: usize = usize::MAX;

/// The name of a delete that also succeeds on an empty register.
pub(crate) const CLEAR_OPERATION: &str = "clear";

/// Returns the amount by which `operation` changes the counter, or `None` if it is not a valid update.
pub(crate) fn update_amount(operation: &Operation<'_>) -> Option<i64> {
    let argument = operation.argument();
    let amount = if argument.is_nil() { Some(1) } else { argument.as_int() };
    match operation.f() {
        "add" | "inc" | "increment" => amount,
        "dec" | "decrement" => amount.and_then(i64::checked_neg),
        _ => None,
    }
}

/// Returns whether the system confirmed that a write took effect.
pub fn is_acknowledged(write: &Operation<'_>) -> bool {
    write.accepted_response().is_some()
}

/// Returns the time at which the system confirmed that a write took effect.
pub(crate) fn acknowledged_at(write: &Operation<'_>) -> Option<usize> {
    write.completed_at().filter(|_| is_acknowledged(write))
}

/// What an operation did to one key.
#[derive(Clone, Copy)]
pub(crate) enum Access<'h> {
    /// A successful read of this value.
    Read(&'h Value),
    /// A write that may have taken effect. See [`Write`] for the fields.
    Write { value: &'h Value, expected: Option<&'h Value> },
}

/// Calls `visit` with the key of each access of `operation`. Unless `initial` is nil, a read of nil has no result.
pub(crate) fn for_each_access<'h>(
    kind: DataType,
    initial: &Value,
    operation: &Operation<'h>,
    mut visit: impl FnMut(&'h Value, Access<'h>),
) {
    let has_result = |value: &Value| initial.is_nil() || !value.is_nil();

    match operation.f() {
        "txn" => {
            if !operation.had_no_effect() {
                let function = if kind == DataType::List { "append" } else { "w" };
                for (key, value) in transaction_steps(operation.argument(), function) {
                    visit(key, Access::Write { value, expected: None });
                }
            }
            let reads = transaction_steps(operation.response().unwrap_or(&Value::Nil), "r");
            for (key, value) in reads.filter(|(_, value)| has_result(value)) {
                visit(key, Access::Read(value));
            }
        }
        "read" => {
            let value = operation.response().map(|response| response.as_refused().unwrap_or(response));
            if let Some(value) = value.filter(|value| has_result(value)) {
                visit(operation.key(), Access::Read(value));
            }
        }
        _ => {
            if let Some(write) = decode_write(kind, operation).filter(|_| !operation.had_no_effect()) {
                visit(operation.key(), write);
            }
        }
    }
}

/// Returns the write that `operation` attempts, if it is a write of the data type.
fn decode_write<'h>(kind: DataType, operation: &Operation<'h>) -> Option<Access<'h>> {
    let argument = operation.argument();
    let (value, expected) = match (kind, operation.f()) {
        (DataType::Register, "write" | "retarget") | (DataType::Set, "add") => (argument, None),
        (DataType::Register, "create" | "claim") => (argument, Some(&Value::Nil)),
        (DataType::Register, "delete" | CLEAR_OPERATION) => (&Value::Nil, None),
        (DataType::Register, "cas") => {
            let [old, new] = argument.as_list()? else { return None };
            (new, Some(old))
        }
        (DataType::Counter, _) if update_amount(operation).is_some_and(|amount| amount != 0) => (argument, None),
        _ => return None,
    };
    Some(Access::Write { value, expected })
}

impl<'h> Data<'h> {
    /// Decodes `operations`, and ignores those that do not belong to the data type. The final reads begin at the history
    /// index `settled_from`.
    pub fn new(kind: DataType, operations: &[Operation<'h>], settled_from: u64) -> Data<'h> {
        Data::starting_at(&Value::Nil, kind, operations, settled_from)
    }

    /// Like [`Data::new`], for keys that start with the value `initial`. Unless that is nil, a read of nil has no result.
    pub(crate) fn starting_at(
        initial: &Value,
        kind: DataType,
        operations: &[Operation<'h>],
        settled_from: u64,
    ) -> Data<'h> {
        let mut data = Data { kind, objects: BTreeMap::new() };
        for &operation in operations {
            let is_settled = operation.index() >= settled_from;
            if operation.f() != "txn" {
                data.objects.entry(operation.key()).or_default().claim_count += usize::from(operation.f() == "claim");
            }
            for_each_access(kind, initial, &operation, |key, access| {
                data.objects.entry(key).or_default().add(operation, access, is_settled);
            });
        }

        for object in data.objects.values_mut() {
            object.initial_count = initial.as_int().unwrap_or(0).into();
            if kind == DataType::Register {
                object.index_values();
                object.note_first_reads();
            }
        }
        data
    }

    /// Returns the acknowledged writes. Creating an existing link again is not a write.
    pub fn acknowledged_writes(&self) -> impl Iterator<Item = Operation<'h>> {
        self.objects.values().flat_map(Object::acknowledged_writes).map(|write| write.operation)
    }
}

/// Returns the key and the value of each step of `transaction` that has the given function.
pub fn transaction_steps<'v>(
    transaction: &'v Value,
    function: &'static str,
) -> impl Iterator<Item = (&'v Value, &'v Value)> {
    transaction.as_list().unwrap_or_default().iter().filter_map(move |step| match step.as_list()? {
        [name, key, value] if name.as_text() == Some(function) => Some((key, value)),
        _ => None,
    })
}

impl<'h> Object<'h> {
    fn add(&mut self, operation: Operation<'h>, access: Access<'h>, is_settled: bool) {
        match access {
            Access::Read(value) => self.reads.push(Read { operation, value, is_settled }),
            Access::Write { value, expected } => {
                let acknowledged_at = acknowledged_at(&operation);
                let known_at = acknowledged_at.unwrap_or(NEVER);
                let began_at = operation.invoked_at();
                self.writes.push(Write { operation, value, expected, began_at, acknowledged_at, known_at });
            }
        }
    }

    /// Groups the writes by value. A create also succeeds if it finds its own value, so the creates of a link are one
    /// write, unless the link can be deleted between them.
    fn index_values(&mut self) {
        let has_deletes = self.writes.iter().any(|write| write.value.is_nil());
        let mut first_creates = BTreeMap::new();

        for write in std::mem::take(&mut self.writes) {
            let mut position = self.writes.len();
            if write.operation.f() == "create" && !has_deletes {
                position = *first_creates.entry(write.value).or_insert(position);
            }

            match self.writes.get_mut(position) {
                Some(first) if write.known_at < first.known_at => *first = Write { began_at: first.began_at, ..write },
                Some(_) => {}
                None => {
                    self.writes_by_value.entry(write.value).or_default().push(position);
                    self.writes.push(write);
                }
            }
        }
    }

    /// A read proves that the only write of its value has taken effect. Nil is also the initial value.
    fn note_first_reads(&mut self) {
        for read in self.reads.iter().filter(|read| !read.value.is_nil()) {
            if let Some(&[position]) = self.writes_by_value.get(read.value).map(Vec::as_slice) {
                let write = &mut self.writes[position];
                write.known_at = write.known_at.min(read.completed_at());
            }
        }
    }

    pub(crate) fn writes_of(&self, value: &Value) -> impl Iterator<Item = &Write<'h>> + use<'_, 'h> {
        self.writes_by_value.get(value).into_iter().flatten().map(|&position| &self.writes[position])
    }

    pub(crate) fn acknowledged_writes(&self) -> impl Iterator<Item = &Write<'h>> {
        self.writes.iter().filter(|write| write.acknowledged_at.is_some())
    }

    /// Returns the last settled read at each node. If the history names no nodes, each process stands for a node.
    pub(crate) fn final_reads(&self) -> Vec<&Read<'h>> {
        let mut readers = BTreeSet::new();
        let mut reads: Vec<&Read<'h>> = self.reads.iter().rev().filter(|read| read.is_settled).collect();
        reads.retain(|Read { operation, .. }| readers.insert(operation.invocation().node.ok_or(operation.process())));
        reads.reverse();
        reads
    }

    /// Maps the time of each acknowledged increment to the lowest value that the counter can have from then on.
    pub(crate) fn lowest_counts(&self) -> BTreeMap<usize, i128> {
        self.bounds(1)
    }

    /// Maps the time of each acknowledged decrement to the highest value that the counter can have from then on.
    pub(crate) fn highest_counts(&self) -> BTreeMap<usize, i128> {
        self.bounds(-1)
    }

    /// Returns the value of the counter if every update with this `sign` took effect, and no other update did.
    pub(crate) fn extreme_count(&self, sign: i128) -> i128 {
        self.initial_count
            + self.writes.iter().map(Write::amount).filter(|amount| amount.signum() == sign).sum::<i128>()
    }

    fn bounds(&self, sign: i128) -> BTreeMap<usize, i128> {
        let updates = self.acknowledged_writes().filter(|write| write.amount().signum() == sign);
        let mut counts: BTreeMap<usize, i128> = updates.map(|write| (write.known_at, write.amount())).collect();

        // Every update in the other direction may have taken effect.
        let mut total = self.extreme_count(-sign);
        for count in counts.values_mut() {
            total += *count;
            *count = total;
        }
        counts
    }
}

impl Write<'_> {
    /// Returns the amount by which the write changes a counter.
    pub(crate) fn amount(&self) -> i128 {
        update_amount(&self.operation).unwrap_or(0).into()
    }
}

impl Read<'_> {
    pub(crate) fn completed_at(&self) -> usize {
        self.operation.completed_at().expect("a successful read has completed")
    }

    /// Returns whether the read returned `value`, or a list that contains it.
    pub(crate) fn returned(&self, value: &Value) -> bool {
        self.value == value || self.value.as_list().is_some_and(|elements| elements.contains(value))
    }

    /// Returns whether the read found no value, or a list without elements.
    pub(crate) fn is_empty(&self) -> bool {
        self.value.as_list().map_or(self.value.is_nil(), <[Value]>::is_empty)
    }

    /// Returns the value of a counter. A counter that does not exist is zero.
    pub(crate) fn count(&self) -> i128 {
        self.value.as_int().unwrap_or(0).into()
    }
}
